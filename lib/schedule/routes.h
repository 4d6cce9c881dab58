/*
 * The scheduler's backends, models and routes.  A route is a model on a
 * backend.  An object keeps its address as long as it is in the cluster table,
 * or has running or queued requests.
 */
#ifndef DROVER_SCHEDULE_PLACES_H
#define DROVER_SCHEDULE_PLACES_H

#include "lib/map.h"
#include "lib/util.h"
#include "replica/blame.h"
#include "schedule/breaker.h"
#include "schedule/eviction.h"
#include "schedule/evidence.h"
#include "schedule/excuse.h"
#include "schedule/failure.h"
#include "schedule/histogram.h"
#include "schedule/limit.h"
#include "schedule/outlier.h"
#include "schedule/pool.h"
#include "schedule/queue.h"
#include "schedule/retry.h"
#include "schedule/sense.h"
#include "schedule/silence.h"
#include "schedule/slots.h"
#include "schedule/speed.h"

/* How a server loads its models, as copied from struct schedule_backend. */
struct backend_loader {
	bool	in_order;
	bool	evicts_busy;
	/* These are not copied; see schedule_set_models_max(). */
	bool	is_queried, has_max;
	uint16_t models_max;
};

/* See replay.c. */
struct backend_replay {
	/* When the table began to show a suspended process, or 0. */
	int64_t		suspended_ms;
	uint16_t	running;	/* the suspects among its requests */
	bool		is_hosted, is_repairing, is_repairable;
};

struct backend {
	char		node[SCHEDULE_NAME_BYTES];
	char		name[SCHEDULE_NAME_BYTES];
	uint64_t	id;		/* hash of node and name */
	double		memory_free;	/* bytes, or NaN */
	/* Time of the last successful canary, or INT64_MIN. */
	int64_t		canary_ms;
	struct limit_server server;
	/* Requests still running in previous router processes. */
	uint16_t	previous;
	uint16_t	max; /* highest server_limit of its active models */
	/* When schedule_table() last found one of its models overloaded. */
	int64_t		overload_ms;
	unsigned int	kind, slots;
	unsigned int	running, waiting; /* copied from the cluster table */
	uint32_t	used;		/* number of routes */
	/* The loaded models, and their total size. */
	struct sched_route *first_loaded;
	/* The models that have had requests while they were not loaded. */
	struct sched_route *first_cold;
	struct backend_loader loader;
	int64_t		released_ms;	/* see backlog_defers_load() */
	/* Until this time, the table may not show the latest swap. */
	int64_t		swaps_ms;
	double		loaded_bytes;
	double		listed_bytes;	/* the total according to the table */
	/*
	 * memory_free does not show the limits of a GPU or of the server's
	 * settings.  Once a load has evicted a model, the highest total so far
	 * is taken as the limit.
	 */
	double		most_bytes;
	bool		evicts;
	/* Its latest load exceeds most_bytes, and other backends evict. */
	bool		load_is_risky;
	uint16_t	loading;	/* routes that are pending */
	int64_t		loaded_ms;	/* when a load last began or ended */
	bool		listed;		/* in the latest table */
	bool		is_local, same_zone, in_service, draining;
	bool		in_remote_cluster;
	/* Totals, kept if the backend is another cluster. */
	uint64_t	requests, failures;
	bool		returns;	/* just returned to service */
	bool		starting;	/* copied from the cluster table */
	/* It has just returned or become ready, so past failures are void. */
	bool		restarted;
	bool		unhealthy;
	bool		doubtful;	/* a canary failed, cause unknown */
	/* When one of its models was last seen hung. */
	int64_t		verdict_ms;
	bool		silent;		/* copied from the cluster table */
	enum schedule_hang hang;	/* copied from the cluster table */
	enum schedule_sleep sleep;	/* copied from the cluster table */
	struct {
		enum schedule_outlook outlook;	/* from the cluster table */
		/* When it last ceased to be present, or 0 if it never was. */
		int64_t	lost_ms;
	}		outage;
	/* When the hang field last changed. */
	int64_t		hangs_ms;
	/* When the hang started, whether partial or complete. */
	int64_t		found_ms;
	int64_t		answered_ms;	/* last response for any model */
	bool		recovers;	/* just became healthy again */
	/* When the backend became unhealthy, or 0. */
	int64_t		ailing_ms;
	struct backend_replay replay;
};

