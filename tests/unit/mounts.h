/*
 * Private mounts for a test that needs a small file system.
 */
#ifndef DROVER_TESTS_MOUNTS_H
#define DROVER_TESTS_MOUNTS_H

#include <sys/mount.h>

#include <fcntl.h>
#include <sched.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static inline bool
mounts_write(const char *path, const char *text)
{
	int file = open(path, O_WRONLY);
	bool written;

	if (file == -1)
		return false;
	written = write(file, text, strlen(text)) == (ssize_t)strlen(text);
	close(file);
	return written;
}

/*
 * Move the process to a mount namespace of its own.  A user other than root
 * also gets a user namespace.  Returns false if the system allows neither.
 */
static inline bool
mounts_make_private(void)
{
	char users[32], groups[32];

	if (unshare(CLONE_NEWNS) != 0) {
		snprintf(users, sizeof(users), "0 %u 1", geteuid());
		snprintf(groups, sizeof(groups), "0 %u 1", getegid());
		if (unshare(CLONE_NEWUSER | CLONE_NEWNS) != 0 ||
		    !mounts_write("/proc/self/setgroups", "deny") ||
		    !mounts_write("/proc/self/uid_map", users) ||
		    !mounts_write("/proc/self/gid_map", groups))
			return false;
	}
	return mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0;
}

#endif
