#include <string.h>

#include "lib/hash.h"
#include "schedule/balance.h"
#include "tests/unit/suite.h"

static struct candidate candidates[8];
static enum balance_reason reason;

static void
begin(size_t count)
{
	size_t i;

	for (i = 0; i < count; i++)
		candidates[i] = (struct candidate){
			.id = hash_mix(i + 1), .limit = 4, .loaded = true
		};
}

static uint64_t
choose(size_t count, const struct balance *balance)
{
	size_t chosen = balance_choose(candidates, count, balance, &reason);

	CU_ASSERT_TRUE_FATAL(chosen < count);
	return candidates[chosen].id;
}

static void
auto_goes_where_the_model_is_loaded(void)
{
	struct balance balance = { .policy = SCHEDULE_AUTO };
	int i;

	for (i = 0; i < 20; i++) {
		begin(4);
		candidates[0].loaded = candidates[1].loaded = false;
		candidates[2].load = 3;
		candidates[3].loaded = false;
		balance.random = hash_mix((uint64_t)i);
		CU_ASSERT_EQUAL(choose(4, &balance), hash_mix(3));
		CU_ASSERT_EQUAL(reason, BALANCE_RANK);
	}
	begin(3);
	candidates[0].loaded = candidates[1].loaded =
	    candidates[2].loaded = false;
	candidates[1].fits = true;
	CU_ASSERT_EQUAL(choose(3, &balance), hash_mix(2));
	begin(3);
	candidates[2].same_zone = balance.zone = true;
	CU_ASSERT_EQUAL(choose(3, &balance), hash_mix(3));
}

static void
round_robin_uses_each_backend_in_turn(void)
{
	struct balance balance = { .policy = SCHEDULE_ROUND_ROBIN };
	int given[8] = { 0 }, i, k;

	for (i = 0; i < 50; i++) {
		begin(5);
		balance.turn = choose(5, &balance);
		for (k = 0; k < 5; k++)
			given[k] += balance.turn == hash_mix((uint64_t)k + 1);
	}
	for (k = 0; k < 5; k++)
		CU_ASSERT_EQUAL(given[k], 10);
}

static void
weights_follow_backend_capacity(void)
{
	struct balance balance = { .policy = SCHEDULE_WEIGHTED };
	int given = 0, i;

	for (i = 0; i < 4000; i++) {
		begin(2);
		candidates[0].limit = 12;
		balance.random = hash_mix((uint64_t)i);
		given += choose(2, &balance) == hash_mix(1);
	}
	CU_ASSERT_TRUE(given > 2850 && given < 3150);
}

static void
other_policies_prefer_idle_or_fast_backends(void)
{
	static const enum schedule_policy policies[] = {
		SCHEDULE_LEAST_LOADED, SCHEDULE_TWO_CHOICES, SCHEDULE_AUTO
	};
	struct balance balance = { 0 };
	size_t k;
	int i;

	for (k = 0; k < 3; k++)
		for (i = 0; i < 20; i++) {
			begin(2);
			candidates[0].load = 2;
			candidates[1].load = 1;
			balance.policy = policies[k];
			balance.random = hash_mix((uint64_t)i);
			CU_ASSERT_EQUAL(choose(2, &balance), hash_mix(2));
		}
	begin(3);
	candidates[0].tpot_ms = 50;
	candidates[1].tpot_ms = 20;
	candidates[2].tpot_ms = 90;
	balance.policy = SCHEDULE_LATENCY;
	CU_ASSERT_EQUAL(choose(3, &balance), hash_mix(2));
}

static void
prompt_maps_to_one_backend_for_all_callers(void)
{
	struct balance balance = { .policy = SCHEDULE_AUTO };
	struct candidate moved;
	uint64_t first, moved_away = 0;
	int i;

	for (i = 1; i <= 400; i++) {
		balance.affinity = hash_mix((uint64_t)i * 7);
		begin(5);
		first = choose(5, &balance);
		CU_ASSERT_EQUAL(reason, BALANCE_AFFINITY);
		begin(5);
		moved = candidates[0];
		candidates[0] = candidates[4];
		candidates[4] = moved;
		balance.random = hash_mix((uint64_t)i);
		CU_ASSERT_EQUAL(choose(5, &balance), first);
		/* Removing a backend moves only its own prompts. */
		begin(4);
		moved_away += choose(4, &balance) != first;
	}
	CU_ASSERT_TRUE(moved_away > 40 && moved_away < 120);
}

static void
chat_stays_on_backend_while_it_has_capacity(void)
{
	struct balance balance = { .policy = SCHEDULE_AUTO, .affinity = 5,
		.stays_at = hash_mix(2) };

	begin(3);
	candidates[1].load = 3;
	CU_ASSERT_EQUAL(choose(3, &balance), hash_mix(2));
	CU_ASSERT_EQUAL(reason, BALANCE_AFFINITY);
	/* Its backend is full, so it is not among the candidates. */
	balance.stays_at = hash_mix(7);
	begin(3);
	candidates[1].load = 3;
	CU_ASSERT_NOT_EQUAL(choose(3, &balance), hash_mix(2));
}

