/*
 * Receives the connections that drover-intercept has diverted from a server's
 * port; see intercept/protocol.h.  The first worker serves all of them, so that
 * its answer to a ping shows that they are being served.
 */
#ifndef DROVER_ROUTER_ENGINE_INTERCEPTION_H
#define DROVER_ROUTER_ENGINE_INTERCEPTION_H

#include "router/catalog/catalog.h"
#include "router/engine/router.h"

/* An intercepted backend.  It is never freed, because clients refer to it. */
struct interception {
	struct interception	*next;
	struct worker		*worker;
	struct backend_ref	 target;
	unsigned int		 kind;	/* the API, such as SCHEDULE_OLLAMA */
	bool			 failover;
	int			 socket;	/* -1 while disconnected */
	uv_poll_t		 poll;
};

extern const struct router_module interception_module;

#endif
