/* Private declarations of the scheduler. */
#ifndef DROVER_SCHEDULE_PARTS_H
#define DROVER_SCHEDULE_PARTS_H

#include <stdint.h>

#include "lib/util.h"
#include "schedule/avoid.h"
#include "schedule/balance.h"
#include "schedule/routes.h"
#include "schedule/rules.h"

/*
 * Start-time fair queuing among the callers of a model.  A request's start
 * tag, called its turn, is measured in tokens.  It is the end tag of the
 * caller's previous request, or the most recently served turn if that is
 * later.  The lowest turn is served first.  No I/O is done here.
 */

/* Size of the hash table of callers. */
#define TURNS_CALLERS	4096
/* Maximum lag in tokens, which bounds the penalty for unserved requests. */
#define TURNS_AHEAD_MAX	200000

struct turns {
	struct turns_caller {
		uint64_t	caller;
		uint64_t	end;
	}	callers[TURNS_CALLERS];
};

#define SCHEDULE_SEEN	65536	/* number of prompt prefixes remembered */
#define SCHEDULE_CHATS	8192

struct schedule {
	struct routes		 routes;
	/* Pointers in "options" refer to the copies below. */
	struct schedule_options	 options;
	struct schedule_rule	*rules;
	char			 node[SCHEDULE_NAME_BYTES];
	char			 zone[SCHEDULE_NAME_BYTES];
	struct breaker_rules	 breaker;
	uint64_t		 seed;
	/* List of models with queued requests. */
	struct sched_model	*waiting;
	/* Time of the last outlier check. */
	int64_t			 compared_ms;
	int64_t			 now_ms;	/* time of the last call */
	struct turns		 turns;
	struct seen {
		uint32_t	 tag, tokens;
	}			 seen[SCHEDULE_SEEN];
	struct chat {
		uint64_t	 chat;
		uint64_t	 route;		/* route ID of the last turn */
		/* The route's active.sent after that turn, and its end. */
		uint64_t	 sent;
		int64_t		 ended_ms;
		uint32_t	 runs;		/* turns in progress */
		uint32_t	 tokens, replies; /* of the last turn */
		uint32_t	 held_ms;	/* waited for that route */
		/* The time lost against another route; see chat_move.c. */
		uint64_t	 rival;
		float		 lost_ms;
		/* The next turn has been weighed, and should go there. */
		bool		 weighed, moves;
	}			 chats[SCHEDULE_CHATS];
};

/* The entry for a ticket's chat, which may hold another chat. */
#define SCHEDULE_CHAT(schedule, ticket) \
	(&(schedule)->chats[SCHEDULE_CHAT_INDEX((ticket)->chat)])
#define SCHEDULE_CHAT_INDEX(chat)	((chat) / 2 % SCHEDULE_CHATS)

/* Return whether this router has missed the previous turn of a chat. */
bool	affinity_missed_turn(const struct chat *chat,
	    const struct ticket *ticket);
/* Return a route's rank for a chat.  Every router prefers the same order. */
uint64_t affinity_rank(const struct sched_route *route,
	    const struct ticket *ticket);

/*
 * Threads read the clock before they acquire the lock, so times can arrive out
 * of order.  Clamp them so that time never goes backwards.
 */
static inline int64_t
schedule_now(struct schedule *schedule, int64_t now_ms)
{
	schedule->now_ms = MAX(now_ms, schedule->now_ms);
	return schedule->now_ms;
}

/* Add the wait that has just ended to the request's time in the queue. */
static inline void
ticket_count_wait(struct ticket *ticket, int64_t now_ms)
{
	ticket->result.waited_ms += now_ms - ticket->wait.queued_ms;
}

/*
 * Return whether a request is best left in the queue of the router that owns
 * its backend, because it has no other backend and no queue time.
 */
static inline bool
ticket_has_one_queue(const struct ticket *ticket,
    const struct sched_model *model)
{
	return ticket->wait.patient && model->count == 1 &&
	    rule_is_on(RULE_ONE_QUEUE);
}

