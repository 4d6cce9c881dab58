/*
 * State shared by the router's threads.  The main thread reads core.seg,
 * writes router.seg and the access log, and handles signals from the parent.
 * Each worker is an event loop that accepts, serves and forwards requests
 * independently.  The threads communicate through dispatch.h and the atomic
 * fields here.
 *
 * docs/architecture.md describes the path of a request.
 */
#ifndef DROVER_ROUTER_ENGINE_ROUTER_H
#define DROVER_ROUTER_ENGINE_ROUTER_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "config/config.h"
#include "process/child.h"
#include "router/auth/backend_keys.h"
#include "router/auth/caller.h"
#include "router/auth/tls_contexts.h"
#include "router/catalog/alias_table.h"
#include "router/engine/dispatch.h"
#include "router/engine/idle.h"
#include "router/engine/phase.h"

#define ROUTER_NODE_BYTES	SCHEDULE_NAME_BYTES
/* The limit for all buffered request bodies together. */
#define ROUTER_HELD_BYTES	((size_t)1 << 30)

struct cache;
struct clusters;
struct generations;
struct endpoint;
struct shared_state;
struct router_feed;
struct router_module;
struct transfer_state;
struct worker;

struct router {
	struct child_options	 options;
	char			 node[ROUTER_NODE_BYTES];
	/* Each worker adopts a new configuration when it wakes up. */
	_Atomic(const struct config *) config;
	struct config		*old_config;
	struct dispatch		 dispatch;
	struct router_contexts	 contexts;
	struct backend_keys	 backend_keys;
	struct clusters		*clusters;	/* remote clusters */
	struct callers		*callers;
	struct alias_table	 aliases;
	struct shared_state	*shared;
	const struct endpoint	*endpoints;	/* see endpoint.h */
	const struct phase_handler *phases;	/* indexed by phase */
	/* Ends with NULL; see module.h. */
	const struct router_module *const *modules;

	/* The private state of modules above the engine. */
	struct cache		*cache;
	struct generations	*generations;
	struct transfer_state	*transfer;
	struct router_feed	*feed;

	uv_async_t		 drain_logs;	/* wakes the main thread */
	struct router_idle	 idle;
	struct worker		*workers;
	size_t			 worker_count;
	size_t			 clients_max;	/* per worker */
	atomic_size_t		 held_bytes;	/* up to ROUTER_HELD_BYTES */
	atomic_bool		 leaving;	/* replaced or stopping */
	atomic_bool		 informed; /* a routing table has been loaded */
};

#endif
