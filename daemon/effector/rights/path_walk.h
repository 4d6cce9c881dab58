/*
 * Resolves a path for root without following a link that a user controls, and
 * determines which user could have chosen the file that the path leads to.
 */
#ifndef DROVER_EFFECTOR_PATH_WALK_H
#define DROVER_EFFECTOR_PATH_WALK_H

#include <sys/types.h>

/* The kernel's overflow ID, which stands for an unknown user. */
#define PATH_WALK_ANYONE	65534

struct path_owners {
	/*
	 * The first owner other than root of a directory, a link or the final
	 * file, or 0.  It is PATH_WALK_ANYONE if every user can replace a part
	 * of the path, or if other users than root can create a missing part.
	 */
	uid_t	first;
	/* The same as "first" if a link has stopped the walk, or else 0. */
	uid_t	link;
};

/*
 * Open a file with O_PATH, and return the descriptor or a negative errno.  The
 * owners are set in either case.  A link is followed only if root owns it and
 * everything before it, because a user can move root's links within the user's
 * own directories.  Any other link results in -ELOOP.  May block.
 */
int	path_walk(const char *path, struct path_owners *owners);

#endif
