/*
 * Lets routers agree on the backend that has cached a chat.  The router on a
 * backend's node sees every turn that the backend serves, and records it.  A
 * router that has missed a chat's previous turn queries those routers before it
 * schedules the next one.  The caller must hold the scheduler's lock.
 */
#ifndef DROVER_SCHEDULE_CHAT_HOME_H
#define DROVER_SCHEDULE_CHAT_HOME_H

#include "schedule/schedule.h"

/* The most nodes that one lookup queries. */
#define CHAT_HOME_SOURCES	8

/* The last known turn of a chat.  "backend" is 0 if there is none. */
struct chat_home {
	uint64_t	backend;	/* its ID is the same on all nodes */
	uint32_t	replies;	/* turns before that one */
	uint32_t	tokens;		/* of its prompt */
};

struct chat_home_source {
	char	node[SCHEDULE_NAME_BYTES];
	char	backend[SCHEDULE_NAME_BYTES];
};

/*
 * List one backend on each node to query for a ticket that has not been
 * submitted, and return their number.  It is 0 if this router knows the chat's
 * previous turn or has no choice of backends.  It is also 0 for most requests
 * while lookups keep finding nothing.
 */
size_t	chat_home_sources(struct schedule *schedule,
	    const struct ticket *ticket,
	    struct chat_home_source sources[CHAT_HOME_SOURCES], int64_t now_ms);
/* Return this router's record of a chat. */
struct chat_home chat_home_get(const struct schedule *schedule, uint64_t chat);
/*
 * Use another router's record for the ticket's chat, if it is of a later turn
 * than this router's.  Returns whether it was used.
 */
bool	chat_home_learn(struct schedule *schedule, const struct ticket *ticket,
	    const struct chat_home *home);
/*
 * Record the turn that a running, forwarded ticket stands for.  Returns false
 * if the ticket is not running.
 */
bool	chat_home_record(struct schedule *schedule, const struct ticket *ticket,
	    uint64_t chat, uint32_t replies);

#endif
