#include "collect/clients.h"

#include <netinet/tcp.h>
#include <sys/stat.h>

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <math.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "collect/container_clients.h"
#include "collect/socket_diag.h"
#include "lib/hash.h"
#include "lib/str.h"
#include "lib/vec.h"

/* The connections found.  Zero the structure before its first use. */
struct held {
	struct socket_seen	*seen;		/* sorted by client port */
	size_t			 count;
	size_t			 capacity;
	uint64_t		*inodes; /* socket inodes of the process */
	size_t			 inode_count;
	size_t			 inode_room;
	int			 error;
};

/* Maximum addresses per server; http_client resolves no more than this. */
#define ADDRESSES_MAX	8
#define NO_LISTENER		SIZE_MAX
#define STATE(name)	(1U << TCP_##name)
/* The kernel counts a connection just before it lists it, so look twice. */
#define QUIET_WALKS	2

/* One of drover's own connections. */
struct own_connection {
	struct socket_end	local;
	struct socket_end	remote;
	bool			known;		/* both endpoints are known */
	/* The server's side of the connection was found locally. */
	bool			met;
	int			fd;
};

/* The state for one server during a count. */
struct counted_server {
	struct socket_end	address[ADDRESSES_MAX];
	size_t			listener[ADDRESSES_MAX];
	size_t			address_count;
	struct own_connection	own[CLIENTS_OWN];
	bool			is_local;
	size_t			connections;
	size_t			waiting;
	size_t			idle;
	size_t			brief;
	uint32_t		idle_ms;
	size_t			answered;
	size_t			blocked;
	struct socket_end	active_client;
};

struct clients {
	struct socket_diag	 diag;
	struct counted_server	*servers;
	size_t			 server_count;
	size_t			 server_room;
	struct socket_seen	*listeners;
	size_t			 listener_count;
	size_t			 listener_room;
	/* Connections that belong to drover's router. */
	struct held		 held;
	/* These have the indexes of the servers, and outlast a count. */
	struct container_clients *containers;
	size_t			 container_count;
	size_t			 container_room;
	/* This many walks with this hash_sockets() have found no client. */
	uint64_t		 sockets;
	unsigned int		 quiet_walks;
	/* The last walk has found a connection that is not the caller's. */
	bool			 has_others;
	int			 error;
};

/*
 * Finds the connections of one process to local servers, using /proc/PID/fd.
 * If that is unreadable, the connections of the process's user are used
 * instead.  /proc is not read when there are no connections.
 */

static void
take_client(void *context, const struct socket_seen *seen)
{
	struct held *held = context;

	if (vec_reserve(&held->seen, &held->capacity, held->count + 1) != 0)
		held->error = -ENOMEM;
	else
		held->seen[held->count++] = *seen;
}

static int
read_inodes(struct held *held, int pid)
{
	char path[32], target[64];
	struct dirent *entry;
	uint64_t inode;
	DIR *directory;
	ssize_t length;
	int error = 0;

	held->inode_count = 0;
	str_setf(path, sizeof(path), "/proc/%d/fd", pid);
	directory = opendir(path);
	if (directory == NULL)
		return -errno;
	while (error == 0 && (entry = readdir(directory)) != NULL) {
		length = readlinkat(dirfd(directory), entry->d_name, target,
		    sizeof(target) - 1);
		/* Reading a link needs more rights than listing it. */
		if (length < 0 && (errno == EACCES || errno == EPERM))
			error = -EACCES;
		if (length <= 0)
			continue;
		target[length] = '\0';
		if (sscanf(target, "socket:[%" SCNu64 "]", &inode) != 1)
			continue;
		error = vec_reserve(&held->inodes, &held->inode_room,
		    held->inode_count + 1);
		if (error == 0)
			held->inodes[held->inode_count++] = inode;
	}
	closedir(directory);
	return error;
}

static int
compare_inodes(const void *left, const void *right)
{
	const uint64_t *a = left, *b = right;

	return (*a > *b) - (*a < *b);
}

static int
compare_ports(const void *left, const void *right)
{
	const struct socket_seen *a = left, *b = right;

	return (a->local.port > b->local.port) -
	    (a->local.port < b->local.port);
}

