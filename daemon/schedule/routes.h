/*
 * What the schedule knows: backends, models, and routes; a route is a model on
 * a backend.  Each stays where it is in memory while it is in the table, or
 * something of it runs or waits.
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
	uint64_t	id;		/* hash of both, the same anywhere */
	double		memory_free;	/* bytes; NaN */
	int64_t		canary_ms;	/* INT64_MIN: not known */
	struct limit_server server;
	uint16_t	former;		/* of routers before this one */
	uint16_t	most;		/* the highest server_limit of its
					   models that run */
	int64_t		overload_ms;	/* schedule_table(): one of its models
					   had too many waiting then */
	unsigned int	kind, slots;
	uint32_t	used;		/* its routes */
	bool		listed;		/* in the last table */
	bool		here, near, in_service, leaves;
	bool		abroad;
	uint64_t	requests, failures;	/* of abroad: all models */
	bool		returns;	/* was out of service until now */
	bool		ill;
	bool		doubtful;	/* a canary failed, cause unknown */
	bool		has_unhung;	/* one of its models is not hung */
	int64_t		verdict_ms;	/* one of its models was hung, last */
	bool		silent;		/* as the table says */
	enum schedule_hang hang;	/* likewise */
	int64_t		hangs_ms;	/* as badly as now, since then */
	int64_t		found_ms;	/* at all, since then */
	int64_t		answered_ms;	/* one of its models, last */
	bool		recovers;	/* was ailing until now */
	int64_t		ailing_ms;	/* since then ill, or out of service */
};

struct sched_model {
	char		name[SCHEDULE_MODEL_BYTES];	/* as it was given */
	const struct schedule_rule *rule;
	struct queue	queue;
	struct retry	retry;
	struct histogram *waits;	/* NULL: none yet */
	struct histogram *firsts;	/* times to the first byte, anywhere */
	float		hedges;		/* that may be made now */
	uint32_t	used;		/* its routes */
	/* Those of the last table, the loaded ones first. */
	struct sched_route	**routes;
	uint32_t	count, loaded;
	bool		in_doubt;	/* one of them may need a trial */
	bool		hangs;		/* a backend of one does */
	uint32_t	limit;		/* of them, in all */
	uint32_t	limit_alone;	/* while no other model runs there */
	/* Of backends that have it, and of those of them in service. */
	uint8_t		kinds, kinds_in_service;
	uint8_t		kinds_abroad;	/* of other clusters, in service */
	uint32_t	in_flight[SCHEDULE_CLASSES];
	struct sched_model	*next_waiting;	/* where some wait, too */
	bool		is_waiting;	/* in that list */
	int64_t		wake_ms;	/* one that waits may run then */
	unsigned int	full;		/* kinds without a slot until then */
	uint64_t	turn;		/* of round robin */
	uint64_t	caller_turn;	/* turns.h: given last */
	uint64_t	faulty;		/* shape that two refused; 0 */
	size_t		at;		/* in routes.models */
	int64_t		asked_ms;	/* the last time */
	float		mean_ms;	/* that a request runs */
	uint64_t	requests, refused, failures, retries, tokens;
};

struct sched_route {
	/* What each choice reads: the first 64 bytes. */
	uint64_t	id;		/* of its backend */
	int64_t		busy_ms;	/* it takes none until then */
	int64_t		silent_ms;	/* not before */
	uint16_t	limit;		/* see route_limit() */
	uint16_t	server_limit;	/* UINT16_MAX: it shares none */
	uint16_t	in_flight;	/* given by this router */
	uint16_t	others;		/* given by others, as far as known */
	uint8_t		kind;
	bool		listed;		/* in the last table */
	bool		in_service, leaves;
	bool		here, near, loaded, fits;
	bool		open;		/* the breaker of its own router */
	bool		guarded;	/* ask the breaker and failure.h */
	bool		ejected;		/* an outlier */
	bool		ill;		/* the backend is, or this is hung */
	bool		half_open;	/* as its own router says */
	bool		crowded;	/* others would have to leave for it */
	bool		abroad;		/* in another cluster */
	uint8_t		draws;		/* enum schedule_affinity */
	float		tpot_ms;	/* mean of the last; 0: not known */
	struct backend	*backend;
	struct sched_model	*model;

