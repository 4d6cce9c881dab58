/*
 * Combine the verdicts of the failure detectors into one mask of reasons to
 * avoid a route.  replica/avoid.def lists the reasons.
 */
#ifndef DROVER_SCHEDULE_AVOID_H
#define DROVER_SCHEDULE_AVOID_H

#include "replica/avoid_mask.h"
#include "schedule/routes.h"

/* Update the route's cached fields.  Call this after any detector changes. */
void	avoid_refresh(struct sched_route *route);
/* Query all detectors.  Use route_avoidance() instead, which is faster. */
unsigned int avoid_evaluate(const struct sched_route *route, int64_t now_ms);

/* Return the mask of reasons to avoid the route, or 0 if it is healthy. */
static inline unsigned int
route_avoidance(const struct sched_route *route, int64_t now_ms)
{
	return now_ms <= route->healthy_until_ms ? 0 :
	    avoid_evaluate(route, now_ms);
}

/* Return whether the route accepts requests but sends no responses. */
bool	route_is_silent(const struct sched_route *route, int64_t now_ms);
/* Like that, unless a non-streaming response or a reload could explain it. */
bool	route_is_surely_silent(const struct sched_route *route, int64_t now_ms);
/* Return whether the route was judged hung, and has not responded since. */
bool	route_is_hung(const struct sched_route *route);

/* Return whether a request should be sent to test if the route works again. */
bool	avoid_needs_trial(const struct sched_route *route, int64_t now_ms);
/* Record that a request is sent to the route, which may count as a trial. */
void	avoid_note_request(struct sched_route *route, struct ticket *ticket,
	    int64_t now_ms);
/* Return whether requests for a hung model must stay in the queue. */
bool	avoid_is_quarantined(const struct sched_route *route, int64_t now_ms);
/* Return whether it is better to translate a request than to use the route. */
bool	avoid_prefers_other_kind(const struct sched_route *route,
	    int64_t now_ms);
/* Return whether a replica is in service, with no reason to avoid it. */
bool	avoid_has_healthy_replica(const struct sched_model *model,
	    int64_t now_ms);
/* Return whether the route should be listed as SCHEDULE_TROUBLED. */
bool	avoid_is_troubled(const struct sched_route *route, int64_t now_ms);
/* Fill in the members of a row that describe the route's health. */
void	avoid_describe(const struct sched_route *route,
	    struct schedule_route *row, int64_t now_ms);

#endif
