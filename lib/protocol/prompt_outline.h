/*
 * Hashes of the parts of a chat's prompt.  They show which part a client has
 * changed since the previous turn, without keeping any text.
 */
#ifndef DROVER_PROTOCOL_PROMPT_OUTLINE_H
#define DROVER_PROTOCOL_PROMPT_OUTLINE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A shorter request loses little time to a cache miss. */
#define OUTLINE_BYTES_MIN	512

/* Hashes of the messages from the first user message up to some point. */
struct outline_span {
	uint32_t	all, last;
};

/* All members are 0 if the request is not a chat, or is short. */
struct prompt_outline {
	uint32_t		tools, system;
	uint32_t		opening;	/* the first user message */
	/* Up to the end, and up to the last reply, as in the previous turn. */
	struct outline_span	current, previous;
	uint32_t		replies;
	/* The share of the body that precedes the last reply. */
	float			repeated;
	/* The messages have cache markers, which move with every turn. */
	bool			has_markers;
};

/* Continue a hash, or start one from 0.  The result is never 0. */
uint32_t prompt_outline_hash(uint32_t start, const char *text, size_t length);
/* Add the JSON text of the next message, starting with the user's first. */
void	prompt_outline_add(struct prompt_outline *outline, const char *message,
	    size_t length);

#endif
