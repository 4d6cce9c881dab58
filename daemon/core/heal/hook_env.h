/*
 * Builds the environment of a notification program for spawn_run().
 * drover-plans(7) and drover-notify(7) list the variables.
 */
#ifndef DROVER_CORE_HOOK_ENV_H
#define DROVER_CORE_HOOK_ENV_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define HOOK_ENV_MAX	24
#define HOOK_ENV_BYTES	768

/* The subject of the notification. */
struct hook_env_subject {
	const char	*what;		/* "fault" or "plan" */
	int64_t		 id;
	const char	*state;
	const char	*node;
	const char	*target;
	const char	*class;
	const char	*text;
	bool		 drill;		/* a drill is the cause */
};

/* This structure points into itself and must not be copied. */
struct hook_env {
	char	*list[HOOK_ENV_MAX + 1];	/* NULL-terminated */
	size_t	 count;
	char	 texts[HOOK_ENV_MAX][HOOK_ENV_BYTES];
};

/* Set the variables for a subject, along with PATH and LANG. */
void	hook_env_init(struct hook_env *variables,
	    const struct hook_env_subject *subject);
/* Add a variable.  A value that is too long is truncated. */
void	hook_env_add(struct hook_env *variables, const char *name,
	    const char *value);
/* Pass on a variable of this process, if it is set.  It is never truncated. */
void	hook_env_inherit(struct hook_env *variables, const char *name);

#endif
