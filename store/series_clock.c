/*
 * Handles RRD files whose last update is in the future, and which accept no
 * rows until then.  Either the clock is slow now or it was fast earlier.  We
 * cannot tell which, so everything that is done here can be undone.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "lib/file.h"
#include "lib/str.h"
#include "store/series_header.h"
#include "store/series_parts.h"

/* Up to this difference, wait for the clock to catch up. */
#define WAIT_S		86400
/* The time that NTP gets to correct a larger difference. */
#define CORRECTION_S	600
/* A larger distance between two rows suggests that the clock was set. */
#define JUMP_S		3600
/* The number of parked files of one series that are examined. */
#define PARKED_MAX	8

static void
report_change(const struct series_set *set, const struct series *series,
    int error, const char *what)
{
	if (set->options.complain != NULL)
		set->options.complain(set->options.context, error, series->key,
		    what);
}

/* Return the time of a file's last update, or 0 if it cannot be read. */
static int64_t
read_last_update(const char *path)
{
	struct series_header header;
	int64_t last;

	if (series_header_read(path, &header) != 0)
		return 0;
	last = header.last;
	series_header_free(&header);
	return last;
}

void
series_clock_reopen(struct series *series)
{
	free(series->file);
	series->file = NULL;
	series->blocked_s = 0;
}

/*
 * If the current file has instead reached the parked one row by row, the clock
 * was right all along, and the current file stays.
 */
bool
series_clock_unpark(const char *path, int64_t now_s)
{
	char parked[PATH_MAX + 32], interim[PATH_MAX + 32];
	bool replaced = false;
	int64_t last;

	for (int i = 1; i <= PARKED_MAX; i++) {
		str_setf(parked, sizeof(parked), "%s." SERIES_PARKED ".%d",
		    path, i);
		last = read_last_update(parked);
		if (last == 0 || last > now_s + SERIES_FUTURE_S ||
		    last < read_last_update(path) + JUMP_S)
			continue;
		/* An undo file must not be applied to the other file. */
		if (series_header_undo(path) < 0 || (access(path, F_OK) == 0 &&
		    file_set_aside(path, "behind", interim) != 0))
			break;
		(void)rename(parked, path);
		replaced = true;
	}
	return replaced;
}

void
series_clock_restore(struct series_set *set, struct series *series)
{
	char path[PATH_MAX];

	if (series_path_of(set, series, path) != 0 ||
	    !series_clock_unpark(path, series_now_s(set)))
		return;
	series_clock_reopen(series);
	report_change(set, series, 0,
	    "restored, because the clock was corrected");
}

void
series_clock_check(struct series_set *set, struct series *series,
    int64_t row_s)
{
	char parked[PATH_MAX];

	/* Rows that are replayed from the flight log say nothing about now. */
	if (llabs(row_s - series_now_s(set)) > SERIES_FUTURE_S)
		return;
	if (row_s - series->checked_s > JUMP_S)
		series_clock_restore(set, series);
	series->checked_s = row_s;
	if (series->file == NULL || series->file->last <= row_s + WAIT_S) {
		series->blocked_s = 0;
		return;
	}
	series->blocked_s += series->bin.step_s;
	if (series->blocked_s < CORRECTION_S ||
	    file_set_aside(series->file->path, SERIES_PARKED, parked) != 0)
		return;
	series_clock_reopen(series);
	report_change(set, series, -EOVERFLOW, "last update is in the "
	    "future; renamed with suffix ." SERIES_PARKED);
}
