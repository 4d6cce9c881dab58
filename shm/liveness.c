/* Locate a segment file and determine the state of its writer. */
#include <sys/stat.h>

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/clock.h"
#include "lib/str.h"
#include "shm/access.h"
#include "shm/file.h"
#include "shm/place.h"
#include "shm/reader.h"

#define SERVICE_PLACE		"/run/drover"
#define STALE_NS_DEFAULT	5000000000u

/* Return the state in the header: closed, superseded, or otherwise alive. */
static enum drover_liveness
declared_state(const struct drover_segment *segment)
{
	switch (segment_load_acquire(&segment->header->state)) {
	case SEGMENT_CLOSED:
		return DROVER_WRITER_CLOSED;
	case SEGMENT_SUPERSEDED:
		return DROVER_WRITER_SUPERSEDED;
	default:
		return DROVER_WRITER_ALIVE;
	}
}

/* A new writer cannot mark a file as superseded if that was removed first. */
static bool
was_recreated(const struct drover_segment *segment)
{
	struct stat held, named;

	return segment->path != NULL && stat(segment->path, &named) == 0 &&
	    fstat(segment->descriptor, &held) == 0 &&
	    (held.st_dev != named.st_dev || held.st_ino != named.st_ino);
}

static enum drover_liveness
get_writer_state(const struct drover_segment *segment, uint64_t stale_ns)
{
	enum drover_liveness said;
	uint64_t heartbeat_ns, now_ns;

	if (segment->descriptor == -1)
		return DROVER_WRITER_IMAGE;
	said = declared_state(segment);
	if (said != DROVER_WRITER_ALIVE)
		return said;
	if (segment_file_locked(segment->descriptor) == 0) {
		/* The writer may have closed the segment since we checked. */
		said = declared_state(segment);
		return said == DROVER_WRITER_ALIVE ? DROVER_WRITER_DEAD : said;
	}
	heartbeat_ns = segment_load(&segment->header->heartbeat_ns);
	now_ns = (uint64_t)clock_ns(CLOCK_BOOTTIME);
	if (now_ns > heartbeat_ns && now_ns - heartbeat_ns >=
	    (stale_ns == 0 ? STALE_NS_DEFAULT : stale_ns))
		return DROVER_WRITER_HUNG;
	return DROVER_WRITER_ALIVE;
}

enum drover_liveness
drover_segment_liveness(const struct drover_segment *segment, uint64_t stale_ns)
{
	enum drover_liveness state = get_writer_state(segment, stale_ns);

	if ((state == DROVER_WRITER_CLOSED || state == DROVER_WRITER_DEAD) &&
	    was_recreated(segment))
		return DROVER_WRITER_SUPERSEDED;
	return state;
}

const char *
drover_liveness_name(enum drover_liveness liveness)
{
	switch (liveness) {
	case DROVER_WRITER_ALIVE:
		return "alive";
	case DROVER_WRITER_HUNG:
		return "hung";
	case DROVER_WRITER_DEAD:
		return "dead";
	case DROVER_WRITER_CLOSED:
		return "closed";
	case DROVER_WRITER_SUPERSEDED:
		return "superseded";
	case DROVER_WRITER_IMAGE:
		return "image";
	}
	return "?";
}

static int
format_path(char *path, size_t size, const char *directory, const char *below,
    const char *name)
{
	int length;

	length = snprintf(path, size, "%s%s/%s.seg", directory, below, name);
	return length < 0 || (size_t)length >= size ? -ENAMETOOLONG : 0;
}

/*
 * Check that the user owns the directory and that it is private.  Anyone can
 * create a directory in /tmp, so the name alone proves nothing.
 */
static bool
is_private_directory(const char *directory, unsigned long uid)
{
	struct stat status;

	return lstat(directory, &status) == 0 && S_ISDIR(status.st_mode) &&
	    status.st_uid == uid && (status.st_mode & 0077) == 0;
}

/*
 * Look for the segment in one directory.  Returns 0 and sets path if it
 * exists.  Otherwise returns -ENOENT, and sets path only if it is still empty,
 * so that it names the first location tried.
 */
static int
try_directory(char *path, size_t size, const char *directory, const char *below,
    const char *name, bool usable)
{
	char candidate[4096], own[4096];
	int error;

	error = format_path(candidate, sizeof(candidate), directory, below,
	    name);
	if (error != 0 || strlen(candidate) >= size)
		return -ENAMETOOLONG;
	if (usable && access(candidate, F_OK) == 0)
		return str_copy(path, size, candidate);
	/* Under a service manager, the router has its own subdirectory. */
	if (usable && (size_t)snprintf(own, sizeof(own), "%s%s/%s/%s.seg",
	    directory, below, name, name) < size && access(own, F_OK) == 0)
		return str_copy(path, size, own);
	if (path[0] == '\0' && str_copy(path, size, candidate) != 0)
		return -ENAMETOOLONG;
	return -ENOENT;
}

/* Try the user's default directories, regardless of the environment. */
static int
try_user(char *path, size_t size, unsigned long uid, const char *name)
{
	char directory[64];
	int error;

	snprintf(directory, sizeof(directory), "/tmp/drover-%lu", uid);
	error = try_directory(path, size, directory, "", name,
	    is_private_directory(directory, uid));
	if (error != -ENOENT)
		return error;
	snprintf(directory, sizeof(directory), "/run/user/%lu", uid);
	return try_directory(path, size, directory, "/drover", name, true);
}

/*
 * Try the directories of the current user and, under sudo, those of the
 * invoking user.  XDG_RUNTIME_DIR is not set under cron or sudo.
 */
static int
try_users(char *path, size_t size, const char *name)
{
	const char *sudo = geteuid() == 0 ? getenv("SUDO_UID") : NULL;
	int error = try_user(path, size, geteuid(), name);

	return error != -ENOENT || sudo == NULL ? error :
	    try_user(path, size, strtoul(sudo, NULL, 10), name);
}

int
drover_segment_path(const char *directory, const char *name, char *path,
    size_t size)
{
	const char *place;
	int error = -ENOENT;

	if (size == 0)
		return -ENAMETOOLONG;
	path[0] = '\0';
	if (directory != NULL)
		return try_directory(path, size, directory, "", name, true);
	place = getenv("DROVER_RUNTIME_DIRECTORY");
	if (place != NULL && place[0] != '\0')
		error = try_directory(path, size, place, "", name, true);
	place = getenv("XDG_RUNTIME_DIR");
	if (error == -ENOENT && place != NULL && place[0] != '\0')
		error = try_directory(path, size, place, "/drover", name, true);
	if (error == -ENOENT)
		error = try_users(path, size, name);
	if (error == -ENOENT)
		error = try_directory(path, size, SERVICE_PLACE, "", name,
		    true);
	return error;
}

int
segment_place(const char *directory, const char *name, char *path, size_t size)
{
	char candidate[4096];
	int error = drover_segment_path(directory, name, path, size);

	/* The segment may exist in a directory that we cannot search. */
	if (error == -ENOENT && access(path, F_OK) != 0 && errno == EACCES)
		return -EACCES;
	if (error != -ENOENT || directory != NULL ||
	    format_path(candidate, sizeof(candidate), SERVICE_PLACE, "",
	    name) != 0 ||
	    strlen(candidate) >= size || access(candidate, F_OK) == 0 ||
	    errno != EACCES)
		return error;
	return str_copy(path, size, candidate) == 0 ? -EACCES : error;
}
