/*
 * Which plans the leader proposes and starts, from findings to the real rules,
 * in virtual time.  The cluster has three nodes; n1 leads.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <drover/rows.h>

#include "core/heal/healer.h"
#include "core/heal/plan_outlook.h"
#include "rules/fault.h"
#include "rules/guard.h"
#include "rules/kind.h"
#include "tests/unit/core/door.h"
#include "tests/unit/core/rows.h"
#include "tests/unit/rules/generate.h"
#include "tests/unit/scratch.h"
#include "tests/unit/suite.h"

#define NODES		3
#define FINDINGS_MAX	8
#define STEP_MS		500

static const char *const names[NODES] = { "n1", "n2", "n3" };
static struct config *config;
static char directory[SCRATCH_BYTES];
static struct healer healer;
static struct watch *watch;
static struct table_image nodes, backends, models;
static struct finding_standing standing[NODES][FINDINGS_MAX];
static struct findings findings[NODES];

static void
ignore_look(void *context)
{
	(void)context;
}

static void
ignore_message(void *context, const char *node,
    const struct effector_message *message)
{
	(void)context;
	(void)node;
	(void)message;
}

static bool
disproves_fault(void *context, const struct row_fault *fault)
{
	(void)context;
	return healer_disproves(&healer, fault);
}

static void
put(enum row_table table, const void *row)
{
	void *copy = malloc(row_kind(table)->bytes);

	CU_ASSERT_PTR_NOT_NULL_FATAL(copy);
	memcpy(copy, row, row_kind(table)->bytes);
	CU_ASSERT_EQUAL_FATAL(model_put(door.model, table, copy), 0);
}

static void
begin_image(struct table_image *image, unsigned int table)
{
	table_image_init(image, table, &segment_core_schema.tables[table]);
	table_image_begin(image);
}

/* Each node has a backend "a" with four slots and no models. */
static void
begin(int64_t level)
{
	static const char text[] =
	    "policies:\n"
	    "  - name: heat\n    class: gpu.thermal\n    allow: drain\n"
	    "  - name: crashes\n    class: backend.crash\n"
	    "    allow: backend.restart\n    stage: auto\n"
	    "  - name: slowness\n    class: backend.slow\n"
	    "    allow: backend.restart\n"
	    "  - name: nodes\n    class: node.down\n"
	    "    allow: failover\n    stage: auto\n";
	struct config_errors errors = { 0 };
	struct row_node node = { .member = MEMBER_VOTER, .state = NODE_UP };
	size_t i;

	door_open(level);
	scratch_make(directory, "plans");
	CU_ASSERT_EQUAL_FATAL(config_load_text(&config, "test", text,
	    sizeof(text) - 1, &errors), 0);
	begin_image(&nodes, DROVER_TABLE_NODE);
	begin_image(&backends, DROVER_TABLE_BACKEND);
	begin_image(&models, DROVER_TABLE_MODEL);
	for (i = 0; i < NODES; i++) {
		snprintf(node.name, sizeof(node.name), "%s", names[i]);
		put(ROW_TABLE_NODE, &node);
		rows_name_node(&nodes, names[i], DROVER_NODE_STATE_UP, 0);
		rows_name_backend(&backends, names[i], "a",
		    DROVER_BACKEND_STATE_UP, 4, 0, 0);
		findings[i] = (struct findings){ .run = 1, .revision = 1,
			.begun_ms = door.now_ms - WATCH_GRACE_MS,
			.gap_ms = 30000, .standing = standing[i] };
	}
	watch = watch_new("n1", &(struct watch_calls){
	    .disproves = disproves_fault });
	CU_ASSERT_PTR_NOT_NULL_FATAL(watch);
	healer = (struct healer){ .shared = &door.members[0], .watch = watch,
		.rows = { &nodes, &backends, &models, NULL },
		.calls = { .look_soon = ignore_look, .send = ignore_message },
		.config = config, .node = "n1", .state_room_mib = -1,
		.state_directory = directory };
	healer_start(&healer, NULL);
}

static void
end(void)
{
	healer_stop(&healer);
	watch_free(watch);
	table_image_free(&nodes);
	table_image_free(&backends);
	table_image_free(&models);
	door_close();
	config_free(config);
	scratch_remove(directory);
}

static void
add_replica(const char *node, const char *name, enum drover_model_state state)
{
	rows_name_model(&models, node, "a", name, state);
}

