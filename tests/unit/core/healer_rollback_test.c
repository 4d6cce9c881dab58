/*
 * Test an operator's rollback of plans that have succeeded, and the policy that
 * applies to a retry.  A mock effector runs the steps.  Time is virtual.
 */
#include <string.h>

#include <drover/rows.h>

#include "core/heal/healer_parts.h"
#include "core/plan/planner_parts.h"
#include "lib/str.h"
#include "lib/util.h"
#include "rules/fault.h"
#include "rules/rollback.h"
#include "tests/unit/core/door.h"
#include "tests/unit/core/plan_fixture.h"
#include "tests/unit/core/rows.h"
#include "tests/unit/rules/generate.h"
#include "tests/unit/suite.h"

/* Longer than the pause between two rollbacks. */
#define TURN_MS	25000

static struct effector_message replies[8];
static size_t reply_count;
static char effects[256];	/* the targets of the steps that have run */
static int64_t step_code;
static int64_t next_id;

static void
run_effector(void *context, const char *node,
    const struct effector_message *message)
{
	struct effector_message *reply = &replies[reply_count];

	(void)context;
	(void)node;
	if (message->type != EFFECTOR_DISPATCH &&
	    message->type != EFFECTOR_BEGUN)
		return;
	CU_ASSERT_TRUE_FATAL(++reply_count < ARRAY_SIZE(replies));
	*reply = *message;
	reply->type = message->type == EFFECTOR_BEGUN ? EFFECTOR_RESULT :
	    EFFECTOR_BEGIN;
	reply->code = step_code;
	if (message->type == EFFECTOR_BEGUN)
		snprintf(effects + strlen(effects),
		    sizeof(effects) - strlen(effects), "%s ", message->target);
}

static void
advance(int64_t span_ms)
{
	struct effector_message reply;

	for (; span_ms > 0; span_ms -= STEP_MS) {
		run(STEP_MS);
		while (reply_count > 0) {
			reply = replies[--reply_count];
			healer_receive(&healer, reply.node, &reply);
			door_commit();
		}
	}
}

static void
publish_backend(const char *node, enum drover_backend_state state)
{
	struct drover_backend_row row = { .name = "a", .state = (uint8_t)state,
		.kind = DROVER_BACKEND_KIND_OLLAMA, .slots_total = 4,
		.repair = DROVER_REPAIR_UNIT, .canary = DROVER_CANARY_OFF };
	char key[TARGET_BYTES];

	str_clip(row.node, sizeof(row.node), node);
	target_of_backend(key, node, "a");
	healer_forget_rows(&healer);
	CU_ASSERT_EQUAL(table_image_name(&backends, key, &row), 0);
}

static void
configure(const char *text)
{
	struct config_errors errors = { 0 };

	config_free(config);
	CU_ASSERT_EQUAL_FATAL(config_load_text(&config, "test", text,
	    strlen(text), &errors), 0);
	healer.config = config;
}

/* n1 and n2 have the model "m" in the given state. */
static void
set_up(int64_t level, enum drover_model_state state)
{
	begin(level);
	healer.calls.send = run_effector;
	table_image_free(&backends);
	begin_image(&backends, DROVER_TABLE_BACKEND);
	publish_backend("n1", DROVER_BACKEND_STATE_UP);
	publish_backend("n2", DROVER_BACKEND_STATE_UP);
	add_replica("n1", "m", state);
	add_replica("n2", "m", state);
	effects[0] = '\0';
	reply_count = 0;
	step_code = STEP_CODE_DONE;
	next_id = 1000;
}

static const struct row_plan *
plan_of(int64_t id)
{
	return state_plan(door.state, id);
}

