#include "store/series_traffic.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include <drover/rows.h>

#include "lib/util.h"
#include "lib/vec.h"
#include "replica/model_name.h"

/* A router's latencies: a sample count, and the latency at each share. */
static const double shares[] = { 0, 0.5, 0.75, 0.95, 1 };
struct spread {
	double	samples;
	double	ms[ARRAY_SIZE(shares)];
};

const char *const series_traffic_names[TRAFFIC_METRICS] = {
#define METRIC(name, unit, semantics, key, title, help)	#name,
#include <drover/tables/metrics_model.def>
#undef METRIC
};

bool
series_traffic_is_total(const char *name)
{
	return strcmp(name, TRAFFIC_TOTAL) == 0;
}

const char *
series_traffic_model(const char *object)
{
	return strncmp(object, "model/", 6) == 0 ? object + 6 : NULL;
}

/* Estimate the share of a router's samples that took at most this long. */
static double
share_within(const struct spread *spread, double ms)
{
	size_t i = 0;

	while (i < ARRAY_SIZE(shares) && spread->ms[i] <= ms)
		i++;
	if (i == 0 || i == ARRAY_SIZE(shares))
		return i > 0;
	return shares[i - 1] + (shares[i] - shares[i - 1]) *
	    (ms - spread->ms[i - 1]) / (spread->ms[i] - spread->ms[i - 1]);
}

static struct spread
spread_of(const struct drover_queue_row *row)
{
	return (struct spread){ row->ttft_samples, { row->ttft_min,
	    row->ttft_p50, row->ttft_p75, row->ttft_p95, row->ttft_max } };
}

double
series_traffic_share(const struct drover_queue_row *row, double ms)
{
	struct spread spread = spread_of(row);

	return share_within(&spread, ms);
}

/* Percentiles cannot be averaged, so search the combined distribution. */
static double
find_quantile(const struct spread *spreads, size_t count, double share)
{
	double low = 0, high = NAN, middle, excess;
	size_t i, round;

	for (i = 0; i < count; i++)
		high = fmax(high, spreads[i].ms[ARRAY_SIZE(shares) - 1]);
	for (round = 0; round < 24; round++) {
		middle = (low + high) / 2;
		for (i = 0, excess = 0; i < count; i++)
			excess += spreads[i].samples *
			    (share_within(&spreads[i], middle) - share);
		*(excess < 0 ? &low : &high) = middle;
	}
	return rint(high * 10) / 10;
}

static bool
has_router(const struct flight_table *workers)
{
	const struct drover_worker_row *row;

	FLIGHT_EACH(row, workers)
		if (!isnan(row->in_flight))
			return true;
	return false;
}

void
series_traffic_sum(const struct flight_table *queues,
    const struct flight_table *workers, const char *model,
    double values[TRAFFIC_METRICS])
{
	bool all = series_traffic_is_total(model);
	bool known = queues != NULL && has_router(workers);
	const struct drover_queue_row *row;
	struct spread *spreads = NULL;
	bool lacks_tokens = false, lacks_waiting = false;
	size_t count = 0, capacity = 0;
	uint32_t i;

	for (i = 0; i < TRAFFIC_METRICS; i++)
		values[i] = known ? 0 : NAN;
	FLIGHT_EACH(row, known ? queues : NULL) {
		if (!all && !model_name_same(row->model, model))
			continue;
		/* fmax() turns the NaN of a dead or older router into 0. */
		values[TRAFFIC_requests] += fmax(row->request_rate, 0);
		values[TRAFFIC_tokens] += fmax(row->token_rate, 0);
		values[TRAFFIC_errors] += fmax(row->error_rate, 0);
		values[TRAFFIC_waiting] += fmax(row->waiting, 0);
		/* In a live row, only direct clients make these unknown. */
		if (row->request_rate >= 0) {
			lacks_tokens |= isnan(row->token_rate);
			lacks_waiting |= isnan(row->waiting);
		}
		if (row->ttft_samples > 0 &&
		    vec_reserve(&spreads, &capacity, count + 1) == 0)
			spreads[count++] = spread_of(row);
	}
	if (lacks_tokens && values[TRAFFIC_tokens] == 0)
		values[TRAFFIC_tokens] = NAN;
	if (lacks_waiting && values[TRAFFIC_waiting] == 0)
		values[TRAFFIC_waiting] = NAN;
	values[TRAFFIC_ttft_p50] = find_quantile(spreads, count, 0.5);
	values[TRAFFIC_ttft_p95] = find_quantile(spreads, count, 0.95);
	free(spreads);
}

void
series_traffic_add_deferred(const struct flight_table *routes,
    const char *model, double *waiting)
{
	const struct drover_route_row *row;

	FLIGHT_EACH(row, routes)
		if (row->deferred > 0 && (series_traffic_is_total(model) ||
		    model_name_same(row->model, model)))
			*waiting = fmax(*waiting, 0) + row->deferred;
}

const struct flight_table *
series_traffic_queues(const struct flight_image *image)
{
	return flight_table_get(image, "queue",
	    FLIGHT_ROW_THROUGH(struct drover_queue_row, ttft_max));
}

void
series_traffic_read(const struct flight_image *image, const char *model,
    double values[TRAFFIC_METRICS])
{
	series_traffic_sum(series_traffic_queues(image),
	    flight_table_get(image, "worker", 0), model, values);
	series_traffic_add_deferred(flight_table_get(image, "route",
	    FLIGHT_ROW_THROUGH(struct drover_route_row, deferred)), model,
	    &values[TRAFFIC_waiting]);
}

bool
series_traffic_has_router(const struct flight_image *image)
{
	return has_router(flight_table_get(image, "worker", 0));
}

/* The tables model, queue and traffic all start with a model's name. */
static bool
lists_model(const struct flight_image *image, const char *table_name,
    const char *model)
{
	const struct flight_table *table = flight_table_get(image, table_name,
	    0);
	const struct drover_model_row *row;

	FLIGHT_EACH(row, table)
		if (model_name_same(row->name, model))
			return true;
	return false;
}

bool
series_traffic_lists(const struct flight_image *image, const char *model)
{
	return series_traffic_is_total(model) ||
	    lists_model(image, "traffic", model) ||
	    lists_model(image, "queue", model) ||
	    lists_model(image, "model", model);
}
