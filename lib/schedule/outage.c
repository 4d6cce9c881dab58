/*
 * Let a request that has no other backend wait for one that is coming back.
 * That may be the backend that crashed while serving it; see replay.c.
 */
#include "lib/str.h"
#include "lib/util.h"
#include "schedule/internal.h"
#include "schedule/route_scan.h"

/* A backend that has been lost for longer is not expected to return soon. */
#define RECENT_MS	300000
/* Docker Compose replaces a container within this time. */
#define RECREATE_MS	10000
/* The time that the table may take to show why a backend failed a request. */
#define NOTICE_MS	10000
/* A dying server or its port forwarder may still accept a connection. */
#define PAUSE_MS	1000
/*
 * The range of Retry-After, which follows the age of the outage.  Some agents
 * use it instead of their own growing delay, and retry only five times.
 */
#define AFTER_MIN_MS	5000
#define AFTER_MAX_MS	30000

/* The replicas that could serve a request if they were in service. */
struct outage_survey {
	const struct sched_route *lost;		/* the most recently lost */
	const struct sched_route *expected;	/* one that may return */
	bool			  has_present;
	bool			  has_untried;	/* a healthy one */
};

static bool
is_absent(const struct sched_route *route, const struct ticket *ticket,
    int64_t now_ms)
{
	return route->backend->outage.outlook != SCHEDULE_PRESENT ||
	    !route->in_service || route->asleep ||
	    route_hangs_for(route, ticket, now_ms);
}

/* Return the age of an absent route's outage, or INT64_MAX if it is unknown. */
static int64_t
absence_ms(const struct sched_route *route, int64_t now_ms)
{
	const struct backend *backend = route->backend;

	if (backend->outage.outlook != SCHEDULE_PRESENT &&
	    backend->outage.lost_ms != 0)
		return now_ms - backend->outage.lost_ms;
	if (route->hung_ms != 0)
		return now_ms - route->hung_ms;
	return backend->hang != SCHEDULE_HANGS_NOT ?
	    now_ms - backend->found_ms : INT64_MAX;
}

static bool
may_return(const struct sched_route *route, int64_t now_ms)
{
	enum schedule_outlook outlook = route->backend->outage.outlook;

	if (route->draining || outlook == SCHEDULE_GONE)
		return false;
	if (outlook == SCHEDULE_REMOVED)
		return absence_ms(route, now_ms) < RECREATE_MS;
	return outlook == SCHEDULE_STARTING || route->asleep ||
	    absence_ms(route, now_ms) < RECENT_MS;
}

static struct outage_survey
survey_routes(const struct sched_model *model, const struct ticket *ticket,
    int64_t now_ms)
{
	const struct ticket_outage *outage = &ticket->outage;
	struct outage_survey survey = { 0 };
	const struct sched_route *route;

	for (uint32_t i = 0; i < model->count; i++) {
		route = model->routes[i];
		if (!replica_would_suit(route, ticket))
			continue;
		if (!is_absent(route, ticket, now_ms)) {
			survey.has_present = true;
			survey.has_untried |= route->id != outage->failed_on &&
			    route_avoidance(route, now_ms) == 0 &&
			    replica_check(route, ticket, &ticket->needs) ==
			    REPLICA_SUITS;
			if (route->id == outage->failed_on &&
			    now_ms < outage->noticed_ms &&
			    !route->in_remote_cluster)
				survey.expected = route;
			continue;
		}
		if (route->in_remote_cluster)
			continue;
		if (may_return(route, now_ms))
			survey.expected = route;
		if (survey.lost == NULL || absence_ms(route, now_ms) <
		    absence_ms(survey.lost, now_ms))
			survey.lost = route;
	}
	return survey;
}

