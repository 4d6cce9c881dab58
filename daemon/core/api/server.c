#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <openssl/ssl.h>

#include "core/api/server.h"
#include "lib/str.h"
#include "tls/certificate.h"
#include "tls/context.h"
#include "tls/stream.h"

#define BACKLOG			1024
/* File descriptors reserved for the rest of the process. */
#define FILES_BESIDE		256

const struct api_limits api_limits_usual = {
	.request_ms = API_REQUEST_MS,
	.idle_ms = API_IDLE_MS,
	.reply_ms = API_REPLY_MS,
	.linger_ms = API_LINGER_MS,
	.connections = API_CONNECTIONS,
	.connections_uid = API_CONNECTIONS_UID,
	.handshake_ms = API_HANDSHAKE_MS,
	.connections_remote = API_CONNECTIONS_REMOTE,
	.connections_address = API_CONNECTIONS_ADDRESS,
	.handshakes = API_HANDSHAKES,
	.guess_wait_ms = API_GUESS_WAIT_MS,
	.pass_ms = API_PASS_MS,
	.output_bytes = API_OUTPUT_BYTES,
};

void
api_handle_closed(struct api *api)
{
	if (--api->handles > 0)
		return;
	sessions_free(api);
	view_close(&api->view);
	SSL_CTX_free(api->tls);
	free(api->origins);
	free(api);
}

static void
on_closed(uv_handle_t *handle)
{
	api_handle_closed(handle->data);
}

static void
on_connection(uv_stream_t *listener, int status)
{
	if (status == 0)
		connection_open(listener->data, listener);
}

/* Raise the open file limit, and cap the connection limits to fit it. */
static void
raise_files(struct api_limits *limits)
{
	struct rlimit files;
	rlim_t wanted = limits->connections + FILES_BESIDE;

	if (getrlimit(RLIMIT_NOFILE, &files) != 0)
		return;
	if (files.rlim_cur < wanted) {
		files.rlim_cur = files.rlim_max < wanted ? files.rlim_max :
		    wanted;
		(void)setrlimit(RLIMIT_NOFILE, &files);
		(void)getrlimit(RLIMIT_NOFILE, &files);
	}
	if (files.rlim_cur < wanted)
		limits->connections = files.rlim_cur > 2 * FILES_BESIDE ?
		    (unsigned int)files.rlim_cur - FILES_BESIDE :
		    (unsigned int)files.rlim_cur / 2;
	if (limits->connections_uid > limits->connections)
		limits->connections_uid = limits->connections;
}

/*
 * Bind under a temporary name, so that clients never see a socket that has the
 * wrong mode or is not listening yet.
 */
static int
bind_socket(const char *path, mode_t mode, int *descriptor)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	int error = 0;

	if (str_build(address.sun_path, sizeof(address.sun_path), "%s.new",
	    path) != 0)
		return -ENAMETOOLONG;
	*descriptor = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC |
	    SOCK_NONBLOCK, 0);
	if (*descriptor == -1)
		return -errno;
	(void)unlink(address.sun_path);
	/* The socket's mode limits the mode of the file that bind() creates. */
	if (fchmod(*descriptor, mode) != 0 ||
	    bind(*descriptor, (struct sockaddr *)&address,
	    sizeof(address)) != 0 ||
	    chmod(address.sun_path, mode) != 0 ||
	    listen(*descriptor, BACKLOG) != 0 ||
	    rename(address.sun_path, path) != 0)
		error = -errno;
	if (error != 0) {
		(void)unlink(address.sun_path);
		close(*descriptor);
	}
	return error;
}

static int
path_of(const char *directory, const char *name, char path[API_SUN_BYTES])
{
	return str_build(path, API_SUN_BYTES, "%s/%s", directory, name);
}

static int
listen_at(uv_pipe_t *listener, const char *path, mode_t mode)
{
	int descriptor, error = bind_socket(path, mode, &descriptor);

	if (error != 0)
		return error;
	error = uv_pipe_open(listener, descriptor);
	if (error != 0)
		close(descriptor);
	else
		error = uv_listen((uv_stream_t *)listener, BACKLOG,
		    on_connection);
	return error;
}

/* Open the socket for local users and the one for the router. */
static int
open_sockets(struct api *api, const char *directory)
{
	struct stat status;
	mode_t mode;
	int error = path_of(directory, API_SOCKET_NAME, api->path);

	if (error == 0)
		error = path_of(directory, API_INNER_NAME, api->inner_path);
	if (error != 0)
		return error;
	if (stat(directory, &status) != 0)
		return -errno;
	mode = (status.st_mode & S_IXGRP) != 0 ? 0660 : 0600;
	error = listen_at(&api->listener, api->path, mode);
	if (error != 0)
		return error;
	api->group = (gid_t)-1;
	if (mode == 0660 && stat(api->path, &status) == 0)
		api->group = status.st_gid;
	return listen_at(&api->inner, api->inner_path, 0600);
}

