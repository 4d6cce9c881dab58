/*
 * Splits a large embedding request across several backends (routes[].batch).
 * Each part is a request with its own ticket, translation and retries, but its
 * response is buffered here instead of being sent to a client.  As many parts
 * run at once as there are backends, so a fast backend handles more of them.
 * Only the parent request is charged to the caller and logged.
 */
#ifndef DROVER_ROUTER_BATCH_BATCH_H
#define DROVER_ROUTER_BATCH_BATCH_H

#include <stdbool.h>
#include <stddef.h>

struct batch;
struct batch_part;
struct httpd_answer;
struct request;

/*
 * Try to split an embedding request whose ticket is filled in.  Returns true
 * if it was split; the response is then sent later from the loop.
 */
bool	batch_begin(struct request *request);
/*
 * Iterate over the running parts, starting with *index at 0.  Returns NULL at
 * the end.
 */
struct request *batch_next(const struct batch *batch, size_t *index);
/* Free the batch and abort its parts when the parent request ends. */
void	batch_free(struct batch *batch);

/* Receive the response of a part.  These functions never end a request. */
int	batch_part_begin(struct batch_part *part,
	    const struct httpd_answer *answer);
int	batch_part_add(struct batch_part *part, const char *bytes,
	    size_t length);
/* Called just before the request of a part is freed. */
void	batch_part_end(struct batch_part *part);

#endif
