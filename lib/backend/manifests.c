#include "backend/manifests.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <jansson.h>

#include "backend/manifest_file.h"
#include "lib/json_get.h"
#include "lib/str.h"

#define DEPTH_MAX	8
#define OPEN_DIRECTORY	(O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW)

struct manifest_walk {
	manifest_visit	*visit;
	void		*context;
	int		 store;
	enum manifest_tree tree;
	char		 model[(DEPTH_MAX + 2) * (NAME_MAX + 1)];
	/* Error from the last entry that was skipped. */
	int		 unread;
};

static int
skip_entry(struct manifest_walk *walk, int error)
{
	walk->unread = error;
	return 0;
}

static int
visit_layer(struct manifest_walk *walk, const json_t *layer, bool optional)
{
	const char *digest = json_get_string(layer, "digest");
	const json_t *size = json_object_get(layer, "size");
	struct manifest_blob blob = { .model = walk->model,
		.size = json_is_integer(size) ? json_integer_value(size) : -1,
		.optional = optional };

	/* Ollama writes an empty digest for a missing configuration. */
	if (digest != NULL && digest[0] == '\0')
		return 0;
	if (digest == NULL || !manifest_blob_name(blob.name, digest))
		return skip_entry(walk, -EBADMSG);
	return walk->visit(walk->context, &blob);
}

/* Visit a manifest's own blob and, if it could be read, its layers. */
static int
visit_manifest(struct manifest_walk *walk, const struct manifest_file *file,
    int read_error, bool optional)
{
	struct manifest_blob own = { .model = walk->model, .size = -1,
		.optional = optional || !file->in_blob };
	const json_t *layer;
	int error = 0;
	size_t i;

	memcpy(own.name, file->blob, sizeof(own.name));
	if (own.name[0] != '\0')
		error = walk->visit(walk->context, &own);
	if (error != 0)
		return error;
	if (read_error != 0)
		return skip_entry(walk, read_error);
	if (manifest_variants(file->json) != NULL)
		return 0;
	error = visit_layer(walk, json_object_get(file->json, "config"),
	    optional);
	json_array_foreach(json_object_get(file->json, "layers"), i, layer)
		if (error == 0)
			error = visit_layer(walk, layer, optional);
	return error;
}

static int
visit_variants(struct manifest_walk *walk, const json_t *variants,
    bool optional)
{
	const json_t *chosen = manifest_choose_variant(walk->store, variants);
	struct manifest_file file;
	int error = 0, read_error;
	json_t *entry;
	size_t i;

	/* A pull may omit the variants for other runners, but not all. */
	if (chosen == NULL)
		return skip_entry(walk, -ENOENT);
	json_array_foreach(variants, i, entry) {
		read_error = manifest_read_variant(&file, walk->store, entry);
		if (error == 0 && read_error != -ENOENT)
			error = visit_manifest(walk, &file, read_error,
			    optional || entry != chosen);
		manifest_free(&file);
	}
	return error;
}

/* Return whether Ollama keeps the current name only for a downgrade. */
static bool
is_superseded(const struct manifest_walk *walk)
{
	char path[PATH_MAX];
	struct stat status;

	return walk->tree == MANIFEST_TREE_V1 &&
	    manifest_name_path(path, MANIFEST_TREE_V2, walk->model) == 0 &&
	    fstatat(walk->store, path, &status, 0) == 0;
}

static int
read_manifest(struct manifest_walk *walk, int directory, const char *name)
{
	struct manifest_file file;
	bool optional = is_superseded(walk);
	int read_error = manifest_read(&file, walk->store, directory, name);
	int error = visit_manifest(walk, &file, read_error, optional);
	const json_t *variants = manifest_variants(file.json);

	if (error == 0 && read_error == 0 && variants != NULL)
		error = visit_variants(walk, variants, optional);
	manifest_free(&file);
	return error;
}

static int	read_directory(struct manifest_walk *walk, int parent,
		    const char *name, int depth);

