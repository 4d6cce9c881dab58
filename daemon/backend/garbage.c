/*
 * Unused files in an Ollama model store: blobs that no manifest refers to, and
 * partial transfers.  Files that were modified within a day are never garbage.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include <jansson.h>

#include "backend/manifests.h"
#include "lib/str.h"
#include "text/figure.h"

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

static int
refer(void *context, const struct manifest_blob *blob)
{
	struct clean *clean = context;

	return json_object_set_new(clean->referred, blob->name,
	    json_true()) == 0 ? 0 : -ENOMEM;
}

/* Match an unreferenced blob, a partial download or a partial upload. */
static bool
is_garbage(const struct clean *clean, const char *name,
    const struct stat *status)
{
	size_t prefix = strlen(BLOB_PREFIX), digits;

	if (!S_ISREG(status->st_mode) ||
	    strncmp(name, BLOB_PREFIX, prefix) != 0)
		return false;
	digits = strspn(name + prefix, "0123456789abcdef");
	/* Keep a recent blob, because its manifest may not be written yet. */
	if (clean->now - status->st_mtime < PARTIAL_S)
		return false;
	/* An upload is written to a file with a random 32-bit number. */
	if (digits != BLOB_DIGITS)
		return digits > 0 && digits <= 10 &&
		    name[prefix + strspn(name + prefix, "0123456789")] == '\0';
	name += prefix + digits;
	if (str_has_prefix(name, "-partial"))
		return true;
	return name[0] == '\0' && json_object_get(clean->referred,
	    name - prefix - digits) == NULL;
}

/*
 * Rename the file before unlinking it, to verify that a download has not just
 * replaced it.  If it is left under the temporary name, the next scan treats
 * it as garbage.
 */
static bool
remove_file(int directory, const char *name, const struct stat *known)
{
	char aside[NAME_MAX + 1];
	struct stat status;

	if ((size_t)snprintf(aside, sizeof(aside), "%s-partial-old", name) >=
	    sizeof(aside) || renameat(directory, name, directory, aside) != 0)
		return false;
	if (fstatat(directory, aside, &status, AT_SYMLINK_NOFOLLOW) == 0 &&
	    status.st_ino == known->st_ino && status.st_dev == known->st_dev)
		return unlinkat(directory, aside, 0) == 0;
	(void)renameat2(directory, aside, directory, name, RENAME_NOREPLACE);
	return false;
}

static void
add_file(struct garbage *found, const char *name, long long bytes)
{
	size_t prefix = strlen(BLOB_PREFIX), i;
	struct garbage_file file = { .bytes = bytes }, smaller;
	char *at;

	snprintf(file.name, sizeof(file.name), "%.*s*%.20s",
	    (int)(prefix + SHORT_DIGITS), name,
	    name + strnlen(name, prefix + BLOB_DIGITS));
	/* Sanitize the name, because it appears in JSON and on terminals. */
	for (at = file.name; *at != '\0'; at++)
		if (*at <= ' ' || *at > '~')
			*at = '?';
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

	if (stream == NULL)
		return -errno;
	manifests_become_owner(fd);
	while ((found = readdir(stream)) != NULL) {
		if (fstatat(fd, found->d_name, &status,
		    AT_SYMLINK_NOFOLLOW) != 0 ||
		    !is_garbage(clean, found->d_name, &status) ||
		    (clean->remove &&
		    !remove_file(fd, found->d_name, &status)))
			continue;
		add_file(clean->found, found->d_name,
		    (long long)status.st_blocks * 512);
	}
	manifests_give_rights_back();
	closedir(stream);
	return 0;
}

int
garbage_find(const char *store, bool remove, struct garbage *found)
{
	struct clean clean = { .referred = json_object(), .found = found,
		.now = time(NULL), .remove = remove };
	int fd = open(store, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	int error = fd == -1 ? -errno : clean.referred == NULL ? -ENOMEM : 0;

	*found = (struct garbage){ .files = 0 };
	if (error == 0)
		error = manifests_walk(fd, refer, &clean);
	if (error == 0)
		error = scan_blobs(&clean, fd);
	if (fd != -1)
		close(fd);
	json_decref(clean.referred);
	return error;
}

void
garbage_format(const struct garbage *found, const char *verb, char *text,
    size_t size)
{
	const struct garbage_file *file = found->largest;
	char figure[FIGURE_BYTES], item[96];
	size_t length;
	long long i;

	figure_short(figure, "bytes", false, (double)found->bytes);
	length = (size_t)snprintf(text, size,
	    "%s %lld file%s, %lld bytes (%.12s)", verb, found->files,
	    found->files == 1 ? "" : "s", found->bytes, figure);
	for (i = 0; i < found->files && i < GARBAGE_NAMED; i++, file++) {
		figure_short(figure, "bytes", false, (double)file->bytes);
		snprintf(item, sizeof(item), "%s %.47s (%.12s)",
		    i == 0 ? ":" : ",", file->name, figure);
		if (length + strlen(item) + MORE_BYTES > size)
			break;
		length += (size_t)snprintf(text + length, size - length, "%s",
		    item);
	}
	if (i > 0 && i < found->files)
		snprintf(text + length, size - length, " and %lld more",
		    found->files - i);
}
