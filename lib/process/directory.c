#include "process/directory.h"

#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/str.h"

static int __attribute__((format(printf, 3, 4)))
set_error(struct directory_diagnostic *diagnostic, int error,
    const char *format, ...)
{
	va_list list;

	va_start(list, format);
	str_vfmt(diagnostic->text, sizeof(diagnostic->text), format, list);
	va_end(list);
	return -error;
}

static int __attribute__((format(printf, 3, 4)))
path_set(char *path, struct directory_diagnostic *diagnostic,
    const char *format, ...)
{
	char text[2 * DIRECTORY_PATH_BYTES];
	size_t length;
	va_list list;

	va_start(list, format);
	str_vfmt(text, sizeof(text), format, list);
	va_end(list);
	if (str_copy(path, DIRECTORY_PATH_BYTES, text) != 0)
		return set_error(diagnostic, ENAMETOOLONG,
		    "the path %s... is longer than %d bytes", CLIP(text, 64),
		    DIRECTORY_PATH_BYTES - 1);
	if (path[0] != '/')
		return set_error(diagnostic, EINVAL,
		    "the directory %s must be an absolute path",
		    CLIP(path, 900));
	/* A final slash would make the directory count as its own parent. */
	length = strlen(path);
	while (length > 1 && path[length - 1] == '/')
		path[--length] = '\0';
	return 0;
}

/* Return a variable only if it is an absolute path, as XDG requires. */
static const char *
environment_path(const char *name)
{
	const char *value;

	value = getenv(name);
	return value != NULL && value[0] == '/' ? value : NULL;
}

/* Resolve a configured path relative to the current directory. */
static int
resolve_path(const char *wanted, char *path,
    struct directory_diagnostic *diagnostic)
{
	char here[DIRECTORY_PATH_BYTES];

	if (wanted[0] == '/')
		return path_set(path, diagnostic, "%s", wanted);
	if (getcwd(here, sizeof(here)) == NULL)
		return set_error(diagnostic, errno,
		    "cannot resolve relative directory %s: "
		    "cannot get the current directory: %s", CLIP(wanted, 900),
		    strerror(errno));
	return path_set(path, diagnostic, "%s/%s", here, wanted);
}

int
directory_runtime(const char *wanted, bool service, char *path,
    struct directory_diagnostic *diagnostic)
{
	const char *base;

	if (wanted != NULL && wanted[0] != '\0')
		return resolve_path(wanted, path, diagnostic);
	if (service)
		return path_set(path, diagnostic, "/run/drover");
	base = getenv("DROVER_RUNTIME_DIRECTORY");
	if (base != NULL && base[0] != '\0')
		return resolve_path(base, path, diagnostic);
	base = environment_path("XDG_RUNTIME_DIR");
	if (base != NULL && access(base, W_OK | X_OK) == 0)
		return path_set(path, diagnostic, "%s/drover", base);
	return path_set(path, diagnostic, "/tmp/drover-%lu",
	    (unsigned long)geteuid());
}

int
directory_state(const char *wanted, bool service, char *path,
    struct directory_diagnostic *diagnostic)
{
	const char *base;

	if (wanted != NULL && wanted[0] != '\0')
		return resolve_path(wanted, path, diagnostic);
	if (service)
		return path_set(path, diagnostic, "/var/lib/drover");
	base = environment_path("XDG_STATE_HOME");
	if (base != NULL)
		return path_set(path, diagnostic, "%s/drover", base);
	base = environment_path("HOME");
	if (base != NULL)
		return path_set(path, diagnostic, "%s/.local/state/drover",
		    base);
	return set_error(diagnostic, ENOENT, "cannot choose a state directory: "
	    "neither XDG_STATE_HOME nor HOME is set; use -s");
}

/* Create the parent directories of path, like mkdir -p. */
static int
make_parents(const char *path, struct directory_diagnostic *diagnostic)
{
	char part[DIRECTORY_PATH_BYTES];
	char *slash;
	int error;

	if (strlen(path) >= sizeof(part))
		return set_error(diagnostic, ENAMETOOLONG,
		    "the path %s... is too long", CLIP(path, 64));
	str_set(part, sizeof(part), path);
	for (slash = strchr(part + 1, '/'); slash != NULL;
	    slash = strchr(slash + 1, '/')) {
		*slash = '\0';
		/* Some file systems check permissions before existence. */
		error = mkdir(part, 0755) == -1 ? errno : 0;
		if (error != 0 && error != EEXIST && access(part, F_OK) == -1)
			return set_error(diagnostic, error,
			    "cannot create directory %s: %s", CLIP(part, 900),
			    strerror(error));
		*slash = '/';
	}
	return 0;
}

/* Return true if another user could have put a symbolic link at path. */
static bool
parent_is_shared(const char *path, uid_t uid)
{
	char part[DIRECTORY_PATH_BYTES];
	struct stat status;
	char *slash;

	str_set(part, sizeof(part), path);
	slash = strrchr(part, '/');
	if (slash == NULL)
		return true;
	slash[slash == part ? 1 : 0] = '\0';
	if (stat(part, &status) == -1)
		return true;
	return (status.st_mode & (S_IWGRP | S_IWOTH)) != 0 ||
	    (status.st_uid != 0 && status.st_uid != uid);
}

static int
check_status(int fd, const char *path, const struct directory_owner *owner,
    struct directory_diagnostic *diagnostic)
{
	struct stat status;

