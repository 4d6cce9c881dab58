/* Human-readable output: tables, lists, events and the writer's state. */
#include <ctype.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "aligned.h"
#include "fault_text.h"
#include "lib/str.h"
#include "droverstat.h"
#include "text.h"
#include "value.h"

static void
to_upper_case(char *text)
{
	for (; *text != '\0'; text++)
		*text = (char)toupper((unsigned char)*text);
}

void
output_state(FILE *stream, const struct stat_source *source)
{
	char state[32], since[VALUE_BYTES];

	if (source->liveness == DROVER_WRITER_ALIVE)
		return;
	str_copy(state, sizeof(state), drover_liveness_name(source->liveness));
	to_upper_case(state);
	if (source->liveness == DROVER_WRITER_IMAGE) {
		fprintf(stream, "%s %s\n", state, source->path);
		return;
	}
	if (isnan(source->silent_seconds))
		strcpy(since, "before the last reboot");
	else
		figure_time(since, source->time_ns -
		    (int64_t)(source->silent_seconds * 1e9));
	fprintf(stream, "%s since %s: the writer of %s (pid %lld) %s; "
	    "showing the last known values\n", state, since, source->path,
	    (long long)source->info.writer_pid,
	    source->liveness == DROVER_WRITER_HUNG ? "is not responding" :
	    source->liveness == DROVER_WRITER_DEAD ? "exited unexpectedly" :
	    source->liveness == DROVER_WRITER_CLOSED ? "shut down cleanly" :
	    "was replaced");
}

/* Format a cell, or the heading of its column if "row" is NULL. */
static const char *
cell_text(char text[VALUE_BYTES], const struct selection_table *table,
    uint32_t column, const struct drover_segment *segment, const void *row)
{
	if (row != NULL) {
		value_short(text, segment, &table->columns[column], row);
	} else if (strcmp(table->columns[column].name, "name") == 0) {
		text_clean(text, VALUE_BYTES, table->table.name);
		to_upper_case(text);
	} else
		text_clean(text, VALUE_BYTES, table->columns[column].name);
	return text;
}

static void
measure_columns(struct selection_table *table,
    const struct drover_segment *segment, const void **rows, uint32_t count)
{
	char text[VALUE_BYTES];

	for (uint32_t column = 0; column < table->count; column++)
		for (uint32_t i = 0; i <= count; i++)
			table->widths[column] = aligned_width(
			    table->widths[column], cell_text(text, table,
			    column, segment, i < count ? rows[i] : NULL));
}

static void
print_row(FILE *stream, const struct selection_table *table,
    const struct drover_segment *segment, const void *row)
{
	char text[VALUE_BYTES];
	uint32_t column;

	for (column = 0; column < table->count; column++) {
		struct aligned_cell cell = { .width = table->widths[column],
			.figure = !column_is_text(&table->columns[column]),
			.last = column + 1 == table->count };

		aligned_print(stream, &cell, column == 0,
		    cell_text(text, table, column, segment, row));
	}
	fputc('\n', stream);
}

/* Drop columns that have no values, unless they were requested with -c. */
static void
drop_empty_columns(struct selection_table *table,
    const struct drover_segment *segment, const void **rows, uint32_t count)
{
	char text[VALUE_BYTES];
	uint32_t column, kept = 0;

	if (table->chosen || count == 0)
		return;
	for (column = 0; column < table->count; column++)
		for (uint32_t i = 0; i < count; i++)
			if (strcmp(cell_text(text, table, column, segment,
			    rows[i]), "-") != 0) {
				table->columns[kept++] = table->columns[column];
				break;
			}
	table->count = kept;
}

/* An empty table is omitted unless it is the only one selected. */
void
output_table(FILE *stream, const struct stat_source *source,
    struct stat_selection *selection)
{
	struct drover_snapshot snapshot;
	struct selection_table *table;
	const void **rows;
	uint32_t i, row, count, blocks = 0;

	if (drover_snapshot_begin(source->image, &snapshot) != 0)
		return;
	for (i = 0; i < selection->count; i++) {
		table = &selection->tables[i];
		rows = selection_rows(table, &snapshot, &count);
		if (count > 0 || selection->count == 1) {
			if (blocks++ > 0)
				fputc('\n', stream);
			drop_empty_columns(table, source->image, rows, count);
			measure_columns(table, source->image, rows, count);
			print_row(stream, table, source->image, NULL);
		}
		for (row = 0; row < count; row++)
			print_row(stream, table, source->image, rows[row]);
		free(rows);
	}
}

