/*
 * Sends the contents of core.seg to the recorder, one record per version of
 * the segment.  Records stay in a bounded queue until the recorder has written
 * them to disk.  The core never blocks: on overflow, it drops the whole queue,
 * logs one warning and continues with a KEY record.
 */
#ifndef DROVER_CORE_FEED_H
#define DROVER_CORE_FEED_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/publish/pipe_link.h"
#include "store/flight_image.h"
#include "store/flight_record.h"
#include "store/recorder_message.h"

#define FEED_RECORDS_MAX	4096
#define FEED_BYTES_MAX		(16u << 20)

/*
 * Called when the recorder reports the status of the store or of the telemetry
 * export.  An error of 0 means that the problem has cleared.
 */
typedef void	feed_told(void *context, enum recorder_response_kind kind,
		    int error, const char *text);

struct feed {
	struct pipe_link	 link;
	bool			 greeted;	/* the recorder has sent
						   HELLO */
	bool			 behind;	/* an overflow has been
						   logged */
	feed_told		*report;
	void			*context;
	unsigned char		 response[sizeof(struct recorder_response)];
	size_t			 answer_bytes;

	char			 segment_path[PATH_MAX];
	struct drover_segment	*segment;	/* core.seg, attached as a
						   reader */
	struct drover_event_cursor cursor;
	struct flight_image	 before;
	struct flight_image	 now;
	/* The image "before" matches the last record. */
	bool			 known;
	uint64_t		 step;
	struct bits_writer	 bits;

	struct flight_record	*records[FEED_RECORDS_MAX]; /* ring buffer */
	/* Number of the oldest record; counts from 0 and never wraps. */
	uint64_t		 first;
	uint64_t		 next;
	uint64_t		 sent;
	size_t			 bytes;
};

void	feed_start(struct feed *feed, uv_loop_t *loop,
	    const char *runtime_directory, feed_told *told, void *context);
/* Stop the feed.  The caller must run the loop until all handles are closed. */
void	feed_stop(struct feed *feed);
void	feed_free(struct feed *feed);
/* Record a new version of core.seg.  The file may have been replaced. */
void	feed_published(struct feed *feed);

#endif
