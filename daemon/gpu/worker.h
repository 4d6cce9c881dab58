/*
 * The sampling thread.  A call into a driver may never return, and then only
 * process exit can get rid of the thread.  The owner therefore never waits for
 * it, but polls worker->news, collects reports, and calls gpu_worker_stuck()
 * periodically.
 */
#ifndef DROVER_GPU_WORKER_H
#define DROVER_GPU_WORKER_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "gpu/hung.h"
#include "gpu/sampler.h"

enum worker_state {
	WORKER_OPENING,
	WORKER_SAMPLING,
	WORKER_ABSENT,		/* nothing to sample on this machine */
	WORKER_FAILED
};

struct worker_report {
	enum worker_state	state;
	/* The reason for ABSENT or FAILED. */
	char			why[SAMPLER_WHY_BYTES];
	char			driver[32];
	struct sample_device	devices[SAMPLER_GPUS_MAX];
	size_t			count;
};

struct gpu_worker {
	int			 news;		/* an eventfd to poll */
	struct nvml_call	 call;
	_Atomic(int64_t)	 interval_ns;	/* can be changed at any time */
	struct sampler_options	 options;
	struct hung		 hung;		/* GPUs to skip */
	/* The rest is private to the worker.  The mutex protects report. */
	pthread_mutex_t		 mutex;
	struct worker_report	 report;
	struct sampler		 sampler;
	struct sample_device	 taken[SAMPLER_GPUS_MAX];
	int64_t			 opened_ns;
};

/*
 * Start the thread.  *worker must stay valid until the process exits.  The
 * GPUs in hung are skipped until that set expires.
 */
int	gpu_worker_start(struct gpu_worker *worker,
	    const struct sampler_options *options, const struct hung *hung,
	    int64_t interval_ns);
/* If there is a new report, copy it and return true.  This never blocks. */
bool	gpu_worker_poll(struct gpu_worker *worker,
	    struct worker_report *report);
/*
 * Return true if a driver call has been running for longer than timeout_ns, and
 * describe the call in text.
 */
bool	gpu_worker_stuck(struct gpu_worker *worker, int64_t timeout_ns,
	    char *text, size_t size);

#endif
