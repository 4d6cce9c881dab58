#include "store/history.h"

#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "lib/util.h"
#include "store/counts.h"
#include "store/history_parts.h"
#include "store/series_traffic.h"

#define RECENT_S	7200	/* longer than any write batch is delayed */
#define RATE_WINDOW_S	10	/* of the rates in the queue table */
#define MINUTE_S	60

/* Return how many seconds of a column lie between from_s and to_s. */
static double
overlap_seconds(const struct history_curve *curve, int64_t column,
    int64_t from_s, int64_t to_s)
{
	int64_t start = curve->start_s + column * curve->column_s;
	int64_t end = MIN(start + curve->column_s, to_s);

	start = MAX(start, from_s);
	return end > start ? (double)(end - start) : 0;
}

void
history_add(struct history_curve *curve, struct history_sum *sums,
    int64_t from_s, int64_t to_s, const struct history_column *what)
{
	int64_t first = (from_s - curve->start_s) / curve->column_s;
	int64_t last = (to_s - 1 - curve->start_s) / curve->column_s;
	struct history_column *column;
	int64_t i;
	double weight;

	if (isnan(what->mean) || to_s <= curve->start_s)
		return;
	for (i = first < 0 ? 0 : first; i <= last && i < curve->count; i++) {
		weight = overlap_seconds(curve, i, from_s, to_s);
		if (weight <= 0)
			continue;
		column = &curve->columns[i];
		sums[i].sum += what->mean * weight;
		sums[i].weight += weight;
		column->min = fmin(column->min, isnan(what->min) ?
		    what->mean : what->min);
		column->max = fmax(column->max, isnan(what->max) ?
		    what->mean : what->max);
	}
}

void
history_finish(struct history_curve *curve, const struct history_sum *sums)
{
	int i;

	for (i = 0; i < curve->count; i++)
		if (sums[i].weight > 0)
			curve->columns[i].mean = sums[i].sum / sums[i].weight;
}

/* Choose the source of a curve. */

void
history_free(struct history_curve *curve)
{
	free(curve->columns);
	memset(curve, 0, sizeof(*curve));
}

bool
history_is_valid(const struct history_query *query)
{
	/* The limits on times keep them representable in nanoseconds. */
	return query->columns >= 1 && query->columns <= HISTORY_COLUMNS_MAX &&
	    query->column_s >= 1 && query->column_s <= INT64_C(1) << 32 &&
	    query->start_s >= -(INT64_C(1) << 33) &&
	    query->start_s <= INT64_C(1) << 33 && strlen(query->node) <= 63 &&
	    strchr(query->node, '/') == NULL && query->node[0] != '.';
}

int
history_init(const struct history_query *query, struct history_curve *curve)
{
	int i;

	memset(curve, 0, sizeof(*curve));
	curve->whole = NAN;
	if (!history_is_valid(query))
		return -EINVAL;
	curve->columns = calloc((size_t)query->columns,
	    sizeof(*curve->columns));
	if (curve->columns == NULL)
		return -ENOMEM;
	curve->count = query->columns;
	curve->start_s = query->start_s;
	curve->column_s = query->column_s;
	for (i = 0; i < curve->count; i++)
		curve->columns[i] = (struct history_column){ NAN, NAN, NAN };
	return 0;
}

bool
history_needs_flush(const struct history_query *query)
{
	int64_t span_s = query->columns * query->column_s;

	return query->start_s + span_s + RECENT_S > time(NULL) &&
	    span_s > HISTORY_FLIGHT_S;
}

/* Return the seconds before the first known value of a curve. */
static int64_t
leading_gap_s(const struct history_curve *curve)
{
	int i = 0;

	while (i < curve->count && isnan(curve->columns[i].mean))
		i++;
	return i * curve->column_s;
}

int
history_read_series(const struct history_query *query, int64_t until_s,
    struct history_curve *curve)
{
	int error = history_init(query, curve);

	if (error == 0)
		error = history_read_rrd(query, until_s, curve);
	if (error != 0)
		history_free(curve);
	return error;
}

/*
 * Replace an empty curve from the flight log, which may have lost a file, with
 * that from the series.  Their rows can extend into a real gap from either
 * side, so require a value in the middle, beyond the reach of such rows.
 */
static void
replace_empty_curve(const struct history_query *query,
    struct history_curve *curve)
{
	int middle = (query->columns - 1) / 2;
	struct history_curve stored;

	if (history_read_series(query, INT64_MAX, &stored) != 0)
		return;
	if (middle * query->column_s < stored.step_s ||
	    isnan(stored.columns[middle].mean)) {
		history_free(&stored);
		return;
	}
	history_free(curve);
	*curve = stored;
}

