/*
 * Which backend answers a request, and when.
 *
 *	ticket_ask() ──► RUNS ── ticket_began() ──► ticket_end() ──► ENDED
 *	      │            ▲                              │
 *	      ├──► WAITS ──┘ (schedule_next)              └──► RUNS or WAITS:
 *	      └──► REFUSED ◄─┘                                another backend
 *
 * Does no I/O: time and events come in, decisions go out; no I/O, no clock, no
 * random but the seed.  Times are milliseconds of one monotonic clock; one
 * that is a little late, as threads read it, counts as the last.  One thread
 * at a time: the caller has a lock, and every call but schedule_table() and
 * the two that read is short.
 *
 * The parts, each for itself and tested so: balance.h chooses among
 * backends, limit.h says how much one is given at once (AIMD on TTFT and
 * TPOT), queue.h keeps who waits, by class and bounded in time, breaker.h
 * and outlier.h leave aside who fails, retry.h says whether another may be
 * tried.  The numbers and where they are from: drover-router(7).
 */
#ifndef DROVER_SCHEDULE_SCHEDULE_H
#define DROVER_SCHEDULE_SCHEDULE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "schedule/histogram.h"
#include "schedule/limit.h"

#define SCHEDULE_NAME_BYTES	64	/* of nodes, backends; NUL included */
#define SCHEDULE_MODEL_BYTES	97
#define SCHEDULE_WHY_BYTES	128
#define SCHEDULE_ERROR_BYTES	256

/* Kinds of backends, as bits: not each answers what another does. */
#define SCHEDULE_OLLAMA		1u
#define SCHEDULE_LLAMA_SERVER	2u
#define SCHEDULE_ANY		(SCHEDULE_OLLAMA | SCHEDULE_LLAMA_SERVER)

enum schedule_class {		/* as DROVER_REQUEST_CLASS_* */
	SCHEDULE_BATCH,
	SCHEDULE_NORMAL,
	SCHEDULE_URGENT,
	SCHEDULE_CLASSES
};

enum schedule_policy {		/* as CONFIG_BALANCE_* */
	SCHEDULE_AUTO,
	SCHEDULE_ROUND_ROBIN,
	SCHEDULE_WEIGHTED,
	SCHEDULE_LEAST_LOADED,
	SCHEDULE_TWO_CHOICES,
	SCHEDULE_LATENCY
};

/* How requests for some models are spread: routes of drover.conf(5). */
struct schedule_rule {
	char			model[SCHEDULE_MODEL_BYTES];	/* "*" in it */
	enum schedule_policy	policy;
	bool			zone;		/* prefer that of the router */
	int64_t			ttft_ms;	/* wanted, without the prompt */
	int64_t			tpot_ms;
};

struct schedule_options {
	const struct schedule_rule	*rules;	/* the first that matches */
	size_t				 rule_count;
	const char			*node;	/* of this router */
	const char			*zone;	/* of it; "": none */
	int64_t				 queue_ms;	/* longest wait */
	/* circuit_breaker of drover.conf(5). */
	unsigned int			 breaker_failures; /* 0: no breaker */
	int64_t				 breaker_reset_ms;
	unsigned int			 breaker_trials;
	bool				 hedges;	/* ticket_hedge() */
	bool				 once;	/* what a backend has failed
						   goes to no other */
};

/* What of a backend is proven to hang, as the fault backend.stuck has it. */
enum schedule_hang {
	SCHEDULE_HANGS_NOT,
	SCHEDULE_HANGS_PARTLY,	/* an engine: others may work */
	SCHEDULE_HANGS		/* it answers nobody */
};

/* What is sent to a backend because the like of it was there. */
enum schedule_affinity {
	SCHEDULE_DRAWS_PROMPTS,	/* its chats, and prompts that begin alike */
	SCHEDULE_DRAWS_CHATS,
	SCHEDULE_DRAWS_NONE
};

/* A backend as the cluster shows it; those of this node are counted here. */
struct schedule_backend {
	char		node[SCHEDULE_NAME_BYTES];
	char		name[SCHEDULE_NAME_BYTES];
	char		zone[SCHEDULE_NAME_BYTES];
	unsigned int	kind;		/* SCHEDULE_OLLAMA ... */
	bool		in_service;	/* up, reachable, not on its way out */
	bool		leaves;		/* drained: for what is pinned alone */
	bool		abroad;		/* another cluster: gets what no other
					   takes, slots are for all its models
					   together */
	bool		silent;		/* it answers nothing at all: what its
					   models do is not known */
	bool		doubtful;	/* a canary failed: others go first */
	bool		ill;		/* hangs, or talks nonsense: the same,
					   and what it has moves */
	enum schedule_hang hang;
	unsigned int	slots;		/* 0: not known */
	double		memory_free;	/* bytes for models; NaN: not known */
	int64_t		canary_ms;	/* when it last generated well, of this
					   clock; INT64_MIN: not known */
	int64_t		doubt_ms;	/* when the failed canary was sent */
};

