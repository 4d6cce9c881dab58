/*
 * Keeps a model load going after its client has left.  Ollama aborts a load
 * when the client disconnects, so the next request would start again from the
 * beginning.  The router therefore keeps one abandoned request open for each
 * model and backend.  A non-streaming response does not show when the load has
 * finished, so that request is kept for as long as the load may take.
 */
#ifndef DROVER_ROUTER_PROXY_LOAD_KEEPER_H
#define DROVER_ROUTER_PROXY_LOAD_KEEPER_H

#include <stdbool.h>

struct forward;

/*
 * Take over the upstream request of a departed client, if it is loading a
 * model.
 */
void	load_take_over(struct forward *forward);
/* Load the model on the ticket's Ollama in the background. */
void	load_start(const struct forward *forward);

/* Abandons the loads that time out. */
extern const struct router_module load_keeper_module;

#endif
