#include "capture/privileged/target.h"

#include <netinet/tcp.h>
#include <sys/syscall.h>

#include <fcntl.h>
#include <sched.h>
#include <unistd.h>

#include "collect/locate.h"
#include "config/backend_kind.h"
#include "http/http_url.h"
#include "lib/str.h"
#include "net/dial.h"
#include "net/resolve.h"

/* A container completes a handshake at once, but the machine may be busy. */
#define DIAL_MS		1000
#define UNUSED_LOOPBACK	0x7ffffffe	/* 127.255.255.254 */

/* The search for the server's end of a connection from this process. */
struct probe_search {
	struct socket_end	client;
	struct socket_diag	diag;
	uint16_t		port;	/* the result, or 0 */
};

static bool
is_server(int pid)
{
	return pid > 0 && program_of_process(pid).role == PROGRAM_SERVER;
}

static void
add_listener(void *context, const struct socket_seen *seen)
{
	struct capture_target *target = context;

	if (target->listener_count < CAPTURE_LISTENERS_MAX &&
	    holder_holds(target->pid, seen->inode) == 1)
		target->listeners[target->listener_count++] = seen->inode;
}

/* Make a process the target.  Returns false unless it listens on the port. */
static bool
select_server(struct capture_target *target, int pid, uint16_t port)
{
	target->pid = pid;
	target->port = port;
	target->listener_count = 0;
	if (port != 0 && is_server(pid))
		(void)netns_visit_sockets(pid, TCP_LISTEN, port, add_listener,
		    target);
	return target->listener_count > 0;
}

static void
keep_lowest_port(void *context, const struct socket_seen *seen)
{
	struct capture_target *target = context;

	if ((target->port == 0 || seen->local.port < target->port) &&
	    holder_holds(target->pid, seen->inode) == 1)
		target->port = seen->local.port;
}

/*
 * A forwarder such as rootlessport does not name the container's port, so the
 * container must have only one server, of any kind.
 */
static int
locate_only_server(const struct process_table *table, struct locate_query query)
{
	int found = 0, pid;

	for (unsigned int kind = 1; kind < BACKEND_KINDS; kind++) {
		query.kind = (enum drover_backend_kind)kind;
		pid = locate_server(table, &query);
		if (pid != 0 && found != 0 && pid != found)
			return 0;
		found = pid != 0 ? pid : found;
	}
	return found;
}

/* Find the server that holds a listener, or to which its holder forwards. */
static bool
follow_listener(struct capture_target *target,
    const struct process_table *table, const struct socket_seen *listener)
{
	const struct locate_query query = { .inode = listener->inode,
		.uid = listener->uid, .port = listener->local.port,
		.holder = holder_of_socket(listener->inode) };
	int pid = locate_server(table, &query);
	struct forwarder forwarder;

	if (!forwarder_read(&forwarder, query.holder, query.port))
		return select_server(target, pid, query.port);
	if (forwarder.port != 0)
		return select_server(target, pid, forwarder.port);
	if (pid == 0 && (pid = locate_only_server(table, query)) == 0)
		return false;
	/* A server's other ports, such as those of vLLM, are ephemeral. */
	target->pid = pid;
	target->port = 0;
	(void)netns_visit_sockets(pid, TCP_LISTEN, 0, keep_lowest_port, target);
	return select_server(target, pid, target->port);
}

/* Address translation keeps the client's port, but may choose its address. */
static void
match_probe(void *context, const struct socket_seen *seen)
{
	struct probe_search *search = context;
	struct sockaddr_storage peer = { .ss_family = AF_INET6 };

	((struct sockaddr_in6 *)&peer)->sin6_addr = seen->remote.address;
	if (seen->remote.port == search->client.port &&
	    socket_diag_is_here(&search->diag, &peer))
		search->port = seen->local.port;
}

