#include "schedule/avoid.h"

#include <stdio.h>

#include "lib/str.h"
#include "lib/time_scale.h"

/*
 * Delay after an inconclusive trial, whose client may have left before the
 * model was loaded.  It is longer if loading would evict other models.
 */
#define TRIAL_MS	policy_time(30000)
#define TRIAL_CROWDED_MS policy_time(300000)

static const struct avoid_reason {
	unsigned int	 mask;
	const char	*message;
} reasons[] = {
#define AVOID(NAME, bit, strength, message)	{ AVOID_##NAME, message },
#include "replica/avoid.def"
#undef AVOID
};

/* A route that is still loading its model is not silent. */
bool
route_is_silent(const struct sched_route *route, int64_t now_ms)
{
	return now_ms > route->healthy_until_ms && route->loaded &&
	    silence_lasts(&route->silence, &route->speed, SPEED_AVOID, now_ms);
}

bool
route_is_surely_silent(const struct sched_route *route, int64_t now_ms)
{
	return route_is_silent(route, now_ms) &&
	    silence_lasts(&route->silence, &route->speed, SPEED_REFUSE, now_ms);
}

/*
 * A later response overrides the hang verdict, because the core process cannot
 * withdraw the verdict while it is stopped.
 */
bool
route_is_hung(const struct sched_route *route)
{
	return route->hung_ms != 0 && route->answered_ms <= route->hung_ms;
}

static bool
is_abandoned(const struct sched_route *route)
{
	return route->loaded && silence_is_ejected(&route->silence);
}

unsigned int
avoid_evaluate(const struct sched_route *route, int64_t now_ms)
{
	enum drover_breaker breaker = breaker_state(&route->breaker, now_ms);
	unsigned int mask = 0;

	if (failure_is_confirmed(route))
		mask |= AVOID_FAILING;
	if (route_is_hung(route))
		mask |= AVOID_HUNG;
	if (breaker == DROVER_BREAKER_OPEN)
		mask |= AVOID_BREAKER_OPEN;
	if (breaker == DROVER_BREAKER_HALF_OPEN)
		mask |= AVOID_BREAKER_HALF_OPEN;
	if (route->ejected)
		mask |= AVOID_OUTLIER;
	if (route->unhealthy)
		mask |= AVOID_UNHEALTHY;
	if (is_abandoned(route))
		mask |= AVOID_ABANDONED;
	if (route_is_silent(route, now_ms))
		mask |= AVOID_SILENT;
	if (failure_backs_off(route, now_ms))
		mask |= AVOID_BACKOFF;
	if (route->open)
		mask |= AVOID_REMOTE_OPEN;
	if (route->half_open)
		mask |= AVOID_REMOTE_HALF_OPEN;
	if (route->replica.damaged)
		mask |= AVOID_DAMAGED;
	return mask;
}

void
avoid_refresh(struct sched_route *route)
{
	/*
	 * Silence is the only reason that can begin without an event.  The
	 * others can only expire, so they all show at the earliest time.
	 */
	unsigned int mask = avoid_evaluate(route, 0);

	route->healthy_until_ms = mask != 0 ? INT64_MIN :
	    silence_begins_ms(&route->silence, &route->speed);
	route->guarded = !breaker_plain(&route->breaker) ||
	    (mask & AVOID_FAILING) != 0;
	if ((mask & (~AVOID_UNUSABLE | AVOID_BREAKER_OPEN)) != 0)
		route->model->in_doubt = true;
}

bool
avoid_needs_trial(const struct sched_route *route, int64_t now_ms)
{
	const struct breaker *breaker = &route->breaker;
	unsigned int mask = route_avoidance(route, now_ms);
	int64_t since_ms = route->tried_ms;

	if ((mask & AVOID_ABANDONED) != 0)
		return (mask & AVOID_SILENT) == 0;
	if ((mask & AVOID_FAILING) != 0 && !breaker->open) {
		if (route->in_flight > 0)
			return false;
		if (route->failure->cured_ms > since_ms)
			return true;
		since_ms = MAX(route->failure->last_ms, since_ms);
	} else if ((mask & AVOID_BREAKER_HALF_OPEN) != 0) {
		if (breaker->trials > 0)
			return false;
		if (since_ms <= breaker->opened_ms && !route->crowded)
			return true;
		since_ms = MAX(breaker->opened_ms, since_ms);
	} else if ((mask & AVOID_REMOTE_HALF_OPEN) == 0)
		return false;
	return now_ms - since_ms >=
	    (route->crowded ? TRIAL_CROWDED_MS : TRIAL_MS);
}

void
avoid_note_request(struct sched_route *route, struct ticket *ticket,
    int64_t now_ms)
{
	unsigned int mask = route_avoidance(route, now_ms);

	ticket->attempt.trial = route->guarded &&
	    breaker_admit(&route->breaker);
	ticket->retry.is_free = ticket->attempt.trial || route->half_open;
	if (ticket->retry.is_free || (mask & (AVOID_FAILING | AVOID_HUNG)) != 0)
		route->tried_ms = now_ms;
}

/*
 * A request for a hung model would only wait for the repair to cut it, and in
 * Ollama it can block the other models.  The router on that node therefore
 * holds it back.  An occasional trial request is let through, because nothing
 * else may show that the model has recovered.
 */
