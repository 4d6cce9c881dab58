/*
 * The scheduler decides which backend serves a request, and when.
 *
 *	ticket_ask() ──► RUNS ── ticket_began() ──► ticket_end() ──► ENDED
 *	      │            ▲                              │
 *	      ├──► WAITS ──┘ (schedule_next)              └──► RUNS or WAITS:
 *	      └──► REFUSED ◄─┘                                another backend
 *
 * A ticket that is refused or has ended can go on with ticket_await().
 *
 * The scheduler does no I/O, reads no clock, and derives random numbers from a
 * seed.  Times are in milliseconds on one monotonic clock.  A time earlier
 * than that of the previous call is clamped to it.  The caller must serialize
 * all calls with a lock.  They are short, except for schedule_table() and the
 * functions that read statistics.
 *
 * Its parts are independent and tested separately.  balance.h chooses among
 * backends.  slots.h finds how many requests a server runs at once.  limit.h
 * replaces it if there is a target for the time to first token (TTFT) or the
 * time per output token (TPOT).  queue.h holds waiting requests.  avoid.h
 * diverts requests from failing routes.  retry.h limits the load that retries
 * cause, and replay.c the number of servers that one request can bring down.
 * drover-scheduling(7) and drover-failover(7) list the parameters.
 */
#ifndef DROVER_SCHEDULE_SCHEDULE_H
#define DROVER_SCHEDULE_SCHEDULE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <drover/enums.h>

#include "replica/capability.h"
#include "replica/model_name.h"
#include "schedule/evidence.h"
#include "schedule/histogram.h"
#include "schedule/limit.h"
#include "schedule/order.h"
#include "schedule/prompt_marks.h"
#include "schedule/table.h"

#define SCHEDULE_MODEL_BYTES	MODEL_ID_BYTES
#define SCHEDULE_WHY_BYTES	128
#define SCHEDULE_ERROR_BYTES	256

/* As queue_ms, this lets requests wait for as long as their queue advances. */
#define SCHEDULE_PATIENT	INT64_MAX
/*
 * If queue_ms is SCHEDULE_PATIENT, this is the queue time of a model with a
 * latency target, and the time after which a queue that stands still is given
 * up.
 */
#define SCHEDULE_QUEUE_MS	30000
/* Maximum length of a model's queue if its requests have no queue time. */
#define SCHEDULE_WAITING_MAX	16384

enum schedule_class {		/* matches DROVER_REQUEST_CLASS_* */
	SCHEDULE_BATCH,
	SCHEDULE_NORMAL,
	SCHEDULE_URGENT,
	SCHEDULE_CLASSES
};

enum schedule_policy {		/* matches CONFIG_BALANCE_* */
	SCHEDULE_AUTO,
	SCHEDULE_ROUND_ROBIN,
	SCHEDULE_WEIGHTED,
	SCHEDULE_LEAST_LOADED,
	SCHEDULE_TWO_CHOICES,
	SCHEDULE_LATENCY
};

/* Balancing rule for a set of models; see routes in drover.conf(5). */
struct schedule_rule {
	/* Model name pattern, which may contain "*". */
	char			model[SCHEDULE_MODEL_BYTES];
	enum schedule_policy	policy;
	bool			zone;		/* prefer the router's zone */
	/* Targets, or 0.  The TTFT excludes prompt processing. */
	int64_t			ttft_ms;
	int64_t			tpot_ms;
	uint32_t		active_tokens;	/* 0 if unlimited */
};

struct schedule_options {
	const struct schedule_rule	*rules;	/* the first match applies */
	size_t				 rule_count;
	const char			*node;	/* this router's node */
	const char			*zone;	/* this router's zone, or "" */
	/* Maximum time in the queue, or SCHEDULE_PATIENT. */
	int64_t				 queue_ms;
	/* A queue is given up if its backends send nothing for this long. */
	int64_t				 silence_ms;
	/* Additional time in the queue while a backend wakes. */
	int64_t				 wake_ms;
	/* Maximum wait in ticket_await(), or 0 to disable it. */
	int64_t				 outage_ms;
	/* See circuit_breaker in drover.conf(5). */
	unsigned int			 breaker_failures; /* 0 to disable */
	int64_t				 breaker_reset_ms;
	unsigned int			 breaker_trials;
	bool				 hedges; /* enable ticket_hedge() */
	/* Do not retry a request that a backend has failed. */
	bool				 once;
};

