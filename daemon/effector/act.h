/*
 * Runs one operation, or its probe, in a separate process:
 *	drover-effector --act|--probe STATE CONFIGURATION|- OP NODE
 *	    PLAN.STEP.ATTEMPT TOKEN TARGET ARGUMENT STARTED_MS
 *
 * An operator's hook takes precedence over a built-in operation.  The last
 * line of output is the result text, and the exit status is an enum step_code.
 */
#ifndef DROVER_EFFECTOR_ACT_H
#define DROVER_EFFECTOR_ACT_H

#include "config/config.h"

#define ACT_ARGUMENTS	11
#define ACT_RUNTIME_ENVIRONMENT	"DROVER_RUNTIME_DIRECTORY"

/* Load the configuration, or the defaults for "-".  Returns NULL on error. */
struct config *act_configuration(const char *path);
/* Entry point for --act and --probe.  Does not return. */
void	act_main(int argc, char **argv) __attribute__((noreturn));

#endif
