#include "core/heal/policies.h"

#include <stdio.h>
#include <string.h>

#include "collect/backend.h"
#include "lib/secret.h"
#include "lib/str.h"
#include "lib/util.h"

enum secret_state {
	SECRET_NONE,
	SECRET_FIRST,	/* the next word is the value of a secret option */
	SECRET_MORE	/* it may be another value, as for vLLM's --api-key */
};

/* Copy a word of a command, with its secret part replaced by "***". */
static void
mask_word(char *word, enum secret_state *state, char *text, size_t size)
{
	char *equals = strchr(word, '='), *url = strstr(word, "://");
	char *at = url == NULL ? NULL : strrchr(url, '@'), *from = NULL;
	bool secret = secret_is_name(word, strcspn(word, "="));
	bool is_value = *state == SECRET_FIRST ||
	    (*state == SECRET_MORE && word[0] != '-');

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
