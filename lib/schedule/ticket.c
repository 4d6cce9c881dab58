/* Start, queue or refuse a request. */
#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "lib/hash.h"
#include "lib/str.h"
#include "lib/util.h"
#include "schedule/internal.h"
#include "schedule/route_scan.h"

#define RETRY_TOKENS	128	/* assumed output tokens per request */
#define AFTER_MIN_MS	1000	/* range of the Retry-After time */
#define AFTER_MAX_MS	60000
/* Range of the queue length per slot.  Short requests allow a longer queue. */
#define WAITING_MIN	4
#define WAITING_MAX	64

/*
 * Return the turn of a caller's request for this many tokens.  now is the most
 * recently served turn.
 */
static uint64_t
turns_next(struct turns *turns, uint64_t caller, uint64_t tokens, uint64_t now)
{
	struct turns_caller *one = &turns->callers[caller % TURNS_CALLERS];
	uint64_t turn = one->caller == caller && one->end > now ? one->end :
	    now;

	if (turn > now + TURNS_AHEAD_MAX)
		turn = now + TURNS_AHEAD_MAX;
	*one = (struct turns_caller){ caller, turn + tokens };
	return turn;
}

unsigned int
ticket_tokens(const struct ticket *ticket)
{
	return ticket->prompt_tokens + RETRY_TOKENS;
}

void
ticket_return_turn(struct schedule *schedule, const struct sched_model *model,
    const struct ticket *ticket)
{
	uint64_t caller = hash_mix(ticket->caller + model->id);
	struct turns_caller *one =
	    &schedule->turns.callers[caller % TURNS_CALLERS];

	if (one->caller == caller)
		one->end -= MIN(ticket_tokens(ticket), one->end);
}

/* Estimate how long the currently queued requests will take to finish. */
static int64_t
queue_ends_ms(const struct sched_model *model)
{
	if (model->limit == 0)
		return AFTER_MAX_MS;
	/* The limits may have risen since the last table. */
	return 1 + (int64_t)(model->mean_ms * (float)(model->queue.count + 1) /
	    (float)MAX(model->limit, model_in_flight(model)));
}

int64_t
model_queue_ms(const struct schedule *schedule, const struct sched_model *model)
{
	if (schedule->options.queue_ms == SCHEDULE_PATIENT &&
	    model_has_target(model))
		return SCHEDULE_QUEUE_MS;
	return schedule->options.queue_ms;
}

/*
 * Return the maximum queue length, which is the number of requests that can
 * finish within the queue timeout.  Many short requests arrive at once when a
 * router restarts, and they need not be refused.
 */
uint64_t
model_queue_max(const struct schedule *schedule,
    const struct sched_model *model)
{
	int64_t queue_ms = model_queue_ms(schedule, model);
	double each = WAITING_MAX;

	if (queue_ms == SCHEDULE_PATIENT)
		return SCHEDULE_WAITING_MAX;
	if (model->mean_ms > 0)
		each = (double)queue_ms / (double)model->mean_ms;
	each = MIN(WAITING_MAX, each);
	/* Draining replicas add no slots, but they serve pinned requests. */
	return (uint64_t)((each < WAITING_MIN ? WAITING_MIN : each) *
	    MAX(model->limit_alone, 1));
}

enum ticket_state
ticket_refuse(struct sched_model *model, struct ticket *ticket,
    enum ticket_refusal refusal, const char *why, int64_t after_ms)
{
	ticket->state = TICKET_REFUSED;
	ticket->result.refusal = refusal;
	ticket->result.outcome = refusal == TICKET_NO_BACKEND ?
	    DROVER_REQUEST_OUTCOME_NO_BACKEND : DROVER_REQUEST_OUTCOME_REFUSED;
	ticket->result.retry_after_ms = after_ms <= 0 ? 0 :
	    MIN(MAX(after_ms, AFTER_MIN_MS), AFTER_MAX_MS);
	str_clip(ticket->result.why, sizeof(ticket->result.why), why);
	if (model == NULL || ticket->forwarded)
		return ticket->state;
	if (ticket->outage.is_enabled)
		ticket->outage.is_refused = true;
	else
		model->clients.refused++;
	return ticket->state;
}

static bool
is_silent(const struct sched_route *route, const struct ticket *ticket,
    int64_t now_ms)
{
	(void)ticket;
	return route->backend->silent || route_is_silent(route, now_ms);
}

