/*
 * Format a manual page with mandoc(1), or man(1) as a fallback, and parse it
 * into styled lines and links.
 */
#ifndef DROVER_UI_MANUAL_H
#define DROVER_UI_MANUAL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define MANUAL_NAME_BYTES	80

/* A line of a page. Each style combines MANUAL_BOLD and MANUAL_UNDERLINE. */
struct manual_line {
	char		*text;		/* UTF-8 */
	unsigned char	*style;		/* one for each byte of text */
};

#define MANUAL_BOLD		1
#define MANUAL_UNDERLINE	2

struct manual_link {
	int	line;
	int	column;			/* screen column, counted from 0 */
	int	columns;
	char	name[MANUAL_NAME_BYTES];	/* "page(section)" */
};

struct manual {
	char			 name[MANUAL_NAME_BYTES];
	int			 width;		/* width used for formatting */
	struct manual_line	*lines;
	int			 line_count;
	struct manual_link	*links;
	int			 link_count;
};

/*
 * Set a colon-separated list of directories to search first. They are followed
 * by $DROVER_MAN_PATH, the directories next to the executable, $MANPATH and the
 * system directories.  The string is not copied.
 */
void	manual_set_path(const char *path);

/*
 * Load a page named "page(section)" or "page". Returns 0, or a negative errno
 * with *manual unchanged; -ENOENT means that the page does not exist.
 */
int	manual_load(struct manual *manual, const char *name, int width,
	    bool ascii);
/*
 * Likewise, but load only the procedure for a class of faults, as the comments
 * in the page's source select it; see docs/dev/extending.md.
 */
int	manual_load_runbook(struct manual *manual, const char *name,
	    const char *class, int width, bool ascii);
void	manual_release(struct manual *manual);

/* Parse formatted output into lines and links. This is exported for tests. */
int	manual_parse(struct manual *manual, const char *text, int length);

/* Locate the source file of a manual page. */

/*
 * Find the file for "name(section)", or for "name" in any section. The name
 * comes from a page or from the user, so it is rejected if it contains a slash
 * or starts with a dash. Returns 0, -EINVAL or -ENOENT.
 */
int	page_file_find(const char *page, char *path, size_t size);

#endif
