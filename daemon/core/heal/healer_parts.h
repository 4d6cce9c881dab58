/*
 * Declarations shared within the healer. healer.c handles faults and plans,
 * and healer_steps.c handles their steps.
 */
#ifndef DROVER_CORE_HEALER_PARTS_H
#define DROVER_CORE_HEALER_PARTS_H

#include "core/heal/healer.h"
#include "lib/str.h"

/* Store why an operator's request is refused, and yield the reply. */
#define REFUSE(asked, ...)	(str_fmt((asked)->subject, \
	sizeof((asked)->subject), __VA_ARGS__), REPLY_NOT_ABLE)

/* Retry interval for an action that a guard has blocked. */
#define HEALER_START_MS	1000
/* Resend interval for an unanswered message. */
#define HEALER_SEND_MS	1000

/*
 * Refresh the strategy statistics used for planning, once per
 * learning_interval.  A NULL model discards them.
 */
void	healer_learn(struct healer *healer, const struct cluster_state *state);
/*
 * Propose an entry; only one may be outstanding.  Its texts must remain valid
 * until this returns.
 */
void	healer_propose(struct healer *healer, struct entry *entry);

/* attempts.c: a key is any nonzero number that identifies the action. */

/* Return true if the next attempt is due, and if so record it. */
bool	healer_claim_attempt(struct healer_try tries[HEALER_STARTS_MAX],
	    int64_t key, int64_t now_ms, int64_t every_ms);
/* Return the record of the last attempt, or NULL. */
const struct healer_try *healer_find_attempt(
	    const struct healer_try tries[HEALER_STARTS_MAX], int64_t key);

/* plan_queue.c */

/*
 * Return true if the plan waits, for an operator or for a guard, as long as the
 * planner would propose it.  Its expiry would only produce a copy of it.
 */
bool	plan_queue_is_open_ended(const struct cluster_state *state,
	    const struct row_plan *plan);
/* Return the cluster time at which a waiting plan expires, or 0 for never. */
int64_t	plan_queue_get_deadline_ms(const struct cluster_state *state,
	    const struct row_plan *plan);
/*
 * End a plan's veto period, or let the plan expire, if the time has come.  This
 * function and the next return true if they have proposed an entry.
 */
bool	plan_queue_propose_due(struct healer *healer,
	    const struct cluster_state *state, const struct row_plan *plan);
/* Start an approved plan, or record that another guard now blocks it. */
bool	plan_queue_propose_start(struct healer *healer,
	    const struct cluster_state *state, const struct row_plan *plan);

/*
 * Stop an active plan and undo its steps, without a verdict on its strategy.
 * Always returns true, because an entry has been proposed.
 */
bool	healer_withdraw(struct healer *healer, const struct row_plan *plan,
	    const char *why);
/*
 * Judge a plan that has acted by the rules of verify.h.  The reason for the
 * verdict is stored in healer->text.
 */
enum plan_verdict healer_verify_repair(struct healer *healer,
	    const struct cluster_state *state, const struct row_plan *plan);
/*
 * Return true if the fault of a running plan has ended, and not just because
 * requests no longer reach the plan's replica.
 */
bool	healer_is_cured(const struct healer *healer,
	    const struct cluster_state *state, const struct row_plan *plan);
/* Return the replica that a request must reach to test a repair; NULL: any. */
const struct drover_model_row *healer_find_suspect(const struct healer *healer,
	    const struct service_backend *backend, const struct row_plan *plan);
/* Ask the plan's node for a canary, at most once in HEALER_SEND_MS. */
void	healer_want_canary(struct healer *healer, const struct row_plan *plan);

/*
 * Find a replica on a backend from healer_get_service(), preferably a loaded
 * one.  NULL matches any model.
 */
const struct drover_model_row *healer_find_replica(const struct healer *healer,
	    const struct drover_backend_row *row, const char *model);
/* Add the plan in healer->planned and its facts to an operator's entry. */
void	healer_complete_request(const struct healer *healer,
	    const struct cluster_state *state,
	    const struct healer_request *asked, struct entry *entry);
/* Like healer_plan_request(), for the first plan of a series (series.c). */
enum reply series_begin(struct healer *healer,
	    const struct cluster_state *state, struct entry *entry,
	    struct healer_request *asked);
/* Propose the plan for the next backend.  Returns true if it did. */
bool	series_continue(struct healer *healer,
	    const struct cluster_state *state, const struct row_plan *plan);
/*
 * Find the best replica of a model outside a node or backend.  The result's
 * node is NULL if there is none.  A standby must also satisfy guard G1.
 */
struct planner_offer healer_find_offer(const struct service *service,
	    const char *avoided, const char *model, bool is_standby);

/* Send a message to the effector of the node named in it. */
void	healer_send(const struct healer *healer,
	    const struct effector_message *message);
