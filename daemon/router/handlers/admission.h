/* Access control: decides whether a client may use an endpoint. */
#ifndef DROVER_ROUTER_HANDLERS_ADMISSION_H
#define DROVER_ROUTER_HANDLERS_ADMISSION_H

#include "router/engine/phase.h"

/*
 * The handler of PHASE_ACCESS.  It needs only the head, so the body of a
 * rejected request is never read.  It waits if the core must verify an account
 * token.
 */
enum request_phase admission_check(struct request *request);

#endif
