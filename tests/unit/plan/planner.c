/* Tests of strategy selection and of the verification of repairs. */
#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "core/heal/verify.h"
#include "core/plan/draw.h"
#include "core/plan/planner.h"
#include "detect/fault.h"
#include "rules/fault.h"
#include "rules/strategy.h"
#include "tests/unit/rules/level.h"
#include "tests/unit/suite.h"

static struct cluster_state *rows;
static struct row_fault fault;
static struct planner_plan made;

static void
put(enum row_table table, const void *row)
{
	void *copy = malloc(row_kind(table)->bytes);

	memcpy(copy, row, row_kind(table)->bytes);
	CU_ASSERT_EQUAL_FATAL(state_put(rows, table, copy), 0);
}

static struct planner_input
begin(enum fault_class class)
{
	state_drop(rows);
	rows = state_of_level(FEATURE_NEWEST);
	memset(&fault, 0, sizeof(fault));
	fault.id = 4;
	fault.class = class;
	fault.state = FAULT_STATE_OPEN;
	fault.severity = 3;
	fault.confidence_ppm = 990000;
	fault.revision = 1;
	fault.since_ms = fault.open_ms = 1000;
	snprintf(fault.target, sizeof(fault.target), "n1/a");
	snprintf(fault.node, sizeof(fault.node), "n1");
	return (struct planner_input){ .state = rows, .fault = &fault,
		.now_ms = 5000, .seed = "s", .store = "",
		.needed_slots = 1, .policy = { .name = "p",
		.stage = POLICY_AUTO, .auto_below = 20, .veto_below = 40,
		.two_from = 60, .allow = "" } };
}

static void
ended(enum strategy_number strategy, enum plan_state state, int64_t start_ms)
{
	static int64_t id = 10;
	struct row_plan plan = { .id = id++, .fault = fault.id,
		.class = fault.class, .strategy = strategy, .state = state,
		.proposed_ms = 2000, .start_ms = start_ms, .end_ms = 4000 };

	memcpy(plan.target, fault.target, sizeof(plan.target));
	put(ROW_TABLE_PLAN, &plan);
}

static void
offer(struct planner_input *asked, const char *node, const char *model_name,
    bool ready, int64_t free_slots)
{
	asked->offers[asked->offer_count++] = (struct planner_offer){
		.node = node, .target = node, .model = model_name,
		.ready = ready, .free_slots = free_slots };
}

static void
the_same_case_gives_the_same_plan(void)
{
	static struct planner_plan again;
	struct planner_input asked = begin(FAULT_BACKEND_CRASH);

	CU_ASSERT_EQUAL(planner_make(&asked, &made), 0);
	CU_ASSERT_EQUAL(planner_make(&asked, &again), 0);
	CU_ASSERT_STRING_EQUAL(made.why, again.why);
	CU_ASSERT_STRING_EQUAL(made.text, again.text);
	asked.seed = "another";
	CU_ASSERT_EQUAL(planner_make(&asked, &again), 0);
	CU_ASSERT_STRING_NOT_EQUAL(made.why, again.why);
}

/* Cover every fault class with each of its remedies. */
static void
every_remedy_produces_valid_steps(void)
{
	const struct strategy *strategy;
	const struct fault_kind *kind;
	struct row_step steps[PLAN_STEPS_MAX];
	struct row_setting setting = { .name = "collect.interval",
		.at_ms = 4000, .revision = 3 };
	json_t *why;
	size_t i, j, count;

	for (i = 0; (kind = fault_kind_at(i)) != NULL; i++)
		for (j = 0; (strategy = strategy_for(kind->number,
		    j)) != NULL; j++) {
			struct planner_input asked = begin(kind->number);

			put(ROW_TABLE_SETTING, &setting);
			asked.store = "/var/lib/my models";
			asked.models[asked.model_count++] = "llama3:70b";
			offer(&asked, "n2", "llama3:70b", false, 1);
			snprintf(fault.device, sizeof(fault.device), "gpu/0");
			asked.wanted = strategy->number;
			CU_ASSERT_EQUAL_FATAL(planner_make(&asked, &made), 0);
			CU_ASSERT_EQUAL_FATAL(plan_text_read(made.text,
			    FEATURE_NEWEST, steps, &count), 0);
			CU_ASSERT_EQUAL(count, made.step_count);
			CU_ASSERT_TRUE(made.reason[0] != '\0');
			why = json_loads(made.why, 0, NULL);
			CU_ASSERT_PTR_NOT_NULL(why);
			json_decref(why);
		}
}

