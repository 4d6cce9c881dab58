/* Common startup and configuration loading for droverd's child processes. */
#ifndef DROVER_PROCESS_CHILD_CONFIGURATION_H
#define DROVER_PROCESS_CHILD_CONFIGURATION_H

#include <stdbool.h>

#include "config/config.h"
#include "process/child.h"

/*
 * Load the configuration, log any errors in it, and apply its log settings.
 * Returns the result of config_load().  On success, the caller owns *config.
 */
int	child_configuration(struct config **config, const char *path);
/*
 * Do the same at startup, but fall back to droverd's copy if the file cannot be
 * loaded; see process/config_copy.h.
 */
int	child_first_configuration(struct config **config,
	    const struct child_options *options);
/*
 * Initialize logging, parse the arguments, attach to the parent and load the
 * configuration, which the caller then owns.  Exits on any failure.  name
 * identifies this process in the log (e.g. "gpu"), and parent names its parent
 * in messages.
 */
struct config *child_begin(const char *name, const char *parent, int argc,
	    char **argv, struct child_options *options, bool *attended);

#endif
