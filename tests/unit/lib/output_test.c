/* Test writing the files that a user names. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/file.h"
#include "lib/output.h"
#include "tests/unit/suite.h"

static char directory[64];

static void
begin(void)
{
	strcpy(directory, "/tmp/drover-output-XXXXXX");
	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(directory));
	CU_ASSERT_EQUAL_FATAL(chdir(directory), 0);
	setenv("TMPDIR", directory, 1);
	umask(022);
}

/* The directory can be removed only if no temporary file is left. */
static void
end(void)
{
	unlink("file");
	unlink("link");
	CU_ASSERT_EQUAL(chdir("/"), 0);
	CU_ASSERT_EQUAL(rmdir(directory), 0);
}

static int
save(const char *path, unsigned int flags, const char *text)
{
	return output_save(path, 0666, flags, text, strlen(text));
}

static bool
file_holds(const char *wanted)
{
	char text[64];

	return file_read_line("file", text, sizeof(text)) == 0 &&
	    strcmp(text, wanted) == 0;
}

static mode_t
mode_of(const char *path)
{
	struct stat status;

	return lstat(path, &status) == 0 ? status.st_mode : 0;
}

static void
regular_file_is_replaced(void)
{
	struct output output;

	begin();
	CU_ASSERT_EQUAL(save("file", OUTPUT_NEW | OUTPUT_SYNC, "one"), 0);
	CU_ASSERT_EQUAL(mode_of("file"), S_IFREG | 0644);
	CU_ASSERT_EQUAL(save("file", OUTPUT_NEW, "two"), -EEXIST);
	CU_ASSERT_EQUAL_FATAL(output_open(&output, "file", 0666, 0), 0);
	fputs("three", output.file);
	output_abort(&output);
	CU_ASSERT_TRUE(file_holds("one"));
	CU_ASSERT_EQUAL(chmod("file", 0600), 0);
	CU_ASSERT_EQUAL(save("file", OUTPUT_KEEP_MODE, "four"), 0);
	CU_ASSERT_TRUE(file_holds("four"));
	CU_ASSERT_EQUAL(mode_of("file"), S_IFREG | 0600);
	CU_ASSERT_EQUAL(save(".", 0, "five"), -EISDIR);
	end();
}

static void
new_file_does_not_replace_a_later_one(void)
{
	struct output output;

	begin();
	CU_ASSERT_EQUAL_FATAL(output_open(&output, "file", 0666, OUTPUT_NEW),
	    0);
	CU_ASSERT_EQUAL(save("file", 0, "other"), 0);
	CU_ASSERT_EQUAL(output_commit(&output), -EEXIST);
	CU_ASSERT_TRUE(file_holds("other"));
	end();
}

static void
symbolic_link_is_kept(void)
{
	char text[8] = "";
	int reader;

	begin();
	CU_ASSERT_EQUAL(symlink("file", "link"), 0);
	CU_ASSERT_EQUAL(save("link", OUTPUT_NEW, "none"), -EEXIST);
	CU_ASSERT_EQUAL(save("link", 0, "one"), 0);
	reader = open("file", O_RDONLY);
	CU_ASSERT_EQUAL(save("link", 0, "two"), 0);
	CU_ASSERT_TRUE(S_ISLNK(mode_of("link")));
	CU_ASSERT_TRUE(file_holds("two"));
	CU_ASSERT_EQUAL(file_read_all(reader, text, sizeof(text) - 1), 3);
	CU_ASSERT_STRING_EQUAL(text, "one");
	close(reader);
	end();
}

static void
fifo_is_written_or_refused(void)
{
	char text[8] = "";
	int reader;

	begin();
	CU_ASSERT_EQUAL(mkfifo("file", 0600), 0);
	reader = open("file", O_RDONLY | O_NONBLOCK);
	CU_ASSERT_FATAL(reader >= 0);
	CU_ASSERT_EQUAL(save("file", OUTPUT_REGULAR, "one"), -EEXIST);
	CU_ASSERT_EQUAL(save("file", OUTPUT_SYNC, "two"), 0);
	CU_ASSERT_EQUAL(file_read_all(reader, text, sizeof(text) - 1), 3);
	CU_ASSERT_STRING_EQUAL(text, "two");
	CU_ASSERT_TRUE(S_ISFIFO(mode_of("file")));
	close(reader);
	end();
}

static bool lacks_links, lacks_rename_flags;

int	__real_link(const char *from, const char *to);
int	__wrap_link(const char *from, const char *to);
int	__real_renameat2(int at, const char *from, int to_at, const char *to,
	    unsigned int flags);
int	__wrap_renameat2(int at, const char *from, int to_at, const char *to,
	    unsigned int flags);

int
__wrap_link(const char *from, const char *to)
{
	errno = EPERM;
	return lacks_links ? -1 : __real_link(from, to);
}

int
__wrap_renameat2(int at, const char *from, int to_at, const char *to,
    unsigned int flags)
{
	errno = EINVAL;
	return lacks_rename_flags ? -1 :
	    __real_renameat2(at, from, to_at, to, flags);
}

/*
 * FAT has no hard links, NFS has no flags for renaming, and many FUSE file
 * systems have neither.
 */
static void
new_file_is_created_on_any_file_system(void)
{
	for (int i = 0; i < 3; i++) {
		lacks_links = i != 1;
		lacks_rename_flags = i != 0;
		begin();
		CU_ASSERT_EQUAL(save("file", OUTPUT_NEW, "one"), 0);
		CU_ASSERT_TRUE(file_holds("one"));
		CU_ASSERT_EQUAL(mode_of("file"), S_IFREG | 0644);
		end();
		new_file_does_not_replace_a_later_one();
	}
	lacks_links = lacks_rename_flags = false;
}

static int directory_sync_error;

int	__real_fsync(int fd);
int	__wrap_fsync(int fd);

int
__wrap_fsync(int fd)
{
	struct stat status;

	if (directory_sync_error == 0 || fstat(fd, &status) != 0 ||
	    !S_ISDIR(status.st_mode))
		return __real_fsync(fd);
	errno = directory_sync_error;
	return -1;
}

static void
directory_sync_may_be_unsupported(void)
{
	begin();
	directory_sync_error = EINVAL;
	CU_ASSERT_EQUAL(save("file", OUTPUT_NEW | OUTPUT_SYNC, "one"), 0);
	CU_ASSERT_TRUE(file_holds("one"));
	directory_sync_error = EIO;
	CU_ASSERT_EQUAL(save("file", OUTPUT_SYNC, "two"), -EIO);
	directory_sync_error = 0;
	end();
}

static const struct suite_test tests[] = {
	{ "syncing a directory may be unsupported",
	    directory_sync_may_be_unsupported },
	{ "a regular file is replaced", regular_file_is_replaced },
	{ "a new file does not replace a later one",
	    new_file_does_not_replace_a_later_one },
	{ "a symbolic link is kept", symbolic_link_is_kept },
	{ "a FIFO is written or refused", fifo_is_written_or_refused },
	{ "a new file is created on any file system",
	    new_file_is_created_on_any_file_system },
};

SUITE_MAIN("lib-output", tests)
