/* Test the repair of many dead servers in a simulated cluster. */
#include "lib/util.h"
#include "rules/batch.h"
#include "rules/plan_rate.h"
#include "tests/sim/fleet.h"
#include "tests/unit/core/door.h"
#include "tests/unit/suite.h"

#define AUTOMATIC "policies: [{name: all, class: backend.crash, stage: auto}]\n"
/* The time to confirm the faults, at 64 entries in a second or faster. */
#define DETECTION_MS(servers)	(4000 + 2000 * (int64_t)(servers) / 64)

static void
crash_all(enum server_state state)
{
	for (size_t i = 0; i < fleet.count; i++)
		fleet_set_state(&fleet.servers[i], state);
}

static int
count_starts(void)
{
	int starts = 0;

	for (size_t i = 0; i < fleet.count; i++)
		starts += fleet.servers[i].starts;
	return starts;
}

/* Return the number of plans that the guard blocks, and the last of them. */
static size_t
count_blocked(enum guard_number guard, int64_t *last)
{
	const struct row_plan *plan;
	size_t count = 0;

	STATE_EACH(plan, door.state, PLAN)
		if (plan->blocked_by == guard) {
			*last = plan->id;
			count++;
		}
	return count;
}

/* Run until a plan has started a server, and return that server. */
static struct fleet_server *
await_pilot(void)
{
	for (int seconds = 0; seconds < 60; seconds++) {
		fleet_run(1000);
		for (size_t i = 0; i < fleet.count; i++)
			if (fleet.servers[i].starts > 0)
				return &fleet.servers[i];
	}
	CU_FAIL_FATAL("no server was started");
	return fleet.servers;
}

static void
check_three_starts(size_t nodes, size_t servers_per_node)
{
	size_t count = nodes * servers_per_node;
	int64_t limit_ms;

	fleet_begin(nodes, servers_per_node, FEATURE_NEWEST, AUTOMATIC);
	crash_all(SERVER_DEAD);
	limit_ms = door.now_ms + DETECTION_MS(count) + 3 * FLEET_START_MS;
	(void)await_pilot();
	fleet_run(FLEET_START_MS - 2000);
	CU_ASSERT_EQUAL(count_starts(), 1);
	while (fleet_count_serving() < count && door.now_ms < limit_ms)
		fleet_run(1000);
	CU_ASSERT_EQUAL(fleet_count_serving(), count);
	CU_ASSERT_EQUAL(count_starts(), (int)count);
	/* A plan that waits must not keep writing to the log. */
	CU_ASSERT_TRUE(door.applied < 14 * count + 20);
	fleet_end();
}

static void
eight_nodes_are_back_in_three_starts(void)
{
	check_three_starts(8, 1);
}

static void
many_nodes_are_back_in_three_starts(void)
{
	check_three_starts(FLEET_SERVERS_MAX, 1);
}

static void
servers_of_one_node_start_together(void)
{
	check_three_starts(2, 8);
}

static void
servers_with_a_process_keep_every_guard(void)
{
	fleet_begin(8, 1, FEATURE_NEWEST, AUTOMATIC);
	crash_all(SERVER_HUNG);
	fleet_run(25000);
	CU_ASSERT_EQUAL(count_starts(), 0);
	fleet_run(100000);
	CU_ASSERT_EQUAL(fleet.most_at_once, 1);
	fleet_end();
}

static void
a_wrong_report_falls_back_to_the_guards(void)
{
	fleet_begin(4, 1, FEATURE_NEWEST, AUTOMATIC);
	crash_all(SERVER_HUNG);
	for (size_t i = 0; i < fleet.count; i++)
		fleet.servers[i].seems_dead = true;
	fleet_run(240000);
	CU_ASSERT_EQUAL(fleet.most_at_once, 1);
	CU_ASSERT_EQUAL(fleet_count_serving(), fleet.count);
	fleet_end();
}

