/* Publish gpu.seg, with a row for each GPU and one for this process. */
#ifndef DROVER_GPU_PUBLISH_H
#define DROVER_GPU_PUBLISH_H

#include "gpu/worker.h"
#include "shm/writer.h"

struct gpu_publisher {
	struct segment_writer	*writer;
	char			 node[64];
	int64_t			 started_ns;	/* UNIX time */
	struct worker_report	 shown;		/* last published */
};

/* Create the segment at path.  Returns the result of segment_create(). */
int	gpu_publisher_open(struct gpu_publisher *publisher, const char *path,
	    const char *node);
void	gpu_publisher_close(struct gpu_publisher *publisher);

/* Publish a sample, and raise events for new Xid errors and lost GPUs. */
int	gpu_publisher_show(struct gpu_publisher *publisher,
	    const struct worker_report *report);
/* Publish a hang: all values become NaN, and the process state is HUNG. */
int	gpu_publisher_hung(struct gpu_publisher *publisher,
	    const char *message);

#endif
