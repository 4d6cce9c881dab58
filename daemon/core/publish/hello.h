/*
 * The description that a core sends of its node when a link is established.
 * It does not change while the core runs.  It is encoded as JSON.  Unknown
 * members are ignored and missing ones default to 0 or "", so that versions
 * with different members can work together.
 */
#ifndef DROVER_CORE_HELLO_H
#define DROVER_CORE_HELLO_H

#include <stdbool.h>
#include <stdint.h>

#include "tls/authority.h"

#define HELLO_RECOVERIES_BYTES	96

struct hello {
	char		version[33];	/* droverd version */
	int64_t		level;		/* highest supported feature level */
	uint64_t	server;		/* Raft server id */
	bool		has_log;	/* Raft log is open or opening */
	char		address[129];	/* HOST:PORT; "" if not listening */
	char		zone[65];
	uint64_t	schema;		/* hash of the node's row schema */
	uint64_t	epoch;		/* log epoch; see cluster/epoch.c */
	bool		tells_epoch; /* when parsing: the epoch was present */
	/* Numbers of the nodes that recovered the log, in order. */
	char		recoveries[HELLO_RECOVERIES_BYTES];
	/*
	 * Proof that the node holds the key of the certificate authority, as
	 * Raft members do; see cluster/members.c.  Empty if the node lacks the
	 * key or runs an older version.
	 */
	char		proof[AUTHORITY_PROOF_BYTES];
};

/* Encode as an allocated JSON string.  Returns NULL if out of memory. */
char	*hello_encode(const struct hello *about);
/* Parse the JSON text.  Returns 0, or -EPROTO if the text is invalid. */
int	hello_parse(struct hello *about, const char *text);

#endif
