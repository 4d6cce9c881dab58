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

struct request;

/*
 * Try to split an embedding request whose ticket is filled in.  Returns true
 * if it was split; the response is then sent later from the loop.
 */
bool	batch_begin(struct request *request);

#endif
