#include "readings.h"

#include <errno.h>
#include <fnmatch.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "layout.h"
#include "lib/hash.h"
#include "lib/str.h"
#include "lib/text_file.h"
#include "lib/vec.h"

/*
 * Sort the rows if time goes backwards in more than one of this many rows.
 * Rarer jumps are treated as clock adjustments.
 */
#define DISORDER	20
/* nvidia-smi writes the rows of one sample up to this far apart. */
#define CLOSE_MS	250

struct table_reader {
	struct readings		*readings;
	struct table_layout	 layout;
	struct csv_record	 record;
	const struct detect_options *options;
	struct table_column	 kinds[CSV_CELLS_MAX + 1];
	size_t			 columns[CSV_CELLS_MAX + 1];	/* metrics */
	uint64_t		 series[USUAL_METRICS_MAX];	/* hashes */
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
		str_setf(name, USUAL_NAME_MAX + 1, "%s#%u", given,
		    (unsigned)column + 1);
	else
		str_set(name, USUAL_NAME_MAX + 1, given);
}

static bool
choose_metrics(struct table_reader *reader)
{
	const struct table_layout *layout = &reader->layout;
	struct readings *readings = reader->readings;
	char name[USUAL_NAME_MAX + 1], ignored[USUAL_NAME_MAX + 1];
	size_t texts = 0;

	columns_classify(reader->kinds, layout, &reader->record);
	for (size_t column = 0; column < layout->columns; column++) {
		struct table_column *kind = &reader->kinds[column];

		column_name(layout, column, name);
		/* An unnamed column in a header holds row numbers. */
		if (column == layout->time ||
		    (layout->split && column == layout->time + 1) ||
		    (layout->header.count > 0 &&
		    *csv_cell(&layout->header, column) == '\0') ||
		    matches_any(&reader->options->excluded, name))
			kind->label = false;
		else if (!kind->label && kind->unit > 0)
			reader->columns[readings->width++] = column;
		else if (!kind->label && texts++ == 0)
			memcpy(ignored, name, sizeof(name));
	}
	if (texts > 0)
		input_error(readings->name, 0, "ignoring columns without "
		    "numbers, such as \"%s\" (%zu in total)", ignored, texts);
	if (readings->width == 0)
		input_error(readings->name, 0,
		    "no numeric columns other than the timestamp");
	return readings->width > 0;
}

/* End a long name with the metric's number, which keeps it unique. */
static void
abbreviate_name(char text[USUAL_NAME_MAX + 1], const char *column,
    const char *labels, size_t number)
{
	str_fmt(text, USUAL_NAME_MAX + 1 - strlen("#0000"), "%s%s", column,
	    labels);
	str_add(text, USUAL_NAME_MAX + 1, "#%04zu", number % 10000);
}

/* Name the metrics of a new series, such as "power.draw [W]{index=1}". */
static void
add_series(struct table_reader *reader, const char *labels)
{
	const struct column_patterns *counters = &reader->options->counters;
	struct readings *readings = reader->readings;
	char column[USUAL_NAME_MAX + 1];

	for (size_t i = 0; i < readings->width; i++) {
		char *name = readings->names[readings->metric_count];

		column_name(&reader->layout, reader->columns[i], column);
		if (str_build(name, sizeof(column), "%s%s", column,
		    labels) != 0)
			abbreviate_name(name, column, labels,
			    readings->metric_count);
		/* A name such as "rate(x_total[5m])" is not a counter. */
		readings->metrics[readings->metric_count++] =
		    (struct usual_metric){ name, matches_any(counters, name) ||
		    matches_any(counters, column) || (!strchr(name, '(') &&
		    (matches_pattern("*_total", name) ||
		    matches_pattern("*_total[{},]*", name))) };
	}
}