/* A client that has waited here loses nothing by coming back soon. */
static void
advise_retry(struct ticket *ticket, const struct outage_survey *survey,
    int64_t now_ms)
{
	int64_t age_ms = survey->lost != NULL ?
	    absence_ms(survey->lost, now_ms) : 0;

	if (age_ms >= RECENT_MS && survey->expected == NULL)
		return;
	if (age_ms >= RECENT_MS || ticket->result.outage_ms >= AFTER_MAX_MS)
		age_ms = 0;
	ticket->result.retry_after_ms = MAX(ticket->result.retry_after_ms,
	    MIN(MAX(age_ms, AFTER_MIN_MS), AFTER_MAX_MS));
}

static const char *
describe_absence(const struct sched_route *route)
{
	enum schedule_outlook outlook = route->backend->outage.outlook;

	if (outlook == SCHEDULE_GONE)
		return "is stopped or broken";
	if (outlook == SCHEDULE_REMOVED)
		return "was stopped or removed";
	if (outlook == SCHEDULE_STARTING || route->asleep)
		return "is still starting";
	return route->in_service ? "is hung" : "is down";
}

enum ticket_state
outage_refuse(struct sched_model *model, struct ticket *ticket, int64_t now_ms)
{
	struct outage_survey survey = survey_routes(model, ticket, now_ms);
	const struct sched_route *lost = survey.lost;
	char why[SCHEDULE_WHY_BYTES];

	outage_count_wait(ticket, now_ms);
	if (lost == NULL)
		str_fmt(why, sizeof(why), "%s on %s has failed",
		    CLIP(ticket->result.backend, 38),
		    CLIP(ticket->result.node, 38));
	else
		str_fmt(why, sizeof(why), "no backend that has the model is "
		    "%s: %s on %s %s", lost->in_service && !lost->asleep &&
		    lost->backend->outage.outlook != SCHEDULE_STARTING ?
		    "responding" : "in service", CLIP(lost->backend->name, 18),
		    CLIP(lost->backend->node, 18), describe_absence(lost));
	str_add(why, sizeof(why), "; waited %.1f s",
	    (double)ticket->result.outage_ms / 1000);
	(void)ticket_refuse(model, ticket, TICKET_NO_BACKEND, why, 0);
	if (lost == NULL)
		ticket->result.outcome = DROVER_REQUEST_OUTCOME_BACKEND_FAILED;
	advise_retry(ticket, &survey, now_ms);
	return ticket->state;
}

bool
outage_may_end(const struct sched_model *model, const struct ticket *ticket,
    int64_t now_ms)
{
	return survey_routes(model, ticket, now_ms).expected != NULL;
}

void
outage_count_wait(struct ticket *ticket, int64_t now_ms)
{
	if (ticket->outage.held_ms != 0)
		ticket->result.outage_ms += now_ms - ticket->outage.held_ms;
	ticket->outage.held_ms = 0;
}

/*
 * A request may have failed because the server stopped its model to load
 * another.  Sending it again would then fail that model's requests in turn.
 */
static bool
may_interrupt_others(const struct sched_route *route,
    const struct ticket *ticket)
{
	return route != NULL && route->backend->loader.evicts_busy &&
	    route->id == ticket->outage.failed_on &&
	    ticket->failures.count > 0 && route->in_flight == 0 &&
	    eviction_has_busy_rival(route);
}

static enum ticket_state
refuse_displaced(struct sched_model *model, struct ticket *ticket,
    const struct backend *backend, int64_t now_ms)
{
	(void)outage_refuse(model, ticket, now_ms);
	str_fmt(ticket->result.why, SCHEDULE_WHY_BYTES, "%s on %s stopped the "
	    "model, and is busy with another; check its --models-max",
	    CLIP(backend->name, 18), CLIP(backend->node, 18));
	return ticket->state;
}

enum hold
outage_hold(const struct ticket *ticket)
{
	return ticket->outage.has_yielded ? HOLD_EVICTION : HOLD_OUTAGE;
}

