/*
 * Shares the scheduler and the backend addresses between workers, under one
 * briefly held mutex.  When a queued request can proceed, it is handed to its
 * worker, which is woken up.
 */
#ifndef DROVER_ROUTER_ENGINE_DISPATCH_H
#define DROVER_ROUTER_ENGINE_DISPATCH_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>

#include <uv.h>

#include <drover/enums.h>

#include "http/http_url.h"
#include "schedule/schedule.h"
#include "shm/table_rows.h"
#include "tls/identity.h"

#define HOP_ADDRESSES_MAX	2
#define HOP_AUTHORITY_BYTES	144

struct config;
struct server_profile;
struct worker;

/* The router's own view of a stopped server; see revival.h. */
struct port_watch {
	/* An open port counts until this time; 0 if it was never checked. */
	int64_t	until_ms;
	int64_t	next_ms;	/* earliest time of the next attempt */
	bool	revived;
};

/* The next hop for a backend: the backend itself, or the router on its node. */
struct upstream {
	char			node[SCHEDULE_NAME_BYTES];
	char			backend[SCHEDULE_NAME_BYTES];
	struct http_url		url;
	/* The node that routes to a host without droverd, or "". */
	char			watcher[SCHEDULE_NAME_BYTES];
	struct sockaddr_storage	addresses[HOP_ADDRESSES_MAX];
	unsigned int		address_count;
	/* When the host name was resolved. */
	int64_t			resolved_ms;
	bool			is_local;
	bool			in_remote_cluster;
	bool			hosted;		/* run by a third party */
	/* Send no key of drover's, and relay the server's CORS headers. */
	bool			verbatim;
	bool			is_marked;	/* see serverlog/log_path.h */
	/* One more than the user who may own the port, or 0 for any user. */
	uint32_t		user_code;
	unsigned int		kind;	/* the API, such as SCHEDULE_OLLAMA */
	enum drover_backend_kind server;	/* the server program */
	const struct server_profile *profile;	/* NULL if it needs none */
	int64_t			progress_ms; /* when it last produced tokens */
	struct port_watch	revival;
};

/* A cluster node.  "number" and "key" are 0 and "" while unknown. */
struct router_node {
	char	name[SCHEDULE_NAME_BYTES];
	int64_t	number;
	char	key[IDENTITY_FINGERPRINT_BYTES];
	char	router[HOP_AUTHORITY_BYTES];	/* address for peers */
	bool	up;
	bool	plain;		/* not a Raft member */
	bool	down;		/* a suspect node is neither up nor down */
};

/* The "context" of a ticket, through which a queued request is woken up. */
struct dispatch_waiter {
	struct worker		*worker;
	/* Called on the worker's thread, once the ticket has left the queue. */
	void			(*wake)(struct dispatch_waiter *waiter);
	/* Protected by the mutex. */
	struct dispatch_waiter	*next;
	bool			 woken;		/* listed in worker->woken */
};

enum dispatch_scrutiny {
	DISPATCH_SIZES = 1,	/* a context is shared; see schedule/pool.h */
	DISPATCH_SHAPES = 2	/* a request failed; see schedule/excuse.h */
};

struct dispatch {
	uv_mutex_t	 mutex;
	struct schedule	*schedule;
	struct upstream	*upstreams;
	size_t		 upstream_count;
	bool		 has_stopped;	/* revival_try() may find a server */
	struct router_node *nodes;
	size_t		 node_count;
	/* The kinds of all backends together, readable without the mutex. */
	atomic_uint	 kinds;
	/* Some backend is behind the router of another node; likewise. */
	atomic_bool	 has_peers;
	/* What to compute before a request is submitted; never cleared. */
	atomic_uint	 scrutiny;
	/* When a model last failed to load, or 0 if none has. */
	_Atomic int64_t	 load_error_ms;
	/* The models of untrusted servers; see strangers.h. */
	struct table_rows withheld;
	atomic_bool	 has_withheld;
};

