/* The reservations for request bodies, and their queues. */
#include <errno.h>
#include <math.h>
#include <string.h>

#include "lib/hash.h"
#include "lib/util.h"
#include "router/engine/body_budget.h"
#include "tests/unit/suite.h"

#define KIB		((size_t)1 << 10)
#define MIB		((size_t)1 << 20)
#define GIB		0x1p30
/* This gives 48 MiB to POOL_LARGE, and 16 MiB each to the smaller pools. */
#define BUDGET_BYTES	(128 * MIB)
#define CLAIMS		300

static uv_loop_t loop;
static struct body_budget budget;
static struct body_inbox inbox;
static struct body_claim claims[CLAIMS];
static bool woken;

static void
on_granted(uv_async_t *async)
{
	(void)async;
	woken = true;
}

static void
set_up(void)
{
	memset(&budget, 0, sizeof(budget));
	memset(claims, 0, sizeof(claims));
	woken = false;
	uv_loop_init(&loop);
	body_budget_init(&budget);
	body_budget_resize(&budget, BUDGET_BYTES);
	body_inbox_init(&inbox, &loop, on_granted, NULL);
}

static void
tear_down(void)
{
	size_t i;

	for (i = 0; i < CLAIMS; i++)
		body_claim_release(&budget, &claims[i]);
	CU_ASSERT_EQUAL(budget.held_bytes, 0);
	for (i = 0; i < BODY_POOLS; i++) {
		CU_ASSERT_EQUAL(budget.pools[i].held_bytes, 0);
		CU_ASSERT_EQUAL(budget.pools[i].unread_bytes, 0);
	}
	CU_ASSERT_PTR_NULL(body_inbox_next(&budget, &inbox));
	uv_close((uv_handle_t *)&inbox.wake, NULL);
	uv_run(&loop, UV_RUN_DEFAULT);
	uv_loop_close(&loop);
	uv_mutex_destroy(&budget.mutex);
}

static int
reserve_from(size_t claim, enum body_pool_id first, size_t bytes)
{
	const struct body_demand demand = { body_pool_find(first, bytes), bytes,
		MIB, &inbox };

	return body_claim_reserve(&budget, &claims[claim], &demand);
}

static int
reserve(size_t claim, size_t bytes)
{
	return reserve_from(claim, POOL_SMALL, bytes);
}

static void
budget_follows_the_tighter_limit(void)
{
	CU_ASSERT_EQUAL(body_budget_derive(8 * GIB, NAN), 1024 * MIB);
	CU_ASSERT_EQUAL(body_budget_derive(8 * GIB, GIB / 2), 128 * MIB);
	CU_ASSERT_EQUAL(body_budget_derive(2 * GIB, 64 * GIB), 256 * MIB);
	CU_ASSERT(body_budget_derive(2048 * GIB, NAN) <= 8 * GIB);
}

static void
claims_are_granted_in_order(void)
{
	set_up();
	CU_ASSERT_EQUAL(reserve(0, 30 * MIB), 0);
	CU_ASSERT_EQUAL(reserve(1, 30 * MIB), -EAGAIN);
	CU_ASSERT_EQUAL(reserve(2, 2 * MIB), -EAGAIN);
	CU_ASSERT_EQUAL(reserve(3, 30 * MIB), -EAGAIN);
	CU_ASSERT_PTR_NULL(body_inbox_next(&budget, &inbox));
	body_claim_release(&budget, &claims[0]);
	uv_run(&loop, UV_RUN_NOWAIT);
	CU_ASSERT_TRUE(woken);
	CU_ASSERT_PTR_EQUAL(body_inbox_next(&budget, &inbox), &claims[1]);
	CU_ASSERT_PTR_EQUAL(body_inbox_next(&budget, &inbox), &claims[2]);
	CU_ASSERT_PTR_NULL(body_inbox_next(&budget, &inbox));
	tear_down();
}

static void
a_claim_that_leaves_makes_way(void)
{
	set_up();
	CU_ASSERT_EQUAL(reserve(0, 30 * MIB), 0);
	CU_ASSERT_EQUAL(reserve(1, 30 * MIB), -EAGAIN);
	CU_ASSERT_EQUAL(reserve(2, 10 * MIB), -EAGAIN);
	CU_ASSERT_EQUAL(reserve(3, 10 * MIB), -EAGAIN);
	body_claim_release(&budget, &claims[1]);
	/* Claim 2 leaves after its grant, but before it has been collected. */
	body_claim_release(&budget, &claims[2]);
	CU_ASSERT_PTR_EQUAL(body_inbox_next(&budget, &inbox), &claims[3]);
	tear_down();
}