enum ticket_state
outage_review(struct sched_model *model, struct ticket *ticket,
    const struct route_search *search, int64_t now_ms, int64_t *later_ms)
{
	struct ticket_outage *outage = &ticket->outage;
	struct outage_survey survey = survey_routes(model, ticket, now_ms);
	bool is_back = search->route != NULL ?
	    !is_absent(search->route, ticket, now_ms) :
	    search->may_accept_soon && survey.has_present;
	bool yields = is_back && may_interrupt_others(search->route, ticket);

	/* This takes effect at the next review, because the route is absent. */
	replay_review_crash(model, ticket);
	/* A request that has outlasted the outage waits like any other. */
	if (outage->held_ms == 0 && now_ms >= outage->until_ms)
		return TICKET_RUNS;
	if (is_back && !yields && now_ms >= outage->paused_ms) {
		if (outage->held_ms != 0)
			outage->returned_ms = now_ms;
		outage_count_wait(ticket, now_ms);
		return TICKET_RUNS;
	}
	if (yields && now_ms >= outage->until_ms)
		return refuse_displaced(model, ticket, search->route->backend,
		    now_ms);
	if (now_ms >= outage->until_ms || (!is_back && survey.expected == NULL))
		return outage_refuse(model, ticket, now_ms);
	if (outage->held_ms == 0)
		outage->held_ms = now_ms;
	/* A server that has just returned may not be quite ready. */
	if (!survey.has_present)
		outage->noticed_ms = now_ms + NOTICE_MS;
	/* Keep reporting a swap, even if the other model has become idle. */
	outage->has_yielded = yields || (is_back && outage->has_yielded);
	model->hold = outage_hold(ticket);
	*later_ms = MIN(search->later_ms, outage->until_ms);
	if (now_ms < outage->paused_ms)
		*later_ms = MIN(*later_ms, outage->paused_ms);
	else if (now_ms < outage->noticed_ms)
		*later_ms = MIN(*later_ms, outage->noticed_ms);
	if (survey.expected != NULL &&
	    survey.expected->backend->outage.outlook == SCHEDULE_REMOVED)
		*later_ms = MIN(*later_ms,
		    survey.expected->backend->outage.lost_ms + RECREATE_MS);
	if (yields)
		*later_ms = MIN(*later_ms, now_ms + SWAP_CHECK_MS);
	return TICKET_WAITS;
}

void
outage_note_attempt(struct ticket *ticket, const struct sched_route *route,
    enum replay_harm harm)
{
	struct ticket_outage *outage = &ticket->outage;

	outage->failed_on = route->id;
	outage->is_unreached = harm == REPLAY_UNSEEN;
	outage->is_broken = harm >= REPLAY_CRASH;
}

/* Return the end of the wait, or 0 if the request must not wait. */
static int64_t
find_wait_end(const struct schedule *schedule, const struct ticket *ticket,
    int64_t now_ms)
{
	const struct ticket_outage *outage = &ticket->outage;
	const struct ticket_result *result = &ticket->result;
	int64_t outage_ms = schedule->options.outage_ms;

	if (outage->is_broken)
		return schedule->options.once ? 0 : now_ms + outage_ms;
	if (outage->until_ms != 0)
		return outage->is_unreached ? outage->until_ms : 0;
	if (ticket->state != TICKET_REFUSED)
		return outage->is_unreached ? now_ms + outage_ms : 0;
	if (result->refusal == TICKET_LATE && ticket->wait.patient)
		return ticket->wait.queued_ms + outage_ms;
	return result->refusal == TICKET_NO_BACKEND ? now_ms + outage_ms : 0;
}

/*
 * Return the new end of the wait if the server has recovered and failed again,
 * or else 0.  The wait is renewed only once, in case the server keeps failing.
 */
