/*
 * Command-line options and exit statuses of droverstat. They are defined in
 * tables/options_droverstat.def and tables/exits_droverstat.def.
 */
#ifndef DROVER_STAT_OPTIONS_H
#define DROVER_STAT_OPTIONS_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

enum stat_exit {
#define EXIT(NAME, status, help)	STAT_EXIT_##NAME = (status),
#include <drover/tables/exits_droverstat.def>
#undef EXIT
};

enum stat_output {
	OUTPUT_TABLE,
	OUTPUT_ALL,
	OUTPUT_JSON,
	OUTPUT_OPENMETRICS,
	OUTPUT_PROMETHEUS,
	OUTPUT_LIST,
	OUTPUT_SCHEMA,
	OUTPUT_SAVE,
	OUTPUT_HELP,
	OUTPUT_VERSION
};

struct stat_options {
	enum stat_output	 output;
	bool			 events;
	bool			 follow;
	const char		*columns;	/* NULL if not given */
	const char		*tables;
	const char		*sort;
	const char		*directory;
	/* a name, or a path if it contains '/' */
	const char		*segment;
	/* time given with --at, or NULL */
	const char		*at;
	const char		*image;
	const char		*save;		/* output file for -w or -p */
	int64_t			 interval_ms;
	/* number of updates; 0 is unlimited */
	uint64_t		 count;
};

/*
 * Parse the command line. Returns 0, or prints an error and returns -EINVAL.
 * The strings in "options" point into argv.
 */
int	stat_options_parse(struct stat_options *options, int argc, char **argv);
void	stat_options_usage(FILE *stream);

#endif
