/*
 * Runs the scrub of a model store (see scrub.h), at most one step per sample.
 * Each step has its own thread, so that a hung disk does not block the core.
 */
#ifndef DROVER_CORE_SCRUBBER_H
#define DROVER_CORE_SCRUBBER_H

#include <stdbool.h>

#include "config/config.h"
#include "core/sample/scrub.h"

/*
 * While requests are running, the bandwidth is divided by this.  The scrub
 * does not pause, because a node may never be idle.
 */
#define SCRUBBER_BUSY_SHARE	20

/* While a step runs, scrub, order and made belong to its thread. */
struct scrubber {
	struct scrub		*scrub;
	uint64_t		 store_hash;
	struct scrub_order	 order;
	_Atomic bool		 runs;
	struct scrub_report	 made;
	struct scrub_report	 shown;	/* result of the last step */
};

struct scrubber_input {
	const char	*store, *file;	/* see scrub_new() */
	bool		 busy;
	int64_t		 now_ms;	/* UNIX time */
};

/* Update "shown", and start the next step if it is due. */
void	scrubber_poll(struct scrubber *scrubber, const struct config *config,
	    const struct scrubber_input *input);

#endif
