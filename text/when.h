/*
 * Parse the times and durations that users type, for all programs.  The syntax
 * is described in droverctl(8).  A time is in UTC unless it has an offset.
 */
#ifndef DROVER_TEXT_WHEN_H
#define DROVER_TEXT_WHEN_H

#include <stdbool.h>
#include <stdint.h>

/* Summaries of the accepted formats, for error messages. */
#define WHEN_DURATION_ALLOWED	"a duration such as 90s, 10m, 2h or 7d"
#define WHEN_ALLOWED	"now, 10m (ago), 00:12, 11-21 00:12:07, " \
	"2026-11-21 00:12 or @SECONDS"
#define WHEN_DAY_ALLOWED	"30d, 2 weeks, 3 months, today, yesterday, " \
	"2026-11 or 2026-11-21"

/*
 * Parse a duration such as "1h30m", "1.5h" or "2 weeks" into milliseconds.
 * Returns NULL, or a phrase that describes the error, such as "has no unit".
 */
const char *when_parse_duration(const char *text, int64_t *ms);
/*
 * Parse a duration, or a plain number of seconds, into milliseconds.  Returns
 * 0, or -EINVAL if it is invalid or outside the inclusive range.
 */
int	when_parse_seconds(const char *text, int64_t min_ms, int64_t max_ms,
	    int64_t *ms);
/*
 * Parse the distance to a past time, such as "5m", "-5m", "now-5m" or "5 min
 * ago", into milliseconds.  Returns 0 or -EINVAL.
 */
int	when_parse_ago(const char *text, int64_t *ms);

/* Parse a time into Unix nanoseconds.  Returns 0 or -EINVAL. */
int	when_parse(const char *text, int64_t now_ns, int64_t *time_ns);
/* Return true if the text is a time of day without a date. */
bool	when_is_time_of_day(const char *text);
/*
 * Return true if a time means the same in every time zone: it is a distance
 * from now, a Unix time, or a time of day followed by a zone.
 */
bool	when_is_zoneless(const char *text);

/* A time zone returns how many seconds it is ahead of UTC at a Unix time. */
typedef int64_t	when_zone(int64_t second);

/*
 * Parse a time like when_parse(), in a zone unless the text names its own.  A
 * NULL zone means UTC.
 */
int	when_parse_in(when_zone *zone, const char *text, int64_t now_ns,
	    int64_t *time_ns);
/*
 * Parse "START END", "START-END", or "START" for a period that ends now, with
 * when_parse_in().  A time of day in END means its first occurrence from START
 * on.  Returns 0, or -EINVAL if a time is invalid or the order is wrong.
 */
int	when_parse_period(when_zone *zone, const char *text, int64_t now_ns,
	    int64_t *start_ns, int64_t *end_ns);
/*
 * Parse a time into days since 1970.  A month without a day means its first
 * day, or its last day if "last" is true.  Returns 0 or -EINVAL.
 */
int	when_parse_day(const char *text, int64_t now_ns, bool last,
	    int64_t *day);

#endif
