/*
 * The endpoints of the management API: a UNIX socket in the runtime directory,
 * and TLS at api.listen.  Raises listen.failed for any of the core's sockets.
 */
#ifndef DROVER_CORE_API_ENDPOINT_H
#define DROVER_CORE_API_ENDPOINT_H

#include "core/api/api.h"
#include "core/module.h"

struct api_endpoint {
	const struct core_services *core;
	struct api	*api;		/* NULL if the API is not served */
	char		 listening[128];	/* the TLS address, or "" */
	/* The last failure to listen on api.listen, and its loop time. */
	char		 listen_error[TLS_DETAIL_BYTES];
	uint64_t	 listen_failed_ms;
};

extern const struct core_module api_endpoint_module;

/*
 * Start serving.  A failure is reported, and the node continues without the
 * API.  This is not a hook, because the API opens after the shared state.  The
 * caller ends it with api_stop().
 */
void	api_endpoint_open(struct api_endpoint *endpoint,
	    const struct api_provider *provider);
/*
 * Move the TLS listener to the address in a configuration that is about to
 * become active.  Returns 0, or a negative errno with a one-line message in
 * "detail" and the listener unchanged.
 */
int	api_endpoint_move(struct api_endpoint *endpoint,
    const struct config *config,
	    char detail[TLS_DETAIL_BYTES]);

#endif
