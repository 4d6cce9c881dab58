/*
 * Split a command line into words without a shell.  Spaces and tabs separate
 * words, single and double quotes group them, and a backslash outside single
 * quotes escapes the next character.  Nothing is expanded.
 */
#ifndef DROVER_PROCESS_COMMAND_LINE_H
#define DROVER_PROCESS_COMMAND_LINE_H

#include <stddef.h>

#define COMMAND_WORDS_MAX	64

/*
 * Fill in a NULL-terminated array of words.  They share one allocation, so the
 * caller must free words[0].  Returns the number of words, -E2BIG, -ENOMEM, or
 * -EINVAL for an unclosed quote or an empty line.
 */
int	command_split(const char *line, char *words[COMMAND_WORDS_MAX + 1]);

#endif
