/* Dispatch queued requests as slots become free. */
#include "lib/util.h"
#include "schedule/internal.h"

/* Requests that a scan puts in LIFO order, which bounds its cost. */
#define PICKS_MAX	16

/* State of one scan of a model's queue. */
struct search {
	unsigned int	full;		/* backend kinds with no free slot */
	int64_t		wake_ms;	/* time of the next scan */
};

/* Dequeue the first ticket of a class that starts or is refused, if any. */
static struct ticket *
scan_class(struct schedule *schedule, struct sched_model *model,
    enum schedule_class class, struct search *found, int64_t now_ms)
{
	struct queue *queue = &model->queue;
	struct ticket *ticket;
	int64_t later_ms;
	int picks = PICKS_MAX;
	bool restricted;

	for (ticket = queue_head(queue, class, now_ms); ticket != NULL;
	    ticket = picks-- > 0 ? queue_pick(queue, queue_after(ticket),
	    now_ms) : queue_after(ticket)) {
		if (found->full == SCHEDULE_ANY && queue->restricted == 0)
			break;
		/*
		 * Skip the ticket if all its backend kinds are known to be
		 * full.
		 */
		restricted = ticket_is_restricted(ticket);
		if (!restricted && (ticket->kinds & ~found->full) == 0)
			continue;
		if (ticket_serve(schedule, model, ticket, now_ms, &later_ms) !=
		    TICKET_WAITS)
			break;
		if (!restricted && !ticket->selective)
			found->full |= ticket->kinds;
		found->wake_ms = MIN(later_ms, found->wake_ms);
	}
	if (ticket == NULL || ticket->state == TICKET_WAITS)
		return NULL;
	queue_drop(queue, ticket);
	return ticket;
}

static struct ticket *
scan_queue(struct schedule *schedule, struct sched_model *model, int64_t now_ms)
{
	enum schedule_class order[SCHEDULE_CLASSES];
	struct search found = { .wake_ms = INT64_MAX };
	struct ticket *ticket;
	int i;

	queue_order(&model->queue, model->in_flight, model->limit, order);
	for (i = 0; i < SCHEDULE_CLASSES; i++) {
		ticket = scan_class(schedule, model, order[i], &found, now_ms);
		if (ticket != NULL)
			return ticket;
	}
	model->wake_ms = found.wake_ms;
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
	int class;

	for (class = 0; model->hangs && class < SCHEDULE_CLASSES; class++)
		for (ticket = model->queue.first[class]; ticket != NULL;
		    ticket = ticket->next)
			if (ticket_is_in_vain(model, ticket, now_ms)) {
				queue_drop(&model->queue, ticket);
				return ticket;
			}
	return NULL;
}

struct ticket *
schedule_next(struct schedule *schedule, int64_t now_ms)
{
	struct sched_model **link = &schedule->waiting, *model;
	struct ticket *ticket;

	now_ms = schedule_now(schedule, now_ms);
	while ((model = *link) != NULL) {
		ticket = queue_late(&model->queue, now_ms);
		if (ticket != NULL) {
			ticket_refuse_late(model, ticket, now_ms);
			return ticket;
		}
		ticket = find_hung(model, now_ms);
		if (ticket != NULL) {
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
				ticket->ahead = ahead++;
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
		wake_ms = MIN(model->queue.due_ms, wake_ms);
		wake_ms = MIN(model->wake_ms, wake_ms);
	}
	return wake_ms;
}
