/*
 * Splits a large embedding request across several backends (routes[].batch).
 * Each part is a request with its own ticket, translation and retries, but its
 * response is buffered here instead of being sent to a client.  As many parts
 * run at once as there are backends, so a fast backend handles more of them.
 * Only the parent request is charged to the caller and logged.
 */
#ifndef DROVER_ROUTER_BATCH_BATCH_H
#define DROVER_ROUTER_BATCH_BATCH_H

#include "router/engine/phase.h"

/*
 * The handler of PHASE_SPLIT.  A request that is split stays in that phase
 * until its response is sent.
 */
enum request_phase batch_begin(struct request *request);

#endif
