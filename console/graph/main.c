/*
 * drovergraph(1) shows metric history as a text graph, an image, CSV or JSON.
 */

#include <errno.h>
#include <locale.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "data/foreseen.h"
#include "drovergraph.h"
#include "lib/clock.h"
#include "lib/str.h"
#include "lib/util.h"
#include "lib/version.h"
#include "period.h"
#include "when.h"

#define VALUES		600	/* values per curve, unless --step is given */
#define PICTURE_COLUMNS	400	/* values per curve in an image */
/* Narrower cells would hold too few requests to show their distribution. */
#define HEAT_COLUMNS	120

/*
 * Complete the metric of a split or a heat map, which may be abbreviated.
 * Returns 0 or -ENAMETOOLONG.
 */
static int
expand_subject(enum graph_mode mode, const char *typed,
    char spec[GRAPH_SPEC_BYTES])
{
	struct graph_curve last = { .object = "model/*" };
	const char *colon = strrchr(typed, ':');
	bool of_models = strpbrk(typed, ":/") == NULL &&
	    (mode != GRAPH_BY_NODE ||
	    (graph_metric_find("node", typed) == NULL &&
	    graph_metric_find(last.object, typed) != NULL));
	const struct graph_latency *latency = NULL;

	if (str_copy(last.metric, sizeof(last.metric),
	    colon != NULL ? colon + 1 : typed) == 0)
		latency = graph_latency(&last);
	return str_build(spec, GRAPH_SPEC_BYTES, "%s%s%s", of_models ?
	    "model/*:" : "", typed, mode == GRAPH_HEAT_MAP && latency != NULL &&
	    strcmp(latency->name, last.metric) == 0 ? "_p95" : "");
}

/* The console derives a subject from any curve, but a command must name it. */
static bool
is_subject(const struct graph *graph, enum graph_mode mode)
{
	const struct graph_curve *first = &graph->curves[0];

	switch (mode) {
	case GRAPH_BY_MODEL:
		return strcmp(first->object, "model/*") == 0;
	case GRAPH_BY_NODE:
		return true;
	case GRAPH_HEAT_MAP:
		return graph_is_model(first) &&
		    (graph->count > 1 || graph_latency(first) != NULL);
	default:
		return graph_is_model(first);
	}
}

static int
add_subject(struct graph *graph, const struct graph_options *options,
    const struct graph_place *place)
{
	static const char *const refusals[][2] = {
		[GRAPH_BY_MODEL] = { "by model", "a metric of all models, such "
		    "as tokens or ttft_p95" },
		[GRAPH_BY_NODE] = { "by node", "a metric of a node, or the "
		    "requests, errors, abandoned or tokens of a model" },
		[GRAPH_BY_KEY] = { "by key", "requests, errors, abandoned or "
		    "tokens, of one model or of all" },
		[GRAPH_HEAT_MAP] = { "as a heat map", "ttft, duration or tpot, "
		    "of one model or of all" },
	};
	const char *typed = options->count > 0 ? options->metrics[0] :
	    options->mode == GRAPH_HEAT_MAP ? "ttft" : "requests";
	char diagnostic[GRAPH_SPEC_BYTES], spec[GRAPH_SPEC_BYTES];
	char prefixed[GRAPH_SPEC_BYTES];

	if (expand_subject(options->mode,
	    catalogue_expand_model(place, typed, prefixed), spec) != 0)
		fprintf(stderr, "drovergraph: invalid metric \"%s...\": the "
		    "name is too long\n", CLIP(typed, 40));
	else if (names_resolve(graph, place, &(char *){ spec }, 1,
	    diagnostic) != 0)
		fprintf(stderr, "drovergraph: %s\n", diagnostic);
	else if (!is_subject(graph, options->mode) ||
	    !graph_set_mode(graph, options->mode))
		fprintf(stderr, "drovergraph: cannot show \"%s\" %s: expected "
		    "%s\n", typed, refusals[options->mode][0],
		    refusals[options->mode][1]);
	else
		return 0;
	return GRAPH_EXIT_USAGE;
}

static bool
is_drawn(const struct graph_options *options)
{
	return options->output == OUTPUT_TERMINAL ||
	    options->output == OUTPUT_PICTURE;
}

static int
add_curves(struct graph *graph, const struct graph_options *options,
    const struct graph_place *place)
{
	char diagnostic[GRAPH_SPEC_BYTES];

	if (options->mode != GRAPH_PLAIN)
		return add_subject(graph, options, place);
	if (names_resolve(graph, place, options->metrics, options->count,
	    diagnostic) != 0) {
		fprintf(stderr, "drovergraph: %s\n", diagnostic);
		return GRAPH_EXIT_USAGE;
	}
	if (options->count == 0)
		(void)graph_add(graph, "cpu_busy", place->node, NULL, 0);
	/* A median hides slow requests, but scripts rely on their columns. */
	if (is_drawn(options) && options->count == 1 &&
	    strcmp(options->metrics[0], "ttft") == 0 &&
	    graph_add(graph, "model/*:ttft_p99", "", NULL, 0) == 0)
		graph->curves[graph->count - 1].is_extra = true;
	return 0;
}

static int
count_columns(const struct graph_options *options, int64_t span_s)
{
	/* The extra column is for the start, which is rounded down. */
	int64_t columns = 1 + MIN(span_s, options->step_s != 0 ?
	    HISTORY_COLUMNS_MAX - 1 :
	    options->mode == GRAPH_HEAT_MAP ? HEAT_COLUMNS :
	    options->output == OUTPUT_PICTURE ? PICTURE_COLUMNS : VALUES);

	/* librrd would average the peaks of columns that share a pixel. */
	if (options->output == OUTPUT_PICTURE && options->width != 0)
		columns = MIN(columns, options->width);
	return (int)columns;
}

