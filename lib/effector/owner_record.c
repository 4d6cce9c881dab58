/* Stores the owners of servers, so that a stopped server can be started. */
#include "effector/owner_record.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/file.h"
#include "lib/json_get.h"
#include "lib/str.h"

#define SUFFIX	".json"

static void
get_path(char path[PATH_MAX], const char *directory, const char *backend)
{
	str_setf(path, PATH_MAX, "%s/%s" SUFFIX, directory, backend);
}

#define READ_TEXT(to, object, member)					\
	(str_copy(to, sizeof(to), json_get_text(object, member)) == 0)

bool
owner_record_read(struct owner_record *record, const char *directory,
    const char *backend)
{
	struct owner *owner = &record->owner;
	char path[PATH_MAX];
	json_t *object;
	bool valid;

	memset(record, 0, sizeof(*record));
	if (str_copy(record->backend, sizeof(record->backend), backend) != 0)
		return false;
	get_path(path, directory, backend);
	object = json_load_file(path, 0, NULL);
	record->discovered = json_get_flag(object, "discovered");
	record->verified = json_get_flag(object, "verified");
	record->tunable = json_get_flag(object, "tunable");
	record->memory_limit_bytes = json_get_integer(object, "memory_limit");
	owner->kind = (enum drover_repair)json_get_integer(object, "kind");
	owner->of_user = json_get_flag(object, "of_user");
	owner->user = (uid_t)json_get_integer(object, "user");
	owner->podman = json_get_flag(object, "podman");
	valid = object != NULL && READ_TEXT(record->url, object, "url") &&
	    READ_TEXT(record->variables, object, "variables") &&
	    READ_TEXT(owner->name, object, "name") &&
	    READ_TEXT(owner->socket, object, "socket");
	json_decref(object);
	if (!valid)
		memset(record, 0, sizeof(*record));
	return valid;
}

bool
owner_record_has_url(const struct owner_record *record, const void *url)
{
	return strcmp(record->url, url) == 0;
}

bool
owner_record_find(struct owner_record *record, const char *directory,
    owner_record_test *test, const void *context)
{
	DIR *list = opendir(directory);
	const struct dirent *entry;
	char name[sizeof(entry->d_name)];
	bool found = false;

	if (list == NULL)
		return false;
	while (!found && (entry = readdir(list)) != NULL) {
		if (!str_has_suffix(entry->d_name, SUFFIX))
			continue;
		str_set(name, sizeof(name), entry->d_name);
		name[strlen(name) - strlen(SUFFIX)] = '\0';
		found = owner_record_read(record, directory, name) &&
		    record->discovered && test(record, context);
	}
	closedir(list);
	return found;
}

int
owner_record_write(const struct owner_record *record, const char *directory)
{
	const struct owner *owner = &record->owner;
	json_t *object = json_pack("{s:s, s:b, s:s, s:i, s:s, s:b, s:I, s:s, "
	    "s:b, s:b, s:I, s:b}", "url", record->url,
	    "discovered", record->discovered,
	    "variables", record->variables, "kind", (int)owner->kind,
	    "name", owner->name, "of_user", owner->of_user,
	    "user", (json_int_t)owner->user, "socket", owner->socket,
	    "podman", owner->podman, "tunable", record->tunable,
	    "memory_limit", (json_int_t)record->memory_limit_bytes,
	    "verified", record->verified);
	char path[PATH_MAX], old[1024], *text = json_dumps(object, 0);
	int error = 0;

	json_decref(object);
	if (text == NULL)
		return -ENOMEM;
	get_path(path, directory, record->backend);
	(void)file_read_text(path, 0, old, sizeof(old));
	/* The core may run as another user and must be able to read it. */
	if (chmod(directory, 0755) != 0)
		error = -errno;
	else if (strcmp(old, text) != 0)
		error = file_replace(path, 0644,
		    &(struct file_piece){ text, strlen(text) }, 1, FILE_SHARED);
	free(text);
	return error;
}

void
owner_record_remove(const char *directory, const char *backend)
{
	char path[PATH_MAX];

	get_path(path, directory, backend);
	(void)unlink(path);
}

/* The marker is a separate file, because another process writes the record. */
static void
get_marker_path(char path[PATH_MAX], const char *directory, const char *backend)
{
	str_setf(path, PATH_MAX, "%s/%s.exposed", directory, backend);
}

bool
owner_record_is_exposed(const char *directory, const char *backend)
{
	char path[PATH_MAX];

	get_marker_path(path, directory, backend);
	return access(path, F_OK) == 0;
}

void
owner_record_set_exposed(const char *directory, const char *backend,
    bool exposed)
{
	char path[PATH_MAX];

	if (exposed == owner_record_is_exposed(directory, backend))
		return;
	get_marker_path(path, directory, backend);
	if (exposed)
		(void)file_replace(path, 0644, NULL, 0, FILE_SHARED);
	else
		(void)unlink(path);
}
