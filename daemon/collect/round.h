/* The context that each part of the host collector receives for a sample. */
#ifndef DROVER_COLLECT_ROUND_H
#define DROVER_COLLECT_ROUND_H

#include <math.h>
#include <stdbool.h>

#include "collect/sample.h"
#include "collect/source.h"

struct collect_round {
	struct source_buffer	*buffer;
	struct sample		*sample;
	/* Time since the last sample, or NaN. */
	double			 seconds;
	/* Output: a device was added or removed. */
	bool			 changed;
};

/* Append a device with all values NaN.  Returns NULL if out of memory. */
struct sample_device *round_device(struct collect_round *round,
	    enum drover_device_kind kind, const char *name,
	    const char *label);

/*
 * Read a device's file.  Returns true if it has just become unreadable, which
 * means that the device is gone and a rescan is needed.
 */
static inline bool
round_read(struct collect_round *round, struct collect_source *source,
    struct collect_text *text)
{
	bool was_open = source->fd >= 0;

	*text = source_read(source, round->buffer);
	if (!was_open || source->fd >= 0)
		return false;
	round->changed = true;
	return true;
}

/* Add value to a sum, ignoring NaN.  The sum is NaN until a value is added. */
static inline void
round_add(double *sum, double value)
{
	if (!isnan(value))
		*sum = isnan(*sum) ? value : *sum + value;
}

#endif
