/*
 * Parameters that are accepted but have no effect, marked IDLE in
 * tables/config.def.
 */
#ifndef DROVER_CONFIG_IDLE_H
#define DROVER_CONFIG_IDLE_H

#include <stdbool.h>

#define IDLE_WORDS	"this parameter has no effect"

/* Return true if the parameter at path ("section.name") has no effect. */
bool	idle_parameter(const char *path);

#endif
