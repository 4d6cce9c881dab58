/*
 * Computes the current metrics of a model, or of all models, from the queue
 * rows of all routers.  Their history comes from store/counts.h.  Does no I/O.
 */
#ifndef DROVER_STORE_SERIES_TRAFFIC_H
#define DROVER_STORE_SERIES_TRAFFIC_H

#include "store/flight_image.h"

/* The name that stands for all models. */
#define TRAFFIC_TOTAL	"*"
/* The directory of the model series.  No node can have this name. */
#define TRAFFIC_NODE	"@cluster"

struct drover_queue_row;

enum traffic_metric {
#define METRIC(name, unit, semantics, key, title, help)	TRAFFIC_##name,
#include <drover/tables/metrics_model.def>
#undef METRIC
	TRAFFIC_METRICS
};

extern const char *const series_traffic_names[TRAFFIC_METRICS];

/* Return the model of an object "model/NAME", or NULL for other objects. */
const char *series_traffic_model(const char *object);
/*
 * Compute the metrics from the queue and worker tables, either of which may be
 * NULL.  All metrics are NaN unless a router is running.  A zero that may
 * omit direct requests is NaN too.
 */
void	series_traffic_sum(const struct flight_table *queues,
	    const struct flight_table *workers, const char *model,
	    double values[TRAFFIC_METRICS]);
/* Add the requests that wait inside servers.  The table may be NULL. */
void	series_traffic_add_deferred(const struct flight_table *routes,
	    const char *model, double *waiting);
/* Return the queue table, or NULL if it lacks the traffic columns. */
const struct flight_table *series_traffic_queues(
	    const struct flight_image *image);
/* Compute the metrics of an image, including the requests inside servers. */
void	series_traffic_read(const struct flight_image *image, const char *model,
	    double values[TRAFFIC_METRICS]);
/* Estimate the share of a row's first tokens that took at most this long. */
double	series_traffic_share(const struct drover_queue_row *row, double ms);
bool	series_traffic_has_router(const struct flight_image *image);
/* Check whether a backend or a router knows a model, or it is the total. */
bool	series_traffic_lists(const struct flight_image *image,
	    const char *model);

/* Check whether a name is TRAFFIC_TOTAL, which has only one spelling. */
bool	series_traffic_is_total(const char *name);

#endif
