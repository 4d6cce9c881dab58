/*
 * Separates reasoning from the response text incrementally.  Some servers,
 * such as Ollama versions from 2025, leave the reasoning at the start of the
 * text, between <think> and </think>.  Does no I/O.
 */
#ifndef DROVER_ROUTER_TRANSLATE_REASONING_H
#define DROVER_ROUTER_TRANSLATE_REASONING_H

#include <stdbool.h>
#include <stddef.h>

#include "lib/json_writer.h"

enum thought_phase {
	THOUGHT_NONE,		/* the input may still be the opening tag */
	THOUGHT_BEGINS,		/* skipping space before the reasoning */
	THOUGHT_GOES_ON,
	THOUGHT_ENDS,		/* skipping space before the response */
	THOUGHT_OVER		/* the rest is response text */
};

/*
 * The state of one response.  Zero it before use, and free "held" afterwards.
 */
struct thought {
	enum thought_phase	phase;
	struct json_writer	held;
	size_t			used;	/* consumed bytes of the held text */
};

struct thought_piece {
	const char	*bytes;		/* valid until the next call */
	size_t		 length;	/* never 0 */
	bool		 thinks;
};

void	reasoning_add(struct thought *thought, const char *bytes,
	    size_t length);
/*
 * Get the next piece.  Returns false if more input is needed.  Set "last" at
 * the end of input.
 */
bool	reasoning_next(struct thought *thought, bool last,
	    struct thought_piece *piece);

#endif
