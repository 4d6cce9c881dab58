#include <errno.h>
#include <string.h>
#include <strings.h>

#include "draw/theme.h"
#include "input/input.h"
#include "lib/str.h"
#include "lib/words.h"
#include "option.h"
#include "state/ui.h"
#include "view/nodes.h"
#include "view/view.h"

#define WORDS_MOST	64

static int
report_error(struct ui *ui, const char *what, const char *word)
{
	ui_say(ui, true, "%s: %s", what, word);
	return -EINVAL;
}

/* Store the argument of a command that takes the rest of the line. */
static int
store_argument(struct ui *ui, char to[UI_LINE_BYTES], const char *argument)
{
	if (strlen(argument) >= UI_LINE_BYTES) {
		ui_say(ui, true, "the argument must have at most %d bytes",
		    UI_LINE_BYTES - 1);
		return -EINVAL;
	}
	str_set(to, UI_LINE_BYTES, argument);
	return 0;
}

static int
set_sort(struct ui *ui, int count, char **words)
{
	const struct table_view *sheet = views[ui->screen]->sheet;
	enum screen screen = sheet == NULL ? SCREEN_NODES : ui->screen;
	struct order *order = &ui->order[screen];
	int column = count < 2 ? -1 : sheet == NULL ?
	    node_column_find(words[1]) : table_view_find(sheet, words[1]);

	if (column < 0 || (sheet == NULL && column == NODE_COLUMN_TREND))
		return report_error(ui, "sort: no such column",
		    count > 1 ? words[1] : "(none)");
	if (count > 2 && strcmp(words[2], "up") != 0 &&
	    strcmp(words[2], "down") != 0)
		return report_error(ui, "sort: expected up or down, got",
		    words[2]);
	if (count > 2)
		order->descending = strcmp(words[2], "down") == 0;
	else
		order->descending = sheet == NULL ?
		    node_column_falls(column) :
		    !table_view_is_text(sheet, column);
	order->column = column;
	ui->list[screen].frozen = 0;
	list_begin(&ui->list[screen]);
	ui->want |= WANT_SAVE;
	return 0;
}

static int
set_columns(struct ui *ui, int count, char **words)
{
	int columns[UI_COLUMNS], i;

	if (count - 1 > UI_COLUMNS)
		return report_error(ui, "columns", "too many");
	for (i = 1; i < count; i++) {
		columns[i - 1] = node_column_find(words[i]);
		if (columns[i - 1] < 0)
			return report_error(ui, "columns: no such column",
			    words[i]);
	}
	memcpy(ui->columns, columns, (size_t)(count - 1) * sizeof(int));
	ui->column_count = count - 1;
	ui->want |= WANT_SAVE;
	return 0;
}

static int
set_trend(struct ui *ui, int count, char **words)
{
	int column = count > 1 ? node_column_find(words[1]) : -1;

	if (column < NODE_COLUMN_METRIC)
		return report_error(ui, "trend: no such metric",
		    count > 1 ? words[1] : "(none)");
	ui->trend = column - NODE_COLUMN_METRIC;
	ui->want |= WANT_SAVE;
	return 0;
}

static int
set_theme(struct ui *ui, int count, char **words)
{
	int theme = count < 2 ? -1 :
	    words_find(theme_names, THEMES, words[1], strcasecmp);

	if (theme < 0)
		return report_error(ui,
		    "theme: expected default, safe, light, mono or own, got",
		    count > 1 ? words[1] : "(none)");
	if (theme == THEME_OWN && settings_load_theme(ui) != 0)
		return -EINVAL;
	ui->theme = ui->saved.theme = theme;
	ui->want |= WANT_SAVE | WANT_REDRAW;
	return 0;
}

static int
set_glyphs(struct ui *ui, int count, char **words)
{
	int mode = count < 2 ? -1 : words_find(glyph_mode_names,
	    GLYPH_MODE_COUNT, words[1], strcasecmp);

	if (mode < 0)
		return report_error(ui,
		    "glyphs: expected braille, sextant, block or ascii, got",
		    count > 1 ? words[1] : "(none)");
	ui->saved.glyphs = mode;
	ui->glyphs = (enum glyph_mode)mode;
	ui->want |= WANT_SAVE;
	return 0;
}

static int
set_mouse(struct ui *ui, int count, char **words)
{
	static const char *const states[] = {"off", "on"};
	int state = count < 2 ? -1 :
	    words_find(states, 2, words[1], strcasecmp);

	if (state < 0)
		return report_error(ui, "mouse: expected on or off, got",
		    count > 1 ? words[1] : "(none)");
	ui->saved.mouse = state;
	ui->mouse = state == 1;
	ui->want |= WANT_SAVE | WANT_REDRAW;
	return 0;
}

