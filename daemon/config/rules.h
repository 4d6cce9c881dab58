/* Validates constraints that involve several values. */
#ifndef DROVER_CONFIG_RULES_H
#define DROVER_CONFIG_RULES_H

#include "config/origin.h"

/* Check all constraints, skipping values that were already rejected. */
void	rules_check(const struct config *config, const struct origin *origin,
	    struct complaints *complaints);
/* Return true if the rule is broken, with a one-line explanation in "why". */
bool	rules_broken(const struct config *config,
	    const struct config_rule *rule, char *why, size_t size);

/* Return NULL if pattern matches a fault class, or else the closest class. */
const char *rules_class_meant(const char *pattern);

/* Return the position of a member of a list item.  The names must exist. */
const struct mark *rules_mark(const struct origin *origin,
	    const char *list_name, size_t item, const char *name);
/* Check the notify list.  Defined in rules_notify.c. */
void	rules_check_notify(const struct config *config,
	    const struct origin *origin, struct complaints *complaints);

#endif
