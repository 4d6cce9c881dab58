#include "router/report/handover.h"

#include <dirent.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/str.h"
#include "process/log.h"
#include "shm/table_rows.h"
#include "store/usage_file.h"

#define PREFIX	"counts."
#define SUFFIX	".seg"

/* The segment's writer has finished, so one snapshot is enough. */
static void
read_rows(struct table_rows *rows, const struct drover_segment *segment,
    enum drover_core_table table)
{
	struct drover_snapshot snapshot;

	if (table_rows_bind(rows, segment, table) != 0 ||
	    drover_snapshot_begin(segment, &snapshot) != 0 ||
	    table_rows_add(rows, &snapshot, TALLY_MODELS_MAX *
	    COUNTS_HISTOGRAMS) != 0 || !drover_snapshot_valid(&snapshot))
		rows->count = 0;
}

void
handover_adopt(struct tally *tally, const struct drover_segment *segment,
    bool continues)
{
	struct table_rows counters = { 0 }, histograms = { 0 };
	const void *row;

	read_rows(&counters, segment, DROVER_TABLE_TRAFFIC);
	read_rows(&histograms, segment, DROVER_TABLE_RESPONSE_TIME);
	for (size_t i = 0; (row = table_rows_at(&counters, i)) != NULL; i++)
		tally_adopt_counters(tally, row, continues);
	for (size_t i = 0; (row = table_rows_at(&histograms, i)) != NULL; i++)
		tally_adopt_histogram(tally, row, continues);
	table_rows_free(&counters);
	table_rows_free(&histograms);
}

/* Count the rows that are in use, and write them unless writer is NULL. */
static void
put_rows(const struct tally *tally, struct segment_writer *writer,
    uint32_t rows[DROVER_TABLES])
{
	const struct tally_model *model = tally->models;
	uint32_t counters = 0, histograms = 0;

	for (size_t i = 0; i < tally->count; i++, model++) {
		if (model->counters.since == 0)
			continue;
		if (writer != NULL)
			(void)segment_put(writer, DROVER_TABLE_TRAFFIC,
			    counters, &model->counters);
		counters++;
		for (size_t j = 0; j < COUNTS_HISTOGRAMS; j++, histograms++)
			if (writer != NULL)
				(void)segment_put(writer,
				    DROVER_TABLE_RESPONSE_TIME, histograms,
				    &model->histograms[j]);
	}
	rows[DROVER_TABLE_TRAFFIC] = counters;
	rows[DROVER_TABLE_RESPONSE_TIME] = histograms;
}

int
handover_write(const struct tally *tally, const char *path)
{
	uint32_t rows[DROVER_TABLES] = { 0 };
	struct segment_writer *writer;
	int error;

	put_rows(tally, NULL, rows);
	if (rows[DROVER_TABLE_TRAFFIC] == 0)
		return 0;
	error = publish_create(&writer, path, 0, rows);
	if (error != 0)
		return error;
	put_rows(tally, writer, rows);
	error = segment_publish(writer);
	if (error != 0)
		segment_abandon(writer);
	segment_close(writer);
	return error;
}

void
handover_save(struct tally *tally, const char *directory, bool last)
{
	char path[PATH_MAX];
	int error;

	str_setf(path, sizeof(path), "%s/" PREFIX "%ld%s" SUFFIX, directory,
	    (long)getpid(), last ? ".last" : "");
	if (!last && access(path, F_OK) == 0)
		return;
	error = handover_write(tally, path);
	if (error == 0)
		tally_clear_counts(tally);
	else if (last)
		log_warnx("cannot save request counts in %s: %s", path,
		    strerror(-error));
}

static void
collect_file(struct tally *tally, const char *path)
{
	struct drover_segment *segment;
	enum drover_liveness life;

	if (drover_segment_attach(&segment, path) != 0)
		return;
	life = drover_segment_liveness(segment, 0);
	if (life != DROVER_WRITER_ALIVE && life != DROVER_WRITER_HUNG &&
	    unlink(path) == 0)
		handover_adopt(tally, segment, false);
	drover_segment_detach(segment);
}

/* Returns false if the directory was read and had no saved counts. */
static bool
collect_files(struct tally *tally, const char *directory)
{
	DIR *opened = opendir(directory);
	const struct dirent *entry;
	char path[PATH_MAX];
	bool found = false;

	if (opened == NULL)
		return true;
	while ((entry = readdir(opened)) != NULL) {
		if (!str_has_prefix(entry->d_name, PREFIX) ||
		    !str_has_suffix(entry->d_name, SUFFIX) ||
		    str_build(path, sizeof(path), "%s/%s", directory,
		    entry->d_name) != 0)
			continue;
		collect_file(tally, path);
		found = true;
	}
	closedir(opened);
	return found;
}

void
handover_collect(struct tally *tally, const char *directory, time_t *checked_s)
{
	time_t now_s = time(NULL);
	struct stat status;

	if (stat(directory, &status) != 0 || status.st_mtime == *checked_s)
		return;
	/* A further change within the same second would keep the time. */
	if (!collect_files(tally, directory) && status.st_mtime < now_s - 1)
		*checked_s = status.st_mtime;
}

/* The directories are on different file systems.  On failure, nothing moves. */
static void
move_file(const char *from, const char *to, const char *name)
{
	char source[PATH_MAX], target[PATH_MAX];

	str_setf(source, sizeof(source), "%s/%s", from, name);
	str_setf(target, sizeof(target), "%s/%s", to, name);
	if (access(target, F_OK) != 0 && usage_file_copy(source, target) == 0)
		(void)unlink(source);
}

void
handover_move(const char *from, const char *to, bool own)
{
	DIR *opened = opendir(from);
	const struct dirent *entry;
	char prefix[32] = PREFIX;

	if (opened == NULL)
		return;
	if (own)
		str_add(prefix, sizeof(prefix), "%ld.", (long)getpid());
	while ((entry = readdir(opened)) != NULL)
		if (str_has_prefix(entry->d_name, prefix) &&
		    str_has_suffix(entry->d_name, SUFFIX))
			move_file(from, to, entry->d_name);
	closedir(opened);
	move_file(from, to, HANDOVER_KEPT);
}
