/*
 * Builds the environment of a notification program for spawn_run().
 * drover-plans(7) and drover-notify(7) list the variables.
 */
#ifndef DROVER_CORE_HOOK_ENV_H
#define DROVER_CORE_HOOK_ENV_H

#include <stddef.h>
#include <stdint.h>

#define VARIABLES_MAX	24
#define VARIABLE_BYTES	640

/* The subject of the notification. */
struct variables_subject {
	const char	*what;		/* "fault" or "plan" */
	int64_t		 id;
	const char	*state;
	const char	*node;
	const char	*target;
	const char	*class;
	const char	*text;
};

/* This structure points into itself and must not be copied. */
struct variables {
	char	*list[VARIABLES_MAX + 1];	/* NULL-terminated */
	size_t	 count;
	char	 texts[VARIABLES_MAX][VARIABLE_BYTES];
};

/* Set the variables for a subject, along with PATH and LANG. */
void	variables_make(struct variables *variables,
	    const struct variables_subject *subject);
/* Add a variable.  A value that is too long is truncated. */
void	variables_add(struct variables *variables, const char *name,
	    const char *value);

#endif
