/* Finds out which programs use the memory of this machine or of a GPU. */
#ifndef DROVER_CORE_CONSUMERS_H
#define DROVER_CORE_CONSUMERS_H

#include "collect/backend.h"
#include "shm/table_rows.h"

#define CONSUMERS_MAX	16

/* All processes of one backend, or all other processes of one name. */
struct consumer {
	char	name[64];
	bool	is_backend;
	int	pid;		/* of the largest process */
	double	pid_bytes;
	double	bytes;
};

/* The largest consumers, in descending order. */
struct consumers {
	struct consumer	list[CONSUMERS_MAX];
	size_t		count;
};

/*
 * Measure the main memory that the kernel cannot drop, which excludes mapped
 * model files.  This reads /proc for every process, so call it rarely.
 */
void	consumers_of_host(struct consumers *consumers,
	    const struct backend_status *backends, size_t count);
/* Sum up the rows of the gpu_process table that belong to one GPU. */
void	consumers_of_gpu(struct consumers *consumers,
	    const struct table_rows *processes, const char *gpu);

#endif
