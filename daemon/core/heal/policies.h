/* Determines which policy of the configuration applies to a fault. */
#ifndef DROVER_CORE_POLICIES_H
#define DROVER_CORE_POLICIES_H

#include <stdbool.h>
#include <stddef.h>

#include <drover/enums.h>

#include "config/config.h"
#include "rules/cluster_state.h"
#include "rules/risk.h"
#include "rules/row.h"
#include "rules/strategy.h"

/*
 * Get policy i in evaluation order, with its class pattern.  The built-in
 * policy is last.  Returns false if there is no such policy.
 */
bool	policies_get(const struct config *config, size_t i,
	    struct policy *policy, const char **pattern);

/*
 * Return the first policy that matches a class such as "disk.full", or else
 * the built-in policy "default".  Its strings point into config.
 */
struct policy policies_find(const struct config *config, const char *class);

/*
 * Return a text that names the fault_tolerance setting that forbids using this
 * strategy automatically for this class, whatever its steps, or NULL if there
 * is none.
 */
const char *policies_check_strategy(const struct config *config,
	    unsigned int class, enum strategy_number strategy);
/* Likewise for a setting that forbids one of the steps of a plan. */
const char *policies_check_steps(const struct config *config,
	    const char *target, const struct row_step *steps, size_t count);
/* Apply both checks to a stored plan. */
const char *policies_check_plan(const struct config *config,
	    const struct cluster_state *state, const struct row_plan *plan);
/*
 * Build the steps of each strategy that applies, and bar those that a setting
 * forbids.  The input must be complete, including its offers.
 */
struct planner_input;
void	policies_bar_strategies(const struct config *config,
	    struct planner_input *input);
/* Return true if the fault is neither healed nor escalated. */
bool	policies_ignore(const struct config *config,
	    const struct row_fault *fault);

/* Return a self_healing interval, or 0 for no wait if it has its default. */
int64_t	policies_monitoring_ms(const struct config *config);
int64_t	policies_learning_ms(const struct config *config);
/* Return true if the last attempt on the target is within healing_interval. */
bool	policies_is_early(const struct config *config,
	    const struct cluster_state *state, const struct row_fault *fault,
	    int64_t now_ms);
/*
 * Predict whether a hang of the backend would be repaired without an operator
 * or a delay.
 */
struct drover_backend_row;
bool	policies_repair_at_once(const struct config *config,
	    const struct cluster_state *state,
	    const struct drover_backend_row *row, int64_t now_ms);

/* repair.c: names what starts each local backend, for the row of its node. */

/*
 * List the unit or command of each backend, as in "a=a.service;b=ollama serve".
 * Secrets are masked.  A command that is too long or has quotes ends in "...",
 * and entries that do not fit are omitted.
 */
void	repair_list_launchers(const struct config *config, char *text,
	    size_t size);
/* Append the discovered owners to that list, those of faulty backends first. */
struct backend_status;
void	repair_list_owners(const struct backend_status *backends, size_t count,
	    char *text, size_t size);
/* Copy the name that the list has for a backend, or "". */
void	repair_find_launcher(const char *list, const char *backend, char *text,
	    size_t size);

#endif
