/*
 * Looks up older requests in this node's access log; see
 * drover-access-log(7).
 * The log is read in the thread pool.
 */
#ifndef DROVER_API_TRACE_H
#define DROVER_API_TRACE_H

#include "api/exchange.h"

/* Get the name of this node, or "" if it is unknown. */
void	trace_own_node(struct api_exchange *exchange,
	    char node[ENTRY_NAME_MAX + 1]);
/* Respond with the request that the path names, or with a refusal. */
void	trace_find(struct api_exchange *exchange);

/*
 * Return an allocated copy of the last log line for id, or NULL.  Safe to call
 * from any thread.
 */
char	*trace_line(const char *path, const char *id);

#endif
