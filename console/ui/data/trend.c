#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "data/ui_data.h"
#include "lib/util.h"

/* A cell shows two steps, either side by side or as their mean. */
#define STEPS_PER_CELL	2
#define LATEST_S	60

const struct ui_trend *
trend_of(const struct trends *trends, uint64_t node)
{
	size_t cursor = 0;

	return map_next(&trends->by_node, node, &cursor);
}

static struct ui_trend *
trend_new(struct trends *trends, uint64_t node)
{
	struct ui_trend *trend = calloc(1, sizeof(*trend));
	int i, step;

	if (trend == NULL || map_add(&trends->by_node, node, trend) != 0) {
		free(trend);
		return NULL;
	}
	for (i = 0; i < NODE_METRICS; i++) {
		trend->last[i] = NAN;
		trend->rate[i] = NAN;
		for (step = 0; step < TREND_STEPS; step++)
			trend->value[i][step] = NAN;
	}
	return trend;
}

/*
 * Start a new step, and mark any skipped steps as gaps.  If the clock was set
 * back, discard the later steps, whose slots now stand for earlier times.
 */
static void
next_step(struct ui_trend *trend, int64_t step)
{
	int64_t last = MAX(step, trend->step);
	int64_t gap = last - MIN(step - 1, trend->step);
	int i;

	if (gap > TREND_STEPS)
		gap = TREND_STEPS;
	for (i = 0; i < NODE_METRICS; i++) {
		int64_t n;

		for (n = 0; n < gap; n++)
			trend->value[i][(last - n) % TREND_STEPS] = NAN;
		trend->sum[i] = 0;
		trend->samples[i] = 0;
	}
	trend->step = step;
}

/* A counter that decreased was reset, so its rate is unknown. */
static double
compute_rate(const struct ui_trend *trend, int metric, double value,
    double elapsed)
{
	double last = trend->last[metric];

	if (!(elapsed > 0) || !(value >= last))
		return NAN;
	return (value - last) / elapsed;
}

static void
note_metric(struct ui_trend *trend, int i, double value, double elapsed)
{
	int slot = (int)(trend->step % TREND_STEPS);

	if (node_metrics[i].semantics == DROVER_SEMANTICS_COUNTER) {
		double rate = compute_rate(trend, i, value, elapsed);

		trend->last[i] = value;
		trend->rate[i] = (float)rate;
		value = rate;
	}
	if (!isfinite(value))
		return;
	trend->sum[i] += (float)value;
	trend->samples[i]++;
	trend->value[i][slot] = trend->sum[i] / trend->samples[i];
}

bool
trend_note(struct trends *trends, uint64_t node,
    const struct drover_node_row *row)
{
	struct ui_trend *trend = (struct ui_trend *)trend_of(trends, node);
	int64_t sampled = row->sampled;
	double elapsed;
	int i;

	if (sampled <= 0)
		return false;
	if (trend == NULL && (trend = trend_new(trends, node)) == NULL)
		return false;
	if (sampled <= trend->sampled_ns &&
	    sampled > trend->sampled_ns - (int64_t)TREND_STEP_S * NS_PER_S)
		return false;
	elapsed = trend->sampled_ns == 0 ? NAN :
	    (double)(sampled - trend->sampled_ns) / NS_PER_S;
	if (sampled / NS_PER_S / TREND_STEP_S != trend->step)
		next_step(trend, sampled / NS_PER_S / TREND_STEP_S);
	for (i = 0; i < NODE_METRICS; i++)
		note_metric(trend, i, metric_value(&node_metrics[i], row),
		    elapsed);
	trend->sampled_ns = sampled;
	return true;
}

void
trends_release(struct trends *trends)
{
	for (size_t i = 0; i < trends->by_node.size; i++)
		free(trends->by_node.at[i].item);
	map_free(&trends->by_node);
}

int
trend_seconds(int columns)
{
	return columns * STEPS_PER_CELL * TREND_STEP_S;
}

static double
step_value(const struct ui_trend *trend, int metric, int64_t step)
{
	if (step < 0 || step > trend->step || step <= trend->step - TREND_STEPS)
		return NAN;
	return trend->value[metric][step % TREND_STEPS];
}

