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

#include <jansson.h>

/* The default directory for root. */
#define HOOK_DIRECTORY	"/etc/drover/hooks"

/* Get the default hook directory of the current user. */
int	hook_directory(char *path, size_t size);
/*
 * Return true if nothing exists at a path.  That is not certain if the path
 * leads through a broken link or a directory that cannot be searched.
 */
bool	hook_is_absent(const char *path);
/*
 * Find a hook.  Returns 0 with "path" set, or -ENOENT if it is certain that
 * there is none.  Returns -ENOEXEC if it cannot be reached or executed, or
 * -EPERM if it cannot be trusted, with a message in "why".
 */
int	hook_find(const char *directory, const char *op, bool probe,
	    char *path, size_t size, char why[257]);
/*
 * List the hooks of plan steps in a directory, or in the default one for "".
 * The result's object "hooks" maps each name to whether that hook can be run.
 * The caller releases the result.
 */
json_t	*hook_list(const char *configured);

#endif