/* Store a plan that has succeeded, with the real steps of its strategy. */
static int64_t
add_success(enum strategy_number strategy, const char *node, const char *device)
{
	static struct planner_plan made;
	struct row_fault fault = { .class = FAULT_BACKEND_CRASH };
	struct planner_input input = { .state = door.state, .fault = &fault };
	struct row_plan plan = { .id = ++next_id, .fault = next_id,
		.class = fault.class, .strategy = strategy,
		.state = PLAN_STATE_SUCCEEDED, .verdict = PLAN_VERDICT_HELPED,
		.start_ms = door.now_ms, .end_ms = door.now_ms };

	str_clip(fault.node, sizeof(fault.node), node);
	str_clip(fault.device, sizeof(fault.device), device);
	target_of_backend(fault.target, node, "a");
	memcpy(plan.node, fault.node, sizeof(plan.node));
	memcpy(plan.target, fault.target, sizeof(plan.target));
	planner_steps(&input, strategy, &made);
	put(ROW_TABLE_PLAN, &plan);
	for (size_t i = 0; i < made.step_count; i++) {
		made.steps[i].plan = plan.id;
		if (made.steps[i].undo_of == 0) {
			made.steps[i].state = STEP_STATE_DONE;
			made.steps[i].begin_ms = door.now_ms;
		}
		put(ROW_TABLE_STEP, &made.steps[i]);
	}
	return plan.id;
}

static int
roll_back(int64_t id, const char *typed)
{
	return request_decision("alice", ENTRY_PLAN_ROLLBACK, plan_of(id),
	    typed).reply;
}

/* Roll back a restore on n1 and on n2.  Returns the second plan. */
static int64_t
roll_back_both(int64_t level, enum drover_model_state state)
{
	int64_t first, second;

	set_up(level, state);
	first = add_success(STRATEGY_SETTINGS_RESTORE, "n1", "");
	second = add_success(STRATEGY_SETTINGS_RESTORE, "n2", "");
	CU_ASSERT_EQUAL(roll_back(first, NULL), REPLY_OK);
	CU_ASSERT_EQUAL(roll_back(second, NULL), REPLY_OK);
	advance(5000);
	CU_ASSERT_EQUAL(plan_of(first)->state, PLAN_STATE_ROLLED_BACK);
	return second;
}

static void
rollbacks_take_turns(void)
{
	int64_t second = roll_back_both(FEATURE_NEWEST,
	    DROVER_MODEL_STATE_LOADED);

	CU_ASSERT_STRING_EQUAL(effects, "n1/a ");
	CU_ASSERT_EQUAL(plan_of(second)->blocked_by, GUARD_BUDGET);
	CU_ASSERT_EQUAL(plan_of(second)->verdict, PLAN_VERDICT_HELPED);
	advance(TURN_MS);
	CU_ASSERT_STRING_EQUAL(effects, "n1/a n2/a ");
	CU_ASSERT_EQUAL(plan_of(second)->state, PLAN_STATE_ROLLED_BACK);
	CU_ASSERT_EQUAL(plan_of(second)->verdict, PLAN_VERDICT_NO_EFFECT);
	CU_ASSERT_STRING_EQUAL(plan_of(second)->end_reason, "a test");
	end();
}

/* The failure of n1 shows only after its rollback has ended. */
static int64_t
block_second(enum drover_model_state state)
{
	int64_t second = roll_back_both(FEATURE_NEWEST, state);

	publish_backend("n1", DROVER_BACKEND_STATE_DOWN);
	advance(2 * TURN_MS);
	CU_ASSERT_STRING_EQUAL(effects, "n1/a ");
	CU_ASSERT_EQUAL(plan_of(second)->blocked_by, GUARD_MIN_READY);
	return second;
}

static void
the_second_is_judged_on_what_remains(void)
{
	int64_t second = block_second(DROVER_MODEL_STATE_LOADED);

	publish_backend("n1", DROVER_BACKEND_STATE_UP);
	advance(5000);
	CU_ASSERT_EQUAL(plan_of(second)->state, PLAN_STATE_ROLLED_BACK);
	end();

	/* An idle Ollama has no model in memory, but still serves. */
	second = block_second(DROVER_MODEL_STATE_STORED);
	CU_ASSERT_EQUAL(roll_back(second, NULL), REPLY_LAST_COPY);
	CU_ASSERT_EQUAL(roll_back(second, "n2/a"), REPLY_OK);
	advance(5000);
	CU_ASSERT_STRING_EQUAL(effects, "n1/a n2/a ");
	end();
}