static void
last_replica_moves_to_most_free_memory(void)
{
	struct planner_input asked = begin(FAULT_NODE_DOWN);

	asked.models[asked.model_count++] = "small";
	asked.models[asked.model_count++] = "large";
	offer(&asked, "n2", "small", true, 0);
	offer(&asked, "n2", "large", false, 1);
	offer(&asked, "n3", "large", false, 4);
	offer(&asked, "n3", "small", false, 4);
	CU_ASSERT_EQUAL(planner_make(&asked, &made), 0);
	CU_ASSERT_EQUAL(made.arms[made.chosen].strategy->number,
	    STRATEGY_FAILOVER);
	CU_ASSERT_EQUAL(made.step_count, 2);
	CU_ASSERT_EQUAL(made.steps[0].operation, OPERATION_MODEL_LOAD);
	CU_ASSERT_STRING_EQUAL(made.steps[0].node, "n3");
	CU_ASSERT_STRING_EQUAL(made.steps[0].argument, "large");
	CU_ASSERT_EQUAL(made.steps[1].undo_of, 1);
	/* After the failover, the fault itself is treated. */
	ended(STRATEGY_FAILOVER, PLAN_STATE_SUCCEEDED, 2500);
	CU_ASSERT_EQUAL(planner_make(&asked, &made), 0);
	CU_ASSERT_EQUAL(made.arms[made.chosen].strategy->number,
	    STRATEGY_WATCH);
}

/* In a mixed-version cluster, the oldest voter limits the strategies. */
static void
strategy_requires_support_from_all_voters(void)
{
	struct planner_input asked = begin(FAULT_NODE_DOWN);
	const int64_t since = strategy_effect(STRATEGY_FAILOVER)->level;

	asked.models[asked.model_count++] = "large";
	offer(&asked, "n2", "large", false, 1);
	set_level(rows, since - 1);
	CU_ASSERT_EQUAL(planner_make(&asked, &made), 0);
	CU_ASSERT_EQUAL(made.arms[made.chosen].strategy->number,
	    STRATEGY_WATCH);
	CU_ASSERT_PTR_NOT_NULL(strstr(made.why, "not yet supported"));
	asked.wanted = STRATEGY_FAILOVER;
	CU_ASSERT_EQUAL(planner_make(&asked, &made), -ENOENT);
	set_level(rows, since);
	asked.wanted = STRATEGY_NONE;
	CU_ASSERT_EQUAL(planner_make(&asked, &made), 0);
	CU_ASSERT_EQUAL(made.arms[made.chosen].strategy->number,
	    STRATEGY_FAILOVER);
}

static void
failed_failover_does_not_block_milder_remedies(void)
{
	struct planner_input asked = begin(FAULT_BACKEND_CRASH);

	asked.models[asked.model_count++] = "m";
	offer(&asked, "n2", "m", false, 1);
	ended(STRATEGY_FAILOVER, PLAN_STATE_ROLLED_BACK, 2500);
	CU_ASSERT_EQUAL(planner_make(&asked, &made), 0);
	CU_ASSERT_EQUAL(made.arms[made.chosen].strategy->number,
	    STRATEGY_BACKEND_RESTART);
	asked.wanted = STRATEGY_FAILOVER;
	asked.offer_count = 0;
	CU_ASSERT_EQUAL(planner_make(&asked, &made), -ENOENT);
}

static void
leader_steps_down_before_machine_stops(void)
{
	struct planner_input asked = begin(FAULT_GPU_LOST);

	asked.is_leader = true;
	CU_ASSERT_EQUAL(planner_make(&asked, &made), 0);
	CU_ASSERT_EQUAL(made.arms[made.chosen].strategy->number,
	    STRATEGY_NODE_REBOOT);
	CU_ASSERT_EQUAL(made.steps[0].operation, OPERATION_LEADER_TRANSFER);
	CU_ASSERT_EQUAL(made.steps[1].operation, OPERATION_DRAIN);
	CU_ASSERT_EQUAL(made.steps[1].after, 1);
	asked.is_leader = false;
	CU_ASSERT_EQUAL(planner_make(&asked, &made), 0);
	CU_ASSERT_EQUAL(made.steps[0].operation, OPERATION_DRAIN);
}

static void
a_long_prompt_is_never_restarted(void)
{
	struct planner_input asked = begin(FAULT_BACKEND_PREFILL);
	size_t i;

	CU_ASSERT_EQUAL(planner_make(&asked, &made), 0);
	for (i = 0; i < made.arm_count; i++)
		CU_ASSERT_EQUAL(made.arms[i].strategy->number,
		    STRATEGY_WATCH);
}

static const struct planner_arm *
arm_of(enum strategy_number number)
{
	size_t i;

	for (i = 0; i < made.arm_count; i++)
		if (made.arms[i].strategy->number == number)
			return &made.arms[i];
	return NULL;
}

