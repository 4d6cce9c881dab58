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

/* The zone in which a date and a time of day are read. */
struct when_reading {
	when_zone	*zone;		/* NULL if the offset is fixed */
	int64_t		 offset_s;
	int64_t		 now_s;
};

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

		if (number < 0)
			return "is negative";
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

int64_t
when_local(int64_t second)
{
	struct tm parts;

	return localtime_r(&(time_t){ second }, &parts) != NULL ?
	    parts.tm_gmtoff : 0;
}

bool
when_local_is_utc(void)
{
	tzset();
	return timezone == 0 && !daylight;
}

static int64_t
get_offset_s(const struct when_reading *reading, int64_t second)
{
	return reading->zone != NULL ? reading->zone(second) :
	    reading->offset_s;
}

/*
 * Convert a reading of the zone's clock to Unix time.  A time that is skipped
 * counts as if the clock had not changed yet.  One that is repeated means its
 * second occurrence if that has passed.
 */
static int64_t
resolve(const struct when_reading *reading, int64_t local_s)
{
	int64_t old_s = local_s - get_offset_s(reading, local_s - DAY_S);
	int64_t new_s = local_s - get_offset_s(reading, local_s + DAY_S);

	if (new_s + get_offset_s(reading, new_s) != local_s)
		return old_s;
	return new_s <= reading->now_s ||
	    old_s + get_offset_s(reading, old_s) != local_s ? new_s : old_s;
}