static void
a_waiting_rollback_expires_or_is_cancelled(void)
{
	for (int cancels = 0; cancels <= 1; cancels++) {
		int64_t second = block_second(DROVER_MODEL_STATE_LOADED);

		if (cancels)
			decide(ENTRY_PLAN_REJECT, plan_of(second));
		else
			advance(PLAN_DECIDE_MS);
		publish_backend("n1", DROVER_BACKEND_STATE_UP);
		advance(TURN_MS);
		CU_ASSERT_STRING_EQUAL(effects, "n1/a ");
		CU_ASSERT_EQUAL(plan_of(second)->state, PLAN_STATE_SUCCEEDED);
		CU_ASSERT_EQUAL(plan_of(second)->blocked_by, GUARD_NONE);
		/* The plan has kept its undo steps. */
		CU_ASSERT_EQUAL(roll_back(second, NULL), REPLY_OK);
		advance(5000);
		CU_ASSERT_STRING_EQUAL(effects, "n1/a n2/a ");
		end();
	}
}

static void
the_last_replica_needs_a_confirmation(void)
{
	static const struct {
		enum strategy_number	 strategy;
		const char		*device, *typed;
	} cases[] = {
		{ STRATEGY_SETTINGS_RESTORE, "", "1001" },
		{ STRATEGY_TUNE, "slots=2", "P1001" },
		{ STRATEGY_MODEL_LOAD, "m", "n1/a" },
	};
	int64_t id;

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		set_up(FEATURE_NEWEST, DROVER_MODEL_STATE_LOADED);
		publish_backend("n2", DROVER_BACKEND_STATE_DOWN);
		id = add_success(cases[i].strategy, "n1", cases[i].device);
		CU_ASSERT_EQUAL(roll_back(id, NULL), REPLY_LAST_COPY);
		CU_ASSERT_EQUAL(roll_back(id, "n2/a"), REPLY_NOT_TYPED);
		CU_ASSERT_FALSE(rollback_is_waiting(plan_of(id)));
		CU_ASSERT_EQUAL(roll_back(id, cases[i].typed), REPLY_OK);
		CU_ASSERT_EQUAL(plan_of(id)->state, PLAN_STATE_ROLLING_BACK);
		end();
	}
}

static void
a_confirmed_rollback_still_takes_its_turn(void)
{
	int64_t second = roll_back_both(FEATURE_NEWEST,
	    DROVER_MODEL_STATE_LOADED);

	CU_ASSERT_EQUAL(roll_back(second, "n2/a"), REPLY_OK);
	CU_ASSERT_EQUAL(plan_of(second)->state, PLAN_STATE_SUCCEEDED);
	publish_backend("n1", DROVER_BACKEND_STATE_DOWN);
	advance(TURN_MS);
	CU_ASSERT_STRING_EQUAL(effects, "n1/a n2/a ");
	end();
}

enum ignorance { NOT_PROBED, NO_ROW, NODE_SUSPECTED, IGNORANCES };

/* Leave the leader without a measurement of the backend on n2. */
static void
forget_backend(enum ignorance how)
{
	healer_forget_rows(&healer);
	if (how == NOT_PROBED) {
		publish_backend("n2", DROVER_BACKEND_STATE_UNKNOWN);
	} else if (how == NO_ROW) {
		table_image_free(&backends);
		begin_image(&backends, DROVER_TABLE_BACKEND);
	} else {
		rows_name_node(&nodes, "n2", DROVER_NODE_STATE_SUSPECT, 0);
	}
}

