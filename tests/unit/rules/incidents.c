/*
 * Tests of the rules for related faults: groups and causes (docs/dev/healing.md
 * 3.8), and batches of restarts (3.7).
 */
#include <stdio.h>
#include <string.h>

#include "lib/str.h"
#include "lib/util.h"
#include "rules/absence.h"
#include "rules/batch.h"
#include "rules/correlate.h"
#include "rules/fault.h"
#include "rules/fault_group.h"
#include "rules/strategy.h"
#include "tests/unit/expect.h"
#include "tests/unit/rules/applied.h"
#include "tests/unit/rules/level.h"

/* The times in all tables are relative to this cluster time. */
#define START_MS	10000000

/* The first letter of a node's name is its zone, but "n" means no zone. */
struct sketch {
	int64_t		 class;
	const char	*target;
	int64_t		 since_ms;
	int64_t		 end_ms;	/* 0 if the fault is open */
	const char	*device;	/* may be NULL */
};

#define FAULT_AT(CLASS, name, ms)					\
	{ .class = FAULT_##CLASS, .target = (name), .since_ms = (ms) }
#define FAULT_ON(CLASS, name, part, ms)					\
	{ FAULT_##CLASS, name, ms, 0, part }
#define ENDED(CLASS, name, ms, end)	{ FAULT_##CLASS, name, ms, end, NULL }
#define DOWN(name, ms)			FAULT_AT(NODE_DOWN, name, ms)
#define CRASH(name, ms)			FAULT_AT(BACKEND_CRASH, name, ms)
#define SLOW(name, ms)			FAULT_AT(BACKEND_SLOW, name, ms)
#define TWO_DOWN			DOWN("n1", 0), DOWN("n2", 0)
#define TWO_CRASHED			CRASH("n1/a", 0), CRASH("n2/a", 0)

static void
begin(void)
{
	state_drop(rows);
	rows = state_of_level(FEATURE_NEWEST);
}

static struct row_fault
make_fault(int64_t id, const struct sketch *sketch)
{
	struct row_fault fault = { .id = id, .class = sketch->class,
		.state = FAULT_STATE_OPEN };

	fault.first_ms = fault.since_ms = START_MS + sketch->since_ms;
	fault.open_ms = fault.since_ms;
	if (sketch->end_ms != 0) {
		fault.state = FAULT_STATE_CLEARED;
		fault.end_ms = START_MS + sketch->end_ms;
	}
	str_clip(fault.target, sizeof(fault.target), sketch->target);
	memcpy(fault.node, sketch->target, strcspn(sketch->target, "/"));
	if (sketch->device != NULL)
		str_clip(fault.device, sizeof(fault.device), sketch->device);
	return fault;
}

static const struct row_fault *
put_fault(int64_t id, const struct sketch *sketch)
{
	struct row_fault fault = make_fault(id, sketch);
	struct row_node node = { .state = NODE_UP };

	str_clip(node.name, sizeof(node.name), fault.node);
	if (node.name[0] != 'n')
		node.zone[0] = node.name[0];
	put_row(ROW_TABLE_NODE, &node);
	put_row(ROW_TABLE_FAULT, &fault);
	return state_fault(rows, id);
}

/* "expected" has the group ID of each fault from ID 1 on, or "-" for none. */
static void
expect_groups(size_t row, const char *expected)
{
	const struct fault_group *group;
	struct fault_groups groups;
	char found[8] = "", listed[8] = "";
	size_t count = strlen(expected);
	int64_t last_id = 0;

	CU_ASSERT_EQUAL_FATAL(fault_groups_build(&groups, rows), 0);
	for (size_t i = 0; i < count; i++) {
		group = fault_groups_find(&groups, (int64_t)i + 1);
		found[i] = (char)(group == NULL ? '-' : '0' + group->id);
		listed[i] = '-';
	}
	for (size_t i = 0; i < groups.count; i++) {
		group = &groups.list[i];
		CU_ASSERT(group->id > last_id);
		last_id = group->id;
		EXPECT(row, group->members[0]->id, group->id);
		for (size_t j = 0; j < group->count; j++) {
			listed[group->members[j]->id - 1] =
			    (char)('0' + group->id);
			CU_ASSERT(j == 0 ||
			    group->members[j]->id > group->members[j - 1]->id);
		}
	}
	EXPECT_TEXT(row, found, expected);
	EXPECT_TEXT(row, listed, expected);
	CU_ASSERT_PTR_NULL(fault_groups_find(&groups, 9));
	fault_groups_free(&groups);
}

static const struct {
	const char	*groups;
	struct sketch	 faults[4];
} group_cases[] = {
	/* Nodes: 30 s across zones, 5 minutes in a zone, 2 without zones. */
	{ "11", { DOWN("a1", 0), DOWN("b1", 30000) } },
	{ "--", { DOWN("a1", 0), DOWN("b1", 30001) } },
	{ "11", { DOWN("a1", 300000), DOWN("a2", 0) } },
	{ "--", { DOWN("a1", 300001), DOWN("a2", 0) } },
	{ "11", { DOWN("n1", 0), DOWN("n2", 120000) } },
	{ "--", { DOWN("n1", 0), DOWN("n2", 120001) } },
	{ "11", { DOWN("n1", 0), FAULT_AT(NODE_ISOLATED, "n2", 0) } },
	{ "--", { DOWN("n1", 0), FAULT_AT(NODE_ISOLATED, "n1", 0) } },
	/* Peers must overlap, and stay in their group when they end. */
	{ "11", { ENDED(NODE_DOWN, "n1", 0, 9000), DOWN("n2", 9000) } },
	{ "--", { ENDED(NODE_DOWN, "n1", 0, 9000), DOWN("n2", 9001) } },
	/* Servers: 30 s, or 5 minutes if they have the same name. */
	{ "11", { CRASH("n1/a", 0), CRASH("n2/b", 30000) } },
	{ "--", { CRASH("n1/a", 0), CRASH("n2/b", 30001) } },
	{ "11", { CRASH("n1/a", 0), CRASH("n2/a", 300000) } },
	{ "--", { CRASH("n1/a", 0), CRASH("n2/a", 300001) } },
	{ "--", { CRASH("n1/a", 0), FAULT_AT(BACKEND_STUCK, "n2/a", 0) } },
	{ "11", { SLOW("n1/a", 0), SLOW("n2/a", 120000) } },
	{ "--", { SLOW("n1/a", 0), SLOW("n2/a", 120001) } },
	/* Other faults need a similar device. */
	{ "11", { FAULT_ON(GPU_XID, "n1", "gpu/0", 0),
	    FAULT_ON(GPU_XID, "n2", "gpu/1", 0) } },
	{ "--", { FAULT_ON(CHECK_CRITICAL, "n1", "gpu/0", 0),
	    FAULT_ON(CHECK_CRITICAL, "n2", "raid", 0) } },
	{ "11", { FAULT_ON(CHECK_CRITICAL, "n1", "raid", 0),
	    FAULT_ON(CHECK_CRITICAL, "n2", "raid", 0) } },
	{ "--", { FAULT_AT(MODEL_UNAVAILABLE, "n1/a", 0),
	    FAULT_AT(MODEL_UNAVAILABLE, "n2/a", 0) } },
	{ "--", { FAULT_AT(NODE_IDLE, "n1", 0),
	    FAULT_AT(NODE_IDLE, "n2", 0) } },
	/* An outage absorbs effects from 30 s before to 2 minutes after. */
	{ "111", { TWO_DOWN, SLOW("n3/a", -30000) } },
	{ "11-", { TWO_DOWN, SLOW("n3/a", -30001) } },
	{ "111", { TWO_CRASHED, SLOW("n3/a", 120000) } },
	{ "11-", { TWO_CRASHED, SLOW("n3/a", 120001) } },
	{ "--", { DOWN("n1", 0), SLOW("n3/a", 0) } },
	{ "11-", { TWO_DOWN, FAULT_AT(DISK_FULL, "n1", 0) } },
	{ "11-", { TWO_CRASHED, FAULT_AT(MODEL_UNAVAILABLE, "n3/a", 0) } },
	{ "11-", { FAULT_AT(DISK_FULL, "n1", 0), FAULT_AT(DISK_FULL, "n2", 0),
	    SLOW("n3/a", 0) } },
	/* Any group absorbs the symptoms of its members, and theirs too. */
	{ "111", { TWO_CRASHED, FAULT_AT(MODEL_UNAVAILABLE, "n1/a", -30000) } },
	{ "11-", { TWO_CRASHED, FAULT_AT(MODEL_UNAVAILABLE, "n1/a", -30001) } },
	{ "1111", { FAULT_AT(MODEL_UNAVAILABLE, "n1/a", -2), CRASH("n1/a", -1),
	    FAULT_AT(GPU_LOST, "n1", 0), FAULT_AT(GPU_LOST, "n2", 0) } },
	/* A server on a lost node belongs to it until 2 minutes after. */
	{ "111", { TWO_DOWN, CRASH("n1/a", -30000) } },
	{ "11-", { TWO_DOWN, CRASH("n1/a", -30001) } },
	{ "11-", { TWO_DOWN, CRASH("n3/a", 0) } },
	{ "111", { ENDED(NODE_DOWN, "n1", 0, 5000), DOWN("n2", 0),
	    CRASH("n1/a", 125000) } },
	{ "11-", { ENDED(NODE_DOWN, "n1", 0, 5000), DOWN("n2", 0),
	    CRASH("n1/a", 125001) } },
	{ "--", { DOWN("n1", 0), CRASH("n1/a", 0) } },
	{ "111", { TWO_CRASHED, DOWN("n1", 0) } },
	{ "111", { TWO_DOWN,
	    FAULT_ON(PEER_UNREACHABLE, "n3", "peer/n1", 200000) } },
	{ "11-", { TWO_DOWN,
	    FAULT_ON(PEER_UNREACHABLE, "n3", "peer/n4", 200000) } },
	/* Simultaneous outages merge. */
	{ "1111", { TWO_DOWN, CRASH("n3/a", 30000), CRASH("n4/a", 30000) } },
	{ "1133", { TWO_DOWN, CRASH("n3/a", 30001), CRASH("n4/a", 30001) } },
	{ "111", { TWO_CRASHED, FAULT_AT(BACKEND_STUCK, "n3/a", 0) } },
	{ "11-", { TWO_CRASHED, FAULT_AT(BACKEND_STUCK, "n3/b", 0) } },
	{ "1212", { DOWN("n1", 900000), DOWN("a1", 0), DOWN("n2", 900000),
	    DOWN("a2", 0) } },
};

static void
related_faults_form_groups(void)
{
	for (size_t i = 0; i < ARRAY_SIZE(group_cases); i++) {
		begin();
		for (size_t j = 0; group_cases[i].groups[j] != '\0'; j++)
			put_fault((int64_t)j + 1, &group_cases[i].faults[j]);
		expect_groups(i, group_cases[i].groups);
	}
}

static void
planned_and_unconfirmed_faults_are_not_grouped(void)
{
	struct row_fault fault;

	begin();
	expect_groups(0, "");
	put_fault(1, &(struct sketch)DOWN("n1", 0));
	fault = *put_fault(2, &(struct sketch)DOWN("n2", 0));
	fault.measured_milli = ABSENCE_PLANNED_MILLI;
	put_row(ROW_TABLE_FAULT, &fault);
	expect_groups(1, "--");
	fault.measured_milli = fault.open_ms = 0;
	put_row(ROW_TABLE_FAULT, &fault);
	expect_groups(2, "--");
	/* A member that recurs an hour later stays in its group. */
	fault.open_ms = fault.since_ms = START_MS + 3600000;
	put_row(ROW_TABLE_FAULT, &fault);
	expect_groups(3, "11");
}

static void
symptoms_wait_for_their_cause(void)
{
	static const struct {
		struct sketch	root, fault;
		bool		has_cause, waits_if_escalated;
	} cases[] = {
		{ FAULT_AT(GPU_LOST, "n1", 30000), CRASH("n1/a", 0), 1, 0 },
		{ FAULT_AT(GPU_LOST, "n1", 30001), CRASH("n1/a", 0), 0, 0 },
		{ FAULT_AT(GPU_LOST, "n2", 0), CRASH("n1/a", 0), 0, 0 },
		{ ENDED(GPU_LOST, "n1", 0, 1), CRASH("n1/a", 0), 0, 0 },
		{ FAULT_AT(GPU_XID, "n1", 0),
		    FAULT_AT(BACKEND_STUCK, "n1/a", 0), 1, 0 },
		{ FAULT_AT(GPU_XID, "n1", 0),
		    FAULT_AT(BACKEND_BADOUTPUT, "n1/a", 0), 1, 0 },
		{ FAULT_AT(NODE_MEM, "n1", 0), SLOW("n1/a", 0), 1, 1 },
		{ CRASH("n1/a", 0), FAULT_AT(MODEL_MISSING, "n1/a", 0), 1, 1 },
		{ CRASH("n1/b", 0), FAULT_AT(MODEL_MISSING, "n1/a", 0), 0, 0 },
		{ FAULT_ON(GPU_LOST, "n1", "gpu/0", 0),
		    FAULT_ON(GPU_XID, "n1", "gpu/0", 0), 1, 1 },
		{ FAULT_ON(GPU_LOST, "n1", "gpu/1", 0),
		    FAULT_ON(GPU_XID, "n1", "gpu/0", 0), 0, 0 },
		{ DOWN("n1", 900000), CRASH("n1/a", 0), 1, 1 },
		{ FAULT_AT(NODE_ISOLATED, "n1", 0), CRASH("n1/a", 0), 1, 1 },
		{ FAULT_AT(NODE_ISOLATED, "n1", 0), DOWN("n1", 0), 0, 0 },
	};
	const struct row_fault *fault;
	struct row_fault root;

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		begin();
		root = *put_fault(1, &cases[i].root);
		fault = put_fault(2, &cases[i].fault);
		CU_ASSERT_PTR_EQUAL(correlate_cause(rows, fault),
		    cases[i].has_cause ? state_fault(rows, 1) : NULL);
		EXPECT(i, correlate_waits(rows, fault), cases[i].has_cause);
		EXPECT(i, correlate_is_symptom(rows, fault, START_MS + 1),
		    cases[i].has_cause);
		root.state = FAULT_STATE_ESCALATED;
		put_row(ROW_TABLE_FAULT, &root);
		EXPECT(i, correlate_waits(rows, fault),
		    cases[i].waits_if_escalated);
		root.state = FAULT_STATE_SILENCED;
		put_row(ROW_TABLE_FAULT, &root);
		EXPECT(i, correlate_waits(rows, fault),
		    cases[i].has_cause && absence_is_class(root.class));
		root.state = FAULT_STATE_SUSPECTED;
		put_row(ROW_TABLE_FAULT, &root);
		CU_ASSERT_PTR_NULL(correlate_cause(rows, fault));
	}
}

static void
unavailable_model_stays_a_symptom_briefly(void)
{
	static const struct {
		struct sketch	root;
		int64_t		now_ms;
		bool		is_symptom;
	} cases[] = {
		{ ENDED(BACKEND_CRASH, "n1/a", 0, 5000), 6999, true },
		{ ENDED(BACKEND_CRASH, "n1/a", 0, 5000), 7000, false },
		{ ENDED(BACKEND_CRASH, "n1/a", 0, 4999), 5000, false },
		{ ENDED(BACKEND_CRASH, "n1/b", 0, 5000), 5000, false },
		{ ENDED(BACKEND_KEY, "n1/a", 0, 5000), 5000, true },
		{ ENDED(BACKEND_SLOW, "n1/a", 0, 5000), 5000, false },
	};
	const struct row_fault *fault;

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		begin();
		put_fault(1, &cases[i].root);
		fault = put_fault(2, &(struct sketch)FAULT_ON(MODEL_UNAVAILABLE,
		    "n1/a", "m", 5000));
		EXPECT(i, correlate_is_symptom(rows, fault,
		    START_MS + cases[i].now_ms), cases[i].is_symptom);
	}
}

