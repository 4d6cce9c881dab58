/*
 * Runs this node's scrub (see scrub.h), at most one step per sample.  Each
 * step has its own thread, so that a hung disk does not block the core.
 */
#ifndef DROVER_CORE_SCRUBBER_H
#define DROVER_CORE_SCRUBBER_H

#include <stdbool.h>

#include "config/config.h"
#include "core/sample/scrub.h"

#define SCRUBBER_FILE		"scrub.json"
/*
 * While requests are running, the bandwidth is divided by this.  The scrub
 * does not pause, because a node may never be idle.
 */
#define SCRUBBER_BUSY_SHARE	20

/*
 * Return the result of the last completed step, and start the next step if it
 * is due.  The result is valid until the next call. now_ms is UNIX time.  Call
 * from one thread only.
 */
const struct scrub_report *scrubber_poll(const struct config *config,
	    const char *state_directory, bool busy, int64_t now_ms);

#endif