/* Why requests wait in the router; holds.def has the texts. */
enum hold {
#define HOLD(NAME, text)	HOLD_##NAME,
#include "schedule/holds.def"
#undef HOLD
};

/* The weights that compute a model's embeddings; see replica.c. */
struct model_embedding {
	struct replica_identity	weights;
	enum schedule_record	record, given;	/* in effect; in the table */
	bool			has_state;	/* a table has had a record */
	bool			is_used;	/* a request has been sent */
};

struct sched_model {
	/* The name as spelled in the cluster table. */
	char		name[MODEL_NAME_BYTES];
	uint64_t	id;		/* hash of the name */
	const struct schedule_rule *rule;
	struct queue	queue;
	struct retry	retry;
	struct histogram *waits;	/* queue times, or NULL */
	struct model_embedding embedding;
	struct histogram *firsts;	/* times to the first byte, or NULL */
	float		hedges;		/* hedging credit */
	uint32_t	used;		/* number of routes */
	/* The routes in the latest table, with the loaded ones first. */
	struct sched_route	**routes;
	uint32_t	count, loaded;
	/* A route may need a trial request. */
	bool		in_doubt;
	bool		hangs;		/* a route or its backend is hung */
	uint32_t	limit;		/* sum of the route limits */
	/* The sum of the route limits if no other model were running. */
	uint32_t	limit_alone;
	/*
	 * Masks of the kinds of backends that have the model: all of them, and
	 * those in service.
	 */
	uint8_t		kinds, kinds_in_service;
	/* Mask of the kinds of in-service backends in other clusters. */
	uint8_t		kinds_abroad;
	/* Capabilities that any route has or lacks; the smallest context. */
	uint8_t		supports, unsupported;
	uint32_t	context_least;
	uint32_t	in_flight[SCHEDULE_CLASSES];
	/* Next model in the list of models with queued requests. */
	struct sched_model	*next_waiting;
	/* The model is in the list of models with queued requests. */
	bool		is_waiting;
	int64_t		wake_ms;	/* next check of the queue */
	/* When an incomplete scan continues, and when a new one is needed. */
	int64_t		resume_ms, rescan_ms;
	int64_t		swept_ms;	/* last vain search for hung requests */
	/* Chat turns that followed one that this router does not know. */
	struct {
		float		share;	/* of the recent turns */
		/* Their number since a lookup succeeded; see chat_home.h. */
		uint32_t	misses;
	}		roaming;
	/* The sleeping backend that queued requests need, or NULL. */
	const struct backend *sleeper;
	enum hold	hold;		/* why a request last waited */
	/* A request waits for a route's share, which each arrival raises. */
	bool		over_share;
	/* Kinds of backends that have no free slot until wake_ms. */
	unsigned int	full;
	uint64_t	turn;		/* round-robin position */
	uint64_t	caller_turn;	/* last served; see struct turns */
	/* A request shape (see blame.h) that has failed on two backends. */
	uint64_t	faulty;
	size_t		at;		/* index in routes.models */
	int64_t		requested_ms;	/* time of the last request */
	float		mean_ms;	/* mean request duration */
	float		demand;		/* decaying count of requests */
	float		mean_tokens;	/* mean response length */
	float		token_scale;	/* see active.c */
	/* The latest of any route, assumed for routes without their own. */
	float		prompt_token_ms;
	/* Until this time, only streams are sampled, which is more exact. */
	int64_t		streamed_ms;
	/* These omit forwarded requests, which their first router counts. */
	struct {
		uint64_t requests, refused, failures, tokens;
	}		clients;
	uint64_t	retries;
	bool		was_requested;	/* requested_ms is valid */
};

/* The properties that decide which requests a route suits; see replica.c. */
struct route_replica {
	/* The backend's own name for the model, or NULL if it is the same. */
	char		*model_id;
	/* Copied from struct schedule_model. */
	struct replica_identity identity;
	/* Until then, the server is known to have another digest; or 0. */
	int64_t		outdated_ms;
	uint32_t	context, context_limit;
	uint8_t		supports, unsupported;
	bool		cloud, damaged, is_off_gpu;
	/* Capabilities that the server's errors have shown to be missing. */
	uint8_t		rejected;
	/* The value of context_limit when the model was last loaded, or 0. */
	uint32_t	seen_limit;
	/* Until then, long prompts wait for a load to show the context size. */
	int64_t		awaited_ms;
	uint32_t	plain_context;	/* default context size, or 0 */
	/* The last request used the default context size. */
	bool		plain;
};