/* Return the first moment of a day, which is counted from 1970. */
static int64_t
find_midnight(when_zone *zone, int64_t day)
{
	const struct when_reading reading = { zone, 0, INT64_MIN };

	return resolve(&reading, day * DAY_S);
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

/* Parse HH:MM[:SS[.fraction]] like parse_form(), dropping the fraction. */
static const char *
parse_clock(const char *text, struct tm *time)
{
	const char *rest = parse_form(text, "%H:%M:%S", time);

	if (rest != NULL && *rest == '.' && isdigit((unsigned char)rest[1]))
		rest += 1 + strspn(rest + 1, DIGITS);
	return rest != NULL ? rest : parse_form(text, "%H:%M", time);
}

/* Parse the local zone's name for summer or winter, as strptime() does "%z". */
static const char *
parse_abbreviation(const char *text, struct tm *zone)
{
	size_t length = strcspn(text, " ");

	for (int64_t days = 0; days < 365; days += 30)
		if (localtime_r(&(time_t){ time(NULL) - days * DAY_S },
		    zone) != NULL &&
		    str_lists_word(zone->tm_zone, text, length))
			return text + length;
	return NULL;
}

/*
 * Copy a time without the zone that follows its time of day, and store the
 * zone's offset.  Returns false if the text names no zone.
 */
static bool
cut_zone(char bare[TEXT_BYTES], const char *text, int64_t *offset_s)
{
	const char *colon = strchr(text, ':'), *start, *name, *end = NULL;
	struct tm zone = { 0 };

	str_clip(bare, TEXT_BYTES, text);
	if (colon == NULL)
		return false;
	start = colon + strspn(colon, ":." DIGITS);
	name = start + (*start == ' ');
	if (str_has_prefix(name, "UTC"))
		end = name + strlen("UTC");
	else if (*name == 'Z')
		end = name + 1;
	/* Without a date, "14:00-15:00" is a period. */
	else if (*name == '+' || (*name == '-' &&
	    (name > start || text + strcspn(text, " T") < colon)))
		end = strptime(name, "%z", &zone);
	else if (isupper((unsigned char)*name))
		end = parse_abbreviation(name, &zone);
	if (end == NULL || (*end != '\0' && *end != ' '))
		return false;
	str_fmt(bare, TEXT_BYTES, "%.*s%s", (int)(start - text), text, end);
	*offset_s = zone.tm_gmtoff;
	return true;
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

static bool
parse_after_date(const char *rest, struct tm *time)
{
	return (*rest == ' ' || *rest == 'T') &&
	    is_consumed(parse_clock(rest + 1, time));
}

static bool
has_passed(const struct when_reading *reading, struct tm time)
{
	return resolve(reading, timegm(&time)) <= reading->now_s;
}

/* Parse "MM-DD TIME" as its most recent occurrence. */
static bool
parse_without_year(const char *text, const struct when_reading *reading,
    struct tm *time)
{
	const struct tm today = *time;

	for (int years = 0; years <= LEAP_GAP_MAX; years++) {
		const char *rest;

		*time = today;
		time->tm_year -= years;
		rest = parse_form(text, "%m-%d", time);
		if (rest != NULL && parse_after_date(rest, time) &&
		    has_passed(reading, *time))
			return true;
	}
	return false;
}

/* A time without a date, or without a year, is its most recent occurrence. */
static bool
parse_calendar(const char *text, const struct when_reading *reading,
    struct tm *time)
{
	const char *rest;

	gmtime_r(&(time_t){ reading->now_s +
	    get_offset_s(reading, reading->now_s) }, time);
	if (parse_months_ago(text, time))
		return true;
	time->tm_hour = time->tm_min = time->tm_sec = 0;
	if ((rest = parse_date(text, time)) != NULL)
		return *rest == '\0' || parse_after_date(rest, time);
	if ((rest = parse_clock(text, time)) != NULL) {
		if (*rest == ' ')
			return is_consumed(parse_date(rest + 1, time));
		if (!has_passed(reading, *time))
			time->tm_mday--;
		return *rest == '\0';
	}
	return parse_without_year(text, reading, time) ||
	    parse_month(text, time);
}

int
when_parse_in(when_zone *zone, const char *text, int64_t now_ns,
    int64_t *time_ns)
{
	struct when_reading reading = { zone, 0, now_ns / NS_PER_S };
	char bare[TEXT_BYTES];
	int64_t seconds, ago_ms;
	struct tm time;

	if (when_parse_ago(text, &ago_ms) == 0) {
		*time_ns = now_ns - ago_ms * NS_PER_MS;
		return 0;
	}
	if (strlen(text) >= sizeof(bare))
		return -EINVAL;
	if (cut_zone(bare, text, &reading.offset_s))
		reading.zone = NULL;
	if (parse_calendar(bare, &reading, &time)) {
		/* A day starts at the first of two midnights. */
		if (when_is_day(text))
			reading.now_s = INT64_MIN;
		seconds = resolve(&reading, timegm(&time));
	} else if (!parse_unix_time(text, &seconds)) {
		return -EINVAL;
	}
	if (seconds > SECONDS_MAX || seconds < -SECONDS_MAX)
		return -EINVAL;
	*time_ns = seconds * NS_PER_S;
	return 0;
}

bool
when_is_time_of_day(const char *text)
{
	struct tm time = { .tm_year = 70, .tm_mday = 1 };
	char bare[TEXT_BYTES];
	int64_t offset_s;

	(void)cut_zone(bare, text, &offset_s);
	return is_consumed(parse_clock(bare, &time));
}

bool
when_is_zoneless(const char *text)
{
	char bare[TEXT_BYTES];
	int64_t ignored;

	return cut_zone(bare, text, &ignored) ||
	    when_parse_ago(text, &ignored) == 0 ||
	    text[strspn(text, "@" DIGITS)] == '\0';
}

bool
when_is_day(const char *text)
{
	return strchr(text, ':') == NULL && !when_is_zoneless(text);
}

int
when_parse_end(when_zone *zone, const char *text, int64_t now_ns,
    int64_t start_ns, int64_t *end_ns)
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
		    when_parse_end(zone, end, now_ns, *start_ns, end_ns) == 0 &&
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
when_parse_day(when_zone *zone, const char *text, int64_t now_ns, bool last,
    int64_t *day)
{
	const struct when_reading reading = { zone, 0, now_ns / NS_PER_S };
	struct tm time;
	int64_t time_ns;

	/* A day such as 9999-12-31 is beyond the range of nanoseconds. */
	if (parse_month(text, &time)) {
		time.tm_mon += last;
		time.tm_mday -= last;
	} else if (!when_is_day(text) ||
	    !parse_calendar(text, &reading, &time)) {
		if (when_parse_in(zone, text, now_ns, &time_ns) != 0)
			return -EINVAL;
		*day = utc_day(time_ns);
		return 0;
	}
	*day = (int64_t)timegm(&time) / DAY_S;
	return 0;
}

static int64_t
get_day(when_zone *zone, int64_t time_ns)
{
	int64_t second = time_ns / NS_PER_S;

	return (second + (zone != NULL ? zone(second) : 0)) / DAY_S;
}

int
when_parse_until(when_zone *zone, const char *text, int64_t now_ns,
    int64_t since_ns, int64_t *until_ns)
{
	int64_t day;

	if (when_parse_in(zone, text, now_ns, until_ns) != 0)
		return -EINVAL;
	if (when_is_day(text) &&
	    when_parse_day(zone, text, now_ns, true, &day) == 0)
		*until_ns = (find_midnight(zone, day + 1) - 1) * NS_PER_S;
	/* At 14:05, the period from 14:00 until 14:10 has not ended yet. */
	else if (when_is_time_of_day(text) &&
	    get_day(zone, *until_ns) < get_day(zone, since_ns))
		(void)when_parse_end(zone, text, now_ns, since_ns, until_ns);
	/* Times are printed without their fraction of a second. */
	if (*until_ns % NS_PER_S == 0)
		*until_ns += NS_PER_S - 1;
	return 0;
}

const char *
when_format_zone(char text[WHEN_BYTES], int64_t offset_s)
{
	int minutes = (int)(llabs(offset_s) / 60);

	if (offset_s == 0)
		return str_clip(text, WHEN_BYTES, "UTC");
	str_fmt(text, WHEN_BYTES, "%c%02d:%02d", offset_s < 0 ? '-' : '+',
	    minutes / 60, minutes % 60);
	return text;
}

const char *
when_format_bare(char text[WHEN_BYTES], when_zone *zone, const char *form,
    int64_t second)
{
	time_t local = (time_t)(second + (zone != NULL ? zone(second) : 0));
	struct tm parts;

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral"
	if (gmtime_r(&local, &parts) == NULL ||
	    strftime(text, WHEN_BYTES, form, &parts) == 0)
		str_clip(text, WHEN_BYTES, "-");
#pragma GCC diagnostic pop
	return text;
}

const char *
when_format(char text[WHEN_BYTES], when_zone *zone, const char *form,
    int64_t second, int64_t heading_s)
{
	const struct when_reading reading = { zone, 0, heading_s };
	int64_t offset_s = get_offset_s(&reading, second);
	char name[WHEN_BYTES];

	when_format_bare(text, zone, form, second);
	if (heading_s == WHEN_ALONE ||
	    offset_s != get_offset_s(&reading, heading_s) ||
	    resolve(&reading, second + offset_s) != second)
		str_add(text, WHEN_BYTES, " %s",
		    when_format_zone(name, offset_s));
	return text;
}

const char *
when_text(char text[WHEN_BYTES], int64_t second)
{
	/* A daemon must notice that the machine's zone has been changed. */
	tzset();
	return when_format(text, when_local, "%F %T", second, WHEN_ALONE);
}
