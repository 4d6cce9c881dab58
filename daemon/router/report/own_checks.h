/* The router's findings about itself; see shm/finding_table.h. */
#ifndef DROVER_ROUTER_OWN_CHECKS_H
#define DROVER_ROUTER_OWN_CHECKS_H

#include "detect/requests/finding_list.h"

struct router;

/* The state of the router's checks of itself.  Zero it before use. */
struct own_checks {
	int64_t		files_until_ms;	/* end of the files.limit finding */
	int64_t		peers_due_ms;	/* when router.peers must be open */
	uint64_t	shed;		/* see struct worker_counters */
	int64_t		shed_ms;	/* when that number last rose */
	bool		overloaded;	/* it has risen recently */
	size_t		worker;		/* the worker that is being watched */
	unsigned int	ignored;	/* its unanswered requests for rows */
};

/*
 * Report the failures that leave no trace in any request: a port that is not
 * open, connections that are turned away, and a worker that is blocked.  Also
 * report a lack of CPU time.  The main thread calls this just before each
 * publish_now().
 */
void	own_checks_run(struct own_checks *watch, struct router *router,
	    struct finding_list *list, int64_t now_ms);

#endif
