#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <math.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <rrd.h>

#include "data/foreseen.h"
#include "drovergraph.h"
#include "lib/output.h"
#include "lib/util.h"

#define ARGUMENTS_MAX	512
#define WIDTH		800
#define HEIGHT		240

/* These Okabe-Ito colours remain distinct for colour-blind readers. */
static const char *const colours[GRAPH_CURVES] = { "0072b2", "d55e00",
	"009e73", "cc79a7", "e69f00", "56b4e9" };

/* An argument vector in the syntax of rrdgraph(1). */
struct rrd_arguments {
	char	*text[ARGUMENTS_MAX];
	int	 count;
	bool	 failed;
};

static void __attribute__((format(printf, 2, 3)))
add_argument(struct rrd_arguments *arguments, const char *format, ...)
{
	va_list list;

	if (arguments->count == ARGUMENTS_MAX - 1) {
		arguments->failed = true;
		return;
	}
	va_start(list, format);
	if (vasprintf(&arguments->text[arguments->count], format, list) < 0)
		arguments->failed = true;
	else
		arguments->count++;
	va_end(list);
}

/* Escape backslashes and colons, since librrd separates fields with colons. */
static void
escape_field(char *to, size_t size, const char *from)
{
	size_t used = 0;

	for (; *from != '\0' && used + 2 < size; from++) {
		if (*from == ':' || *from == '\\')
			to[used++] = '\\';
		to[used++] = *from;
	}
	to[used] = '\0';
}

/* librrd exports this function, but not every rrd.h declares it. */
int	rrd_fetch_cb_register(int (*)(const char *, int, time_t *, time_t *,
	    unsigned long *, unsigned long *, char ***, rrd_value_t **));

/* The graph being drawn is global, since librrd's callback has no context. */
static const struct graph *drawn;
static struct scale scales[GRAPH_CURVES];

/*
 * Fetch callback that returns curve N for the file name "cb//N". The data
 * sources l, a and h are the lowest, average and highest values. librrd frees
 * the names and the values.
 */
static int
supply_curve(const char *file, int function, time_t *start, time_t *end,
    unsigned long *step, unsigned long *count, char ***names,
    rrd_value_t **values)
{
	const struct history_curve *data = &drawn->curves[file[4] - '0'].data;
	size_t rows = (size_t)drawn->columns + 1, i;

	(void)function;
	*start = drawn->start_s;
	*end = drawn->start_s + drawn->columns * drawn->column_s;
	*step = (unsigned long)drawn->column_s;
	*count = 3;
	*names = calloc(3, sizeof(**names));
	*values = calloc(3 * rows, sizeof(**values));
	for (i = 0; *names != NULL && i < 3; i++)
		if (((*names)[i] = strndup(&"lah"[i], 1)) == NULL)
			return -1;
	if (*names == NULL || *values == NULL)
		return -1;
	for (i = 0; i < 3 * rows; i++)
		(*values)[i] = NAN;
	if (data->count > 0)
		memcpy(*values, data->columns, (size_t)data->count *
		    sizeof(data->columns[0]));
	return 0;
}

/* The divisor of an axis (a power of 1000 or 1024) and its prefixed unit. */
struct axis {
	double	power;
	char	unit[GRAPH_UNIT_BYTES + 4];
};

static struct axis
compute_axis(const struct graph *graph, int curve)
{
	static const char *const signs[] = { "", "k", "M", "G", "T" };
	enum unit unit = graph_unit(&graph->curves[curve]);
	struct scale scale = scales[curve];
	double max = fmax(fabs(scale.low), fabs(scale.high));
	bool bytes = unit == UNIT_bytes || unit == UNIT_bytes_per_s;
	char text[GRAPH_UNIT_BYTES];
	struct axis axis = { .power = 1 };
	size_t i = 0;

	for (; (bytes || unit == UNIT_count || unit == UNIT_per_s ||
	    unit == UNIT_bits_per_s) && i < 4 &&
	    max / axis.power >= (bytes ? 1024 : 1000); i++)
		axis.power *= bytes ? 1024 : 1000;
	graph_unit_text(&graph->curves[curve], text);
	snprintf(axis.unit, sizeof(axis.unit), "%s%s%s", bytes && i == 1 ?
	    "K" : signs[i], bytes && i > 0 ? "i" : "", text);
	return axis;
}

