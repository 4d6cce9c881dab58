/*
 * Command-line options and exit statuses of droverctl. They are defined in
 * tables/options_droverctl.def, verb_options.def, verbs.def and
 * exits_droverctl.def.
 */
#ifndef DROVER_CTL_OPTIONS_H
#define DROVER_CTL_OPTIONS_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "call.h"
#include "client.h"

enum ctl_exit {
#define EXIT(NAME, status, help)	CTL_EXIT_##NAME = (status),
#include <drover/tables/exits_droverctl.def>
#undef EXIT
};

struct ctl_options {
	struct verb_call	 call;
	struct client_place	 place;
	bool			 json;
	bool			 help;
	bool			 version;
	bool			 timeout;	/* -t was given */
	uint32_t		 timeout_ms;
};

/*
 * Parse the command line. Returns 0, or prints an error and returns -EINVAL.
 * The strings in "options" point into argv.
 */
int	ctl_options_parse(struct ctl_options *options, int argc, char **argv);
void	ctl_options_usage(FILE *stream);
/* Print the help for one verb: its options, API request and required role. */
void	options_usage_verb(FILE *stream, const struct verb *verb);

#endif
