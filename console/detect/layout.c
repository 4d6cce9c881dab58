#include "layout.h"
#include "lib/str.h"
#include "lib/util.h"
#include "lib/words.h"

#include <errno.h>
#include <fnmatch.h>
#include <math.h>
#include <string.h>

/* The first data row must be within this many records of the start. */
#define LOOK_RECORDS	200
#define NONE		SIZE_MAX
/* Numbers below this (1973) are times only if the column name says so. */
#define EPOCH_MIN_MS	INT64_C(100000000000)
/*
 * Spreadsheets count days from 1900. These limits are the years 1970 and 2119.
 */
#define SERIAL_1970	25569
#define SERIAL_MAX	80000

static bool
is_date(const char *text)
{
	int64_t time_ms;

	return cell_date(text, DATES_UNKNOWN, &time_ms) != -EINVAL;
}

static bool
is_number(const char *text)
{
	double value;

	return cell_number(text, '.', &value) > 0;
}

/* Choose the separator that yields the most valid numbers and dates. */
static char
detect_separator(const char *text, struct csv_record *record)
{
	size_t max = 0;
	char best = ',';

	for (const char *tried = "\t;|,"; *tried != '\0'; tried++) {
		struct csv_place place = { text, 0, *tried };
		size_t sound = 0;

		for (int n = 0; n < LOOK_RECORDS && csv_next(&place, record);
		    n++)
			for (size_t i = 0; record->count > 1 &&
			    i < record->count; i++)
				sound += is_number(record->cells[i]) ||
				    is_date(record->cells[i]);
		if (sound > max) {
			max = sound;
			best = *tried;
		}
	}
	return best;
}

static bool
is_time_name(const char *name)
{
	static const char *const names[] = { "time", "timestamp", "time stamp",
	    "_time", "ts", "t", "epoch", "date", "datetime", "seconds" };

	return WORDS_HAVE_NOCASE(names, name);
}

/* Score how likely a cell is to be the row's timestamp; 0 means it is not. */
static int
score_time_cell(const char *cell, const char *name, const char *wanted)
{
	int64_t time_ms;

	if (wanted != NULL && strcasecmp(name, wanted) != 0)
		return 0;
	if (is_date(cell))
		return is_time_name(name) ? 5 : 3;
	if (!cell_epoch(cell, &time_ms))
		return 0;
	if (wanted != NULL || is_time_name(name))
		return time_ms >= EPOCH_MIN_MS ? 4 : 2;
	return time_ms >= EPOCH_MIN_MS;
}

static size_t
find_time_column(const struct csv_record *row, const struct csv_record *header,
    const char *wanted)
{
	size_t column = NONE;
	int max = 0;

	for (size_t i = 0; i < row->count; i++) {
		int like = score_time_cell(row->cells[i], csv_cell(header, i),
		    wanted);

		/*
		 * Byte counts also look like Unix times, so accept a weak match
		 * only in the first two columns.
		 */
		if (like > max && (like > 1 || i < 2)) {
			max = like;
			column = i;
		}
	}
	return column;
}

/*
 * Return true if record is a more likely header than the current candidate.
 * Titles and comments may precede the column names, and units may follow them.
 */
static bool
is_better_header(const struct csv_record *record,
    const struct csv_record *header)
{
	bool comment = record->cells[0][0] == '#';

	if (header->count > 0 && comment != (header->cells[0][0] == '#'))
		return !comment;
	if (record->filled != header->filled)
		return record->filled > header->filled;
	return is_time_name(record->cells[0]) &&
	    !is_time_name(header->cells[0]);
}

/*
 * Find the header and the first data row, which is the first record that has a
 * time and is not a title or a comment.
 */
static bool
find_first_row(struct table_layout *layout, const char *wanted,
    struct csv_record *record)
{
	struct csv_record *header = &layout->header;
	struct csv_place place = layout->rows;

	for (int n = 0; n < LOOK_RECORDS && csv_next(&place, record); n++) {
		layout->time = find_time_column(record, header, wanted);
		if (layout->time != NONE && record->cells[0][0] != '#' &&
		    (header->filled > 1 || is_number(csv_cell(record,
		    record->count - 1))))
			return true;
		if (layout->time == NONE && is_better_header(record, header))
			*header = *record;
		layout->rows = place;
	}
	return false;
}

static bool
parse_serial_day(const char *text, double *day)
{
	return cell_number(text, '.', day) > 0 && *day >= SERIAL_1970 &&
	    *day < SERIAL_MAX;
}

/*
 * Detect spreadsheet day numbers. Seconds in the same range would rarely differ
 * by less than 1 between rows.
 */
static bool
is_serial(const struct table_layout *layout, struct csv_record *record)
{
	struct csv_place place = layout->rows;
	double days[2];

	for (size_t i = 0; i < 2; i++)
		if (!csv_next(&place, record) ||
		    !parse_serial_day(csv_cell(record, layout->time), &days[i]))
			return false;
	return fabs(days[1] - days[0]) < 1;
}

