#include "lib/str.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "parent/run.h"
#include "process/config_copy.h"
#include "process/log.h"

/*
 * Keep the symbolic links in the path, because they may lead to another file at
 * the next reload.  Only a name such as /dev/stdin must be resolved, since it
 * means something else in a child.
 */
static int
make_absolute(char absolute[PATH_MAX], const char *path)
{
	if ((str_has_prefix(path, "/dev/") || str_has_prefix(path, "/proc/")) &&
	    realpath(path, absolute) != NULL)
		return 0;
	if (path[0] == '/' || getcwd(absolute, PATH_MAX) == NULL)
		absolute[0] = '\0';
	return str_extend(absolute, PATH_MAX, "%s%s",
	    strlen(absolute) > 1 ? "/" : "",
	    str_has_prefix(path, "./") ? path + 2 : path);
}

int
settings_find(struct settings *settings, const char *wanted)
{
	char absolute[PATH_MAX];

	settings->file = NULL;
	if (wanted == NULL) {
		if (config_find(settings->path, settings->service) == 0)
			settings->file = settings->path;
		return 0;
	}
	/* Use an absolute path, for messages and for the children. */
	if (make_absolute(absolute, wanted) != 0 ||
	    str_copy(settings->path, sizeof(settings->path), absolute) != 0)
		return -ENAMETOOLONG;
	settings->file = settings->path;
	return 0;
}

/*
 * Log the errors that only "droverd -n" treats as fatal, but accept the file,
 * so that the node is not left without a configuration.
 */
static int
load_lenient(struct config **config, const char *file, char **text,
    size_t *length)
{
	struct config_errors errors = { .strict = true };
	const char *name = file != NULL ? file : "defaults";
	int error = config_read(file, text, length, &errors);
	size_t i, count;

	if (error == 0)
		error = config_load_text(config, name, *text, *length, &errors);
	count = errors.count;
	for (i = 0; i < count; i++)
		log_warnx("%s", errors.errors[i].text);
	config_errors_free(&errors);
	if (error == 0 || count == 0 || *text == NULL)
		return error;
	errors = (struct config_errors){ 0 };
	error = config_load_text(config, name, *text, *length, &errors);
	config_errors_free(&errors);
	return error;
}

/* The old copy is dropped even if no new one can be made: it is outdated. */
static void
replace_copy(struct settings *settings, const char *text, size_t length)
{
	if (settings->copy >= 0)
		close(settings->copy);
	settings->copy = config_copy_create(text, length);
}

int
settings_load(struct settings *settings)
{
	struct config *config;
	size_t length;
	char *text;
	int error;

	/* A file may have been created since the last load. */
	if (settings->file == NULL &&
	    config_find(settings->path, settings->service) == 0)
		settings->file = settings->path;
	error = load_lenient(&config, settings->file, &text, &length);
	if (error == 0)
		replace_copy(settings, text, length);
	free(text);
	if (error != 0)
		return error;
	if (settings->lend != NULL)
		lend_configuration(settings->lend, config);
	if (settings->passed_file != NULL)
		*settings->passed_file = settings->file;
	if (settings->config != NULL) {
		config_swap_live(settings->config, config);
		config_free(config);
	} else
		settings->config = config;
	log_target_set((enum log_target)settings->config->log.target);
	log_level_set(settings->verbose ? LOG_LEVEL_DEBUG :
	    (enum log_level)settings->config->log.level);
	return 0;
}
