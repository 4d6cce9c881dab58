/*
 * Check how droverd chooses, creates, validates and locks its directories.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "process/directory.h"
#include "tests/unit/suite.h"

static struct directory_diagnostic complaint;
static struct directory_owner owner;
static char base[64];

static void
base_make(void)
{
	strcpy(base, "/tmp/drover-test-XXXXXX");
	CU_ASSERT_FATAL(mkdtemp(base) != NULL);
	owner.uid = geteuid();
	owner.gid = getegid();
	owner.mode = 0700;
	complaint.text[0] = '\0';
}

static void
base_remove(void)
{
	char command[128];

	snprintf(command, sizeof(command), "rm -rf -- %s", base);
	CU_ASSERT_EQUAL(system(command), 0);
}

static const char *
below(const char *name)
{
	static char path[DIRECTORY_PATH_BYTES];

	snprintf(path, sizeof(path), "%s/%s", base, name);
	return path;
}

static void
first_specified_runtime_directory_used(void)
{
	char path[DIRECTORY_PATH_BYTES], fallback[64];

	base_make();
	setenv("DROVER_RUNTIME_DIRECTORY", "/a/b", 1);
	setenv("XDG_RUNTIME_DIR", base, 1);
	CU_ASSERT_EQUAL(directory_runtime("/x", false, path, &complaint), 0);
	CU_ASSERT_STRING_EQUAL(path, "/x");
	CU_ASSERT_EQUAL(directory_runtime("", false, path, &complaint), 0);
	CU_ASSERT_STRING_EQUAL(path, "/a/b");
	CU_ASSERT_EQUAL(directory_runtime(NULL, true, path, &complaint), 0);
	CU_ASSERT_STRING_EQUAL(path, "/run/drover");
	unsetenv("DROVER_RUNTIME_DIRECTORY");
	CU_ASSERT_EQUAL(directory_runtime(NULL, false, path, &complaint), 0);
	CU_ASSERT_STRING_EQUAL(path, below("drover"));
	/* After a logout, the variable may name a directory that is gone. */
	setenv("XDG_RUNTIME_DIR", below("gone"), 1);
	CU_ASSERT_EQUAL(directory_runtime(NULL, false, path, &complaint), 0);
	snprintf(fallback, sizeof(fallback), "/tmp/drover-%lu",
	    (unsigned long)geteuid());
	CU_ASSERT_STRING_EQUAL(path, fallback);
	base_remove();
}

static void
first_specified_state_directory_used(void)
{
	char path[DIRECTORY_PATH_BYTES];

	setenv("XDG_STATE_HOME", "/s", 1);
	setenv("HOME", "/h", 1);
	CU_ASSERT_EQUAL(directory_state(NULL, false, path, &complaint), 0);
	CU_ASSERT_STRING_EQUAL(path, "/s/drover");
	setenv("XDG_STATE_HOME", "relative", 1);
	CU_ASSERT_EQUAL(directory_state(NULL, false, path, &complaint), 0);
	CU_ASSERT_STRING_EQUAL(path, "/h/.local/state/drover");
	CU_ASSERT_EQUAL(directory_state(NULL, true, path, &complaint), 0);
	CU_ASSERT_STRING_EQUAL(path, "/var/lib/drover");
	unsetenv("XDG_STATE_HOME");
	unsetenv("HOME");
	CU_ASSERT_EQUAL(directory_state(NULL, false, path, &complaint),
	    -ENOENT);
	CU_ASSERT(strstr(complaint.text, "use -s") != NULL);
}

static void
private_directory_created_with_parents(void)
{
	struct stat status;
	mode_t mask;

	base_make();
	mask = umask(0277);
	CU_ASSERT_EQUAL(directory_make(below("drover"), &owner, &complaint),
	    0);
	umask(mask);
	CU_ASSERT_EQUAL(stat(below("drover"), &status), 0);
	CU_ASSERT_EQUAL(status.st_mode & 07777, 0700);
	CU_ASSERT_EQUAL(directory_make(below("x/y/drover"), &owner,
	    &complaint), 0);
	/* An existing directory is accepted. */
	CU_ASSERT_EQUAL(directory_make(below("x/y/drover"), &owner,
	    &complaint), 0);
	base_remove();
}

