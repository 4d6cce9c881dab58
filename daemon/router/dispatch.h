/*
 * The schedule as the workers share it: one short mutex around it, and
 * around where backends are.  Who waited and may go is handed to its worker,
 * which is woken for it.
 */
#ifndef DROVER_ROUTER_DISPATCH_H
#define DROVER_ROUTER_DISPATCH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>

#include <uv.h>

#include <drover/enums.h>

#include "schedule/schedule.h"
#include "tls/identity.h"

#define HOP_ADDRESSES_MAX	2
#define HOP_AUTHORITY_BYTES	144

struct config;
struct forward;
struct worker;

/* Where a request for a backend goes next: to it, or to the router of its
   node. */
struct upstream {
	char			node[SCHEDULE_NAME_BYTES];
	char			backend[SCHEDULE_NAME_BYTES];
	char			authority[HOP_AUTHORITY_BYTES];
	struct sockaddr_storage	addresses[HOP_ADDRESSES_MAX];
	unsigned int		address_count;
	int64_t			resolved_ms;	/* where they are of a name */
	bool			here;
	bool			abroad;		/* in another cluster */
	bool			secure;		/* that over TLS */
	unsigned int		kind;		/* SCHEDULE_OLLAMA ... */
	enum drover_backend_kind server;	/* what it is */
	int64_t			moved_ms;	/* tokens were seen last */
};

/* A node of the cluster, and what its certificate has; 0 and "": not known. */
struct router_node {
	char	name[SCHEDULE_NAME_BYTES];
	int64_t	number;
	char	key[IDENTITY_FINGERPRINT_BYTES];
	char	router[HOP_AUTHORITY_BYTES];	/* where it answers others */
	bool	up;
	bool	plain;		/* without a part in the log */
	bool	down;		/* a suspect node is neither up nor down */
};

struct dispatch {
	uv_mutex_t	 mutex;
	struct schedule	*schedule;
	struct upstream	*upstreams;
	size_t		 upstream_count;
	struct router_node *nodes;
	size_t		 node_count;
	_Atomic int64_t	 load_error_ms;	/* of the latest load error; 0 */
};

/* Of schedule_table(); upstreams and nodes are taken. */
struct dispatch_table {
	struct upstream			*upstreams;
	size_t				 upstream_count;
	struct router_node		*nodes;
	size_t				 node_count;
	const struct schedule_backend	*backends;
	size_t				 backend_count;
	const struct schedule_model	*models;
	size_t				 model_count;
};

/* node: the name of this one.  -ENOMEM. */
int	dispatch_make(struct dispatch *dispatch, const char *node,
	    const struct config *config);
/* Other options; what runs and waits goes on.  -ENOMEM: with those before. */
int	dispatch_configure(struct dispatch *dispatch, const char *node,
	    const struct config *config);
/* -ENOMEM: what was before stays. */
int	dispatch_table(struct dispatch *dispatch,
	    const struct dispatch_table *table);

/* False: no such backend is known. */
bool	dispatch_upstream(struct dispatch *dispatch, const char *node,
	    const char *backend, struct upstream *upstream);

/* Is it a node of the cluster today, and its own key? */
bool	dispatch_knows(struct dispatch *dispatch,
	    const struct identity *identity);
/* And by that very key?  As struct tls_known has it. */
bool	dispatch_is_known(void *dispatch, const struct identity *identity);
/*
 * Has that node no part in the log?  Then what it says of who asks it is not
 * taken for true, see drover-keys(7).  False too while nodes are not known by
 * their keys, as before the upgrade of them all.
 */
bool	dispatch_is_plain(struct dispatch *dispatch, const char *node);
/* Check whether the cluster has marked a node down. */
bool	dispatch_is_down(struct dispatch *dispatch, const char *node);
/* The router of a node that has a part in it.  False: none is known, and
   upstream stays as it was. */
bool	dispatch_member(struct dispatch *dispatch, struct upstream *upstream);
/* Who waited too long is told, also while nobody calls, and who waits gets its
   place in the queue. */
void	dispatch_tick(struct dispatch *dispatch);

/* How many go before one that waits; -1: not known, or it does not. */
int64_t	dispatch_ahead(struct forward *forward);

/* As schedule_admit(). */
int	dispatch_admit(struct dispatch *dispatch, const char *node,
	    const char *backend, const char *model);
/* As schedule_kinds(). */
unsigned int dispatch_kinds(struct dispatch *dispatch, const char *model);
/* As schedule_usable_kinds(). */
unsigned int dispatch_usable_kinds(struct dispatch *dispatch,
	    const char *model);
/* As schedule_takers(). */
size_t	dispatch_takers(struct dispatch *dispatch, const char *model,
	    unsigned int kinds);

/* The calls of schedule.h, for the ticket of a forward and its worker. */
enum ticket_state dispatch_ask(struct forward *forward);
void	dispatch_began(struct forward *forward);
/* As ticket_is_lost() and ticket_hangs(), and how it is to be ended then;
   began: ticket_goes_on() instead, and false. */
bool	dispatch_is_lost(struct forward *forward, bool began,
	    enum ticket_outcome *outcome);
/* As ticket_is_stalled(). */
bool	dispatch_is_stalled(struct forward *forward);
/* As schedule_hangs(), of the backend that it was sent to. */
bool	dispatch_hangs(struct forward *forward);
/* As ticket_progress_ms(). */
int64_t	dispatch_progress_ms(struct forward *forward);
/* As ticket_load_ms(). */
int64_t	dispatch_load_ms(struct forward *forward);
/* As ticket_hedge(). */
bool	dispatch_hedge(struct forward *first, struct forward *second);
enum ticket_state dispatch_end(struct forward *forward,
	    enum ticket_outcome outcome, bool again);
/* One of this worker that waited and does not any more, or NULL. */
struct forward *dispatch_woken(struct worker *worker);
/* The timer of the worker has fired. */
void	dispatch_due(struct worker *worker);
/* Milliseconds of the clock that the schedule has. */
int64_t	dispatch_now_ms(void);

/* Answer a request that was refused as TICKET_FAILING with the server's own
   error.  Defined in dispatch_error.c, like the next two. */
void	dispatch_repeat_error(struct forward *forward);
/* Set the ticket's load key, if any route may be backing off. */
void	dispatch_prepare_key(struct forward *forward);
/*
 * Attach the backend's error, if any, to the ticket, using the given storage.
 * Returns the outcome to report to the scheduler.
 */
enum ticket_outcome dispatch_attach_error(struct forward *forward,
	    enum ticket_outcome outcome, struct ticket_error *error);

#endif
