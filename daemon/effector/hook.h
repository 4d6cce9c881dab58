/*
 * Hooks are operator-supplied programs that perform an operation, one file per
 * operation name.  See drover-hooks(5).
 *	DIRECTORY/OP NODE PLAN.STEP.ATTEMPT TOKEN TARGET ARGUMENT
 *
 * An optional OP.probe is called in the same way to check whether the
 * operation took effect.  A file that other users could have written is never
 * run.
 */
#ifndef DROVER_EFFECTOR_HOOK_H
#define DROVER_EFFECTOR_HOOK_H

#include <stdbool.h>
#include <stddef.h>

/* The default directory for root. */
#define HOOK_DIRECTORY	"/etc/drover/hooks"

/* Get the default hook directory of the current user. */
int	hook_directory(char *path, size_t size);
/*
 * Find a hook. Returns 0 with "path" set, or -ENOENT if there is none.  Returns
 * -ENOEXEC if it is not executable, or -EPERM if it cannot be trusted, with a
 * message in "why".
 */
int	hook_find(const char *directory, const char *op, bool probe,
	    char *path, size_t size, char why[257]);

#endif
