/* The request handlers, their tables and modules, and their shared helpers. */
#ifndef DROVER_ROUTER_HANDLERS_COMMON_H
#define DROVER_ROUTER_HANDLERS_COMMON_H

#include <stdbool.h>

#include "router/catalog/catalog.h"
#include "router/engine/endpoint.h"
#include "router/engine/request.h"

struct request;

/*
 * Set the request's model, resolving an alias.  If the caller's key does not
 * allow it, reject the request and return false.
 */
bool	handle_allowed(struct request *request, const char *model);
/* Like handle_allowed(), for the model that is named in the body. */
bool	handle_accepts_model(struct request *request);
/*
 * Respond with Ollama's 404, or with 503 if an unresponsive backend of one of
 * these kinds has the model.  If "named" is not NULL, only that backend counts.
 */
void	handle_no_model(struct request *request,
	    const struct catalog *catalog,
	    const struct catalog_backend *named, unsigned int kinds,
	    const char *model);

/*
 * Supply the model for a request that names none.  Returns true if there is
 * exactly one model and its server accepts any name.
 */
bool	handle_accepts_only(struct request *request,
	    char model[SCHEDULE_MODEL_BYTES]);
/* Check whether a request may still wait for a new router's list of models. */
bool	handle_may_wait(const struct request *request);
/*
 * If the cluster consists of one llama-server with one model, replace the
 * requested name with the name of that model.  Do the same for a missing or
 * unknown name if only one model's servers have the request's path.  Returns
 * PHASE_NEXT, or PHASE_AGAIN if the request waits in PHASE_RESOLVE until all
 * models are known, or PHASE_DONE if it has waited too long and was refused.
 */
enum request_phase handle_accepts_any(struct request *request,
	    char model[SCHEDULE_MODEL_BYTES]);
/*
 * Apply handle_accepts_any() unless the name is an alias, and then
 * handle_allowed().  Returns false if the request was rejected or must wait.
 */
bool	handle_allowed_any(struct request *request,
	    char model[SCHEDULE_MODEL_BYTES]);
/*
 * Like handle_allowed_any(), for the model in the body or in the query of a
 * GET.  This parses the body into request->fields.
 */
bool	handle_server_model(struct request *request);
/*
 * Call next() with the backends of these kinds that have the request's model.
 * If there are none, respond with an error.  If the request must wait, the
 * endpoint's handler runs again instead.
 */
void	handle_owners(struct request *request, unsigned int kinds,
	    void (*next)(struct request *request,
	    const struct catalog *catalog, const bool *chosen, size_t count));

/*
 * Copy the catalog for a request that modifies models.  A caller without a key
 * cannot place models on other nodes.
 */
void	handle_catalog(const struct request *request, struct catalog *catalog);
/*
 * Check that the caller may manage models on a node.  Rejects the request if
 * not.
 */
bool	handle_manages(struct request *request, const char *node);
/* Respond with 503: no Ollama backend can accept a model from this caller. */
void	handle_no_ollama(struct request *request);
/*
 * Find the backend named by the Drover-Backend header; *backend is NULL
 * without that header.  If no such backend exists, reject the request and
 * return false.
 */
bool	handle_named(struct request *request,
	    const struct catalog *catalog,
	    const struct catalog_backend **backend);
/*
 * same_weights.c: call next() unless the request's model, or the second name
 * "other", which may be "", denotes different weights on different backends.
 * Otherwise reject the request.  One that names its backend always passes.
 */
void	same_weights_require(struct request *request, const char *other,
	    void (*next)(struct request *request));
/* Return the first selected backend of one of these kinds, or NULL. */
const struct catalog_backend *handle_first(const struct catalog *catalog,
	    const bool *chosen, unsigned int kinds);

/* The table from endpoints.def.  It ends with an entry whose path is NULL. */
extern const struct endpoint router_endpoints[];

#define ENDPOINT(METHOD, path, DIALECT, access, handler, help)		\
	void	handler(struct request *request);
#define INFERENCE(path, DIALECT, KIND, canonical, help)
#include "protocol/endpoints.def"
#undef INFERENCE
#undef ENDPOINT

/* The handlers of all request phases, for router->phases. */
extern const struct phase_handler pipeline_phases[PHASES];

/*
 * Apply router.origins before any other processing.  Returns false if a
 * response was sent, either to a preflight or to reject the origin.  Rejecting
 * is necessary because browsers send simple requests without a preflight.
 */
bool	cors_pass(struct request *request, const char *origins);

/*
 * The handler of PHASE_ACCESS.  It needs only the head, so the body of a
 * rejected request is never read.  It waits if the core must verify an account
 * token, or if the key's owner must be asked.
 */
enum request_phase admission_check(struct request *request);
/* Refuse a request that runs a model if its key has used up a budget. */
enum request_phase admission_check_budgets(struct request *request);
/* Run PHASE_ACCESS again when the lease of the key may have changed. */
void	leases_wait(struct request *request);
/* Renews this router's leases on the limits of keys. */
extern const struct router_module lease_module;
/* startup.c: delay a request that a starting router cannot judge yet. */
enum request_phase startup_wait(struct request *request);

/* The phases that prepare an inference request; see engine/phases.def. */
enum request_phase inference_parse(struct request *request);
enum request_phase inference_resolve(struct request *request);
enum request_phase inference_fill_ticket(struct request *request);
enum request_phase inference_translate(struct request *request);
/* Unload the model on every backend that has it in memory. */
enum request_phase inference_unload(struct request *request);

/* Resumes the background pulls that no router is running. */
extern const struct router_module pull_module;

/* Creates the feed and sends its updates to subscribers. */
extern const struct router_module websocket_module;

/* inference.c: fill in request->fields.  Returns 0 or an HTTP status. */
int	inference_read_fields(struct request *request, const char **why);

/* intercepted.c */
enum request_phase intercepted_route(struct request *request);
enum request_phase intercepted_content(struct request *request);

#endif