/* The plan WAITING is for fault 1, which began at START_MS. */
#define WAITING		99
#define TIMEOUT_MS	60000

/* What has become of an earlier plan, and when. */
struct earlier {
	enum {
		UNUSED, STARTING, WORKED, PROBED, HELPED_LATE, FAILED,
		FAILED_HERE, UNDOING, FAILED_RESTORE, FAILED_ALONE
	}		fate;
	int64_t		at_ms;
	int64_t		pilot;	/* 0 if it is a pilot itself */
};

static struct row_plan waiting;
static struct row_step steps[2];
static struct entry entry;

static struct guard_case
begin_batch(int64_t at_ms)
{
	begin();
	put_fault(1, &(struct sketch)CRASH("n1/a", 0));
	waiting = (struct row_plan){ .id = WAITING, .fault = 1,
		.class = FAULT_BACKEND_CRASH, .target = "n1/a", .node = "n1",
		.strategy = STRATEGY_BACKEND_RESTART, .mode = PLAN_MODE_MANUAL,
		.state = PLAN_STATE_APPROVED, .decided_ms = START_MS + 2000 };
	put_row(ROW_TABLE_PLAN, &waiting);
	steps[0] = steps[1] = (struct row_step){ .node = "n1", .target = "n1/a",
		.operation = OPERATION_BACKEND_RESTART };
	new_system_entry(&entry, ENTRY_PLAN_START);
	entry_add_fact(&entry, FACT_SERVER_DEAD, "", 1);
	return (struct guard_case){ .state = rows, .entry = &entry,
		.plan = &waiting, .steps = steps, .count = 1,
		.now_ms = START_MS + at_ms };
}

