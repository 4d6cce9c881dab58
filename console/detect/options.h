/*
 * What the command line of drover-detect asks for, and how it ends; made
 * from tables/options_drover_detect.def and exits_drover_detect.def.
 */
#ifndef DROVER_CONSOLE_DETECT_OPTIONS_H
#define DROVER_CONSOLE_DETECT_OPTIONS_H

#include <stdbool.h>
#include <stdio.h>

#include "cell.h"

#define PATTERNS_MAX	64

enum detect_exit {
#define EXIT(NAME, status, help)	DETECT_EXIT_##NAME = (status),
#include <drover/tables/exits_drover_detect.def>
#undef EXIT
};

struct column_patterns {
	size_t		 count;
	const char	*patterns[PATTERNS_MAX];
};

struct detect_options {
	bool			 help, version, scores;
	double			 bar;
	enum date_order		 dates;
	const char		*time;		/* NULL: not given */
	struct column_patterns	 counters, excluded;
	int			 first;		/* file, in argv */
};

/*
 * Returns 0, or -EINVAL after one line about what is wrong, and what is
 * allowed, to stderr.  Strings are those of argv.
 */
int	options_parse(struct detect_options *options, int argc, char **argv);
void	options_usage(FILE *stream);

/* One line to stderr, fit for a terminal; line 0: of the whole file. */
void	complain(const char *file, size_t line, const char *format, ...)
	    __attribute__((format(printf, 3, 4)));

#endif