static void
unknown_capacity_makes_a_rollback_wait(void)
{
	int64_t second;

	for (enum ignorance how = 0; how < IGNORANCES; how++) {
		second = block_second(DROVER_MODEL_STATE_LOADED);
		forget_backend(how);
		advance(TURN_MS);
		CU_ASSERT_EQUAL(plan_of(second)->blocked_by, GUARD_FRESH);
		advance(PLAN_DECIDE_MS);
		CU_ASSERT_FALSE(rollback_is_waiting(plan_of(second)));
		/* A new request waits too, until it is confirmed. */
		CU_ASSERT_EQUAL(roll_back(second, NULL), REPLY_OK);
		advance(TURN_MS);
		CU_ASSERT_EQUAL(plan_of(second)->state, PLAN_STATE_SUCCEEDED);
		CU_ASSERT_EQUAL(roll_back(second, "n2/a"), REPLY_OK);
		CU_ASSERT_EQUAL(plan_of(second)->state,
		    PLAN_STATE_ROLLING_BACK);
		end();
	}
}

static void
a_node_that_is_down_has_nothing_to_lose(void)
{
	int64_t second = block_second(DROVER_MODEL_STATE_LOADED);
	struct row_node node = *state_node(door.state, "n2");

	node.state = NODE_DOWN;
	put(ROW_TABLE_NODE, &node);
	forget_backend(NOT_PROBED);
	advance(5000);
	CU_ASSERT_FALSE(rollback_is_waiting(plan_of(second)));
	CU_ASSERT_EQUAL(plan_of(second)->state, PLAN_STATE_SUCCEEDED);
	CU_ASSERT_EQUAL(roll_back(second, NULL), REPLY_OK);
	CU_ASSERT_EQUAL(plan_of(second)->state, PLAN_STATE_ROLLING_BACK);
	end();
}

static void
a_hold_protects_a_stopped_server(void)
{
	int64_t second = roll_back_both(FEATURE_NEWEST,
	    DROVER_MODEL_STATE_LOADED);

	put(ROW_TABLE_HOLD, &(struct row_hold){ .id = 1, .scope = "n2/a",
	    .kind = HOLD_MAINTENANCE, .until_ms = door.now_ms + 2 * TURN_MS });
	publish_backend("n2", DROVER_BACKEND_STATE_DOWN);
	advance(TURN_MS);
	CU_ASSERT_EQUAL(plan_of(second)->blocked_by, GUARD_HOLD);
	CU_ASSERT_STRING_EQUAL(effects, "n1/a ");
	advance(2 * TURN_MS);
	CU_ASSERT_STRING_EQUAL(effects, "n1/a n2/a ");
	end();
}

static void
expect_accepted(void *id, const struct rules_result *result)
{
	CU_ASSERT_EQUAL(result->reply, REPLY_ACCEPTED);
	*(int64_t *)id = result->index;
}

/* Request an operator's plan, and return its ID. */
static int64_t
request_plan(enum entry_kind kind, const char *target, const char *model)
{
	static struct healer_request asked;
	struct entry entry;
	int64_t id = 0;

	begin_entry(&entry, kind, "request");
	entry.caller = (struct entry_caller){ .name = "alice", .origin = "",
		.role = ROLE_OPERATOR, .via = VIA_LOCAL };
	(void)entry_add_target(&entry, target);
	(void)entry_add_text(&entry, ARGUMENT_DEVICE, model);
	(void)entry_add_text(&entry, ARGUMENT_REASON, "a test");
	CU_ASSERT_EQUAL_FATAL(healer_plan_request(&healer, &entry, &asked),
	    REPLY_OK);
	entry.measured_index = shared_applied(&door.members[0]);
	shared_propose(&door.members[0], &entry, expect_accepted, &id);
	door_commit();
	CU_ASSERT_PTR_NOT_NULL_FATAL(plan_of(id));
	return id;
}

/* With 20 nodes, G2 lets two disruptive plans run at once. */
static void
set_up_nodes(int count)
{
	struct row_node node = { .state = NODE_UP };

	set_up(FEATURE_NEWEST, DROVER_MODEL_STATE_LOADED);
	for (int n = NODES + 1; n <= count; n++) {
		snprintf(node.name, sizeof(node.name), "n%d", n);
		put(ROW_TABLE_NODE, &node);
	}
}

