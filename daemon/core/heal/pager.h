/*
 * Runs the healing.notify command when an operator is needed: once for each
 * plan that awaits a decision or its release, and once each time a fault is
 * escalated.  Notifications are repeated after a restart, because a duplicate
 * is better than none.  drover-plans(7) lists the environment variables.
 */
#ifndef DROVER_CORE_PAGER_H
#define DROVER_CORE_PAGER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <uv.h>

#include "rules/model.h"

#define PAGER_TOLD_MAX		256

struct pager {
	uv_loop_t	*loop;
	struct pager_record {
		int64_t	 id;		/* 0 if unused */
		int64_t	 open_ms;	/* when the fault opened */
	}		 told[PAGER_TOLD_MAX];	/* ring buffer */
	size_t		 at;
	/* A failure to run the command was logged. */
	bool		 complained;
};

/* Run the command, unless it is "", for each new plan or fault. */
void	pager_notify(struct pager *pager, const char *command,
	    const struct cluster_state *model);

#endif
