#ifndef DROVER_CORE_ROUTER_TABLES_H
#define DROVER_CORE_ROUTER_TABLES_H

/* TABLE(name, NAME) for each router table that the core republishes. */
#define ROUTER_TABLE_LIST(TABLE)					\
	TABLE(route, ROUTE)						\
	TABLE(queue, QUEUE)						\
	TABLE(request, REQUEST)						\
	TABLE(usage, USAGE)						\
	TABLE(transfer, TRANSFER)					\
	TABLE(worker, WORKER)						\
	TABLE(peer, PEER)						\
	TABLE(traffic, TRAFFIC)						\
	TABLE(response_time, RESPONSE_TIME)

#endif
