#include "lib/str.h"

#include <sys/stat.h>

#include <errno.h>
#include <fcntl.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "lib/clock.h"
#include "lib/file.h"
#include "lib/spawn.h"
#include "lib/util.h"
#include "lib/vec.h"
#include "droverstat.h"
#include "process/program.h"
#include "shm/place.h"
#include "store/flight_reader.h"
#include "utc.h"
#include "when.h"
#include "who_may.h"

#define IMAGE_BYTES_MAX		((size_t)1 << 32)
#define READ_BYTES		((size_t)1 << 20)

static int
report_error(const char *path, int error)
{
	char who[WHO_MAY_BYTES];

	switch (error) {
	case -ENOENT:
		fprintf(stderr, "droverstat: %s: no such segment; is droverd "
		    "running?\n", path);
		return STAT_EXIT_NONE;
	case -EBADMSG:
		fprintf(stderr, "droverstat: %s: not a valid segment\n", path);
		return STAT_EXIT_DAMAGED;
	case -EPROTONOSUPPORT:
		fprintf(stderr, "droverstat: %s: unsupported segment version "
		    "or byte order; expected at most version %d\n",
		    path, DROVER_SEGMENT_ABI_MAJOR);
		return STAT_EXIT_DAMAGED;
	case -EAGAIN:
		fprintf(stderr, "droverstat: %s: the segment is changing too "
		    "fast to read a consistent copy\n", path);
		return STAT_EXIT_ERROR;
	case -EACCES:
	case -EPERM:
		fprintf(stderr, "droverstat: %s: %s; %s\n", path,
		    strerror(-error), who_may(path, who));
		return STAT_EXIT_NONE;
	case -ENOMEM:
		fprintf(stderr, "droverstat: out of memory\n");
		return STAT_EXIT_ERROR;
	}
	fprintf(stderr, "droverstat: %s: %s\n", path, strerror(-error));
	return STAT_EXIT_NONE;
}

/* Read to the end. The size is unknown, because the input may be a pipe. */
static int
read_all(struct stat_source *source, int file)
{
	for (ssize_t got = READ_BYTES; got == READ_BYTES;
	    source->length += (size_t)got) {
		if (source->length > IMAGE_BYTES_MAX)
			return -EFBIG;
		if (vec_grow(&source->bytes, &source->capacity,
		    source->length + READ_BYTES, 1) != 0)
			return -ENOMEM;
		if ((got = file_read_all(file, (char *)source->bytes +
		    source->length, READ_BYTES)) < 0)
			return (int)got;
	}
	return 0;
}

static int
read_image(struct stat_source *source, const char *path)
{
	bool piped = strcmp(path, "-") == 0;
	int file = piped ? STDIN_FILENO : open(path, O_RDONLY | O_CLOEXEC);
	int error;

	if (file == -1) {
		fprintf(stderr, "droverstat: cannot open \"%s\": %s\n", path,
		    strerror(errno));
		return STAT_EXIT_NONE;
	}
	str_set(source->path, sizeof(source->path),
	    piped ? "standard input" : path);
	error = read_all(source, file);
	close(file);
	return error == 0 ? 0 : report_error(source->path, error);
}

/*
 * A segment with an active writer must be attached, because reading it as a
 * plain file could return inconsistent data.
 */
static bool
is_live(const char *path)
{
	struct drover_segment *segment;
	struct stat status;
	enum drover_liveness liveness;

	if (stat(path, &status) != 0 || !S_ISREG(status.st_mode) ||
	    drover_segment_attach(&segment, path) != 0)
		return false;
	liveness = drover_segment_liveness(segment, 0);
	drover_segment_detach(segment);
	return liveness == DROVER_WRITER_ALIVE ||
	    liveness == DROVER_WRITER_HUNG;
}

static int
report_replay_error(const char *directory, const char *at, int error,
    const struct replay_found *found)
{
	char first[UTC_BYTES];

	if (error == -EINVAL)
		fprintf(stderr, "droverstat: invalid --at \"%s\": expected "
		    WHEN_ALLOWED "\n", at);
	else if (error == -ENOENT && found->first_ns != 0)
		fprintf(stderr, "droverstat: no data for --at %s: the flight "
		    "log starts at %s\n", at,
		    utc_text(first, found->first_ns / 1000000000));
	else
		fprintf(stderr, "droverstat: %s: %s\n", directory,
		    error == -ENOENT ?
		    "no flight log found; is the recorder running?" :
		    strerror(-error));
	return error == -EINVAL ? STAT_EXIT_USAGE : STAT_EXIT_NONE;
}

/*
 * Get a moment that precedes the local flight log from the cluster's members.
 * droverctl makes the request, because droverstat has no HTTP client.
 */
static bool
fetch_replay(struct stat_source *source, const char *flight, int64_t wall_ns)
{
	char program[PROGRAM_PATH_BYTES], directory[4096], at[32];
	const char *words[] = { program, "-d", directory, "image", "--at", at,
		"-", NULL };
	int ends[2], error;
	pid_t child;

	program_path(NULL, "droverctl", program);
	str_setf(directory, sizeof(directory), "%.*s",
	    (int)(strrchr(flight, '/') - flight), flight);
	str_setf(at, sizeof(at), "@%lld", (long long)(wall_ns / NS_PER_S));
	if (pipe2(ends, O_CLOEXEC) != 0)
		return false;
	child = spawn_program(&(struct spawn_options){
	    .argv = (char *const *)words }, SPAWN_NULL, ends[1], SPAWN_NULL);
	close(ends[1]);
	error = read_all(source, ends[0]);
	close(ends[0]);
	return spawn_wait(child) == 0 && error == 0;
}

