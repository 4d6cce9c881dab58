/* Node metrics aggregated from the node's backends and GPUs. */
#ifndef DROVER_CORE_SUMMARY_H
#define DROVER_CORE_SUMMARY_H

#include <stddef.h>

#include "collect/backend.h"
#include "collect/sample.h"

/* Check whether any of the GPUs is more than an integrated one. */
bool	summary_has_compute_gpu(const struct sample_device *gpus, size_t count);
/* Check for an integrated GPU that leaves the models to a better one. */
bool	summary_gpu_is_spare(const struct sample_device *gpus, size_t count,
	    size_t gpu);
/* Fill in the GPU metrics of sample->node. */
void	summary_of_gpus(struct sample *sample,
	    const struct sample_device *gpus, size_t count);
/* Fill in the backend metrics of sample->node. */
void	summary_of_backends(struct sample *sample,
	    const struct backend_status *statuses, size_t count);

#endif
