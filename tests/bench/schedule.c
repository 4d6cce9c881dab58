/*
 * Measure the cost of a scheduling decision with 1000 backends of 20 models
 * each, against a plain scan for the least busy backend.  Also measure the
 * goodput of the adaptive limits, against the best fixed limit and against no
 * limit; see goodput.h.
 */
#include <malloc.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "lib/hash.h"
#include "schedule/schedule.h"
#include "tests/bench/goodput.h"

#define BACKENDS	1000
#define MODELS		20
#define TICKETS		26000	/* 24000 have a slot */
#define SEEDS		20	/* fewer would favour a lucky limit */

static struct schedule_backend backends[BACKENDS];
static struct schedule_model models[BACKENDS * MODELS];
static struct ticket tickets[TICKETS];
static char names[MODELS][16];
static uint64_t seed = 1;

static double
now_ns(void)
{
	struct timespec now;

	clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now);
	return (double)now.tv_sec * 1e9 + (double)now.tv_nsec;
}

static void
print(const char *name, double value, const char *unit, const char *peer,
    double ratio)
{
	printf("{\"name\":\"schedule %s\",\"value\":%.4g,\"unit\":\"%s\","
	    "\"peer\":\"%s\",\"ratio\":%.3g}\n", name, value, unit, peer,
	    ratio);
}

/* One backend in ten is local, and three models in ten are loaded. */
static struct schedule *
make(void)
{
	const struct schedule_options options = {
		.node = "node0", .zone = "", .queue_ms = 30000,
		.breaker_failures = 10, .breaker_reset_ms = 30000,
		.breaker_trials = 3
	};
	struct schedule *schedule;
	size_t i;

	for (i = 0; i < BACKENDS; i++) {
		snprintf(backends[i].node, SCHEDULE_NAME_BYTES, "node%zu",
		    i % 10);
		snprintf(backends[i].name, SCHEDULE_NAME_BYTES, "backend%zu",
		    i);
		backends[i].kind = SCHEDULE_OLLAMA;
		backends[i].in_service = true;
		backends[i].memory_free = NAN;
		backends[i].canary_ms = INT64_MIN;
	}
	for (i = 0; i < MODELS; i++)
		snprintf(names[i], sizeof(names[i]), "model%zu:8b", i);
	for (i = 0; i < BACKENDS * MODELS; i++) {
		memcpy(models[i].name, names[i % MODELS], sizeof(names[0]));
		models[i].backend = (uint32_t)(i / MODELS);
		models[i].loaded = random_draw(&seed) % 10 < 3;
		models[i].size = NAN;
	}
	if (schedule_make(&schedule, &options, 1) != 0)
		abort();
	return schedule;
}

static void
ask(struct schedule *schedule, struct ticket *ticket, int64_t now_ms)
{
	uint64_t drawn = random_draw(&seed);

	*ticket = (struct ticket){
		.model = names[drawn % MODELS], .kinds = SCHEDULE_ANY,
		.class = SCHEDULE_NORMAL, .prompt_tokens = 100,
		.affinity = drawn >> 32, .deadline_ms = INT64_MAX
	};
	ticket_ask(schedule, ticket, now_ms);
}

/* Return the time to end one request and start another, with count requests. */
static double
measure_requests(struct schedule *schedule, size_t count, size_t rounds)
{
	double start;
	size_t i;

	if (count == 0)
		return 0;
	for (i = 0; i < count; i++)
		ask(schedule, &tickets[i], 1000);
	start = now_ns();
	for (i = 0; i < rounds; i++) {
		struct ticket *ticket = &tickets[random_draw(&seed) %
		    count];

		ticket_end(schedule, ticket, TICKET_DONE, false, 100, 1000);
		while (schedule_next(schedule, 1000) != NULL)
			;
		ask(schedule, ticket, 1000);
	}
	start = (now_ns() - start) / (double)rounds;
	for (i = 0; i < count; i++)
		ticket_end(schedule, &tickets[i], TICKET_LEFT, false, 0,
		    1000);
	return start;
}

