/*
 * Tests a path as the server sees it.  A child process does so with the
 * server's identity, so it learns nothing that the server could not, and a dead
 * file system cannot block the diagnosis.
 */
#include "effector/examine/examine.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "lib/str.h"

#define LINKS_MAX	16
#define DEPTH_MAX	5
#define ENTRIES_MAX	4000
#define FULL_BYTES	(1024.0 * 1024.0)

struct path_walk {
	int			 root;
	struct path_report	*report;
	int			 entries;
	int			 manifests;
};

static const char *
relative(const char *path)
{
	return path[0] == '\0' ? "." : path + 1;
}

static void
remove_last_component(char *path)
{
	char *slash = strrchr(path, '/');

	if (slash != NULL)
		*slash = '\0';
}

static bool
allows(const struct path_walk *walk, int mode)
{
	return faccessat(walk->root, relative(walk->report->path), mode,
	    0) == 0 || errno != EACCES;
}

/*
 * Resolve a path into the report, as far as possible.  Symbolic links are
 * followed here, because the kernel would not keep them inside a container.
 * Returns 0 or an errno.
 */
static int
resolve(struct path_walk *walk, const char *path)
{
	char rest[EXAMINE_PATH_BYTES], target[PATH_MAX];
	char *done = walk->report->path, *at = rest;
	struct stat status;
	size_t length;
	ssize_t bytes;
	int links = 0;

	if (str_copy(rest, sizeof(rest), path) != 0)
		return ENAMETOOLONG;
	while (*(at += strspn(at, "/")) != '\0') {
		length = strcspn(at, "/");
		if (length == 2 && str_has_prefix(at, ".."))
			remove_last_component(done);
		else if ((length != 1 || at[0] != '.') && str_extend(done,
		    EXAMINE_PATH_BYTES, "/%.*s", (int)length, at) != 0)
			return ENAMETOOLONG;
		at += length;
		if (fstatat(walk->root, relative(done), &status,
		    AT_SYMLINK_NOFOLLOW) != 0)
			return errno;
		if (!S_ISLNK(status.st_mode))
			continue;
		bytes = readlinkat(walk->root, relative(done), target,
		    sizeof(target) - 1);
		if (bytes <= 0 || ++links > LINKS_MAX)
			return ELOOP;
		target[bytes] = '\0';
		if (str_extend(target, sizeof(target), "%s", at) != 0 ||
		    str_copy(rest, sizeof(rest), target) != 0)
			return ENAMETOOLONG;
		remove_last_component(done);
		if (target[0] == '/')
			done[0] = '\0';
		at = rest;
	}
	return 0;
}

/* Find an unreadable entry below the report's path, which then names it. */
static bool
find_unreadable(struct path_walk *walk, int depth, bool in_manifests)
{
	char *path = walk->report->path;
	int file = openat(walk->root, relative(path), O_RDONLY | O_DIRECTORY |
	    O_NOFOLLOW | O_CLOEXEC);
	DIR *directory = file == -1 ? NULL : fdopendir(file);
	size_t length = strlen(path);
	const struct dirent *entry;
	bool found = false, is_manifest;

	if (directory == NULL) {
		walk->manifests += in_manifests;
		return !allows(walk, R_OK);
	}
	found = !allows(walk, X_OK);
	while (!found && depth < DEPTH_MAX && walk->entries++ < ENTRIES_MAX &&
	    (entry = readdir(directory)) != NULL) {
		is_manifest = in_manifests ||
		    str_has_prefix(entry->d_name, "manifests");
		if (entry->d_name[0] == '.' || (depth == 0 && !is_manifest &&
		    strcmp(entry->d_name, "blobs") != 0))
			continue;
		if (str_extend(path, EXAMINE_PATH_BYTES, "/%s",
		    entry->d_name) != 0) {
			walk->manifests += is_manifest;
			continue;
		}
		found = find_unreadable(walk, depth + 1, is_manifest);
		if (!found)
			path[length] = '\0';
	}
	closedir(directory);
	return found;
}

static enum path_problem
test_file_system(struct path_walk *walk, enum path_use use)
{
	struct path_report *report = walk->report;
	int file = openat(walk->root, relative(report->path),
	    O_PATH | O_CLOEXEC);
	struct statvfs space;
	bool known = file != -1 && fstatvfs(file, &space) == 0;

	if (file != -1)
		close(file);
	if (!known || use == PATH_READ)
		return PATH_FINE;
	if (use == PATH_EXECUTE)
		return (space.f_flag & ST_NOEXEC) != 0 ? PATH_NOEXEC :
		    PATH_FINE;
	if ((space.f_flag & ST_RDONLY) != 0)
		return use == PATH_WRITE ? PATH_READ_ONLY : PATH_FINE;
	report->free_bytes = (double)space.f_bavail * (double)space.f_frsize;
	report->lacks_inodes = space.f_files > 0 && space.f_favail == 0;
	return space.f_blocks > 0 && (report->lacks_inodes ||
	    report->free_bytes < FULL_BYTES) ? PATH_FULL : PATH_FINE;
}

static enum path_problem
test_path(struct path_walk *walk, const char *path, enum path_use use)
{
	struct path_report *report = walk->report;
	int error = resolve(walk, path);
	enum path_problem problem;
	struct stat status;

	if (error == ENOENT && use != PATH_WRITE)
		return PATH_MISSING;
	if (error != 0 && error != ENOENT && error != EACCES)
		return PATH_UNKNOWN;
	if (error != 0)
		remove_last_component(report->path);
	if (error == EACCES)
		return PATH_CLOSED;
	if (fstatat(walk->root, relative(report->path), &status, 0) != 0)
		return PATH_UNKNOWN;
	if (!S_ISDIR(status.st_mode) && !S_ISREG(status.st_mode) &&
	    !S_ISCHR(status.st_mode))
		return PATH_SPECIAL;
	if (S_ISDIR(status.st_mode) && !allows(walk, X_OK))
		return PATH_CLOSED;
	if (use == PATH_STORE && find_unreadable(walk, 0, false))
		return PATH_UNREADABLE;
	if (use == PATH_STORE && walk->manifests == 0 &&
	    walk->entries < ENTRIES_MAX)
		return PATH_EMPTY;
	if (use != PATH_EXECUTE && error == 0 && !allows(walk, R_OK))
		return PATH_UNREADABLE;
	problem = test_file_system(walk, use);
	if (problem != PATH_FINE)
		return problem;
	if (use == PATH_EXECUTE && !allows(walk, X_OK))
		return PATH_NOT_EXECUTABLE;
	return use == PATH_WRITE && !allows(walk, W_OK) ? PATH_UNWRITABLE :
	    PATH_FINE;
}

struct path_report
path_test(int root, const char *path, enum path_use use)
{
	struct path_report report = { .user = geteuid() };
	struct path_walk walk = { .root = root, .report = &report };
	struct stat status;

	report.problem = test_path(&walk, path, use);
	if (fstatat(root, relative(report.path), &status, 0) == 0) {
		report.owner = status.st_uid;
		report.mode = status.st_mode & 07777;
	}
	if (report.path[0] == '\0')
		str_set(report.path, sizeof(report.path), "/");
	return report;
}
