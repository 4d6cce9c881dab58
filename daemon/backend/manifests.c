#include "backend/manifests.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <unistd.h>

#include <jansson.h>

#include "lib/json_get.h"
#include "lib/str.h"

#define DEPTH_MAX	8
#define ALGORITHM	"sha256:"
#define OPEN_DIRECTORY	(O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW)

struct manifest_walk {
	manifest_visit	*visit;
	void		*context;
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
visit_layer(struct manifest_walk *walk, const json_t *layer)
{
	const char *digest = json_get_string(layer, "digest");
	const json_t *size = json_object_get(layer, "size");
	struct manifest_blob blob = { .model = walk->model,
		.size = json_is_integer(size) ? json_integer_value(size) : -1 };

	if (digest == NULL || !str_has_prefix(digest, ALGORITHM))
		return skip_entry(walk, -EBADMSG);
	digest += strlen(ALGORITHM);
	if (strspn(digest, "0123456789abcdef") != BLOB_DIGITS ||
	    digest[BLOB_DIGITS] != '\0')
		return skip_entry(walk, -EBADMSG);
	snprintf(blob.name, sizeof(blob.name), BLOB_PREFIX "%.64s", digest);
	return walk->visit(walk->context, &blob);
}

static int
read_manifest(struct manifest_walk *walk, int directory, const char *name)
{
	int fd = openat(directory, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
	FILE *file = fd == -1 ? NULL : fdopen(fd, "r");
	json_t *manifest, *layers, *layer;
	size_t i;
	int error;

	if (file == NULL) {
		error = -errno;
		if (fd != -1)
			close(fd);
		return skip_entry(walk, error);
	}
	manifest = json_loadf(file, 0, NULL);
	(void)fclose(file);
	layers = json_object_get(manifest, "layers");
	/* A remote model has no layers. */
	error = json_is_array(layers) || json_is_null(layers) ? visit_layer(
	    walk, json_object_get(manifest, "config")) :
	    skip_entry(walk, -EBADMSG);
	json_array_foreach(layers, i, layer)
		if (error == 0)
			error = visit_layer(walk, layer);
	json_decref(manifest);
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
	snprintf(walk->model + length, sizeof(walk->model) - length, "%s%s",
	    length == 0 ? "" : S_ISDIR(status.st_mode) ? "/" : ":", name);
	if (S_ISDIR(status.st_mode))
		error = read_directory(walk, directory, name, depth + 1);
	else
		error = S_ISREG(status.st_mode) ? read_manifest(walk, directory,
		    name) : skip_entry(walk, -EBADMSG);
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
	struct manifest_walk walk = { .visit = visit, .context = context };
	int error = read_directory(&walk, store, "manifests", 0);

	return error != 0 ? error : walk.unread;
}

int
manifests_link_store(const char *runtime, const char *backend,
    const char *store)
{
	char link[PATH_MAX];

	snprintf(link, sizeof(link), "%s/store.%s", runtime, backend);
	(void)unlink(link);
	return store[0] == '\0' || symlink(store, link) == 0 ? 0 : -errno;
}

bool
manifests_find_store(const char *runtime, const char *backend,
    char store[MANIFEST_STORE_BYTES])
{
	char link[PATH_MAX];
	ssize_t length;

	snprintf(link, sizeof(link), "%s/store.%s", runtime, backend);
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
	str_copy(store, (size_t)(end - at) + 1, at);
	return true;
}

int
manifests_open_blobs(int store)
{
	int fd = openat(store, "blobs", OPEN_DIRECTORY);

	return fd == -1 ? -errno : fd;
}

void
manifests_become_owner(int blobs)
{
	struct stat status;

	if (geteuid() != 0 || fstat(blobs, &status) != 0)
		return;
	(void)setfsgid(status.st_gid);
	(void)setfsuid(status.st_uid);
}

void
manifests_give_rights_back(void)
{
	(void)setfsgid(getegid());
	(void)setfsuid(geteuid());
}
