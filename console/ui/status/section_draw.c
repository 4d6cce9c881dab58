/* Draw the sections of the Node and Consensus screens. */
#include <string.h>

#include "status/sections.h"

#define NOTE_LEAST	8	/* minimum useful width of a note */

/* Leave room for a symbol, a space, the longest word and another space. */
static int
sign_width(const struct section *section)
{
	if (section->sign == NULL)
		return 0;
	if (section->table == DROVER_TABLE_HOLD)
		return 14;
	return section->table == DROVER_TABLE_MEMBER ? 18 : 11;
}

/* Keep the headings two spaces apart. */
static int
field_width(const struct section *section, int i)
{
	const struct section_field *field = &section->fields[i];

	return field->width + ((int)strlen(field->title) >= field->width);
}

void
section_draw_title(const struct section *section, bool folded,
    struct grid *grid, int y)
{
	int i, x;

	grid_glyph(grid, y, 1, ROLE_RULE, folded ? GLYPH_CLOSED : GLYPH_OPEN);
	grid_rest(grid, y, 3, ROLE_HEAD, section->title);
	if (section->fields == NULL || folded)
		return;
	x = 3 + SECTION_NAME_WIDTH + sign_width(section);
	for (i = 0; i < section->field_count; i++) {
		if (x + field_width(section, i) > grid->width)
			return;
		grid_right(grid, y, x, field_width(section, i),
		    ROLE_DIM, section->fields[i].title);
		x += field_width(section, i) + 1;
	}
	grid_rest(grid, y, x + 1, ROLE_DIM, section->note_title);
}

static int
draw_field(const struct section_field *field, const struct model *model,
    const void *row, int width, struct grid *grid, int y, int x)
{
	char text[FORMAT_BYTES] = "-";
	enum role role = ROLE_TEXT;

	if (field->text != NULL)
		field->text(model, row, text, &role);
	else
		format_short(text, field_value(field, row, model->now_ns),
		    field->unit);
	grid_right(grid, y, x, width, strcmp(text, "-") == 0 ?
	    ROLE_DIM : role, text);
	return width + 1;
}

void
section_draw_row(const struct section *section, const struct model *model,
    uint32_t i, const char *note, struct grid *grid, int y)
{
	const void *row = model_row(model, section->table, i);
	char own[SECTION_NOTE_BYTES];
	int field, x = 3;

	if (note == NULL) {
		section_row_note(section, model, i, own);
		note = own;
	}
	grid_text(grid, y, x, SECTION_NAME_WIDTH - 1, ROLE_NAME,
	    section_row_name(section, model, i));
	x += SECTION_NAME_WIDTH;
	if (section->sign != NULL)
		sign_draw(section->sign(model, row), grid, y, x,
		    sign_width(section) - 1);
	x += sign_width(section);
	for (field = 0; field < section->field_count &&
	    x + field_width(section, field) <= grid->width; field++)
		x += draw_field(&section->fields[field], model, row,
		    field_width(section, field), grid, y, x);
	if (grid->width - x >= NOTE_LEAST)
		grid_rest(grid, y, x + 1, ROLE_DIM, note);
}
