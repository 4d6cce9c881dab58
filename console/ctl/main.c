/* droverctl(8) is the command-line client of droverd's management API. */
#include <locale.h>
#include <signal.h>
#include <stdio.h>

#include "act.h"

int
main(int argc, char **argv)
{
	struct ctl_options options;

	setlocale(LC_CTYPE, "");
	/* Handle a closed pipe through EPIPE instead of being killed. */
	signal(SIGPIPE, SIG_IGN);
	if (ctl_options_parse(&options, argc, argv) != 0)
		return CTL_EXIT_USAGE;
	if (options.help)
		ctl_options_usage(stdout);
	else if (options.version)
		puts("droverctl " DROVER_VERSION);
	else
		return act(&options);
	return act_flush();
}
