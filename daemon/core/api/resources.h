/*
 * Handlers for tables/resources.def.  They are called on the loop's thread
 * after the caller's role and the query parameter names have been checked.
 * Each responds exactly once, now or later; see exchange.h.
 *
 * resource_act() serves every row of tables/acts.def.  It converts the request
 * to a log entry, passes it to the core, and responds once it is applied.
 */
#ifndef DROVER_API_RESOURCES_H
#define DROVER_API_RESOURCES_H

#include <stdbool.h>
#include <stdint.h>

#include <jansson.h>

#include "core/api/exchange.h"
#include "core/api/route.h"
#include "lib/json_writer.h"
#include "rules/cluster_state.h"

#define RESOURCE(METHOD, pattern, handler, ROLE, SCOPE, query, help)	\
	void	resource_##handler(struct api_exchange *exchange);
#include <drover/tables/resources.def>
#undef RESOURCE
void	resource_act(struct api_exchange *exchange);

/* Attach the segment.  Returns false after refusing the request. */
bool	resource_have_view(struct api_exchange *exchange);
/*
 * Get the query's node parameter, or "", and attach the segment.  Returns
 * false after refusing the request.
 */
bool	resource_asked_node(struct api_exchange *exchange,
	    char node[ROUTE_NAME_BYTES]);
/*
 * Respond with the rows and the segment's metadata (see view_frame()), or with
 * a refusal if error is negative.  Frees rows and takes ownership of body.
 */
void	resource_rows(struct api_exchange *exchange, json_t *body,
	    struct json_writer *rows, int error);
/* Append the member "progress".  Returns its rows or a negative errno. */
int	resource_add_progress(struct api_exchange *exchange,
	    struct json_writer *rows);
/* Return the shared state, or NULL after refusing the request (shared.c). */
const struct cluster_state *resource_state(struct api_exchange *exchange);
/* Add age_ms, because a follower may lag behind the leader (shared.c). */
void	shared_add_age(const struct api_exchange *exchange, json_t *body);
/*
 * If the plan is part of a rollout, add "warnings" about the backends that stay
 * upgraded (series.c).  The state may be NULL.
 */
void	series_warn_of_upgrades(json_t *body, const struct cluster_state *state,
	    int64_t id);
/* Return a new array that describes all aliases (aliases.c). */
json_t	*resource_alias_rows(struct api_exchange *exchange,
	    const struct cluster_state *state);
/*
 * Raise the counters in "usage" to at least the stored totals of the last 30
 * days, and respond.  Takes ownership of the body (usage.c).
 */
void	resource_keys_reply(struct api_exchange *exchange, json_t *body);
/*
 * Add each model's usage since a UNIX time to the cluster's report, take
 * ownership of it, and respond.  The node must have the shared state.
 */
void	resource_report_reply(struct api_exchange *exchange, json_t *body,
	    int64_t start_s, int64_t now_s);
/* Return true if the request will be served again after flush_usage(). */
bool	resource_awaits_usage(struct api_exchange *exchange);
/* Add the usage counters to a backup, take ownership of it, and respond. */
void	resource_backup_reply(struct api_exchange *exchange, void *image,
	    size_t size);

/* Return the UNIX time before which stored requests expire (requests.c). */
int64_t	requests_kept_since(const struct api *api);

/*
 * trace.c: looks up older requests in this node's access log, which has more
 * details, and then in its history.  Both are read in the thread pool.
 */

/* Get the name of this node, or "" if it is unknown. */
void	trace_own_node(struct api_exchange *exchange,
	    char node[ENTRY_NAME_MAX + 1]);
/* Respond with the request that the path names, or with a refusal. */
void	trace_find(struct api_exchange *exchange);

/*
 * Return an allocated copy of the last log line for id, or NULL.  Safe to call
 * from any thread.
 */
char	*trace_line(const char *path, const char *id);

/*
 * shared_json.c: formats shared state rows as JSON, with keywords for
 * enumerated fields.
 */

/*
 * Append a row as an object, which the caller must close.  Secret hashes are
 * omitted.  Cluster times are in ms, as stored.
 */
void	shared_add_row(struct json_writer *text, enum row_table table,
	    const void *row);
/* Append a member that holds a wall-clock time in ns. */
void	shared_add_wall(struct json_writer *text, const char *name,
	    int64_t wall_ms);
/* Return the provider's unlogged faults, or NULL if there are none. */
const struct cluster_state *shared_unlogged(
	    const struct api_exchange *exchange);
/* Get the provider's local fault.  Returns false if there is none. */
bool	shared_local_fault(const struct api_exchange *exchange,
	    struct row_fault *fault);
/*
 * Add a member with the rows of the table that fits() accepts, or all rows if
 * fits is NULL.  The fault table includes the local fault, and for that table
 * model may be NULL.
 */
void	shared_add_table(struct api_exchange *exchange,
	    struct json_writer *text, const struct cluster_state *state,
	    const char *member, enum row_table table,
	    bool (*fits)(const struct api_exchange *exchange, const void *row));

#endif
