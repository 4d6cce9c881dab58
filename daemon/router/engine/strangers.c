#include "router/engine/strangers.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include <drover/rows.h>

#include "collect/socket_diag.h"
#include "lib/loopback.h"
#include "lib/str.h"
#include "replica/model_name.h"
#include "router/engine/request.h"
#include "router/engine/response.h"
#include "router/engine/worker.h"

void
strangers_swap_models(struct dispatch *dispatch, struct table_rows *models)
{
	struct table_rows previous;

	uv_mutex_lock(&dispatch->mutex);
	previous = dispatch->withheld;
	dispatch->withheld = *models;
	atomic_store(&dispatch->has_withheld, models->count > 0);
	uv_mutex_unlock(&dispatch->mutex);
	*models = previous;
}

bool
strangers_have(const struct request *request, const char *model)
{
	struct dispatch *dispatch = &request->worker->router->dispatch;
	const struct drover_model_row *row;
	size_t i = 0;

	if (!atomic_load(&dispatch->has_withheld))
		return false;
	uv_mutex_lock(&dispatch->mutex);
	while ((row = table_rows_at(&dispatch->withheld, i++)) != NULL &&
	    !model_name_same(row->name, model))
		continue;
	uv_mutex_unlock(&dispatch->mutex);
	return row != NULL;
}

bool
strangers_refuse(struct request *request, const char *model)
{
	char why[SCHEDULE_MODEL_BYTES + 192];

	/* A trusted server may have the model, but be down. */
	if (!strangers_have(request, model) ||
	    dispatch_kinds(&request->worker->router->dispatch, model) != 0)
		return false;
	str_fmt(why, sizeof(why), "model \"%s\" is only on the server of an "
	    "untrusted user, who could read the prompts; \"droverctl doctor\" "
	    "says how to admit that user", model);
	response_error(request, 403, why);
	return true;
}

static bool
is_local(const struct socket_end *client, const struct socket_end *server)
{
	return memcmp(&client->address, &server->address,
	    sizeof(server->address)) == 0 || loopback_has(&server->address);
}

bool
strangers_check_socket(int fd, uint32_t user)
{
	struct socket_end client, server;
	struct socket_seen seen;
	int error;

	if (!socket_ends_of(fd, &client, &server))
		return false;
	if (!is_local(&client, &server))
		return true;
	error = socket_diag_find(&server, NULL, &seen);
	if (error == 0)
		return seen.uid == user || seen.uid == 0 ||
		    seen.uid == geteuid();
	/*
	 * Either a firewall rule leads to a container, or the listener was
	 * closed after the handshake.  Only the latter leaves a local socket.
	 */
	if (error == -ENOENT)
		error = socket_diag_find(&server, &client, &seen);
	return error == -ENOENT || error == -EPROTONOSUPPORT;
}
