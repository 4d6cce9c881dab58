#include <assert.h>
#include <string.h>

#include "schedule/queue.h"
#include "lib/util.h"

/* The queue counts as growing for this many periods after a record length. */
#define GROWS_PERIODS	4
/*
 * A prompt delays all requests behind it, so its time counts this many times
 * as much as the time that it has waited.  Values from 4 to 64 work alike.
 */
#define PROMPT_WEIGHT	8
#define COMPARED_MAX	64	/* tickets compared in one pick */

/* Guaranteed share of the slots for each class, in percent. */
static const unsigned int shares[SCHEDULE_CLASSES] = {
	[SCHEDULE_BATCH] = 10,
	[SCHEDULE_NORMAL] = 30,
	[SCHEDULE_URGENT] = 30
};

void
queue_init(struct queue *queue)
{
	memset(queue, 0, sizeof(*queue));
	queue->due_ms = INT64_MAX;
}

static bool
newest_first(const struct queue *queue)
{
	return queue->overload || queue->beside;
}

bool
ticket_is_restricted(const struct ticket *ticket)
{
	return ticket->pin_node != NULL || ticket->pin_backend != NULL ||
	    ticket->tries > 0 || ticket->stays;
}

static bool
goes_before(const struct ticket *one, const struct ticket *other)
{
	return one->turn < other->turn ||
	    (one->turn == other->turn && one->asked_ms <= other->asked_ms);
}

/*
 * Return the ticket after which to insert, or NULL for the front.  Search from
 * both ends, since heavy callers land near the back and light ones near the
 * front.
 */
static struct ticket *
find_turn(const struct queue *queue, const struct ticket *ticket)
{
	struct ticket *last = queue->turn_last[ticket->class];
	struct ticket *first = queue->turn_first[ticket->class];

	while (last != NULL && !goes_before(last, ticket)) {
		if (!goes_before(first, ticket))
			return first->turn_previous;
		first = first->turn_next;
		last = last->turn_previous;
	}
	return last;
}

static void
put_turn(struct queue *queue, struct ticket *ticket, struct ticket *before)
{
	struct ticket **link = before != NULL ? &before->turn_next :
	    &queue->turn_first[ticket->class];

	ticket->turn_previous = before;
	ticket->turn_next = *link;
	*link = ticket;
	if (ticket->turn_next != NULL)
		ticket->turn_next->turn_previous = ticket;
	else
		queue->turn_last[ticket->class] = ticket;
}

static void
drop_turn(struct queue *queue, struct ticket *ticket)
{
	if (ticket->turn_previous != NULL)
		ticket->turn_previous->turn_next = ticket->turn_next;
	else
		queue->turn_first[ticket->class] = ticket->turn_next;
	if (ticket->turn_next != NULL)
		ticket->turn_next->turn_previous = ticket->turn_previous;
	else
		queue->turn_last[ticket->class] = ticket->turn_previous;
	ticket->turn_next = ticket->turn_previous = NULL;
}

/* Search from the back, because a retried ticket can be older than the last. */
void
queue_put(struct queue *queue, struct ticket *ticket)
{
	struct ticket *before = queue->last[ticket->class], *after = NULL;

	while (before != NULL && before->asked_ms > ticket->asked_ms) {
		after = before;
		before = before->previous;
	}
	ticket->previous = before;
	ticket->next = after;
	if (before != NULL)
		before->next = ticket;
	else
		queue->first[ticket->class] = ticket;
	if (after != NULL)
		after->previous = ticket;
	else
		queue->last[ticket->class] = ticket;
	put_turn(queue, ticket, find_turn(queue, ticket));
	ticket->scanned = queue->scans;
	queue->count++;
	queue->restricted += ticket_is_restricted(ticket);
	queue->due_ms = MIN(ticket->due_ms, queue->due_ms);
}

void
queue_drop(struct queue *queue, struct ticket *ticket)
{
	assert(queue->count > 0);
	if (ticket->previous != NULL)
		ticket->previous->next = ticket->next;
	else
		queue->first[ticket->class] = ticket->next;
	if (ticket->next != NULL)
		ticket->next->previous = ticket->previous;
	else
		queue->last[ticket->class] = ticket->previous;
	ticket->next = ticket->previous = NULL;
	drop_turn(queue, ticket);
	queue->restricted -= ticket_is_restricted(ticket);
	if (--queue->count > 0)
		return;
	queue->due_ms = INT64_MAX;
	queue->overload = queue->beside = false;
	queue->record = 0;
	queue->sample_ms = queue->grows_ms = 0;
}

/* Remove and return an expired ticket, and recompute queue->due_ms. */
struct ticket *
queue_late(struct queue *queue, int64_t now_ms)
{
	struct ticket *ticket;
	int64_t due_ms = INT64_MAX;
	int class;

	if (now_ms < queue->due_ms)
		return NULL;
	for (class = 0; class < SCHEDULE_CLASSES; class++)
		for (ticket = queue->first[class]; ticket != NULL;
		    ticket = ticket->next) {
			if (ticket->due_ms <= now_ms) {
				queue_drop(queue, ticket);
				/*
				 * The timeout of a request pinned to one
				 * backend does not imply overload.
				 */
				if (ticket->pin_backend == NULL &&
				    ticket->refusal != TICKET_FULL &&
				    queue->count > 0)
					queue->overload = true;
				return ticket;
			}
			due_ms = MIN(ticket->due_ms, due_ms);
		}
	queue->due_ms = due_ms;
	return NULL;
}