static void
a_rollback_waits_for_an_unload(void)
{
	int64_t load;

	for (int count = NODES; count <= 20; count += 20 - NODES) {
		set_up_nodes(count);
		load = add_success(STRATEGY_MODEL_LOAD, "n1", "m");
		(void)request_plan(ENTRY_MODEL_UNLOAD, "n2/a", "m");
		advance(2000);
		CU_ASSERT_EQUAL(roll_back(load, NULL), REPLY_OK);
		advance(2000);
		add_replica("n2", "m", DROVER_MODEL_STATE_STORED);
		advance(4 * TURN_MS);
		CU_ASSERT_STRING_EQUAL(effects, "n2/a ");
		CU_ASSERT_EQUAL(plan_of(load)->blocked_by, GUARD_MIN_READY);
		end();
	}
}

static void
an_unload_waits_for_a_rollback(void)
{
	int64_t unload;

	for (int count = NODES; count <= 20; count += 20 - NODES) {
		set_up_nodes(count);
		CU_ASSERT_EQUAL(roll_back(add_success(STRATEGY_MODEL_LOAD, "n1",
		    "m"), NULL), REPLY_OK);
		unload = request_plan(ENTRY_MODEL_UNLOAD, "n2/a", "m");
		/* The effect shows only after the rollback has ended. */
		advance(6000);
		add_replica("n1", "m", DROVER_MODEL_STATE_STORED);
		advance(TURN_MS);
		CU_ASSERT_STRING_EQUAL(effects, "n1/a ");
		CU_ASSERT_EQUAL(plan_of(unload)->blocked_by, GUARD_MIN_READY);
		end();
	}
}

/* Start a rollback on n1, which locks that node and uses up the budget. */
static void
begin_other_rollback(void)
{
	set_up(FEATURE_NEWEST, DROVER_MODEL_STATE_LOADED);
	CU_ASSERT_EQUAL(roll_back(add_success(STRATEGY_SETTINGS_RESTORE, "n1",
	    ""), NULL), REPLY_OK);
	publish_backend("n1", DROVER_BACKEND_STATE_DOWN);
}

static void
restoring_service_is_not_guarded(void)
{
	static const struct {
		enum strategy_number	 strategy;
		const char		*device;
		enum drover_backend_state state;
	} cases[] = {
		{ STRATEGY_QUARANTINE, "", DROVER_BACKEND_STATE_UP },
		{ STRATEGY_LIMIT_LOWER, "", DROVER_BACKEND_STATE_UP },
		{ STRATEGY_TUNE, "limit=2", DROVER_BACKEND_STATE_UP },
		{ STRATEGY_TUNE, "slots=2", DROVER_BACKEND_STATE_DOWN },
	};
	struct row_plan sibling;
	int64_t id;

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		begin_other_rollback();
		publish_backend("n2", cases[i].state);
		id = add_success(cases[i].strategy, "n2", cases[i].device);
		CU_ASSERT_EQUAL(roll_back(id, NULL), REPLY_OK);
		CU_ASSERT_EQUAL(plan_of(id)->state, PLAN_STATE_ROLLING_BACK);
		end();
	}

	/* A model is not loaded while another plan restarts its server. */
	begin_other_rollback();
	id = add_success(STRATEGY_MODEL_UNLOAD, "n1", "m");
	CU_ASSERT_EQUAL(roll_back(id, NULL), REPLY_GUARDED);
	sibling = *plan_of(id);
	strcpy(sibling.target, "n1/b");
	put(ROW_TABLE_PLAN, &sibling);
	CU_ASSERT_EQUAL(roll_back(id, NULL), REPLY_OK);
	CU_ASSERT_EQUAL(state_lock_on(door.state, "node/n1")->plan, id - 1);
	end();
}

