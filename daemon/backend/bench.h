/*
 * The result of benchmarking one replica.  It is stored as the result text of a
 * model.bench step, in a form that both people and bench_parse() can read.
 */
#ifndef DROVER_BACKEND_BENCH_H
#define DROVER_BACKEND_BENCH_H

#include <stdbool.h>

#define BENCH_TEXT_BYTES	257
/* Appended to the model name if the replica is only measured for comparison. */
#define BENCH_PEER		" peer"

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

void	bench_format(const struct bench *bench, char text[BENCH_TEXT_BYTES]);
/* Parse the output of bench_format().  Returns false for any other text. */
bool	bench_parse(struct bench *bench, const char *text);

#endif
