/*
 * The routing table shows a direct pull, or a quick restart of a llama-server,
 * up to 30 s late.  If a response must come from particular weights, its start
 * is therefore held back until the server has confirmed its digest or instance.
 * A check before the request would miss a change in between.
 */
#ifndef DROVER_ROUTER_PROXY_WEIGHTS_CHECK_H
#define DROVER_ROUTER_PROXY_WEIGHTS_CHECK_H

#include <stdbool.h>
#include <stddef.h>

#include "router/upstream/subrequest.h"

struct forward;
struct request;

/*
 * Hold back a part of the response, or its end, and return true; or return
 * false if the caller should process it.  A successful check passes what was
 * held to forward_events, and any other retries the request.
 */
bool	weights_check_hold(struct forward *forward, const char *bytes,
	    size_t length);
bool	weights_check_hold_end(struct forward *forward);
/* Cancel any check, because the attempt has ended. */
void	weights_check_stop(struct forward *forward);
/* Make the core of a backend's node poll its models now. */
void	weights_check_request_poll(struct worker *worker,
	    struct backend_ref target, bool is_local);
/* Make this node's core poll, if a peer has asked for it or changed a model. */
void	weights_check_note_peer(const struct request *request);

/*
 * Refuse a request for embeddings that only other weights could serve.  Returns
 * false, and sends nothing, if that is not the reason.
 */
bool	weights_check_refuse(struct request *request);

#endif