/* What a request requires of a replica; see replica.c. */
struct replica_needs {
	/*
	 * Inferred needs, which are relaxed if no available replica meets them.
	 */
	unsigned int	capabilities;	/* mask of enum model_capability */
	uint32_t	context;	/* tokens */
	/* Needs confirmed by a server's rejection; never relaxed. */
	unsigned int	proven_capabilities;
	uint32_t	proven_context;
	/* The replica that produces the other parts of the response. */
	struct replica_identity like;
	/* Without "like", require the weights of the name's embeddings. */
	bool		embeds;
	/* Require a replica on another node, whose identity must be known. */
	bool		substitute;
	bool		ollama_api;	/* the request uses Ollama's API */
	bool		sets_context;	/* the request sets the context size */
	bool		verified;	/* require a confirmed context size */
	uint16_t	gpu_layers;	/* see struct evidence */
};

/* The effect of a request on the time for which Ollama keeps its model. */
enum keep_alive {
	KEEP_ALIVE_UNSET,
	KEEP_ALIVE_UNLOADS,	/* the time is zero */
	KEEP_ALIVE_RENEWS
};

/* What a request asks of the runner of an Ollama; see eviction.h. */
struct ticket_runner {
	enum keep_alive	keep_alive;
	uint32_t	context;	/* tokens, or 0 for the default */
	uint16_t	gpu_layers;	/* see struct evidence */
	bool		may_be_raised;	/* to the loaded context size */
};

enum ticket_state {
	TICKET_NEW,
	TICKET_RUNS,		/* see the node and backend fields */
	TICKET_WAITS,
	TICKET_REFUSED,		/* see the refusal and why fields */
	TICKET_ENDED
};

enum ticket_refusal {
	TICKET_NO_MODEL,	/* no backend has the model */
	/* The model's backends are out of service. */
	TICKET_NO_BACKEND,
	/* The model cannot be loaded; see schedule_load_error(). */
	TICKET_FAILING,
	TICKET_FULL,		/* the queue is full */
	TICKET_OVERLOAD,	/* see queue_shed() */
	TICKET_LATE		/* timed out in the queue */
};

/* The outcome of one attempt on a backend. */
enum ticket_outcome {
	TICKET_DONE,
	TICKET_NEUTRAL,		/* invalid request (4xx) */
	TICKET_ERROR,		/* error response; see blame.h */
	TICKET_UNABLE,		/* unsupported request (501) */
	TICKET_LEFT,		/* the client disconnected */
	TICKET_BUSY,		/* 429, or 503 from another router */
	TICKET_UNREACHED,	/* cannot connect */
	TICKET_MOVED,		/* see TICKET_MOVE */
	TICKET_HUNG,		/* see TICKET_REFUSE */
	TICKET_FAILED,		/* invalid, truncated or no response */
	TICKET_CROWDED,		/* a shared context ran out; see pool.h */
	TICKET_SKIPPED		/* the router cannot use this backend for it */
};

/* What to do with a running request; see ticket_check(). */
enum ticket_action {
	TICKET_KEEP,
	/*
	 * End it with TICKET_MOVED.  Its backend is unhealthy or has been
	 * silent for longer than any prompt could take, and there is another.
	 */
	TICKET_MOVE,
	/*
	 * End it with TICKET_HUNG.  It has waited long enough, and all backends
	 * that could serve it are hung, or its own is and it cannot move.
	 */
	TICKET_REFUSE,
	/* Its response cannot continue, as the backend or the model is hung. */
	TICKET_INTERRUPT
};

/* Why a backend rejected a request without doing any work. */
enum ticket_declined {
	TICKET_DECLINED_NONE,
	TICKET_DECLINED_QUOTA,
	TICKET_DECLINED_CONTEXT,
	TICKET_DECLINED_CAPABILITY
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
	const char *name;	/* of the known error; static, or NULL */
	bool	is_crash;	/* the model's process has died */
};

