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
 * Return the next option, or -1, as getopt_long(3) does.  The option string is
 * the prefix (such as "+") and the letter of each option whose val is a
 * character.  An invalid option is reported, and returned as '?'.
 */
int	usage_getopt(const char *program, const char *prefix, int argc,
	    char **argv, const struct option *options);

#endif
