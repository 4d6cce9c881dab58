#include "process/child_configuration.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "process/config_copy.h"
#include "process/log.h"

static void
apply_log_settings(const struct config *config)
{
	log_target_set((enum log_target)config->log.target);
	log_level_set((enum log_level)config->log.level);
}

int
child_configuration(struct config **config, const char *path)
{
	struct config_errors errors = { 0 };
	int error = config_load(config, path, &errors);
	size_t i;

	for (i = 0; i < errors.count; i++)
		log_warnx("%s", errors.errors[i].text);
	config_errors_free(&errors);
	if (error == 0)
		apply_log_settings(*config);
	return error;
}

int
child_first_configuration(struct config **config,
    const struct child_options *options)
{
	struct config_errors errors = { 0 };
	size_t length = 0;
	char *copy = config_copy_receive(options, &length);
	int error = child_configuration(config, options->configuration);

	if (error != 0 && copy != NULL && options->configuration != NULL &&
	    config_load_text(config, options->configuration, copy, length,
	    &errors) == 0) {
		apply_log_settings(*config);
		log_warnx("using the last valid configuration");
		error = 0;
	}
	config_errors_free(&errors);
	free(copy);
	return error;
}

struct config *
child_begin(const char *name, const char *parent, int argc, char **argv,
    struct child_options *options, bool *attended)
{
	struct config *config;

	log_init(name, LOG_LEVEL_INFO);
	if (child_arguments(argc, argv, options) != 0)
		fatal(CHILD_EXIT_USAGE, "usage: drover-%s -r "
		    "runtime_directory -s state_directory "
		    "[-f configuration]", name);
	if (child_attach(attended) != 0)
		fatal(1, "cannot attach to the %s: %s", parent,
		    strerror(errno));
	if (child_first_configuration(&config, options) != 0)
		exit(CHILD_EXIT_CONFIGURATION);
	return config;
}