static void
failed_and_milder_remedies_not_retried(void)
{
	struct planner_input asked = begin(FAULT_BACKEND_STUCK);

	/* Another backend also serves its models. */
	asked.ready_slots = 1;
	asked.models[asked.model_count++] = "m";
	ended(STRATEGY_BACKEND_RESTART, PLAN_STATE_ROLLED_BACK, 2500);
	CU_ASSERT_EQUAL(planner_make(&asked, &made), 0);
	CU_ASSERT_PTR_NOT_NULL(arm_of(STRATEGY_BACKEND_RESTART)->excluded);
	CU_ASSERT_PTR_NOT_NULL(arm_of(STRATEGY_WATCH)->excluded);
	CU_ASSERT_PTR_NULL(arm_of(STRATEGY_UNLOAD_RESTART)->excluded);
	ended(STRATEGY_UNLOAD_RESTART, PLAN_STATE_FAILED, 2600);
	ended(STRATEGY_QUARANTINE, PLAN_STATE_REJECTED, 0);
	CU_ASSERT_EQUAL(planner_make(&asked, &made), -ENOENT);
	CU_ASSERT_PTR_NOT_NULL(strstr(made.reason, "rejected by an operator"));
	/* The passing of time is no reason to propose it again. */
	asked.now_ms += 100 * PLANNER_RETRY_MS;
	CU_ASSERT_EQUAL(planner_make(&asked, &made), -ENOENT);
}

static void
some_minor_faults_explore_remedies_uniformly(void)
{
	size_t taken[PLANNER_ARMS_MAX] = { 0 }, explored = 0, i;
	struct planner_input asked = begin(FAULT_BACKEND_SLOW);
	struct row_fault *small = &fault;
	char name[24];

	asked.policy.stage = POLICY_AUTO;
	asked.policy.auto_below = 100;
	small->severity = 2;
	small->confidence_ppm = 1000000;
	for (i = 0; i < 20000; i++) {
		snprintf(name, sizeof(name), "seed %zu", i);
		asked.seed = name;
		CU_ASSERT_EQUAL_FATAL(planner_make(&asked, &made), 0);
		explored += made.explores;
		if (made.explores)
			taken[made.chosen]++;
	}
	CU_ASSERT_TRUE(explored > 850 && explored < 1150);
	CU_ASSERT_TRUE(made.arm_count >= 2);
	for (i = 0; i < made.arm_count; i++)
		if (made.arms[i].excluded == NULL)
			/* A restart needs approval, so it is not explored. */
			CU_ASSERT_TRUE(made.arms[i].strategy->number ==
			    STRATEGY_BACKEND_RESTART ? taken[i] == 0 :
			    taken[i] > explored / 8);
	/* Faults above minor severity are not used for exploration. */
	small->severity = 3;
	for (i = 0; i < 2000; i++) {
		snprintf(name, sizeof(name), "seed %zu", i);
		CU_ASSERT_EQUAL_FATAL(planner_make(&asked, &made), 0);
		CU_ASSERT_FALSE(made.explores);
	}
}

/* A decision can be reproduced from its stored input. */
static void
a_snapshot_gives_the_same_plan(void)
{
	static struct planner_plan again;
	struct planner_input asked = begin(FAULT_BACKEND_STUCK);
	struct snapshot *snapshot;
	json_t *value, *read;
	char *text;

	asked.models[asked.model_count++] = "llama3:70b";
	offer(&asked, "n2", "llama3:70b", false, 1);
	ended(STRATEGY_BACKEND_RESTART, PLAN_STATE_ROLLED_BACK, 2500);
	CU_ASSERT_EQUAL(planner_make(&asked, &made), 0);
	CU_ASSERT_EQUAL(made.arms[made.chosen].strategy->number,
	    STRATEGY_FAILOVER);
	value = snapshot_write(&asked);
	CU_ASSERT_PTR_NOT_NULL_FATAL(value);
	CU_ASSERT_EQUAL(json_integer_value(json_object_get(value, "level")),
	    FEATURE_NEWEST);
	text = json_dumps(value, 0);
	read = json_loads(text, 0, NULL);
	CU_ASSERT_EQUAL_FATAL(snapshot_read(&snapshot, read), 0);
	json_decref(read);
	CU_ASSERT_EQUAL(planner_make(snapshot_case(snapshot), &again), 0);
	CU_ASSERT_STRING_EQUAL(made.text, again.text);
	CU_ASSERT_STRING_EQUAL(made.why, again.why);
	CU_ASSERT_STRING_EQUAL(made.reason, again.reason);
	CU_ASSERT_EQUAL(made.priority_milli, again.priority_milli);
	snapshot_free(snapshot);
	/* Reject another version, a missing fault and a malformed row. */
	json_object_set_new(value, "version", json_integer(2));
	CU_ASSERT_EQUAL(snapshot_read(&snapshot, value), -EINVAL);
	json_object_set_new(value, "version", json_integer(1));
	json_object_set_new(value, "fault", json_integer(77));
	CU_ASSERT_EQUAL(snapshot_read(&snapshot, value), -EINVAL);
	json_object_set_new(value, "rows", json_pack("{s:[{s:s}]}", "fault",
	    "id", "one"));
	CU_ASSERT_EQUAL(snapshot_read(&snapshot, value), -EINVAL);
	CU_ASSERT_PTR_NULL(snapshot);
	json_decref(value);
	free(text);
}