static void
a_full_pool_delays_no_other_pool(void)
{
	set_up();
	CU_ASSERT_EQUAL(reserve(0, 500 * MIB), 0);
	CU_ASSERT_EQUAL(reserve(1, 2 * MIB), -EAGAIN);
	CU_ASSERT_TRUE(body_claim_is_crowded(&budget, &claims[0]));
	CU_ASSERT_EQUAL(reserve(2, 100), 0);
	CU_ASSERT_FALSE(body_claim_is_crowded(&budget, &claims[2]));
	CU_ASSERT_EQUAL(reserve(3, 400 * KIB), 0);
	CU_ASSERT_EQUAL(reserve_from(4, POOL_PEER_SMALL, 2 * MIB), 0);
	tear_down();
}

static void
only_new_claims_are_refused(void)
{
	size_t i;

	set_up();
	CU_ASSERT_EQUAL(reserve(0, 48 * MIB), 0);
	CU_ASSERT_EQUAL(reserve(1, MIB), 0);
	for (i = 2; i < 2 + 96; i++)
		CU_ASSERT_EQUAL(reserve(i, 2 * MIB), -EAGAIN);
	CU_ASSERT_EQUAL(reserve(i, 2 * MIB), -ENOBUFS);
	CU_ASSERT_EQUAL(reserve(1, 32 * MIB), -EAGAIN);
	tear_down();
}

static void
a_larger_budget_admits_waiting_claims(void)
{
	set_up();
	CU_ASSERT_EQUAL(reserve(0, 40 * MIB), 0);
	CU_ASSERT_EQUAL(reserve(1, 40 * MIB), -EAGAIN);
	body_budget_resize(&budget, 2 * BUDGET_BYTES);
	CU_ASSERT_PTR_EQUAL(body_inbox_next(&budget, &inbox), &claims[1]);
	tear_down();
}

static void
the_end_of_a_burst_is_reported_once(void)
{
	set_up();
	CU_ASSERT_EQUAL(reserve(0, 40 * MIB), 0);
	CU_ASSERT_EQUAL(reserve(1, MIB), 0);
	CU_ASSERT_FALSE(body_budget_has_ebbed(&budget));
	body_claim_release(&budget, &claims[0]);
	CU_ASSERT_TRUE(body_budget_has_ebbed(&budget));
	CU_ASSERT_FALSE(body_budget_has_ebbed(&budget));
	tear_down();
}

/* The uploads advance in random order, each through all three pools. */
static void
chunked_bodies_all_finish_within_the_limits(void)
{
	static const size_t steps[] = { 64 * KIB, MIB, 32 * MIB };
	size_t step[CLAIMS] = { 0 }, left = 200, round, i;
	uint64_t random = 1;

	set_up();
	for (round = 0; round < 1000000 && left > 0; round++) {
		while (body_inbox_next(&budget, &inbox) != NULL)
			continue;
		i = random_draw(&random) % 200;
		if (claims[i].inbox != NULL || step[i] > ARRAY_SIZE(steps))
			continue;
		if (step[i] < ARRAY_SIZE(steps)) {
			CU_ASSERT(reserve(i, steps[step[i]]) != -ENOBUFS);
		} else {
			body_claim_release(&budget, &claims[i]);
			left--;
		}
		step[i]++;
		CU_ASSERT(budget.pools[POOL_MEDIUM].held_bytes <= 16 * MIB);
		CU_ASSERT(budget.pools[POOL_LARGE].held_bytes <= 48 * MIB);
	}
	CU_ASSERT_EQUAL(left, 0);
	tear_down();
}

static const struct suite_test tests[] = {
#define TEST(name)	{ #name, name }
	TEST(budget_follows_the_tighter_limit),
	TEST(claims_are_granted_in_order),
	TEST(a_claim_that_leaves_makes_way),
	TEST(a_full_pool_delays_no_other_pool),
	TEST(only_new_claims_are_refused),
	TEST(a_larger_budget_admits_waiting_claims),
	TEST(the_end_of_a_burst_is_reported_once),
	TEST(chunked_bodies_all_finish_within_the_limits),
};

SUITE_MAIN("router-body-budget", tests)