/* Find or add the series of the current row.  Fails if there are too many. */
static bool
find_series(struct table_reader *reader, size_t *series)
{
	struct readings *readings = reader->readings;
	size_t count = readings->metric_count / readings->width;
	char labels[4 * CSV_CELL_BYTES] = "";
	uint64_t hash = HASH_START;

	for (size_t i = 0; i < reader->layout.columns; i++) {
		const char *name = csv_cell(&reader->layout.header, i);
		const char *value = csv_cell(&reader->record, i);

		if (!reader->kinds[i].label)
			continue;
		/* The text may be cut, so it cannot identify the series. */
		hash = hash_mix(hash_string(hash, value));
		str_add(labels, sizeof(labels), "%c%s%s%s",
		    labels[0] == '\0' ? '{' : ',', name + strspn(name, "# "),
		    *name != '\0' ? "=" : "", value);
	}
	if (labels[0] != '\0')
		str_add(labels, sizeof(labels), "}");
	for (*series = 0; *series < count; ++*series)
		if (reader->series[*series] == hash)
			return true;
	if (readings->metric_count + readings->width > USUAL_METRICS_MAX)
		return false;
	reader->series[count] = hash;
	add_series(reader, labels);
	return true;
}

static int
add_row(struct table_reader *reader, int64_t time_ms)
{
	struct readings *readings = reader->readings;
	size_t first = readings->row_count * readings->width, series;

	if (!find_series(reader, &series)) {
		input_error(readings->name, reader->record.line, "more than %d "
		    "metrics; use --exclude to remove some columns",
		    USUAL_METRICS_MAX);
		return DETECT_EXIT_DATA;
	}
	if (vec_reserve(&readings->rows, &readings->row_room,
	    readings->row_count + 1) != 0 || vec_reserve(&readings->values,
	    &readings->value_room, first + readings->width) != 0) {
		input_error(readings->name, 0, "%s", strerror(ENOMEM));
		return DETECT_EXIT_ERROR;
	}
	readings->rows[readings->row_count++] =
	    (struct readings_row){ time_ms, first, series };
	for (size_t i = 0; i < readings->width; i++) {
		size_t column = reader->columns[i];
		const char *cell = csv_cell(&reader->record, column);
		double *value = &readings->values[first + i];
		double unit = cell_number(cell, reader->layout.mark, value);

		*value = unit > 0 ?
		    *value * (unit / reader->kinds[column].unit) : NAN;
		if (unit == 0 && !cell_unknown(cell) && reader->texts++ == 0) {
			reader->text_line = reader->record.line;
			str_clip(reader->text, sizeof(reader->text), cell);
		}
	}
	return DETECT_EXIT_DONE;
}

