/*
 * Command-line parsing for drovergraph. The options are defined in
 * tables/options_drovergraph.def.
 */
#ifndef DROVER_GRAPH_OPTIONS_H
#define DROVER_GRAPH_OPTIONS_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "draw/graph.h"

enum graph_exit {
#define EXIT(NAME, status, help)	GRAPH_EXIT_##NAME = (status),
#include <drover/tables/exits_drovergraph.def>
#undef EXIT
};

enum graph_output { OUTPUT_TERMINAL, OUTPUT_PICTURE, OUTPUT_CSV,
	OUTPUT_JSON, OUTPUT_LIST, OUTPUT_REPORT, OUTPUT_HELP,
	OUTPUT_VERSION };

struct graph_options {
	enum graph_output	 output;
	const char		*directory;	/* from -d, or NULL */
	const char		*node;
	const char		*start;
	const char		*end;
	const char		*file;
	const char		*title;
	const char		*glyphs;
	bool			 svg;
	int			 width;		/* 0 if not given */
	int			 height;
	int64_t			 step_s;
	/* number of metric arguments */
	int			 count;
	char			**metrics;
};

/* Parse the command line. Returns 0, or prints an error and returns -EINVAL. */
int	graph_options_parse(struct graph_options *options, int argc,
	    char **argv);
void	graph_options_usage(FILE *stream);
/* Return the enum glyph_mode that --glyphs names, or -1. */
int	options_glyphs(const struct graph_options *options);

/*
 * Convert --start and --end to Unix times. They use the "AT-STYLE TIME
 * SPECIFICATION" of rrdtool(1) and are interpreted in UTC. Returns 0, or prints
 * an error and returns -EINVAL.
 */
int	options_span(const struct graph_options *options, int64_t *start_s,
	    int64_t *end_s);

#endif