/*
 * The input for schedule_table().  "upstreams" and "backends" are parallel
 * arrays.  dispatch_table() takes ownership of "upstreams" and "nodes".
 */
struct dispatch_table {
	struct upstream		*upstreams;
	struct schedule_backend	*backends;
	size_t			 backend_count;
	struct router_node	*nodes;
	size_t			 node_count;
	struct schedule_model	*models;
	size_t			 model_count;
};

/* Create the scheduler for the named local node.  Returns 0 or -ENOMEM. */
int	dispatch_make(struct dispatch *dispatch, const char *node,
	    const struct config *config);
/*
 * Apply new options without affecting current requests.  On -ENOMEM the old
 * options remain.
 */
int	dispatch_configure(struct dispatch *dispatch, const char *node,
	    const struct config *config);
/* Install a new table.  On -ENOMEM the old table remains. */
int	dispatch_table(struct dispatch *dispatch,
	    const struct dispatch_table *table);

/* Look up the next hop for a backend.  Returns false if it is unknown. */
bool	dispatch_upstream(struct dispatch *dispatch, const char *node,
	    const char *backend, struct upstream *upstream);

/*
 * Check that an identity belongs to a current node, and that its key matches
 * if one is known.
 */
bool	dispatch_has_node(struct dispatch *dispatch,
	    const struct identity *identity);
/*
 * Like dispatch_has_node(), but the key must be known.  A callback for struct
 * tls_known.
 */
bool	dispatch_is_known(void *dispatch, const struct identity *identity);
/*
 * Check whether a node is not a Raft member, in which case its claims about
 * callers are not trusted; see drover-keys(7).  Also returns false while node
 * keys are unknown, as is the case until all nodes have been upgraded.
 */
bool	dispatch_is_nonmember(struct dispatch *dispatch, const char *node);
/* Check whether the cluster has marked a node down. */
bool	dispatch_is_down(struct dispatch *dispatch, const char *node);
/*
 * Set *upstream to the router of a Raft member.  Returns false, and leaves it
 * unchanged, if no member is known.
 */
bool	dispatch_member(struct dispatch *dispatch, struct upstream *upstream);
/*
 * Expire queued requests even when there is no traffic, and update their queue
 * positions.
 */
void	dispatch_tick(struct dispatch *dispatch);

/* Evaluate an integer expression under the mutex, and return its value. */
#define DISPATCH_LOCKED(dispatch, expression)				\
	(uv_mutex_lock(&(dispatch)->mutex),				\
	    dispatch_release((dispatch), (int64_t)(expression)))
int64_t	dispatch_release(struct dispatch *dispatch, int64_t result);

/* These call the schedule_*() function of the same name under the mutex. */
int	dispatch_admit(struct dispatch *dispatch, const char *node,
	    const char *backend, const char *model);
unsigned int dispatch_kinds(struct dispatch *dispatch, const char *model);
unsigned int dispatch_usable_kinds(struct dispatch *dispatch,
	    const char *model, const struct replica_needs *needs);
bool	dispatch_replica(struct dispatch *dispatch, const char *node,
	    const char *backend, const char *model,
	    struct schedule_replica *replica);

/* Return the worker's next request that has left the queue, or NULL. */
struct dispatch_waiter *dispatch_woken(struct worker *worker);
/* Return the time on the scheduler's clock, in ms. */
int64_t	dispatch_now_ms(void);
/* Return router.queue_time, or none_ms if it is "none". */
int64_t	dispatch_queue_ms(const struct config *config, int64_t none_ms);

/* The next three functions require the mutex to be held. */

/* Hand the requests that can proceed to their workers. */
void	dispatch_wake_waiters(struct dispatch *dispatch, int64_t now_ms);
/* Cancel a pending wake-up. */
void	dispatch_cancel_wakeup(struct dispatch_waiter *waiter);
/* Release the mutex, and set the worker's timer for the next deadline. */
void	dispatch_unlock(struct dispatch *dispatch, struct worker *worker,
	    int64_t now_ms);

#endif
