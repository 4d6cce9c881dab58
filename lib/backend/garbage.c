/*
 * Unused files in an Ollama model store: blobs that no manifest refers to, and
 * partial transfers.  Files that were modified within a day are never garbage.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include <jansson.h>

#include "backend/manifest_file.h"
#include "backend/manifests.h"
#include "backend/store_protocol.h"
#include "lib/same_file.h"
#include "lib/str.h"
#include "lib/util.h"
#include "text/figure.h"
#include "text/value.h"

#define PARTIAL_S	86400
/* The number of digest digits that Ollama displays. */
#define SHORT_DIGITS	12
/* Space for " and N more". */
#define MORE_BYTES	20

struct clean {
	json_t		*referred;	/* set of referenced digests */
	struct garbage	*found;
	time_t		 now;
	bool		 remove;
};

/*
 * Directories that may be beside the manifests, and keep no blob in use.
 * Ollama caches the headers of GGUF files in "metadata".
 */
static const char *const harmless_directories[] = { ".*", "blobs",
	"lost+found", "metadata", "ollama-safetensors*" };
/* Files in which a later version of Ollama might list its models. */
static const char *const index_files[] = { "manifest*", "index*", "*.db",
	"*.sqlite*", "*.json" };

/* File names appear in JSON and on terminals. */
static void
sanitize_name(char *name)
{
	for (; *name != '\0'; name++)
		if (*name <= ' ' || *name > '~')
			*name = '?';
}

static bool
matches_any(const char *name, const char *const *patterns, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (fnmatch(patterns[i], name, 0) == 0)
			return true;
	return false;
}

static bool
is_known_entry(int store, const char *name)
{
	struct stat status;

	for (int tree = 0; tree < MANIFEST_TREES; tree++)
		if (strcmp(name, manifest_tree_name(tree)) == 0)
			return true;
	if (fstatat(store, name, &status, AT_SYMLINK_NOFOLLOW) == 0 &&
	    S_ISREG(status.st_mode))
		return !matches_any(name, index_files, ARRAY_SIZE(index_files));
	return matches_any(name, harmless_directories,
	    ARRAY_SIZE(harmless_directories));
}

/* Return -EPROTO if anything but the manifests could refer to a blob. */
static int
check_layout(DIR *store, struct garbage *found)
{
	const struct dirent *entry;

	while ((errno = 0, entry = readdir(store)) != NULL) {
		if (is_known_entry(dirfd(store), entry->d_name))
			continue;
		str_clip(found->unknown, sizeof(found->unknown), entry->d_name);
		sanitize_name(found->unknown);
		return -EPROTO;
	}
	return -errno;
}

static int
refer(void *context, const struct manifest_blob *blob)
{
	struct clean *clean = context;

	return json_object_set_new(clean->referred, blob->name,
	    json_true()) == 0 ? 0 : -ENOMEM;
}

/*
 * Return true if the download that a partial file belongs to is recent.  Ollama
 * keeps the progress of each part in BLOB-partial-N, which stops changing when
 * that part is complete.  The download cannot finish without all such files.
 */
static bool
is_downloading(const struct clean *clean, int directory, const char *name)
{
	char data[BLOB_NAME_BYTES + sizeof(STORE_PARTIAL)];
	struct stat status;

	str_setf(data, sizeof(data), "%.*s",
	    (int)strlen(BLOB_PREFIX STORE_PARTIAL) + BLOB_DIGITS, name);
	return fstatat(directory, data, &status, AT_SYMLINK_NOFOLLOW) == 0 &&
	    clean->now - status.st_mtime < PARTIAL_S;
}

/* Match an unreferenced blob, a partial download or a partial upload. */
static bool
is_garbage(const struct clean *clean, int directory, const char *name,
    const struct stat *status)
{
	size_t prefix = strlen(BLOB_PREFIX), digits;

	if (!S_ISREG(status->st_mode) ||
	    strncmp(name, BLOB_PREFIX, prefix) != 0)
		return false;
	/* A second link is a use of the file, and keeps its space in use. */
	if (status->st_nlink > 1)
		return false;
	digits = strspn(name + prefix, "0123456789abcdef");
	/* Keep a recent blob, because its manifest may not be written yet. */
	if (clean->now - status->st_mtime < PARTIAL_S)
		return false;
	/* An upload is written to a file with a random 32-bit number. */
	if (digits != BLOB_DIGITS)
		return digits > 0 && digits <= 10 &&
		    name[prefix + strspn(name + prefix, "0123456789")] == '\0';
	if (str_has_prefix(name + prefix + digits, STORE_PARTIAL))
		return !is_downloading(clean, directory, name);
	return name[prefix + digits] == '\0' &&
	    json_object_get(clean->referred, name) == NULL;
}

