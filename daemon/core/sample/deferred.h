/*
 * Finds the requests that a router has sent on, but that wait inside a server
 * or in another router.  Only the published rows change, because the detectors
 * need the router's own view.  Does no I/O.
 */
#ifndef DROVER_CORE_DEFERRED_H
#define DROVER_CORE_DEFERRED_H

#include "core/sample/router_reader.h"

/*
 * Set "deferred" in the local routes, whose slots must be filled in, and mark
 * the local requests that wait.  Both arrays have DROVER_TABLES elements.
 */
void	deferred_mark(struct table_image *local,
	    const struct table_image *published,
	    const struct router_reader *router);

#endif
