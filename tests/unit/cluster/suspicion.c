/*
 * Check when the failure detector declares nodes suspect or down, in virtual
 * time.
 */
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "cluster/phi_accrual.h"
#include "cluster/suspicion.h"
#include "tests/unit/detect/virtual.h"
#include "tests/unit/suite.h"

#define NODES_MAX	32
#define UP		DROVER_NODE_STATE_UP
#define SUSPECT		DROVER_NODE_STATE_SUSPECT
#define DOWN		DROVER_NODE_STATE_DOWN

/* Special values for a witness's response. */
#define NO_ANSWER	INT64_C(-2)
#define NOT_HEARD	INT64_C(-1)

/* n0 monitors n1, n2 and so on.  Nodes n1 to n4 are Raft members. */
static struct world {
	struct suspicions		suspicions;
	int64_t				now_ms;
	int				nodes;
	bool				silent[NODES_MAX];
	bool				machine_answers[NODES_MAX];
	int64_t				answer[NODES_MAX];
	struct suspicion_decision	last[NODES_MAX];
	int				told[NODES_MAX];
	int				repeats; /* reports without a change */
	int				asked;
} world;

static void
pass(int64_t for_ms);

static void
begin(int nodes)
{
	char name[16];
	int i;

	suspicions_free(&world.suspicions);
	memset(&world, 0, sizeof(world));
	snprintf(world.suspicions.name, sizeof(world.suspicions.name), "n0");
	world.now_ms = 1000;
	for (i = 0; i < nodes; i++) {
		snprintf(name, sizeof(name), "n%d", i + 1);
		CU_ASSERT_EQUAL_FATAL(suspicion_add(&world.suspicions, name,
		    world.now_ms), i);
		suspicion_member(&world.suspicions, i, i < 4);
		world.answer[i] = NOT_HEARD;
	}
	world.nodes = nodes;
	pass(60000);
}

static void
look(void)
{
	struct suspicions *suspicions = &world.suspicions;
	struct suspicion_decision decision, *last;

	while (suspicion_poll(suspicions, world.now_ms, &decision)) {
		CU_ASSERT_FATAL(decision.node >= 0 &&
		    decision.node < world.nodes);
		if (decision.witness < 0) {
			last = &world.last[decision.node];
			world.repeats += last->state == decision.state &&
			    last->cause == decision.cause;
			*last = decision;
			world.told[decision.node]++;
			continue;
		}
		world.asked++;
		CU_ASSERT_NOT_EQUAL(decision.witness, decision.node);
		CU_ASSERT_TRUE(decision.witness < 4);
		if (world.answer[decision.witness] != NO_ANSWER)
			suspicion_answered(suspicions, decision.node,
			    decision.witness, world.answer[decision.witness]);
	}
}

/* Advance time, delivering heartbeats and running the detector after each. */
static void
pass(int64_t for_ms)
{
	int64_t until_ms = world.now_ms + for_ms;
	int i;

	while (world.now_ms < until_ms) {
		world.now_ms += PHI_ACCRUAL_BEAT_MS;
		for (i = 0; i < world.nodes; i++) {
			if (!world.silent[i])
				suspicion_heard(&world.suspicions, i,
				    world.now_ms);
			if (!world.silent[i] || world.machine_answers[i])
				suspicion_machine_answers(&world.suspicions, i,
				    world.now_ms);
		}
		suspicion_late(&world.suspicions, 0, world.now_ms);
		look();
	}
}

static void
check_last(int node, enum drover_node_state state,
    enum suspicion_cause cause, const char *reason)
{
	CU_ASSERT_EQUAL(world.last[node].state, state);
	CU_ASSERT_EQUAL(world.last[node].cause, cause);
	CU_ASSERT_STRING_EQUAL(world.last[node].reason, reason);
}

static void
responding_node_reported_up_once(void)
{
	begin(6);
	pass(600000);
	CU_ASSERT_EQUAL(world.told[5], 1);
	CU_ASSERT_EQUAL(world.asked, 0);
	check_last(5, UP, SUSPICION_HEARD, "reachable");
}

