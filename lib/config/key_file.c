#include "config/key_file.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdbool.h>
#include <string.h>

#include "lib/text_file.h"
#include "lib/util.h"

#define BLANKS		" \t\r\n"
#define FILE_BYTES_MAX	65536

/* Copy the text after any bytes in "skipped", up to a byte in "ends". */
static int
read_part(const char *path, const char *skipped, const char *ends,
    char part[KEY_FILE_BYTES])
{
	struct text_file file;
	/* O_NONBLOCK avoids blocking on a FIFO that has no writer. */
	int error = text_file_load(&file, path, O_NONBLOCK, FILE_BYTES_MAX);
	const char *start;
	size_t length;

	memset(part, 0, KEY_FILE_BYTES);
	if (error != 0)
		return error;
	start = file.text + strspn(file.text, skipped);
	length = strcspn(start, ends);
	if (length == 0 || length >= KEY_FILE_BYTES - 1)
		error = length == 0 ? -ENODATA : -EMSGSIZE;
	else if (strspn(start + length + strspn(start + length, " \t"), ":="))
		error = -EBADMSG;	/* the name of a variable */
	else
		memcpy(part, start, length);
	text_file_free(&file);
	return error;
}

/*
 * A key must be printable ASCII to be valid in a header.  A label or quotation
 * mark that was copied along with it would only make the server refuse it.
 */
static bool
is_key(const char *word)
{
	static const char *const labels[] = { "[\"'#{]*", "bearer", "export",
		"*key=[!=]*", "*_key=", "*key:*", "authorization:*" };

	for (const char *at = word; *at != '\0'; at++)
		if (*at < '!' || *at > '~')
			return false;
	for (size_t i = 0; i < ARRAY_SIZE(labels); i++)
		if (fnmatch(labels[i], word, FNM_CASEFOLD) == 0)
			return false;
	return true;
}

int
key_file_read(const char *path, char key[KEY_FILE_BYTES])
{
	int error;

	key[0] = '\0';
	if (path[0] == '\0')
		return 0;
	error = read_part(path, BLANKS, BLANKS, key);
	if (error != 0 || is_key(key))
		return error;
	explicit_bzero(key, KEY_FILE_BYTES);
	return -EBADMSG;
}

int
key_file_read_password(const char *path, char password[KEY_FILE_BYTES])
{
	return read_part(path, "", "\r\n", password);
}

const char *
key_file_strerror(int error)
{
	return error == -ENODATA ? "it is empty" :
	    error == -EMSGSIZE ? "the secret is too long" :
	    error == -EBADMSG ? "expected only the key, in ASCII, without a "
	    "label or quotes" : text_file_strerror(error);
}
