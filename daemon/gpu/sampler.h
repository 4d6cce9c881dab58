/*
 * Sample GPUs through NVML.  Apart from NVML calls, this code does no I/O: it
 * does not log, publish or wait, so it can run in a thread that may hang.
 */
#ifndef DROVER_GPU_SAMPLER_H
#define DROVER_GPU_SAMPLER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "collect/sample.h"
#include "gpu/nvml.h"

#define SAMPLER_GPUS_MAX	32
#define SAMPLER_WHY_BYTES	96

struct sampler_gpu {
	struct nvml_device	*device;
	char			 label[64];
	double			 xid_errors;	/* count since startup */
	double			 xid_last;	/* NaN if none yet */
	bool			 lost;
	bool			 left;		/* skipped because it hung */
};

struct sampler {
	struct nvml		 nvml;
	struct nvml_event_set	*events;	/* NULL if unsupported */
	struct sampler_gpu	 gpus[SAMPLER_GPUS_MAX];
	size_t			 count;
	bool			 watched;	/* Xid events are registered */
	char			 driver[32];
};

/*
 * Initialize NVML.  Bit n of leave is set if gpu/n must not be queried.
 * Returns -ENODEV if there is no library, driver or GPU; any other error is a
 * fault.  On error, why receives the reason.
 */
int	sampler_open(struct sampler *sampler, struct nvml_call *call,
	    const char *library, uint32_t leave, char *why);
void	sampler_close(struct sampler *sampler);

/*
 * Sample every GPU into devices, which must hold SAMPLER_GPUS_MAX entries.
 * Unavailable values are NaN.  Returns the number of GPUs.
 */
size_t	sampler_read(struct sampler *sampler, struct sample_device *devices);
/* Check for lost GPUs, which can recover only if the library is reopened. */
bool	sampler_lost_any(const struct sampler *sampler);

#endif
