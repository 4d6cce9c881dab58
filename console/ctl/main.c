/* droverctl(8) is the command-line client of droverd's management API. */
#include <locale.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "act.h"
#include "complete.h"
#include "lib/version.h"

int
main(int argc, char **argv)
{
	struct ctl_options options;

	setlocale(LC_CTYPE, "");
	/* Handle a closed pipe through EPIPE instead of being killed. */
	signal(SIGPIPE, SIG_IGN);
	if (argc > 3 && strcmp(argv[1], "--complete") == 0) {
		complete_line(stdout, argc - 2, argv + 2);
		return act_flush();
	}
	if (argc > 2 && strcmp(argv[1], "--precheck") == 0)
		return act_precheck(argc - 2, argv + 2);
	if (ctl_options_parse(&options, argc, argv) != 0)
		return CTL_EXIT_USAGE;
	if (options.help || !options.version)
		return act(&options);
	puts("droverctl " DROVER_VERSION);
	return act_flush();
}