/* Compute phi with the paper's formula, allowing for the acceptable pause. */
static double
phi(double after_ms, double mean_ms, double deviation_ms)
{
	return -log10(erfc((after_ms - PHI_ACCRUAL_PAUSE_MS - mean_ms) /
	    deviation_ms / sqrt(2)) / 2);
}

static void
timeout_reached_at_phi_8(void)
{
	struct phi_accrual arrivals = phi_accrual_new();
	double patience_ms;
	int i;

	CU_ASSERT_DOUBLE_EQUAL(phi((double)phi_accrual_patience_ms(&arrivals),
	    500, 100), 8, 0.05);
	/* Alternate 500 and 1300 ms, for mean 900 and deviation 400. */
	for (i = 0; i < 2000; i++)
		phi_accrual_add(&arrivals, i % 2 == 0 ? 500 : 1300);
	patience_ms = (double)phi_accrual_patience_ms(&arrivals);
	CU_ASSERT_DOUBLE_EQUAL(phi(patience_ms, 900, 400), 8, 0.1);
	/* A burst of delayed heartbeats must not shorten the timeout much. */
	for (i = 0; i < 5; i++)
		phi_accrual_add(&arrivals, 0);
	CU_ASSERT_TRUE((double)phi_accrual_patience_ms(&arrivals) >
	    patience_ms - 100);
}

static void
node_that_nobody_hears_down_within_5_s(void)
{
	begin(6);
	world.silent[5] = true;
	pass(4000);
	CU_ASSERT_EQUAL(world.told[5], 1);
	pass(500);
	check_last(5, SUSPECT, SUSPICION_SILENT, "no contact for 4.5 s");
	CU_ASSERT_EQUAL(world.asked, 3);
	pass(500);
	CU_ASSERT_EQUAL(world.last[5].state, DOWN);
	CU_ASSERT_PTR_NOT_NULL(strstr(world.last[5].reason,
	    "no contact for 5.0 s, confirmed by n"));
	pass(600000);
	CU_ASSERT_EQUAL(world.told[5], 3);
	world.silent[5] = false;
	pass(500);
	check_last(5, UP, SUSPICION_HEARD, "reachable again after 601.0 s");
}

/* With a configured silence_ms, no witness is queried until it has elapsed. */
static void
configured_silence_timeout_respected(void)
{
	begin(6);
	world.suspicions.silence_ms = 30000;
	world.silent[5] = true;
	pass(29500);
	CU_ASSERT_EQUAL(world.last[5].state, SUSPECT);
	CU_ASSERT_EQUAL(world.asked, 0);
	pass(1500);
	CU_ASSERT_EQUAL(world.asked, 3);
	CU_ASSERT_EQUAL(world.last[5].state, DOWN);
}

static void
node_heard_by_witness_has_broken_path(void)
{
	int i;

	begin(6);
	world.silent[5] = true;
	for (i = 0; i < 4; i++)
		world.answer[i] = 300;
	pass(60000);
	CU_ASSERT_EQUAL(world.told[5], 3);
	CU_ASSERT_EQUAL(world.last[5].cause, SUSPICION_PATH);
	CU_ASSERT_EQUAL(world.last[5].state, SUSPECT);
	CU_ASSERT_PTR_NOT_NULL(strstr(world.last[5].reason,
	    "unreachable from n0 only; seen by n"));
	CU_ASSERT_EQUAL(world.suspicions.vanished, 0);
	/* The witnesses are polled repeatedly, so they notice when it dies. */
	CU_ASSERT_TRUE(world.asked > 3 * 20);
	for (i = 0; i < 4; i++)
		world.answer[i] = 4000;
	pass(3500);
	CU_ASSERT_EQUAL(world.last[5].state, DOWN);
	CU_ASSERT_EQUAL(world.last[5].cause, SUSPICION_SILENT);
}

