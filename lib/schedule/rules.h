/*
 * The scheduler's optional rules, which rules.def lists.
 *
 * Only a build with tests can switch rules off.  It reads their names,
 * separated by commas, from the environment variable DROVER_TEST_RULES_OFF.
 */
#ifndef DROVER_SCHEDULE_RULES_H
#define DROVER_SCHEDULE_RULES_H

#include <stdbool.h>

enum optional_rule {
#define RULE(NAME, constants, program, case, description)	RULE_##NAME,
#include "schedule/rules.def"
#undef RULE
	RULE_COUNT
};

/* The result is fixed before main() starts, so any thread may call this. */
bool	rule_is_on(enum optional_rule rule);

#endif
