/* Load a configuration, starting from the defaults in config.def. */
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "config/config.h"
#include "config/loader.h"
#include "config/node_name.h"
#include "config/value.h"
#include "lib/file.h"
#include "lib/protected.h"
#include "lib/str.h"

#define BYTE_ORDER_MARK	"\xef\xbb\xbf"

/* Store a parameter's default in "field".  Asserts that it is valid. */
static int
set_default(const struct config_parameter *parameter, void *field)
{
	const char *value = parameter->value;
	struct config_parameter unbound = *parameter;
	char message[VALUE_MESSAGE_BYTES];
	int error;

	if (value == NULL) {
		unbound.type = CONFIG_TEXT;
		unbound.minimum = unbound.maximum = value = "";
	}
	error = value_read(&unbound, value, strlen(value), field, message);
	assert(error == 0 || error == -ENOMEM);
	return error;
}

int
defaults_of_config(struct config *config)
{
	int error = 0, i;

	memset(config, 0, sizeof(*config));
	for (i = 0; error == 0 && i < CONFIG_PARAMETERS; i++)
		error = set_default(&config_parameters[i],
		    config_field(config, &config_parameters[i]));
	return error;
}

static void
defaults_free_item(const struct config_list *list, void *item)
{
	const struct config_parameter *member;
	size_t i;

	for (i = 0; i < list->members; i++) {
		member = &config_members[list->first + i];
		value_free(member, (char *)item + member->offset);
	}
}

int
defaults_of_item(const struct config_list *list, void *item)
{
	const struct config_parameter *member;
	int error = 0;
	size_t i;

	memset(item, 0, list->item_bytes);
	for (i = 0; error == 0 && i < list->members; i++) {
		member = &config_members[list->first + i];
		error = set_default(member, (char *)item + member->offset);
	}
	if (error != 0)
		defaults_free_item(list, item);
	return error;
}

bool
defaults_equal(const struct config_parameter *parameter, const void *field)
{
	char text[CONFIG_PATH_BYTES];
	uint64_t number;

	if (parameter->value == NULL)
		return false;
	if (value_is_text(parameter->type) || parameter->type == CONFIG_FLAG ||
	    parameter->type == CONFIG_WORD ||
	    value_number(parameter, field) == CONFIG_NONE) {
		value_write(parameter, field, text, sizeof(text));
		return strcmp(text, parameter->value) == 0;
	}
	return value_number_read(parameter->type, parameter->value,
	    strlen(parameter->value), &number) == NULL &&
	    number == value_number(parameter, field);
}

void
config_node_name(const struct config *config, char name[64])
{
	const char *chosen = getenv(NODE_NAME_ENVIRONMENT);

	if (chosen != NULL && str_copy(name, 64, chosen) == 0)
		return;
	if (config->node.name[0] != '\0')
		str_set(name, 64, config->node.name);
	else if (gethostname(name, 64) == 0)
		name[strcspn(name, ".")] = '\0';
	else
		str_set(name, 64, "localhost");
}

int
config_load_text(struct config **config, const char *name, const char *text,
    size_t length, struct config_errors *errors)
{
	struct diagnostics diagnostics = { .file = name, .errors = errors };
	struct origin *origin = calloc(1, sizeof(*origin));
	size_t i;

	*config = calloc(1, sizeof(**config));
	if (*config == NULL || origin == NULL ||
	    defaults_of_config(*config) != 0) {
		diagnostics.error = -ENOMEM;
		goto out;
	}
	if (length >= 3 && memcmp(text, BYTE_ORDER_MARK, 3) == 0) {
		text += 3;
		length -= 3;
	}
	if (document_read(*config, origin, &diagnostics, text, length))
		rules_check(*config, origin, &diagnostics);
	rules_promote(*config, origin);
	diagnostics_sort(&diagnostics);
out:
	for (i = 0; origin != NULL && i < CONFIG_LISTS; i++)
		free(origin->members[i]);
	free(origin);
	if (diagnostics.error != 0) {
		config_free(*config);
		*config = NULL;
	}
	return diagnostics.error;
}

/* Read the whole file.  Returns NULL with errno set on failure. */
static char *
read_file(int fd, size_t *length)
{
	char *text = malloc(CONFIG_FILE_BYTES_MAX + 1), *shorter;
	ssize_t count;

	if (text == NULL)
		return NULL;
	count = file_read_all(fd, text, CONFIG_FILE_BYTES_MAX + 1);
	if (count < 0 || count > CONFIG_FILE_BYTES_MAX) {
		free(text);
		errno = count < 0 ? (int)-count : EFBIG;
		return NULL;
	}
	*length = (size_t)count;
	/*
	 * Freeing the full-size buffer would raise malloc's mmap threshold.
	 * Smaller tables would then come from the heap, where clearing them
	 * makes them resident.
	 */
	shorter = realloc(text, *length + 1);
	return shorter != NULL ? shorter : text;
}

static int
complain_file(const char *path, int error, struct config_errors *errors)
{
	struct diagnostics diagnostics = { .file = path, .errors = errors };

	if (error == -EFBIG)
		complain(&diagnostics, NULL,
		    "more than %d KiB; the file is too large for a "
		    "configuration",
		    CONFIG_FILE_BYTES_MAX / 1024);
	else
		complain(&diagnostics, NULL, "cannot be read: %s",
		    strerror(-error));
	return error;
}

int
config_read(const char *path, char **text, size_t *length,
    struct config_errors *errors)
{
	char copy[PATH_MAX];
	int fd, error;

	*length = 0;
	if (path == NULL) {
		*text = strdup("");
		return *text == NULL ? -ENOMEM : 0;
	}
	*text = NULL;
	fd = open(protected_path(path, copy), O_RDONLY | O_CLOEXEC | O_NOCTTY);
	if (fd < 0)
		return complain_file(path, -errno, errors);
	*text = read_file(fd, length);
	error = -errno;
	close(fd);
	return *text == NULL ? complain_file(path, error, errors) : 0;
}

int
config_load(struct config **config, const char *path,
    struct config_errors *errors)
{
	char *text;
	size_t length;
	int error;

	*config = NULL;
	error = config_read(path, &text, &length, errors);
	if (error == 0)
		error = config_load_text(config,
		    path != NULL ? path : "defaults", text, length, errors);
	free(text);
	return error;
}

void
config_free(struct config *config)
{
	const struct config_list *list;
	size_t i, j, count;
	char *items;

	if (config == NULL)
		return;
	for (i = 0; i < CONFIG_PARAMETERS; i++)
		value_free(&config_parameters[i],
		    config_field(config, &config_parameters[i]));
	for (i = 0; i < CONFIG_LISTS; i++) {
		list = &config_lists[i];
		items = config_list_items(config, list, &count);
		for (j = 0; j < count; j++)
			defaults_free_item(list, items + j * list->item_bytes);
		free(items);
	}
	for (i = 0; config->set_by != NULL && i < CONFIG_PARAMETERS; i++)
		free(config->set_by[i]);
	free(config->set_by);
	free(config);
}