static void
a_failure_stops_the_batch_until_it_is_resumed(void)
{
	int64_t waiting = 0;

	fleet_begin(8, 1, FEATURE_NEWEST, AUTOMATIC);
	for (size_t i = 0; i < fleet.count; i++)
		fleet.servers[i].is_broken = true;
	crash_all(SERVER_DEAD);
	(void)await_pilot();
	fleet_run(RATE_LIMIT_BACKOFF_MIN_MS - 2000);
	CU_ASSERT_EQUAL(count_starts(), 1);
	/* One more is tried after 30 s, and the next after a further 60 s. */
	fleet_run(20000);
	CU_ASSERT_EQUAL(count_starts(), 2);
	CU_ASSERT_EQUAL_FATAL(count_blocked(GUARD_BATCH_STOP, &waiting), 6);
	for (size_t i = 0; i < fleet.count; i++)
		fleet.servers[i].is_broken = false;
	fleet_approve(waiting);
	fleet_run(2 * FLEET_START_MS + 8000);
	CU_ASSERT_EQUAL(fleet_count_serving(), 6);
	fleet_end();
}

/* Approve the stopped plans and then the failed one, as for a group. */
static void
check_retry_of_pilot(bool is_corrected)
{
	int64_t waiting[8], failed = 0;
	struct fleet_server *pilot;
	const struct row_plan *plan;
	size_t count = 0;

	fleet_begin(8, 1, FEATURE_NEWEST, AUTOMATIC);
	for (size_t i = 0; i < fleet.count; i++)
		fleet.servers[i].is_broken = true;
	crash_all(SERVER_DEAD);
	pilot = await_pilot();
	fleet_run(RATE_LIMIT_BACKOFF_MIN_MS / 2);
	for (size_t i = 0; i < fleet.count; i++)
		fleet.servers[i].is_broken = false;
	pilot->is_broken = !is_corrected;
	STATE_EACH(plan, door.state, PLAN)
		if (batch_has_failed(plan))
			failed = plan->id;
		else if (plan->blocked_by == GUARD_BATCH_STOP && count < 8)
			waiting[count++] = plan->id;
	CU_ASSERT_FATAL(count == 7 && failed != 0);
	for (size_t i = 0; i < count; i++)
		fleet_approve(waiting[i]);
	fleet_approve(failed);
	fleet_run(FLEET_START_MS / 2);
	CU_ASSERT_EQUAL(count_starts(), 2);
	CU_ASSERT_EQUAL(pilot->starts, 1);
	fleet_run(2 * FLEET_START_MS);
	CU_ASSERT_EQUAL(fleet_count_serving(), is_corrected ? 8 : 7);
	CU_ASSERT_EQUAL(pilot->starts, 2);
	fleet_end();
}

static void
a_failed_pilot_is_retried_with_the_rest(void)
{
	check_retry_of_pilot(true);
	check_retry_of_pilot(false);
}

static void
a_broken_pilot_only_delays_the_others(void)
{
	fleet_begin(8, 1, FEATURE_NEWEST, AUTOMATIC);
	crash_all(SERVER_DEAD);
	await_pilot()->is_broken = true;
	fleet_run(RATE_LIMIT_BACKOFF_MIN_MS + 3 * FLEET_START_MS);
	CU_ASSERT_EQUAL(fleet_count_serving(), 7);
	fleet_end();
}

static void
a_silent_pilot_only_delays_the_others(void)
{
	fleet_begin(8, 1, FEATURE_NEWEST, AUTOMATIC);
	crash_all(SERVER_DEAD);
	await_pilot()->never_listens = true;
	fleet_run(BATCH_PILOT_MS + 3 * FLEET_START_MS);
	CU_ASSERT_EQUAL(fleet_count_serving(), 7);
	fleet_end();
}

