/*
 * Replace droverd with a newly installed version, in the same process.  The
 * listening sockets stay open, and the old router and the model servers keep
 * running.  The new version learns about them from an environment variable,
 * whose format is therefore fixed: lines of "socket PORT ADDRESS DESCRIPTOR"
 * and "router PID DESCRIPTOR".
 */
#ifndef DROVER_PARENT_UPGRADE_H
#define DROVER_PARENT_UPGRADE_H

#include "parent/program.h"
#include "parent/replace.h"

/* Return true, and its path, if another file has replaced this program. */
bool	upgrade_is_installed(char path[PROGRAM_PATH_BYTES]);
/* Execute the new program, or exit.  The other children must have exited. */
_Noreturn void upgrade_execute(const char *path, char **argv,
	    const struct process *router, const struct replace *replace);
/* Adopt what the previous version passed on, if anything. */
void	upgrade_adopt(struct process *router, struct ports *ports,
	    struct replace *replace);

#endif
