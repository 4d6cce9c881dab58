#include <assert.h>
#include <string.h>

#include "schedule/programs.h"
#include "schedule/queue.h"
#include "schedule/rules.h"
#include "lib/util.h"

/* The queue counts as growing for this many periods after a record length. */
#define GROWS_PERIODS	8
/* Overload is sustained after this many records, since one may be a burst. */
#define SHED_RISES	2
/* Until then, a request may fall this many times as far behind. */
#define BURST_PATIENCE	3
/*
 * A prompt delays all requests behind it, so its time counts this many times
 * as much as the time that it has waited.  Values from 4 to 64 work alike.
 */
#define PROMPT_WEIGHT	8
#define COMPARED_MAX	64	/* tickets compared in one pick */

/* Return the ticket that contains a node, or NULL. */
#define TICKET_OF(node, member) \
	((node) == NULL ? NULL : container_of(node, struct ticket, member))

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
	    ticket->retry.tries > 0 || ticket->failures.count > 0 ||
	    ticket->local_only || ticket->outage.until_ms != 0;
}

static struct ticket *
oldest_of(const struct queue *queue, int class)
{
	return TICKET_OF(queue->classes[class].by_arrival.first,
	    wait.by_arrival);
}

struct ticket *
queue_first(const struct queue *queue, enum schedule_class class)
{
	return TICKET_OF(queue->classes[class].by_turn.first, wait.by_turn);
}

/* Return the oldest or newest ticket of a group; see programs_join(). */
static struct ticket *
first_of_group(const struct ordering *by_caller, uint64_t group, bool newest)
{
	struct order_node *node = newest ?
	    order_find(by_caller, group, INT64_MAX) :
	    order_first_of(by_caller, group);

	return TICKET_OF(node, wait.by_caller);
}

static struct ticket *
next_of_group(const struct ticket *ticket, bool newest)
{
	struct order_node *node = newest ? ticket->wait.by_caller.previous :
	    ticket->wait.by_caller.next;

	if (node == NULL || node->group != ticket->wait.by_caller.group)
		return NULL;
	return container_of(node, struct ticket, wait.by_caller);
}

static bool
is_shedding(const struct queue *queue, int64_t now_ms)
{
	return now_ms < queue->grows_ms && queue->rises >= SHED_RISES;
}

void
queue_put(struct queue *queue, struct ticket *ticket)
{
	struct queue_class *class = &queue->classes[ticket->class];

	/* An empty queue ends the growth, unless refusals have emptied it. */
	if (queue->count == 0 && !is_shedding(queue, ticket->wait.queued_ms)) {
		queue->record = queue->peak = queue->rises = 0;
		queue->sample_ms = queue->grows_ms = 0;
	}
	order_insert(&class->by_arrival, &ticket->wait.by_arrival, 0,
	    ticket->requested_ms);
	order_insert(&class->by_turn, &ticket->wait.by_turn, ticket->wait.turn,
	    ticket->requested_ms);
	order_insert(&class->by_caller, &ticket->wait.by_caller,
	    programs_join(&class->by_caller, ticket), ticket->requested_ms);
	order_insert(&queue->by_due, &ticket->wait.by_due, 0,
	    ticket->wait.due_ms);
	ticket->wait.scanned = queue->scans;
	queue->count++;
	queue->restricted += ticket_is_restricted(ticket);
	queue->renewals += ticket->runner.keep_alive == KEEP_ALIVE_RENEWS;
	queue->by_kinds[ticket->kinds & SCHEDULE_ANY]++;
}

void
queue_drop(struct queue *queue, struct ticket *ticket)
{
	struct queue_class *class = &queue->classes[ticket->class];

	assert(queue->count > 0);
	if (class->cursor == ticket)
		class->cursor = queue_after(ticket);
	order_remove(&class->by_arrival, &ticket->wait.by_arrival);
	order_remove(&class->by_turn, &ticket->wait.by_turn);
	order_remove(&class->by_caller, &ticket->wait.by_caller);
	order_remove(&queue->by_due, &ticket->wait.by_due);
	programs_leave(ticket);
	queue->restricted -= ticket_is_restricted(ticket);
	queue->renewals -= ticket->runner.keep_alive == KEEP_ALIVE_RENEWS;
	queue->by_kinds[ticket->kinds & SCHEDULE_ANY]--;
	if (--queue->count == 0)
		queue->overload = queue->beside = false;
}

