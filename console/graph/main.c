/*
 * drovergraph(1) shows metric history as a text graph, an image, CSV or JSON.
 */

#include <errno.h>
#include <locale.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "data/foreseen.h"
#include "drovergraph.h"
#include "lib/clock.h"
#include "lib/util.h"
#include "period.h"

#define VALUES		600	/* values per curve, unless --step is given */
#define PICTURE_COLUMNS	400	/* values per curve in an image */

static int
add_curves(struct graph *graph, const struct graph_options *options,
    const struct graph_place *place)
{
	char diagnostic[192];
	int i;

	for (i = 0; i < options->count; i++)
		if (graph_add(graph, options->metrics[i], place->node,
		    diagnostic, sizeof(diagnostic)) != 0) {
			fprintf(stderr, "drovergraph: %s\n", diagnostic);
			return GRAPH_EXIT_USAGE;
		}
	if (options->count == 0)
		(void)graph_add(graph, "cpu_busy", place->node, diagnostic,
		    sizeof(diagnostic));
	return 0;
}

static int
count_columns(const struct graph_options *options, int64_t span_s)
{
	int64_t columns = options->step_s != 0 ?
	    (span_s + options->step_s - 1) / options->step_s :
	    options->output == OUTPUT_PICTURE ? PICTURE_COLUMNS : VALUES;

	return (int)MIN(MIN(columns, span_s), HISTORY_COLUMNS_MAX);
}

/* Report each curve that failed to load. Fail only if all of them did. */
static int
check_loaded(const struct graph_options *options, const struct graph *graph)
{
	char spec[GRAPH_SPEC_BYTES];
	int i, good = 0;

	for (i = 0; i < graph->count; i++) {
		if (graph->curves[i].error == 0) {
			good++;
			continue;
		}
		graph_spec(&graph->curves[i], spec);
		fprintf(stderr, "drovergraph: %s: %s\n", spec,
		    graph->curves[i].error == -ENOENT ?
		    "no history has been recorded" : graph->curves[i].error ==
		    -EINVAL ? "this metric is not recorded for this object" :
		    strerror(-graph->curves[i].error));
	}
	/* A text graph shows the warning itself. */
	if ((good == 0 || options->output != OUTPUT_TERMINAL) &&
	    graph_warning(graph, spec))
		fprintf(stderr, "drovergraph: %s\n", spec);
	return good > 0 ? 0 : GRAPH_EXIT_NONE;
}

static void
load_span(const struct graph_options *options, const struct graph_place *place,
    struct graph *graph, int64_t start_s, int64_t end_s)
{
	graph_span(graph, options->output == OUTPUT_TERMINAL ?
	    page_columns(options, graph) : count_columns(options,
	    end_s - start_s), start_s, end_s,
	    clock_ns(CLOCK_REALTIME) / NS_PER_S);
	place_load(place, graph);
}

/*
 * Narrow the default range to start at the first sample, and extend it past the
 * time at which a prediction expects a limit to be reached.
 */
static void
fit_span(const struct graph_options *options, const struct graph_place *place,
    struct graph *graph, int64_t start_s, int64_t end_s)
{
	int64_t until_s = foreseen_until(&place->model, graph);
	/*
	 * A text graph fills its width only if each column spans a whole number
	 * of seconds.
	 */
	int64_t unit_s = options->output == OUTPUT_TERMINAL ?
	    MAX(page_columns(options, graph), 1) : 60;
	int64_t known_s = (graph_history_s(graph) / unit_s + 1) * unit_s;

	if (known_s < end_s - start_s)
		start_s = end_s - known_s;
	else if (until_s == 0)
		return;
	graph->until_s = until_s;
	load_span(options, place, graph, start_s, until_s == 0 ? end_s :
	    until_s + (until_s - start_s) / 8);
}

static int
output_graph(const struct graph_options *options,
    const struct graph_place *place,
    int64_t start_s, int64_t end_s)
{
	struct graph graph = { .count = 0 };
	int status = add_curves(&graph, options, place);

	if (status == 0) {
		load_span(options, place, &graph, start_s, end_s);
		if (options->start == NULL && options->end == NULL &&
		    (options->output == OUTPUT_TERMINAL ||
		    options->output == OUTPUT_PICTURE))
			fit_span(options, place, &graph, start_s, end_s);
		status = check_loaded(options, &graph);
	}
	if (status == 0 && options->output == OUTPUT_TERMINAL)
		status = page_graph(options, place, &graph);
	else if (status == 0 && options->output == OUTPUT_PICTURE)
		status = picture_make(options, place, &graph);
	else if (status == 0 && options->output == OUTPUT_CSV)
		values_csv(&graph, stdout);
	else if (status == 0 && values_json(&graph, stdout) != 0)
		status = GRAPH_EXIT_OUTPUT;
	graph_release(&graph);
	return status;
}

static int
run_command(const struct graph_options *options)
{
	int64_t start_s, end_s;
	struct graph_place place;
	int status;

	if (period_parse(options->start, options->end,
	    clock_ns(CLOCK_REALTIME) / NS_PER_S, &start_s, &end_s) != 0)
		return GRAPH_EXIT_USAGE;
	status = graph_place_open(&place, options->directory, options->node);
	if (status == 0 && options->output == OUTPUT_LIST)
		status = place_list(&place, stdout);
	else if (status == 0 && options->output == OUTPUT_REPORT)
		status = page_report(options, &place, start_s, end_s);
	else if (status == 0)
		status = output_graph(options, &place, start_s, end_s);
	model_release(&place.model);
	return status;
}

int
main(int argc, char **argv)
{
	struct graph_options options;
	int status = 0;

	setlocale(LC_CTYPE, "");
	signal(SIGPIPE, SIG_IGN);
	if (graph_options_parse(&options, argc, argv) != 0)
		return GRAPH_EXIT_USAGE;
	if (options.output == OUTPUT_HELP)
		graph_options_usage(stdout);
	else if (options.output == OUTPUT_VERSION)
		puts("drovergraph " DROVER_VERSION);
	else
		status = run_command(&options);
	if (fflush(stdout) != 0 && errno != EPIPE) {
		fprintf(stderr,
		    "drovergraph: cannot write to standard output: %s\n",
		    strerror(errno));
		return GRAPH_EXIT_OUTPUT;
	}
	return status;
}