static void
silent_witnesses_delay_verdict_by_4_s(void)
{
	int i;

	begin(6);
	for (i = 0; i < 4; i++)
		world.answer[i] = NO_ANSWER;
	world.answer[2] = NOT_HEARD;
	world.silent[5] = true;
	pass(8000);
	CU_ASSERT_EQUAL(world.last[5].state, SUSPECT);
	pass(500);
	CU_ASSERT_EQUAL(world.last[5].state, DOWN);
	CU_ASSERT_PTR_NOT_NULL(strstr(world.last[5].reason,
	    "; no response from n"));
	/* There are no witnesses in a cluster of two. */
	begin(1);
	world.silent[0] = true;
	pass(8000);
	CU_ASSERT_EQUAL(world.last[0].state, SUSPECT);
	pass(500);
	check_last(0, DOWN, SUSPICION_SILENT,
	    "no contact for 8.5 s; no other member can confirm");
	CU_ASSERT_FALSE(world.suspicions.many);
}

static void
paused_droverd_given_30_s(void)
{
	begin(6);
	world.silent[5] = true;
	world.machine_answers[5] = true;
	pass(5000);
	check_last(5, SUSPECT, SUSPICION_STANDSTILL, "droverd has been silent "
	    "for 5.0 s, but its machine responds");
	pass(24500);
	CU_ASSERT_EQUAL(world.last[5].state, SUSPECT);
	pass(500);
	CU_ASSERT_EQUAL(world.last[5].state, DOWN);
	CU_ASSERT_EQUAL(world.last[5].cause, SUSPICION_STANDSTILL);
	/* Another node's droverd freezes, and then its machine dies too. */
	world.silent[4] = true;
	world.machine_answers[4] = true;
	pass(10000);
	world.machine_answers[4] = false;
	pass(2000);
	CU_ASSERT_EQUAL(world.last[4].state, DOWN);
	CU_ASSERT_EQUAL(world.last[4].cause, SUSPICION_SILENT);
}

static void
departing_node_down_immediately(void)
{
	begin(6);
	world.silent[5] = true;
	suspicion_ended(&world.suspicions, 5, true, world.now_ms);
	pass(3500);
	CU_ASSERT_EQUAL(world.told[5], 1);
	pass(500);
	check_last(5, DOWN, SUSPICION_STOPPED, "droverd was stopped");
	CU_ASSERT_EQUAL(world.asked, 0);
	CU_ASSERT_EQUAL(world.suspicions.vanished, 0);
	/* A quick restart is not reported. */
	suspicion_ended(&world.suspicions, 4, true, world.now_ms);
	world.silent[4] = true;
	pass(1500);
	world.silent[4] = false;
	pass(10000);
	CU_ASSERT_EQUAL(world.told[4], 1);
}

static void
broken_connection_does_not_mean_down(void)
{
	begin(6);
	suspicion_ended(&world.suspicions, 5, false, world.now_ms);
	world.silent[5] = true;
	pass(3500);
	world.silent[5] = false;
	pass(10000);
	CU_ASSERT_EQUAL(world.told[5], 1);
}

static void
delayed_detector_suspects_no_node(void)
{
	int i;

	begin(6);
	/* The observer was suspended for a minute and read nothing. */
	world.now_ms += 60000;
	suspicion_late(&world.suspicions, 60000, world.now_ms);
	look();
	for (i = 0; i < 6; i++)
		CU_ASSERT_EQUAL(world.told[i], 1);
	/* As a witness, it must not report the node as silent either. */
	CU_ASSERT_TRUE(suspicion_heard_ago_ms(&world.suspicions, 5,
	    world.now_ms) < 1000);
	/*
	 * The allowance decays, so a minute later a failure is seen promptly.
	 */
	pass(60000);
	world.silent[5] = true;
	pass(5500);
	CU_ASSERT_EQUAL(world.last[5].state, DOWN);
	CU_ASSERT_EQUAL(suspicion_heard_ago_ms(&world.suspicions, 5,
	    world.now_ms) / 100, 54);
}

