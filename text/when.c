#include "lib/str.h"
#include "lib/util.h"
#include "when.h"

#include <ctype.h>
#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include "utc.h"

#define DAY_S		86400
#define SECONDS_MAX	INT64_C(9000000000)

static const struct {
	const char	*names;
	int64_t		 seconds;
} spans[] = {
	{ "s sec secs second seconds", 1 }, { "m min mins minute minutes", 60 },
	{ "h hr hrs hour hours", 3600 }, { "d day days", DAY_S },
	{ "w wk week weeks", 7 * DAY_S },
};

/* Parse the entire text as a duration such as "2h30m" or "10 minutes ago". */
static bool
parse_ago(const char *text, int64_t *seconds)
{
	int64_t number, total = 0;
	size_t length, i;
	char *end;

	text += *text == '-';
	do {
		if (!isdigit((unsigned char)*text))
			return false;
		number = strtoll(text, &end, 10);
		end += *end == ' ';
		length = strcspn(end, " 0123456789");
		for (i = 0; !str_lists_word(spans[i].names, end, length);)
			if (++i == ARRAY_SIZE(spans))
				return false;
		if (length == 0 || number > SECONDS_MAX ||
		    (total += number * spans[i].seconds) > SECONDS_MAX)
			return false;
		text = end + length;
	} while (*text != '\0' && strcmp(text, " ago") != 0);
	*seconds = total;
	return true;
}

static bool
parse_number(const char *text, int64_t *seconds)
{
	char *end;

	if (*text != '@' || !isdigit((unsigned char)text[1]))
		return false;
	*seconds = strtoll(text + 1, &end, 10);
	return *end == '\0' && *seconds < SECONDS_MAX;
}

/* Parse the entire text with one format, rejecting dates that do not exist. */
static bool
parse_form(const char *text, const char *form, struct tm *time)
{
	struct tm wanted;
	const char *end = strptime(text, form, time);
	time_t second;

	if (end == NULL)
		return false;
	end += *end == 'Z';
	if (*end != '\0')
		return false;
	wanted = *time;
	second = timegm(time);
	return second != (time_t)-1 && time->tm_mday == wanted.tm_mday &&
	    time->tm_mon == wanted.tm_mon;
}

static bool
parse_forms(const char *text, const char *const *forms,
    const struct tm *today, struct tm *time)
{
	size_t i;

	for (i = 0; forms[i] != NULL; i++) {
		*time = *today;
		time->tm_sec = 0;
		if (parse_form(text, forms[i], time))
			return true;
	}
	return false;
}

int
when_parse(const char *text, int64_t now_ns, int64_t *time_ns)
{
	static const char *const clocks[] = { "%H:%M:%S", "%H:%M", NULL };
	static const char *const days[] = { "%m-%d %H:%M:%S", "%m-%d %H:%M",
		"%m-%dT%H:%M:%S", "%m-%dT%H:%M", NULL };
	static const char *const dates[] = { "%Y-%m-%d %H:%M:%S",
		"%Y-%m-%d %H:%M", "%Y-%m-%dT%H:%M:%S", "%Y-%m-%dT%H:%M",
		NULL };
	time_t now = (time_t)(now_ns / NS_PER_S);
	struct tm today, time;
	int64_t seconds;

	gmtime_r(&now, &today);
	if (strcmp(text, "now") == 0) {
		*time_ns = now_ns;
		return 0;
	}
	if (parse_ago(text, &seconds)) {
		*time_ns = now_ns - seconds * NS_PER_S;
		return 0;
	}
	if (parse_number(text, &seconds)) {
		*time_ns = seconds * NS_PER_S;
		return 0;
	}
	if (parse_forms(text, clocks, &today, &time)) {
		if (timegm(&time) > now)
			time.tm_mday--;
	} else if (parse_forms(text, days, &today, &time)) {
		if (timegm(&time) > now)
			time.tm_year--;
	} else if (!parse_forms(text, dates, &today, &time)) {
		return -EINVAL;
	}
	seconds = (int64_t)timegm(&time);
	if (seconds > SECONDS_MAX || seconds < -SECONDS_MAX)
		return -EINVAL;
	*time_ns = seconds * NS_PER_S;
	return 0;
}

/* Move a time back by a span such as "3 months ago", "2wk" or "1y". */
static bool
parse_words_ago(const char *text, struct tm *time)
{
	static const struct {
		const char	*names;
		int		 hours, months;
	} units[] = {
		{ " h hr hrs hour hours ", 1, 0 }, { " d day days ", 24, 0 },
		{ " w wk week weeks ", 7 * 24, 0 },
		{ " mo month months ", 0, 1 }, { " y yr year years ", 0, 12 },
	};
	struct tm last = { 0 };
	char *end, word[16];
	long count = strtol(text, &end, 10);
	size_t length, i;

	end += strspn(end, " ");
	length = strcspn(end, " ");
	if (!isdigit((unsigned char)*text) || count > 100000 || length > 8 ||
	    (end[length] != '\0' && strcasecmp(end + length, " ago") != 0))
		return false;
	snprintf(word, sizeof(word), " %.*s ", (int)length, end);
	for (i = 0; strcasestr(units[i].names, word) == NULL;)
		if (++i == ARRAY_SIZE(units))
			return false;
	time->tm_mon -= (int)count * units[i].months;
	/* One month before 31 March is the last day of February. */
	last.tm_year = time->tm_year;
	last.tm_mon = time->tm_mon + 1;
	(void)timegm(&last);
	time->tm_mday = MIN(time->tm_mday, last.tm_mday);
	time->tm_hour -= (int)count * units[i].hours;
	return true;
}

int
when_parse_day(const char *text, int64_t now_ns, bool last, int64_t *day)
{
	static const char *const dates[] = { "%Y-%m-%d", "%Y/%m/%d", NULL };
	time_t now = (time_t)(now_ns / NS_PER_S);
	struct tm time, date = { 0 }, first = { .tm_mday = 1 };
	bool has_year = strspn(text, "0123456789") == 4;
	int64_t time_ns;

	gmtime_r(&now, &time);
	if (strcasecmp(text, "yesterday") == 0) {
		time.tm_mday--;
	} else if (has_year && parse_forms(text, dates, &first, &date)) {
		time = date;
	} else if (has_year && parse_form(text, "%Y-%m", &first)) {
		time = first;
		time.tm_mon += last;
		time.tm_mday -= last;
	} else if (strcasecmp(text, "today") != 0 &&
	    !parse_words_ago(text, &time)) {
		if (when_parse(text, now_ns, &time_ns) != 0)
			return -EINVAL;
		*day = utc_day(time_ns);
		return 0;
	}
	*day = (int64_t)timegm(&time) / DAY_S;
	return 0;
}