/*
 * Maps a curve onto the left axis: value = factor * height + shift, where
 * "height" is in the units of that axis. This lets a curve with a different
 * unit keep its own scale.
 */
struct fit {
	double	factor;
	double	shift;
};

static struct fit
compute_fit(const struct graph *graph, int number)
{
	struct scale left = scales[0], own = scales[number];
	double power = compute_axis(graph, 0).power;
	struct fit fit = { (own.high - own.low) / (left.high - left.low) *
		power, 0 };

	fit.shift = own.low - left.low / power * fit.factor;
	return fit;
}

static void
add_fitted(struct rrd_arguments *arguments, const struct graph *graph,
    int number, const char *names)
{
	struct fit fit = compute_fit(graph, number);

	for (; *names != '\0'; names++)
		add_argument(arguments, "CDEF:%c%d=%c%d,%.12g,-,%.12g,/",
		    toupper((unsigned char)*names), number, *names, number,
		    fit.shift, fit.factor);
}

/* Add the legend statistics in the curve's own unit, regardless of the axes. */
static void
add_figures(struct rrd_arguments *arguments, const struct graph *graph,
    int number)
{
	static const char *const figures[][2] = { { "MIN", "min" },
		{ "AVERAGE", "mean" }, { "MAX", "max" } };
	struct axis axis = compute_axis(graph, number);
	size_t i;

	add_argument(arguments, "CDEF:u%d=a%d,%.12g,/", number, number,
	    axis.power);
	add_argument(arguments, "COMMENT:last %8.2f", graph_last(graph,
	    number) / axis.power);
	for (i = 0; i < ARRAY_SIZE(figures); i++)
		add_argument(arguments, "GPRINT:u%d:%s:%s %%8.2lf", number,
		    figures[i][0], figures[i][1]);
	add_argument(arguments, "COMMENT:%s\\l", axis.unit);
}

static void
add_curve(struct rrd_arguments *arguments, const struct graph *graph,
    int number)
{
	const struct graph_curve *curve = &graph->curves[number];
	char spec[GRAPH_SPEC_BYTES], legend[2 * GRAPH_SPEC_BYTES + 16];
	int i;

	graph_spec(curve, spec);
	escape_field(legend, 2 * GRAPH_SPEC_BYTES, spec);
	if (!graph_has_axis(graph, number))
		strcat(legend, " (own scale)");
	for (i = 0; i < 3; i++)
		add_argument(arguments, "DEF:%c%d=cb//%d:%c:AVERAGE", "alh"[i],
		    number, number, "alh"[i]);
	add_fitted(arguments, graph, number, "alh");
	if (curve->before_s == 0) {
		add_argument(arguments, "CDEF:r%d=H%d,L%d,-", number, number,
		    number);
		add_argument(arguments, "AREA:L%d", number);
		add_argument(arguments, "AREA:r%d#%s30::STACK", number,
		    colours[number]);
	}
	add_argument(arguments, "LINE%s:A%d#%s:%-34s",
	    curve->before_s != 0 ? "1" :
	    "1.5", number, colours[number], legend);
	add_figures(arguments, graph, number);
}

/* Define a forecast line that starts at now_s with this level and slope. */
static void
add_line(struct rrd_arguments *arguments, const char *name, int number,
    const struct forecast *forecast, double now_s, double level,
    double slope)
{
	add_argument(arguments,
	    "CDEF:%s%d=a%d,POP,TIME,%.0f,LT,UNKN,TIME,%.0f,-,"
	    "%.12g,*,%.12g,+,%s,MAX,%s,MIN,IF", name, number, number, now_s,
	    now_s, slope, level, isinf(forecast->floor) ? "NEGINF" : "0",
	    isinf(forecast->ceiling) ? "INF" : "100");
}

