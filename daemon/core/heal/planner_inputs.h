/*
 * Stores the planner's inputs as JSON files in inputs/ in the state directory.
 * A file is named after the resulting plan, or after "f" and the fault's id if
 * no plan resulted.  The oldest files beyond PLANNER_INPUTS_MAX are deleted.
 * The files are only informational, so losing one is harmless.
 */
#ifndef DROVER_CORE_PLANNER_INPUTS_H
#define DROVER_CORE_PLANNER_INPUTS_H

#include <stdbool.h>

#include <jansson.h>

#define PLANNER_INPUTS_MAX	4000
#define PLANNER_INPUTS_NAME_MAX	24

/*
 * Save an input. name must satisfy planner_inputs_is_name().  Returns 0 or a
 * negative errno.
 */
int	planner_inputs_save(const char *state_directory, const char *name,
	    const json_t *input);
/* Return a new reference to an input, or NULL if it is missing or invalid. */
json_t	*planner_inputs_load(const char *state_directory, const char *name);
/* Return true for names such as "41" and "f12". */
bool	planner_inputs_is_name(const char *name);

#endif
