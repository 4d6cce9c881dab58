/* Helpers for --help output and option parsing. */
#ifndef DROVER_TEXT_USAGE_H
#define DROVER_TEXT_USAGE_H

#include <getopt.h>
#include <stdio.h>

/* Print an indented term with its description beside it, within 80 columns. */
void	usage_item(FILE *stream, const char *head, const char *help);
/* Print the help for an option. letter is 0 if there is no short form. */
void	usage_option(FILE *stream, char letter, const char *name,
	    const char *argument, const char *help);
/*
 * Build the option string for getopt_long(3): the prefix (such as "+"), then
 * ":", then the letter of each option whose val is a character.
 */
void	usage_letters(const char *prefix, const struct option *options,
	    char *letters);
/*
 * Report an option that getopt_long(3) rejected. code is its return value, ':'
 * or '?', and word is the offending argument.
 */
void	usage_refuse(const char *program, int code, const char *word);

#endif
