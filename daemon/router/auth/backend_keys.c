#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "http/http_url.h"
#include "lib/str.h"
#include "process/log.h"
#include "router/auth/backend_keys.h"
#include "router/auth/file_stamp.h"
#include "router/catalog/catalog.h"
#include "schedule/schedule.h"

struct backend_key {
	char		 backend[SCHEDULE_NAME_BYTES];
	char		*path;
	uint64_t	 stamp;		/* when it was last read */
	int		 error;		/* last error logged */
	char		 key[KEY_FILE_BYTES];
};

void
backend_keys_init(struct backend_keys *keys)
{
	uv_mutex_init(&keys->mutex);
}

/*
 * Returns false if the previous key must be kept.  A file in a closed directory
 * is reread although it may not have changed, so a failure to get a copy from
 * the supervisor does not mean that the key was withdrawn.  Neither does a
 * malformed file, for which a reload is refused.
 */
static bool
read_key(struct backend_key *key, char text[KEY_FILE_BYTES])
{
	bool hidden;
	int error;

	key->stamp = file_stamp_examine(key->path, &hidden);
	error = key_file_read(key->path, text);
	if (error != 0 && error != key->error)
		log_warnx("cannot read the key of backend %s from %s: %s",
		    key->backend, key->path, key_file_strerror(error));
	key->error = error;
	return error == 0 || (!hidden && error != -EBADMSG && error != -EILSEQ);
}

/* Read the files without holding the mutex, since that can block. */
void
backend_keys_poll(struct backend_keys *keys)
{
	char text[KEY_FILE_BYTES];
	size_t i;

	for (i = 0; i < atomic_load(&keys->count); i++) {
		/* The cause of an error may lie outside the file. */
		if (keys->keys[i].error == 0 &&
		    keys->keys[i].stamp == file_stamp(keys->keys[i].path))
			continue;
		if (!read_key(&keys->keys[i], text))
			continue;
		uv_mutex_lock(&keys->mutex);
		memcpy(keys->keys[i].key, text, sizeof(text));
		uv_mutex_unlock(&keys->mutex);
		explicit_bzero(text, sizeof(text));
	}
}

static void
free_keys(struct backend_key *keys, size_t count)
{
	size_t i;

	for (i = 0; i < count; i++)
		free(keys[i].path);
	if (keys != NULL)
		explicit_bzero(keys, count * sizeof(*keys));
	free(keys);
}

/* Add the key in a file or in a URL, if any.  Returns 0 or -ENOMEM. */
static int
add_key(struct backend_key *keys, size_t *count, const char *backend,
    const char *path, const char *url)
{
	struct backend_key *key = &keys[*count];

	if (path[0] == '\0' && url == NULL)
		return 0;
	str_set(key->backend, sizeof(key->backend), backend);
	key->path = strdup(path);
	if (key->path == NULL)
		return -ENOMEM;
	(*count)++;
	(void)read_key(key, key->key);
	http_url_credentials(url, key->key, sizeof(key->key));
	return 0;
}

int
backend_keys_change(struct backend_keys *keys, const struct config *config)
{
	struct backend_key *loaded, *old;
	char name[SCHEDULE_NAME_BYTES];
	size_t i, old_count, count = 0;
	int error = 0;

	loaded = calloc(config->backend_count + config->peer_count + 1,
	    sizeof(*loaded));
	if (loaded == NULL)
		return -ENOMEM;
	for (i = 0; error == 0 && i < config->backend_count; i++)
		error = add_key(loaded, &count, config->backends[i].name,
		    config->backends[i].key_file,
		    config->backends[i].url_secret);
	for (i = 0; error == 0 && i < config->peer_count; i++) {
		str_setf(name, sizeof(name), "%c%s", CLUSTERS_MARK,
		    config->peers[i].name);
		error = add_key(loaded, &count, name, config->peers[i].key_file,
		    NULL);
	}
	if (error != 0) {
		free_keys(loaded, count);
		return error;
	}
	uv_mutex_lock(&keys->mutex);
	old = keys->keys;
	old_count = atomic_load(&keys->count);
	keys->keys = loaded;
	atomic_store(&keys->count, count);
	uv_mutex_unlock(&keys->mutex);
	free_keys(old, old_count);
	return 0;
}

void
backend_keys_get(struct backend_keys *keys, const char *backend,
    char key[KEY_FILE_BYTES])
{
	size_t i;

	key[0] = '\0';
	/* Most backends need no key. */
	if (atomic_load(&keys->count) == 0)
		return;
	uv_mutex_lock(&keys->mutex);
	for (i = 0; i < atomic_load(&keys->count); i++)
		if (strcmp(keys->keys[i].backend, backend) == 0)
			memcpy(key, keys->keys[i].key, KEY_FILE_BYTES);
	uv_mutex_unlock(&keys->mutex);
}
