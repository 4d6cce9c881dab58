#include "config/key_file.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>

#include "lib/file.h"
#include "lib/protected.h"

#define BLANKS	" \t\r\n"

/* Keep the first word.  It must be printable ASCII to be valid in a header. */
static int
keep_first_word(char *text)
{
	size_t begin = strspn(text, BLANKS), i;
	size_t length = strcspn(text + begin, BLANKS);

	if (length == 0)
		return -ENODATA;
	if (begin + length == KEY_FILE_BYTES - 1)
		return -EMSGSIZE;
	memmove(text, text + begin, length);
	memset(text + length, 0, KEY_FILE_BYTES - length);
	for (i = 0; i < length; i++)
		if (text[i] < '!' || text[i] > '~')
			return -EBADMSG;
	return 0;
}

int
key_file_read(const char *path, char key[KEY_FILE_BYTES])
{
	char copy[PATH_MAX];
	ssize_t length;
	int error;

	key[0] = '\0';
	if (path[0] == '\0')
		return 0;
	/* O_NONBLOCK avoids blocking on a FIFO that has no writer. */
	length = file_read_text(protected_path(path, copy), O_NONBLOCK, key,
	    KEY_FILE_BYTES);
	error = length < 0 ? (int)length : keep_first_word(key);
	if (error != 0)
		explicit_bzero(key, KEY_FILE_BYTES);
	return error;
}
