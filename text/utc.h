/* Format times in UTC, and parse the timestamps that programs write. */
#ifndef DROVER_TEXT_UTC_H
#define DROVER_TEXT_UTC_H

#include <stdbool.h>
#include <stdint.h>

#define UTC_BYTES	32
#define UTC_DAY_NS	INT64_C(86400000000000)

struct utc_stamp {
	int64_t	local_s;	/* since 1970, in the writer's time zone */
	int64_t	ns;		/* -1 if the timestamp has whole seconds */
	int64_t	zone_s;		/* seconds east of UTC */
	bool	has_zone;
};

/* Convert Unix nanoseconds to days since 1970. */
#define utc_day(time_ns)	((time_ns) / UTC_DAY_NS)

/*
 * Format a Unix time as "2026-11-21T00:12:07Z", or as "" if it is out of range.
 * Returns text.
 */
const char *utc_text(char text[UTC_BYTES], int64_t second);
/*
 * Parse a timestamp at "text", in the form of RFC 3339 or of Ollama's access
 * log.  The zone may be missing.  Returns the first byte after the timestamp,
 * or NULL if there is no valid one between 1970 and 2199.
 */
const char *utc_parse_stamp(const char *text, const char *end,
	    struct utc_stamp *stamp);
/*
 * Parse a time with a zone, such as "2026-11-21T00:12:01.102Z", into Unix
 * nanoseconds.  Returns 0 if text is NULL, invalid or out of range.  Ollama
 * uses times out of that range to mean "never".
 */
int64_t	utc_read(const char *text);
/*
 * Return the start of the next UTC day or month.  The argument and the result
 * are Unix nanoseconds.
 */
int64_t	utc_day_end(int64_t time_ns);
int64_t	utc_month_end(int64_t time_ns);

#endif
