#include "effector/socket.h"

#include <errno.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/fsuid.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "process/log.h"

static void
closed(uv_handle_t *handle)
{
	free(handle);
}

void
socket_close(uv_pipe_t *connection)
{
	uv_close((uv_handle_t *)connection, closed);
}

static bool
is_allowed(const struct effector_socket *socket, uv_pipe_t *pipe)
{
	struct ucred peer;
	socklen_t size = sizeof(peer);
	uv_os_fd_t fd;

	return uv_fileno((uv_handle_t *)pipe, &fd) == 0 &&
	    getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 &&
	    (peer.uid == 0 || peer.uid == geteuid() ||
	    peer.uid == socket->owner);
}

uv_pipe_t *
socket_accept(const struct effector_socket *socket)
{
	uv_stream_t *server = (uv_stream_t *)&socket->server;
	uv_pipe_t *pipe = malloc(sizeof(*pipe));

	if (pipe == NULL)
		return NULL;
	uv_pipe_init(server->loop, pipe, 0);
	if (uv_accept(server, (uv_stream_t *)pipe) == 0 &&
	    is_allowed(socket, pipe))
		return pipe;
	socket_close(pipe);
	return NULL;
}

/*
 * In service mode the core runs as another user.  Create the socket as that
 * user instead of calling chown(), because the user could replace the file
 * before the chown().
 */
static int
bind_server(struct effector_socket *socket, const char *path, gid_t group)
{
	bool gives = geteuid() == 0 && socket->owner != 0;
	mode_t mask = umask(0177);
	int error;

	if (gives) {
		(void)setfsgid(group);
		(void)setfsuid(socket->owner);
	}
	(void)unlink(path);
	error = uv_pipe_bind(&socket->server, path);
	if (gives) {
		(void)setfsuid(0);
		(void)setfsgid(getegid());
	}
	(void)umask(mask);
	return error;
}

int
socket_open(struct effector_socket *socket, uv_loop_t *loop,
    const char *runtime_directory, const char *name,
    uv_connection_cb connects, void *context)
{
	char path[PATH_MAX];
	struct stat status;
	int error;

	if (stat(runtime_directory, &status) != 0)
		return -errno;
	socket->owner = status.st_uid;
	snprintf(path, sizeof(path), "%s/%s", runtime_directory, name);
	uv_pipe_init(loop, &socket->server, 0);
	socket->server.data = context;
	error = bind_server(socket, path, status.st_gid);
	if (error == 0)
		error = uv_listen((uv_stream_t *)&socket->server, 4, connects);
	if (error != 0)
		log_warnx("%s: %s", path, uv_strerror(error));
	return error;
}