void
output_follow(FILE *stream, const struct stat_source *source,
    struct stat_selection *selection, bool with_heading)
{
	struct drover_snapshot snapshot;
	struct selection_table *table;
	char now[VALUE_BYTES];
	const void **rows;
	uint32_t i, row, count;

	if (drover_snapshot_begin(source->image, &snapshot) != 0)
		return;
	figure_time(now, source->time_ns);
	for (i = 0; i < selection->count; i++) {
		table = &selection->tables[i];
		rows = selection_rows(table, &snapshot, &count);
		measure_columns(table, source->image, rows, count);
		if (with_heading || selection->count > 1) {
			fputs("TIME      ", stream);
			print_row(stream, table, source->image, NULL);
		}
		for (row = 0; row < count; row++) {
			fprintf(stream, "%.8s  ", strlen(now) > 11 ?
			    now + 11 : now);
			print_row(stream, table, source->image, rows[row]);
		}
		free(rows);
	}
}

/* Print the table name and the values of the row's identifying columns. */
static void
print_row_title(FILE *stream, const struct drover_segment *segment,
    const struct drover_table *table, const void *row)
{
	struct drover_column column;
	char text[VALUE_BYTES];
	uint32_t i;

	text_clean(text, sizeof(text), table->name);
	fputs(text, stream);
	for (i = 0; i < table->columns; i++) {
		if (drover_column_describe(segment, table->index, i,
		    &column) != 0 ||
		    column.semantics != DROVER_SEMANTICS_ID)
			continue;
		value_short(text, segment, &column, row);
		fprintf(stream, " %s", text);
	}
	fputc('\n', stream);
}

static void
print_row_values(FILE *stream, const struct drover_segment *segment,
    const struct selection_table *table, const void *row)
{
	char name[VALUE_BYTES], text[VALUE_BYTES];
	uint32_t column;

	print_row_title(stream, segment, &table->table, row);
	for (column = 0; column < table->count; column++) {
		text_clean(name, sizeof(name), table->columns[column].name);
		value_exact(text, segment, &table->columns[column], row);
		fprintf(stream, "  %-24s %s\n", name, text);
	}
}

void
output_all(FILE *stream, const struct stat_source *source,
    const struct stat_selection *selection)
{
	struct drover_snapshot snapshot;
	const void **rows;
	uint32_t i, row, count, blocks = 0;

	if (drover_snapshot_begin(source->image, &snapshot) != 0)
		return;
	for (i = 0; i < selection->count; i++) {
		rows = selection_rows(&selection->tables[i], &snapshot, &count);
		for (row = 0; row < count; row++) {
			if (blocks++ > 0)
				fputc('\n', stream);
			print_row_values(stream, source->image,
			    &selection->tables[i], rows[row]);
		}
		free(rows);
	}
}

void
output_list(FILE *stream, const struct stat_selection *selection)
{
	static const char *const semantics[] = { "id", "state", "gauge",
	    "counter" };
	const struct selection_table *table;
	const struct drover_column *column;
	char name[VALUE_BYTES], help[VALUE_BYTES], unit[VALUE_BYTES];
	char dotted[VALUE_BYTES];
	uint32_t i, j;

	for (i = 0; i < selection->count; i++) {
		table = &selection->tables[i];
		text_clean(help, sizeof(help), table->table.help);
		text_clean(name, sizeof(name), table->table.name);
		fprintf(stream, "%s%s: %s\n", i > 0 ? "\n" : "", name, help);
		for (j = 0; j < table->count; j++) {
			column = &table->columns[j];
			text_clean(unit, sizeof(unit), column->unit);
			text_clean(help, sizeof(help), column->help);
			snprintf(dotted, sizeof(dotted), "%s.%s",
			    table->table.name, column->name);
			text_clean(name, sizeof(name), dotted);
			fprintf(stream, "%-28s %-8s %-12s %s\n", name,
			    (unsigned int)column->semantics < 4 ?
			    semantics[column->semantics] : "?", unit, help);
		}
	}
}

void
output_event(FILE *stream, const struct drover_event *event)
{
	char when[VALUE_BYTES], node[VALUE_BYTES], kind[VALUE_BYTES];
	char object[VALUE_BYTES], text[VALUE_BYTES];

	figure_time(when, event->time_ns);
	text_clean(node, sizeof(node), event->node);
	text_clean(kind, sizeof(kind), event->kind);
	text_clean(object, sizeof(object), event->object);
	text_clean(text, sizeof(text), event->text);
	fprintf(stream, "%s %s %-8s %-16s %s%s%s\n", when, node,
	    severity_word(event->severity), kind, object,
	    object[0] != '\0' && text[0] != '\0' ? " " : "", text);
}