/* The loading and eviction of a route's model; see swap.c. */
struct route_memory {
	struct sched_route *next_loaded;	/* on the same backend */
	double		bytes;		/* size of the model, or 0 */
	int64_t		used_ms;	/* start of the last request */
	/*
	 * Until this time, the model is assumed to be loading for a client that
	 * has disconnected.
	 */
	int64_t		loads_ms;
	int64_t		assumed_ms;	/* "loaded" overrides the table */
	/* When it last responded, if the table has yet to show it loaded. */
	int64_t		served_ms;
	uint32_t	unloads;	/* times that its cache was lost */
	uint16_t	models_max;	/* see schedule_set_models_max() */
	/* Requests wait for the model to load, and it may evict another. */
	bool		pending, may_evict;
	bool		leaving;	/* see struct schedule_model */
	/* See backlog.c. */
	struct sched_route *next_cold;
	bool		listed_cold;
	/* The last context size, and its changes since the route was idle. */
	uint32_t	context;
	uint8_t		reloads;
	struct eviction	eviction;
};

/* The prompts that a route is processing; see prompt.c. */
struct route_prompts {
	/* A clock that runs at 1/in_flight of real time; its last update. */
	double		share_ms;
	int64_t		share_at_ms;
	/* Predicted time for the prompts whose response has not begun. */
	int64_t		pending_ms;
	/* The same, without those that were added during the silence. */
	int64_t		explained_ms;
	/* When the last prompt was finished, and when all will be. */
	int64_t		finished_ms, end_ms;
	int64_t		freed_ms;	/* when a request last left its slot */
};

/* See pace.c. */
struct route_pace {
	uint16_t	requests_left;	/* until pacing ends */
	/* The server's own timing has started the pacing once. */
	bool		reported;
	/* Its latest timing showed a long and compute-bound prompt. */
	bool		slow_prompts;
};

/* The conversations on a route, in estimated prompt tokens; see active.c. */
struct route_active {
	uint64_t	running, sent;
	float		paused;		/* decaying sum, as of paused_ms */
	/* Share of the turns that missed the cache, and their mean distance. */
	float		missed, distance;
	/* A cache hit has been seen, and the server has reported one. */
	bool		has_hit, reports_hits;
	int64_t		paused_ms, overflow_ms;
};

struct route_stats {
	int64_t		shared_ms;	/* last time with concurrent requests */
	float		mean_ms;	/* mean request duration */
	uint32_t	good, bad;	/* decaying counts for outlier.h */
	uint32_t	refusals;	/* busy responses since any output */
	uint64_t	requests, failures, tokens;
	struct excuse	excuse;		/* the latest series of failures */
	struct histogram *ttft, *tpot;	/* NULL until the first sample */
};

/* The state for finding the suspects of a failure; see replay.c. */
struct route_replay {
	/* Attempts that have ended without a failure of the server. */
	uint64_t	finished;
	int64_t		busy_ms;	/* when the route last became busy */
	/* When a suspect last ended while others were still running. */
	int64_t		shared_ms;
	/* The running attempts that have is_late, or that do not stream. */
	uint16_t	late, non_streaming;
};

struct sched_route {
	/* Fields read by every routing decision, in the first 64 bytes. */
	uint64_t	id;		/* backend ID */
	/* The route accepts no requests until this time. */
	int64_t		busy_ms;
	/* There is no reason to avoid the route until this time. */
	int64_t		healthy_until_ms;
	uint16_t	limit;		/* see route_limit() */
	/*
	 * Limit shared with the server's other models, or UINT16_MAX if none.
	 */
	uint16_t	server_limit;
	/* Requests in flight from this router. */
	uint16_t	in_flight;
	/* Estimated requests in flight from other routers. */
	uint16_t	others;
	uint8_t		kind;
	bool		listed;		/* in the latest table */
	bool		in_service, draining;
	bool		is_local, same_zone, loaded, fits;
	/* The breaker is open in the router on the backend's own node. */
	bool		open;
	/* The breaker and the failure back-off must be checked before use. */
	bool		guarded;
	bool		ejected;		/* ejected as an outlier */
	bool		unhealthy;	/* unhealthy backend or hung model */
	/* The breaker is half-open in the router on the backend's own node. */
	bool		half_open;
	bool		crowded;	/* loading would evict other models */
	bool		in_remote_cluster;
	bool		asleep;
	uint8_t		draws;		/* enum schedule_affinity */
	uint8_t		limited_by;	/* enum drover_limit */
	struct backend	*backend;
	struct sched_model	*model;