/* Have the detectors of the target's node report a finding from now on. */
static void
find(enum fault_class class, const char *target, const char *device)
{
	struct findings *node = &findings[target[1] - '1'];
	struct finding_standing *one = &node->standing[node->standing_count++];

	*one = (struct finding_standing){ .class = class,
		.since_ms = door.now_ms - 60000, .confidence_ppm = 990000,
		.value_milli = FINDING_NO_VALUE,
		.threshold_milli = FINDING_NO_VALUE, .text = "found" };
	finding_place_of(&one->place, target, device);
	node->revision++;
}

/* Finish a running drain, as the leader does when nothing is in flight. */
static void
finish_drain(const char *name)
{
	struct row_node node = *model_node(door.model, name);

	if (node.drain != DRAIN_RUNNING)
		return;
	node.drain = DRAIN_DONE;
	put(ROW_TABLE_NODE, &node);
}

static void
run(int64_t span_ms)
{
	char *bytes;
	size_t i;

	for (; span_ms > 0; span_ms -= STEP_MS) {
		door.now_ms += STEP_MS;
		healer_forget_rows(&healer);
		for (i = 0; i < NODES; i++) {
			finish_drain(names[i]);
			bytes = findings_write(&findings[i], door.now_ms, true);
			CU_ASSERT_PTR_NOT_NULL_FATAL(bytes);
			CU_ASSERT_EQUAL(watch_take(watch, names[i], bytes,
			    strlen(bytes), door.now_ms), 0);
			free(bytes);
		}
		watch_propose(watch, &door.members[0], door.now_ms);
		door_commit();
		healer_look(&healer, door.now_ms);
		door_commit();
	}
}

static size_t
count_plans(void)
{
	return model_count(door.model, ROW_TABLE_PLAN);
}

static const struct row_plan *
plan_at(size_t i)
{
	CU_ASSERT_TRUE_FATAL(i < count_plans());
	return model_at(door.model, ROW_TABLE_PLAN, i);
}

static void
check_reply(void *context, const struct rules_result *result)
{
	(void)context;
	CU_ASSERT_EQUAL(result->reply, REPLY_OK);
}

/* Approve, reject or roll back a plan as an operator. */
static void
decide(enum entry_kind kind, const struct row_plan *plan)
{
	struct entry entry;
	char request[32];

	snprintf(request, sizeof(request), "decide.%u", door.applied);
	begin_entry(&entry, kind, request);
	entry.caller = (struct entry_caller){ .name = "alice", .origin = "",
		.role = ROLE_OPERATOR, .via = VIA_LOCAL };
	(void)entry_add_number(&entry, ARGUMENT_ID, plan->id);
	(void)entry_add_text(&entry, ARGUMENT_REASON, "a test");
	if (kind == ENTRY_PLAN_APPROVE)
		(void)entry_add_text(&entry, ARGUMENT_PLAN_HASH, plan->hash);
	shared_propose(&door.members[0], &entry, check_reply, NULL);
	door_commit();
}

/* Approve the plan for a hot GPU of n2, and return whether n2 is drained. */
static bool
drain_hot_node(void)
{
	find(FAULT_GPU_THERMAL, "n2", "gpu/0");
	run(5000);
	CU_ASSERT_EQUAL(plan_at(0)->strategy, STRATEGY_DRAIN);
	decide(ENTRY_PLAN_APPROVE, plan_at(0));
	run(20000);
	if (model_node(door.model, "n2")->drain != DRAIN_NONE)
		return true;
	CU_ASSERT_EQUAL(plan_at(0)->blocked_by, GUARD_MIN_READY);
	return false;
}

static void
a_drain_plan_waits_for_a_second_replica(void)
{
	struct drover_plan_row row = { .id = 0 };

	begin(MODEL_FEATURE_LEVEL);
	add_replica("n2", "big", DROVER_MODEL_STATE_LOADED);
	CU_ASSERT_FALSE(drain_hot_node());
	plan_outlook(&row, &healer, door.model, plan_at(0));
	CU_ASSERT_STRING_EQUAL(row.impact, "unavailable: big");
	CU_ASSERT_EQUAL(row.slots_before, 4);
	CU_ASSERT_EQUAL(row.slots_while, 0);
	CU_ASSERT_EQUAL(row.slots_needed, 2);
	add_replica("n3", "big:latest", DROVER_MODEL_STATE_LOADED);
	run(20000);
	CU_ASSERT_EQUAL(plan_at(0)->state, PLAN_STATE_SUCCEEDED);
	end();
}

