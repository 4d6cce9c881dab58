/* The phases that send a request to a backend; see engine/phases.def. */
#ifndef DROVER_ROUTER_PROXY_FORWARD_PHASES_H
#define DROVER_ROUTER_PROXY_FORWARD_PHASES_H

#include <stdbool.h>

#include "router/catalog/catalog.h"
#include "router/engine/request.h"

struct backend_ref;
struct replica_needs;
struct request;

enum request_phase forward_schedule_phase(struct request *request);
enum request_phase forward_send_phase(struct request *request);
enum request_phase forward_lookup_phase(struct request *request);

/* Pin a peer's request to the local backend that its headers name. */
enum request_phase forward_peer(struct request *request);
/*
 * Forward a request that is not inference to a given backend, bypassing the
 * scheduler.  This is for endpoint handlers.
 */
void	forward_direct(struct request *request,
	    const struct backend_ref *target);

/* Like forward_direct(), but return the next phase instead of running it. */
enum request_phase forward_pin(struct request *request,
	    const struct backend_ref *target);
/* Free the request's forward, so that another one can be created. */
void	forward_drop(struct request *request);

/* Derive what a parsed request requires of a replica of request->model. */
void	forward_set_needs(const struct request *request,
	    struct replica_needs *needs);

/* Respond with 501: no server that has the model supports this endpoint. */
void	refuse_unable(struct request *request);
/* Respond with 404: no suitable backend has the request's model. */
void	refuse_unserved(struct request *request);

/* forward_translate.c */

/* Translate a request whose ticket is filled in.  Returns a phase result. */
enum request_phase forward_translated(struct request *request);

/* model_lookup.c */

/*
 * Query the Ollama backends for the request's model, and add any replicas to
 * the scheduler and the catalog.  Then call found(), or missing() if there are
 * none.  Returns false, and calls neither, if there is no backend to query.
 *
 * For a peer's request, only local backends are queried, and for an intercepted
 * one only its own server.
 */
bool	model_lookup_start(struct request *request,
	    void (*found)(struct request *request),
	    void (*missing)(struct request *request));
/* Check whether a server may accept a model that it does not list. */
bool	model_lookup_may_hide(const struct catalog *catalog,
	    const struct catalog_backend *backend);
/*
 * Let the scheduler try the model on the servers that may accept it without
 * listing it.  Returns false if there are none.
 */
bool	model_lookup_assume(const struct request *request);

#endif
