/*
 * Simulate the handling of a fault or a plan; see docs/dev/healing.md 3.10.
 * The real planner and rules run on a copy of the state, with simulated step
 * results and virtual time.  The real state is not changed.
 *
 * The output consists of the audit records that would be written.
 */
#ifndef DROVER_PLAN_SIMULATE_H
#define DROVER_PLAN_SIMULATE_H

#include <stdbool.h>
#include <stdint.h>

#include "core/plan/planner.h"
#include "rules/guard.h"

/* Maximum number of consecutive plans in one simulation. */
#define SIMULATE_PLANS_MAX	4

struct simulate_options {
	int64_t			 plan;		/* plan to simulate, or 0 */
	const char		*class;		/* fault to inject, or "" */
	const char		*target;	/* its target, or "" */
	const char		*node;
	bool			 approve;	/* approve all proposals */
	enum plan_verdict	 verdict;	/* verdict for every plan */
	const char		*fail_op; /* operation that fails, or "" */
	int64_t			 fail_code;	/* its exit code */
	/*
	 * Callbacks that supply measurements for the simulated state: the
	 * planner's input for a fault, and the guards' facts for a plan.
	 */
	void			(*measure)(void *context,
				    const struct cluster_state *state,
				    const struct row_fault *fault,
				    struct planner_input *asked);
	void			(*facts)(void *context,
				    const struct cluster_state *state,
				    const struct row_plan *plan,
				    struct entry *entry);
	void			*context;
};

/* Callbacks that receive the results as they are produced. */
struct simulate_sink {
	/* after_ms is the time since the start of the simulation. */
	void	(*action)(void *context, int64_t after_ms,
		    const struct row_audit *row);
	/* Called for each guard when a plan is about to start. */
	void	(*guard)(void *context, const struct row_plan *plan,
		    const struct guard_kind *guard,
		    const struct guard_result *response);
	/* Called for each proposed plan, with the simulated state. */
	void	(*plan)(void *context, const struct cluster_state *state,
		    const struct row_plan *plan);
	void	*context;
};

enum simulate_end {
	SIMULATE_NOTHING,	/* nothing to do */
	SIMULATE_WAITS,		/* waiting for approval */
	SIMULATE_DENIED,	/* blocked by a guard */
	SIMULATE_DONE,
	SIMULATE_ESCALATED
};

/*
 * Simulate from the given state at cluster time now_ms.  Returns an enum
 * simulate_end, -ENOENT for an unknown plan, class or node, or -ENOMEM.
 */
int	simulate(const struct cluster_state *state, int64_t now_ms,
	    const struct simulate_options *options,
	    const struct simulate_sink *sink);

#define OBSTACLE_BYTES	128

/* Format a denial, for example "G10 hold: hold 7 is in force". */
void	obstacle_format(const struct guard_result *response,
	    char text[OBSTACLE_BYTES]);
/*
 * Evaluate the guards against the facts in a log entry, as the rules module
 * will when it applies the entry.  Returns the first guard that blocks the plan
 * and writes its description, or returns GUARD_NONE.
 */
enum guard_number obstacle_find(const struct cluster_state *state,
	    const struct row_plan *plan, const struct entry *entry,
	    int64_t now_ms, char text[OBSTACLE_BYTES]);
/*
 * Add a description of the blocking guard to a plan.start entry, for the audit
 * log.  "text" must stay valid until the entry is encoded.
 */
void	obstacle_add(const struct cluster_state *state,
	    const struct row_plan *plan, struct entry *entry, int64_t now_ms,
	    char text[OBSTACLE_BYTES]);

#endif
