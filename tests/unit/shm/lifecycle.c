/*
 * Check how a segment file is created, locked, replaced and located, and that
 * invalid files are rejected.
 */
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "shm/layout.h"
#include "shm/place.h"
#include "tests/unit/shm/toy.h"
#include "tests/unit/mounts.h"
#include "tests/unit/suite.h"

#define POOL_BYTES	(96u * 1024)

static int
create_at(struct segment_writer **writer, const char *path)
{
	struct segment_options options;

	memset(&options, 0, sizeof(options));
	options.pool_bytes = POOL_BYTES;
	return segment_create(writer, path, &toy_schema, &options);
}

static void
a_second_writer_is_refused(void)
{
	struct segment_writer *first, *second;

	CU_ASSERT_FATAL(toy_enter()[0] != '\0');
	CU_ASSERT_EQUAL_FATAL(create_at(&first, toy_path()), 0);
	CU_ASSERT_EQUAL(create_at(&second, toy_path()), -EBUSY);
	CU_ASSERT_PTR_NULL(second);
	segment_close(first);
	CU_ASSERT_EQUAL(create_at(&second, toy_path()), 0);
	segment_close(second);
	toy_leave();
}

/* Try to become the writer, report the result and wait to be killed. */
static void
compete(int start, int told)
{
	struct segment_writer *writer;
	char result;

	/* EOF on the pipe releases all competitors at once. */
	if (read(start, &result, 1) != 0)
		_exit(1);
	switch (create_at(&writer, toy_path())) {
	case 0:
		result = 'w';
		break;
	case -EBUSY:
		result = 'b';
		break;
	default:
		result = '?';
	}
	if (write(told, &result, 1) != 1)
		_exit(1);
	for (;;)
		pause();
}

static void
one_of_several_concurrent_writers_wins(void)
{
	enum { WRITERS = 6, ROUNDS = 30 };
	pid_t children[WRITERS];
	int i, round, start[2], told[2], won, others, wrong = 0;
	char result;

	CU_ASSERT_FATAL(toy_enter()[0] != '\0');
	fflush(NULL);
	for (round = 0; round < ROUNDS; round++) {
		CU_ASSERT_EQUAL_FATAL(pipe(start), 0);
		CU_ASSERT_EQUAL_FATAL(pipe(told), 0);
		for (i = 0; i < WRITERS; i++) {
			children[i] = fork();
			if (children[i] == 0) {
				close(start[1]);
				compete(start[0], told[1]);
			}
		}
		close(start[1]);
		for (i = won = others = 0; i < WRITERS; i++) {
			if (read(told[0], &result, 1) != 1)
				break;
			won += result == 'w';
			others += result == 'b';
		}
		wrong += won != 1 || others != WRITERS - 1;
		for (i = 0; i < WRITERS; i++) {
			kill(children[i], SIGKILL);
			waitpid(children[i], NULL, 0);
		}
		close(start[0]);
		close(told[0]);
		close(told[1]);
		/* Test both with and without a file left by a dead writer. */
		if (round % 2 == 1)
			unlink(toy_path());
	}
	CU_ASSERT_EQUAL(wrong, 0);
	toy_leave();
}

static void
closing_and_replacement_reported(void)
{
	struct drover_segment *old, *new;
	struct segment_writer *writer;
	struct drover_segment_info before, after;

	CU_ASSERT_FATAL(toy_enter()[0] != '\0');
	CU_ASSERT_EQUAL_FATAL(create_at(&writer, toy_path()), 0);
	CU_ASSERT_EQUAL_FATAL(drover_segment_attach(&old, toy_path()), 0);
	CU_ASSERT_EQUAL(drover_segment_liveness(old, 0),
	    DROVER_WRITER_ALIVE);
	segment_close(writer);
	CU_ASSERT_EQUAL(drover_segment_liveness(old, 0),
	    DROVER_WRITER_CLOSED);
	CU_ASSERT_EQUAL_FATAL(create_at(&writer, toy_path()), 0);
	CU_ASSERT_EQUAL(drover_segment_liveness(old, 0),
	    DROVER_WRITER_SUPERSEDED);
	CU_ASSERT_EQUAL_FATAL(drover_segment_attach(&new, toy_path()), 0);
	drover_segment_info(old, &before);
	drover_segment_info(new, &after);
	CU_ASSERT_NOT_EQUAL(before.instance, after.instance);
	CU_ASSERT_EQUAL(before.schema_hash, after.schema_hash);
	drover_segment_detach(old);
	drover_segment_detach(new);
	segment_close(writer);
	toy_leave();
}

