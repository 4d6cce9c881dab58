/*
 * Runs the site's check scripts, which follow the conventions of Nagios
 * plugins, and raises faults from their results; see drover-checks(7).
 */
#ifndef DROVER_CORE_CHECKS_H
#define DROVER_CORE_CHECKS_H

#include "core/module.h"

#define CHECKS_MAX	64

struct check {
	char		 device[TARGET_BYTES];	/* "" if the entry is free */
	char		 text[256];		/* "" if the result is OK */
	bool		 critical;
	struct spawn	*spawn;			/* NULL if not running */
	uint64_t	 listed_ms;		/* last scan that found it */
	uint64_t	 started_ms;
};

struct checks {
	const struct core_services *core;
	const char	*problem;	/* with the directory, or NULL */
	uint64_t	 scanned_ms;
	uint64_t	 router_ok_ms;	/* when the router was last healthy */
	struct check	 list[CHECKS_MAX];
};

extern const struct core_module checks_module;

#endif
