#include "process/landlock.h"

#include <errno.h>
#include <fcntl.h>
#include <stddef.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "lib/str.h"

/* The kernel's interface, which the headers of portable builds lack. */
#ifndef SYS_landlock_create_ruleset
#define SYS_landlock_create_ruleset	444
#define SYS_landlock_add_rule		445
#define SYS_landlock_restrict_self	446
#endif
#define QUERY_VERSION		1U
#define RULE_PATH_BENEATH	1
#define RIGHT_WRITE_FILE	(1U << 1)
#define RIGHT_READ_FILE		(1U << 2)
#define RIGHT_READ_DIR		(1U << 3)
#define RIGHT_REMOVE_FILE	(1U << 5)
#define RIGHT_MAKE_DIR		(1U << 7)
#define RIGHT_MAKE_REG		(1U << 8)
#define RIGHTS_VERSION_1	((1U << 13) - 1)
#define RIGHT_TRUNCATE		(1U << 14)	/* since version 3 */
#define SCOPE_SIGNAL		(1U << 1)	/* since version 6 */
/* The other rights are valid only in a rule for a directory. */
#define RIGHTS_OF_FILE	(RIGHT_WRITE_FILE | RIGHT_READ_FILE | RIGHT_TRUNCATE)

struct landlock_ruleset {
	uint64_t	files;
	uint64_t	network;
	uint64_t	scopes;
};

struct landlock_rule {
	uint64_t	rights;
	int32_t		fd;
} __attribute__((packed));

static const uint64_t rights[] = {
	[LANDLOCK_READ] = RIGHT_READ_FILE,
	[LANDLOCK_BROWSE] = RIGHT_READ_FILE | RIGHT_READ_DIR,
	[LANDLOCK_WRITE] = RIGHT_WRITE_FILE | RIGHT_TRUNCATE | RIGHT_MAKE_REG,
	[LANDLOCK_MANAGE] = RIGHTS_OF_FILE | RIGHT_READ_DIR |
	    RIGHT_REMOVE_FILE | RIGHT_MAKE_DIR | RIGHT_MAKE_REG
};

static long
query_version(void)
{
	/* Sanitizers write reports, and run a program to symbolize them. */
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
	errno = ENOSYS;
	return -1;
#else
	return syscall(SYS_landlock_create_ruleset, NULL, 0UL, QUERY_VERSION);
#endif
}

int
landlock_begin(struct landlock *landlock)
{
	long version = query_version();
	const struct landlock_ruleset ruleset = {
		.files = RIGHTS_VERSION_1 | (version >= 3 ? RIGHT_TRUNCATE : 0),
		.scopes = version >= 6 ? SCOPE_SIGNAL : 0
	};

	if (version == -1)
		return errno == ENOSYS ? -ENOTSUP : -errno;
	*landlock = (struct landlock){ .version = (int)version,
		.handled = ruleset.files };
	/* An older kernel accepts members that it does not know, if zero. */
	landlock->ruleset = (int)syscall(SYS_landlock_create_ruleset, &ruleset,
	    sizeof(ruleset), 0U);
	return landlock->ruleset == -1 ? -errno : 0;
}

void
landlock_permit(struct landlock *landlock, const char *path,
    enum landlock_use use)
{
	struct landlock_rule rule = { rights[use] & landlock->handled,
		open(path, O_PATH | O_CLOEXEC) };
	struct stat status;

	if (rule.fd == -1)
		return;
	if (fstat(rule.fd, &status) == 0 && !S_ISDIR(status.st_mode))
		rule.rights &= RIGHTS_OF_FILE;
	/* EBADFD means a pipe or a socket, which needs no rule. */
	if (syscall(SYS_landlock_add_rule, landlock->ruleset, RULE_PATH_BENEATH,
	    &rule, 0U) != 0 && errno != EBADFD && landlock->error == 0)
		landlock->error = -errno;
	/*
	 * A rule belongs to an inode, and procfs makes a new inode for a name
	 * that has left the kernel's cache.  The descriptor keeps it there.
	 */
	if (!str_has_prefix(path, "/proc/"))
		close(rule.fd);
}

int
landlock_enforce(struct landlock *landlock)
{
	int error = landlock->error;

	if (error == 0 && (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0 ||
	    syscall(SYS_landlock_restrict_self, landlock->ruleset, 0U) != 0))
		error = -errno;
	close(landlock->ruleset);
	return error;
}
