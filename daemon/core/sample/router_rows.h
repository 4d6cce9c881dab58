/*
 * Adds the router's rows to this node's rows, which are sent to other nodes.
 * Of the requests, only a selection of the most informative ones is included.
 */
#ifndef DROVER_CORE_ROUTER_ROWS_H
#define DROVER_CORE_ROUTER_ROWS_H

#include <stddef.h>

#include "core/sample/router_reader.h"
#include "core/publish/table_image.h"

struct drover_request_row;

/* The most requests reported per node, and roughly the most per cluster. */
#define ROUTER_REQUESTS_MAX	16
#define ROUTER_REQUESTS_ALL	1024

/* Return the number of requests to report in a cluster of that many nodes. */
size_t	router_rows_requests(size_t nodes);
/*
 * Add the router's rows to this node's tables, an array of DROVER_TABLES, in a
 * cluster of the given size.  In each table other than the requests, a node
 * gets at least an equal share of the rows, and more if the published tables
 * ("shown", which may be NULL) have free space.  Returns 0 or -ENOMEM.
 */
int	router_rows_name(struct table_image *tables,
	    const struct router_reader *reader, size_t nodes,
	    const struct table_image *shown);
/*
 * Choose the requests to show.  Half are the longest running, a quarter the
 * most recently failed, and the rest the most recently finished.  Any unused
 * share goes to the other groups.  Returns the number stored in chosen.
 */
size_t	router_rows_choose(const struct router_reader *reader, size_t most,
	    const struct drover_request_row **chosen);

/*
 * Build the address at which other nodes reach the router, from the host of
 * the node's address and the port of router.peers.  It is "" if there is none.
 */
void	router_rows_address(const char *node, const char *peers,
	    char *address, size_t size);

#endif
