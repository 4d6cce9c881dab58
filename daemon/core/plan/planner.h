/*
 * Turn a fault into a plan: choose a strategy, and derive its steps, risk,
 * approval mode and explanation.  The planner does no I/O and derives random
 * numbers from a seed, so the same input gives the same plan in the daemon, in
 * droverctl simulate and in the tests.
 *
 * It chooses the eligible strategy with the lowest expected cost, which is its
 * cost divided by its success rate.  For a low-risk strategy, the rate is
 * sampled from the learned distribution, so that unlikely strategies are tried
 * occasionally.  Otherwise the mean is used; see docs/dev/healing.md 3.9.
 * After a strategy has failed, none with a lower risk is chosen.
 */
#ifndef DROVER_PLAN_PLANNER_H
#define DROVER_PLAN_PLANNER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <jansson.h>

#include <drover/enums.h>

#include "detect/health/diagnosis.h"
#include "lib/time_scale.h"
#include "rules/cluster_state.h"
#include "rules/entry.h"
#include "rules/plan.h"
#include "rules/risk.h"
#include "rules/strategy.h"
#include "text/stored/measurements.h"

#define PLANNER_MODELS_MAX	8
#define PLANNER_ARMS_MAX	8
#define PLANNER_OFFERS_MAX	32
#define PLANNER_WHY_MAX		4096
/* Routine work that has failed is not proposed again for this long. */
#define PLANNER_RETRY_MS	600000
/* Initial backoff after a plan is withdrawn; doubles to PLANNER_RETRY_MS. */
#define PLANNER_WITHDRAWN_MS	policy_time(10000)
/*
 * Percentage of automatically handled faults for which an eligible strategy is
 * chosen uniformly at random, to keep the statistics unbiased.
 */
#define PLANNER_HOLDOUT_PERCENT	5
/* Attempts per hour, after which the fault is escalated to an operator. */
#define PLANNER_TRIES_MAX	3
/* Default model load time, and the lowest assumed disk speed in bytes/s. */
#define PLANNER_LOAD_MS		300000
#define PLANNER_LOAD_BYTES	50000000

/* An in-service backend on another node that has one of the target's models. */
struct planner_offer {
	const char	*node;
	const char	*target;	/* "n2/ollama" */
	const char	*model;
	bool		 ready;		/* loaded and generating */
	int64_t		 free_slots;
};

/* A backend as reported by its node.  Unreported fields are 0. */
struct planner_backend {
	enum drover_backend_kind	 kind;
	enum drover_backend_state	 state;
	enum drover_repair		 repair;
	int64_t				 bytes;	/* size of the loaded models */
	/* The fault's model is not on the backend's disk. */
	bool				 lacks_model;
	/* The unit or container through which it is restarted. */
	char				 owner[64];
	enum drover_owner_state		 owner_state;
};

/* Why the failures of a model's requests are no reason for a restart. */
enum planner_doubt {
	PLANNER_DOUBT_NONE,
	PLANNER_DOUBT_OUTDATED,		/* they precede a successful restart */
	PLANNER_DOUBT_UNCONFIRMED,	/* only clients get an error */
	PLANNER_DOUBT_UNCHANGED		/* a restart has not cured them */
};

/* What the routers report about the requests on a backend. */
struct planner_traffic {
	/* The ID of a long request that keeps the others waiting, or "". */
	char	blocker[64];
	/* There is a blocker, and the backend is still producing tokens. */
	bool	is_generating;
	/* There is no blocker, only more requests than the backend serves. */
	bool	overloaded;
	/* The routers send the backend one request at a time. */
	bool	is_serial;
	enum planner_doubt doubt;
};

/* The planner's input: a fault and what is known about its target. */
struct planner_input {
	const struct cluster_state	*state;
	const struct row_fault	*fault;
	/*
	 * If a backend causes a fault of a router, "fault" points to this copy,
	 * whose target is that backend.
	 */
	struct row_fault	 located;
	struct diagnosis	 diagnosis;
	/* The server is dead, and at least one other has crashed too. */
	bool			 is_mass_crash;
	/* A failed plan whose obstacle has since been removed, or 0. */
	int64_t			 retry;
	int64_t			 now_ms;	/* cluster time */
	const char		*seed;		/* the cluster's seed */
	struct policy		 policy;
	/* Per strategy, why the configuration forbids it, or NULL. */
	const char		*bars[PLANNER_ARMS_MAX];
	/*
	 * Models that the target has loaded, or had loaded before the fault.
	 * For a node, this includes the models of all its backends.
	 */
	const char		*models[PLANNER_MODELS_MAX];
	size_t			 model_count;
	struct planner_offer	 offers[PLANNER_OFFERS_MAX];
	size_t			 offer_count;
	/* set if the target is a backend */
	struct planner_backend	 backend;
	struct planner_traffic	 traffic;
	/* The configuration forbids unloading models. */
	bool			 keeps_models;
	const char		*store;		/* model directory, or "" */
	/* The node reports that cleaning the store would free nothing. */
	bool			 store_clean;
	/* The digest of the files that cleaning would remove, or 0. */
	int64_t			 cleanup;
	int64_t			 target_slots;	/* the target's ready slots */
	int64_t			 ready_slots;	/* including other replicas */
	int64_t			 needed_slots;
	bool			 voter;
	bool			 is_leader;	/* leads a multi-node cluster */
	/* The fault was escalated, so its old plans still count. */
	bool			 again;
	int64_t			 tries;	/* per step; 0 for the default */
	/*
	 * If "fixed" is set, these statistics replace those in the shared
	 * state.  Strategies that are not listed start from their priors.
	 */
	const struct row_arm	*arms;
	size_t			 arm_count;
	bool			 fixed;
	bool			 steady;	/* disable exploration */
	/* The strategy that an operator requested, or STRATEGY_NONE. */
	enum strategy_number	 wanted;
	/* For a rollout: the versions, and the slowdown allowed in percent. */
	const char		*old_version, *new_version;
	int			 tolerance;
};

