/* Split a ':' line into words. */
#ifndef DROVER_UI_WORDS_H
#define DROVER_UI_WORDS_H

/*
 * Split a line in place at blanks, honouring single quotes, double quotes and
 * backslash escapes. Returns the number of words, -EINVAL for an unterminated
 * quote, or -E2BIG if there are more than "most".
 */
int	words_split(char *line, char **words, int most);

#endif