	/* The route is kept until this time, even if it is not listed. */
	int64_t		admitted_ms;
	/* The table's count, and when the others field was last updated. */
	struct {
		uint16_t	in_flight;
		int64_t		at_ms;
	}		report;
	struct route_replica replica;
	struct route_memory memory;
	struct route_prompts prompts;
	struct route_pace pace;
	struct route_active active;
	struct token_pool pool;
	struct route_stats stats;
	struct limit	limits;
	struct slots	slots;
	struct route_speed speed;

	/* The state of the failure detectors. */
	struct breaker	breaker;
	int64_t		tried_ms;	/* start of the last trial */
	struct outlier	outlier;
	struct silence	silence;
	int64_t		answered_ms;	/* time of the last response byte */
	/* When the model was judged hung, or 0 if it is not hung. */
	int64_t		hung_ms;
	struct route_replay replay;
	struct sense	sense;
	struct evidence	evidence;
	struct blame	*blame;		/* NULL before the first success */
	/* NULL if there has been no error since the last success. */
	struct failure	*failure;
};

struct sched_list {
	void		**at;
	size_t		  count, capacity;
};

struct routes {
	struct sched_list	backends, models, routes;
	struct map	by_backend, by_model, by_place;
	struct sched_route	**order; /* storage for sched_model.routes */
	/* The route of each row in the last table, cached for the next one. */
	struct sched_route	**rows;
	size_t		row_count;
	/* Number of local routes, which are first in their list. */
	size_t		here_count;
	/* Number of recently used models, which are first in their list. */
	size_t		asked_count;
};

void	routes_free(struct routes *routes);
/* Implement schedule_table(). */
int	routes_apply(struct routes *routes,
	    const struct schedule_options *options,
	    const struct schedule_backend *backends, size_t backend_count,
	    const struct schedule_model *models, size_t model_count,
	    int64_t now_ms);
/* Implement schedule_admit(). */
int	routes_admit(struct routes *routes,
	    const struct schedule_options *options, const char *node,
	    const char *backend, const char *model, int64_t now_ms);
/* Assign each model the first matching rule, or the default auto rule. */
void	routes_rules(struct routes *routes,
	    const struct schedule_options *options);
/* Move a requested model into the recently used group. */
void	routes_asked(struct routes *routes, struct sched_model *model,
	    int64_t now_ms);
/*
 * Return the route's concurrency limit, given the load of the server's other
 * models.  It is at least 1.  Each model learns its own limit for the whole
 * server.  If another model's limit is higher, this model may also use the
 * extra slots, up to an equal share of its own limit.
 */
static inline unsigned int
route_limit(const struct sched_route *route)
{
	const struct backend *backend = route->backend;
	unsigned int beside, left, part, max = route->server_limit;

	if (max == UINT16_MAX)
		return route->limit;
	beside = backend->server.in_flight + backend->previous -
	    route->in_flight - route->others;
	left = max > beside ? max - beside : 1;
	if (backend->max > max && backend->max > beside) {
		part = max / (backend->server.models +
		    (route->in_flight == 0));
		if (part > backend->max - beside)
			part = backend->max - beside;
		left = MAX(part, left);
	}
	return left < route->limit ? left : route->limit;
}

/* Return whether the route accepts any load that is not above its share. */
static inline bool
route_is_open(const struct sched_route *route)
{
	return route->limited_by == DROVER_LIMIT_NONE;
}

