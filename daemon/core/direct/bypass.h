/*
 * Notices clients that call a local backend directly, whose requests the router
 * cannot count, and publishes the table "bypass".  It also follows the servers'
 * logs and ports, and reports their requests to the records; see record.h.
 */
#ifndef DROVER_CORE_BYPASS_H
#define DROVER_CORE_BYPASS_H

#include "core/module.h"

struct bypass {
	const struct core_services	*core;
	struct log_watch		*watches;	/* a list */
	struct capture_watch		*captures;	/* likewise */
	/* Earlier requests may have been counted by a watch that is gone. */
	int64_t				 removed_ns;
	bool				 can_capture;	/* with consent */
};

extern const struct core_module bypass_module;

/* Replace the rows of the bypass table.  Returns 0 or -ENOMEM. */
int	bypass_set_rows(const struct bypass *bypass, struct table_image *image);

#endif
