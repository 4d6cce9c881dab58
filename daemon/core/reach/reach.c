#include "core/reach/reach.h"

#include <netinet/tcp.h>

#include <stdlib.h>
#include <unistd.h>

#include "core/publish/row_text.h"
#include "intercept/record.h"
#include "lib/file.h"
#include "lib/loopback.h"
#include "lib/vec.h"
#include "net/listener_address.h"

#define CLIENTS_FILE	"clients.json"
/* A new listener of a server, or a closed connection, is noticed at once. */
#define POLL_MS		15000
#define FINISH_MS	5000
/* Addresses within this prefix of a container's own are its neighbours. */
#define SIBLING_PREFIX	120

#define EACH_SERVER(server, reach)					\
	for (size_t at_ = 0; at_ < (reach)->count &&			\
	    ((server) = &(reach)->servers[at_], true); at_++)

struct socket_visit {
	struct reach			*reach;
	struct server_access		*access;
	const struct client_count	*count;
	/* The lowest port on which a container accepts outside connections. */
	uint16_t			 inner_port;
};

static struct reached_server *
find_server(const struct reach *reach, const char *backend)
{
	struct reached_server *server;

	EACH_SERVER(server, reach)
		if (strcmp(server->access.name, backend) == 0)
			return server;
	return NULL;
}

const struct server_access *
reach_find(const struct reach *reach, const char *backend)
{
	const struct reached_server *server = find_server(reach, backend);

	return server != NULL ? &server->access : NULL;
}

/* A container engine opens one socket for each published address. */
static void
add_listener(void *context, const struct socket_seen *seen)
{
	const struct socket_visit *visit = context;

	access_add_listener(visit->access, &seen->local,
	    seen->inode == visit->count->listener_inode ||
	    (seen->local.port == visit->count->listener_port &&
	    seen->uid == visit->count->listener_uid &&
	    (visit->access->is_contained ||
	    network_is_wildcard(&seen->local.address))));
}

/* If the server has just closed its socket, the earlier list is kept. */
static void
read_listeners(struct reach *reach, struct reached_server *server,
    const struct client_count *count)
{
	uint16_t ports[ACCESS_CLIENTS_MAX + 1] = { count->listener_port };
	struct server_access next = server->access;

	for (size_t i = 0; i < next.client_count; i++)
		ports[i + 1] = next.clients[i].target.port;
	next.listener_count = next.address.port = 0;
	if (socket_diag_dump(&reach->diag, 1U << TCP_LISTEN, SOCKET_DIAG_LOCAL,
	    ports, next.client_count + 1, add_listener, &(struct socket_visit){
	    .access = &next, .count = count }) != 0 || next.address.port == 0)
		return;
	server->access = next;
	server->inode = count->listener_inode;
}

/* A port scan exchanges no data.  Local peers may be drover's own. */
static void
add_connection(void *context, const struct socket_seen *seen)
{
	const struct in6_addr *peer = &seen->remote.address;
	struct reach *reach = context;
	int64_t at_ms = reach->now_ms - seen->silent_ms;
	struct reached_server *server;

	if (seen->segments_in == 0 || seen->segments_out == 0 ||
	    IN6_ARE_ADDR_EQUAL(peer, &seen->local.address) ||
	    networks_classify(&reach->networks, peer) == FROM_MACHINE)
		return;
	EACH_SERVER(server, reach) {
		if (server->is_published &&
		    access_accepts(&server->access, &seen->local))
			access_add_client(&server->access, &reach->networks,
			    peer, &seen->local, at_ms);
		else if (seen->local.port == reach->router_port)
			access_add_routed(&server->access, peer, at_ms);
	}
}

static void
choose_inner_port(void *context, const struct socket_seen *seen)
{
	struct socket_visit *visit = context;

	if (!loopback_has(&seen->local.address) &&
	    (visit->inner_port == 0 || seen->local.port < visit->inner_port))
		visit->inner_port = seen->local.port;
}

