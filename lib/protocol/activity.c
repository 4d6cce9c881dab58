#include <string.h>

#include "protocol/token_count.h"

/*
 * Check whether a line that starts with this character carries data. Comments
 * and the "event", "id" and "retry" fields of server-sent events do not. No
 * line of JSON starts with the same characters as those.
 */
static bool
starts_payload(char first)
{
	return first != ':' && first != 'e' && first != 'i' && first != 'r';
}

bool
activity_scan(struct activity *activity, const char *bytes, size_t length)
{
	const char *end = bytes + length, *newline;
	bool progress = false;

	while (bytes < end) {
		if (!activity->in_line) {
			if (*bytes == '\n' || *bytes == '\r') {
				bytes++;
				continue;
			}
			activity->in_comment = *bytes == ':';
			activity->events += starts_payload(*bytes);
		}
		progress |= !activity->in_comment;
		newline = memchr(bytes, '\n', (size_t)(end - bytes));
		activity->in_line = newline == NULL;
		bytes = newline == NULL ? end : newline + 1;
	}
	activity->seen |= progress;
	return progress;
}