/* What a request may occupy of a shared context; see pool.h. */
struct ticket_size {
	/*
	 * The prompt's tokens with a common tokenizer, and its bytes, which are
	 * 0 if the request needs no context.
	 */
	uint32_t	estimate, bytes;
	uint32_t	limit;		/* tokens per result, or 0 */
	uint32_t	results;	/* 0 if the request was not measured */
};

/* Set by the caller before ticket_end().  Use 0 for unknown values. */
struct ticket_report {
	uint64_t		 shape;		/* see blame.h */
	/* The backend's error; only needs to be valid during ticket_end(). */
	const struct ticket_error *error;
	enum ticket_declined	 declined;
	/* The tokens or the capability that the request turned out to need. */
	uint32_t		 demanded;
	unsigned int		 limited;	/* number of 429 responses */
	/* The prompt's tokens and their rate, as reported by the backend. */
	uint32_t		 prompt_counted, prompt_cached;
	float			 prompt_speed;
	float			 generation_ms;	/* also from the backend */
	uint32_t		 repeated_tokens; /* see sense.h */
	uint32_t		 stream_events;	/* so far */
	/* The first output has no token; see ticket_first_token(). */
	bool			 awaits_token;
	/* The client has slowed the response down. */
	bool			 client_paused;
	/* The request does not specify a context size. */
	bool			 default_context;
	/* Another backend can continue the response. */
	bool			 resumes;
	/* With TICKET_FAILED, the backend has hung rather than crashed. */
	bool			 has_stalled;
	/* With TICKET_SKIPPED, the table has an outdated digest. */
	bool			 has_other_weights;
};

/*
 * The crashes and hangs that a request may have caused; see replay.c.  They
 * belong to the request, so ticket_ask() does not reset them.
 */
struct ticket_failures {
	uint64_t		 crashed_on, hung_on;	/* backend IDs, or 0 */
	int64_t			 output_ms;	/* hung_on's last output */
	unsigned int		 count;
	bool			 was_alone;	/* the only suspect */
	/* A server failed during an attempt, whatever the cause. */
	bool			 has_met_failure;
};

/* The scheduler's decision, which the caller may read. */
struct ticket_result {
	enum ticket_refusal	 refusal;
	char			 node[SCHEDULE_NAME_BYTES];
	char			 backend[SCHEDULE_NAME_BYTES];
	bool			 is_local;	/* the backend is local */
	/* The prompt may not fit: load the model and retry with TICKET_LEFT. */
	bool			 load_only;
	bool			 needs_models_max; /* query the server */
	bool			 is_too_small;	/* for the prompt */
	char			 why[SCHEDULE_WHY_BYTES];
	enum drover_request_outcome outcome;	/* what "why" describes */
	/* The backend's own name for the model. */
	char			 id[MODEL_ID_BYTES];
	char			 excluded[71];	/* see request.def */
	bool			 cloud;		/* see struct schedule_model */
	/* What the server must confirm of its identity, or 0. */
	uint32_t		 digest, instance;
	bool			 is_contested;	/* a change would matter */
	unsigned int		 attempts;
	/* Number of times that the response was resumed. */
	unsigned int		 resumed;
	int64_t			 waited_ms;	/* total time in the queue */
	/* The part of waited_ms that was spent in an outage. */
	int64_t			 outage_ms;
	/* Context size of the loaded model, or 0. */
	unsigned int		 loaded_context;
	unsigned int		 plain_context;	/* default context size, or 0 */
	bool			 is_off_gpu;	/* see struct schedule_model */
	/*
	 * For a refused request, how long the client should wait before
	 * retrying.
	 */
	int64_t			 retry_after_ms;
	/* Requests that the replica already had when it got this one. */
	unsigned int		 concurrent_requests;
	float			 repeated;	/* see struct delay_facts */
	bool			 moved;
	/* Queue position at the last schedule_rank(), or -1. */
	int64_t			 ahead;
};

