/*
 * Parse a point in time entered by a user. All times are in UTC.
 *
 *	now			the current time
 *	2h30m, -1d, 5 min ago	that long ago, in units from seconds to weeks
 *	00:12, 00:12:07		the most recent such time of day
 *	11-21 00:12:07		the most recent such date
 *	2026-11-21T00:12:07Z	the seconds, T and Z are optional
 *	@1790000000		Unix time in seconds
 */
#ifndef DROVER_TEXT_WHEN_H
#define DROVER_TEXT_WHEN_H

#include <stdbool.h>
#include <stdint.h>

/* A summary of the accepted formats, for error messages. */
#define WHEN_ALLOWED	"now, 10m (ago), 00:12, 11-21 00:12:07, " \
	"2026-11-21 00:12 or @SECONDS"

/* Parse text into Unix nanoseconds.  Returns 0 or -EINVAL. */
int	when_parse(const char *text, int64_t now_ns, int64_t *time_ns);

#define WHEN_DAY_ALLOWED	"30d, 2 weeks, 3 months, today, yesterday, " \
	"2026-11 or 2026-11-21"

/*
 * Parse a time that when_parse() accepts, or one of the forms in
 * WHEN_DAY_ALLOWED, into days since 1970.  A month without a day means its
 * first day, or its last day if "last" is true.  Returns 0 or -EINVAL.
 */
int	when_parse_day(const char *text, int64_t now_ns, bool last,
	    int64_t *day);

#endif
