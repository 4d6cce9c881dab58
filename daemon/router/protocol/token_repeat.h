/*
 * Count the tokens of a response, and how many of the last ones were equal: a
 * model whose weights have become NaN repeats one token.  This runs for every
 * token, so it does not parse JSON, and first tries the previous position.
 * Liveness must not depend on it; see activity.h.  Does no I/O.
 */
#ifndef DROVER_ROUTER_PROTOCOL_TOKEN_REPEAT_H
#define DROVER_ROUTER_PROTOCOL_TOKEN_REPEAT_H

#include <stddef.h>
#include <stdint.h>

/* The state of one response; zero it before use. */
struct repeats {
	uint32_t	hash;		/* hash of the last token */
	uint32_t	count; /* length of the current run; 0 if none */
	uint32_t	tokens;		/* lines with a token or a tool call */
	uint32_t	ends;		/* finished choices */
	uint16_t	at; /* offset of the last token in its line */
	uint16_t	name;		/* index of the member that held it */
};

/*
 * Scan the next bytes of a stream of lines or events.  A token that is split
 * between two calls is skipped.
 */
void	token_repeat_in_lines(struct repeats *repeats, const char *bytes,
	    size_t length);
/*
 * Return how often the last token repeats at the end of a non-streaming
 * response, or 0 if that cannot be determined.
 */
uint32_t token_repeat_in_tail(const char *tail, size_t length);

#endif
