#include "draw/term.h"
#include "lib/str.h"
#include "lib/util.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <termios.h>
#include <unistd.h>

#define NCURSES_WIDECHAR	1
#include <curses.h>

#include "draw/key_code.h"

#define ESCAPE_MS	25
#define EXIT_WAIT_MS	200	/* wait for a slow terminal on exit */

#define SELECTED_GREY	238

struct term {
	int		 fd;
	int		 frame;		/* memory file that curses writes to */
	bool		 own_fd;
	bool		 tty;
	bool		 mouse;
	bool		 suspended;
	struct termios	 before;
	SCREEN		*screen;
	FILE		*output;
	FILE		*input;
	WINDOW		*keys;		/* a pad, so reading does not refresh */
	char		*pending;	/* output not yet sent */
	size_t		 pending_bytes;
	size_t		 pending_sent;
	enum theme	 theme;
	attr_t		 attributes[ROLES];
	short		 pairs[ROLES];
	/* pairs for the selected row, or 0 */
	short		 selected[ROLES];
	struct grid	 drawn;		/* the cells that curses already has */
};

/*
 * Reopen the terminal to get a separate open file description. Setting
 * O_NONBLOCK on the inherited one would affect the shell too.
 */
static int
reopen_terminal(int fd)
{
	char path[64];

	str_setf(path, sizeof(path), "/proc/self/fd/%d", fd);
	return open(path, O_RDWR | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
}

static void
set_raw_mode(struct term *term)
{
	struct termios raw = term->before;

	if (!term->tty)
		return;
	raw.c_iflag &= ~(tcflag_t)(IXON | ICRNL | INLCR);
	raw.c_lflag &= ~(tcflag_t)(ICANON | ECHO | IEXTEN);
	raw.c_oflag &= ~(tcflag_t)ONLCR;
	raw.c_cc[VMIN] = 1;
	raw.c_cc[VTIME] = 0;
	tcsetattr(term->fd, TCSADRAIN, &raw);
}

static void
restore_mode(struct term *term)
{
	if (term->tty)
		tcsetattr(term->fd, TCSADRAIN, &term->before);
}

/* Send the rest of the last frame. Returns 0 once all of it is sent. */
static int
send_pending(struct term *term)
{
	ssize_t n;

	while (term->pending_sent < term->pending_bytes) {
		n = write(term->fd, term->pending + term->pending_sent,
		    term->pending_bytes - term->pending_sent);
		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			return -errno;
		term->pending_sent += (size_t)n;
	}
	term->pending_bytes = term->pending_sent = 0;
	return 0;
}

/* Return the length of the sequence at "at" if it sets attributes, or 0. */
static size_t
measure_sgr(const char *at)
{
	size_t length;

	if (!str_has_prefix(at, "\033["))
		return 0;
	length = 2 + strspn(at + 2, "0123456789;");
	return at[length] == 'm' ? length + 1 : 0;
}

/*
 * Curses needs up to four sequences for one change of attributes, which are
 * half of a typical frame.  Join them into one, without those that a reset
 * cancels.  Curses also selects the normal character set each time, although
 * the console uses no other; "has_charset" says that it is already selected.
 * "bytes" ends with a NUL.  Returns the new length.
 */
static size_t
join_attributes(char *bytes, size_t length, bool has_charset)
{
	char *to = bytes, *start = NULL;
	size_t size;

	for (const char *at = bytes; at < bytes + length; at += size) {
		size = str_has_prefix(at, "\033(B") ? 3 : *at == '\017';
		if (size > 0 && has_charset)
			continue;
		has_charset |= size > 0;
		size = measure_sgr(at);
		if (size == 0) {
			start = NULL;
			size = 1;
		} else if (start == NULL) {
			start = to;
		} else if (at[2] == 'm' || (at[2] == '0' && at[3] > '9')) {
			to = start;
		} else {
			/* An empty parameter also means a reset. */
			to[-1] = ';';
			at += 2;
			size -= 2;
		}
		memmove(to, at, size);
		to += size;
	}
	return (size_t)(to - bytes);
}

/* Send the output of curses. Returns its size in bytes or a negative errno. */
static long
send_frame(struct term *term, bool is_update)
{
	off_t length;
	char *bytes;
	int error;

	fflush(term->output);
	length = lseek(term->frame, 0, SEEK_CUR);
	if (length <= 0)
		return 0;
	bytes = realloc(term->pending, term->pending_bytes + (size_t)length +
	    1);
	if (bytes == NULL)
		return -ENOMEM;
	term->pending = bytes;
	bytes += term->pending_bytes;
	if (pread(term->frame, bytes, (size_t)length, 0) != length)
		return -EIO;
	bytes[length] = '\0';
	length = (off_t)join_attributes(bytes, (size_t)length, is_update);
	term->pending_bytes += (size_t)length;
	lseek(term->frame, 0, SEEK_SET);
	error = send_pending(term);
	return error == 0 || error == -EAGAIN ? (long)length : error;
}

/* Flush the remaining output, waiting only briefly for a slow terminal. */
static void
flush_output(struct term *term)
{
	struct pollfd wait = {term->fd, POLLOUT, 0};
	long sent = send_frame(term, false);

	while (sent >= 0 && term->pending_bytes > 0 &&
	    poll(&wait, 1, EXIT_WAIT_MS) == 1 &&
	    (wait.revents & (POLLERR | POLLHUP | POLLNVAL)) == 0)
		if (send_pending(term) != -EAGAIN)
			return;
}

static int
open_files(struct term *term)
{
	int in;

	term->frame = memfd_create("drover-frame", MFD_CLOEXEC);
	if (term->frame < 0)
		return -errno;
	term->output = fdopen(dup(term->frame), "w");
	in = fcntl(term->fd, F_DUPFD_CLOEXEC, 3);
	term->input = in < 0 ? NULL : fdopen(in, "r");
	return term->output == NULL || term->input == NULL ? -ENOMEM : 0;
}

/*
 * Curses queries its output file for the size, but a memory file has none.
 * Without COLUMNS and LINES it would set a scroll region of 24 lines.
 */
static SCREEN *
new_screen(struct term *term, const char *type)
{
	/* Terminals with an uncommon type almost always emulate xterm. */
	static const char *const fallbacks[] = {"xterm-256color", "xterm",
		"vt100"};
	char columns[16], lines[16];
	int height, width;
	SCREEN *screen;

	term_size(term, &width, &height);
	str_fmt(columns, sizeof(columns), "%d", width);
	str_fmt(lines, sizeof(lines), "%d", height);
	setenv("COLUMNS", columns, 1);
	setenv("LINES", lines, 1);
	screen = newterm(type, term->output, term->input);
	for (size_t i = 0; screen == NULL && i < ARRAY_SIZE(fallbacks); i++)
		screen = newterm(fallbacks[i], term->output, term->input);
	unsetenv("COLUMNS");
	unsetenv("LINES");
	return screen;
}

/*
 * Ask the terminal to mark pasted text. Older descriptions have no capability
 * for this, but every ANSI terminal ignores a mode that it does not know.
 */
static void
set_bracketed_paste(struct term *term, bool on)
{
	const char *move = tigetstr("cup");

	if (move == NULL || move == (const char *)-1 ||
	    strncmp(move, "\033[", 2) != 0)
		return;
	fputs(on ? "\033[?2004h" : "\033[?2004l", term->output);
	fflush(term->output);
}

/* Terminals often send other sequences for these keys than TERM describes. */
static void
define_key_variants(void)
{
	static const struct {
		const char	*sequence;
		int		 key;
	} variants[] = {
		{"\033[H", KEY_HOME}, {"\033[F", KEY_END},
		{"\033OH", KEY_HOME}, {"\033OF", KEY_END},
		{"\033[1~", KEY_HOME}, {"\033[4~", KEY_END},
		{"\033[7~", KEY_HOME}, {"\033[8~", KEY_END},
	};

	for (size_t i = 0; i < ARRAY_SIZE(variants); i++)
		if (key_defined(variants[i].sequence) == 0)
			define_key(variants[i].sequence, variants[i].key);
}

static void
do_nothing(int number)
{
	(void)number;
}

static int
start_curses(struct term *term, const char *type)
{
	/*
	 * Unless SIGTSTP has a handler, curses ignores it during each update,
	 * which discards a Ctrl-Z that the caller has not yet read.
	 */
	signal(SIGTSTP, do_nothing);
	term->screen = new_screen(term, type);
	if (term->screen == NULL)
		return -ENOTTY;
	set_term(term->screen);
	set_escdelay(ESCAPE_MS);
	cbreak();
	noecho();
	nonl();
	intrflush(stdscr, FALSE);
	leaveok(stdscr, FALSE);
	curs_set(0);
	set_bracketed_paste(term, true);
	term->keys = newpad(1, 1);
	if (term->keys == NULL)
		return -ENOMEM;
	keypad(term->keys, TRUE);
	define_key_variants();
	nodelay(term->keys, TRUE);
	if (has_colors()) {
		start_color();
		use_default_colors();
	}
	return 0;
}

int
term_open(struct term **opened, int fd, const char *type)
{
	struct term *term = calloc(1, sizeof(*term));
	int error, height, width;

	*opened = NULL;
	if (term == NULL)
		return -ENOMEM;
	term->fd = reopen_terminal(fd);
	term->own_fd = term->fd >= 0;
	if (!term->own_fd)
		term->fd = fd;
	term->tty = tcgetattr(term->fd, &term->before) == 0;
	error = open_files(term);
	if (error == 0)
		error = start_curses(term, type);
	if (error != 0) {
		term_close(term);
		return error;
	}
	set_raw_mode(term);
	term_set_theme(term, THEME_DEFAULT);
	term_size(term, &width, &height);
	term_resize(term, width, height);
	*opened = term;
	return 0;
}

void
term_close(struct term *term)
{
	if (term == NULL)
		return;
	if (term->screen != NULL) {
		mousemask(0, NULL);
		curs_set(1);
		endwin();
		set_bracketed_paste(term, false);
		flush_output(term);
		restore_mode(term);
		if (term->keys != NULL)
			delwin(term->keys);
		delscreen(term->screen);
	}
	if (term->output != NULL)
		fclose(term->output);
	if (term->input != NULL)
		fclose(term->input);
	if (term->frame > 0)
		close(term->frame);
	if (term->own_fd)
		close(term->fd);
	free(term->pending);
	grid_release(&term->drawn);
	free(term);
}

void
term_suspend(struct term *term)
{
	mousemask(0, NULL);
	endwin();
	set_bracketed_paste(term, false);
	flush_output(term);
	restore_mode(term);
	term->suspended = true;
}

void
term_resume(struct term *term)
{
	/* After a SIGCONT without a suspension, the modes may be our own. */
	if (term->tty && term->suspended)
		tcgetattr(term->fd, &term->before);
	term->suspended = false;
	/* Switch screens first, so that the shell's cursor is not moved. */
	set_term(term->screen);
	doupdate();
	set_raw_mode(term);
	term_set_mouse(term, term->mouse);
	set_bracketed_paste(term, true);
	curs_set(0);
	term_redraw(term);
}

static attr_t
map_attributes(unsigned int look)
{
	attr_t attributes = A_NORMAL;

	if (look & LOOK_BOLD)
		attributes |= A_BOLD;
	if (look & LOOK_DIM)
		attributes |= A_DIM;
	if (look & LOOK_REVERSE)
		attributes |= A_REVERSE;
	if (look & LOOK_UNDERLINE)
		attributes |= A_UNDERLINE;
	return attributes;
}

static bool
is_grey(short colour)
{
	return colour == 8 || (colour >= 236 && colour < 250);
}

/* Map a colour to one that the terminal supports. */
static short
map_colour(short wanted)
{
	int cube = wanted - 16, red = cube / 36, green = cube / 6 % 6;
	int blue = cube % 6, min = (2 * MAX(red, MAX(green, blue)) + 4) / 5;

	if (wanted < COLORS)
		return wanted;
	if (wanted < 16)
		return (short)(wanted % 8);
	if (wanted == 16 || wanted >= 232)
		return wanted < 244 ? COLOR_BLACK : COLOR_WHITE;
	/* Keep the RGB components that reach 40% of the strongest one. */
	return (short)((red >= min) + 2 * (green >= min) +
	    4 * (blue >= min));
}

/* Return a lighter shade of a colour in the 6x6x6 cube. */
static short
brighten(short colour)
{
	int cube = colour - 16;

	return (short)(16 + 36 * MIN(cube / 36 + 2, 5) +
	    6 * MIN(cube / 6 % 6 + 2, 5) + MIN(cube % 6 + 2, 5));
}

/*
 * Create the colour pair of a role in the selected row: a uniform background
 * with a brighter foreground. Returns 0 if the terminal has too few colours.
 */
static short
make_selected_pair(const struct look *look, int role)
{
	short pair = (short)(ROLES + role + 1), fg = look->fg;

	if (COLORS < 256 || pair >= COLOR_PAIRS)
		return 0;
	if (fg < 0)
		fg = 15;
	else if (is_grey(fg))
		fg = 250;
	else if (fg > 16 && fg < 232 && look->bg < 0)
		fg = brighten(fg);
	else if (fg > 0 && fg < 8)
		fg = (short)(fg + 8);
	return init_pair(pair, fg, look->bg < 0 ? SELECTED_GREY :
	    map_colour(look->bg)) == OK ? pair : 0;
}

void
term_set_theme(struct term *term, enum theme theme)
{
	const struct look *look;
	int role;

	set_term(term->screen);
	if (!has_colors())
		theme = THEME_MONO;
	term->theme = theme;
	grid_release(&term->drawn);
	for (role = 0; role < ROLES; role++) {
		look = theme_style(theme, (enum role)role);
		term->attributes[role] = map_attributes(look->attributes);
		term->pairs[role] = 0;
		term->selected[role] = theme == THEME_MONO ? 0 :
		    make_selected_pair(look, role);
		if (look->fg < 0 && look->bg < 0)
			continue;
		if (is_grey(look->fg) && look->fg >= COLORS) {
			term->attributes[role] |= A_DIM;
			continue;
		}
		if (init_pair((short)(role + 1), map_colour(look->fg),
		    look->bg < 0 ? -1 : map_colour(look->bg)) == OK)
			term->pairs[role] = (short)(role + 1);
	}
}

void
term_set_mouse(struct term *term, bool on)
{
	set_term(term->screen);
	term->mouse = on;
	mouseinterval(0);
	mousemask(on ? BUTTON1_PRESSED | BUTTON4_PRESSED | BUTTON5_PRESSED :
	    0, NULL);
}

void
term_size(const struct term *term, int *width, int *height)
{
	struct winsize size;

	*width = 80;
	*height = 24;
	if (ioctl(term->fd, TIOCGWINSZ, &size) != 0 || size.ws_col == 0 ||
	    size.ws_row == 0)
		return;
	*width = size.ws_col;
	*height = size.ws_row;
}

/*
 * Some terminals keep their old scroll region when they grow, and then fail to
 * scroll the lines outside it.
 */
static void
set_region(struct term *term, int height)
{
	const char *region = tigetstr("csr");

	if (region == NULL || region == (const char *)-1)
		return;
	region = tiparm(region, 0, height - 1);
	if (write(term->frame, region, strlen(region)) < 0)
		term_redraw(term);
}

void
term_resize(struct term *term, int width, int height)
{
	set_term(term->screen);
	if (resizeterm(height, width) == OK)
		set_region(term, height);
	term_redraw(term);
}

void
term_redraw(struct term *term)
{
	set_term(term->screen);
	clearok(curscr, TRUE);
	grid_release(&term->drawn);
}

static void
blit_cell(const struct term *term, const struct cell *cell, int y, int x)
{
	wchar_t text[2] = {(wchar_t)cell->code, L'\0'};
	attr_t attributes = term->attributes[cell->role];
	short pair = term->pairs[cell->role];
	cchar_t out;

	if (cell->selected && term->selected[cell->role] != 0)
		pair = term->selected[cell->role];
	else if (cell->selected)
		attributes ^= A_REVERSE;
	if (cell->underlined)
		attributes |= A_UNDERLINE;
	setcchar(&out, text, attributes, pair, NULL);
	mvadd_wch(y, x, &out);
}

static bool
is_same_row(const struct cell *a, const struct cell *b, int width)
{
	for (; width > 0; width--, a++, b++)
		if (a->code != b->code || a->role != b->role ||
		    a->selected != b->selected ||
		    a->underlined != b->underlined)
			return false;
	return true;
}

/* Skip unchanged rows, because passing cells to curses dominates the cost. */
static void
blit(struct term *term, const struct grid *grid)
{
	struct grid *drawn = &term->drawn;
	bool known = drawn->width == grid->width &&
	    drawn->height == grid->height;
	int x, y;

	for (y = 0; y < grid->height; y++) {
		size_t first = (size_t)y * (size_t)grid->width;
		const struct cell *row = grid->cells + first;

		if (known && is_same_row(row, drawn->cells + first,
		    grid->width))
			continue;
		for (x = 0; x < grid->width; x++)
			if (row[x].code != 0)
				blit_cell(term, &row[x], y, x);
	}
	if (grid_resize(drawn, grid->width, grid->height) == 0)
		memcpy(drawn->cells, grid->cells, (size_t)grid->width *
		    (size_t)grid->height * sizeof(*grid->cells));
}

long
term_draw(struct term *term, const struct grid *grid, int column)
{
	struct pollfd wait = {term->fd, POLLOUT, 0};
	bool is_update = term->drawn.cells != NULL;
	int error;

	set_term(term->screen);
	if (poll(&wait, 1, 0) != 1)
		return -EAGAIN;
	error = send_pending(term);
	if (error != 0)
		return error;
	blit(term, grid);
	curs_set(column >= 0 ? 1 : 0);
	move(column >= 0 ? grid->height - 1 : 0, column >= 0 ? column : 0);
	refresh();
	return send_frame(term, is_update);
}

bool
term_has_output(const struct term *term)
{
	return term->pending_bytes > 0;
}

int
term_flush(struct term *term)
{
	int error = send_pending(term);

	return error == -EAGAIN ? 0 : error;
}

static uint32_t
map_key(wint_t key)
{
	static const struct {
		wint_t		curses;
		uint32_t	code;
	} codes[] = {
		{KEY_UP, KEY_CODE_UP},
		{KEY_DOWN, KEY_CODE_DOWN},
		{KEY_LEFT, KEY_CODE_LEFT},
		{KEY_RIGHT, KEY_CODE_RIGHT},
		{KEY_PPAGE, KEY_CODE_PAGE_UP},
		{KEY_NPAGE, KEY_CODE_PAGE_DOWN},
		{KEY_HOME, KEY_CODE_HOME},
		{KEY_END, KEY_CODE_END},
		{KEY_FIND, KEY_CODE_HOME},	/* their names on a VT220 */
		{KEY_SELECT, KEY_CODE_END},
		{KEY_BACKSPACE, KEY_CODE_BACKSPACE},
		{KEY_DC, KEY_CODE_DELETE},
		{KEY_F(1), KEY_CODE_F1},
		{KEY_BTAB, KEY_CODE_BACK_TAB},
		{KEY_ENTER, '\r'},
	};
	size_t i;

	for (i = 0; i < ARRAY_SIZE(codes); i++)
		if (codes[i].curses == key)
			return codes[i].code;
	return 0;
}

static uint32_t
read_mouse_event(struct term_key *key)
{
	MEVENT event;

	if (getmouse(&event) != OK)
		return 0;
	key->y = event.y;
	key->x = event.x;
	if (event.bstate & BUTTON4_PRESSED)
		return KEY_CODE_WHEEL_UP;
	if (event.bstate & BUTTON5_PRESSED)
		return KEY_CODE_WHEEL_DOWN;
	return event.bstate & BUTTON1_PRESSED ? KEY_CODE_CLICK : 0;
}

static int
check_hangup(const struct term *term)
{
	struct pollfd wait = {term->fd, POLLIN, 0};

	if (poll(&wait, 1, 0) < 1)
		return 0;
	return wait.revents & (POLLHUP | POLLERR | POLLNVAL) ? -EIO : 0;
}

int
term_key(struct term *term, struct term_key *key)
{
	wint_t code;
	int kind;

	set_term(term->screen);
	for (;;) {
		kind = wget_wch(term->keys, &code);
		if (kind == ERR)
			return check_hangup(term);
		*key = (struct term_key){0, 0, 0};
		if (kind != KEY_CODE_YES)
			key->code = (uint32_t)code;
		else if (code == KEY_MOUSE)
			key->code = read_mouse_event(key);
		else
			key->code = map_key(code);
		if (key->code != 0)
			return 1;
	}
}
