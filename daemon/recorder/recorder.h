/*
 * The recorder process, the only writer of the flight log and the series.  If
 * it stalls or dies because of a disk problem, the core keeps running.
 */
#ifndef DROVER_RECORDER_RECORDER_H
#define DROVER_RECORDER_RECORDER_H

#include <stdbool.h>

#include "config/config.h"
#include "process/child.h"

/* Run the recorder, taking ownership of config.  Returns an exit status. */
int	recorder_run(const struct child_options *options,
	    struct config *config, bool attended);

#endif
