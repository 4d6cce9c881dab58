/*
 * The router process: what its threads share.  The main thread reads
 * core.seg, writes router.seg and the access log, and hears the parent;
 * each worker is a loop that accepts, answers and forwards by itself.  They
 * meet in the dispatch (dispatch.h) and in what is atomic here.
 *
 * The path of a request that a model answers, all of it on one worker:
 *
 *	client.c		reads it, and refuses what may not be asked
 *	answer_inference.c	finds out what the schedule has to know of it
 *	cached.c		answers what was asked before (routes[].cache)
 *	batch.c			makes several of one for many embeddings
 *	forward.c		asks the schedule for a backend (dispatch.h),
 *	   ▲			and for another one where that fails
 *	   │ forward_request.c	puts together what the backend is sent
 *	   │ upstream.c		sends it, and reads the answer (reader.h)
 *	   └ forward_answer.c	passes that on as it comes, or finds it failed
 *	request.c		ends it, and tells the main thread of it
 *				(journal.h)
 */
#ifndef DROVER_ROUTER_ROUTER_H
#define DROVER_ROUTER_ROUTER_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "config/config.h"
#include "process/child.h"
#include "router/backend_keys.h"
#include "router/caller.h"
#include "router/contexts.h"
#include "router/dispatch.h"
#include "router/editions.h"
#include "router/feed.h"
#include "router/rest.h"
#include "router/spool.h"

#define ROUTER_NODE_BYTES	SCHEDULE_NAME_BYTES
/* Bodies of requests that are held at one time, all together. */
#define ROUTER_HELD_BYTES	((size_t)1 << 30)

struct cache;
struct clusters;
struct handlers;
struct worker;

struct router {
	struct child_options	 options;
	char			 node[ROUTER_NODE_BYTES];
	/* Each worker takes it over by itself: see worker.h. */
	_Atomic(const struct config *) config;
	struct config		*former;	/* the one before */
	struct dispatch		 dispatch;
	struct router_contexts	 contexts;
	struct backend_keys	 backend_keys;
	struct clusters		*clusters;	/* others: clusters.h */
	struct callers		*callers;
	struct router_feed		 feed;
	struct handlers		*handlers;
	struct cache		*cache;
	struct editions		 editions;	/* of models, for that */
	struct spools		 spools;
	uv_async_t		 many_ended;	/* wakes the main thread */
	struct router_rest	 rest;
	struct worker		*workers;
	size_t			 worker_count;
	size_t			 clients_max;	/* of each worker */
	atomic_size_t		 held_bytes;	/* of ROUTER_HELD_BYTES */
	atomic_bool		 leaving;	/* another took our place */
	atomic_bool		 informed;	/* of the models there are */
};

#endif