/* The result of looking for a route for a request. */
struct route_search {
	struct sched_route	*route;	/* chosen route, or NULL */
	const struct sched_route *failing; /* a route in back-off, or NULL */
	const struct backend	*sleeper; /* the backend to wake, or NULL */
	enum balance_reason reason;
	enum hold	 hold;		/* why there is no route */
	float		 prompt_ms;	/* predicted on that route, or 0 */
	int64_t		 later_ms;	/* when a slot may become free */
	bool		 exists;	/* some backend has the model */
	/* A backend that has the model is in service. */
	bool		 in_service;
	/* A backend with the model may accept the request soon. */
	bool		 may_accept_soon;
	/* A backend that may accept the request is healthy. */
	bool		 has_healthy;
	/* A route without a limit has reached its share of the requests. */
	bool		 over_share;
	/* A replica was excluded as unsuitable. */
	bool		 selective;
	/* The scan found as many candidates as possible, and excluded none. */
	bool		 all_usable;
};

/* Find a route for the request.  Changes nothing except the random seed. */
struct route_search route_search_run(struct schedule *schedule,
	    const struct sched_model *model, const struct ticket *ticket,
	    int64_t now_ms);
bool	ticket_is_pinned(const struct ticket *ticket);
typedef bool	route_test(const struct sched_route *route,
	    const struct ticket *ticket, int64_t now_ms);
/* Return true if the request has eligible routes and all of them pass test. */
bool	ticket_meets_only(const struct sched_model *model,
	    const struct ticket *ticket, route_test *test, int64_t now_ms);

/*
 * Start or refuse the request.  Returns TICKET_WAITS if no slot is free, and
 * sets later_ms to the time at which to look again.
 */
enum ticket_state ticket_serve(struct schedule *schedule,
	    struct sched_model *model, struct ticket *ticket, int64_t now_ms,
	    int64_t *later_ms);
/* Start, queue or refuse a request again after an attempt has ended. */
enum ticket_state ticket_resubmit(struct schedule *schedule,
	    struct sched_model *model, struct ticket *ticket, int64_t now_ms);
/* Undo the caller's turn for a request that returns to another router. */
void	ticket_return_turn(struct schedule *schedule,
	    const struct sched_model *model, const struct ticket *ticket);
/* Estimate the tokens of the prompt and the response together. */
unsigned int ticket_tokens(const struct ticket *ticket);
/* Refuse a request.  model may be NULL; after_ms is 0 if a retry is useless. */
enum ticket_state ticket_refuse(struct sched_model *model,
	    struct ticket *ticket, enum ticket_refusal refusal,
	    const char *why, int64_t after_ms);
/* Return whether the route or its backend is hung for this request. */
route_test route_hangs_for;
/* Return whether a running or queued request has only hung backends left. */
bool	ticket_is_in_vain(const struct sched_model *model,
	    const struct ticket *ticket, int64_t now_ms);
/* Refuse a request because its backends are hung. */
enum ticket_state ticket_refuse_hung(struct sched_model *model,
	    struct ticket *ticket, int64_t now_ms);
/* Refuse a request because it has timed out or the queue is full. */
enum ticket_state ticket_refuse_late(struct sched_model *model,
	    struct ticket *ticket, int64_t now_ms);

/* Return the model's maximum time in the queue, or SCHEDULE_PATIENT. */
int64_t	model_queue_ms(const struct schedule *schedule,
	    const struct sched_model *model);
/* Return the maximum length of the model's queue. */
uint64_t model_queue_max(const struct schedule *schedule,
	    const struct sched_model *model);
/*
 * Give the wake time to an overdue request that has come to need a sleeping
 * backend since it was queued.  Returns true if wait.due_ms has been postponed.
 */
bool	ticket_extend_wait(struct schedule *schedule, struct sched_model *model,
	    struct ticket *ticket, int64_t now_ms);
/* Return whether a backend is working towards a slot for a queued request. */
bool	ticket_advances(const struct schedule *schedule,
	    const struct sched_model *model, const struct ticket *ticket,
	    int64_t now_ms);
/* Return why requests wait while the route is at its limit. */
enum hold route_limit_hold(const struct sched_route *route);

/* Write ticket->result.why.  Call this before the request is counted. */
void	choice_describe(const struct schedule *schedule, struct ticket *ticket,
	    const struct route_search *search, int64_t now_ms);