static void
report_curve_error(const struct graph_place *place,
    const struct graph_curve *curve)
{
	char spec[GRAPH_SPEC_BYTES], similar[GRAPH_SPEC_BYTES];

	graph_spec(curve, spec);
	fprintf(stderr, "drovergraph: %s: ", spec);
	if (curve->error == -EINVAL)
		fputs("this metric is not recorded for this object\n", stderr);
	else if (curve->error == -EACCES)
		fputs("permission denied; use sudo, or join the group drover\n",
		    stderr);
	else if (curve->error != -ENOENT)
		fprintf(stderr, "%s\n", strerror(-curve->error));
	else if (catalogue_suggest(place, curve, similar))
		fprintf(stderr, "not found; did you mean %s?\n", similar);
	else
		fputs("no values are known in this period; use -l to list "
		    "the recorded metrics\n", stderr);
}

/* Report each curve that failed to load. Fail only if all of them did. */
static int
check_loaded(const struct graph_options *options,
    const struct graph_place *place, const struct graph *graph)
{
	char spec[GRAPH_SPEC_BYTES];
	int i, good = 0;

	for (i = 0; i < graph->count; i++)
		if (graph->curves[i].error == 0)
			good++;
		else if (!graph_is_from_usage(graph) &&
		    !graph->curves[i].is_extra)
			report_curve_error(place, &graph->curves[i]);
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
	int columns = options->output == OUTPUT_TERMINAL ?
	    page_columns(options, graph) :
	    count_columns(options, end_s - start_s);
	int64_t row_s = 1;

	graph_span_whole(graph, columns, options->step_s, start_s, end_s,
	    clock_ns(CLOCK_REALTIME) / NS_PER_S);
	place_load(place, graph);
	/* Only the response gives the length of the rows for a range. */
	while (graph_is_from_usage(graph) &&
	    graph->curves[0].data.step_s > row_s) {
		row_s = graph->curves[0].data.step_s;
		if (options->output != OUTPUT_TERMINAL)
			columns = count_columns(options,
			    end_s - start_s + 2 * row_s);
		graph_span_rows(graph, columns, options->step_s, start_s,
		    end_s);
		place_load(place, graph);
	}
}

/*
 * Narrow the default range to start at the first sample, and extend it past the
 * time at which a prediction expects a limit to be reached.
 */
static void
fit_span(const struct graph_options *options, const struct graph_place *place,
    struct graph *graph, int64_t start_s, int64_t end_s)
{
	int64_t until_s = foreseen_until(&place->data, graph);
	/*
	 * A text graph fills its width only if each column spans a whole number
	 * of seconds.
	 */
	int64_t unit_s = options->output == OUTPUT_TERMINAL ?
	    MAX(page_columns(options, graph) - 1, 1) : 60;
	int64_t known_s = (graph_history_s(graph) / unit_s + 1) * unit_s;

	if (graph_history_s(graph) > 0 && known_s < end_s - start_s)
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
	struct graph graph = { .logarithmic = options->logarithmic };
	int status = add_curves(&graph, options, place);

	if (status == 0) {
		load_span(options, place, &graph, start_s, end_s);
		if (options->start == NULL && options->end == NULL &&
		    is_drawn(options))
			fit_span(options, place, &graph, start_s, end_s);
		status = check_loaded(options, place, &graph);
	}
	if (status == 0 && options->step_s != 0 &&
	    graph.column_s > options->step_s)
		fprintf(stderr, "drovergraph: the step was raised to %lld s, "
		    "because the period would have more than %d rows\n",
		    (long long)graph.column_s, HISTORY_COLUMNS_MAX - 1);
	if (status == 0 && options->output == OUTPUT_TERMINAL)
		status = page_graph(options, place, &graph);
	else if (status == 0 && options->output == OUTPUT_PICTURE)
		status = picture_make(options, place, &graph);
	else if (status == 0 && options->output == OUTPUT_CSV)
		values_csv(&graph, stdout);
	else if (status == 0 && values_json(&graph, stdout) != 0)
		status = GRAPH_EXIT_OUTPUT;
	if (status == 0 && options->output == OUTPUT_TERMINAL &&
	    options->count == 0 && options->mode == GRAPH_PLAIN &&
	    isatty(STDOUT_FILENO))
		puts("Run drovergraph --report for all the main graphs, or see "
		    "drovergraph --help.");
	graph_release(&graph);
	return status;
}

static int
run_command(const struct graph_options *options)
{
	int64_t start_s, end_s;
	struct graph_place place;
	int status;

	format_set_local(!when_local_is_utc());
	if (period_parse(options->start, options->end,
	    clock_ns(CLOCK_REALTIME) / NS_PER_S, &start_s, &end_s) != 0)
		return GRAPH_EXIT_USAGE;
	status = graph_place_open(&place, options->directory, options->node);
	if (status == 0 && options->output == OUTPUT_LIST)
		status = catalogue_print(&place, stdout);
	else if (status == 0 && options->output == OUTPUT_REPORT)
		status = page_report(options, &place, start_s, end_s);
	else if (status == 0)
		status = output_graph(options, &place, start_s, end_s);
	data_release(&place.data);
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