static void
add_forecast(struct rrd_arguments *arguments, const struct graph *graph,
    int number, struct forecast forecast)
{
	double width = (double)graph->column_s;
	double now_s = (double)(graph->start_s + graph->now * graph->column_s);
	struct history_column at;

	if (!forecast.known || graph->now >= graph->columns)
		return;
	at = forecast_at(&forecast, graph->now - 1);
	add_line(arguments, "f", number, &forecast, now_s, at.mean,
	    forecast.slope / width);
	add_line(arguments, "g", number, &forecast, now_s, at.min,
	    forecast.slope_low / width);
	add_line(arguments, "i", number, &forecast, now_s, at.max,
	    forecast.slope_high / width);
	add_fitted(arguments, graph, number, "fgi");
	add_argument(arguments, "CDEF:j%d=I%d,G%d,-", number, number, number);
	add_argument(arguments, "AREA:G%d", number);
	add_argument(arguments, "AREA:j%d#%s20::STACK", number,
	    colours[number]);
	add_argument(arguments, "LINE1:F%d#%s::dashes=4,4", number,
	    colours[number]);
}

/* Draw a prediction's limit, and the time at which it will be reached. */
static void
add_limit(struct rrd_arguments *arguments, const struct graph *graph,
    int number, const struct foreseen *foreseen)
{
	struct fit fit = compute_fit(graph, number);
	char text[FORMAT_BYTES];

	if (isnan(foreseen->limit))
		return;
	format_short(text, foreseen->limit, graph_unit(&graph->curves[number]));
	add_argument(arguments, "HRULE:%.12g#d00000:limit %s:dashes=6,3",
	    (foreseen->limit - fit.shift) / fit.factor, text);
	format_date(text, foreseen->expected_s * NS_PER_S);
	if (foreseen->expected_s != 0)
		add_argument(arguments, "VRULE:%" PRId64
		    "#e69f00:expected at %.8s\\:%.2s UTC", foreseen->expected_s,
		    text, text + 9);
	add_argument(arguments, "COMMENT:\\l");
}

static void
add_rule(struct rrd_arguments *arguments, int64_t time_ns, int64_t start_s,
    int64_t end_s, const char *colour)
{
	int64_t second = time_ns / NS_PER_S;

	if (second > start_s && second < end_s)
		add_argument(arguments, "VRULE:%lld#%s", (long long)second,
		    colour);
}

static void
add_marks(struct rrd_arguments *arguments, const struct graph_place *place,
    const struct graph *graph, int64_t start_s, int64_t end_s)
{
	const struct model *model = &place->model;
	const char *node = graph->curves[0].node;
	bool all_nodes = graph_is_model(&graph->curves[0]);

	ROW_EACH(plan, model, plan)
		if (all_nodes || strcmp(plan->node, node) == 0)
			add_rule(arguments, plan->started, start_s, end_s,
			    "8040c0");
	/* Faults come last, or a plan of the same second would hide them. */
	ROW_EACH(fault, model, fault) {
		if (!all_nodes && strcmp(fault->node, node) != 0)
			continue;
		add_rule(arguments, fault->since, start_s, end_s, "d00000");
		add_rule(arguments, fault->ended, start_s, end_s, "00a000");
	}
	if (graph->now < graph->columns)
		add_argument(arguments, "VRULE:%" PRId64 "#808080::dashes=2,3",
		    graph->start_s + graph->now * graph->column_s);
}

/*
 * Start from the scales of the text graph. The first curve's scale determines
 * the grid lines. Stretch the scales of the other curves so that those lines
 * fall on round values for them too.
 */
static void
choose_scales(const struct model *model, const struct graph *graph)
{
	double ticks = 1, step;
	enum unit unit;
	int i;

	for (i = 0; i < graph->count; i++) {
		unit = graph_unit(&graph->curves[i]);
		scales[i] = foreseen_scale(model, graph, i);
		step = scale_step(&scales[i], unit);
		if (i == 0)
			ticks = (scales[0].high - scales[0].low) / step;
		scales[i].high = scales[i].low + ticks * scale_round(
		    (scales[i].high - scales[i].low) / ticks, unit);
	}
}