bool
avoid_is_quarantined(const struct sched_route *route, int64_t now_ms)
{
	if (!route->is_local || !route_is_hung(route))
		return false;
	return route->in_flight > 0 ||
	    now_ms - MAX(route->tried_ms, route->hung_ms) < TRIAL_MS;
}

/*
 * A route gets no trial requests while its kind is not used.  Reasons that only
 * a trial can clear therefore do not count, or only until the trial is due.
 */
bool
avoid_prefers_other_kind(const struct sched_route *route, int64_t now_ms)
{
	unsigned int mask = route_avoidance(route, now_ms);

	if (route->backend->ailing_ms != 0 ||
	    (mask & (AVOID_HUNG | AVOID_BACKOFF | AVOID_DAMAGED)) != 0)
		return true;
	return (mask & AVOID_ABANDONED) != 0 &&
	    (mask & (AVOID_UNHEALTHY | AVOID_SILENT)) != 0;
}

bool
avoid_is_troubled(const struct sched_route *route, int64_t now_ms)
{
	unsigned int mask = route_avoidance(route, now_ms);

	/* An unhealthy backend may have too many unused models to list. */
	if (route->stats.requests == 0)
		return route->loaded && (mask & AVOID_HUNG) != 0;
	return mask != 0 || route->guarded;
}

bool
avoid_has_healthy_replica(const struct sched_model *model, int64_t now_ms)
{
	const struct sched_route *route;
	uint32_t i;

	for (i = 0; i < model->count; i++) {
		route = model->routes[i];
		if (route->in_service && !route->draining &&
		    route_avoidance(route, now_ms) == 0)
			return true;
	}
	return false;
}

static unsigned int
reasons_to_report(const struct sched_route *route, int64_t now_ms)
{
	unsigned int mask = route_avoidance(route, now_ms);

	/* Without an alternative, an abandoned route still gets requests. */
	if ((mask & AVOID_ABANDONED) != 0 &&
	    !avoid_has_healthy_replica(route->model, now_ms))
		mask &= ~AVOID_ABANDONED;
	if ((mask & AVOID_FAILING) != 0 && (route->failure->cured_ms != 0 ||
	    now_ms - route->failure->last_ms >= FAILURE_REPORT_MS))
		mask &= ~AVOID_FAILING;
	return mask;
}

static void
describe_reason(const struct sched_route *route,
    const struct avoid_reason *reason, char *text, size_t size, int64_t now_ms)
{
	switch (reason->mask) {
	case AVOID_FAILING:
		str_fmt(text, size, "%s: %s", reason->message,
		    CLIP(route->failure->error.message, 74));
		break;
	case AVOID_BREAKER_OPEN:
		str_fmt(text, size, "%s; next trial in %.1f s",
		    reason->message,
		    (double)(route->breaker.until_ms - now_ms) / 1000);
		break;
	case AVOID_BREAKER_HALF_OPEN:
		str_fmt(text, size, "%s; trials in progress: %u",
		    reason->message, route->breaker.trials);
		break;
	case AVOID_OUTLIER:
		/* An ejection that is over lasts until the next comparison. */
		str_fmt(text, size, "%s; ejected for %.0f s", reason->message,
		    (double)MAX(0, route->outlier.until_ms - now_ms) / 1000);
		break;
	default:
		str_fmt(text, size, "%s", reason->message);
	}
}

/* Describe in one line why the route gets less traffic than it could serve. */
static void
describe_state(const struct sched_route *route, struct schedule_route *row,
    int64_t now_ms)
{
	unsigned int mask = row->avoided;
	size_t i;

	/* The breaker's message is more useful, as it shows the next trial. */
	if (route->breaker.open)
		mask &= ~AVOID_FAILING;
	for (i = 0; i < ARRAY_SIZE(reasons); i++)
		if ((mask & reasons[i].mask) != 0) {
			describe_reason(route, &reasons[i], row->message,
			    sizeof(row->message), now_ms);
			return;
		}
	row->message[0] = '\0';
	if (route->breaker.ramp > 0)
		str_fmt(row->message, sizeof(row->message),
		    "recovering; concurrency limited to %u",
		    route->breaker.ramp);
}

void
avoid_describe(const struct sched_route *route, struct schedule_route *row,
    int64_t now_ms)
{
	row->avoided = reasons_to_report(route, now_ms);
	row->breaker = (int)breaker_state(&route->breaker, now_ms);
	row->abandoned = (row->avoided & AVOID_ABANDONED) != 0;
	row->ejected = true;
	if ((row->avoided & AVOID_OUTLIER) != 0)
		row->since_ms = route->outlier.since_ms;
	else if (row->abandoned)
		row->since_ms = route->silence.received_ms;
	else if ((row->avoided & AVOID_HUNG) != 0 && route->stats.requests > 0)
		row->since_ms = route->hung_ms;
	else {
		row->ejected = false;
		row->since_ms = route->breaker.since_ms;
	}
	row->error[0] = '\0';
	row->error_name = NULL;
	if ((row->avoided & AVOID_FAILING) != 0) {
		str_clip(row->error, sizeof(row->error),
		    route->failure->error.message);
		row->error_name = route->failure->error.name;
	}
	describe_state(route, row, now_ms);
}