/* Return true if a record is a header, but not the one of this table. */
static bool
is_other_header(const struct table_layout *layout,
    const struct csv_record *record)
{
	bool same = record->count == layout->header.count;

	if (!layout_is_header(layout, record))
		return false;
	for (size_t i = 1; same && i < record->count; i++)
		same = strcmp(record->cells[i], layout->header.cells[i]) == 0;
	return !same;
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

	str_clip(cell, sizeof(cell),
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

/*
 * Return true if the text ends within the record's time cell.  Part of a
 * timestamp is often a valid but much earlier time.
 */
static bool
is_cut_short(const struct table_layout *layout,
    const struct csv_record *record, const struct csv_place *place)
{
	return *place->at == '\0' && strchr("\r\n", place->at[-1]) == NULL &&
	    record->total == layout->time + 1 &&
	    record->total < layout->columns;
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
		if (is_other_header(layout, record)) {
			input_error(name, record->line, "a table with other "
			    "columns starts here; put it in a file of its own");
			return DETECT_EXIT_DATA;
		}
		if (columns_skip(layout, record))
			continue;
		if ((error = layout_time(layout, record, &time_ms)) != 0)
			return report_bad_time(reader, place, error);
		if (is_cut_short(layout, record, &place)) {
			input_error(name, record->line,
			    "ignoring the incomplete last line");
			break;
		}
		if (record->count > layout->columns) {
			input_error(name, record->line, "row has %zu cells but "
			    "the table has %zu columns; quote cells that "
			    "contain \"%c\"",
			    record->count, layout->columns, place.separator);
			return DETECT_EXIT_DATA;
		}
		if ((error = add_row(reader, time_ms)) != DETECT_EXIT_DONE)
			return error;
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
	size_t back = 0, same = 0, close = 0, count = readings->row_count;
	bool labelled = readings->metric_count > readings->width;

	for (size_t i = 1; i < count; i++)
		back += rows[i].time_ms < rows[i - 1].time_ms;
	if (back * DISORDER > count || labelled)
		qsort(rows, count, sizeof(rows[0]), compare_times);
	for (size_t i = 1; i < count; i++)
		if (rows[i].series == rows[i - 1].series) {
			int64_t gap_ms = rows[i].time_ms - rows[i - 1].time_ms;

			same += gap_ms == 0;
			close += gap_ms < CLOSE_MS;
		}
	/* A fast logger writes close rows too, but without pauses. */
	if (same * 3 > count || (close * 3 > count && close * 20 < count * 19))
		input_error(readings->name, 0, "%zu rows share their time with "
		    "another row and will be averaged; if they are different "
		    "series, add a column named \"index\" or \"series\"",
		    close);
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
	if (!choose_metrics(reader))
		return DETECT_EXIT_DATA;
	if ((status = read_rows(reader)) != DETECT_EXIT_DONE)
		return status;
	if (reader->readings->row_count == 0) {
		input_error(name, 0, "the table has no data rows");
		return DETECT_EXIT_DATA;
	}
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
	struct table_reader *reader;
	struct text_file file;
	int status, error = strcmp(path, "-") == 0 ?
	    text_file_read(&file, STDIN_FILENO, SIZE_MAX) :
	    text_file_load(&file, path, 0, SIZE_MAX);

	readings->name = path;
	reader = error == 0 ? calloc(1, sizeof(*reader)) : NULL;
	if (reader != NULL) {
		reader->readings = readings;
		reader->options = options;
		status = parse_table(reader, file.text, options);
	} else if (error == -EILSEQ) {
		input_error(path, file.line, "not UTF-8 text; decompress the "
		    "file, or save it as CSV in UTF-8");
		status = DETECT_EXIT_DATA;
	} else {
		error = error != 0 ? error : -ENOMEM;
		input_error(path, 0, "%s", strerror(-error));
		status = error == -ENOMEM ? DETECT_EXIT_ERROR :
		    DETECT_EXIT_INPUT;
	}
	free(reader);
	free(file.text);
	return status;
}

/* Return true if a row and the next one belong to one sample of two series. */
static bool
continues_sample(const struct readings *readings, size_t row)
{
	const struct readings_row *at = &readings->rows[row];

	return row + 1 < readings->row_count && at[1].series > at->series &&
	    at[1].time_ms - at->time_ms < CLOSE_MS;
}

bool
readings_step(const struct readings *readings, size_t row, struct usual *usual,
    struct usual_verdict *verdict)
{
	const struct readings_row *at;
	double values[USUAL_METRICS_MAX];

	/* Passed one by one, the later rows would fall into the next period. */
	if (continues_sample(readings, row))
		return false;
	for (size_t i = 0; i < readings->metric_count; i++)
		values[i] = NAN;
	do {
		at = &readings->rows[row];
		memcpy(&values[at->series * readings->width],
		    &readings->values[at->first],
		    readings->width * sizeof(values[0]));
	} while (row-- > 0 && continues_sample(readings, row));
	return usual_step(usual, at->time_ms, values, verdict);
}

void
readings_free(struct readings *readings)
{
	free(readings->rows);
	free(readings->values);
	readings->rows = NULL;
	readings->values = NULL;
	readings->metric_count = readings->row_count = readings->row_room = 0;
	readings->width = readings->value_room = 0;
}
