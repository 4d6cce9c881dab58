/*
 * Find a member in a line of JSON without parsing the line.  Whitespace around
 * the colon is allowed.  A name is given with its closing quote, so it cannot
 * match inside a string, where every quote is escaped.
 */
#ifndef DROVER_PROTOCOL_JSON_MEMBER_H
#define DROVER_PROTOCOL_JSON_MEMBER_H

#include <stddef.h>
#include <string.h>

static inline const char *
member_skip_space(const char *at, const char *end)
{
	while (at < end &&
	    (*at == ' ' || *at == '\t' || *at == '\r' || *at == '\n'))
		at++;
	return at;
}

/*
 * Match the characters of a pattern, with optional whitespace before each one.
 * Returns the position after the match, or NULL.
 */
static inline const char *
member_match(const char *at, const char *end, const char *pattern)
{
	for (; *pattern != '\0'; pattern++, at++) {
		if (at < end && *at != *pattern)
			at = member_skip_space(at, end);
		if (at == end || *at != *pattern)
			return NULL;
	}
	return at;
}

/*
 * Find the first occurrence of a name that is followed by a pattern, such as
 * "\"done\"" and ":true".  Returns the position after the name, or NULL.
 */
static inline const char *
member_find(const char *at, const char *end, const char *name,
    const char *pattern)
{
	size_t length = strlen(name);

	while ((at = memmem(at, (size_t)(end - at), name, length)) != NULL) {
		at += length;
		if (member_match(at, end, pattern) != NULL)
			break;
	}
	return at;
}

/* Return the first byte of the string value after a name, or NULL. */
static inline const char *
member_string(const char *at, const char *end)
{
	return at == NULL ? NULL : member_match(at, end, ":\"");
}

#endif