/* Send the effector the result of the entry proposed for its message. */
void	healer_send_result(struct healer *healer,
	    const struct rules_result *result);
/*
 * healer_propose_message() proposes the next effector message, and
 * healer_advance_steps() advances the steps of a plan.  Both return true if an
 * entry was proposed.
 */
bool	healer_propose_message(struct healer *healer,
	    const struct cluster_state *state);
bool	healer_advance_steps(struct healer *healer,
	    const struct cluster_state *state, const struct row_plan *plan);

/* request_view.c: what recent requests show about a backend. */

struct request_view {
	size_t	running;	/* requests in flight */
	size_t	errors;		/* recent errors, other than for overload */
	size_t	lost;		/* recent failures, including timeouts */
	double	longest_ms;	/* duration of the slowest success */
	/* The oldest request in flight, or NULL.  Points to a published row. */
	const struct drover_request_row *oldest;
	double	queued_ms;	/* its wait in the server's own queue */
};

/* Return whether a request, routed or direct, was sent to the backend. */
bool	request_is_on(const struct drover_request_row *request,
	    const struct service_backend *backend);
struct request_view request_view_of(const struct healer *healer,
	    const struct service_backend *backend);
/*
 * Return whether a request that was sent in the last period has succeeded.  A
 * NULL model matches any.
 */
bool	request_view_has_served(const struct healer *healer,
	    const struct service_backend *backend, const char *model,
	    int64_t period_ms);
/* Likewise for a failure.  It also counts if no backend or model is known. */
bool	request_view_has_failed(const struct healer *healer,
	    const struct service_backend *backend, const char *model,
	    int64_t period_ms);
/* Fill in the planner's view of the traffic.  The diagnosis must be set. */
void	request_view_fill(const struct healer *healer,
	    const struct service_backend *backend, struct planner_input *input);
/*
 * For a requests.failing fault, return the backend on which the model's
 * requests fail, or NULL if that is not known.
 */
const struct service_backend *request_view_blame(const struct healer *healer,
	    const struct service *service, const struct row_fault *fault);

/* doubt.c */

/* Weigh a model's failures as evidence.  The diagnosis must be set. */
enum planner_doubt doubt_find(const struct healer *healer,
	    const struct service_backend *backend,
	    const struct planner_input *input);

/* replan.c: reconsiders plans when their circumstances change. */

/* Give the planner the diagnosis, if its node has examined this backend. */
void	replan_fill_diagnosis(const struct healer *healer,
	    const struct row_fault *fault,
	    const struct service_backend *backend, struct planner_input *input);
/* Return the diagnosis that the fault's node reports; zeroed if it has none. */
const struct diagnosis *replan_get_diagnosis(const struct healer *healer,
	    const struct row_fault *fault);
/* Record which running or failed plans face an obstacle now. */
void	replan_watch_obstacles(struct healer *healer,
	    const struct cluster_state *state);
/*
 * Return why the plan's steps would no longer do what was proposed, or NULL;
 * see plan/terms.h.  Unless the plan has ended, a step that has begun does not
 * count, because its own effect can change the terms.
 */
const char *replan_why_changed(const struct healer *healer,
	    const struct cluster_state *state, const struct row_plan *plan);
/*
 * Return the newest failed plan whose obstacle has been removed or whose terms
 * have changed, or 0.
 */
int64_t	replan_find_retry(const struct healer *healer,
	    const struct cluster_state *state, const struct row_fault *fault);
/*
 * Return why a plan that awaits approval should give way to another, or NULL.
 * This overwrites healer->planned.
 */
const char *replan_why_outdated(struct healer *healer,
	    const struct cluster_state *state, const struct row_plan *plan);
/*
 * Return why a plan without a deadline would no longer be proposed, or NULL.
 * This overwrites healer->planned.
 */
const char *replan_review(struct healer *healer,
	    const struct cluster_state *state, const struct row_plan *plan);

/* healer_drill.c */

/* Like healer_plan_request(), for the plan that injects a drill's fault. */
enum reply drill_request(struct healer *healer,
	    const struct cluster_state *state, struct entry *entry,
	    struct healer_request *asked);
/*
 * Run drill.observe.  Returns -1 while it waits, or else an enum step_code with
 * the result in healer->text and the measured times added to *times.
 */
int	drill_observe(struct healer *healer, const struct cluster_state *state,
	    const struct row_plan *drill, const struct row_step *step,
	    struct measurements *times);
/*
 * Roll back the plan if it is a quarantine or failover that a finished drill
 * left behind.  Returns true if an entry was proposed.
 */
bool	drill_undo_response(struct healer *healer,
	    const struct cluster_state *state, const struct row_plan *plan);
/* Fill in how a backend is restarted, and by which unit or container. */
void	healer_fill_owner(const struct service_backend *backend,
	    struct planner_input *input);

#endif