/* The baseline: scan one counter per backend. */
static double
measure_bare(size_t rounds)
{
	static volatile uint32_t busy[BACKENDS];
	size_t round, i, best;
	double start = now_ns();

	for (round = 0; round < rounds; round++) {
		best = 0;
		for (i = 1; i < BACKENDS; i++)
			if (busy[i] < busy[best])
				best = i;
		busy[best]++;
		busy[random_draw(&seed) % BACKENDS] = 0;
	}
	return (now_ns() - start) / (double)rounds;
}

static void
costs(size_t rounds)
{
	static const char peer[] = "least busy of 1000 counters";
	size_t before = mallinfo2().uordblks, i;
	struct schedule *schedule = make();
	double bare_ns = measure_bare(rounds), ns;

	if (schedule_table(schedule, backends, BACKENDS, models,
	    BACKENDS * MODELS, 0) != 0)
		abort();
	ns = now_ns();
	for (i = 0; i < 10; i++)
		if (schedule_table(schedule, backends, BACKENDS, models,
		    BACKENDS * MODELS, (int64_t)i) != 0)
			abort();
	print("table of 20000 places", (now_ns() - ns) / 10e6, "ms", "", 0);
	print("memory for 20000 places", (double)(mallinfo2().uordblks -
	    before) / 1048576, "MiB", "", 0);
	ns = measure_requests(schedule, TICKETS / 8, rounds);
	print("request", ns, "ns", peer, ns / bare_ns);
	ns = measure_requests(schedule, TICKETS, rounds);
	print("request while 2000 wait", ns, "ns", peer, ns / bare_ns);
	schedule_free(schedule);
}

/*
 * Return the time to end one request and queue another while count wait.  A
 * mixed queue has many callers and deadlines, and half of its requests wait
 * for one backend, on which no request ends.
 */
static double
measure_queue(size_t count, bool mixed, size_t rounds)
{
	struct schedule *schedule = make();
	struct ticket *ticket, *running = &tickets[1], *next;
	double start = 0;
	size_t i;

	backends[0].slots = backends[1].slots = 128;
	models[0].loaded = true;
	models[1] = models[0];
	models[1].backend = 1;
	if (schedule_table(schedule, backends, 2, models, 2, 0) != 0)
		abort();
	count += 256;
	for (i = 0; i < count + rounds; i++) {
		if (i == count)
			start = now_ns();
		ticket = i < count ? &tickets[i] : running;
		if (i >= count) {
			ticket_end(schedule, ticket, TICKET_DONE, false, 9, 1);
			while ((next = schedule_next(schedule, 1)) != NULL)
				running = next;
		}
		*ticket = (struct ticket){
			.model = names[0], .kinds = SCHEDULE_OLLAMA,
			.class = SCHEDULE_NORMAL, .deadline_ms = INT64_MAX
		};
		if (mixed) {
			ticket->caller = random_draw(&seed) % 1000;
			ticket->deadline_ms = 1000 + (int64_t)ticket->caller;
			if (i < count && (i < 256 || i % 2 == 0))
				ticket->pin_backend = backends[i % 2].name;
		}
		ticket_ask(schedule, ticket, 1);
	}
	start = (now_ns() - start) / (double)rounds;
	for (i = 0; i < count; i++)
		ticket_end(schedule, &tickets[i], TICKET_LEFT, false, 0, 1);
	schedule_free(schedule);
	return start;
}

static void
queue_costs(bool mixed, size_t rounds)
{
	double ns = measure_queue(10000, mixed, rounds);

	print(mixed ? "request in a mixed queue of 10000" :
	    "request in a queue of 10000", ns, "ns", "a queue of 100",
	    ns / measure_queue(100, mixed, rounds));
}

#define GPU	.alone_ms = 23.4, .each_ms = 2.4