/* A request's place in the queue. */
struct ticket_wait {
	struct order_node	 by_arrival, by_turn, by_caller, by_due;
	uint64_t		 turn;		/* see struct turns */
	int64_t			 queued_ms;
	/* When the request times out, or INT64_MAX. */
	int64_t			 expires_ms;
	/* When it should have started; no later than expires_ms. */
	int64_t			 due_ms;
	/* When it first declined a slot to wait for its prompt cache, or 0. */
	int64_t			 held_ms;
	/* See programs.h.  "programs" is NULL unless the request is queued. */
	struct programs		*programs;
	struct order_node	 by_size;
	uint64_t		 program;	/* hash of its User-Agent */
	uint32_t		 size;		/* in prompt tokens */
	bool			 passes_program, passes_larger;
	uint32_t		 scanned;	/* see struct queue */
	/* The request waits although some replica may be free. */
	bool			 selective;
	bool			 patient;	/* there is no queue time */
};

/* The current attempt on a route. */
struct ticket_attempt {
	int64_t			 dispatched_ms, began_ms, token_ms;
	double			 share_ms;	/* of the route, at dispatch */
	struct limit_mark	 mark;
	/* Prompt tokens pending on the route, including this request's. */
	uint64_t		 owed_tokens;
	/* Tokens sent to the route since the chat's previous turn, or 0. */
	uint64_t		 distance;
	/* It waits for a slot until route_replay.finished has this value. */
	uint64_t		 runs_at;
	uint32_t		 hit_tokens;	/* predicted to be cached */
	uint32_t		 reserved;	/* tokens; see pool.h */
	/* The value of silence.begun when the request was sent. */
	uint32_t		 started;
	bool			 began;		/* output has arrived */
	bool			 trial;		/* see breaker_admit() */
	bool			 cold;		/* the model was not loaded */
	bool			 overlaps;	/* sent behind other prompts */
	/* The request may be waiting behind one of unknown duration. */
	bool			 behind;
	bool			 is_late;	/* sent during a hang */
	bool			 is_replay;	/* sent as a suspect */
};

/* The attempts that have failed. */
struct ticket_retry {
	uint64_t		 tried[4];	/* IDs of their backends */
	unsigned int		 tries;
	/* The attempts that ended as TICKET_CROWDED, and their output. */
	uint32_t		 exhaustions, generated;
	uint64_t		 refused_by;	/* backend that sent an error */
	/* The request has had the one retry that a failure allows. */
	bool			 used;
	/* The next retry is not charged to the retry budget. */
	bool			 is_free;
};

/* The wait for a backend to come back; see outage.c. */
struct ticket_outage {
	int64_t			 until_ms;	/* 0 before ticket_await() */
	int64_t			 paused_ms;	/* no attempt before this */
	int64_t			 held_ms;	/* start of the wait, or 0 */
	int64_t			 returned_ms;	/* end of the last wait, or 0 */
	/* The last backend, and when the table should show its failure. */
	uint64_t		 failed_on;
	int64_t			 noticed_ms;
	bool			 is_enabled;	/* see outage_ms */
	/* How the attempt there ended. */
	bool			 is_unreached, is_broken;
	/* The retry last waited for another model, and not for the backend. */
	bool			 has_yielded;
	bool			 is_renewed;
	/* The model's counters get these if ticket_await() does not follow. */
	bool			 is_refused, has_failed;
};

/* Where the prompt is probably cached; see affinity.c. */
struct ticket_cache {
	uint64_t		 affinity_backend; /* its ID, or 0 */
	uint32_t		 tokens;	/* cached on that backend */
	uint32_t		 seen_marks;	/* that some route has seen */
	bool			 by_prefix;	/* found without a known chat */
};

