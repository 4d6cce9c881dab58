/*
 * Check how the records join their sources, and which probes follow, in virtual
 * time.  The server has the models "k" and "m" loaded.
 */
#include <math.h>

#include "core/publish/row_text.h"
#include "core/replicas/probe.h"
#include "core/replicas/sources.h"
#include "lib/str.h"
#include "lib/util.h"
#include "replica/verdict.h"
#include "tests/unit/suite.h"

#define WALL_NS	((INT64_C(1800000000000) + now_ms) * NS_PER_MS)

static struct replica_records records;
static struct backend_status status;
static struct backend_model models[2];
static struct progress_row route;
static int64_t now_ms;
/* The models whose canaries get an error, and one that can get none. */
static const char *broken, *withheld;
/* The initials of the models that have had a canary, in order. */
static char probed[256];

static void
tick(void)
{
	now_ms += 1000;
	records_begin(&records, &status, now_ms, WALL_NS);
	sources_add_routed(&records, &route);
	sources_add_canary(&records, &status);
	sources_add_status(&records, &status);
}

static void
end_canary(const char *model)
{
	bool fails = strchr(broken, model[0]) != NULL;

	COPY(status.canary_model, model);
	status.canary = fails ? CANARY_OUTCOME_FAILED : CANARY_OUTCOME_GOOD;
	status.canary_errors = fails;
	status.canary_ms = now_ms + 1;
	status.canary_wall_ns = WALL_NS;
	str_add(probed, sizeof(probed), "%c", model[0]);
}

static void
run(int seconds)
{
	const char *model;
	bool urgent;

	while (seconds-- > 0) {
		model = probe_find_model(&status, &urgent);
		if (model != NULL && !model_name_same(model, withheld))
			end_canary(model);
		tick();
	}
}

static void
begin(void)
{
	records_free(&records);
	memset(&records, 0, sizeof(records));
	for (size_t i = 0; i < ARRAY_SIZE(models); i++)
		models[i] = (struct backend_model){ .name = { "km"[i] },
			.state = DROVER_MODEL_STATE_LOADED, .expires_ns = 1 };
	status = (struct backend_status){ .models = models, .model_count = 2,
		.state = DROVER_BACKEND_STATE_UP };
	status.value[BACKEND_METRIC_models_loaded] = 2;
	route = (struct progress_row){ .model = "m" };
	broken = withheld = "";
	probed[0] = '\0';
	now_ms = HOUR_MS;
	tick();
}

static void
log_requests(int count, const char *model, enum report_outcome result)
{
	struct request_report record = { .result = result };

	COPY(record.model, model);
	while (count-- > 0) {
		tick();
		record.ended_ns = WALL_NS;
		sources_add_logged(&records, &status, 0, &record);
	}
}

static void
fail_routed(int count)
{
	route.failed = WALL_NS + NS_PER_MS;
	route.failures += count;
	tick();
}

static void
serve_routed(void)
{
	route.served = WALL_NS + NS_PER_MS;
	route.failures = 0;
	tick();
}

static unsigned int
count_failures(const char *model)
{
	return record_get_history(&status, model, OF_CLIENTS).failures;
}

static size_t
count_canaries(char initial)
{
	size_t count = 0;

	for (const char *at = probed; *at != '\0'; at++)
		count += *at == initial;
	return count;
}

static void
routed_totals_count_once(void)
{
	begin();
	fail_routed(2);
	tick();
	fail_routed(3);
	CU_ASSERT_EQUAL(count_failures("m:latest"), 5);
	/* A new router counts from zero. */
	route.failures = 0;
	fail_routed(1);
	CU_ASSERT_EQUAL(count_failures("m"), 6);
	/* One tick has a success and then a failure. */
	route.served = WALL_NS;
	route.failures = 0;
	fail_routed(1);
	CU_ASSERT_EQUAL(count_failures("m"), 1);
	route.failed = WALL_NS;
	serve_routed();
	CU_ASSERT_EQUAL(count_failures("m"), 0);
}

