/*
 * Reports failed pulls, as events and as the fault pull.failed.  The router
 * knows the result of each pull that it relays.  For the others, the server's
 * log has the errors of the network, and the model store shows a lack of space.
 */
#ifndef DROVER_CORE_PULL_WATCH_H
#define DROVER_CORE_PULL_WATCH_H

#include "core/module.h"
#include "errors/pull_error.h"

#define PULL_WATCH_BACKENDS_MAX	16

struct pull_watch {
	const struct core_services	*core;
	/* The time of the router's last row that was read. */
	int64_t				 read_ms;
	/* The last pull of each backend. */
	struct watched_pull {
		char		backend[64];	/* "" if the entry is free */
		char		model[MODEL_NAME_BYTES];	/* or "" */
		enum pull_error	error;
		int64_t		ended_ms;	/* CLOCK_BOOTTIME */
		/* The log gives no reason, so the store is checked next. */
		bool		is_unproven;
		enum pull_error	presumed;	/* from the logged status */
		int64_t		logged_ms;
	}				 pulls[PULL_WATCH_BACKENDS_MAX];
};

extern const struct core_module pull_watch_module;

/* Fill in the diagnosis of the pull.failed finding with this device. */
void	pull_watch_diagnose(const struct pull_watch *watch, const char *device,
	    struct diagnosis *found);

#endif
