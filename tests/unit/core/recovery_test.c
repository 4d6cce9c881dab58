/*
 * Test when failed requests cause a canary, and when the finding of a replica
 * ends, in virtual time.
 */
#include <math.h>
#include <string.h>

#include "core/faults/faults_parts.h"
#include "core/faults/reconcile.h"
#include "core/replicas/probe.h"
#include "core/replicas/sources.h"
#include "lib/util.h"
#include "tests/unit/suite.h"

static struct faults *faults;
static struct reconciler *watch;
static struct sample sample;
static struct backend_status backend;
static struct backend_model models[2];
static struct replica_records records;
static struct progress_row routes[2];
static struct row_fault fault;
/* The router's report that every request for the first model fails. */
static const struct progress_row failing = { .model = "a", .backend = "b",
	.error = "out of memory" };
static bool reports_failing;
static int64_t now_ms;

static void
update_records(void)
{
	records_begin(&records, &backend, now_ms, now_ms * NS_PER_MS);
	sources_add_routed(&records, &routes[0]);
	sources_add_routed(&records, &routes[1]);
	sources_add_canary(&records, &backend);
}

static void
run(int seconds)
{
	const struct faults_input seen = { .backends = &backend,
		.backend_count = 1 };
	const char *report;

	for (; seconds > 0; seconds--) {
		now_ms += 1000;
		sample.boottime_ns = now_ms * 1000000;
		update_records();
		faults_sample(faults, &sample, &seen);
		faults_check_failing(faults, &failing, reports_failing, &seen);
		report = faults_build_report(faults);
		if (report != NULL)
			CU_ASSERT_EQUAL(reconcile_store_report(watch, "n1",
			    report, strlen(report), now_ms), 0);
	}
}

static void
set_loaded(bool loaded)
{
	models[0].state = loaded ? DROVER_MODEL_STATE_LOADED :
	    DROVER_MODEL_STATE_STORED;
	backend.value[BACKEND_METRIC_models_loaded] = loaded;
	backend.canaries = loaded;
}

/* Start an Ollama with the models "a", which is loaded, and "z". */
static void
begin(enum fault_class class, const char *device)
{
	faults_free(faults);
	reconcile_free(watch);
	faults = faults_new("n1");
	watch = reconcile_new("n1", NULL);
	backend = (struct backend_status){ .name = "b", .models = models,
		.kind = DROVER_BACKEND_KIND_OLLAMA, .model_count = 2,
		.state = DROVER_BACKEND_STATE_UP, .canary_model = "a" };
	for (size_t i = 0; i < BACKEND_METRICS; i++)
		backend.value[i] = NAN;
	for (size_t i = 0; i < NODE_METRICS; i++)
		sample.node[i] = NAN;
	models[0] = (struct backend_model){ .name = "a" };
	models[1] = (struct backend_model){ .name = "z" };
	records_free(&records);
	memset(&records, 0, sizeof(records));
	routes[0] = (struct progress_row){ .model = "a" };
	routes[1] = (struct progress_row){ .model = "z" };
	fault = (struct row_fault){ .class = class, .node = "n1",
		.target = "n1/b" };
	memcpy(fault.device, device, strlen(device) + 1);
	reports_failing = false;
	now_ms = 1000000;
	set_loaded(true);
	run(1);
}

static bool
stands(void)
{
	return reconcile_get_finding(watch, &fault) != NULL;
}

static void
end_canary(enum canary_outcome outcome)
{
	backend.canary = outcome;
	backend.canary_ms = ++now_ms;
	backend.canary_wall_ns = now_ms * NS_PER_MS;
	backend.canary_errors = outcome == CANARY_OUTCOME_FAILED ?
	    backend.canary_errors + 1 : 0;
	strcpy(backend.canary_error, "no kernel image");
}

static void
fail_request(void)
{
	routes[0].failed = ++now_ms * NS_PER_MS;
	routes[0].failures++;
}

static void
serve(size_t model)
{
	routes[model].served = ++now_ms * NS_PER_MS;
	routes[model].failures = 0;
}

static void
crash_and_return(enum drover_backend_state state)
{
	begin(FAULT_BACKEND_CRASH, "");
	backend.state = DROVER_BACKEND_STATE_DOWN;
	run(10);
	CU_ASSERT_TRUE(stands());
	CU_ASSERT_FALSE(reconcile_is_recovering(watch, &fault));
	backend.state = state;
}

static void
crash_ends_with_a_valid_response(void)
{
	char reason[128];

	crash_and_return(DROVER_BACKEND_STATE_LOADING);
	run(600);
	CU_ASSERT_TRUE(reconcile_is_recovering(watch, &fault));
	CU_ASSERT_FALSE(faults_prove_hang(faults, "b", "", reason, 128));
	backend.state = DROVER_BACKEND_STATE_UP;
	run(2);
	CU_ASSERT_PTR_NOT_NULL(recovery_find_model(faults, &backend));
	end_canary(CANARY_OUTCOME_FAILED);
	run(20);
	CU_ASSERT_TRUE_FATAL(stands());
	CU_ASSERT_FALSE(reconcile_is_recovering(watch, &fault));
	CU_ASSERT_PTR_NOT_NULL(strstr(reconcile_get_finding(watch,
	    &fault)->text, "no kernel image"));
	CU_ASSERT_TRUE(faults_prove_hang(faults, "b", "", reason, 128));
	end_canary(CANARY_OUTCOME_GOOD);
	run(1);
	CU_ASSERT_FALSE(stands() || reconcile_is_unverified(watch, &fault));
}

