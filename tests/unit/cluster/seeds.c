/*
 * Randomized test of three in-memory servers (raft/fixture.h) with our state
 * machine adapter.  For each seed, entries are proposed while links break,
 * networks and disks slow down, and servers die and restart.  All servers must
 * apply the same entries at the same indexes, including every acknowledged
 * entry, and must converge in the end.
 *
 * DROVER_SEED=N runs only seed N, and DROVER_SEEDS=N runs seeds 1 to N.
 *
 * The random runs take snapshots, but retain as many entries as drover does,
 * so none is ever sent.  C-Raft 0.22.1 crashes if a snapshot arrives while
 * another is being taken, and the fixture truncates its log incorrectly after
 * an install.  A separate test therefore sends a snapshot to an idle server.
 */
#include <raft.h>
#include <raft/fixture.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "raft/replica.h"
#include "tests/unit/cluster/ledger.h"
#include "tests/unit/suite.h"

#define SERVERS		3
#define ROUNDS		120
#define INDEXES		4096
#define PROPOSALS	2048
#define SEEDS		300

struct request {
	struct raft_apply	apply;
	uint64_t		value;
};

static struct raft_fixture fixture;
static struct replica replicas[SERVERS];
static struct ledger ledgers[SERVERS];
/* The state at each index, as seen by the first server to apply it. */
static uint64_t chain_at[INDEXES];
static struct request requests[PROPOSALS];
static uint32_t proposed, acknowledged, snapshots;
static uint64_t acknowledged_chain[INDEXES];
static uint64_t random_state;
static uint32_t breaches;

static uint32_t
random_below(uint32_t limit)
{
	random_state ^= random_state << 13;
	random_state ^= random_state >> 7;
	random_state ^= random_state << 17;
	return (uint32_t)(random_state >> 11) % limit;
}

static void
breach(const char *what, uint64_t index, int server)
{
	if (breaches++ < 5)
		printf("\n    %s at index %llu on server %d", what,
		    (unsigned long long)index, server + 1);
}

static void
compare(struct ledger *ledger)
{
	uint64_t index = ledger->state.index;

	if (index >= INDEXES) {
		breach("too many entries", index, ledger->number);
		return;
	}
	if (chain_at[index] == 0)
		chain_at[index] = ledger->state.chain;
	else if (chain_at[index] != ledger->state.chain)
		breach("another state", index, ledger->number);
}

static struct consensus_result *
no_slot(void *context, uint64_t index, uint64_t term)
{
	(void)context;
	(void)index;
	(void)term;
	return NULL;
}

static void
failed(void *context, const char *text)
{
	(void)context;
	breach(text, 0, -1);
}

static void
make_server(int number)
{
	struct replica *replica = &replicas[number];

	memset(&ledgers[number], 0, sizeof(ledgers[number]));
	ledgers[number].number = number;
	ledgers[number].applied = compare;
	memset(replica, 0, sizeof(*replica));
	replica->machine = ledger_machine(&ledgers[number]);
	replica->slot = no_slot;
	replica->fail = failed;
	replica->notice = failed;
	replica_init(replica);
	CU_ASSERT_EQUAL_FATAL(raft_fixture_grow(&fixture, &replica->fsm), 0);
	replica->raft = raft_fixture_get(&fixture, (unsigned int)number);
}

