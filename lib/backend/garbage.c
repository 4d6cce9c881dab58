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
#include "lib/hash.h"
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
	DIR		*store, *blobs;
	json_t		*referred;	/* set of referenced digests */
	/* A model is being pulled or created, and has no manifest yet. */
	bool		 has_transfer;
	struct garbage	*found;
	json_t		*listed;	/* the fingerprint of each file found */
	time_t		 now;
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
	/* A resumed transfer uses its finished layers without touching them. */
	return name[prefix + digits] == '\0' && !clean->has_transfer &&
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
add_file(struct garbage *found, const char *name, const struct stat *status)
{
	long long bytes = (long long)status->st_blocks * 512;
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

/* Find out which blobs are in use, or may be about to be. */
static int
read_uses(struct clean *clean)
{
	const struct dirent *entry;
	struct stat status;
	int error, fd;

	clean->has_transfer = false;
	if (clean->blobs != NULL)
		rewinddir(clean->blobs);
	else if ((fd = manifests_open_blobs(dirfd(clean->store))) < 0)
		return fd;
	else if ((clean->blobs = fdopendir(fd)) == NULL) {
		close(fd);
		return -ENOMEM;
	}
	error = manifests_walk(dirfd(clean->store), refer, clean);
	while (error == 0 && (entry = readdir(clean->blobs)) != NULL)
		if (str_has_prefix(entry->d_name, BLOB_PREFIX) &&
		    json_object_get(clean->referred, entry->d_name) == NULL &&
		    fstatat(dirfd(clean->blobs), entry->d_name, &status,
		    AT_SYMLINK_NOFOLLOW) == 0)
			clean->has_transfer |=
			    clean->now - status.st_mtime < PARTIAL_S;
	return error;
}

/* Return a positive fingerprint of a file if it is garbage, or else 0. */
static int64_t
check_file(const struct clean *clean, const char *name, struct stat *status)
{
	int blobs = dirfd(clean->blobs);

	if (fstatat(blobs, name, status, AT_SYMLINK_NOFOLLOW) != 0 ||
	    !is_garbage(clean, blobs, name, status))
		return 0;
	return (int64_t)(hash_mix(hash_add(hash_add(hash_string(HASH_START,
	    name), (uint64_t)status->st_size), (uint64_t)status->st_mtime)) %
	    GARBAGE_DIGEST_MAX) + 1;
}

static void
list_files(struct clean *clean)
{
	struct garbage *found = clean->found;
	const struct dirent *entry;
	struct stat status;
	uint64_t sum = 0;
	int64_t print;

	rewinddir(clean->blobs);
	while ((entry = readdir(clean->blobs)) != NULL) {
		if ((print = check_file(clean, entry->d_name, &status)) == 0)
			continue;
		add_file(found, entry->d_name, &status);
		/* The order of a directory's entries can change. */
		sum += (uint64_t)print;
		found->digest = (int64_t)(sum % GARBAGE_DIGEST_MAX) + 1;
		(void)json_object_set_new_nocheck(clean->listed, entry->d_name,
		    json_integer(print));
	}
}

/* The removal of a large file takes long enough for a pull to start. */
static void
remove_listed(struct clean *clean)
{
	struct stat status;
	const char *name;
	json_t *print;
	int error;

	json_object_foreach(clean->listed, name, print) {
		error = strlen(name) == BLOB_NAME_BYTES - 1 ? read_uses(clean) :
		    0;
		if (error == 0)
			error = check_file(clean, name, &status) !=
			    json_integer_value(print) ? -ENOENT :
			    remove_file(dirfd(clean->blobs), name, &status);
		if (error == 0)
			add_file(clean->found, name, &status);
		else if (error != -ENOENT)
			clean->found->error = error;
	}
}

/* "approved" is NULL if the files are only to be listed. */
static int
scan_store(int parent, const char *path, const int64_t *approved,
    struct garbage *found)
{
	struct clean clean = { .found = found, .now = time(NULL) };
	int fd = openat(parent, path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	int error;

	*found = (struct garbage){ .files = 0 };
	if (fd == -1)
		return -errno;
	if ((clean.store = fdopendir(fd)) == NULL) {
		close(fd);
		return -ENOMEM;
	}
	clean.referred = json_object();
	clean.listed = json_object();
	error = check_layout(clean.store, found);
	if (error == 0 && (error = read_uses(&clean)) == 0)
		list_files(&clean);
	if (error == 0 && approved != NULL && found->files > 0) {
		if (*approved != found->digest)
			error = -ESTALE;
		*found = (struct garbage){ .files = 0 };
		if (error == 0)
			remove_listed(&clean);
	}
	if (clean.blobs != NULL)
		closedir(clean.blobs);
	closedir(clean.store);
	json_decref(clean.referred);
	json_decref(clean.listed);
	return error;
}

int
garbage_find(const char *store, struct garbage *found)
{
	return scan_store(AT_FDCWD, store, NULL, found);
}

int
garbage_find_at(int store, struct garbage *found)
{
	return scan_store(store, ".", NULL, found);
}

int
garbage_remove_at(int store, int64_t digest, struct garbage *removed)
{
	return scan_store(store, ".", &digest, removed);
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
