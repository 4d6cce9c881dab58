/* Check the layout of tables, and the styles of their values. */
#include "text/table.h"

#include <stdlib.h>
#include <string.h>

#include "lib/util.h"
#include "tests/unit/suite.h"

static const struct column columns[] = {
	{ .title = "NAME", .width = 5, .max_width = 9 },
	{ .title = "note", .width = 6, .rank = 2, .optional = true },
	{ .title = "size", .width = 5, .rank = 1, .align = ALIGN_RIGHT,
	    .style = STYLE_ROUNDED },
};

static struct value
get_cell(void *source, size_t row, int column)
{
	static const struct value cells[][ARRAY_SIZE(columns)] = {
		{ { VALUE_TEXT, .text = "a-long-name" },
		    { VALUE_TEXT, .text = "" },
		    { VALUE_REAL, UNIT_bytes, .real = 1536 } },
		{ { VALUE_TEXT, .text = "b" }, { VALUE_TEXT, .text = "full" } },
	};

	(void)source;
	return cells[row][column];
}

static struct text_table
make_table(size_t rows)
{
	static struct placed placed[ARRAY_SIZE(columns)];

	return (struct text_table){ .columns = { columns, ARRAY_SIZE(columns) },
	    .row_count = rows, .get = get_cell, .placed = placed };
}

static void
check_printed(size_t rows, const char *expected)
{
	struct text_table table = make_table(rows);
	char *text = NULL;
	size_t length;
	FILE *stream = open_memstream(&text, &length);

	table_print(stream, &table);
	fclose(stream);
	CU_ASSERT_STRING_EQUAL(text, expected);
	free(text);
}

static void
optional_column_needs_a_value(void)
{
	check_printed(0, "NAME   note     size\n");
	check_printed(1, "NAME          size\na-long-name   1.5K\n");
	check_printed(2, "NAME         note     size\n"
	    "a-long-name  -        1.5K\nb            full        -\n");
}

static void
screen_drops_and_widens_columns(void)
{
	struct text_table table = make_table(2);

	table_fit(&table, 2, 80);
	CU_ASSERT_EQUAL(table.placed_count, 3);
	CU_ASSERT_EQUAL(table.placed[0].width, 9);
	table_fit(&table, 2, 15);
	CU_ASSERT_EQUAL(table.placed_count, 2);
	CU_ASSERT_EQUAL(table.placed[0].width, 7);
	CU_ASSERT_EQUAL(table.placed[1].column, 2);
	CU_ASSERT_EQUAL(table.placed[1].x, 10);
	table_fit(&table, 2, 3);
	CU_ASSERT_EQUAL(table.placed_count, 1);
}

static void
styles_decode_values(void)
{
	static const struct {
		struct value	 value;
		enum value_style style;
		const char	*text;
	} cases[] = {
		{ { VALUE_INTEGER, .integer = 1763683200000 }, STYLE_TIME_MS,
		    "2025-11-21T00:00:00Z" },
		{ { VALUE_INTEGER, .integer = INT64_MAX }, STYLE_TIME_MS, "-" },
		{ { VALUE_INTEGER, .integer = 0 }, STYLE_TIME_NS, "-" },
		{ { VALUE_INTEGER, .integer = 125000 }, STYLE_PPM, "12 %" },
		{ { VALUE_BOOLEAN, .boolean = true }, STYLE_YES_NO, "yes" },
		{ { .type = VALUE_MISSING }, STYLE_YES_NO, "no" },
		{ { VALUE_REAL, UNIT_ms, .real = 3210 }, STYLE_LATENCY,
		    "3.21 s" },
		{ { VALUE_REAL, UNIT_seconds, .real = 183600 }, STYLE_DAYS,
		    "2 d 3 h" },
		{ { VALUE_TEXT, .text = "\033c" }, STYLE_PPM, "\357\277\275c" },
	};
	char text[32];

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		value_format(text, sizeof(text), &cases[i].value,
		    cases[i].style);
		CU_ASSERT_STRING_EQUAL(text, cases[i].text);
	}
}

static struct value
get_text(void *source, size_t row, int column)
{
	(void)row;
	(void)column;
	return (struct value){ VALUE_TEXT, .text = source };
}

/* The longest text of the shared state is the list of models of an API key. */
static void
long_text_is_printed_in_full(void)
{
	static char list[8192];
	struct text_table table = make_table(1);
	char *text = NULL;
	size_t length;
	FILE *stream = open_memstream(&text, &length);

	memset(list, 'm', sizeof(list) - 1);
	table.columns.count = 1;
	table.get = get_text;
	table.source = list;
	table_print(stream, &table);
	fclose(stream);
	CU_ASSERT_PTR_NOT_NULL(strstr(text, list));
	free(text);
}

static const struct suite_test tests[] = {
	{ "a long text is printed in full", long_text_is_printed_in_full },
	{ "an optional column needs a value", optional_column_needs_a_value },
	{ "a screen drops and widens columns",
	    screen_drops_and_widens_columns },
	{ "styles decode values", styles_decode_values },
};

SUITE_MAIN("text-table", tests)
