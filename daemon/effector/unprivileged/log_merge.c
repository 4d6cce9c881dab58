/*
 * Orders the lines of a server's two outputs by the times in their text.  Both
 * use the server's time zone, so local times can be compared.  This runs only
 * without root.
 */
#include "effector/logs/log_tail.h"

#include "lib/util.h"
#include "text/utc.h"

/* The time follows at most the prefix of journalctl, and a label. */
#define HEAD_BYTES	128
/* A file's time can be this much earlier than its last write. */
#define TICK_MS		10
#define LAST_MS		999

/*
 * An access line has only whole seconds.  It ends its request, so it counts as
 * late as it can have been written.
 */
static int64_t
add_fraction(int64_t seconds, const struct timespec *written)
{
	int64_t ms = LAST_MS;

	if (written != NULL && written->tv_sec % 60 == seconds % 60)
		ms = MIN(written->tv_nsec / NS_PER_MS + TICK_MS, LAST_MS);
	return seconds * MS_PER_S + ms;
}

int64_t
log_merge_rank(const char *line, size_t length, const struct timespec *written)
{
	const char *end = line + MIN(length, HEAD_BYTES);
	struct utc_stamp stamp;

	for (; line < end && *line != '\n'; line++)
		if (utc_parse_stamp(line, end, &stamp) != NULL)
			return stamp.ns < 0 ?
			    add_fraction(stamp.local_s, written) :
			    stamp.local_s * MS_PER_S + stamp.ns / NS_PER_MS;
	return 0;
}

static int64_t
rank_at(const json_t *lines, size_t index)
{
	const json_t *line = json_array_get(lines, index);

	return line == NULL ? INT64_MAX : log_merge_rank(
	    json_string_value(line), json_string_length(line), NULL);
}

static bool
has_times(const json_t *lines)
{
	for (size_t i = 0; i < json_array_size(lines); i++)
		if (rank_at(lines, i) != 0)
			return true;
	return false;
}

static void
append_last(json_t *to, const json_t *lines, size_t count)
{
	size_t size = json_array_size(lines);

	for (size_t i = size - MIN(size, count); i < size; i++)
		(void)json_array_append(to, json_array_get(lines, i));
}

/* A line without a time has rank 0, and so stays with the line before it. */
static json_t *
interleave(const json_t *first, const json_t *second)
{
	json_t *merged = json_array();
	size_t i = 0, j = 0;

	while (i < json_array_size(first) || j < json_array_size(second))
		(void)json_array_append(merged,
		    rank_at(first, i) < rank_at(second, j) ?
		    json_array_get(first, i++) : json_array_get(second, j++));
	return merged;
}

json_t *
log_merge_lines(const json_t *first, const json_t *second, size_t limit)
{
	json_t *kept = json_array(), *merged;
	size_t share = MIN(json_array_size(second), (limit + 1) / 2);

	if (has_times(first) && has_times(second)) {
		merged = interleave(first, second);
		append_last(kept, merged, limit);
		json_decref(merged);
	} else {
		append_last(kept, first, limit - share);
		append_last(kept, second, limit - json_array_size(kept));
	}
	return kept;
}
