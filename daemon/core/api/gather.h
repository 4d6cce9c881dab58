/*
 * Collects the responses of several nodes to one read-only request.  The nodes
 * are ranked in the same order everywhere, so every node reaches the same
 * result.  The first one is asked alone.  The others are asked together, unless
 * its response is sufficient and arrives in time.
 *
 * Other nodes are asked on behalf of the caller, with the viewer role.
 */
#ifndef DROVER_API_GATHER_H
#define DROVER_API_GATHER_H

#include <stdbool.h>
#include <stddef.h>

#include <jansson.h>
#include <uv.h>

#include "core/api/exchange.h"

#define GATHER_SOURCES_MAX	32

enum gather_role {
	GATHER_OWNER,		/* the node that the request is about */
	GATHER_MEMBER,
	/* A non-member that may have stored the cluster's history earlier. */
	GATHER_OTHER,
	/* A member that is asked to gather on behalf of this non-member. */
	GATHER_DELEGATE
};

enum gather_state {
	GATHER_IDLE,
	GATHER_PENDING,
	GATHER_ANSWERED,	/* with OK or NO_MOMENT */
	GATHER_UNREACHABLE
};

struct gather_source {
	struct gather		*gather;
	char			 node[ENTRY_NAME_MAX + 1];
	enum gather_role	 role;
	enum gather_state	 state;
	bool			 local;
	json_t			*body;	/* NULL unless it answered in JSON */
};

struct gather_calls {
	/* Produce this node's response, and pass it to gather_deliver(). */
	void	(*read_local)(struct gather_source *source);
	/*
	 * Examine a response, which is NULL for this node's.  Return true after
	 * responding to the exchange.  May be NULL.
	 */
	bool	(*accept)(struct gather_source *source,
		    const struct passed_response *response);
	/* Respond to the exchange.  No source is pending any more. */
	void	(*finish)(struct gather *gather);
};

struct gather {
	struct api			*api;
	struct api_exchange		*exchange; /* NULL after the response */
	const struct gather_calls	*calls;
	void				*context;	/* freed with free() */
	struct gather_source		 sources[GATHER_SOURCES_MAX];
	size_t				 count;
	/* Appended to the query, except for a delegate. */
	const char			*suffix;
	bool				 together;	/* ask all at once */
	bool				 is_member;	/* this node */
	/* Private to gather.c. */
	uv_timer_t			 timer;
	unsigned int			 references;
	bool				 asking, expired;
};

/*
 * Create a gather, which takes ownership of "context".  If out of memory,
 * refuse the request and return NULL.  Otherwise the caller must add sources
 * and call gather_start().
 */
struct gather *gather_create(struct api_exchange *exchange,
	    const struct gather_calls *calls, void *context);

/*
 * Add sources in order of rank.  A node that is already listed is skipped, as
 * is a name that belongs to no node with droverd.
 */
void	gather_add_node(struct gather *gather, const char *node,
	    enum gather_role role);
/* Add the members, oldest first, and optionally a few former members. */
void	gather_add_members(struct gather *gather, bool former);
void	gather_add_self(struct gather *gather);
/* Add this node and the others, oldest first.  Returns false if not all fit. */
bool	gather_add_all(struct gather *gather);
/* If this node is not a member, add a member as its delegate. */
void	gather_add_delegate(struct gather *gather);

/* Start asking.  The gather frees itself, possibly before this returns. */
void	gather_start(struct gather *gather);
/* Complete read_local().  Takes ownership of body, which is NULL on failure. */
void	gather_deliver(struct gather_source *source, json_t *body);

#endif
