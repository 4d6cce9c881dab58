#include "lib/util.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/str.h"
#include "openmetrics.h"
#include "droverstat.h"
#include "offload_join.h"
#include "segment_value.h"

static int
report_no_memory(void)
{
	fputs("droverstat: out of memory\n", stderr);
	return STAT_EXIT_ERROR;
}

static int
add_column(struct selection_table *to, const struct drover_column *column)
{
	struct drover_column *more;

	more = realloc(to->columns, (to->count + 1) * sizeof(*more));
	if (more == NULL)
		return report_no_memory();
	to->columns = more;
	more[to->count++] = *column;
	return 0;
}

/* Find a column of the table, or one that the offload table adds to it. */
static bool
find_column(struct selection_table *to, const struct drover_segment *segment,
    const char *name, struct drover_column *column)
{
	struct offload_join join;

	if (drover_column_find(segment, to->table.index, name, column) == 0)
		return true;
	if (!offload_join_init(&join, segment) ||
	    join.models.index != to->table.index)
		return false;
	for (size_t i = 0; i < join.column_count; i++)
		if (strcmp(join.columns[i].name, name) == 0) {
			*column = join.columns[i];
			to->joined = true;
			return true;
		}
	return false;
}

static int
add_all_columns(struct selection_table *to,
    const struct drover_segment *segment)
{
	struct drover_column column;
	uint32_t i;
	int status = 0;

	for (i = 0; status == 0 && i < to->table.columns; i++)
		if (drover_column_describe(segment, to->table.index, i,
		    &column) == 0)
			status = add_column(to, &column);
	return status;
}

/* Add the columns listed in shown.def, or all columns if it lists none. */
static int
add_default_columns(struct selection_table *to,
    const struct drover_segment *segment)
{
	struct drover_column column;
	const char *name;
	int status = 0;

	for (unsigned int i = 0; status == 0; i++) {
		name = table_default_column(to->table.name, i);
		if (name == NULL)
			break;
		if (find_column(to, segment, name, &column))
			status = add_column(to, &column);
	}
	if (status == 0 && to->count == 0)
		status = add_all_columns(to, segment);
	return status;
}

/* Describe the selected columns for text/table.c. */
static int
add_formats(struct selection_table *to)
{
	to->formats = calloc(to->count + 1, sizeof(*to->formats));
	to->titles = calloc(to->count + 1, sizeof(*to->titles));
	to->placed = calloc(to->count + 1, sizeof(*to->placed));
	if (to->formats == NULL || to->titles == NULL || to->placed == NULL)
		return report_no_memory();
	for (uint32_t i = 0; i < to->count; i++) {
		const struct drover_column *column = &to->columns[i];

		to->formats[i] = (struct column){
			.name = column->name,
			.title = table_format_title(to->titles[i],
			    to->table.name, column->name),
			.align = column_is_text(column) ? ALIGN_LEFT :
			    ALIGN_RIGHT,
			.style = STYLE_ROUNDED,
			.rank = to->chosen ? 0 :
			    table_default_rank(to->table.name, column->name),
		};
	}
	return 0;
}

static struct selection_table *
find_selected(struct stat_selection *selection, const char *name)
{
	uint32_t i;

	for (i = 0; i < selection->count; i++)
		if (strcmp(selection->tables[i].table.name, name) == 0)
			return &selection->tables[i];
	return NULL;
}

static int
add_table(struct stat_selection *selection,
    const struct drover_segment *segment, const char *name)
{
	struct selection_table *to;
	int index;

	if (find_selected(selection, name) != NULL)
		return 0;
	index = drover_table_find(segment, name);
	if (index < 0) {
		fprintf(stderr, "droverstat: unknown table \"%s\"; use "
		    "droverstat -l to list the tables\n", name);
		return STAT_EXIT_USAGE;
	}
	if (selection->count == SELECTION_TABLES_MAX)
		return report_no_memory();
	to = &selection->tables[selection->count++];
	memset(to, 0, sizeof(*to));
	if (drover_table_describe(segment, (uint32_t)index, &to->table) != 0)
		return STAT_EXIT_DAMAGED;
	return 0;
}

/* Call take() for each name in a comma-separated list. */
static int
for_each_name(const char *list, const char *what,
    int (*take)(void *context, const char *name), void *context)
{
	char name[128];
	size_t length;
	int status = 0;

	do {
		length = strcspn(list, ",");
		if (length == 0 || length >= sizeof(name)) {
			fprintf(stderr, "droverstat: %s: %s\n", what,
			    length == 0 ? "the list contains an empty name" :
			    "a name is longer than 127 bytes");
			return STAT_EXIT_USAGE;
		}
		memcpy(name, list, length);
		name[length] = '\0';
		status = take(context, name);
		list += length;
	} while (status == 0 && *list++ == ',');
	return status;
}

struct choice {
	struct stat_selection		*selection;
	const struct drover_segment	*segment;
	const struct stat_options		*options;
	/* table for unqualified columns */
	char				 table[64];
};

static int
choose_table(void *context, const char *name)
{
	struct choice *choice = context;

	return add_table(choice->selection, choice->segment, name);
}

