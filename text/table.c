#include "text/table.h"

#include <ctype.h>
#include <string.h>
#include <sys/ioctl.h>

#include "aligned.h"
#include "figure.h"
#include "lib/util.h"
#include "text.h"

/* A screen is laid out for every frame, so it measures only the first rows. */
#define FIT_ROWS_MAX	200
/* The longest text in any table is the list of models of an API key. */
#define CELL_BYTES	8192

static const struct {
	const char	*table;
	const char	*column;
} defaults[] = {
#define SHOWN(table, column)	{ table, column },
#include <drover/tables/shown.def>
#undef SHOWN
};

const char *
table_default_column(const char *table, unsigned int index)
{
	for (size_t i = 0; i < ARRAY_SIZE(defaults); i++) {
		if (strcmp(defaults[i].table, table) != 0)
			continue;
		if (index == 0)
			return defaults[i].column;
		index--;
	}
	return NULL;
}

/* Omitting these leaves space for a model's GPU share and its reason. */
static const struct {
	const char	*table;
	const char	*column;
} dispensable[] = {
	{ "model", "parameters" }, { "model", "quantization" },
	{ "model", "memory_gpu" }, { "model", "size" }, { "model", "context" },
	{ "model", "memory" }, { "offload", "cpu_detail" },
	{ "offload", "gpu_share_last" },
};

int
table_default_rank(const char *table, const char *column)
{
	for (size_t i = 0; i < ARRAY_SIZE(dispensable); i++)
		if (strcmp(dispensable[i].table, table) == 0 &&
		    strcmp(dispensable[i].column, column) == 0)
			return (int)(ARRAY_SIZE(dispensable) - i);
	return 0;
}

const char *
table_format_title(char title[TABLE_TITLE_BYTES], const char *table,
    const char *column)
{
	if (strcmp(column, "name") != 0) {
		text_clean(title, TABLE_TITLE_BYTES, column);
		return title;
	}
	text_clean(title, TABLE_TITLE_BYTES, table);
	for (char *letter = title; *letter != '\0'; letter++)
		*letter = (char)toupper((unsigned char)*letter);
	return title;
}

static const char *
read_cell(const struct text_table *table, size_t row, int column,
    char text[CELL_BYTES])
{
	struct value value = table->get(table->source, row, column);

	return value_format(text, CELL_BYTES, &value,
	    table->columns.column[column].style);
}

static const struct column *
column_at(const struct text_table *table, int place)
{
	return &table->columns.column[table->placed[place].column];
}

void
table_measure(struct text_table *table)
{
	char text[CELL_BYTES];
	const struct column *columns = table->columns.column;
	struct placed *placed = table->placed;

	/* An optional column has the index -1 until it has a value. */
	for (int i = 0; i < table->columns.count; i++)
		placed[i] = (struct placed){ .column = columns[i].optional &&
		    table->row_count > 0 ? -1 : i, .width =
		    aligned_width(columns[i].width, columns[i].title) };
	/* Read each row once, because a long table exceeds the CPU's cache. */
	for (size_t row = 0; row < table->row_count; row++) {
		for (int i = 0; i < table->columns.count; i++) {
			read_cell(table, row, i, text);
			placed[i].width = aligned_width(placed[i].width, text);
			if (strcmp(text, "-") != 0)
				placed[i].column = i;
		}
	}
	table->placed_count = 0;
	for (int i = 0; i < table->columns.count; i++)
		if (placed[i].column >= 0)
			placed[table->placed_count++] = placed[i];
}

/* Return the gap before a column.  Titles are at least two spaces apart. */
static int
gap_before(const struct text_table *table, int place)
{
	const struct column *left, *right = column_at(table, place);
	int blanks = 0;

	if (place == 0)
		return 0;
	left = column_at(table, place - 1);
	if (left->align == ALIGN_LEFT)
		blanks += left->width - (int)strlen(left->title);
	if (right->align == ALIGN_RIGHT)
		blanks += right->width - (int)strlen(right->title);
	return blanks > 0 ? 1 : 2;
}

