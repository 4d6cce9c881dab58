/*
 * Parses the timestamps in a server's log.  This runs only without root.
 */
#include "effector/logs/log_tail.h"

#include <ctype.h>

#include "lib/util.h"

/*
 * Match a form in which 0 is any digit, and move past it.  Returns its digits
 * as one number, or -1.
 */
static int64_t
match_digits(const char **text, const char *end, const char *form)
{
	const char *at = *text;
	int64_t digits = 0;

	for (; *form != '\0'; form++, at++) {
		if (at == end || (*form == '0' ?
		    !isdigit((unsigned char)*at) : *form != *at))
			return -1;
		if (*form == '0')
			digits = 10 * digits + (*at - '0');
	}
	*text = at;
	return digits;
}

/* Convert YYYYMMDDhhmmss to seconds since 1970, or to 0 if it is invalid. */
static int64_t
convert_date(int64_t digits)
{
	int date = (int)(digits / 1000000), time = (int)(digits % 1000000);
	struct tm parts = { .tm_year = date / 10000 - 1900,
		.tm_mon = date / 100 % 100 - 1, .tm_mday = date % 100,
		.tm_hour = time / 10000, .tm_min = time / 100 % 100,
		.tm_sec = time % 100 };

	if (parts.tm_mon < 0 || parts.tm_mon > 11 || parts.tm_mday < 1 ||
	    parts.tm_mday > 31 || parts.tm_hour > 23 || parts.tm_min > 59 ||
	    parts.tm_sec > 60)
		return 0;
	return timegm(&parts);
}

static void
parse_zone(const char *text, const char *end, struct log_stamp *stamp)
{
	int64_t digits = match_digits(&text, end, "Z");
	int sign = text < end && *text == '-' ? -1 : 1;

	if (digits < 0)
		digits = match_digits(&text, end,
		    sign < 0 ? "-00:00" : "+00:00");
	stamp->has_zone = digits >= 0 && digits / 100 < 15 && digits % 100 < 60;
	if (stamp->has_zone)
		stamp->zone_s = sign * (digits / 100 * 60 + digits % 100) * 60;
}

bool
log_stamp_parse(const char *text, const char *end, struct log_stamp *stamp)
{
	int64_t digits = match_digits(&text, end, "0000-00-00T00:00:00");

	if (digits < 0)
		digits = match_digits(&text, end, "0000/00/00 - 00:00:00");
	if (digits < 0)
		return false;
	*stamp = (struct log_stamp){ .local_s = convert_date(digits) };
	stamp->ms = match_digits(&text, end, ".000");
	while (text < end && (*text == '.' || isdigit((unsigned char)*text)))
		text++;
	parse_zone(text, end, stamp);
	return stamp->local_s > 0;
}