static void
three_attempts_per_hour(void)
{
	struct planner_input asked = begin(FAULT_BACKEND_CRASH);

	fault.since_ms = 4500;
	for (int i = 0; i < 3; i++)
		ended(STRATEGY_BACKEND_RESTART, PLAN_STATE_SUCCEEDED, 2500);
	asked.policy.allow = "watch backend.restart";
	CU_ASSERT_EQUAL(planner_make(&asked, &made), -ENOENT);
	asked.now_ms += 3600000;
	CU_ASSERT_EQUAL(planner_make(&asked, &made), 0);
}

static void
operator_requests_do_not_count_as_attempts(void)
{
	struct planner_input asked = begin(FAULT_BACKEND_CRASH);
	struct row_plan plan = { .strategy = STRATEGY_BACKEND_RESTART,
		.state = PLAN_STATE_SUCCEEDED, .proposed_ms = 2000,
		.start_ms = 2500, .end_ms = 4000, .target = "n1/a" };

	for (plan.id = 500; plan.id < 504; plan.id++) {
		plan.fault = plan.id;
		put(ROW_TABLE_PLAN, &plan);
	}
	CU_ASSERT_EQUAL(planner_make(&asked, &made), 0);
}

/* The mere passing of time must not restart the plans of an escalated fault. */
static void
escalated_fault_does_not_get_same_plan_again(void)
{
	struct planner_input asked = begin(FAULT_BACKEND_CRASH);
	size_t i;

	ended(STRATEGY_WATCH, PLAN_STATE_ROLLED_BACK, 2500);
	ended(STRATEGY_BACKEND_RESTART, PLAN_STATE_REJECTED, 0);
	asked.now_ms += PLANNER_RETRY_MS;
	asked.again = true;
	CU_ASSERT_EQUAL(planner_make(&asked, &made), -ENOENT);
	/* A new option does restart them: another node can load the model. */
	asked.models[asked.model_count++] = "m";
	offer(&asked, "n2", "m", false, 4);
	CU_ASSERT_EQUAL(planner_make(&asked, &made), 0);
	asked = begin(FAULT_BACKEND_CRASH);
	for (i = 0; i < PLANNER_TRIES_MAX; i++)
		ended(STRATEGY_BACKEND_RESTART, PLAN_STATE_SUPERSEDED, 2500);
	asked.now_ms += 3600000;
	CU_ASSERT_EQUAL(planner_make(&asked, &made), 0);
	asked.again = true;
	CU_ASSERT_EQUAL(planner_make(&asked, &made), -ENOENT);
}

static struct planner_input
begin_ollama(enum fault_class class, enum drover_repair repair)
{
	struct planner_input asked = begin(class);

	asked.models[asked.model_count++] = "llama3:70b";
	asked.models[asked.model_count++] = "embed:latest";
	asked.backend = (struct planner_backend){
		.kind = DROVER_BACKEND_KIND_OLLAMA,
		.state = DROVER_BACKEND_STATE_UP, .repair = repair,
		.bytes = INT64_C(40000000000) };
	return asked;
}

/* A restart reloads the models, and ends the quarantine before the verdict. */
static void
restart_reloads_models_then_releases_backend(void)
{
	struct planner_input asked = begin_ollama(FAULT_BACKEND_CRASH,
	    DROVER_REPAIR_UNIT);

	asked.wanted = STRATEGY_BACKEND_RESTART;
	CU_ASSERT_EQUAL(planner_make(&asked, &made), 0);
	CU_ASSERT_EQUAL_FATAL(made.step_count, 4);
	CU_ASSERT_EQUAL(made.steps[1].operation, OPERATION_BACKEND_RESTART);
	CU_ASSERT_STRING_EQUAL(made.steps[1].argument,
	    "llama3:70b embed:latest");
	/* The timeout covers the restart, plus 40 GB from a slow disk. */
	CU_ASSERT_EQUAL(made.steps[1].timeout_ms, 860000);
	CU_ASSERT_EQUAL(made.steps[2].operation, OPERATION_RELEASE);
	CU_ASSERT_TRUE(made.steps[2].phase < STEP_PHASE_RESTORE);
	CU_ASSERT_EQUAL(made.steps[2].after, 3);
	CU_ASSERT_EQUAL(made.steps[3].undo_of, 1);
	/* A llama-server loads its models at startup, so none are listed. */
	asked.backend.kind = DROVER_BACKEND_KIND_LLAMA_SERVER;
	CU_ASSERT_EQUAL(planner_make(&asked, &made), 0);
	CU_ASSERT_STRING_EQUAL(made.steps[1].argument, "");
}

