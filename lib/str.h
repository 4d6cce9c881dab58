/* Operations on NUL-terminated strings. */
#ifndef DROVER_LIB_STR_H
#define DROVER_LIB_STR_H

#include <stdbool.h>
#include <stddef.h>
#include <string.h>

/*
 * Copy a string into a buffer of "size" bytes, truncating it to fit.  NULL is
 * copied as an empty string, and the two strings may overlap.
 */
static inline void
str_copy(char *buffer, size_t size, const char *text)
{
	size_t length = 0;

	if (size == 0)
		return;
	if (text != NULL) {
		while (length < size - 1 && text[length] != '\0')
			length++;
		memmove(buffer, text, length);
	}
	buffer[length] = '\0';
}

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