/* Assign the request to the chosen route, and record the reason. */
void	ticket_give(struct schedule *schedule, struct ticket *ticket,
	    const struct route_search *search, int64_t now_ms);
/* Remove the request from its route, and update all statistics. */
void	ticket_release(struct schedule *schedule, struct ticket *ticket,
	    enum ticket_outcome outcome, unsigned int tokens,
	    int64_t now_ms);

/*
 * Update the route's counts of successes and failures, and its pauses.  Returns
 * what the outcome means for the breaker.
 */
enum breaker_event outcome_record(struct schedule *schedule,
	    struct ticket *ticket, enum ticket_outcome outcome, int64_t now_ms);
/* Update the errors and the speed that are shown, but not used for routing. */
void	outcome_measure(const struct ticket *ticket,
	    enum ticket_outcome outcome, unsigned int tokens, int64_t now_ms);
/*
 * Handle an error response that will not be retried, and decide whether it
 * counts as a failure of the route; see blame.h.
 */
void	ticket_blame(struct schedule *schedule, struct ticket *ticket,
	    struct sched_route *route, int64_t now_ms);

/* Find the affinity backend, and return its route or NULL; see affinity.c. */
const struct sched_route *affinity_find_home(struct schedule *schedule,
	    const struct sched_model *model, struct ticket *ticket,
	    int64_t now_ms);
/*
 * Return true, and set search->later_ms, if the request should wait for its
 * home backend instead of taking the chosen slot.
 */
bool	affinity_holds(const struct schedule *schedule, struct ticket *ticket,
	    const struct sched_route *home, struct route_search *search,
	    int64_t now_ms);
/* Return the ID of the route to which the chat should move, or 0. */
uint64_t affinity_move_target(const struct schedule *schedule,
	    const struct ticket *ticket);
/* Break ties so that other routers can find the chat, where that matters. */
void	affinity_choose_hash(const struct sched_model *model,
	    const struct ticket *ticket, struct balance *balance);
void	affinity_begin(struct schedule *schedule, struct ticket *ticket,
	    const struct route_search *search, int64_t now_ms);
void	affinity_end(struct schedule *schedule, const struct ticket *ticket,
	    enum ticket_outcome outcome, int64_t now_ms);

/* replay.c */

/* What an attempt may have done to its server. */
enum replay_harm {
	REPLAY_HARMLESS,	/* the server has not failed */
	REPLAY_UNSEEN,		/* it had failed before the request arrived */
	REPLAY_CRASH,
	REPLAY_HANG
};

/* Return when the route was found to hang, or 0 if it does not. */
int64_t	route_find_hang_ms(const struct sched_route *route);
/* Note an attempt, before the route counts it in flight. */
void	replay_begin(struct ticket *ticket, struct sched_route *route,
	    int64_t now_ms);
/* Judge a running ticket's attempt, which has ended with this outcome. */
enum replay_harm replay_judge(const struct ticket *ticket,
	    enum ticket_outcome outcome, int64_t now_ms);
/* Add the harm to the ticket's failures.  Call before ticket_release(). */
void	replay_end(struct ticket *ticket, enum ticket_outcome outcome,
	    enum replay_harm harm, int64_t now_ms);
/* Return whether a ticket with failures.hung_on must avoid the route. */
bool	replay_is_forbidden(const struct ticket *ticket,
	    const struct sched_route *route);
/*
 * Return whether a suspect must wait until another has left the backend, so
 * that a second failure ends only one of them.
 */
bool	replay_awaits_turn(const struct schedule *schedule,
	    const struct ticket *ticket, const struct sched_route *route,
	    int64_t now_ms);
/*
 * Count a waiting ticket's crash as a hang if the table now shows one.  A peer
 * can end a hung stream before this router knows of the hang.
 */
void	replay_review_crash(const struct sched_model *model,
	    struct ticket *ticket);
/* Keep a resubmitted ticket from its crashed backend, if there is another. */
void	replay_avoid_crashed(struct schedule *schedule,
	    const struct sched_model *model, struct ticket *ticket,
	    int64_t now_ms);