static int
read_sampled(const struct history_query *query, struct history_curve *curve)
{
	int64_t span_s = query->columns * query->column_s;
	struct history_curve flight = { .count = 0 };
	int error = history_init(query, curve);

	if (error != 0)
		return error;
	if (span_s <= HISTORY_FLIGHT_S &&
	    history_read_flight(query, curve, true) == 0) {
		if (leading_gap_s(curve) == span_s)
			replace_empty_curve(query, curve);
		return 0;
	}
	error = history_read_rrd(query, INT64_MAX, curve);
	/* The flight log is finer, and has all metrics of all nodes. */
	if ((span_s <= HISTORY_FLIGHT_S || leading_gap_s(curve) == span_s) &&
	    history_init(query, &flight) == 0 &&
	    history_read_flight(query, &flight, false) == 0 &&
	    leading_gap_s(&flight) <= leading_gap_s(curve) + curve->step_s) {
		history_free(curve);
		*curve = flight;
		return 0;
	}
	history_free(&flight);
	if (error != 0)
		history_free(curve);
	return error;
}

/*
 * Raise the maxima of a curve to those of the routers' rates.  A rate lags
 * behind its requests, so its peak may belong to an earlier column.
 */
static void
raise_peaks(struct history_curve *curve, const struct history_curve *rates)
{
	int64_t from_s, at;
	double peak;

	for (int i = 0; i < rates->count; i++) {
		from_s = rates->start_s + i * rates->column_s - curve->start_s;
		at = (from_s + rates->column_s - 1) / curve->column_s;
		if (from_s < 0 || at >= curve->count)
			continue;
		while (at > 0 && !(curve->columns[at].mean > 0) &&
		    at * curve->column_s > from_s - RATE_WINDOW_S)
			at--;
		/* The series store the mean of each 10 s, so do the same. */
		peak = rates->flight ? rates->columns[i].mean :
		    rates->columns[i].max;
		if (curve->columns[at].mean > 0)
			curve->columns[at].max = fmax(curve->columns[at].max,
			    peak);
	}
}

/* Return a query for the given number of whole steps up to a time. */
static struct history_query
query_steps(const struct history_query *query, int64_t until_s, int64_t step_s,
    int steps)
{
	struct history_query recent = *query;

	recent.start_s = (until_s / step_s + 1 - steps) * step_s;
	recent.column_s = step_s;
	recent.columns = steps;
	return recent;
}

/*
 * The counts have a row for each minute, which hides short bursts.  Take the
 * peaks from the routers' rates, which are averaged over a shorter time.  A row
 * is stored only when it is complete, so the last hour is also read by the
 * minute, and the last minutes from the flight log.
 */
static void
add_peaks(const struct history_query *query, int64_t until_s,
    struct history_curve *curve)
{
	const struct history_query series[] = { *query,
		query_steps(query, until_s, MINUTE_S, 62) };
	struct history_query flight = query_steps(query, until_s, RATE_WINDOW_S,
	    15);
	struct history_curve rates;
	int metric = TRAFFIC_requests;

	while (metric <= TRAFFIC_errors &&
	    strcmp(series_traffic_names[metric], query->metric) != 0)
		metric++;
	if (metric > TRAFFIC_errors)
		return;
	for (size_t i = 0; i < ARRAY_SIZE(series); i++) {
		if (history_read_series(&series[i], INT64_MAX, &rates) == 0)
			raise_peaks(curve, &rates);
		history_free(&rates);
	}
	if (history_init(&flight, &rates) == 0 &&
	    history_read_flight(&flight, &rates, false) == 0)
		raise_peaks(curve, &rates);
	history_free(&rates);
}

static int
read_counted(const struct history_query *query, struct history_curve *curve)
{
	struct history_counts counts;
	int error = history_read_counts(query, &counts);

	memset(curve, 0, sizeof(*curve));
	if (error == 0 || error == -ENOENT)
		error = history_from_counts(query, &counts, curve);
	/* In a short range, the flight log has supplied the peaks. */
	if (error == 0 && counts.until_ms != 0 && !(counts.flight &&
	    query->columns * query->column_s <= HISTORY_FLIGHT_S))
		add_peaks(query, MIN(counts.until_ms / MS_PER_S,
		    query->start_s + query->columns * query->column_s), curve);
	history_counts_free(&counts);
	return error;
}

int
history_read(const struct history_query *query, struct history_curve *curve)
{
	struct counts_metric metric;

	return series_traffic_model(query->object) != NULL &&
	    counts_metric_find(query->metric, &metric) ?
	    read_counted(query, curve) : read_sampled(query, curve);
}
