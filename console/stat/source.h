/*
 * The input of droverstat: a live segment, an image file or the flight log. A
 * live segment is copied to a consistent image before each update, so all
 * output is produced from an image.
 */
#ifndef DROVER_STAT_SOURCE_H
#define DROVER_STAT_SOURCE_H

#include <stdbool.h>
#include <stdint.h>

#include <drover/segment.h>

#include "options.h"

struct stat_source {
	char			 path[4096];
	/* NULL unless the segment is live */
	struct drover_segment	*live;
	struct drover_segment	*image;		/* the image to print */
	/* buffer that holds the image */
	void			*bytes;
	size_t			 length;
	size_t			 room;
	struct drover_segment_info info;
	enum drover_liveness	 liveness;
	int64_t			 time_ns;	/* Unix time of the capture */
	/* time replayed for --at, or 0 */
	int64_t			 moment_ns;
	/* since the last heartbeat; NaN if unknown */
	double			 silent_seconds;
};

/*
 * Open the source that the options select. Call source_capture() before
 * printing anything. Both return 0, or print an error and return an exit
 * status.
 */
int	stat_source_open(struct stat_source *source,
	    const struct stat_options *options);
int	source_capture(struct stat_source *source);
/*
 * If a new segment has replaced the current one, switch to it and return true.
 */
bool	source_renew(struct stat_source *source);
void	stat_source_close(struct stat_source *source);

/* Return the exit status that corresponds to the writer's state. */
int	source_status(const struct stat_source *source);

#endif
