/*
 * Turns the findings of this node's router into faults, unless the cluster's
 * open faults already explain them.  Does no I/O.
 */
#ifndef DROVER_CORE_ROUTER_FAULTS_H
#define DROVER_CORE_ROUTER_FAULTS_H

#include "core/faults/faults.h"
#include "shm/finding_table.h"

struct router_faults_view {
	/* The published rows of all nodes. */
	const struct table_image *nodes, *backends, *models, *faults;
	const char		 *node;		/* this node's name */
	/*
	 * The latest death in a local server that is unstable, or would be so
	 * after one more.  It is from CLOCK_MONOTONIC, and 0 if there is none.
	 */
	int64_t			  death_ms;
};

/* Must be zeroed before first use. */
struct router_faults {
	int64_t	started_ms;
	size_t	count;
	/* When each failing model last had an explanation. */
	struct explained_model {
		uint64_t	key;
		int64_t		at_ms;
		/* Its last failure before a repair that a canary confirmed. */
		int64_t		repaired_ms;
		/* When that canary was noticed. */
		int64_t		passed_ms;
		/* When the router first reported the failures. */
		int64_t		since_ms;
		/* Requests have failed after a canary succeeded. */
		bool		needs_client;
		/* Its last explanation was model.damaged. */
		bool		was_damaged;
		bool		has_ended;
	}	models[FINDING_ROWS_MAX];
};

/*
 * Call faults_confirm() for each finding that should be a fault.  The caller
 * sweeps the classes.  now_ms is from CLOCK_MONOTONIC.
 */
void	router_faults_confirm(struct router_faults *state,
	    struct faults *faults, const struct finding_list *list,
	    const struct router_faults_view *view, int64_t now_ms);

#endif