static int
read_entry(struct manifest_walk *walk, int directory, const char *name,
    int depth)
{
	size_t length = strlen(walk->model);
	struct stat status;
	int error;

	if (fstatat(directory, name, &status, AT_SYMLINK_NOFOLLOW) != 0)
		return skip_entry(walk, -errno);
	if (depth == 0)
		manifest_decode_host(walk->model, name);
	else if (str_extend(walk->model, sizeof(walk->model), "%c%s",
	    S_ISDIR(status.st_mode) ? '/' : ':', name) != 0)
		return skip_entry(walk, -ENAMETOOLONG);
	if (S_ISDIR(status.st_mode))
		error = read_directory(walk, directory, name, depth + 1);
	else if (S_ISREG(status.st_mode) || S_ISLNK(status.st_mode))
		error = read_manifest(walk, directory, name);
	else
		error = skip_entry(walk, -EBADMSG);
	walk->model[length] = '\0';
	return error;
}

static int
read_directory(struct manifest_walk *walk, int parent, const char *name,
    int depth)
{
	const struct dirent *found;
	DIR *stream;
	int fd, error = 0;

	if (depth > DEPTH_MAX)
		return skip_entry(walk, -ELOOP);
	fd = openat(parent, name, OPEN_DIRECTORY);
	if (fd == -1)
		return skip_entry(walk, -errno);
	stream = fdopendir(fd);
	if (stream == NULL) {
		close(fd);
		return -ENOMEM;
	}
	while (error == 0 && (errno = 0, found = readdir(stream)) != NULL)
		if (found->d_name[0] != '.')
			error = read_entry(walk, fd, found->d_name, depth);
	if (error == 0 && errno != 0)
		error = skip_entry(walk, -errno);
	closedir(stream);
	return error;
}

int
manifests_walk(int store, manifest_visit *visit, void *context)
{
	struct manifest_walk walk = { .visit = visit, .context = context,
		.store = store };
	struct stat status;
	bool has_tree = false;
	int error = 0;

	for (; walk.tree < MANIFEST_TREES && error == 0; walk.tree++) {
		const char *name = manifest_tree_name(walk.tree);

		if (fstatat(store, name, &status, AT_SYMLINK_NOFOLLOW) != 0 &&
		    errno == ENOENT)
			continue;
		has_tree = true;
		error = read_directory(&walk, store, name, 0);
	}
	if (!has_tree)
		return -ENOENT;
	return error != 0 ? error : walk.unread;
}

int
manifests_link_store(const char *runtime, const char *backend,
    const char *store)
{
	char link[PATH_MAX];

	if (str_build(link, sizeof(link), "%s/store.%s", runtime, backend) != 0)
		return -ENAMETOOLONG;
	(void)unlink(link);
	return store[0] == '\0' || symlink(store, link) == 0 ? 0 : -errno;
}

bool
manifests_find_store(const char *runtime, const char *backend,
    char store[MANIFEST_STORE_BYTES])
{
	char link[PATH_MAX];
	ssize_t length;

	if (str_build(link, sizeof(link), "%s/store.%s", runtime, backend) != 0)
		return false;
	length = readlink(link, store, MANIFEST_STORE_BYTES - 1);
	if (length > 0)
		store[length] = '\0';
	return length > 0;
}

bool
manifests_parse_store(const char *modelfile, char store[MANIFEST_STORE_BYTES])
{
	const char *at = modelfile == NULL ? NULL :
	    strstr(modelfile, "\nFROM /");
	const char *end = at == NULL ? NULL : strstr(at += strlen("\nFROM "),
	    "/blobs/" BLOB_PREFIX);

	if (end == NULL || end > strchrnul(at, '\n') ||
	    end - at >= MANIFEST_STORE_BYTES)
		return false;
	str_setf(store, MANIFEST_STORE_BYTES, "%.*s", (int)(end - at), at);
	return true;
}

int
manifests_open_blobs(int store)
{
	int fd = openat(store, "blobs", OPEN_DIRECTORY);

	return fd == -1 ? -errno : fd;
}
