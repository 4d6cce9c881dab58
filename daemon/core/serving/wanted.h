/* Maps a model name to its placement in the shared state. */
#ifndef DROVER_CORE_WANTED_H
#define DROVER_CORE_WANTED_H

#include <stdbool.h>

#include "rules/entry.h"
#include "rules/model.h"

/*
 * Store the canonical form of a model name, such as "llama3" for
 * "Llama3:latest".  Returns false if it is too long.
 */
bool	wanted_name(const char *model, char name[ENTRY_NAME_MAX + 1]);
/* Return the placement for any spelling of a model name, or NULL. */
const struct row_placement *wanted_find(const struct cluster_state *shared,
	    const char *model);

#endif
