/*
 * With failover, the router stands in for an intercepted server that is down or
 * hung, on a fixed list of paths that clients call before their inference.  The
 * responses cover only the models that can fail over.  Other nodes get only
 * read-only queries that the router has built itself.
 */
#ifndef DROVER_ROUTER_PROXY_STAND_IN_H
#define DROVER_ROUTER_PROXY_STAND_IN_H

#include <stdbool.h>

struct forward;
struct request;

/* Return true if the body of a request that is not inference must be kept. */
bool	stand_in_needs_body(const struct request *request);
/* Return true if the router could respond, should the server fail. */
bool	stand_in_is_possible(const struct request *request);
/* Return true if the server hangs, and the router can respond in its place. */
bool	stand_in_is_due(struct forward *forward);
/*
 * Take over a request that its server has failed, and free its forward.
 * Returns false, and changes nothing, if that is not possible.
 */
bool	stand_in_respond(struct request *request);

#endif
