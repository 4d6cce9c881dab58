/*
 * Check the granting of file access through POSIX ACLs.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "process/grant.h"
#include "tests/unit/suite.h"

static char base[64], file[80];

static void
make(mode_t mode)
{
	int fd;

	strcpy(base, "/tmp/drover-test-XXXXXX");
	CU_ASSERT_FATAL(mkdtemp(base) != NULL);
	snprintf(file, sizeof(file), "%s/file", base);
	fd = open(file, O_RDWR | O_CREAT, 0600);
	CU_ASSERT_FATAL(fd != -1);
	CU_ASSERT_EQUAL(fchmod(fd, mode), 0);
	close(fd);
}

static void
clean(void)
{
	char command[128];

	snprintf(command, sizeof(command), "rm -rf -- %s", base);
	CU_ASSERT_EQUAL(system(command), 0);
}

/* Return the permissions of the ACL entry with this tag and ID, or -1. */
static int
permissions_of(unsigned int tag, unsigned int id)
{
	unsigned char list[512], *entry;
	ssize_t length = getxattr(file, "system.posix_acl_access", list,
	    sizeof(list));

	for (entry = list + 4; entry < list + length; entry += 8)
		if (entry[0] == tag && (tag != 2 ||
		    (entry[4] | entry[5] << 8) == (int)id))
			return entry[2];
	return -1;
}

static void
only_one_user_granted_access(void)
{
	int error;

	make(0640);
	error = grant(file, 4711, GRANT_READ | GRANT_WRITE);
	if (error == -EOPNOTSUPP) {
		suite_skip("the file system does not support ACLs");
		clean();
		return;
	}
	CU_ASSERT_EQUAL(error, 0);
	CU_ASSERT_EQUAL(permissions_of(2, 4711), 6);
	CU_ASSERT_EQUAL(permissions_of(4, 0), 4);	/* the group */
	CU_ASSERT_EQUAL(permissions_of(0x20, 0), 0);	/* others */
	clean();
}

static void
operator_grants_preserved(void)
{
	make(0600);
	if (grant(file, 4711, GRANT_READ) == -EOPNOTSUPP) {
		suite_skip("the file system does not support ACLs");
		clean();
		return;
	}
	CU_ASSERT_EQUAL(grant(file, 4712, GRANT_WRITE), 0);
	CU_ASSERT_EQUAL(permissions_of(2, 4711), 4);
	CU_ASSERT_EQUAL(permissions_of(2, 4712), 2);
	CU_ASSERT_EQUAL(grant(file, 4711, GRANT_SEARCH), 0);
	CU_ASSERT_EQUAL(permissions_of(2, 4711), 1);
	CU_ASSERT_EQUAL(permissions_of(0x10, 0), 7);	/* the mask */
	clean();
}

/* Without a separate router directory, all processes run as the same user. */
static void
nothing_granted_without_router_user(void)
{
	char path[96], *slash;

	make(0600);
	CU_ASSERT_EQUAL(grant_router(file, GRANT_READ), 0);
	CU_ASSERT_EQUAL(permissions_of(0x10, 0), -1);
	CU_ASSERT(!grant_segment(base, path, sizeof(path)));
	slash = strrchr(path, '/');
	CU_ASSERT_EQUAL((size_t)(slash - path), strlen(base));
	snprintf(path, sizeof(path), "%s/" GRANT_DIRECTORY, base);
	CU_ASSERT_EQUAL(mkdir(path, 0700), 0);
	CU_ASSERT(grant_segment(base, path, sizeof(path)));
	clean();
}

static const struct suite_test tests[] = {
	{ "only one user is granted access", only_one_user_granted_access },
	{ "an operator's grants are preserved", operator_grants_preserved },
	{ "nothing is granted without a router user",
	    nothing_granted_without_router_user },
};

SUITE_MAIN("grant", tests)
