#include "terminal_table.h"

#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>

#include "aligned.h"
#include "lib/str.h"
#include "lib/util.h"
#include "list.h"
#include "text.h"
#include "text/request_routine.h"
#include "text/request_text.h"
#include "when.h"

#define WIDTH_DEFAULT	80
#define GAP		2
/* A reason is wrapped within its column only if that has this width. */
#define WRAP_WIDTH_MIN	36
/* A reason of up to this width displaces minor columns too. */
#define SHORT_WIDTH_MAX	16
#define CELL_BYTES	8192
#define NOTE_BYTES	2048

enum column_role { ROLE_REASON, ROLE_ESSENTIAL, ROLE_MINOR, ROLE_DETAIL };

static const struct rule {
	const char	*table, *column, *title;
	enum column_role role;
} rules[] = {
#define COLUMN(table, column, ROLE, title)				\
	{ table, column, title, ROLE_##ROLE },
#include "terminal_columns.def"
};

static const struct {
	const char	*table, *column, *word, *text;
} words[] = {
#define WORD(table, column, word, text)	{ table, column, word, text },
#include "terminal_columns.def"
};

struct shown_column {
	int		 index;		/* in the table */
	enum column_role role;
	char		 title[TABLE_TITLE_BYTES];
	int		 width;
	bool		 is_figure, is_time, has_value, varies;
};

struct fitting {
	const struct terminal	*terminal;
	const char		*name;
	const struct text_table	*table;
	struct shown_column	 columns[LIST_COLUMNS_MAX];
	int			 count;
	struct shown_column	 reason;	/* has no value if absent */
	char			 constant[NOTE_BYTES], dropped[NOTE_BYTES];
};

int
terminal_get_width(FILE *stream)
{
	struct winsize size = { .ws_col = 0 };

	return ioctl(fileno(stream), TIOCGWINSZ, &size) == 0 &&
	    size.ws_col > 0 ? size.ws_col : WIDTH_DEFAULT;
}

static const struct rule *
find_rule(const char *table, const char *column)
{
	for (size_t i = 0; i < ARRAY_SIZE(rules); i++)
		if (strcmp(rules[i].column, column) == 0 &&
		    (rules[i].table[0] == '*' ||
		    strcmp(rules[i].table, table) == 0))
			return &rules[i];
	return NULL;
}

/* Decode the integers that stand for a time or a duration. */
static struct value
read_value(const struct text_table *table, size_t row, int index)
{
	const struct column *column = &table->columns.column[index];
	struct value value = table->get(table->source, row, index);

	if (value.type != VALUE_INTEGER)
		return value;
	if (column->style == STYLE_TIME_MS &&
	    __builtin_mul_overflow(value.integer, NS_PER_MS, &value.time_ns))
		return (struct value){ .type = VALUE_MISSING };
	if (column->style == STYLE_TIME_MS || column->style == STYLE_TIME_NS)
		value.type = VALUE_TIME;
	else if (str_has_suffix(column->name, "_ms"))
		value = (struct value){ .type = VALUE_REAL, .unit = UNIT_ms,
			.real = (double)value.integer };
	return value;
}

static const char *
format_time(char text[CELL_BYTES], int64_t time_ns, time_t now)
{
	time_t seconds = (time_t)(time_ns / NS_PER_S);
	struct tm then, today;

	if (time_ns == 0 || localtime_r(&seconds, &then) == NULL ||
	    localtime_r(&now, &today) == NULL)
		return "-";
	if (then.tm_year != today.tm_year)
		return when_format_bare(text, when_local, "%F", seconds);
	/* A date without a year would be read back as one in the past. */
	return when_format(text, when_local, then.tm_yday == today.tm_yday ?
	    "%T" : seconds > now ? "%F %H:%M" : "%m-%d %H:%M", seconds, now);
}

/* Return the text of a cell, which need not be in the buffer. */
static const char *
format_cell(const struct fitting *layout, size_t row, int index,
    char text[CELL_BYTES])
{
	const struct column *column = &layout->table->columns.column[index];
	struct value value = read_value(layout->table, row, index);

	if (value.type == VALUE_TIME)
		return format_time(text, value.time_ns, layout->terminal->now);
	for (size_t i = 0; i < ARRAY_SIZE(words); i++)
		if (strcmp(words[i].table, layout->name) == 0 &&
		    strcmp(words[i].column, column->name) == 0 &&
		    strcmp(words[i].word, value_format(text, CELL_BYTES, &value,
		    column->style)) == 0)
			value = (struct value){ .type = VALUE_TEXT,
				.text = words[i].text };
	return value_format(text, CELL_BYTES, &value,
	    value.type == VALUE_REAL && value.unit != UNIT_none ? STYLE_SHORT :
	    column->style);
}

static void
measure_column(const struct fitting *layout, struct shown_column *shown)
{
	char first[CELL_BYTES] = "", buffer[CELL_BYTES];
	enum value_type type;
	const char *text;

	for (size_t row = 0; row < layout->table->row_count; row++) {
		type = read_value(layout->table, row, shown->index).type;
		text = format_cell(layout, row, shown->index, buffer);
		if (row == 0)
			str_clip(first, sizeof(first), text);
		shown->width = aligned_width(shown->width, text);
		shown->has_value |= strcmp(text, "-") != 0;
		shown->varies |= strcmp(text, first) != 0;
		shown->is_time |= type == VALUE_TIME;
		shown->is_figure |= type == VALUE_REAL ||
		    (type == VALUE_INTEGER && shown->index > 0);
	}
}

/* Name the zone of a column, unless it is UTC. */
static void
add_zone(char title[TABLE_TITLE_BYTES], time_t now)
{
	struct tm today;

	if (localtime_r(&now, &today) != NULL && today.tm_gmtoff != 0)
		str_add(title, TABLE_TITLE_BYTES, " %s",
		    CLIP(today.tm_zone, 8));
}

static struct shown_column
describe_column(const struct fitting *layout, int index)
{
	const struct column *column = &layout->table->columns.column[index];
	const struct rule *rule = find_rule(layout->name, column->name);
	struct shown_column shown = { .index = index, .role = rule != NULL ?
	    rule->role : index == 0 ? ROLE_ESSENTIAL : ROLE_MINOR };
	char *underscore;

	measure_column(layout, &shown);
	str_clip(shown.title, sizeof(shown.title),
	    rule != NULL && rule->title != NULL ? rule->title : column->title);
	while ((underscore = strchr(shown.title, '_')) != NULL)
		*underscore = ' ';
	if (shown.is_time)
		add_zone(shown.title, layout->terminal->now);
	shown.width = aligned_width(shown.width, shown.title);
	/* "refused" is a sentence in one table, and a count in another. */
	if (shown.role == ROLE_REASON && shown.is_figure)
		shown.role = ROLE_MINOR;
	return shown;
}

static void
remove_column(struct fitting *layout, int place)
{
	layout->count--;
	memmove(&layout->columns[place], &layout->columns[place + 1],
	    (size_t)(layout->count - place) * sizeof(*layout->columns));
}

static bool
is_constant(const struct fitting *layout, const struct shown_column *shown)
{
	return layout->table->row_count > 1 && !shown->varies &&
	    shown->role >= ROLE_MINOR && !shown->is_figure && !shown->is_time;
}

static void
select_columns(struct fitting *layout)
{
	struct shown_column shown;
	char text[CELL_BYTES];

	for (int i = 0; i < layout->table->columns.count; i++) {
		shown = describe_column(layout, i);
		if (!shown.has_value && layout->table->row_count > 0)
			continue;
		if (!is_constant(layout, &shown))
			layout->columns[layout->count++] = shown;
		else
			str_add(layout->constant, NOTE_BYTES, "%s%s %s",
			    layout->constant[0] != '\0' ? ", " : "",
			    shown.title, format_cell(layout, 0, i, text));
	}
}

/* Only the longest reason can be wrapped.  Any others stay in their columns. */
static void
separate_reason(struct fitting *layout)
{
	int found = 0;

	for (int i = 1; i < layout->count; i++)
		if (layout->columns[i].role == ROLE_REASON &&
		    layout->columns[i].has_value && (found == 0 ||
		    layout->columns[i].width >= layout->columns[found].width))
			found = i;
	if (found == 0)
		return;
	layout->reason = layout->columns[found];
	remove_column(layout, found);
}

/* Return the width that the columns leave for the reason, after a gap. */
static int
get_spare_width(const struct fitting *layout)
{
	int spare = layout->terminal->width;

	for (int i = 0; i < layout->count; i++)
		spare -= layout->columns[i].width + GAP;
	return spare;
}

/* Drop columns of a role, from the right, until this width is left. */
static void
drop_columns(struct fitting *layout, enum column_role role, int wanted)
{
	char later[NOTE_BYTES];

	for (int i = layout->count - 1; i >= 0; i--) {
		if (layout->columns[i].role != role ||
		    get_spare_width(layout) >= wanted)
			continue;
		str_clip(later, sizeof(later), layout->dropped);
		str_fmt(layout->dropped, NOTE_BYTES, "%s%s%s",
		    layout->columns[i].title, later[0] != '\0' ? ", " : "",
		    CLIP(later, NOTE_BYTES / 2));
		remove_column(layout, i);
	}
}

/* Return the length of the first line of a text, broken at a space if any. */
static size_t
measure_line(const char *text, int width)
{
	const char *end = text, *next = text, *space = NULL;
	uint32_t code;

	for (; (code = text_next(&next)) != 0; end = next) {
		if (code == ' ' && end > text)
			space = end;
		width -= text_columns_of(code, MB_CUR_MAX == 1);
		if (width < 0 && end > text)
			return (size_t)((space != NULL ? space : end) - text);
	}
	return (size_t)(end - text);
}

/* Finish a line whose first "indent" columns are already printed. */
static void
print_wrapped(const struct terminal *terminal, int indent, const char *text)
{
	size_t length;

	for (;;) {
		length = measure_line(text, terminal->width - indent);
		fprintf(terminal->stream, "%.*s\n", (int)length, text);
		text += length + strspn(text + length, " ");
		if (*text == '\0')
			return;
		fprintf(terminal->stream, "%*s", indent, "");
	}
}

static bool
has_reason_column(const struct fitting *layout)
{
	return layout->reason.has_value && get_spare_width(layout) >=
	    MIN(layout->reason.width, WRAP_WIDTH_MIN);
}

/* Print a row, or the titles if "row" is NULL. */
static void
print_line(const struct fitting *layout, const size_t *row)
{
	const struct terminal *terminal = layout->terminal;
	bool is_beside = has_reason_column(layout);
	const struct shown_column *shown = layout->columns;
	const char *reason = "-";
	char text[CELL_BYTES];

	for (int i = 0; i < layout->count; i++, shown++)
		aligned_print(terminal->stream, &(struct aligned_cell){
		    .width = shown->width, .figure = shown->is_figure,
		    .last = i + 1 == layout->count && !is_beside }, i == 0,
		    row == NULL ? shown->title :
		    format_cell(layout, *row, shown->index, text));
	if (row != NULL && layout->reason.has_value)
		reason = format_cell(layout, *row, layout->reason.index, text);
	if (is_beside) {
		fprintf(terminal->stream, "%*s", GAP, "");
		print_wrapped(terminal, terminal->width -
		    get_spare_width(layout),
		    row == NULL ? layout->reason.title : reason);
	} else if (strcmp(reason, "-") != 0) {
		fprintf(terminal->stream, "\n%*s", 2 * GAP, "");
		print_wrapped(terminal, 2 * GAP, reason);
	} else {
		fputc('\n', terminal->stream);
	}
}

static void
print_notes(const struct fitting *layout)
{
	char text[2 * NOTE_BYTES + 32] = "";

	if (layout->constant[0] != '\0')
		str_fmt(text, sizeof(text), "(all: %s", layout->constant);
	if (layout->dropped[0] != '\0' && layout->table->row_count > 0)
		str_add(text, sizeof(text), "%sno room for: %s",
		    text[0] != '\0' ? "; " : "(", layout->dropped);
	if (text[0] == '\0')
		return;
	str_add(text, sizeof(text), ")");
	print_wrapped(layout->terminal, 0, text);
}

void
terminal_print_table(const struct terminal *terminal, const char *name,
    const struct text_table *table)
{
	struct fitting layout = { .terminal = terminal, .name = name,
		.table = table };
	int wanted;

	tzset();
	select_columns(&layout);
	separate_reason(&layout);
	wanted = layout.reason.has_value ? layout.reason.width : -GAP;
	drop_columns(&layout, ROLE_DETAIL, wanted);
	drop_columns(&layout, ROLE_MINOR,
	    wanted <= SHORT_WIDTH_MAX ? wanted : -GAP);
	if (layout.count > 0) {
		print_line(&layout, NULL);
		for (size_t row = 0; row < table->row_count; row++)
			print_line(&layout, &row);
	}
	print_notes(&layout);
}