static bool
is_inode_held(const struct held *held, uint64_t inode)
{
	return held->inode_count > 0 && bsearch(&inode, held->inodes,
	    held->inode_count, sizeof(*held->inodes), compare_inodes) != NULL;
}

/* Keep the connections of "user" or, if that is 0, those of the process. */
static void
keep_held(struct held *held, uid_t user)
{
	size_t i, count = 0;

	if (held->inode_count > 1)
		qsort(held->inodes, held->inode_count, sizeof(*held->inodes),
		    compare_inodes);
	for (i = 0; i < held->count; i++)
		if (user != 0 ? held->seen[i].uid == user :
		    is_inode_held(held, held->seen[i].inode))
			held->seen[count++] = held->seen[i];
	held->count = count;
	if (count > 1)
		qsort(held->seen, count, sizeof(*held->seen), compare_ports);
}

/* Return the user of a process, or 0 if it is unknown or root. */
static uid_t
user_of(int pid)
{
	struct stat status;
	char path[32];

	str_setf(path, sizeof(path), "/proc/%d", pid);
	return stat(path, &status) == 0 ? status.st_uid : 0;
}

/*
 * Find the connections to servers on these ports.  Returns 0, or a negative
 * errno with an empty result.
 */
static int
held_find(struct held *held, struct socket_diag *diag, int pid,
    const uint16_t *ports, size_t count)
{
	uid_t user = 0;
	int error;

	held->count = 0;
	held->error = 0;
	error = socket_diag_dump(diag, 1U << TCP_ESTABLISHED,
	    SOCKET_DIAG_REMOTE, ports, count, take_client, held);
	if (error == 0)
		error = held->error;
	if (error == 0 && held->count > 0)
		error = read_inodes(held, pid);
	/* Assume that a dedicated user runs nothing else. */
	if (error == -EACCES && (user = user_of(pid)) != 0)
		error = 0;
	if (error != 0)
		held->count = 0;
	else if (held->count > 0)
		keep_held(held, user);
	return error;
}

/*
 * Check whether a connection is among those found.  Connections to different
 * servers may share a client port.
 */
static bool
held_has(const struct held *held, const struct socket_end *client,
    const struct socket_end *server)
{
	size_t first = 0, last = held->count, middle;

	while (first < last) {
		middle = first + (last - first) / 2;
		if (held->seen[middle].local.port < client->port)
			first = middle + 1;
		else
			last = middle;
	}
	for (; first < held->count &&
	    held->seen[first].local.port == client->port; first++)
		if (socket_end_is(&held->seen[first].local, client) &&
		    socket_end_is(&held->seen[first].remote, server))
			return true;
	return false;
}

/* Count the clients of the servers. */

int
clients_open(struct clients **clients)
{
	struct clients *made = calloc(1, sizeof(*made));
	int error;

	*clients = NULL;
	if (made == NULL)
		return -ENOMEM;
	error = socket_diag_open(&made->diag);
	if (error != 0) {
		free(made);
		return error;
	}
	*clients = made;
	return 0;
}

void
clients_close(struct clients *clients)
{
	if (clients == NULL)
		return;
	socket_diag_close(&clients->diag);
	free(clients->servers);
	free(clients->listeners);
	free(clients->containers);
	free(clients->held.seen);
	free(clients->held.inodes);
	free(clients);
}

/* Get both ends of a connection.  Returns false while it is connecting. */
static bool
find_own(struct own_connection *own, int fd)
{
	own->fd = fd;
	return fd >= 0 && socket_ends_of(fd, &own->local, &own->remote);
}

static void
server_prepare(struct counted_server *server, struct socket_diag *diag,
    const struct client_count *count)
{
	size_t i;

	memset(server, 0, sizeof(*server));
	server->idle_ms = count->idle_ms;
	for (i = 0; i < CLIENTS_OWN; i++)
		server->own[i].known = find_own(&server->own[i], count->own[i]);
	server->is_local = count->address_count > 0 &&
	    count->address_count <= ADDRESSES_MAX;
	for (i = 0; server->is_local && i < count->address_count; i++) {
		server->is_local = socket_end_of(&server->address[i],
		    &count->addresses[i]) &&
		    socket_diag_is_here(diag, &count->addresses[i]);
		server->listener[i] = NO_LISTENER;
		server->address_count++;
	}
}

