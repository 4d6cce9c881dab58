#include "query_period.h"

#include <ctype.h>
#include <inttypes.h>
#include <string.h>

#include "call.h"
#include "lib/str.h"
#include "lib/util.h"
#include "option.h"
#include "utc.h"
#include "when.h"

#define HOUR_S	3600

/* Format a time as "@SECONDS".  A distance is left to the daemon's clock. */
static const char *
resolve_moment(char result[WHEN_BYTES], const char *text, int64_t now_ns,
    const int64_t *since_ns)
{
	int64_t time_ns, ago_ms;

	if (when_parse_ago(text, &ago_ms) == 0 || (since_ns == NULL ?
	    when_parse_in(when_local, text, now_ns, &time_ns) :
	    when_parse_until(when_local, text, now_ns, *since_ns,
	    &time_ns)) != 0)
		return text;
	str_setf(result, WHEN_BYTES, "@%" PRId64, MAX(time_ns, 0) / NS_PER_S);
	return result;
}

/* Return true for "today" and "yesterday". */
static bool
is_named_day(const char *text)
{
	return text != NULL && isalpha((unsigned char)text[0]) &&
	    when_is_day(text);
}

/* Select a daily row by its date.  The local date can be ahead of the last. */
static const char *
resolve_day(char result[WHEN_BYTES], const char *text, int64_t now_ns)
{
	int64_t day;

	if (!is_named_day(text) ||
	    when_parse_day(when_local, text, now_ns, false, &day) != 0)
		return text;
	return when_format_bare(result, NULL, "%F",
	    MIN(day, utc_day(now_ns)) * (UTC_DAY_NS / NS_PER_S));
}

static bool
is_grouped_by(const struct verb_call *call, const char *one, const char *other)
{
	const char *by = call->options[VERB_OPTION_BY];

	return by != NULL && (strcasestr(by, one) != NULL ||
	    strcasestr(by, other) != NULL);
}

/*
 * Return the finer rows that a usage report needs in order to start at the
 * local midnight of today or yesterday, or NULL.
 */
static const char *
choose_rows(const struct verb_call *call, int64_t now_ns, int64_t since_ns)
{
	int64_t first_s = when_local(since_ns / NS_PER_S);
	int64_t last_s = when_local(now_ns / NS_PER_S);

	if (!is_named_day(call->options[VERB_OPTION_SINCE]) ||
	    (first_s == 0 && last_s == 0) ||
	    is_grouped_by(call, "day", "month") ||
	    is_grouped_by(call, "week", "week") ||
	    is_grouped_by(call, "hour", "minute"))
		return NULL;
	return first_s % HOUR_S == 0 && last_s % HOUR_S == 0 ? "hour" :
	    "minute";
}

int
query_period_add(char target[VERB_TARGET_BYTES], const struct verb_call *call,
    int64_t now_ns)
{
	const char *texts[] = { call->options[VERB_OPTION_SINCE],
		call->options[VERB_OPTION_UNTIL] }, *rows = NULL;
	char result[WHEN_BYTES];
	int64_t since_ns = 0;
	bool is_daily = false;
	int error = 0;

	if (texts[0] != NULL)
		(void)when_parse_in(when_local, texts[0], now_ns, &since_ns);
	if (call->verb->id == VERB_USAGE) {
		rows = choose_rows(call, now_ns, since_ns);
		is_daily = rows == NULL &&
		    !is_grouped_by(call, "hour", "minute");
	}
	for (size_t i = 0; error == 0 && i < ARRAY_SIZE(texts); i++) {
		const char *text = texts[i];

		if (text == NULL)
			continue;
		if (is_daily && when_is_day(text))
			text = resolve_day(result, text, now_ns);
		/* The API counts events by their sequence number. */
		else if (call->verb->id != VERB_EVENTS)
			text = resolve_moment(result, text, now_ns,
			    i == 0 ? NULL : &since_ns);
		error = verb_query(target, i == 0 ? "since" : "until", text);
	}
	return error == 0 && rows != NULL ? verb_query(target, "period", rows) :
	    error;
}

bool
query_period_splits_day(const struct verb_call *call)
{
	const char *texts[] = { call->options[VERB_OPTION_SINCE],
		call->options[VERB_OPTION_UNTIL] };
	int64_t ago_ms;

	for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
		if (texts[i] != NULL &&
		    (when_parse_ago(texts[i], &ago_ms) == 0 ?
		    ago_ms % (UTC_DAY_NS / NS_PER_MS) != 0 :
		    !when_is_day(texts[i])))
			return true;
	return false;
}
