/*
 * The format of the flight log and of the stream from the core to the
 * recorder.  Both consist of checksummed records.
 *
 *	file	head | schema | record ...
 *	record	struct flight_record | payload | zeros up to eight bytes
 *
 * Numbers are in host byte order, which the file header records.  A KEY record
 * holds a complete image, and a STEP record holds the changes since the
 * previous record.  See drover-flight(5).
 */
#ifndef DROVER_STORE_FLIGHT_RECORD_H
#define DROVER_STORE_FLIGHT_RECORD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "store/bits.h"
#include "store/flight_image.h"

#define FLIGHT_MAGIC		"DROVERFL"
#define FLIGHT_VERSION		1u
#define FLIGHT_BYTE_ORDER	0x01020304u
#define FLIGHT_RECORD_MAGIC	0x44524652u	/* "RFRD" */
#define FLIGHT_RECORD_MAX	(64u << 20)

struct flight_head {
	char		magic[8];
	uint32_t	byte_order;
	uint32_t	version;
	/* CRC-32 of the following fields and the schema. */
	uint32_t	check;
	uint32_t	schema_bytes;
	uint64_t	schema_hash;
	uint64_t	sequence;	/* also part of the file name */
	int64_t		first_ns;	/* UNIX time of the first record */
};

enum flight_kind {
	FLIGHT_SCHEMA = 1,	/* sent on the wire only; carries the schema */
	FLIGHT_KEY = 2,
	FLIGHT_STEP = 3,
	FLIGHT_INDEX = 4	/* last record of a completed file */
};

struct flight_record {
	uint32_t	magic;
	uint32_t	bytes;		/* total size, a multiple of 8 */
	uint32_t	check;		/* CRC-32 of the rest of the record */
	uint32_t	kind;
	uint32_t	payload_bytes;
	/* On a link, the records still to come for this moment; otherwise 0. */
	uint32_t	left;
	/* Consecutive record number, assigned by the sender. */
	uint64_t	step;
	struct flight_moment moment;
};

/* An entry in the payload of an INDEX record. */
struct flight_index_entry {
	int64_t		wall_ns;
	uint64_t	offset;		/* file offset of a KEY */
};

/*
 * Allocate a record and compute its checksum.  The caller must free() it.
 * Returns NULL if it is too large or memory is exhausted.
 */
struct flight_record *flight_record_make(enum flight_kind kind,
	    const struct flight_moment *moment, uint64_t step,
	    const void *payload, size_t payload_bytes);
void	flight_record_set_left(struct flight_record *record, uint32_t left);
/*
 * Validate the record at the start of a buffer of length bytes.  Returns 0,
 * -EAGAIN if it is incomplete, or -EBADMSG if it is corrupt.
 */
int	flight_record_check(const struct flight_record *record, size_t length);
static inline const void *
flight_payload(const struct flight_record *record)
{
	return record + 1;
}

/* Encode an image and its recent events as a newly allocated KEY record. */
struct flight_record *flight_record_key(const struct flight_image *image,
	    uint64_t step, struct bits_writer *bits);
/*
 * Apply a KEY or STEP.  For a STEP, the image must be that of the previous
 * record.  After -EBADMSG, the image's content is undefined.
 */
int	flight_record_apply(struct flight_image *image,
	    const struct flight_record *record);

/* flight_codec.c */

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