static void
a_later_crash_ignores_an_earlier_failure(void)
{
	fleet_begin(8, 1, FEATURE_NEWEST, AUTOMATIC);
	fleet.servers[0].is_broken = true;
	fleet_set_state(&fleet.servers[0], SERVER_DEAD);
	(void)await_pilot();
	fleet_run(3000);
	fleet_set_state(&fleet.servers[1], SERVER_DEAD);
	fleet_run(DETECTION_MS(1) + FLEET_START_MS + 5000);
	CU_ASSERT_EQUAL(fleet_count_serving(), 7);
	fleet_end();
}

static void
faults_that_must_wait_do_not_delay_the_others(void)
{
	fleet_begin(16, 1, FEATURE_NEWEST, AUTOMATIC);
	for (size_t i = 0; i < 8; i++) {
		fleet.servers[i].is_undiagnosed = true;
		fleet_set_state(&fleet.servers[i], SERVER_DEAD);
	}
	fleet_run(5000);
	crash_all(SERVER_DEAD);
	fleet_run(DETECTION_MS(16) + 3 * FLEET_START_MS);
	CU_ASSERT_EQUAL(fleet_count_serving(), 8);
	fleet_end();
}

static void
a_new_leader_continues_the_batch(void)
{
	fleet_begin(8, 1, FEATURE_NEWEST, AUTOMATIC);
	crash_all(SERVER_DEAD);
	(void)await_pilot();
	fleet_replace_leader();
	fleet_run(2 * FLEET_START_MS + 8000);
	CU_ASSERT_EQUAL(fleet_count_serving(), 8);
	CU_ASSERT_EQUAL(count_starts(), 8);
	fleet_end();
}

static void
approvals_last_while_the_queue_moves(void)
{
	const struct row_plan *plan;

	fleet_begin(8, 1, FEATURE_NEWEST,
	    "policies: [{name: all, class: '*', allow: backend.restart}]\n");
	crash_all(SERVER_HUNG);
	fleet_run(40000);
	STATE_EACH(plan, door.state, PLAN)
		if (plan->state == PLAN_STATE_PROPOSED)
			fleet_approve(plan->id);
	fleet_run(PLAN_DECIDE_MS / 10);
	CU_ASSERT_TRUE(fleet_count_serving() < fleet.count - 2);
	/* The successes so far stay recent, but the approvals do not. */
	door.now_ms += PLAN_DECIDE_MS - PLAN_DECIDE_MS / 10;
	fleet_run(PLAN_DECIDE_MS / 3);
	CU_ASSERT_EQUAL(fleet_count_serving(), fleet.count);
	fleet_end();
}

static const struct suite_test tests[] = {
	{ "eight nodes are back in three starts",
	    eight_nodes_are_back_in_three_starts },
	{ "256 nodes are back in three starts",
	    many_nodes_are_back_in_three_starts },
	{ "the servers of one node start together",
	    servers_of_one_node_start_together },
	{ "servers with a process keep every guard",
	    servers_with_a_process_keep_every_guard },
	{ "a wrong report falls back to the guards",
	    a_wrong_report_falls_back_to_the_guards },
	{ "a failure stops the batch until it is resumed",
	    a_failure_stops_the_batch_until_it_is_resumed },
	{ "a failed pilot is retried with the rest",
	    a_failed_pilot_is_retried_with_the_rest },
	{ "a broken pilot only delays the others",
	    a_broken_pilot_only_delays_the_others },
	{ "a silent pilot only delays the others",
	    a_silent_pilot_only_delays_the_others },
	{ "a later crash ignores an earlier failure",
	    a_later_crash_ignores_an_earlier_failure },
	{ "faults that must wait do not delay the others",
	    faults_that_must_wait_do_not_delay_the_others },
	{ "a new leader continues the batch",
	    a_new_leader_continues_the_batch },
	{ "approvals last while the queue moves",
	    approvals_last_while_the_queue_moves },
};

SUITE_MAIN("sim-batches", tests)
