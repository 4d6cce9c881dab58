/*
 * The terminal driver, and the only code that uses curses. Curses writes to a
 * memory file, and each frame is then sent to the terminal in one write. Frames
 * are dropped while the terminal cannot accept more output.
 */
#ifndef DROVER_UI_TERM_H
#define DROVER_UI_TERM_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "draw/grid.h"
#include "draw/theme.h"

struct term;

struct term_key {
	uint32_t	code;
	int		y;
	int		x;
};

/*
 * Take over the terminal on fd, which is a tty or, in tests, a socket. If
 * "type" is NULL, $TERM is used. An unknown type is replaced by a common one.
 * Returns 0 or a negative errno; -ENOTTY means that curses knows none of them.
 * The caller must block SIGTSTP and read it, or Ctrl-Z has no effect.
 */
int	term_open(struct term **term, int fd, const char *type);
/* Restore the terminal and free the driver. */
void	term_close(struct term *term);
/* Release the terminal temporarily. Resuming forces a full redraw. */
void	term_suspend(struct term *term);
void	term_resume(struct term *term);

void	term_set_theme(struct term *term, enum theme theme);
void	term_set_mouse(struct term *term, bool on);
/* Query the terminal's size, and set the size that curses uses. */
void	term_size(const struct term *term, int *width, int *height);
void	term_resize(struct term *term, int width, int height);
void	term_redraw(struct term *term);

/*
 * Display the grid. Unless "column" is negative, show the cursor in that column
 * of the last row. Returns the number of bytes written, -EAGAIN if the frame
 * was dropped, or another negative errno.
 */
long	term_draw(struct term *term, const struct grid *grid, int column);
/*
 * Return true if the terminal has accepted only a part of the last frame. Call
 * term_flush() when it is writable; that returns 0 or a negative errno.
 */
bool	term_has_output(const struct term *term);
int	term_flush(struct term *term);
/* Read a key. Returns 1, 0 if none is pending, or -EIO after a hangup. */
int	term_key(struct term *term, struct term_key *key);

#endif
