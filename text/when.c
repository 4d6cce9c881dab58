#include "when.h"

#include <ctype.h>
#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include "lib/str.h"
#include "lib/util.h"
#include "utc.h"

#define DIGITS		"0123456789"
#define DAY_S		86400
/* A larger number of seconds would overflow in nanoseconds. */
#define SECONDS_MAX	INT64_C(9000000000)
#define DURATION_MS_MAX	9e15
/* A shorter number could be an ID, or a date such as 20261121. */
#define UNIX_DIGITS	10
#define TEXT_BYTES	128
/* The most years between two leap days. */
#define LEAP_GAP_MAX	8

static const struct {
	const char	*names;
	int64_t		 ms;
} units[] = {
	{ "ms msec msecs millisecond milliseconds", 1 },
	{ "s sec secs second seconds", 1000 },
	{ "m min mins minute minutes", 60000 },
	{ "h hr hrs hour hours", 3600000 },
	{ "d day days", DAY_MS },
	{ "w wk week weeks", 7 * DAY_MS },
};

/* Return the length of a unit, or 0 if it is unknown. */
static int64_t
find_unit(const char *name, size_t length)
{
	for (size_t i = 0; i < ARRAY_SIZE(units); i++)
		if (str_lists_word(units[i].names, name, length))
			return units[i].ms;
	return 0;
}

const char *
when_parse_duration(const char *text, int64_t *ms)
{
	double total = 0;

	*ms = 0;
	do {
		char *end;
		double number = strtod(text, &end);
		size_t length = strspn(text, DIGITS ".");
		int64_t unit_ms;

		if (length == 0 || end != text + length)
			return "is not a number";
		text = end + strspn(end, " ");
		length = strcspn(text, DIGITS " ");
		if (length == 0)
			return "has no unit";
		unit_ms = find_unit(text, length);
		if (unit_ms == 0)
			return "has an unknown unit";
		total += number * (double)unit_ms;
		text += length + strspn(text + length, " ");
	} while (*text != '\0');
	if (total > DURATION_MS_MAX)
		return "is too large";
	*ms = llround(total);
	return NULL;
}

int
when_parse_seconds(const char *text, int64_t min_ms, int64_t max_ms,
    int64_t *ms)
{
	char *end;
	double number = strtod(text, &end) * 1000;

	if (end != text && *end == '\0' && fabs(number) < DURATION_MS_MAX)
		*ms = llround(number);
	else if (when_parse_duration(text, ms) != NULL)
		return -EINVAL;
	return *ms >= min_ms && *ms <= max_ms ? 0 : -EINVAL;
}

/*
 * Copy a relative time in lower case, without "-", "now-" or " ago".  A final
 * "M" is left alone, and so is refused: it could mean minutes or months.
 */
static bool
copy_distance(char distance[TEXT_BYTES], const char *text)
{
	if (strlen(text) >= TEXT_BYTES)
		return false;
	if (str_has_prefix(text, "now-"))
		text += strlen("now");
	str_set(distance, TEXT_BYTES, text + (*text == '-'));
	for (char *at = distance; *at != '\0'; at++)
		if (*at != 'M' || isalpha((unsigned char)at[1]))
			*at = (char)tolower((unsigned char)*at);
	if (str_has_suffix(distance, " ago"))
		distance[strlen(distance) - strlen(" ago")] = '\0';
	return true;
}

int
when_parse_ago(const char *text, int64_t *ms)
{
	char distance[TEXT_BYTES];

	*ms = 0;
	if (strcasecmp(text, "now") == 0)
		return 0;
	return copy_distance(distance, text) &&
	    when_parse_duration(distance, ms) == NULL &&
	    *ms <= SECONDS_MAX * 1000 ? 0 : -EINVAL;
}

/* Move a time back by calendar months or years, as in "3 months ago". */
static bool
parse_months_ago(const char *text, struct tm *time)
{
	char distance[TEXT_BYTES], *unit;
	struct tm last = { 0 };
	long count;

	if (!copy_distance(distance, text) ||
	    !isdigit((unsigned char)distance[0]))
		return false;
	count = strtol(distance, &unit, 10);
	unit += strspn(unit, " ");
	if (count > 100000)
		return false;
	if (str_lists_word("y yr year years", unit, strlen(unit)))
		count *= 12;
	else if (!str_lists_word("mo month months", unit, strlen(unit)))
		return false;
	time->tm_mon -= (int)count;
	/* One month before 31 March is the last day of February. */
	last.tm_year = time->tm_year;
	last.tm_mon = time->tm_mon + 1;
	(void)timegm(&last);
	time->tm_mday = MIN(time->tm_mday, last.tm_mday);
	return true;
}

