/*
 * Operations on NUL-terminated strings.  A function that writes to a fixed
 * buffer belongs to one of three families, which differ in what happens to a
 * result that does not fit:
 *
 *				Copy		Format		Append
 *	It is cut.		str_clip()	str_fmt()	str_add()
 *	It is an error.		str_copy()	str_build()	str_extend()
 *	It is a bug.		str_set()	str_setf()
 *
 * Only text for people may be cut, because a part of a name or path can denote
 * something else.  Text that grows belongs in a struct buf.
 */
#ifndef DROVER_LIB_STR_H
#define DROVER_LIB_STR_H

#include <errno.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <string.h>

#define STR_PRINTF(first)	__attribute__((format(printf, 3, first)))
#define STR_CHECKED		__attribute__((warn_unused_result))
/* gcc then compares a constant size with that of the buffer. */
#if __has_attribute(access)
#define STR_WRITES		__attribute__((access(write_only, 1, 2)))
#else
#define STR_WRITES
#endif

/*
 * Store text for people in a buffer of "size" bytes, and cut it after the last
 * whole UTF-8 character that fits.  str_clip() copies NULL as an empty string,
 * reads fewer than "size" bytes, allows the two strings to overlap, and returns
 * the buffer.
 */
char	*str_clip(char *buffer, size_t size, const char *text) STR_WRITES;
void	 str_fmt(char *buffer, size_t size, const char *format, ...)
	    STR_PRINTF(4) STR_WRITES;
void	 str_vfmt(char *buffer, size_t size, const char *format,
	    va_list arguments) STR_PRINTF(0) STR_WRITES;
/* Append to the string that the buffer already holds. */
void	 str_add(char *buffer, size_t size, const char *format, ...)
	    STR_PRINTF(4);
void	 str_vadd(char *buffer, size_t size, const char *format,
	    va_list arguments) STR_PRINTF(0);

/*
 * Limit one argument of a message to a constant number of bytes, so that the
 * rest of the message survives.  The copy lasts until the end of the block.
 */
#define CLIP(text, bytes)	str_clip((char[(bytes) + 1]){ 0 }, \
				    (bytes) + 1, text)

/*
 * Store a name or path.  These functions return 0, or -ENAMETOOLONG if it does
 * not fit.  The buffer is then empty, except that str_extend() leaves it as it
 * was.  str_copy() treats NULL and overlapping strings as str_clip() does.  It
 * is inline because libdrover links no other library of the project.
 */
static inline int STR_CHECKED
str_copy(char *buffer, size_t size, const char *name)
{
	size_t length = 0;

	if (size == 0)
		return -ENAMETOOLONG;
	while (name != NULL && length < size && name[length] != '\0')
		length++;
	if (length == size) {
		buffer[0] = '\0';
		return -ENAMETOOLONG;
	}
	if (length > 0)
		memmove(buffer, name, length);
	buffer[length] = '\0';
	return 0;
}

int	 str_build(char *buffer, size_t size, const char *format, ...)
	    STR_PRINTF(4) STR_WRITES STR_CHECKED;
int	 str_vbuild(char *buffer, size_t size, const char *format,
	    va_list arguments) STR_PRINTF(0) STR_WRITES STR_CHECKED;
int	 str_extend(char *buffer, size_t size, const char *format, ...)
	    STR_PRINTF(4) STR_CHECKED;

/*
 * Store a name that is known to fit, because its source is no larger than the
 * buffer or its length has been checked.  If it does not fit, a build with
 * tests aborts.  A release keeps the bytes that fit, because the mistake must
 * not let a long name stop a daemon.
 */
void	 str_set(char *buffer, size_t size, const char *name) STR_WRITES;
void	 str_setf(char *buffer, size_t size, const char *format, ...)
	    STR_PRINTF(4) STR_WRITES;

static inline bool
str_has_prefix(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0;
}

static inline bool
str_has_suffix(const char *text, const char *suffix)
{
	size_t length = strlen(text), tail = strlen(suffix);

	return length >= tail && strcmp(text + length - tail, suffix) == 0;
}

/* Check whether a list of words, separated by spaces, contains a word. */
static inline bool
str_lists_word(const char *list, const char *word, size_t length)
{
	size_t own;

	for (; *(list += strspn(list, " ")) != '\0'; list += own) {
		own = strcspn(list, " ");
		if (own == length && memcmp(list, word, length) == 0)
			return true;
	}
	return false;
}

/* Return the digit's value, or -1 if it is not a hexadecimal digit. */
static inline int
hex_digit(char c)
{
	if (c >= '0' && c <= '9')
		return c - '0';
	if (c >= 'a' && c <= 'f')
		return c - 'a' + 10;
	return c >= 'A' && c <= 'F' ? c - 'A' + 10 : -1;
}

#endif
