/*
 * Delta encoding between two images.  A changed value takes about two bytes.
 * The encoding is lossless, including for NaN and -0.
 *
 * Numbers that are exact with a few decimal places are stored as the
 * difference between two scaled integers.  Other numbers are XORed with their
 * previous value, as in Pelkonen et al., "Gorilla: A Fast, Scalable, In-Memory
 * Time Series Database", VLDB 2015, section 4.1.  The codec keeps no state
 * between calls: decoding needs only the previous rows and the encoded bytes.
 */
#ifndef DROVER_STORE_FLIGHT_CODEC_H
#define DROVER_STORE_FLIGHT_CODEC_H

#include <stdbool.h>
#include <stddef.h>

#include "store/bits.h"
#include "store/flight_image.h"

/*
 * Append the differences between two images of the same schema to bits,
 * followed by the events, and pad to a byte boundary.  If before is NULL, all
 * rows are encoded.  *changed is set if there was any change or event.
 * Returns 0 or -ENOMEM.
 */
int	flight_encode(const struct flight_image *before,
	    const struct flight_image *after,
	    const struct drover_event *events, size_t event_count,
	    struct bits_writer *bits, bool *changed);
/*
 * Apply encoded changes and events to an image.  Returns -EBADMSG if the input
 * is malformed, in which case the image's content is undefined.
 */
int	flight_decode(struct flight_image *image, const void *bytes,
	    size_t length);

#endif