static bool
parse_unix_time(const char *text, int64_t *seconds)
{
	const char *digits = text + (*text == '@');
	size_t length = strspn(digits, DIGITS);

	*seconds = strtoll(digits, NULL, 10);
	return digits[length] == '\0' &&
	    (*text == '@' ? length > 0 : length == UNIX_DIGITS);
}

/*
 * Parse the start of the text with a format of strptime(3), and return the
 * rest.  Returns NULL, leaving *time alone, if there is no such date.
 */
static const char *
parse_form(const char *text, const char *form, struct tm *time)
{
	struct tm parsed = *time, normalized;
	const char *rest = strptime(text, form, &parsed);

	normalized = parsed;
	if (rest == NULL || timegm(&normalized) == (time_t)-1 ||
	    normalized.tm_mday != parsed.tm_mday)
		return NULL;
	*time = parsed;
	return rest;
}

/* Parse HH:MM[:SS[.fraction]][Z] like parse_form(), dropping the fraction. */
static const char *
parse_clock(const char *text, struct tm *time)
{
	const char *rest = parse_form(text, "%H:%M:%S", time);

	if (rest != NULL && *rest == '.' && isdigit((unsigned char)rest[1]))
		rest += 1 + strspn(rest + 1, DIGITS);
	if (rest == NULL)
		rest = parse_form(text, "%H:%M", time);
	if (rest != NULL && str_has_prefix(rest, " UTC"))
		return rest + strlen(" UTC");
	return rest != NULL && *rest == 'Z' ? rest + 1 : rest;
}

/* Parse a full date, "today" or "yesterday" like parse_form(). */
static const char *
parse_date(const char *text, struct tm *time)
{
	const char *rest;

	if (strncasecmp(text, "today", strlen("today")) == 0)
		return text + strlen("today");
	if (strncasecmp(text, "yesterday", strlen("yesterday")) == 0) {
		time->tm_mday--;
		(void)timegm(time);
		return text + strlen("yesterday");
	}
	if (strspn(text, DIGITS) != 4)
		return NULL;
	rest = parse_form(text, "%Y-%m-%d", time);
	return rest != NULL ? rest : parse_form(text, "%Y/%m/%d", time);
}

static bool
is_consumed(const char *rest)
{
	return rest != NULL && *rest == '\0';
}

static bool
parse_month(const char *text, struct tm *time)
{
	*time = (struct tm){ .tm_mday = 1 };
	return strspn(text, DIGITS) == 4 &&
	    is_consumed(parse_form(text, "%Y-%m", time));
}

/* Parse the time of day that follows a date, with an optional UTC offset. */
static bool
parse_after_date(const char *rest, struct tm *time)
{
	struct tm zone = { 0 };

	if (*rest != ' ' && *rest != 'T')
		return false;
	rest = parse_clock(rest + 1, time);
	if (rest != NULL && *rest != '\0')
		rest = strptime(rest, "%z", &zone);
	time->tm_sec -= (int)zone.tm_gmtoff;
	return is_consumed(rest);
}

/* Parse "MM-DD TIME" as its most recent occurrence. */
static bool
parse_without_year(const char *text, time_t now, struct tm *time)
{
	const struct tm today = *time;

	for (int years = 0; years <= LEAP_GAP_MAX; years++) {
		const char *rest;

		*time = today;
		time->tm_year -= years;
		rest = parse_form(text, "%m-%d", time);
		if (rest != NULL && parse_after_date(rest, time) &&
		    timegm(time) <= now)
			return true;
	}
	return false;
}

/* A time without a date, or without a year, is its most recent occurrence. */
static bool
parse_calendar(const char *text, time_t now, struct tm *time)
{
	const char *rest;

	gmtime_r(&now, time);
	if (parse_months_ago(text, time))
		return true;
	time->tm_hour = time->tm_min = time->tm_sec = 0;
	if ((rest = parse_date(text, time)) != NULL)
		return *rest == '\0' || parse_after_date(rest, time);
	if ((rest = parse_clock(text, time)) != NULL) {
		if (*rest == ' ')
			return is_consumed(parse_date(rest + 1, time));
		if (timegm(time) > now)
			time->tm_mday--;
		return *rest == '\0';
	}
	return parse_without_year(text, now, time) || parse_month(text, time);
}

int
when_parse(const char *text, int64_t now_ns, int64_t *time_ns)
{
	int64_t seconds, ago_ms;
	struct tm time;

	if (when_parse_ago(text, &ago_ms) == 0) {
		*time_ns = now_ns - ago_ms * NS_PER_MS;
		return 0;
	}
	if (parse_calendar(text, (time_t)(now_ns / NS_PER_S), &time))
		seconds = (int64_t)timegm(&time);
	else if (!parse_unix_time(text, &seconds))
		return -EINVAL;
	if (seconds > SECONDS_MAX || seconds < -SECONDS_MAX)
		return -EINVAL;
	*time_ns = seconds * NS_PER_S;
	return 0;
}

