#include "config/key_file.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>

#include "lib/file.h"
#include "lib/protected.h"
#include "lib/str.h"

#define BLANKS			" \t\r\n"
#define UTF8_MARK		"\xef\xbb\xbf"
#define UTF16_LITTLE_MARK	"\xff\xfe"
#define UTF16_BIG_MARK		"\xfe\xff"

/* Reduce UTF-16 to ASCII in place.  "low" is the offset of the low byte. */
static ssize_t
narrow_text(char *text, size_t length, size_t low)
{
	size_t used = 0;

	for (size_t i = 2; i + 1 < length; i += 2) {
		if (text[i + 1 - low] != '\0' || (text[i + low] & 0x80) != 0)
			return -EBADMSG;
		text[used++] = text[i + low];
	}
	text[used] = '\0';
	return (ssize_t)used;
}

int
key_file_read_text(const char *path, char text[KEY_FILE_BYTES])
{
	char copy[PATH_MAX], raw[2 * KEY_FILE_BYTES + 2] = "";
	/* O_NONBLOCK avoids blocking on a FIFO that has no writer. */
	ssize_t length = file_read_text(protected_path(path, copy), O_NONBLOCK,
	    raw, sizeof(raw));

	if (length > 0 && str_has_prefix(raw, UTF16_LITTLE_MARK))
		length = narrow_text(raw, (size_t)length, 0);
	else if (length > 0 && str_has_prefix(raw, UTF16_BIG_MARK))
		length = narrow_text(raw, (size_t)length, 1);
	/* UTF-16 without a mark would be cut off at its first zero byte. */
	if (length > 0 && strlen(raw) + 1 < (size_t)length)
		length = -EBADMSG;
	if (length < 0)
		explicit_bzero(raw, sizeof(raw));
	/* Callers recognize a key that is too long by a full buffer. */
	memcpy(text, raw + (str_has_prefix(raw, UTF8_MARK) ?
	    strlen(UTF8_MARK) : 0), KEY_FILE_BYTES - 1);
	text[KEY_FILE_BYTES - 1] = '\0';
	explicit_bzero(raw, sizeof(raw));
	return length < 0 ? (int)length : 0;
}

/* Skip what is often copied along with a key: "Bearer" or "X_API_KEY=". */
static const char *
skip_label(const char *text)
{
	size_t name;

	text += strspn(text, BLANKS);
	if (str_has_prefix(text, "Bearer ") || str_has_prefix(text, "export "))
		text += strcspn(text, " ");
	text += strspn(text, BLANKS);
	name = strspn(text, "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_");
	if (name > 4 && str_has_prefix(text + name - 4, "_KEY="))
		text += name + 1;
	return text;
}

/* Keep the first word.  It must be printable ASCII to be valid in a header. */
static int
keep_first_word(char *text)
{
	const char *word = skip_label(text);
	size_t length = strcspn(word, BLANKS), i;

	if (word + length == text + KEY_FILE_BYTES - 1)
		return -EMSGSIZE;
	if (length >= 2 && (word[0] == '"' || word[0] == '\'') &&
	    word[length - 1] == word[0]) {
		word++;
		length -= 2;
	}
	if (length == 0)
		return -ENODATA;
	memmove(text, word, length);
	memset(text + length, 0, KEY_FILE_BYTES - length);
	for (i = 0; i < length; i++)
		if (text[i] < '!' || text[i] > '~')
			return -EBADMSG;
	return 0;
}

int
key_file_read(const char *path, char key[KEY_FILE_BYTES])
{
	int error;

	key[0] = '\0';
	if (path[0] == '\0')
		return 0;
	error = key_file_read_text(path, key);
	if (error == 0)
		error = keep_first_word(key);
	if (error != 0)
		explicit_bzero(key, KEY_FILE_BYTES);
	return error;
}
