/*
 * Finds the processes that belong to a model server.  Ollama runs each model in
 * a child, "ollama runner" or (since 0.30) llama-server.  These runners survive
 * when the server is killed, and keep using memory and CPU time.
 */
#ifndef DROVER_EFFECTOR_FAMILY_H
#define DROVER_EFFECTOR_FAMILY_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#include "effector/supervised.h"

#define FAMILY_MAX	64
/* Size of a buffer for a command line or an environment. */
#define FAMILY_WORDS_BYTES	65536

struct family {
	struct supervised_child	members[FAMILY_MAX];
	size_t			count;
};

/*
 * Return true if drover started the process, or one of its ancestors, as the
 * named backend.
 */
bool	family_is_started(pid_t pid, const char *name);
/* Find all descendants of a running server. */
void	family_of(struct family *family, pid_t server);
/*
 * Find the leftovers of a server that drover started: the processes in its
 * session that have the backend's name in their environment.
 */
void	family_of_session(struct family *family,
	    const struct supervised_child *server, const char *name);
/*
 * Find runners whose server has exited and that have the same user, network
 * namespace and OLLAMA_HOST as the given server.
 */
void	family_orphans(struct family *family, pid_t server);
/*
 * Find the descendant of a server whose --model option is the given path or
 * model name.  Returns 0 or -ESRCH.
 */
int	family_runner(struct supervised_child *runner, pid_t server,
	    const char *model);
/* Send SIGKILL to the members that are still alive.  Returns their number. */
size_t	family_end(const struct family *family);

#endif
