/*
 * Parser for a model server's /metrics in the Prometheus text format.  It maps
 * server-specific names to common fields and does no I/O.
 */
#ifndef DROVER_BACKEND_BACKEND_PROMETHEUS_H
#define DROVER_BACKEND_BACKEND_PROMETHEUS_H

#include <stdbool.h>
#include <stddef.h>

/* A field is NaN if the server does not report it. */
struct server_metrics {
	double	tokens_predicted_total;
	double	prompt_tokens_total;
	double	requests_total;		/* completed requests */
	double	requests_processing;
	double	requests_deferred;
	double	kv_cache_usage_ratio;
	double	preemptions_total;
	double	awake;			/* 0 while the server sleeps */
	/* Token counts that include the requests still in progress. */
	double	live_predicted_total;
	double	live_prompt_total;
	/* Changes while the engine works; see backend_status.steps. */
	double	steps;
};

struct metric_name {
	/* Metric name.  A ':' also matches '_', which some versions use. */
	const char	*name;
	const char	*label;		/* required label, or NULL */
	/* Offset of the field in struct server_metrics. */
	size_t		 offset;
	/* Combine several series by their maximum, not their sum. */
	bool		 highest;
	/* One series is the total, so ignore those of each priority. */
	bool		 has_total;
};

#define METRIC_NAME(called, field, ...)					\
	{ .name = called,						\
	    .offset = offsetof(struct server_metrics, field), __VA_ARGS__ }

/* Returns -EBADMSG if the body contains none of the names. */
int	server_metrics_parse(const char *body, size_t length,
	    const struct metric_name *names, size_t count,
	    struct server_metrics *metrics);

#endif
