/*
 * Finds a server that hangs while it starts.  A start is excused for half an
 * hour, because a large model takes that long, but not if the log shows a hang.
 */
#ifndef DROVER_CORE_START_WATCH_H
#define DROVER_CORE_START_WATCH_H

#include "core/module.h"

struct start_watch {
	const struct core_services	*core;
	struct log_reader		 effector;
	/* The backend whose log is being read, or "". */
	char				 pending[64];
};

extern const struct core_module start_watch_module;

#endif