static int
set_times(struct ui *ui, int count, char **words)
{
	static const char *const zones[] = {"utc", "local"};
	int zone = count < 2 ? -1 : words_find(zones, 2, words[1], strcasecmp);

	if (zone < 0)
		return report_error(ui, "times: expected utc or local, got",
		    count > 1 ? words[1] : "(none)");
	format_set_local(zone == 1);
	ui->saved.local = zone;
	ui->want |= WANT_SAVE;
	return 0;
}

static int
show_man(struct ui *ui, int count, char **words)
{
	char name[MANUAL_NAME_BYTES];

	if (count < 2)
		return report_error(ui, "man", "a page name is required");
	if (str_copy(name, sizeof(name), words[1]) != 0 || (count > 2 &&
	    str_extend(name, sizeof(name), "(%s)", words[2]) != 0))
		return report_error(ui, "no manual page", words[1]);
	ui_show_page(ui, name);
	return 0;
}

static int
draw_graph(struct ui *ui, int count, char **words)
{
	struct graph graph = ui->graph;
	char diagnostic[UI_LINE_BYTES];
	int i, error = 0;

	graph.count = 0;
	graph.mode = GRAPH_PLAIN;
	for (i = 1; error == 0 && i < count; i++)
		error = graph_add(&graph, words[i], ui->subject.node,
		    diagnostic, sizeof(diagnostic));
	if (error != 0) {
		ui_say(ui, true, "graph: %s", diagnostic);
		return -EINVAL;
	}
	if (count > 1) {
		graph_clear(&ui->graph);
		graph.stale = true;
		graph.compare = false;
		ui->graph = graph;
	}
	ui_show(ui, SCREEN_GRAPH);
	return 0;
}

static int
show_capacity(struct ui *ui, int count, char **words)
{
	int64_t span_ms = ui->reports.capacity.in_s * 1000;

	if (count > 1 && verb_span(words[1], &span_ms) != NULL)
		return report_error(ui,
		    "capacity: expected a duration such as 12h or 7d, got",
		    words[1]);
	ui->reports.capacity.in_s = (span_ms - 1) / 1000 + 1;
	ui_show(ui, SCREEN_CAPACITY);
	return 0;
}

/* The remaining commands are screen names. */
static int
show_screen(struct ui *ui, const char *name)
{
	enum screen screen = screen_find(name);

	if (screen == SCREENS)
		return -EINVAL;
	ui_show(ui, screen);
	return 0;
}

static int
run_command(struct ui *ui, enum command command, int count, char **words,
    const char *rest)
{
	switch (command) {
	case COMMAND_NODE:
		if (count > 1)
			ui_show_node(ui, words[1]);
		else
			ui_show(ui, SCREEN_NODE);
		return 0;
	case COMMAND_GRAPH:
		return draw_graph(ui, count, words);
	case COMMAND_CAPACITY:
		return show_capacity(ui, count, words);
	case COMMAND_MODEL:
		if (count < 2)
			return report_error(ui, "model",
			    "a model name is required");
		ui_show_model(ui, words[1]);
		return 0;
	case COMMAND_MAN:
		return show_man(ui, count, words);
	case COMMAND_SORT:
		return set_sort(ui, count, words);
	case COMMAND_COLUMNS:
		return set_columns(ui, count, words);
	case COMMAND_TREND:
		return set_trend(ui, count, words);
	case COMMAND_FILTER:
		return store_argument(ui, ui->filter[ui->screen], rest);
	case COMMAND_FREEZE:
		ui->frozen = !ui->frozen;
		return 0;
	case COMMAND_THEME:
		return set_theme(ui, count, words);
	case COMMAND_GLYPHS:
		return set_glyphs(ui, count, words);
	case COMMAND_MOUSE:
		return set_mouse(ui, count, words);
	case COMMAND_TIMES:
		return set_times(ui, count, words);
	case COMMAND_DUMP:
		if (*rest == '\0')
			return report_error(ui, "dump",
			    "a file name is required");
		if (store_argument(ui, ui->want_path, rest) != 0)
			return -EINVAL;
		ui->want |= WANT_DUMP;
		return 0;
	case COMMAND_AT:
	case COMMAND_INCIDENT:
		if (store_argument(ui, ui->want_path, rest) != 0)
			return -EINVAL;
		ui->want |= command == COMMAND_AT ? WANT_TIME : WANT_EXPORT;
		return 0;
	case COMMAND_QUIT:
		ui->want |= WANT_QUIT;
		return 0;
	default:
		return show_screen(ui, commands[command].name);
	}
}

