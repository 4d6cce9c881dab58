#include "lib/str.h"
#include "readings.h"

#include <errno.h>
#include <fnmatch.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "layout.h"

/*
 * Sort the rows if time goes backwards in more than one of this many rows.
 * Rarer jumps are treated as clock adjustments.
 */
#define DISORDER	20

struct table_reader {
	struct readings		*readings;
	struct table_layout	 layout;
	struct csv_record	 record;
	size_t			 columns[USUAL_METRICS_MAX];
	/* The number of non-numeric cells, and the line of the first. */
	size_t			 texts, text_line;
	char			 text[CSV_CELL_BYTES];
};

static bool
matches_pattern(const char *pattern, const char *name)
{
	return strcmp(pattern, name) == 0 ||
	    fnmatch(pattern, name, FNM_CASEFOLD) == 0;
}

static bool
matches_any(const struct column_patterns *list, const char *name)
{
	for (size_t i = 0; i < list->count; i++)
		if (matches_pattern(list->patterns[i], name))
			return true;
	return false;
}

static void
check_patterns(const struct table_reader *reader,
    const struct column_patterns *list)
{
	const struct csv_record *header = &reader->layout.header;

	for (size_t i = 0; i < list->count && header->count > 0; i++) {
		size_t column = 0;

		while (column < header->count &&
		    !matches_pattern(list->patterns[i], header->cells[column]))
			column++;
		if (column == header->count)
			input_error(reader->readings->name, header->line,
			    "no column is named \"%s\"", list->patterns[i]);
	}
}

static bool
has_numbers(struct table_reader *reader, size_t column)
{
	struct csv_place place = reader->layout.rows;
	double value;

	while (csv_next(&place, &reader->record))
		if (cell_number(csv_cell(&reader->record, column),
		    reader->layout.mark, &value))
			return true;
	return false;
}

/* Append the column number to a name that is empty or a duplicate. */
static void
column_name(const struct table_layout *layout, size_t column,
    char name[USUAL_NAME_MAX + 1])
{
	const char *given = csv_cell(&layout->header, column);
	size_t first = 0;

	while (strcmp(csv_cell(&layout->header, first), given) != 0)
		first++;
	if (*given == '\0' || first < column)
		snprintf(name, USUAL_NAME_MAX + 1, "%s#%u", given,
		    (unsigned)column + 1);
	else
		str_copy(name, USUAL_NAME_MAX + 1, given);
}

static bool
choose_metrics(struct table_reader *reader,
    const struct detect_options *options)
{
	const struct table_layout *layout = &reader->layout;
	struct readings *readings = reader->readings;
	char name[USUAL_NAME_MAX + 1];

	for (size_t column = 0; column < layout->columns; column++) {
		size_t n = readings->metric_count;

		column_name(layout, column, name);
		/*
		 * An unnamed column in a header is assumed to hold row numbers.
		 */
		if (column == layout->time ||
		    (layout->split && column == layout->time + 1) ||
		    (layout->header.count > 0 &&
		    *csv_cell(&layout->header, column) == '\0') ||
		    matches_any(&options->excluded, name))
			continue;
		if (!has_numbers(reader, column)) {
			input_error(readings->name, 0, "ignoring column \"%s\" "
			    "because it contains no plain numbers", name);
			continue;
		}
		if (n == USUAL_METRICS_MAX) {
			input_error(readings->name, 0, "more than %d numeric "
			    "columns; use --exclude to remove some",
			    USUAL_METRICS_MAX);
			return false;
		}
		memcpy(readings->names[n], name, sizeof(name));
		readings->metrics[n] = (struct usual_metric){
		    readings->names[n], matches_pattern("*_total", name) ||
		    matches_any(&options->counters, name) };
		reader->columns[readings->metric_count++] = column;
	}
	if (readings->metric_count == 0)
		input_error(readings->name, 0,
		    "no numeric columns other than the timestamp");
	return readings->metric_count > 0;
}

static bool
grow_rows(struct readings *readings)
{
	size_t room = 2 * readings->row_room + 256;
	void *grown;

	if (readings->row_count < readings->row_room)
		return true;
	if ((grown = reallocarray(readings->rows, room,
	    sizeof(readings->rows[0]))) == NULL)
		return false;
	readings->rows = grown;
	if ((grown = reallocarray(readings->values, room,
	    readings->metric_count * sizeof(double))) == NULL)
		return false;
	readings->values = grown;
	readings->row_room = room;
	return true;
}

static void
add_row(struct table_reader *reader, int64_t time_ms)
{
	struct readings *readings = reader->readings;
	size_t first = readings->row_count * readings->metric_count;

	readings->rows[readings->row_count++] =
	    (struct readings_row){ time_ms, first };
	for (size_t i = 0; i < readings->metric_count; i++) {
		const char *cell = csv_cell(&reader->record,
		    reader->columns[i]);
		double *value = &readings->values[first + i];

		if (cell_number(cell, reader->layout.mark, value))
			continue;
		*value = NAN;
		if (!cell_unknown(cell) && reader->texts++ == 0) {
			reader->text_line = reader->record.line;
			str_copy(reader->text, sizeof(reader->text), cell);
		}
	}
}

/*
 * Return true if a later row has a time. If none does, the rest of the file is
 * a footer or an incomplete last line.
 */
static bool
has_more_rows(struct table_reader *reader, struct csv_place place)
{
	int64_t time_ms;

	while (csv_next(&place, &reader->record))
		if (layout_time(&reader->layout, &reader->record,
		    &time_ms) != -EINVAL)
			return true;
	return false;
}

