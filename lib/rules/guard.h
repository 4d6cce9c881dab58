/*
 * Guards that can block a plan; see docs/dev/healing.md 3.7.  They are
 * evaluated when an approved plan starts, and again before each disruptive
 * step.  They use only the state, the plan and the entry's facts, and do no
 * I/O.
 *
 * Guards delay plans but never latch: each passes again once its condition has
 * cleared.  Steps that return capacity bypass them.
 */
#ifndef DROVER_RULES_GUARD_H
#define DROVER_RULES_GUARD_H

#include <stdbool.h>
#include <stddef.h>

#include "rules/cluster_state.h"
#include "rules/entry.h"
#include "rules/plan.h"

/* G4: maximum number of related plans on one target, and the window. */
#define GUARD_ATTEMPTS_MAX	3
#define GUARD_ATTEMPTS_MS	3600000
/* G7: maximum number of drains started by plans, and the window. */
#define GUARD_DRAINS_MAX	6
#define GUARD_DRAINS_MS		3600000
/* G9: number of nodes with the same fault that make a storm, and the window. */
#define GUARD_STORM_NODES	3
#define GUARD_STORM_MS		30000

/* G16: delay after the last of many nodes has gone down. */
#define GUARD_VANISHED_MS	60000

/* G15: minimum free space for the log and the state, in MiB. */
#define GUARD_DISK_MIB		64

struct guard_case {
	const struct cluster_state	*state;
	/* The entry that supplies the measurements. */
	const struct entry	*entry;
	const struct row_plan	*plan;
	const struct row_step	*steps;
	size_t			 count;
	int64_t			 now_ms;
	bool			 running; /* the plan has already started */
};

struct guard_result {
	/* The guard that blocks the plan, or GUARD_NONE. */
	enum guard_number	guard;
	int64_t			have;
	int64_t			need;
};

/* Return the first guard that blocks the plan. */
struct guard_result guard_ask(const struct guard_case *input);
/* Evaluate a single guard, for callers that report each result. */
struct guard_result guard_ask_one(const struct guard_case *input,
	    enum guard_number guard);
/* Return the number of drains that count towards G7. */
int64_t	guard_count_drains(const struct cluster_state *state, int64_t now_ms);
/* Return a model that would lose its last ready replica, or NULL. */
const char *guard_last_copy(const struct entry *entry);
/* Return whether there is such a model, or may be after a running unload. */
bool	guard_risks_last_replica(const struct guard_case *input);

#endif