/*
 * Add "table.column". An unqualified column uses the previous column's table.
 */
static int
choose_column(void *context, const char *name)
{
	struct choice *choice = context;
	const char *dot = strchr(name, '.');
	struct selection_table *to;
	struct drover_column column;
	int status;

	if (dot != NULL) {
		str_fmt(choice->table, sizeof(choice->table), "%.*s",
		    (int)(dot - name), name);
		name = dot + 1;
	}
	status = add_table(choice->selection, choice->segment, choice->table);
	if (status != 0)
		return status;
	to = find_selected(choice->selection, choice->table);
	if (!find_column(to, choice->segment, name, &column)) {
		fprintf(stderr, "droverstat: unknown column \"%s.%s\"; use "
		    "droverstat -l to list the columns\n", choice->table, name);
		return STAT_EXIT_USAGE;
	}
	to->chosen = true;
	return add_column(to, &column);
}

static int
choose_sort(struct choice *choice, const char *sort)
{
	char table[64] = "";
	bool reversed = *sort == '-', found = false;
	const char *dot = strchr(sort, '.'), *name = sort + reversed;
	struct selection_table *to;
	uint32_t i;

	if (dot != NULL) {
		str_fmt(table, sizeof(table), "%.*s", (int)(dot - name), name);
		name = dot + 1;
	}
	for (i = 0; i < choice->selection->count; i++) {
		to = &choice->selection->tables[i];
		if ((table[0] != '\0' && strcmp(table, to->table.name) != 0) ||
		    !find_column(to, choice->segment, name, &to->sort))
			continue;
		to->sorted = found = true;
		to->reversed = reversed;
	}
	if (found)
		return 0;
	fprintf(stderr, "droverstat: sort column \"%s\" is not in any selected "
	    "table; use droverstat -l to list the columns\n",
	    sort + (*sort == '-'));
	return STAT_EXIT_USAGE;
}

/*
 * Return true if the table is printed by default. The metric table never
 * changes. The request table has thousands of short-lived rows, each of which
 * would become a separate series in a metrics database.
 */
static bool
is_default_table(const struct choice *choice, const char *table)
{
	if (choice->options->output == OUTPUT_PROMETHEUS)
		return openmetrics_lasts(table);
	if (strcmp(table, "metric") == 0)
		return choice->options->output == OUTPUT_LIST;
	if (strcmp(table, "request") == 0 ||
	    strcmp(table, "request_progress") == 0)
		return choice->options->output != OUTPUT_TABLE &&
		    choice->options->output != OUTPUT_OPENMETRICS;
	return true;
}

/* Return true if the table is a continuation of an earlier table. */
static bool
is_continuation(const struct drover_segment *segment, uint32_t table)
{
	uint32_t i;

	for (i = 0; i < table; i++)
		if (drover_table_more(segment, i) == (int)table)
			return true;
	return false;
}

/*
 * Select the default tables. With -f and table output, select only the node
 * table, so that each update stays short.
 */
static int
choose_default(struct choice *choice)
{
	struct drover_segment_info info;
	struct drover_table table;
	uint32_t i;
	int status = 0;

	if (choice->options->follow &&
	    choice->options->output == OUTPUT_TABLE &&
	    drover_table_find(choice->segment, "node") >= 0)
		return add_table(choice->selection, choice->segment, "node");
	drover_segment_info(choice->segment, &info);
	for (i = 0; status == 0 && i < info.tables; i++)
		if (drover_table_describe(choice->segment, i, &table) == 0 &&
		    is_default_table(choice, table.name) &&
		    !is_continuation(choice->segment, i))
			status = add_table(choice->selection,
			    choice->segment, table.name);
	return status;
}

/* Find the ID columns, which sort the rows from oldest to newest. */
static void
find_numbers(struct selection_table *to, const struct drover_segment *segment)
{
	static const char *const names[] = { "id", "n" };
	struct drover_column *column;
	uint32_t i;

	for (i = 0; i < 2; i++) {
		column = &to->numbers[to->number_count];
		if (drover_column_find(segment, to->table.index, names[i],
		    column) != 0 || column->type != DROVER_TYPE_I64)
			return;
		to->number_count++;
	}
}

static int
fill_columns(struct choice *choice)
{
	bool every = choice->options->output != OUTPUT_TABLE;
	struct selection_table *to;
	uint32_t i;
	int status = 0;

	for (i = 0; status == 0 && i < choice->selection->count; i++) {
		to = &choice->selection->tables[i];
		find_numbers(to, choice->segment);
		if (to->count == 0)
			status = every ? add_all_columns(to, choice->segment) :
			    add_default_columns(to, choice->segment);
	}
	return status;
}

