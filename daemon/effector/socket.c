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

#include "backend/store_protocol.h"
#include "effector/builtin.h"
#include "effector/log_request.h"
#include "lib/str.h"
#include "process/grant.h"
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

	/* The access control list of a shared socket names the router. */
	if (socket->shared)
		return true;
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
	if (error == 0 && socket->shared &&
	    grant_router(path, GRANT_READ | GRANT_WRITE) != 0)
		log_warnx("cannot give the router access to %s", path);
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
	str_setf(path, sizeof(path), "%s/%s", runtime_directory, name);
	uv_pipe_init(loop, &socket->server, 0);
	socket->server.data = context;
	error = bind_server(socket, path, status.st_gid);
	if (error == 0)
		error = uv_listen((uv_stream_t *)&socket->server, SOMAXCONN,
		    connects);
	if (error != 0)
		log_warnx("%s: %s", path, uv_strerror(error));
	return error;
}

/*
 * The effector's side of log_request.h and backend/store_protocol.h.  Each
 * connection is served by a separate process, which may block and has the
 * connection as standard input and output:
 *	drover-effector --log|--store STATE CONFIGURATION|-
 */

#define LOG_READERS_MAX		(16 + LOG_FOLLOWERS_MAX)
/* The core keeps a connection for each of up to 16 stores. */
#define STORE_READERS_LIMIT	48

static void
reader_ended(uv_process_t *process, int64_t status, int number)
{
	struct reader_server *server = process->data;

	(void)status;
	(void)number;
	server->readers--;
	uv_close((uv_handle_t *)process, closed);
}

/*
 * Start a reader on the connection.  Its standard error goes to droverd's log.
 */
static int
spawn_reader(struct reader_server *server, uv_process_t *process,
    int connection)
{
	const struct child_options *options = server->options;
	char *words[] = { (char *)"drover-effector", (char *)server->mode,
		(char *)options->state_directory,
		(char *)(options->configuration == NULL ? "-" :
		options->configuration), NULL };
	int copy = act_saved_configuration();
	uv_stdio_container_t streams[] = {
		{ .flags = UV_INHERIT_FD, .data.fd = connection },
		{ .flags = UV_INHERIT_FD, .data.fd = connection },
		{ .flags = UV_INHERIT_FD, .data.fd = STDERR_FILENO },
		[ACT_COPY_FD] = { .flags = copy != -1 ? UV_INHERIT_FD :
		    UV_IGNORE, .data.fd = copy },
	};
	const uv_process_options_t how = { .exit_cb = reader_ended,
		.file = "/proc/self/exe", .args = words,
		.stdio_count = ACT_COPY_FD + 1, .stdio = streams };

	return uv_spawn(server->socket.server.loop, process, &how);
}

static void
start_reader(struct reader_server *server, uv_pipe_t *pipe)
{
	uv_process_t *process = calloc(1, sizeof(*process));
	uv_os_fd_t connection;
	int error;

	if (process == NULL)
		return;
	process->data = server;
	server->readers++;
	error = uv_fileno((uv_handle_t *)pipe, &connection);
	if (error == 0)
		error = spawn_reader(server, process, connection);
	if (error == 0)
		return;
	log_warnx("cannot start a reader process: %s", uv_strerror(error));
	reader_ended(process, 0, 0);
}

static void
on_connect(uv_stream_t *stream, int status)
{
	struct reader_server *server = stream->data;
	uv_pipe_t *pipe = status == 0 ? socket_accept(&server->socket) : NULL;

	if (pipe == NULL)
		return;
	if (server->readers < server->readers_max)
		start_reader(server, pipe);
	socket_close(pipe);
}

int
log_server_open(struct reader_server *server, uv_loop_t *loop,
    const struct child_options *options)
{
	*server = (struct reader_server){ .options = options, .mode = "--log",
		.readers_max = LOG_READERS_MAX };
	return socket_open(&server->socket, loop, options->runtime_directory,
	    LOG_SOCKET, on_connect, server);
}

int
store_server_open(struct reader_server *server, uv_loop_t *loop,
    const struct child_options *options)
{
	*server = (struct reader_server){ .options = options, .mode = "--store",
		.readers_max = STORE_READERS_LIMIT, .socket.shared = true };
	/* An ordinary user can read no more than the clients can. */
	if (geteuid() != 0)
		return 0;
	return socket_open(&server->socket, loop, options->runtime_directory,
	    STORE_SOCKET, on_connect, server);
}
