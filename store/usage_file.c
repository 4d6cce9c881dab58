#include "store/usage_file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/clock.h"
#include "lib/str.h"

/* The router may run as another user than the core. */
#define MODE	0644
#define FLAGS	(FILE_UNSYNCED | FILE_SHARED)
#define READING	(O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)

static struct usage_file run;
static char run_path[PATH_MAX];

/* An empty file needs no blocks.  The core must never see it unlocked. */
static void
create_marker(struct usage_file *file, const char *path)
{
	char fresh[PATH_MAX];

	str_setf(fresh, sizeof(fresh), "%s+new", path);
	file->marker = open(fresh, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC,
	    MODE);
	if (file->marker == -1)
		return;
	file->marked = fchmod(file->marker, MODE) == 0 &&
	    flock(file->marker, LOCK_EX | LOCK_NB) == 0 &&
	    rename(fresh, path) == 0;
	if (!file->marked) {
		(void)unlink(fresh);
		close(file->marker);
	}
}

/* The runtime directory is in memory, so only one file may wait in it. */
static bool
may_spill(const struct usage_file *file, const char *recent)
{
	char path[PATH_MAX];

	str_setf(path, sizeof(path), "%s/%s", recent, file->spilled);
	return file->last || file->spilled[0] == '\0' ||
	    access(path, F_OK) != 0;
}

int
usage_file_write(struct usage_file *file, const char *spool, const char *recent,
    const char *source, const struct file_piece *pieces, size_t count)
{
	char path[PATH_MAX], other[PATH_MAX];
	int error;

	if (file->name[0] == '\0')
		str_setf(file->name, sizeof(file->name), "%lld-%s.json",
		    (long long)clock_ns(CLOCK_REALTIME), source);
	str_setf(path, sizeof(path), "%s/%s", spool, file->name);
	str_setf(other, sizeof(other), "%s/%s", recent != NULL ? recent : spool,
	    file->name);
	/* A file that has a marker in the spool must replace it. */
	if ((!file->prefers_recent || file->marked ||
	    file_replace(other, MODE, pieces, count, FLAGS) != 0) &&
	    (error = file_replace(path, MODE, pieces, count, FLAGS)) != 0) {
		if (!file->marked)
			create_marker(file, path);
		if (recent == NULL || !may_spill(file, recent) ||
		    file_replace(other, MODE, pieces, count, FLAGS) != 0)
			return error;
		str_set(file->spilled, sizeof(file->spilled), file->name);
	}
	if (file->marked)
		close(file->marker);
	file->marked = false;
	file->name[0] = '\0';
	return 0;
}

void
usage_file_begin_run(const char *spool)
{
	if (run_path[0] != '\0')
		return;
	str_setf(run_path, sizeof(run_path), "%s/%lld" USAGE_FILE_RUNNING,
	    spool, (long long)clock_ns(CLOCK_REALTIME));
	create_marker(&run, run_path);
}

void
usage_file_end_run(void)
{
	if (run.marked) {
		(void)unlink(run_path);
		close(run.marker);
	}
	run.marked = false;
	run_path[0] = '\0';
}

bool
usage_file_is_held(const char *path)
{
	int fd = open(path, READING);
	bool held = fd != -1 && flock(fd, LOCK_SH | LOCK_NB) != 0 &&
	    errno == EWOULDBLOCK;
	struct stat status;

	if (fd != -1)
		close(fd);
	return held || (lstat(path, &status) != 0 && errno == ENOENT);
}

int
usage_file_copy(const char *from, const char *to)
{
	int fd = open(from, READING), error;
	ssize_t length;
	void *bytes;

	if (fd == -1)
		return -errno;
	length = file_load(fd, SSIZE_MAX, &bytes);
	close(fd);
	error = length < 0 ? (int)length : file_replace(to, 0600,
	    &(struct file_piece){ bytes, (size_t)length }, 1, FILE_UNSYNCED);
	free(bytes);
	return error;
}