static void
put_earlier(int64_t id, struct earlier earlier)
{
	int64_t at_ms = START_MS + earlier.at_ms;
	struct row_plan plan = { .id = id, .class = FAULT_BACKEND_CRASH,
		.fault = earlier.fate == FAILED_HERE ? 1 : 1000 + id,
		.strategy = STRATEGY_BACKEND_RESTART, .proposed_ms = START_MS,
		.series_id = earlier.pilot != 0 ? earlier.pilot : id,
		.state = PLAN_STATE_VERIFYING };
	struct row_step step = { .plan = id, .state = STEP_STATE_DONE,
		.operation = OPERATION_BACKEND_RESTART, .end_ms = at_ms,
		.begin_ms = at_ms - TIMEOUT_MS, .timeout_ms = TIMEOUT_MS };

	switch (earlier.fate) {
	case UNUSED:
		return;
	case STARTING:
		plan.state = PLAN_STATE_RUNNING;
		step.state = STEP_STATE_RUNNING;
		step.begin_ms = at_ms;
		step.end_ms = 0;
		break;
	case WORKED:
		step.begin_ms++;
		break;
	case PROBED:
		break;
	case HELPED_LATE:
		plan.state = PLAN_STATE_SUCCEEDED;
		plan.verdict = PLAN_VERDICT_HELPED;
		plan.end_ms = at_ms;
		break;
	case UNDOING:
		plan.state = PLAN_STATE_ROLLING_BACK;
		plan.verdict = PLAN_VERDICT_WORSE;
		break;
	default:
		plan.state = PLAN_STATE_FAILED;
		plan.verdict = PLAN_VERDICT_NO_EFFECT;
		plan.end_ms = at_ms;
		step.end_ms--;
	}
	if (earlier.fate == FAILED_RESTORE)
		step.operation = OPERATION_SETTINGS_RESTORE;
	if (earlier.fate == FAILED_ALONE)
		plan.series_id = 0;
	plan.start_ms = step.begin_ms;
	put_row(ROW_TABLE_PLAN, &plan);
	put_row(ROW_TABLE_STEP, &step);
}