/* Create the temporary file that a writer with this pid has before locking. */
static void
leave_half_built(char path[300], pid_t pid)
{
	int file;

	snprintf(path, 300, "%s.%ld.tmp", toy_path(), (long)pid);
	file = open(path, O_CREAT | O_RDWR, 0600);
	CU_ASSERT_NOT_EQUAL(file, -1);
	close(file);
}

static void
live_writer_temporary_file_kept(void)
{
	struct segment_writer *writer;
	char path[300], own[300];
	pid_t child;

	CU_ASSERT_FATAL(toy_enter()[0] != '\0');
	child = fork();
	if (child == 0)
		for (;;)
			pause();
	leave_half_built(path, child);
	/* A file with our own pid is from an earlier process and is removed. */
	leave_half_built(own, getpid());
	CU_ASSERT_EQUAL_FATAL(create_at(&writer, toy_path()), 0);
	CU_ASSERT_EQUAL(access(path, F_OK), 0);
	CU_ASSERT_NOT_EQUAL(access(own, F_OK), 0);
	segment_close(writer);
	kill(child, SIGKILL);
	waitpid(child, NULL, 0);
	CU_ASSERT_EQUAL_FATAL(create_at(&writer, toy_path()), 0);
	CU_ASSERT_NOT_EQUAL(access(path, F_OK), 0);
	segment_close(writer);
	toy_leave();
}

static void
file_has_mode_and_leaves_no_extra_files(void)
{
	struct segment_writer *writer;
	struct stat status;
	char leftover[300], command[400];
	mode_t mask;
	pid_t child;

	CU_ASSERT_FATAL(toy_enter()[0] != '\0');
	child = fork();
	if (child == 0)
		_exit(0);
	waitpid(child, NULL, 0);
	leave_half_built(leftover, child);
	mask = umask(0077);
	CU_ASSERT_EQUAL_FATAL(create_at(&writer, toy_path()), 0);
	umask(mask);
	CU_ASSERT_EQUAL(stat(toy_path(), &status), 0);
	CU_ASSERT_EQUAL(status.st_mode & 07777, 0640);
	/* The dead writer's temporary file must have been removed. */
	snprintf(command, sizeof(command), "test `ls %.*s | wc -l` -eq 1",
	    (int)(strrchr(toy_path(), '/') - toy_path()), toy_path());
	CU_ASSERT_EQUAL(system(command), 0);
	segment_close(writer);
	toy_leave();
}

/* A child that outlives the writer must not make the writer appear alive. */
static void
a_program_started_by_the_writer_does_not_hold_the_lock(void)
{
	struct drover_segment *segment;
	struct segment_writer *writer;
	pid_t child, grandchild = 0;
	int ends[2], status;

	CU_ASSERT_FATAL(toy_enter()[0] != '\0');
	CU_ASSERT_EQUAL_FATAL(pipe(ends), 0);
	fflush(NULL);
	child = fork();
	if (child == 0) {
		if (create_at(&writer, toy_path()) != 0)
			_exit(1);
		grandchild = fork();
		if (grandchild == 0) {
			execl("/bin/sleep", "sleep", "1000", (char *)NULL);
			_exit(1);
		}
		if (write(ends[1], &grandchild, sizeof(grandchild)) < 0)
			_exit(1);
		pause();
	}
	CU_ASSERT_EQUAL(read(ends[0], &grandchild, sizeof(grandchild)),
	    sizeof(grandchild));
	CU_ASSERT_EQUAL_FATAL(drover_segment_attach(&segment, toy_path()),
	    0);
	CU_ASSERT_EQUAL(drover_segment_liveness(segment, 0),
	    DROVER_WRITER_ALIVE);
	kill(child, SIGKILL);
	waitpid(child, &status, 0);
	/* The grandchild shares the lock until it calls exec. */
	while (drover_segment_liveness(segment, 0) != DROVER_WRITER_DEAD)
		usleep(1000);
	CU_ASSERT_EQUAL(kill(grandchild, 0), 0);
	kill(grandchild, SIGKILL);
	drover_segment_detach(segment);
	close(ends[0]);
	close(ends[1]);
	toy_leave();
}