static int64_t
add_quarantine(void)
{
	int64_t id = add_success(STRATEGY_QUARANTINE, "n1", "");

	put(ROW_TABLE_CURB, &(struct row_curb){ .target = "n1/a",
	    .quarantined = id, .limit_ppm = 1000000 });
	return id;
}

static void
kept_locks_do_not_block_a_return_to_service(void)
{
	int64_t failed, quarantine, unload;

	set_up(FEATURE_NEWEST, DROVER_MODEL_STATE_LOADED);
	failed = add_success(STRATEGY_SETTINGS_RESTORE, "n1", "");
	step_code = STEP_CODE_REFUSED;
	CU_ASSERT_EQUAL(roll_back(failed, NULL), REPLY_OK);
	advance(5000);
	CU_ASSERT_TRUE(plan_of(failed)->kept);
	step_code = STEP_CODE_DONE;
	put(ROW_TABLE_LOCK, &(struct row_lock){ .resource = "n1/a",
	    .plan = failed });
	quarantine = add_quarantine();
	unload = add_success(STRATEGY_MODEL_UNLOAD, "n1", "m");
	CU_ASSERT_EQUAL(roll_back(quarantine, NULL), REPLY_OK);
	CU_ASSERT_EQUAL(roll_back(unload, NULL), REPLY_OK);
	advance(5000);
	CU_ASSERT_PTR_NULL(state_curb(door.state, "n1/a"));
	CU_ASSERT_EQUAL(plan_of(unload)->state, PLAN_STATE_ROLLED_BACK);
	CU_ASSERT_EQUAL(state_lock_on(door.state, "n1/a")->plan, failed);
	end();
}

static int
keep_settling(void *context, const struct row_step *step, char text[257])
{
	(void)context;
	(void)step;
	text[0] = '\0';
	return step_code == STEP_CODE_DONE ? STEP_CODE_DONE : -1;
}

static void
a_running_plan_takes_over_an_ended_quarantine(void)
{
	int64_t quarantine, tuning;

	set_up(FEATURE_NEWEST, DROVER_MODEL_STATE_LOADED);
	healer.calls.carry_out = keep_settling;
	step_code = STEP_CODE_UNKNOWN;
	quarantine = add_quarantine();
	tuning = add_success(STRATEGY_TUNE, "n1", "slots=2");
	CU_ASSERT_EQUAL(roll_back(tuning, NULL), REPLY_OK);
	advance(3000);
	CU_ASSERT_EQUAL(roll_back(quarantine, NULL), REPLY_OK);
	advance(3000);
	CU_ASSERT_EQUAL(plan_of(quarantine)->state, PLAN_STATE_ROLLED_BACK);
	CU_ASSERT_PTR_NOT_NULL_FATAL(state_curb(door.state, "n1/a"));
	CU_ASSERT_EQUAL(state_curb(door.state, "n1/a")->quarantined, tuning);
	step_code = STEP_CODE_DONE;
	advance(10000);
	CU_ASSERT_PTR_NULL(state_curb(door.state, "n1/a"));
	end();
}

static void
a_newer_plan_does_not_block_a_return_to_service(void)
{
	struct row_plan older;
	int64_t newer;

	set_up(FEATURE_NEWEST, DROVER_MODEL_STATE_LOADED);
	find(FAULT_BACKEND_SLOW, "n1/a", "");
	advance(60000);
	CU_ASSERT_EQUAL_FATAL(plan_at(0)->state, PLAN_STATE_PROPOSED);
	newer = plan_at(0)->id;
	next_id = 0;
	older = *plan_of(add_quarantine());
	older.fault = plan_of(newer)->fault;
	put(ROW_TABLE_PLAN, &older);
	CU_ASSERT_EQUAL(roll_back(older.id, NULL), REPLY_OK);
	advance(3000);
	CU_ASSERT_PTR_NULL(state_curb(door.state, "n1/a"));
	CU_ASSERT_EQUAL(plan_of(newer)->state, PLAN_STATE_PROPOSED);
	CU_ASSERT_EQUAL(state_fault(door.state, older.fault)->state,
	    FAULT_STATE_PLANNED);
	end();
}

