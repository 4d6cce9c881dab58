/* Read the table "progress" of router.seg; see shm/progress_table.h. */
#ifndef DROVER_CORE_ROUTER_PROGRESS_H
#define DROVER_CORE_ROUTER_PROGRESS_H

#include <stdbool.h>
#include <stdint.h>

#include <drover/rows.h>

#include "core/sample/router_reader.h"
#include "shm/progress_table.h"

/*
 * Return the UNIX time in ns of the last response byte on a route, or 0 if the
 * route is idle or the time is not known.
 */
int64_t	router_progress_ns(const struct router_reader *reader,
	    const struct drover_route_row *route);
/* Check whether a route was ejected for not responding, not for being slow. */
bool	router_progress_is_abandoned(const struct router_reader *reader,
	    const struct drover_route_row *route);
/*
 * Copy the rows of at most max routes on which every request fails.  Returns
 * their number, or -1 if the router cannot be read at the moment.
 */
int	router_progress_failing(const struct router_reader *reader,
	    struct progress_row *rows, int max);

#endif
