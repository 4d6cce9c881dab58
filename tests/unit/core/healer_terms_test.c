/*
 * Test that a plan is replaced when its steps would no longer do what was
 * proposed, and only then.  A mock effector on n2 runs them.  Time is virtual.
 */
#include <string.h>

#include <drover/rows.h>

#include "lib/str.h"
#include "lib/util.h"
#include "rules/fault.h"
#include "rules/plan_work.h"
#include "tests/unit/core/door.h"
#include "tests/unit/core/plan_fixture.h"
#include "tests/unit/suite.h"

static struct effector_message reply;
static bool has_reply, refuses;
static int64_t level = FEATURE_NEWEST;
static char effects[512];	/* the steps that were run */

static void
run_effector(void *context, const char *node,
    const struct effector_message *message)
{
	(void)context;
	(void)node;
	if (message->type != EFFECTOR_DISPATCH &&
	    message->type != EFFECTOR_BEGUN)
		return;
	reply = *message;
	reply.type = EFFECTOR_BEGIN;
	reply.code = STEP_CODE_DONE;
	has_reply = true;
	if (message->type == EFFECTOR_DISPATCH)
		return;
	reply.type = EFFECTOR_RESULT;
	reply.code = refuses ? STEP_CODE_REFUSED : STEP_CODE_DONE;
	snprintf(effects + strlen(effects), sizeof(effects) - strlen(effects),
	    "%s(%s#%llx)", message->op, message->input.operand,
	    (long long)message->input.number);
}

/* The backend has no requests to wait for. */
static int
settle(void *context, const struct row_step *step, char text[257])
{
	(void)context;
	(void)step;
	text[0] = '\0';
	return STEP_CODE_DONE;
}

static void
advance(int64_t span_ms)
{
	for (; span_ms > 0; span_ms -= STEP_MS) {
		run(STEP_MS);
		if (!has_reply)
			continue;
		has_reply = false;
		healer_receive(&healer, "n2", &reply);
		door_commit();
	}
}

static void
publish_owner(enum drover_repair repair, const char *launchers)
{
	struct drover_backend_row *backend;
	struct drover_node_row *node;

	healer_forget_rows(&healer);
	TABLE_IMAGE_EACH(backend, &backends)
		if (strcmp(backend->node, "n2") == 0) {
			backend->repair = (uint8_t)repair;
			backend->kind = DROVER_BACKEND_KIND_OLLAMA;
		}
	TABLE_IMAGE_EACH(node, &nodes)
		str_clip(node->launchers, sizeof(node->launchers), launchers);
}

static void
publish_offer(int64_t offer, const char *restores)
{
	struct diagnosis *diagnosis = &standing[1][0].diagnosis;

	*diagnosis = (struct diagnosis){ .cause = DIAGNOSIS_CHANGE,
		.blames_settings = true, .offer = offer };
	str_clip(diagnosis->restores, sizeof(diagnosis->restores), restores);
	findings[1].revision++;
}

static void
set_up(void)
{
	static const char text[] = "node: {name: n1}\n";
	struct config_errors errors = { 0 };

	begin(level);
	config_free(config);
	CU_ASSERT_EQUAL_FATAL(config_load_text(&config, "test", text,
	    strlen(text), &errors), 0);
	healer.config = config;
	healer.calls.send = run_effector;
	healer.calls.carry_out = settle;
	publish_owner(DROVER_REPAIR_UNIT, "a=llm");
	find(FAULT_MODEL_FAILING, "n2/a", "big");
	effects[0] = '\0';
	has_reply = refuses = false;
}

static void
expect_waiting(size_t count)
{
	advance(25000);
	CU_ASSERT_EQUAL_FATAL(count_plans(), count);
	CU_ASSERT_EQUAL(plan_at(count - 1)->state, PLAN_STATE_PROPOSED);
}

static void
a_new_offer_replaces_the_waiting_plan(void)
{
	set_up();
	publish_offer(0xa1, "GOMAXPROCS=2");
	expect_waiting(1);
	publish_offer(0xb2, "GOMAXPROCS=2, TasksMax=9");
	expect_waiting(2);
	CU_ASSERT_EQUAL(plan_at(0)->state, PLAN_STATE_SUPERSEDED);
	CU_ASSERT_PTR_NOT_NULL(strstr(plan_at(1)->reason, "TasksMax"));
	CU_ASSERT_PTR_NOT_NULL(strstr(plan_at(1)->reason, "unit llm"));
	decide(ENTRY_PLAN_APPROVE, plan_at(1));
	advance(30000);
	CU_ASSERT_TRUE(str_has_prefix(effects,
	    "settings.restore(big#b2)"));
	end();
}

static void
an_untyped_step_keeps_its_digest(void)
{
	level = FEATURE_PREVIOUS;
	a_new_offer_replaces_the_waiting_plan();
	level = FEATURE_NEWEST;
}

