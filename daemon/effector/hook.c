#include "effector/hook.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

int
hook_directory(char *path, size_t size)
{
	const char *home = getenv("XDG_CONFIG_HOME");
	const char *below = "drover/hooks";

	if (geteuid() == 0) {
		home = "/etc";
	} else if (home == NULL || home[0] != '/') {
		home = getenv("HOME");
		below = ".config/drover/hooks";
	}
	if (home == NULL)
		return -ENOENT;
	return (size_t)snprintf(path, size, "%s/%s", home, below) < size ?
	    0 : -ENAMETOOLONG;
}

/* Return true if only root or this user could have written the file. */
static bool
is_trusted(const struct stat *status)
{
	return (status->st_uid == 0 || status->st_uid == geteuid()) &&
	    (status->st_mode & (S_IWGRP | S_IWOTH)) == 0;
}

static int
distrust(char why[257], const char *path, const char *what)
{
	snprintf(why, 257, "hook %.150s: %s", path, what);
	return -EPERM;
}

int
hook_find(const char *directory, const char *op, bool probe, char *path,
    size_t size, char why[257])
{
	struct stat status;

	if (strchr(op, '/') != NULL || op[0] == '.' ||
	    (size_t)snprintf(path, size, "%s/%s%s", directory, op,
	    probe ? ".probe" : "") >= size)
		return -ENOENT;
	if (stat(path, &status) != 0) {
		if (errno != ENOENT || lstat(path, &status) != 0)
			return -ENOENT;
		/* A dangling link must not select the built-in operation. */
		snprintf(why, 257, "hook %.150s: %.60s", path,
		    strerror(ENOENT));
		return -ENOEXEC;
	}
	if (!S_ISREG(status.st_mode) || access(path, X_OK) != 0) {
		snprintf(why, 257, "hook %.150s: not an executable file", path);
		return -ENOEXEC;
	}
	if (!is_trusted(&status))
		return distrust(why, path,
		    "owned or writable by an untrusted user");
	if (stat(directory, &status) != 0 || !is_trusted(&status))
		return distrust(why, directory,
		    "owned or writable by an untrusted user");
	return 0;
}
