/*
 * The queue of requests that wait for a slot for one model.
 *
 * Requests are ordered by class, and within a class by start-time fair queuing
 * (Goyal et al. 1996).  Callers that use many tokens come after those that use
 * few.  A caller's programs take turns (see programs.h), and the requests of
 * each are served in order.
 *
 * A queue with a timeout changes that order in overload.  Once a request has
 * timed out or the queue has overflowed, each program's newest request goes
 * first and the lowest class is refused, until the queue is empty.  This is
 * adaptive LIFO (Maurer 2015), after CoDel (Nichols and Jacobson 2012).  The
 * newest requests also go first while the queue keeps growing, until the oldest
 * has used two thirds of its time.  The requests that they pass are soon
 * refused.
 *
 * In either order, a request yields to its program's requests with shorter
 * prompts, for a time in proportion to the difference.  Outside overload, that
 * also ends when the oldest request has used two thirds of its time.
 *
 * Each class is guaranteed a small share of the slots.  A class below its
 * share goes before higher classes.  Nothing is reserved for an idle class.
 *
 * The caller owns the tickets, which contain the list links.  No I/O is done
 * here.
 */
#ifndef DROVER_SCHEDULE_QUEUE_H
#define DROVER_SCHEDULE_QUEUE_H

#include "schedule/schedule.h"

struct queue {
	struct queue_class {
		struct ordering	 by_arrival;
		struct ordering	 by_turn;	/* see struct turns */
		struct ordering	 by_caller;	/* program, then arrival */
		/* Where a scan continues that was cut short, or NULL. */
		struct ticket	*cursor;
		uint32_t	 unscanned;	/* since the last change */
	}		 classes[SCHEDULE_CLASSES];
	struct ordering	 by_due;
	uint32_t	 count;
	/* Number of tickets that are limited to certain backends. */
	uint32_t	 restricted;
	uint32_t	 renewals;	/* see eviction.h */
	/* Number of tickets with each mask of backend kinds. */
	uint32_t	 by_kinds[SCHEDULE_ANY + 1];
	/* Either flag enables LIFO order. */
	bool		 overload;	/* this queue is overloaded */
	/* A model that shares slots with this one is overloaded. */
	bool		 beside;
	/* The most queued and running requests: so far, and in this period. */
	uint32_t	 record, peak;
	uint32_t	 rises;		/* periods that broke the record */
	/* The time of the next sample, and until when the queue is growing. */
	int64_t		 sample_ms, grows_ms;
	/* A ticket's "scanned" equals this once the current scan has had it. */
	uint32_t	 scans;
};

void	queue_init(struct queue *queue);
/* Return whether the request is limited to some of the model's backends. */
bool	ticket_is_restricted(const struct ticket *ticket);
/* Insert a ticket.  Its times and its turn must be set. */
void	queue_put(struct queue *queue, struct ticket *ticket);
void	queue_drop(struct queue *queue, struct ticket *ticket);
/* Return the ticket of a class that is first in turn, or NULL. */
struct ticket *queue_first(const struct queue *queue,
	    enum schedule_class class);
/* Return whether no ticket can start while these backend kinds are full. */
bool	queue_is_blocked(const struct queue *queue, unsigned int full);
/* Return when the next ticket expires, or INT64_MAX. */
int64_t	queue_due_ms(const struct queue *queue);
/*
 * Call this when a queued ticket has started.  If the queue is growing, expire
 * the program's tickets that arrived more than lead_ms earlier, since they
 * would starve.  queue_late() returns them with the refusal TICKET_OVERLOAD.
 * Growth that may be a single burst needs a multiple of lead_ms.
 */
void	queue_shed(struct queue *queue, const struct ticket *started,
	    int64_t lead_ms, int64_t now_ms);
/* Return a ticket that is due, or NULL.  queue_late() also removes it. */
struct ticket *queue_first_due(const struct queue *queue, int64_t now_ms);
struct ticket *queue_late(struct queue *queue, int64_t now_ms);
/* Make the ticket due at until_ms, or when it expires if that is sooner. */
void	queue_postpone(struct queue *queue, struct ticket *ticket,
	    int64_t until_ms);
/*
 * Return whether a request of the class may join the queue, whose maximum
 * length is "max".  The request may displace the oldest ticket of the same or
 * a lower class, which queue_late() then returns with the refusal TICKET_FULL.
 */
bool	queue_admits(struct queue *queue, enum schedule_class class,
	    uint64_t max, int64_t now_ms);
/* Like queue_admits(), but displace only a ticket that would run later. */
bool	queue_admits_fairly(struct queue *queue, const struct ticket *ticket,
	    uint64_t max, int64_t now_ms);
/* Order the classes for service, given their in-flight counts and the limit. */
void	queue_order(const struct queue *queue, const uint32_t *in_flight,
	    unsigned int limit, enum schedule_class order[SCHEDULE_CLASSES]);
/*
 * Iterate over the tickets of a class in service order.  queue_pick() replaces
 * a ticket with the first of its caller's tickets that the scan has not had.
 * A scan may stop calling it, but must not resume.
 */
struct ticket *queue_head(struct queue *queue, enum schedule_class class,
	    int64_t now_ms);
struct ticket *queue_after(const struct ticket *ticket);
struct ticket *queue_pick(struct queue *queue, struct ticket *ticket,
	    int64_t now_ms);
/* Sample the length after an arrival.  period_ms is a request's duration. */
void	queue_watch(struct queue *queue, uint32_t in_flight, int64_t period_ms,
	    int64_t now_ms);
/* Return how long the oldest ticket has waited, or 0 if the queue is empty. */
int64_t	queue_longest_ms(const struct queue *queue, int64_t now_ms);

#endif
