/*
 * Remember GPUs whose NVML calls hung, in RUNTIME_DIRECTORY/gpu.hung.  A
 * restarted sampler skips them for a while, so that one faulty GPU does not
 * prevent monitoring of the others.
 */
#ifndef DROVER_GPU_HUNG_H
#define DROVER_GPU_HUNG_H

#include <stdint.h>

#define HUNG_LEAVE_NS	INT64_C(600000000000)

struct hung {
	uint32_t	gpus;		/* bit n is gpu/n */
	int64_t		until_ns;	/* CLOCK_BOOTTIME */
};

/* Load the set of hung GPUs.  It is empty if the file is missing or expired. */
void	hung_read(struct hung *hung, const char *directory, int64_t now_ns);
/* Add a GPU to the set.  Returns 0 or a negative errno. */
int	hung_add(const char *directory, int gpu, int64_t now_ns);

#endif
