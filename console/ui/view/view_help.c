/*
 * The Help screen starts with one page of tabs and common keys.  All keys and
 * commands follow, generated from their tables.
 */

#include <string.h>

#include "lib/str.h"
#include "lib/util.h"
#include "state/command_table.h"
#include "state/ui.h"
#include "view/view.h"

#define INDENT		15
#define SIGN_WIDTH	9	/* of the first column in signs[] */

#define WIDE		60	/* width needed for the full layout */

/* For an entry, the item's key is the offset of the row in the wrapped text. */
enum kind { KIND_TITLE, KIND_TAB, KIND_GLYPH, KIND_SIGN, KIND_KEY,
	KIND_COMMAND, KIND_VERB };

enum title { TITLE_NONE, TITLE_TABS, TITLE_COMMON, TITLE_MORE, TITLE_HERE,
	TITLE_KEYS, TITLE_COMMANDS, TITLE_VERBS, TITLE_SIGNS };

static const char *const titles[] = {"",
	"TABS and their details; Tab and Shift-Tab switch between tabs",
	"COMMON KEYS",
	"PgDn shows all keys, and End the symbols and terms.",
	"KEYS of the previous screen", "KEYS of other screens",
	"COMMANDS; the name of a screen, such as :events, is also one",
	"VERBS, as in droverctl(8)", "SYMBOLS AND TERMS"};

/* With the tabs, these fill a terminal of 80 by 24. */
static const enum key common_keys[] = {KEY_ENTER, KEY_BACK, KEY_SEARCH,
	KEY_APPROVE, KEY_ROLLBACK, KEY_LOG, KEY_MANUAL, KEY_TIME, KEY_COMMAND,
	KEY_QUIT};

static const char *const meanings[GLYPHS] = {
#define GLYPH(NAME, code, ascii, meaning)	meaning,
#include "draw/glyphs.def"
#undef GLYPH
};

static const char *const signs[] = {
	"LIVE     droverd is publishing; the time is this machine's",
	"HUNG     droverd is running but not responding",
	"DEAD     droverd exited unexpectedly; showing its last values",
	"CLOSED   droverd was stopped; showing its last values",
	"LOST     no response from the remote droverd for the time shown",
	"replica  a model on one backend",
	"slot     a backend's capacity for one request at a time",
	"backend  a model server, such as one Ollama",
	"context  the number of tokens that a model can hold for one request",
	"p95      95% of the requests were faster than this",
	"voter    a node with a vote; a majority must be reachable",
	"plan     a repair that drover proposes; drover(7) has more terms",
	"52+      at least 52; the exact value is not known",
	"read 9%+ the server has processed at least 9% of the prompt",
	"!word    a severity: info, warning, minor, major or critical",
	"-        unknown or not applicable; never means zero",
};
#define SIGNS	ARRAY_SIZE(signs)

static void
format_term(const struct item *item, char *text, size_t size)
{
	const char *name = "", *arguments = "";

	if (item->kind == KIND_KEY) {
		str_clip(text, size, keys[item->index].keys);
		return;
	}
	if (item->kind == KIND_COMMAND) {
		name = commands[item->index].name;
		arguments = commands[item->index].arguments;
	} else {
		name = verbs[item->index].name;
		arguments = verbs[item->index].arguments;
	}
	str_fmt(text, size, ":%s %s", name, arguments);
}

static const char *
get_help(const struct item *item)
{
	if (item->kind == KIND_KEY)
		return keys[item->index].help;
	return item->kind == KIND_COMMAND ? commands[item->index].help :
	    verbs[item->index].help;
}

/* Return the column at which the item's help text starts. */
static int
help_column(int width, const struct item *item)
{
	int column = width < WIDE ? 12 : INDENT, end;
	char left[64];

	if (item->kind != KIND_KEY && width >= WIDE)
		column += 11;
	format_term(item, left, sizeof(left));
	end = 4 + (int)strlen(left);
	return end > column ? end : column;
}

/* Return the previous screen, or SCREEN_HELP if there is none. */
static enum screen
previous_screen(const struct ui *ui)
{
	return ui->back_count == 0 ? SCREEN_HELP : ui->back[ui->back_count - 1];
}

/* Add one item for each row of the wrapped help text. */
static void
add_entry(const struct ui *ui, struct ui_list *list, enum kind kind,
    uint32_t index)
{
	struct item item = {kind, index, 0};
	const char *text = get_help(&item);
	int columns = ui->width - help_column(ui->width, &item), bytes;

	do {
		list_add(list, kind, index, item.key);
		bytes = grid_fit(text + item.key, columns,
		    ui->glyphs == GLYPH_MODE_ASCII);
		item.key += (uint64_t)bytes;
		item.key += strspn(text + item.key, " ");
	} while (bytes > 0 && text[item.key] != '\0');
}

/* List screen-specific keys before global ones. */
static void
add_keys(const struct ui *ui, struct ui_list *list, bool here)
{
	uint32_t i;
	int general;

	for (general = 0; general < 2; general++)
		for (i = 0; i < KEYS; i++)
			if ((*keys[i].screens == '-') == (general == 1) &&
			    key_on_screen((enum key)i,
			    previous_screen(ui)) == here)
				add_entry(ui, list, KIND_KEY, i);
}

