/* Requests with keep_alive, on an Ollama whose models compete for memory. */
#include <stdio.h>
#include <stdlib.h>

#include "lib/hash.h"
#include "lib/str.h"
#include "lib/util.h"
#include "tests/unit/schedule/bed.h"
#include "tests/unit/schedule/ollama_sim.h"
#include "tests/unit/suite.h"

#define SEEDS	400

static struct sim_result ours, direct;

/* Each model gets a burst of requests, one second after the other. */
static struct sim
make_bursts(unsigned int count)
{
	struct sim sim = { .slots = 1, .prepare_ms = 50, .jitter_ms = 100,
		.evicts = true, .reports_times = true };

	for (unsigned int i = 0; i < count; i++)
		sim.groups[i] = (struct sim_group){ 12, "script", .model = i,
			.prompt_tokens = 20, .slot_ms = 1000, .requests = 1,
			.start_ms = 1000 * (int64_t)i,
			.runner.keep_alive = KEEP_ALIVE_RENEWS };
	return sim;
}

static void
compare(const struct sim *sim)
{
	ours = sim_run(sim, true);
	direct = sim_run(sim, false);
	CU_ASSERT_EQUAL(ours.refusals, 0);
	CU_ASSERT_EQUAL(ours.cancelled_evictions, 0);
}

static void
bursts_need_one_load_each(void)
{
	for (unsigned int i = 0; i < 8; i++) {
		struct sim sim = make_bursts(2 + i % 2);

		for (size_t j = 0; j < SIM_GROUPS; j++) {
			sim.groups[j].streams = i % 4 >= 2;
			sim.groups[j].is_pinned = i >= 4;
		}
		compare(&sim);
		CU_ASSERT_EQUAL(ours.loads, direct.loads);
		for (size_t j = 0; j < SIM_GROUPS; j++)
			CU_ASSERT(ours.groups[j].longest_ms <=
			    direct.groups[j].longest_ms + 2000);
	}
}

static void
other_context_is_not_blocked(void)
{
	struct sim sim = make_bursts(2);

	sim.slots = 2;
	sim.groups[1].model = 0;
	sim.groups[1].runner.context = 8192;
	compare(&sim);
	CU_ASSERT_EQUAL(ours.loads, direct.loads);
}

static void
busy_models_take_turns(void)
{
	struct sim sim = make_bursts(3);

	for (size_t i = 0; i < 3; i++)
		sim.groups[i].requests = 0;
	compare(&sim);
	CU_ASSERT(direct.cancelled_evictions > 0);
	/* A request that just misses its batch waits for four, of 14 s each. */
	for (size_t i = 0; i < 3; i++)
		CU_ASSERT(ours.groups[i].longest_ms < 56000);
}

static void
models_that_fit_run_together(void)
{
	struct sim sim = make_bursts(2);

	sim.fits_two = true;
	sim.slots = 4;
	sim.groups[0].requests = sim.groups[1].requests = 0;
	compare(&sim);
	for (size_t i = 0; i < 2; i++) {
		CU_ASSERT(ours.groups[i].responses >
		    0.95 * direct.groups[i].responses);
		CU_ASSERT(ours.groups[i].longest_ms <
		    direct.groups[i].longest_ms + 3000);
	}
}

static void
load_that_fits_leaves_turns_intact(void)
{
	struct sim sim = make_bursts(2);

	sim.fits_two = true;
	sim.groups[0].requests = sim.groups[1].requests = 0;
	sim.groups[1].clients = 1;
	sim.groups[1].pause_ms = 10000;
	sim.expiry_ms = 7000;
	sim.groups[2] = (struct sim_group){ 1, "page", .prompt_tokens = 20,
		.slot_ms = 1000, .start_ms = 20000, .pause_ms = 3000 };
	compare(&sim);
	CU_ASSERT(ours.loads > 10);
	CU_ASSERT(ours.groups[2].longest_ms < direct.groups[2].mean_ms / 2);
}

static void
burst_that_unloads_keeps_its_model(void)
{
	struct sim sim = make_bursts(1);

	sim.groups[0].slot_ms = 10000;
	sim.groups[0].runner.keep_alive = KEEP_ALIVE_UNLOADS;
	compare(&sim);
	CU_ASSERT_EQUAL(ours.loads, direct.loads);
}

