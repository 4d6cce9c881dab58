/*
 * Forwards intercepted requests; see drover-intercept(7).  Such a request waits
 * for a slot of its own server, and goes there verbatim.  If the scheduler
 * refuses it, the server still gets it, as it would without drover.  With
 * failover, it can instead become an ordinary request for another node.
 */
#ifndef DROVER_ROUTER_PROXY_FORWARD_INTERCEPTED_H
#define DROVER_ROUTER_PROXY_FORWARD_INTERCEPTED_H

#include "protocol/own_request.h"
#include "router/engine/request.h"

struct buf;
struct upstream;
struct upstream_options;

/* Return true if the intercepted server is known to have request->model. */
bool	forward_intercepted_has_model(const struct request *request);
/* Return true if failover is in force, and the request is not a browser's. */
bool	forward_intercepted_may_leave(const struct request *request);
/* Return true if the Host header names this machine, or is an address. */
bool	forward_intercepted_has_own_host(const struct request *request);
/* Return true if inference with this model could fail over now. */
bool	forward_intercepted_has_substitute(const struct request *request,
	    const char *model);
/* Send the request to its server, without the scheduler. */
enum request_phase forward_intercepted_pass(struct request *request);
/* Decide where a request whose ticket is filled in goes first. */
enum request_phase forward_intercepted_begin(struct request *request);
/* Continue after the scheduler has refused the request, or it has failed. */
enum request_phase forward_intercepted_recover(struct forward *forward);
/* With failover, let another node resume a response, if one can. */
void	forward_intercepted_release(struct request *request);
/* Return true if the server hangs, and another node can take the request. */
bool	forward_intercepted_should_move(struct forward *forward);

/*
 * Direct a verbatim request to the address that its client has called, and add
 * the client's headers.  Returns false if the client's socket has failed.
 */
bool	forward_intercepted_address(const struct forward *forward,
	    struct upstream *upstream, struct buf *lines);
/* Have drover-intercept test whether the router can still reach the server. */
void	forward_intercepted_recheck(const struct request *request);
/* Read the model of a pull from a part of its body, if that is the whole. */
void	forward_intercepted_body(struct request *request, const char *bytes,
	    size_t length);
/* Handle the status of a verbatim request, and the end of a direct one. */
void	forward_intercepted_status(struct request *request, int status);
void	forward_intercepted_end(struct forward *forward);

#endif