static void
a_drain_plan_keeps_the_last_stored_replica(void)
{
	begin(MODEL_FEATURE_LEVEL);
	add_replica("n2", "big", DROVER_MODEL_STATE_STORED);
	CU_ASSERT_FALSE(drain_hot_node());
	add_replica("n3", "big", DROVER_MODEL_STATE_STORED);
	run(20000);
	CU_ASSERT_EQUAL(plan_at(0)->state, PLAN_STATE_SUCCEEDED);
	end();
}

static void
a_quarantined_replica_is_no_substitute(void)
{
	begin(MODEL_FEATURE_LEVEL);
	add_replica("n2", "big", DROVER_MODEL_STATE_STORED);
	add_replica("n3", "big", DROVER_MODEL_STATE_LOADED);
	put(ROW_TABLE_CURB, &(struct row_curb){ .target = "n3/a",
	    .quarantined = 1 });
	CU_ASSERT_FALSE(drain_hot_node());
	end();
}

static void
a_replica_that_waits_to_be_drained_is_no_substitute(void)
{
	begin(MODEL_FEATURE_LEVEL);
	add_replica("n2", "big", DROVER_MODEL_STATE_LOADED);
	add_replica("n3", "big", DROVER_MODEL_STATE_LOADED);
	put(ROW_TABLE_NODE, &(struct row_node){ .name = "n3",
	    .state = NODE_UP, .drain = DRAIN_WAITING });
	CU_ASSERT_FALSE(drain_hot_node());
	end();
}

static void
a_backend_that_serves_nothing_does_not_block_a_drain(void)
{
	begin(MODEL_FEATURE_LEVEL);
	add_replica("n2", "big", DROVER_MODEL_STATE_LOADED);
	put(ROW_TABLE_CURB, &(struct row_curb){ .target = "n2/a",
	    .quarantined = 1 });
	CU_ASSERT_TRUE(drain_hot_node());
	end();
}

/* An entry has space for the facts of about twenty models. */
static void
a_last_replica_is_found_among_many_models(void)
{
	char name[96];
	int i;

	begin(MODEL_FEATURE_LEVEL);
	for (i = 0; i < 40; i++) {
		snprintf(name, sizeof(name), "m%080d", i);
		add_replica("n2", name, DROVER_MODEL_STATE_LOADED);
		if (i < 39)
			add_replica("n3", name, DROVER_MODEL_STATE_LOADED);
	}
	CU_ASSERT_FALSE(drain_hot_node());
	add_replica("n3", name, DROVER_MODEL_STATE_LOADED);
	run(20000);
	CU_ASSERT_EQUAL(plan_at(0)->state, PLAN_STATE_SUCCEEDED);
	end();
}

/* Record that three plans have acted on a target within the last minute. */
static void
use_budget(enum fault_class class, enum strategy_number strategy,
    const char *target, const char *device)
{
	struct row_plan plan = { .class = class, .strategy = strategy,
		.state = PLAN_STATE_SUCCEEDED, .start_ms = door.now_ms - 60000,
		.end_ms = door.now_ms - 60000 };

	snprintf(plan.target, sizeof(plan.target), "%s", target);
	snprintf(plan.device, sizeof(plan.device), "%s", device);
	for (plan.id = -GUARD_ATTEMPTS_MAX; plan.id < 0; plan.id++) {
		plan.fault = plan.id;
		put(ROW_TABLE_PLAN, &plan);
	}
}

static void
lose_node_after_heat(int64_t level)
{
	begin(level);
	use_budget(FAULT_GPU_THERMAL, STRATEGY_DRAIN, "n2", "gpu/0");
	add_replica("n2", "big", DROVER_MODEL_STATE_LOADED);
	add_replica("n3", "big", DROVER_MODEL_STATE_STORED);
	put(ROW_TABLE_NODE, &(struct row_node){ .name = "n2",
	    .member = MEMBER_VOTER, .state = NODE_DOWN,
	    .state_ms = door.now_ms });
	run(60000);
}

static void
plans_for_heat_do_not_use_the_budget_of_a_failover(void)
{
	lose_node_after_heat(MODEL_FEATURE_LEVEL);
	CU_ASSERT_EQUAL(plan_at(3)->strategy, STRATEGY_FAILOVER);
	CU_ASSERT_EQUAL(plan_at(3)->state, PLAN_STATE_RUNNING);
	end();
}

