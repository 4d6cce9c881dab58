#include "store/series_hours.h"

#include <errno.h>
#include <fcntl.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/util.h"
#include "store/series_header.h"

/* The newest rows of one archive, oldest first. */
struct hour_rows {
	const char	*consolidation;
	double		*values;
	size_t		 count;
};

static int
read_at(int file, void *bytes, size_t length, uint64_t offset)
{
	ssize_t got = pread(file, bytes, length, (off_t)offset);

	return got < 0 ? -errno : (size_t)got == length ? 0 : -EUCLEAN;
}

/* The archive is a ring, so the rows are read in two parts. */
static int
read_rows(int file, const struct series_header *header, size_t hours,
    struct hour_rows *rows)
{
	size_t row_bytes = header->source_count * sizeof(double), first, part;
	struct series_archive archive;
	int error;

	free(rows->values);
	rows->values = NULL;
	rows->count = 0;
	if (series_header_archive(header, rows->consolidation, SERIES_HOUR_S,
	    &archive) != 0 || archive.rows == 0)
		return 0;
	rows->count = hours < archive.rows ? hours : archive.rows;
	rows->values = calloc(rows->count + 1, row_bytes);
	if (rows->values == NULL)
		return -ENOMEM;
	first = (archive.newest + 1 + archive.rows - rows->count) %
	    archive.rows;
	part = MIN(archive.rows - first, rows->count);
	error = read_at(file, rows->values, part * row_bytes, archive.offset +
	    first * row_bytes);
	return error != 0 ? error : read_at(file, rows->values + part *
	    header->source_count, (rows->count - part) * row_bytes,
	    archive.offset);
}

/* Extract one metric.  The newest row ends "late" hours before the range. */
static void
extract_metric(const struct series_header *header, const struct hour_rows *rows,
    int64_t late, size_t hours, const struct series_hours *wanted)
{
	char names[SERIES_SOURCES_MAX][SERIES_NAME_BYTES];
	size_t source = 0, i;
	int64_t at;

	series_header_names(header, names);
	while (source < header->source_count &&
	    strcmp(names[source], wanted->metric) != 0)
		source++;
	for (i = 0; source < header->source_count && i < rows->count; i++) {
		at = (int64_t)hours - late - (int64_t)(rows->count - i);
		if (at >= 0 && at < (int64_t)hours)
			wanted->values[at] = rows->values[i *
			    header->source_count + source];
	}
}

static void
fill_unknown(const struct series_hours *wanted, size_t count, size_t hours)
{
	size_t i, hour;

	for (i = 0; i < count; i++)
		for (hour = 0; hour < hours; hour++)
			wanted[i].values[hour] = NAN;
}

int
series_hours_read(const char *path, int64_t end_s, size_t hours,
    const struct series_hours *wanted, size_t count)
{
	struct hour_rows rows = { .consolidation = "" };
	struct series_header header;
	int file = -1, error = series_header_read(path, &header);
	int64_t late = end_s / SERIES_HOUR_S - header.last / SERIES_HOUR_S;
	size_t i;

	fill_unknown(wanted, count, hours);
	if (error != 0)
		return error;
	if (header.source_count > SERIES_SOURCES_MAX)
		error = -EUCLEAN;
	else if ((file = open(path, O_RDONLY | O_CLOEXEC)) == -1)
		error = -errno;
	for (i = 0; error == 0 && i < count; i++) {
		if (strcmp(rows.consolidation, wanted[i].consolidation) != 0) {
			rows.consolidation = wanted[i].consolidation;
			error = read_rows(file, &header, hours +
			    (late < 0 ? (size_t)-late : 0), &rows);
		}
		if (error == 0)
			extract_metric(&header, &rows, late, hours, &wanted[i]);
	}
	if (error != 0)
		fill_unknown(wanted, count, hours);
	if (file != -1)
		close(file);
	free(rows.values);
	series_header_free(&header);
	return error;
}
