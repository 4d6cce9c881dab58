/*
 * A router that has been replaced (SIGUSR2) finishes its requests, which still
 * occupy backend slots.  It publishes them in router.PID.seg, next to
 * router.seg, so that its successor can count them.  Main thread only.
 */
#ifndef DROVER_ROUTER_OLD_PROCESS_H
#define DROVER_ROUTER_OLD_PROCESS_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "shm/table_rows.h"

struct router;
struct segment_writer;

/* The segment that this router publishes after it has been replaced. */
struct old_router {
	struct router		*router;
	struct segment_writer	*writer;	/* NULL if there is none */
	uint32_t		 shown;
	char			 path[PATH_MAX];
};

/* If the segment cannot be created, the successor ignores our requests. */
void	old_process_begin(struct old_router *old_router, struct router *router);
void	old_process_report(struct old_router *old_router);
void	old_process_end(struct old_router *old_router);

/* The requests that earlier routers still have in flight. */
struct old_routers {
	struct table_rows	routes;
};

/*
 * Reread their segments, and return true if anything changed.  If "begins" is
 * set, router.seg still belongs to the outgoing router and is read too.
 */
bool	old_processes_poll(struct old_routers *old_routers,
	    const char *runtime_directory, bool begins);
/*
 * Stop counting earlier routers, once this one has been replaced too.  Returns
 * true if anything changed.
 */
bool	old_processes_forget(struct old_routers *old_routers);
unsigned int old_processes_in_flight(const struct old_routers *old_routers,
	    const char *backend, const char *model);

#endif