static void
batch_admits_only_the_start_of_a_dead_server(void)
{
	static const struct {
		int64_t	first, second, undo_of;
		bool	admitted;
	} cases[] = {
		{ OPERATION_BACKEND_RESTART, 0, 0, true },
		{ OPERATION_SETTINGS_RESTORE, 0, 0, true },
		{ OPERATION_QUARANTINE, 0, 0, false },
		{ OPERATION_MODEL_LOAD, 0, 0, false },
		{ OPERATION_QUARANTINE, OPERATION_BACKEND_RESTART, 0, true },
		{ OPERATION_BACKEND_RESTART, OPERATION_RELEASE, 0, true },
		{ OPERATION_BACKEND_RESTART, OPERATION_BACKEND_RESTART, 0, 0 },
		{ OPERATION_SETTINGS_RESTORE, OPERATION_SETTINGS_UNDO, 0, 0 },
		{ OPERATION_SETTINGS_RESTORE, OPERATION_SETTINGS_UNDO, 1, 1 },
	};
	struct guard_case input = begin_batch(0);

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		steps[0].operation = cases[i].first;
		steps[1].operation = cases[i].second;
		steps[1].undo_of = cases[i].undo_of;
		input.count = cases[i].second != 0 ? 2 : 1;
		EXPECT(i, batch_admits(&input), cases[i].admitted);
	}
	input = begin_batch(0);
	steps[0].target[3] = 'b';
	CU_ASSERT_FALSE(batch_admits(&input));
	input = begin_batch(0);
	steps[0].node[1] = '2';
	CU_ASSERT_FALSE(batch_admits(&input));
	input = begin_batch(0);
	waiting.class = FAULT_BACKEND_STUCK;
	CU_ASSERT_FALSE(batch_admits(&input));
	input = begin_batch(0);
	entry.facts[0].value = 0;
	CU_ASSERT_FALSE(batch_admits(&input));
	input = begin_batch(0);
	set_level(rows, FEATURE_GROUPS - 1);
	CU_ASSERT_FALSE(batch_admits(&input));

	/* Once a plan runs, only its row counts, and both guards pass. */
	input = begin_batch(0);
	input.running = true;
	CU_ASSERT_FALSE(batch_admits(&input));
	waiting.series_id = WAITING;
	CU_ASSERT_TRUE(batch_admits(&input));
	put_earlier(1, (struct earlier){ STARTING, 0, 0 });
	put_earlier(2, (struct earlier){ FAILED, 0, 0 });
	CU_ASSERT_EQUAL(batch_check_wait(&input).guard, GUARD_NONE);
	CU_ASSERT_EQUAL(batch_check_stop(&input).guard, GUARD_NONE);
}

