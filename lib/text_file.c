#include "lib/text_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/file.h"
#include "lib/protected.h"
#include "lib/str.h"
#include "lib/utf8.h"
#include "lib/vec.h"

#define BYTE_ORDER_MARK	"\xef\xbb\xbf"
#define CHUNK_BYTES	(65536 + 1)

/* Stop at a NUL byte, because a binary input may be endless. */
static int
read_chunks(struct text_file *file, int fd, size_t limit)
{
	size_t capacity = 0;
	ssize_t count;
	char *chunk;

	do {
		if (vec_reserve(&file->text, &capacity,
		    file->length + CHUNK_BYTES + 1) != 0)
			return -ENOMEM;
		chunk = file->text + file->length;
		if ((count = file_read_all(fd, chunk, CHUNK_BYTES)) < 0)
			return (int)count;
		chunk[count] = '\0';
		if ((file->length += (size_t)count) > limit)
			return -EFBIG;
	} while (strlen(chunk) == CHUNK_BYTES);
	return 0;
}

int
text_file_read(struct text_file *file, int fd, size_t limit)
{
	size_t mark = strlen(BYTE_ORDER_MARK), bytes;
	uint32_t code;
	int error;

	*file = (struct text_file){ .line = 1 };
	error = read_chunks(file, fd, limit);
	for (size_t at = 0; error == 0 && at < file->length; at += bytes) {
		bytes = utf8_decode(file->text + at, file->length - at, &code);
		if (bytes == 0 || code == 0)
			error = -EILSEQ;
		else if (code == '\n')
			file->line++;
	}
	if (error != 0) {
		text_file_free(file);
	} else if (str_has_prefix(file->text, BYTE_ORDER_MARK)) {
		file->length -= mark;
		memmove(file->text, file->text + mark, file->length);
		memset(file->text + file->length, 0, mark);
	}
	return error;
}

int
text_file_load(struct text_file *file, const char *path, int flags,
    size_t limit)
{
	char copy[PATH_MAX];
	int error, fd = open(protected_path(path, copy),
	    O_RDONLY | O_CLOEXEC | O_NOCTTY | flags);

	*file = (struct text_file){ 0 };
	if (fd == -1)
		return -errno;
	error = text_file_read(file, fd, limit);
	close(fd);
	return error;
}

void
text_file_free(struct text_file *file)
{
	if (file->text != NULL)
		explicit_bzero(file->text, file->length);
	free(file->text);
	file->text = NULL;
	file->length = 0;
}

const char *
text_file_strerror(int error)
{
	return error == -EILSEQ ? "invalid encoding; save the file as UTF-8" :
	    strerror(-error);
}
