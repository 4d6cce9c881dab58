/*
 * A screen as a grid of cells. Each cell has a code point and a role, which
 * names its purpose (see roles.def) and which the theme maps to colours. Views
 * draw into the grid, and the terminal, the plain output and the tests read it.
 * Drawing outside the grid is clipped.
 */
#ifndef DROVER_UI_GRID_H
#define DROVER_UI_GRID_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

enum role {
#define ROLE(NAME, ...)	ROLE_##NAME,
#include "draw/roles.def"
#undef ROLE
	ROLES
};

enum glyph {
#define GLYPH(NAME, code, ascii, meaning)	GLYPH_##NAME,
#include "draw/glyphs.def"
#undef GLYPH
	GLYPHS
};

/* MODE(NAME, name): the character sets for curves and symbols. */
#define GLYPH_MODES(MODE)						\
	MODE(BRAILLE, "braille")					\
	MODE(SEXTANT, "sextant")					\
	MODE(BLOCK, "block")						\
	MODE(ASCII, "ascii")

enum glyph_mode {
#define GLYPH_MODE(NAME, name)	GLYPH_MODE_##NAME,
	GLYPH_MODES(GLYPH_MODE)
#undef GLYPH_MODE
	GLYPH_MODE_COUNT
};

struct cell {
	/* 0 for the right half of a wide character */
	uint32_t	code;
	uint8_t		role;
	bool		selected;	/* in the row under the cursor */
	bool		underlined;
};

struct grid {
	int		 width;
	int		 height;
	enum glyph_mode	 mode;
	struct cell	*cells;
};

/* Returns 0 or -ENOMEM. A zeroed grid may be resized or released. */
int	grid_resize(struct grid *grid, int width, int height);
void	grid_release(struct grid *grid);
void	grid_clear(struct grid *grid);

/*
 * Draw text at column x, at most "columns" wide. Longer text ends in an
 * ellipsis, but never within a number. Returns the number of columns used.
 */
int	grid_text(struct grid *grid, int y, int x, int columns,
	    enum role role, const char *text);
/* Like grid_text(), but first drop a prefix such as "hf.co/unsloth/". */
int	grid_path(struct grid *grid, int y, int x, int columns, enum role role,
	    const char *text);
/* Like grid_text(), but use all columns from x to the end of the row. */
int	grid_rest(struct grid *grid, int y, int x, enum role role,
	    const char *text);
/*
 * Return how many bytes fit in "columns", breaking between words if possible.
 */
int	grid_fit(const char *text, int columns, bool ascii);
/* Return the number of rows that a text takes when it is word-wrapped. */
int	grid_count_rows(const char *text, int columns);
/* Like grid_wrapped(), but start at column x and wrap after "columns". */
int	grid_paragraph(struct grid *grid, int y, int x, int rows, int columns,
	    enum role role, const char *text);
/* Draw word-wrapped text on up to "rows" rows. Returns the number used. */
int	grid_wrapped(struct grid *grid, int y, int rows, enum role role,
	    const char *text);
int	grid_right(struct grid *grid, int y, int x, int columns,
	    enum role role, const char *text);
int	grid_print(struct grid *grid, int y, int x, enum role role,
	    const char *format, ...) __attribute__((format(printf, 5, 6)));
void	grid_put(struct grid *grid, int y, int x, enum role role,
	    uint32_t code);
int	grid_glyph(struct grid *grid, int y, int x, enum role role,
	    enum glyph glyph);
/* Draw a horizontal rule with a title. */
void	grid_rule(struct grid *grid, int y, const char *title);
/* Highlight the cells of a row from column x up to, but excluding, "end". */
void	grid_select(struct grid *grid, int y, int x, int end);
/* Underline a whole row, and give its blank cells this role. */
void	grid_underline(struct grid *grid, int y, enum role role);
/* Highlight every occurrence of "text" in a row, ignoring ASCII case. */
void	grid_find(struct grid *grid, int y, const char *text, enum role role);

/* Write row y as UTF-8 without trailing blanks. Returns its length in bytes. */
size_t	grid_line(const struct grid *grid, int y, char *text, size_t size);
/* The buffer size that grid_line() needs for a grid of this width. */
#define GRID_LINE_BYTES(width)	((size_t)(width) * 4 + 1)

/*
 * plain.c: Write screens as plain text, either whole or as changed lines only.
 */

/* The hashes of the lines in the previous screen. */
struct plain {
	uint64_t	*printed;
	int		 count;
};

/* Write all rows except trailing blank ones. */
int	plain_write(const struct grid *grid, FILE *file);
/* Write only the lines that were not in the previous screen. */
int	plain_write_changes(struct plain *plain, const struct grid *grid,
	    FILE *file);
void	plain_release(struct plain *plain);
/* Save a screen to a new file. Returns 0 or a negative errno. */
int	plain_dump(const struct grid *grid, const char *path);

#endif
