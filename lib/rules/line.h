/* Validate and sanitize single lines of text for display on a terminal. */
#ifndef DROVER_RULES_LINE_H
#define DROVER_RULES_LINE_H

#include <stdbool.h>
#include <stddef.h>

/*
 * Return whether text is valid UTF-8 (RFC 3629) without control characters,
 * line or paragraph separators, or bidirectional overrides (CVE-2021-42574).
 */
bool	line_is_valid(const char *text, size_t length);
/* Sanitize text in place, replacing each invalid byte with "?". */
void	line_make(char *text);

#endif
