#include "options.h"

#include <errno.h>
#include <getopt.h>
#include <stdarg.h>
#include <string.h>

#include "exhaustion.h"
#include "layout.h"
#include "lib/str.h"
#include "text.h"
#include "usage.h"

#define BAR_MIN		0.1
#define BAR_MAX		100
#define MESSAGE_BYTES	2048

static const struct option long_options[] = {
#define OPTION(letter, name, argument, complete, help)			\
	{ name, (argument)[0] != '\0', NULL, letter },
#include <drover/tables/options_drover_detect.def>
#undef OPTION
	{ NULL, 0, NULL, 0 }
};

void
detect_options_usage(FILE *stream)
{
	fputs("usage: drover-detect [options] [file ...]\n", stream);
#define OPTION(letter, name, argument, complete, help)			\
	usage_option(stream, letter, name, argument, help);
#include <drover/tables/options_drover_detect.def>
#undef OPTION
}

void
input_error(const char *file, size_t line, const char *format, ...)
{
	char raw[MESSAGE_BYTES], what[MESSAGE_BYTES], where[MESSAGE_BYTES];
	va_list arguments;

	va_start(arguments, format);
	str_vfmt(raw, sizeof(raw), format, arguments);
	va_end(arguments);
	text_clean(what, sizeof(what), raw);
	text_clean(where, sizeof(where), file);
	if (line > 0)
		fprintf(stderr, "drover-detect: %s:%zu: %s\n", where, line,
		    what);
	else
		fprintf(stderr, "drover-detect: %s: %s\n", where, what);
}

static int
add_pattern(struct column_patterns *list, const char *pattern)
{
	if (list->count == PATTERNS_MAX) {
		input_error(pattern, 0, "too many patterns (the limit is %d)",
		    PATTERNS_MAX);
		return -EINVAL;
	}
	list->patterns[list->count++] = pattern;
	return 0;
}

static int
parse_threshold(struct detect_options *options, const char *text)
{
	if (cell_number(text, '.', &options->bar) && options->bar >= BAR_MIN &&
	    options->bar <= BAR_MAX)
		return 0;
	input_error("--bar", 0,
	    "invalid threshold \"%s\": expected a number from %g to %d", text,
	    BAR_MIN, BAR_MAX);
	return -EINVAL;
}

static int
parse_date_order(struct detect_options *options, const char *text)
{
	options->dates = strcasecmp(text, "dmy") == 0 ? DATES_DAY_FIRST :
	    strcasecmp(text, "mdy") == 0 ? DATES_MONTH_FIRST : DATES_UNKNOWN;
	if (options->dates != DATES_UNKNOWN)
		return 0;
	input_error("--dates", 0,
	    "invalid date order \"%s\": expected dmy or mdy", text);
	return -EINVAL;
}

static int
parse_resource(struct detect_options *options, const char *text)
{
	options->resource = exhaustion_find(text);
	if (options->resource != NULL)
		return 0;
	input_error("--predict", 0, "invalid resource \"%s\": expected memory, "
	    "gpu-memory, disk, memory-limit or file-limit", text);
	return -EINVAL;
}

static int
apply_option(struct detect_options *options, int code, const char *value)
{
	switch (code) {
	case 'b': return parse_threshold(options, value);
	case 'c': return add_pattern(&options->counters, value);
	case 'd': return parse_date_order(options, value);
	case 'h': options->help = true; return 0;
	case 'p': return parse_resource(options, value);
	case 's': options->scores = true; return 0;
	case 't': options->time = value; return 0;
	case 'V': options->version = true; return 0;
	case 'x': return add_pattern(&options->excluded, value);
	}
	return -EINVAL;
}

int
detect_options_parse(struct detect_options *options, int argc, char **argv)
{
	int code;

	*options = (struct detect_options){ .bar = 1 };
	while ((code = usage_getopt("drover-detect", "", argc, argv,
	    long_options)) != -1)
		if (code == '?' || apply_option(options, code, optarg) != 0)
			return -EINVAL;
	if (options->resource != NULL && (options->scores ||
	    options->bar != 1 || options->counters.count > 0)) {
		input_error("--predict", 0,
		    "cannot be combined with --bar, --counter or --scores");
		return -EINVAL;
	}
	options->first = optind;
	return 0;
}
