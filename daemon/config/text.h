/* Validation, quoting and spelling suggestions for configuration text. */
#ifndef DROVER_CONFIG_TEXT_H
#define DROVER_CONFIG_TEXT_H

#include <stdbool.h>
#include <stddef.h>

/* Return true if the UTF-8 text contains a control character. */
bool	text_has_control(const char *text, size_t length);

/* Each check returns NULL if valid, or a reason such as "has no port". */
const char *text_check_name(const char *text, size_t length);
const char *text_check_endpoint(const char *text, size_t length);
/* Check a numeric listen address and port. */
const char *text_check_listen(const char *text, size_t length);

/*
 * Quote the first 40 characters of text, escaping control characters and
 * replacing the rest with "...". Returns "quoted".
 */
const char *text_quote(const char *text, size_t length, char *quoted,
	    size_t size);

/*
 * Return the optimal string alignment distance: the number of insertions,
 * deletions, substitutions and adjacent swaps that turn left into right.
 * Returns TEXT_UNLIKE if either is longer than 40 characters.
 */
#define TEXT_UNLIKE	1000
unsigned int text_distance(const char *left, const char *right);

#endif
