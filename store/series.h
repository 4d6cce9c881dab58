/*
 * Long-term metric storage in RRD files.  There is one file for the node, and
 * one for each of its devices and backends.  A Raft member also stores the key
 * metrics of the other nodes in the same layout, and the cluster's traffic:
 *
 *	DIRECTORY/NODE/node.rrd
 *	DIRECTORY/NODE/disk-sda.rrd, backend-ollama.rrd ...
 *	DIRECTORY/@cluster/model-NAME-HASH.rrd, for the traffic of each model
 *
 * The input is the images that are written to or read from the flight log.
 * Rows are written in batches, which are staggered so that the files are not
 * all written at once.  Rows that were still buffered at a restart are
 * recovered from the flight log; see series_since().
 *
 * Only one thread of one process may use a set.  An error in one file is
 * reported through the complain callback and retried with the next batch.  It
 * does not affect other files.
 */
#ifndef DROVER_STORE_SERIES_H
#define DROVER_STORE_SERIES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "store/flight_image.h"

/* The longest time for which a row of another node waits for its batch. */
#define SERIES_BUFFERED_S	6000

struct flight_reader;
struct series_set;

struct series_options {
	const char	*directory;
	/* The node whose metrics are all recorded. */
	const char	*node;
	/* Also record devices, backends and other nodes. */
	bool		 devices;
	int64_t		 interval_ms;	/* see series_set_interval() */
	unsigned int	 batch;		/* rows per batch; 0 means 60 */
	/*
	 * When one file is due, also write up to this many others that have at
	 * least half a batch.  This helps when starting a write is expensive.
	 */
	unsigned int	 along;
	/*
	 * Returns UNIX time; NULL means the system clock.  Rows with a future
	 * time are not written.
	 */
	int64_t		(*now_ns)(void *context);
	/* Reports a problem with a file.  An error of 0 reports recovery. */
	void		(*complain)(void *context, int error,
			    const char *file, const char *what);
	/* Returns whether a file of this size may be created.  May be NULL. */
	bool		(*reserve)(void *context, uint64_t bytes);
	/* Likewise for a copy, which must not displace other data. */
	bool		(*can_spare)(void *context, uint64_t bytes);
	void		*context;
};

/* Open a set and create its directory.  The option strings are copied. */
int	series_open(struct series_set **set,
	    const struct series_options *options);
/*
 * Write all complete rows and free the set.  No new files are created here:
 * shutdown must be quick, and their rows are still in the flight log.  The many
 * files of other nodes' devices are not written, for the same reason.
 */
void	series_close(struct series_set *set);

/* Set the time between samples, so that a long one is not seen as a gap. */
void	series_set_interval(struct series_set *set, int64_t interval_ms);
/* Add the samples of an image, skipping any that were already added. */
void	series_add_image(struct series_set *set,
	    const struct flight_image *image);
/* Write all complete rows of one node, or of all nodes if node is NULL. */
int	series_flush(struct series_set *set, const char *node);

/*
 * Return the UNIX time in ns from which the flight log must be replayed after
 * a restart, or 0 to replay all of it.
 */
int64_t	series_since(struct series_set *set);
/*
 * Add the images of the flight log from that time on, and return their number.
 * Unlike series_add_image(), this skips the counts that the files already have.
 */
uint64_t series_replay(struct series_set *set, struct flight_reader *reader,
	    int64_t since_ns);

#endif