static bool
is_down(const struct sched_route *route, const struct ticket *ticket,
    int64_t now_ms)
{
	(void)ticket;
	return (route_avoidance(route, now_ms) & AVOID_ANY_BREAKER) != 0;
}

/*
 * A long prompt, a non-streaming response or a load sends nothing for minutes.
 * While a backend has such work, only a certain failure ends the wait.
 */
static bool
may_free_slot(const struct schedule *schedule, const struct sched_route *route,
    const struct ticket *ticket, int64_t now_ms)
{
	const struct backend *backend = route->backend;

	/* The core ends this state at the deadline of the restart. */
	if (backend->sleep == SCHEDULE_RESTARTING)
		return true;
	if (route->asleep || is_down(route, ticket, now_ms))
		return false;
	if (now_ms - route->answered_ms < SCHEDULE_QUEUE_MS &&
	    route->answered_ms != 0)
		return true;
	if (backend->silent || route_refuses_everything(route))
		return false;
	/*
	 * A stream is also silent while Ollama buffers a tool call, or behind
	 * the requests of other clients.  In these cases, the backend's node
	 * can tell that from a hang.
	 */
	if (route->slots.known == 0 && (route->is_local ||
	    route->others == 0) && route_is_surely_silent(route, now_ms))
		return false;
	if (backend->server.in_flight + route->others == 0)
		return route->stats.refusals == 0 &&
		    now_ms - backend->answered_ms < SCHEDULE_QUEUE_MS;
	return now_ms - MAX(backend->answered_ms, ticket->requested_ms) <
	    schedule->options.silence_ms;
}

bool
ticket_advances(const struct schedule *schedule,
    const struct sched_model *model, const struct ticket *ticket,
    int64_t now_ms)
{
	struct replica_needs needs = replica_relax(model, ticket, now_ms);
	const struct sched_route *route;
	uint32_t i;

	for (i = 0; i < model->count; i++) {
		route = model->routes[i];
		/* The wait for a context size has its own limit. */
		if (route->replica.awaited_ms != 0 &&
		    now_ms < route->replica.awaited_ms + SWAP_REPORT_MS)
			return true;
		if (replica_check(route, ticket, &needs) == REPLICA_SUITS &&
		    may_free_slot(schedule, route, ticket, now_ms))
			return true;
	}
	return false;
}

enum ticket_state
ticket_refuse_late(struct sched_model *model, struct ticket *ticket,
    int64_t now_ms)
{
	char why[SCHEDULE_WHY_BYTES];
	bool no_backend = false;

	ticket_count_wait(ticket, now_ms);
	if (ticket->outage.held_ms != 0)
		return outage_refuse(model, ticket, now_ms);
	if (ticket->result.refusal == TICKET_FULL)
		str_fmt(why, sizeof(why), "the queue is full; "
		    "other requests have priority");
	else if (ticket->result.refusal == TICKET_OVERLOAD)
		str_fmt(why, sizeof(why), "no slot was free within %.1f s, "
		    "and requests arrive faster than they are served",
		    (double)ticket->result.waited_ms / 1000);
	else if (model->sleeper != NULL)
		str_fmt(why, sizeof(why), "the backend that has the model did "
		    "not %s within %.1f s", model->sleeper->sleep ==
		    SCHEDULE_RESTARTING ? "restart" : "wake",
		    (double)ticket->result.waited_ms / 1000);
	else if (ticket_meets_only(model, ticket, is_silent, now_ms)) {
		no_backend = true;
		str_fmt(why, sizeof(why), "no backend that has the model "
		    "is responding; waited %.1f s",
		    (double)ticket->result.waited_ms / 1000);
	} else if (ticket_meets_only(model, ticket, is_down, now_ms)) {
		no_backend = true;
		str_clip(why, sizeof(why),
		    "no backend that has the model is in service");
	} else
		str_fmt(why, sizeof(why), "no slot was free within %.1f s",
		    (double)ticket->result.waited_ms / 1000);
	(void)ticket_refuse(model, ticket, ticket->result.refusal, why,
	    queue_ends_ms(model));
	if (no_backend)
		ticket->result.outcome = DROVER_REQUEST_OUTCOME_NO_BACKEND;
	return ticket->state;
}

static enum ticket_state
refuse_dimensions(struct sched_model *model, struct ticket *ticket)
{
	(void)ticket_refuse(model, ticket, TICKET_NO_BACKEND,
	    "no backend in service supports \"dimensions\" for the model",
	    AFTER_MIN_MS);
	/* Backends without that capability may be in service. */
	ticket->result.outcome = DROVER_REQUEST_OUTCOME_REFUSED;
	return ticket->state;
}