#define PILOT(fate, ms)	{ fate, ms, 0 }

/* The earlier plans have the IDs 1, 2 and so on. */
static const struct {
	int64_t		now_ms, waits_for, stopped_by, left_ms, pilot;
	struct earlier	plans[7];
} batch_cases[] = {
	{ 0, 0, 0, 0, WAITING, { PILOT(UNUSED, 0) } },
	{ 119999, 1, 0, 0, WAITING, { PILOT(STARTING, 0) } },
	{ 120000, 0, 0, 0, WAITING, { PILOT(STARTING, 0) } },
	{ 9, 0, 0, 0, 1, { PILOT(WORKED, 0), { STARTING, 1, 1 } } },
	{ 9, 0, 0, 0, 7, { { WORKED, 5, 7 }, PILOT(WORKED, 4) } },
	/* A step that timed out proves nothing until the verdict. */
	{ 9, 1, 0, 0, WAITING, { PILOT(PROBED, 0) } },
	{ 9, 0, 0, 0, 1, { PILOT(HELPED_LATE, 0) } },
	{ 0, 0, 1, 30000, WAITING, { PILOT(FAILED, 0) } },
	{ 29999, 0, 1, 1, WAITING, { PILOT(FAILED, 0) } },
	{ 30000, 0, 0, 0, WAITING, { PILOT(FAILED, 0) } },
	{ 9, 0, 1, 29996, WAITING, { PILOT(UNDOING, 5) } },
	/* These belong to another incident, another repair, or no batch. */
	{ 0, 0, 0, 0, WAITING, { PILOT(WORKED, -1) } },
	{ 0, 0, 0, 0, WAITING, { PILOT(FAILED, -1) } },
	{ 0, 0, 0, 0, WAITING, { PILOT(UNDOING, -1) } },
	{ 0, 0, 0, 0, WAITING, { PILOT(FAILED_RESTORE, 0) } },
	{ 0, 0, 0, 0, WAITING, { PILOT(FAILED_ALONE, 0) } },
	/* The latest outcome decides, and a tie counts as a failure. */
	{ 6, 0, 0, 0, 2, { PILOT(FAILED, 5), PILOT(WORKED, 6) } },
	{ 5, 0, 1, 30000, WAITING, { PILOT(FAILED, 5), PILOT(WORKED, 5) } },
	/* Only failed pilots double the delay, up to 10 minutes. */
	{ 5, 0, 2, 30000, WAITING, { PILOT(FAILED, 4), { FAILED, 5, 1 } } },
	{ 5, 0, 1, 60000, WAITING, { PILOT(FAILED, 5), PILOT(FAILED, 4) } },
	{ 5, 0, 3, 120000, WAITING, { PILOT(FAILED, 3), PILOT(FAILED, 4),
	    PILOT(FAILED, 5) } },
	{ 5, 0, 6, 600000, WAITING, { PILOT(FAILED, 0), PILOT(FAILED, 1),
	    PILOT(FAILED, 2), PILOT(FAILED, 3), PILOT(FAILED, 4),
	    PILOT(FAILED, 5) } },
};

