/*
 * The updates for WebSocket subscribers (topics.def).  While there are
 * subscribers, the main thread reads core.seg once a second and builds an
 * update.  Workers take a reference to the latest update and send its messages
 * unchanged.
 */
#ifndef DROVER_ROUTER_HANDLERS_WEBSOCKET_FEED_H
#define DROVER_ROUTER_HANDLERS_WEBSOCKET_FEED_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <uv.h>

#include "api/view.h"
#include "router/engine/router.h"

enum topic {
#define TOPIC(NAME, name, type, table, part, help)	TOPIC_##NAME,
#include "router/handlers/topics.def"
#undef TOPIC
	TOPICS
};

const char *topic_name(enum topic topic);

struct feed_update {
	atomic_uint		holders;
	uint64_t		number;		/* sequence number */
	/*
	 * Two messages per topic, ready to send: "all" has every row, and
	 * "changed" has the new and changed rows, or is empty if there are
	 * none.
	 */
	struct json_writer	all[TOPICS];
	struct json_writer	changed[TOPICS];
};

/* A row as last published.  The generation of an empty slot is 0. */
struct feed_row {
	uint64_t	hash;
	uint32_t	generation;
};

struct router_feed {
	uv_mutex_t		 mutex;		/* protects newest */
	struct feed_update	*newest;	/* NULL before the first */
	atomic_uint		 listeners;
	/* Main thread only. */
	struct api_view		 view;
	uint64_t		 number;
	struct feed_table {
		struct feed_row	*rows;		/* indexed by slot */
		uint32_t	 slots;
	}		 tables[TOPICS];
};

/* Create router->feed.  Returns 0 or -ENOMEM. */
int	feed_init(struct router *router);
/* Check for changes.  Returns true if a new update was published. */
bool	feed_poll(struct router_feed *feed);
/* Return the latest update, or NULL.  Release it with feed_release(). */
struct feed_update *feed_acquire(struct router_feed *feed);
void	feed_release(struct feed_update *feed_update);

#endif
