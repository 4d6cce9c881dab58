/* Format and parse ISO 8601 times in UTC. */
#ifndef DROVER_TEXT_UTC_H
#define DROVER_TEXT_UTC_H

#include <stdint.h>

#define UTC_BYTES	32
#define UTC_DAY_NS	INT64_C(86400000000000)

/* Convert Unix nanoseconds to days since 1970. */
#define utc_day(time_ns)	((time_ns) / UTC_DAY_NS)

/*
 * Format a Unix time as "2026-11-21T00:12:07Z", or as "" if it is out of range.
 * Returns text.
 */
const char *utc_text(char text[UTC_BYTES], int64_t second);
/*
 * Parse a time such as "2026-11-21T00:12:01.102Z" into Unix nanoseconds.
 * Returns 0 if text is NULL or invalid.
 */
int64_t	utc_read(const char *text);
/*
 * Return the start of the next UTC day or month.  The argument and the result
 * are Unix nanoseconds.
 */
int64_t	utc_day_end(int64_t time_ns);
int64_t	utc_month_end(int64_t time_ns);

#endif
