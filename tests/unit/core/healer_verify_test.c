/*
 * Test that only a request to the repaired replica proves a repair, and when a
 * watch ends.  A mock effector on n2 runs the steps.  Time is virtual.
 */
#include <string.h>

#include <drover/rows.h>

#include "core/heal/healer_parts.h"
#include "lib/str.h"
#include "lib/util.h"
#include "replica/model_name.h"
#include "rules/fault.h"
#include "rules/plan_work.h"
#include "tests/unit/core/door.h"
#include "tests/unit/core/repair_fixture.h"
#include "tests/unit/suite.h"

#define ONLY(strategy)	"policies:\n  - {name: all, allow: " strategy "}\n"

static struct drover_backend_row *
edit_backend(void)
{
	struct drover_backend_row *row, *found = NULL;

	healer_forget_rows(&healer);
	TABLE_IMAGE_EACH(row, &backends)
		if (strcmp(row->node, "n2") == 0)
			found = row;
	CU_ASSERT_PTR_NOT_NULL_FATAL(found);
	return found;
}

static void
await_state(enum plan_state state)
{
	for (int i = 0; count_plans() == 0 || plan_at(0)->state != state; i++) {
		CU_ASSERT_FATAL(i < 200);
		advance(STEP_MS);
	}
}

/* Approve the last resort, and let its fault end during the first stage. */
static void
clear_during_last_resort(enum fault_class class, const char *target)
{
	find(class, target, "big");
	await_state(PLAN_STATE_PROPOSED);
	CU_ASSERT_EQUAL_FATAL(plan_at(0)->strategy, STRATEGY_BACKEND_RECOVER);
	cure = "model.unload";
	decide(ENTRY_PLAN_APPROVE, plan_at(0));
	await_state(PLAN_STATE_RUNNING);
}

static void
an_unverified_end_cancels_no_step(void)
{
	struct finding_unverified ended = { .class = FAULT_MODEL_FAILING };

	set_up(FEATURE_NEWEST, DEFAULTS);
	clear_during_last_resort(FAULT_MODEL_FAILING, "n2/a");
	findings_set_place(&ended.place, "n2/a", "big");
	findings[1].unverified = &ended;
	findings[1].unverified_count = 1;
	advance(60000);
	CU_ASSERT_STRING_EQUAL(effects,
	    "model.unload model.load backend.restart ");
	CU_ASSERT_EQUAL(plan_at(0)->state, PLAN_STATE_SUCCEEDED);
	CU_ASSERT(str_has_prefix(plan_at(0)->end_reason, "not verified"));
	tear_down();
}

static void
only_the_repaired_replica_shows_a_cure(void)
{
	static const struct {
		const char	*node, *model;
		bool		 restarts;
	} cases[] = { { "n2", "big", false }, { "n3", "big", true },
		{ "n2", "small", true } };
	struct drover_request_row row = { .id = "r1", .backend = "a",
		.state = DROVER_REQUEST_STATE_DONE, .status = 200,
		.tokens = 8 };

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		set_up(FEATURE_NEWEST, DEFAULTS);
		clear_during_last_resort(FAULT_REQUESTS_FAILING, "n1");
		str_clip(row.backend_node, sizeof(row.backend_node),
		    cases[i].node);
		str_clip(row.model, sizeof(row.model), cases[i].model);
		CU_ASSERT_EQUAL(table_image_name(&requests, row.id, &row), 0);
		advance(60000);
		CU_ASSERT_EQUAL(strstr(effects, "backend.restart") != NULL,
		    cases[i].restarts);
		tear_down();
	}
}

static void
a_quarantine_does_not_cure_slowness(void)
{
	set_up(FEATURE_NEWEST, ONLY("backend.restart"));
	find(FAULT_BACKEND_SLOW, "n2/a", "");
	await_state(PLAN_STATE_PROPOSED);
	decide(ENTRY_PLAN_APPROVE, plan_at(0));
	await_state(PLAN_STATE_RUNNING);
	for (int i = 0; i < 20 && state_curb(door.state, "n2/a") == NULL; i++)
		advance(STEP_MS);
	CU_ASSERT_PTR_NOT_NULL(state_curb(door.state, "n2/a"));
	clear_findings();
	run(STEP_MS);
	CU_ASSERT_FALSE(healer_is_cured(&healer, door.state, plan_at(0)));
	tear_down();
}

static char canary_model[MODEL_NAME_BYTES];

static void
keep_canary(void *context, const char *node,
    const struct effector_message *message)
{
	(void)context;
	(void)node;
	CU_ASSERT_EQUAL(message->type, EFFECTOR_CANARY);
	str_clip(canary_model, sizeof(canary_model), message->input.operand);
}

