/* Check that three voters stay consistent while their links break and renew. */
#include <stdlib.h>
#include <string.h>

#include "cluster/links_internal.h"
#include "raft/transport.h"
#include "tests/unit/cluster/ends.h"
#include "tests/unit/cluster/group.h"
#include "tests/unit/loop_clock.h"
#include "tests/unit/suite.h"

#define VOTERS	3

static struct end ends[VOTERS];
static struct raft_uv_transport *transports[VOTERS];
static char cluster[SCRATCH_BYTES];

static void
begin(void)
{
	int i, other;

	group_make();
	ends_cluster(cluster);
	memset(ends, 0, sizeof(ends));
	for (i = 0; i < VOTERS; i++) {
		end_open(&ends[i], group_loop(), cluster, group[i].address);
		end_listen(&ends[i]);
		transports[i] = transport_new(ends[i].links, NULL);
		group[i].options.transport = transports[i];
	}
	for (i = 0; i < VOTERS; i++)
		for (other = 0; other < VOTERS; other++)
			if (other != i)
				end_want(&ends[i], &ends[other]);
	group_run(VOTERS);
}

static void
end(void)
{
	int i;

	for (i = 0; i < VOTERS; i++) {
		CU_ASSERT_STRING_EQUAL(group[i].fatal, "");
		group_stop(i);
		transport_free(transports[i]);
	}
	for (i = 0; i < VOTERS; i++)
		end_close(&ends[i]);
	scratch_remove(cluster);
	group_remove();
}

static void
three_voters_hold_same_state(void)
{
	begin();
	group_fill(200);
	CU_ASSERT_TRUE(group_await(group_is_equal));
	CU_ASSERT_TRUE(group[2].ledger.state.count >= 200);
	end();
}

/* Close, break or renew a link at random. */
static void
disturb(void)
{
	int one = rand() % VOTERS, other = (one + 1 + rand() % (VOTERS - 1)) %
	    VOTERS;
	char detail[LINKS_DETAIL_BYTES];
	struct link_peer *peer = peer_find(ends[one].links, ends[other].name);

	switch (rand() % 4) {
	case 0:
		links_drop(ends[one].links, ends[other].name, "chance");
		break;
	case 1:
		links_renew(ends[one].links, detail);
		break;
	default:
		if (peer->link != NULL)
			link_end(peer->link, false, "chance");
	}
}

static void
broken_links_lose_no_acknowledged_entry(void)
{
	int round;

	srand(2);
	begin();
	for (round = 0; round < 150; round++) {
		disturb();
		group_fill(2);
	}
	CU_ASSERT_TRUE(group_await(group_is_equal));
	CU_ASSERT_TRUE(group[0].ledger.state.count >= 300);
	CU_ASSERT_TRUE(ends[0].downs > 20);
	end();
}

static const struct suite_test tests[] = {
	{ "three voters hold the same state", three_voters_hold_same_state },
	{ "broken links lose no acknowledged entry",
	    broken_links_lose_no_acknowledged_entry },
};

SUITE_MAIN("voters", tests)
