/*
 * Protects the RRD files from a clock that leaps ahead.  An update far in the
 * future expires a file's rows, but a wrong clock cannot be told from a long
 * shutdown.  So each file is copied before its first update after a leap, and
 * the copies are put back if the clock returns.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/file.h"
#include "lib/str.h"
#include "store/counts_clock.h"
#include "store/counts_tracker.h"
#include "store/series_header.h"
#include "store/series_parts.h"

/* The name of a copy continues with the times before and after the leap. */
#define COPY_INFIX	".rrd.before."
/* The clock is trusted once it has run for this long since a leap. */
#define TRUSTED_S	(3 * DAY_MS / MS_PER_S)
/* A smaller correction does not move the clock across either end of a leap. */
#define SLACK_S		3600

struct leap_rewind {
	const struct series_leap	*leap;
	int64_t				 now_s;
};

static void
visit_directory(struct series_set *set, const char *directory,
    series_visitor *visit, void *context, int depth)
{
	struct dirent **entries;
	struct stat status;
	char path[PATH_MAX];
	/* List the names first, because the visitor may rename files. */
	int count = scandir(directory, &entries, NULL, NULL);

	for (int i = 0; i < count; i++) {
		if (entries[i]->d_name[0] != '.' && str_build(path,
		    sizeof(path), "%s/%s", directory,
		    entries[i]->d_name) == 0 &&
		    stat(path, &status) == 0) {
			if (!S_ISDIR(status.st_mode))
				visit(set, path, context);
			else if (depth > 0)
				visit_directory(set, path, visit, context,
				    depth - 1);
		}
		free(entries[i]);
	}
	if (count >= 0)
		free(entries);
}

void
series_visit_files(struct series_set *set, series_visitor *visit, void *context)
{
	visit_directory(set, set->directory, visit, context, 2);
}

static int
format_copy(char copy[PATH_MAX], const char *path,
    const struct series_leap *leap)
{
	return str_build(copy, PATH_MAX, "%s.before.%" PRId64 "-%" PRId64, path,
	    leap->from_s, leap->to_s);
}

/* Return false if the path is not that of a copy. */
static bool
parse_copy(const char *path, struct series_leap *leap)
{
	const char *infix = strstr(strrchr(path, '/'), COPY_INFIX);
	char *end;

	if (infix == NULL)
		return false;
	leap->from_s = strtoll(infix + strlen(COPY_INFIX), &end, 10);
	if (*end != '-')
		return false;
	leap->to_s = strtoll(end + 1, &end, 10);
	return leap->from_s > 0 && leap->to_s > leap->from_s &&
	    *end == '\0';
}

static bool
is_remembered(const struct series_leaps *leaps, const struct series_leap *leap)
{
	for (size_t i = 0; i < leaps->count; i++)
		if (leaps->list[i].from_s == leap->from_s &&
		    leaps->list[i].to_s == leap->to_s)
			return true;
	return false;
}

/* Keep the latest leaps, in descending order. */
static void
remember_leap(struct series_leaps *leaps, const struct series_leap *leap)
{
	size_t at = leaps->count;

	if (is_remembered(leaps, leap))
		return;
	if (leaps->count < SERIES_LEAPS_MAX)
		leaps->count++;
	for (; at > 0 && leaps->list[at - 1].to_s < leap->to_s; at--)
		if (at < SERIES_LEAPS_MAX)
			leaps->list[at] = leaps->list[at - 1];
	if (at < SERIES_LEAPS_MAX)
		leaps->list[at] = *leap;
}

/* Note the leap of a copy, or delete a copy that a crash has interrupted. */
static void
find_leap(struct series_set *set, const char *path, void *context)
{
	struct series_leap leap;

	(void)context;
	if (parse_copy(path, &leap))
		remember_leap(&set->leaps, &leap);
	else if (strstr(strrchr(path, '/'), COPY_INFIX) != NULL &&
	    str_has_suffix(path, SERIES_PARTIAL))
		(void)unlink(path);
}

static void
delete_obsolete_copy(struct series_set *set, const char *path, void *context)
{
	struct series_leap leap;

	(void)context;
	if (parse_copy(path, &leap) && !is_remembered(&set->leaps, &leap))
		(void)unlink(path);
}

bool
series_leap_copy(const char *path, const char *copy)
{
	int from = open(path, O_RDONLY | O_CLOEXEC), to;
	bool is_copied;

	if (from == -1)
		return false;
	to = open(copy, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0640);
	is_copied = to != -1 && file_copy(from, to) == 0 && fsync(to) == 0;
	if (to != -1)
		close(to);
	close(from);
	return is_copied;
}

