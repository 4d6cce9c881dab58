/*
 * The data sources are ABSOLUTE, and their heartbeat never expires.  No step is
 * ever unknown, so a consolidated row is the exact mean of its steps, and an
 * idle file needs no updates.
 */
#include "store/counts_batch.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/str.h"
#include "lib/util.h"
#include "lib/vec.h"
#include "store/counts_file.h"
#include "store/series_header.h"

#define ARGUMENT_BYTES	48
#define SOURCE_FORMAT	":ABSOLUTE:2000000000:0:U"
#define VALUE_BYTES	24

enum archive_kind { ARCHIVE_COUNTERS, ARCHIVE_HISTOGRAM };

static const struct {
	enum archive_kind kind;
	const char	*consolidation;
	unsigned int	 seconds;
	unsigned int	 rows;
} archives[] = {
#define ARCHIVE(KIND, CF, seconds, rows)				\
	{ ARCHIVE_##KIND, #CF, seconds, rows },
#include "store/counts_archives.def"
#undef ARCHIVE
};

static const char *const bucket_sources[COUNTS_BUCKETS] = {
#define BUCKET(microseconds)	"DS:to_" #microseconds SOURCE_FORMAT,
#include <drover/tables/buckets.def>
#undef BUCKET
	("DS:overflow" SOURCE_FORMAT)
};

static bool
has_archive(enum counts_part part, size_t archive)
{
	return (archives[archive].kind == ARCHIVE_COUNTERS) ==
	    (part == COUNTS_COUNTERS);
}

static int64_t
step_start(int64_t ms)
{
	return ms - ms % COUNTS_STEP_MS;
}

static int64_t
step_end(int64_t ms)
{
	return step_start(ms + COUNTS_STEP_MS - 1);
}

int
counts_batch_add(struct counts_batch *batch,
    const struct counts_increase *increase)
{
	int64_t from_ms = increase->from_ms, to_ms = increase->to_ms;
	struct counts_piece *piece = NULL;

	/* The increases within one step share a piece. */
	if (step_end(to_ms) - step_start(from_ms) == COUNTS_STEP_MS) {
		from_ms = step_start(from_ms);
		to_ms = step_end(to_ms);
	}
	for (size_t i = batch->count; piece == NULL && i > 0; i--)
		if (batch->pieces[i - 1].from_ms == from_ms &&
		    batch->pieces[i - 1].to_ms == to_ms)
			piece = &batch->pieces[i - 1];
	if (piece == NULL && (piece = vec_append(&batch->pieces, &batch->count,
	    &batch->capacity)) == NULL)
		return -ENOMEM;
	piece->from_ms = from_ms;
	piece->to_ms = to_ms;
	for (size_t i = 0; i < counts_width(batch->part); i++)
		piece->values[i] += increase->values[i];
	return 0;
}

uint64_t
counts_batch_file_bytes(enum counts_part part)
{
	uint64_t rows = 0;

	for (size_t i = 0; i < ARRAY_SIZE(archives); i++)
		rows += has_archive(part, i) ? archives[i].rows : 0;
	return rows * counts_width(part) * sizeof(double);
}

/*
 * The file starts at midnight, because librrd averages only the known steps of
 * a row, which would inflate the first one.
 */
static int
create_file(struct counts_batch *batch, char *diagnostic)
{
	char text[COUNTS_COUNTER_COUNT + ARRAY_SIZE(archives)][ARGUMENT_BYTES];
	const char *words[COUNTS_BUCKETS + ARRAY_SIZE(archives)];
	size_t count = 0, texts = 0;

	for (; count < counts_width(batch->part); count++) {
		words[count] = bucket_sources[count];
		if (batch->part != COUNTS_COUNTERS)
			continue;
		str_setf(text[texts], ARGUMENT_BYTES, "DS:%s" SOURCE_FORMAT,
		    counts_counters[count]);
		words[count] = text[texts++];
	}
	for (size_t i = 0; i < ARRAY_SIZE(archives); i++) {
		if (!has_archive(batch->part, i))
			continue;
		str_setf(text[texts], ARGUMENT_BYTES, "RRA:%s:0.5:%u:%u",
		    archives[i].consolidation, archives[i].seconds /
		    (unsigned int)(COUNTS_STEP_MS / MS_PER_S),
		    archives[i].rows);
		words[count++] = text[texts++];
	}
	if (!series_rrd(&(struct series_rrd_call){ SERIES_RRD_CREATE,
	    batch->path, words, count, COUNTS_STEP_MS / MS_PER_S,
	    (batch->last_ms - 1) / DAY_MS * DAY_MS / MS_PER_S }, diagnostic))
		return -EREMOTEIO;
	return series_file_finish(batch->path);
}

/* Move a piece into the period that can still be written. */
static void
clamp_piece(const struct counts_batch *batch, const struct counts_piece *piece,
    int64_t now_ms, int64_t *from_ms, int64_t *to_ms)
{
	*to_ms = MIN(MAX(piece->to_ms, batch->last_ms + 1), now_ms);
	*from_ms = MIN(MAX(piece->from_ms, batch->last_ms), *to_ms - 1);
}

static int
compare_times(const void *left, const void *right)
{
	const int64_t *a = left, *b = right;

	return (*a > *b) - (*a < *b);
}

/*
 * List the times of the updates, in order and with duplicates.  An update
 * covers either a part of one step, or whole steps that have equal rates.
 */
static int64_t *
list_times(const struct counts_batch *batch, int64_t now_ms, size_t *count)
{
	int64_t *times = calloc(4 * batch->count + 5, sizeof(*times));
	int64_t from_ms, to_ms;

	*count = 0;
	if (times == NULL)
		return NULL;
	times[(*count)++] = step_start(batch->last_ms);
	times[(*count)++] = batch->last_ms;
	times[(*count)++] = step_end(batch->last_ms);
	times[(*count)++] = step_start(now_ms);
	times[(*count)++] = now_ms;
	for (size_t i = 0; i < batch->count; i++) {
		clamp_piece(batch, &batch->pieces[i], now_ms, &from_ms, &to_ms);
		times[(*count)++] = step_start(from_ms);
		times[(*count)++] = step_end(from_ms);
		times[(*count)++] = step_start(to_ms);
		times[(*count)++] = step_end(to_ms);
	}
	qsort(times, *count, sizeof(*times), compare_times);
	return times;
}

/* Format the update for a period.  Returns NULL if out of memory. */
static char *
format_update(const struct counts_batch *batch, int64_t start_ms,
    int64_t end_ms, int64_t now_ms, bool is_total)
{
	size_t width = counts_width(batch->part);
	size_t size = (width + 1) * VALUE_BYTES;
	char *text = malloc(size);
	double values[COUNTS_BUCKETS] = { 0 }, share;
	int64_t from_ms, to_ms;

	if (text == NULL)
		return NULL;
	for (size_t i = 0; i < batch->count; i++) {
		clamp_piece(batch, &batch->pieces[i], now_ms, &from_ms, &to_ms);
		share = (double)(MIN(to_ms, end_ms) - MAX(from_ms, start_ms)) /
		    (double)(to_ms - from_ms);
		for (size_t j = 0; share > 0 && j < width; j++)
			values[j] += share * batch->pieces[i].values[j];
	}
	if (is_total && start_ms >= batch->last_ms)
		values[COUNTER_RECORDED] = (double)(end_ms - start_ms) / 1000;
	str_setf(text, size, "%" PRId64, end_ms / MS_PER_S);
	/* librrd could round a fraction of zero down into the previous step. */
	if (end_ms % MS_PER_S != 0)
		str_add(text, size, ".%03d", (int)(end_ms % MS_PER_S));
	for (size_t i = 0; i < width; i++)
		str_add(text, size, ":%.15g", values[i] > 0 ? values[i] : 0);
	return text;
}

/* Add the updates from the time "at_ms", which the file has reached. */
static int
update_file(const struct counts_batch *batch, int64_t at_ms, int64_t now_ms,
    bool is_total, char *diagnostic)
{
	size_t time_count, count = 0;
	int64_t *times = list_times(batch, now_ms, &time_count);
	char **words = calloc(time_count + 1, sizeof(*words));
	int error = times == NULL || words == NULL ? -ENOMEM : 0;

	for (size_t i = 0; error == 0 && i < time_count; i++) {
		if (times[i] <= at_ms || times[i] > now_ms)
			continue;
		words[count] = format_update(batch, at_ms, times[i], now_ms,
		    is_total);
		if (words[count++] == NULL)
			error = -ENOMEM;
		at_ms = times[i];
	}
	if (error == 0 && !series_rrd(&(struct series_rrd_call){
	    .verb = SERIES_RRD_UPDATE, .path = batch->path,
	    .words = (const char **)words, .count = count }, diagnostic))
		error = -EREMOTEIO;
	while (count > 0)
		free(words[--count]);
	free(words);
	free(times);
	return error != 0 ? error : series_file_sync(batch->path);
}

int
counts_batch_write(struct counts_batch *batch, int64_t now_ms, bool is_total,
    char diagnostic[SERIES_DIAGNOSTIC_BYTES])
{
	struct series_header header;
	int error = batch->exists ? 0 : create_file(batch, diagnostic);

	if (error == 0)
		error = series_header_read(batch->path, &header);
	if (error != 0)
		return error;
	error = series_header_arm(batch->path, header.bytes_used);
	if (error == 0)
		error = update_file(batch, series_header_last_ms(&header),
		    now_ms, is_total, diagnostic);
	series_header_free(&header);
	if (error == 0)
		error = series_header_disarm(batch->path);
	if (error != 0) {
		(void)series_header_undo(batch->path);
		if (!batch->exists)
			(void)unlink(batch->path);
		return error;
	}
	batch->exists = true;
	batch->last_ms = now_ms;
	batch->count = 0;
	return 0;
}
