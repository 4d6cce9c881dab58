/*
 * Read the hourly rows of an RRD file without librrd.  The core must not load
 * librrd, and librrd's file lock would make the recorder's updates fail.  A
 * read during an update may be off by one row.  This is thread-safe.
 */
#ifndef DROVER_STORE_SERIES_HOURS_H
#define DROVER_STORE_SERIES_HOURS_H

#include <stddef.h>
#include <stdint.h>

#define SERIES_HOUR_S	3600

struct series_hours {
	const char	*metric;
	const char	*consolidation;	/* "AVERAGE", "MIN" or "MAX" */
	double		*values;	/* oldest first; NaN if unknown */
};

/*
 * Fill each entry of wanted with the hourly values up to end_s, which must be
 * on an hour boundary.  Missing values are NaN, as are all values after an
 * error.  Returns 0, -ENOENT, -EUCLEAN if the file is not an RRD file, or
 * another negative errno.
 */
int	series_hours_read(const char *path, int64_t end_s, size_t hours,
	    const struct series_hours *wanted, size_t count);

#endif