/* The container's neighbours do not depend on its published port. */
static void
add_inner_connection(void *context, const struct socket_seen *seen)
{
	const struct socket_visit *visit = context;
	const struct networks *networks = &visit->reach->networks;
	const struct in6_addr *peer = &seen->remote.address;

	if (networks_classify(networks, peer) < FROM_NETWORK ||
	    (networks_find_own(networks, &seen->local.address) == NULL &&
	    network_has(&seen->local.address, SIBLING_PREFIX, peer)))
		return;
	access_add_client(visit->access, networks, peer, &(struct socket_end){
	    .port = visit->access->address.port }, visit->reach->now_ms);
}

/* A connection that NAT sends to a container has no socket on the host. */
static void
sample_container(struct reach *reach, struct server_access *access,
    const struct work *work)
{
	const struct program_info *program = &work->members[0].program;
	struct socket_visit visit = { .reach = reach, .access = access,
		.inner_port = program->port };

	if (visit.inner_port == 0)
		(void)netns_visit_sockets(work->server, TCP_LISTEN, 0,
		    choose_inner_port, &visit);
	if (visit.inner_port != 0)
		(void)netns_visit_sockets(work->server, TCP_ESTABLISHED,
		    visit.inner_port, add_inner_connection, &visit);
}

static int64_t
find_direct_use(const struct core_services *core, const char *backend)
{
	const struct drover_bypass_row *row;

	TABLE_IMAGE_EACH(row, &core->local_rows[DROVER_TABLE_BYPASS])
		if (strcmp(row->backend, backend) == 0)
			return row->last_seen;
	return 0;
}

/*
 * All programs on this machine count as one client.  On a loopback address, any
 * direct or intercepted request must be theirs.
 */
static void
sample_local_clients(struct reach *reach, struct reached_server *server,
    const struct backend_entry *entry, const struct client_count *count)
{
	struct server_access *access = &server->access;
	int64_t direct_ns = find_direct_use(reach->core, access->name);
	bool is_routed = entry->traffic.ended > 0;
	struct socket_end target;
	struct in6_addr peer;
	bool is_used = count->waiting + count->answered > 0 &&
	    networks_classify(&reach->networks,
	    &count->active_client.address) == FROM_MACHINE;

	if (loopback_has(&access->address.address) &&
	    !access->is_contained)
		is_used |= direct_ns > server->direct_ns ||
		    (is_routed && server->is_intercepted);
	server->direct_ns = direct_ns;
	(void)network_parse(&peer, "127.0.0.1");
	if (is_used && socket_end_of(&target, count->addresses))
		access_add_client(access, &reach->networks, &peer, &target,
		    reach->now_ms);
	else if (is_routed && !server->is_intercepted)
		access_add_routed(access, &peer, reach->now_ms);
}

static void
read_setup(struct server_access *access, const struct config *config,
    const struct backend_status *status, const struct backend_entry *entry)
{
	const struct config_backend_entry *listed;

	access->kind = status->kind;
	access->identity = entry->last_owner != 0 ? entry->last_owner :
	    entry->last_models;
	access->is_contained = status->contained;
	access->has_key = status->wants_key;
	access->owner_kind = status->owner_kind;
	COPY(access->owner, status->owner != NULL ? status->owner : "");
	for (size_t i = 0; i < config->backend_count; i++) {
		listed = &config->backends[i];
		if (strcmp(listed->name, status->name) != 0)
			continue;
		access->has_key |= listed->key_file[0] != '\0' ||
		    listed->url_secret != NULL;
		if (listed->container[0] != '\0')
			access->owner_kind = DROVER_REPAIR_CONTAINER;
		if (listed->unit[0] == '\0')
			continue;
		access->owner_kind = DROVER_REPAIR_UNIT;
		COPY(access->owner, listed->unit);
	}
}

