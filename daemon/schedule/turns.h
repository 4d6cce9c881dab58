/*
 * Start-time fair queuing among the callers of a model.  A request's start
 * tag, called its turn, is measured in tokens.  It is the end tag of the
 * caller's previous request, or the most recently served turn if that is
 * later.  The lowest turn is served first.  No I/O is done here.
 */
#ifndef DROVER_SCHEDULE_TURNS_H
#define DROVER_SCHEDULE_TURNS_H

#include <stdint.h>

/* Size of the hash table of callers. */
#define TURNS_CALLERS	4096
/* Maximum lag in tokens, which bounds the penalty for unserved requests. */
#define TURNS_AHEAD_MAX	200000

struct turns {
	struct turns_caller {
		uint64_t	caller;
		uint64_t	end;
	}	callers[TURNS_CALLERS];
};

/*
 * Return the turn of a caller's request for this many tokens.  now is the most
 * recently served turn.
 */
uint64_t turns_next(struct turns *turns, uint64_t caller, uint64_t tokens,
	    uint64_t now);

#endif