static int
prepare(struct clients *clients, const struct client_count *counts,
    size_t count)
{
	size_t i;

	if (vec_reserve(&clients->servers, &clients->server_room, count) != 0)
		return -ENOMEM;
	for (i = 0; i < count; i++)
		server_prepare(&clients->servers[i], &clients->diag,
		    &counts[i]);
	clients->server_count = count;
	clients->listener_count = 0;
	clients->error = 0;
	return 0;
}

static bool
has_port(const uint16_t *ports, size_t count, uint16_t port)
{
	size_t i;

	for (i = 0; i < count; i++)
		if (ports[i] == port)
			return true;
	return false;
}

/* Collect the distinct ports.  All addresses of a server share one port. */
static size_t
find_ports(struct clients *clients, uint16_t *ports)
{
	struct counted_server *server;
	size_t i, count = 0;

	for (i = 0; i < clients->server_count; i++) {
		server = &clients->servers[i];
		if (!server->is_local ||
		    has_port(ports, count, server->address[0].port))
			continue;
		if (count == SOCKET_DIAG_PORTS_MAX)
			server->is_local = false;
		else
			ports[count++] = server->address[0].port;
	}
	return count;
}

static void
add_listener(void *context, const struct socket_seen *seen)
{
	struct clients *clients = context;

	if (vec_reserve(&clients->listeners, &clients->listener_room,
	    clients->listener_count + 1) != 0)
		clients->error = -ENOMEM;
	else
		clients->listeners[clients->listener_count++] = *seen;
}

/* Find the listener that best matches an address.  The first wins a tie. */
static size_t
find_listener(const struct clients *clients, const struct socket_end *end)
{
	size_t i, found = NO_LISTENER;
	int fits, best = 0;

	for (i = 0; i < clients->listener_count; i++) {
		fits = socket_end_fit(&clients->listeners[i].local, end);
		if (fits <= best)
			continue;
		best = fits;
		found = i;
	}
	return found;
}

static void
find_listeners(struct clients *clients)
{
	struct counted_server *server;
	size_t i, j;

	for (i = 0; i < clients->server_count; i++) {
		server = &clients->servers[i];
		for (j = 0; j < server->address_count; j++)
			server->listener[j] = find_listener(clients,
			    &server->address[j]);
	}
}

static bool
is_own(struct clients *clients, const struct socket_seen *seen)
{
	struct own_connection *own;
	size_t i;

	for (i = 0; i < clients->server_count * CLIENTS_OWN; i++) {
		own = &clients->servers[i / CLIENTS_OWN].own[i % CLIENTS_OWN];
		if (!own->known ||
		    !socket_end_is(&own->local, &seen->remote) ||
		    !socket_end_is(&own->remote, &seen->local))
			continue;
		own->met = true;
		return true;
	}
	return false;
}

static bool
belongs_to_server(const struct counted_server *server,
    const struct socket_end *end,
    size_t listener)
{
	size_t i;

	if (!server->is_local || server->address[0].port != end->port)
		return false;
	for (i = 0; i < server->address_count; i++)
		if (server->listener[i] == listener)
			return true;
	return false;
}

static bool
has_brief_response(const struct socket_seen *seen)
{
	/* A second request may have followed within the same clock tick. */
	return seen->segments_out == 1 && !seen->waits && seen->unread == 0 &&
	    (seen->segments_in == 1 || !seen->same_tick);
}

static void
note_other(void *context, const struct socket_seen *seen)
{
	struct clients *clients = context;

	clients->has_others |= !is_own(clients, seen);
}

