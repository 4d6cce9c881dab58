/*
 * The only way for the effector to act for a model server.  Any local user can
 * start a server and choose its files, so root neither follows their paths nor
 * parses their contents.  It determines the user with a server_user_find
 * function, and leaves the work to server_user_run().  All functions block, and
 * return 0 or a negative errno.
 */
#ifndef DROVER_EFFECTOR_SERVER_USER_H
#define DROVER_EFFECTOR_SERVER_USER_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/stat.h>
#include <sys/types.h>

#include "config/config.h"
#include "effector/server/owner.h"
#include "lib/buf.h"
#include "process/identity.h"

/* The directory in STATE that has the last verified user of each backend. */
#define SERVER_USER_DIRECTORY	"server-users"
#define SERVER_TASK_FILES	8
/* The kernel's overflow ID, which is usually that of the user nobody. */
#define SERVER_USER_NOBODY	65534
/* For server_user_find(): ignore any server that listens now. */
#define SERVER_USER_EXITED	(-1)

/* Each function that fills one in needs server_user_free(), even on failure. */
struct server_user {
	struct process_identity	identity;
	/* The server and an O_PATH descriptor of its /proc/PID, or 0 and -1. */
	pid_t			server;
	int			process;
};

/*
 * Find the user of a backend's server.  "state" is the state directory.
 * "known" is a process of the server that the caller has found, or 0 for the
 * server that listens at the backend's URL.
 *
 * A server that listens must have its port opened by root or by its own user;
 * otherwise the result is -EPERM.  For a server that has exited, the user is
 * that of its unit or command, or else the last verified one, or else that of
 * its rootless container engine.  The last verified user also takes precedence
 * over a unit that runs as root.  Returns -ESRCH if there is none.
 */
int	server_user_find(struct server_user *user, const char *state,
	    const struct config_backend_entry *backend, pid_t known);
/* Like server_user_find(), but only for a server that listens. */
int	server_user_find_running(struct server_user *user, const char *state,
	    const struct config_backend_entry *backend);
/*
 * Likewise, given the result of occupant_find() for the backend.  "known" is
 * the server's process if the caller knows it, or 0.
 */
struct occupant;
int	server_user_of_occupant(struct server_user *user, const char *state,
	    const struct config_backend_entry *backend,
	    const struct occupant *occupant, pid_t known);
/* Take the user of a process that is already known to be a server. */
int	server_user_of_process(struct server_user *user, pid_t server);
/* Take the user whose systemd instance or container engine has the owner. */
int	server_user_of_owner(struct server_user *user,
	    const struct owner *owner);
/* Take a user by ID.  One without an account has the rights of no group. */
int	server_user_of_id(struct server_user *user, uid_t uid);
/* Take the owner of a file that the administrator has named. */
int	server_user_of_file(struct server_user *user,
	    const struct stat *status);
void	server_user_free(struct server_user *user);

/* Open the running server's root directory with O_PATH, or return an errno. */
int	server_user_open_root(const struct server_user *user);

/*
 * Store what was verified about a running server, as the backend's record of
 * the given kind, and release "record".  A failure is ignored, because the only
 * consequence of a missing record is a refusal.
 */
void	server_record_write(const char *state,
	    const struct config_backend_entry *backend, const char *kind,
	    json_t *record);
/* Return a record for the caller to release, or NULL if its URL differs. */
json_t	*server_record_read(const char *state,
	    const struct config_backend_entry *backend, const char *kind);

struct server_task {
	/*
	 * Runs in the child, and writes its result to the descriptor "output".
	 * Returns 0 or a negative errno.  It may also replace the process.
	 */
	int		(*run)(void *context, int output);
	void		*context;
	/*
	 * The descriptors that the child keeps, ending at the first 0.  Its
	 * standard descriptors lead to /dev/null, unless "keeps_errors" is set.
	 */
	int		 files[SERVER_TASK_FILES];
	bool		 keeps_errors;
	int		 timeout_ms;	/* 0: no limit */
	/*
	 * Receives the child's output, or NULL.  A growing buffer takes up to
	 * "output_max" bytes.  The user may control the output, so validate it.
	 */
	struct buf	*output;
	size_t		 output_max;
	/* Set after a timeout if the child was waiting rather than running. */
	bool		 blocked;
};

/*
 * Run a task in a child process that has irrevocably become the user.  If
 * "user" is NULL, it becomes nobody, which suits a task that only parses.  If
 * the effector is not root, the child keeps the effector's user.  The child has
 * an empty environment if its user has changed, and cannot be traced.
 *
 * Returns the task's result, -ETIMEDOUT, -EFBIG if the output does not fit, or
 * -ECHILD if the child was killed.  A child that is blocked in the kernel is
 * killed but not awaited.
 */
int	server_user_run(const struct server_user *user,
	    struct server_task *task);
/*
 * Look up the user nobody, which server_user_run() otherwise does on its first
 * call.  Call this before starting threads that run tasks.
 */
void	server_user_prepare(void);
/* Like server_user_run(), for a task that writes exactly "size" bytes. */
int	server_user_run_fixed(const struct server_user *user,
	    struct server_task *task, void *result, size_t size);

#endif
