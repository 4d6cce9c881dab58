/*
 * The flight log writer.  The flight log is a directory of files that record
 * every published state in order, as complete images (KEY records) and changes
 * to them (STEP records).  See flight_reader.h for the reader.
 *
 * Only one thread of one process may write.  Data survives a system crash once
 * flight_log_sync() has returned 0.  Errors are negative errno values.  If an
 * append fails with -ENOSPC, -EROFS or -EIO, no part of the record is in the
 * log, and the next record is written as a KEY.
 */
#ifndef DROVER_STORE_FLIGHT_LOG_H
#define DROVER_STORE_FLIGHT_LOG_H

#include <limits.h>
#include <stdbool.h>
#include <stdint.h>

#include "store/flight_image.h"
#include "store/flight_record.h"

struct flight_limits {
	uint64_t	bytes;		/* total size; 0 for no limit */
	/*
	 * A lower size that is approached gradually, by deleting at most two
	 * files for each new one; 0 for none.
	 */
	uint64_t	target_bytes;
	int64_t		age_ns;		/* retention time; 0 for no limit */
	uint64_t	file_bytes;	/* size per file; 0 means 16 MiB */
	int64_t		file_ns;	/* time per file; 0 means 1 hour */
	/* Interval between KEY records; 0 means 10 minutes. */
	int64_t		key_ns;
	mode_t		mode;		/* file mode; 0 means 0640 */
};

/* Describes corruption that was found at the end of the log. */
struct flight_damage {
	char		file[NAME_MAX + 1];	/* empty if none was found */
	uint64_t	lost_bytes;
	/* UNIX time of the last valid record, or 0 if there is none. */
	int64_t		last_good_ns;
};

/* The automatic size of a non-member node's log; see store.flight_size. */
#define FLIGHT_NON_MEMBER_BYTES	(UINT64_C(256) << 20)

struct flight_log;

/*
 * Return the automatic size limit of any other log.  "available" is the free
 * space of its file system plus the size of the log itself.
 */
uint64_t flight_log_automatic_bytes(uint64_t available);

/*
 * Open the log, creating the directory if necessary.  If the newest file has a
 * corrupt tail, truncate it after the last valid record and report that in
 * *damage.
 */
int	flight_log_open(struct flight_log **log, const char *directory,
	    const struct flight_limits *limits,
	    struct flight_damage *damage);
void	flight_log_close(struct flight_log *log);
void	flight_log_limit(struct flight_log *log,
	    const struct flight_limits *limits);
/*
 * Collect records in a file at this absolute path until flight_log_sync(); see
 * flight_tail.h.  If that is impossible, they are appended to the log at once.
 */
void	flight_log_use_tail(struct flight_log *log, const char *path);
/* Delete the oldest files until the limits are met, but never the newest. */
void	flight_log_prune(struct flight_log *log);

/*
 * Append a KEY or STEP record and apply it to the log's image.  Returns
 * -ESTALE for a STEP that has no preceding KEY, or whose instance and step
 * number do not follow the last record.  The log writes its own KEY at the
 * start of each file and whenever one is due.
 */
int	flight_log_append(struct flight_log *log,
	    const struct flight_record *record);
/* Set the schema for subsequent records. */
int	flight_log_schema(struct flight_log *log, const void *schema,
	    size_t schema_bytes);
/*
 * Write the records to disk, even if their file has been deleted.  Returns
 * -EUCLEAN if it has been truncated.  Either way, a new file follows.
 */
int	flight_log_sync(struct flight_log *log);

/* Return the image as of the last record, or NULL if there is none. */
const struct flight_image *flight_log_image(const struct flight_log *log);
/* Return the last record's step number, or 0 if a KEY must come next. */
uint64_t flight_log_step(const struct flight_log *log);

#endif
