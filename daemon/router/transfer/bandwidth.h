/*
 * Rate limiting for the models that this node sends to other nodes.
 * Thread-safe.
 */
#ifndef DROVER_ROUTER_TRANSFER_BANDWIDTH_H
#define DROVER_ROUTER_TRANSFER_BANDWIDTH_H

#include <stddef.h>
#include <stdint.h>

#include <uv.h>

struct bandwidth {
	uv_mutex_t	mutex;
	/* When the granted bytes will have been sent. */
	int64_t		free_us;
	uint64_t	given;		/* model bytes since startup */
	uint64_t	all_before, given_before; /* counters at measured_us */
	int64_t		measured_us;
	uint64_t	others;		/* other traffic in bytes/s */
};

/* Limits in bytes per second; 0 means unlimited. */
struct bandwidth_limits {
	uint64_t	models;
	uint64_t	all;		/* responses plus models */
};

/*
 * Account for model data that is being sent, given the router's total output
 * since startup.  Returns the delay in microseconds before more may be sent.
 * Responses to clients take precedence over models.
 */
int64_t	bandwidth_charge(struct bandwidth *bandwidth,
	    const struct bandwidth_limits *limits, size_t bytes, uint64_t sent,
	    int64_t now_us);

#endif
