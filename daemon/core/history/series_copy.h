/*
 * Gives a new member the history that the cluster had before, so that it
 * survives the replacement of all members, and so that forecasts can use it.
 * The member copies the RRD files that it lacks from the other members, one at
 * a time.  It never replaces a file.
 */
#ifndef DROVER_CORE_SERIES_COPY_H
#define DROVER_CORE_SERIES_COPY_H

#include <limits.h>

#include "core/module.h"

struct series_copy {
	const struct core_services *core;
	/* The member that is being copied, and its number. */
	char		 source[65];
	int64_t		 number;
	struct json_t	*files;		/* its list, or NULL */
	size_t		 next;		/* index in that list */
	bool		 failed;	/* in the current pass */
	bool		 busy;		/* a request or a job is pending */
	bool		 done;
	bool		 checked;	/* for a stale marker */
	uint64_t	 due_ms, delay_ms;	/* of the next pass */
	unsigned int	 copied;
	/* The job that stores a file in the thread pool. */
	uv_work_t	 work;
	char		 path[PATH_MAX];
	void		*bytes;
	size_t		 length;
	int		 error;
};

extern const struct core_module series_copy_module;

#endif