/* On fast backends, a large ratio of the costs may be a few milliseconds. */
static void
chat_does_not_move_for_negligible_gain(void)
{
	struct balance balance = { .policy = SCHEDULE_AUTO, .affinity = 5,
		.stays_at = hash_mix(1), .cached_at = hash_mix(1) };

	begin(2);
	candidates[0].token_ms = candidates[1].token_ms = 0.01f;
	candidates[0].wait_ms = 50;
	candidates[1].prompt_ms = 10;
	CU_ASSERT_EQUAL(choose(2, &balance), hash_mix(1));
	candidates[0].wait_ms = 500;
	CU_ASSERT_EQUAL(choose(2, &balance), hash_mix(2));
}

/* Count how many of 100 requests with affinity for backend 1 of 2 go there. */
static int
drawn(enum schedule_affinity draws, bool chat)
{
	struct balance balance = { .policy = SCHEDULE_AUTO,
		.stays_at = chat ? hash_mix(1) : 0 };
	int count = 0, i;

	begin(2);
	do
		balance.affinity++;
	while (choose(2, &balance) != hash_mix(1));
	for (i = 0; i < 100; i++) {
		begin(2);
		candidates[0].draws = (uint8_t)draws;
		balance.random = (uint64_t)i;
		count += choose(2, &balance) == hash_mix(1);
	}
	return count;
}

static void
requests_without_affinity_balanced_by_load(void)
{
	CU_ASSERT_EQUAL(drawn(SCHEDULE_DRAWS_PROMPTS, false), 100);
	CU_ASSERT_EQUAL(drawn(SCHEDULE_DRAWS_CHATS, false), 50);
	CU_ASSERT_EQUAL(drawn(SCHEDULE_DRAWS_CHATS, true), 100);
	CU_ASSERT_EQUAL(drawn(SCHEDULE_DRAWS_NONE, true), 50);
}

/* One of the two servers is four times slower than the other. */
static void
new_prompt_goes_to_fastest_backend(void)
{
	struct balance balance = { .policy = SCHEDULE_AUTO };
	int i;

	for (i = 1; i <= 50; i++) {
		balance.affinity = hash_mix((uint64_t)i);
		begin(2);
		candidates[0].tpot_ms = 80;
		candidates[1].tpot_ms = 20;
		candidates[1].load = 1;
		CU_ASSERT_EQUAL(choose(2, &balance), hash_mix(2));
		/* Affinity does not prefer a busy backend to an idle one. */
		begin(2);
		candidates[i % 2].load = 1;
		CU_ASSERT_EQUAL(choose(2, &balance),
		    hash_mix((uint64_t)(i + 1) % 2 + 1));
	}
}

static void
a_popular_prompt_does_not_pile_up(void)
{
	struct balance balance = { .policy = SCHEDULE_AUTO, .affinity = 5 };
	uint32_t load[4] = { 0 }, most = 0;
	uint64_t id;
	int i, k;

	for (i = 0; i < 40; i++) {
		begin(4);
		for (k = 0; k < 4; k++) {
			candidates[k].limit = 40;
			candidates[k].load = load[k];
		}
		id = choose(4, &balance);
		for (k = 0; k < 4; k++)
			load[k] += id == hash_mix((uint64_t)k + 1);
	}
	for (k = 0; k < 4; k++)
		most = load[k] > most ? load[k] : most;
	CU_ASSERT_TRUE(most <= 14);
}

static const struct suite_test tests[] = {
	{ "a chat does not move for a negligible gain",
	    chat_does_not_move_for_negligible_gain },
	{ "auto goes where the model is loaded",
	    auto_goes_where_the_model_is_loaded },
	{ "round robin uses each backend in turn",
	    round_robin_uses_each_backend_in_turn },
	{ "weights follow backend capacity", weights_follow_backend_capacity },
	{ "other policies prefer idle or fast backends",
	    other_policies_prefer_idle_or_fast_backends },
	{ "a prompt maps to one backend for all callers",
	    prompt_maps_to_one_backend_for_all_callers },
	{ "a chat stays on its backend while it has capacity",
	    chat_stays_on_backend_while_it_has_capacity },
	{ "requests without affinity are balanced by load",
	    requests_without_affinity_balanced_by_load },
	{ "a new prompt goes to the fastest backend",
	    new_prompt_goes_to_fastest_backend },
	{ "a popular prompt does not pile up",
	    a_popular_prompt_does_not_pile_up },
};

SUITE_MAIN("schedule balance", tests)
