/*
 * Forwards a request that must be translated to another API
 * (translate/translator.h).  Large requests are translated in the thread pool,
 * because tens of megabytes of JSON would block the loop for seconds.
 */
#ifndef DROVER_ROUTER_PROXY_FORWARD_TRANSLATE_H
#define DROVER_ROUTER_PROXY_FORWARD_TRANSLATE_H

#include "router/engine/phase.h"

/* Translate a request whose ticket is filled in.  Returns a phase result. */
enum request_phase forward_translated(struct request *request);

#endif
