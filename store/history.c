#include "store/history.h"

#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "lib/util.h"

#define RECENT_S	7200	/* longer than any write batch is delayed */

void
history_free(struct history_curve *curve)
{
	free(curve->columns);
	memset(curve, 0, sizeof(*curve));
}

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
		column->least = fmin(column->least, isnan(what->least) ?
		    what->mean : what->least);
		column->most = fmax(column->most, isnan(what->most) ?
		    what->mean : what->most);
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

int
history_init(const struct history_query *query, struct history_curve *curve)
{
	int i;

	memset(curve, 0, sizeof(*curve));
	if (query->columns < 1 || query->columns > HISTORY_COLUMNS_MAX ||
	    query->column_s < 1 || strlen(query->node) > 63 ||
	    strchr(query->node, '/') != NULL || query->node[0] == '.')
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
history_read(const struct history_query *query, struct history_curve *curve)
{
	int64_t span_s = query->columns * query->column_s;
	struct history_curve flight = { .count = 0 };
	int error = history_init(query, curve);

	if (error != 0 || (span_s <= HISTORY_FLIGHT_S &&
	    history_read_flight(query, curve, true) == 0))
		return error;
	error = history_read_rrd(query, curve);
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
