#include "text/utc.h"

#include <ctype.h>
#include <string.h>
#include <time.h>

#include "lib/util.h"

const char *
utc_text(char text[UTC_BYTES], int64_t second)
{
	time_t time = (time_t)second;
	struct tm parts;

	if (gmtime_r(&time, &parts) == NULL || strftime(text, UTC_BYTES,
	    "%Y-%m-%dT%H:%M:%SZ", &parts) == 0)
		text[0] = '\0';
	return text;
}

/*
 * Match a form in which 0 is any digit, ignoring case, and move past it.
 * Returns its digits as one number, or -1.
 */
static int64_t
match_digits(const char **text, const char *end, const char *form)
{
	const char *at = *text;
	int64_t digits = 0;

	for (; *form != '\0'; form++, at++) {
		if (at == end || (*form == '0' ? !isdigit((unsigned char)*at) :
		    *form != toupper((unsigned char)*at)))
			return -1;
		if (*form == '0')
			digits = 10 * digits + (*at - '0');
	}
	*text = at;
	return digits;
}

/* Convert YYYYMMDDhhmmss to seconds since 1970, or to -1 if it is invalid. */
static int64_t
convert_date(int64_t digits)
{
	int date = (int)(digits / 1000000), time = (int)(digits % 1000000);
	struct tm parts = { .tm_year = date / 10000 - 1900,
		.tm_mon = date / 100 % 100 - 1, .tm_mday = date % 100,
		.tm_hour = time / 10000, .tm_min = time / 100 % 100,
		.tm_sec = time % 100 };

	if (parts.tm_year < 70 || parts.tm_year >= 300 || parts.tm_mon < 0 ||
	    parts.tm_mon > 11 || parts.tm_mday < 1 || parts.tm_mday > 31 ||
	    parts.tm_hour > 23 || parts.tm_min > 59 || parts.tm_sec > 60)
		return -1;
	return timegm(&parts);
}

static const char *
parse_fraction(const char *text, const char *end, struct utc_stamp *stamp)
{
	int64_t unit = NS_PER_S / 10;

	stamp->ns = -1;
	if (text == end || *text != '.')
		return text;
	stamp->ns = 0;
	for (text++; text < end && isdigit((unsigned char)*text); text++) {
		stamp->ns += (*text - '0') * unit;
		unit /= 10;
	}
	return text;
}

static const char *
parse_zone(const char *text, const char *end, struct utc_stamp *stamp)
{
	const char *rest = text;
	int64_t digits = match_digits(&rest, end, "Z");
	int sign = text < end && *text == '-' ? -1 : 1;

	if (digits < 0)
		digits = match_digits(&rest, end,
		    sign < 0 ? "-00:00" : "+00:00");
	if (digits < 0 || digits / 100 > 23 || digits % 100 > 59)
		return text;
	stamp->has_zone = true;
	stamp->zone_s = sign * (digits / 100 * 60 + digits % 100) * 60;
	return rest;
}

const char *
utc_parse_stamp(const char *text, const char *end, struct utc_stamp *stamp)
{
	static const char *const forms[] = { "0000-00-00T00:00:00",
	    "0000-00-00 00:00:00", "0000/00/00 - 00:00:00" };
	int64_t digits = -1;

	for (size_t i = 0; digits < 0 && i < ARRAY_SIZE(forms); i++)
		digits = match_digits(&text, end, forms[i]);
	if (digits < 0)
		return NULL;
	*stamp = (struct utc_stamp){ .local_s = convert_date(digits) };
	if (stamp->local_s < 0)
		return NULL;
	return parse_zone(parse_fraction(text, end, stamp), end, stamp);
}

int64_t
utc_read(const char *text)
{
	struct utc_stamp stamp;
	const char *rest = text == NULL ? NULL :
	    utc_parse_stamp(text, text + strlen(text), &stamp);

	if (rest == NULL || *rest != '\0' || !stamp.has_zone ||
	    stamp.local_s <= stamp.zone_s)
		return 0;
	return (stamp.local_s - stamp.zone_s) * NS_PER_S + MAX(stamp.ns, 0);
}

int64_t
utc_day_end(int64_t time_ns)
{
	const int64_t day_ns = 86400 * NS_PER_S;

	return (time_ns / day_ns + 1) * day_ns;
}

int64_t
utc_month_end(int64_t time_ns)
{
	time_t time = (time_t)(time_ns / NS_PER_S);
	struct tm parts = { 0 };

	(void)gmtime_r(&time, &parts);
	parts = (struct tm){ .tm_year = parts.tm_year,
		.tm_mon = parts.tm_mon + 1, .tm_mday = 1 };
	return (int64_t)timegm(&parts) * NS_PER_S;
}
