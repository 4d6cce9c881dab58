/* Declarations shared by the files of droverd's main program. */
#ifndef DROVER_PARENT_RUN_H
#define DROVER_PARENT_RUN_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "config/config.h"
#include "parent/lend.h"
#include "parent/process.h"

/* options.c: droverd's options and exit codes, from include/drover/tables/. */
enum droverd_exit {
#define EXIT(NAME, status, help)	DROVERD_EXIT_##NAME = (status),
#include <drover/tables/exits_droverd.def>
#undef EXIT
};

struct droverd_options {
	const char	*configuration;		/* NULL to search for a file */
	const char	*runtime_directory;	/* NULL if not given */
	const char	*state_directory;
	const char	*libexec_directory;
	const char	*user;
	const char	*router_user;
	bool		 router_user_given;	/* then it must exist */
	const char	*token;			/* invitation for "join" */
	const char	*token_file; /* file containing the invitation */
	char		*name;			/* node name for "join" */
	bool		 join;
	bool		 leave;			/* leave the cluster */
	bool		 check;
	bool		 verbose;
	bool		 service;
};

/*
 * Parse the arguments.  Exits with 0 after printing the help or version, or
 * with 64 after a usage error.  The strings in *options point into argv.
 */
void	options_read(int argc, char **argv, struct droverd_options *options);

/*
 * notify.c: The sd_notify(3) protocol.  If the environment names no socket, the
 * functions do nothing and succeed.
 */
struct notify {
	int			socket;		/* -1 if disabled */
	int64_t			watchdog_ns;	/* ping interval, or 0 */
	struct sockaddr_un	address;
	socklen_t		address_length;
};

/* Read NOTIFY_SOCKET, WATCHDOG_USEC and WATCHDOG_PID. */
int	notify_open(struct notify *notify);
/* Send newline-separated assignments.  This never blocks. */
void	notify_send(const struct notify *notify, const char *text);

/*
 * settings.c: The parent's configuration.  Without -f, a service reads
 * /etc/drover/drover.conf and a user reads the file that config_find() locates.
 * If there is no file, the defaults apply.
 */
struct settings {
	struct config	*config;
	char		 path[CONFIG_PATH_BYTES];
	const char	*file;		/* path, or NULL for the defaults */
	const char	**passed_file;	/* file passed to children, or NULL */
	int		 copy;		/* see config_copy.h; negative: none */
	/* NULL unless files are copied for the router; see lend.h. */
	struct lend	*lend;
	bool		 service;
	bool		 verbose;	/* overrides log.level */
};

/* Locate the configuration file.  wanted is the argument of -f, or NULL. */
int	settings_find(struct settings *settings, const char *wanted);
/*
 * Load the file and log any errors in it.  A rejected file leaves the settings
 * unchanged.  A reload applies only the settings that can change at run time.
 */
int	settings_load(struct settings *settings);

/*
 * broker.c: Let the unprivileged processes of a service read the configuration
 * file, and the files that it names, when only root can open them.  A client
 * sends a path and receives the name of a copy in RUNTIME/protected; see
 * lib/protected.h.
 */

/* Create the socket and export its path.  Returns it, or -1 after logging. */
int	broker_listen(const char *runtime,
	    const struct process_identity *owner);
/* Serve one client.  This forks, because a file system may hang. */
void	broker_accept(int listener, const struct settings *settings,
	    const char *runtime, const struct process_identity *owner);
/*
 * Open a file for reading while the identity "owner" is borrowed.  If that is
 * denied, open it as root, provided that only root can change the file or what
 * its path refers to.  Returns a descriptor or a negative errno.
 */
int	broker_open(const char *path, const struct process_identity *owner);
/* Print and count the files named in "file" that the service cannot read. */
int	broker_check(const char *file, const char *user,
	    const char *router_user);

/*
 * The parent's main loop.  It starts, supervises and stops the child
 * processes, and reports their status to the core and the service manager.
 */
struct run_plan {
	const struct process_setup	*setup;
	struct notify			*notify;
	char				**argv;		/* for an upgrade */
	struct runtime_watch		*runtime;
	/* The reason why each process is disabled, or NULL if it is enabled. */
	const char			*unwanted[PROCESSES];
	struct settings			*settings;
};

/* Run until SIGTERM or SIGINT, stop all children and return an exit status. */
int	run(const struct run_plan *plan);
/*
 * Kill the children and orphans that cannot be model servers, giving up at
 * CLOCK_MONOTONIC time give_up_ns.  signals is a signalfd for SIGCHLD.
 */
void	orphans_end(int signals, int64_t give_up_ns);

#endif