static int64_t
renew_wait(const struct schedule *schedule, struct ticket *ticket,
    const struct outage_survey *survey, int64_t now_ms)
{
	struct ticket_outage *outage = &ticket->outage;
	int64_t outage_ms = schedule->options.outage_ms, age_ms;

	if (outage->until_ms == 0 || outage->is_renewed ||
	    outage->returned_ms == 0 || survey->lost == NULL)
		return 0;
	age_ms = absence_ms(survey->lost, now_ms);
	/* An outdated table makes the first outage look like two. */
	if (age_ms >= outage_ms ||
	    now_ms - age_ms < outage->until_ms - outage_ms + NOTICE_MS)
		return 0;
	outage->is_renewed = true;
	return now_ms - age_ms + outage_ms;
}

/* Return whether the client's previous try has already waited in vain. */
static bool
has_waited_before(const struct schedule *schedule, const struct ticket *ticket,
    const struct outage_survey *survey, int64_t now_ms)
{
	return ticket->is_client_retry && ticket->result.attempts == 0 &&
	    survey->lost != NULL &&
	    absence_ms(survey->lost, now_ms) >= schedule->options.outage_ms;
}

enum ticket_state
ticket_await(struct schedule *schedule, struct ticket *ticket,
    int64_t limit_ms, int64_t now_ms)
{
	struct sched_model *model = routes_model(&schedule->routes,
	    ticket->model);
	struct ticket_outage *outage = &ticket->outage;
	bool has_failed = outage->is_broken || outage->is_unreached;
	struct outage_survey survey;
	int64_t until_ms, renewed_ms;

	now_ms = schedule_now(schedule, now_ms);
	if (model == NULL || schedule->options.outage_ms == 0 ||
	    ticket->forwarded || ticket_is_spent(ticket))
		return TICKET_ENDED;
	until_ms = find_wait_end(schedule, ticket, now_ms);
	if (outage->is_broken || (has_failed && outage->until_ms == 0))
		outage->noticed_ms = now_ms + NOTICE_MS;
	survey = survey_routes(model, ticket, now_ms);
	if (has_waited_before(schedule, ticket, &survey, now_ms))
		return TICKET_ENDED;
	renewed_ms = renew_wait(schedule, ticket, &survey, now_ms);
	until_ms = MAX(until_ms, renewed_ms);
	/*
	 * Do not wait if the time is up, if no backend is expected back, or if
	 * only the retry budget has kept the request from an untried replica.
	 */
	if (until_ms <= now_ms || survey.expected == NULL ||
	    (outage->is_broken && survey.has_untried) ||
	    ticket->deadline_ms <= now_ms ||
	    (limit_ms <= now_ms && !outage->is_broken)) {
		if (ticket->result.outcome ==
		    DROVER_REQUEST_OUTCOME_NO_BACKEND && survey.lost != NULL)
			advise_retry(ticket, &survey, now_ms);
		return TICKET_ENDED;
	}
	until_ms = MIN(until_ms, MIN(limit_ms, ticket->deadline_ms));
	outage->until_ms = MAX(until_ms, now_ms);
	outage->paused_ms = !has_failed ? 0 :
	    MIN(now_ms + PAUSE_MS, now_ms + (outage->until_ms - now_ms) / 2);
	outage->held_ms = now_ms;
	model->retries += has_failed;
	ticket->retry.used |= outage->is_broken;
	outage->is_broken = outage->is_unreached = outage->has_yielded = false;
	outage->is_refused = outage->has_failed = false;
	ticket->retry.tries = 0;
	ticket->retry.refused_by = 0;
	ticket->result.retry_after_ms = 0;
	ticket->result.why[0] = '\0';
	ticket->result.outcome = DROVER_REQUEST_OUTCOME_NONE;
	model->hold = HOLD_OUTAGE;
	return ticket_resubmit(schedule, model, ticket, now_ms);
}

void
outage_count_loss(const struct schedule *schedule, struct ticket *ticket)
{
	struct ticket_outage *outage = &ticket->outage;
	struct sched_model *model = routes_model(&schedule->routes,
	    ticket->model);

	if (model != NULL) {
		model->clients.refused += outage->is_refused;
		model->clients.failures += outage->has_failed;
	}
	outage->is_refused = outage->has_failed = false;
}