/* An interrupted copy must not be mistaken for a complete one. */
static void
copy_file(const struct series_set *set, const char *path, const char *copy)
{
	const struct series_options *options = &set->options;
	char partial[PATH_MAX + 8];
	struct stat status;

	str_setf(partial, sizeof(partial), "%s" SERIES_PARTIAL, copy);
	if (stat(path, &status) == 0 && (options->can_spare == NULL ||
	    options->can_spare(options->context, (uint64_t)status.st_size)) &&
	    series_leap_copy(path, partial) && rename(partial, copy) == 0)
		(void)file_sync_name(copy);
	else
		(void)unlink(partial);
}

void
series_leap_save(const struct series_set *set, const char *path, int64_t last_s,
    int64_t update_s)
{
	const struct series_leap *leap = &set->leaps.list[0];
	char copy[PATH_MAX];

	if (set->leaps.count == 0 || last_s >= leap->to_s - SLACK_S ||
	    update_s < leap->to_s - SLACK_S ||
	    format_copy(copy, path, leap) != 0)
		return;
	/* An interrupted update may have expired rows that the copy has. */
	if (access(copy, F_OK) == 0)
		return;
	/* The clock is usually right, so a failure must not stop the update. */
	copy_file(set, path, copy);
}

static void
rewind_file(struct series_set *set, const char *path, void *context)
{
	const struct leap_rewind *rewind = context;
	char copy[PATH_MAX], parked[PATH_MAX];

	if (!str_has_suffix(path, ".rrd") ||
	    format_copy(copy, path, rewind->leap) != 0 ||
	    series_header_undo(path) < 0)
		return;
	if (counts_clock_owns(set, path))
		counts_clock_rewind(path, copy,
		    (rewind->leap->to_s - SLACK_S) * MS_PER_S,
		    rewind->now_s * MS_PER_S);
	else if (access(copy, F_OK) == 0 &&
	    file_set_aside(path, SERIES_PARKED, parked) == 0)
		(void)rename(copy, path);
}

/* The original is missing after a crash between the two renames above. */
static void
restore_orphan(struct series_set *set, const char *copy, void *context)
{
	const struct series_leap *undone = &set->leaps.list[0];
	struct series_leap leap;
	char path[PATH_MAX];

	(void)context;
	if (!parse_copy(copy, &leap) || leap.from_s != undone->from_s ||
	    leap.to_s != undone->to_s)
		return;
	str_setf(path, sizeof(path), "%.*s.rrd",
	    (int)(strstr(strrchr(copy, '/'), COPY_INFIX) - copy), copy);
	if (access(path, F_OK) != 0 && errno == ENOENT &&
	    series_header_disarm(path) == 0)
		(void)rename(copy, path);
}

/* Undo the latest leap. */
static void
rewind_files(struct series_set *set, int64_t now_s)
{
	struct series_leaps *leaps = &set->leaps;

	series_visit_files(set, rewind_file,
	    &(struct leap_rewind){ &leaps->list[0], now_s });
	series_visit_files(set, restore_orphan, NULL);
	leaps->count--;
	memmove(leaps->list, leaps->list + 1,
	    leaps->count * sizeof(*leaps->list));
	leaps->reached_s = now_s;
	for (size_t i = 0; i < set->count; i++)
		series_clock_reopen(set->series[i]);
	counts_store_rewound(set);
}

/* A clock that returns to a time before a leap's start is slow instead. */
static bool
is_within_leap(const struct series_leaps *leaps, int64_t now_s)
{
	for (size_t i = 0; i < leaps->count; i++)
		if (now_s >= leaps->list[i].from_s - SLACK_S &&
		    now_s < leaps->list[i].to_s - SLACK_S)
			return true;
	return false;
}

void
series_leap_check(struct series_set *set, int64_t now_s)
{
	struct series_leaps *leaps = &set->leaps;

	if (set->origin == SERIES_SUPERSEDED)
		return;
	if (!leaps->loaded) {
		leaps->loaded = true;
		leaps->reached_s = counts_store_reached(set) / MS_PER_S;
		series_visit_files(set, find_leap, NULL);
		if (leaps->count > 0)
			leaps->reached_s = MAX(leaps->reached_s,
			    leaps->list[0].to_s);
	}
	if (leaps->reached_s != 0 &&
	    now_s - leaps->reached_s > COUNTS_LEAP_MS / MS_PER_S) {
		/* The copies must include the rows that are still buffered. */
		(void)series_flush(set, NULL);
		remember_leap(leaps,
		    &(struct series_leap){ leaps->reached_s, now_s });
		series_visit_files(set, delete_obsolete_copy, NULL);
	}
	leaps->reached_s = MAX(leaps->reached_s, now_s);
	if (set->origin != SERIES_LIVE)
		return;
	while (is_within_leap(leaps, now_s))
		rewind_files(set, now_s);
	if (leaps->count > 0 && now_s - leaps->list[0].to_s > TRUSTED_S) {
		leaps->count = 0;
		series_visit_files(set, delete_obsolete_copy, NULL);
	}
}
