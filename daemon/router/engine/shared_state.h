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

#include "errors/pull_error.h"
#include "router/catalog/model_list.h"
#include "schedule/schedule.h"

/* How long a merged list is cached. */
#define LIST_CACHE_MS		1000

struct backend_ref;
struct catalog;
struct finding_list;
struct shared_state;

int	shared_state_make(struct shared_state **shared);

/* Copy the current catalog into a zeroed one.  Returns 0 or -ENOMEM. */
int	shared_state_catalog(struct shared_state *shared,
	    struct catalog *catalog);
/* Install a new catalog, taking ownership of its contents. */
void	shared_state_set_catalog(struct shared_state *shared,
	    struct catalog *catalog);
/* Return true if any backend lists the model. */
bool	shared_state_lists_model(struct shared_state *shared,
	    const char *model);
/* Return true if any backend lists a cloud model.  Takes no lock. */
bool	shared_state_has_cloud(const struct shared_state *shared);
/* Return true if a backend forwards this model to a remote service. */
bool	shared_state_is_cloud(struct shared_state *shared, const char *model);
/* Record that a backend has a model that the core has not seen yet. */
void	shared_state_add_model(struct shared_state *shared,
	    const struct backend_ref *target, const char *model);
/* Return a backend's kind, or UNKNOWN if there is no such backend. */
enum drover_backend_kind shared_state_server(struct shared_state *shared,
	    const struct backend_ref *target);
/* Check whether any backend is responding. */
bool	shared_state_is_serving(struct shared_state *shared);
/*
 * Like catalog_only().  Returns false and leaves model unchanged if there is
 * no single model.
 */
bool	shared_state_only_model(struct shared_state *shared, unsigned int kinds,
	    char model[SCHEDULE_MODEL_BYTES]);
/*
 * Check whether the cluster is a single llama-server with one model.  Such a
 * server accepts any model name or none, and so does the router.  Takes no
 * lock, since every request calls it.
 */
bool	shared_state_accepts_any_name(const struct shared_state *shared);

/*
 * Return a copy of a cached list, which the caller frees, or NULL if it is not
 * cached.
 */
char	*shared_state_list(struct shared_state *shared, enum merge_list list,
	    int64_t now_ms);
void	shared_state_cache_list(struct shared_state *shared,
	    enum merge_list list, const char *text, int64_t now_ms);
/*
 * Return when a model was first seen, after recording "seconds" if it is
 * earlier.
 */
int64_t	shared_state_first_seen(struct shared_state *shared, const char *model,
	    int64_t seconds);
void	shared_state_clear_lists(struct shared_state *shared);

/* Ask the core to poll a local backend whose models have changed. */
void	shared_state_changed(struct shared_state *shared, const char *backend);
/* Pop a backend whose models have changed.  Main thread only. */
bool	shared_state_pop_changed(struct shared_state *shared,
	    char backend[SCHEDULE_NAME_BYTES]);

/*
 * Record the result of a pull to a local backend.  The model may be "".  The
 * server's own message is omitted, because it can contain a secret.
 */
void	shared_state_end_pull(struct shared_state *shared, const char *backend,
	    const char *model, enum pull_error error);
/*
 * Add a row of class pull.failed for each recent pull, oldest first.  The row
 * of a successful pull names no error; see core/servers/pull_watch.h.
 */
void	shared_state_report_pulls(struct shared_state *shared,
	    struct finding_list *list, int64_t now_ms);

#endif