static void
batch_follows_its_latest_outcome(void)
{
	struct guard_result wait, stop;
	struct guard_case input;

	for (size_t i = 0; i < ARRAY_SIZE(batch_cases); i++) {
		input = begin_batch(batch_cases[i].now_ms);
		for (size_t j = 0; j < ARRAY_SIZE(batch_cases[i].plans); j++)
			put_earlier((int64_t)j + 1, batch_cases[i].plans[j]);
		wait = guard_ask_one(&input, GUARD_BATCH_WAIT);
		stop = guard_ask_one(&input, GUARD_BATCH_STOP);
		EXPECT(i, wait.guard, batch_cases[i].waits_for != 0 ?
		    GUARD_BATCH_WAIT : GUARD_NONE);
		EXPECT(i, wait.have, batch_cases[i].waits_for);
		EXPECT(i, stop.guard, batch_cases[i].stopped_by != 0 ?
		    GUARD_BATCH_STOP : GUARD_NONE);
		EXPECT(i, stop.have, batch_cases[i].stopped_by);
		EXPECT(i, stop.need, batch_cases[i].left_ms);
		EXPECT(i, batch_find_pilot(&input), batch_cases[i].pilot);
	}
}

/* The plans WAITING and 50 were both first approved at 2000 ms. */
static void
second_approval_resumes_a_batch(void)
{
	static const struct {
		struct earlier	failure;
		int64_t		approved, at_ms, stopped_by, waits_for;
	} cases[] = {
		{ PILOT(FAILED, 3000), WAITING, 3000, 0, 0 },
		{ PILOT(FAILED, 3000), WAITING, 2999, 1, 0 },
		{ PILOT(FAILED, 1000), WAITING, 2000, 1, 0 },
		{ PILOT(FAILED, 1000), WAITING, 2001, 0, 0 },
		{ PILOT(FAILED, 3000), 50, 3000, 1, 0 },
		/* A retry needs one approval, and yields to a resumed plan. */
		{ PILOT(FAILED_HERE, 1000), WAITING, 2000, 0, 0 },
		{ PILOT(FAILED_HERE, 1000), WAITING, 2001, 0, 0 },
		{ PILOT(FAILED_HERE, 3000), 50, 3000, 1, 50 },
		{ PILOT(FAILED_HERE, 3000), 50, 2999, 1, 0 },
		{ PILOT(FAILED_HERE, 1000), 50, 2000, 1, 0 },
	};
	struct guard_case input;

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		input = begin_batch(4000);
		waiting.blocked_by = GUARD_BATCH_STOP;
		put_row(ROW_TABLE_PLAN, &waiting);
		put_row(ROW_TABLE_PLAN, &(struct row_plan){ .id = 50,
		    .class = FAULT_BACKEND_CRASH, .state = PLAN_STATE_APPROVED,
		    .blocked_by = GUARD_BATCH_STOP,
		    .decided_ms = START_MS + 2000 });
		put_earlier(1, cases[i].failure);
		put_row(ROW_TABLE_APPROVAL, &(struct row_approval){
		    .plan = cases[i].approved, .who = "bob",
		    .at_ms = START_MS + cases[i].at_ms });
		EXPECT(i, batch_check_stop(&input).have, cases[i].stopped_by);
		EXPECT(i, batch_check_wait(&input).have, cases[i].waits_for);
	}
}

static const struct suite_test tests[] = {
	{ "related faults form groups", related_faults_form_groups },
	{ "planned and unconfirmed faults are not grouped",
	    planned_and_unconfirmed_faults_are_not_grouped },
	{ "symptoms wait for their cause", symptoms_wait_for_their_cause },
	{ "an unavailable model stays a symptom briefly",
	    unavailable_model_stays_a_symptom_briefly },
	{ "a batch admits only the start of a dead server",
	    batch_admits_only_the_start_of_a_dead_server },
	{ "a batch follows its latest outcome",
	    batch_follows_its_latest_outcome },
	{ "a second approval resumes a batch",
	    second_approval_resumes_a_batch },
};

SUITE_MAIN("rules-incidents", tests)