struct ticket {
	/*
	 * The caller sets these fields before ticket_ask().  They must remain
	 * valid until the ticket ends.
	 */
	const char		*model;		/* as named in the request */
	const char		*pin_node; /* required node, or NULL for any */
	/* Required backend, or NULL for any. */
	const char		*pin_backend;
	/* Kinds of backends that can serve the request. */
	unsigned int		 kinds;
	struct replica_needs	 needs;
	bool			 local_only;	/* must stay in this cluster */
	bool			 spreads;	/* part of a split request */
	bool			 has_fallback;	/* its alias has more models */
	/*
	 * Another router has chosen the backend.  deadline_ms then limits only
	 * the wait for a slot, and not that for a compute-bound server.
	 */
	bool			 forwarded;
	/* It has neither a deadline nor a queue time at that router. */
	bool			 sender_is_patient;
	uint32_t		 age_ms;	/* waited in that router */
	uint32_t		 cached_tokens;	/* as that router predicts */
	enum schedule_class	 class;
	uint64_t		 affinity;	/* prompt prefix hash, or 0 */
	const struct prompt_marks *marks;	/* or NULL */
	/* Hash that is the same for all turns of a chat, or 0. */
	uint64_t		 chat;
	bool			 continues_chat; /* not the first turn */
	uint32_t		 replies;	/* earlier turns of the chat */
	uint32_t		 shared_tokens;	/* system prompt and tools */
	uint32_t		 prompt_tokens;	/* estimated */
	struct ticket_size	 size;		/* optional */
	bool			 non_streaming;
	/* The client asked for a stream, even if non_streaming is set. */
	bool			 streams;
	int64_t			 deadline_ms;	/* INT64_MAX to use queue_ms */
	void			*context;
	uint64_t		 caller;	/* identifies the client */
	/*
	 * Return the client's User-Agent.  This is called only while requests
	 * wait, and only from ticket_ask() and ticket_end().  If it is NULL,
	 * the caller's programs do not take turns.
	 */
	const char		*(*get_user_agent)(const struct ticket *);
	uint64_t		 load_key;	/* hash of the load options */
	struct ticket_runner	 runner;
	/* The client is repeating a request that has just failed. */
	bool			 is_client_retry;
	struct ticket_failures	 failures;

	struct ticket_report	 report;
	enum ticket_state	 state;
	struct ticket_result	 result;

	/* Private to the scheduler. */
	void			*route; /* the route, while the request runs */
	int64_t			 requested_ms;
	/* Predicted prompt time; while queued, on the best route. */
	int64_t			 prompt_ms;
	struct ticket_wait	 wait;
	struct ticket_attempt	 attempt;
	struct ticket_retry	 retry;
	struct ticket_outage	 outage;
	struct ticket_cache	 cache;
};

struct schedule;

/* Create a scheduler with any random seed.  Returns 0 or -ENOMEM. */
int	schedule_make(struct schedule **schedule,
	    const struct schedule_options *options, uint64_t seed);
/* Free a scheduler.  All its tickets must have ended. */
void	schedule_free(struct schedule *schedule);
/* Replace the options, keeping current requests.  Returns 0 or -ENOMEM. */
int	schedule_change(struct schedule *schedule,
	    const struct schedule_options *options);
/*
 * Replace the table of backends and models.  Statistics are kept for backends
 * that remain listed.  The arrays are not retained.  Returns 0, or -ENOMEM, in
 * which case the previous table stays in effect.
 */
int	schedule_table(struct schedule *schedule,
	    const struct schedule_backend *backends, size_t backend_count,
	    const struct schedule_model *models, size_t model_count,
	    int64_t now_ms);

/*
 * Add a model that a listed backend has reported directly.  The route is kept
 * for a few seconds, or until the table includes it.  Returns 0, -ENOENT if
 * the backend is unknown, or -ENOMEM, also if too many are pending.
 */
int	schedule_admit(struct schedule *schedule, const char *node,
	    const char *backend, const char *model, int64_t now_ms);

/*
 * Check whether the backend has the model, and no replica of that model is both
 * in service and healthy.
 */
bool	schedule_is_needed(const struct schedule *schedule, const char *node,
	    const char *backend, const char *model, int64_t now_ms);
/*
 * Use a replica until the next table, because its server accepts connections
 * again.
 */
void	schedule_revive(struct schedule *schedule, const char *node,
	    const char *backend, const char *model, int64_t now_ms);

/* Set the number of models at which a server stops even a busy one, or 0. */
void	schedule_set_models_max(struct schedule *schedule, const char *node,
	    const char *backend, const char *model, uint16_t max);
