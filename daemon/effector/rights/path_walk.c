#include "effector/rights/path_walk.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/str.h"

/* The kernel has the same limit. */
#define LINKS_MAX	40

struct walk {
	struct path_owners	*owners;
	/* The owner of "/", which a user namespace may not show as root. */
	uid_t			 root;
	int			 current;
	mode_t			 mode;		/* of "current" */
	int			 links;
	char			 rest[PATH_MAX];
};

static uid_t
get_owner(const struct walk *walk, const struct stat *status)
{
	return status->st_uid == walk->root ? 0 : status->st_uid;
}

static void
note_owner(struct walk *walk, uid_t owner)
{
	if (walk->owners->first == 0)
		walk->owners->first = owner;
}

/* Put the link's target in front of the rest of the path. */
static int
expand_link(struct walk *walk, int link)
{
	char target[PATH_MAX];
	size_t rest = strlen(walk->rest);
	ssize_t length;

	walk->owners->link = walk->owners->first;
	if (walk->owners->link != 0 || ++walk->links > LINKS_MAX)
		return -ELOOP;
	length = readlinkat(link, "", target, sizeof(target));
	if (length <= 0)
		return length == 0 ? -ENOENT : -errno;
	if ((size_t)length + 1 + rest >= sizeof(walk->rest))
		return -ENAMETOOLONG;
	memmove(walk->rest + length + 1, walk->rest, rest + 1);
	memcpy(walk->rest, target, (size_t)length);
	walk->rest[length] = '/';
	return 0;
}

static int
enter(struct walk *walk, const char *name)
{
	int next = openat(walk->current, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	struct stat status;
	int error;

	if (next == -1) {
		error = -errno;
		if (error == -ENOENT && (walk->mode & (S_IWGRP | S_IWOTH)) != 0)
			note_owner(walk, PATH_WALK_ANYONE);
		return error;
	}
	if (fstat(next, &status) != 0) {
		error = -errno;
		close(next);
		return error;
	}
	/* In a sticky directory, only an entry's owner can replace it. */
	if ((walk->mode & (S_IWOTH | S_ISVTX)) == S_IWOTH)
		note_owner(walk, PATH_WALK_ANYONE);
	note_owner(walk, get_owner(walk, &status));
	if (S_ISLNK(status.st_mode)) {
		error = expand_link(walk, next);
		close(next);
		return error;
	}
	if (walk->current != AT_FDCWD)
		close(walk->current);
	walk->current = next;
	walk->mode = status.st_mode;
	return 0;
}

/* Enter the first component of the rest, which is "/" in an absolute path. */
static int
advance(struct walk *walk)
{
	size_t length = walk->rest[0] == '/' ? 1 : strcspn(walk->rest, "/");
	const char *after = walk->rest + length;
	char name[NAME_MAX + 1];

	if (length >= sizeof(name))
		return -ENAMETOOLONG;
	memcpy(name, walk->rest, length);
	name[length] = '\0';
	after += strspn(after, "/");
	memmove(walk->rest, after, strlen(after) + 1);
	return enter(walk, name);
}

int
path_walk(const char *path, struct path_owners *owners)
{
	struct walk walk = { .owners = owners, .current = AT_FDCWD };
	struct stat root;
	int error = 0;

	*owners = (struct path_owners){ 0 };
	if (stat("/", &root) != 0)
		return -errno;
	walk.root = root.st_uid;
	if (str_build(walk.rest, sizeof(walk.rest), "%s%s",
	    path[0] == '/' ? "" : "./", path) != 0)
		return -ENAMETOOLONG;
	while (error == 0 && walk.rest[0] != '\0')
		error = advance(&walk);
	if (error != 0 && walk.current != AT_FDCWD)
		close(walk.current);
	return error != 0 ? error : walk.current;
}
