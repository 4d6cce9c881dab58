#include "period.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <rrd.h>

#include "lib/util.h"
#include "utc.h"
#include "when.h"

#define TEXT_BYTES	256

/*
 * rrdtool guesses that a small number of "m" means months, so spell the unit
 * out.  Its guess is right only after years, as in "-1y6m".  Returns false if
 * the text is too long.
 */
static bool
spell_minutes(char spelled[TEXT_BYTES], const char *text)
{
	bool after_number = false, after_years = false;
	char *end = spelled;

	for (; *text != '\0'; text++) {
		if (end + sizeof("min") > spelled + TEXT_BYTES)
			return false;
		*end++ = *text;
		if (after_number && !after_years && *text == 'm' &&
		    !isalpha((unsigned char)text[1]))
			end = mempcpy(end, "in", strlen("in"));
		if (after_number && isalpha((unsigned char)*text))
			after_years = *text == 'y' && text[-1] != ' ';
		if (*text != ' ')
			after_number = isdigit((unsigned char)*text);
	}
	*end = '\0';
	return true;
}

static int64_t
find_offset_s(int64_t second)
{
	struct tm parts = { 0 };

	localtime_r(&(time_t){ second }, &parts);
	return parts.tm_gmtoff;
}

static int
parse_time(const char *name, const char *text, int64_t now_ns,
    rrd_time_value_t *value)
{
	char spelled[TEXT_BYTES];
	int64_t time_ns;

	if (when_parse_in(find_offset_s, text, now_ns, &time_ns) == 0) {
		*value = (rrd_time_value_t){ .type = ABSOLUTE_TIME };
		localtime_r(&(time_t){ time_ns / NS_PER_S }, &value->tm);
		/* A day before a local time is the same time of day. */
		if (!when_is_zoneless(text))
			value->tm.tm_isdst = -1;
		return 0;
	}
	if (spell_minutes(spelled, text) &&
	    rrd_parsetime(spelled, value) == NULL)
		return 0;
	fprintf(stderr, "drovergraph: invalid --%s \"%s\": expected "
	    WHEN_ALLOWED ", or a time of rrdtool such as end-6h\n", name, text);
	return -EINVAL;
}

/*
 * Return the latest time that a time of day in --end can mean.  It follows a
 * start that ends with a time of day.  After any other start it is today's, as
 * in rrdtool, even if that extends the graph into the future.
 */
static int64_t
find_latest_end(const char *start, int64_t now_ns)
{
	const char *colon;
	int64_t start_ns = now_ns, end_ns;

	if (start == NULL)
		return now_ns;
	colon = strchr(start, ':');
	if (colon == NULL || strchr(colon, ' ') != NULL ||
	    when_parse_in(find_offset_s, start, now_ns, &start_ns) != 0)
		(void)when_parse_in(find_offset_s, "today", now_ns, &start_ns);
	/* A local day is shorter or longer if the clocks change during it. */
	end_ns = start_ns + UTC_DAY_NS - 1;
	return end_ns + (find_offset_s(start_ns / NS_PER_S) -
	    find_offset_s(end_ns / NS_PER_S)) * NS_PER_S;
}

int
period_parse(const char *start, const char *end, int64_t now_s,
    int64_t *start_s, int64_t *end_s)
{
	int64_t now_ns = now_s * NS_PER_S;
	rrd_time_value_t from, to;
	time_t first, last;

	tzset();
	if (end == NULL)
		end = "now";
	if (parse_time("start", start == NULL ? "end-1h" : start, now_ns,
	    &from) != 0 ||
	    parse_time("end", end, when_is_time_of_day(end) ?
	    find_latest_end(start, now_ns) : now_ns, &to) != 0)
		return -EINVAL;
	if (rrd_proc_start_end(&from, &to, &first, &last) != 0) {
		fprintf(stderr, "drovergraph: %s\n", rrd_get_error());
		return -EINVAL;
	}
	if (first >= last) {
		fputs("drovergraph: the start time must be before the end "
		    "time\n", stderr);
		return -EINVAL;
	}
	*start_s = first;
	*end_s = last;
	return 0;
}
