/*
 * Formats the segment as JSON, with the same names as droverstat -j.  The
 * segment is attached on first use, and again when the writer replaces it.
 */
#ifndef DROVER_API_VIEW_H
#define DROVER_API_VIEW_H

#include <stdbool.h>

#include <jansson.h>

#include <drover/segment.h>

#include "lib/json_writer.h"

#define VIEW_FORMAT	1	/* same as droverstat -j */

struct api_view {
	char			 path[1024];
	struct drover_segment	*segment;	/* NULL if not attached */
	enum drover_liveness	 liveness;
};

struct view_number {
	int64_t	id;
	double	value;
};

int	api_view_init(struct api_view *view, const char *directory,
	    const char *name);
void	view_close(struct api_view *view);
uint64_t view_instance(const struct drover_segment *segment);

/*
 * Attach the newest segment.  Must be called before each use.  Returns 0 or an
 * error from drover_segment_attach().
 */
int	view_refresh(struct api_view *view);

/*
 * Append a table's rows as comma-separated objects.  A non-NULL node filters
 * by the "node" column, or by "name" if there is none.  Returns the number of
 * rows or a negative errno.
 */
int	view_rows(const struct api_view *view, const char *table,
	    const char *node, struct json_writer *text);
/* Like view_rows(), for the model table with the columns of offload_join.h. */
int	view_replicas(const struct api_view *view, const char *node,
	    struct json_writer *text);
/* Like view_rows(), but compare a column to "value", with same() if given. */
int	view_rows_where(const struct api_view *view, const char *table,
	    const char *column, const char *value,
	    bool (*same)(const char *one, const char *other),
	    struct json_writer *text);
/*
 * Call take() with each row as an object, in slot order.  "wanted" selects the
 * columns, or is NULL for all.  Returns 0 or a negative errno.
 */
int	view_each(const struct api_view *view, const char *table,
	    bool (*wanted)(const struct drover_column *column),
	    void (*take)(void *context, uint32_t slot, uint32_t generation,
	    const struct json_writer *row), void *context);
/*
 * Store the values of a floating-point column, each with its row's "id", in an
 * allocated array.  NaN values are skipped.  Returns the count or a negative
 * errno.
 */
int	view_numbers(const struct api_view *view, const char *table,
	    const char *column, struct view_number **numbers);
/* Add "time", "time_ns", "segment" and "writer" to object. */
int	view_frame(const struct api_view *view, json_t *object);
/* Return the seconds since the last heartbeat, or NaN if unknown. */
double	view_silent_seconds(const struct api_view *view);
/* Copy the segment to an allocated image. */
int	view_image(const struct api_view *view, void **bytes, size_t *length);

#endif