static void
count_connection(void *context, const struct socket_seen *seen)
{
	struct clients *clients = context;
	struct counted_server *server;
	size_t i, listener;

	if (is_own(clients, seen))
		return;
	clients->has_others = true;
	if (seen->state != TCP_ESTABLISHED ||
	    held_has(&clients->held, &seen->remote, &seen->local))
		return;
	clients->quiet_walks = 0;
	listener = find_listener(clients, &seen->local);
	for (i = 0; i < clients->server_count; i++) {
		server = &clients->servers[i];
		if (!belongs_to_server(server, &seen->local, listener))
			continue;
		server->connections++;
		server->waiting += seen->waits;
		server->idle += !seen->waits &&
		    seen->silent_ms >= server->idle_ms;
		server->brief += has_brief_response(seen) &&
		    seen->silent_ms < server->idle_ms;
		server->answered += seen->sends && !seen->waits;
		server->blocked += seen->is_blocked;
		if (seen->waits || seen->sends)
			server->active_client = seen->remote;
	}
}

/*
 * Hash the watched ports and the kernel's TCP counters, which change whenever a
 * connection is established or closed, but not when one is refused.  Returns 0
 * if the counters cannot be read.
 */
static uint64_t
hash_sockets(const struct clients *clients, int router)
{
	const struct counted_server *server = clients->servers;
	struct tcp_counts tcp;
	uint64_t hash = hash_add(HASH_START, (uint64_t)router);

	if (!netns_count_tcp(getpid(), &tcp))
		return 0;
	for (size_t i = 0; i < clients->server_count; i++, server++) {
		hash = hash_add(hash, server->is_local ?
		    server->address[0].port : 0);
		for (size_t j = 0; j < CLIENTS_OWN; j++)
			hash = hash_add(hash, server->own[j].local.port);
	}
	return hash_add(hash_add(hash_add(hash, tcp.accepted), tcp.established),
	    tcp.attempted - tcp.failed) | 1;
}

/* The router's connections cost a second walk, which is useless at rest. */
static int
walk(struct clients *clients, int router, const uint16_t *ports, size_t count)
{
	const uint32_t states = STATE(ESTABLISHED) | STATE(SYN_RECV);
	int error;

	if (router != 0 && !clients->has_others) {
		error = socket_diag_dump(&clients->diag, states,
		    SOCKET_DIAG_LOCAL, ports, count, note_other, clients);
		if (error != 0 || !clients->has_others)
			return error;
	}
	clients->has_others = false;
	/* On failure, the router's connections count as clients. */
	clients->held.count = 0;
	if (router != 0)
		(void)held_find(&clients->held, &clients->diag, router, ports,
		    count);
	return socket_diag_dump(&clients->diag, states, SOCKET_DIAG_LOCAL,
	    ports, count, count_connection, clients);
}

/*
 * Walk the kernel's table of connections, unless the result is known.  A walk
 * takes time for each socket of the machine, and for each GB of its memory.
 */
static int
count_connections(struct clients *clients, int router, const uint16_t *ports,
    size_t count)
{
	uint64_t sockets = hash_sockets(clients, router);
	struct counted_server *server = clients->servers;
	bool is_known;
	int error = 0;

	if (sockets == 0 || sockets != clients->sockets)
		clients->quiet_walks = 0;
	clients->sockets = sockets;
	is_known = clients->quiet_walks == QUIET_WALKS;
	if (!is_known) {
		clients->quiet_walks++;
		error = walk(clients, router, ports, count);
	}
	for (size_t i = 0; i < clients->server_count; i++, server++)
		for (size_t j = 0; server->is_local && j < CLIENTS_OWN; j++)
			if (is_known)
				server->own[j].met = server->own[j].known;
			else if (error != 0 ||
			    server->own[j].met != server->own[j].known)
				clients->quiet_walks = 0;
	return error;
}

/*
 * Query the kernel's sockets.  If the server's listen queue is full, its end
 * of our connection stays in SYN_RECV.  Such a socket is not counted as a
 * client, but it shows that the server is local.
 */
static int
dump(struct clients *clients, int router)
{
	uint16_t ports[SOCKET_DIAG_PORTS_MAX];
	size_t count = find_ports(clients, ports);
	int error;

	if (count == 0)
		return 0;
	error = socket_diag_dump(&clients->diag, STATE(LISTEN),
	    SOCKET_DIAG_LOCAL, ports, count, add_listener, clients);
	if (error == 0)
		error = clients->error;
	if (error != 0)
		return error;
	find_listeners(clients);
	return count_connections(clients, router, ports, count);
}