/* Return whether a running ticket could be replayed after TICKET_MOVED. */
bool	replay_may_move(const struct ticket *ticket, int64_t now_ms);

/* ticket_end.c: keep a partial response to replicas like the failed one. */
void	ticket_require_weights(struct ticket *ticket,
	    const struct sched_route *failed);

/* outage.c */

/*
 * Decide for a ticket of ticket_await(), given a new search.  Returns
 * TICKET_RUNS if a backend is back, so that the search applies.  Otherwise the
 * ticket is refused, or waits and is to be reviewed at *later_ms.
 */
enum ticket_state outage_review(struct sched_model *model,
	    struct ticket *ticket, const struct route_search *search,
	    int64_t now_ms, int64_t *later_ms);
/* Refuse such a ticket, and name the backend that it has waited for. */
enum ticket_state outage_refuse(struct sched_model *model,
	    struct ticket *ticket, int64_t now_ms);
/* Return the reason why outage_review() last made the ticket wait. */
enum hold outage_hold(const struct ticket *ticket);
/* Return whether a lost replica that suits the request may come back. */
bool	outage_may_end(const struct sched_model *model,
	    const struct ticket *ticket, int64_t now_ms);
/* End the current wait, if any, and add it to result.outage_ms. */
void	outage_count_wait(struct ticket *ticket, int64_t now_ms);
/* Record how an attempt has ended. */
void	outage_note_attempt(struct ticket *ticket,
	    const struct sched_route *route, enum replay_harm harm);
/* Count the refusal or failure of a ticket that has not gone on to wait. */
void	outage_count_loss(const struct schedule *schedule,
	    struct ticket *ticket);

/* chat_move.c */

/* Add a turn's loss on its home to the chat's record, and set chat->moves. */
void	chat_move_weigh(const struct schedule *schedule, struct chat *chat,
	    const struct ticket *ticket, const struct sched_route *home,
	    int64_t now_ms);

/* active.c */

/*
 * Return true, and lower *later_ms, if the request's conversation must wait
 * because the route has reached its active_tokens.
 */
bool	active_holds(const struct schedule *schedule,
	    const struct ticket *ticket, const struct sched_route *route,
	    int64_t now_ms, int64_t *later_ms);
/* Call this before affinity_begin(). */
void	active_begin(struct schedule *schedule, struct ticket *ticket,
	    struct sched_route *route, int64_t now_ms);
/* Record the time that the prompt of a stream has occupied the server. */
void	active_prompt_ended(const struct ticket *ticket, float ms,
	    int64_t now_ms);
void	active_end(struct schedule *schedule, const struct ticket *ticket,
	    enum ticket_outcome outcome, int64_t now_ms);
/* Return the value of the column cache_tokens in route.def. */
double	active_cache_tokens(const struct sched_route *route, int64_t now_ms);

/* prompt.c */

/* Set ticket->cache.seen_marks, which prompt_cached() needs. */
void	prompt_find(const struct schedule *schedule,
	    const struct sched_model *model, struct ticket *ticket);
/* Return how many of the prompt's tokens the route has probably cached. */
uint32_t prompt_cached(const struct schedule *schedule,
	    const struct ticket *ticket, const struct sched_route *route);
/* Return the time per uncached token to assume, or 0 if no route has one. */
float	prompt_assumed_ms(const struct sched_route *route, int64_t now_ms);
/* Predict the time for a prompt, of which "cached" tokens are cached. */
float	prompt_ms(const struct ticket *ticket, const struct sched_route *route,
	    uint32_t cached, int64_t now_ms);
void	prompt_given(struct schedule *schedule, struct ticket *ticket,
	    int64_t now_ms);
/*
 * Record the first token of a stream, or the end of any other attempt, which
 * produced that many tokens.
 */
void	prompt_ended(struct schedule *schedule, const struct ticket *ticket,
	    bool processed, unsigned int tokens, int64_t now_ms);
/* Return whether the route has recently served a prompt with this prefix. */
bool	route_has_prefix(const struct schedule *schedule,
	    const struct ticket *ticket, const struct sched_route *route);

/* pace.c */

/*
 * Return true, and set search->later_ms, if the request should wait until the
 * chosen route has processed its earlier prompts or finished its responses.
 */