bool
queue_is_blocked(const struct queue *queue, unsigned int full)
{
	unsigned int kinds;

	for (kinds = 1; kinds <= SCHEDULE_ANY; kinds++)
		if (queue->by_kinds[kinds] > 0 && (kinds & ~full) != 0)
			return false;
	return queue->restricted == 0;
}

int64_t
queue_due_ms(const struct queue *queue)
{
	return queue->by_due.first == NULL ? INT64_MAX :
	    queue->by_due.first->time_ms;
}

struct ticket *
queue_first_due(const struct queue *queue, int64_t now_ms)
{
	if (now_ms < queue_due_ms(queue))
		return NULL;
	return TICKET_OF(queue->by_due.first, wait.by_due);
}

struct ticket *
queue_late(struct queue *queue, int64_t now_ms)
{
	struct ticket *ticket = queue_first_due(queue, now_ms);

	if (ticket == NULL)
		return NULL;
	queue_drop(queue, ticket);
	/* The timeout of a pinned request does not imply overload. */
	if (ticket->pin_backend == NULL && !ticket->wait.patient &&
	    ticket->result.refusal == TICKET_LATE && queue->count > 0)
		queue->overload = true;
	return ticket;
}

void
queue_postpone(struct queue *queue, struct ticket *ticket, int64_t until_ms)
{
	order_remove(&queue->by_due, &ticket->wait.by_due);
	order_insert(&queue->by_due, &ticket->wait.by_due, 0,
	    MIN(until_ms, ticket->wait.expires_ms));
}

static void
expire_ticket(struct queue *queue, struct ticket *ticket,
    enum ticket_refusal refusal, int64_t now_ms)
{
	ticket->result.refusal = refusal;
	ticket->wait.due_ms = ticket->wait.expires_ms = now_ms;
	queue_postpone(queue, ticket, now_ms);
}

void
queue_shed(struct queue *queue, const struct ticket *started, int64_t lead_ms,
    int64_t now_ms)
{
	struct ticket *ticket;
	int left = COMPARED_MAX;

	if (now_ms >= queue->grows_ms || started->class == SCHEDULE_BATCH)
		return;
	if (!is_shedding(queue, now_ms))
		lead_ms *= BURST_PATIENCE;
	for (ticket = first_of_group(&queue->classes[started->class].by_caller,
	    started->wait.by_caller.group, false); ticket != NULL &&
	    ticket->requested_ms + lead_ms < started->requested_ms &&
	    left-- > 0; ticket = next_of_group(ticket, false))
		if (ticket->result.attempts == 0 && !ticket->spreads)
			expire_ticket(queue, ticket, TICKET_OVERLOAD, now_ms);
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
		for (ticket = oldest_of(queue, lower); ticket != NULL; ticket =
		    TICKET_OF(ticket->wait.by_arrival.next, wait.by_arrival)) {
			if (ticket->result.refusal == TICKET_FULL)
				continue;
			expire_ticket(queue, ticket, TICKET_FULL, now_ms);
			return true;
		}
	return false;
}

bool
queue_admits(struct queue *queue, enum schedule_class class, uint64_t max,
    int64_t now_ms)
{
	if (class == SCHEDULE_BATCH && newest_first(queue) &&
	    (oldest_of(queue, SCHEDULE_NORMAL) != NULL ||
	    oldest_of(queue, SCHEDULE_URGENT) != NULL))
		return false;
	if (queue->count < max)
		return true;
	queue->overload = true;
	return displace_oldest(queue, class, now_ms);
}

bool
queue_admits_fairly(struct queue *queue, const struct ticket *ticket,
    uint64_t max, int64_t now_ms)
{
	struct ticket *last;
	int lower;

	if (queue->count < max)
		return true;
	for (lower = 0; lower <= (int)ticket->class; lower++) {
		last = TICKET_OF(queue->classes[lower].by_turn.last,
		    wait.by_turn);
		while (last != NULL && last->result.refusal == TICKET_FULL)
			last = TICKET_OF(last->wait.by_turn.previous,
			    wait.by_turn);
		if (last == NULL || (last->class == ticket->class &&
		    last->wait.turn <= ticket->wait.turn))
			continue;
		expire_ticket(queue, last, TICKET_FULL, now_ms);
		return true;
	}
	return false;
}