/* A model that a backend has. */
struct schedule_model {
	char		name[SCHEDULE_MODEL_BYTES];
	uint32_t	backend;	/* index of those given with it */
	bool		loaded;
	bool		leaving;	/* it is not to be loaded there again */
	bool		hung;		/* its node has judged it hung */
	enum schedule_affinity draws;
	uint32_t	digest;		/* a hash of it; 0: not known */
	double		size;		/* bytes of memory; NaN: not known */
	unsigned int	context;	/* tokens, while it is loaded; 0 */
	/* What the router of another node says of it: its table route; of one
	   of this node, what the routers before this one still have. */
	unsigned int	limit;		/* 0: nothing yet */
	unsigned int	in_flight;
	bool		open;		/* its breaker */
	bool		half_open;
};

enum ticket_state {
	TICKET_NEW,
	TICKET_RUNS,		/* node and backend say where */
	TICKET_WAITS,
	TICKET_REFUSED,		/* refusal and why say it */
	TICKET_ENDED
};

enum ticket_refusal {
	TICKET_NO_MODEL,	/* no backend has it */
	TICKET_NO_BACKEND,	/* those that have it are out of service */
	TICKET_FAILING,		/* they cannot load it: schedule_load_error() */
	TICKET_FULL,		/* the queue is */
	TICKET_LATE		/* it waited as long as it may */
};

/* So many that break off within one answer may do so because of it. */
#define TICKET_RESUMED_MAX	3

/* How it went with a backend. */
enum ticket_outcome {
	TICKET_DONE,
	TICKET_NEUTRAL,		/* the request's own fault: 4xx */
	TICKET_ERROR,		/* it says so itself; whose fault: blame.h */
	TICKET_UNABLE,		/* it was not made for it: 501 */
	TICKET_LEFT,		/* the caller went away */
	TICKET_BUSY,		/* it took none: 429, 503 of another router */
	TICKET_UNREACHED,	/* no connection */
	TICKET_MOVED,		/* ticket_is_lost() */
	TICKET_HUNG,		/* ticket_hangs() */
	TICKET_FAILED		/* nonsense, broken off, or silent */
};

/* An error response of a backend. */
struct ticket_error {
	enum ticket_error_kind {
		TICKET_ERROR_OTHER,
		TICKET_ERROR_OPTIONS,	/* a load error that the request's
					   options may have caused */
		TICKET_ERROR_LOAD	/* any other load error */
	}	kind;
	int	status;
	char	message[SCHEDULE_ERROR_BYTES];
};

struct ticket {
	/* The caller's, from ticket_ask() to the end. */
	const char		*model;		/* as it is asked for */
	const char		*pin_node;	/* NULL: any */
	const char		*pin_backend;	/* NULL: any */
	unsigned int		 kinds;		/* that can answer */
	bool			 stays;		/* in this cluster */
	bool			 spreads;	/* a part of a request: it goes
						   where least runs */
	enum schedule_class	 class;
	uint64_t		 affinity;	/* alike: belong together; 0 */
	uint64_t		 chat;		/* one for all its turns; 0 */
	bool			 goes_on;	/* it had a turn before */
	uint32_t		 prompt_tokens;	/* estimated */
	bool			 whole;		/* its answer is no stream */
	bool			 streams;	/* it was to be one, which calls
						   of tools are not */
	int64_t			 deadline_ms;	/* INT64_MAX: queue_ms */
	void			*context;

	/* The caller's, until ticket_end(); 0: not known. */
	uint64_t		 shape;		/* blame.h */
	uint64_t		 caller;	/* who asks */
	uint64_t		 load_key;	/* hash of the load options */
	const struct ticket_error *error;	/* only during ticket_end() */
	uint32_t		 prompt_counted; /* by the backend: tokens */
	float			 prompt_speed;	/* said by it: a second */
	uint32_t		 alike;		/* its last tokens: sense.h */
	uint32_t		 made;		/* events of a stream, so far */
	bool			 held;		/* its client reads slowly */
	bool			 plain;		/* asks for no context */
	bool			 resumes;	/* another backend may go on
						   with its answer */

