/*
 * The other nodes of the cluster, sorted by name.  Each entry holds the node's
 * description, its rows and the state of the link to it.
 */
#ifndef DROVER_CORE_PEERS_H
#define DROVER_CORE_PEERS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster/link_frame.h"
#include "core/publish/report.h"
#include "text/stored/typed_values.h"
#include "tls/authority.h"

/*
 * The description that a core sends of its node when a link is
 * established.  It does not change while the core runs.  It is encoded as JSON.
 * Unknown members are ignored and missing ones default to 0 or "", so that
 * versions with different members can work together.
 */
#define HELLO_RECOVERIES_BYTES	96

struct hello {
	char		version[33];	/* droverd version */
	int64_t		level;		/* highest supported feature level */
	uint64_t	server;		/* Raft server id */
	bool		has_log;	/* Raft log is open or opening */
	char		address[129];	/* HOST:PORT; "" if not listening */
	char		zone[65];
	/* Random for each run of the core. */
	uint64_t	instance;
	bool		clone;		/* see cluster/clones.c */
	uint64_t	schema;		/* hash of the node's row schema */
	uint64_t	epoch;		/* log epoch; see cluster/epoch.c */
	/* Numbers of the nodes that recovered the log, in order. */
	char		recoveries[HELLO_RECOVERIES_BYTES];
	/*
	 * Proof that the node holds the key of the certificate authority, as
	 * Raft members do; see cluster/members.c.  Empty if the node lacks the
	 * key.
	 */
	char		proof[AUTHORITY_PROOF_BYTES];
};

/* Encode as an allocated JSON string.  Returns NULL if out of memory. */
char	*hello_encode(const struct hello *about);
/* Parse the JSON text.  Returns 0, or -EPROTO if the text is invalid. */
int	hello_parse(struct hello *about, const char *text);

struct peers_node {
	char		 name[65];
	struct hello	 about;
	struct reported	 rows;
	int		 suspicion;	/* failure detector index, or -1 */
	enum drover_node_state found;	/* state as seen by this node */
	char		 reason[200];	/* reason for that state */
	struct absence	 absence;
	int64_t		 found_ms;	/* loop time at which it was found */
	/* Loop time of the first request that it should wake for, or 0. */
	int64_t		 woken_ms;
	/* The node's number at that time.  It changes on a rejoin. */
	int64_t		 number;
	struct report_stream telling;	/* queue for this node's rows */
	struct report_stream viewing;	/* queue for the cluster's rows */
	bool		 linked;
	/* The node has proved its Raft membership; see members.c. */
	bool		 proven;
	/* Keys of the node's core and router; see cluster/tasks.c. */
	char		 key[65], router_key[65];
	/* When a link with a replaced key is closed, or 0. */
	uint64_t	 redial_by_ms;
	/*
	 * Start of the validity of the node's CA, or 0; see
	 * cluster/authority.c.
	 */
	int64_t		 authority_s;
	struct json_t	*roster; /* the roster that the node sent, or NULL */
	bool		 reported; /* the node is up to date with our report */
	bool		 views; /* the node subscribes to the cluster view */
	/* The node is up to date with the cluster view. */
	bool		 viewed;
	int64_t		 requested_ms;	/* time of last resync request */
	/*
	 * Loop time at which the node was first found to have a log without
	 * being in the Raft configuration, or 0; see cluster/epoch.c.
	 */
	int64_t		 unknown_since_ms;
	/* A warning about the node's conflicting log epoch has been logged. */
	bool		 epoch_conflict_logged;
	/* The event seat.zone was emitted for the node; see cluster/roles.c. */
	bool		 zone_told;
	char		 failed[256];	/* last reported link error */
	struct link_reason refusal;	/* the cause of that error */
	bool		 is_too_old;	/* refused for its version */
};

struct peers {
	struct peers_node	**nodes;
	size_t			  count;
	size_t			  capacity;
	const struct flight_image *schema;	/* layout of the nodes' rows */
};

/* Run the following statement with "node" pointing to each node in turn. */
#define PEERS_EACH(node, known)						\
	for (size_t node##_at = 0; node##_at < (known)->count &&	\
	    ((node) = (known)->nodes[node##_at], true); node##_at++)

void	peers_free(struct peers *known);
struct peers_node *peers_find(const struct peers *known, const char *name);
/* Find or create the entry for a node.  Returns NULL if out of memory. */
struct peers_node *peers_add(struct peers *known, const char *name);
void	peers_remove(struct peers *known, const char *name);

#endif
