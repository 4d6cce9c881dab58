/*
 * Decide whether an error response is the fault of the request or of the
 * backend.  The status does not show this: Ollama returns 500 for an invalid
 * option, as does llama-server for an image sent to a text-only model.
 *
 * The request is blamed by default.  The backend is blamed if it has served
 * similar requests of that length before, and either two callers have had
 * errors since its last success or another backend has served this request.
 *
 * Requests are similar if they have the same shape, which is a hash of
 * everything but their contents.  No I/O is done here.
 */
#ifndef DROVER_REPLICA_BLAME_H
#define DROVER_REPLICA_BLAME_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define BLAME_SHAPES	12	/* number of recent shapes kept */

struct blame_shape {
	uint64_t	shape;		/* 0 if unused */
	uint32_t	tokens;		/* length of the longest prompt */
};

/* History of one model on one backend. */
struct blame {
	struct blame_shape	answered[BLAME_SHAPES]; /* newest first */
	uint64_t		caller;	/* last caller with an error, or 0 */
	/* Errors since the last success, for requests of a known shape. */
	uint32_t		errors;
	/* The backend is known to be at fault. */
	bool			proven;
};

/* Record a successful response.  shape is 0 if unknown. */
void	blame_answered(struct blame *blame, uint64_t shape, uint32_t tokens);
/*
 * Return whether the backend has served a similar request, or has not yet
 * served any request.
 */
bool	blame_is_able(const struct blame *blame, uint64_t shape,
	    uint32_t tokens);
/* Return whether the backend has served a similar request. */
bool	blame_knows(const struct blame *blame, uint64_t shape, uint32_t tokens);
/*
 * Count an error, and return how long to withhold queued requests from the
 * backend.  The pause grows with each error until a success.  Returns 0 if the
 * request may be at fault.
 */
int64_t	blame_pause_ms(struct blame *blame, uint64_t shape, uint32_t tokens);
/*
 * Record an error that was not retried.  Returns true if the backend is at
 * fault.
 */
bool	blame_error(struct blame *blame, uint64_t shape, uint32_t tokens,
	    uint64_t caller);

#endif
