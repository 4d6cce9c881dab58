/*
 * droverd's two directories.  The runtime directory holds segments and
 * sockets, which do not survive a reboot.  The state directory holds
 * persistent data.  Unless an option or the configuration names them, they
 * default to:
 *
 *	runtime	$DROVER_RUNTIME_DIRECTORY, $XDG_RUNTIME_DIR/drover or
 *		/tmp/drover-UID; /run/drover for a service
 *	state	$XDG_STATE_HOME/drover or $HOME/.local/state/drover;
 *		/var/lib/drover for a service
 *
 * A directory is used only if no one but its owner can write to it, because a
 * segment that another user could replace cannot be trusted.
 *
 * All functions return 0, or a negative errno with a one-line message for the
 * operator in diagnostic.
 */
#ifndef DROVER_PROCESS_DIRECTORY_H
#define DROVER_PROCESS_DIRECTORY_H

#include <stdbool.h>
#include <sys/types.h>

#define DIRECTORY_PATH_BYTES		1024
#define DIRECTORY_DIAGNOSTIC_BYTES	1280

struct directory_diagnostic {
	char	text[DIRECTORY_DIAGNOSTIC_BYTES];
};

/* The required owner and mode of a directory. */
struct directory_owner {
	uid_t	uid;
	gid_t	gid;
	mode_t	mode;		/* 0700 for a user, 0750 for a service */
};

/* Choose the path.  wanted is the configured value, or NULL or "" if unset. */
int	directory_runtime(const char *wanted, bool service, char *path,
	    struct directory_diagnostic *diagnostic);
int	directory_state(const char *wanted, bool service, char *path,
	    struct directory_diagnostic *diagnostic);

/*
 * Create path and its parents if necessary, then check it.  It must be a
 * directory that belongs to the owner and is not writable by others, and must
 * not be a symbolic link in a shared directory.  When running as root, a newly
 * created directory is given to the owner.
 */
int	directory_make(const char *path, const struct directory_owner *owner,
	    struct directory_diagnostic *diagnostic);
/* Only check it.  If "made" is set, first give it its owner and mode. */
int	directory_check(const char *path, const struct directory_owner *owner,
	    bool made, struct directory_diagnostic *diagnostic);

/*
 * Lock the directory against other droverd processes, until *lock is closed or
 * the process exits, and write our PID to droverd.pid.  Returns -EBUSY, with
 * the holder named in the diagnostic, if it is already locked.
 */
int	directory_lock(const char *path, int *lock,
	    struct directory_diagnostic *diagnostic);

#endif