/* Return whether a further request would wait long inside the server. */
static inline bool
route_would_queue(const struct sched_route *route)
{
	if (route->slots.known > 0)
		return route->in_flight + route->others >= route->slots.known;
	return slots_wait_ms(&route->slots, route->in_flight + route->others) >
	    SLOTS_LONG_WAIT_MS && route->limited_by != DROVER_LIMIT_TARGET;
}

/* Busy responses in a row after which a route is not worth waiting for. */
#define REFUSALS_MAX	16

/* Such a server is overloaded by clients that bypass the routers. */
static inline bool
route_refuses_everything(const struct sched_route *route)
{
	return route->in_flight + route->others == 0 &&
	    route->stats.refusals >= REFUSALS_MAX;
}

static inline bool
model_has_target(const struct sched_model *model)
{
	return model->rule->ttft_ms > 0 || model->rule->tpot_ms > 0;
}

static inline uint32_t
model_in_flight(const struct sched_model *model)
{
	return model->in_flight[SCHEDULE_BATCH] +
	    model->in_flight[SCHEDULE_NORMAL] +
	    model->in_flight[SCHEDULE_URGENT];
}

static inline const char *
route_model_id(const struct sched_route *route)
{
	return route->replica.model_id != NULL ? route->replica.model_id :
	    route->model->name;
}

/* The table may show a load or an eviction this late. */
#define SWAP_REPORT_MS	4000
/* The wait for a context size ends this long after the last sign of a load. */
#define SWAP_AWAIT_MS	120000
/* Update the backends' loaded models, and which other models fit. */
void	swap_review(struct routes *routes);
/* Update the order of the routes after a change of their "loaded" fields. */
void	routes_rearrange(struct routes *routes);

/* backlog.c: return how many requests the route accepts beyond its limit. */
unsigned int backlog_allowed(const struct sched_route *route, int64_t now_ms);
/*
 * Return whether the route shares its Ollama with a model that is in use, while
 * either of them is not loaded.
 */
bool	backlog_has_rival(const struct sched_route *route);
/*
 * Return whether a request that needs a load on a backend with loads_in_order
 * must wait until its released_ms.  The earlier requests for the loaded models
 * are released meanwhile, because the load would otherwise separate them.
 */
bool	backlog_defers_load(const struct sched_route *route, int64_t now_ms);
/* Return whether the route's limit may ever be exceeded. */
bool	backlog_is_possible(const struct sched_route *route);
/* Add a route to its backend's cold list if it is not loaded. */
void	backlog_add_cold(struct sched_route *route);
/* Do the same, but only if the route is in use or a load waits for it. */
void	backlog_list_cold(struct sched_route *route);
/* Record that a route is no longer idle, which may raise other backlogs. */
void	backlog_first_given(struct sched_route *route);
/* Record the context size that a new table shows. */
void	backlog_note_context(struct sched_route *route);

/* Update the cached fields after a change of the load, limit or breaker. */
void	route_refresh(struct sched_route *route, int64_t now_ms);

/* Let requests reach a route whose cause of failure may have been removed. */
void	route_forgive(struct sched_route *route, int64_t now_ms);

/* Return the time allowed for loading the model from a slow disk. */
int64_t	route_load_ms(const struct sched_route *route);

/* Look up a model, backend or route.  Returns NULL if it does not exist. */
struct sched_model *routes_model(const struct routes *routes,
	    const char *model);
struct backend *routes_backend(const struct routes *routes,
	    const char *node, const char *name);
struct sched_route *routes_find(const struct routes *routes,
	    const struct backend *backend, const struct sched_model *model);
struct sched_route *routes_named(const struct routes *routes, const char *node,
	    const char *backend, const char *model);

/* Functions of routes.c that only routes_take.c may call. */

/*
 * Find or create an object.  Returns NULL if out of memory.  A new object is
 * removed by the next sweep unless it is listed by then.
 */
struct backend *routes_add_backend(struct routes *routes, const char *node,
	    const char *name);
struct sched_model *routes_add_model(struct routes *routes, const char *name);
struct sched_route *routes_add(struct routes *routes, struct backend *backend,
	    struct sched_model *model);
/* Free the objects that are unlisted and have no running or queued requests. */
void	routes_sweep(struct routes *routes);

/* Settle the weights of a model's embeddings after a new table (replica.c). */
void	replica_review_embedding(struct sched_model *model);

#endif