static void
a_log_overrules_no_trusted_source(void)
{
	begin();
	fail_routed(1);
	log_requests(2, "m", REPORT_FAILED);
	CU_ASSERT_EQUAL(count_failures("m"), 3);
	log_requests(1, "m", REPORT_SERVED);
	log_requests(1, "", REPORT_SERVED);
	CU_ASSERT_EQUAL(count_failures("m"), 1);
	log_requests(2, "m", REPORT_FAILED);
	end_canary("m");
	tick();
	CU_ASSERT_EQUAL(count_failures("m"), 3);
	serve_routed();
	CU_ASSERT_EQUAL(count_failures("m"), 0);

	begin();
	broken = "m";
	fail_routed(1);
	run(5);
	CU_ASSERT(probe_confirms_failure(&status, "m"));
	log_requests(1, "m", REPORT_SERVED);
	CU_ASSERT(probe_confirms_failure(&status, "m"));
}

static void
a_timeout_ends_the_errors_of_canaries(void)
{
	begin();
	broken = "m";
	fail_routed(1);
	for (unsigned int i = 0; i < 3; i++) {
		end_canary("m");
		status.canary_errors = i != 1;
		tick();
	}
	CU_ASSERT_FALSE(probe_confirms_failure(&status, "m"));
}

/* A new core reads the results that the router has kept. */
static void
an_old_failure_is_not_news(void)
{
	begin();
	route.failed = WALL_NS - RECORD_KEEP_MS * NS_PER_MS;
	route.failures = VERDICT_FAILURES;
	tick();
	CU_ASSERT_EQUAL(count_failures("m"), 0);
}

static void
only_a_success_or_time_ends_failures(void)
{
	begin();
	log_requests(2, "m", REPORT_FAILED);
	log_requests(1, "k", REPORT_SERVED);
	log_requests(1, "m", REPORT_CANCELLED);
	log_requests(1, "m", REPORT_CLIENT_ERROR);
	CU_ASSERT_EQUAL(count_failures("m"), 2);
	CU_ASSERT_EQUAL(record_sum_history(&status, OF_CLIENTS).failures, 0);
	run(RECORD_KEEP_MS / 1000);
	CU_ASSERT_EQUAL(count_failures("m"), 0);
	CU_ASSERT_STRING_EQUAL(probed, "");
}

static void
every_source_leads_to_the_same_confirmation(void)
{
	static const char *const names[] = { NULL, "m", "", "other-name" };

	for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
		begin();
		broken = "m";
		COPY(models[1].aliases, "other-name");
		if (names[i] == NULL)
			fail_routed(1);
		else
			log_requests(VERDICT_FAILURES, names[i],
			    REPORT_FAILED);
		CU_ASSERT_FALSE(probe_confirms_failure(&status, "m"));
		run(20);
		CU_ASSERT_TRUE(probe_confirms_failure(&status, "m"));
		CU_ASSERT_FALSE(probe_confirms_failure(&status, "k"));
		CU_ASSERT_EQUAL(count_canaries('m'), PROBE_CANARIES);
		CU_ASSERT_EQUAL(count_canaries('k'),
		    names[i] != NULL && names[i][0] == '\0');
	}
}

static void
a_forged_log_gets_few_canaries_and_no_fault(void)
{
	begin();
	for (int second = 0; second < 3600; second += 2) {
		log_requests(1, "", REPORT_FAILED);
		run(1);
		CU_ASSERT_FALSE_FATAL(probe_confirms_failure(&status, "m"));
	}
	CU_ASSERT_EQUAL(count_canaries('k'), 8);
	CU_ASSERT_EQUAL(count_canaries('m'), 8);
	run(3600);
	CU_ASSERT_EQUAL(strlen(probed), 16);
}

static void
a_model_without_canaries_blocks_no_other(void)
{
	begin();
	withheld = "k";
	broken = "m";
	log_requests(VERDICT_FAILURES, "", REPORT_FAILED);
	run(30);
	CU_ASSERT_TRUE(probe_confirms_failure(&status, "m"));
}

static void
any_failure_prompts_a_look_at_the_files(void)
{
	const char *model;

	begin();
	CU_ASSERT_EQUAL(probe_find_damage(&status, &model), 0);
	log_requests(1, "", REPORT_FAILED);
	CU_ASSERT_EQUAL(probe_find_damage(&status, &model), now_ms);
	/* A bare status may be a cancellation, which justifies no reading. */
	log_requests(VERDICT_FAILURES, "m", REPORT_FAILED);
	CU_ASSERT_EQUAL(probe_find_damage(&status, &model), now_ms);
	CU_ASSERT_STRING_EQUAL(model, "");
	fail_routed(VERDICT_FAILURES);
	(void)probe_find_damage(&status, &model);
	CU_ASSERT_STRING_EQUAL(model, "m");
	/* The first failure makes both models suspect. */
	run(2);
	(void)probe_find_damage(&status, &model);
	CU_ASSERT_STRING_EQUAL(model, "");
}

