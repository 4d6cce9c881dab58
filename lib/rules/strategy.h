/*
 * Healing strategies, generated from strategies.def and remedies.def in
 * include/drover/tables.  The functions read only constants and are
 * thread-safe.
 */
#ifndef DROVER_RULES_STRATEGY_H
#define DROVER_RULES_STRATEGY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "rules/plan.h"
#include "rules/row.h"

enum strategy_number {
	STRATEGY_NONE = 0,
#define STRATEGY(NAME, number, name, risk, duration_ms, cost_slot_s, undo, \
    a, b, help)	\
	STRATEGY_##NAME = (number),
#include <drover/tables/strategies.def>
#undef STRATEGY
};

struct strategy {
	enum strategy_number	 number;
	const char		*name;		/* "backend.restart" */
	int64_t			 risk;		/* base risk in points */
	int64_t			 duration_ms;
	int64_t			 cost_slot_s;
	bool			 undo;		/* can be undone */
	/* Parameters of the prior Beta distribution of the success rate. */
	int64_t			 a_milli;
	int64_t			 b_milli;
	const char		*help;
};

enum strategy_takes {
	STRATEGY_TAKES_NOTHING,
	STRATEGY_TAKES_BACKEND,
	STRATEGY_TAKES_NODE
};

enum strategy_aim {
	STRATEGY_AIM_MEND,
	STRATEGY_AIM_ISOLATE,
	STRATEGY_AIM_RELIEVE
};

enum strategy_needs {
	STRATEGY_NEEDS_NOTHING,
	STRATEGY_NEEDS_BACKEND,
	STRATEGY_NEEDS_RESTART
};

/* The properties that strategies.def can give to a strategy. */
enum strategy_trait {
	/*
	 * The plan only waits for its fault to clear.  It is not a repair
	 * attempt, and needs no disk space.
	 */
	TRAIT_WAITS,
	/* The plan only observes its target, which other plans may act on. */
	TRAIT_OBSERVES,
	/* The action depends on the fault's model, GPU or tuning parameter. */
	TRAIT_PER_DEVICE,
	/* Cluster-wide settings may change while the plan runs (G13). */
	TRAIT_IGNORES_SETTINGS,
	/* The plan may act on a flapping fault (G8). */
	TRAIT_DESPITE_FLAPS,
	/* The plan gives up its share of the budget if its node is down. */
	TRAIT_DISPENSABLE,
	/* An operator's plan takes the replica that it names out of memory. */
	TRAIT_UNLOADS,
	/* An operator's plan proceeds if requests do not finish in time. */
	TRAIT_INSISTS,
	/* The undo steps wait for the effector without a time limit. */
	TRAIT_MUST_UNDO,
	/* A series continues after one of its plans has failed or expired. */
	TRAIT_SURVIVES_FAILURE,
	/* Only one plan with this strategy can be active in the cluster. */
	TRAIT_EXCLUSIVE,
	/*
	 * The plan needs an operator's approval under every policy.  In return,
	 * it is exempt from the limits on unattended repairs (G3, G4 and G8),
	 * may take the last replica out of service, and may cut requests.
	 */
	TRAIT_ATTENDED,
	/* If the strategy applies, the planner chooses it before all others. */
	TRAIT_PREFERRED,
	/*
	 * If the strategy applies, the planner chooses it instead of any other
	 * that would need approval too.
	 */
	TRAIT_LAST_RESORT
};

struct strategy_effect {
	enum strategy_number	number;
	enum strategy_takes	takes;
	enum strategy_aim	aim;
	enum strategy_needs	needs;
	int64_t			level;
};

/* Return the strategy's effects as listed in strategies.def, or NULL. */
const struct strategy_effect *strategy_effect(int64_t number);
/* Return whether strategies.def gives the strategy this trait. */
bool	strategy_has(int64_t number, enum strategy_trait trait);
/* Return the strategy with the given number, or NULL. */
const struct strategy *strategy_find(unsigned int number);
/*
 * Return whether the strategy limits the impact of a fault without repairing
 * it.  An operator is then still needed.
 */
bool	strategy_isolates(int64_t number);
/*
 * Return whether the strategy preserves the service but leaves the fault to be
 * repaired.  Such a plan has helped as soon as its steps are done.
 */
bool	strategy_relieves(int64_t number);
/*
 * Return remedy i of a fault class, or NULL past the last.  LATER_REMEDY rows
 * are excluded, so the result is the same in all versions.
 */
const struct strategy *strategy_of_class(unsigned int class, size_t i);
/* Like strategy_of_class(), but with LATER_REMEDY rows, for the planner. */
const struct strategy *strategy_for(unsigned int class, size_t i);

/* Return the prior statistics of an untried strategy. */
struct row_arm strategy_stats_new(int64_t class,
	    const struct strategy *strategy);
/* Decay towards the prior.  Call once for each treated fault of the class. */
void	strategy_stats_decay(struct row_arm *arm);
/* Record a trial of the strategy.  Call strategy_stats_decay() first. */
void	strategy_stats_learn(struct row_arm *arm, enum plan_verdict verdict,
	    int64_t duration_ms, int64_t cost_slot_s, int64_t now_ms);
/* Count an earlier success as a trial that did not help. */
void	strategy_stats_retract(struct row_arm *arm);
/* Return the mean success rate in parts per million. */
int64_t	strategy_stats_mean_ppm(const struct row_arm *arm);

#endif
