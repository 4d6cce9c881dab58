#include "tests/fuzz/support.h"

#include <fcntl.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <jansson.h>

#include "lib/util.h"

static char scratch[] = "/tmp/drover-fuzz.XXXXXX";

void
fuzz_fail(const char *file, int line, const char *condition)
{
	fprintf(stderr, "%s:%d: requirement failed: %s\n", file, line,
	    condition);
	abort();
}

struct fuzz_input
fuzz_bytes(struct fuzz_input *input, size_t size)
{
	struct fuzz_input head = { input->data, MIN(size, input->size) };

	input->data += head.size;
	input->size -= head.size;
	return head;
}

uint8_t
fuzz_byte(struct fuzz_input *input)
{
	return input->size == 0 ? 0 : fuzz_bytes(input, 1).data[0];
}

struct fuzz_input
fuzz_part(struct fuzz_input *input, char separator)
{
	const uint8_t *end = memchr(input->data, separator, input->size);
	struct fuzz_input part = fuzz_bytes(input,
	    end == NULL ? input->size : (size_t)(end - input->data));

	(void)fuzz_byte(input);
	return part;
}

char *
fuzz_text(struct fuzz_input input)
{
	char *text = malloc(input.size + 1);

	REQUIRE(text != NULL);
	memcpy(text, input.data, input.size);
	text[input.size] = '\0';
	return text;
}

bool
fuzz_is_utf8(const char *text)
{
	json_t *string = json_string(text);
	bool valid = string != NULL;

	json_decref(string);
	return valid;
}

bool
fuzz_is_line(const char *text)
{
	while ((unsigned char)*text >= ' ' && *text != '\177')
		text++;
	return *text == '\0';
}

static int
remove_entry(const char *path, const struct stat *status, int type,
    struct FTW *walk)
{
	(void)status;
	(void)type;
	(void)walk;
	return remove(path);
}

static void
remove_scratch(void)
{
	(void)nftw(scratch, remove_entry, 16, FTW_DEPTH | FTW_PHYS);
}

void
fuzz_enter_scratch(void)
{
	REQUIRE(mkdtemp(scratch) != NULL && chdir(scratch) == 0);
	REQUIRE(atexit(remove_scratch) == 0);
}

void
fuzz_write_file(const char *path, struct fuzz_input contents)
{
	/* With O_TRUNC, ext4 would start a write to the disk at each close. */
	int file = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

	REQUIRE(file != -1);
	REQUIRE(write(file, contents.data, contents.size) ==
	    (ssize_t)contents.size);
	REQUIRE(ftruncate(file, (off_t)contents.size) == 0);
	close(file);
}
