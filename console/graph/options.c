#include <errno.h>
#include <getopt.h>
#include <stdlib.h>
#include <string.h>

#include "draw/theme.h"
#include "drovergraph.h"
#include "lib/util.h"
#include "lib/words.h"
#include "usage.h"
#include "when.h"

/* Two axes and four columns of data; see graph_columns(). */
#define TEXT_WIDTH_MIN	21
#define STEP_MS_MAX	(366 * DAY_MS)
#define LONG_ONLY	0x100
#define OPTION_CODE(letter, name)					\
	((letter) != 0 ? (letter) : (LONG_ONLY | (name)[1]))

static const struct option long_options[] = {
#define OPTION(letter, name, argument, complete, help)			\
	{ name, (argument)[0] != '\0', NULL, OPTION_CODE(letter, name) },
#include <drover/tables/options_drovergraph.def>
#undef OPTION
	/* These are the names in droverctl, journalctl and docker. */
	{ "since", required_argument, NULL, 's' },
	{ "until", required_argument, NULL, 'e' },
	{ NULL, 0, NULL, 0 }
};

void
graph_options_usage(FILE *stream)
{
	fputs("usage: drovergraph [options] "
	    "[[node:][object:]metric[@span] ...]\n", stream);
#define OPTION(letter, name, argument, complete, help)			\
	usage_option(stream, letter, name, argument, help);
#include <drover/tables/options_drovergraph.def>
#undef OPTION
	fputs("\nName a model, a backend, a node, a metric from --list, or one "
	    "of these:\n"
	    "  requests errors speed latency queue gpu vram cpu memory disk "
	    "network temp\n"
	    "\nExamples (see droverctl help times):\n"
	    "  drovergraph llama3 latency -s 24h\n"
	    "  drovergraph -s 15m cpu_busy n2:gpu/0:busy\n"
	    "  drovergraph -s 6h --by model tokens\n"
	    "  drovergraph --heat-map model/llama3:ttft\n"
	    "  drovergraph -s yesterday -e today -o day.png 'model/*'\n",
	    stream);
}

static bool
is_about_program(enum graph_output output)
{
	return output == OUTPUT_HELP || output == OUTPUT_VERSION;
}

static int
set_output(struct graph_options *options, enum graph_output output)
{
	if (is_about_program(options->output))
		return 0;
	if (options->output != OUTPUT_TERMINAL && !is_about_program(output) &&
	    options->output != output) {
		fputs("drovergraph: only one of --csv, -j, -l, -o and -r "
		    "can be given\n", stderr);
		return -EINVAL;
	}
	options->output = output;
	return 0;
}

static int
parse_number(const char *name, const char *value, long max, int *number)
{
	char *end;
	long wide = strtol(value, &end, 10);

	*number = (int)wide;
	if (*end == '\0' && wide >= 1 && wide <= max)
		return 0;
	fprintf(stderr, "drovergraph: invalid --%s \"%s\": expected an integer "
	    "from 1 to %ld\n", name, value, max);
	return -EINVAL;
}

static int
parse_step(struct graph_options *options, const char *value)
{
	int64_t ms;

	if (when_parse_seconds(value, 1000, STEP_MS_MAX, &ms) != 0 ||
	    ms % 1000 != 0) {
		fprintf(stderr, "drovergraph: invalid --step \"%s\": expected "
		    "whole seconds from 1s to 366d\n", value);
		return -EINVAL;
	}
	options->step_s = (int)(ms / 1000);
	return 0;
}

static int
set_mode(struct graph_options *options, enum graph_mode mode)
{
	if (options->mode != GRAPH_PLAIN && options->mode != mode &&
	    (mode == GRAPH_HEAT_MAP || options->mode == GRAPH_HEAT_MAP)) {
		fputs("drovergraph: a heat map cannot be split with --by\n",
		    stderr);
		return -EINVAL;
	}
	options->mode = mode;
	return 0;
}

static int
parse_split(struct graph_options *options, const char *value)
{
	int i = words_find(graph_split_names, GRAPH_SPLITS, value, strcmp);

	if (i >= 0)
		return set_mode(options, (enum graph_mode)(GRAPH_BY_MODEL + i));
	fprintf(stderr, "drovergraph: invalid --by \"%s\": expected model, "
	    "node or key\n", value);
	return -EINVAL;
}

