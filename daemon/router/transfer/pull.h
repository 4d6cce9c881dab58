/*
 * Pulls a model to a local Ollama.  Other nodes that have the model are tried
 * first: Ollama pulls it under a temporary name from a loopback registry that
 * fetches it from them (registry.h).  If no node has it, or the transfer
 * fails, Ollama runs the original pull from the internet.
 */
#ifndef DROVER_ROUTER_TRANSFER_PULL_H
#define DROVER_ROUTER_TRANSFER_PULL_H

#include <stdbool.h>
#include <stdint.h>

#include "router/upstream/subrequest.h"

struct model_fetch;

/*
 * Like subrequest_start(), for POST /api/pull of a model.  The progress of all
 * steps is reported as a single pull.
 */
struct model_fetch *pull_start(struct worker *worker,
	    const struct subrequest_options *query, const char *model,
	    uint64_t timeout_ms, const struct subrequest_events *events);
void	pull_stop(struct model_fetch *fetch);

#endif