/* The limit per token is the target of 60 ms plus a quarter. */
static const struct goodput_scene scenes[] = {
	{ "short waits", 1, GPU, .useful = 12, .tokens = 130, .spread = 0.8,
	    .prompt = 300, .calm = 0.9, .overload = 1.7,
	    .duration_ms = 600000, .queue_ms = 2000, .good_ttft_ms = 2000,
	    .good_tpot_ms = 75 },
	{ "three backends, two models", 3, true, GPU, .useful = 12,
	    .tokens = 130, .spread = 0.8, .prompt = 300, .calm = 0.9,
	    .overload = 1.7, .duration_ms = 600000, .queue_ms = 2000,
	    .good_ttft_ms = 2000, .good_tpot_ms = 75 },
	{ "callers who wait 30 s", 3, true, GPU, .useful = 12,
	    .tokens = 130, .spread = 0.8, .prompt = 300, .calm = 0.9,
	    .overload = 1.7, .duration_ms = 600000, .queue_ms = 30000,
	    .good_ttft_ms = 2000, .good_tpot_ms = 75 },
	{ "24 streams of 40 s", 1, .alone_ms = 20, .each_ms = 0.3,
	    .useful = 64, .tokens = 1500, .spread = 0.01, .prompt = 100,
	    .burst = 24, .duration_ms = 120000, .queue_ms = 30000,
	    .good_ttft_ms = 30000, .good_tpot_ms = 75 },
	{ "300 streams, 24 backends", 24, .alone_ms = 20, .each_ms = 0.3,
	    .useful = 64, .tokens = 1500, .spread = 0.01, .prompt = 100,
	    .burst = 300, .duration_ms = 120000, .queue_ms = 30000,
	    .good_ttft_ms = 30000, .good_tpot_ms = 75 },
	{ "llama-server of 16 slots, long", 1, .alone_ms = 20, .each_ms = 1,
	    .slots = 16, .told = true, .tokens = 600, .spread = 0.6,
	    .prompt = 300, .calm = 0.4, .overload = 1.2,
	    .duration_ms = 600000, .queue_ms = 10000, .good_ttft_ms = 10000,
	    .good_tpot_ms = 75 },
	{ "Ollama of 4, short", 1, .alone_ms = 20, .each_ms = 2, .slots = 4,
	    .tokens = 40, .spread = 0.6, .prompt = 300, .calm = 2,
	    .overload = 5, .duration_ms = 600000, .queue_ms = 2000,
	    .good_ttft_ms = 2000, .good_tpot_ms = 75 },
	{ "Ollama of 4, long", 1, .alone_ms = 20, .each_ms = 2, .slots = 4,
	    .tokens = 600, .spread = 0.6, .prompt = 300, .calm = 0.15,
	    .overload = 0.4, .duration_ms = 1200000, .queue_ms = 10000,
	    .good_ttft_ms = 10000, .good_tpot_ms = 75 },
	{ "Ollama of 1", 1, .alone_ms = 20, .slots = 1, .tokens = 130,
	    .spread = 0.6, .prompt = 300, .calm = 0.2, .overload = 0.6,
	    .duration_ms = 1200000, .queue_ms = 10000, .good_ttft_ms = 10000,
	    .good_tpot_ms = 75 },
	/* On a CPU, 1.5 times the unloaded time per token is the target. */
	{ "a CPU", 1, .alone_ms = 60, .each_ms = 45, .tokens = 100,
	    .spread = 0.6, .prompt = 100, .calm = 0.1, .overload = 0.25,
	    .duration_ms = 2400000, .queue_ms = 10000, .good_ttft_ms = 10000,
	    .good_tpot_ms = 113 },
	{ "long answers", 1, GPU, .useful = 12, .tokens = 600, .spread = 0.6,
	    .prompt = 300, .calm = 0.2, .overload = 0.5,
	    .duration_ms = 1200000, .queue_ms = 10000, .good_ttft_ms = 10000,
	    .good_tpot_ms = 75 },
	{ "short, long, short", 1, GPU, .useful = 32, .tokens = 60,
	    .spread = 0.6, .prompt = 200, .calm = 3, .overload = 5,
	    .duration_ms = 600000, .queue_ms = 2000, .good_ttft_ms = 5000,
	    .good_tpot_ms = 75, .change = GOODPUT_LONGER },
	{ "three times slower for a while", 1, .alone_ms = 15,
	    .each_ms = 1.5, .useful = 32, .tokens = 130, .spread = 0.6,
	    .prompt = 200, .calm = 2, .overload = 4, .duration_ms = 600000,
	    .queue_ms = 5000, .good_ttft_ms = 5000, .good_tpot_ms = 75,
	    .change = GOODPUT_SLOWER },
	{ "whole answers", 1, GPU, .useful = 12, .tokens = 130,
	    .spread = 0.8, .prompt = 300, .whole = true, .calm = 0.9,
	    .overload = 1.7, .duration_ms = 600000, .queue_ms = 2000,
	    .good_ttft_ms = 2000, .good_tpot_ms = 75 },
	{ "two models, whole answers", 2, true, .alone_ms = 15,
	    .each_ms = 1, .useful = 20, .tokens = 80, .spread = 0.6,
	    .prompt = 500, .whole = true, .calm = 3, .overload = 12,
	    .duration_ms = 600000, .queue_ms = 4000, .good_ttft_ms = 4000,
	    .good_tpot_ms = 60 },
	/* With more than 9 streams, a token exceeds the target. */
	{ "two models, no knee", 1, true, .alone_ms = 30, .each_ms = 3.75,
	    .tokens = 300, .spread = 0.8, .prompt = 1000, .calm = 0.25,
	    .overload = 0.9, .duration_ms = 1200000, .queue_ms = 5000,
	    .good_ttft_ms = 5000, .good_tpot_ms = 66 },
};

