#include "process/identity.h"

#include <errno.h>
#include <glob.h>
#include <grp.h>
#include <pwd.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/str.h"

/* Initial size of the group list, which is enough for most users. */
#define GROUPS_FIRST	16

static int
find_groups(struct process_identity *identity, const char *user)
{
	int capacity, got, count = GROUPS_FIRST;
	gid_t *more;

	do {
		capacity = count;
		more = reallocarray(identity->groups, (size_t)capacity,
		    sizeof(*more));
		if (more == NULL)
			return -ENOMEM;
		identity->groups = more;
		got = getgrouplist(user, identity->gid, more, &count);
	} while (got == -1 && count > capacity);
	identity->group_count = count;
	return got == -1 ? -ENOMEM : 0;
}

int
identity_find(struct process_identity *identity, const char *user)
{
	struct passwd *entry;
	int error;

	*identity = (struct process_identity){ 0 };
	errno = 0;
	entry = getpwnam(user);
	if (entry == NULL)
		return errno != 0 ? -errno : -ENOENT;
	identity->uid = entry->pw_uid;
	identity->gid = entry->pw_gid;
	error = find_groups(identity, user);
	if (error != 0)
		identity_free(identity);
	return error;
}

/* Add all groups from the "Groups:" line of /proc/PID/status. */
static int
join_groups(struct process_identity *identity, char *text)
{
	int error = 0;
	char *end;
	gid_t group;

	for (;; text = end) {
		group = (gid_t)strtoul(text, &end, 10);
		if (end == text || error != 0)
			return error;
		error = identity_join(identity, group);
	}
}

int
identity_of_process(struct process_identity *identity, pid_t pid)
{
	bool has_user = false, has_group = false;
	char path[64], *line = NULL;
	size_t size = 0;
	int error = 0;
	FILE *stream;

	*identity = (struct process_identity){ 0 };
	str_setf(path, sizeof(path), "/proc/%d/status", (int)pid);
	stream = fopen(path, "re");
	if (stream == NULL)
		return -errno;
	while (error == 0 && getline(&line, &size, stream) > 0) {
		if (sscanf(line, "Uid: %u", &identity->uid) == 1)
			has_user = true;
		else if (sscanf(line, "Gid: %u", &identity->gid) == 1)
			has_group = true;
		else if (str_has_prefix(line, "Groups:"))
			error = join_groups(identity, line + 7);
	}
	free(line);
	fclose(stream);
	if (error == 0)
		error = has_user && has_group ?
		    identity_join(identity, identity->gid) : -ESRCH;
	if (error != 0)
		identity_free(identity);
	return error;
}

void
identity_free(struct process_identity *identity)
{
	free(identity->groups);
	identity->groups = NULL;
	identity->group_count = 0;
}

int
identity_join(struct process_identity *identity, gid_t group)
{
	gid_t *more;
	int i;

	for (i = 0; i < identity->group_count; i++)
		if (identity->groups[i] == group)
			return 0;
	more = reallocarray(identity->groups,
	    (size_t)identity->group_count + 1, sizeof(*more));
	if (more == NULL)
		return -ENOMEM;
	identity->groups = more;
	more[identity->group_count++] = group;
	return 0;
}

int
identity_join_devices(struct process_identity *identity, const char *pattern)
{
	struct stat status;
	glob_t found = { 0 };
	int error = 0;

	(void)glob(pattern, GLOB_BRACE, NULL, &found);
	for (size_t i = 0; error == 0 && i < found.gl_pathc; i++)
		if (stat(found.gl_pathv[i], &status) == 0 &&
		    status.st_gid != 0 && (status.st_mode & 006) != 006)
			error = identity_join(identity, status.st_gid);
	globfree(&found);
	return error;
}

int
identity_copy(struct process_identity *copy,
    const struct process_identity *identity)
{
	int error = 0;

	*copy = (struct process_identity){ .uid = identity->uid,
		.gid = identity->gid };
	for (int i = 0; error == 0 && i < identity->group_count; i++)
		error = identity_join(copy, identity->groups[i]);
	return error;
}

/* Root's groups, saved while another identity is borrowed. */
static gid_t *own_groups;
static int own_count;

static int
keep_own_groups(void)
{
	int count = getgroups(0, NULL);
	gid_t *more;

	if (count == -1)
		return -errno;
	more = reallocarray(own_groups, (size_t)count + 1, sizeof(*more));
	if (more == NULL)
		return -ENOMEM;
	own_groups = more;
	own_count = getgroups(count, own_groups);
	return own_count == -1 ? -errno : 0;
}

int
identity_borrow(const struct process_identity *identity)
{
	int error = keep_own_groups();

	if (error != 0)
		return error;
	/* If this first step fails, there is nothing to undo. */
	if (setgroups((size_t)identity->group_count, identity->groups) != 0)
		return -errno;
	if (setegid(identity->gid) == 0 && seteuid(identity->uid) == 0)
		return 0;
	error = -errno;
	identity_return();
	return error;
}

/* Abort on failure, because continuing with the wrong identity is unsafe. */
void
identity_return(void)
{
	if (seteuid(0) != 0 || setegid(getgid()) != 0 ||
	    setgroups((size_t)own_count, own_groups) != 0)
		abort();
}

int
identity_assume(const struct process_identity *identity)
{
	if (setgroups((size_t)identity->group_count,
	    identity->groups) == -1 ||
	    setresgid(identity->gid, identity->gid, identity->gid) == -1 ||
	    setresuid(identity->uid, identity->uid, identity->uid) == -1)
		return -errno;
	/* Verify that root privileges are really gone (see CVE-2000-0506). */
	if (identity->uid != 0 && setuid(0) == 0)
		return -ENOTRECOVERABLE;
	return 0;
}
