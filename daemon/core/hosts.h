/*
 * Polls the hosts without droverd; see drover-hosts(7).  Every Raft member
 * polls every host and reports its rows, so that another member can take over
 * at once.  cluster/view.c selects the report that is published.
 */
#ifndef DROVER_CORE_HOSTS_H
#define DROVER_CORE_HOSTS_H

#include "core/module.h"

struct hosts {
	const struct core_services *core;
	struct backends	backends;	/* the servers of the hosts */
	struct config	config;		/* lists them as backends */
	uint64_t	digest;		/* of their names and addresses */
};

extern const struct core_module hosts_module;

/* Add the hosts to the local rows.  Returns 0 or a negative errno. */
int	hosts_add_rows(const struct hosts *hosts);
/* Return the status of the named backend, or NULL if it is not a host's. */
const struct backend_status *hosts_find_backend(const struct hosts *hosts,
	    const char *name);

#endif
