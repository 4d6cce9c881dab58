/* Implements droverd -n and -nv. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "config/config.h"
#include "config/idle.h"
#include "lib/protected.h"

/*
 * Build the path of drover/drover.conf under the directory "base" and its
 * subdirectory "middle".  Returns true if the file exists.
 */
static bool
find_in(char path[CONFIG_PATH_BYTES], const char *base, const char *middle)
{
	char copy[PATH_MAX];
	int length;

	/* The XDG specification says to ignore relative paths. */
	if (base == NULL || base[0] != '/')
		return false;
	length = snprintf(path, CONFIG_PATH_BYTES, "%s/%sdrover/drover.conf",
	    base, middle);
	return length > 0 && length < CONFIG_PATH_BYTES &&
	    access(protected_path(path, copy), F_OK) == 0;
}

int
config_find(char path[CONFIG_PATH_BYTES], bool service)
{
	const char *base = getenv("XDG_CONFIG_HOME");

	if (!service && (base != NULL && base[0] == '/' ? find_in(path, base,
	    "") : find_in(path, getenv("HOME"), ".config/")))
		return 0;
	return find_in(path, "/etc", "") ? 0 : -ENOENT;
}

static int
print_errors(const char *path, struct config_errors *errors, FILE *err)
{
	size_t i;

	for (i = 0; i < errors->count; i++)
		fprintf(err, "%s\n", errors->errors[i].text);
	if (errors->count == 0)
		fprintf(err, "%s: %s\n", path, strerror(ENOMEM));
	else
		fprintf(err, "%zu error%s\n", errors->count,
		    errors->count == 1 ? "" : "s");
	config_errors_free(errors);
	return 1;
}

static void
warn_idle(const struct config_change *change, void *context)
{
	fprintf(context, "%s: %s: " IDLE_WORDS "\n", change->path,
	    change->new_text);
}

int
config_command(const char *path, bool print, FILE *out, FILE *err)
{
	struct config_errors errors = { .strict = true,
		.asks_users = true };
	struct config *config;
	int status = 0;

	if (config_load(&config, path, &errors) != 0)
		return print_errors(path != NULL ? path : "defaults", &errors,
		    err);
	if (print && (config_print(config, out) != 0 || fflush(out) != 0)) {
		fprintf(err, "cannot write: %s\n", strerror(errno));
		status = 1;
	} else if (!print) {
		(void)config_idle(config, warn_idle, err);
		fprintf(err, "%s: configuration OK\n", path != NULL ? path :
		    "no file, defaults");
	}
	config_free(config);
	return status;
}