static void
add_axes(struct rrd_arguments *arguments, const struct graph *graph)
{
	struct scale scale = scales[0];
	struct axis left = compute_axis(graph, 0), right;
	int other = graph_right(graph);
	struct fit fit = compute_fit(graph, other);

	add_argument(arguments, "--lower-limit=%.12g", scale.low / left.power);
	add_argument(arguments, "--upper-limit=%.12g", scale.high / left.power);
	add_argument(arguments, "--rigid");
	add_argument(arguments, "--y-grid=%.12g:1", scale_step(&scale,
	    graph_unit(&graph->curves[0])) / left.power);
	/* Stop librrd from rescaling values without changing the unit label. */
	add_argument(arguments, "--units-exponent=0");
	add_argument(arguments, "--left-axis-format=%%.6lg");
	add_argument(arguments, "--vertical-label=%s", left.unit);
	if (other == 0)
		return;
	right = compute_axis(graph, other);
	add_argument(arguments, "--right-axis=%.12g:%.12g",
	    fit.factor / right.power,
	    fit.shift / right.power);
	add_argument(arguments, "--right-axis-format=%%.6lg");
	add_argument(arguments, "--right-axis-label=%s", right.unit);
}

static void
add_frame(struct rrd_arguments *arguments, const struct graph_options *options,
    const struct graph *graph, int64_t start_s, int64_t end_s)
{
	char title[GRAPH_SPEC_BYTES];

	graph_title(graph, title);
	add_argument(arguments, "graph");
	add_argument(arguments, "-");
	add_argument(arguments, "--imgformat=%s", options->svg ? "SVG" : "PNG");
	add_argument(arguments, "--start=%" PRId64, start_s);
	add_argument(arguments, "--end=%" PRId64, end_s);
	add_argument(arguments, "--width=%d",
	    options->width != 0 ? options->width : WIDTH);
	add_argument(arguments, "--height=%d",
	    options->height != 0 ? options->height : HEIGHT);
	add_argument(arguments, "--title");
	add_argument(arguments, "%s", options->title != NULL ? options->title :
	    title);
	add_argument(arguments, "--slope-mode");
	add_axes(arguments, graph);
}

static int
write_file(const char *path, const unsigned char *bytes, size_t length)
{
	int error = output_save(path, 0666, OUTPUT_KEEP_MODE, bytes, length);

	if (error == 0)
		return 0;
	fprintf(stderr, "drovergraph: cannot write \"%s\": %s\n",
	    path, strerror(-error));
	return GRAPH_EXIT_OUTPUT;
}

static int
write_image(const struct graph_options *options, const rrd_info_t *info)
{
	for (; info != NULL; info = info->next)
		if (strcmp(info->key, "image") == 0)
			return write_file(options->file,
			    info->value.u_blo.ptr, info->value.u_blo.size);
	fputs("drovergraph: librrd did not return an image\n", stderr);
	return GRAPH_EXIT_OUTPUT;
}

int
picture_make(const struct graph_options *options,
    const struct graph_place *place, const struct graph *graph)
{
	int64_t start_s = graph->start_s;
	int64_t end_s = start_s + graph->columns * graph->column_s;
	struct rrd_arguments arguments = { .count = 0 };
	char warning[GRAPH_SPEC_BYTES];
	struct foreseen foreseen;
	rrd_info_t *info = NULL;
	int status, i;

	drawn = graph;
	rrd_fetch_cb_register(supply_curve);
	choose_scales(&place->model, graph);
	add_frame(&arguments, options, graph, start_s, end_s);
	for (i = 0; i < graph->count; i++)
		add_curve(&arguments, graph, i);
	for (i = 0; i < graph->count; i++) {
		foreseen = foreseen_curve(&place->model, graph, i);
		if (graph->curves[i].before_s == 0)
			add_forecast(&arguments, graph, i, foreseen.forecast);
		add_limit(&arguments, graph, i, &foreseen);
	}
	if (graph_warning(graph, warning))
		add_argument(&arguments, "COMMENT:%s\\l", warning);
	add_marks(&arguments, place, graph, start_s, end_s);
	if (!arguments.failed)
		/* The vector is const char ** since rrdtool 1.9. */
		info = rrd_graph_v(arguments.count, (void *)arguments.text);
	if (info == NULL) {
		fprintf(stderr, "drovergraph: %s\n", arguments.failed ?
		    "out of memory" : rrd_get_error());
		status = GRAPH_EXIT_NONE;
	} else {
		status = write_image(options, info);
		rrd_info_free(info);
	}
	for (i = 0; i < arguments.count; i++)
		free(arguments.text[i]);
	return status;
}
