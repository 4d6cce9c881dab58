/* Test the facts that the core sends to the effector for a diagnosis. */
#include <stdlib.h>

#include "core/diagnose/diagnoser.h"
#include "core/diagnose/offload.h"
#include "core/faults/faults_parts.h"
#include "core/self_check.h"
#include "effector/diagnosis_json.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "tests/unit/suite.h"

static struct backend_model model = { .name = "stored:latest" };
static struct backend_status status;
static struct backends backends = { .statuses = &status, .published = 1 };
static struct gpu_reader gpus;
static struct offload offload;
static struct finding_standing finding;
static struct table_image published[DROVER_TABLE_FAULT + 1];
static struct router_reader router;
static struct self_check self_check;
static struct faults faults;
static struct sample sample;
static uv_loop_t loop;
static const struct core_services core = { .loop = &loop, .name = "n1",
	.sample = &sample, .backends = &backends, .router = &router,
	.faults = &faults, .published = published, .self_check = &self_check,
	.gpus = &gpus, .offload = &offload };
static struct diagnoser diagnoser;
/* The last request to the effector, and the result of its checks. */
static json_t *asked;
static struct diagnosis found;

void	__wrap_log_reader_ask(struct log_reader *reader, const json_t *request,
	    log_reader_done *done, void *context);

void
__wrap_log_reader_ask(struct log_reader *reader, const json_t *request,
    log_reader_done *done, void *context)
{
	json_t *object = diagnosis_to_json(&found);
	char *text = json_dumps(object, 0);

	(void)reader;
	json_decref(asked);
	asked = json_deep_copy(request);
	done(context, text);
	free(text);
	json_decref(object);
}

static void
run_minutes(int minutes)
{
	while (minutes-- > 0) {
		loop.time += 60000;
		faults.checked_ms += 60000;
		diagnoser_module.detect(&diagnoser);
	}
}

static void
open_fault(enum fault_class class, struct drover_request_row *requests,
    size_t count)
{
	diagnoser_module.free(&diagnoser);
	diagnoser = (struct diagnoser){ .core = &core };
	status = (struct backend_status){ .name = "ollama", .server = 100,
		.state = DROVER_BACKEND_STATE_UP, .models = &model,
		.model_count = 1 };
	offload.core = &core;
	router.tables[ROUTER_TABLE_REQUEST] = (struct table_rows){
		.rows = (unsigned char *)requests,
		.binding.row_bytes = sizeof(requests[0]), .count = count };
	finding = (struct finding_standing){ .class = class,
		.place.object = "n1/ollama" };
	faults.findings.standing = &finding;
	faults.findings.standing_count = 1;
	run_minutes(1);
}

static void
other_backends_queues_are_not_counted(void)
{
	static struct drover_request_row requests[] = {
		{ .state = DROVER_REQUEST_STATE_RUNNING, .model = "big",
		    .given = 1, .backend = "ollama", .backend_node = "n1" },
		{ .state = DROVER_REQUEST_STATE_WAITING, .model = "big" },
		{ .state = DROVER_REQUEST_STATE_WAITING, .model = "stored" },
		{ .state = DROVER_REQUEST_STATE_WAITING, .model = "elsewhere" },
	};

	open_fault(FAULT_CAP_SATURATED, requests, ARRAY_SIZE(requests));
	CU_ASSERT_EQUAL(json_get_integer(asked, "waiting"), 2);
}

static void
time_in_the_servers_queue_is_not_running_time(void)
{
	static struct drover_request_row requests[40];

	/* All were sent together a minute ago, and each takes two seconds. */
	for (int i = 0; i < 40; i++)
		requests[i] = (struct drover_request_row){ .state = i < 29 ?
			DROVER_REQUEST_STATE_DONE :
			DROVER_REQUEST_STATE_RUNNING,
			.given = i < 29 ? 0 : 1 + i,
			.started = 1 + i, .duration = 2000.0 * MIN(i + 1, 30),
			.key = "job", .backend = "ollama",
			.backend_node = "n1" };
	requests[39].key[0] = 'b';
	sample.wall_ns = 60 * NS_PER_S + NS_PER_MS;
	open_fault(FAULT_CAP_SATURATED, requests, ARRAY_SIZE(requests));
	CU_ASSERT_EQUAL(json_get_integer(asked, "request_s"), 2);
	CU_ASSERT_EQUAL(json_get_integer(asked, "previous_s"), 2);
	CU_ASSERT_EQUAL(json_get_integer(asked, "waiting"), 10);
	CU_ASSERT_EQUAL(json_get_integer(asked, "sent"), 9);
	CU_ASSERT_STRING_EQUAL(json_get_text(asked, "sender"), "job");

	/* A request that has had output ran beside the others. */
	requests[29].ttft = 1000;
	run_minutes(1);
	CU_ASSERT_EQUAL(json_get_integer(asked, "request_s"), 59);

	/* The backlog is still the cause when its clients have just left. */
	for (int i = 29; i < 40; i++) {
		requests[i].state = DROVER_REQUEST_STATE_CANCELLED;
		model_name_shorten(requests[i].model, "stored");
	}
	run_minutes(1);
	CU_ASSERT_EQUAL(json_get_integer(asked, "waiting"), 11);
}

static void
a_restart_does_not_erase_the_cause(void)
{
	static struct model_outcomes outcomes = { .model = "stored" };

	found = (struct diagnosis){ .cause = DIAGNOSIS_ERROR,
		.explanation = "first" };
	open_fault(FAULT_MODEL_FAILING, NULL, 0);
	status.server++;
	found = (struct diagnosis){ .cause = DIAGNOSIS_UNKNOWN };
	run_minutes(3);
	CU_ASSERT_STRING_EQUAL(finding.diagnosis.explanation, "first");

	found = (struct diagnosis){ .cause = DIAGNOSIS_MEMORY,
		.explanation = "second" };
	outcomes.failed_ms = faults.checked_ms;
	status.outcomes = &outcomes;
	status.outcome_count = 1;
	run_minutes(1);
	CU_ASSERT_STRING_EQUAL(finding.diagnosis.explanation, "second");
}

static void
a_missing_key_is_a_cause(void)
{
	open_fault(FAULT_BACKEND_KEY, NULL, 0);
	status.wants_key = true;
	str_set(status.message, sizeof(status.message), "requires a key");
	run_minutes(1);
	CU_ASSERT_EQUAL(finding.diagnosis.cause, DIAGNOSIS_KEY);
	CU_ASSERT_STRING_EQUAL(finding.diagnosis.explanation,
	    "ollama: requires a key");
}

static const struct suite_test tests[] = {
	{ "a missing key is a cause", a_missing_key_is_a_cause },
	{ "time in the server's queue is not running time",
	    time_in_the_servers_queue_is_not_running_time },
	{ "a restart does not erase the cause",
	    a_restart_does_not_erase_the_cause },
	{ "the queues of other backends' models are not counted",
	    other_backends_queues_are_not_counted },
};

SUITE_MAIN("core-diagnoser", tests)
