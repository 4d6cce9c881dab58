/* Tests of the rollout check, and of its error rates under simulated noise. */
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "lib/hash.h"
#include "plan/trial.h"
#include "tests/unit/suite.h"
#include "text/stored/legacy_text.h"

#define RUNS		5000
#define WINDOWS		10
#define TOLERANCE	10

/* Standard deviations of the logarithm of the speed. */
struct machine {
	const char	*name;
	double		 window;	/* from one window to the next */
	double		 correlation;	/* of consecutive windows */
	double		 restart;	/* from one process to the next */
	double		 shared;	/* drift that the peer shares */
	double		 peer;		/* the peer's windows, under traffic */
	/* The least slowdown that must be caught, and false alarms allowed. */
	double		 caught;
	int		 false_alarms;
};

static uint64_t seed = 1;

static double
uniform(void)
{
	return (double)(random_draw(&seed) % 1000000 + 1) / 1000001;
}

/* Pass results through the text of older releases, the less precise path. */
static void
bench_format(const struct bench *bench, char text[BENCH_TEXT_BYTES])
{
	snprintf(text, BENCH_TEXT_BYTES, "first token %.2f ms +-%.2f%%, "
	    "prompt %.2f tok/s +-%.2f%%, generation %.2f tok/s +-%.2f%%, "
	    "output %s, GPU %d%%, version %s", bench->value[0],
	    100 * bench->noise[0], bench->value[1], 100 * bench->noise[1],
	    bench->value[2], 100 * bench->noise[2],
	    bench_output_words[bench->output], bench->gpu_percent,
	    bench->version);
}

static bool
bench_parse(struct bench *bench, const char *text)
{
	struct measurements set = legacy_parse_result("model.bench", text);
	char encoded[MEASUREMENTS_BYTES];

	return bench_decode(bench, measurements_encode(&set, encoded));
}

static double
normal(void)
{
	return sqrt(-2 * log(uniform())) * cos(2 * M_PI * uniform());
}

/* Simulate a measurement, and pass it through its stored form. */
static struct bench
measure(double level, double deviation, double correlation)
{
	struct bench bench = { .gpu_percent = 100 };
	double values[WINDOWS], off;
	char text[BENCH_TEXT_BYTES];
	size_t metric, i;

	for (metric = 0; metric < BENCH_METRICS; metric++) {
		off = deviation * normal();
		for (i = 0; i < WINDOWS; i++) {
			off = correlation * off + deviation * normal() *
			    sqrt(1 - correlation * correlation);
			values[i] = metric == BENCH_FIRST_TOKEN ?
			    -level - off : level + off;
		}
		bench.value[metric] = 100 * exp(trial_estimate(values, WINDOWS,
		    &bench.noise[metric]));
	}
	bench_format(&bench, text);
	CU_ASSERT(bench_parse(&bench, text));
	return bench;
}

static int
count_stops(const struct machine *machine, double slowdown)
{
	struct rollout_results results;
	int run, after, stops = 0;
	char text[257];
	double drift;

	for (run = 0; run < RUNS; run++) {
		for (after = 0; after < 2; after++) {
			drift = machine->shared * normal();
			results.own[after] = measure(drift + machine->restart *
			    normal() + after * log1p(-slowdown),
			    machine->window, machine->correlation);
			results.peer[after] = measure(drift, machine->peer,
			    machine->correlation);
		}
		stops += !rollout_judge(&results, TOLERANCE, text);
	}
	return stops;
}

static void
error_rates(void)
{
	static const struct machine machines[] = {
		{ "quiet", 0.01, 0, 0.01, 0, 0.05, 0.2, 0 },
		{ "busy peer", 0.02, 0.3, 0.02, 0, 0.2, 0.35, 2 },
		{ "noisy", 0.1, 0.5, 0.02, 0.1, 0.1, 0.5, 10 },
		{ "overloaded", 0.25, 0.5, 0.02, 0.4, 0.25, 0.8, 50 },
	};
	const struct machine *machine;
	int wrong, right;

	for (machine = machines; machine < machines + 4; machine++) {
		wrong = count_stops(machine, 0);
		right = count_stops(machine, machine->caught);
		printf("%s: of %d checks, %d stop an identical build and %d "
		    "one that is %.0f%% slower\n", machine->name, RUNS, wrong,
		    right, 100 * machine->caught);
		CU_ASSERT(wrong <= machine->false_alarms);
		CU_ASSERT(right >= RUNS * 95 / 100);
	}
}

static const struct bench good = { .value = { 100, 500, 40 },
	.output = BENCH_CORRECT, .gpu_percent = 100, .version = "0.9.6" };

static void
expect(struct bench after, double peer_speed, const char *start)
{
	struct rollout_results results = { .own = { good, after } };
	char text[257];

	if (peer_speed > 0) {
		results.peer[0] = results.peer[1] = good;
		results.peer[1].value[BENCH_GENERATION] = peer_speed;
	}
	CU_ASSERT_EQUAL(rollout_judge(&results, TOLERANCE, text),
	    strcmp(start, "passed") == 0);
	text[strlen(start)] = '\0';
	CU_ASSERT_STRING_EQUAL(text, start);
}

static void
each_regression_is_named(void)
{
	struct bench after = good;

	expect(after, 0, "passed");
	/* A peer that became faster does not condemn the backend. */
	expect(after, 80, "passed");
	after.value[BENCH_GENERATION] = 37;
	expect(after, 0, "passed");
	after.value[BENCH_GENERATION] = 20;
	expect(after, 0, "generation is 50% slower: 40.0 -> 20.0 tok/s (no");
	expect(after, 40, "generation is 50% slower");
	expect(after, 21, "passed");
	after.value[BENCH_GENERATION] = 0;
	expect(after, 40, "generation is 100% slower");
	after = good;
	after.value[BENCH_FIRST_TOKEN] = 200;
	expect(after, 40, "first token is 50% slower");
	after.gpu_percent = 99;
	expect(after, 40, "the share of the model in GPU memory fell");
	after.output = BENCH_PLAUSIBLE;
	expect(after, 40, "the output was correct and is now plausible");
}

static void
damaged_results_are_read_safely(void)
{
	char text[BENCH_TEXT_BYTES];
	struct bench bench;
	size_t i;
	int run;

	bench_format(&good, text);
	CU_ASSERT(bench_parse(&bench, text));
	CU_ASSERT_STRING_EQUAL(bench.version, "0.9.6");
	CU_ASSERT_EQUAL(bench.gpu_percent, 100);
	CU_ASSERT_FALSE(bench_parse(&bench, "cannot measure a: no response"));
	for (run = 0; run < RUNS; run++) {
		bench_format(&good, text);
		text[random_draw(&seed) % strlen(text)] =
		    "-e9n%, x"[random_draw(&seed) % 9];
		if (!bench_parse(&bench, text))
			continue;
		CU_ASSERT(bench.gpu_percent >= -1 && bench.gpu_percent <= 100);
		for (i = 0; i < BENCH_METRICS; i++)
			CU_ASSERT(bench.value[i] >= 0 &&
			    isfinite(bench.value[i]) && bench.noise[i] >= 0);
	}
}

static const struct suite_test tests[] = {
	{ "noise rarely stops a rollout, and a slowdown does", error_rates },
	{ "each regression is named", each_regression_is_named },
	{ "damaged results are read safely", damaged_results_are_read_safely },
};

SUITE_MAIN("plan-rollout", tests)
