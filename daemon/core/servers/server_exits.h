/*
 * Reports what the quick restart of a server would hide: OOM kills, repeated
 * crashes, and runners that the old server has left behind.
 */
#ifndef DROVER_CORE_SERVER_EXITS_H
#define DROVER_CORE_SERVER_EXITS_H

#include "collect/orphaned_runners.h"
#include "core/module.h"

struct server_exits {
	const struct core_services	*core;
	/* One for each backend. */
	struct tracked_server		*servers;
	size_t				 count, capacity;
	/* The node's counters at the last sample. */
	double				 oom_kills, stalls;
	/* See struct kills_sample.  Times are from CLOCK_BOOTTIME. */
	int64_t				 stalled_until_ms, full_until_ms;
	/* The next search for orphans, and the result of the last. */
	int64_t				 search_ms;
	struct orphaned_runners		 orphans;
};

extern const struct core_module server_exits_module;

#endif
