#include "droverstat.h"

#include <ctype.h>
#include <errno.h>
#include <getopt.h>
#include <stdlib.h>
#include <string.h>

#include "usage.h"
#include "when.h"

#define INTERVAL_MS_MIN		100
#define INTERVAL_MS_MAX		3600000

/* This bit is set in the getopt_long() code of options without a short form. */
#define LONG_ONLY		0x100
#define OPTION_CODE(letter, name)					\
	((letter) != 0 ? (letter) : (LONG_ONLY | (name)[0]))

static const struct option long_options[] = {
#define OPTION(letter, name, argument, complete, help)			\
	{ name, (argument)[0] != '\0', NULL, OPTION_CODE(letter, name) },
#include <drover/tables/options_droverstat.def>
#undef OPTION
	{ NULL, 0, NULL, 0 }
};

void
stat_options_usage(FILE *stream)
{
	fputs("usage: droverstat [options] [interval [count]]\n", stream);
#define OPTION(letter, name, argument, complete, help)			\
	usage_option(stream, letter, name, argument, help);
#include <drover/tables/options_droverstat.def>
#undef OPTION
}

static int
set_output(struct stat_options *options, enum stat_output output)
{
	if (options->output == OUTPUT_HELP || options->output == OUTPUT_VERSION)
		return 0;
	if (output == OUTPUT_JSON && options->output == OUTPUT_SCHEMA)
		return 0;
	if (options->output != OUTPUT_TABLE && options->output != output &&
	    !(output == OUTPUT_SCHEMA && options->output == OUTPUT_JSON) &&
	    output != OUTPUT_HELP && output != OUTPUT_VERSION) {
		fputs("droverstat: only one of -a, -j, -l, -o, -p and -w "
		    "can be given\n", stderr);
		return -EINVAL;
	}
	options->output = output;
	return 0;
}

static int
apply_option(struct stat_options *options, int code, const char *value)
{
	switch (code) {
	case '1': options->follow = false; return 0;
	case 'A': options->at = value; return 0;
	case 'a': return set_output(options, OUTPUT_ALL);
	case 'c': options->columns = value; return 0;
	case 'd': options->directory = value; return 0;
	case 'e': options->events = true; return 0;
	case 'f': options->follow = true; return 0;
	case 'h': return set_output(options, OUTPUT_HELP);
	case 'i': options->image = value; return 0;
	case 'j': return set_output(options, OUTPUT_JSON);
	case 'l': return set_output(options, OUTPUT_LIST);
	case 'o': return set_output(options, OUTPUT_OPENMETRICS);
	case 'p':
		options->save = value;
		return set_output(options, OUTPUT_PROMETHEUS);
	case 'S': options->segment = value; return 0;
	case 's': options->sort = value; return 0;
	case 't': options->tables = value; return 0;
	case 'V': return set_output(options, OUTPUT_VERSION);
	case 'w':
		options->save = value;
		return set_output(options, OUTPUT_SAVE);
	case LONG_ONLY | 'o': options->overwrite = true; return 0;
	case LONG_ONLY | 's': return set_output(options, OUTPUT_SCHEMA);
	}
	return -EINVAL;
}

static int
parse_interval(struct stat_options *options, const char *text)
{
	int64_t ms;

	if (when_parse_seconds(text, INTERVAL_MS_MIN, INTERVAL_MS_MAX,
	    &ms) != 0) {
		fprintf(stderr, "droverstat: invalid interval \"%s\": expected "
		    "0.1 to 3600 seconds%s\n", text,
		    isalpha((unsigned char)text[0]) ? "; select a table with "
		    "-t, or run \"droverctl status NAME\" for a node, backend "
		    "or model" : "");
		return -EINVAL;
	}
	options->interval_ms = ms;
	options->follow = true;
	return 0;
}

static int
parse_count(struct stat_options *options, const char *text)
{
	char *end;
	long count = strtol(text, &end, 10);

	if (end == text || *end != '\0' || count < 1 || count > 1000000000) {
		fprintf(stderr, "droverstat: invalid count \"%s\": expected an "
		    "integer from 1 to 1000000000\n", text);
		return -EINVAL;
	}
	options->count = (uint64_t)count;
	return 0;
}

/* Reject conflicting options instead of silently ignoring one of them. */
static int
check_options(const struct stat_options *options)
{
	const char *wrong = NULL;

	if (options->output == OUTPUT_HELP || options->output == OUTPUT_VERSION)
		return 0;
	if (options->image != NULL &&
	    (options->directory != NULL || options->segment != NULL))
		wrong = "-i cannot be combined with -d or -S";
	else if (options->at != NULL && (options->image != NULL ||
	    options->follow || options->events))
		wrong = "--at cannot be combined with -e, -f or -i";
	else if (options->image != NULL && options->follow)
		wrong = "-i cannot be combined with -f, because an image does "
		    "not change";
	else if (options->follow && options->output != OUTPUT_TABLE &&
	    options->output != OUTPUT_JSON)
		wrong = "-f can only be used with table output, -j or -e";
	else if (options->events && options->output != OUTPUT_TABLE &&
	    options->output != OUTPUT_JSON)
		wrong = "-e can only be used with text output or -j";
	else if (options->events && (options->columns != NULL ||
	    options->tables != NULL || options->sort != NULL))
		wrong = "-e cannot be combined with -c, -s or -t";
	else if (options->directory != NULL && options->segment != NULL &&
	    strchr(options->segment, '/') != NULL)
		wrong = "-d cannot be used when -S is a path";
	if (wrong == NULL)
		return 0;
	fprintf(stderr, "droverstat: %s\n", wrong);
	return -EINVAL;
}

int
stat_options_parse(struct stat_options *options, int argc, char **argv)
{
	int code;

	*options = (struct stat_options){ .interval_ms = 1000 };
	optind = 1;
	while ((code = usage_getopt("droverstat", "+", argc, argv,
	    long_options)) != -1)
		if (code == '?' || apply_option(options, code, optarg) != 0)
			return -EINVAL;
	argc -= optind;
	argv += optind;
	if (argc > 2) {
		fprintf(stderr, "droverstat: unexpected argument \"%s\" after "
		    "interval and count\n", argv[2]);
		return -EINVAL;
	}
	if (argc > 0 && parse_interval(options, argv[0]) != 0)
		return -EINVAL;
	if (argc > 1 && parse_count(options, argv[1]) != 0)
		return -EINVAL;
	return check_options(options);
}
