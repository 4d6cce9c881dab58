#include "backend/bench.h"

#include <math.h>

#include "lib/str.h"
#include "lib/util.h"
#include "rules/line.h"

const char *const bench_output_words[] = { "degenerate", "plausible",
	"correct" };

static const struct {
	enum measurement_key	value, noise;
} keys[BENCH_METRICS] = {
	{ MEASUREMENT_FIRST_TOKEN, MEASUREMENT_FIRST_TOKEN_NOISE },
	{ MEASUREMENT_PROMPT, MEASUREMENT_PROMPT_NOISE },
	{ MEASUREMENT_GENERATION, MEASUREMENT_GENERATION_NOISE },
};

struct measurements
bench_to_measurements(const struct bench *bench)
{
	struct measurements set = { .version = "" };
	size_t i;

	for (i = 0; i < BENCH_METRICS; i++) {
		measurements_set(&set, keys[i].value,
		    llround(1e3 * bench->value[i]));
		measurements_set(&set, keys[i].noise,
		    llround(1e6 * bench->noise[i]));
	}
	measurements_set(&set, MEASUREMENT_OUTPUT, bench->output);
	if (bench->gpu_percent >= 0)
		measurements_set(&set, MEASUREMENT_GPU, bench->gpu_percent);
	str_set(set.version, sizeof(set.version), bench->version);
	line_make(set.version);
	return set;
}

bool
bench_decode(struct bench *bench, const char *measurements)
{
	struct measurements set = measurements_decode(measurements);
	size_t i;

	if (!set.has[MEASUREMENT_OUTPUT] ||
	    set.value[MEASUREMENT_OUTPUT] > BENCH_CORRECT)
		return false;
	for (i = 0; i < BENCH_METRICS; i++) {
		bench->value[i] = (double)set.value[keys[i].value] / 1e3;
		bench->noise[i] = (double)set.value[keys[i].noise] / 1e6;
	}
	bench->output = (enum bench_output)set.value[MEASUREMENT_OUTPUT];
	bench->gpu_percent = -1;
	if (set.has[MEASUREMENT_GPU])
		bench->gpu_percent = (int)MIN(set.value[MEASUREMENT_GPU], 100);
	str_set(bench->version, sizeof(bench->version), set.version);
	return true;
}