static void
a_failed_plan_is_undone_on_the_last_replica(void)
{
	struct entry entry = { .kind = ENTRY_PLAN_VERDICT };
	struct row_plan failed;

	begin_other_rollback();
	failed = *plan_of(add_success(STRATEGY_SETTINGS_RESTORE, "n2", ""));
	failed.state = PLAN_STATE_VERIFYING;
	failed.verdict = PLAN_VERDICT_NONE;
	failed.end_ms = 0;
	put(ROW_TABLE_PLAN, &failed);
	(void)entry_add_number(&entry, ARGUMENT_ID, failed.id);
	(void)entry_add_number(&entry, ARGUMENT_VERDICT, PLAN_VERDICT_WORSE);
	healer_propose(&healer, &entry);
	door_commit();
	advance(8000);
	CU_ASSERT_EQUAL(plan_of(failed.id)->state, PLAN_STATE_ROLLED_BACK);
	CU_ASSERT_PTR_NOT_NULL(strstr(effects, "n2/a"));
	end();
}

#define RESTARTS(more)	"policies: [{name: " more \
			", allow: backend.restart}]\n"

/* Let a restart fail that has the approvals that the policy requires. */
static void
fail_restart(int64_t level, const char *policies)
{
	set_up(level, DROVER_MODEL_STATE_LOADED);
	configure(policies);
	publish_backend("n2", DROVER_BACKEND_STATE_DOWN);
	step_code = STEP_CODE_REFUSED;
	find(FAULT_BACKEND_CRASH, "n2/a", "");
	advance(5000);
	if (plan_at(0)->mode == PLAN_MODE_TWO)
		decide_as("bob", ENTRY_PLAN_APPROVE, plan_at(0));
	decide(ENTRY_PLAN_APPROVE, plan_at(0));
	advance(20000);
	CU_ASSERT_TRUE_FATAL(plan_can_retry(door.state, plan_at(0)));
}

static void
a_retry_needs_the_approvals_of_the_current_policy(void)
{
	fail_restart(FEATURE_NEWEST, RESTARTS("old"));
	configure(RESTARTS("new, two_from: 1"));
	decide(ENTRY_PLAN_APPROVE, plan_at(0));
	advance(5000);
	CU_ASSERT_EQUAL(plan_at(1)->state, PLAN_STATE_PROPOSED);
	CU_ASSERT_STRING_EQUAL(plan_at(1)->policy, "new");
	decide_as("bob", ENTRY_PLAN_APPROVE, plan_at(1));
	CU_ASSERT_EQUAL(plan_at(1)->state, PLAN_STATE_APPROVED);
	end();

	fail_restart(FEATURE_NEWEST, RESTARTS("old, two_from: 1"));
	configure(RESTARTS("new, stage: auto"));
	decide(ENTRY_PLAN_APPROVE, plan_at(0));
	CU_ASSERT_EQUAL(plan_at(1)->state, PLAN_STATE_APPROVED);
	CU_ASSERT_EQUAL(plan_at(1)->mode, PLAN_MODE_MANUAL);
	end();

	/* Older members would keep the mode of the failed plan. */
	fail_restart(FEATURE_BOUNDARIES - 1, RESTARTS("old"));
	configure(RESTARTS("new, two_from: 1"));
	decide(ENTRY_PLAN_APPROVE, plan_at(0));
	CU_ASSERT_EQUAL(plan_at(1)->mode, PLAN_MODE_MANUAL);
	end();
}