	/* For the caller to read. */
	enum ticket_state	 state;
	enum ticket_refusal	 refusal;
	char			 node[SCHEDULE_NAME_BYTES];
	char			 backend[SCHEDULE_NAME_BYTES];
	bool			 here;		/* a backend of this node */
	char			 why[SCHEDULE_WHY_BYTES];
	unsigned int		 attempts;
	unsigned int		 resumed;	/* backends that went on with an
						   answer; TICKET_RESUMED_MAX */
	int64_t			 waited_ms;	/* for slots, in all */
	unsigned int		 loaded_context; /* of the model there; 0 */
	unsigned int		 plain_context;	/* who asks for none gets; 0 */
	int64_t			 retry_after_ms; /* REFUSED: try again then */
	int64_t			 ahead;		/* WAITS: so many go before it,
						   as of schedule_rank(); -1 */

	/* The schedule's. */
	struct ticket		*next, *previous;
	struct ticket		*turn_next, *turn_previous;
	uint64_t		 turn;		/* turns.h */
	int64_t			 asked_ms, queued_ms, due_ms;
	int64_t			 given_ms, began_ms;
	void			*route;		/* where it runs */
	uint64_t		 tried[4];	/* backends that failed it */
	unsigned int		 tries;
	uint64_t		 refused_by;	/* answered with an error; 0 */
	struct limit_mark	 mark;
	bool			 began, trial, cold, retried;
	bool			 free_retry;	/* the next try is free */
	uint32_t		 begun;		/* answers there, before it */
	uint64_t		 owed_tokens;	/* of prompts there, its own and
						   those before it */
	bool			 behind;	/* one that may take any time */
};

struct schedule;

/* -ENOMEM.  seed: any number. */
int	schedule_make(struct schedule **schedule,
	    const struct schedule_options *options, uint64_t seed);
/* No ticket is left in it. */
void	schedule_free(struct schedule *schedule);
/* Takes other options; what runs and waits goes on.  -ENOMEM. */
int	schedule_change(struct schedule *schedule,
	    const struct schedule_options *options);
/*
 * What there is now; what is known of a backend stays while it is there.
 * Nothing is kept of the arrays.  -ENOMEM: it goes on with what was before.
 */
int	schedule_table(struct schedule *schedule,
	    const struct schedule_backend *backends, size_t backend_count,
	    const struct schedule_model *models, size_t model_count,
	    int64_t now_ms);

/*
 * A backend of the table has the model, as it says itself: so it is until the
 * table has it too, and for a few seconds at most.  -ENOENT: there is no such
 * backend; -ENOMEM.
 */
int	schedule_admit(struct schedule *schedule, const char *node,
	    const char *backend, const char *model, int64_t now_ms);

/* Kinds of the backends that have it and are in service; where none is, of
   other clusters that are, or else of all that have it; 0: none does. */
unsigned int schedule_kinds(const struct schedule *schedule,
	    const char *model);

/* As schedule_kinds(), but without the backends that are known to hang, unless
   that leaves none. */
unsigned int schedule_usable_kinds(const struct schedule *schedule,
	    const char *model, int64_t now_ms);

/* How many backends of these kinds in this cluster could work at parts of one
   request: they are well, and have the model loaded, or memory for it.
   0 where the name stands for another digest on one of them. */
size_t	schedule_takers(const struct schedule *schedule, const char *model,
	    unsigned int kinds);

/* RUNS, WAITS or REFUSED; who is refused or has ended is out of it. */
enum ticket_state ticket_ask(struct schedule *schedule,
	    struct ticket *ticket, int64_t now_ms);
/* The first byte of what was generated came; not of an answer that comes
   whole, for that tells no time to the first token. */
void	ticket_began(struct schedule *schedule, struct ticket *ticket,
	    int64_t now_ms);
/* Another byte of an answer that had begun came, or could have: now and then
   will do. */
void	ticket_goes_on(struct schedule *schedule, struct ticket *ticket,
	    int64_t now_ms);
/*
 * Its backend is ill, or silent for longer than any prompt explains, and
 * another one may take it: it is to be ended as TICKET_MOVED.
 */
bool	ticket_is_lost(struct schedule *schedule, const struct ticket *ticket,
	    int64_t now_ms);
/* The backend answers nobody, and that has been known for long enough. */
bool	schedule_hangs(struct schedule *schedule, const char *node,
	    const char *backend, int64_t now_ms);
/*
 * Each backend that could answer it hangs, and it has waited for long enough:
 * it is to be ended as TICKET_HUNG, and is refused.  The same holds for a
 * request on a hung model that cannot move, so call ticket_is_lost() first.
 */
bool	ticket_hangs(struct schedule *schedule, const struct ticket *ticket,
	    int64_t now_ms);
/*
 * Copy the server's error for a ticket that was refused as TICKET_FAILING.
 * Returns false if the back-off has ended in the meantime.
 */
bool	schedule_load_error(struct schedule *schedule,
	    const struct ticket *ticket, struct ticket_error *error,
	    int64_t now_ms);
/* Check whether a response that has begun will not continue, because its
   backend or its model there is known to be hung. */
