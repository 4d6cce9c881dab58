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

#include <jansson.h>

#include "api/route.h"

struct api_exchange;
struct cluster_state;
struct json_writer;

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
/* Return the shared state, or NULL after refusing the request (shared.c). */
const struct cluster_state *resource_model(struct api_exchange *exchange);
/* Return a new array that describes all aliases (aliases.c). */
json_t	*resource_alias_rows(struct api_exchange *exchange,
	    const struct cluster_state *model);
/*
 * Raise the counters in "usage" to at least the stored totals of the last 30
 * days, and respond.  Takes ownership of the body (usage.c).
 */
void	resource_keys_reply(struct api_exchange *exchange, json_t *body);

#endif
