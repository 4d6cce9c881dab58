#include "collect/process_limits.h"

#include <dirent.h>
#include <limits.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "collect/host_parts.h"
#include "lib/file.h"
#include "lib/str.h"

/* cgroup v1 reports the absence of a limit as a number close to 2^63. */
#define UNLIMITED_BYTES	0x1p62

struct memory_controller {
	const char	*name;		/* in /proc/PID/cgroup; NULL for v2 */
	const char	*mount;
	const char	*limit_file;
	const char	*anonymous_key;
	const char	*shared_key;
};

static const struct memory_controller version_1 = { "memory", "/memory",
	"memory.limit_in_bytes", "total_rss ", "total_shmem " };
static const struct memory_controller version_2 = { NULL, "", "memory.max",
	"anon ", "shmem " };

/* Return the number on the first line that starts with the key, or NaN. */
static double
find_number(const char *line, const char *key)
{
	double value;
	char *end;

	while (strncmp(line, key, strlen(key)) != 0) {
		line = strchr(line, '\n');
		if (line == NULL)
			return NAN;
		line++;
	}
	line += strlen(key);
	value = strtod(line, &end);
	return end == line ? NAN : value;
}

static double
read_number(const char *directory, const char *name, const char *key)
{
	char path[PATH_MAX], text[4096];

	if (str_build(path, sizeof(path), "%s/%s", directory, name) != 0 ||
	    file_read_text(path, 0, text, sizeof(text)) <= 0)
		return NAN;
	return find_number(text, key);
}

static double
count_files(const char *root, int pid)
{
	char path[PATH_MAX];
	struct dirent *entry;
	struct stat status;
	DIR *directory;
	double count = 0;

	str_setf(path, sizeof(path), "%s/proc/%d/fd", root, pid);
	/* Since Linux 6.2, the size of the directory is the number of files. */
	if (stat(path, &status) == 0 && status.st_size > 0)
		return (double)status.st_size;
	directory = opendir(path);
	if (directory == NULL)
		return NAN;
	while ((entry = readdir(directory)) != NULL)
		count += entry->d_name[0] != '.';
	closedir(directory);
	return count;
}

double
process_limits_files(const char *root, int pid)
{
	char directory[PATH_MAX];
	double limit;

	str_setf(directory, sizeof(directory), "%s/proc/%d", root, pid);
	limit = read_number(directory, "limits", "Max open files");
	return limit > 0 ? 100 * count_files(root, pid) / limit : NAN;
}

/*
 * In a container, only the container's group is mounted, and its limit does not
 * apply to other processes.  With a cgroup namespace, their paths start with
 * "/..".  Without one, all paths are the host's and have no directory, so they
 * are compared with our own.
 */
static bool
is_outside_mount(const char *root, const struct memory_controller *controller,
    struct collect_text group, const char *directory)
{
	char path[PATH_MAX], text[4096];
	struct collect_text own;
	size_t length;

	if (TEXT_IS(group, "/..") || TEXT_STARTS(group, "/../"))
		return true;
	str_setf(path, sizeof(path), "%s/proc/self/cgroup", root);
	if (access(directory, F_OK) == 0 ||
	    file_read_text(path, 0, text, sizeof(text)) <= 0)
		return false;
	own = cgroup_path((struct collect_text){ text, text + strlen(text) },
	    controller->name);
	length = text_length(own);
	return !text_starts(group, own.at, length) ||
	    (text_length(group) > length && group.at[length] != '/');
}

/*
 * Get the directory of the process's group, and the length of the mount point
 * with which it starts.  Returns NULL if the group is not visible.
 */
static const struct memory_controller *
find_directory(const char *root, int pid, char path[PATH_MAX],
    size_t *mount_length)
{
	const struct memory_controller *controller = &version_1;
	struct collect_text membership, group;
	char text[4096];

	str_setf(path, PATH_MAX, "%s/proc/%d/cgroup", root, pid);
	if (file_read_text(path, 0, text, sizeof(text)) <= 0)
		return NULL;
	membership = (struct collect_text){ text, text + strlen(text) };
	if (text_length(cgroup_path(membership, controller->name)) == 0)
		controller = &version_2;
	group = cgroup_path(membership, controller->name);
	if (str_build(path, PATH_MAX, "%s/sys/fs/cgroup%s%.*s", root,
	    controller->mount, (int)text_length(group), group.at) != 0 ||
	    is_outside_mount(root, controller, group, path))
		return NULL;
	*mount_length = strlen(path) - text_length(group);
	return controller;
}

struct memory_limit
process_limits_memory(const char *root, int pid)
{
	const struct memory_limit none = { NAN, NAN };
	const struct memory_controller *controller;
	char path[PATH_MAX], *slash;
	size_t mount_length;
	double limit;

	controller = find_directory(root, pid, path, &mount_length);
	if (controller == NULL)
		return none;
	for (;;) {
		limit = read_number(path, controller->limit_file, "");
		if (limit > 0 && limit < UNLIMITED_BYTES)
			break;
		slash = strrchr(path + mount_length, '/');
		if (slash == NULL)
			return none;
		*slash = '\0';
	}
	return (struct memory_limit){ .limit_bytes = limit, .used_bytes =
		read_number(path, "memory.stat", controller->anonymous_key) +
		read_number(path, "memory.stat", controller->shared_key) };
}

double
process_limits_private(const char *root, int pid)
{
	char path[PATH_MAX], text[4096];

	str_setf(path, sizeof(path), "%s/proc/%d/status", root, pid);
	if (file_read_text(path, 0, text, sizeof(text)) <= 0)
		return 0;
	return 1024 * fmax(find_number(text, "RssAnon:") +
	    find_number(text, "RssShmem:"), 0);
}

void
process_limits_find_group(struct memory_group *group, const char *root, int pid)
{
	char path[PATH_MAX];
	size_t length;

	if (find_directory(root, pid, path, &length) == NULL ||
	    str_copy(group->directory, sizeof(group->directory), path) != 0)
		group->directory[0] = '\0';
	group->is_ours = find_directory(root, getpid(), path, &length) !=
	    NULL && strcmp(path, group->directory) == 0;
	process_limits_read_group(group);
}

void
process_limits_read_group(struct memory_group *group)
{
	const char *path = group->directory;
	struct stat status;

	group->kills = group->exhaustions = NAN;
	if (stat(path, &status) != 0)
		return;
	group->inode = status.st_ino;
	group->kills = fmax(read_number(path, "memory.events", "oom_kill "),
	    read_number(path, "memory.oom_control", "oom_kill "));
	group->exhaustions = read_number(path, "memory.events", "oom ");
}
