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
/* Print a help text as a sentence, wrapped within 80 columns. */
void	usage_sentence(FILE *stream, const char *help);

/* A paragraph of this width also fits in a frame of 80 columns. */
#define USAGE_PARAGRAPH_WIDTH	76

/* Print a sanitized text as an indented and wrapped paragraph. */
void	usage_paragraph(FILE *stream, int indent, const char *text);
/* The same, for a line whose first "indent" columns are already printed. */
void	usage_continue(FILE *stream, int indent, const char *text);

#define USAGE_MESSAGE_BYTES	320

struct usage_error {
	char	message[USAGE_MESSAGE_BYTES];
	char	unknown[64];	/* an unknown long option's name, or "" */
};

/*
 * Return the next option, or -1, as getopt_long(3) does.  The option string is
 * the prefix (such as "+") and the letter of each option whose val is a
 * character.  An invalid option is returned as '?', and described in *error.
 * An option is never accepted as the value of the one before it.
 */
int	usage_next(const char *prefix, int argc, char **argv,
	    const struct option *options, struct usage_error *error);
/* Like usage_next(), but print the error with a suggestion. */
int	usage_getopt(const char *program, const char *prefix, int argc,
	    char **argv, const struct option *options);
/* Append "; did you mean --NAME?" to a message if any option is similar. */
void	usage_suggest(char *message, size_t size, const char *typed,
	    const struct option *options);

#endif
