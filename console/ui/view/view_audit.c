/* The Audit screen lists operator actions, and optionally drover's own. */

#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "draw/sign.h"
#include "lib/str.h"
#include "lib/util.h"
#include "reply_detail.h"
#include "state/flow.h"
#include "state/ui.h"
#include "status/sections.h"
#include "text.h"
#include "view/history_parts.h"
#include "view/view.h"

/* An item is an audit record or the trailing "older records" line. */
enum kind { KIND_ROW, KIND_OLDER };

/* The segment holds only the most recent records. */
static const char older[] =
    "older records: press Enter, or use droverctl audit";

/* drover's own records have an actor such as "drover/n1". */
static bool
is_automatic(const struct drover_audit_row *row)
{
	return str_has_prefix(row->actor, "drover/");
}

static const struct drover_audit_row *
audit_row(const struct ui_data *data, const struct item *item)
{
	return data_row(data, DROVER_TABLE_AUDIT, item->index);
}

static void
row_text(const struct drover_audit_row *row, char *text, size_t size)
{
	str_fmt(text, size, "%s %s %s %s %lld %s %s %s",
	    sign_reply(row->reply).word, row->actor, row->verb, row->object,
	    (long long)row->reply, row->before, row->after, row->note);
}

/* Sort by log entry, newest first, and keep the order within an entry. */
static int
compare_records(const void *one, const void *other, void *context)
{
	const struct drover_audit_row *a = audit_row(context, one);
	const struct drover_audit_row *b = audit_row(context, other);

	if (a->id != b->id)
		return a->id < b->id ? 1 : -1;
	return (a->n > b->n) - (a->n < b->n);
}

/* Avoid the key 0, which means "the first row". */
static uint64_t
get_key(const struct drover_audit_row *row)
{
	return ((uint64_t)row->id << 8 | (uint8_t)row->n) + 1;
}

void
view_show_audit(struct ui *ui, const struct drover_audit_row *row)
{
	ui_show(ui, SCREEN_AUDIT);
	ui->timeline.audit_all |= is_automatic(row);
	ui->filter[SCREEN_AUDIT][0] = '\0';
	ui->list[SCREEN_AUDIT].cursor_key = get_key(row);
}

static void
audit_items(const struct ui_data *data, const struct ui *ui,
    struct ui_list *list)
{
	char text[1024];

	ROW_EACH(row, data, audit) {
		row_text(row, text, sizeof(text));
		if ((ui->timeline.audit_all || !is_automatic(row)) &&
		    text_contains(text, ui->filter[SCREEN_AUDIT]))
			list_add(list, KIND_ROW, data_slot(data,
			    DROVER_TABLE_AUDIT, row), get_key(row));
	}
	if (list->count == 0)
		return;
	qsort_r(list->items, (size_t)list->count, sizeof(*list->items),
	    compare_records, (void *)data);
	if (ui->filter[SCREEN_AUDIT][0] == '\0')
		list_add(list, KIND_OLDER, UINT32_MAX, UINT64_MAX);
}

static void
audit_text(const struct ui_data *data, const struct ui *ui,
    const struct item *item, char *text, size_t size)
{
	const struct drover_audit_row *row = audit_row(data, item);

	(void)ui;
	str_clip(text, size, older);
	if (row != NULL)
		row_text(row, text, size);
}

/* Draw "before -> after", or the reason for a refusal. */
static void
draw_change(const struct drover_audit_row *row, struct grid *grid, int y, int x)
{
	char detail[256];

	if (row->reply >= 3000) {
		reply_detail(row->reply, row->note, row->have, row->need,
		    detail, sizeof(detail));
		x += grid_rest(grid, y, x, ROLE_MINOR, reply_text(row->reply));
		if (detail[0] != '\0')
			grid_print(grid, y, x, ROLE_TEXT, ": %s", detail);
		return;
	}
	if (row->before[0] == '\0' && row->after[0] == '\0') {
		grid_rest(grid, y, x, ROLE_DIM, reply_text(row->reply));
		return;
	}
	if (row->before[0] != '\0') {
		x += 3 + grid_rest(grid, y, x, ROLE_DIM, row->before);
		grid_glyph(grid, y, x - 2, ROLE_DIM, GLYPH_ARROW);
	}
	grid_rest(grid, y, x, ROLE_TEXT, row->after[0] != '\0' ? row->after :
	    "-");
}

/* Return by how much the columns of the actor and the action are widened. */
static int
get_extra_width(const struct grid *grid)
{
	return MIN(MAX(grid->width - 100, 0) / 4, 10);
}