static double
mean_of_seeds(const struct goodput_scene *scene, enum goodput_way way,
    unsigned int limit, unsigned int seeds)
{
	double sum = 0;
	unsigned int i;

	for (i = 1; i <= seeds; i++)
		sum += goodput_run(scene, way, limit, i).per_s / seeds;
	return sum;
}

/* Return the goodput of the best fixed limit, chosen in hindsight. */
static double
with_right_limit(const struct goodput_scene *scene, unsigned int seeds)
{
	static const unsigned int limits[] = { 1, 2, 4, 6, 8, 12, 16, 24, 32,
		64 };
	double best = 0, one;
	size_t i;

	for (i = 0; i < sizeof(limits) / sizeof(limits[0]); i++) {
		one = mean_of_seeds(scene, GOODPUT_FIXED, limits[i], seeds);
		if (one > best)
			best = one;
	}
	return best;
}

static void
goodput(const struct goodput_scene *scene, unsigned int seeds)
{
	double own = mean_of_seeds(scene, GOODPUT_AUTO, 0, seeds);
	char name[96];

	snprintf(name, sizeof(name), "good answers, %s", scene->name);
	print(name, own, "requests/s", "the right limit, given",
	    own / with_right_limit(scene, seeds));
	print(name, own, "requests/s", "round robin, no limits", own /
	    mean_of_seeds(scene, GOODPUT_ROUND_ROBIN, 0, seeds));
	print(name, own, "requests/s", "least connections, no limits", own /
	    mean_of_seeds(scene, GOODPUT_LEAST_CONNECTIONS, 0, seeds));
}

int
main(int argc, char **argv)
{
	bool smoke = argc > 1 && strcmp(argv[1], "--smoke") == 0;
	size_t i;

	costs(smoke ? 1000 : 200000);
	queue_costs(false, smoke ? 100 : 4000);
	queue_costs(true, smoke ? 100 : 4000);
	for (i = 0; i < (smoke ? 1 : sizeof(scenes) / sizeof(scenes[0])); i++)
		goodput(&scenes[i], smoke ? 1 : SEEDS);
	return 0;
}
