/*
 * Finds where to start reading an Ollama log file if no position has been saved
 * for it.  This runs only without root.
 */
#include "effector/logs/log_tail.h"

#include <stdlib.h>
#include <unistd.h>

#include "lib/util.h"
#include "text/utc.h"

#define SEARCH_BYTES	1048576
/* Every time zone is a multiple of the step, and within the limit. */
#define ZONE_STEP_S	900
#define ZONE_LIMIT_S	54000
/* drover's polls keep the last access line this close to the last write. */
#define RECENT_S	60

struct log_search {
	int64_t	written_s;	/* the UNIX time of the file's last write */
	int64_t	zone_s;		/* seconds east of UTC */
	bool	has_zone;
};

/* An access line names no zone.  If no later line does, infer it. */
static bool
find_zone(struct log_search *search, int64_t local_s)
{
	int64_t ahead_s = local_s - search->written_s;

	if (llabs(ahead_s) >= ZONE_LIMIT_S)
		return false;
	search->zone_s = (ahead_s + ZONE_LIMIT_S + ZONE_STEP_S / 2) /
	    ZONE_STEP_S * ZONE_STEP_S - ZONE_LIMIT_S;
	return llabs(ahead_s - search->zone_s) <= RECENT_S;
}

/* Parse the timestamp that follows a label at the start of a line. */
static bool
parse_labelled(const char *line, const char *end, const char *label,
    struct utc_stamp *stamp)
{
	size_t length = strlen(label);

	return (size_t)(end - line) > length &&
	    memcmp(line, label, length) == 0 &&
	    utc_parse_stamp(line + length, end, stamp) != NULL;
}

/* Return a line's UNIX time, 0 if it has none, or -1 if its zone is unknown. */
static int64_t
read_time(struct log_search *search, const char *line, const char *end,
    bool *is_access)
{
	struct utc_stamp stamp;

	*is_access = parse_labelled(line, end, "[GIN] ", &stamp);
	if (*is_access) {
		if (!search->has_zone)
			search->has_zone = find_zone(search, stamp.local_s);
		return search->has_zone ? stamp.local_s - search->zone_s : -1;
	}
	if (!parse_labelled(line, end, "time=", &stamp) || !stamp.has_zone)
		return 0;
	if (!search->has_zone)
		search->zone_s = stamp.zone_s;
	search->has_zone = true;
	return stamp.local_s - stamp.zone_s;
}

/*
 * Search backwards for the first line that was logged at or after "since_s".
 * Returns "end" if there is none.
 */
static const char *
find_new_line(struct log_search *search, const char *text, const char *end,
    int64_t since_s)
{
	const char *found = end, *line, *newline;
	bool is_access;
	int64_t time_s;

	for (const char *next = end; next > text; next = line) {
		newline = memrchr(text, '\n', (size_t)(next - 1 - text));
		line = newline != NULL ? newline + 1 : text;
		time_s = read_time(search, line, next, &is_access);
		if (time_s == 0)
			continue;
		/*
		 * A line from the future was written in another zone.  The
		 * file's time can lag the clock by a tick.
		 */
		if (time_s >= since_s && time_s - 1 <= search->written_s) {
			found = line;
			continue;
		}
		/* The lines of a request's task precede its access line. */
		return is_access && found != end ? next : found;
	}
	return found;
}

off_t
log_seek_time(int file, const struct stat *status, int64_t since_ns)
{
	struct log_search search = { .written_s = status->st_mtim.tv_sec };
	int64_t since_s = (since_ns + NS_PER_S - 1) / NS_PER_S;
	off_t start = MAX(status->st_size - SEARCH_BYTES, 0);
	off_t offset = status->st_size;
	size_t length = (size_t)(status->st_size - start);
	char *text;

	if (search.written_s < since_s || length == 0 ||
	    (text = malloc(length)) == NULL)
		return offset;
	if (pread(file, text, length, start) == (ssize_t)length)
		offset = start + (find_new_line(&search, text, text + length,
		    since_s) - text);
	free(text);
	return offset;
}
