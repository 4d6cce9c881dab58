#include "core/heal/policies.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "collect/backend.h"
#include "effector/hook.h"
#include "lib/str.h"
#include "lib/util.h"

static bool
has_hook(const char *directory, const char *operation, bool usable)
{
	char path[4200];
	struct stat status;

	snprintf(path, sizeof(path), "%.4000s/%.100s", directory, operation);
	if (stat(path, &status) != 0)
		return usable && errno == EACCES;
	return !usable || ((status.st_mode & 0111) != 0 &&
	    (status.st_mode & (S_IWGRP | S_IWOTH)) == 0);
}

bool
repair_has_hook(const struct config *config, const char *operation, bool usable)
{
	char own[4096];

	if (config->healing.hooks[0] != '\0')
		return has_hook(config->healing.hooks, operation, usable);
	return has_hook(HOOK_DIRECTORY, operation, usable) ||
	    (hook_directory(own, sizeof(own)) == 0 &&
	    has_hook(own, operation, usable));
}

enum drover_repair
repair_get_method(const struct config *config, const char *backend)
{
	const struct config_backend_entry *entry = config->backends;
	size_t i;

	if (repair_has_hook(config, "backend.restart", false))
		return DROVER_REPAIR_HOOK;
	for (i = 0; i < config->backend_count; i++, entry++)
		if (strcmp(entry->name, backend) == 0)
			return entry->command[0] != '\0' ?
			    DROVER_REPAIR_COMMAND : entry->unit[0] != '\0' ?
			    DROVER_REPAIR_UNIT : entry->container[0] != '\0' ?
			    DROVER_REPAIR_CONTAINER : DROVER_REPAIR_NONE;
	/* A hook can manage the models of an unconfigured backend. */
	return repair_has_hook(config, "model.load", false) ||
	    repair_has_hook(config, "model.unload", false) ||
	    repair_has_hook(config, "model.pull", false) ? DROVER_REPAIR_NONE :
	    DROVER_REPAIR_UNLISTED;
}

enum secret_state {
	SECRET_NONE,
	SECRET_FIRST,	/* the next word is the value of a secret option */
	SECRET_MORE	/* it may be another value, as for vLLM's --api-key */
};

/* Copy a word of a command, with its secret part replaced by "***". */
static void
mask_word(char *word, enum secret_state *state, char *text, size_t size)
{
	/* "-hft" is llama-server's short option for a Hugging Face token. */
	static const char *const names[] = { "key", "token", "secret", "pass",
	    "auth", "credential", "-hft" };
	char *equals = strchr(word, '='), *url = strstr(word, "://");
	char *at = url == NULL ? NULL : strrchr(url, '@'), *from = NULL;
	bool secret = false, is_value = *state == SECRET_FIRST ||
	    (*state == SECRET_MORE && word[0] != '-');
	size_t i;

	for (i = 0; i < ARRAY_SIZE(names); i++)
		secret |= strcasestr(word, names[i]) != NULL;
	if (at != NULL)
		from = url + 3;
	if (is_value || (secret && equals != NULL)) {
		from = is_value ? word :
		    from != NULL && from < equals ? from : equals + 1;
		at = NULL;
	}
	snprintf(text, size, "%.*s%s%s", from == NULL ? (int)size :
	    (int)(from - word), word, from == NULL ? "" : "***",
	    at == NULL ? "" : at);
	if (secret && equals == NULL && word[0] == '-')
		*state = SECRET_FIRST;
	else
		*state = is_value ? SECRET_MORE : SECRET_NONE;
}

void
repair_list_launchers(const struct config *config, char *text, size_t size)
{
	const struct config_backend_entry *entry = config->backends;
	char line[512], shown[128], *word, *rest;
	size_t i, end, words, used = 0;
	enum secret_state state;

	for (i = 0; i < config->backend_count; i++, entry++) {
		snprintf(line, sizeof(line), "%s", entry->command[0] != '\0' ?
		    entry->command : entry->unit[0] != '\0' ? entry->unit :
		    entry->container);
		/* Each backend gets an equal share of the remaining space. */
		end = used + (size - used) / (config->backend_count - i);
		state = SECRET_NONE;
		word = strtok_r(line, " \t\n", &rest);
		for (words = 0; word != NULL; words++) {
			if (words == 0 && strpbrk(word, "=\"'\\;`(") == NULL)
				word = basename(word);
			mask_word(word, &state, shown, sizeof(shown));
			/* A quoted secret could span several words. */
			if (strpbrk(word, "\"'\\;`(") != NULL || used +
			    strlen(shown) + sizeof("  ...") + (words == 0 ?
			    strlen(entry->name) + 1 : 0) > (words == 0 ? size :
			    end + (rest == NULL || !*rest ? 4 : 0)))
				break;
			if (words == 0)
				used += (size_t)snprintf(text + used,
				    size - used, "%s%s", used > 0 ? ";" : "",
				    entry->name);
			used += (size_t)snprintf(text + used, size - used,
			    "%c%s", words == 0 ? '=' : ' ', shown);
			word = strtok_r(NULL, " \t\n", &rest);
		}
		if (word != NULL && words > 0)
			used += (size_t)snprintf(text + used, size - used,
			    " ...");
	}
}

static void
add_owner(const struct backend_status *status, char *text, size_t size)
{
	size_t used = strlen(text);

	if (status->owner_kind != DROVER_REPAIR_UNKNOWN &&
	    (size_t)snprintf(text + used, size - used, "%s%s=%s",
	    used > 0 ? ";" : "", status->name, status->owner) >= size - used)
		memset(text + used, 0, size - used);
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
repair_find_launcher(const char *list, const char *backend, char *name,
    size_t size)
{
	size_t key = strlen(backend), length;

	name[0] = '\0';
	for (; *list != '\0'; list += length + (list[length] == ';')) {
		length = strcspn(list, ";");
		if (str_has_prefix(list, backend) && list[key] == '=')
			str_copy(name, MIN(size, length - key), list + key + 1);
	}
}
