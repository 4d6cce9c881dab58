/* Dispatch queued requests as slots become free. */
#include "lib/util.h"
#include "schedule/internal.h"

/* Requests that a scan puts in LIFO order, which bounds its cost. */
#define PICKS_MAX	16
/* Requests that a scan examines at the front, and again at the cursor. */
#define SCAN_MAX	32
/* Interval at which a long queue is searched for hung requests. */
#define SWEEP_MS	250
/* The queue time is divided by this in sustained overload. */
#define SHED_DIVISOR	20
/* Interval at which an overdue request checks that its queue advances. */
#define REVIEW_MS	10000

/* State of one scan of a model's queue. */
struct queue_scan {
	unsigned int	full;		/* backend kinds with no free slot */
	int64_t		wake_ms;	/* time of the next scan */
	bool		incomplete;
};

/* Returns true if the ticket has started or has been refused. */
static bool
try_ticket(struct schedule *schedule, struct sched_model *model,
    struct ticket *ticket, struct queue_scan *found, int64_t now_ms)
{
	bool restricted = ticket_is_restricted(ticket);
	int64_t later_ms;

	if (!restricted && (ticket->kinds & ~found->full) == 0)
		return false;
	if (ticket_serve(schedule, model, ticket, now_ms, &later_ms) !=
	    TICKET_WAITS)
		return true;
	if (!restricted && !ticket->wait.selective)
		found->full |= ticket->kinds;
	found->wake_ms = MIN(later_ms, found->wake_ms);
	return false;
}

/*
 * Return the first ticket of a class that starts or is refused, if any.  If
 * many at the front wait for particular backends, the rest are examined in
 * portions, so that the cost of a call does not depend on their number.
 */
static struct ticket *
scan_class(struct schedule *schedule, struct sched_model *model,
    enum schedule_class class, struct queue_scan *found, int64_t now_ms)
{
	struct queue *queue = &model->queue;
	struct queue_class *rest = &queue->classes[class];
	struct ticket *ticket = queue_head(queue, class, now_ms);
	int i;

	for (i = 0; i < SCAN_MAX && ticket != NULL; i++) {
		if (try_ticket(schedule, model, ticket, found, now_ms))
			return ticket;
		if (queue_is_blocked(queue, found->full))
			return NULL;
		ticket = queue_after(ticket);
		if (i < PICKS_MAX)
			ticket = queue_pick(queue, ticket, now_ms);
	}
	if (ticket == NULL)
		return NULL;
	for (i = 0; i < SCAN_MAX && rest->unscanned > 0; i++) {
		if (rest->cursor == NULL)
			rest->cursor = ticket;
		if (try_ticket(schedule, model, rest->cursor, found, now_ms))
			return rest->cursor;
		rest->cursor = queue_after(rest->cursor);
		rest->unscanned--;
	}
	found->incomplete |= rest->unscanned > 0;
	return NULL;
}

/* Refuse the requests that a much newer one has passed; see queue_shed(). */
static void
shed_passed(const struct schedule *schedule, const struct ticket *started,
    int64_t now_ms)
{
	const struct sched_route *route = started->route;
	struct sched_model *model = route->model;
	int64_t queue_ms = model_queue_ms(schedule, model);

	if (queue_ms == SCHEDULE_PATIENT || !rule_is_on(RULE_SHED))
		return;
	/* Refuse nothing if all have a slot.  "started" is in both counts. */
	if (model->queue.count + model_in_flight(model) - 1 <= model->limit)
		return;
	/* Models that take turns need a backlog to make each load pay off. */
	if (route->backend->evicts &&
	    now_ms - route->backend->loaded_ms < queue_ms)
		return;
	queue_shed(&model->queue, started,
	    MAX((int64_t)model->mean_ms, queue_ms / SHED_DIVISOR), now_ms);
}

/* Dequeue a ticket that starts or is refused, if any. */
static struct ticket *
scan_queue(struct schedule *schedule, struct sched_model *model, int64_t now_ms)
{
	enum schedule_class order[SCHEDULE_CLASSES];
	struct queue_scan found = { .wake_ms = model->rescan_ms };
	struct queue *queue = &model->queue;
	struct ticket *ticket;
	int i;

	/* Any change since the last scan has moved wake_ms. */
	if (model->wake_ms != model->resume_ms || now_ms >= model->rescan_ms) {
		found.wake_ms = INT64_MAX;
		model->over_share = false;
		for (i = 0; i < SCHEDULE_CLASSES; i++)
			queue->classes[i].unscanned = queue->count;
	}
	queue_order(queue, model->in_flight, model->limit, order);
	for (i = 0; i < SCHEDULE_CLASSES; i++) {
		ticket = scan_class(schedule, model, order[i], &found, now_ms);
		if (ticket == NULL)
			continue;
		if (ticket->state == TICKET_RUNS)
			shed_passed(schedule, ticket, now_ms);
		else
			ticket_count_wait(ticket, now_ms);
		queue_drop(queue, ticket);
		return ticket;
	}
	model->rescan_ms = found.wake_ms;
	model->resume_ms = now_ms + 1;
	model->wake_ms = found.incomplete ? model->resume_ms : found.wake_ms;
	model->full = found.full;
	return NULL;
}