/* The evaluation of one candidate strategy. */
struct planner_arm {
	const struct strategy	*strategy;
	struct row_arm		 arm;
	const char		*excluded;	/* why excluded, or NULL */
	double			 success;	/* sampled or mean rate */
	double			 score;		/* expected slot-seconds */
	struct risk		 risk;
};

struct planner_plan {
	struct planner_arm	 arms[PLANNER_ARMS_MAX];
	size_t			 arm_count;
	size_t			 chosen;
	struct row_step		 steps[PLAN_STEPS_MAX];
	size_t			 step_count;
	enum plan_mode		 mode;
	int64_t			 risk;
	int64_t			 cost_slot_s;
	int64_t			 gain_slot_s;
	int64_t			 priority_milli;
	bool			 explores;	/* chosen at random */
	/* If no plan is made, keep the fault open instead of escalating it. */
	bool			 waits;
	/* "reason" starts with what the effector refused. */
	bool			 cites_refusal;
	char			 text[PLAN_TEXT_MAX + 1];
	char			 reason[513];
	char			 why[PLANNER_WHY_MAX + 1];
	char			 measurements[MEASUREMENTS_BYTES];
};

/*
 * Make a plan.  Returns 0, -ENOMEM, or -ENOENT if no strategy is left, in
 * which case plan->reason explains why.
 */
int	planner_make(const struct planner_input *asked,
	    struct planner_plan *plan);
/* Return why the diagnosis rules out a restart or an unload, or NULL. */
const char *planner_check_cause(const struct planner_input *asked);
/* Build the plan.propose log entry.  Its strings point into "plan". */
int	planner_entry(const struct planner_input *asked,
	    const struct planner_plan *plan, struct entry *entry);
/* Return the fault's current priority, in thousandths of a point. */
int64_t	planner_priority(const struct planner_input *asked);
/* Return whether a class describes normal operation, which needs no plan. */
bool	planner_ignores(int64_t class);
/*
 * Return whether a fault is open, not held, and not covered by any plan.  The
 * caller checks whether it must wait for its cause.
 */
bool	planner_wants(const struct cluster_state *state,
	    const struct row_fault *fault);
/* Like planner_wants(), for a fault escalated because no plan was possible. */
bool	planner_wants_again(const struct cluster_state *state,
	    const struct row_fault *fault, int64_t now_ms);

/* cover.c */

/* Return whether a plan for another device of this target covers the fault. */
bool	cover_is_shared(const struct row_plan *plan,
	    const struct row_fault *fault);
/* Return another fault's plan that also covers this fault, or NULL. */
const struct row_plan *cover_find(const struct cluster_state *state,
	    const struct row_fault *fault);
/*
 * Return the plan to show for a fault that has none of its own, or NULL.  This
 * includes a plan for another class that applies one of the fault's remedies.
 */
const struct row_plan *cover_find_shown(const struct cluster_state *state,
	    const struct row_fault *fault);
/*
 * Return a live plan that takes the same action as the given one and will
 * start no later, or NULL.  A plan that is not proposed yet has the id 0.
 */
const struct row_plan *cover_find_duplicate(const struct cluster_state *state,
	    const struct row_plan *plan);

/* snapshot.c */
struct snapshot;

/* Returns a new reference, or NULL if out of memory. */
json_t	*snapshot_write(const struct planner_input *asked);

/* Returns 0, -ENOMEM, or -EINVAL if malformed or of another version. */
int	snapshot_read(struct snapshot **snapshot, const json_t *value);
void	snapshot_free(struct snapshot *snapshot);
/* Return the planner's input, which is valid until the snapshot is freed. */
const struct planner_input *snapshot_case(const struct snapshot *snapshot);

#endif
