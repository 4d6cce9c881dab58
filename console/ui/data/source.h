/*
 * The source of the console's data: the local live segment, an image file, or a
 * series of images fetched from droverd's API. A live segment is reattached
 * whenever its writer is replaced or restarted.
 */
#ifndef DROVER_UI_SOURCE_H
#define DROVER_UI_SOURCE_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include <drover/segment.h>

#include "async_client.h"
#include "data/ui_data.h"

struct ui_source {
	/* NULL to search for it */
	const char			*directory;
	char				 path[PATH_MAX];
	struct drover_segment		*segment;
	struct drover_binding		 binding[DROVER_TABLES];
	bool				 bound[DROVER_TABLES];
	struct data_table		 staging[DROVER_TABLES];
	struct drover_event_cursor	 cursor;
	ino_t				 inode;
	dev_t				 device;
	bool				 image;
	/* the time of the image if it ends an incident file, or 0 */
	int64_t				 end_ns;
	/* buffer that holds the image */
	void				*bytes;
	/* These fields are used only with the API. */
	struct async_client		*async_client;
	uint32_t			 asked;
	bool				 asking;
	/* Unix time of the last request */
	int64_t				 asked_ns;
	uint64_t			 instance;	/* ID of the segment */
	/* last heartbeat value */
	uint64_t			 beat;
	/* when that value was first seen */
	int64_t				 beat_ns;
};

/*
 * Use the live segment, attached by the first refresh. "directory" may be NULL.
 */
void	source_open(struct ui_source *source, const char *directory);
/* Open an image file. Returns 0 or a negative errno. */
int	source_open_image(struct ui_source *source, const char *path);
/* Open an image in memory. Takes ownership of "bytes", even on failure. */
int	source_open_bytes(struct ui_source *source, void *bytes, size_t length,
	    const char *path);
/*
 * Use droverd's API as the source. The address in "place" is validated without
 * connecting, and its strings must stay valid until source_close(). On failure,
 * "diagnostic" receives a message.
 */
enum client_fault source_open_api(struct ui_source *source,
	    const struct client_place *place,
	    char diagnostic[CLIENT_DIAGNOSTIC_BYTES]);
void	source_close(struct ui_source *source);

/*
 * Request a new image from the API, unless a request is in progress. When
 * source_descriptor() becomes readable, call source_refresh(). The descriptor
 * is -1 for other sources.
 */
void	source_ask(struct ui_source *source);

/*
 * Update the data. Returns true if anything other than the time changed. A
 * missing writer is recorded in the data rather than treated as an error.
 */
bool	source_refresh(struct ui_source *source, struct ui_data *data);

/* Internal functions shared by the source implementations. */
void	source_prepare(struct ui_source *source);
/* Bind the table schemas. Call this whenever source->segment changes. */
void	source_bind(struct ui_source *source);
/*
 * Read a snapshot into the data. Returns 0, -EAGAIN if the writer overwrote
 * the data during every attempt, or another negative errno.
 */
int	source_read_snapshot(struct ui_source *source, struct ui_data *data);
bool	source_read_events(struct ui_source *source, struct ui_data *data);

/* Format an error response as "NUMBER text: detail" (source_api.c). */
void	source_explain_reply(const struct client_response *response,
    char *problem,
	    size_t size);
/* Implement source_refresh() for an API source. */
bool	source_api_refresh(struct ui_source *source, struct ui_data *data);

#endif
