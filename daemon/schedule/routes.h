/*
 * The scheduler's backends, models and routes.  A route is a model on a
 * backend.  An object keeps its address as long as it is in the cluster table,
 * or has running or queued requests.
 */
#ifndef DROVER_SCHEDULE_PLACES_H
#define DROVER_SCHEDULE_PLACES_H

#include "schedule/blame.h"
#include "schedule/breaker.h"
#include "schedule/failure.h"
#include "schedule/histogram.h"
#include "schedule/limit.h"
#include "schedule/map.h"
#include "schedule/outlier.h"
#include "schedule/prompt_speed.h"
#include "schedule/queue.h"
#include "schedule/retry.h"
#include "schedule/sense.h"
#include "schedule/silence.h"

struct backend {
	char		node[SCHEDULE_NAME_BYTES];
	char		name[SCHEDULE_NAME_BYTES];
	uint64_t	id;		/* hash of node and name */
	double		memory_free;	/* bytes, or NaN */
	int64_t		canary_ms;	/* INT64_MIN if unknown */
	struct limit_server server;
	uint16_t	former;		/* requests of previous routers */
	uint16_t	most; /* highest server_limit of its active models */
	/* When schedule_table() last found one of its models overloaded. */
	int64_t		overload_ms;
	unsigned int	kind, slots;
	uint32_t	used;		/* number of routes */
	bool		listed;		/* in the latest table */
	bool		here, near, in_service, leaves;
	bool		abroad;
	uint64_t	requests, failures;	/* totals, for other clusters */
	bool		returns;	/* just returned to service */
	bool		ill;
	bool		doubtful;	/* a canary failed, cause unknown */
	bool		has_unhung;	/* one of its models is not hung */
	int64_t		verdict_ms;	/* when a model was last seen hung */
	bool		silent;		/* from the table */
	enum schedule_hang hang;	/* from the table */
	int64_t		hangs_ms;	/* start of the current hang level */
	int64_t		found_ms;	/* start of the hang, at any level */
	int64_t		answered_ms;	/* last response for any model */
	bool		recovers;	/* just became healthy again */
	int64_t		ailing_ms;	/* start of trouble, or 0 */
};

struct sched_model {
	/* As spelled in the table. */
	char		name[SCHEDULE_MODEL_BYTES];
	const struct schedule_rule *rule;
	struct queue	queue;
	struct retry	retry;
	struct histogram *waits;	/* queue times, or NULL */
	struct histogram *firsts;	/* times to the first byte, or NULL */
	float		hedges;		/* hedging credit */
	uint32_t	used;		/* number of routes */
	/* The routes in the latest table, with the loaded ones first. */
	struct sched_route	**routes;
	uint32_t	count, loaded;
	bool		in_doubt;	/* a route may need a trial */
	bool		hangs;		/* a route or its backend is hung */
	uint32_t	limit;		/* sum of the route limits */
	uint32_t	limit_alone;	/* the same, without other models */
	/* Kinds of the backends that have it: all, and those in service. */
	uint8_t		kinds, kinds_in_service;
	uint8_t		kinds_abroad;	/* in service in other clusters */
	uint32_t	in_flight[SCHEDULE_CLASSES];
	struct sched_model	*next_waiting;	/* next model with a queue */
	bool		is_waiting;	/* is in that list */
	int64_t		wake_ms;	/* next check of the queue */
	unsigned int	full;		/* kinds with no slot until wake_ms */
	uint64_t	turn;		/* round-robin position */
	uint64_t	caller_turn;	/* latest turn served; see turns.h */
	uint64_t	faulty;		/* shape that two backends failed */
	size_t		at;		/* index in routes.models */
	int64_t		asked_ms;	/* time of the last request */
	float		mean_ms;	/* mean request duration */
	uint64_t	requests, refused, failures, retries, tokens;
};