static void
close_handles(struct api *api)
{
	uv_close((uv_handle_t *)&api->listener, on_closed);
	uv_close((uv_handle_t *)&api->inner, on_closed);
	api_deafen(api);
	uv_close((uv_handle_t *)&api->poll, on_closed);
	uv_close((uv_handle_t *)&api->http.timer, on_closed);
}

static void
set_server(struct api *api)
{
	const struct api_limits *limits = &api->limits;

	api->http = (struct httpd){
		.loop = api->loop,
		.scratch = &api->scratch,
		.events = &connection_events,
		.timed = true,
		.limits = {
			.head = request_head_limits,
			.handshake_ms = limits->handshake_ms,
			.idle_ms = limits->idle_ms,
			.head_ms = limits->request_ms,
			.take_ms = limits->reply_ms,
			.linger_ms = limits->linger_ms,
			.linger_max_ms = limits->linger_ms,
		},
	};
}

int
api_start(struct api **api, const struct api_options *options)
{
	struct api *made = calloc(1, sizeof(*made));
	int error;

	*api = NULL;
	if (made == NULL)
		return -ENOMEM;
	made->loop = options->loop;
	made->provider = options->provider;
	made->limits = options->limits != NULL ? *options->limits :
	    api_limits_usual;
	if (options->state_directory != NULL)
		str_setf(made->access_log, sizeof(made->access_log),
		    "%s/access.log", options->state_directory);
	str_set(made->state_directory, sizeof(made->state_directory),
	    options->state_directory);
	raise_files(&made->limits);
	error = api_view_init(&made->view, options->directory,
	    API_SEGMENT_NAME);
	if (error != 0) {
		free(made);
		return error;
	}
	uv_pipe_init(made->loop, &made->listener, 0);
	uv_pipe_init(made->loop, &made->inner, 0);
	uv_timer_init(made->loop, &made->poll);
	set_server(made);
	uv_timer_init(made->loop, &made->http.timer);
	made->listener.data = made->inner.data = made->poll.data =
	    made->http.timer.data = made;
	made->handles = 4;
	error = open_sockets(made, options->directory);
	if (error == 0)
		*api = made;
	else
		close_handles(made);
	return error;
}

void
api_stop(struct api *api)
{
	struct httpd_connection *http;

	if (api == NULL)
		return;
	api->stopping = true;
	(void)unlink(api->path);
	(void)unlink(api->inner_path);
	for (http = api->http.connections; http != NULL; http = http->next)
		connection_close((struct api_connection *)http);
	close_handles(api);
}

/* The TLS listener of the management API. */

void
api_deafen(struct api *api)
{
	listener_end(&api->remote);
}

int
api_listen(struct api *api, const struct api_remote *remote,
    char detail[TLS_DETAIL_BYTES])
{
	SSL_CTX *previous = api->tls;
	int error;

	api->tls = NULL;
	error = api_certificate(api, remote, detail);
	if (error == 0 && (error = listener_move(&api->remote, api->loop,
	    remote->listen, on_connection, api)) != 0)
		str_fmt(detail, TLS_DETAIL_BYTES, "api.listen: %s: %s",
		    CLIP(remote->listen, 100), strerror(-error));
	if (error != 0) {
		/* The previous listener stays, and keeps its certificate. */
		SSL_CTX_free(api->tls);
		api->tls = previous;
		return error;
	}
	SSL_CTX_free(previous);
	return 0;
}

/* Existing connections keep the certificate that they were established with. */
int
api_certificate(struct api *api, const struct api_remote *remote,
    char detail[TLS_DETAIL_BYTES])
{
	char certificate[CERTIFICATE_PATH_BYTES];
	char key[CERTIFICATE_PATH_BYTES];
	SSL_CTX *context;
	int error = 0;

	if (remote->certificate[0] == '\0') {
		error = certificate_own(remote->directory, remote->names,
		    certificate, key, detail);
	} else {
		str_set(certificate, sizeof(certificate), remote->certificate);
		str_set(key, sizeof(key), remote->key);
	}
	if (error != 0)
		return error;
	context = tls_context(certificate, key, detail);
	if (context == NULL)
		return -EINVAL;
	SSL_CTX_free(api->tls);
	api->tls = context;
	return 0;
}