/* An older voter would block the plan, so the operator is called instead. */
static void
all_plans_count_while_a_voter_is_older(void)
{
	lose_node_after_heat(MODEL_FEATURE_LEARNING);
	CU_ASSERT_EQUAL(count_plans(), 3);
	CU_ASSERT_EQUAL(model_fault_of(door.model, FAULT_NODE_DOWN, "n2",
	    "")->state, FAULT_STATE_ESCALATED);
	end();
}

static void
only_related_plans_use_the_budget(void)
{
	static const struct {
		enum fault_class	 earlier;
		enum strategy_number	 strategy;
		enum fault_class	 class;
		const char		*target, *device;
		bool			 planned;
	} cases[] = {
		{ FAULT_BACKEND_STUCK, STRATEGY_BACKEND_RESTART,
		    FAULT_BACKEND_CRASH, "n2/a", "", false },
		{ FAULT_MODEL_MISSING, STRATEGY_MODEL_LOAD,
		    FAULT_BACKEND_CRASH, "n2/a", "", true },
		{ FAULT_MODEL_MISSING, STRATEGY_MODEL_LOAD,
		    FAULT_MODEL_MISSING, "n2/a", "one", false },
		{ FAULT_MODEL_MISSING, STRATEGY_MODEL_LOAD,
		    FAULT_MODEL_MISSING, "n2/a", "two", true },
		{ FAULT_GPU_THERMAL, STRATEGY_DRAIN,
		    FAULT_GPU_THERMAL, "n2", "two", false },
	};
	size_t i;

	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		begin(MODEL_FEATURE_LEVEL);
		use_budget(cases[i].earlier, cases[i].strategy,
		    cases[i].target, "one");
		find(cases[i].class, cases[i].target, cases[i].device);
		run(5000);
		CU_ASSERT_EQUAL(count_plans(), cases[i].planned ? 4 : 3);
		end();
	}
}

static void
heat_gpus(const char *node)
{
	find(FAULT_GPU_THERMAL, node, "gpu/0");
	find(FAULT_GPU_THERMAL, node, "gpu/1");
	find(FAULT_GPU_THERMAL, node, "gpu/2");
}

static void
six_hot_gpus_on_two_nodes_give_two_plans(void)
{
	begin(MODEL_FEATURE_LEVEL);
	heat_gpus("n2");
	heat_gpus("n3");
	run(30000);
	CU_ASSERT_EQUAL(count_plans(), 2);
	CU_ASSERT_STRING_NOT_EQUAL(plan_at(0)->target, plan_at(1)->target);
	end();
}

static void
a_drain_covers_every_gpu_until_it_is_rolled_back(void)
{
	begin(MODEL_FEATURE_LEVEL);
	heat_gpus("n2");
	run(10000);
	decide(ENTRY_PLAN_APPROVE, plan_at(0));
	run(30000);
	CU_ASSERT_EQUAL(plan_at(0)->state, PLAN_STATE_SUCCEEDED);
	find(FAULT_GPU_THERMAL, "n2", "gpu/3");
	find(FAULT_NODE_OVERHEAT, "n2", "");
	run(30000);
	CU_ASSERT_EQUAL(count_plans(), 1);
	findings[1].standing_count--;
	run(5000);
	decide(ENTRY_PLAN_ROLLBACK, plan_at(0));
	run(30000);
	CU_ASSERT_EQUAL(plan_at(0)->state, PLAN_STATE_ROLLED_BACK);
	CU_ASSERT_EQUAL(count_plans(), 1);
	end();
}

static void
a_rejection_applies_to_every_gpu(void)
{
	begin(MODEL_FEATURE_LEVEL);
	heat_gpus("n2");
	run(10000);
	decide(ENTRY_PLAN_REJECT, plan_at(0));
	run(60000);
	CU_ASSERT_EQUAL(count_plans(), 1);
	CU_ASSERT_EQUAL(model_fault_of(door.model, FAULT_GPU_THERMAL, "n2",
	    "gpu/2")->state, FAULT_STATE_ESCALATED);
	end();
}

