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
struct worker;

/*
 * Take over the upstream request of a departed client, if it is loading a
 * model.
 */
void	load_take_over(struct forward *forward);
/* Abandon the loads that have timed out, or all loads. */
void	load_sweep(struct worker *worker, bool all);

#endif
