/* Decides when a client's key is passed on to another node. */
#ifndef DROVER_ROUTER_UPSTREAM_CREDENTIALS_H
#define DROVER_ROUTER_UPSTREAM_CREDENTIALS_H

struct buf;
struct request;
struct upstream;

/*
 * Add credentials to a request that manages models on another node.  Other
 * nodes do not trust a node that is not a Raft member.  Such a node therefore
 * forwards the client's key and redirects *upstream to a member, which checks
 * the key and passes the request on.
 */
void	credentials_forward(const struct request *request,
	    struct buf *lines, struct upstream *upstream);

#endif