static void
a_node_that_an_operator_drained_gets_no_drain_plan(void)
{
	begin(MODEL_FEATURE_LEVEL);
	put(ROW_TABLE_NODE, &(struct row_node){ .name = "n2",
	    .state = NODE_UP, .drain = DRAIN_DONE, .drain_who = "alice" });
	heat_gpus("n2");
	run(30000);
	CU_ASSERT_EQUAL(count_plans(), 0);
	end();
}

static void
faults_of_two_classes_share_one_drain(void)
{
	begin(MODEL_FEATURE_LEVEL);
	find(FAULT_GPU_THERMAL, "n2", "gpu/0");
	find(FAULT_NODE_OVERHEAT, "n2", "");
	run(30000);
	CU_ASSERT_EQUAL(count_plans(), 1);
	CU_ASSERT_EQUAL(plan_at(0)->state, PLAN_STATE_PROPOSED);
	end();
}

static void
each_missing_model_has_its_own_plan(void)
{
	begin(MODEL_FEATURE_LEVEL);
	find(FAULT_MODEL_MISSING, "n2/a", "one");
	find(FAULT_MODEL_MISSING, "n2/a", "two");
	run(30000);
	CU_ASSERT_EQUAL(count_plans(), 2);
	end();
}

static void
an_automatic_restart_replaces_one_that_awaits_approval(void)
{
	begin(MODEL_FEATURE_LEVEL);
	find(FAULT_BACKEND_SLOW, "n2/a", "");
	run(5000);
	CU_ASSERT_EQUAL(plan_at(0)->state, PLAN_STATE_PROPOSED);
	find(FAULT_BACKEND_CRASH, "n2/a", "");
	run(5000);
	CU_ASSERT_EQUAL(count_plans(), 2);
	CU_ASSERT_EQUAL(plan_at(0)->state, PLAN_STATE_SUPERSEDED);
	CU_ASSERT_EQUAL(plan_at(1)->state, PLAN_STATE_RUNNING);
	end();
}

static void
a_symptom_gets_no_plan_while_its_cause_lasts(void)
{
	begin(MODEL_FEATURE_LEVEL);
	find(FAULT_GPU_THERMAL, "n2", "gpu/0");
	find(FAULT_BACKEND_SLOW, "n2/a", "");
	run(300000);
	CU_ASSERT_EQUAL(count_plans(), 1);
	decide(ENTRY_PLAN_REJECT, plan_at(0));
	run(60000);
	CU_ASSERT_EQUAL(count_plans(), 1);
	/* The GPU has cooled down, and the backend is still slow. */
	standing[1][0] = standing[1][1];
	findings[1].standing_count = 1;
	run(5000);
	CU_ASSERT_EQUAL(plan_at(1)->class, FAULT_BACKEND_SLOW);
	end();
}

static void
a_plan_is_withdrawn_when_the_cause_is_found(void)
{
	begin(MODEL_FEATURE_LEVEL);
	find(FAULT_BACKEND_SLOW, "n2/a", "");
	run(5000);
	find(FAULT_GPU_THERMAL, "n2", "gpu/0");
	run(30000);
	CU_ASSERT_EQUAL(count_plans(), 2);
	CU_ASSERT_EQUAL(plan_at(0)->state, PLAN_STATE_SUPERSEDED);
	CU_ASSERT_EQUAL(plan_at(1)->class, FAULT_GPU_THERMAL);
	end();
}

static void
a_cause_that_is_only_observed_does_not_block_for_ever(void)
{
	begin(MODEL_FEATURE_LEVEL);
	config->policies[0].stage = CONFIG_STAGE_OBSERVE;
	find(FAULT_GPU_THERMAL, "n2", "gpu/0");
	find(FAULT_BACKEND_SLOW, "n2/a", "");
	run(60000);
	CU_ASSERT_EQUAL(count_plans(), 0);
	run(120000);
	CU_ASSERT_EQUAL(plan_at(0)->class, FAULT_BACKEND_SLOW);
	end();
}

/* Open a fault of n2/a, then restart n2 with a backend in the given state. */
static void
restart_with(enum fault_class class, enum drover_backend_state state,
    enum drover_canary canary)
{
	struct drover_backend_row row = { .node = "n2", .name = "a",
		.state = (uint8_t)state, .canary = (uint8_t)canary };

