/*
 * Helpers for the detector tests: seeded random numbers, rows of unknown
 * values, and a sink that collects findings.
 */
#ifndef DROVER_TESTS_VIRTUAL_H
#define DROVER_TESTS_VIRTUAL_H

#include <stddef.h>
#include <stdint.h>

#include "detect/detect.h"
#include "detect/metric.h"

struct random {
	uint64_t	state;
};

uint64_t random_next(struct random *random);
/* Return a uniformly distributed number in [0, 1). */
double	random_share(struct random *random);
/* Return a normally distributed number with mean 0 and deviation 1. */
double	random_normal(struct random *random);

#define FOUND_MAX	256

/* Collected findings.  Those beyond FOUND_MAX are only counted. */
struct found {
	struct finding	list[FOUND_MAX];
	size_t		count;
};

void	found_take(void *user, const struct finding *finding);
/* Return the number of findings with this edge and class. */
size_t	found_count(const struct found *found, enum finding_edge edge,
	    enum fault_class number);
/* Return the last finding with this edge and class, or NULL. */
const struct finding *found_last(const struct found *found,
	    enum finding_edge edge, enum fault_class number);

/* VALUES_MAX fits the largest table.  values_unknown() sets all to NaN. */
#define VALUES_MAX	128
void	values_unknown(double values[VALUES_MAX]);

/* Create the detectors for an object named "alpha".  Aborts on failure. */
struct detect *make_detect(enum drover_metric_scope scope,
	    enum drover_device_kind kind);

#endif
