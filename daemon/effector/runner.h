/*
 * Chooses the user for a model server that drover starts.  In service mode the
 * effector is root, but the server is not unless configured so, because it
 * processes untrusted requests and models.
 */
#ifndef DROVER_EFFECTOR_RUNNER_H
#define DROVER_EFFECTOR_RUNNER_H

#include <stdbool.h>
#include <sys/types.h>

#include "effector/builtin.h"
#include "process/identity.h"

struct runner {
	/* The chosen user differs from the current one. */
	bool		changes;
	/* The user is a fallback, neither configured nor observed. */
	bool		guessed;
	bool		serves;		/* droverd runs as a service */
	char		name[64];
	char		home[256];
	struct process_identity	identity;
};

/*
 * Choose the server's user.  The first choice is the configured user.  The
 * second is the user of the last server that drover started, unless that is
 * root or the service user.  The fallback is the user "ollama" or "nobody",
 * with the GPU groups.  Returns a negative errno if we cannot switch to the
 * user.  In either case, the caller frees "identity" with identity_free().
 */
int	runner_find(struct runner *runner, const struct builtin_case *asked,
	    const struct config_backend_entry *backend);
/*
 * Record the user of a process for future starts.  Call this only for a
 * process that drover started, since any user can listen on a free port.
 */
void	runner_seen(const struct builtin_case *asked,
	    const struct config_backend_entry *backend, pid_t pid);
/* Switch to the chosen user.  Call this in the child, just before exec. */
int	runner_become(const struct runner *runner);

#endif
