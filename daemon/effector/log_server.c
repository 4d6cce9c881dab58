#include "effector/log_server.h"

#include <stdlib.h>
#include <unistd.h>

#include "effector/log_request.h"
#include "process/log.h"

#define READERS_MAX	16

static void
reader_closed(uv_handle_t *handle)
{
	free(handle);
}

static void
reader_ended(uv_process_t *process, int64_t status, int number)
{
	struct log_server *server = process->data;

	(void)status;
	(void)number;
	server->readers--;
	uv_close((uv_handle_t *)process, reader_closed);
}

/*
 * Start a reader on the connection.  Its standard error goes to droverd's log.
 */
static int
spawn_reader(struct log_server *server, uv_process_t *process, int connection)
{
	const struct child_options *options = server->options;
	char *words[] = { (char *)"drover-effector", (char *)"--log",
		(char *)options->state_directory,
		(char *)(options->configuration == NULL ? "-" :
		options->configuration), NULL };
	uv_stdio_container_t streams[3] = {
		{ .flags = UV_INHERIT_FD, .data.fd = connection },
		{ .flags = UV_INHERIT_FD, .data.fd = connection },
		{ .flags = UV_INHERIT_FD, .data.fd = STDERR_FILENO },
	};
	const uv_process_options_t how = { .exit_cb = reader_ended,
		.file = "/proc/self/exe", .args = words, .stdio_count = 3,
		.stdio = streams };

	return uv_spawn(server->socket.server.loop, process, &how);
}

static void
start_reader(struct log_server *server, uv_pipe_t *pipe)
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
	log_warnx("cannot start a log reader: %s", uv_strerror(error));
	reader_ended(process, 0, 0);
}

static void
on_connect(uv_stream_t *stream, int status)
{
	struct log_server *server = stream->data;
	uv_pipe_t *pipe = status == 0 ? socket_accept(&server->socket) : NULL;

	if (pipe == NULL)
		return;
	if (server->readers < READERS_MAX)
		start_reader(server, pipe);
	socket_close(pipe);
}

int
log_server_open(struct log_server *server, uv_loop_t *loop,
    const struct child_options *options)
{
	server->options = options;
	server->readers = 0;
	return socket_open(&server->socket, loop, options->runtime_directory,
	    LOG_SOCKET, on_connect, server);
}