static void
fault_without_a_test_ends_unverified(void)
{
	crash_and_return(DROVER_BACKEND_STATE_UP);
	set_loaded(false);
	run(6);
	CU_ASSERT_FALSE(stands());
	CU_ASSERT_TRUE(reconcile_is_unverified(watch, &fault));
	CU_ASSERT_PTR_NULL(recovery_find_model(faults, &backend));
	serve(1);
	run(1);
	CU_ASSERT_FALSE(reconcile_is_unverified(watch, &fault));
}

static void
log_request(enum report_outcome result, int64_t ended_ms)
{
	update_records();
	sources_add_logged(&records, &backend, 0, &(struct request_report){
	    .model = "a", .result = result, .prompt_tokens = 31,
	    .ended_ns = ended_ms * NS_PER_MS });
}

static void
direct_request_verifies_but_ends_nothing(void)
{
	crash_and_return(DROVER_BACKEND_STATE_UP);
	set_loaded(false);
	log_request(REPORT_SERVED, now_ms - 60000);
	run(6);
	log_request(REPORT_FAILED, now_ms);
	run(1);
	CU_ASSERT_TRUE(reconcile_is_unverified(watch, &fault));
	log_request(REPORT_SERVED, now_ms);
	run(1);
	CU_ASSERT_FALSE(stands() || reconcile_is_unverified(watch, &fault));

	/* A request can end before the detector reports the recovery. */
	crash_and_return(DROVER_BACKEND_STATE_UP);
	set_loaded(false);
	log_request(REPORT_SERVED, now_ms);
	run(6);
	CU_ASSERT_FALSE(stands() || reconcile_is_unverified(watch, &fault));

	/* A log can be forged, so it does not overrule a canary. */
	crash_and_return(DROVER_BACKEND_STATE_UP);
	run(6);
	end_canary(CANARY_OUTCOME_FAILED);
	log_request(REPORT_SERVED, ++now_ms);
	run(20);
	CU_ASSERT_TRUE(stands());
}

static void
fail_model(void)
{
	reports_failing = true;
	fail_request();
	run(5);
	CU_ASSERT_TRUE(stands());
	reports_failing = false;
}

static void
another_model_proves_nothing(void)
{
	begin(FAULT_MODEL_FAILING, "a");
	set_loaded(false);
	fail_model();
	for (int i = 0; i < 20; i++) {
		serve(1);
		fail_request();
		run(5);
		CU_ASSERT_TRUE(stands());
	}
	serve(0);
	run(1);
	CU_ASSERT_FALSE(stands() || reconcile_is_unverified(watch, &fault));
}

static void
canary_that_never_failed_proves_nothing(void)
{
	begin(FAULT_MODEL_FAILING, "a");
	end_canary(CANARY_OUTCOME_GOOD);
	fail_model();
	run(2);
	end_canary(CANARY_OUTCOME_GOOD);
	run(2);
	CU_ASSERT_TRUE(stands());
	run(15);
	CU_ASSERT_TRUE(reconcile_is_unverified(watch, &fault));
}

static bool
wants_canary(void)
{
	bool urgent;

	update_records();
	return probe_find_model(&backend, &urgent) != NULL;
}

static void
canaries_confirm_the_errors_of_one_client(void)
{
	begin(FAULT_MODEL_FAILING, "a");
	CU_ASSERT_FALSE(wants_canary());
	fail_request();
	for (int i = 0; i < PROBE_CANARIES; i++) {
		CU_ASSERT_TRUE(wants_canary());
		CU_ASSERT_FALSE(stands());
		end_canary(CANARY_OUTCOME_FAILED);
		run(1);
	}
	CU_ASSERT_TRUE(stands());
}

static void
bad_client_causes_few_canaries_and_no_fault(void)
{
	int canaries = 0;

	begin(FAULT_MODEL_FAILING, "a");
	for (int i = 0; i < 300; i++) {
		fail_request();
		if (wants_canary()) {
			end_canary(CANARY_OUTCOME_GOOD);
			canaries++;
		}
		run(1);
	}
	CU_ASSERT_EQUAL(canaries, 10);
	CU_ASSERT_EQUAL(faults->findings.standing_count, 0);
}

static void
harmful_canaries_are_not_sent(void)
{
	begin(FAULT_MODEL_FAILING, "a");
	fail_request();
	set_loaded(false);
	CU_ASSERT_FALSE(wants_canary());
	set_loaded(true);
	routes[0].timed_out = true;
	fail_request();
	backend.routed = 1;
	CU_ASSERT_FALSE(wants_canary());
	backend.routed = 0;
	CU_ASSERT_TRUE(wants_canary());
}

static const struct suite_test tests[] = {
#define TEST(name)	{ #name, name }
	TEST(crash_ends_with_a_valid_response),
	TEST(fault_without_a_test_ends_unverified),
	TEST(direct_request_verifies_but_ends_nothing),
	TEST(another_model_proves_nothing),
	TEST(canary_that_never_failed_proves_nothing),
	TEST(canaries_confirm_the_errors_of_one_client),
	TEST(bad_client_causes_few_canaries_and_no_fault),
	TEST(harmful_canaries_are_not_sent),
};

SUITE_MAIN("core-recovery", tests)