struct sched_route {
	/* Fields read by every routing decision, in the first 64 bytes. */
	uint64_t	id;		/* backend ID */
	int64_t		busy_ms;	/* accepts no requests until then */
	int64_t		silent_ms;	/* cannot be silent before then */
	uint16_t	limit;		/* see route_limit() */
	uint16_t	server_limit;	/* UINT16_MAX if not shared */
	uint16_t	in_flight;	/* sent by this router */
	uint16_t	others;		/* sent by other routers, estimated */
	uint8_t		kind;
	bool		listed;		/* in the latest table */
	bool		in_service, leaves;
	bool		here, near, loaded, fits;
	bool		open;		/* its own router's breaker is open */
	bool		guarded;	/* check the breaker and failure.h */
	bool		ejected;		/* ejected as an outlier */
	bool		ill;		/* unhealthy backend or hung model */
	bool		half_open;	/* as reported by its own router */
	bool		crowded;	/* loading would evict other models */
	bool		abroad;		/* in another cluster */
	uint8_t		draws;		/* enum schedule_affinity */
	float		tpot_ms;	/* moving average, or 0 if unknown */
	struct backend	*backend;
	struct sched_model	*model;

	int64_t		tpot_at_ms;	/* last update of tpot_ms */
	uint32_t	context;	/* tokens while loaded, or 0 */
	uint32_t	plain_context;	/* default context size, or 0 */
	bool		plain;		/* last request used the default */
	/* Kept until then, even if not in the table. */
	int64_t		admitted_ms;
	int64_t		loads_ms; /* still loading for a client that left */
	uint16_t	reported;	/* in-flight count in the table */
	int64_t		reported_ms;	/* last update of others */
	struct breaker	breaker;
	int64_t		tried_ms;	/* start of the last trial */
	struct limit	limits;
	struct outlier	outlier;
	struct prompt_speed prompt;
	struct silence	silence;
	int64_t		answered_ms;	/* time of the last response byte */
	int64_t		hung_ms;	/* judged hung since then; 0: not */
	struct sense	sense;
	struct blame	*blame;		/* NULL before the first success */
	struct failure	*failure;	/* NULL: no error since a success */
	uint32_t	good, bad;	/* decaying counts for outlier.h */
	int64_t		shared_ms;	/* last time with concurrent requests */
	uint64_t	requests, failures, tokens;
	struct histogram *ttft, *tpot;	/* NULL until the first sample */
	uint32_t	digest;		/* as in struct schedule_model */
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
	size_t		here_count;	/* local routes, which come first */
	size_t		asked_count;	/* recently used models, likewise */
};

void	routes_free(struct routes *routes);
/* Implement schedule_table(). */
int	routes_take(struct routes *routes,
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
/* Count a request, and move the model into the recently used group. */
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
	unsigned int beside, left, part, most = route->server_limit;

	if (most == UINT16_MAX)
		return route->limit;
	beside = backend->server.in_flight + backend->former -
	    route->in_flight - route->others;
	left = most > beside ? most - beside : 1;
	if (backend->most > most && backend->most > beside) {
		part = most / (backend->server.models +
		    (route->in_flight == 0));
		if (part > backend->most - beside)
			part = backend->most - beside;
		if (left < part)
			left = part;
	}
	return left < route->limit ? left : route->limit;
}

/* Update the cached fields after a change of the limit or the breaker. */
void	route_refresh(struct sched_route *route);

/* Update the cached fields after a change of route->silence. */
void	route_listen(struct sched_route *route);
/* Return the time allowed for loading the model from a slow disk. */
int64_t	route_load_ms(const struct sched_route *route);
/* Return whether the route accepts requests but sends no responses. */
bool	route_is_silent(const struct sched_route *route, int64_t now_ms);
/* Check whether clients gave up on it, and it has not recovered since. */
bool	route_is_abandoned(const struct sched_route *route);
/* Check whether it has been judged hung, and has not responded since. */
bool	route_is_hung(const struct sched_route *route);

/* Look up a model, backend or route.  Returns NULL if it does not exist. */
struct sched_model *routes_model(const struct routes *routes,
	    const char *model);
struct backend *routes_backend(const struct routes *routes,
	    const char *node, const char *name);
struct sched_route *routes_find(const struct routes *routes,
	    const struct backend *backend, const struct sched_model *model);

#endif