static void
make_cluster(unsigned int trailing)
{
	struct raft_configuration configuration;
	struct raft *raft;
	int i;

	memset(chain_at, 0, sizeof(chain_at));
	memset(acknowledged_chain, 0, sizeof(acknowledged_chain));
	proposed = acknowledged = 0;
	CU_ASSERT_EQUAL_FATAL(raft_fixture_initialize(&fixture), 0);
	for (i = 0; i < SERVERS; i++) {
		make_server(i);
		raft = raft_fixture_get(&fixture, (unsigned int)i);
		/*
		 * Tracing is verbose, so keep it only when debugging one seed.
		 */
		if (getenv("DROVER_SEED") == NULL)
			raft->tracer = NULL;
		raft_set_pre_vote(raft, true);
		raft_set_snapshot_threshold(raft, 40);
		raft_set_snapshot_trailing(raft, trailing);
	}
	CU_ASSERT_EQUAL_FATAL(raft_fixture_configuration(&fixture, SERVERS,
	    &configuration), 0);
	CU_ASSERT_EQUAL_FATAL(raft_fixture_bootstrap(&fixture,
	    &configuration), 0);
	raft_configuration_close(&configuration);
	CU_ASSERT_EQUAL_FATAL(raft_fixture_start(&fixture), 0);
}

static void
answered(struct raft_apply *request, int status, void *result)
{
	(void)result;
	if (status != 0)
		return;
	acknowledged++;
	/* This server has applied the entry, so chain_at[] is set. */
	acknowledged_chain[request->index] = chain_at[request->index];
}

static void
propose(unsigned int server)
{
	struct consensus_entry head = { .time_ms = proposed };
	struct request *request;
	struct raft_buffer buffer;
	struct raft *raft;
	uint64_t value;

	/* The fixture returns SERVERS if there is no leader. */
	if (proposed == PROPOSALS || server >= SERVERS)
		return;
	raft = raft_fixture_get(&fixture, server);
	if (raft_state(raft) != RAFT_LEADER)
		return;
	head.term = raft_current_term(raft);
	request = &requests[proposed++];
	value = proposed;
	buffer.len = FRAME_BYTES + 8;
	buffer.base = raft_malloc(buffer.len);
	frame_entry_write(&head, buffer.base);
	memcpy((unsigned char *)buffer.base + FRAME_BYTES, &value, 8);
	if (raft_apply(raft, &request->apply, &buffer, 1, answered) != 0)
		raft_free(buffer.base);
}

static void
disturb(void)
{
	unsigned int one = random_below(SERVERS), other;

	other = (one + 1 + random_below(SERVERS - 1)) % SERVERS;
	switch (random_below(9)) {
	case 0:
		raft_fixture_disconnect(&fixture, one, other);
		break;
	case 1:
		raft_fixture_saturate(&fixture, one, other);
		break;
	case 2:
		raft_fixture_set_network_latency(&fixture, one,
		    1 + random_below(200));
		break;
	case 3:
		raft_fixture_set_disk_latency(&fixture, one,
		    1 + random_below(200));
		break;
	case 4:
		if (raft_fixture_alive(&fixture, one))
			raft_fixture_kill(&fixture, one);
		break;
	case 5:
		if (!raft_fixture_alive(&fixture, one))
			raft_fixture_revive(&fixture, one);
		break;
	default:
		raft_fixture_reconnect(&fixture, one, other);
		raft_fixture_desaturate(&fixture, one, other);
		break;
	}
}

static void
heal(void)
{
	unsigned int i, j;

	for (i = 0; i < SERVERS; i++) {
		if (!raft_fixture_alive(&fixture, i))
			raft_fixture_revive(&fixture, i);
		raft_fixture_set_network_latency(&fixture, i, 15);
		raft_fixture_set_disk_latency(&fixture, i, 10);
		for (j = 0; j < SERVERS; j++) {
			if (i == j)
				continue;
			raft_fixture_reconnect(&fixture, i, j);
			raft_fixture_desaturate(&fixture, i, j);
		}
	}
}

static bool
all_equal(struct raft_fixture *unused, void *argument)
{
	uint64_t index = ledgers[0].state.index;
	uint32_t *count = argument;
	int i;

	(void)unused;
	for (i = 0; i < SERVERS; i++)
		if (ledgers[i].state.index != index ||
		    ledgers[i].state.chain != ledgers[0].state.chain ||
		    replicas[i].raft->last_applied !=
		    raft_last_index(raft_fixture_get(&fixture, 0)))
			return false;
	return acknowledged > *count;
}

