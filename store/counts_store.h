/*
 * Records the request counts of each model, and of all models, in RRD files.
 * A file is written only after requests.  The counters of all models are
 * written last in each batch, so their time shows how far all files reach.
 *
 * This is a part of a set of series, and uses the set's options.
 */
#ifndef DROVER_STORE_COUNTS_STORE_H
#define DROVER_STORE_COUNTS_STORE_H

#include <stdint.h>

#include "store/flight_image.h"

/* The limit on the models that have files, including the total. */
#define COUNTS_MODELS_MAX	256

struct series_set;

/* Add the increases in an image, unless it is replayed and was written. */
void	counts_store_add(struct series_set *set,
	    const struct flight_image *image);
/* Note that the files were replaced because a leap of the clock was undone. */
void	counts_store_rewound(struct series_set *set);
/* Return the UNIX time in ms up to which this node has recorded, or 0. */
int64_t	counts_store_reached(const struct series_set *set);
/* Write everything that was added.  Returns 0, or the last error. */
int	counts_store_flush(struct series_set *set);
/* Write everything that was added, and free the store. */
void	counts_store_close(struct series_set *set);
/*
 * Return the UNIX time in ns from which the flight log must be replayed, given
 * the time that the other series need.
 */
int64_t	counts_store_since(const struct series_set *set, int64_t since_ns);

#endif
