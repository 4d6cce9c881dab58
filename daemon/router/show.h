/*
 * router.seg: what the router of this node knows, for the core, the console
 * and droverstat(1).  Of its main thread.
 */
#ifndef DROVER_ROUTER_SHOW_H
#define DROVER_ROUTER_SHOW_H

#include <stdint.h>
#include <sys/types.h>

#include <drover/rows.h>

#include "router/journal.h"
#include "router/router.h"
#include "shm/writer.h"

/* Of the requests that ended, the last so many are shown. */
#define SHOW_ENDED	256

struct show {
	struct router			*router;
	struct segment_writer		*writer;
	int64_t				 started_ns;
	int64_t				 offset_ns;	/* wall time at 0 ms */
	/* Rows of each table; the last is the table "progress". */
	uint32_t			 shown[DROVER_TABLES + 1];
	struct drover_request_row	 ended[SHOW_ENDED];
	size_t				 ended_next;
	unsigned char			*standings;	/* of routes, now */
	size_t				 standings_room;
	int				 error;		/* told already */
};

/* A segment with room for so many rows of each table; as segment_create(). */
int	show_create(struct segment_writer **writer, const char *path,
	    mode_t mode, const uint32_t rows[DROVER_TABLES]);
/* Of one that is all 0, or that could not be opened. */
int	show_open(struct show *show, struct router *router);
void	show_close(struct show *show);
/* The models of a backend have changed: an event, which the core acts on. */
void	show_changed(struct show *show, const char *backend);
/* For the next time. */
void	show_ended(struct show *show, const struct journal_ended *ended);
void	show_now(struct show *show);

#endif