/* Replay the flight log that belongs to the segment at source->path. */
static int
open_replay(struct stat_source *source, const char *at)
{
	struct replay_found found = { 0 };
	char directory[4096] = "";
	int64_t wall_ns;
	int error = when_parse_in(when_local, at, clock_ns(CLOCK_REALTIME),
	    &wall_ns);

	if (error == 0)
		error = replay_directory(source->path, directory,
		    sizeof(directory));
	if (error == 0)
		error = replay_image(directory, wall_ns, &source->bytes,
		    &source->length, &found);
	source->capacity = source->length;
	if (error == -ENOENT && found.first_ns != 0 &&
	    fetch_replay(source, directory, wall_ns)) {
		found.wall_ns = wall_ns;
		error = 0;
	}
	if (error != 0)
		return report_replay_error(directory, at, error, &found);
	source->moment_ns = found.wall_ns;
	return 0;
}

int
stat_source_open(struct stat_source *source, const struct stat_options *options)
{
	const char *name = options->image != NULL ? options->image :
	    options->segment != NULL ? options->segment : "core";
	int error = 0;

	*source = (struct stat_source){ .liveness = DROVER_WRITER_IMAGE };
	if (options->image != NULL && !is_live(name))
		return read_image(source, name);
	if (options->image == NULL && strchr(name, '/') == NULL)
		error = segment_place(options->directory, name, source->path,
		    sizeof(source->path));
	else if (str_copy(source->path, sizeof(source->path), name) != 0)
		return report_error(name, -ENAMETOOLONG);
	if (options->at != NULL)
		return open_replay(source, options->at);
	if (error == 0)
		error = drover_segment_attach(&source->live, source->path);
	return error == 0 ? 0 : report_error(source->path, error);
}

static int
copy_live(struct stat_source *source)
{
	int64_t length;
	int error = 0, attempt;

	/* Retry if the segment grows between the size query and the copy. */
	for (attempt = 0; attempt < 8; attempt++) {
		length = drover_segment_image(source->live, NULL, 0);
		if (length < 0)
			return (int)length;
		error = vec_grow(&source->bytes, &source->capacity,
		    (size_t)length, 1);
		if (error != 0)
			return error;
		length = drover_segment_image(source->live, source->bytes,
		    source->capacity);
		if (length >= 0) {
			source->length = (size_t)length;
			return 0;
		}
		if (length != -ENOSPC)
			return (int)length;
	}
	return -EAGAIN;
}

int
source_capture(struct stat_source *source)
{
	struct drover_segment_info live;
	int error = 0;

	drover_segment_detach(source->image);
	source->image = NULL;
	source->time_ns = source->moment_ns != 0 ? source->moment_ns :
	    clock_ns(CLOCK_REALTIME);
	if (source->live != NULL) {
		source->liveness = drover_segment_liveness(source->live, 0);
		error = copy_live(source);
	}
	if (error == 0)
		error = drover_segment_attach_image(&source->image,
		    source->bytes, source->length);
	if (error != 0)
		return report_error(source->path, error);
	drover_segment_info(source->image, &source->info);
	if (source->live != NULL) {
		drover_segment_info(source->live, &live);
		source->info.size_bytes = live.size_bytes;
		source->info.heartbeat_ns = live.heartbeat_ns;
	}
	source->silent_seconds = source->live == NULL ? NAN :
	    clock_silence(source->info.heartbeat_ns);
	return 0;
}

bool
source_renew(struct stat_source *source)
{
	struct drover_segment *other;
	struct drover_segment_info old, new;
	enum drover_liveness liveness;

	if (source->live == NULL)
		return false;
	liveness = drover_segment_liveness(source->live, 0);
	if (liveness == DROVER_WRITER_ALIVE ||
	    liveness == DROVER_WRITER_HUNG ||
	    drover_segment_attach(&other, source->path) != 0)
		return false;
	drover_segment_info(source->live, &old);
	drover_segment_info(other, &new);
	if (old.instance == new.instance) {
		drover_segment_detach(other);
		return false;
	}
	drover_segment_detach(source->live);
	source->live = other;
	return true;
}

void
stat_source_close(struct stat_source *source)
{
	drover_segment_detach(source->image);
	drover_segment_detach(source->live);
	free(source->bytes);
	source->image = source->live = NULL;
	source->bytes = NULL;
}

int
source_status(const struct stat_source *source)
{
	switch (source->liveness) {
	case DROVER_WRITER_HUNG:
		return STAT_EXIT_HUNG;
	case DROVER_WRITER_DEAD:
		return STAT_EXIT_DEAD;
	case DROVER_WRITER_CLOSED:
	case DROVER_WRITER_SUPERSEDED:
		return STAT_EXIT_CLOSED;
	default:
		return STAT_EXIT_ALIVE;
	}
}
