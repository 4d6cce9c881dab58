/* Cross-origin resource sharing (CORS, https://fetch.spec.whatwg.org). */
#ifndef DROVER_ROUTER_HANDLERS_CORS_H
#define DROVER_ROUTER_HANDLERS_CORS_H

#include <stdbool.h>

struct request;

/*
 * Apply router.origins before any other processing.  Returns false if a
 * response was sent, either to a preflight or to reject the origin.  Rejecting
 * is necessary because browsers send simple requests without a preflight.
 */
bool	cors_pass(struct request *request, const char *origins);

#endif
