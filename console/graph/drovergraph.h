/* The parts of drovergraph(1). */
#ifndef DROVER_DROVERGRAPH_H
#define DROVER_DROVERGRAPH_H

#include <glob.h>
#include <limits.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "data/ui_data.h"
#include "draw/graph.h"

/*
 * options.c: Command-line parsing for drovergraph. The options are defined in
 * tables/options_drovergraph.def.
 */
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
	enum graph_mode		 mode;
	bool			 svg;
	bool			 logarithmic;
	int			 width;		/* 0 if not given */
	int			 height;
	int			 step_s;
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

/* place.c: Locate the recorded history. */
struct graph_place {
	/* holds the segments and the history */
	char		directory[PATH_MAX];
	char		node[64];		/* empty if no node was found */
	/* current state, for fault and plan marks */
	struct ui_data	data;
};

/*
 * Locate the history of a node. "wanted" and "node" are the arguments of -d and
 * -n; either may be NULL. Returns 0, or prints an error and returns an exit
 * status.
 */
int	graph_place_open(struct graph_place *place, const char *wanted,
	    const char *node);
/* Return true if a node is in the cluster, or has recorded history. */
bool	place_has_node(const struct graph_place *place, const char *node);
/* Print why a path cannot be read, and how to get the right to read it. */
void	place_report_error(const char *path, int error);
/* Load the curves of a graph, from other nodes if necessary. */
void	place_load(const struct graph_place *place, struct graph *graph);
/* Call glob(3) for a pattern under the directory of the series. */
int	place_glob(const struct graph_place *place, const char *pattern,
	    glob_t *found);

/* catalogue.c: The objects that have recorded history. */
struct catalogue {
	struct catalogue_entry {
		struct graph_curve	curve;	/* without a metric or data */
		char			path[PATH_MAX];
	}	*entries;
	size_t	 count;
	size_t	 capacity;
};

/*
 * List the objects that have a local file, and the models that the routers
 * know. The caller frees the entries.
 */
struct catalogue catalogue_read(const struct graph_place *place);
/* Print the name of each recorded metric. Returns 0 or an exit status. */
int	catalogue_print(const struct graph_place *place, FILE *stream);
/*
 * If a metric starts with the name of a known model and has no other meaning,
 * store it in spec with "model/" in front, and return that.  Else return typed.
 */
const char *catalogue_expand_model(const struct graph_place *place,
	    const char *typed, char spec[GRAPH_SPEC_BYTES]);
bool	catalogue_has_model(const struct graph_place *place, const char *name);
/*
 * Find a backend on this node, or else on the only node that has it.  Returns
 * 0, -ENOENT or -ENOTUNIQ.
 */
int	catalogue_find_backend(const struct graph_place *place,
	    const char *node, const char *name, struct graph_curve *found);
/* Name a similar curve that is recorded. Returns false if there is none. */
bool	catalogue_suggest(const struct graph_place *place,
	    const struct graph_curve *curve, char spec[GRAPH_SPEC_BYTES]);

/*
 * names.c: Add the curves that the arguments of a command name.  Returns 0, or
 * a negative errno with a message in "diagnostic".
 */
int	names_resolve(struct graph *graph, const struct graph_place *place,
	    char *const *typed, int count, char diagnostic[GRAPH_SPEC_BYTES]);

/*
 * page.c: Text output: a single graph, or a report on the main metrics of a
 * node.
 */

/* Return the number of data columns that fit in --width or the terminal. */
int	page_columns(const struct graph_options *options,
	    const struct graph *graph);
/* Print a graph of loaded curves. Returns 0 or an exit status. */
int	page_graph(const struct graph_options *options,
	    const struct graph_place *place, const struct graph *graph);
int	page_report(const struct graph_options *options,
	    const struct graph_place *place, int64_t start_s, int64_t end_s);

/* picture.c: Render a graph as a PNG or SVG image with librrd. */

/*
 * Write an image of the graph. It shows each curve with its min/max band and
 * forecast, and marks the faults and plans in its time range. Returns 0, or
 * prints an error and returns an exit status.
 */
int	picture_make(const struct graph_options *options,
	    const struct graph_place *place, const struct graph *graph);

/* values.c: Export the values of a graph as CSV or JSON. */

/* Print the time (ISO 8601), then the mean, min and max of each curve. */
void	values_csv(const struct graph *graph, FILE *stream);
/* Print the graph as JSON. Returns 0, -ENOMEM or -EIO. */
int	values_json(const struct graph *graph, FILE *stream);

#endif