/*
 * Expire the oldest ticket of the lowest class, up to the given class.  In
 * LIFO order, it would be the last to run.
 */
static bool
displace_oldest(struct queue *queue, enum schedule_class class, int64_t now_ms)
{
	struct ticket *ticket;
	int lower;

	for (lower = 0; lower <= (int)class; lower++)
		for (ticket = queue->first[lower]; ticket != NULL;
		    ticket = ticket->next) {
			if (ticket->refusal == TICKET_FULL)
				continue;
			ticket->refusal = TICKET_FULL;
			ticket->due_ms = queue->due_ms = now_ms;
			return true;
		}
	return false;
}

bool
queue_admits(struct queue *queue, enum schedule_class class, uint64_t most,
    int64_t now_ms)
{
	if (class == SCHEDULE_BATCH && newest_first(queue) &&
	    (queue->first[SCHEDULE_NORMAL] != NULL ||
	    queue->first[SCHEDULE_URGENT] != NULL))
		return false;
	if (queue->count < most)
		return true;
	queue->overload = true;
	return displace_oldest(queue, class, now_ms);
}

void
queue_order(const struct queue *queue, const uint32_t *in_flight,
    unsigned int limit, enum schedule_class order[SCHEDULE_CLASSES])
{
	bool short_of[SCHEDULE_CLASSES];
	int class, found = 0;

	for (class = SCHEDULE_CLASSES - 1; class >= 0; class--) {
		short_of[class] = queue->first[class] != NULL &&
		    in_flight[class] < (limit * shares[class] + 99) / 100;
		if (short_of[class])
			order[found++] = (enum schedule_class)class;
	}
	for (class = SCHEDULE_CLASSES - 1; class >= 0; class--)
		if (!short_of[class])
			order[found++] = (enum schedule_class)class;
}

static void
swap_turns(struct queue *queue, struct ticket *earlier, struct ticket *later)
{
	struct ticket *before = later->turn_previous;
	uint64_t turn = later->turn;

	later->turn = earlier->turn;
	earlier->turn = turn;
	drop_turn(queue, later);
	put_turn(queue, later, earlier->turn_previous);
	if (before == earlier)
		return;
	drop_turn(queue, earlier);
	put_turn(queue, earlier, before);
}

struct ticket *
queue_pick(struct queue *queue, struct ticket *ticket, int64_t now_ms)
{
	struct ticket *next, *pick = ticket;
	int64_t rank, least = INT64_MAX, weight;
	int left = COMPARED_MAX;
	bool newest, has_time;

	if (ticket == NULL)
		return NULL;
	next = queue->first[ticket->class];
	has_time = 3 * (now_ms - next->queued_ms) <
	    2 * (next->due_ms - next->queued_ms);
	newest = newest_first(queue) || (has_time && now_ms < queue->grows_ms);
	weight = newest || has_time ? PROMPT_WEIGHT : 0;
	for (next = newest ? queue->last[ticket->class] : next;
	    next != NULL && left > 0;
	    next = newest ? next->previous : next->next) {
		rank = newest ? -next->asked_ms : next->asked_ms;
		if (rank >= least)
			break;
		left -= least != INT64_MAX;
		rank += weight * next->prompt_ms;
		if (rank < least && next->caller == ticket->caller &&
		    next->scanned != queue->scans) {
			pick = next;
			least = rank;
		}
	}
	if (pick != ticket)
		swap_turns(queue, ticket, pick);
	pick->scanned = queue->scans;
	return pick;
}

struct ticket *
queue_head(struct queue *queue, enum schedule_class class, int64_t now_ms)
{
	queue->scans++;
	return queue_pick(queue, queue->turn_first[class], now_ms);
}

void
queue_watch(struct queue *queue, int64_t period_ms, int64_t now_ms)
{
	if (now_ms < queue->sample_ms)
		return;
	/* The first two samples may only show a burst arriving. */
	if (queue->sample_ms != 0 && queue->count > queue->record) {
		if (queue->record > 0)
			queue->grows_ms = now_ms + GROWS_PERIODS * period_ms;
		queue->record = queue->count;
	}
	queue->sample_ms = now_ms + period_ms;
}

struct ticket *
queue_after(const struct ticket *ticket)
{
	return ticket->turn_next;
}

int64_t
queue_longest_ms(const struct queue *queue, int64_t now_ms)
{
	int64_t longest_ms = 0, waits_ms;
	const struct ticket *first;
	int class;

	/* Exclude any time that the request spent on a backend that failed. */
	for (class = 0; class < SCHEDULE_CLASSES; class++) {
		first = queue->first[class];
		waits_ms = first == NULL ? 0 :
		    first->waited_ms + now_ms - first->queued_ms;
		longest_ms = MAX(waits_ms, longest_ms);
	}
	return longest_ms;
}