bool	pace_holds(const struct ticket *ticket, struct route_search *search,
	    int64_t now_ms);
/*
 * Return whether a forwarded request has a slot on a compute-bound server, and
 * may therefore wait here instead of returning to the other router.
 */
bool	pace_keeps_forwarded(const struct ticket *ticket,
	    const struct sched_model *model);
/* Call this before prompt_given(). */
void	pace_given(struct ticket *ticket, int64_t now_ms);
/* Record the first token of a stream. */
void	pace_began(const struct ticket *ticket, int64_t now_ms);
/* Record a response's time per token.  "alone" means that none overlapped. */
void	pace_ended(const struct ticket *ticket, float token_ms, bool alone);
/* Return whether prompts stall the route, and batching gains little there. */
bool	pace_is_compute_bound(const struct sched_route *route);
/* Predict the wait before the route starts a prompt that takes own_ms. */
float	pace_wait_ms(const struct ticket *ticket,
	    const struct sched_route *route, float own_ms, int64_t now_ms);

/* swap.c */

/* Count a request.  Call this before model->asked_ms is updated. */
void	swap_asked(struct sched_model *model, int64_t now_ms);
void	swap_given(struct sched_route *route, int64_t now_ms);
/* Record a response, which shows that the model is loaded, or a failure. */
void	swap_ended(struct routes *routes, struct sched_route *route,
	    bool loaded, int64_t now_ms);
/*
 * Of the candidates on which loading would evict a model, keep at most one.
 * "first" means that the model has no replica, and "waited" is the share of the
 * queue time that its requests have waited.  Returns the new count.
 */
size_t	swap_choose(struct candidate *candidates, size_t count, bool first,
	    float waited, int64_t now_ms);

/* Add hedging credit for a new request. */
void	hedge_earn(struct sched_model *model);

/*
 * Add a sample, allocating the histogram on first use.  The sample is dropped
 * if the allocation fails.
 */
void	schedule_measure(struct histogram **histogram, double ms,
	    int64_t now_ms);

/* replica.c */

/* The reasons to exclude a replica, from the most to the least fundamental. */
enum replica_verdict {
	REPLICA_NOT_REQUESTED,	/* the request is pinned to another backend */
	REPLICA_OTHER_API,
	REPLICA_TRIED,
	REPLICA_OUT_OF_SERVICE,
	REPLICA_DRAINING,
	REPLICA_UNLIKE,		/* see struct replica_needs */
	REPLICA_UNIDENTIFIED,	/* it may yet prove to be alike */
	REPLICA_INCAPABLE,
	REPLICA_TOO_SMALL,
	REPLICA_UNVERIFIED,
	REPLICA_SUITS
};

/* Keep requests that need particular weights off a route for a moment. */
void	replica_outdate(struct sched_route *route, int64_t now_ms);
/* Check a replica against needs, which are the ticket's or relaxed ones. */
enum replica_verdict replica_check(const struct sched_route *route,
	    const struct ticket *ticket, const struct replica_needs *needs);
/*
 * Return whether a replica would meet the proven needs, if it were in service
 * and had not been tried.
 */
bool	replica_would_suit(const struct sched_route *route,
	    const struct ticket *ticket);
/* Return the ticket's needs, relaxed until an available replica meets them. */
struct replica_needs replica_relax(const struct sched_model *model,
	    const struct ticket *ticket, int64_t now_ms);
/* Return true if an available replica meets all of the ticket's needs. */
bool	replica_any_suits(const struct sched_model *model,
	    const struct ticket *ticket, int64_t now_ms);
/* Return whether a long prompt must wait until a load shows a context size. */
bool	replica_awaits_context(const struct sched_route *route,
	    const struct ticket *ticket, int64_t now_ms);
/* Set "excluded" and "load_only" in a ticket that has just got its route. */
void	replica_explain(struct ticket *ticket,
    const struct route_search *search, int64_t now_ms);
/* Record why the route declined the request, for later routing decisions. */
void	replica_learn(struct ticket *ticket);
/* Require as much context as this replica has given to the ticket's prompt. */
void	replica_keep_context(struct ticket *ticket,
	    const struct sched_route *route);

#endif