static void
hung_runner_removed(void)
{
	struct planner_input asked = begin_ollama(FAULT_BACKEND_STUCK,
	    DROVER_REPAIR_NONE);

	asked.policy.allow = "model.unload";
	CU_ASSERT_EQUAL(planner_make(&asked, &made), 0);
	CU_ASSERT_EQUAL_FATAL(made.step_count, 4);
	CU_ASSERT_EQUAL(made.steps[0].operation, OPERATION_MODEL_UNLOAD);
	CU_ASSERT_STRING_EQUAL(made.steps[0].argument,
	    "llama3:70b by-force");
	CU_ASSERT_EQUAL(made.steps[2].operation, OPERATION_MODEL_LOAD);
	CU_ASSERT_STRING_EQUAL(made.steps[2].argument, "llama3:70b");
	/* This needs a current effector and a server that is responding. */
	asked.backend.repair = DROVER_REPAIR_UNKNOWN;
	CU_ASSERT_EQUAL(planner_make(&asked, &made), -ENOENT);
	asked.backend.repair = DROVER_REPAIR_COMMAND;
	asked.backend.state = DROVER_BACKEND_STATE_SILENT;
	asked.policy.allow = "model.unload, model.unload+restart";
	CU_ASSERT_EQUAL(planner_make(&asked, &made), -ENOENT);
	CU_ASSERT_PTR_NOT_NULL(strstr(made.reason, "is not responding"));
	asked.backend.state = DROVER_BACKEND_STATE_UP;
	CU_ASSERT_EQUAL(planner_make(&asked, &made), 0);
	asked.backend.kind = DROVER_BACKEND_KIND_LLAMA_SERVER;
	CU_ASSERT_EQUAL(planner_make(&asked, &made), -ENOENT);
}

static void
each_reason_is_given_once(void)
{
	struct planner_input asked = begin_ollama(FAULT_BACKEND_STUCK,
	    DROVER_REPAIR_NONE);

	ended(STRATEGY_WATCH, PLAN_STATE_FAILED, 2500);
	CU_ASSERT_EQUAL(planner_make(&asked, &made), 0);
	asked.models[0] = NULL;
	asked.model_count = 0;
	CU_ASSERT_EQUAL(planner_make(&asked, &made), -ENOENT);
	CU_ASSERT_STRING_EQUAL(made.reason, "see drover-backend-stuck(7); "
	    "cannot use backend.restart: it needs a container, a command "
	    "or a unit for the backend in drover.conf(5)");
	asked = begin(FAULT_BACKEND_STUCK);
	ended(STRATEGY_BACKEND_RESTART, PLAN_STATE_FAILED, 2500);
	ended(STRATEGY_UNLOAD_RESTART, PLAN_STATE_FAILED, 2500);
	CU_ASSERT_EQUAL(planner_make(&asked, &made), -ENOENT);
	CU_ASSERT_STRING_EQUAL(made.reason, "watch, model.unload: a stronger "
	    "repair has failed; backend.restart, model.unload+restart: "
	    "already tried without success; quarantine: no other backend "
	    "serves its models; failover: no model can or needs to be loaded "
	    "elsewhere; backend.recover: a restart has already failed");
}

static void
infeasible_not_offered(void)
{
	struct planner_input asked = begin_ollama(FAULT_BACKEND_CRASH,
	    DROVER_REPAIR_NONE);

	ended(STRATEGY_WATCH, PLAN_STATE_ROLLED_BACK, 2500);
	CU_ASSERT_EQUAL(planner_make(&asked, &made), -ENOENT);
	/* The remedy comes first, because the text may be truncated. */
	CU_ASSERT_PTR_EQUAL(strstr(made.reason, "see drover-backend-down(7); "
	    "cannot use backend.restart: it needs a container, a command "
	    "or a unit for the backend in drover.conf(5)"), made.reason);
	/* An older node does not report repair support, so assume it. */
	asked.backend.repair = DROVER_REPAIR_UNKNOWN;
	CU_ASSERT_EQUAL(planner_make(&asked, &made), 0);
	/* A backend is not restarted while it is loading its model. */
	asked.backend.state = DROVER_BACKEND_STATE_LOADING;
	CU_ASSERT_EQUAL(planner_make(&asked, &made), -ENOENT);
	/* A disk is not cleaned if all its model files are in use. */
	asked = begin(FAULT_DISK_FULL);
	asked.store = "/models";
	CU_ASSERT_EQUAL(planner_make(&asked, &made), 0);
	asked.store_clean = true;
	CU_ASSERT_EQUAL(planner_make(&asked, &made), -ENOENT);
	/* The only replica is not quarantined. */
	asked = begin_ollama(FAULT_BACKEND_BADOUTPUT, DROVER_REPAIR_NONE);
	CU_ASSERT_EQUAL(planner_make(&asked, &made), -ENOENT);
	asked.ready_slots = 1;
	CU_ASSERT_EQUAL(planner_make(&asked, &made), 0);
	CU_ASSERT_EQUAL(made.arms[made.chosen].strategy->number,
	    STRATEGY_QUARANTINE);
}

