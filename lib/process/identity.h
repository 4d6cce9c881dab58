/* The user and groups that a service's processes run as. */
#ifndef DROVER_PROCESS_IDENTITY_H
#define DROVER_PROCESS_IDENTITY_H

#include <sys/types.h>

/* On some distributions, only the group video may open these. */
#define IDENTITY_NVIDIA_DEVICES	"/dev/nvidia{ctl,[0-9]*}"

struct process_identity {
	uid_t	uid;
	gid_t	gid;
	int	group_count;
	gid_t	*groups;	/* includes gid */
};

/* Look up a user, or return -ENOENT.  Release it with identity_free(). */
int	identity_find(struct process_identity *identity, const char *user);
/* Read the real user and the groups of a running process. */
int	identity_of_process(struct process_identity *identity, pid_t pid);
void	identity_free(struct process_identity *identity);
/* Add a supplementary group. */
int	identity_join(struct process_identity *identity, gid_t group);
/*
 * Add the groups that give access to the devices whose paths match a glob(3)
 * pattern.  The group root is never added.
 */
int	identity_join_devices(struct process_identity *identity,
	    const char *pattern);
/* Make a copy.  Release it with identity_free(), even after an error. */
int	identity_copy(struct process_identity *copy,
	    const struct process_identity *identity);
/*
 * Permanently switch from root to this identity.  This is async-signal-safe.
 * It clears the parent-death signal, which the caller must then set again.
 * Returns -ENOTRECOVERABLE if the process was able to become root again.
 */
int	identity_assume(const struct process_identity *identity);
/*
 * Temporarily switch from root to this identity for file access, until
 * identity_return().  The real UID stays root, so that the user cannot signal
 * or trace this process.
 */
int	identity_borrow(const struct process_identity *identity);
void	identity_return(void);

#endif
