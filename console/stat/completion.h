/*
 * Interface between completion.c and completion_verbs.c, which prints the extra
 * parts of the bash script for a program that has subcommands (verbs).
 */
#ifndef DROVER_STAT_COMPLETION_H
#define DROVER_STAT_COMPLETION_H

struct option {
	char		 letter;	/* 0 if there is no short form */
	const char	*name;		/* NULL terminates the array */
	const char	*argument;	/* empty if there is no argument */
	const char	*complete;
};

/* Print the helper functions that the main completion function calls. */
void	verbs_functions(const char *program);
/*
 * Print code that sets $verb and $arguments from the words before the cursor.
 */
void	verbs_find(const struct option *options);
/*
 * Print code that completes an argument, or sets $words and $options to the
 * candidates.
 */
void	verbs_offer(const char *program);

#endif
