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

/*
 * "wall_ns" is the local time from which drover's syntax counts back, and
 * "offset_ns" is how far that is ahead of UTC.
 */
static int
parse_time(const char *name, const char *text, int64_t wall_ns,
    int64_t offset_ns, rrd_time_value_t *value)
{
	bool zoneless = when_is_zoneless(text);
	char spelled[TEXT_BYTES];
	int64_t time_ns;

	if (when_parse(text, zoneless ? wall_ns - offset_ns : wall_ns,
	    &time_ns) == 0) {
		*value = (rrd_time_value_t){ .type = ABSOLUTE_TIME };
		if (zoneless) {
			localtime_r(&(time_t){ time_ns / NS_PER_S },
			    &value->tm);
			return 0;
		}
		gmtime_r(&(time_t){ time_ns / NS_PER_S }, &value->tm);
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
	int64_t start_ns;

	if (start == NULL)
		return now_ns;
	colon = strchr(start, ':');
	if (colon == NULL || strchr(colon, ' ') != NULL ||
	    when_parse(start, now_ns, &start_ns) != 0)
		start_ns = now_ns - now_ns % UTC_DAY_NS;
	return start_ns + UTC_DAY_NS - 1;
}

int
period_parse(const char *start, const char *end, int64_t now_s,
    int64_t *start_s, int64_t *end_s)
{
	struct tm now = { 0 };
	int64_t offset_ns, wall_ns;
	rrd_time_value_t from, to;
	time_t first, last;

	tzset();
	localtime_r(&(time_t){ now_s }, &now);
	offset_ns = now.tm_gmtoff * NS_PER_S;
	wall_ns = now_s * NS_PER_S + offset_ns;
	if (end == NULL)
		end = "now";
	if (parse_time("start", start == NULL ? "end-1h" : start, wall_ns,
	    offset_ns, &from) != 0 ||
	    parse_time("end", end, when_is_time_of_day(end) ?
	    find_latest_end(start, wall_ns) : wall_ns, offset_ns, &to) != 0)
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
