/*
 * Decides whether a rollout has made its backends worse for their clients.  A
 * changed backend is worse if it has a new fault, or if clearly more of its
 * requests fail than before.  Direct requests count too: their log can be
 * forged, but the only consequence is that the rollout stops.
 *
 * The baselines are stored with the plans and steps, so a new leader comes to
 * the same result.  Call these functions from the core's loop.
 */
#ifndef DROVER_CORE_REGRESSION_H
#define DROVER_CORE_REGRESSION_H

#include "core/heal/healer.h"

/* The longest time for which a plan watches its backend under traffic. */
#define REGRESSION_WATCH_MS	policy_time(60000)
/* After the first backend, this many successes in a row end the watch early. */
#define REGRESSION_SERVED_MIN	10

/* Add the backend's present health to the measurements of a new plan. */
void	regression_add_baseline(const struct healer *healer,
	    const struct cluster_state *state,
	    const struct service_backend *backend, struct measurements *set);
/* Add the counters of the plan's backend to the measurements of its check. */
void	regression_add_counters(const struct healer *healer,
	    const struct cluster_state *state, const struct row_plan *plan,
	    struct measurements *set);
/*
 * Return true if the rollout of this plan has made a backend worse, with the
 * reason in healer->text.  The plan's own backend counts once it is released.
 */
bool	regression_find(struct healer *healer,
	    const struct cluster_state *state, const struct row_plan *plan);
/*
 * Judge a plan whose backend is healthy by its clients' requests.  Returns
 * PLAN_VERDICT_NONE until the watch is over; the reason is in healer->text.
 */
enum plan_verdict regression_watch(struct healer *healer,
	    const struct cluster_state *state, const struct row_plan *plan);

#endif