static void
policy_excludes_and_selects_remedies(void)
{
	struct planner_input asked = begin(FAULT_BACKEND_CRASH);

	asked.policy.allow = "backend.restart";
	CU_ASSERT_EQUAL(planner_make(&asked, &made), 0);
	CU_ASSERT_EQUAL(made.arms[made.chosen].strategy->number,
	    STRATEGY_BACKEND_RESTART);
	CU_ASSERT_EQUAL(made.mode, PLAN_MODE_AUTO);
	asked.policy.stage = POLICY_PROPOSE;
	CU_ASSERT_EQUAL(planner_make(&asked, &made), 0);
	CU_ASSERT_EQUAL(made.mode, PLAN_MODE_MANUAL);
	/* Restarting the last serving replica is riskier. */
	asked.target_slots = asked.ready_slots = 1;
	CU_ASSERT_EQUAL(planner_make(&asked, &made), 0);
	CU_ASSERT_EQUAL(made.risk, 48);
}

static void
draws_have_expected_mean(void)
{
	struct draw draw;
	double sum = 0, value;
	int i;

	CU_ASSERT_EQUAL(draw_seed(&draw, "x", 1), 0);
	for (i = 0; i < 20000; i++) {
		value = draw_beta(&draw, 2.8, 1.2);
		CU_ASSERT_TRUE_FATAL(value >= 0 && value <= 1);
		sum += value;
	}
	CU_ASSERT_TRUE(fabs(sum / 20000 - 0.7) < 0.01);
	for (i = 0, sum = 0; i < 20000; i++)
		sum += draw_beta(&draw, 0.3, 0.9);
	CU_ASSERT_TRUE(fabs(sum / 20000 - 0.25) < 0.01);
}

/* Compare with the reference output for the state 1, 2, 3, 4. */
static void
the_generator_is_xoshiro(void)
{
	static const uint64_t first[] = { 11520, 0, 1509978240,
		UINT64_C(1215971899390074240) };
	struct draw draw = { { 1, 2, 3, 4 } };
	size_t i;

	for (i = 0; i < 4; i++)
		CU_ASSERT_EQUAL(draw_number(&draw), first[i]);
}

/* If only watching ever helps, the planner learns that within 100 faults. */
static void
effective_remedy_learned(void)
{
	struct planner_input asked = begin(FAULT_BACKEND_CRASH);
	const struct strategy *strategy;
	struct row_arm arm;
	int i, watched = 0;
	size_t j;

	for (i = 0; i < 100; i++) {
		fault.id = 100 + i;
		CU_ASSERT_EQUAL_FATAL(planner_make(&asked, &made), 0);
		watched += i >= 50 && made.arms[made.chosen].
		    strategy->number == STRATEGY_WATCH;
		for (j = 0; (strategy = strategy_of_class(
		    FAULT_BACKEND_CRASH, j)) != NULL; j++) {
			arm = state_arm(rows, FAULT_BACKEND_CRASH,
			    strategy->number) == NULL ?
			    strategy_stats_new(FAULT_BACKEND_CRASH, strategy) :
			    *state_arm(rows, FAULT_BACKEND_CRASH,
			    strategy->number);
			strategy_stats_decay(&arm);
			if (made.arms[made.chosen].strategy == strategy)
				strategy_stats_learn(&arm, strategy->number ==
				    STRATEGY_WATCH ? PLAN_VERDICT_HELPED :
				    PLAN_VERDICT_NO_EFFECT, 1000,
				    strategy->cost_slot_s, 1);
			put(ROW_TABLE_ARM, &arm);
		}
	}
	CU_ASSERT_TRUE(watched >= 45);
}

static struct row_plan acted = { .id = 6, .fault = 4,
	.class = FAULT_BACKEND_CRASH, .strategy = STRATEGY_BACKEND_RESTART,
	.start_ms = 10000, .acted_ms = 12000, .node = "n1",
	.target = "n1/a" };

