#include "effector/unprivileged/repair_files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backend/manifest_file.h"
#include "backend/store_protocol.h"
#include "lib/file.h"
#include "lib/str.h"
#include "replica/model_name.h"

#define ASIDE		"drover-damaged-"
#define ASIDE_BYTES	(sizeof(ASIDE) + BLOB_NAME_BYTES)

struct damage_search {
	struct damage	*damage;
	int		 blobs;
};

static int
check_blob(void *context, const struct manifest_blob *blob)
{
	const struct damage_search *search = context;
	struct damage *damage = search->damage;

	if (blob->optional || !model_name_same(blob->model, damage->model))
		return 0;
	damage->seen++;
	if (damage->count < DAMAGED_MAX &&
	    blob_check_whole(search->blobs, blob->name) == BLOB_DAMAGED)
		memcpy(damage->names[damage->count++], blob->name,
		    sizeof(blob->name));
	return 0;
}

int
repair_files_find(int store, void *context, int output)
{
	struct damage_search search = { .damage = context,
		.blobs = manifests_open_blobs(store) };
	struct manifest_file file;

	if (search.blobs < 0)
		return search.blobs;
	(void)manifests_walk(store, check_blob, &search);
	close(search.blobs);
	search.damage->is_local = manifest_read_model_at(&file, store,
	    search.damage->model) != 0 ||
	    manifest_is_local(file.bytes, file.length);
	manifest_free(&file);
	return file_write_all(output, search.damage, sizeof(*search.damage));
}

static const char *
aside_of(const char *name, char aside[ASIDE_BYTES])
{
	str_setf(aside, ASIDE_BYTES, ASIDE "%s", name);
	return aside;
}

/* A missing file may have been moved aside by an interrupted repair. */
int
repair_files_set_aside(int store, void *context, int output)
{
	const struct damage *damage = context;
	int error = 0, blobs = manifests_open_blobs(store);
	char aside[ASIDE_BYTES];

	(void)output;
	if (blobs < 0)
		return blobs;
	for (size_t i = 0; i < damage->count && error == 0; i++)
		if (renameat(blobs, damage->names[i], store,
		    aside_of(damage->names[i], aside)) != 0 && errno != ENOENT)
			error = -errno;
	close(blobs);
	return error;
}

/*
 * Remove Ollama's partial downloads of the damaged files.  They take as much
 * space as the complete files, and may hold the data that caused the failure.
 */
static void
remove_partial(const struct damage *damage, DIR *blobs)
{
	const struct dirent *entry;

	while ((entry = readdir(blobs)) != NULL)
		for (size_t i = 0; i < damage->count; i++)
			if (str_has_prefix(entry->d_name, damage->names[i]) &&
			    str_has_prefix(entry->d_name +
			    strlen(damage->names[i]), STORE_PARTIAL))
				(void)unlinkat(dirfd(blobs), entry->d_name, 0);
}

int
repair_files_put_back(int store, void *context, int output)
{
	const struct damage *damage = context;
	int error = 0, blobs = manifests_open_blobs(store);
	char aside[ASIDE_BYTES];
	struct stat status;
	DIR *stream;

	(void)output;
	if (blobs < 0)
		return blobs;
	for (size_t i = 0; i < damage->count; i++) {
		(void)aside_of(damage->names[i], aside);
		if (fstatat(blobs, damage->names[i], &status,
		    AT_SYMLINK_NOFOLLOW) == 0) {
			(void)unlinkat(store, aside, 0);
			continue;
		}
		error = -ENOENT;
		(void)renameat(store, aside, blobs, damage->names[i]);
	}
	stream = fdopendir(blobs);
	if (stream == NULL) {
		close(blobs);
		return error;
	}
	remove_partial(damage, stream);
	closedir(stream);
	return error;
}
