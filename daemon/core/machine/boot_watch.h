/*
 * Reports each boot of the machine as node.crash or node.boot; see
 * drover-node-down(7).  A file in the state directory holds the ID of the last
 * boot, whether the core then stopped in an orderly way, and the outages that
 * the cluster has not recorded yet.
 */
#ifndef DROVER_CORE_BOOT_WATCH_H
#define DROVER_CORE_BOOT_WATCH_H

#include "core/module.h"

struct boot_watch {
	const struct core_services	*core;
	/* The file's contents, or NULL if the kernel has no boot ID. */
	json_t				*record;
	/* The loop time at which the first outage was raised, or 0. */
	uint64_t			 raised_ms;
};

extern const struct core_module boot_watch_module;

#endif
