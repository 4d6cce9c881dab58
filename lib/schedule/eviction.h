/*
 * Keep requests from cancelling an eviction in a local Ollama.
 *
 * To make room for a load, Ollama sets the keep-alive time of a busy runner to
 * zero, and blocks all loads until that runner has exited.  A request with a
 * keep_alive, called a renewal here, sets the time again.  The loads then wait
 * on an idle server.  Once the runner has been idle, its eviction is certain.
 *
 * The router cannot tell whether two models fit together, so it follows these
 * rules until the table shows both as loaded:
 *
 * 1. While another model may be waiting for a load, a renewal is sent only to
 *    an idle route.  The same applies among requests with different options,
 *    for which Ollama replaces the runner.
 * 2. That alone would swap the models after every request.  A request that may
 *    need a load therefore first closes the batch of each busy route.  The
 *    requests queued by then are sent regardless of the limit, and later ones
 *    wait for the next batch.
 * 3. The load is sent when those renewals have had time to reach their runner.
 *
 * Without renewals, the rules have no effect.  Only the first applies to models
 * that have been loaded together before.
 */
#ifndef DROVER_SCHEDULE_EVICTION_H
#define DROVER_SCHEDULE_EVICTION_H

#include "schedule/schedule.h"

struct backend;
struct sched_route;

/* The state of a route since it was last idle. */
struct eviction_batch {
	struct ticket_runner runner;	/* of its first request */
	int64_t		closed_ms;	/* or 0 while it is open */
	int64_t		releases_ms;	/* deadline for queued requests */
	/* When the latest renewal was sent or could first attach, or 0. */
	int64_t		renewed_ms;
	/* The ID of a model whose load was abandoned meanwhile, or 0. */
	uint64_t	abandoned;
	bool		overlaps;	/* requests have overlapped */
	bool		is_ready;	/* the runner is known to be loaded */
	/* It may be under eviction, whatever the other routes show. */
	bool		may_be_evicted;
	/* A queued request needs another runner for the same model. */
	bool		is_draining;
	bool		unloads;	/* a keep_alive was zero */
};

struct eviction {
	struct eviction_batch batch;
	/* When a load first and last waited for other batches, or 0. */
	int64_t		deferred_ms, checked_ms;
	/* Until this time, the table may show an outdated context size. */
	int64_t		reloads_ms;
	/* Routes that were last loaded together share a nonzero value. */
	uint64_t	group;
	uint32_t	group_context;	/* its context size at that time */
	uint16_t	kept_loads;	/* see ticket_keep_load() */
};

/* Return whether a request must wait until the route is idle or reopened. */
bool	eviction_holds(struct sched_route *route, const struct ticket *ticket,
	    int64_t now_ms);
/* Return whether a request belongs to a closed batch, and needs no slot. */
bool	eviction_releases(const struct sched_route *route,
	    const struct ticket *ticket, int64_t now_ms);
/*
 * Return whether a request must wait for the batches of other routes before it
 * uses the chosen one.  This closes those batches.
 */
bool	eviction_defers(struct sched_route *route, const struct ticket *ticket,
	    int64_t now_ms);
/*
 * Return whether an idle route's backend has requests for a model that is not
 * known to fit beside the route's model.
 */
bool	eviction_has_busy_rival(const struct sched_route *route);
/*
 * Return whether a request must wait because its server would stop a busy model
 * for it, or because an earlier request waits for that reason.  This applies to
 * a route with models_max, instead of the rules above.
 */
bool	eviction_spares_busy(struct sched_route *route,
	    const struct ticket *ticket, int64_t now_ms);
/* Return whether a load waits for the route, or runs without a client. */
bool	eviction_has_load(const struct sched_route *route);

/* Record which of a backend's models are loaded together. */
void	eviction_review(const struct backend *backend);
/* Record that a table no longer shows the route as loaded. */
void	eviction_unloaded(struct sched_route *route, int64_t now_ms);
/* Record an attempt's start, before the route counts it. */
void	eviction_given(struct sched_route *route, const struct ticket *ticket,
	    int64_t now_ms);
/* Record output of the route's runner. */
void	eviction_began(struct sched_route *route, int64_t now_ms);
/* Record an attempt's end. */
void	eviction_ended(struct sched_route *route, const struct ticket *ticket,
	    enum ticket_outcome outcome, int64_t now_ms);

#endif