static void
sample_server(struct reach *reach, size_t which, bool polls)
{
	const struct backends *backends = reach->core->backends;
	const struct backend_entry *entry = backends_get_entry(backends, which);
	const struct backend_status *status = &backends->statuses[which];
	const struct client_count *count = &backends->counts[which];
	struct reached_server *server = find_server(reach, status->name);
	double connections = status->value[BACKEND_METRIC_connections];
	struct intercept_settings settings;
	struct server_access *access;

	if (server == NULL && status->listens)
		server = vec_append(&reach->servers, &reach->count,
		    &reach->capacity);
	if (server == NULL)
		return;
	access = &server->access;
	server->is_published = true;
	if (access->name[0] == '\0') {
		COPY(access->name, status->name);
		access->first_ms = reach->now_ms;
	}
	/* During a restart, the server's findings stay as they are. */
	if (!status->listens)
		return;
	access->up_ms = reach->now_ms;
	read_setup(access, reach->core->config, status, entry);
	if (polls || server->inode != count->listener_inode) {
		read_listeners(reach, server, count);
		server->is_intercepted = intercept_settings_read(&settings,
		    status->name);
	}
	if (access->is_contained && entry->work.server != 0 &&
	    access->address.port != 0 &&
	    !loopback_has(&access->address.address) &&
	    (connections > server->connections ||
	    status->value[BACKEND_METRIC_slots_busy] > 0 ||
	    (polls && connections > 0)))
		sample_container(reach, access, &entry->work);
	server->connections = connections;
	/* If a configured server moves, drover itself loses it, and says so. */
	if (entry->settings == 0)
		sample_local_clients(reach, server, entry, count);
}

/* Return true if the record of a backend that is gone is still needed. */
static bool
keep_former(struct reach *reach, const struct server_access *former)
{
	struct reached_server *server;

	EACH_SERVER(server, reach)
		if (server->is_published &&
		    access_inherit(&server->access, former)) {
			/* The clients' former ports have not been read yet. */
			server->inode = server->access.listener_count = 0;
			return false;
		}
	return reach->now_ms - former->up_ms < ACCESS_CLIENT_MS;
}

/* The events cost the kernel a little, so follow only what matters. */
static void
follow_ports(struct reach *reach)
{
	uint16_t ports[SOCKET_DIAG_PORTS_MAX];
	const struct reached_server *server;
	bool needs_router = false;
	size_t count = 0;

	EACH_SERVER(server, reach) {
		if (!server->is_published || server->access.address.port == 0)
			continue;
		needs_router |= access_next_refused(&server->access, NULL) !=
		    NULL;
		if (!loopback_has(&server->access.address.address) &&
		    count < ARRAY_SIZE(ports) - 1)
			ports[count++] = server->access.address.port;
	}
	if (needs_router || count > 0)
		ports[count++] = reach->router_port;
	if (count == reach->port_count &&
	    memcmp(ports, reach->ports, count * sizeof(*ports)) == 0)
		return;
	memcpy(reach->ports, ports, count * sizeof(*ports));
	reach->port_count = count;
	/* Without the events, the polls still find lasting connections. */
	(void)socket_diag_follow(&reach->closed, ports, count);
}

static void
write_clients(void *context)
{
	const struct reach *reach = context;

	(void)file_save(reach->path, 0600, &(struct file_piece){
	    reach->unsaved, strlen(reach->unsaved) }, 1);
}

static void
save_clients(struct reach *reach)
{
	struct reached_server *server;
	bool has_news = false;
	json_t *list;

	EACH_SERVER(server, reach)
		has_news |= server->access.has_news;
	if (!has_news || !io_thread_is_idle(&reach->writer))
		return;
	list = json_array();
	EACH_SERVER(server, reach) {
		(void)json_array_append_new(list,
		    access_to_json(&server->access));
		server->access.has_news = false;
	}
	free(reach->unsaved);
	reach->unsaved = json_dumps(list, JSON_COMPACT);
	json_decref(list);
	if (reach->unsaved != NULL)
		(void)io_thread_wake(&reach->writer);
}

static void
poll_machine(struct reach *reach)
{
	struct sockaddr_storage address;
	struct socket_end end;

	reach->poll_ms = uv_now(reach->core->loop) + POLL_MS;
	networks_read(&reach->networks);
	if (listener_address(reach->core->config->router.listen,
	    &address) == 0 && socket_end_of(&end, &address))
		reach->router_port = end.port;
	if (reach->port_count > 0)
		(void)socket_diag_dump(&reach->diag, 1U << TCP_ESTABLISHED,
		    SOCKET_DIAG_LOCAL, reach->ports, reach->port_count,
		    add_connection, reach);
}