int
selection_make(struct stat_selection *selection,
    const struct drover_segment *segment, const struct stat_options *options)
{
	struct choice choice = { selection, segment, options, "node" };
	int status = 0;

	selection->count = 0;
	if (options->tables != NULL) {
		status = for_each_name(options->tables, "-t", choose_table,
		    &choice);
		if (status == 0)
			str_set(choice.table, sizeof(choice.table),
			    selection->tables[0].table.name);
	}
	if (status == 0 && options->columns != NULL)
		status = for_each_name(options->columns, "-c", choose_column,
		    &choice);
	if (status == 0 && selection->count == 0)
		status = choose_default(&choice);
	if (status == 0)
		status = fill_columns(&choice);
	if (status == 0 && options->sort != NULL)
		status = choose_sort(&choice, options->sort);
	for (uint32_t i = 0; status == 0 && i < selection->count; i++)
		status = add_formats(&selection->tables[i]);
	if (status != 0)
		selection_free(selection);
	return status;
}

void
selection_free(struct stat_selection *selection)
{
	uint32_t i;

	for (i = 0; i < selection->count; i++) {
		free(selection->tables[i].columns);
		free(selection->tables[i].formats);
		free(selection->tables[i].titles);
		free(selection->tables[i].placed);
	}
	selection->count = 0;
}

struct row_order {
	const struct selection_table	*table;
	const struct drover_segment	*segment;
};

/* Sort in descending order unless reversed. NaN always sorts last. */
static int
compare_numbers(double a, double b, bool reversed)
{
	if (isnan(a) || isnan(b))
		return isnan(a) - isnan(b);
	if (reversed)
		return (a > b) - (a < b);
	return (a < b) - (a > b);
}

static int
compare_values(const struct row_order *order, const void *a, const void *b)
{
	const struct drover_column *column = &order->table->sort;
	char a_text[256], b_text[256];
	int result;

	if (column->type == DROVER_TYPE_F64 || column->type == DROVER_TYPE_I64)
		result = compare_numbers(drover_get_f64(column, a),
		    drover_get_f64(column, b), order->table->reversed);
	else {
		drover_get_str(order->segment, column, a, a_text,
		    sizeof(a_text));
		drover_get_str(order->segment, column, b, b_text,
		    sizeof(b_text));
		result = strcmp(a_text, b_text);
		if (order->table->reversed)
			result = -result;
	}
	return result;
}

static int
compare_rows(const void *left, const void *right, void *context)
{
	const struct row_order *order = context;
	const struct selection_table *table = order->table;
	const void *a = *(const void *const *)left;
	const void *b = *(const void *const *)right;
	int result = table->sorted ? compare_values(order, a, b) : 0;
	uint32_t i;

	for (i = 0; result == 0 && i < table->number_count; i++)
		result = compare_numbers(drover_get_f64(&table->numbers[i],
		    a), drover_get_f64(&table->numbers[i], b), true);
	/* Keep equal rows in segment order. */
	return result != 0 ? result : (a > b) - (a < b);
}

static const void **
collect_rows(const struct drover_snapshot *snapshot, uint32_t first,
    uint32_t *count)
{
	uint32_t slots = 0, i;
	const void **rows, *row;
	int part;

	/* A large table is stored as a chain of continuation tables. */
	for (part = (int)first; part >= 0;
	    part = drover_table_more(snapshot->segment, (uint32_t)part))
		slots += drover_rows(snapshot, (uint32_t)part);
	*count = 0;
	if (slots == 0 || (rows = calloc(slots, sizeof(*rows))) == NULL)
		return NULL;
	for (part = (int)first; part >= 0;
	    part = drover_table_more(snapshot->segment, (uint32_t)part))
		for (i = 0; i < drover_rows(snapshot, (uint32_t)part) &&
		    *count < slots; i++)
			if ((row = drover_row(snapshot, (uint32_t)part,
			    i)) != NULL)
				rows[(*count)++] = row;
	return rows;
}

/* Return the joined model rows, which share one allocation with the array. */
static const void **
join_rows(const struct drover_snapshot *snapshot, const void **rows,
    uint32_t count)
{
	const void **offloads, **joined = NULL;
	struct offload_join join;
	uint32_t offload_count;
	unsigned char *row;
	int error = 0;

	if (!offload_join_init(&join, snapshot->segment))
		return NULL;
	offloads = collect_rows(snapshot, join.offloads.index, &offload_count);
	for (uint32_t i = 0; error == 0 && i < offload_count; i++)
		error = offload_join_add(&join, offloads[i]);
	if (error == 0)
		joined = calloc(count + 1, sizeof(*joined) + join.row_bytes);
	for (uint32_t i = 0; joined != NULL && i < count; i++) {
		row = (unsigned char *)(joined + count) + i * join.row_bytes;
		offload_join_fill(&join, rows[i], row);
		joined[i] = row;
	}
	offload_join_free(&join);
	free(offloads);
	return joined;
}

const void **
selection_rows(const struct selection_table *table,
    const struct drover_snapshot *snapshot, uint32_t *count)
{
	struct row_order order = { table, snapshot->segment };
	const void **rows = collect_rows(snapshot, table->table.index, count);
	const void **plain = rows;

	if (rows != NULL && table->joined) {
		rows = join_rows(snapshot, plain, *count);
		free(plain);
	}
	if (rows == NULL)
		*count = 0;
	else if (table->sorted || table->number_count > 0)
		qsort_r(rows, *count, sizeof(*rows), compare_rows, &order);
	return rows;
}
