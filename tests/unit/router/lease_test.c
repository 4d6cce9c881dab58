/* Simulate routers that share the limits of one key, in virtual time. */
#include <string.h>

#include "lib/hash.h"
#include "lib/util.h"
#include "router/auth/quota.h"
#include "tests/unit/suite.h"

#define ROUTERS		3
#define CLIENTS		64
#define STEP_MS		5	/* also the delay of each message */
#define SWEEP_MS	250
#define TOKENS		100	/* per request */

static struct sim_router {
	struct grants		 grants;
	struct grant		*grant;
	struct lease_report	 report;
	struct lease_reply	 reply;
	bool			 served, cut_off;
} routers[ROUTERS];

static struct sim_client {
	struct sim_router	*router;	/* NULL between requests */
	struct grant_use	 use;
	int64_t			 ends_ms;
} clients[CLIENTS];

static struct sim_counts {
	int	admitted, refused, waited, most_running;
} counts;

static struct sim_router *owner;
static int64_t now_ms;
static uint64_t seed;
static int running;

static void
start_cluster(double requests, double tokens, double slots)
{
	const struct drover_key_row row = { .name = "shop",
		.requests_limit = requests, .tokens_limit = tokens,
		.concurrency = slots, .share = 100.0 / ROUTERS };

	memset(clients, 0, sizeof(clients));
	now_ms = 100000;
	seed = 1;
	running = 0;
	owner = &routers[0];
	for (struct sim_router *at = routers; at < routers + ROUTERS; at++) {
		quota_free(&at->grants);
		*at = (struct sim_router){ .grants.owners.count = ROUTERS };
		CU_ASSERT_FATAL(quota_load_keys(&at->grants, &row, 1,
		    now_ms) == 0);
		at->grant = at->grants.list[0];
	}
}

static void
step_router(struct sim_router *router)
{
	struct lease *lease = &router->grant->lease;

	if (!lease->reporting) {
		if (!lease_is_due(lease, now_ms) || (!lease->urgent &&
		    lease->waiting == 0 && now_ms % SWEEP_MS != 0))
			return;
		lease_report(lease, &router->report, now_ms);
		if (router != owner)
			return;
	}
	if (router->cut_off) {
		if (now_ms >= lease->reported_ms + LEASE_WAIT_MS)
			grant_renew(router->grant, NULL, now_ms);
		return;
	}
	if (!router->served) {
		router->served = lease_serve(&owner->grant->lease,
		    (uint64_t)(router - routers), &router->report,
		    &router->reply, now_ms);
		if (router != owner)
			return;
	}
	grant_renew(router->grant, &router->reply, now_ms);
	router->served = false;
}

static void
try_request(struct sim_client *client, unsigned int longest_ms)
{
	struct grant_refusal refusal;

	if (grant_admit(&client->router->grants, client->router->grant,
	    &client->use, now_ms, 1, &refusal)) {
		client->ends_ms = now_ms +
		    (int64_t)(random_draw(&seed) % longest_ms);
		counts.admitted++;
		running++;
		counts.most_running = MAX(counts.most_running, running);
	} else if (!client->use.waits) {
		counts.refused++;
		client->router = NULL;
	}
}

/* Offer a rate of requests to random routers, from a number of clients. */
static void
offer_load(int seconds, double per_minute, int count, unsigned int longest_ms)
{
	int64_t end_ms = now_ms + seconds * INT64_C(1000);
	struct sim_client *client;
	double due = 0;

	memset(&counts, 0, sizeof(counts));
	for (; now_ms < end_ms; now_ms += STEP_MS) {
		due += per_minute * STEP_MS / 60000;
		for (client = clients; client < clients + count; client++) {
			if (client->use.waits) {
				try_request(client, longest_ms);
			} else if (client->router != NULL &&
			    now_ms >= client->ends_ms) {
				grant_release(client->router->grant,
				    &client->use, TOKENS, now_ms);
				client->router = NULL;
				running--;
			}
			if (client->router != NULL || due < 1)
				continue;
			due--;
			*client = (struct sim_client){ .router =
			    &routers[random_draw(&seed) % ROUTERS] };
			try_request(client, longest_ms);
			counts.waited += client->use.waits;
		}
		for (int i = 0; i < ROUTERS; i++)
			step_router(&routers[i]);
	}
}

static void
rates_hold_across_routers(void)
{
	static const int limits[] = { 1, 5, 40, 600, 6000 };

	for (size_t i = 0; i < ARRAY_SIZE(limits); i++) {
		start_cluster(limits[i], 0, 0);
		offer_load(180, 0.9 * limits[i], 16, 50);
		CU_ASSERT_EQUAL(counts.refused, 0);
		/* A flood gets the saved minute and the current one. */
		start_cluster(limits[i], 0, 0);
		offer_load(60, 30000, 32, 50);
		CU_ASSERT(counts.admitted <= 2 * limits[i]);
		CU_ASSERT(counts.admitted >= 1.98 * limits[i] - 1);
	}
}