/* Clear all faults, commit one more entry and wait for convergence. */
static void
settle(void)
{
	uint32_t before = acknowledged;
	int i;

	heal();
	for (i = 0; i < 50 && acknowledged == before; i++) {
		raft_fixture_step_until_elapsed(&fixture, 1000);
		propose(raft_fixture_leader_index(&fixture));
	}
	if (!raft_fixture_step_until(&fixture, all_equal, &before, 60000))
		breach("the servers did not converge",
		    ledgers[0].state.index, 0);
}

static void
run_seed(uint64_t seed)
{
	uint32_t i, j;

	random_state = seed * UINT64_C(0x9e3779b97f4a7c15) + 1;
	make_cluster(4096);
	for (i = 0; i < ROUNDS; i++) {
		if (random_below(3) == 0)
			disturb();
		for (j = random_below(6); j > 0; j--)
			propose(random_below(SERVERS));
		raft_fixture_step_n(&fixture, 1 + random_below(60));
	}
	settle();
	for (i = 0; i < INDEXES; i++)
		if (acknowledged_chain[i] != chain_at[i] &&
		    acknowledged_chain[i] != 0)
			breach("an acknowledged entry changed", i, -1);
	for (i = 0; i < SERVERS; i++)
		snapshots += ledgers[i].snapshots;
	raft_fixture_close(&fixture);
}

static void
three_servers_agree_despite_random_failures(void)
{
	const char *one = getenv("DROVER_SEED"), *more =
	    getenv("DROVER_SEEDS");
	uint64_t seed = one != NULL ? strtoull(one, NULL, 10) : 1, last;
	uint64_t entries = 0;

	last = one != NULL ? seed : more != NULL ? strtoull(more, NULL, 10) :
	    SEEDS;
	for (; seed <= last; seed++) {
		breaches = 0;
		run_seed(seed);
		entries += acknowledged;
		CU_ASSERT_EQUAL(breaches, 0);
		if (breaches > 0)
			printf("\n    again: DROVER_SEED=%llu\n",
			    (unsigned long long)seed);
	}
	printf("%llu entries acknowledged, %u snapshots taken ",
	    (unsigned long long)entries, snapshots);
	/* Without progress, the other checks would pass trivially. */
	CU_ASSERT_TRUE(entries > (one != NULL ? 0 : last));
	CU_ASSERT_TRUE(one != NULL || snapshots > 0);
}

static void
propose_and_wait(uint32_t count)
{
	uint32_t wanted;

	while (count-- > 0) {
		wanted = acknowledged + 1;
		while (acknowledged < wanted) {
			propose(raft_fixture_leader_index(&fixture));
			raft_fixture_step_until_elapsed(&fixture, 50);
		}
	}
}

static void
lagging_server_receives_snapshot(void)
{
	unsigned int away;

	breaches = 0;
	make_cluster(20);
	CU_ASSERT_TRUE_FATAL(raft_fixture_step_until_has_leader(&fixture,
	    10000));
	propose_and_wait(5);
	away = (raft_fixture_leader_index(&fixture) + 1) % SERVERS;
	raft_fixture_kill(&fixture, away);
	propose_and_wait(200);
	CU_ASSERT_EQUAL(ledgers[away].restores, 0);
	settle();
	CU_ASSERT_EQUAL(breaches, 0);
	CU_ASSERT_EQUAL(ledgers[away].restores, 1);
	/* The snapshot also carries the time of the last entry. */
	CU_ASSERT_EQUAL(replicas[away].time_ms,
	    replicas[(away + 1) % SERVERS].time_ms);
	raft_fixture_close(&fixture);
}

static const struct suite_test tests[] = {
	{ "three servers agree despite random failures",
	    three_servers_agree_despite_random_failures },
	{ "a lagging server receives the snapshot",
	    lagging_server_receives_snapshot },
};

SUITE_MAIN("cluster seeds", tests)
