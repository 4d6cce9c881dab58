/*
 * Check user and group lookup.  getgrouplist() is wrapped to return any number
 * of groups.
 */
#include <errno.h>
#include <grp.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "process/identity.h"
#include "tests/unit/suite.h"

#define FIRST_GROUP	5000

static int wanted;
static int forbidden;

int	__wrap_getgrouplist(const char *user, gid_t group, gid_t *groups,
	    int *count);
int	__wrap_setgroups(size_t count, const gid_t *groups);
int	__real_setgroups(size_t count, const gid_t *groups);

int
__wrap_getgrouplist(const char *user, gid_t group, gid_t *groups, int *count)
{
	int i, room = *count;

	(void)user;
	*count = wanted;
	for (i = 0; i < wanted && i < room; i++)
		groups[i] = i == 0 ? group : FIRST_GROUP + (gid_t)i;
	return wanted > room ? -1 : wanted;
}

int
__wrap_setgroups(size_t count, const gid_t *groups)
{
	if (!forbidden)
		return __real_setgroups(count, groups);
	errno = EPERM;
	return -1;
}

static void
a_user_may_be_in_many_groups(void)
{
	struct process_identity identity;

	for (wanted = 1; wanted < 1000; wanted = wanted * 3 + 1) {
		CU_ASSERT_EQUAL_FATAL(identity_find(&identity, "root"), 0);
		CU_ASSERT_EQUAL_FATAL(identity.group_count, wanted);
		if (wanted > 1)
			CU_ASSERT_EQUAL(identity.groups[wanted - 1],
			    FIRST_GROUP + (gid_t)wanted - 1);
		identity_free(&identity);
	}
}

static void
a_group_is_joined_once(void)
{
	struct process_identity identity;

	wanted = 3;
	CU_ASSERT_EQUAL_FATAL(identity_find(&identity, "root"), 0);
	CU_ASSERT_EQUAL(identity_join(&identity, FIRST_GROUP + 2), 0);
	CU_ASSERT_EQUAL(identity.group_count, 3);
	CU_ASSERT_EQUAL(identity_join(&identity, 77), 0);
	CU_ASSERT_EQUAL_FATAL(identity.group_count, 4);
	CU_ASSERT_EQUAL(identity.groups[3], 77);
	identity_free(&identity);
}

static void
an_unknown_user_is_an_error(void)
{
	struct process_identity identity;

	CU_ASSERT_EQUAL(identity_find(&identity, "drover-no-such-user"),
	    -ENOENT);
}

/*
 * setgroups() fails in an unprivileged user namespace; that must not be fatal.
 */
static void
groups_that_cannot_be_changed_are_an_error(void)
{
	struct process_identity identity;
	int status;
	pid_t pid;

	wanted = 1;
	CU_ASSERT_EQUAL_FATAL(identity_find(&identity, "root"), 0);
	pid = fork();
	if (pid == 0) {
		forbidden = 1;
		_exit(identity_borrow(&identity) == -EPERM ? 0 : 1);
	}
	CU_ASSERT_EQUAL(waitpid(pid, &status, 0), pid);
	CU_ASSERT_EQUAL(status, 0);
	identity_free(&identity);
}

static const struct suite_test tests[] = {
	{ "a user may be in many groups", a_user_may_be_in_many_groups },
	{ "a group is joined once", a_group_is_joined_once },
	{ "an unknown user is an error", an_unknown_user_is_an_error },
	{ "groups that cannot be changed are an error",
	    groups_that_cannot_be_changed_are_an_error },
};

SUITE_MAIN("identity", tests)