/*
 * Move the model behind the waiting models that have fewer requests on the
 * server just used, because they may be waiting for the same slots.
 */
static void
yield_to_others(const struct schedule *schedule, struct sched_model **link,
    const struct sched_route *route)
{
	struct sched_model *model = *link, **after = &model->next_waiting;
	struct sched_model **next;
	const struct sched_route *other;

	for (next = after; *next != NULL; next = &(*next)->next_waiting) {
		other = routes_find(&schedule->routes, route->backend, *next);
		if (other == NULL)
			continue;
		if (other->in_flight + other->others >=
		    route->in_flight + route->others)
			break;
		after = &(*next)->next_waiting;
	}
	if (after == &model->next_waiting)
		return;
	*link = model->next_waiting;
	model->next_waiting = *after;
	*after = model;
}

/* Dequeue a ticket whose backends are all hung, since no free slot can help. */
static struct ticket *
find_hung(struct sched_model *model, int64_t now_ms)
{
	struct ticket *ticket;
	enum schedule_class class;

	if (!model->hangs || (model->queue.count > SCAN_MAX &&
	    now_ms - model->swept_ms < SWEEP_MS))
		return NULL;
	for (class = SCHEDULE_BATCH; class < SCHEDULE_CLASSES; class++)
		for (ticket = queue_first(&model->queue, class); ticket != NULL;
		    ticket = queue_after(ticket))
			if (ticket->outage.held_ms == 0 &&
			    now_ms >= ticket->outage.until_ms &&
			    ticket_is_in_vain(model, ticket, now_ms)) {
				queue_drop(&model->queue, ticket);
				return ticket;
			}
	model->swept_ms = now_ms;
	return NULL;
}

/* Dequeue a ticket that has timed out, or whose queue stands still. */
static struct ticket *
find_late(struct schedule *schedule, struct sched_model *model, int64_t now_ms)
{
	struct queue *queue = &model->queue;
	struct ticket *ticket;

	while ((ticket = queue_first_due(queue, now_ms)) != NULL) {
		if (now_ms < ticket->wait.expires_ms &&
		    (ticket->outage.held_ms != 0 ||
		    ticket_advances(schedule, model, ticket, now_ms)))
			queue_postpone(queue, ticket, now_ms + REVIEW_MS);
		else if (ticket_extend_wait(schedule, model, ticket, now_ms))
			queue_postpone(queue, ticket, ticket->wait.due_ms);
		else
			break;
	}
	return queue_late(queue, now_ms);
}

struct ticket *
schedule_next(struct schedule *schedule, int64_t now_ms)
{
	struct sched_model **link = &schedule->waiting, *model;
	struct ticket *ticket;

	now_ms = schedule_now(schedule, now_ms);
	while ((model = *link) != NULL) {
		ticket = find_late(schedule, model, now_ms);
		if (ticket != NULL) {
			if (ticket->forwarded)
				ticket_return_turn(schedule, model, ticket);
			ticket_refuse_late(model, ticket, now_ms);
			return ticket;
		}
		ticket = find_hung(model, now_ms);
		if (ticket != NULL) {
			ticket_count_wait(ticket, now_ms);
			ticket_refuse_hung(model, ticket, now_ms);
			return ticket;
		}
		if (now_ms >= model->wake_ms) {
			ticket = scan_queue(schedule, model, now_ms);
			if (ticket != NULL) {
				if (ticket->state == TICKET_RUNS)
					yield_to_others(schedule, link,
					    ticket->route);
				return ticket;
			}
		}
		if (model->queue.count > 0) {
			link = &model->next_waiting;
			continue;
		}
		*link = model->next_waiting;
		model->is_waiting = false;
	}
	return NULL;
}

void
schedule_rank(struct schedule *schedule)
{
	enum schedule_class order[SCHEDULE_CLASSES];
	struct ticket *ticket;
	struct sched_model *model;
	int64_t ahead;
	int i;

	for (model = schedule->waiting; model != NULL;
	    model = model->next_waiting) {
		queue_order(&model->queue, model->in_flight, model->limit,
		    order);
		ahead = 0;
		for (i = 0; i < SCHEDULE_CLASSES; i++)
			for (ticket = queue_head(&model->queue, order[i],
			    schedule->now_ms); ticket != NULL;
			    ticket = queue_after(ticket))
				ticket->result.ahead = ahead++;
	}
}

int64_t
schedule_wake_ms(const struct schedule *schedule)
{
	const struct sched_model *model;
	int64_t wake_ms = INT64_MAX;

	for (model = schedule->waiting; model != NULL;
	    model = model->next_waiting) {
		if (model->queue.count == 0)
			continue;
		wake_ms = MIN(queue_due_ms(&model->queue), wake_ms);
		wake_ms = MIN(model->wake_ms, wake_ms);
	}
	return wake_ms;
}