/*
 * Rename the file before unlinking it, to verify that a download has not just
 * replaced it.  If it is left under the temporary name, the next scan treats
 * it as garbage.  Returns 0 or a negative errno.
 */
static int
remove_file(int directory, const char *name, const struct stat *known)
{
	char aside[NAME_MAX + 1];
	struct stat status;

	if (str_build(aside, sizeof(aside), "%s-partial-old", name) != 0)
		return -ENAMETOOLONG;
	if (renameat(directory, name, directory, aside) != 0)
		return -errno;
	if (fstatat(directory, aside, &status, AT_SYMLINK_NOFOLLOW) == 0 &&
	    is_same_file(&status, known))
		return unlinkat(directory, aside, 0) == 0 ? 0 : -errno;
	(void)renameat2(directory, aside, directory, name, RENAME_NOREPLACE);
	return -ENOENT;
}

static void
add_file(struct garbage *found, const char *name, long long bytes)
{
	size_t prefix = strlen(BLOB_PREFIX), i;
	struct garbage_file file = { .bytes = bytes }, smaller;

	str_setf(file.name, sizeof(file.name), "%.*s*%s",
	    (int)(prefix + SHORT_DIGITS), name, CLIP(name + strnlen(name,
	    prefix + BLOB_DIGITS), 20));
	sanitize_name(file.name);
	for (i = 0; i < GARBAGE_NAMED; i++)
		if (found->largest[i].name[0] == '\0' ||
		    found->largest[i].bytes < file.bytes) {
			smaller = found->largest[i];
			found->largest[i] = file;
			file = smaller;
		}
	found->bytes += bytes;
	found->files++;
}

static int
scan_blobs(struct clean *clean, int store)
{
	int fd = manifests_open_blobs(store);
	DIR *stream = fd < 0 ? NULL : fdopendir(fd);
	const struct dirent *found;
	struct stat status;
	int error;

	if (stream == NULL)
		return -errno;
	while ((found = readdir(stream)) != NULL) {
		if (fstatat(fd, found->d_name, &status,
		    AT_SYMLINK_NOFOLLOW) != 0 ||
		    !is_garbage(clean, fd, found->d_name, &status))
			continue;
		error = clean->remove ?
		    remove_file(fd, found->d_name, &status) : 0;
		if (error == 0)
			add_file(clean->found, found->d_name,
			    (long long)status.st_blocks * 512);
		else if (error != -ENOENT)
			clean->found->error = error;
	}
	closedir(stream);
	return 0;
}

static int
scan_store(int parent, const char *path, bool remove, struct garbage *found)
{
	struct clean clean = { .found = found, .now = time(NULL),
		.remove = remove };
	int fd = openat(parent, path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	DIR *directory = fd == -1 ? NULL : fdopendir(fd);
	int error = directory == NULL ? -errno : 0;

	*found = (struct garbage){ .files = 0 };
	if (directory == NULL) {
		if (fd != -1)
			close(fd);
		return error;
	}
	clean.referred = json_object();
	error = check_layout(directory, found);
	if (error == 0)
		error = manifests_walk(dirfd(directory), refer, &clean);
	if (error == 0)
		error = scan_blobs(&clean, dirfd(directory));
	closedir(directory);
	json_decref(clean.referred);
	return error;
}

int
garbage_find(const char *store, struct garbage *found)
{
	return scan_store(AT_FDCWD, store, false, found);
}

int
garbage_find_at(int store, bool remove, struct garbage *found)
{
	return scan_store(store, ".", remove, found);
}

void
garbage_format(const struct garbage *found, const char *verb, char *text,
    size_t size)
{
	const struct garbage_file *file = found->largest;
	char figure[FIGURE_BYTES], item[96];
	long long i;

	value_format_real(figure, sizeof(figure), (double)found->bytes,
	    UNIT_bytes, STYLE_ROUNDED);
	str_fmt(text, size, "%s %lld file%s, %lld bytes (%s)", verb,
	    found->files, found->files == 1 ? "" : "s", found->bytes, figure);
	for (i = 0; i < found->files && i < GARBAGE_NAMED; i++, file++) {
		value_format_real(figure, sizeof(figure), (double)file->bytes,
		    UNIT_bytes, STYLE_ROUNDED);
		str_fmt(item, sizeof(item), "%s %s (%s)",
		    i == 0 ? ":" : ",", file->name, figure);
		if (strlen(text) + strlen(item) + MORE_BYTES > size)
			break;
		str_add(text, size, "%s", item);
	}
	if (i > 0 && i < found->files)
		str_add(text, size, " and %lld more", found->files - i);
}
