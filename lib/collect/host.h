/*
 * The host collector.  It reads /proc, /sys, PSI and cgroups with pread on
 * descriptors that stay open, and calls statvfs.  A collector belongs to one
 * thread.  It allocates memory only when devices are added or removed.
 *
 * Calls that can block in the kernel run on three separate threads with all
 * signals blocked: one statvfs thread for each of the two directories, and one
 * for the sensors.  A sample uses their latest results, which are normally at
 * most two seconds old.  Results older than 5 seconds (10 for sensors) become
 * NaN.
 */
#ifndef DROVER_COLLECT_HOST_H
#define DROVER_COLLECT_HOST_H

#include "collect/sample.h"

struct host_collector;

struct host_options {
	const char	*root;		/* "" or the root of a test tree */
	/* Path of the model store; NULL or "" for the default. */
	const char	*model_store;
	/* drover's state directory, or NULL. */
	const char	*state_directory;
	/* Where to find the sensors; NULL for /sys below the root. */
	const char	*sysfs;
};

/*
 * Create a collector.  The options are copied.  Waits up to 150 ms for the
 * first results of the threads.  Returns 0 or -ENOMEM.
 */
int	host_collector_open(struct host_collector **collector,
	    const struct host_options *options);
/*
 * Close a collector without blocking for long.  A thread that is stuck in the
 * kernel is abandoned, and frees its resources when it returns.
 */
void	host_collector_close(struct host_collector *collector);

/*
 * Take a sample.  Rates are NaN in the first one.  This never fails: a
 * missing, unreadable or malformed source leaves its metrics NaN.  Backend and
 * GPU metrics are also left NaN.
 */
void	host_collector_sample(struct host_collector *collector,
	    struct sample *sample);
/* Return the monitor of the model store, which the caller may reopen. */
struct filesystem *host_collector_store(struct host_collector *collector);
void	sample_free(struct sample *sample);

/* Describe the system, for example "Debian GNU/Linux 12, Linux 6.1.0". */
void	host_system(const struct host_options *options, char *text,
	    size_t size);

#endif