static void
a_directory_that_others_can_write_is_refused(void)
{
	base_make();
	CU_ASSERT_EQUAL(mkdir(below("open"), 0700), 0);
	CU_ASSERT_EQUAL(chmod(below("open"), 01777), 0);
	CU_ASSERT_EQUAL(directory_make(below("open"), &owner, &complaint),
	    -EPERM);
	CU_ASSERT(strstr(complaint.text, "mode 1777") != NULL);
	base_remove();
}

static void
directory_of_another_user_rejected(void)
{
	base_make();
	CU_ASSERT_EQUAL(mkdir(below("mine"), 0700), 0);
	owner.uid++;
	CU_ASSERT_EQUAL(directory_make(below("mine"), &owner, &complaint),
	    -EPERM);
	CU_ASSERT(strstr(complaint.text, "belongs to uid") != NULL);
	base_remove();
}

static void
symlink_in_shared_directory_rejected(void)
{
	base_make();
	CU_ASSERT_EQUAL(mkdir(below("real"), 0700), 0);
	CU_ASSERT_EQUAL(symlink("real", below("link")), 0);
	/* The link is trusted while only we can write to its directory. */
	CU_ASSERT_EQUAL(directory_make(below("link"), &owner, &complaint),
	    0);
	CU_ASSERT_EQUAL(chmod(base, 01777), 0);
	CU_ASSERT_EQUAL(directory_make(below("link"), &owner, &complaint),
	    -ENOTDIR);
	CU_ASSERT(strstr(complaint.text, "symbolic link") != NULL);
	base_remove();
}

static void
file_in_place_of_directory_rejected(void)
{
	int fd;

	base_make();
	fd = open(below("file"), O_WRONLY | O_CREAT, 0600);
	CU_ASSERT(fd != -1);
	close(fd);
	CU_ASSERT_EQUAL(directory_make(below("file"), &owner, &complaint),
	    -ENOTDIR);
	CU_ASSERT(directory_make(below("file/below"), &owner,
	    &complaint) != 0);
	CU_ASSERT(strstr(complaint.text, "file/below") != NULL);
	base_remove();
}

/*
 * Try to lock the directory from another process.  Returns its error and
 * message.
 */
static int
lock_elsewhere(char *text, size_t size)
{
	int error, fd, status, pair[2];
	ssize_t length;
	pid_t child;

	CU_ASSERT_EQUAL_FATAL(pipe(pair), 0);
	child = fork();
	if (child == 0) {
		error = directory_lock(base, &fd, &complaint);
		(void)!write(pair[1], complaint.text,
		    strlen(complaint.text));
		_exit(-error);
	}
	close(pair[1]);
	length = read(pair[0], text, size - 1);
	text[length > 0 ? length : 0] = '\0';
	close(pair[0]);
	waitpid(child, &status, 0);
	return -WEXITSTATUS(status);
}

static void
second_process_learns_who_holds_lock(void)
{
	char text[512], expected[64];
	int lock;

	base_make();
	CU_ASSERT_EQUAL(directory_lock(base, &lock, &complaint), 0);
	CU_ASSERT_EQUAL(lock_elsewhere(text, sizeof(text)), -EBUSY);
	snprintf(expected, sizeof(expected), "process %d", getpid());
	CU_ASSERT(strstr(text, expected) != NULL);
	CU_ASSERT(strstr(text, base) != NULL);
	close(lock);
	CU_ASSERT_EQUAL(lock_elsewhere(text, sizeof(text)), 0);
	base_remove();
}

static void
unsafe_lock_file_rejected(void)
{
	int lock;

	base_make();
	CU_ASSERT_EQUAL(symlink("/etc/passwd", below("droverd.pid")), 0);
	CU_ASSERT(directory_lock(base, &lock, &complaint) < 0);
	CU_ASSERT_EQUAL(unlink(below("droverd.pid")), 0);
	CU_ASSERT_EQUAL(mkfifo(below("droverd.pid"), 0600), 0);
	CU_ASSERT_EQUAL(directory_lock(base, &lock, &complaint), -EPERM);
	base_remove();
}