static int
total_width(const struct text_table *table)
{
	int width = 0;

	for (int i = 0; i < table->placed_count; i++)
		width += gap_before(table, i) + table->placed[i].width;
	return width;
}

/* Drop the column with the highest rank.  Returns false if all have rank 0. */
static bool
drop_column(struct text_table *table)
{
	int found = 0, rank = 0;

	for (int i = 0; i < table->placed_count; i++) {
		if (column_at(table, i)->rank > rank) {
			rank = column_at(table, i)->rank;
			found = i;
		}
	}
	if (rank == 0)
		return false;
	table->placed_count--;
	for (int i = found; i < table->placed_count; i++)
		table->placed[i] = table->placed[i + 1];
	return true;
}

/* Return the width that a column's text needs beyond the minimum width. */
static int
wanted_growth(const struct text_table *table, int place)
{
	const struct column *column = column_at(table, place);
	size_t rows = MIN(table->row_count, FIT_ROWS_MAX);
	char text[CELL_BYTES];
	int longest = column->width, width;

	if (column->max_width <= column->width)
		return 0;
	for (size_t row = 0; row < rows; row++) {
		read_cell(table, row, table->placed[place].column, text);
		width = text_columns(text, false);
		longest = MAX(longest, width);
	}
	return MIN(longest, column->max_width) - column->width;
}

void
table_fit(struct text_table *table, int x, int end)
{
	int spare, growth;

	table->placed_count = table->columns.count;
	for (int i = 0; i < table->placed_count; i++)
		table->placed[i] = (struct placed){ .column = i,
		    .width = table->columns.column[i].width };
	do
		spare = end - x - total_width(table);
	while (spare < 0 && drop_column(table));
	for (int i = 0; i < table->placed_count; i++) {
		struct placed *placed = &table->placed[i];

		if (spare > 0) {
			growth = wanted_growth(table, i);
			placed->width += MIN(growth, spare);
			spare -= growth;
		}
		placed->x = x + gap_before(table, i);
		x = placed->x + placed->width;
	}
}

static void
print_cell(FILE *stream, const struct text_table *table, int place,
    const char *text)
{
	struct aligned_cell cell = {
		.width = table->placed[place].width,
		.figure = column_at(table, place)->align == ALIGN_RIGHT,
		.last = place + 1 == table->placed_count,
	};

	aligned_print(stream, &cell, place == 0, text);
}

void
table_print_titles(FILE *stream, const struct text_table *table)
{
	for (int i = 0; i < table->placed_count; i++)
		print_cell(stream, table, i, column_at(table, i)->title);
	fputc('\n', stream);
}

void
table_print_row(FILE *stream, const struct text_table *table, size_t row)
{
	char text[CELL_BYTES];

	for (int i = 0; i < table->placed_count; i++)
		print_cell(stream, table, i,
		    read_cell(table, row, table->placed[i].column, text));
	fputc('\n', stream);
}

/* If the stream is a terminal, drop columns by rank until the table fits. */
static void
fit_terminal(FILE *stream, struct text_table *table)
{
	struct winsize size = { .ws_col = 0 };
	int width;

	if (fileno(stream) < 0 ||
	    ioctl(fileno(stream), TIOCGWINSZ, &size) != 0 || size.ws_col == 0)
		return;
	do {
		width = 2 * (table->placed_count - 1);
		for (int i = 0; i < table->placed_count; i++)
			width += table->placed[i].width;
	} while (width > size.ws_col && drop_column(table));
}

void
table_print(FILE *stream, struct text_table *table)
{
	table_measure(table);
	fit_terminal(stream, table);
	if (table->placed_count == 0)
		return;
	table_print_titles(stream, table);
	for (size_t row = 0; row < table->row_count; row++)
		table_print_row(stream, table, row);
}

void
table_print_pair(FILE *stream, int width, const char *name, const char *text)
{
	struct aligned_cell cell = { .width = width };
	char clean[FIGURE_BYTES];

	text_clean(clean, sizeof(clean), name);
	aligned_print(stream, &cell, true, clean);
	fprintf(stream, " %s\n", text);
}
