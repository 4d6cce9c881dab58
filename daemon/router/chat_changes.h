/*
 * Finds what a client has changed in a chat since its previous turn, which
 * explains a miss of the server's prompt cache.  Keeps only hashes.
 */
#ifndef DROVER_ROUTER_CHAT_CHANGES_H
#define DROVER_ROUTER_CHAT_CHANGES_H

#include <stddef.h>

#include "protocol/prompt_outline.h"
#include "shm/timing_table.h"

#define CHAT_CHANGES_SLOTS	256

/* Zero it before use.  A turn replaces any other that has the same slot. */
struct chat_changes {
	struct hashed_turn {
		uint32_t	key, tools, system, history, place;
	}	turns[CHAT_CHANGES_SLOTS];
};

/*
 * Record a turn, and return the reason that a cache miss in it would have.
 * "owner" is a hash of the caller and the model, and "place" of the backend.
 */
enum cache_miss chat_changes_add(struct chat_changes *changes, uint64_t owner,
	    uint32_t place, const struct prompt_outline *outline);

#endif
