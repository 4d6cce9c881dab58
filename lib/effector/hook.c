#include "effector/hook.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/str.h"
#include "lib/util.h"

/* After "sudo -u", the environment can name the former user's directory. */
static bool
is_foreign_home(const char *home)
{
	struct stat status;

	return access(home, X_OK) != 0 && errno == EACCES &&
	    (stat(home, &status) != 0 || status.st_uid != geteuid());
}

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
	if (home == NULL || is_foreign_home(home))
		return -ENOENT;
	return str_build(path, size, "%s/%s", home, below);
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
	str_fmt(why, 257, "hook %s: %s", CLIP(path, 150), what);
	return -EPERM;
}

/*
 * A failure of stat() does not show that a file is absent, because a link on
 * the way may be broken.  The nearest name that exists must be reachable.
 */
bool
hook_is_absent(const char *path)
{
	char ancestor[PATH_MAX], *slash;
	struct stat status;

	if (str_copy(ancestor, sizeof(ancestor), path) != 0 ||
	    lstat(ancestor, &status) == 0)
		return false;
	while ((slash = strrchr(ancestor, '/')) != NULL) {
		if (errno != ENOENT && errno != ENOTDIR)
			return false;
		*slash = '\0';
		if (lstat(ancestor, &status) == 0)
			return stat(ancestor, &status) == 0;
	}
	return errno == ENOENT;
}

static int
report_unreachable(char why[257], const char *path, int error)
{
	/* A hook that is simply absent is not reported. */
	str_fmt(why, 257, "cannot reach hook %s: %s", CLIP(path, 150),
	    error == ENOENT ? "its path contains a broken symbolic link" :
	    strerror(error));
	return -ENOEXEC;
}

int
hook_find(const char *directory, const char *op, bool probe, char *path,
    size_t size, char why[257])
{
	struct stat status;
	int error;

	if (strchr(op, '/') != NULL || op[0] == '.')
		return -ENOENT;
	if (str_build(path, size, "%s/%s%s", directory, op,
	    probe ? ".probe" : "") != 0)
		return report_unreachable(why, path, ENAMETOOLONG);
	if (stat(path, &status) != 0) {
		error = errno;
		return hook_is_absent(error == ENOTDIR ? directory : path) ?
		    -ENOENT : report_unreachable(why, path, error);
	}
	if (!S_ISREG(status.st_mode) || access(path, X_OK) != 0) {
		str_fmt(why, 257, "hook %s: not an executable file",
		    CLIP(path, 150));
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

json_t *
hook_list(const char *configured)
{
	static const char *const operations[] = {
#define OPERATION(NAME, number, name, BY, idempotence, DISRUPTIVE,	\
    timeout_ms, help)	name,
#include <drover/tables/operations.def>
#undef OPERATION
	};
	char directory[PATH_MAX], path[PATH_MAX], why[257];
	json_t *hooks = json_object();
	int error;

	str_set(directory, sizeof(directory), configured);
	if (configured[0] == '\0' &&
	    hook_directory(directory, sizeof(directory)) != 0)
		return json_pack("{s:o}", "hooks", hooks);
	for (size_t i = 0; i < ARRAY_SIZE(operations); i++) {
		error = hook_find(directory, operations[i], false, path,
		    sizeof(path), why);
		if (error != -ENOENT)
			(void)json_object_set_new(hooks, operations[i],
			    json_boolean(error == 0));
	}
	return json_pack("{s:o}", "hooks", hooks);
}
