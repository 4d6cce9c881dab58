/* For the files of the schedule alone. */
#ifndef DROVER_SCHEDULE_PARTS_H
#define DROVER_SCHEDULE_PARTS_H

#include "schedule/balance.h"
#include "schedule/routes.h"
#include "schedule/turns.h"

#define SCHEDULE_SEEN	1024	/* prompts that are remembered */
#define SCHEDULE_CHATS	8192

struct schedule {
	struct routes		 routes;
	struct schedule_options	 options;	/* with what it points to: */
	struct schedule_rule	*rules;
	char			 node[SCHEDULE_NAME_BYTES];
	char			 zone[SCHEDULE_NAME_BYTES];
	struct breaker_rules	 breaker;
	uint64_t		 seed;
	struct sched_model	*waiting;	/* models where some wait */
	int64_t			 compared_ms;	/* backends, for outliers */
	int64_t			 now_ms;	/* of the last call */
	struct turns		 turns;
	uint64_t		 seen[SCHEDULE_SEEN];
	struct chat {
		uint64_t	 chat;
		uint64_t	 route;		/* id of its last turn */
		uint32_t	 runs;		/* of its turns, now */
	}			 chats[SCHEDULE_CHATS];
};

/* Threads read the clock before they wait for the lock: time is kept from
   going back. */
static inline int64_t
schedule_now(struct schedule *schedule, int64_t now_ms)
{
	if (schedule->now_ms < now_ms)
		schedule->now_ms = now_ms;
	return schedule->now_ms;
}

/* What there is for a request now. */
struct offer {
	struct sched_route	*route;	/* to run there; NULL: all are full */
	const struct sched_route *failing; /* one that backs off; or NULL */
	enum balance_reason reason;
	int64_t		 later_ms;	/* one may have a free slot then */
	bool		 exists;	/* a backend that has the model */
	bool		 in_service;	/* and is up */
	bool		 hopeful;	/* and may take it soon */
	bool		 well;		/* and is healthy */
};

/* Changes nothing but the seed. */
struct offer schedule_offer(struct schedule *schedule,
	    const struct sched_model *model, const struct ticket *ticket,
	    int64_t now_ms);
bool	ticket_is_pinned(const struct ticket *ticket);
typedef bool	route_test(const struct sched_route *route,
	    const struct ticket *ticket, int64_t now_ms);
/* There are some in service that it may go to, and all of them pass. */
bool	ticket_meets_only(const struct sched_model *model,
	    const struct ticket *ticket, route_test *test, int64_t now_ms);

/* Runs, or is refused, or state WAITS: no slot is free until later_ms. */
enum ticket_state ticket_serve(struct schedule *schedule,
	    struct sched_model *model, struct ticket *ticket, int64_t now_ms,
	    int64_t *later_ms);
/* REFUSED; model NULL: there is none.  after_ms 0: no use to try again. */
enum ticket_state ticket_refuse(struct sched_model *model,
	    struct ticket *ticket, enum ticket_refusal refusal,
	    const char *why, int64_t after_ms);
/* As ticket_hangs(), also of one that waits for a slot. */
bool	ticket_is_in_vain(const struct sched_model *model,
	    const struct ticket *ticket, int64_t now_ms);
/* REFUSED, as it is in vain. */
enum ticket_state ticket_refuse_hung(struct sched_model *model,
	    struct ticket *ticket, int64_t now_ms);
/* One that waited, or would have to, and may no longer. */
enum ticket_state ticket_refuse_late(struct sched_model *model,
	    struct ticket *ticket, int64_t now_ms);

/* It goes to the route that is offered, and says why. */
void	ticket_give(struct schedule *schedule, struct ticket *ticket,
	    const struct offer *offer, int64_t now_ms);
/* It is over there: what all parts learn from it. */
void	ticket_take_back(struct schedule *schedule, struct ticket *ticket,
	    enum ticket_outcome outcome, unsigned int tokens,
	    int64_t now_ms);

/* The route answered it with an error, and no other is asked: whether that
   counts as a failure, blame.h. */
void	ticket_blame(struct schedule *schedule, struct ticket *ticket,
	    struct sched_route *route, int64_t now_ms);

/* One more request came for it. */
void	hedge_earn(struct sched_model *model);

/* The histogram is made when the first value comes; without memory there
   is none. */
void	schedule_measure(struct histogram **histogram, double ms,
	    int64_t now_ms);

#endif
