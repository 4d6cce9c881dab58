/*
 * Count the tokens of a response, and how many of the last ones were equal: a
 * model whose weights have become NaN repeats one token.  This runs for every
 * token, so it does not parse JSON, and first tries the previous position.
 * Liveness must not depend on it; see activity.h.  Does no I/O.
 */
#ifndef DROVER_ROUTER_ALIKE_H
#define DROVER_ROUTER_ALIKE_H

#include <stddef.h>
#include <stdint.h>

/* Of one answer; zero it before. */
struct alike {
	uint32_t	hash;		/* of the last token */
	uint32_t	count;		/* of those like it; 0: none came */
	uint32_t	tokens;		/* lines that have one, or a call */
	uint32_t	ends;		/* of several answers at once */
	uint16_t	at;		/* where it was in its line */
	uint16_t	name;		/* and in which member */
};

/* The next bytes of a stream: lines, or events.  A token that comes in two
   pieces is left out. */
void	alike_in_lines(struct alike *alike, const char *bytes, size_t length);
/* The same for an answer that came whole, by its end; 0: not known. */
uint32_t alike_in_tail(const char *tail, size_t length);

#endif
