/*
 * The reader interface to a drover segment; see drover_segment(3).
 *
 * A segment is a shared-memory file with one writer process and any number of
 * reader processes.  An image is a copy of a segment in ordinary memory.
 *
 * After attaching, no function allocates memory, blocks, or uses data from the
 * segment without validating it.  Readers never write to the segment.  A
 * handle may be used by one thread at a time, and several handles may read the
 * same file.
 *
 * Errors are negative errno values:
 *
 *	-EAGAIN		  the writer reused the blocks being read; wait
 *			  briefly and retry
 *	-EBADMSG	  the segment is corrupt
 *	-EPROTONOSUPPORT  unsupported ABI version or byte order
 *	-ENOENT		  no such file, table or column
 *	-EINVAL		  buffer too small or not 8-byte aligned
 *	-ESTALE		  the cache belongs to another segment
 *
 * Other values are passed through from system calls.
 */
#ifndef DROVER_SEGMENT_H
#define DROVER_SEGMENT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <drover/enums.h>
/*
 * External programs get the row structs through this header.  drover's own
 * files include rows.h only if they need it, so that adding a column
 * recompiles fewer of them.
 */
#ifndef DROVER_OWN_SOURCE
#include <drover/rows.h>
#endif

#ifdef __cplusplus
extern "C" {
#endif

#define DROVER_SEGMENT_ABI_MAJOR	2
#define DROVER_SEGMENT_ABI_MINOR	0
#define DROVER_ROW_BYTES_MAX		4096

enum drover_column_type {
	DROVER_TYPE_I64 = 1,
	DROVER_TYPE_F64 = 2,
	DROVER_TYPE_CHAR = 3,	/* fixed width, NUL padded, UTF-8 */
	/* Index into one of the schema's dictionaries. */
	DROVER_TYPE_ENUM8 = 4
};

enum drover_liveness {
	DROVER_WRITER_ALIVE,
	/* The writer holds its lock, but its heartbeat is stale. */
	DROVER_WRITER_HUNG,
	/* The writer exited without closing the segment. */
	DROVER_WRITER_DEAD,
	DROVER_WRITER_CLOSED,	/* shut down cleanly */
	DROVER_WRITER_SUPERSEDED, /* a newer file has replaced this one */
	DROVER_WRITER_IMAGE	/* an image has no writer */
};

struct drover_segment;

struct drover_table {
	char		 name[32];
	char		 help[96];
	uint32_t	 row_bytes;
	uint32_t	 rows_max;
	uint32_t	 columns;
	uint32_t	 index;
};

struct drover_column {
	char		 name[32];
	char		 unit[16];
	char		 help[128];
	enum drover_column_type	 type;
	enum drover_semantics	 semantics;
	uint32_t	 table;		/* index of its table */
	uint32_t	 offset;	/* byte offset in the row */
	uint32_t	 width;		/* in bytes */
	/* Index of the column's dictionary, or -1 unless the type is ENUM8. */
	int32_t		 dictionary;
};

/* The state of a snapshot.  Its fields are private to the library. */
struct drover_snapshot {
	const struct drover_segment	*segment;
	uint64_t			 root;
	const void			*block;
};

struct drover_event_cursor {
	uint64_t	next;	/* sequence number of the next event */
	uint64_t	lost;	/* events overwritten before they were read */
	uint64_t	got;
};

struct drover_event {
	uint64_t	sequence;
	int64_t		time_ns;	/* UNIX time */
	enum drover_severity severity;
	char		node[64];
	char		kind[32];	/* e.g. backend.down, process.exit */
	char		object[48];	/* e.g. backend/ollama, nic/eth0 */
	char		text[80];	/* one human-readable line */
};

struct drover_segment_info {
	uint64_t	instance;	/* random ID, unique to each file */
	uint64_t	size_bytes;
	uint64_t	version;	/* number of published transactions */
	int64_t		writer_pid;
	int64_t		writer_started_ns;	/* UNIX time */
	uint64_t	heartbeat_ns;	/* CLOCK_BOOTTIME of the writer */
	uint64_t	schema_hash;
	uint32_t	tables;
};

/*
 * Attach to the file at path, or to an image of length bytes.  An image must
 * be 8-byte aligned and must not change until it is detached.  On success, the
 * caller must release *segment with drover_segment_detach().  On failure,
 * *segment is set to NULL.
 */
int	drover_segment_attach(struct drover_segment **segment,
	    const char *path);
int	drover_segment_attach_image(struct drover_segment **segment,
	    const void *bytes, size_t length);
void	drover_segment_detach(struct drover_segment *segment);

void	drover_segment_info(const struct drover_segment *segment,
	    struct drover_segment_info *info);

/*
 * Find the current user's segment NAME.seg.  If directory is not NULL, only
 * that directory is searched.  Otherwise the search order is:
 *
 *	$DROVER_RUNTIME_DIRECTORY
 *	$XDG_RUNTIME_DIR/drover
 *	/tmp/drover-UID, if the user owns it and it is private
 *	/run/user/UID/drover
 *	under sudo, the previous two for the invoking user
 *	/run/drover
 *
 * Except in the first of these, a segment that a stopped droverd has left
 * behind is chosen only if no other is in use.  If the segment is not found,
 * returns -ENOENT and sets path to the first location tried.
 */
int	drover_segment_path(const char *directory, const char *name,
	    char *path, size_t size);

/*
 * Return the state of the writer.  A writer that holds its lock counts as hung
 * once its heartbeat is stale_ns old.  Pass 0 for the default of 5 s.
 */
enum drover_liveness drover_segment_liveness(
	    const struct drover_segment *segment, uint64_t stale_ns);
const char *drover_liveness_name(enum drover_liveness liveness);

/* Look up the schema by name or index.  These return -ENOENT if not found. */
int	drover_table_find(const struct drover_segment *segment,
	    const char *name);
int	drover_table_describe(const struct drover_segment *segment,
	    uint32_t table, struct drover_table *description);
/*
 * Return the index of a table's continuation table, which has the same
 * columns, or -ENOENT if there is none.  Very large clusters use continuation
 * tables for their models.
 */
int	drover_table_more(const struct drover_segment *segment, uint32_t table);
int	drover_column_find(const struct drover_segment *segment,
	    uint32_t table, const char *name, struct drover_column *column);
int	drover_column_describe(const struct drover_segment *segment,
	    uint32_t table, uint32_t index, struct drover_column *column);
/* Return the name of an enumeration value, or "?" if it is unknown. */
const char *drover_word(const struct drover_segment *segment,
	    int32_t dictionary, unsigned int value);

/*
 * A snapshot is a consistent view of all tables.  Rows are read in place, so
 * data from drover_row() cannot be trusted until drover_snapshot_valid() has
 * returned true after the last read.  Keep the work between the two calls
 * short, and do nothing irreversible until the snapshot is validated.
 */
int	drover_snapshot_begin(const struct drover_segment *segment,
	    struct drover_snapshot *snapshot);
bool	drover_snapshot_valid(const struct drover_snapshot *snapshot);
uint64_t drover_snapshot_version(const struct drover_snapshot *snapshot);
/* Return the number of slots up to and including the last filled one. */
uint32_t drover_rows(const struct drover_snapshot *snapshot, uint32_t table);
/* Return the row in a slot, or NULL if the slot is empty or out of range. */
const void *drover_row(const struct drover_snapshot *snapshot,
	    uint32_t table, uint32_t slot);

/*
 * Copy a consistent version of a table into rows, which must hold capacity
 * rows of row_bytes each.  Empty slots are zeroed.  The copy is retried a
 * limited number of times if the writer overwrites it.
 *
 * Returns the number of slots, -ENOSPC if capacity is too small, or another
 * negative error.  If version is not NULL, it receives the version copied.
 */
int64_t	drover_table_copy(const struct drover_segment *segment,
	    uint32_t table, void *rows, uint32_t capacity,
	    uint64_t *version);

/*
 * A cached copy of a table.  Each refresh copies only the leaves (blocks of
 * rows) that changed since the previous refresh.  The caller provides the
 * memory, and drover_cache_bytes() returns the size needed for a given
 * capacity.
 */
struct drover_cache {
	const struct drover_segment	*segment;
	unsigned char			*rows;
	uint64_t			*references;
	uint64_t			 version;
	uint64_t			 instance;
	uint32_t			 table;
	uint32_t			 row_bytes;
	/* Number of slots allocated. */
	uint32_t			 capacity;
	uint32_t			 used; /* number of slots in use */
};

size_t	drover_cache_bytes(const struct drover_segment *segment,
	    uint32_t table, uint32_t capacity);
int	drover_cache_init(struct drover_cache *cache,
	    const struct drover_segment *segment, uint32_t table,
	    uint32_t capacity, void *memory, size_t memory_bytes);
/*
 * Refresh the cache.  Returns the number of leaves copied, which is 0 if
 * nothing changed, or a negative error.  After an error, do not use the rows
 * until a refresh succeeds.
 */
int64_t	drover_cache_refresh(struct drover_cache *cache);

/* Read one column from a row, which may be a copy or in the segment. */
int64_t	drover_get_i64(const struct drover_column *column, const void *row);
double	drover_get_f64(const struct drover_column *column, const void *row);
/*
 * Store a column as a NUL-terminated string, truncated to fit.  Returns the
 * length stored.
 */
size_t	drover_get_str(const struct drover_segment *segment,
	    const struct drover_column *column, const void *row,
	    char *text, size_t size);

/*
 * Read the next event.  Returns 1 if an event was stored, 0 if there is none
 * yet, or a negative error.  A zeroed cursor starts at the oldest event in the
 * ring, and drover_event_end() positions a cursor after the newest.
 */
int	drover_event_next(const struct drover_segment *segment,
	    struct drover_event_cursor *cursor, struct drover_event *event);
void	drover_event_end(const struct drover_segment *segment,
	    struct drover_event_cursor *cursor);

/*
 * Copy a consistent version of the whole segment into an image for
 * drover_segment_attach_image().  Returns the number of bytes stored, or the
 * number currently needed if bytes is NULL.  Returns -ENOSPC if size is too
 * small, or another negative error.
 */
int64_t	drover_segment_image(const struct drover_segment *segment,
	    void *bytes, size_t size);

/*
 * A binding decodes rows from a segment of any version into the structs of
 * rows.h.  Columns are matched by name.  A column that is missing or has a
 * different type reads as NaN, 0 or "".
 */
#define DROVER_BINDING_COLUMNS_MAX	128

struct drover_binding {
	uint32_t	table;		/* table index in the segment */
	uint32_t	row_bytes;	/* size of the C struct */
	uint32_t	columns;
	struct drover_bound {
		/*
		 * The column in the segment.  Its width is 0 if it is missing.
		 */
		struct drover_column	source;
		uint32_t		offset;	/* offset in the C struct */
		uint32_t		width;
		enum drover_column_type	type;
	} bound[DROVER_BINDING_COLUMNS_MAX];
};

/*
 * Create a binding for structs of row_bytes bytes.  Columns that do not fit
 * are omitted, so decoding never writes beyond that size.  Pass 0 to use the
 * library's own row size.
 */
int	drover_binding_fit(struct drover_binding *binding,
	    const struct drover_segment *segment,
	    enum drover_core_table table, uint32_t row_bytes);

/*
 * Create a binding for the row size that this program was compiled with; a
 * later library may have longer rows.  libdrover also exports a function of
 * this name for programs built against the first release of rows.h.
 */
static __inline__ int
drover_binding_make(struct drover_binding *binding,
    const struct drover_segment *segment, enum drover_core_table table)
{
#ifdef DROVER_OWN_SOURCE
	return drover_binding_fit(binding, segment, table, 0);
#else
	return drover_binding_fit(binding, segment, table,
	    drover_row_bytes(table));
#endif
}

void	drover_binding_decode(const struct drover_binding *binding,
	    const void *source, void *row);

#ifdef __cplusplus
}
#endif

#endif