static void
reader_lock_not_mistaken_for_writer(void)
{
	struct flock lock = { .l_type = F_RDLCK, .l_whence = SEEK_SET,
	    .l_len = 1 };
	struct drover_segment *segment;
	struct segment_writer *writer;
	int file;

	CU_ASSERT_FATAL(toy_enter()[0] != '\0');
	CU_ASSERT_EQUAL_FATAL(create_at(&writer, toy_path()), 0);
	CU_ASSERT_EQUAL_FATAL(drover_segment_attach(&segment, toy_path()),
	    0);
	segment_close(writer);
	file = open(toy_path(), O_RDONLY);
	CU_ASSERT_EQUAL(fcntl(file, F_OFD_SETLK, &lock), 0);
	CU_ASSERT_EQUAL(create_at(&writer, toy_path()), 0);
	CU_ASSERT_EQUAL(drover_segment_liveness(segment, 0),
	    DROVER_WRITER_SUPERSEDED);
	close(file);
	drover_segment_detach(segment);
	segment_close(writer);
	toy_leave();
}

static void
unusable_directory_reported(void)
{
	struct segment_writer *writer;
	char path[300];

	CU_ASSERT_FATAL(toy_enter()[0] != '\0');
	snprintf(path, sizeof(path), "%s/none/toy.seg", toy_path());
	CU_ASSERT_EQUAL(create_at(&writer, path), -ENOENT);
	CU_ASSERT_EQUAL(create_at(&writer, "/proc/toy.seg"), -ENOENT);
	CU_ASSERT_EQUAL(mkdir(toy_path(), 0700), 0);
	CU_ASSERT_EQUAL(create_at(&writer, toy_path()), -EISDIR);
	CU_ASSERT_EQUAL(rmdir(toy_path()), 0);
	toy_leave();
}

/* Run as an unprivileged user, because root can write anywhere. */
static void
directory_without_permission_reported(void)
{
	struct segment_writer *writer;
	int status;
	pid_t child;

	CU_ASSERT_FATAL(toy_enter()[0] != '\0');
	fflush(NULL);
	child = fork();
	if (child == 0) {
		if (geteuid() == 0 && setuid(65534) != 0)
			_exit(2);
		_exit(create_at(&writer, "/toy.seg") == -EACCES ? 0 : 1);
	}
	waitpid(child, &status, 0);
	CU_ASSERT_EQUAL(status, 0);
	toy_leave();
}

/* Create a segment on a private 64 KB tmpfs.  Runs in a child process. */
static int
create_without_room(void)
{
	struct segment_writer *writer;
	char directory[300];

	snprintf(directory, sizeof(directory), "%.*s",
	    (int)(strrchr(toy_path(), '/') - toy_path()), toy_path());
	if (!mounts_make_private() ||
	    mount("tmpfs", directory, "tmpfs", 0, "size=64k") != 0)
		return 77;
	if (create_at(&writer, toy_path()) != -ENOSPC)
		return 1;
	/* No partial segment may be left behind. */
	return rmdir(directory) == -1 && errno == EBUSY &&
	    access(toy_path(), F_OK) != 0 ? 0 : 2;
}

static void
full_directory_reported(void)
{
	int status;
	pid_t child;

	CU_ASSERT_FATAL(toy_enter()[0] != '\0');
	fflush(NULL);
	child = fork();
	if (child == 0)
		_exit(create_without_room());
	waitpid(child, &status, 0);
	CU_ASSERT_TRUE_FATAL(WIFEXITED(status));
	if (WEXITSTATUS(status) == 77)
		suite_skip("cannot mount a tmpfs in a private namespace");
	else
		CU_ASSERT_EQUAL(WEXITSTATUS(status), 0);
	toy_leave();
}