static bool
is_established(int fd)
{
	struct tcp_info info = { 0 };
	socklen_t length = sizeof(info);

	return getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &length) == 0 &&
	    info.tcpi_state == TCP_ESTABLISHED;
}

/*
 * Return true if our own connection has no local server side.  The state is
 * checked after the dump, so that a closed connection is not misread.  Some
 * servers get no lasting connection; one of those is elsewhere if it responds
 * without having a local socket.
 */
static bool
is_elsewhere(const struct counted_server *server,
    const struct client_count *count)
{
	bool has_socket = server->connections > 0;
	size_t i;

	for (i = 0; i < CLIENTS_OWN; i++) {
		if (server->own[i].known && !server->own[i].met &&
		    is_established(count->own[i]))
			return true;
		has_socket |= server->own[i].met;
	}
	for (i = 0; i < server->address_count; i++)
		has_socket |= server->listener[i] != NO_LISTENER;
	return count->responds && !has_socket;
}

static void
store_counts(const struct clients *clients, const struct counted_server *server,
    struct client_count *count)
{
	const struct socket_seen *listener;
	size_t i;

	count->connections = (double)server->connections;
	count->waiting = server->waiting;
	count->idle = server->idle;
	count->brief = server->brief;
	count->answered = server->answered;
	count->blocked = server->blocked;
	count->active_client = server->active_client;
	for (i = 0; i < server->address_count; i++) {
		if (server->listener[i] == NO_LISTENER)
			continue;
		listener = &clients->listeners[server->listener[i]];
		count->listener_inode = listener->inode;
		count->listener_cgroup = listener->cgroup;
		count->listener_uid = listener->uid;
		count->listener_port = listener->local.port;
		return;
	}
}

void
clients_count(struct clients *clients, struct client_count *counts,
    size_t count, int router)
{
	const struct counted_server *server;
	size_t i;
	int error;

	error = prepare(clients, counts, count);
	if (error == 0)
		error = dump(clients, router);
	clients->error = error;
	for (i = 0; i < count; i++) {
		counts[i].connections = NAN;
		counts[i].waiting = counts[i].answered = 0;
		counts[i].idle = counts[i].brief = counts[i].blocked = 0;
		counts[i].listener_inode = 0;
		counts[i].listener_uid = 0;
		counts[i].listener_port = 0;
		server = error == 0 ? &clients->servers[i] : NULL;
		if (server != NULL && server->is_local &&
		    !is_elsewhere(server, &counts[i]))
			store_counts(clients, server, &counts[i]);
	}
}

static bool
leads_to_server(const struct clients *clients,
    const struct counted_server *server, const struct socket_end *end)
{
	return belongs_to_server(server, end, find_listener(clients, end));
}

/* Count the client sides, because behind NAT there is no local server side. */
static size_t
count_own(const struct clients *clients, const struct counted_server *server)
{
	const struct counted_server *other;
	const struct own_connection *own;
	const struct socket_seen *seen;
	size_t i, count = 0;

	for (i = 0; i < clients->server_count * CLIENTS_OWN; i++) {
		other = &clients->servers[i / CLIENTS_OWN];
		own = &other->own[i % CLIENTS_OWN];
		count += other->is_local && own->known &&
		    leads_to_server(clients, server, &own->remote) &&
		    is_established(own->fd);
	}
	/* The router may also use the same port of another machine. */
	for (i = 0; i < clients->held.count; i++) {
		seen = &clients->held.seen[i];
		for (size_t j = 0; j < server->address_count; j++)
			if (socket_end_is(&seen->remote, &server->address[j])) {
				count++;
				break;
			}
	}
	return count;
}

struct container_clients *
clients_get_container(struct clients *clients, size_t which, size_t *accounted)
{
	if (clients->error != 0 || !clients->servers[which].is_local ||
	    vec_reserve(&clients->containers, &clients->container_room,
	    which + 1) != 0)
		return NULL;
	while (clients->container_count <= which)
		clients->containers[clients->container_count++] =
		    (struct container_clients){ 0 };
	*accounted = clients->servers[which].connections +
	    count_own(clients, &clients->servers[which]);
	return &clients->containers[which];
}