static bool
defers_load(const struct ticket *ticket, struct route_search *search,
    int64_t now_ms)
{
	if (!eviction_defers(search->route, ticket, now_ms))
		return false;
	wake_by(search, now_ms + SWAP_CHECK_MS);
	search->hold = HOLD_EVICTION;
	return true;
}

enum ticket_state
ticket_serve(struct schedule *schedule, struct sched_model *model,
    struct ticket *ticket, int64_t now_ms, int64_t *later_ms)
{
	const struct sched_route *home = affinity_find_home(schedule, model,
	    ticket, now_ms);
	struct route_search search = route_search_run(schedule, model, ticket,
	    now_ms);
	/* Decline a slot only if the queue will admit the request. */
	bool may_wait = search.route != NULL &&
	    (ticket->state == TICKET_WAITS || (!model->queue.overload &&
	    !model->queue.beside &&
	    model->queue.count < model_queue_max(schedule, model)));
	enum ticket_state state = ticket->outage.until_ms == 0 ? TICKET_RUNS :
	    outage_review(model, ticket, &search, now_ms, later_ms);
	bool held;

	if (state != TICKET_RUNS)
		return state;
	held = may_wait && ((home != NULL &&
	    affinity_holds(schedule, ticket, home, &search, now_ms)) ||
	    pace_holds(ticket, &search, now_ms) ||
	    defers_load(ticket, &search, now_ms));
	*later_ms = search.later_ms;
	/* The next request may prefer a backend that this one has declined. */
	ticket->wait.selective = search.selective ||
	    (held && (home != NULL || pace_is_compute_bound(search.route)));
	if (search.sleeper != NULL)
		model->sleeper = search.sleeper;
	if (search.route != NULL && !held) {
		/* An outage says nothing about the model's capacity. */
		if (ticket->outage.until_ms == 0)
			schedule_measure(&model->waits,
			    (double)(now_ms - ticket->wait.queued_ms), now_ms);
		ticket_give(schedule, ticket, &search, now_ms);
		return TICKET_RUNS;
	}
	if (search.may_accept_soon || held) {
		model->hold = search.hold;
		model->over_share |= search.over_share;
		return TICKET_WAITS;
	}
	if (!search.exists)
		return ticket_refuse(model, ticket, TICKET_NO_MODEL,
		    "no backend has the model", 0);
	if (!search.in_service && search.selective &&
	    (ticket->needs.capabilities & model->unsupported &
	    MODEL_DIMENSIONS) != 0)
		return refuse_dimensions(model, ticket);
	if (!search.in_service)
		return ticket_refuse(model, ticket, TICKET_NO_BACKEND,
		    "no backend that has the model is in service",
		    AFTER_MIN_MS);
	if (search.failing != NULL)
		return ticket_refuse(model, ticket, TICKET_FAILING,
		    search.failing->failure->error.message,
		    search.later_ms - now_ms);
	return ticket_refuse(model, ticket, TICKET_NO_BACKEND,
	    "all backends that have the model have failed recently",
	    search.later_ms == INT64_MAX ? AFTER_MIN_MS :
	    search.later_ms - now_ms);
}

static void
enqueue_ticket(struct schedule *schedule, struct sched_model *model,
    struct ticket *ticket)
{
	ticket->wait.size = ticket->prompt_tokens +
	    OUTPUT_TOKEN_COST * (1 + (uint32_t)model->mean_tokens);
	queue_put(&model->queue, ticket);
	ticket->state = TICKET_WAITS;
	if (model->is_waiting)
		return;
	model->is_waiting = true;
	model->next_waiting = schedule->waiting;
	schedule->waiting = model;
}

/* Return how long a request may wait, unless a backend has to be woken. */
static int64_t
allowed_wait_ms(const struct schedule *schedule,
    const struct sched_model *model, const struct ticket *ticket)
{
	int64_t queue_ms = model_queue_ms(schedule, model);

	if (queue_ms == SCHEDULE_PATIENT)
		queue_ms = SCHEDULE_QUEUE_MS;
	return MAX(queue_ms - ticket->result.waited_ms, 0);
}

static void
add_wake_time(const struct schedule *schedule, struct ticket *ticket,
    int64_t from_ms)
{
	ticket->wait.due_ms = MIN(ticket->deadline_ms,
	    from_ms + schedule->options.wake_ms);
	ticket->wait.expires_ms = MAX(ticket->wait.due_ms,
	    ticket->wait.expires_ms);
}

