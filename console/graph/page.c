#include <langinfo.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "draw/graph_panel.h"
#include "draw/sign.h"
#include "drovergraph.h"
#include "lib/clock.h"
#include "lib/util.h"
#include "status/status.h"
#include "text.h"
#include "view/view.h"
#include "when.h"

#define HEIGHT		20
#define PANEL_HEIGHT	10
/* Lines of the terminal that are left for the command and the next prompt. */
#define PROMPT_LINES	3
#define REPORT_HEIGHT	11

/* Each entry is one graph of the report. Graphs without data are skipped. */
static const char *const report_metrics[][2] = {
	{ "requests", "tokens" }, { "ttft", NULL }, { "kv_used", NULL },
	{ "in_flight", "requests_deferred" }, { "gpu_busy",
	"gpu_memory_used" }, { "cpu_busy", "psi_cpu_some" },
	{ "memory_used", "psi_memory_some" }, { "psi_io_some", NULL },
	{ "net_receive", "net_transmit" }, { "disk_read", "disk_write" },
	{ "store_free_share", "state_free_share" },
	{ "temperature_max", NULL },
};

static int
terminal_width(void)
{
	const char *columns = getenv("COLUMNS");
	struct winsize size;

	if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col >= 40)
		return size.ws_col;
	return columns != NULL && atoi(columns) >= 40 &&
	    atoi(columns) < 1000 ? atoi(columns) : 80;
}

static enum glyph_mode
choose_glyphs(const struct graph_options *options)
{
	if (options->glyphs != NULL)
		return (enum glyph_mode)options_glyphs(options);
	return strcmp(nl_langinfo(CODESET), "UTF-8") == 0 ?
	    GLYPH_MODE_BRAILLE : GLYPH_MODE_ASCII;
}

/* Colour is optional, because the legend also identifies curves by letter. */
static int
get_colour(enum role role)
{
	static const int curves[GRAPH_CURVES] = { 36, 33, 35, 32, 31, 37 };

	if (role >= ROLE_CURVE_1 && role <= ROLE_CURVE_6)
		return curves[role - ROLE_CURVE_1];
	return role == ROLE_DIM || role == ROLE_BAND ? 90 : 0;
}

static void
print_row(const struct grid *grid, int y, bool coloured)
{
	const struct cell *cells = &grid->cells[y * grid->width];
	char bytes[4];
	int end = grid->width, colour = 0, x, wanted;

	while (end > 0 && cells[end - 1].code == ' ')
		end--;
	for (x = 0; x < end; x++) {
		wanted = coloured && cells[x].code != ' ' ?
		    get_colour((enum role)cells[x].role) : colour;
		if (wanted != colour)
			printf("\033[%dm", wanted);
		colour = wanted;
		if (cells[x].code != 0)
			fwrite(bytes, 1, utf8_encode(cells[x].code, bytes),
			    stdout);
	}
	puts(colour != 0 ? "\033[0m" : "");
}

static int
print_graph(const struct graph_options *options,
    const struct graph_place *place,
    const struct graph *graph, int lines)
{
	const char *no_color = getenv("NO_COLOR");
	bool coloured = isatty(STDOUT_FILENO) &&
	    (no_color == NULL || *no_color == '\0');
	struct ui *ui = calloc(1, sizeof(*ui));
	struct grid grid = { .width = 0 };
	int y, status = 0;

	if (ui == NULL)
		return GRAPH_EXIT_OUTPUT;
	ui->width = options->width != 0 ? options->width : terminal_width();
	ui->height = lines + 4;
	ui->graph = *graph;
	if (grid_resize(&grid, ui->width, ui->height) != 0) {
		status = GRAPH_EXIT_OUTPUT;
	} else {
		grid.mode = choose_glyphs(options);
		grid_clear(&grid);
		view_GRAPH.draw(&place->data, ui, &grid);
		for (y = frame_top(ui); y < ui->height - 1; y++)
			print_row(&grid, y, coloured);
	}
	grid_release(&grid);
	free(ui);
	return status;
}

int
page_columns(const struct graph_options *options, const struct graph *graph)
{
	return graph_columns(graph, options->width != 0 ? options->width :
	    terminal_width(), choose_glyphs(options));
}

int
page_graph(const struct graph_options *options, const struct graph_place *place,
    const struct graph *graph)
{
	int lines = MAX(HEIGHT, PANEL_HEIGHT * graph_panel_count(graph)) +
	    graph->count + (graph->mode == GRAPH_HEAT_MAP);
	struct winsize size;

	if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_row > 0)
		lines = MIN(lines, MAX(size.ws_row - PROMPT_LINES, HEIGHT));
	return print_graph(options, place, graph, options->height != 0 ?
	    options->height : lines);
}

