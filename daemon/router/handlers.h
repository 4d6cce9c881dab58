/*
 * What the handlers of inference and models share, over all workers: the
 * backends and models of the cluster as the schedule has them, the lists that
 * were merged a moment ago, and the transfers.  Every call but handlers_make()
 * may come from any worker.
 */
#ifndef DROVER_ROUTER_HANDLERS_H
#define DROVER_ROUTER_HANDLERS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <drover/enums.h>

#include "router/merge.h"
#include "schedule/schedule.h"

/* A merged list is answered again for so long. */
#define HANDLERS_LIST_MS	1000

struct ask_target;
struct bandwidth;
struct catalog;
struct digests;
struct drover_transfer_row;
struct places;
struct handlers;
struct transfers;

int	handlers_make(struct handlers **handlers);

/* From index on, for the table transfer; false when there is none. */
bool	handlers_transfer(struct handlers *handlers, size_t index,
	    struct drover_transfer_row *row);

/* A copy of what is known now, into a zeroed catalog.  -ENOMEM. */
int	handlers_catalog(struct handlers *handlers, struct catalog *catalog);
/* What is known from now on; taken. */
void	handlers_take_catalog(struct handlers *handlers,
	    struct catalog *catalog);
/* A backend has that model, which the core has still to see. */
void	handlers_add_model(struct handlers *handlers,
	    const struct ask_target *target, const char *model);
/* UNKNOWN also where there is no such backend. */
enum drover_backend_kind handlers_server(struct handlers *handlers,
	    const struct ask_target *target);
/* Does any backend answer? */
bool	handlers_serve(struct handlers *handlers);
/*
 * Copy the exact name under which a server other than Ollama lists the model.
 * Returns false if there is no such server.
 */
bool	handlers_served_name(struct handlers *handlers, const char *model,
	    char name[SCHEDULE_MODEL_BYTES]);
/* As catalog_only(); false: model stays as it is. */
bool	handlers_only_model(struct handlers *handlers, unsigned int kinds,
	    char model[SCHEDULE_MODEL_BYTES]);
/*
 * Is a llama-server with one model all there is?  It answers whatever name a
 * request has, or none: so do we.  Cheap, for each request asks.
 */
bool	handlers_take_any_name(const struct handlers *handlers);
struct transfers *handlers_transfers(struct handlers *handlers);
struct places *handlers_places(struct handlers *handlers);
struct digests *handlers_digests(struct handlers *handlers);
struct bandwidth *handlers_bandwidth(struct handlers *handlers);

/* A copy of the list, to be freed with free(); NULL: it must be asked for. */
char	*handlers_list(struct handlers *handlers, enum merge_list list,
	    int64_t now_ms);
void	handlers_keep_list(struct handlers *handlers, enum merge_list list,
	    const char *text, int64_t now_ms);
/* When that model was first there, which is asked about now: since it was
   asked about first, or longer. */
int64_t	handlers_first_seen(struct handlers *handlers, const char *model,
	    int64_t seconds);
void	handlers_forget_lists(struct handlers *handlers);

/* Models came to a backend of this node, or went: the core is to look. */
void	handlers_changed(struct handlers *handlers, const char *backend);
/* The router of another node has had this from a backend of this node. */
void	handlers_passed(struct handlers *handlers, const char *path,
	    const char *backend);
/* One that changed since it was told last, for the main thread. */
bool	handlers_take_changed(struct handlers *handlers,
	    char backend[SCHEDULE_NAME_BYTES]);

#endif
