/* The sections of the Node and Consensus screens, with their fields. */
#ifndef DROVER_UI_SECTIONS_H
#define DROVER_UI_SECTIONS_H

#include "data/ui_data.h"
#include "draw/sign.h"

/* Formats a field. "text" is preset to "-" and "role" to ROLE_TEXT. */
typedef void	field_text(const struct ui_data *data, const void *row,
		    char text[FORMAT_BYTES], enum role *role);

struct section_field {
	const char	*title;
	size_t		 offset;
	enum unit	 unit;
	int		 width;
	enum { FIELD_F64, FIELD_I64, FIELD_SINCE, FIELD_UNTIL } type;
	field_text	*text;		/* NULL to format by type */
};

struct section {
	const char		*title;
	enum drover_core_table	 table;		/* source of the rows */
	/* device kind, for device rows */
	int			 device;
	uint32_t		 first;		/* range of node metrics */
	uint32_t		 end;
	struct sign		(*sign)(const struct ui_data *data,
				    const void *row);
	/* NULL for node metrics */
	const struct section_field	*fields;
	int			 field_count;
	const char		*note_title;
	/* offset of the name in a row */
	size_t			 name_offset;
};

#define SECTIONS	21
#define SECTION_NOTE_BYTES	896
#define SECTION_NAME_WIDTH	18

extern const struct section sections[SECTIONS];

enum consensus_section { CONSENSUS_MEMBERS, CONSENSUS_DRAINS,
	CONSENSUS_HOLDS, CONSENSUS_NOTES, CONSENSUS_SECTIONS };

extern const struct section consensus_sections[CONSENSUS_SECTIONS];

/* Return the list key of a section on the Node or Consensus screen. */
uint64_t section_key(bool consensus, const char *title);
uint32_t section_rows(const struct section *section,
	    const struct ui_data *data);
/* Return true if row i belongs in this section of the Consensus screen. */
bool	section_shows(const struct section *section,
	    const struct ui_data *data, uint32_t i);
/* Return true if row i belongs in this section for the given node. */
bool	section_has(const struct section *section, const struct ui_data *data,
	    const struct drover_node_row *node, uint32_t i);
const char *section_row_name(const struct section *section,
	    const struct ui_data *data, uint32_t i);
/* Return the list key of a row. "base" is the key of its section. */
uint64_t section_row_key(const struct section *section,
	    const struct ui_data *data, uint32_t i, uint64_t base);
/* Format the dimmed text that follows the fields of a row. */
void	section_row_note(const struct section *section,
	    const struct ui_data *data, uint32_t i,
	    char note[SECTION_NOTE_BYTES]);

/* Return the width of a row's reason for running on the CPU, or 0. */
int	section_reason_width(const struct section *section,
	    const struct ui_data *data, uint32_t i);

/*
 * Draw a section's title with its column headings, or one of its rows.  Fields
 * give way to the column of reasons, which is omitted if reason_width is 0.
 */
void	section_draw_title(const struct section *section, bool folded,
	    int reason_width, struct grid *grid, int y);
void	section_draw_row(const struct section *section,
	    const struct ui_data *data, uint32_t i, int reason_width,
	    struct grid *grid, int y);

#endif