/* Report that a load for a ticket with load_only continues, or has ended. */
void	schedule_load_continues(struct schedule *schedule, const char *node,
	    const char *backend, const char *model, int64_t now_ms);
void	schedule_load_ended(struct schedule *schedule, const char *node,
	    const char *backend, const char *model, bool loaded,
	    int64_t now_ms);

/*
 * Return the kinds of the in-service backends that have the model.  If there
 * are none, use those of other clusters, and then all backends that have it.
 * Returns 0 if no backend has the model.
 */
unsigned int schedule_kinds(const struct schedule *schedule, const char *model);

/*
 * Like schedule_kinds(), but without the backends that are known to hang or
 * that do not meet the needs, unless that leaves none.
 */
unsigned int schedule_usable_kinds(const struct schedule *schedule,
	    const char *model, const struct replica_needs *needs,
	    int64_t now_ms);

/*
 * Count the healthy backends of the given kinds in this cluster that can serve
 * parts of a split request. Each must satisfy "needs", and have the model
 * loaded or enough memory to load it. For embeddings, only equivalent replicas
 * are counted; their identity is stored in needs->like.
 */
size_t	schedule_takers(const struct schedule *schedule, const char *model,
	    unsigned int kinds, struct replica_needs *needs, int64_t now_ms);

/* Describe the embeddings of a name.  Returns false if no backend has it. */
struct schedule_embedding {
	struct replica_identity	weights;
	bool			is_unknown;	/* see SCHEDULE_UNREAD */
	/* If only other weights are in service, "NODE/BACKEND" of those. */
	char			rival[2 * SCHEDULE_NAME_BYTES];
};
bool	schedule_embedding(const struct schedule *schedule, const char *model,
	    struct schedule_embedding *embedding);

/*
 * Get a replica's own name for a model and its known capabilities.  Returns
 * false if there is no such replica.
 */
struct schedule_replica {
	char		id[MODEL_ID_BYTES];
	uint64_t	backend;	/* as in struct ticket_failures */
	unsigned int	supports, unsupported;
	float		token_ms;	/* per output token; 0 if unknown */
	uint32_t	context;	/* tokens, or 0 if unknown */
	struct replica_identity identity;
	/* It is in service, and neither draining, restarting nor hung. */
	bool		is_preferred;
	bool		is_hung;	/* the model or its server is hung */
};
bool	schedule_replica(const struct schedule *schedule, const char *node,
	    const char *backend, const char *model,
	    struct schedule_replica *replica);

/*
 * Submit a request.  Returns TICKET_RUNS, TICKET_WAITS or TICKET_REFUSED.  The
 * scheduler keeps no reference to a ticket that is refused or has ended.
 */
enum ticket_state ticket_ask(struct schedule *schedule,
	    struct ticket *ticket, int64_t now_ms);
/*
 * Record the first byte of generated output.  A non-streaming response does
 * not show the time to first token.
 */
void	ticket_began(struct schedule *schedule, struct ticket *ticket,
	    int64_t now_ms);
/*
 * Record the first token of a stream that began with report.awaits_token set.
 * This affects only the latencies that are published for the route.
 */
void	ticket_first_token(struct schedule *schedule, struct ticket *ticket,
	    int64_t now_ms);
/*
 * Record progress of a response that has begun, or that only the client is
 * holding up.  It is enough to call this periodically.
 */
void	ticket_goes_on(struct schedule *schedule, struct ticket *ticket,
	    int64_t now_ms);
/*
 * Check whether a request should keep waiting for its backend.  If "responded"
 * is set, because the client has received part of a response, TICKET_INTERRUPT
 * replaces TICKET_REFUSE, and TICKET_MOVE applies only if it can be resumed.
 */
enum ticket_action ticket_check(struct schedule *schedule,
	    const struct ticket *ticket, bool responded, int64_t now_ms);
/*
 * Return how long the request's backend has sent no output, if it is hung or
 * ignores polls, and otherwise 0.  Without a backend, that must be true of all
 * the model's replicas.  The ticket may be in any state.
 */
int64_t	ticket_stall_ms(const struct schedule *schedule,
	    const struct ticket *ticket, const char *model, int64_t now_ms);
