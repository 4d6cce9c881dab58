/*
 * The effector's sockets in the runtime directory, which accept only the
 * core's user and root, unless they are shared with the router.
 */
#ifndef DROVER_EFFECTOR_SOCKET_H
#define DROVER_EFFECTOR_SOCKET_H

#include <stdbool.h>
#include <sys/types.h>

#include <uv.h>

#include "process/child.h"

struct effector_socket {
	uv_pipe_t	server;
	uid_t		owner;		/* owner of the runtime directory */
	bool		shared;		/* set before socket_open() */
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

/* A socket whose connections are each served by a process of their own. */
struct reader_server {
	struct effector_socket		 socket;
	const struct child_options	*options;
	const char			*mode;	/* the process's first option */
	/* The number of running processes, and its limit. */
	unsigned int			 readers, readers_max;
};

/* Start listening.  These return as socket_open() does. */
int	log_server_open(struct reader_server *server, uv_loop_t *loop,
	    const struct child_options *options);
int	store_server_open(struct reader_server *server, uv_loop_t *loop,
	    const struct child_options *options);
/* Entry points for --log and --store.  They do not return. */
void	log_main(int argc, char **argv) __attribute__((noreturn));
void	store_main(int argc, char **argv) __attribute__((noreturn));

#endif