/*
 * Return the top of the scale: 100 for percentages, otherwise the peak. A
 * constant value is drawn at half height.
 */
static double
compute_top(const struct ui_trend *trend, int metric, int64_t first)
{
	double min = INFINITY, top = 0, value;
	int64_t step;

	if (node_metrics[metric].unit == UNIT_percent)
		return 100;
	for (step = first; step <= trend->step; step++) {
		value = step_value(trend, metric, step);
		top = fmax(top, value);
		min = fmin(min, value);
	}
	return min == top ? 2.1 * top : top;
}

double
trend_latest(const struct ui_trend *trend, enum node_metric metric)
{
	double value = NAN;

	for (int i = 0; trend != NULL && isnan(value) &&
	    i < LATEST_S / TREND_STEP_S && i <= trend->step; i++)
		value = trend->value[metric][(trend->step - i) % TREND_STEPS];
	return value;
}

bool
trend_varies(const struct ui_trend *trend, enum node_metric metric)
{
	/* GCC 12 for arm64 crashes if this loop widens the values. */
	float min = INFINITY, max = -INFINITY;

	for (int i = 0; trend != NULL && i < TREND_STEPS; i++) {
		min = fminf(min, trend->value[metric][i]);
		max = fmaxf(max, trend->value[metric][i]);
	}
	/* The means of a constant differ by their rounding errors. */
	return max - min > 1e-5 * fabsf(max);
}

/* Return 0 for a gap, or a height from 1 to "levels". */
static int
compute_level(double value, double top, int levels)
{
	int level;

	if (isnan(value))
		return 0;
	if (!(top > 0))
		return 1;
	level = (int)(value / top * levels) + 1;
	return level < 1 ? 1 : level > levels ? levels : level;
}

static uint32_t
encode_braille(int left, int right)
{
	static const uint8_t lefts[] = {0, 0x40, 0x44, 0x46, 0x47};
	static const uint8_t rights[] = {0, 0x80, 0xa0, 0xb0, 0xb8};

	if (left == 0 && right == 0)
		return ' ';
	return 0x2800U | lefts[left] | rights[right];
}

static double
mean(double a, double b)
{
	return isnan(a) ? b : isnan(b) ? a : (a + b) / 2;
}

static uint32_t
choose_glyph(enum glyph_mode mode, double left, double right, double top)
{
	static const char ascii[] = " .:-=+*#@";
	int level;

	if (mode == GLYPH_MODE_BRAILLE)
		return encode_braille(compute_level(left, top, 4),
		    compute_level(right, top, 4));
	level = compute_level(mean(left, right), top, 8);
	if (mode == GLYPH_MODE_ASCII)
		return (uint32_t)ascii[level];
	return level == 0 ? ' ' : 0x2580U + (uint32_t)level;
}

void
trend_draw(const struct ui_trend *trend, enum node_metric metric,
    struct grid *grid, int y, int x, int columns)
{
	int64_t first, step;
	double top;
	int i;

	if (trend == NULL || columns <= 0)
		return;
	/* Start at an even step, so that the same steps always share a cell. */
	first = (trend->step / STEPS_PER_CELL - columns + 1) * STEPS_PER_CELL;
	top = compute_top(trend, metric, first);
	for (i = 0; i < columns; i++) {
		step = first + (int64_t)i * STEPS_PER_CELL;
		grid_put(grid, y, x + i, ROLE_TREND, choose_glyph(grid->mode,
		    step_value(trend, metric, step),
		    step_value(trend, metric, step + 1), top));
	}
}

const struct metric node_metrics[NODE_METRICS] = {
#define METRIC(name, unit, semantics, key, title, help)			\
	{#name, title, help, offsetof(struct drover_node_row, name),	\
	    UNIT_##unit, DROVER_SEMANTICS_##semantics},
#include <drover/tables/metrics_node.def>
#undef METRIC
};

double
metric_value(const struct metric *metric, const void *row)
{
	double value;

	memcpy(&value, (const char *)row + metric->offset, sizeof(value));
	return value;
}

double
metric_plus(double a, double b)
{
	return isnan(a) ? b : isnan(b) ? a : a + b;
}
