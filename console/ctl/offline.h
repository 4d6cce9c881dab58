/*
 * Access the state directory of a stopped droverd. Functions that return int
 * return 0, or print an error and return an exit status.
 */
#ifndef DROVER_CTL_OFFLINE_H
#define DROVER_CTL_OFFLINE_H

#include <limits.h>
#include <sys/types.h>

#include "options.h"

struct offline {
	char	directory[PATH_MAX - 64];
	uid_t	owner;
	gid_t	group;
	int	lock;		/* descriptor, or -1 */
};

/*
 * Find and lock the directory, so that droverd cannot start there. Call
 * offline_close() even if this fails.
 */
int	offline_open(struct offline *offline,
	    const struct ctl_options *options);
void	offline_close(struct offline *offline);

/* Switch the effective user and group IDs to those of the directory's owner. */
int	offline_become_owner(const struct offline *offline);
/* Give a file to the directory's owner, since droverd may run as that user. */
int	offline_give(const struct offline *offline, const char *path);

/* Read the first line of a file in the directory, or "" if there is none. */
void	offline_read(const struct offline *offline, const char *name,
	    char *line, size_t size);
/* Durably write a one-line file in the directory. */
int	offline_write(const struct offline *offline, const char *name,
	    const char *line);

int	offline_complain(const char *what, int error);
/* Report that droverd is still running. pid is 0 if it is unknown. */
int	offline_complain_runs(const struct offline *offline, pid_t pid);

#endif