bool	ticket_is_stalled(struct schedule *schedule,
	    const struct ticket *ticket, int64_t now_ms);
/* Return when its backend last sent any client a response byte for its model,
   or 0 if it never has or the ticket is not running. */
int64_t	ticket_progress_ms(const struct ticket *ticket);
/* For so long its model may be loaded yet, where it runs; 0: it is there. */
int64_t	ticket_load_ms(const struct ticket *ticket);
/*
 * Its first byte takes longer than that of 19 in 20: another backend may be
 * asked as well (Dean and Barroso, The Tail at Scale, 2013).  True: second
 * RUNS there, a ticket of its own; whichever is first goes on, and the other
 * one ends as TICKET_LEFT.  Only for short prompts, while less than 60 % of
 * all slots are taken, for one request in fifty, and paid for as a retry.
 */
bool	ticket_hedge(struct schedule *schedule, const struct ticket *first,
	    struct ticket *second, int64_t now_ms);
/*
 * It is over with this backend, after so many tokens.  again: nothing has
 * reached the caller yet, or it resumes, so another backend may be tried;
 * then as ticket_ask().  Else ENDED.  Fine in every state.
 */
enum ticket_state ticket_end(struct schedule *schedule,
	    struct ticket *ticket, enum ticket_outcome outcome, bool again,
	    unsigned int tokens, int64_t now_ms);
/*
 * One that waited and does not any more: it RUNS or is REFUSED.  To be
 * called until it returns NULL, after ticket_end(), schedule_table() and at
 * schedule_wake_ms(), which is INT64_MAX where nothing is due.
 */
struct ticket *schedule_next(struct schedule *schedule, int64_t now_ms);
/* Tells all that wait how many go before them. */
void	schedule_rank(struct schedule *schedule);
int64_t	schedule_wake_ms(const struct schedule *schedule);

/* What another cluster has of this router, and had; false: it is not known. */
struct schedule_abroad {
	unsigned int	in_flight;
	uint64_t	requests, failures;
};
bool	schedule_abroad(const struct schedule *schedule, const char *node,
	    const char *name, struct schedule_abroad *abroad);

/* What became of a model on a backend of this node: table route. */
struct schedule_route {
	char		model[SCHEDULE_MODEL_BYTES];
	char		node[SCHEDULE_NAME_BYTES];
	char		backend[SCHEDULE_NAME_BYTES];
	int		breaker;	/* DROVER_BREAKER_* */
	bool		ejected;
	bool		abandoned;	/* ejected because clients gave up */
	bool		silent, ill;	/* others are preferred */
	bool		hung;
	bool		abroad;
	int64_t		since_ms;
	char		message[96];
	char		error[160];	/* "" unless every request fails */
	unsigned int	limit, in_flight;
	unsigned int	former;		/* those of the routers before */
	uint64_t	requests, failures, tokens;
	double		ttft_p50, ttft_p90, tpot_p50, tpot_p90;	/* ms, NaN */
	double		prompt_speed;	/* tokens a second, NaN */
	int64_t		progress_ms;	/* of the last response byte; 0 */
	int64_t		nonsense_ms;	/* several got some; 0: sense.h */
};

/* What became of the requests for a model, if any came within the last hour:
   table queue. */
struct schedule_queue {
	char		model[SCHEDULE_MODEL_BYTES];
	unsigned int	waiting, in_flight;
	int64_t		longest_ms;
	uint64_t	requests, refused, failures, retries, tokens;
	double		wait_p90;	/* ms, NaN */
};

/* How long it took, since the schedule was made: table latency. */
struct schedule_latency {
	char		model[SCHEDULE_MODEL_BYTES];
	char		backend[SCHEDULE_NAME_BYTES];	/* "": of the queue */
	const char	*measure;	/* ttft, tpot or wait */
	struct histogram histogram;	/* .all 0: nothing was measured */
};

/* From index on: false when there is none; the next call changes them. */
bool	schedule_route(const struct schedule *schedule, size_t index,
	    struct schedule_route *route, int64_t now_ms);
/*
 * What it is shown for, where not all of them fit; false: there
 * is no such route.
 */
enum schedule_standing {
	SCHEDULE_TROUBLED,	/* less goes there than could, or nothing */
	SCHEDULE_BUSY,		/* a drain waits for its end */
	SCHEDULE_USED,
	SCHEDULE_UNUSED,	/* since the schedule was made */
	SCHEDULE_STANDINGS
};
bool	schedule_route_standing(const struct schedule *schedule, size_t index,
	    enum schedule_standing *standing, int64_t now_ms);
bool	schedule_queue(const struct schedule *schedule, size_t index,
	    struct schedule_queue *queue, int64_t now_ms);
bool	schedule_latency(const struct schedule *schedule, size_t index,
	    struct schedule_latency *latency);

#endif
