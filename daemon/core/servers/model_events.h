/*
 * Reports the models that a backend loads and unloads.  Ollama's list of models
 * and its usual log do not distinguish an eviction from a request to unload, so
 * the only reasons that can be given are a plan and the end of the keep-alive
 * time.
 */
#ifndef DROVER_CORE_MODEL_EVENTS_H
#define DROVER_CORE_MODEL_EVENTS_H

#include "core/module.h"

#define UNLOADS_PENDING_MAX	8
#define MODEL_EXPIRIES_MAX	32

/* What is known about the keep-alive time of a model that was unloaded. */
enum keep_alive { KEEP_ALIVE_UNKNOWN, KEEP_ALIVE_RUNNING, KEEP_ALIVE_ENDED };

/* Zero it before use.  An entry is free if its backend is "". */
struct model_events {
	/* Recent unloads, which wait to see if another model is loaded. */
	struct pending_unload {
		char		backend[64];
		char		object[48];
		enum keep_alive	keep_alive;
		int64_t		since_ns;	/* CLOCK_BOOTTIME */
	}	pending[UNLOADS_PENDING_MAX];
	/* The listed expiry times, unless the model has stayed beyond them. */
	struct model_expiry {
		char		backend[64];
		char		model[MODEL_NAME_BYTES];
		int64_t		expires_ns;	/* UNIX time */
		double		probes;		/* of the backend */
		bool		is_listed;	/* in this sample */
	}	expiries[MODEL_EXPIRIES_MAX];
};

/* Emit the changes.  The model rows must still be those of the last sample. */
void	model_events_emit(struct model_events *events,
	    const struct core_services *core,
	    const struct backend_status *status);
/* After each sample, report the unloads that no load has followed in time. */
void	model_events_flush(struct model_events *events,
	    const struct core_services *core);

#endif
