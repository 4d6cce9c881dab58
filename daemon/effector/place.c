/*
 * Opens the effector's directories, STATE/effector and STATE/backends.  STATE
 * belongs to the service user, who must not be able to redirect root's file
 * accesses.  Each directory is therefore opened once, checked, and then used
 * only through its descriptor.
 */
#include "effector/builtin.h"

#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "effector/journal.h"
#include "lib/file.h"
#include "lib/str.h"
#include "process/log.h"

#define FORMERS_MAX	100

static bool
is_closed(int fd)
{
	struct stat status;

	return fstat(fd, &status) == 0 && status.st_uid == geteuid() &&
	    (status.st_mode & (S_IWGRP | S_IWOTH)) == 0;
}

static int
open_directory(int parent, const char *name)
{
	int fd;

	if (mkdirat(parent, name, 0700) != 0 && errno != EEXIST)
		return -errno;
	fd = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW |
	    O_CLOEXEC);
	return fd == -1 ? -errno : fd;
}

/* Open only a regular file with one link, which cannot alias another file. */
static int
open_journal(int previous)
{
	int fd = openat(previous, "journal", O_RDONLY | O_NOFOLLOW |
	    O_NONBLOCK | O_CLOEXEC);
	struct stat status;

	if (fd != -1 && (fstat(fd, &status) != 0 ||
	    !S_ISREG(status.st_mode) || status.st_nlink != 1 ||
	    status.st_size > JOURNAL_BYTES_MAX)) {
		close(fd);
		return -1;
	}
	return fd;
}

/*
 * Copy the old journal.  It is safe to use, because it only records results
 * and never causes a step to start.
 */
static void
keep_journal(int previous, int place)
{
	int from = open_journal(previous), to;

	if (from == -1)
		return;
	to = openat(place, "journal", O_WRONLY | O_CREAT | O_EXCL |
	    O_CLOEXEC, 0600);
	if (to != -1) {
		(void)file_copy(from, to);
		close(to);
	}
	close(from);
}

/* Rename the directory to NAME.former.N.  Returns 0 or a negative errno. */
static int
set_aside(int parent, const char *state, const char *name)
{
	char aside[64];
	int i;

	for (i = 1; i <= FORMERS_MAX; i++) {
		str_setf(aside, sizeof(aside), "%s.former.%d", name, i);
		if (renameat2(parent, name, parent, aside,
		    RENAME_NOREPLACE) == 0) {
			log_warnx("%s/%s can be written by others: set aside "
			    "as %s", state, name, aside);
			return 0;
		}
		if (errno != EEXIST)
			break;
	}
	return -errno;
}

/*
 * Replace the directory.  "previous" is the old directory's descriptor, or
 * negative if there is none.
 */
static int
make_anew(int parent, const char *state, const char *name, int previous)
{
	int fd = set_aside(parent, state, name);

	if (fd == 0)
		fd = open_directory(parent, name);
	if (fd >= 0 && !is_closed(fd)) {
		close(fd);
		return -EPERM;
	}
	if (fd >= 0 && previous >= 0)
		keep_journal(previous, fd);
	return fd;
}

int
place_open(const char *state, const char *name, char path[PLACE_BYTES])
{
	int parent = open(state, O_PATH | O_DIRECTORY | O_CLOEXEC), fd,
	    previous;

	if (parent == -1)
		return -errno;
	fd = open_directory(parent, name);
	if (fd == -ENOTDIR || fd == -ELOOP || (fd >= 0 && !is_closed(fd))) {
		previous = fd;
		fd = make_anew(parent, state, name, previous);
		if (previous >= 0)
			close(previous);
	}
	close(parent);
	if (fd < 0)
		return fd;
	str_setf(path, PLACE_BYTES, "/proc/self/fd/%d", fd);
	return 0;
}
