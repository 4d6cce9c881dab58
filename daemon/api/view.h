/*
 * The segment as the API shows it: JSON with the names that droverstat -j
 * uses.  Attached when it is first needed, and again when the writer has
 * made a new one.
 */
#ifndef DROVER_API_VIEW_H
#define DROVER_API_VIEW_H

#include <stdbool.h>

#include <jansson.h>

#include <drover/segment.h>

#include "api/text.h"

#define VIEW_FORMAT	1	/* of droverstat -j */

struct api_view {
	char			 path[1024];
	struct drover_segment	*segment;	/* NULL: not attached */
	enum drover_liveness	 liveness;
};

struct view_number {
	int64_t	id;
	double	value;
};

int	view_init(struct api_view *view, const char *directory,
	    const char *name);
void	view_close(struct api_view *view);

/*
 * Makes sure that the newest segment is attached; the errors are those of
 * drover_segment_attach().  To be called before each use.
 */
int	view_refresh(struct api_view *view);

/*
 * Adds the rows of a table as objects with commas between, those of one
 * node where node is not NULL; a table that has no column "node" is
 * compared by "name".  Returns how many they are, or a negative error.
 */
int	view_rows(const struct api_view *view, const char *table,
	    const char *node, struct json_text *text);
/* The same, of rows whose column holds a text that is the same as value. */
int	view_rows_where(const struct api_view *view, const char *table,
	    const char *column, const char *value,
	    bool (*same)(const char *one, const char *other),
	    struct json_text *text);
/*
 * Tells each row as an object, in the order of their slots; with the
 * columns that are wanted, NULL: all.  0 or a negative error.
 */
int	view_each(const struct api_view *view, const char *table,
	    bool (*wanted)(const struct drover_column *column),
	    void (*take)(void *context, uint32_t slot, uint32_t generation,
	    const struct json_text *row), void *context);
/*
 * A column of real numbers with the "id" of each row, malloc()ed; what is not
 * known is left out.  Returns how many they are, or a negative error.
 */
int	view_numbers(const struct api_view *view, const char *table,
	    const char *column, struct view_number **numbers);
/* Adds "time", "time_ns", "segment" and "writer". */
int	view_frame(const struct api_view *view, json_t *object);
/* Seconds since the last heartbeat, NaN when not known. */
double	view_silent_seconds(const struct api_view *view);
/* The segment as an image, malloc()ed. */
int	view_image(const struct api_view *view, void **bytes, size_t *length);

#endif