static void
draw_row(const struct drover_audit_row *row, struct grid *grid, int y)
{
	struct sign sign = sign_reply(row->reply);
	int x = 2, extra = get_extra_width(grid);

	if (grid->width < VIEW_WIDE) {
		x += 1 +
		    grid_text(grid, y, x, 8, ROLE_DIM, FORMAT_CLOCK(row->time));
		x += 1 + grid_glyph(grid, y, x, sign.role, sign.glyph);
		x += 1 + grid_text(grid, y, x, 13, ROLE_TEXT, row->verb);
		grid_rest(grid, y, x, ROLE_NAME, row->object);
		return;
	}
	grid_text(grid, y, x, 15, ROLE_DIM, FORMAT_DATE(row->time));
	grid_glyph(grid, y, x + 16, sign.role, sign.glyph);
	grid_text(grid, y, x + 18, 9 + extra, ROLE_NAME, row->actor);
	grid_text(grid, y, x + 28 + extra, 13 + extra, ROLE_TEXT, row->verb);
	x += 42 + 2 * extra;
	x += grid_text(grid, y, x, 24, ROLE_NAME, row->object);
	draw_change(row, grid, y, x + grid_rest(grid, y, x, ROLE_DIM, ": "));
}

static void
draw_outcome(const struct drover_audit_row *row, struct grid *grid, int y)
{
	struct sign sign = sign_reply(row->reply);
	int x = sign_draw(sign, grid, y, 0, grid->width) + 1;

	if (row->reply >= 3000)
		grid_print(grid, y, x, sign.role, "%s (code %lld)",
		    reply_text(row->reply), (long long)row->reply);
	else if (row->reply != 1000)
		grid_print(grid, y, x, ROLE_DIM, "%s", reply_text(row->reply));
}

static void
draw_detail(const struct ui_data *data, const struct item *item,
    struct grid *grid, int y)
{
	const struct drover_audit_row *row = audit_row(data, item);
	char title[128], detail[256];

	if (item->kind != KIND_ROW)
		return;
	str_fmt(title, sizeof(title), "%s %s", row->verb, row->object);
	grid_rule(grid, y, title);
	grid_print(grid, y + 1, 0, ROLE_TEXT, "%s by %s%s%s, entry %lld",
	    FORMAT_DATE(row->time), row->actor, row->origin[0] != '\0' ? ", " :
	    "", row->origin, (long long)row->id);
	draw_outcome(row, grid, y + 2);
	if (row->reply >= 3000) {
		reply_detail(row->reply, row->note, row->have, row->need,
		    detail, sizeof(detail));
		grid_rest(grid, y + 3, 0, ROLE_STRONG, detail);
		return;
	}
	/* Without an earlier value, a long description can have both rows. */
	if (row->before[0] == '\0') {
		grid_paragraph(grid, y + 3, 0, 2, grid->width, ROLE_TEXT,
		    row->after);
	} else {
		grid_print(grid, y + 3, 0, ROLE_DIM, "before: %s", row->before);
		grid_print(grid, y + 4, 0, ROLE_TEXT, "after:  %s",
		    row->after[0] != '\0' ? row->after : "-");
	}
	if (row->note[0] != '\0')
		grid_print(grid, y + 5, 0, ROLE_STRONG, "reason: %s",
		    row->note);
}

static void
draw_item(const struct ui_data *data, const struct item *item,
    struct grid *grid, int y)
{
	if (item->kind == KIND_OLDER)
		grid_rest(grid, y, 2, ROLE_DIM, older);
	else
		draw_row(audit_row(data, item), grid, y);
}

static void
audit_draw(const struct ui_data *data, const struct ui *ui, struct grid *grid)
{
	int y = frame_top(ui), extra = get_extra_width(grid);

	view_list_draw(data, ui, grid, y + 1, draw_item,
	    ui->timeline.audit_all ? "no audit records yet" :
	    "no actions by people yet; press i to include drover's own");
	if (ui->width < VIEW_WIDE) {
		grid_text(grid, y, 2, 8, ROLE_HEAD, "WHEN");
		grid_text(grid, y, 13, 24, ROLE_HEAD, "WHAT, OBJECT");
		return;
	}
	grid_text(grid, y, 2, 15, ROLE_HEAD, "WHEN");
	grid_text(grid, y, 20, 9, ROLE_HEAD, "WHO");
	grid_text(grid, y, 30 + extra, 13, ROLE_HEAD, "WHAT");
	grid_text(grid, y, 44 + 2 * extra, 36, ROLE_HEAD,
	    "OBJECT, BEFORE, AFTER");
}

