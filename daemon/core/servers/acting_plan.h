/* Finds out whether a plan may explain what a local server has just done. */
#ifndef DROVER_CORE_SERVERS_ACTING_PLAN_H
#define DROVER_CORE_SERVERS_ACTING_PLAN_H

#include "core/module.h"

/*
 * Check whether a plan is acting on this node, or has just done so.  Unless
 * "target" is NULL, the plan must be for that backend or for the whole node.
 */
bool	is_plan_acting(const struct core_services *core, const char *target);

#endif