	begin(MODEL_FEATURE_LEVEL);
	config->policies[1].stage = CONFIG_STAGE_PROPOSE;
	find(class, "n2/a", "");
	run(10000);
	healer_forget_rows(&healer);
	table_image_begin(&backends);
	CU_ASSERT_EQUAL(table_image_name(&backends, "n2/a", &row, NULL), 0);
	table_image_end(&backends, NULL, NULL);
	findings[1].run++;
	findings[1].begun_ms = door.now_ms;
	findings[1].standing_count = 0;
}

static void
a_working_backend_is_cleared_soon_after_a_restart(void)
{
	static const struct {
		enum fault_class		class;
		enum drover_backend_state	state;
		enum drover_canary		canary;
		bool				cleared;
	} cases[] = {
		{ FAULT_BACKEND_CRASH, DROVER_BACKEND_STATE_UP,
		    DROVER_CANARY_OFF, true },
		{ FAULT_BACKEND_CRASH, DROVER_BACKEND_STATE_LOADING,
		    DROVER_CANARY_OFF, true },
		{ FAULT_BACKEND_CRASH, DROVER_BACKEND_STATE_UNKNOWN,
		    DROVER_CANARY_OFF, false },
		{ FAULT_BACKEND_CRASH, DROVER_BACKEND_STATE_DOWN,
		    DROVER_CANARY_OFF, false },
		{ FAULT_BACKEND_STUCK, DROVER_BACKEND_STATE_UP,
		    DROVER_CANARY_GOOD, true },
		{ FAULT_BACKEND_STUCK, DROVER_BACKEND_STATE_UP,
		    DROVER_CANARY_OFF, false },
		{ FAULT_BACKEND_SLOW, DROVER_BACKEND_STATE_UP,
		    DROVER_CANARY_GOOD, false },
	};
	size_t i;

	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		restart_with(cases[i].class, cases[i].state, cases[i].canary);
		/* At first the detectors have had no time to find it again. */
		run(2000);
		CU_ASSERT_EQUAL(model_fault_of(door.model, cases[i].class,
		    "n2/a", "")->end_ms, 0);
		run(8000);
		CU_ASSERT_EQUAL(model_fault_of(door.model, cases[i].class,
		    "n2/a", "")->state == FAULT_STATE_CLEARED,
		    cases[i].cleared);
		end();
	}
}

static const struct suite_test tests[] = {
	{ "a drain plan waits for a second replica",
	    a_drain_plan_waits_for_a_second_replica },
	{ "a drain plan keeps the last stored replica",
	    a_drain_plan_keeps_the_last_stored_replica },
	{ "a quarantined replica is no substitute",
	    a_quarantined_replica_is_no_substitute },
	{ "a replica that waits to be drained is no substitute",
	    a_replica_that_waits_to_be_drained_is_no_substitute },
	{ "a backend that serves nothing does not block a drain",
	    a_backend_that_serves_nothing_does_not_block_a_drain },
	{ "a last replica is found among many models",
	    a_last_replica_is_found_among_many_models },
	{ "plans for heat do not use the budget of a failover",
	    plans_for_heat_do_not_use_the_budget_of_a_failover },
	{ "all plans count while a voter is older",
	    all_plans_count_while_a_voter_is_older },
	{ "only related plans use the budget",
	    only_related_plans_use_the_budget },
	{ "six hot gpus on two nodes give two plans",
	    six_hot_gpus_on_two_nodes_give_two_plans },
	{ "a drain covers every gpu until it is rolled back",
	    a_drain_covers_every_gpu_until_it_is_rolled_back },
	{ "a rejection applies to every gpu",
	    a_rejection_applies_to_every_gpu },
	{ "a node that an operator drained gets no drain plan",
	    a_node_that_an_operator_drained_gets_no_drain_plan },
	{ "faults of two classes share one drain",
	    faults_of_two_classes_share_one_drain },
	{ "each missing model has its own plan",
	    each_missing_model_has_its_own_plan },
	{ "an automatic restart replaces one that awaits approval",
	    an_automatic_restart_replaces_one_that_awaits_approval },
	{ "a symptom gets no plan while its cause lasts",
	    a_symptom_gets_no_plan_while_its_cause_lasts },
	{ "a plan is withdrawn when the cause is found",
	    a_plan_is_withdrawn_when_the_cause_is_found },
	{ "a cause that is only observed does not block for ever",
	    a_cause_that_is_only_observed_does_not_block_for_ever },
	{ "a working backend is cleared soon after a restart",
	    a_working_backend_is_cleared_soon_after_a_restart },
};

SUITE_MAIN("core-healer_plans", tests)
