/* The phases that send a request to a backend; see engine/phases.def. */
#ifndef DROVER_ROUTER_PROXY_FORWARD_PHASES_H
#define DROVER_ROUTER_PROXY_FORWARD_PHASES_H

#include "router/engine/phase.h"

struct backend_ref;
struct replica_needs;

enum request_phase forward_schedule_phase(struct request *request);
enum request_phase forward_send_phase(struct request *request);
enum request_phase forward_lookup_phase(struct request *request);

/* Pin a peer's request to the local backend that its headers name. */
enum request_phase forward_peer(struct request *request);
/*
 * Forward a request that is not inference to a given backend, bypassing the
 * scheduler.  This is for endpoint handlers.
 */
void	forward_direct(struct request *request,
	    const struct backend_ref *target);

/* Derive what a parsed request requires of a replica of request->model. */
void	forward_set_needs(const struct request *request,
	    struct replica_needs *needs);

#endif
