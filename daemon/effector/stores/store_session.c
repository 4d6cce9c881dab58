#include "effector/stores/store_session.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#include "effector/unprivileged/store_request.h"
#include "lib/file.h"
#include "lib/same_file.h"

/* Measure the directory that was verified while the server was running. */
static int
measure_space(const struct server_store *store, struct statvfs *space)
{
	int found = open(store->path, O_PATH | O_DIRECTORY | O_CLOEXEC);
	struct stat status;
	int error = -EACCES;

	if (found == -1)
		return -errno;
	if (fstat(found, &status) == 0 &&
	    is_same_file(&status, &store->directory))
		error = fstatvfs(found, space) == 0 ? 0 : -errno;
	close(found);
	return error;
}

/*
 * Returns false if the session has ended.  Another user may take the port of a
 * server that has exited, so no more files are read.  The free space is still
 * reported, because a full disk may be what keeps the server from starting.
 */
static bool
respond(const struct server_store *store, struct store_exchange *exchange)
{
	struct store_reply reply;
	int error = server_store_run(store, store_request_serve,
	    &(struct server_task){ .context = exchange,
	    .files = { exchange->socket } });

	if (error == 0)
		return true;
	if (error == -ESRCH && exchange->request.operation != STORE_SPACE)
		return false;
	/* The padding is sent too. */
	memset(&reply, 0, sizeof(reply));
	reply.error = error == -ESRCH ? measure_space(store, &reply.space) :
	    error;
	/* Only a store that the server could read stays monitored. */
	return store_protocol_send(exchange->socket, &reply, -1) &&
	    reply.error == 0;
}

void
store_session_serve(const struct server_store *store, int socket)
{
	/* A task does not keep the standard descriptors. */
	struct store_exchange exchange = { .socket = fcntl(socket,
		F_DUPFD_CLOEXEC, STDERR_FILENO + 1) };
	struct store_request *request = &exchange.request;
	struct pollfd slot = { .fd = socket, .events = POLLIN };
	bool proceeds = exchange.socket != -1;

	while (proceeds && poll(&slot, 1, STORE_IDLE_S * 1000) == 1) {
		(void)alarm(STORE_TIMEOUT_S);
		proceeds = file_read_all(socket, request, sizeof(*request)) ==
		    sizeof(*request) &&
		    memchr(request->name, '\0', sizeof(request->name)) !=
		    NULL && respond(store, &exchange);
		(void)alarm(0);
	}
	if (exchange.socket != -1)
		close(exchange.socket);
}
