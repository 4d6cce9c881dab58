/* Check that small files are replaced atomically. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/file.h"
#include "tests/unit/suite.h"

static char directory[64], path[96], new[104];

static void
begin(void)
{
	strcpy(directory, "/tmp/drover-durable-XXXXXX");
	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(directory));
	snprintf(path, sizeof(path), "%s/file", directory);
	snprintf(new, sizeof(new), "%s+new", path);
}

static void
end(void)
{
	unlink(path);
	CU_ASSERT_EQUAL(rmdir(directory), 0);
}

static void
holds(const char *wanted)
{
	char text[64] = "";
	FILE *file = fopen(path, "r");

	CU_ASSERT_PTR_NOT_NULL_FATAL(file);
	CU_ASSERT_EQUAL(fread(text, 1, sizeof(text) - 1, file),
	    strlen(wanted));
	fclose(file);
	CU_ASSERT_STRING_EQUAL(text, wanted);
}

static void
pieces_become_one_file(void)
{
	const struct file_piece pieces[] = { { "a line\n", 7 }, { "", 0 },
		{ "and more", 8 } };
	struct stat status;

	begin();
	CU_ASSERT_EQUAL(file_save(path, 0600, pieces, 3), 0);
	holds("a line\nand more");
	CU_ASSERT_EQUAL(stat(path, &status), 0);
	CU_ASSERT_EQUAL(status.st_mode & 0777, 0600);
	CU_ASSERT_EQUAL(file_save(path, 0600, pieces, 1), 0);
	holds("a line\n");
	CU_ASSERT_NOT_EQUAL(access(new, F_OK), 0);
	end();
}

static void
failed_write_keeps_old_file(void)
{
	const struct file_piece first = { "first", 5 };
	const struct file_piece second = { "second", 6 };

	begin();
	CU_ASSERT_EQUAL(file_save(path, 0600, &first, 1), 0);
	CU_ASSERT_EQUAL(mkdir(new, 0700), 0);
	CU_ASSERT_EQUAL(file_save(path, 0600, &second, 1), -EISDIR);
	holds("first");
	rmdir(new);
	CU_ASSERT_EQUAL(file_save("/nonexistent/file", 0600, &second, 1),
	    -ENOENT);
	end();
}

static mode_t
mode_with(unsigned int flags)
{
	struct stat status = { .st_mode = 0 };
	mode_t mask = umask(077);

	CU_ASSERT_EQUAL(file_replace(path, 0644, NULL, 0, flags), 0);
	umask(mask);
	CU_ASSERT_EQUAL(stat(path, &status), 0);
	return status.st_mode & 0777;
}

static void
only_shared_files_override_umask(void)
{
	begin();
	CU_ASSERT_EQUAL(mode_with(FILE_SHARED), 0644);
	CU_ASSERT_EQUAL(mode_with(FILE_UNSYNCED), 0600);
	end();
}

static void
leftover_symlink_not_followed(void)
{
	const struct file_piece piece = { "first", 5 };

	begin();
	CU_ASSERT_EQUAL(symlink("other", new), 0);
	CU_ASSERT_EQUAL(file_save(path, 0600, &piece, 1), 0);
	holds("first");
	/* The rmdir() in end() fails if the link's target was created. */
	end();
}

static const struct suite_test tests[] = {
	{ "only shared files override the umask",
	    only_shared_files_override_umask },
	{ "a leftover symlink is not followed", leftover_symlink_not_followed },
	{ "pieces become one file", pieces_become_one_file },
	{ "a failed write keeps the old file", failed_write_keeps_old_file },
};

SUITE_MAIN("store-durable", tests)
