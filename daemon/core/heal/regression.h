/*
 * Decides whether a rollout has made its backends worse for their clients.  A
 * changed backend is worse if it has a new fault, or if clearly more of its
 * requests fail than before.  Direct requests count too, but their records can
 * be forged, so without confirmation they must only stop the rollout.
 *
 * The baselines are stored with the plans and steps, so a new leader loses only
 * the direct requests that are no longer listed.  Call these functions from the
 * core's loop.
 */
#ifndef DROVER_CORE_REGRESSION_H
#define DROVER_CORE_REGRESSION_H

#include "core/heal/healer.h"

/* The longest time for which a plan watches its backend under traffic. */
#define REGRESSION_WATCH_MS	policy_time(60000)
/* After the first backend, this many successes in a row end the watch early. */
#define REGRESSION_SERVED_MIN	10

enum regression_result {
	REGRESSION_PENDING,	/* the watch continues */
	REGRESSION_NONE,
	REGRESSION_LOGGED,	/* the evidence may come from a log alone */
	REGRESSION_CONFIRMED	/* by polls, routed requests or canaries */
};

/* Add the backend's present health to the measurements of a new plan. */
void	regression_add_baseline(const struct healer *healer,
	    const struct cluster_state *state,
	    const struct service_backend *backend, struct measurements *set);
/* Add the counters of the plan's backend to the measurements of its check. */
void	regression_add_counters(const struct healer *healer,
	    const struct cluster_state *state, const struct row_plan *plan,
	    struct measurements *set);
/*
 * Return true if an earlier plan of this rollout has made its backend worse,
 * with the reason in healer->text.  This scans all requests for each backend.
 */
bool	regression_find(struct healer *healer,
	    const struct cluster_state *state, const struct row_plan *plan);
/*
 * Judge the backend of a plan that is being verified.  Only a confirmed
 * regression ends the watch before the backend is healthy and has had its
 * requests.  The reason is in healer->text.
 */
enum regression_result regression_watch(struct healer *healer,
	    const struct cluster_state *state, const struct row_plan *plan,
	    bool is_healthy);

/*
 * Add the direct requests that have ended since the last call, if they began in
 * the last period_ms.  A node lists only its latest ones, so call this often.
 */
void	regression_count_direct(struct direct_results *results,
	    const struct healer *healer, const struct service_backend *backend,
	    int64_t period_ms);
/* Return true if clearly more direct requests fail than before. */
bool	regression_compare_direct(const struct direct_results *before,
	    const struct direct_results *after);

#endif