static void
recovery_must_last_to_count(void)
{
	struct verify verify = { 0 };
	struct verify_facts facts = { .gap_ms = 5000, .answers = true,
		.canaries = true };
	char why[257];
	int64_t ms;

	(void)begin(FAULT_BACKEND_CRASH);
	for (ms = 0; ms < 5000; ms += 500) {
		facts.now_ms = 500000 + ms;
		facts.cluster_ms = 12000 + ms;
		CU_ASSERT_EQUAL(verify_judge_plan(&verify, rows, &acted,
		    &facts, why), PLAN_VERDICT_NONE);
	}
	/* If the fault reappears, the observation period restarts. */
	facts.stands = true;
	CU_ASSERT_EQUAL(verify_judge_plan(&verify, rows, &acted, &facts, why),
	    PLAN_VERDICT_NONE);
	facts.stands = false;
	for (ms = 5500; ms < 10500; ms += 500) {
		facts.now_ms = 500000 + ms;
		CU_ASSERT_EQUAL(verify_judge_plan(&verify, rows, &acted,
		    &facts, why), PLAN_VERDICT_NONE);
	}
	facts.now_ms = 510500;
	CU_ASSERT_EQUAL(verify_judge_plan(&verify, rows, &acted, &facts, why),
	    PLAN_VERDICT_HELPED);
	/* An isolating strategy succeeds even though the fault persists. */
	acted.strategy = STRATEGY_QUARANTINE;
	facts.stands = true;
	CU_ASSERT_EQUAL(verify_judge_plan(&verify, rows, &acted, &facts, why),
	    PLAN_VERDICT_HELPED);
	acted.strategy = STRATEGY_BACKEND_RESTART;
	facts.stands = false;
	/* A long gap in the observations restarts the period too. */
	facts.now_ms += 60000;
	CU_ASSERT_EQUAL(verify_judge_plan(&verify, rows, &acted, &facts, why),
	    PLAN_VERDICT_NONE);
}

static void
exited_server_not_awaited(void)
{
	struct verify verify = { 0 };
	struct verify_facts facts = { .gap_ms = 5000, .answers = true };
	char why[257];
	int64_t ms;

	for (ms = 0; ms <= 6000; ms += 1000) {
		facts.now_ms = facts.cluster_ms = 12000 + ms;
		CU_ASSERT_EQUAL(verify_judge_plan(&verify, rows, &acted,
		    &facts, why), ms < 6000 ? PLAN_VERDICT_NONE :
		    PLAN_VERDICT_NO_EFFECT);
		facts.answers = !(facts.gone = true);
	}
}

/* A slow model load is not a failure, and the time limit starts after it. */
static void
loading_server_awaited(void)
{
	struct verify verify = { 0 };
	struct verify_facts facts = { .gap_ms = 5000, .loads = true,
		.now_ms = 1, .cluster_ms = 12000 };
	char why[257];

	(void)begin(FAULT_BACKEND_CRASH);
	for (; facts.cluster_ms < 12000 + VERIFY_LOAD_MS;
	    facts.cluster_ms += 4000, facts.now_ms += 4000)
		CU_ASSERT_EQUAL_FATAL(verify_judge_plan(&verify, rows, &acted,
		    &facts, why), PLAN_VERDICT_NONE);
	facts.loads = false;
	facts.stands = true;
	facts.cluster_ms += VERIFY_LIMIT_MS;
	CU_ASSERT_EQUAL(verify_judge_plan(&verify, rows, &acted, &facts, why),
	    PLAN_VERDICT_NONE);
	facts.cluster_ms += VERIFY_LIMIT_MS;
	CU_ASSERT_EQUAL(verify_judge_plan(&verify, rows, &acted, &facts, why),
	    PLAN_VERDICT_NO_EFFECT);
}