/* Simulate a full disk with a file size limit. */
static void
lack_of_space_reported_before_replacement(void)
{
	struct rlimit limit = { 65536, 65536 };
	struct drover_segment *segment;
	struct segment_writer *writer;
	int status;
	pid_t child;

	CU_ASSERT_FATAL(toy_enter()[0] != '\0');
	CU_ASSERT_EQUAL_FATAL(create_at(&writer, toy_path()), 0);
	CU_ASSERT_EQUAL_FATAL(drover_segment_attach(&segment, toy_path()),
	    0);
	segment_close(writer);
	fflush(NULL);
	child = fork();
	if (child == 0) {
		signal(SIGXFSZ, SIG_IGN);
		setrlimit(RLIMIT_FSIZE, &limit);
		_exit(create_at(&writer, toy_path()) == -EFBIG ? 0 : 1);
	}
	waitpid(child, &status, 0);
	CU_ASSERT_EQUAL(status, 0);
	CU_ASSERT_EQUAL(drover_segment_liveness(segment, 0),
	    DROVER_WRITER_CLOSED);
	drover_segment_detach(segment);
	toy_leave();
}

/* Create a segment, overwrite bytes at offset and try to attach to it. */
static int
attach_patched(size_t offset, const void *bytes, size_t length)
{
	struct drover_segment *segment;
	struct segment_writer *writer;
	int error, file;

	if (create_at(&writer, toy_path()) != 0)
		return 1;
	segment_close(writer);
	file = open(toy_path(), O_RDWR);
	if (pwrite(file, bytes, length, (off_t)offset) != (ssize_t)length)
		return 1;
	close(file);
	error = drover_segment_attach(&segment, toy_path());
	drover_segment_detach(segment);
	return error;
}

#define PATCHED(field, value)						\
	attach_patched(offsetof(struct segment_header, field),		\
	    &(__typeof__(((struct segment_header *)NULL)->field)){	\
	    (value) }, sizeof(((struct segment_header *)NULL)->field))

static void
invalid_segments_detected(void)
{
	struct drover_segment *segment;
	struct segment_writer *writer;

	CU_ASSERT_FATAL(toy_enter()[0] != '\0');
	CU_ASSERT_EQUAL(drover_segment_attach(&segment, toy_path()),
	    -ENOENT);
	CU_ASSERT_EQUAL(drover_segment_attach(&segment, "/etc/passwd"),
	    -EBADMSG);
	CU_ASSERT_EQUAL(drover_segment_attach(&segment, "/dev/null"),
	    -EBADMSG);
	CU_ASSERT_EQUAL(attach_patched(0, "rubbish", 8), -EBADMSG);
	CU_ASSERT_EQUAL(PATCHED(abi_major, DROVER_SEGMENT_ABI_MAJOR + 1),
	    -EPROTONOSUPPORT);
	CU_ASSERT_EQUAL(PATCHED(abi_minor, DROVER_SEGMENT_ABI_MINOR + 1), 0);
	CU_ASSERT_EQUAL(PATCHED(byte_order, 0x04030201), -EPROTONOSUPPORT);
	CU_ASSERT_EQUAL(PATCHED(unit_bytes, 4096), -EBADMSG);
	CU_ASSERT_EQUAL(PATCHED(segment_bytes, UINT64_MAX), -EBADMSG);
	CU_ASSERT_EQUAL(PATCHED(schema_offset, 3), -EBADMSG);
	CU_ASSERT_EQUAL(PATCHED(pool_offset, UINT64_MAX - 7), -EBADMSG);
	CU_ASSERT_EQUAL(PATCHED(pool_units, UINT32_MAX), -EBADMSG);
	CU_ASSERT_EQUAL(PATCHED(small_units, UINT32_MAX), -EBADMSG);
	CU_ASSERT_EQUAL(PATCHED(ring_slots, 3), -EBADMSG);
	CU_ASSERT_EQUAL(PATCHED(ring_slots, 0), -EBADMSG);
	CU_ASSERT_EQUAL(create_at(&writer, toy_path()), 0);
	segment_close(writer);
	CU_ASSERT_EQUAL(truncate(toy_path(), 5000), 0);
	CU_ASSERT_EQUAL(drover_segment_attach(&segment, toy_path()),
	    -EBADMSG);
	CU_ASSERT_EQUAL(truncate(toy_path(), 0), 0);
	CU_ASSERT_EQUAL(drover_segment_attach(&segment, toy_path()),
	    -EBADMSG);
	CU_ASSERT_EQUAL(create_at(&writer, toy_path()), 0);
	segment_close(writer);
	toy_leave();
}

