/*
 * The rows of this node's router among its own, which are told to every
 * other node: all of them but requests, of which the most telling ones go.
 */
#ifndef DROVER_CORE_ROUTER_ROWS_H
#define DROVER_CORE_ROUTER_ROWS_H

#include <stddef.h>

#include "core/sample/router_reader.h"
#include "core/publish/table_image.h"

struct drover_request_row;

/* Requests that a node tells of at most, and all nodes about together. */
#define ROUTER_REQUESTS_MAX	16
#define ROUTER_REQUESTS_ALL	1024

/* So many of them where there are that many nodes. */
size_t	router_rows_requests(size_t nodes);
/*
 * Names them in the tables, which are DROVER_TABLES, where there are so many
 * nodes: of the other tables each node has what the others leave in those that
 * are shown, and its part of the rows at least; the first that the router
 * shows.  shown may be NULL.  -ENOMEM.
 */
int	router_rows_name(struct table_image *tables,
	    const struct router_reader *reader, size_t nodes,
	    const struct table_image *shown);
/*
 * Chooses among requests: half of them are those that run longest, a
 * quarter those that failed last, the others ended last; what one kind
 * leaves is for the others.  Returns how many of chosen are filled.
 */
size_t	router_rows_choose(const struct router_reader *reader, size_t most,
	    const struct drover_request_row **chosen);

/*
 * Where other nodes reach the router: the host of that address of the node,
 * the port of router.peers.  "": nowhere.
 */
void	router_rows_address(const char *node, const char *peers,
	    char *address, size_t size);

#endif
