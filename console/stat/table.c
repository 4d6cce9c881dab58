/* Human-readable output: tables, lists, events and the writer's state. */
#include <ctype.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "event_records.h"
#include "fault_text.h"
#include "gpu_use.h"
#include "lib/str.h"
#include "droverstat.h"
#include "text.h"
#include "segment_value.h"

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
	str_clip(state, sizeof(state), drover_liveness_name(source->liveness));
	to_upper_case(state);
	if (source->liveness == DROVER_WRITER_IMAGE) {
		fprintf(stream, "%s %s\n", state, source->path);
		return;
	}
	if (isnan(source->silent_seconds))
		str_clip(since, sizeof(since), "before the last reboot");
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

/* The source of a printed table. */
struct selected_rows {
	const struct drover_segment	*segment;
	const struct drover_column	*columns;
	const void			**rows;
	char				 buffer[VALUE_BYTES];
};

static struct value
get_cell(void *source, size_t row, int column)
{
	struct selected_rows *rows = source;
	struct value value = segment_value_read(rows->segment,
	    &rows->columns[column], rows->rows[row], rows->buffer);

	if (value.type == VALUE_TEXT &&
	    gpu_use_is_blank(rows->columns[column].name, value.text))
		value.text = "";
	return value;
}

/* Collect the rows of a selected table.  The caller frees rows->rows. */
static struct text_table
open_table(const struct selection_table *selected,
    const struct drover_snapshot *snapshot, struct selected_rows *rows)
{
	uint32_t count;

	rows->columns = selected->columns;
	rows->rows = selection_rows(selected, snapshot, &count);
	return (struct text_table){
		.columns = { selected->formats, (int)selected->count },
		.row_count = count,
		.get = get_cell,
		.source = rows,
		.placed = selected->placed,
	};
}

/* An empty table is omitted unless it is the only one selected. */
void
output_table(FILE *stream, const struct stat_source *source,
    struct stat_selection *selection)
{
	struct selected_rows rows = { .segment = source->image };
	struct drover_snapshot snapshot;
	uint32_t blocks = 0;

	if (drover_snapshot_begin(source->image, &snapshot) != 0)
		return;
	for (uint32_t i = 0; i < selection->count; i++) {
		struct selection_table *selected = &selection->tables[i];
		struct text_table table =
		    open_table(selected, &snapshot, &rows);

		for (uint32_t j = 0; j < selected->count; j++)
			selected->formats[j].optional = !selected->chosen;
		if (table.row_count > 0 || selection->count == 1) {
			if (blocks++ > 0)
				fputc('\n', stream);
			table_print(stream, &table);
		}
		free(rows.rows);
	}
}

void
output_follow(FILE *stream, const struct stat_source *source,
    struct stat_selection *selection, bool with_heading)
{
	struct selected_rows rows = { .segment = source->image };
	struct drover_snapshot snapshot;
	char now[VALUE_BYTES];

	if (drover_snapshot_begin(source->image, &snapshot) != 0)
		return;
	figure_time(now, source->time_ns);
	for (uint32_t i = 0; i < selection->count; i++) {
		struct selection_table *selected = &selection->tables[i];
		struct text_table table =
		    open_table(selected, &snapshot, &rows);

		table_measure(&table);
		/* Columns never shrink, so that successive lines align. */
		for (int j = 0; j < table.placed_count; j++)
			selected->formats[table.placed[j].column].width =
			    table.placed[j].width;
		if (with_heading || selection->count > 1) {
			fputs("TIME      ", stream);
			table_print_titles(stream, &table);
		}
		for (size_t row = 0; row < table.row_count; row++) {
			fprintf(stream, "%s  ", CLIP(strlen(now) > 11 ?
			    now + 11 : now, 8));
			table_print_row(stream, &table, row);
		}
		free(rows.rows);
	}
}

/* Print the table name and the values of the row's identifying columns. */
static void
print_row_title(FILE *stream, const struct drover_segment *segment,
    const struct drover_table *table, const void *row)
{
	struct drover_column column;
	char buffer[VALUE_BYTES], text[VALUE_BYTES];
	struct value value;
	uint32_t i;

	text_clean(text, sizeof(text), table->name);
	fputs(text, stream);
	for (i = 0; i < table->columns; i++) {
		if (drover_column_describe(segment, table->index, i,
		    &column) != 0 ||
		    column.semantics != DROVER_SEMANTICS_ID)
			continue;
		value = segment_value_read(segment, &column, row, buffer);
		value_format(text, sizeof(text), &value, STYLE_ROUNDED);
		fprintf(stream, " %s", text);
	}
	fputc('\n', stream);
}

static void
print_row_values(FILE *stream, const struct drover_segment *segment,
    const struct selection_table *table, const void *row)
{
	char buffer[VALUE_BYTES], text[VALUE_BYTES];
	struct value value;

	print_row_title(stream, segment, &table->table, row);
	for (uint32_t i = 0; i < table->count; i++) {
		value = segment_value_read(segment, &table->columns[i], row,
		    buffer);
		value_format(text, sizeof(text), &value, STYLE_EXACT);
		fputs("  ", stream);
		table_print_pair(stream, 24, table->columns[i].name, text);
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
			str_fmt(dotted, sizeof(dotted), "%s.%s",
			    table->table.name, column->name);
			text_clean(name, sizeof(name), dotted);
			fprintf(stream, "%-28s %-8s %-12s %s\n", name,
			    (unsigned int)column->semantics < 4 ?
			    semantics[column->semantics] : "?", unit, help);
		}
	}
}

void
output_event(FILE *stream, const struct drover_event *event,
    const char *whole_text)
{
	char when[VALUE_BYTES], node[VALUE_BYTES], kind[VALUE_BYTES];
	char object[VALUE_BYTES], text[EVENT_FULL_BYTES];

	figure_time(when, event->time_ns);
	text_clean(node, sizeof(node), event->node);
	text_clean(kind, sizeof(kind), event->kind);
	text_clean(object, sizeof(object), event->object);
	text_clean(text, sizeof(text), whole_text);
	fprintf(stream, "%s %s %-8s %-16s %s%s%s\n", when, node,
	    severity_word(event->severity), kind, object,
	    object[0] != '\0' && text[0] != '\0' ? " " : "", text);
}