static void
audit_about(const struct ui_data *data, const struct ui *ui,
    const struct item *item, struct selection *selection)
{
	const struct drover_audit_row *row = item == NULL ? NULL :
	    audit_row(data, item);

	(void)ui;
	selection->wrong = row != NULL &&
	    sign_reply(row->reply).glyph == GLYPH_BAD;
}

/* The screens that show numbered objects such as "fault/5". */
static const struct {
	const char		*kind;
	enum screen		 screen;
	enum drover_core_table	 table;
	size_t			 id;	/* offset of the ID in a row */
	/* section on the Consensus screen */
	int			 section;
} numbered[] = {
	{"fault/", SCREEN_FAULTS, DROVER_TABLE_FAULT,
	    offsetof(struct drover_fault_row, id), 0},
	{"prediction/", SCREEN_PREDICTIONS, DROVER_TABLE_PREDICTION,
	    offsetof(struct drover_prediction_row, id), 0},
	{"hold/", SCREEN_CONSENSUS, DROVER_TABLE_HOLD,
	    offsetof(struct drover_hold_row, id), CONSENSUS_HOLDS},
	{"note/", SCREEN_CONSENSUS, DROVER_TABLE_NOTE,
	    offsetof(struct drover_note_row, id), CONSENSUS_NOTES},
};
#define NUMBERED	ARRAY_SIZE(numbered)

/* Unfold a section and return the list key of one of its rows. */
static uint64_t
unfold_section(struct ui *ui, const struct ui_data *data, int number,
    const void *row)
{
	const struct section *section = &consensus_sections[number];
	uint64_t key = section_key(true, section->title);

	if (ui_has(ui->turned, ui->turned_count, key))
		ui_toggle(ui->turned, &ui->turned_count, key);
	return section_row_key(section, data, data_slot(data,
	    section->table, row), key);
}

static void
show_numbered(struct ui *ui, const struct ui_data *data, size_t place,
    const char *object)
{
	enum screen screen = numbered[place].screen;
	int64_t id = strtoll(strchr(object, '/') + 1, NULL, 10), found;
	const char *row = NULL;

	while ((row = data_next(data, numbered[place].table, row)) != NULL) {
		memcpy(&found, row + numbered[place].id, sizeof(found));
		if (found == id)
			break;
	}
	if (row == NULL) {
		ui_say(ui, false, "%s is no longer listed", object);
		return;
	}
	ui_show(ui, screen);
	ui->filter[screen][0] = '\0';
	ui->list[screen].cursor_key = screen != SCREEN_CONSENSUS ?
	    (uint64_t)id : unfold_section(ui, data, numbered[place].section,
	    row);
}

void
view_enter_object(struct ui *ui, const struct ui_data *data, const char *object)
{
	const char *slash = strchr(object, '/');
	size_t i;

	for (i = 0; i < NUMBERED; i++)
		if (str_has_prefix(object, numbered[i].kind)) {
			show_numbered(ui, data, i, object);
			return;
		}
	if (str_has_prefix(object, "plan/"))
		ui_show_plan(ui, strtoll(slash + 1, NULL, 10));
	else if (str_has_prefix(object, "node/"))
		view_enter_node(ui, data, slash + 1);
	else if (slash != NULL)
		ui_say(ui, false, "there is no screen for %s", object);
	else if (*object != '\0')
		view_enter_node(ui, data, object);
}

static void
audit_enter(struct ui *ui, const struct ui_data *data, const struct item *item)
{
	if (item->kind != KIND_OLDER) {
		view_enter_object(ui, data, audit_row(data, item)->object);
		return;
	}
	/* drover's records are evicted first, so resume at its oldest one. */
	while (--item > ui->list[SCREEN_AUDIT].items &&
	    ui->timeline.audit_all && !is_automatic(audit_row(data, item)))
		continue;
	flow_ask_audit(ui, audit_row(data, item)->id);
}

static bool
audit_key(struct ui *ui, enum key key)
{
	if (key != KEY_AUDIT_ALL)
		return false;
	ui->timeline.audit_all = !ui->timeline.audit_all;
	ui_say(ui, false, "showing %s", ui->timeline.audit_all ?
	    "people's actions and drover's own" : "only people's actions");
	return true;
}

const struct view view_AUDIT = {
	.letter = 'A',
	.has_titles = true,
	.follows = true,
	.items = audit_items,
	.detail_rows = VIEW_DETAIL_ROWS,
	.head_rows = 1,
	.text = audit_text,
	.draw = audit_draw,
	.detail = draw_detail,
	.about = audit_about,
	.enter = audit_enter,
	.key = audit_key,
};
