/*
 * What the router process shows in router.seg: its routes, queues,
 * requests, usage of keys, transfers, threads and other clusters, as rows of
 * core.seg.
 */
#ifndef DROVER_CORE_ROUTER_READER_H
#define DROVER_CORE_ROUTER_READER_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>

#include "shm/table_rows.h"

/* TABLE(name, NAME): the tables that the core shows among its own. */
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

/* Of a request that was cut off, in its column why. */
#define ROUTER_ENDED	"the router ended"

struct router_reader {
	struct drover_segment	*segment;
	struct drover_event_cursor cursor;
	struct table_rows	 tables[ROUTER_TABLES];
	bool			 lives;
	uint32_t		 restarts;	/* of it, when attached */
	char			 path[PATH_MAX];
};

/* Of one that is all 0: most of its pages are never touched. */
void	router_reader_init(struct router_reader *reader, const char *path);
void	router_reader_close(struct router_reader *reader);

/*
 * Brings the rows up to date.  Once the router has ended they are the last
 * that it showed: requests that it had have failed, and what was measured
 * is not known any more.  So they stay until there is another router.
 * Returns how many requests were cut off by its end just now; another router
 * is read from the next call on, so that they can be looked at.
 *
 * restarts: how often the router was started again after it had ended.  The
 * next one is there at once, and hides in what way the last one went.
 */
size_t	router_reader_sample(struct router_reader *reader,
	    uint32_t restarts);
/* Of the rows of a table; NULL past the last. */
const void *router_reader_row(const struct router_reader *reader,
	    enum router_table table, size_t i);
/* As gpu_reader_event(). */
bool	router_reader_event(struct router_reader *reader,
	    struct drover_event *event);

/*
 * Requests that it has given to a backend, "" for all of them, and that have
 * not ended; 0 without a router, for nothing goes through it then.
 */
double	router_reader_in_flight(const struct router_reader *reader,
	    const char *backend);

#endif
