/*
 * Selects the model for a request that names an alias; see drover-aliases(7).
 * The name is replaced in the body, so later phases and other nodes see only
 * real models.
 */
#ifndef DROVER_ROUTER_PROXY_ALIAS_H
#define DROVER_ROUTER_PROXY_ALIAS_H

#include <stdbool.h>

struct request;

/*
 * Set request->alias if the name is an alias.  Returns whether the request has
 * an alias; the name is ignored if it already has one.
 */
bool	alias_attach(struct request *request, const char *name);
/*
 * Select the best model of request->alias, and make it the request's model.
 * Returns false after responding to the request.
 */
bool	alias_select(struct request *request);
/*
 * Handle a request that no backend of its model can serve.  If its alias has
 * another model to try, return true; the caller then restarts at PHASE_RESOLVE.
 */
bool	alias_fall_back(struct request *request);
/*
 * Likewise, if the model has turned out not to suit a request that has not been
 * sent yet, and another one does.
 */
bool	alias_reconsider(struct request *request);
/* Check whether the alias has another model that the request may use. */
bool	alias_has_fallback(const struct request *request);

#endif
