/*
 * drover-effector.  See effector/effector.h for the daemon, act.h for running
 * one operation, and log_main.h for reading a log.
 */
#include <string.h>

#include "effector/act.h"
#include "effector/effector.h"
#include "effector/log_main.h"
#include "process/child_configuration.h"

int
main(int argc, char **argv)
{
	struct child_options options;
	struct config *config;
	bool attended;

	if (argc > 1 && (strcmp(argv[1], "--act") == 0 ||
	    strcmp(argv[1], "--probe") == 0))
		act_main(argc, argv);
	if (argc > 1 && strcmp(argv[1], "--log") == 0)
		log_main(argc, argv);
	config = child_begin("effector", "parent", argc, argv, &options,
	    &attended);
	/* Each operation loads the current configuration itself. */
	config_free(config);
	return effector_run(&options, attended);
}