static void
tokens_hold_across_routers(void)
{
	start_cluster(0, 40 * TOKENS, 0);
	offer_load(180, 36, 4, 500);
	CU_ASSERT_EQUAL(counts.refused, 0);
	offer_load(60, 30000, 4, 500);
	CU_ASSERT(counts.admitted >= 76 && counts.admitted <= 80 + 4);
}

static void
concurrency_is_exact(void)
{
	static const int limits[] = { 1, 2, 4, 8, 40 };

	for (size_t i = 0; i < ARRAY_SIZE(limits); i++) {
		start_cluster(0, 0, limits[i]);
		/* A light load leaves reserves, which must be recalled. */
		offer_load(5, 600, 1, 50);
		offer_load(30, 1e6, limits[i], 800);
		CU_ASSERT_EQUAL(counts.refused, 0);
		offer_load(30, 1e6, CLIENTS, 800);
		CU_ASSERT_EQUAL(counts.most_running, limits[i]);
	}
}

static void
ample_allowance_needs_no_round_trip(void)
{
	start_cluster(12000, 12000 * TOKENS, 100);
	offer_load(2, 6000, 16, 200);
	offer_load(60, 6000, 16, 200);
	CU_ASSERT(counts.admitted > 5900);
	CU_ASSERT_EQUAL(counts.waited, 0);
	offer_load(5, 0, 16, 200);
	for (int i = 0; i < ROUTERS; i++)
		CU_ASSERT_FALSE(lease_is_active(&routers[i].grant->lease));
}

static void
new_owner_grants_no_new_burst(void)
{
	start_cluster(60, 0, 0);
	offer_load(10, 6000, 8, 50);
	/* Its ledger is full, as after a restart. */
	owner = &routers[1];
	owner->grant->lease.levels[LEASE_REQUESTS] = 60;
	offer_load(20, 6000, 8, 50);
	CU_ASSERT(counts.admitted >= 19 && counts.admitted <= 22);
}

static void
isolated_router_uses_its_share(void)
{
	start_cluster(60, 0, 0);
	offer_load(10, 6000, 8, 50);
	routers[2].cut_off = true;
	offer_load(60, 6000, 8, 50);
	CU_ASSERT(counts.admitted >= 78 && counts.admitted <= 81);
	routers[2].cut_off = false;
	offer_load(60, 6000, 8, 50);
	CU_ASSERT(counts.admitted >= 57 && counts.admitted <= 62);
}

static void
revocation_ends_a_wait(void)
{
	start_cluster(60, 0, 0);
	clients[0].router = owner;
	try_request(&clients[0], 1);
	CU_ASSERT_TRUE(clients[0].use.waits);
	CU_ASSERT_EQUAL(quota_load_keys(&owner->grants, NULL, 0, now_ms), 0);
	try_request(&clients[0], 1);
	CU_ASSERT_PTR_NULL(clients[0].router);
}

static void
owners_need_a_majority(void)
{
	static struct drover_node_row nodes[3];
	struct key_owners owners;

	for (size_t i = 0; i < ARRAY_SIZE(nodes); i++)
		nodes[i] = (struct drover_node_row){ .version = "0.10.0",
			.router = "r", .state = DROVER_NODE_STATE_UP };
	key_owner_list(&owners, nodes, 3);
	CU_ASSERT_EQUAL(owners.count, 3);
	nodes[2].state = DROVER_NODE_STATE_DOWN;
	key_owner_list(&owners, nodes, 3);
	CU_ASSERT_EQUAL(owners.count, 2);
	nodes[1].state = DROVER_NODE_STATE_SUSPECT;
	key_owner_list(&owners, nodes, 3);
	CU_ASSERT_EQUAL(owners.count, 0);
}

static const struct suite_test tests[] = {
	{ "rates hold across routers", rates_hold_across_routers },
	{ "tokens hold across routers", tokens_hold_across_routers },
	{ "concurrency is exact", concurrency_is_exact },
	{ "ample allowance needs no round trip",
	    ample_allowance_needs_no_round_trip },
	{ "new owner grants no new burst", new_owner_grants_no_new_burst },
	{ "isolated router uses its share", isolated_router_uses_its_share },
	{ "revocation ends a wait", revocation_ends_a_wait },
	{ "owners need a majority", owners_need_a_majority },
};

SUITE_MAIN("router-lease", tests)
