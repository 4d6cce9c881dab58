/* Enumerates the files that a configuration names. */
#include <string.h>
#include <sys/stat.h>

#include "config/config.h"
#include "config/schema.h"

static bool
test_file(const struct config_parameter *parameter, const void *item,
    bool (*test)(const char *, const void *), const void *context)
{
	struct stat status;
	const char *path;

	if (parameter->type != CONFIG_PATH ||
	    strcmp(parameter->name, "log") == 0)
		return false;
	memcpy(&path, (const char *)item + parameter->offset, sizeof(path));
	return stat(path, &status) == 0 && S_ISREG(status.st_mode) &&
	    test(path, context);
}

int
config_count_files(const struct config *config,
    bool (*test)(const char *path, const void *context), const void *context)
{
	const struct config_list *list;
	const char *item;
	size_t i, left;
	int count = 0;

	for (i = 0; i < CONFIG_PARAMETERS; i++)
		count += test_file(&config_parameters[i], config, test,
		    context);
	for (list = config_lists; list < config_lists + CONFIG_LISTS; list++)
		for (item = config_list_items(config, list, &left); left > 0;
		    left--, item += list->item_bytes)
			for (i = 0; i < list->members; i++)
				count += test_file(&config_members[list->first +
				    i], item, test, context);
	return count;
}