static void
flapping_node_reported_less_often(void)
{
	int i;

	begin(6);
	for (i = 0; i < 20; i++) {
		world.silent[5] = !world.silent[5];
		pass(10000);
	}
	/* Three cycles of suspect, down and up, then suspect and down. */
	CU_ASSERT_EQUAL(world.told[5], 1 + 3 * 3 + 2);
	CU_ASSERT_PTR_NOT_NULL(strstr(world.last[5].reason,
	    "; flapping, must stay reachable for 60 s"));
	pass(49500);
	CU_ASSERT_EQUAL(world.last[5].state, DOWN);
	pass(1000);
	CU_ASSERT_EQUAL(world.last[5].state, UP);
}

static void
mass_failure_reported_as_such(void)
{
	int i;

	begin(19);
	for (i = 0; i < 4; i++) {
		world.silent[10 + i] = true;
		pass(5000);
	}
	/* Four of 20 nodes is not yet a mass failure. */
	CU_ASSERT_EQUAL(world.suspicions.vanished, 4);
	CU_ASSERT_FALSE(world.suspicions.many);
	world.silent[14] = true;
	pass(5000);
	CU_ASSERT_EQUAL(world.suspicions.vanished, 5);
	CU_ASSERT_TRUE(world.suspicions.many);
	CU_ASSERT_EQUAL(world.last[14].state, DOWN);
	/* The condition lasts until one of the nodes returns. */
	pass(600000);
	CU_ASSERT_TRUE(world.suspicions.many);
	world.silent[12] = false;
	pass(1000);
	CU_ASSERT_FALSE(world.suspicions.many);
	/* Failures that are spread over time do not count. */
	begin(19);
	for (i = 0; i < 10; i++) {
		world.silent[9 + i] = true;
		pass(30000);
		CU_ASSERT_FALSE(world.suspicions.many);
	}
}

static void
new_leader_starts_from_stored_states(void)
{
	begin(3);
	world.silent[0] = true;
	pass(30000);
	/* The stored state is right for nodes 0 and 2, but stale for node 1. */
	suspicion_assume(&world.suspicions, 0, DOWN, 5000, world.now_ms);
	suspicion_assume(&world.suspicions, 1, DOWN, 5000, world.now_ms);
	suspicion_assume(&world.suspicions, 2, UP, 5000, world.now_ms);
	memset(world.told, 0, sizeof(world.told));
	pass(500);
	CU_ASSERT_EQUAL(world.told[0], 0);
	CU_ASSERT_EQUAL(world.told[1], 1);
	CU_ASSERT_EQUAL(world.last[1].state, UP);
	CU_ASSERT_EQUAL(world.told[2], 0);
	/* A node that was never heard from gets time to connect. */
	CU_ASSERT_EQUAL(suspicion_add(&world.suspicions, "n4",
	    world.now_ms), 3);
	world.nodes = 4;
	world.silent[3] = true;
	suspicion_assume(&world.suspicions, 3, UP, 0, world.now_ms);
	CU_ASSERT_EQUAL(suspicion_heard_ago_ms(&world.suspicions, 3,
	    world.now_ms), -1);
	pass(9500);
	CU_ASSERT_EQUAL(world.told[3], 0);
	pass(1000);
	CU_ASSERT_EQUAL(world.told[3], 2);
}

static void
index_of_removed_node_reused(void)
{
	begin(20);
	suspicion_remove(&world.suspicions, 7);
	world.silent[7] = true;
	CU_ASSERT_EQUAL(suspicion_add(&world.suspicions, "new",
	    world.now_ms), 7);
	CU_ASSERT_EQUAL(suspicion_heard_ago_ms(&world.suspicions, 7,
	    world.now_ms), -1);
}

/* Inject a random event. */
static void
happen(struct random *random)
{
	struct suspicions *suspicions = &world.suspicions;
	int node = (int)(random_next(random) % (uint64_t)world.nodes);

	switch (random_next(random) % 8) {
	case 0:
		suspicion_ended(suspicions, node, random_next(random) % 2,
		    world.now_ms);
		break;
	case 1:
		suspicion_late(suspicions, (int64_t)(random_next(random) %
		    9000), world.now_ms);
		break;
	case 2:
		suspicion_answered(suspicions, node,
		    (int)(random_next(random) % 9), 300);
		break;
	case 3:
		world.answer[node] = (int64_t)(random_next(random) % 9000) - 2;
		break;
	case 4:
		world.machine_answers[node] = !world.machine_answers[node];
		break;
	default:
		world.silent[node] = !world.silent[node];
	}
}