static int
apply_option(struct graph_options *options, int code, const char *value)
{
	switch (code) {
	case LONG_ONLY | 's': return set_output(options, OUTPUT_CSV);
	case 'b': return parse_split(options, value);
	case 'd': options->directory = value; return 0;
	case 'e': options->end = value; return 0;
	case 'g': options->glyphs = value; return 0;
	case 'h': return set_output(options, OUTPUT_HELP);
	case 'j': return set_output(options, OUTPUT_JSON);
	case 'l': return set_output(options, OUTPUT_LIST);
	case 'L': options->logarithmic = true; return 0;
	case 'm': return set_mode(options, GRAPH_HEAT_MAP);
	case 'n': options->node = value; return 0;
	case 'o':
		options->file = value;
		return set_output(options, OUTPUT_PICTURE);
	case 'r': return set_output(options, OUTPUT_REPORT);
	case 's': options->start = value; return 0;
	case LONG_ONLY | 'v': options->svg = true; return 0;
	case 't': options->title = value; return 0;
	case 'V': return set_output(options, OUTPUT_VERSION);
	case 'w': return parse_number("width", value, 8192, &options->width);
	case 'H': return parse_number("height", value, 8192, &options->height);
	case 'z': return 0;
	default: return parse_step(options, value);
	}
}

int
options_glyphs(const struct graph_options *options)
{
	return options->glyphs == NULL ? -1 : words_find(glyph_mode_names,
	    GLYPH_MODE_COUNT, options->glyphs, strcasecmp);
}

static int
check_options(struct graph_options *options)
{
	const char *ending = options->file == NULL ? NULL :
	    strrchr(options->file, '.');
	const char *wrong = NULL;

	if (options->file != NULL && strcmp(options->file, "-") == 0)
		ending = options->svg ? ".svg" : ".png";
	if (options->file != NULL && (ending == NULL ||
	    (strcmp(ending, ".png") != 0 && strcmp(ending, ".svg") != 0)))
		wrong = "the file name for -o must end in .png or .svg";
	else if (options->file == NULL && options->svg)
		wrong = "--svg requires -o";
	else if (options->step_s != 0 && options->output != OUTPUT_CSV &&
	    options->output != OUTPUT_JSON)
		wrong = "--step requires --csv or -j";
	else if (options->width != 0 && options->width < TEXT_WIDTH_MIN &&
	    (options->output == OUTPUT_TERMINAL ||
	    options->output == OUTPUT_REPORT))
		wrong = "--width must be at least 21 for a text graph";
	else if (options->glyphs != NULL && options_glyphs(options) < 0)
		wrong = "--glyphs must be braille, sextant, block or ascii";
	else if (options->count > 0 && (options->output == OUTPUT_LIST ||
	    options->output == OUTPUT_REPORT))
		wrong = "metrics cannot be given with -l or -r";
	else if (options->mode == GRAPH_HEAT_MAP &&
	    options->output == OUTPUT_JSON)
		wrong = "a heat map cannot be printed as JSON; use --csv";
	else if (options->mode != GRAPH_PLAIN && options->count > 1)
		wrong = "--by and --heat-map accept a single metric";
	else if ((options->mode != GRAPH_PLAIN || options->logarithmic) &&
	    (options->output == OUTPUT_LIST ||
	    options->output == OUTPUT_REPORT))
		wrong = "--by, --heat-map and --logarithmic cannot be given "
		    "with -l or -r";
	options->svg = ending != NULL && strcmp(ending, ".svg") == 0;
	if (wrong == NULL)
		return 0;
	fprintf(stderr, "drovergraph: %s\n", wrong);
	return -EINVAL;
}

int
graph_options_parse(struct graph_options *options, int argc, char **argv)
{
	int code;

	memset(options, 0, sizeof(*options));
	while ((code = usage_getopt("drovergraph", "", argc, argv,
	    long_options)) != -1)
		if (code == '?' || apply_option(options, code, optarg) != 0)
			return -EINVAL;
	options->count = argc - optind;
	options->metrics = argv + optind;
	return is_about_program(options->output) ? 0 : check_options(options);
}