bool
when_is_time_of_day(const char *text)
{
	struct tm time = { .tm_year = 70, .tm_mday = 1 };

	return is_consumed(parse_clock(text, &time));
}

bool
when_is_zoneless(const char *text)
{
	const char *rest = strchr(text, ':');
	int64_t ago_ms;

	if (rest != NULL) {
		rest += strspn(rest, ":." DIGITS);
		rest += strspn(rest, " ");
		return strspn(rest, "Z+-") > 0 || str_has_prefix(rest, "UTC");
	}
	return when_parse_ago(text, &ago_ms) == 0 ||
	    text[strspn(text, "@" DIGITS)] == '\0';
}

int
when_parse_in(when_zone *zone, const char *text, int64_t now_ns,
    int64_t *time_ns)
{
	int64_t offset_s, local_ns;

	if (zone == NULL || when_is_zoneless(text))
		return when_parse(text, now_ns, time_ns);
	offset_s = zone(now_ns / NS_PER_S);
	if (when_parse(text, now_ns + offset_s * NS_PER_S, &local_ns) != 0)
		return -EINVAL;
	/* Daylight saving time may have changed between then and now. */
	*time_ns = local_ns - zone(local_ns / NS_PER_S - offset_s) * NS_PER_S;
	return 0;
}

static int
parse_end(when_zone *zone, const char *text, int64_t now_ns, int64_t start_ns,
    int64_t *end_ns)
{
	int64_t latest_ns = start_ns + UTC_DAY_NS - 1;

	if (!when_is_time_of_day(text))
		return when_parse_in(zone, text, now_ns, end_ns);
	/* A local day is shorter or longer if the clocks change during it. */
	if (zone != NULL && !when_is_zoneless(text))
		latest_ns += (zone(start_ns / NS_PER_S) -
		    zone(latest_ns / NS_PER_S)) * NS_PER_S;
	return when_parse_in(zone, text, latest_ns, end_ns);
}

/*
 * Return true if the first of two valid times continues in the second, as a
 * date does in a time of day.
 */
static bool
is_one_time(const char *first, const char *second)
{
	struct tm time = { .tm_year = 70, .tm_mday = 1 };

	return strcmp(first, "now") == 0 ||
	    (is_consumed(parse_date(first, &time)) &&
	    parse_clock(second, &time) != NULL) ||
	    (when_is_time_of_day(first) &&
	    is_consumed(parse_date(second, &time)));
}

/* Return true if "rest" starts with the offset of an RFC 3339 timestamp. */
static bool
has_negative_offset(const char *first, const char *rest)
{
	struct tm time = { .tm_year = 70, .tm_mday = 1 };
	const char *clock = parse_date(first, &time);

	return clock != NULL && *clock == 'T' &&
	    strlen(clock) >= strlen("THH:MM:SS") &&
	    is_consumed(clock + 1 + strspn(clock + 1, DIGITS ":.")) &&
	    *rest == '-' && strspn(rest + 1, DIGITS ":") == strlen("HH:MM");
}

int
when_parse_period(when_zone *zone, const char *text, int64_t now_ns,
    int64_t *start_ns, int64_t *end_ns)
{
	const char *end = text;
	char start[TEXT_BYTES];

	if (strlen(text) >= sizeof(start))
		return -EINVAL;
	/* Prefer two times, because "2h 30m" is also a single duration. */
	while ((end = strpbrk(end, " -")) != NULL) {
		end++;
		str_setf(start, sizeof(start), "%.*s", (int)(end - text) - 1,
		    text);
		if (when_parse_in(zone, start, now_ns, start_ns) == 0 &&
		    parse_end(zone, end, now_ns, *start_ns, end_ns) == 0 &&
		    !is_one_time(start, end) &&
		    !has_negative_offset(start, end - 1))
			break;
	}
	if (end == NULL) {
		*end_ns = now_ns;
		if (when_parse_in(zone, text, now_ns, start_ns) != 0)
			return -EINVAL;
	}
	/* An end far in the future means that the times are reversed. */
	return *start_ns < *end_ns && *end_ns < now_ns + UTC_DAY_NS / 2 ? 0 :
	    -EINVAL;
}

int
when_parse_day(const char *text, int64_t now_ns, bool last, int64_t *day)
{
	struct tm time;
	int64_t time_ns;

	/* A day such as 9999-12-31 is beyond the range of nanoseconds. */
	if (parse_month(text, &time)) {
		time.tm_mon += last;
		time.tm_mday -= last;
	} else if (strchr(text, ':') != NULL ||
	    !parse_calendar(text, (time_t)(now_ns / NS_PER_S), &time)) {
		if (when_parse(text, now_ns, &time_ns) != 0)
			return -EINVAL;
		*day = utc_day(time_ns);
		return 0;
	}
	*day = (int64_t)timegm(&time) / DAY_S;
	return 0;
}