static void
check_steps(const int told[])
{
	const struct suspicion_decision *last;
	int i;

	for (i = 0; i < world.nodes; i++) {
		last = &world.last[i];
		if (world.told[i] == told[i])
			continue;
		/*
		 * A report must be a change, and must agree with the
		 * heartbeats.
		 */
		CU_ASSERT_EQUAL_FATAL(world.repeats, 0);
		CU_ASSERT_TRUE_FATAL(last->state != UP || !world.silent[i] ||
		    suspicion_heard_ago_ms(&world.suspicions, i,
		    world.now_ms) < 20000);
		CU_ASSERT_TRUE_FATAL(last->state != DOWN || world.silent[i]);
		CU_ASSERT_NOT_EQUAL_FATAL(last->reason[0], '\0');
	}
}

static void
only_silent_nodes_ever_declared_down(void)
{
	int told[NODES_MAX], i;
	struct random random;
	uint64_t seed;

	for (seed = 1; seed <= 60; seed++) {
		random.state = seed;
		begin(8);
		for (i = 0; i < 2000; i++) {
			memcpy(told, world.told, sizeof(told));
			if (random_next(&random) % 8 == 0)
				happen(&random);
			pass(500);
			check_steps(told);
		}
	}
	suspicions_free(&world.suspicions);
}

#define SEEMS	"cut off, probably: its network link "

/* Make n6 report NIC statistics each second, with one counter increasing. */
static void
report(struct drover_device_row *nic, double *counter, double per_s,
    int seconds)
{
	struct suspicion_counters counters;

	while (seconds-- > 0) {
		*counter += per_s;
		pass(1000);
		counters = (struct suspicion_counters){ .interfaces = 0 };
		suspicion_count_device(&counters, nic);
		suspicion_counted(&world.suspicions, 5, &counters);
	}
}

static void
observe_link(struct drover_device_row *nic, int seconds)
{
	begin(6);
	/*
	 * The counters start above zero, and the driver does not provide one.
	 */
	*nic = (struct drover_device_row){ .name = "nic/eth0",
		.kind = DROVER_DEVICE_KIND_NIC, .carrier_changes = 40,
		.in_errors = 9000, .out_errors = NAN };
	report(nic, &nic->in_drops, 0, seconds);
}

static void
begin_link(struct drover_device_row *nic)
{
	observe_link(nic, 600);
}

static bool
goes_down_as(const char *start)
{
	world.silent[5] = true;
	pass(40000);
	return world.last[5].state == DOWN &&
	    strncmp(world.last[5].reason, start, strlen(start)) == 0;
}

static void
silence_after_link_errors_means_isolation(void)
{
	struct drover_device_row nic;

	begin_link(&nic);
	report(&nic, &nic.carrier_changes, 2, 1);
	CU_ASSERT_TRUE(goes_down_as(SEEMS "went down and up; no contact"));
	begin_link(&nic);
	report(&nic, &nic.in_errors, 2, 20);
	CU_ASSERT_TRUE(goes_down_as(SEEMS "had errors; no contact"));
	begin_link(&nic);
	report(&nic, &nic.out_drops, 20, 20);
	CU_ASSERT_TRUE(goes_down_as(SEEMS "dropped packets; no contact"));
}

static void
gap_without_errors_counts_as_baseline(void)
{
	struct drover_device_row nic;

	observe_link(&nic, 2);
	pass(24000);
	report(&nic, &nic.in_drops, 200, 1);
	report(&nic, &nic.in_drops, 0, 2);
	CU_ASSERT_TRUE(goes_down_as(SEEMS "dropped packets; no contact"));
}