static void
the_canary_names_the_failing_model(void)
{
	const struct row_plan plan = { .id = 9, .node = "n2", .target = "n2/a",
		.class = FAULT_REQUESTS_FAILING, .device = "big:latest" };

	set_up(FEATURE_NEWEST, DEFAULTS);
	advance(STEP_MS);
	healer.calls.send = keep_canary;
	healer_want_canary(&healer, &plan);
	CU_ASSERT_STRING_EQUAL(canary_model, "big");
	tear_down();
}

/* Lowering the limit sends no request, and can be rolled back. */
static void
an_untested_repair_is_not_rolled_back(void)
{
	static const struct {
		enum drover_canary	 canary;
		double			 loaded;
		enum plan_state		 state;
		const char		*reason;
	} cases[] = {
		{ DROVER_CANARY_GOOD, 1, PLAN_STATE_SUCCEEDED, "the fault" },
		{ DROVER_CANARY_FAILED, 1, PLAN_STATE_ROLLED_BACK, "the" },
		{ DROVER_CANARY_NONE, 0, PLAN_STATE_SUCCEEDED, "not verified" },
		{ DROVER_CANARY_NONE, 1, PLAN_STATE_SUCCEEDED, "not verified" },
		{ DROVER_CANARY_OFF, 1, PLAN_STATE_SUCCEEDED, "not verified" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		set_up(FEATURE_NEWEST, ONLY("limit.lower"));
		/* Known traffic could show that a limit is useless. */
		healer.requests = NULL;
		edit_backend()->canary = (uint8_t)cases[i].canary;
		edit_backend()->models_loaded = cases[i].loaded;
		find(FAULT_CAP_KVPRESSURE, "n2/a", "");
		await_state(PLAN_STATE_PROPOSED);
		decide(ENTRY_PLAN_APPROVE, plan_at(0));
		await_state(PLAN_STATE_VERIFYING);
		clear_findings();
		advance(120000);
		CU_ASSERT_EQUAL(plan_at(0)->state, cases[i].state);
		CU_ASSERT(str_has_prefix(plan_at(0)->end_reason,
		    cases[i].reason));
		tear_down();
	}
}

static void
begin_watch(void)
{
	set_up(FEATURE_NEWEST, ONLY("watch"));
	edit_backend()->state = DROVER_BACKEND_STATE_DOWN;
	edit_backend()->canary = DROVER_CANARY_NONE;
	edit_backend()->models_loaded = 1;
	find(FAULT_BACKEND_CRASH, "n2/a", "");
	await_state(PLAN_STATE_VERIFYING);
	advance(2000);
	CU_ASSERT_EQUAL(plan_at(0)->state, PLAN_STATE_VERIFYING);
}

static void
a_watch_does_not_lengthen_an_outage(void)
{
	begin_watch();
	edit_backend()->state = DROVER_BACKEND_STATE_UP;
	clear_findings();
	advance(2 * STEP_MS);
	CU_ASSERT_EQUAL(plan_at(0)->state, PLAN_STATE_SUCCEEDED);
	CU_ASSERT_NOT_EQUAL(only_fault()->end_ms, 0);
	tear_down();
}

static void
a_watch_ends_when_the_owner_gives_up(void)
{
	begin_watch();
	edit_backend()->owner_state = DROVER_OWNER_STATE_FAILED;
	advance(2 * STEP_MS);
	CU_ASSERT_FALSE(plan_is_live(plan_at(0)->state));
	tear_down();
}

/* The nodes' clocks stay at 0, so an age is a negative time. */
static void
add_request(const char *model, int status, int64_t age_ms)
{
	struct drover_request_row row = { .id = "r1", .backend = "a",
		.backend_node = "n2", .status = status, .tokens = 8,
		.started = -age_ms * NS_PER_MS, .state = status == 200 ?
		    DROVER_REQUEST_STATE_DONE : DROVER_REQUEST_STATE_FAILED,
		.outcome = status == 200 ? DROVER_REQUEST_OUTCOME_NONE :
		    DROVER_REQUEST_OUTCOME_BACKEND_ERROR };

	str_clip(row.model, sizeof(row.model), model);
	CU_ASSERT_EQUAL(table_image_name(&requests, row.id, &row), 0);
}

/* Let n2 report that the requests for a model fail with an error. */
static void
find_error(const char *model, const char *error)
{
	struct diagnosis *diagnosis;

	find(FAULT_REQUESTS_FAILING, "n2", model);
	standing[1][findings[1].standing_count - 1].since_ms = door.now_ms;
	diagnosis = &standing[1][findings[1].standing_count - 1].diagnosis;
	diagnosis->cause = DIAGNOSIS_ERROR;
	str_clip(diagnosis->known_error, sizeof(diagnosis->known_error), error);
}

static void
an_error_needs_a_known_cure_or_a_failed_canary(void)
{
	static const struct {
		const char		*model, *error;
		enum drover_canary	 canary;
		size_t			 plans;
	} cases[] = { { "big", "", DROVER_CANARY_GOOD, 0 },
		{ "big", "runner_exited", DROVER_CANARY_NONE, 0 },
		{ "cold", "", DROVER_CANARY_FAILED, 0 },
		{ "big", "", DROVER_CANARY_FAILED, 1 },
		{ "cold", "cuda_error", DROVER_CANARY_GOOD, 1 } };

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		set_up(FEATURE_NEWEST, DEFAULTS);
		add_replica("n2", "cold", DROVER_MODEL_STATE_STORED);
		edit_backend()->canary = (uint8_t)cases[i].canary;
		find_error(cases[i].model, cases[i].error);
		advance(30000);
		CU_ASSERT_EQUAL(count_plans(), cases[i].plans);
		tear_down();
	}
}