	if (fstat(fd, &status) == -1)
		return set_error(diagnostic, errno, "%s: %s", CLIP(path, 900),
		    strerror(errno));
	if (status.st_uid != owner->uid)
		return set_error(diagnostic, EPERM,
		    "%s belongs to uid %lu, not to uid %lu; "
		    "change its owner or use another directory",
		    CLIP(path, 900), (unsigned long)status.st_uid,
		    (unsigned long)owner->uid);
	if ((status.st_mode & (S_IWGRP | S_IWOTH)) != 0)
		return set_error(diagnostic, EPERM,
		    "%s is writable by other users (mode %04o); "
		    "run chmod go-w on it", CLIP(path, 900),
		    (unsigned int)(status.st_mode & 07777));
	return 0;
}

/*
 * Set the owner and mode.  This is done only for a directory that we just
 * created, so that an option naming "/", for example, cannot give it away.
 */
static int
set_ownership(int fd, const char *path, const struct directory_owner *owner,
    struct directory_diagnostic *diagnostic)
{
	if (geteuid() == 0 && fchown(fd, owner->uid, owner->gid) == -1)
		return set_error(diagnostic, errno,
		    "cannot change the owner of %s to uid %lu: %s",
		    CLIP(path, 900), (unsigned long)owner->uid,
		    strerror(errno));
	/* mkdir() applied the umask, so set the mode explicitly. */
	if (fchmod(fd, owner->mode) == -1)
		return set_error(diagnostic, errno,
		    "cannot set the mode of %s: %s", CLIP(path, 900),
		    strerror(errno));
	return 0;
}

int
directory_check(const char *path, const struct directory_owner *owner,
    bool made, struct directory_diagnostic *diagnostic)
{
	int error, fd, flags;

	flags = O_RDONLY | O_DIRECTORY | O_CLOEXEC;
	if (parent_is_shared(path, owner->uid))
		flags |= O_NOFOLLOW;
	fd = open(path, flags);
	if (fd == -1 && (errno == ELOOP || errno == ENOTDIR))
		return set_error(diagnostic, ENOTDIR,
		    "%s is not a directory%s", CLIP(path, 900),
		    (flags & O_NOFOLLOW) != 0 ? ", or is a symbolic link that "
		    "another user could have created" : "");
	if (fd == -1)
		return set_error(diagnostic, errno,
		    "cannot open the directory %s: %s", CLIP(path, 900),
		    strerror(errno));
	error = made ? set_ownership(fd, path, owner, diagnostic) : 0;
	if (error == 0)
		error = check_status(fd, path, owner, diagnostic);
	close(fd);
	return error;
}

int
directory_make(const char *path, const struct directory_owner *owner,
    struct directory_diagnostic *diagnostic)
{
	mode_t mask = umask(022);
	bool made;
	int error;

	/* Another user must be able to enter the parents that root creates. */
	if (owner->uid == geteuid())
		umask(mask);
	error = make_parents(path, diagnostic);
	umask(mask);
	if (error != 0)
		return error;
	made = mkdir(path, owner->mode) == 0;
	if (!made && errno != EEXIST)
		return set_error(diagnostic, errno,
		    "cannot create directory %s: %s", CLIP(path, 900),
		    strerror(errno));
	return directory_check(path, owner, made, diagnostic);
}

/*
 * Report the lock's holder.  We use POSIX locks because they reveal the
 * holder's PID and are not inherited by children.
 */
static int
report_lock_holder(int fd, const char *path,
    struct directory_diagnostic *diagnostic)
{
	struct flock lock = { .l_type = F_WRLCK, .l_whence = SEEK_SET };

	if (fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK &&
	    lock.l_pid > 0)
		return set_error(diagnostic, EBUSY,
		    "another droverd (process %ld) is already using %s",
		    (long)lock.l_pid, CLIP(path, 900));
	return set_error(diagnostic, EBUSY,
	    "another droverd is already using %s", CLIP(path, 900));
}

static int
lock_open(const char *file, int *fd, struct directory_diagnostic *diagnostic)
{
	struct stat status;

	*fd = open(file, O_RDWR | O_CREAT | O_NOFOLLOW | O_NONBLOCK |
	    O_CLOEXEC, 0644);
	if (*fd == -1)
		return set_error(diagnostic, errno, "cannot open %s: %s",
		    CLIP(file, 900), strerror(errno));
	/* We may be root in another user's directory, so refuse hard links. */
	if (fstat(*fd, &status) == 0 && S_ISREG(status.st_mode) &&
	    status.st_nlink == 1)
		return 0;
	close(*fd);
	return set_error(diagnostic, EPERM,
	    "%s is not a regular file or has multiple hard links; "
	    "remove it", CLIP(file, 900));
}

int
directory_lock(const char *path, int *lock,
    struct directory_diagnostic *diagnostic)
{
	char file[DIRECTORY_PATH_BYTES + 16];
	struct flock request = { .l_type = F_WRLCK, .l_whence = SEEK_SET };
	int error, fd, length;

	str_setf(file, sizeof(file), "%s/droverd.pid", path);
	error = lock_open(file, &fd, diagnostic);
	if (error != 0)
		return error;
	if (fcntl(fd, F_SETLK, &request) == -1) {
		if (errno == EACCES || errno == EAGAIN)
			error = report_lock_holder(fd, path, diagnostic);
		else
			error = set_error(diagnostic, errno,
			    "cannot lock %s: %s", CLIP(file, 900),
			    strerror(errno));
		goto out;
	}
	/* Overwrite first, because a full disk may not return a freed block. */
	length = dprintf(fd, "%ld\n", (long)getpid());
	if (length < 0 || ftruncate(fd, length) == -1) {
		error = set_error(diagnostic, errno, "cannot write %s: %s",
		    CLIP(file, 900), strerror(errno));
		goto out;
	}
	*lock = fd;
	return 0;
out:
	close(fd);
	return error;
}
