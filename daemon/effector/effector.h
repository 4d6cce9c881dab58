/*
 * The effector runs plan steps on its node, each at most once, and only after
 * the core confirms that the step's start is committed to the log.  See
 * docs/healing.md.  Its journal survives a crash of the effector, the core or
 * the machine, and a result that cannot be determined is reported as unknown.
 */
#ifndef DROVER_EFFECTOR_EFFECTOR_H
#define DROVER_EFFECTOR_EFFECTOR_H

#include <stdbool.h>

#include "process/child.h"

/* Run until SIGTERM or the parent's exit.  Returns an exit status. */
int	effector_run(const struct child_options *options, bool attended);

#endif