static void
add_title(struct ui_list *list, enum title title)
{
	list_add(list, KIND_TITLE, TITLE_NONE, 0);
	list_add(list, KIND_TITLE, title, 0);
}

static void
help_items(const struct ui_data *data, const struct ui *ui,
    struct ui_list *list)
{
	uint32_t i;

	(void)data;
	list_add(list, KIND_TITLE, TITLE_TABS, 0);
	for (i = 0; i < SCREENS; i++)
		if (screen_is_tab((enum screen)i))
			list_add(list, KIND_TAB, i, 0);
	add_title(list, TITLE_COMMON);
	for (i = 0; i < ARRAY_SIZE(common_keys); i++)
		add_entry(ui, list, KIND_KEY, common_keys[i]);
	add_title(list, TITLE_MORE);
	add_title(list, TITLE_HERE);
	add_keys(ui, list, true);
	add_title(list, TITLE_KEYS);
	add_keys(ui, list, false);
	add_title(list, TITLE_COMMANDS);
	for (i = 0; i < COMMANDS; i++)
		if (commands[i].help[0] != '\0')
			add_entry(ui, list, KIND_COMMAND, i);
	add_title(list, TITLE_VERBS);
	for (i = 0; i < VERBS; i++)
		if (verb_is_offered(&verbs[i]) &&
		    !command_exists(verbs[i].name))
			add_entry(ui, list, KIND_VERB, i);
	add_title(list, TITLE_SIGNS);
	for (i = 0; i < SIGNS; i++)
		list_add(list, KIND_SIGN, i, 0);
	for (i = 0; i < GLYPHS; i++)
		if (meanings[i][0] != '\0')
			list_add(list, KIND_GLYPH, i, 0);
}

static void
help_text(const struct ui_data *data, const struct ui *ui,
    const struct item *item, char *text, size_t size)
{
	char left[64];

	(void)data;
	(void)ui;
	*text = '\0';
	if (item->kind == KIND_GLYPH)
		str_clip(text, size, meanings[item->index]);
	if (item->kind == KIND_SIGN)
		str_clip(text, size, signs[item->index]);
	if (item->kind < KIND_KEY)
		return;
	format_term(item, left, sizeof(left));
	str_fmt(text, size, "%s %s", item->key == 0 ? left : "",
	    get_help(item) + item->key);
}

/* Draw a tab and its details, with their keys. */
static void
draw_tab(enum screen tab, struct grid *grid, int y)
{
	int x = 2;

	for (enum screen i = tab; i < SCREENS && screen_tabs[i] == tab; i++) {
		if (screen_keys[i] == 0)
			continue;
		grid_put(grid, y, x, ROLE_KEY, (uint32_t)screen_keys[i]);
		x += 4 + grid_rest(grid, y, x + 2, i == tab ? ROLE_NAME :
		    ROLE_TEXT, screen_titles[i]);
		x = MAX(x, INDENT);
	}
}

static void
draw_glyph(enum glyph glyph, struct grid *grid, int y)
{
	grid_glyph(grid, y, 2, ROLE_TEXT, glyph);
	grid_rest(grid, y, 2 + SIGN_WIDTH, ROLE_TEXT, meanings[glyph]);
}

static void
draw_item(const struct item *item, struct grid *grid, int y)
{
	const char *text;
	char left[64], row[512];
	int x;

	if (item->kind == KIND_TITLE)
		grid_rest(grid, y, 0, ROLE_HEAD, titles[item->index]);
	else if (item->kind == KIND_TAB)
		draw_tab((enum screen)item->index, grid, y);
	else if (item->kind == KIND_GLYPH)
		draw_glyph((enum glyph)item->index, grid, y);
	else if (item->kind == KIND_SIGN)
		grid_rest(grid, y, 2, ROLE_TEXT, signs[item->index]);
	if (item->kind < KIND_KEY)
		return;
	x = help_column(grid->width, item);
	format_term(item, left, sizeof(left));
	if (item->key == 0)
		grid_rest(grid, y, 2, ROLE_KEY, left);
	text = get_help(item) + item->key;
	str_fmt(row, sizeof(row), "%.*s", grid_fit(text, grid->width - x,
	    grid->mode == GLYPH_MODE_ASCII), text);
	grid_rest(grid, y, x, ROLE_TEXT, row);
}

static void
help_draw(const struct ui_data *data, const struct ui *ui, struct grid *grid)
{
	const struct ui_list *list = &ui->list[SCREEN_HELP];
	int i, y = frame_top(ui);

	(void)data;
	for (i = 0; i < list->page && list->top + i < list->count; i++)
		draw_item(&list->items[list->top + i], grid, y + i);
}

static bool
help_key(struct ui *ui, enum key key)
{
	return key == KEY_QUIT && view_leave(ui);
}

const struct view view_HELP = {
	.letter = 'H',
	.scrolls = true,
	.offline = true,
	.items = help_items,
	.text = help_text,
	.draw = help_draw,
	.manual = "drover(1)",
	.key = help_key,
};
