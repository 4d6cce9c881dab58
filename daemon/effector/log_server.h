/*
 * The effector's side of log_request.h.  Each request is served by a separate
 * process, which may block and has the connection as standard input and output:
 *	drover-effector --log STATE CONFIGURATION|-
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
/* Entry point for --log.  Does not return. */
void	log_main(int argc, char **argv) __attribute__((noreturn));

#endif