static void
a_change_after_the_approval_stops_the_plan(void)
{
	set_up();
	publish_offer(1, "GOMAXPROCS=2");
	expect_waiting(1);
	decide(ENTRY_PLAN_APPROVE, plan_at(0));
	publish_offer(2, "GOMAXPROCS=2, TasksMax=9");
	advance(60000);
	expect_waiting(2);
	CU_ASSERT_STRING_EQUAL(effects, "");
	CU_ASSERT_PTR_NULL(state_curb(door.state, "n2/a"));
	end();
}

static void
a_restart_is_bound_to_its_unit(void)
{
	static const struct {
		enum drover_repair	 repair;
		const char		*launchers;
		bool			 is_replaced;
	} cases[] = {
		{ DROVER_REPAIR_UNIT, "a=other.service", true },
		{ DROVER_REPAIR_CONTAINER, "a=llm", true },
		{ DROVER_REPAIR_COMMAND, "a=llm", true },
		{ DROVER_REPAIR_HOOK, "a=llm", true },
		{ DROVER_REPAIR_UNIT, "b=other;a=llm.service", false },
		/* A core that has just started does not know the owner yet. */
		{ DROVER_REPAIR_UNIT, "", false },
		{ DROVER_REPAIR_UNKNOWN, "", false },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		set_up();
		expect_waiting(1);
		publish_owner(cases[i].repair, cases[i].launchers);
		expect_waiting(cases[i].is_replaced ? 2 : 1);
		end();
	}
}

static void
a_corrected_command_keeps_its_plan(void)
{
	set_up();
	publish_owner(DROVER_REPAIR_COMMAND, "a=serve -c 1");
	expect_waiting(1);
	publish_owner(DROVER_REPAIR_COMMAND, "a=serve -c 2");
	expect_waiting(1);
	end();
}

static void
a_retry_does_not_outlive_its_terms(void)
{
	for (int retries = 0; retries <= 1; retries++) {
		set_up();
		refuses = true;
		expect_waiting(1);
		decide(ENTRY_PLAN_APPROVE, plan_at(0));
		advance(60000);
		CU_ASSERT_EQUAL_FATAL(count_plans(), 1);
		CU_ASSERT_TRUE(plan_has_failed(plan_at(0)));
		effects[0] = '\0';
		publish_owner(DROVER_REPAIR_UNIT, "a=other");
		if (retries)
			decide(ENTRY_PLAN_APPROVE, plan_at(0));
		advance(60000);
		expect_waiting(2 + (size_t)retries);
		CU_ASSERT_STRING_EQUAL(effects, "");
		if (!retries)
			CU_ASSERT_TRUE(str_has_suffix(plan_at(1)->reason,
			    "now belongs to another unit or container"));
		/* The new plan fails too, and is not proposed again. */
		decide(ENTRY_PLAN_APPROVE, plan_at(count_plans() - 1));
		advance(200000);
		CU_ASSERT_STRING_EQUAL(effects, "backend.restart(big#0)");
		CU_ASSERT_EQUAL(count_plans(), 2 + (size_t)retries);
		end();
	}
}

static void
a_cleanup_has_its_digest_at_both_levels(void)
{
	struct drover_node_row *node;

	for (level = FEATURE_PREVIOUS; level <= FEATURE_NEWEST; level++) {
		set_up();
		findings[1].standing_count = 0;
		TABLE_IMAGE_EACH(node, &nodes) {
			strcpy(node->model_store, "/models");
			strcpy(node->cleanup, "removes 1 file");
			node->cleanup_digest = 0xc3;
		}
		find(FAULT_DISK_FULL, "n2", "filesystem/models");
		expect_waiting(1);
		CU_ASSERT_STRING_EQUAL(state_step(door.state, plan_at(0)->id,
		    0)->argument, "/models");
		decide(ENTRY_PLAN_APPROVE, plan_at(0));
		advance(30000);
		CU_ASSERT_STRING_EQUAL(effects, "disk.clean(/models#c3)");
		end();
	}
	level = FEATURE_NEWEST;
}

static const struct suite_test tests[] = {
	{ "a cleanup has its digest at both levels",
	    a_cleanup_has_its_digest_at_both_levels },
	{ "a new offer replaces the waiting plan",
	    a_new_offer_replaces_the_waiting_plan },
	{ "a step in the untyped form keeps its digest",
	    an_untyped_step_keeps_its_digest },
	{ "a change after the approval stops the plan",
	    a_change_after_the_approval_stops_the_plan },
	{ "a restart is bound to its unit", a_restart_is_bound_to_its_unit },
	{ "a corrected command keeps its plan",
	    a_corrected_command_keeps_its_plan },
	{ "a retry does not outlive its terms",
	    a_retry_does_not_outlive_its_terms },
};

SUITE_MAIN("core-healer_terms", tests)
