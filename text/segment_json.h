/*
 * Encode segments and events as JSON, for droverstat and the management API.
 * The format is described under JSON OUTPUT in droverstat(1).
 */
#ifndef DROVER_TEXT_SEGMENT_JSON_H
#define DROVER_TEXT_SEGMENT_JSON_H

#include <jansson.h>

#include <drover/segment.h>

/* The size of a buffer that holds the text of the widest column. */
#define SEGMENT_JSON_TEXT_BYTES	1025

struct segment_json {
	const char	*path;
	struct drover_segment_info info;
	enum drover_liveness liveness;
	double		 silent_seconds;	/* NaN if unknown */
	int64_t		 time_ns;		/* Unix time of the snapshot */
};

/* Add "time", "time_ns", "segment" and "writer".  Returns 0 or -ENOMEM. */
int	segment_json_frame(const struct segment_json *segment, json_t *object);
json_t	*segment_json_event(const struct drover_event *event);
/* Create a JSON string, replacing invalid UTF-8 with U+FFFD. */
json_t	*segment_json_string(const char *text);

#endif
