/* droverd's options and exit codes, from include/drover/tables/. */
#ifndef DROVER_PARENT_OPTIONS_H
#define DROVER_PARENT_OPTIONS_H

#include <stdbool.h>

enum droverd_exit {
#define EXIT(NAME, status, help)	DROVERD_EXIT_##NAME = (status),
#include <drover/tables/exits_droverd.def>
#undef EXIT
};

struct droverd_options {
	const char	*configuration;		/* NULL to search for a file */
	const char	*runtime_directory;	/* NULL if not given */
	const char	*state_directory;
	const char	*libexec_directory;
	const char	*user;
	const char	*router_user;
	bool		 router_user_given;	/* then it must exist */
	const char	*token;			/* invitation for "join" */
	const char	*token_file; /* file containing the invitation */
	bool		 join;
	bool		 leave;			/* leave the cluster */
	bool		 check;
	bool		 verbose;
	bool		 service;
};

/*
 * Parse the arguments.  Exits with 0 after printing the help or version, or
 * with 64 after a usage error.  The strings in *options point into argv.
 */
void	options_read(int argc, char **argv, struct droverd_options *options);

#endif
