/*
 * Parse the times and durations that users type, and format times so that they
 * can be typed back.  The syntax is described in droverctl(8).  Clients read
 * times in the local zone, and the API reads them in UTC.
 */
#ifndef DROVER_TEXT_WHEN_H
#define DROVER_TEXT_WHEN_H

#include <stdbool.h>
#include <stdint.h>

#define WHEN_BYTES	32
/* For when_format(): no heading names the zone. */
#define WHEN_ALONE	INT64_MIN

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

/* Return true if the text is a time of day without a date. */
bool	when_is_time_of_day(const char *text);
/*
 * Return true if a time means the same in every time zone: it is a distance
 * from now, a Unix time, or a time of day followed by a zone.
 */
bool	when_is_zoneless(const char *text);
/* Return true if a valid time names a day or a month instead of a moment. */
bool	when_is_day(const char *text);

/*
 * A time zone returns how many seconds it is ahead of UTC at a Unix time.  A
 * NULL zone means UTC.
 */
typedef int64_t	when_zone(int64_t second);

/* Return the offset of the process's time zone. */
int64_t	when_local(int64_t second);
/* Return true if the process's time zone equals UTC throughout the year. */
bool	when_local_is_utc(void);

/*
 * Parse a time into Unix nanoseconds, in a zone unless the text names its own.
 * Returns 0 or -EINVAL, as do the next two functions.
 */
int	when_parse_in(when_zone *zone, const char *text, int64_t now_ns,
	    int64_t *time_ns);
/* Parse a period's end.  A time of day is the first one from start_ns on. */
int	when_parse_end(when_zone *zone, const char *text, int64_t now_ns,
	    int64_t start_ns, int64_t *end_ns);
/*
 * Parse the inclusive limit of a search into the last nanosecond of the second,
 * day or month that it names.  since_ns is the start of the search, or 0.
 */
int	when_parse_until(when_zone *zone, const char *text, int64_t now_ns,
	    int64_t since_ns, int64_t *until_ns);
/*
 * Parse "START END", "START-END", or "START" for a period that ends now, with
 * when_parse_in().  A time of day in END means its first occurrence from START
 * on.  Returns 0, or -EINVAL if a time is invalid or the order is wrong.
 */
int	when_parse_period(when_zone *zone, const char *text, int64_t now_ns,
	    int64_t *start_ns, int64_t *end_ns);
/*
 * Parse a time into days since 1970.  A day gives its own date, and a moment
 * its date in UTC.  A month means its first day, or its last day if "last" is
 * true.  Returns 0 or -EINVAL.
 */
int	when_parse_day(when_zone *zone, const char *text, int64_t now_ns,
	    bool last, int64_t *day);

/* The following functions return "text". */

/* Format a Unix time as local time, such as "2026-11-21 01:12:07 +01:00". */
const char *when_text(char text[WHEN_BYTES], int64_t second);
/*
 * Format a Unix time in a form of strftime(3) that ends with the time of day.
 * The offset is appended if a heading, which names the zone as it is at
 * heading_s, would not identify the moment.
 */
const char *when_format(char text[WHEN_BYTES], when_zone *zone,
	    const char *form, int64_t second, int64_t heading_s);
/* Format a Unix time without its zone, or as "-" if it is out of range. */
const char *when_format_bare(char text[WHEN_BYTES], when_zone *zone,
	    const char *form, int64_t second);
/* Format a zone's offset as "+05:30" or "UTC". */
const char *when_format_zone(char text[WHEN_BYTES], int64_t offset_s);

#endif
