/*
 * Check that each step takes effect exactly once or is known not to have, with
 * an unreliable network, a crashing effector and an operator who rolls plans
 * back.  Also check that each deliberate protocol bug is detected.
 *
 * DROVER_SEEDS sets the number of seeds to try.
 */
#include <stdio.h>
#include <stdlib.h>

#include "tests/unit/rules/plan_world.h"
#include "tests/unit/suite.h"

static uint64_t
seeds(uint64_t usual)
{
	const char *text = getenv("DROVER_SEEDS");

	return text == NULL ? usual : strtoull(text, NULL, 10);
}

static void
add(struct world_result *sum, const struct world_result *one)
{
	sum->effects += one->effects;
	sum->helped += one->helped;
	sum->rolled_back += one->rolled_back;
	sum->unknown += one->unknown;
}

static void
no_step_runs_twice_or_without_request(void)
{
	struct world_result sum = { 0 }, one;
	uint64_t seed, count = seeds(3000);

	for (seed = 1; seed <= count; seed++) {
		one = world_run(seed, MUTANT_NONE);
		if (world_breaches(&one) > 0)
			printf("seed %llu: twice %d, unbegun %d, after the "
			    "end %d, repeated %d, token %d, undo %d, stuck "
			    "%d\n", (unsigned long long)seed, one.twice,
			    one.unbegun, one.after_cancel, one.repeated,
			    one.token_fell, one.undo_missing, one.stuck);
		CU_ASSERT_EQUAL_FATAL(world_breaches(&one), 0);
		add(&sum, &one);
	}
	printf("%llu plans: %d effects, %d helped, %d rolled back, %d looks "
	    "at the unknown ", (unsigned long long)count, sum.effects,
	    sum.helped, sum.rolled_back, sum.unknown);
	/* Make sure that the runs covered every outcome. */
	CU_ASSERT_TRUE(sum.helped > 0);
	CU_ASSERT_TRUE(sum.rolled_back > 0);
	CU_ASSERT_TRUE(sum.unknown > 0);
}

static void
every_protocol_mutant_caught(void)
{
	struct world_result one;
	int mutant, caught;
	uint64_t seed;

	for (mutant = MUTANT_NONE + 1; mutant < MUTANTS; mutant++) {
		caught = 0;
		for (seed = 1; seed <= 3000 && caught == 0; seed++) {
			one = world_run(seed, (enum mutant)mutant);
			caught = world_breaches(&one);
		}
		if (caught == 0)
			printf("mutant %d lives\n", mutant);
		CU_ASSERT_TRUE(caught > 0);
	}
}

static const struct suite_test tests[] = {
	{ "no step runs twice or without a request",
	    no_step_runs_twice_or_without_request },
	{ "every protocol mutant is caught", every_protocol_mutant_caught },
};

SUITE_MAIN("rules-plan-protocol", tests)
