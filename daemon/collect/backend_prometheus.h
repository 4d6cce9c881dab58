/*
 * What a model server counts, out of its /metrics in the text format of
 * Prometheus, whatever it calls it.  Does no I/O.
 */
#ifndef DROVER_COLLECT_BACKEND_PROMETHEUS_H
#define DROVER_COLLECT_BACKEND_PROMETHEUS_H

#include <stdbool.h>
#include <stddef.h>

/* NaN: this version does not have it. */
struct server_metrics {
	double	tokens_predicted_total;
	double	prompt_tokens_total;
	double	requests_total;		/* that have ended */
	double	requests_processing;
	double	requests_deferred;
	double	kv_cache_usage_ratio;
	double	preemptions_total;
	double	awake;			/* 0: it sleeps */
	/* Where the first two counters move only when a request ends. */
	double	live_predicted_total;
	double	live_prompt_total;
	/* Changes while the engine works; see backend_status.steps. */
	double	steps;
};

struct metric_name {
	/* A ':' in it stands for '_' too: some changed that. */
	const char	*name;
	const char	*label;		/* only with that one; NULL: any */
	size_t		 offset;	/* in struct server_metrics */
	bool		 highest;	/* sample; else all are added */
};

#define METRIC_NAME(called, field, ...)					\
	{ .name = called,						\
	    .offset = offsetof(struct server_metrics, field), __VA_ARGS__ }

/* -EBADMSG: there is none of these names. */
int	server_metrics_parse(const char *body, size_t length,
	    const struct metric_name *names, size_t count,
	    struct server_metrics *metrics);

#endif
