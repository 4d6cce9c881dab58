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

enum reasoning_phase {
	REASONING_UNKNOWN,	/* the input may still be the opening tag */
	REASONING_OPENED,	/* skipping space before the reasoning */
	REASONING_INSIDE,
	REASONING_CLOSED,	/* skipping space before the response */
	REASONING_DONE		/* the rest is response text */
};

/*
 * The state of one response.  Zero it before use, and free "held" afterwards.
 */
struct thought {
	enum reasoning_phase	phase;
	struct json_writer	held;
	size_t			used;	/* consumed bytes of the held text */
};

struct reasoning_piece {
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
	    struct reasoning_piece *piece);

#endif