static bool
has_sleeping_route(const struct sched_model *model)
{
	for (uint32_t i = 0; i < model->count; i++)
		if (model->routes[i]->asleep)
			return true;
	return false;
}

bool
ticket_extend_wait(struct schedule *schedule, struct sched_model *model,
    struct ticket *ticket, int64_t now_ms)
{
	bool is_extended = ticket->wait.due_ms - ticket->wait.queued_ms >
	    allowed_wait_ms(schedule, model, ticket);

	if (is_extended || ticket->result.refusal != TICKET_LATE ||
	    !has_sleeping_route(model) ||
	    route_search_run(schedule, model, ticket, now_ms).sleeper == NULL)
		return false;
	add_wake_time(schedule, ticket, now_ms);
	return now_ms < ticket->wait.due_ms;
}

/*
 * A new request may bypass the queue only if the queued requests have been
 * checked since the last change, and could not use the free slots.
 */
static enum ticket_state
serve_or_wait(struct schedule *schedule, struct sched_model *model,
    struct ticket *ticket, int64_t now_ms)
{
	int64_t later_ms = model->wake_ms;
	int64_t queue_ms = model_queue_ms(schedule, model);
	const struct sched_route *home;
	enum ticket_state state = TICKET_WAITS;

	if (model->queue.count == 0)
		model->over_share = false;
	if (model->over_share)
		model->wake_ms = INT64_MIN;
	if (model->queue.count == 0 || (now_ms < model->wake_ms &&
	    (ticket_is_restricted(ticket) ||
	    (ticket->kinds & ~model->full) != 0)))
		state = ticket_serve(schedule, model, ticket, now_ms,
		    &later_ms);
	/* A request that has passed the queue may start a load, for example. */
	if (state == TICKET_RUNS)
		model->wake_ms = INT64_MIN;
	if (state != TICKET_WAITS)
		return state;
	if (queue_ms == SCHEDULE_PATIENT ?
	    !queue_admits_fairly(&model->queue, ticket,
	    model_queue_max(schedule, model), now_ms) :
	    !queue_admits(&model->queue, ticket->class,
	    model_queue_max(schedule, model), now_ms)) {
		ticket->result.refusal = TICKET_FULL;
		return ticket_refuse_late(model, ticket, now_ms);
	}
	if (model->queue.count == 0) {
		model->wake_ms = later_ms;
		model->full = 0;
	} else if (model->wake_ms > later_ms)
		model->wake_ms = later_ms;
	if (model->sleeper != NULL)
		add_wake_time(schedule, ticket, ticket->wait.due_ms);
	home = affinity_find_home(schedule, model, ticket, now_ms);
	ticket->prompt_ms = (int64_t)(model->prompt_token_ms *
	    (float)(ticket->prompt_tokens - (home == NULL ?
	    MIN(ticket->cached_tokens, ticket->prompt_tokens) :
	    prompt_cached(schedule, ticket, home))));
	enqueue_ticket(schedule, model, ticket);
	if (queue_ms == SCHEDULE_PATIENT)
		return ticket->state;
	/* A queue also grows without overload while the model is loading. */
	if (model->mean_ms > 0 && model->loaded > 0)
		queue_watch(&model->queue, model_in_flight(model),
		    (int64_t)model->mean_ms, now_ms);
	/*
	 * Some requests will time out, so switch to LIFO order, which lets the
	 * newer ones succeed.
	 */
	if (queue_ends_ms(model) > queue_ms)
		model->queue.overload = true;
	return ticket->state;
}

static void
begin_wait(const struct schedule *schedule, const struct sched_model *model,
    struct ticket *ticket, int64_t now_ms)
{
	bool patient = model_queue_ms(schedule, model) == SCHEDULE_PATIENT;

	ticket->result.refusal = TICKET_LATE;
	ticket->wait.queued_ms = now_ms;
	ticket->wait.held_ms = 0;
	ticket->wait.patient = patient;
	ticket->wait.due_ms = now_ms + allowed_wait_ms(schedule, model, ticket);
	ticket->wait.due_ms = MIN(ticket->deadline_ms, ticket->wait.due_ms);
	ticket->wait.expires_ms = patient ? ticket->deadline_ms :
	    ticket->wait.due_ms;
}