static void
a_renewal_is_use_unless_a_canary_explains_it(void)
{
	begin();
	end_canary("m");
	run(9);
	models[1].expires_ns++;
	run(60);
	/* This canary has taken a long time. */
	end_canary("m");
	status.canary_ms -= 2 * SOURCES_LAG_MS;
	models[1].expires_ns++;
	run(60);
	CU_ASSERT_EQUAL(record_sum_history(&status, OF_CLIENTS).seen_ms, 0);
	end_canary("k");
	models[1].expires_ns++;
	tick();
	CU_ASSERT_EQUAL(record_find(&status, "m")->used_ns, WALL_NS);
	CU_ASSERT_EQUAL(record_find(&status, "k")->used_ns, 0);
	/* A canary can follow a load, but it does not cause one. */
	models[0].state = DROVER_MODEL_STATE_STORED;
	models[0].expires_ns = 0;
	tick();
	models[0].state = DROVER_MODEL_STATE_LOADED;
	models[0].expires_ns = 1;
	end_canary("k");
	tick();
	CU_ASSERT_EQUAL(record_find(&status, "k")->used_ns, WALL_NS);
}

static void
running_requests_last_one_tick(void)
{
	begin();
	status.value[BACKEND_METRIC_in_flight] = 3;
	status.routed = 1;
	tick();
	sources_add_routing(&records, "m", 1);
	CU_ASSERT_EQUAL(record_get_history(&status, "m", OF_ANY).running, 1);
	CU_ASSERT_EQUAL(record_get_history(&status, RECORD_UNKNOWN_MODEL,
	    OF_DIRECT).running, 2);
	status.value[BACKEND_METRIC_in_flight] = NAN;
	tick();
	CU_ASSERT_EQUAL(record_sum_history(&status, OF_ANY).running, 0);
}

static void
the_idlest_record_is_replaced(void)
{
	char name[16];

	begin();
	for (int i = 0; i < 3 * REPLICA_RECORDS_MAX; i++) {
		str_setf(name, sizeof(name), "model-%d", i);
		log_requests(1, name, REPORT_SERVED);
		fail_routed(1);
	}
	CU_ASSERT_EQUAL(count_failures("m"), 3 * REPLICA_RECORDS_MAX);
	CU_ASSERT_PTR_NULL(record_find(&status, "model-0"));
	CU_ASSERT_PTR_NOT_NULL(record_find(&status, name));
}

static void
the_busiest_model_has_run_the_longest(void)
{
	struct request_report direct = { .model = "k", .duration_ms = 20000 };

	begin();
	for (int i = 0; i < 30; i++) {
		tick();
		sources_add_routing(&records, "m", 1);
	}
	direct.ended_ns = WALL_NS;
	sources_add_logged(&records, &status, 0, &direct);
	CU_ASSERT_STRING_EQUAL(record_find_main_model(&status, 1), "m");
	run(600);
	direct.ended_ns = WALL_NS;
	sources_add_logged(&records, &status, 0, &direct);
	CU_ASSERT_STRING_EQUAL(record_find_main_model(&status, 1), "k");
}

static const struct suite_test tests[] = {
#define TEST(name)	{ #name, name }
	TEST(routed_totals_count_once),
	TEST(a_log_overrules_no_trusted_source),
	TEST(a_timeout_ends_the_errors_of_canaries),
	TEST(an_old_failure_is_not_news),
	TEST(only_a_success_or_time_ends_failures),
	TEST(every_source_leads_to_the_same_confirmation),
	TEST(a_forged_log_gets_few_canaries_and_no_fault),
	TEST(a_model_without_canaries_blocks_no_other),
	TEST(any_failure_prompts_a_look_at_the_files),
	TEST(a_renewal_is_use_unless_a_canary_explains_it),
	TEST(running_requests_last_one_tick),
	TEST(the_idlest_record_is_replaced),
	TEST(the_busiest_model_has_run_the_longest),
};

SUITE_MAIN("core-record", tests)
