#include "period.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <rrd.h>

#include "lib/util.h"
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

/* Convert *time_ns, or parse the text in rrdtool's syntax if that is NULL. */
static int
parse_time(const char *name, const char *text, const int64_t *time_ns,
    rrd_time_value_t *value)
{
	char spelled[TEXT_BYTES];

	if (time_ns != NULL) {
		*value = (rrd_time_value_t){ .type = ABSOLUTE_TIME };
		localtime_r(&(time_t){ *time_ns / NS_PER_S }, &value->tm);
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
 * Return the time from which a time of day in --end counts.  It follows a start
 * that ends with a time of day.  After any other start it is today's, as in
 * rrdtool, even if that extends the graph into the future.
 */
static int64_t
find_origin(const char *start, int64_t now_ns)
{
	const char *colon = strchr(start, ':');
	int64_t start_ns = now_ns;

	if (colon == NULL ||
	    (strchr(colon, ' ') != NULL && !when_is_zoneless(start)) ||
	    when_parse_in(when_local, start, now_ns, &start_ns) != 0)
		(void)when_parse_in(when_local, "today", now_ns, &start_ns);
	return start_ns;
}

/* A day before a local time is the same time of day, whatever its offset. */
static void
release_offset(const char *text, rrd_time_value_t *value,
    const rrd_time_value_t *other)
{
	if (value->type == ABSOLUTE_TIME && other->type != ABSOLUTE_TIME &&
	    !when_is_zoneless(text) && (other->tm.tm_mday != 0 ||
	    other->tm.tm_mon != 0 || other->tm.tm_year != 0))
		value->tm.tm_isdst = -1;
}

int
period_parse(const char *start, const char *end, int64_t now_s,
    int64_t *start_s, int64_t *end_s)
{
	int64_t now_ns = now_s * NS_PER_S, start_ns, end_ns;
	rrd_time_value_t from, to;
	time_t first, last;
	int error;

	tzset();
	if (end == NULL)
		end = "now";
	error = start == NULL ?
	    when_parse_in(when_local, end, now_ns, &end_ns) :
	    when_parse_end(when_local, end, now_ns, find_origin(start, now_ns),
	    &end_ns);
	if (start == NULL)
		start = "end-1h";
	if (parse_time("start", start, when_parse_in(when_local, start, now_ns,
	    &start_ns) == 0 ? &start_ns : NULL, &from) != 0 ||
	    parse_time("end", end, error == 0 ? &end_ns : NULL, &to) != 0)
		return -EINVAL;
	release_offset(start, &from, &to);
	release_offset(end, &to, &from);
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
