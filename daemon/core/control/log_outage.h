/* Connects the local faults, in faults/local_faults.h, to the core. */
#ifndef DROVER_CORE_LOG_OUTAGE_H
#define DROVER_CORE_LOG_OUTAGE_H

#include "core/control/healing.h"

/* Create healing->local, which stays NULL if out of memory. */
void	log_outage_start(struct healing *healing);
/* At each tick, update and notify the local faults. */
void	log_outage_detect(struct healing *healing);
void	log_outage_free(struct healing *healing);

#endif
