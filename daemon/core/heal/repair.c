#include "core/heal/policies.h"

#include <stdio.h>
#include <string.h>

#include "collect/backend.h"
#include "lib/secret.h"
#include "lib/str.h"
#include "lib/util.h"

/* Copy a backend's command without its secrets, or its unit or container. */
static void
describe_launcher(const struct config_backend_entry *entry, char *line,
    size_t size)
{
	struct secret_set known = { .digest_count = 0 };

	if (entry->command[0] == '\0') {
		str_clip(line, size, entry->unit[0] != '\0' ? entry->unit :
		    entry->container);
		return;
	}
	str_clip(line, size, entry->command);
	secret_set_add_command(&known, entry->command);
	secret_remove(line, size, &known, "***");
	secret_set_free(&known);
}

void
repair_list_launchers(const struct config *config, char *text, size_t size)
{
	const struct config_backend_entry *entry = config->backends;
	char line[512], *word, *rest;
	size_t i, end, words, used;

	text[0] = '\0';
	for (i = 0; i < config->backend_count; i++, entry++) {
		describe_launcher(entry, line, sizeof(line));
		used = strlen(text);
		/* Each backend gets an equal share of the remaining space. */
		end = used + (size - used) / (config->backend_count - i);
		word = strtok_r(line, " \t\n", &rest);
		for (words = 0; word != NULL; words++) {
			if (words == 0 && strpbrk(word, "=\"'\\;`(") == NULL)
				word = basename(word);
			/* A quoted secret could span several words. */
			if (strpbrk(word, "\"'\\;`(") != NULL || used +
			    strlen(word) + sizeof("  ...") + (words == 0 ?
			    strlen(entry->name) + 1 : 0) > (words == 0 ? size :
			    end + (rest == NULL || !*rest ? 4 : 0)))
				break;
			if (words == 0)
				str_add(text, size, "%s%s", used > 0 ? ";" : "",
				    entry->name);
			str_add(text, size, "%c%s", words == 0 ? '=' : ' ',
			    word);
			used = strlen(text);
			word = strtok_r(NULL, " \t\n", &rest);
		}
		if (word != NULL && words > 0)
			str_add(text, size, " ...");
	}
}

static void
add_owner(const struct backend_status *status, char *text, size_t size)
{
	if (status->owner_kind != DROVER_REPAIR_UNKNOWN &&
	    strlen(text) + (text[0] != '\0') + strlen(status->name) + 1 +
	    strlen(status->owner) < size)
		str_add(text, size, "%s%s=%s", text[0] != '\0' ? ";" : "",
		    status->name, status->owner);
}

void
repair_list_owners(const struct backend_status *backends, size_t count,
    char *text, size_t size)
{
	size_t i;

	for (i = 0; i < count; i++)
		if (backends[i].state != DROVER_BACKEND_STATE_UP)
			add_owner(&backends[i], text, size);
	for (i = 0; i < count; i++)
		if (backends[i].state == DROVER_BACKEND_STATE_UP)
			add_owner(&backends[i], text, size);
}

void
repair_find_launcher(const char *list, const char *backend, char *text,
    size_t size)
{
	size_t key = strlen(backend), length;

	text[0] = '\0';
	for (; *list != '\0'; list += length + (list[length] == ';')) {
		length = strcspn(list, ";");
		if (str_has_prefix(list, backend) && list[key] == '=')
			str_clip(text, MIN(size, length - key), list + key + 1);
	}
}