static void
only_harmless_loads_are_kept(void)
{
	static struct bed bed;
	struct ticket tickets[3];

	bed_make(&bed, 1);
	bed.models[1] = bed.models[0];
	str_set(bed.models[1].name, MODEL_NAME_BYTES, "other:latest");
	bed.models[0].loaded = false;
	bed.model_count = 2;
	bed_take(&bed);
	for (size_t i = 0; i < ARRAY_SIZE(tickets); i++)
		tickets[i] = bed_ticket();
	tickets[2].model = "other:latest";
	CU_ASSERT_EQUAL(bed_ask(&bed, &tickets[0]), TICKET_RUNS);
	CU_ASSERT_EQUAL(bed_ask(&bed, &tickets[1]), TICKET_RUNS);
	CU_ASSERT_EQUAL(ticket_keep_load(&tickets[1]), 0);
	CU_ASSERT_EQUAL(bed_ask(&bed, &tickets[2]), TICKET_RUNS);
	CU_ASSERT_EQUAL(ticket_keep_load(&tickets[0]), 0);
	bed_end(&bed, &tickets[2], TICKET_DONE, false);
	CU_ASSERT(ticket_keep_load(&tickets[0]) > 0);
	bed_end(&bed, &tickets[0], TICKET_LEFT, false);
	bed_end(&bed, &tickets[1], TICKET_LEFT, false);
	bed_free(&bed);
}

static unsigned int
draw(uint64_t *seed, unsigned int limit)
{
	return (unsigned int)(random_draw(seed) % limit);
}

static struct sim
make_random(uint64_t seed)
{
	static const char *const programs[] = { "script", "page" };
	struct sim sim = make_bursts(0);

	sim.slots = 1 + draw(&seed, 3);
	sim.fits_two = draw(&seed, 3) == 0;
	sim.hides_slots = draw(&seed, 4) == 0;
	for (size_t i = 0; i < SIM_GROUPS; i++) {
		struct sim_group *group = &sim.groups[i];

		group->clients = 1 + draw(&seed, 6);
		group->requests = 1 + draw(&seed, 3);
		group->user_agent = programs[draw(&seed, 2)];
		group->model = draw(&seed, SIM_MODELS);
		group->prompt_tokens = 20;
		group->slot_ms = 20 << draw(&seed, 7);
		group->start_ms = draw(&seed, 5000);
		group->pause_ms = draw(&seed, 1000);
		group->streams = draw(&seed, 2) == 0;
		group->is_pinned = draw(&seed, 2) == 0;
		if (draw(&seed, 4) == 0)
			group->timeout_ms = 100 + draw(&seed, 3000);
		if (draw(&seed, 4) == 0)
			group->runner.context = 8192;
		if (draw(&seed, 2) == 0)
			group->runner.keep_alive = KEEP_ALIVE_RENEWS;
		else if (draw(&seed, 4) == 0)
			group->runner.keep_alive = KEEP_ALIVE_UNLOADS;
	}
	return sim;
}

static void
random_workloads_cancel_no_eviction(void)
{
	const char *wanted = getenv("DROVER_SEEDS");
	uint64_t seeds = wanted != NULL ? strtoull(wanted, NULL, 10) : SEEDS;
	unsigned int stalled = 0, our_loads = 0, direct_loads = 0;

	for (uint64_t seed = 1; seed <= seeds; seed++) {
		const struct sim sim = make_random(seed);

		compare(&sim);
		if (ours.cancelled_evictions > 0)
			printf("seed %ju stalls\n", (uintmax_t)seed);
		for (size_t i = 0; i < SIM_GROUPS; i++)
			CU_ASSERT(sim.groups[i].timeout_ms > 0 ||
			    ours.groups[i].responses ==
			    direct.groups[i].responses);
		stalled += direct.cancelled_evictions > 0;
		if (direct.cancelled_evictions == 0) {
			our_loads += ours.loads;
			direct_loads += direct.loads;
		}
	}
	printf("%u workloads stall directly; the others need %u loads, and %u "
	    "through the router\n", stalled, direct_loads, our_loads);
	CU_ASSERT(stalled > 0);
	CU_ASSERT(our_loads < 1.25 * direct_loads);
}

static const struct suite_test tests[] = {
	{ "bursts need one load each", bursts_need_one_load_each },
	{ "another context size is not blocked", other_context_is_not_blocked },
	{ "busy models take turns", busy_models_take_turns },
	{ "models that fit run together", models_that_fit_run_together },
	{ "a load that fits leaves the turns intact",
	    load_that_fits_leaves_turns_intact },
	{ "a burst with a keep_alive of zero keeps its model",
	    burst_that_unloads_keeps_its_model },
	{ "only harmless loads are kept", only_harmless_loads_are_kept },
	{ "random workloads cancel no eviction",
	    random_workloads_cancel_no_eviction },
};

SUITE_MAIN("schedule eviction", tests)