/* Return what a queued request is waiting for, as a text of holds.def. */
const char *ticket_hold_text(const struct schedule *schedule,
	    const struct ticket *ticket);
/* Return whether the whole backend has been hung for the grace period. */
bool	schedule_hangs(struct schedule *schedule, const char *node,
	    const char *backend, int64_t now_ms);
/*
 * Copy the server's error for a ticket that was refused as TICKET_FAILING.
 * Returns false if the back-off has ended in the meantime.
 */
bool	schedule_load_error(struct schedule *schedule,
	    const struct ticket *ticket, struct ticket_error *error,
	    int64_t now_ms);
/*
 * Return when the ticket's backend last sent a response byte for this model to
 * any client.  Returns 0 if it never has, or if the ticket is not running.
 */
int64_t	ticket_progress_ms(const struct ticket *ticket);
/* Return the time to allow for loading the model, or 0 if it is loaded. */
int64_t	ticket_load_ms(const struct ticket *ticket);
/*
 * Return how long a request should stay open for its load after the client has
 * left, or 0.  Otherwise it counts as running until schedule_release_load().
 */
int64_t	ticket_keep_load(const struct ticket *ticket);
void	schedule_release_load(struct schedule *schedule, const char *node,
	    const char *backend, const char *model);
/*
 * Check that the backend of a running request serves no other model, and has
 * not gone on serving others, which could have delayed the load or have
 * followed it.
 */
bool	ticket_awaits_only_load(const struct ticket *ticket);
/*
 * Hedge a request whose first byte is later than the 95th percentile (Dean and
 * Barroso, "The Tail at Scale", 2013).  Returns true if second has been
 * started on another backend.  Keep whichever ticket responds first, and end
 * the other with TICKET_LEFT.  Hedging is limited to short prompts, to 2% of
 * requests and to times when under 60% of the slots are in use.  It is charged
 * to the retry budget.
 */
bool	ticket_hedge(struct schedule *schedule, const struct ticket *first,
	    struct ticket *second, int64_t now_ms);
/*
 * End the current attempt, which produced the given number of tokens.  Set
 * again if another backend may be tried, because the client has received
 * nothing or the response can be resumed.  The result is then as for
 * ticket_ask(), or TICKET_ENDED if there is no retry.  This may be called in
 * any state.
 */
enum ticket_state ticket_end(struct schedule *schedule,
	    struct ticket *ticket, enum ticket_outcome outcome, bool again,
	    unsigned int tokens, int64_t now_ms);
/*
 * Let a ticket that has just been refused, or has ended without a retry, wait
 * for a backend that is coming back, but not beyond limit_ms.  That includes a
 * backend that has crashed during this request.  Call this when no fallback is
 * left.  The result is as for ticket_ask(), or TICKET_ENDED if the earlier one
 * stands.  ticket_end() must follow even after a refusal.
 */
enum ticket_state ticket_await(struct schedule *schedule,
	    struct ticket *ticket, int64_t limit_ms, int64_t now_ms);
/*
 * Return whether the request has used up its replay.  It must then go to no
 * further server except a hosted API, not even for another model.
 */
bool	ticket_is_spent(const struct ticket *ticket);
/* Return what the ticket's failures would be after TICKET_MOVED. */
struct ticket_failures ticket_predict_move(const struct ticket *ticket,
	    int64_t now_ms);
/* Return whether a client that repeated the request could do further harm. */
bool	ticket_is_harmful(const struct ticket *ticket);
/*
 * Return a queued ticket that has now been started or refused, or NULL.  Call
 * this until it returns NULL after ticket_end(), after schedule_table(), and
 * at schedule_wake_ms(), which is INT64_MAX if nothing is due.
 */
struct ticket *schedule_next(struct schedule *schedule, int64_t now_ms);
/* Store each queued ticket's position in its ahead field. */
void	schedule_rank(struct schedule *schedule);
int64_t	schedule_wake_ms(const struct schedule *schedule);

/*
 * Counts of the requests sent to another cluster.  schedule_abroad() returns
 * false if that cluster is unknown.
 */
