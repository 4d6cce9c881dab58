/* Themes map each role to colours and attributes. */
#ifndef DROVER_UI_THEME_H
#define DROVER_UI_THEME_H

#include "draw/grid.h"

enum theme {
#define THEME(NAME, name, help)	THEME_##NAME,
#include "draw/themes.def"
#undef THEME
	THEMES
};

#define LOOK_NONE		0U
#define LOOK_BOLD		1U
#define LOOK_DIM		2U
#define LOOK_REVERSE		4U
#define LOOK_UNDERLINE		8U
#define LOOK_BOLD_REVERSE	(LOOK_BOLD | LOOK_REVERSE)

struct look {
	short		fg;
	short		bg;
	unsigned int	attributes;
};

extern const char *const theme_names[THEMES];
extern const char *const glyph_mode_names[GLYPH_MODE_COUNT];

const struct look *theme_style(enum theme theme, enum role role);

/*
 * The theme "own" is the default theme, modified by lines from the user's theme
 * file, such as "trend green" or "critical white on red bold". theme_own_line()
 * returns 0, or -EINVAL with a message in "diagnostic".
 */
void	theme_own_reset(void);
int	theme_own_line(const char *line, char *diagnostic, size_t size);

#endif
