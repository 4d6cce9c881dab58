#include "router/engine/interception.h"

#include <stdlib.h>
#include <sys/un.h>
#include <unistd.h>

#include "intercept/protocol.h"
#include "lib/descriptor.h"
#include "lib/str.h"
#include "router/engine/client.h"
#include "router/engine/shared_state.h"
#include "router/engine/worker.h"

#define SEARCH_MS	1000

struct interceptions {
	struct interception	*first;
	uint64_t		 search_ms;	/* when a search is due */
};

static bool
needs_keys(const struct interception *interception)
{
	const struct worker *worker = interception->worker;
	char key[KEY_FILE_BYTES] = "";

	backend_keys_get(&worker->router->backend_keys,
	    interception->target.backend, key);
	return key[0] != '\0' ||
	    worker->config->router.keys == CONFIG_KEYS_ALWAYS;
}

/* A router that would turn clients away leaves them to the server. */
static bool
has_capacity(const struct worker *worker)
{
	return worker->overload.limit == 0 &&
	    worker->http.counters.connections < worker->router->clients_max / 2;
}

static void
answer_ping(struct interception *interception, uint16_t port)
{
	uint8_t answer = needs_keys(interception) ? INTERCEPT_NEEDS_KEYS : 0;
	struct upstream upstream;

	if (dispatch_upstream(&interception->worker->router->dispatch,
	    interception->target.node, interception->target.backend,
	    &upstream) && !upstream.url.secure && !upstream.hosted &&
	    strtol(upstream.url.port, NULL, 10) == port &&
	    has_capacity(interception->worker)) {
		answer |= INTERCEPT_READY;
		interception->kind = upstream.kind;
	}
	(void)send(interception->socket, &answer, 1, MSG_NOSIGNAL);
}

static void
retire_clients(const struct interception *interception)
{
	struct httpd_connection *http = interception->worker->http.connections;

	for (; http != NULL; http = http->next)
		if (((struct client *)http)->interception == interception)
			((struct client *)http)->retired = true;
}

static void
on_closed(uv_handle_t *handle)
{
	struct interception *interception = handle->data;

	close(interception->socket);
	interception->socket = -1;
}

static void
handle_message(struct interception *interception,
    const struct intercept_message *message, int client)
{
	interception->failover = message->failover && !needs_keys(interception);
	if (client != -1) {
		worker_expect_client(interception->worker);
		client_adopt(interception->worker, client, interception);
	} else if (message->type == INTERCEPT_PING) {
		answer_ping(interception, message->port);
	} else if (message->type == INTERCEPT_RETIRE) {
		retire_clients(interception);
	}
}

static void
on_readable(uv_poll_t *poll, int status, int events)
{
	struct interception *interception = poll->data;
	struct intercept_message message;
	int client, error;

	(void)events;
	/* A reset is reported before the connections that are still queued. */
	do {
		error = descriptor_receive(interception->socket, &message,
		    sizeof(message), &client);
		if (error == 0)
			handle_message(interception, &message, client);
	} while (error == 0 || error == -ECONNRESET);
	if (error == -EAGAIN && status == 0)
		return;
	retire_clients(interception);
	uv_close((uv_handle_t *)poll, on_closed);
}

/* Return a socket that is connected to a process of root, or -1. */
static int
connect_to_interceptor(const char *backend)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC,
	    0);

	if (fd == -1)
		return -1;
	if (str_build(address.sun_path, sizeof(address.sun_path),
	    INTERCEPT_SOCKET, backend) == 0 && strchr(backend, '/') == NULL &&
	    connect(fd, (void *)&address, sizeof(address)) == 0 &&
	    descriptor_peer_is(fd, 0))
		return fd;
	close(fd);
	return -1;
}

/* Find or create the entry of a backend.  Returns NULL if out of memory. */
static struct interception *
get_interception(struct worker *worker, const struct backend_ref *target)
{
	struct interceptions *all = worker->router->interceptions;
	struct interception *one;

	for (one = all->first; one != NULL; one = one->next)
		if (strcmp(one->target.backend, target->backend) == 0)
			return one;
	one = malloc(sizeof(*one));
	if (one == NULL)
		return NULL;
	*one = (struct interception){ .next = all->first, .worker = worker,
		.target = *target, .socket = -1 };
	all->first = one;
	return one;
}

static void
try_backend(struct worker *worker, const struct backend_ref *target)
{
	struct interception *one = get_interception(worker, target);

	if (one == NULL || one->socket != -1)
		return;
	one->socket = connect_to_interceptor(target->backend);
	if (one->socket == -1)
		return;
	uv_poll_init(&worker->loop, &one->poll, one->socket);
	one->poll.data = one;
	uv_poll_start(&one->poll, UV_READABLE, on_readable);
}

static void
interception_tick(struct worker *worker)
{
	struct router *router = worker->router;
	uint64_t now_ms = uv_now(&worker->loop);
	struct catalog catalog = { 0 };

	if (worker->number != 0 || worker->left ||
	    now_ms < router->interceptions->search_ms)
		return;
	router->interceptions->search_ms = now_ms + SEARCH_MS;
	if (access(INTERCEPT_RUNTIME, X_OK) != 0)
		return;
	(void)shared_state_catalog(router->shared, &catalog);
	for (size_t i = 0; i < catalog.backend_count; i++)
		if (strcmp(catalog.backends[i].target.node, router->node) == 0)
			try_backend(worker, &catalog.backends[i].target);
	catalog_free(&catalog);
}

/* Keep reading, because some connections may already be on their way. */
static void
interception_leave(struct worker *worker)
{
	const struct interception *one;

	if (worker->number != 0)
		return;
	for (one = worker->router->interceptions->first; one != NULL;
	    one = one->next)
		if (one->socket != -1)
			(void)shutdown(one->socket, SHUT_WR);
}

static int
interception_init(struct router *router)
{
	router->interceptions = calloc(1, sizeof(*router->interceptions));
	return router->interceptions == NULL ? -ENOMEM : 0;
}

const struct router_module interception_module = {
	.name = "interception",
	.init = interception_init,
	.worker_tick = interception_tick,
	.worker_leave = interception_leave,
};
