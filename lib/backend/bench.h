/* The result of benchmarking one replica, which a model.bench step stores. */
#ifndef DROVER_BACKEND_BENCH_H
#define DROVER_BACKEND_BENCH_H

#include <stdbool.h>

#include "text/stored/measurements.h"

#define BENCH_TEXT_BYTES	257

enum bench_metric {
	BENCH_FIRST_TOKEN,	/* milliseconds */
	BENCH_PROMPT,		/* tokens per second */
	BENCH_GENERATION,	/* tokens per second */
	BENCH_METRICS
};

/* The quality of the output, from worst to best. */
enum bench_output { BENCH_DEGENERATE, BENCH_PLAUSIBLE, BENCH_CORRECT };

struct bench {
	/* Geometric means, or 0 if a metric does not apply to the model. */
	double			value[BENCH_METRICS];
	/* Half the confidence interval of the logarithm of each value. */
	double			noise[BENCH_METRICS];
	enum bench_output	output;
	int			gpu_percent;	/* -1 if unknown */
	char			version[33];	/* "" if unknown */
};

extern const char *const bench_output_words[];

struct measurements bench_to_measurements(const struct bench *bench);
/* Decode a step's measurements.  Returns false if they are no benchmark. */
bool	bench_decode(struct bench *bench, const char *measurements);

#endif
