#include "option.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "lib/clock.h"
#include "lib/str.h"
#include "text.h"
#include "when.h"

#define COUNT_DIGITS_MAX	18

const struct verb_option_row verb_options[VERB_OPTIONS] = {
#define VERB_OPTION(NAME, letter, name, argument, complete, PLACE,	\
    TYPE, member, help)							\
	{ letter, name, argument, complete, VERB_PLACE_##PLACE,		\
	    VERB_TYPE_##TYPE, member, help },
#include <drover/tables/verb_options.def>
#undef VERB_OPTION
};

bool
verb_takes(const struct verb *verb, enum verb_option option)
{
	const char *name = verb_options[option].name;

	return str_lists_word(verb->options, name, strlen(name));
}

const char *
verb_option_text(enum verb_option option, char text[32])
{
	const struct verb_option_row *row = &verb_options[option];

	if (row->letter != 0)
		str_fmt(text, 32, "-%c", row->letter);
	else
		str_fmt(text, 32, "--%s", row->name);
	return text;
}

const char *
verb_span(const char *text, int64_t *span_ms)
{
	const char *why = when_parse_duration(text, span_ms);

	if (why == NULL && *span_ms == 0)
		why = "must be greater than zero";
	return why;
}

static bool
is_count(const char *value)
{
	size_t digits = strspn(value, "0123456789");

	return digits > 0 && digits <= COUNT_DIGITS_MAX &&
	    value[digits] == '\0';
}

static bool
is_time(const char *value)
{
	int64_t time_ns;

	return when_parse_in(when_local, value, clock_ns(CLOCK_REALTIME),
	    &time_ns) == 0;
}

int
verb_option_check(const struct verb *verb, enum verb_option option,
    const char *value, char diagnostic[VERB_DIAGNOSTIC_BYTES])
{
	char clean[64], text[32];
	const char *why = NULL;
	int64_t span_ms;

	if (option == VERB_OPTION_SINCE && verb->id == VERB_EVENTS &&
	    !is_count(value) && !is_time(value))
		why = "is not a whole number or a time; expected a sequence "
		    "number, " WHEN_ALLOWED;
	if ((option == VERB_OPTION_SINCE || option == VERB_OPTION_UNTIL) &&
	    verb->id == VERB_REQUESTS && !is_time(value))
		why = "is not a valid time; expected " WHEN_ALLOWED;
	switch (verb_options[option].type) {
	case VERB_TYPE_COUNT:
		if (!is_count(value))
			why = "is not a whole number";
		break;
	case VERB_TYPE_SPAN:
		if (option != VERB_OPTION_OVERLAP ||
		    (strcmp(value, "0") != 0 && strcmp(value, "0s") != 0))
			why = verb_span(value, &span_ms);
		break;
	case VERB_TYPE_MOMENT:
		if (!is_time(value))
			why = "is not a valid time; expected " WHEN_ALLOWED;
		break;
	default:
		break;
	}
	if (why == NULL)
		return 0;
	text_clean(clean, sizeof(clean), value);
	str_fmt(diagnostic, VERB_DIAGNOSTIC_BYTES, "%s \"%s\" %s%s",
	    verb_option_text(option, text), clean, why,
	    verb_options[option].type == VERB_TYPE_SPAN ?
	    "; expected " WHEN_DURATION_ALLOWED : "");
	return -EINVAL;
}