static void
no_effect_versus_harm(void)
{
	struct verify verify = { 0 };
	struct verify_facts facts = { .gap_ms = 5000, .stands = true,
		.canaries = true, .now_ms = 1, .cluster_ms = 12000 };
	struct row_fault other = { .id = 9, .state = FAULT_STATE_OPEN,
		.class = FAULT_NODE_MEM, .severity = 3, .open_ms = 13000,
		.first_ms = 12500, .since_ms = 12500, .node = "n1",
		.target = "n1" };
	struct row_step restart = { .plan = 6, .state = STEP_STATE_DONE,
		.operation = OPERATION_BACKEND_RESTART, .node = "n1" };
	char why[257];

	(void)begin(FAULT_BACKEND_CRASH);
	CU_ASSERT_EQUAL(verify_judge_plan(&verify, rows, &acted, &facts, why),
	    PLAN_VERDICT_NONE);
	facts.cluster_ms += VERIFY_LIMIT_MS + 20001;
	CU_ASSERT_EQUAL(verify_judge_plan(&verify, rows, &acted, &facts, why),
	    PLAN_VERDICT_NO_EFFECT);
	CU_ASSERT_STRING_EQUAL(why, "the fault persists");
	facts.stands = false;
	CU_ASSERT_EQUAL(verify_judge_plan(&verify, rows, &acted, &facts, why),
	    PLAN_VERDICT_NO_EFFECT);
	CU_ASSERT_STRING_EQUAL(why, "the backend does not respond");
	facts.answers = true;
	facts.canaries = false;
	CU_ASSERT_EQUAL(verify_judge_plan(&verify, rows, &acted, &facts, why),
	    PLAN_VERDICT_NO_EFFECT);
	CU_ASSERT_STRING_EQUAL(why,
	    "the backend responds but produces no output");
	put(ROW_TABLE_STEP, &restart);
	put(ROW_TABLE_FAULT, &other);
	CU_ASSERT_EQUAL(verify_judge_plan(&verify, rows, &acted, &facts, why),
	    PLAN_VERDICT_WORSE);
	CU_ASSERT_PTR_NOT_NULL(strstr(why, "node.mem"));
	/* A fault that existed before the plan does not count as harm. */
	other.first_ms = 9000;
	put(ROW_TABLE_FAULT, &other);
	CU_ASSERT_EQUAL(verify_judge_plan(&verify, rows, &acted, &facts, why),
	    PLAN_VERDICT_NO_EFFECT);
}

/* A backend that still serves, however slowly, needs approval to restart. */
static void
restarting_degraded_backend_needs_approval(void)
{
	static const enum fault_class serve[] = { FAULT_BACKEND_SLOW,
		FAULT_MODEL_OFFGPU };
	struct planner_input asked = begin(FAULT_BACKEND_CRASH);
	size_t i;

	asked.wanted = STRATEGY_BACKEND_RESTART;
	asked.policy.auto_below = 50;
	CU_ASSERT_EQUAL(planner_make(&asked, &made), 0);
	CU_ASSERT_EQUAL(made.mode, PLAN_MODE_AUTO);
	CU_ASSERT_PTR_NULL(strstr(made.reason, "plan needs approval"));
	for (i = 0; i < 2; i++) {
		asked = begin(serve[i]);
		asked.wanted = STRATEGY_BACKEND_RESTART;
		asked.policy.auto_below = 50;
		CU_ASSERT_EQUAL(planner_make(&asked, &made), 0);
		CU_ASSERT_EQUAL(made.mode, PLAN_MODE_MANUAL);
		CU_ASSERT_PTR_NOT_NULL(strstr(made.reason,
		    "plan needs approval"));
	}
}

static const struct suite_test tests[] = {
	{ "restarting a degraded backend needs approval",
	    restarting_degraded_backend_needs_approval },
	{ "the same case gives the same plan",
	    the_same_case_gives_the_same_plan },
	{ "every remedy produces valid steps",
	    every_remedy_produces_valid_steps },
	{ "the last replica moves to the most free memory",
	    last_replica_moves_to_most_free_memory },
	{ "a strategy requires support from all voters",
	    strategy_requires_support_from_all_voters },
	{ "a failed failover does not block milder remedies",
	    failed_failover_does_not_block_milder_remedies },
	{ "a leader steps down before its machine stops",
	    leader_steps_down_before_machine_stops },
	{ "a long prompt is never restarted",
	    a_long_prompt_is_never_restarted },
	{ "failed and milder remedies are not retried",
	    failed_and_milder_remedies_not_retried },
	{ "some minor faults explore remedies uniformly",
	    some_minor_faults_explore_remedies_uniformly },
	{ "a snapshot gives the same plan", a_snapshot_gives_the_same_plan },
	{ "operator requests do not count as attempts",
	    operator_requests_do_not_count_as_attempts },
	{ "attempts are limited to three per hour", three_attempts_per_hour },
	{ "a restart reloads models, then releases the backend",
	    restart_reloads_models_then_releases_backend },
	{ "a hung runner is removed without a restart", hung_runner_removed },
	{ "an escalated fault does not get the same plan again",
	    escalated_fault_does_not_get_same_plan_again },
	{ "each reason is given once", each_reason_is_given_once },
	{ "infeasible remedies are not offered", infeasible_not_offered },
	{ "a policy excludes and selects remedies",
	    policy_excludes_and_selects_remedies },
	{ "random draws have the expected mean", draws_have_expected_mean },
	{ "the generator is xoshiro", the_generator_is_xoshiro },
	{ "the effective remedy is learned", effective_remedy_learned },
	{ "a recovery must last to count", recovery_must_last_to_count },
	{ "a server that exits again is not awaited",
	    exited_server_not_awaited },
	{ "a server that is loading its model is awaited",
	    loading_server_awaited },
	{ "no effect and harm are distinguished", no_effect_versus_harm },
};

SUITE_MAIN("planner", tests)
