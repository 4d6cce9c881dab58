/* Test reading, copying and atomically replacing files. */
#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/file.h"
#include "lib/text_file.h"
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

static void
small_files_are_read(void)
{
	char text[8] = "stale";

	begin();
	CU_ASSERT_EQUAL(file_read_text(path, 0, text, sizeof(text)), -ENOENT);
	CU_ASSERT_STRING_EQUAL(text, "");
	CU_ASSERT_EQUAL(file_read_line(directory, text, sizeof(text)), -EISDIR);
	CU_ASSERT_EQUAL(file_save(path, 0600,
	    &(struct file_piece){ "one\ntwo\nthree", 13 }, 1), 0);
	CU_ASSERT_EQUAL(file_read_text(path, 0, text, sizeof(text)), 7);
	CU_ASSERT_STRING_EQUAL(text, "one\ntwo");
	CU_ASSERT_EQUAL(file_read_line(path, text, sizeof(text)), 0);
	CU_ASSERT_STRING_EQUAL(text, "one");
	CU_ASSERT_EQUAL(symlink(path, new), 0);
	CU_ASSERT_EQUAL(file_read_text(new, O_NOFOLLOW, text, sizeof(text)),
	    -ELOOP);
	unlink(new);
	end();
}

static void
large_files_are_copied_and_loaded(void)
{
	static char bytes[40000];
	int from = memfd_create("from", 0), to = memfd_create("to", 0);
	int full = open("/dev/full", O_WRONLY);
	void *loaded;
	size_t i;

	for (i = 0; i < sizeof(bytes); i++)
		bytes[i] = (char)(i % 251);
	CU_ASSERT_EQUAL(file_write_all(from, bytes, sizeof(bytes)), 0);
	lseek(from, 0, SEEK_SET);
	CU_ASSERT_EQUAL(file_copy(from, to), 0);
	lseek(to, 0, SEEK_SET);
	CU_ASSERT_EQUAL(file_load(to, sizeof(bytes) - 1, &loaded), -EFBIG);
	CU_ASSERT_PTR_NULL(loaded);
	CU_ASSERT_FATAL(file_load(to, sizeof(bytes), &loaded) == sizeof(bytes));
	CU_ASSERT_EQUAL(memcmp(loaded, bytes, sizeof(bytes)), 0);
	free(loaded);
	lseek(from, 0, SEEK_SET);
	CU_ASSERT_EQUAL(file_copy(from, full), -ENOSPC);
	CU_ASSERT_EQUAL(file_copy(full, to), -EBADF);
	close(from);
	close(to);
	close(full);
}

static void
short_reads_are_joined(void)
{
	char text[8] = "";
	int ends[2];

	/* A read from a packet socket returns one packet at most. */
	CU_ASSERT_FATAL(socketpair(AF_UNIX, SOCK_SEQPACKET, 0, ends) == 0);
	CU_ASSERT_EQUAL(file_write_all(ends[1], "ab", 2), 0);
	CU_ASSERT_EQUAL(file_write_all(ends[1], "cd", 2), 0);
	close(ends[1]);
	CU_ASSERT_EQUAL(file_read_all(ends[0], text, sizeof(text)), 4);
	CU_ASSERT_STRING_EQUAL(text, "abcd");
	close(ends[0]);
}

static int
load_text(struct text_file *file, const char *text, size_t length, size_t limit)
{
	CU_ASSERT_EQUAL(file_replace(path, 0600,
	    &(struct file_piece){ text, length }, 1, FILE_UNSYNCED), 0);
	return text_file_load(file, path, 0, limit);
}

static void
text_files_must_be_utf8(void)
{
	static char text[300000] = "\xef\xbb\xbf";
	struct text_file file;

	begin();
	/* Some of these characters straddle the reader's chunks. */
	for (size_t i = 3; i < sizeof(text); i += 3)
		memcpy(text + i, "\xc3\xa9\n", 3);
	CU_ASSERT_EQUAL_FATAL(load_text(&file, text, sizeof(text),
	    sizeof(text)), 0);
	CU_ASSERT_EQUAL(strlen(file.text), sizeof(text) - 3);
	CU_ASSERT_EQUAL(memcmp(file.text, text + 3, file.length), 0);
	text_file_free(&file);
	CU_ASSERT_EQUAL(load_text(&file, text, sizeof(text), sizeof(text) - 1),
	    -EFBIG);
	CU_ASSERT_EQUAL(load_text(&file, text, 7, SIZE_MAX), -EILSEQ);
	CU_ASSERT_EQUAL(file.line, 2);
	CU_ASSERT_PTR_NULL(file.text);
	CU_ASSERT_EQUAL(text_file_load(&file, "/dev/zero", 0, SIZE_MAX),
	    -EILSEQ);
	CU_ASSERT_EQUAL_FATAL(load_text(&file, text, 3, SIZE_MAX), 0);
	CU_ASSERT_STRING_EQUAL(file.text, "");
	text_file_free(&file);
	end();
}

static const struct suite_test tests[] = {
	{ "text files must be UTF-8", text_files_must_be_utf8 },
	{ "small files are read", small_files_are_read },
	{ "large files are copied and loaded",
	    large_files_are_copied_and_loaded },
	{ "short reads are joined", short_reads_are_joined },
	{ "only shared files override the umask",
	    only_shared_files_override_umask },
	{ "a leftover symlink is not followed", leftover_symlink_not_followed },
	{ "pieces become one file", pieces_become_one_file },
	{ "a failed write keeps the old file", failed_write_keeps_old_file },
};

SUITE_MAIN("lib-file", tests)