/* Approve a restart for the model "cold", which is not loaded. */
static void
restart_for_cold_model(void)
{
	set_up(FEATURE_NEWEST, DEFAULTS);
	add_replica("n2", "cold", DROVER_MODEL_STATE_STORED);
	find_error("cold", "cuda_error");
	await_state(PLAN_STATE_PROPOSED);
	decide(ENTRY_PLAN_APPROVE, plan_at(0));
}

static void
a_failed_restart_needs_new_evidence(void)
{
	const struct row_arm *arm;

	restart_for_cold_model();
	refused = "backend.restart";
	await_state(PLAN_STATE_RUNNING);
	advance(20000);
	CU_ASSERT_EQUAL(step_flags, STEP_NEEDS_LAST);
	CU_ASSERT_TRUE(plan_has_failed(plan_at(0)));
	arm = state_arm(door.state, FAULT_REQUESTS_FAILING,
	    STRATEGY_BACKEND_RECOVER);
	CU_ASSERT(arm != NULL && arm->tried == 1 && arm->helped == 0);
	/* The client gives up, and tries again later. */
	clear_findings();
	advance(60000);
	find_error("cold", "cuda_error");
	add_request("big", 200, 0);
	advance(30000);
	CU_ASSERT_EQUAL(count_plans(), 1);
	add_request("cold", 200, 25000);
	advance(30000);
	CU_ASSERT_EQUAL(count_plans(), 2);
	tear_down();
}

static void
failures_before_a_repair_are_no_evidence(void)
{
	restart_for_cold_model();
	find_error("big", "cuda_error");
	add_request("big", 500, 600000);
	await_state(PLAN_STATE_VERIFYING);
	standing[1][0] = standing[1][--findings[1].standing_count];
	findings[1].revision++;
	await_state(PLAN_STATE_SUCCEEDED);
	advance(30000);
	CU_ASSERT_EQUAL(count_plans(), 1);
	CU_ASSERT_EQUAL(state_fault_of(door.state, FAULT_REQUESTS_FAILING, "n2",
	    "big")->state, FAULT_STATE_OPEN);
	add_request("big", 500, 0);
	advance(5000);
	CU_ASSERT_EQUAL(count_plans(), 2);
	tear_down();
}

static const struct suite_test tests[] = {
	{ "an error needs a known cure or a failed canary",
	    an_error_needs_a_known_cure_or_a_failed_canary },
	{ "a failed restart needs new evidence",
	    a_failed_restart_needs_new_evidence },
	{ "failures before a repair are no evidence",
	    failures_before_a_repair_are_no_evidence },
	{ "an unverified end cancels no step",
	    an_unverified_end_cancels_no_step },
	{ "only the repaired replica shows a cure",
	    only_the_repaired_replica_shows_a_cure },
	{ "a quarantine does not cure slowness",
	    a_quarantine_does_not_cure_slowness },
	{ "the canary names the failing model",
	    the_canary_names_the_failing_model },
	{ "an untested repair is not rolled back",
	    an_untested_repair_is_not_rolled_back },
	{ "a watch does not lengthen an outage",
	    a_watch_does_not_lengthen_an_outage },
	{ "a watch ends when the owner gives up",
	    a_watch_ends_when_the_owner_gives_up },
};

SUITE_MAIN("core-healer_verify", tests)