struct schedule_abroad {
	unsigned int	in_flight;
	uint64_t	requests, failures;
};
bool	schedule_abroad(const struct schedule *schedule, const char *node,
	    const char *name, struct schedule_abroad *remote);

/* Statistics of a model on a local backend, for the route table. */
struct schedule_route {
	char		model[MODEL_NAME_BYTES];
	char		node[SCHEDULE_NAME_BYTES];
	char		backend[SCHEDULE_NAME_BYTES];
	int		breaker;	/* DROVER_BREAKER_* */
	bool		ejected;
	bool		abandoned;	/* ejected because clients gave up */
	unsigned int	avoided;	/* mask of the reasons in avoid.def */
	bool		in_remote_cluster;
	int64_t		since_ms;
	char		message[96];
	/* The error text if every request fails, otherwise "". */
	char		error[160];
	const char	*error_name;	/* see struct ticket_error */
	unsigned int	limit, in_flight;
	enum drover_limit limited_by;
	double		cache_tokens;	/* see route.def; or NaN */
	/* Requests still running in previous router processes. */
	unsigned int	previous;
	uint64_t	requests, failures, tokens;
	double		ttft_p50, ttft_p90, tpot_p50, tpot_p90;	/* ms, or NaN */
	double		prompt_speed;	/* tokens per second, or NaN */
	int64_t		progress_ms;	/* last response byte, or 0 */
	/* Time of the last garbage output, or 0; see sense.h. */
	int64_t		nonsense_ms;
	struct evidence	evidence;
};

/*
 * Statistics of a model that was requested within the last hour, for the queue
 * table.
 */
struct schedule_queue {
	char		model[MODEL_NAME_BYTES];
	unsigned int	waiting, in_flight;
	int64_t		longest_ms;
	uint64_t	requests, refused, failures, retries, tokens;
	double		wait_p90;	/* ms, or NaN */
	/* The sleeping backend that the requests wait for, or "". */
	char		wake_node[SCHEDULE_NAME_BYTES];
	char		wake_backend[SCHEDULE_NAME_BYTES];
};

/* Latencies since the scheduler was created, for the latency table. */
struct schedule_latency {
	char		model[MODEL_NAME_BYTES];
	char		backend[SCHEDULE_NAME_BYTES];	/* "" for the queue */
	const char	*measure;	/* ttft, tpot or wait */
	struct histogram histogram;	/* .all is 0 without samples */
};

/*
 * Get the row with the given index.  Returns false past the end.  Other calls
 * may reorder the rows.
 */
bool	schedule_route(const struct schedule *schedule, size_t index,
	    struct schedule_route *route, int64_t now_ms);
/*
 * A route's priority for display, used if not all routes fit in the table.
 * schedule_route_standing() returns false if there is no such route.
 */
enum schedule_standing {
	SCHEDULE_TROUBLED,	/* its traffic is reduced or stopped */
	SCHEDULE_BUSY,		/* has requests that a drain waits for */
	SCHEDULE_USED,
	SCHEDULE_UNUSED,	/* not used since the scheduler was created */
	SCHEDULE_STANDINGS
};
bool	schedule_route_standing(const struct schedule *schedule, size_t index,
	    enum schedule_standing *standing, int64_t now_ms);
bool	schedule_queue(const struct schedule *schedule, size_t index,
	    struct schedule_queue *queue, int64_t now_ms);
bool	schedule_latency(const struct schedule *schedule, size_t index,
	    struct schedule_latency *latency);

/* Predicts what would happen to a request, to choose among several models. */
struct prospect {
	bool		known;		/* a backend has the model */
	bool		available;	/* the request would not be refused */
	bool		may_return;	/* if not, see ticket_await() */
	bool		healthy;	/* a healthy backend could serve it */
	bool		suits;		/* see replica_any_suits() */
	bool		free;		/* it would start without waiting */
	unsigned int	waiting;	/* queued requests */
	unsigned int	slots;		/* at least 1 */
};

/* Evaluate a ticket that has not been submitted.  No statistics change. */
struct prospect prospect_of(struct schedule *schedule,
	    const struct ticket *ticket, int64_t now_ms);

#endif