static void
a_retry_that_is_now_forbidden_is_refused(void)
{
	static const char *const cases[][2] = {
		{ "policies: [{name: p, allow: watch}]",
		    "policy p does not allow backend.restart" },
		{ RESTARTS("p, stage: observe"), "policy p only observes" },
		{ "fault_tolerance: {self_healing: {service_restart: false}}",
		    "service_restart is false" },
		{ "fault_tolerance: {self_healing: {enabled: false}}",
		    "exclude this fault" },
	};
	struct rules_result result;

	fail_restart(FEATURE_NEWEST, RESTARTS("old"));
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		configure(cases[i][0]);
		result = request_decision("alice", ENTRY_PLAN_APPROVE,
		    plan_at(0), NULL);
		CU_ASSERT_EQUAL(result.reply, REPLY_NOT_ABLE);
		CU_ASSERT_PTR_NOT_NULL(strstr(result.subject, cases[i][1]));
	}
	CU_ASSERT_EQUAL(count_plans(), 1);
	end();
}

static void
an_attended_strategy_never_starts_without_approval(void)
{
	static const enum strategy_number strategies[] = {
		STRATEGY_BACKEND_RECOVER, STRATEGY_SETTINGS_RESTORE };
	static struct planner_plan made;
	struct planner_input input;
	struct entry entry;

	for (size_t i = 0; i < ARRAY_SIZE(strategies); i++) {
		set_up(FEATURE_NEWEST, DROVER_MODEL_STATE_LOADED);
		configure(RESTARTS("p, stage: observe"));
		find(FAULT_BACKEND_CRASH, "n2/a", "");
		publish_backend("n2", DROVER_BACKEND_STATE_DOWN);
		advance(5000);
		healer_build_case(&healer, door.state, state_at(door.state,
		    ROW_TABLE_FAULT, 0), &input);
		input.wanted = strategies[i];
		CU_ASSERT_EQUAL_FATAL(planner_make(&input, &made), 0);
		made.mode = i == 0 ? PLAN_MODE_AUTO : PLAN_MODE_VETO;
		CU_ASSERT_EQUAL_FATAL(planner_entry(&input, &made, &entry), 0);
		healer_propose(&healer, &entry);
		door_commit();
		CU_ASSERT_EQUAL(plan_at(0)->state, PLAN_STATE_PROPOSED);
		CU_ASSERT_EQUAL(plan_at(0)->mode, PLAN_MODE_MANUAL);
		CU_ASSERT_EQUAL(plan_at(0)->veto_until_ms, 0);
		end();
	}
}

static const struct suite_test tests[] = {
	{ "rollbacks take turns", rollbacks_take_turns },
	{ "the second rollback is judged on what remains",
	    the_second_is_judged_on_what_remains },
	{ "a waiting rollback expires or is cancelled",
	    a_waiting_rollback_expires_or_is_cancelled },
	{ "the last replica needs a confirmation",
	    the_last_replica_needs_a_confirmation },
	{ "a confirmed rollback still takes its turn",
	    a_confirmed_rollback_still_takes_its_turn },
	{ "unknown capacity makes a rollback wait",
	    unknown_capacity_makes_a_rollback_wait },
	{ "a node that is down has nothing to lose",
	    a_node_that_is_down_has_nothing_to_lose },
	{ "a hold protects a stopped server",
	    a_hold_protects_a_stopped_server },
	{ "a rollback waits for an unload",
	    a_rollback_waits_for_an_unload },
	{ "an unload waits for a rollback",
	    an_unload_waits_for_a_rollback },
	{ "restoring service is not guarded",
	    restoring_service_is_not_guarded },
	{ "kept locks do not block a return to service",
	    kept_locks_do_not_block_a_return_to_service },
	{ "a running plan takes over an ended quarantine",
	    a_running_plan_takes_over_an_ended_quarantine },
	{ "a newer plan does not block a return to service",
	    a_newer_plan_does_not_block_a_return_to_service },
	{ "a failed plan is undone on the last replica",
	    a_failed_plan_is_undone_on_the_last_replica },
	{ "a retry needs the approvals of the current policy",
	    a_retry_needs_the_approvals_of_the_current_policy },
	{ "a retry that is now forbidden is refused",
	    a_retry_that_is_now_forbidden_is_refused },
	{ "an attended strategy never starts without approval",
	    an_attended_strategy_never_starts_without_approval },
};

SUITE_MAIN("core-healer_rollback", tests)
