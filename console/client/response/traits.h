/*
 * The traits by which the console and droverctl present fault classes,
 * strategies and operations.  They come from faults.def, strategies.def and
 * operations.def, and are looked up by name.  A name that only a newer node
 * knows has no trait, so each trait must be an exception to the general case.
 */
#ifndef DROVER_ANSWER_TRAITS_H
#define DROVER_ANSWER_TRAITS_H

#include <stdbool.h>

/* The traits of FAULT_DISPLAY(). */
enum class_display {
	/* The fault reports that its node is down. */
	CLASS_NODE_LOST,
	/* The fault records a past outage, whose start is its device. */
	CLASS_BOOT,
	/* No replica can serve the model. */
	CLASS_OUTAGE,
	/* Requests fail, even if the routers have not counted an error. */
	CLASS_FAILS_REQUESTS,
	/* The affected models respond, but more slowly than usual. */
	CLASS_SLOWS_MODELS,
	/* The fault is that its model is not loaded. */
	CLASS_WANTS_MODEL,
	/* The cluster has no majority of its voters. */
	CLASS_NO_QUORUM,
	/* The fault's text names a metric that deviates from its baseline. */
	CLASS_ANOMALY,
	/* Writes to the device fail, but loaded models keep serving. */
	CLASS_BLOCKS_WRITES,
	/* The fault has no effect on routing. */
	CLASS_SPARES_ROUTING,
	/* The fault concerns no particular node, so it leads to its model. */
	CLASS_OPENS_MODEL,
	/* The fault's plan adds a replica to the target, or removes one. */
	CLASS_ADDS_REPLICA,
	CLASS_REMOVES_REPLICA
};

/* The traits of STRATEGY_DISPLAY(). */
enum plan_display {
	/* The purpose of the plan is to change the routing. */
	PLAN_ROUTES,
	/* The plan's reason lists the settings that an approval covers. */
	PLAN_LISTS_SETTINGS,
	/* The plan's impact lists the files that it removes. */
	PLAN_LISTS_FILES,
	/* The plan is a part of a drill. */
	PLAN_DRILL
};

/* The traits of OPERATION_DISPLAY(). */
enum step_display {
	/* The step only stops or resumes the routing to its target. */
	STEP_ROUTES,
	/* The step interrupts the requests that are running on its target. */
	STEP_INTERRUPTS,
	/* The step ends only when no requests are running on its target. */
	STEP_AWAITS_IDLE,
	/* The step restarts a backend by the method that its node defines. */
	STEP_RESTARTS,
	/* The step acts only on the model that is its operand. */
	STEP_PER_MODEL
};

bool	traits_class_has(const char *class, enum class_display trait);
bool	traits_plan_has(const char *strategy, enum plan_display trait);
bool	traits_step_has(const char *operation, enum step_display trait);

/* These functions read properties that the daemon uses too. */

/* Return true if the class means that its node is down or isolated. */
bool	traits_class_is_absence(const char *class);
/* Return true if "fault intended" accepts a fault of the class. */
bool	traits_class_takes_mark(const char *class);
/* Return true if the strategy only waits for its fault to clear. */
bool	traits_plan_waits(const char *strategy);
/* Return true if the strategy times the response to a drill's fault. */
bool	traits_plan_observes_drill(const char *strategy);
bool	traits_plan_is_reversible(const char *strategy);
/* Say what a strategy does.  Returns its name if it is unknown. */
const char *traits_plan_help(const char *strategy);
/* Return true if a step only keeps routed requests away from a repair. */
bool	traits_step_only_routes(const char *strategy, const char *operation);

#endif
