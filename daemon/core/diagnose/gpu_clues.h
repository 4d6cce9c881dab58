/*
 * Supplies the diagnosis of a backend with what only the core knows about the
 * GPUs: who holds their memory, their clocks under load, their errors, and
 * where its models run.  See struct gpu_symptoms.
 */
#ifndef DROVER_CORE_GPU_CLUES_H
#define DROVER_CORE_GPU_CLUES_H

#include "core/module.h"

/* The times are UNIX times. */
struct gpu_history {
	/* Requests come in bursts, so the last sample under load is kept. */
	struct sample_device	sample;
	int64_t			loaded_ms;
	double			top_mhz;	/* the best clock under load */
	/* A hash of the driver's latest error, and when that appeared. */
	uint64_t		error;
	int64_t			error_ms;
};

/* Zero it before use. */
struct gpu_clues {
	struct gpu_history	*gpus;
	size_t			 count, capacity;
};

/* Call this at each tick. */
void	gpu_clues_sample(struct gpu_clues *clues,
	    const struct core_services *core);
/*
 * Return a new object for the member "gpu" of a request for a diagnosis.
 * "device" is the model that the fault concerns, or "", and onset_ms is the
 * UNIX time at which the fault began.
 */
json_t	*gpu_clues_describe(const struct gpu_clues *clues,
	    const struct core_services *core,
	    const struct backend_status *status, const char *device,
	    int64_t onset_ms);
void	gpu_clues_free(struct gpu_clues *clues);

#endif
