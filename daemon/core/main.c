/* drover-core is started by droverd; see process/child.h. */
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include <sqlite3.h>

#include "core/core.h"
#include "process/config_copy.h"
#include "process/log.h"
#include "process/memory.h"

#define DIRECTORY_MAX	(PATH_MAX - 512)

static int
load_configuration(const struct child_options *options,
    struct reload_text *text, struct config **config)
{
	struct config_errors errors = { 0 };
	size_t length = 0;
	char *copy = config_copy_receive(options, &length);
	int error = reload_load(options->configuration,
	    options->state_directory, text, config, &errors);

	for (size_t i = 0; error != 0 && i < errors.count; i++)
		log_warnx("%s", errors.errors[i].text);
	config_errors_free(&errors);
	if (error != 0 && copy != NULL && options->configuration != NULL) {
		log_warnx("using the last valid configuration");
		error = reload_load_copy(options->configuration,
		    options->state_directory, copy, length, text, config);
	}
	free(copy);
	return error;
}

int
main(int argc, char **argv)
{
	struct child_options options;
	struct reload_text text;
	struct config *config;
	int status;

	memory_begin();
	memory_one_arena();
	/* The statistics would take a lock for every allocation. */
	(void)sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0);
	/* A backend may close a connection while a request is being sent. */
	signal(SIGPIPE, SIG_IGN);
	log_init("core", LOG_LEVEL_INFO);
	if (child_arguments(argc, argv, &options) != 0)
		fatal(CHILD_EXIT_USAGE, "usage: drover-core "
		    "-r RUNTIME_DIRECTORY -s STATE_DIRECTORY "
		    "[-f CONFIGURATION]");
	/* Paths below these directories are built without further checks. */
	if (strlen(options.runtime_directory) > DIRECTORY_MAX ||
	    strlen(options.state_directory) > DIRECTORY_MAX)
		fatal(CHILD_EXIT_USAGE, "the paths of the runtime and state "
		    "directories must not exceed %d bytes", DIRECTORY_MAX);
	if (load_configuration(&options, &text, &config) != 0)
		return CHILD_EXIT_CONFIGURATION;
	log_level_set((enum log_level)config->log.level);
	log_start_thread();
	status = core_run(&options, config, &text);
	reload_text_free(&text);
	return status;
}