void
queue_order(const struct queue *queue, const uint32_t *in_flight,
    unsigned int limit, enum schedule_class order[SCHEDULE_CLASSES])
{
	bool short_of[SCHEDULE_CLASSES];
	int class, found = 0;

	for (class = SCHEDULE_CLASSES - 1; class >= 0; class--) {
		short_of[class] = oldest_of(queue, class) != NULL &&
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
	struct ordering *order = &queue->classes[earlier->class].by_turn;
	struct order_node spare;
	uint64_t turn = later->wait.turn;

	later->wait.turn = earlier->wait.turn;
	earlier->wait.turn = turn;
	order_replace(order, &earlier->wait.by_turn, &spare);
	order_replace(order, &later->wait.by_turn, &earlier->wait.by_turn);
	order_replace(order, &spare, &later->wait.by_turn);
}

/* Return the first ticket of a group that the scan has not had, or NULL. */
static struct ticket *
pick_of_group(const struct queue *queue, struct ticket *next, bool newest,
    int64_t weight)
{
	struct ticket *pick = NULL;
	int64_t rank, min = INT64_MAX;
	int left = COMPARED_MAX;

	for (; next != NULL && left-- > 0; next = next_of_group(next, newest)) {
		rank = newest ? -next->requested_ms : next->requested_ms;
		if (rank >= min)
			break;
		rank += weight * next->prompt_ms;
		if (rank < min && next->wait.scanned != queue->scans) {
			pick = next;
			min = rank;
		}
	}
	return pick;
}

struct ticket *
queue_pick(struct queue *queue, struct ticket *ticket, int64_t now_ms)
{
	const struct ordering *by_caller;
	struct ticket *oldest, *pick = NULL, *small;
	uint64_t groups[PROGRAMS_MAX];
	size_t i, count;
	int64_t weight;
	bool newest, has_time;

	if (ticket == NULL)
		return NULL;
	by_caller = &queue->classes[ticket->class].by_caller;
	oldest = oldest_of(queue, ticket->class);
	has_time = now_ms - oldest->wait.queued_ms <
	    (oldest->wait.expires_ms - oldest->wait.queued_ms) / 3 * 2;
	newest = newest_first(queue) || (has_time && now_ms < queue->grows_ms);
	weight = (newest || has_time) && rule_is_on(RULE_SHORT_FIRST) ?
	    PROMPT_WEIGHT : 0;
	count = programs_order(by_caller, ticket, newest || has_time, groups);
	for (i = 0; i < count && pick == NULL; i++)
		pick = pick_of_group(queue, first_of_group(by_caller,
		    groups[i], newest), newest, weight);
	if (pick == NULL)
		pick = ticket;
	small = !has_time || newest ? NULL : programs_find_small(
	    first_of_group(by_caller, pick->wait.by_caller.group, false));
	if (small != NULL && small->wait.scanned != queue->scans)
		pick = small;
	programs_note_pick(by_caller, pick, pick == small);
	if (pick != ticket)
		swap_turns(queue, ticket, pick);
	pick->wait.scanned = queue->scans;
	return pick;
}

struct ticket *
queue_head(struct queue *queue, enum schedule_class class, int64_t now_ms)
{
	queue->scans++;
	return queue_pick(queue, queue_first(queue, class), now_ms);
}

void
queue_watch(struct queue *queue, uint32_t in_flight, int64_t period_ms,
    int64_t now_ms)
{
	queue->peak = MAX(queue->peak, queue->count + in_flight);
	if (now_ms < queue->sample_ms)
		return;
	/* The first two samples may only show a burst arriving. */
	if (queue->sample_ms != 0 && queue->peak > queue->record) {
		if (queue->record > 0) {
			queue->grows_ms = now_ms + GROWS_PERIODS * period_ms;
			queue->rises++;
		}
		queue->record = queue->peak;
	} else if (is_shedding(queue, now_ms))
		/* Refusals shorten the queue, but do not end the overload. */
		queue->record = queue->peak;
	queue->peak = 0;
	queue->sample_ms = now_ms + period_ms;
}

struct ticket *
queue_after(const struct ticket *ticket)
{
	return TICKET_OF(ticket->wait.by_turn.next, wait.by_turn);
}

int64_t
queue_longest_ms(const struct queue *queue, int64_t now_ms)
{
	int64_t longest_ms = 0, waits_ms;
	const struct ticket *first;
	int class;

	/* Exclude any time that the request spent on a backend that failed. */
	for (class = 0; class < SCHEDULE_CLASSES; class++) {
		first = oldest_of(queue, class);
		waits_ms = first == NULL ? 0 :
		    first->result.waited_ms + now_ms - first->wait.queued_ms;
		longest_ms = MAX(waits_ms, longest_ms);
	}
	return longest_ms;
}
