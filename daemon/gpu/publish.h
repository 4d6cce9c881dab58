/* Publish gpu.seg, with a row for each GPU and one for this process. */
#ifndef DROVER_GPU_PUBLISH_H
#define DROVER_GPU_PUBLISH_H

#include "gpu/worker.h"
#include "shm/writer.h"

/* The errors of one GPU, from both NVML and the kernel log. */
struct gpu_error_state {
	char			id[48];
	double			reported, logged; /* Xids from each source */
	unsigned int		xid;		/* last shown, or 0 */
	struct gpu_error	worst;		/* of the current sample */
	struct gpu_error	held;		/* worst recent error */
	int64_t			held_ms;
};

struct gpu_publisher {
	struct segment_writer	*writer;
	char			 node[64];
	int64_t			 started_ns;	/* UNIX time */
	struct worker_report	 shown;		/* last published */
	struct kernel_log	 log;
	struct gpu_error_state	 errors[SAMPLER_GPUS_MAX];
};

/* Create the segment at path.  Returns the result of segment_create(). */
int	gpu_publisher_open(struct gpu_publisher *publisher, const char *path,
	    const char *node);

/* Add the errors to a sample, publish it, and raise events for changes. */
int	gpu_publisher_show(struct gpu_publisher *publisher,
	    struct worker_report *report);
/* Publish a hang: all values become NaN, and the process state is HUNG. */
int	gpu_publisher_hung(struct gpu_publisher *publisher,
	    const char *message);

#endif