static void
reach_sample(void *state)
{
	struct reach *reach = state;
	bool polls = uv_now(reach->core->loop) >= reach->poll_ms;
	struct reached_server *server;

	reach->now_ms = reach->core->sample->wall_ns / NS_PER_MS;
	if (polls)
		poll_machine(reach);
	/* These connections were accepted by the listeners of the last tick. */
	socket_diag_read_closed(&reach->closed, add_connection, reach);
	EACH_SERVER(server, reach)
		server->is_published = false;
	for (size_t i = 0; i < reach->core->backends->published; i++)
		sample_server(reach, i, polls);
	for (size_t i = reach->count; i-- > 0;) {
		server = &reach->servers[i];
		/* Its network may have come up since the last poll. */
		if (server->access.stranger_ms != 0 && server->access.has_news)
			networks_read(&reach->networks);
		if (server->access.stranger_ms != 0 && networks_classify(
		    &reach->networks, &server->access.stranger) != FROM_PUBLIC)
			server->access.stranger_ms = 0;
		access_expire(&server->access, reach->now_ms);
		if (!server->is_published &&
		    !keep_former(reach, &server->access))
			*server = reach->servers[--reach->count];
	}
	follow_ports(reach);
	save_clients(reach);
}

/*
 * The device is a client, so that a mark does not hide every later change.  It
 * is the one that expires last, or a marked fault would return for the next.
 */
static void
confirm_findings(struct faults *faults, const struct server_access *access)
{
	const struct recent_client *client = NULL, *other = NULL;
	char text[FINDINGS_TEXT_BYTES];
	size_t count = 0;

	for (; (other = access_next_refused(access, other)) != NULL; count++)
		if (client == NULL || other->seen_ms > client->seen_ms)
			client = other;
	if (client != NULL) {
		str_fmt(text, sizeof(text), "%s%s can no longer connect to "
		    "port %u", loopback_has(&client->peer) ?
		    "programs on this machine" : NETWORK_TEXT(&client->peer),
		    count > 1 ? " and other clients" : "", client->target.port);
		faults_confirm(faults, FAULT_CLIENTS_REFUSED, access->name,
		    NETWORK_TEXT(&client->peer), text);
	}
	if (access_is_exposed(access)) {
		str_fmt(text, sizeof(text), "the public address %s has used "
		    "port %u, which needs no key",
		    NETWORK_TEXT(&access->stranger), access->address.port);
		faults_confirm(faults, FAULT_BACKEND_EXPOSED, access->name, "",
		    text);
	}
}

static void
reach_detect(void *state)
{
	struct reach *reach = state;
	struct reached_server *server;

	EACH_SERVER(server, reach)
		if (server->is_published && server->access.listener_count > 0)
			confirm_findings(reach->core->faults, &server->access);
	faults_sweep(reach->core->faults, FAULT_CLIENTS_REFUSED);
	faults_sweep(reach->core->faults, FAULT_BACKEND_EXPOSED);
}

static int
reach_start(void *state)
{
	struct reach *reach = state;
	int error = socket_diag_open(&reach->diag);
	struct reached_server *server;
	json_t *list, *item;
	size_t i;

	io_thread_init(&reach->writer, write_clients, reach);
	if (socket_diag_open(&reach->closed) != 0 || error != 0)
		return -ENOMEM;
	str_setf(reach->path, sizeof(reach->path), "%s/" CLIENTS_FILE,
	    reach->core->options->state_directory);
	list = json_load_file(reach->path, 0, NULL);
	json_array_foreach(list, i, item)
		if ((server = vec_append(&reach->servers, &reach->count,
		    &reach->capacity)) != NULL)
			access_from_json(&server->access, item);
	json_decref(list);
	return 0;
}

static void
reach_free(void *state)
{
	struct reach *reach = state;

	if (io_thread_finish(&reach->writer, FINISH_MS))
		free(reach->unsaved);
	socket_diag_close(&reach->diag);
	socket_diag_close(&reach->closed);
	free(reach->servers);
}

const struct core_module reach_module = {
	.start = reach_start,
	.sample = reach_sample,
	.detect = reach_detect,
	.free = reach_free,
};