static void
a_schema_that_does_not_fit_is_refused(void)
{
	struct segment_table table = toy_schema.tables[0];
	struct segment_schema schema = toy_schema;
	struct segment_options options = { .pool_bytes = POOL_BYTES };
	struct segment_writer *writer;

	CU_ASSERT_FATAL(toy_enter()[0] != '\0');
	schema.tables = &table;
	schema.table_count = 1;
	CU_ASSERT_EQUAL(segment_create(&writer, toy_path(), &schema,
	    &options), 0);
	segment_close(writer);
	table.row_bytes = DROVER_ROW_BYTES_MAX + 8;
	CU_ASSERT_EQUAL(segment_create(&writer, toy_path(), &schema,
	    &options), -EINVAL);
	table.row_bytes = 16;
	CU_ASSERT_EQUAL(segment_create(&writer, toy_path(), &schema,
	    &options), -EINVAL);
	table = toy_schema.tables[2];
	table.rows_max = SEGMENT_LEAVES_MAX + 1;
	CU_ASSERT_EQUAL(segment_create(&writer, toy_path(), &schema,
	    &options), -EINVAL);
	options.event_slots = 3;
	table = toy_schema.tables[0];
	CU_ASSERT_EQUAL(segment_create(&writer, toy_path(), &schema,
	    &options), -EINVAL);
	toy_leave();
}

static void
segment_locations_searched_in_order(void)
{
	struct segment_writer *writer;
	char directory[256], path[256];

	CU_ASSERT_FATAL(toy_enter()[0] != '\0');
	snprintf(directory, sizeof(directory), "%.*s",
	    (int)(strrchr(toy_path(), '/') - toy_path()), toy_path());
	setenv("DROVER_RUNTIME_DIRECTORY", directory, 1);
	CU_ASSERT_EQUAL(drover_segment_path(NULL, "toy", path,
	    sizeof(path)), -ENOENT);
	CU_ASSERT_STRING_EQUAL(path, toy_path());
	CU_ASSERT_EQUAL(create_at(&writer, toy_path()), 0);
	segment_close(writer);
	CU_ASSERT_EQUAL(drover_segment_path(NULL, "toy", path,
	    sizeof(path)), 0);
	CU_ASSERT_STRING_EQUAL(path, toy_path());
	CU_ASSERT_EQUAL(drover_segment_path("/nowhere", "toy", path,
	    sizeof(path)), -ENOENT);
	CU_ASSERT_STRING_EQUAL(path, "/nowhere/toy.seg");
	CU_ASSERT_EQUAL(drover_segment_path(NULL, "toy", path, 5),
	    -ENAMETOOLONG);
	unsetenv("DROVER_RUNTIME_DIRECTORY");
	toy_leave();
}

/*
 * Under sudo, the segment of the invoking user is found, but only if that user
 * owns the directory.
 */
static void
sudo_finds_invoking_user_segment(void)
{
	const unsigned int uid = 4000000 + (unsigned int)getpid() % 100000;
	struct segment_writer *writer;
	char directory[64], place[96], path[256], number[16];

	if (geteuid() != 0) {
		suite_skip("acting as another user requires root");
		return;
	}
	snprintf(directory, sizeof(directory), "/tmp/drover-%u", uid);
	snprintf(place, sizeof(place), "%s/toy.seg", directory);
	snprintf(number, sizeof(number), "%u", uid);
	CU_ASSERT_EQUAL_FATAL(mkdir(directory, 0700), 0);
	CU_ASSERT_EQUAL(create_at(&writer, place), 0);
	segment_close(writer);
	setenv("SUDO_UID", number, 1);
	/* The directory still belongs to root. */
	CU_ASSERT_EQUAL(drover_segment_path(NULL, "toy", path, sizeof(path)),
	    -ENOENT);
	CU_ASSERT_EQUAL(chown(directory, uid, uid), 0);
	CU_ASSERT_EQUAL(drover_segment_path(NULL, "toy", path, sizeof(path)),
	    0);
	CU_ASSERT_STRING_EQUAL(path, place);
	unsetenv("SUDO_UID");
	CU_ASSERT_EQUAL(unlink(place), 0);
	CU_ASSERT_EQUAL(rmdir(directory), 0);
}

