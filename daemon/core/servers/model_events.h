/* Reports the models that a backend loads, and why it unloads them. */
#ifndef DROVER_CORE_MODEL_EVENTS_H
#define DROVER_CORE_MODEL_EVENTS_H

#include "core/module.h"

#define UNLOADS_PENDING_MAX	8

/* The unloadings whose reason is not yet known.  Zero it before use. */
struct model_events {
	struct pending_unload {
		char	backend[64];	/* "" if the entry is free */
		char	object[48];
		int64_t	since_ns;	/* CLOCK_BOOTTIME */
	}	pending[UNLOADS_PENDING_MAX];
};

/* Emit the changes.  The model rows must still be those of the last sample. */
void	model_events_emit(struct model_events *events,
	    const struct core_services *core,
	    const struct backend_status *status);
/* After each sample, emit the unloadings that no load has explained in time. */
void	model_events_flush(struct model_events *events,
	    const struct core_services *core);

#endif