/* Return the port at which a process has received the probe, or 0. */
static uint16_t
find_probe(int probe, int pid)
{
	struct sockaddr_storage own = { 0 };
	socklen_t length = sizeof(own);
	struct probe_search search = { .port = 0 };

	if (getsockname(probe, (struct sockaddr *)&own, &length) != 0 ||
	    !socket_end_of(&search.client, &own) ||
	    socket_diag_open(&search.diag) != 0)
		return 0;
	/* The last packet of the handshake may still be on its way. */
	(void)netns_visit_sockets(pid, TCP_SYN_RECV, 0, match_probe, &search);
	(void)netns_visit_sockets(pid, TCP_ESTABLISHED, 0, match_probe,
	    &search);
	socket_diag_close(&search.diag);
	return search.port;
}

/*
 * No process shows where the firewall or a route leads.  Open a connection,
 * without sending anything, and find the container at which it has arrived.
 */
static bool
follow_connection(struct capture_target *target,
    const struct process_table *table, const struct resolved *addresses)
{
	uint64_t own = netns_of_process(getpid());
	bool found = false;
	int probe = -1;

	for (size_t i = 0; !found && i < table->count; i++) {
		int pid = table->list[i].pid;

		if (netns_of_process(pid) == own || !is_server(pid))
			continue;
		if (probe < 0 && (probe = dial_any(addresses->addresses,
		    addresses->count, DIAL_MS)) < 0)
			return false;
		found = select_server(target, pid, find_probe(probe, pid));
	}
	if (probe >= 0)
		close(probe);
	return found;
}

static bool
find_server(struct capture_target *target, const struct resolved *addresses)
{
	struct process_table table = { 0 };
	struct socket_seen listener;
	bool found = false;

	process_table_fill(&table);
	for (size_t i = 0; i < addresses->count; i++)
		if (holder_find_listener(&addresses->addresses[i], &listener)) {
			found = follow_listener(target, &table, &listener);
			break;
		}
	found = found || follow_connection(target, &table, addresses);
	process_table_clear(&table);
	return found;
}

static bool
enter_namespace(int pid)
{
	char path[64];
	bool entered;
	int fd;

	if (netns_of_process(pid) == netns_of_process(getpid()))
		return true;
	str_setf(path, sizeof(path), "/proc/%d/ns/net", pid);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd == -1)
		return false;
	entered = setns(fd, CLONE_NEWNET) == 0;
	close(fd);
	return entered;
}

/*
 * No server binds this address, so only a listener on all IPv4 addresses can
 * conflict with it.  The socket never listens, and thus hinders nobody.
 */
static bool
is_ipv4_wildcard_free(uint16_t port)
{
	const struct sockaddr_in address = { .sin_family = AF_INET,
		.sin_port = htons(port),
		.sin_addr.s_addr = htonl(UNUSED_LOOPBACK) };
	int on = 1, fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	bool is_free;

	if (fd == -1)
		return false;
	is_free = setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on,
	    sizeof(on)) == 0 &&
	    bind(fd, (const struct sockaddr *)&address, sizeof(address)) == 0;
	close(fd);
	return is_free;
}

const char *
capture_target_enter(struct capture_target *target, const char *url)
{
	struct resolved addresses;
	struct http_url parsed;

	if (http_url_parse(&parsed, url) != 0)
		return "its URL is invalid";
	if (parsed.secure)
		return "it uses TLS";
	if (resolve_host(&addresses, parsed.host, parsed.port) != 0)
		return "its host name cannot be resolved";
	if (!find_server(target, &addresses))
		return "no known model server of this machine listens at "
		    "its URL";
	target->pidfd = (int)syscall(SYS_pidfd_open, target->pid, 0);
	if (!enter_namespace(target->pid))
		return "its network namespace cannot be entered";
	/* Another process may have received the pid since the search. */
	if (!select_server(target, target->pid, target->port))
		return "it has exited";
	target->is_ipv6_only = is_ipv4_wildcard_free(target->port);
	return NULL;
}