static void
expect_found(const char *expected)
{
	char path[256];

	CU_ASSERT_EQUAL(drover_segment_path(NULL, "toy", path, sizeof(path)),
	    0);
	CU_ASSERT_STRING_EQUAL(path, expected);
}

/* The user's directories precede that of the service, in a private /run. */
static void
check_left_behind(void)
{
	static const char own[] = "/run/own/drover/toy.seg";
	static const char service[] = "/run/drover/toy.seg";
	struct flock lock = { .l_type = F_WRLCK };
	struct segment_writer *first, *second;
	char path[256];
	int file;

	CU_ASSERT_FATAL(mkdir("/run/own", 0755) == 0 &&
	    mkdir("/run/own/drover", 0755) == 0 &&
	    mkdir("/run/drover", 0700) == 0);
	setenv("XDG_RUNTIME_DIR", "/run/own", 1);
	CU_ASSERT_EQUAL_FATAL(create_at(&first, own), 0);
	CU_ASSERT_EQUAL_FATAL(create_at(&second, service), 0);
	expect_found(own);
	segment_close(first);
	file = open("/run/own/drover/droverd.pid", O_RDWR | O_CREAT, 0644);
	expect_found(service);

	/* The user's droverd is only restarting the writer. */
	CU_ASSERT_EQUAL(fcntl(file, F_SETLK, &lock), 0);
	expect_found(own);
	close(file);

	setenv("DROVER_RUNTIME_DIRECTORY", "/run/own/drover", 1);
	expect_found(own);
	unsetenv("DROVER_RUNTIME_DIRECTORY");

	/* A user without access to the service is told so. */
	CU_ASSERT(chmod(own, 0644) == 0 && chmod("/run/own", 0755) == 0 &&
	    chmod("/run/own/drover", 0755) == 0 &&
	    chmod("/run/own/drover/droverd.pid", 0644) == 0);
	CU_ASSERT_EQUAL(setresuid(65534, 65534, 0), 0);
	CU_ASSERT_EQUAL(segment_place(NULL, "toy", path, sizeof(path)),
	    -EACCES);
	CU_ASSERT_STRING_EQUAL(path, service);
	CU_ASSERT_EQUAL(setresuid(0, 0, 0), 0);

	segment_close(second);
	expect_found(own);
	unsetenv("XDG_RUNTIME_DIR");
}

static void
left_behind_segment_hides_no_service(void)
{
	if (geteuid() != 0 || !mounts_make_private() ||
	    mount("none", "/run", "tmpfs", 0, "mode=755") != 0) {
		suite_skip("a private /run requires root");
		return;
	}
	check_left_behind();
	CU_ASSERT_EQUAL(umount("/run"), 0);
}

static const struct suite_test tests[] = {
	{ "a segment that was left behind hides no service",
	    left_behind_segment_hides_no_service },
	{ "sudo finds the invoking user's segment",
	    sudo_finds_invoking_user_segment },
	{ "a second writer is refused", a_second_writer_is_refused },
	{ "one of several concurrent writers wins",
	    one_of_several_concurrent_writers_wins },
	{ "closing and replacement are reported",
	    closing_and_replacement_reported },
	{ "a live writer's temporary file is kept",
	    live_writer_temporary_file_kept },
	{ "the file has its mode and leaves no extra files",
	    file_has_mode_and_leaves_no_extra_files },
	{ "a program started by the writer does not hold the lock",
	    a_program_started_by_the_writer_does_not_hold_the_lock },
	{ "a reader's lock is not mistaken for a writer",
	    reader_lock_not_mistaken_for_writer },
	{ "an unusable directory is reported", unusable_directory_reported },
	{ "a directory without permission is reported",
	    directory_without_permission_reported },
	{ "a full directory is reported", full_directory_reported },
	{ "lack of space is reported before replacement",
	    lack_of_space_reported_before_replacement },
	{ "invalid segments are detected", invalid_segments_detected },
	{ "a schema that does not fit is refused",
	    a_schema_that_does_not_fit_is_refused },
	{ "segment locations are searched in order",
	    segment_locations_searched_in_order }
};

SUITE_MAIN("lifecycle", tests)
