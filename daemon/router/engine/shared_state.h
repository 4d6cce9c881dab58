/*
 * State that the handlers of all workers share: the catalog and the recently
 * merged model lists.  All functions except shared_state_make() are
 * thread-safe.
 */
#ifndef DROVER_ROUTER_ENGINE_SHARED_STATE_H
#define DROVER_ROUTER_ENGINE_SHARED_STATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <drover/enums.h>

#include "router/catalog/model_list.h"
#include "schedule/schedule.h"

/* How long a merged list is cached. */
#define HANDLERS_LIST_MS	1000

struct ask_target;
struct catalog;
struct handlers;

int	shared_state_make(struct handlers **handlers);

/* Copy the current catalog into a zeroed one.  Returns 0 or -ENOMEM. */
int	shared_state_catalog(struct handlers *handlers,
	    struct catalog *catalog);
/* Install a new catalog, taking ownership of its contents. */
void	shared_state_set_catalog(struct handlers *handlers,
	    struct catalog *catalog);
/* Record that a backend has a model that the core has not seen yet. */
void	shared_state_add_model(struct handlers *handlers,
	    const struct ask_target *target, const char *model);
/* Return a backend's kind, or UNKNOWN if there is no such backend. */
enum drover_backend_kind shared_state_server(struct handlers *handlers,
	    const struct ask_target *target);
/* Check whether any backend is responding. */
bool	shared_state_is_serving(struct handlers *handlers);
/*
 * Like catalog_only().  Returns false and leaves model unchanged if there is
 * no single model.
 */
bool	shared_state_only_model(struct handlers *handlers, unsigned int kinds,
	    char model[SCHEDULE_MODEL_BYTES]);
/*
 * Check whether the cluster is a single llama-server with one model.  Such a
 * server accepts any model name or none, and so does the router.  Takes no
 * lock, since every request calls it.
 */
bool	shared_state_accepts_any_name(const struct handlers *handlers);

/*
 * Return a copy of a cached list, which the caller frees, or NULL if it is not
 * cached.
 */
char	*shared_state_list(struct handlers *handlers, enum merge_list list,
	    int64_t now_ms);
void	shared_state_cache_list(struct handlers *handlers, enum merge_list list,
	    const char *text, int64_t now_ms);
/*
 * Return when a model was first seen, after recording "seconds" if it is
 * earlier.
 */
int64_t	shared_state_first_seen(struct handlers *handlers, const char *model,
	    int64_t seconds);
void	shared_state_clear_lists(struct handlers *handlers);

/* Ask the core to poll a local backend whose models have changed. */
void	shared_state_changed(struct handlers *handlers, const char *backend);
/*
 * Call shared_state_changed() if the peer's request copied or deleted a model.
 */
void	shared_state_peer_done(struct handlers *handlers, const char *path,
	    const char *backend);
/* Pop a backend whose models have changed.  Main thread only. */
bool	shared_state_pop_changed(struct handlers *handlers,
	    char backend[SCHEDULE_NAME_BYTES]);

#endif
