/*
 * Looks for a model that no backend is known to have.  It may just have been
 * added by "ollama create" or "ollama pull": the core polls an idle Ollama
 * only occasionally, and other nodes learn of the model later still.
 */
#ifndef DROVER_ROUTER_PROXY_MODEL_LOOKUP_H
#define DROVER_ROUTER_PROXY_MODEL_LOOKUP_H

#include <stdbool.h>

struct request;

/*
 * Query the Ollama backends for the request's model, and add any replicas to
 * the scheduler and the catalog.  Then call found(), or missing() if there are
 * none.  Returns false, and calls neither, if there is no backend to query.
 *
 * For a peer's request, only local backends are queried.
 */
bool	model_lookup_start(struct request *request,
	    void (*found)(struct request *request),
	    void (*missing)(struct request *request));
/*
 * Let the scheduler try the model on the servers that may accept it without
 * listing it.  Returns false if there are none.
 */
bool	model_lookup_assume(const struct request *request);

#endif