static void
trailing_slashes_ignored(void)
{
	char path[DIRECTORY_PATH_BYTES];
	struct stat status;

	base_make();
	CU_ASSERT_EQUAL(directory_state(below("a//"), true, path, &complaint),
	    0);
	CU_ASSERT_EQUAL(directory_make(path, &owner, &complaint), 0);
	CU_ASSERT_EQUAL_FATAL(stat(path, &status), 0);
	CU_ASSERT_EQUAL(status.st_mode & 0777, owner.mode);
	CU_ASSERT_EQUAL(directory_state("/", true, path, &complaint), 0);
	CU_ASSERT_STRING_EQUAL(path, "/");
	base_remove();
}

static void
service_user_can_enter_new_parents(void)
{
	struct stat status;
	mode_t mask;

	if (geteuid() != 0) {
		suite_skip("giving a directory away requires root");
		return;
	}
	base_make();
	owner.uid = 65534;
	mask = umask(027);
	CU_ASSERT_EQUAL(directory_make(below("a/b"), &owner, &complaint), 0);
	CU_ASSERT_EQUAL(umask(mask), 027);
	CU_ASSERT_EQUAL_FATAL(stat(below("a"), &status), 0);
	CU_ASSERT_EQUAL(status.st_mode & 0777, 0755);
	base_remove();
}

static void
parent_that_cannot_be_created_reported(void)
{
	int status = -1;
	pid_t child;

	base_make();
	CU_ASSERT_EQUAL(chmod(base, 0555), 0);
	if ((child = fork()) == 0) {
		/* Permissions do not apply to root. */
		if (geteuid() == 0 && setuid(65534) != 0)
			_exit(0);
		_exit(-directory_make(below("a/b"), &owner, &complaint));
	}
	CU_ASSERT_EQUAL(waitpid(child, &status, 0), child);
	CU_ASSERT_EQUAL(WEXITSTATUS(status), EACCES);
	base_remove();
}

static void
longer_pid_is_replaced(void)
{
	char text[32] = "", expected[32];
	int lock;

	base_make();
	CU_ASSERT_EQUAL_FATAL(directory_lock(base, &lock, &complaint), 0);
	CU_ASSERT_EQUAL(pwrite(lock, "1234567890\n", 11, 0), 11);
	close(lock);
	CU_ASSERT_EQUAL_FATAL(directory_lock(base, &lock, &complaint), 0);
	CU_ASSERT(pread(lock, text, sizeof(text) - 1, 0) > 0);
	snprintf(expected, sizeof(expected), "%d\n", getpid());
	CU_ASSERT_STRING_EQUAL(text, expected);
	close(lock);
	base_remove();
}

static const struct suite_test tests[] = {
	{ "a longer PID is replaced",
	    longer_pid_is_replaced },
	{ "a parent that cannot be created is reported",
	    parent_that_cannot_be_created_reported },
	{ "the first specified runtime directory is used",
	    first_specified_runtime_directory_used },
	{ "the first specified state directory is used",
	    first_specified_state_directory_used },
	{ "a private directory is created with its parents",
	    private_directory_created_with_parents },
	{ "a directory that others can write is refused",
	    a_directory_that_others_can_write_is_refused },
	{ "a directory of another user is rejected",
	    directory_of_another_user_rejected },
	{ "a symlink in a shared directory is rejected",
	    symlink_in_shared_directory_rejected },
	{ "a file in place of the directory is rejected",
	    file_in_place_of_directory_rejected },
	{ "a second process learns who holds the lock",
	    second_process_learns_who_holds_lock },
	{ "an unsafe lock file is rejected", unsafe_lock_file_rejected },
	{ "trailing slashes are ignored", trailing_slashes_ignored },
	{ "the service's user can enter new parents",
	    service_user_can_enter_new_parents },
};

SUITE_MAIN("directory", tests)
