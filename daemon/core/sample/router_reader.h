/*
 * Reads the router's tables from router.seg as rows of core.seg: routes,
 * queues, requests, key usage, transfers, threads and peer clusters.
 */
#ifndef DROVER_CORE_ROUTER_READER_H
#define DROVER_CORE_ROUTER_READER_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>

#include "shm/table_rows.h"

/* TABLE(name, NAME) for each router table that the core republishes. */
#define ROUTER_TABLE_LIST(TABLE)					\
	TABLE(route, ROUTE)						\
	TABLE(queue, QUEUE)						\
	TABLE(request, REQUEST)						\
	TABLE(usage, USAGE)						\
	TABLE(transfer, TRANSFER)					\
	TABLE(worker, WORKER)						\
	TABLE(peer, PEER)

enum router_table {
#define TABLE(name, NAME)	ROUTER_TABLE_##NAME,
	ROUTER_TABLE_LIST(TABLE)
#undef TABLE
	ROUTER_TABLES
};

/* The "why" of a request that was cut off.  The router writes the same text. */
#define ROUTER_ENDED	"the router ended"

struct router_reader {
	struct drover_segment	*segment;
	struct drover_event_cursor cursor;
	struct table_rows	 tables[ROUTER_TABLES];
	bool			 lives;
	/* The router's restart count when the segment was attached. */
	uint32_t		 restarts;
	char			 path[PATH_MAX];
};

/*
 * The reader must be zeroed.  It is not cleared here, to avoid touching its
 * pages.
 */
void	router_reader_init(struct router_reader *reader, const char *path);
void	router_reader_close(struct router_reader *reader);

/*
 * Update the rows.  After the router exits, its last rows remain until there
 * is a new router, with its unfinished requests marked as failed and its
 * gauges as unknown.  Returns the number of requests that were just cut off.
 * If there are any, the new router is not read until the next call, so that
 * the caller can examine them.
 *
 * restarts is the router's restart count.  It is needed because a new router
 * starts immediately and hides how the previous one exited.
 */
size_t	router_reader_sample(struct router_reader *reader, uint32_t restarts);
/* Return row i of a table, or NULL if there is no such row. */
const void *router_reader_row(const struct router_reader *reader,
	    enum router_table table, size_t i);
/* Get the router's next event; see gpu_reader_event(). */
bool	router_reader_event(struct router_reader *reader,
	    struct drover_event *event);

/*
 * Return the number of unfinished requests that the router has sent to a
 * backend, or to all backends if backend is "".  Returns 0 if no router is
 * running.
 */
double	router_reader_in_flight(const struct router_reader *reader,
	    const char *backend);

#endif
