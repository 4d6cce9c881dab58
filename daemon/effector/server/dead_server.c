#include "effector/server/dead_server.h"

#include <poll.h>
#include <string.h>

#include "collect/process_table.h"
#include "collect/socket_diag.h"
#include "effector/builtin.h"
#include "effector/server/container.h"
#include "effector/server/unit.h"
#include "http/http_url.h"
#include "net/resolve.h"

/* A unit in a crash loop has a process for a moment after each restart. */
#define LOOP_RESTARTS	2
#define LOOP_POLLS	8
#define LOOP_POLL_MS	250

static bool
is_local(const char *text)
{
	struct socket_diag diag;
	struct resolved found;
	struct http_url url;
	bool local = false;

	if (http_url_parse(&url, text) != 0 ||
	    resolve_host(&found, url.host, url.port) != 0 ||
	    socket_diag_open(&diag) != 0)
		return false;
	for (size_t i = 0; i < found.count && !local; i++)
		local = socket_diag_is_here(&diag, &found.addresses[i]);
	socket_diag_close(&diag);
	return local;
}

static bool
is_unit_dead(const struct owner *owner)
{
	struct unit_status status;
	int polls = 0;

	while (unit_read(&status, owner)) {
		/* An active unit may have processes but no main one. */
		if (status.pid == 0)
			return status.state != DROVER_OWNER_STATE_RUNNING &&
			    status.state != DROVER_OWNER_STATE_STOPPING;
		if (status.state != DROVER_OWNER_STATE_STARTING ||
		    status.restarts < LOOP_RESTARTS || ++polls > LOOP_POLLS)
			break;
		(void)poll(NULL, 0, LOOP_POLL_MS);
	}
	return false;
}

static bool
is_command_dead(const struct config_backend_entry *backend, const char *state)
{
	struct supervised_child child;
	char directory[PLACE_BYTES];

	return place_open(state, "effector", directory) == 0 &&
	    (supervised_read(directory, backend->name, &child) != 0 ||
	    !supervised_lives(&child));
}

bool
dead_server_confirm(const struct config_backend_entry *backend,
    const char *state)
{
	struct owner_search search;
	struct container container;
	struct occupant occupant;

	if (backend->hosted || backend->spread[0] != '\0')
		return false;
	occupant = occupant_find(backend);
	if (occupant.server != 0)
		return false;
	if (owner_find(&search, state, backend))
		return search.owner.kind == DROVER_REPAIR_UNIT ?
		    is_unit_dead(&search.owner) :
		    container_find(&container, &search.owner) &&
		    container.pid == 0;
	if (!is_local(backend->url))
		return false;
	if (backend->command[0] == '\0')
		return occupant.port == 0;
	/* A proxy such as nginx keeps its port while the server is down. */
	return is_command_dead(backend, state) && (occupant.port == 0 ||
	    (!occupant.forwards && holder_is_proxy(occupant.holder)));
}