static void
normal_or_old_link_errors_ignored(void)
{
	struct drover_device_row nic;

	begin_link(&nic);
	CU_ASSERT_TRUE(goes_down_as("no contact"));
	begin_link(&nic);
	report(&nic, &nic.in_drops, 50, 1800);
	CU_ASSERT_TRUE(goes_down_as("no contact"));
	begin_link(&nic);
	report(&nic, &nic.carrier_changes, 2, 1);
	report(&nic, &nic.carrier_changes, 0, 300);
	CU_ASSERT_TRUE(goes_down_as("no contact"));
	/* The old errors of a different interface are not new errors. */
	begin_link(&nic);
	nic.name[7] = '1';
	report(&nic, &nic.in_errors, 5000, 1);
	CU_ASSERT_TRUE(goes_down_as("no contact"));
	begin_link(&nic);
	strcpy(nic.label, "bridge");
	report(&nic, &nic.carrier_changes, 1, 10);
	CU_ASSERT_TRUE(goes_down_as("no contact"));
}

static void
responding_machine_not_isolated(void)
{
	struct drover_device_row nic;

	begin_link(&nic);
	report(&nic, &nic.carrier_changes, 2, 1);
	suspicion_ended(&world.suspicions, 5, false, world.now_ms + 200);
	CU_ASSERT_TRUE(goes_down_as("no contact"));
	begin_link(&nic);
	report(&nic, &nic.carrier_changes, 2, 1);
	world.machine_answers[5] = true;
	CU_ASSERT_TRUE(goes_down_as("droverd has been silent"));
}

static void
node_that_only_others_reach_isolated(void)
{
	struct drover_device_row nic;
	int i;

	begin_link(&nic);
	CU_ASSERT_TRUE(goes_down_as("no contact"));
	for (i = 0; i < 4; i++)
		world.answer[i] = 100;
	pass(11000);
	CU_ASSERT_EQUAL(world.last[5].state, SUSPECT);
	CU_ASSERT_PTR_EQUAL(strstr(world.last[5].reason,
	    "cut off: unreachable from n0"), world.last[5].reason);
	for (i = 0; i < 4; i++)
		world.answer[i] = NOT_HEARD;
	CU_ASSERT_TRUE(goes_down_as("no contact"));
}

static const struct suite_test tests[] = {
	{ "silence after link errors means isolation",
	    silence_after_link_errors_means_isolation },
	{ "a gap without errors counts as baseline",
	    gap_without_errors_counts_as_baseline },
	{ "normal or old link errors are ignored",
	    normal_or_old_link_errors_ignored },
	{ "a responding machine is not isolated",
	    responding_machine_not_isolated },
	{ "a node that only others reach is isolated",
	    node_that_only_others_reach_isolated },
	{ "a responding node is reported up once",
	    responding_node_reported_up_once },
	{ "the timeout is reached at phi 8", timeout_reached_at_phi_8 },
	{ "a node that nobody hears is down within 5 s",
	    node_that_nobody_hears_down_within_5_s },
	{ "a configured silence timeout is respected",
	    configured_silence_timeout_respected },
	{ "a node heard by a witness has a broken path",
	    node_heard_by_witness_has_broken_path },
	{ "silent witnesses delay the verdict by 4 s",
	    silent_witnesses_delay_verdict_by_4_s },
	{ "a paused droverd is given 30 s", paused_droverd_given_30_s },
	{ "a departing node is down immediately",
	    departing_node_down_immediately },
	{ "a broken connection does not mean down",
	    broken_connection_does_not_mean_down },
	{ "a delayed detector suspects no node",
	    delayed_detector_suspects_no_node },
	{ "a flapping node is reported less often",
	    flapping_node_reported_less_often },
	{ "a mass failure is reported as such", mass_failure_reported_as_such },
	{ "a new leader starts from the stored states",
	    new_leader_starts_from_stored_states },
	{ "the index of a removed node is reused",
	    index_of_removed_node_reused },
	{ "only silent nodes are ever declared down",
	    only_silent_nodes_ever_declared_down },
};

SUITE_MAIN("suspicion", tests)
