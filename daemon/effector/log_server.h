/*
 * The effector's side of log_request.h.  Each request is served by a separate
 * process, which may block.
 */
#ifndef DROVER_EFFECTOR_LOG_SERVER_H
#define DROVER_EFFECTOR_LOG_SERVER_H

#include <uv.h>

#include "effector/socket.h"
#include "process/child.h"

struct log_server {
	struct effector_socket		 socket;
	const struct child_options	*options;
	/* Number of running reader processes. */
	unsigned int			 readers;
};

/* Start listening.  Returns as socket_open() does. */
int	log_server_open(struct log_server *server, uv_loop_t *loop,
	    const struct child_options *options);

#endif