int
layout_time(const struct table_layout *layout, const struct csv_record *record,
    int64_t *time_ms)
{
	const char *cell = csv_cell(record, layout->time);
	char joined[2 * CSV_CELL_BYTES];
	double day;

	if (layout->serial) {
		if (!parse_serial_day(cell, &day))
			return -EINVAL;
		*time_ms = llround((day - SERIAL_1970) * 86400) * 1000;
		return 0;
	}
	if (!layout->dated)
		return cell_epoch(cell, time_ms) ? 0 : -EINVAL;
	if (layout->split) {
		str_setf(joined, sizeof(joined), "%s %s", cell,
		    csv_cell(record, layout->time + 1));
		cell = joined;
	}
	return cell_date(cell, layout->order, time_ms);
}

/* Infer the day/month order from the first unambiguous date. */
static enum date_order
detect_date_order(const struct table_layout *layout, struct csv_record *record)
{
	struct csv_place place = layout->rows;
	int64_t time_ms;

	while (layout->dated && csv_next(&place, record))
		if (layout_time(layout, record, &time_ms) == 0)
			return cell_date(record->cells[layout->time],
			    DATES_DAY_FIRST, &time_ms) == 0 ?
			    DATES_DAY_FIRST : DATES_MONTH_FIRST;
	return DATES_UNKNOWN;
}

/*
 * Infer the decimal mark from the first unambiguous number. If there is none,
 * the comma in "1,234" is a decimal mark only when the separator is ';'.
 */
static char
detect_decimal_mark(const struct table_layout *layout,
    struct csv_record *record)
{
	struct csv_place place = layout->rows;
	bool comma = false;

	while (csv_next(&place, record))
		for (size_t i = 0; i < record->count; i++) {
			const char *cell = record->cells[i];

			if (i == layout->time || !is_number(cell) ||
			    cell_is_address(cell))
				continue;
			if (cell_mark(cell) != 0)
				return cell_mark(cell);
			comma = comma || strchr(cell, ',') != NULL;
		}
	return comma && place.separator == ';' ? ',' : '.';
}

/*
 * Count the columns of a table without a header.  Empty cells at the end of the
 * first row are columns only if another row has a value there.
 */
static size_t
count_columns(const struct table_layout *layout, struct csv_record *record)
{
	struct csv_place place = layout->rows;
	size_t count = 0, total = record->total;

	while (count < total && csv_next(&place, record))
		count = MAX(count, record->count);
	return MIN(count, total);
}

/* Recognize output that is not a table, and return how to obtain one. */
static const char *
foreign_format(const char *text)
{
	static const struct {
		const char	*start, *advice;
	} formats[] = {
		{ "Linux *(* CPU)*", "a sar report; export it with sadf -d" },
		{ "#* gpu  *", "the output of nvidia-smi dmon; use nvidia-smi "
		    "--query-gpu=timestamp,index,... --format=csv" },
		{ "{__name__=*", "a dump of promtool; see drover-detect(1)" },
		{ "* =>*@[[]*", "output of promtool; see drover-detect(1)" },
		{ "# [HT][EY][LP][PE] *", "one scrape by Prometheus, not a "
		    "history; see drover-detect(1)" },
		{ "[{[]*\":*", "JSON; see drover-detect(1)" },
	};
	char start[512];

	str_clip(start, sizeof(start), text);
	for (size_t i = 0; i < ARRAY_SIZE(formats); i++)
		if (fnmatch(formats[i].start, start, 0) == 0)
			return formats[i].advice;
	return NULL;
}

bool
layout_is_header(const struct table_layout *layout,
    const struct csv_record *record)
{
	return layout->header.count > 0 && strcmp(csv_cell(record,
	    layout->time), csv_cell(&layout->header, layout->time)) == 0;
}

bool
layout_find(struct table_layout *layout, const char *name, const char *text,
    const struct detect_options *options, struct csv_record *record)
{
	int64_t time_ms;

	layout->rows = (struct csv_place){ text, 0,
	    detect_separator(text, record) };
	if (!find_first_row(layout, options->time, record)) {
		const char *format = foreign_format(text);

		if (format != NULL)
			input_error(name, 0, "expected CSV, but this is %s",
			    format);
		else if (options->time != NULL)
			input_error(name, 0,
			    "no column named \"%s\" contains timestamps",
			    options->time);
		else
			input_error(name, 0,
			    "cannot find rows with a timestamp and numbers, "
			    "such as \"2026-11-21 00:12:07,1.5\" "
			    "or \"1790000000;1.5\"; use --time to name the "
			    "time column");
		return false;
	}
	layout->dated = is_date(record->cells[layout->time]);
	/* Check whether the next cell holds the time of day. */
	layout->split = true;
	layout->split = layout->dated &&
	    strchr(csv_cell(record, layout->time + 1), ':') != NULL &&
	    layout_time(layout, record, &time_ms) != -EINVAL;
	layout->columns = layout->header.count > 0 ? layout->header.count :
	    count_columns(layout, record);
	layout->serial = is_serial(layout, record);
	layout->order = options->dates != DATES_UNKNOWN ? options->dates :
	    detect_date_order(layout, record);
	layout->mark = detect_decimal_mark(layout, record);
	return true;
}
