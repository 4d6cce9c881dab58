#include "core/heal/repair.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "effector/hook.h"

static bool
has_hook(const char *directory, const char *operation)
{
	char path[4200];

	snprintf(path, sizeof(path), "%.4000s/%.100s", directory, operation);
	return access(path, F_OK) == 0;
}

bool
repair_has_hook(const struct config *config, const char *operation)
{
	char own[4096];

	if (config->healing.hooks[0] != '\0')
		return has_hook(config->healing.hooks, operation);
	return has_hook(HOOK_DIRECTORY, operation) ||
	    (hook_directory(own, sizeof(own)) == 0 &&
	    has_hook(own, operation));
}

enum drover_repair
repair_get_method(const struct config *config, const char *backend)
{
	const struct config_backend_entry *entry = config->backends;
	size_t i;

	if (repair_has_hook(config, "backend.restart"))
		return DROVER_REPAIR_HOOK;
	for (i = 0; i < config->backend_count; i++, entry++)
		if (strcmp(entry->name, backend) == 0)
			return entry->command[0] != '\0' ?
			    DROVER_REPAIR_COMMAND : entry->unit[0] != '\0' ?
			    DROVER_REPAIR_UNIT : DROVER_REPAIR_NONE;
	/* A hook can manage the models of an unconfigured backend. */
	return repair_has_hook(config, "model.load") ||
	    repair_has_hook(config, "model.unload") ||
	    repair_has_hook(config, "model.pull") ? DROVER_REPAIR_NONE :
	    DROVER_REPAIR_UNLISTED;
}

void
repair_list_launchers(const struct config *config, char *text, size_t size)
{
	const struct config_backend_entry *entry = config->backends;
	size_t i, length, used = 0;
	const char *name, *slash;

	for (i = 0; i < config->backend_count; i++, entry++) {
		name = entry->command[0] != '\0' ? entry->command : entry->unit;
		length = strcspn(name, " \t");
		/* A quoted word or an assignment is not a plain program. */
		if (length == 0 || strcspn(name, "=\"'\\") < length)
			continue;
		slash = memrchr(name, '/', length);
		if (slash != NULL) {
			length -= (size_t)(slash + 1 - name);
			name = slash + 1;
		}
		if (used + strlen(entry->name) + length + 2 < size)
			used += (size_t)snprintf(text + used, size - used,
			    "%s%s=%.*s", used > 0 ? " " : "", entry->name,
			    (int)length, name);
	}
}
