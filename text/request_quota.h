/* How many rows of the request table each node publishes. */
#ifndef DROVER_TEXT_REQUEST_QUOTA_H
#define DROVER_TEXT_REQUEST_QUOTA_H

#include <stddef.h>

#include "lib/util.h"

/* The most requests reported per node, and roughly the most per cluster. */
#define ROUTER_REQUESTS_MAX	16
#define ROUTER_REQUESTS_ALL	1024

/* Return the number of requests to report in a cluster of that many nodes. */
static inline size_t
request_quota(size_t nodes)
{
	size_t share = ROUTER_REQUESTS_ALL / (nodes == 0 ? 1 : nodes);

	return share < 1 ? 1 : MIN(share, ROUTER_REQUESTS_MAX);
}

/* Return the part of a quota for which active requests have priority. */
static inline size_t
request_quota_active(size_t quota)
{
	return quota - quota / 2;
}

/* Likewise for the requests that have failed or were refused. */
static inline size_t
request_quota_failed(size_t quota)
{
	return quota / 4;
}

#endif
