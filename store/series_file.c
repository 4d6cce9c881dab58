#include "store/series_file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/file.h"
#include "lib/str.h"
#include "lib/util.h"
#include "store/series_header.h"
#include "store/series_rrd.h"

#define SPARES		6
#define ARGUMENT_BYTES	64
#define ARCHIVES_MAX	16
#define VALUE_BYTES	24

static const struct {
	enum series_kind kind;
	const char	*consolidation;
	unsigned int	 seconds;
	unsigned int	 rows;
} archives[] = {
#define ARCHIVE(KIND, CF, seconds, rows)				\
	{ SERIES_##KIND, #CF, seconds, rows },
#include "store/series_archives.def"
#undef ARCHIVE
};

static char complaint[SERIES_DIAGNOSTIC_BYTES];

const char *
series_file_diagnostic(void)
{
	return complaint;
}

static int
call_librrd(const struct series_rrd_call *call)
{
	return series_rrd(call, complaint) ? 0 : -EREMOTEIO;
}

unsigned int
series_step_s(enum series_kind kind)
{
	return kind == SERIES_OTHER || kind == SERIES_REMOTE ? 60 : 10;
}

/* The heartbeat equals the step, so that librrd never fills in a gap. */
static void
source_argument(char text[ARGUMENT_BYTES], const char *name,
    enum series_kind kind)
{
	str_setf(text, ARGUMENT_BYTES, "DS:%s:GAUGE:%u:U:U", name,
	    series_step_s(kind));
}

uint64_t
series_file_bytes(enum series_kind kind, size_t count)
{
	uint64_t rows = 0;

	for (size_t i = 0; i < ARRAY_SIZE(archives); i++)
		rows += archives[i].kind == kind ? archives[i].rows : 0;
	return rows * (count + SPARES) * sizeof(double);
}

static size_t
archive_arguments(char (*text)[ARGUMENT_BYTES], enum series_kind kind)
{
	size_t count = 0, i;

	for (i = 0; i < ARRAY_SIZE(archives); i++)
		if (archives[i].kind == kind)
			str_setf(text[count++], ARGUMENT_BYTES,
			    "RRA:%s:0.5:%u:%u", archives[i].consolidation,
			    archives[i].seconds / series_step_s(kind),
			    archives[i].rows);
	return count;
}

/*
 * Once the file has left the page cache, accesses load single pages, instead of
 * large folios that a one-row update would dirty.
 */
int
series_file_finish(const char *path)
{
	int file;

	(void)chmod(path, 0640);
	if ((file = open(path, O_RDWR | O_CLOEXEC)) != -1) {
		(void)fsync(file);
		(void)posix_fadvise(file, 0, 0, POSIX_FADV_DONTNEED);
		close(file);
	}
	return file_sync_name(path);
}

/* fsync() would also commit the journal, only for the time of modification. */
int
series_file_sync(const char *path)
{
	int file = open(path, O_RDONLY | O_CLOEXEC), error;

	if (file == -1)
		return -errno;
	error = fdatasync(file) == 0 ? 0 : -errno;
	close(file);
	return error;
}

static int
create_rrd(const char *path, enum series_kind kind, const char *const *names,
    size_t count, time_t start)
{
	static char text[SERIES_SOURCES_MAX + ARCHIVES_MAX][ARGUMENT_BYTES];
	const char *arguments[SERIES_SOURCES_MAX + ARCHIVES_MAX];
	char spare[SERIES_NAME_BYTES];
	size_t i, n = 0;
	int error;

	for (i = 0; i < count; i++)
		source_argument(text[n++], names[i], kind);
	/* Device files are cheap to rewrite, so they get no spares. */
	for (i = 0; (kind == SERIES_NODE || kind == SERIES_OTHER) &&
	    i < SPARES; i++) {
		str_setf(spare, sizeof(spare), "spare%zu", i);
		source_argument(text[n++], spare, kind);
	}
	n += archive_arguments(text + n, kind);
	for (i = 0; i < n; i++)
		arguments[i] = text[i];
	error = call_librrd(&(struct series_rrd_call){ SERIES_RRD_CREATE, path,
	    arguments, n, series_step_s(kind), start });
	return error != 0 ? error : series_file_finish(path);
}

static int
read_header(struct series_file *file)
{
	struct series_header header;
	int error = series_header_read(file->path, &header);

	if (error != 0)
		return error;
	file->count = header.source_count;
	file->header_bytes = header.bytes_used;
	file->last = header.last;
	if (file->count > SERIES_SOURCES_MAX)
		error = -EUCLEAN;
	else
		series_header_names(&header, file->names);
	series_header_free(&header);
	return error;
}

int
series_file_open(struct series_file *file, const char *path,
    enum series_kind kind, const char *const *names, size_t count,
    time_t start, bool *undone)
{
	int error, found;

	if (count + SPARES > SERIES_SOURCES_MAX ||
	    strlen(path) >= sizeof(file->path))
		return -EINVAL;
	str_set(file->path, sizeof(file->path), path);
	file->kind = kind;
	found = series_header_undo(path);
	if (found < 0)
		return found;
	if (undone != NULL)
		*undone = found > 0;
	if (access(path, F_OK) != 0) {
		error = create_rrd(path, kind, names, count, start);
		if (error != 0)
			return error;
	}
	return read_header(file);
}

int
series_file_find(const struct series_file *file, const char *name)
{
	size_t i;

	for (i = 0; i < file->count; i++)
		if (strcmp(file->names[i], name) == 0)
			return (int)i;
	return -ENOENT;
}

static int
tune_rrd(struct series_file *file, const char *option, const char *value)
{
	const char *words[] = { option, value };
	int error =
	    call_librrd(&(struct series_rrd_call){ .verb = SERIES_RRD_TUNE,
	    .path = file->path, .words = words,
	    .count = value == NULL ? 1 : 2 });
	/*
	 * Reread the header even after an error, because the helper process may
	 * have made the change and then died.
	 */
	int unread = read_header(file);

	return error != 0 ? error : unread;
}

int
series_file_add(struct series_file *file, const char *name)
{
	char text[ARGUMENT_BYTES];
	size_t i;
	int error;

	for (i = 0; i < file->count; i++)
		if (strncmp(file->names[i], "spare", 5) == 0)
			break;
	if (i < file->count) {
		str_setf(text, sizeof(text), "%s:%s", file->names[i], name);
		error = tune_rrd(file, "--data-source-rename", text);
	} else if (file->count == SERIES_SOURCES_MAX) {
		return -ENOSPC;
	} else {
		/* This rewrites the whole file, which is slow. */
		source_argument(text, name, file->kind);
		error = tune_rrd(file, text, NULL);
	}
	return error != 0 ? error : series_file_find(file, name);
}

/*
 * Format a value with up to six decimal places, or none if it is large.  That
 * is more than drover displays.  printf() would dominate the cost of an
 * update.
 */
static char *
put_value(char *text, double value)
{
	char digits[VALUE_BYTES];
	uint64_t scaled;
	int i = 0, decimals = 6;

	if (isnan(value) || fabs(value) >= 1e18) {
		*text++ = 'U';
		return text;
	}
	if (value < 0)
		*text++ = '-';
	value = fabs(value);
	if (value >= 1e9)
		decimals = 0;
	scaled = (uint64_t)llrint(decimals == 0 ? value : value * 1e6);
	while (decimals > 0 && scaled % 10 == 0) {
		scaled /= 10;
		decimals--;
	}
	do {
		digits[i++] = (char)('0' + scaled % 10);
		scaled /= 10;
		if (i == decimals)
			digits[i++] = '.';
	} while (scaled > 0 || i <= decimals + (decimals > 0));
	while (i > 0)
		*text++ = digits[--i];
	return text;
}

static size_t
put_row(char *text, const struct series_file *file,
    const struct series_row *row)
{
	char *at = text;
	size_t i;

	str_setf(at, VALUE_BYTES, "%lld", (long long)row->time);
	at += strlen(at);
	for (i = 0; i < file->count; i++) {
		*at++ = ':';
		at = put_value(at, row->values[i]);
	}
	*at++ = '\0';
	return (size_t)(at - text);
}

static int
update_rrd(const struct series_file *file, const struct series_row *rows,
    size_t count)
{
	size_t line = VALUE_BYTES * (file->count + 1), i;
	char *text = malloc(line * count), *at = text;
	const char **arguments = calloc(count, sizeof(*arguments));
	int error = 0;

	if (text == NULL || arguments == NULL)
		error = -ENOMEM;
	for (i = 0; error == 0 && i < count; i++) {
		arguments[i] = at;
		at += put_row(at, file, &rows[i]);
	}
	if (error == 0)
		error = call_librrd(&(struct series_rrd_call){
		    .verb = SERIES_RRD_UPDATE, .path = file->path,
		    .words = arguments, .count = count });
	free(arguments);
	free(text);
	return error;
}

int
series_file_update(struct series_file *file, const struct series_row *rows,
    size_t count)
{
	int error;

	while (count > 0 && rows[0].time <= file->last) {
		rows++;
		count--;
	}
	if (count == 0)
		return 0;
	error = series_header_arm(file->path, file->header_bytes);
	if (error != 0)
		return error;
	error = update_rrd(file, rows, count);
	if (error == 0)
		error = series_file_sync(file->path);
	if (error == 0)
		file->last = rows[count - 1].time;
	if (error == 0)
		return series_header_disarm(file->path);
	/* Roll back the partly written batch. */
	(void)series_header_undo(file->path);
	return error;
}