	int64_t		tpot_at_ms;	/* tpot_ms is as of then */
	uint32_t	context;	/* tokens, of a loaded model; 0 */
	uint32_t	plain_context;	/* where none is asked for; 0 */
	bool		plain;		/* none was, the last time */
	int64_t		admitted_ms;	/* it is there until then, whatever
					   the table says */
	int64_t		loads_ms;	/* until then, for one who has left */
	uint16_t	reported;	/* in flight, as the table said */
	int64_t		reported_ms;	/* when others was set */
	struct breaker	breaker;
	int64_t		tried_ms;	/* the last trial was given then */
	struct limit	limits;
	struct outlier	outlier;
	struct prompt_speed prompt;
	struct silence	silence;
	int64_t		answered_ms;	/* a byte of an answer came last */
	int64_t		hung_ms;	/* judged hung since then; 0: not */
	struct sense	sense;
	struct blame	*blame;		/* NULL: it has answered none */
	struct failure	*failure;	/* NULL: no error since a success */
	uint32_t	good, bad;	/* lately, for the outliers */
	int64_t		shared_ms;	/* two were in flight, the last time */
	uint64_t	requests, failures, tokens;
	struct histogram *ttft, *tpot;	/* NULL: none yet */
	uint32_t	digest;		/* as in struct schedule_model */
};

struct sched_list {
	void		**at;
	size_t		  count, capacity;
};

struct routes {
	struct sched_list	backends, models, routes;
	struct map	by_backend, by_model, by_place;
	struct sched_route	**order;	/* what models point into */
	/* What each row of the last table was, for the next is much alike. */
	struct sched_route	**rows;
	size_t		row_count;
	size_t		here_count;	/* routes of this node, the first */
	size_t		asked_count;	/* models asked for, the first */
};

void	routes_free(struct routes *routes);
/* As schedule_table(). */
int	routes_take(struct routes *routes,
	    const struct schedule_options *options,
	    const struct schedule_backend *backends, size_t backend_count,
	    const struct schedule_model *models, size_t model_count,
	    int64_t now_ms);
/* As schedule_admit(). */
int	routes_admit(struct routes *routes,
	    const struct schedule_options *options, const char *node,
	    const char *backend, const char *model, int64_t now_ms);
/* Each model gets its rule again: the first that matches, or that of auto. */
void	routes_rules(struct routes *routes,
	    const struct schedule_options *options);
/* It was asked for: it is among the first. */
void	routes_asked(struct routes *routes, struct sched_model *model,
	    int64_t now_ms);
/*
 * So many it may have at once, while its server runs what it does of other
 * models; at least one.  Each model finds a limit of its own for all of them:
 * where that of another is higher, the slots beyond this one are not for the
 * other alone, but up to an equal part also for this one.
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

/* Its limit or its breaker is another now. */
void	route_refresh(struct sched_route *route);

/* After each change of its silence. */
void	route_listen(struct sched_route *route);
/* So long its model may take to be loaded, from a slow disk. */
int64_t	route_load_ms(const struct sched_route *route);
/* It takes requests and answers none. */
bool	route_is_silent(const struct sched_route *route, int64_t now_ms);
/* Check whether clients gave up on it, and it has not recovered since. */
bool	route_is_abandoned(const struct sched_route *route);
/* Check whether it has been judged hung, and has not responded since. */
bool	route_is_hung(const struct sched_route *route);

/* NULL: there is none. */
struct sched_model *routes_model(const struct routes *routes,
	    const char *model);
struct backend *routes_backend(const struct routes *routes,
	    const char *node, const char *name);
struct sched_route *routes_find(const struct routes *routes,
	    const struct backend *backend, const struct sched_model *model);

#endif