/* Leave the other router half of the queue time to try elsewhere. */
static void
keep_forwarded(const struct schedule *schedule, const struct sched_model *model,
    struct ticket *ticket, int64_t now_ms)
{
	int64_t queue_ms = model_queue_ms(schedule, model);

	if (queue_ms == SCHEDULE_PATIENT)
		queue_ms = SCHEDULE_QUEUE_MS;
	ticket->wait.due_ms = ticket->wait.expires_ms = now_ms + queue_ms / 2;
}

enum ticket_state
ticket_resubmit(struct schedule *schedule, struct sched_model *model,
    struct ticket *ticket, int64_t now_ms)
{
	begin_wait(schedule, model, ticket, now_ms);
	return serve_or_wait(schedule, model, ticket, now_ms);
}

enum ticket_state
ticket_ask(struct schedule *schedule, struct ticket *ticket, int64_t now_ms)
{
	struct sched_model *model = routes_model(&schedule->routes,
	    ticket->model);

	now_ms = schedule_now(schedule, now_ms);
	assert(ticket->class < SCHEDULE_CLASSES);
	ticket->route = NULL;
	ticket->cache.seen_marks = 0;
	ticket->retry.tries = ticket->result.attempts = ticket->report.limited =
	    0;
	ticket->report.declined = TICKET_DECLINED_NONE;
	ticket->retry.refused_by = 0;
	ticket->retry.exhaustions = ticket->retry.generated = 0;
	ticket->attempt.began = ticket->attempt.trial = ticket->retry.used =
	    false;
	ticket->retry.is_free = ticket->report.resumes = false;
	ticket->result.resumed = 0;
	ticket->result.waited_ms = ticket->result.retry_after_ms = 0;
	ticket->result.outage_ms = 0;
	ticket->outage = (struct ticket_outage){
		.is_enabled = schedule->options.outage_ms > 0 };
	ticket->result.ahead = -1;
	ticket->result.node[0] = ticket->result.backend[0] =
	    ticket->result.why[0] = '\0';
	ticket->result.outcome = DROVER_REQUEST_OUTCOME_NONE;
	ticket->result.is_local = false;
	ticket->requested_ms = now_ms - ticket->age_ms;
	ticket->wait.queued_ms = now_ms;
	if (model == NULL)
		return ticket_refuse(NULL, ticket, TICKET_NO_MODEL,
		    "no backend has the model", 0);
	begin_wait(schedule, model, ticket, now_ms);
	if (ticket->forwarded && ((ticket->sender_is_patient &&
	    ticket_has_one_queue(ticket, model)) ||
	    pace_keeps_forwarded(ticket, model)))
		keep_forwarded(schedule, model, ticket, now_ms);
	swap_asked(model, now_ms);
	routes_asked(&schedule->routes, model, now_ms);
	if (!ticket->forwarded)
		model->clients.requests++;
	ticket->wait.turn = turns_next(&schedule->turns,
	    hash_mix(ticket->caller + model->id), ticket_tokens(ticket),
	    model->caller_turn);
	retry_earn(&model->retry, ticket_tokens(ticket), now_ms);
	hedge_earn(model);
	if (ticket->failures.crashed_on != 0)
		replay_avoid_crashed(schedule, model, ticket, now_ms);
	return serve_or_wait(schedule, model, ticket, now_ms);
}

int64_t
ticket_progress_ms(const struct ticket *ticket)
{
	const struct sched_route *route = ticket->route;

	return ticket->state == TICKET_RUNS ? route->answered_ms : 0;
}

bool
ticket_awaits_only_load(const struct ticket *ticket)
{
	const struct sched_route *route = ticket->route;

	/* Ollama starts no load while the model that it must evict is busy. */
	return ticket->state == TICKET_RUNS &&
	    route->backend->server.in_flight <= route->in_flight &&
	    MAX(route->answered_ms, route->backend->answered_ms) <
	    ticket->attempt.dispatched_ms + SWAP_REPORT_MS;
}

int64_t
ticket_load_ms(const struct ticket *ticket)
{
	const struct sched_route *route = ticket->route;

	if (ticket->state != TICKET_RUNS || !ticket->attempt.cold ||
	    ticket->attempt.began || route->loaded)
		return 0;
	/* A recent response shows the end of a load before the table does. */
	if (route->memory.served_ms != 0 && ticket->attempt.dispatched_ms <
	    route->memory.served_ms + SWAP_REPORT_MS)
		return 0;
	return route_load_ms(route);
}
