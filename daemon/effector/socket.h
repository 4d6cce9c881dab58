/*
 * The effector's sockets in the runtime directory, which accept only the
 * core's user and root.
 */
#ifndef DROVER_EFFECTOR_SOCKET_H
#define DROVER_EFFECTOR_SOCKET_H

#include <sys/types.h>

#include <uv.h>

#include "process/child.h"

struct effector_socket {
	uv_pipe_t	server;
	uid_t		owner;		/* owner of the runtime directory */
};

/*
 * Start listening. The callback "connects" is called as by uv_listen(), with
 * "context" as the handle's data. Returns 0 or a negative errno; listen errors
 * are logged.
 */
int	socket_open(struct effector_socket *socket, uv_loop_t *loop,
	    const char *runtime_directory, const char *name,
	    uv_connection_cb connects, void *context);
/*
 * Accept a connection, to be closed with socket_close().  Returns NULL if the
 * peer is not allowed.
 */
uv_pipe_t *socket_accept(const struct effector_socket *socket);
void	socket_close(uv_pipe_t *connection);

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
