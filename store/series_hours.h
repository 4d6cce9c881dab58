/*
 * The hourly rows of an RRD file, read without librrd: the core is not to
 * load it, and its lock would make a batch of the recorder fail.  A file that
 * is read during a batch may be seen one row off.  Any thread may call this.
 */
#ifndef DROVER_STORE_SERIES_HOURS_H
#define DROVER_STORE_SERIES_HOURS_H

#include <stddef.h>
#include <stdint.h>

#define SERIES_HOUR_S	3600

struct series_hours {
	const char	*metric;
	const char	*consolidation;	/* "AVERAGE", "MIN" or "MAX" */
	double		*values;	/* the oldest first; NaN: unknown */
};

/*
 * Fills each of wanted with the hours that end at end_s, a whole hour.  What
 * the file lacks is unknown, and so is everything after an error: -ENOENT,
 * -EUCLEAN (no RRD), or another negative errno value.
 */
int	series_hours_read(const char *path, int64_t end_s, size_t hours,
	    const struct series_hours *wanted, size_t count);

#endif
