/*
 * Names and reads the RRD files of request counts, without librrd.  Each part
 * of a model has one file, whose data sources are rates per second.
 */
#ifndef DROVER_STORE_COUNTS_FILE_H
#define DROVER_STORE_COUNTS_FILE_H

#include <limits.h>
#include <stdint.h>

#include "store/counts.h"
#include "store/series_traffic.h"

/* The directory of the files, relative to that of all series. */
#define COUNTS_DIRECTORY	TRAFFIC_NODE "/traffic"
#define COUNTS_STEP_MS		INT64_C(60000)
/* The recorder holds counts in memory for at most this long. */
#define COUNTS_BATCH_MS		INT64_C(600000)
/* A clock that shows a time before 2020 has certainly not been set. */
#define COUNTS_PLAUSIBLE_MS	INT64_C(1577836800000)
/* The part of the flight log that is sure to include such counts. */
#define COUNTS_UNWRITTEN_MS	(COUNTS_BATCH_MS + 120000)

/* A part of a row that lies within one column.  Times are UNIX times in ms. */
struct counts_row {
	int64_t		 start_ms, end_ms;	/* the period of the row */
	int64_t		 from_ms, to_ms;	/* the part */
	int64_t		 step_s;
	const double	*counts;		/* in the whole row */
	const double	*peaks;			/* of one minute, as rates */
};

struct counts_range {
	int64_t	start_ms;
	int64_t	end_ms;
	int64_t	column_ms;
	void	(*visit)(void *context, const struct counts_row *row);
	void	*context;
};

/* Format a file's path.  Returns 0 or -ENAMETOOLONG. */
int	counts_file_path(const char *directory, const char *model,
	    enum counts_part part, char path[PATH_MAX]);
/*
 * Get the time of the last update.  Returns 0, -ENOENT, -EUCLEAN if this is not
 * an RRD file of that part, or another negative errno.
 */
int	counts_file_last(const char *path, enum counts_part part,
	    int64_t *last_ms);
/*
 * Visit the rows of a range in order, using the coarsest rows that do not cross
 * the end of a column.  Returns as counts_file_last() does.
 */
int	counts_file_read(const char *path, enum counts_part part,
	    const struct counts_range *range, int64_t *last_ms);

#endif
