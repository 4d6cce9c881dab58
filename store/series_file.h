/*
 * Crash-safe updates to an RRD file in standard rrdtool(1) format.
 *
 * librrd rewrites the file header in place, without a checksum or a sync.  If
 * it is killed during an update, about one file in five ends up with an
 * archive that is silently shifted by one row.  We therefore save the old
 * header in an undo file before each batch, and delete it afterwards.  If an
 * undo file is found, the old header is restored and the lost rows are
 * rewritten from the flight log.
 *
 * Only one thread of one process may write.  Errors are negative errno values.
 * -EUCLEAN means that the file is not a valid RRD file.  -EREMOTEIO means that
 * librrd failed; see series_file_diagnostic().
 */
#ifndef DROVER_STORE_SERIES_FILE_H
#define DROVER_STORE_SERIES_FILE_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <time.h>

#define SERIES_NAME_BYTES	20	/* data source name, including NUL */
#define SERIES_SOURCES_MAX	256

enum series_kind {
	SERIES_NODE,
	SERIES_OTHER,
	SERIES_DEVICE,
	SERIES_REMOTE,
	SERIES_KINDS
};

struct series_file {
	char		 path[PATH_MAX];
	enum series_kind kind;
	char		 names[SERIES_SOURCES_MAX][SERIES_NAME_BYTES];
	size_t		 count;		/* data sources, including spares */
	time_t		 last;		/* time of the last row */
	size_t		 header_bytes;
};

struct series_row {
	time_t		 time;		/* a multiple of the step */
	/* One value per data source; NaN if unknown. */
	const double	*values;
};

/* Return the RRD step, in seconds, for a kind of file. */
unsigned int series_step_s(enum series_kind kind);
/* Estimate the size of a new file with this many data sources. */
uint64_t series_file_bytes(enum series_kind kind, size_t count);

/*
 * Open a file and roll back any unfinished batch.  If the file does not exist,
 * create it with the given data sources and with start as its last update
 * time.  If undone is not NULL, it is set to whether a batch was rolled back.
 */
int	series_file_open(struct series_file *file, const char *path,
	    enum series_kind kind, const char *const *names, size_t count,
	    time_t start, bool *undone);
/* Set the mode of a new RRD file, sync it and drop it from the page cache. */
int	series_file_finish(const char *path);
/* Sync the contents of an updated RRD file.  Returns 0 or a negative errno. */
int	series_file_sync(const char *path);
/* Return the index of a data source, or -ENOENT. */
int	series_file_find(const struct series_file *file, const char *name);
/*
 * Add a data source, by renaming a spare one if possible.  Existing data is
 * preserved.  Returns the index of the data source.
 */
int	series_file_add(struct series_file *file, const char *name);
/* Write rows in time order, skipping those that the file already covers. */
int	series_file_update(struct series_file *file,
	    const struct series_row *rows, size_t count);
/* Return librrd's last error message, as a single line. */
const char *series_file_diagnostic(void);

#endif
