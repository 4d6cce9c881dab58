/*
 * Replace the running router without downtime.  A new router starts with the
 * same sockets, and once it is ready the old one is signalled.  The old router
 * stops accepting connections, finishes its requests and exits.  It is tracked
 * here until then, even if droverd itself is replaced by a new version.
 */
#ifndef DROVER_PARENT_REPLACE_H
#define DROVER_PARENT_REPLACE_H

#include "parent/process.h"
#include "process/program.h"

/* Maximum number of draining routers.  Beyond that, one is killed. */
#define REPLACE_FORMERS_MAX	4
/* A new router that is not ready after this long is killed. */
#define REPLACE_READY_S		60
/* The delay after an optional replacement has failed doubles each time. */
#define REPLACE_RETRY_MIN_S	2
#define REPLACE_RETRY_MAX_S	60
/*
 * With this variable, "droverd -n" rejects only a configuration with which it
 * cannot start, or whose meaning would change.  The value is the running
 * version.  packaging/upgrade-service sets it too.
 */
#define REPLACE_CHECK_ENVIRONMENT	"DROVER_UPGRADE_CHECK"

struct replace {
	struct process	*process;	/* the router being replaced */
	/* The new router; valid while in_progress is set. */
	struct process	 next;
	bool		 in_progress;
	bool		 again;		/* another one is pending */
	/* The configuration was reloaded after "next" had started. */
	bool		 missed_reload;
	/* The last new router never became ready. */
	bool		 failed;
	/* droverd needs the replacement, and not only the router itself. */
	bool		 required;
	/* The delay before the next optional attempt or 0, and its end. */
	int64_t		 retry_s, retry_ns;
	/* A router from before an upgrade still accepts connections. */
	bool		 adopted;
	/* The old routers, which may still need the monitor or an opener. */
	struct process	 formers[REPLACE_FORMERS_MAX];
	size_t		 former_count;
};

/* Adopt the sockets and routers of the previous version, if there was one. */
void	replace_init(struct replace *replace, struct process *router,
	    struct ports *ports);
/* Start a replacement.  If the router is not running, just start it. */
void	replace_begin(struct replace *replace, int64_t now_ns);
/*
 * Read the messages of the new and the old routers, and switch over once the
 * new one is ready.  Start a replacement if the router has asked for one, and
 * repeat it if it fails.
 */
void	replace_listen(struct replace *replace, int64_t now_ns);
/*
 * Have a new router reload the configuration as soon as it is ready.  If the
 * last replacement has failed, start another.
 */
void	replace_reload(struct replace *replace);
/* Handle an exit.  Returns true if pid was the new router or an old one. */
bool	replace_reaped(struct replace *replace, pid_t pid, int status,
	    int64_t now_ns);
/* Send a signal to the new router and to all old ones. */
void	replace_end(struct replace *replace, int number);
bool	replace_is_over(const struct replace *replace);
/* Return true, and its path, if another file has replaced this program. */
bool	replace_find_upgrade(char path[PROGRAM_PATH_BYTES]);
/*
 * Start that program to find out whether it accepts the configuration; it exits
 * with status 0 if so.  Returns its process ID, or a negative errno.
 */
pid_t	replace_check_upgrade(const char *path, char **argv);
/* Execute that program, or exit.  The other children must have exited. */
_Noreturn void replace_execute(const struct replace *replace, const char *path,
	    char **argv);

#endif
