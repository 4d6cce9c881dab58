#include "store/counts_clock.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "lib/file.h"
#include "lib/str.h"
#include "lib/util.h"
#include "store/counts_batch.h"
#include "store/counts_file.h"
#include "store/series_header.h"
#include "store/series_parts.h"

struct counts_sum {
	enum counts_part	part;
	double			values[COUNTS_BUCKETS];
	bool			found;	/* some value is not zero */
};

bool
counts_clock_owns(const struct series_set *set, const char *path)
{
	return str_has_prefix(path + strlen(set->directory),
	    "/" COUNTS_DIRECTORY "/");
}

/* The name of a file of counters ends with a hash instead of a measure. */
static enum counts_part
find_part(const char *path)
{
	char suffix[32];
	size_t i;

	for (i = 0; i < COUNTS_HISTOGRAMS; i++) {
		str_setf(suffix, sizeof(suffix), ".%s.rrd", counts_measures[i]);
		if (str_has_suffix(path, suffix))
			break;
	}
	return (enum counts_part)i;
}

/* The recorded and missed seconds describe the wrong clock, so omit them. */
static void
add_row(void *context, const struct counts_row *row)
{
	struct counts_sum *sum = context;
	size_t width = sum->part == COUNTS_COUNTERS ? COUNTER_RECORDED :
	    COUNTS_BUCKETS;

	for (size_t i = 0; i < width; i++) {
		sum->values[i] += row->counts[i];
		sum->found |= row->counts[i] > 0;
	}
}

/* Sum the rows from from_ms up to to_ms, neither of which may divide a row. */
static struct counts_sum
sum_rows(const char *path, int64_t from_ms, int64_t to_ms)
{
	struct counts_sum sum = { .part = find_part(path) };
	int64_t last_ms;

	(void)counts_file_read(path, sum.part, &(struct counts_range){ from_ms,
	    to_ms, to_ms - from_ms, add_row, &sum }, &last_ms);
	return sum;
}

/* Add a sum shortly before now_ms, which leaves that time to the next batch. */
static int
write_sum(const char *path, const struct counts_sum *sum, int64_t now_ms)
{
	char diagnostic[SERIES_DIAGNOSTIC_BYTES], own[PATH_MAX];
	struct counts_batch batch = { .path = own, .part = sum->part };
	int64_t at_ms = now_ms - 1;
	int error;

	if (!sum->found)
		return 0;
	str_set(own, sizeof(own), path);
	batch.exists = counts_file_last(path, sum->part, &batch.last_ms) == 0;
	if (!batch.exists)
		batch.last_ms = at_ms - 1;
	at_ms = MAX(at_ms, batch.last_ms + 1);
	error = counts_batch_add(&batch, &(struct counts_increase){
	    .from_ms = at_ms - 1, .to_ms = at_ms, .values = sum->values });
	if (error == 0)
		error = counts_batch_write(&batch, at_ms, false, diagnostic);
	free(batch.pieces);
	return error;
}

/*
 * Check whether a file is newer than its copy without having crossed the leap.
 * An older version, which ignores the copy, has then started it anew.
 */
static bool
is_replacement(const char *path, const char *copy, int64_t leap_ms)
{
	enum counts_part part = find_part(path);
	int64_t file_ms, copy_ms;

	return counts_file_last(path, part, &file_ms) == 0 &&
	    counts_file_last(copy, part, &copy_ms) == 0 &&
	    file_ms > copy_ms && file_ms < leap_ms;
}

void
counts_clock_rewind(const char *path, const char *copy, int64_t leap_ms,
    int64_t now_ms)
{
	/* A leap is longer than a day, so this midnight lies within it. */
	int64_t midnight_ms = leap_ms - leap_ms % DAY_MS;
	struct counts_sum later = sum_rows(path, midnight_ms, INT64_MAX);
	bool has_copy = access(copy, F_OK) == 0;
	char parked[PATH_MAX], merged[PATH_MAX + 8];

	/* Without space for a copy, the file has the only earlier counts. */
	if (!has_copy &&
	    (!later.found || sum_rows(path, 0, midnight_ms).found))
		return;
	(void)series_header_undo(copy);
	if (has_copy && is_replacement(path, copy, midnight_ms))
		return;
	/* After a crash, a changed copy would receive the counts again. */
	str_setf(merged, sizeof(merged), "%s" SERIES_PARTIAL, copy);
	if (later.found && (!has_copy || series_leap_copy(copy, merged)) &&
	    write_sum(merged, &later, now_ms) == 0 &&
	    rename(merged, path) == 0) {
		(void)unlink(copy);
		return;
	}
	(void)unlink(merged);
	/* On a full disk, the history matters more than the latest counts. */
	if (has_copy && (!later.found ||
	    file_set_aside(path, SERIES_PARKED, parked) == 0))
		(void)rename(copy, path);
}

static void
report_change(const struct series_set *set, int error, const char *path,
    const char *what)
{
	if (set->options.complain != NULL)
		set->options.complain(set->options.context, error,
		    path + strlen(set->directory) + 1, what);
}

static void
park_file(struct series_set *set, const char *path, void *context)
{
	const int64_t *now_ms = context;
	char parked[PATH_MAX];
	int64_t last_ms;

	if (counts_clock_owns(set, path) && str_has_suffix(path, ".rrd") &&
	    series_header_undo(path) >= 0 &&
	    counts_file_last(path, find_part(path), &last_ms) == 0 &&
	    last_ms > *now_ms + DAY_MS &&
	    file_set_aside(path, SERIES_PARKED, parked) == 0)
		report_change(set, -EOVERFLOW, path, "last update is in the "
		    "future; renamed with suffix ." SERIES_PARKED);
}

void
counts_clock_park(struct series_set *set, int64_t now_ms)
{
	series_visit_files(set, park_file, &now_ms);
}

static void
unpark_file(struct series_set *set, const char *parked, void *context)
{
	const char *suffix = strstr(strrchr(parked, '/'),
	    ".rrd." SERIES_PARKED ".");
	const int64_t *now_ms = context;
	struct counts_sum interim;
	char path[PATH_MAX];

	if (suffix == NULL || !counts_clock_owns(set, parked))
		return;
	str_setf(path, sizeof(path), "%.*s.rrd", (int)(suffix - parked),
	    parked);
	(void)series_header_undo(path);
	interim = sum_rows(path, 0, INT64_MAX);
	if (!series_clock_unpark(path, *now_ms / MS_PER_S))
		return;
	(void)write_sum(path, &interim, *now_ms);
	report_change(set, 0, path,
	    "restored, because the clock was corrected");
}

void
counts_clock_unpark(struct series_set *set, int64_t now_ms)
{
	series_visit_files(set, unpark_file, &now_ms);
}
