/* Shell completion for all programs, driven by their option and verb tables. */
#ifndef DROVER_CTL_COMPLETE_H
#define DROVER_CTL_COMPLETE_H

#include <stdio.h>

/*
 * Print the candidates for the last of at least two words, of which the first
 * names the program.  Each line is a word, optionally followed by a tab and a
 * description.  The line ":file" or ":directory" asks the shell to complete a
 * path instead.  Errors are not reported, and the words are permuted.
 */
void	complete_line(FILE *stream, int count, char **words);

#endif
