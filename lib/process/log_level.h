/* Lets frequently run code skip a call to log_debug() that would do nothing. */
#ifndef DROVER_PROCESS_LOG_LEVEL_H
#define DROVER_PROCESS_LOG_LEVEL_H

#include <stdbool.h>

#include "process/log.h"

/* Only log_init() and log_level_set() change it. */
extern _Atomic enum log_level log_level;

static inline bool
log_has_debug(void)
{
	return log_level >= LOG_LEVEL_DEBUG;
}

#endif