static bool
has_data(const struct graph_curve *curve)
{
	int i;

	for (i = 0; i < curve->data.count; i++)
		if (curve->data.columns[i].mean > 0 ||
		    curve->data.columns[i].mean < 0)
			return true;
	return false;
}

static int
report_graph(const struct graph_options *options,
    const struct graph_place *place, const char *const metrics[2],
    int64_t start_s, int64_t end_s)
{
	struct graph graph = { .count = 0 };
	char diagnostic[128];
	int status = 0, i;

	for (i = 0; i < 2 && metrics[i] != NULL; i++)
		(void)graph_add(&graph, metrics[i], place->node, diagnostic,
		    sizeof(diagnostic));
	graph_span_whole(&graph, page_columns(options, &graph), 0, start_s,
	    end_s, clock_ns(CLOCK_REALTIME) / NS_PER_S);
	place_load(place, &graph);
	if (has_data(&graph.curves[0]) || (graph.count > 1 &&
	    has_data(&graph.curves[1]))) {
		puts("");
		status = print_graph(options, place, &graph, REPORT_HEIGHT);
	}
	graph_release(&graph);
	return status;
}

/* Check whether a period overlaps the range. ended_ns is 0 if it is open. */
static bool
overlaps_range(int64_t began_ns, int64_t ended_ns, int64_t start_s,
    int64_t end_s)
{
	return began_ns < end_s * NS_PER_S &&
	    (ended_ns == 0 || ended_ns >= start_s * NS_PER_S);
}

static void
report_faults(const struct graph_place *place, int64_t start_s, int64_t end_s)
{
	int count = 0;

	puts("\nFAULTS");
	ROW_EACH(fault, &place->data, fault) {
		if (strcmp(fault->node, place->node) != 0 ||
		    !overlaps_range(fault->since, fault->ended, start_s, end_s))
			continue;
		printf("  f%-5lld %s  %-9s %-10s %s %s%s%s: %s\n",
		    (long long)fault->id, FORMAT_DATE(fault->since),
		    sign_severity(fault->severity).word,
		    sign_of(SIGN_FAULT_STATE, fault->state).word, fault->class,
		    fault->target, fault->device[0] != '\0' ? " " : "",
		    fault->device, FAULT_SUMMARY(fault));
		count++;
	}
	if (count == 0)
		printf("  %s\n", quorum_none(&place->data, "none"));
}

static void
report_plans(const struct graph_place *place, int64_t start_s, int64_t end_s)
{
	int count = 0;

	puts("\nPLANS");
	ROW_EACH(plan, &place->data, plan) {
		if (strcmp(plan->node, place->node) != 0 ||
		    !overlaps_range(plan->proposed, plan->ended, start_s,
		    end_s))
			continue;
		printf("  p%-5lld %s  %-12s %s %s", (long long)plan->id,
		    FORMAT_DATE(plan->proposed), sign_of(SIGN_PLAN_STATE,
		    plan->state).word, plan->strategy, plan->target);
		if (plan_is_manual(plan))
			printf(" for %s", plan->decided_by);
		else
			printf(" for f%lld", (long long)plan->fault);
		printf("%s%s\n", plan->end_reason[0] != '\0' ? ": " : "",
		    plan->end_reason);
		count++;
	}
	if (count == 0)
		printf("  %s\n", quorum_none(&place->data, "none"));
}

int
page_report(const struct graph_options *options,
    const struct graph_place *place, int64_t start_s, int64_t end_s)
{
	const struct drover_node_row *node = data_node(&place->data,
	    place->node);
	char start[WHEN_BYTES], end[WHEN_BYTES];
	size_t i;
	int status = 0;

	printf("%s from %s to %s\n", place->node,
	    when_text(start, start_s), when_text(end, end_s));
	if (node != NULL)
		printf("%s, droverd %s, now %s\n", node->system, node->version,
		    sign_of(SIGN_NODE_STATE, node->state).word);
	else
		puts("droverd is not running on this node");
	report_faults(place, start_s, end_s);
	report_plans(place, start_s, end_s);
	for (i = 0; status == 0 && i < ARRAY_SIZE(report_metrics); i++)
		status = report_graph(options, place, report_metrics[i],
		    start_s, end_s);
	return status;
}