static int
report_bad_time(struct table_reader *reader, struct csv_place place, int error)
{
	const char *name = reader->readings->name;
	size_t line = reader->record.line;
	char cell[CSV_CELL_BYTES];

	str_copy(cell, sizeof(cell),
	    csv_cell(&reader->record, reader->layout.time));
	if (error == -EDOM)
		input_error(name, line,
		    "ambiguous date \"%s\"; use --dates dmy or --dates mdy",
		    cell);
	else if (reader->readings->row_count == 0 ||
	    has_more_rows(reader, place))
		input_error(name, line,
		    "invalid timestamp \"%s\": expected the same format in "
		    "every row, such as 2026-11-21 00:12:07 or "
		    "1790000000", cell);
	else {
		input_error(name, line,
		    "ignoring the rest of the file because it has no "
		    "timestamps");
		return DETECT_EXIT_DONE;
	}
	return DETECT_EXIT_DATA;
}

static int
read_rows(struct table_reader *reader)
{
	const struct table_layout *layout = &reader->layout;
	struct csv_record *record = &reader->record;
	struct csv_place place = layout->rows;
	const char *name = reader->readings->name;
	int64_t time_ms;
	int error;

	while (csv_next(&place, record)) {
		if (record->unclosed) {
			input_error(name, record->line,
			    "unterminated quoted cell");
			return DETECT_EXIT_DATA;
		}
		/* Skip comments, and headers repeated in concatenated files. */
		if (record->cells[0][0] == '#' || (layout->header.count > 0 &&
		    reader->readings->row_count > 0 &&
		    strcmp(csv_cell(record, layout->time),
		    csv_cell(&layout->header, layout->time)) == 0))
			continue;
		if ((error = layout_time(layout, record, &time_ms)) != 0)
			return report_bad_time(reader, place, error);
		if (record->count > layout->columns) {
			input_error(name, record->line, "row has %zu cells but "
			    "the table has %zu columns; quote cells that "
			    "contain \"%c\"",
			    record->count, layout->columns, place.separator);
			return DETECT_EXIT_DATA;
		}
		if (!grow_rows(reader->readings)) {
			input_error(name, record->line, "%s", strerror(ENOMEM));
			return DETECT_EXIT_ERROR;
		}
		add_row(reader, time_ms);
	}
	return DETECT_EXIT_DONE;
}

static int
compare_times(const void *left, const void *right)
{
	const struct readings_row *a = left, *b = right;

	if (a->time_ms != b->time_ms)
		return a->time_ms < b->time_ms ? -1 : 1;
	return (a->first > b->first) - (a->first < b->first);
}

static void
order_rows(struct readings *readings)
{
	struct readings_row *rows = readings->rows;
	size_t back = 0, same = 0;

	for (size_t i = 1; i < readings->row_count; i++)
		back += rows[i].time_ms < rows[i - 1].time_ms;
	if (back * DISORDER > readings->row_count)
		qsort(rows, readings->row_count, sizeof(rows[0]),
		    compare_times);
	for (size_t i = 1; i < readings->row_count; i++)
		same += rows[i].time_ms == rows[i - 1].time_ms;
	if (same * 3 > readings->row_count)
		input_error(readings->name, 0,
		    "%zu rows repeat a timestamp and will be averaged; "
		    "put each series in its own column",
		    same);
}

static int
parse_table(struct table_reader *reader, const char *text,
    const struct detect_options *options)
{
	const char *name = reader->readings->name;
	int status;

	if (!layout_find(&reader->layout, name, text, options, &reader->record))
		return DETECT_EXIT_DATA;
	check_patterns(reader, &options->counters);
	check_patterns(reader, &options->excluded);
	if (!choose_metrics(reader, options))
		return DETECT_EXIT_DATA;
	if ((status = read_rows(reader)) != DETECT_EXIT_DONE)
		return status;
	if (reader->texts > 0)
		input_error(name, reader->text_line, "\"%s\" is not a number; "
		    "non-numeric cells are treated as missing (%zu in total)",
		    reader->text, reader->texts);
	order_rows(reader->readings);
	return DETECT_EXIT_DONE;
}

int
readings_read(struct readings *readings, const char *path,
    const struct detect_options *options)
{
	FILE *stream = strcmp(path, "-") == 0 ? stdin : fopen(path, "re");
	char *text = stream != NULL ? csv_read(stream) : NULL;
	struct table_reader *reader = text != NULL ?
	    calloc(1, sizeof(*reader)) : NULL;
	int status, error = errno;

	readings->name = path;
	if (stream != NULL && stream != stdin)
		fclose(stream);
	if (reader != NULL) {
		reader->readings = readings;
		status = parse_table(reader, text, options);
	} else if (error == EILSEQ) {
		input_error(path, 0,
		    "not a text file; decompress it or save it as CSV");
		status = DETECT_EXIT_DATA;
	} else {
		input_error(path, 0, "%s", strerror(error));
		status = error == ENOMEM ? DETECT_EXIT_ERROR :
		    DETECT_EXIT_INPUT;
	}
	free(reader);
	free(text);
	return status;
}

void
readings_free(struct readings *readings)
{
	free(readings->rows);
	free(readings->values);
	readings->rows = NULL;
	readings->values = NULL;
	readings->metric_count = readings->row_count = readings->row_room = 0;
}