/* Returns COMMANDS if no command matches, or -1 if several do. */
static int
find_command(const char *word)
{
	size_t length = strlen(word);
	int found = COMMANDS, i;

	/* "q" always means quit, even though other names start with it. */
	if (strcmp(word, "q") == 0)
		return COMMAND_QUIT;
	for (i = 0; i < COMMANDS; i++) {
		if (strcmp(commands[i].name, word) == 0)
			return i;
		if (strncmp(commands[i].name, word, length) != 0)
			continue;
		found = found == COMMANDS ? i : -1;
	}
	return found;
}

static bool
is_whole(int command, const char *word)
{
	return command >= 0 && command < COMMANDS &&
	    (command == COMMAND_QUIT ||
	    strcmp(commands[command].name, word) == 0);
}

/*
 * A name that is both a command and a verb is treated as the verb if it has
 * options, or a second word and arguments, as in "model copy tiny n2".
 */
static bool
is_verb(int count, char **words)
{
	char diagnostic[VERB_DIAGNOSTIC_BYTES];
	int i, used;

	if (count > 2 && verb_find(count, words, &used, diagnostic) != NULL &&
	    used == 2)
		return true;

	for (i = 1; i < count; i++)
		if (words[i][0] == '-')
			return true;
	return false;
}

int
command_find(int count, char **words)
{
	bool whole_verb, verb = verb_line_begins(words[0], &whole_verb);
	int command = find_command(words[0]);

	if (whole_verb && (!is_whole(command, words[0]) ||
	    is_verb(count, words)))
		return COMMANDS;
	if (is_whole(command, words[0]))
		return command;
	if (command == COMMANDS)
		return verb ? COMMANDS : -ENOENT;
	return verb || command < 0 ? -EINVAL : command;
}

/* These commands take the rest of the line verbatim, including quotes. */
static bool
takes_rest(int command)
{
	return command == COMMAND_FILTER || command == COMMAND_DUMP ||
	    command == COMMAND_AT || command == COMMAND_INCIDENT;
}

static int
run_words(struct ui *ui, const char *line)
{
	char copy[COMMAND_LINE_BYTES], *words[WORDS_MOST] = { copy };
	int command, count;

	if (str_copy(copy, sizeof(copy), line) != 0)
		return report_error(ui, "the command is too long", line);
	count = words_split(copy, words, WORDS_MOST);
	if (count < 0)
		return report_error(ui, count == -E2BIG ? "too many words" :
		    "unterminated quote", line);
	command = command_find(count, words);
	if (command == -ENOENT)
		return report_error(ui, "no such command (? for help)",
		    words[0]);
	if (command < 0)
		return report_error(ui, "ambiguous command", words[0]);
	if (command == COMMANDS)
		return verb_line_run(ui, count, words);
	return run_command(ui, (enum command)command, count, words, "");
}

int
command_run(struct ui *ui, const char *line)
{
	char first[UI_LINE_BYTES], *words[1] = {first};
	const char *rest;
	int command;

	line += strspn(line, " \t:");
	if (*line == '\0')
		return 0;
	rest = line + strcspn(line, " \t");
	str_fmt(first, sizeof(first), "%.*s", (int)(rest - line), line);
	command = command_find(1, words);
	if (!takes_rest(command))
		return run_words(ui, line);
	return run_command(ui, (enum command)command, 1, words,
	    rest + strspn(rest, " \t"));
}

/*
 * Unquote one word and advance *at. Returns -EINVAL if a quote is not closed.
 */
static int
parse_word(char **at)
{
	char *from = *at, *to = *at, quote = 0;

	for (; *from != '\0'; from++) {
		if (quote == 0 && (*from == ' ' || *from == '\t'))
			break;
		if (*from == quote && quote != 0)
			quote = 0;
		else if (quote == 0 && (*from == '\'' || *from == '"'))
			quote = *from;
		else if (*from == '\\' && quote != '\'' && from[1] != '\0')
			*to++ = *++from;
		else
			*to++ = *from;
	}
	*at = *from != '\0' ? from + 1 : from;
	*to = '\0';
	return quote == 0 ? 0 : -EINVAL;
}

int
words_split(char *line, char **words, int max)
{
	int count = 0;

	for (line += strspn(line, " \t"); *line != '\0';
	    line += strspn(line, " \t")) {
		if (count == max)
			return -E2BIG;
		words[count++] = line;
		if (parse_word(&line) != 0)
			return -EINVAL;
	}
	return count;
}
