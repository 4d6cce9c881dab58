/*
 * An unpacked copy of all tables of a segment at one moment, with their
 * schema.  Rows are stored slot by slot, in segment format.  Images are the
 * input and the output of the flight log.
 *
 * An image may be used by one thread at a time.  Errors are -ENOMEM, -EBADMSG
 * if the schema is invalid, and -EAGAIN if the segment changed while it was
 * being copied.
 */
#ifndef DROVER_STORE_FLIGHT_IMAGE_H
#define DROVER_STORE_FLIGHT_IMAGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <drover/segment.h>

#include "shm/layout.h"

/* Number of recent events that an image keeps. */
#define FLIGHT_EVENTS		256

struct flight_column {
	char		name[32];
	/* The value only increases, unless it is reset. */
	bool		counter;
	uint32_t	offset;
	uint32_t	width;
	uint32_t	type;		/* enum drover_column_type */
};

struct flight_table {
	char			 name[32];
	struct flight_column	*columns;
	unsigned char		*rows;
	uint32_t		 column_count;
	uint32_t		 row_bytes;
	uint32_t		 rows_max;
	uint32_t		 used;		/* slots in use */
	/* Number of slots allocated.  Unused slots are zeroed. */
	uint32_t		 capacity;
	/* How often flight_decode() has changed the rows. */
	uint32_t		 edits;
	/*
	 * Of the slots still in use, the last edit has changed only this range.
	 * flight_image_clear() does not update it.
	 */
	uint32_t		 edited_first, edited_end;
	/*
	 * flight_encode() does not compare this many of the first and the last
	 * slots of its "before" image.  Both are 0 unless its caller sets them.
	 */
	uint32_t		 same_first, same_last;
};

/* Identifies the source of an image and the time at which it was taken. */
struct flight_moment {
	uint64_t	instance;	/* instance ID of the segment */
	uint64_t	version;
	int64_t		wall_ns;	/* UNIX time */
	int64_t		writer_pid;
	int64_t		writer_started_ns;
};

struct flight_image {
	void			*schema;
	size_t			 schema_bytes;
	uint64_t		 schema_hash;
	struct flight_table	 tables[SEGMENT_TABLES_MAX];
	uint32_t		 table_count;
	struct flight_moment	 moment;
	struct drover_event	*events; /* ring of FLIGHT_EVENTS entries */
	uint64_t		 event_count;	/* total number ever added */
	/* The schema and columns belong to another image. */
	bool			 borrows;
};

/* Initialize an empty image with its own copy of the schema. */
int	flight_image_init(struct flight_image *image, const void *schema,
	    size_t schema_bytes);
/*
 * Initialize an empty image that shares the schema of "like", which must
 * outlive it.  The new image does not store events.
 */
void	flight_image_init_like(struct flight_image *image,
	    const struct flight_image *like);
/* Like flight_image_init_like(), but the new image stores events. */
int	flight_image_init_twin(struct flight_image *image,
	    const struct flight_image *like);
void	flight_image_free(struct flight_image *image);
/* Remove all rows and events, keeping the schema. */
void	flight_image_clear(struct flight_image *image);

/* Allocate at least the given number of slots.  New slots are empty. */
int	flight_table_reserve(struct flight_table *table, uint32_t slots);
/* Set the number of slots in use.  Added and removed slots become empty. */
int	flight_table_resize(struct flight_table *table, uint32_t used);
static inline unsigned char *
flight_row(const struct flight_table *table, uint32_t slot)
{
	return table->rows + (size_t)slot * table->row_bytes;
}
static inline uint32_t
flight_generation(const unsigned char *row)
{
	return ((const struct drover_row_header *)(const void *)row)->
	    generation;
}
/* Return the index of the named table, or -ENOENT. */
int	flight_table_find(const struct flight_image *image, const char *name);
/*
 * Return the named table, or NULL if it is missing or its rows are shorter than
 * row_bytes.  Columns never move, so the rows of any version can be read up to
 * that length.
 */
const struct flight_table *flight_table_get(const struct flight_image *image,
	    const char *name, size_t row_bytes);
/*
 * Return the first row at or after *slot and advance past it, or NULL at the
 * end.  The table may be NULL.
 */
const void *flight_table_next(const struct flight_table *table, uint32_t *slot);

/* Return the length of a row up to and including a column. */
#define FLIGHT_ROW_THROUGH(type, column)				\
	(offsetof(type, column) + sizeof(((type *)NULL)->column))
/* Run the following statement with "row" pointing to each row in turn. */
#define FLIGHT_EACH(row, table)						\
	for (uint32_t row##_slot = 0;					\
	    ((row) = flight_table_next(table, &row##_slot)) != NULL;)

/* Copy the current rows of a segment, which must have the image's schema. */
int	flight_image_capture(struct flight_image *image,
	    const struct drover_segment *segment, int64_t wall_ns);
void	flight_image_event(struct flight_image *image,
	    const struct drover_event *event);
/*
 * Serialize the image as a segment.  The output is deterministic.  The caller
 * must free() *bytes.
 */
int	flight_image_bytes(const struct flight_image *image, void **bytes,
	    size_t *length);

#endif
