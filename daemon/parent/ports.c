#include "lib/util.h"

#include <errno.h>
#include <string.h>
#include <netinet/in.h>
#include <unistd.h>

#include "lib/str.h"
#include "net/listener_address.h"
#include "parent/process.h"
#include "process/log.h"

#define BACKLOG	4096

static const char *const parameters[PORTS] = {
	[PORT_CLIENTS] = "router.listen",
	[PORT_PEERS] = "router.peers"
};

static in_port_t
port_number(const char *text)
{
	struct sockaddr_storage address;

	/* The port has the same offset in both address families. */
	return listener_address(text, &address) != 0 ? 0 :
	    ((struct sockaddr_in *)&address)->sin_port;
}

static int
enable_option(int fd, int option)
{
	static const int one = 1;

	return setsockopt(fd, SOL_SOCKET, option, &one, sizeof(one)) == -1 ?
	    -errno : 0;
}

/*
 * Open a listening socket.  If "alone" is set, SO_REUSEPORT is enabled only
 * after listen().  The bind then fails if the port is in use, but our other
 * sockets can still share the port afterwards.
 */
static int
open_socket(const struct sockaddr_storage *address, bool alone)
{
	int error, fd = socket(address->ss_family, SOCK_STREAM |
	    SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	if (fd == -1)
		return -errno;
	/* Accept IPv4 too, regardless of the system default. */
	if (address->ss_family == AF_INET6)
		(void)setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &(int){ 0 },
		    sizeof(int));
	error = enable_option(fd, SO_REUSEADDR);
	if (error == 0 && !alone)
		error = enable_option(fd, SO_REUSEPORT);
	if (error == 0 && (bind(fd, (const struct sockaddr *)address,
	    sizeof(*address)) == -1 || listen(fd, BACKLOG) == -1))
		error = -errno;
	if (error == 0 && alone)
		error = enable_option(fd, SO_REUSEPORT);
	if (error == 0)
		return fd;
	close(fd);
	return error;
}

static void
port_close(struct port *port)
{
	while (port->count > 0)
		close(port->sockets[--port->count]);
	port->address[0] = '\0';
}

/* Open sockets until the port has "count".  Returns 0 or a negative errno. */
static int
port_fill(struct port *port, size_t count, bool alone)
{
	struct sockaddr_storage address;
	int fd, error = listener_address(port->address, &address);

	while (error == 0 && port->count < count) {
		fd = open_socket(&address, alone && port->count == 0);
		if (fd < 0)
			return fd;
		port->sockets[port->count++] = fd;
	}
	return error;
}

static void
log_port_result(struct port *port, enum port_index index, const char *address,
    int error)
{
	if (error != 0 && error != port->error)
		log_warnx("%s: cannot listen on %s: %s; retrying",
		    parameters[index], address, strerror(-error));
	else if (error == 0 && port->error != 0)
		log_info("%s: listening on %s", parameters[index], address);
	port->error = error;
}

/* Move to a new address, closing the old sockets only on success. */
static int
port_move(struct port *port, const char *address, size_t count)
{
	struct port made = { .error = port->error };
	int error;

	str_set(made.address, sizeof(made.address), address);
	/* The new sockets must share an unchanged port with the old ones. */
	error = port_fill(&made, count, port->count == 0 ||
	    port_number(address) != port_number(port->address));
	if (error != 0) {
		port_close(&made);
		return error;
	}
	port_close(port);
	*port = made;
	return 0;
}

static bool
update_port(struct port *port, enum port_index index, const char *address,
    size_t count)
{
	size_t before = port->count;
	int error;

	if (address[0] == '\0') {
		port_close(port);
		port->error = 0;
		return before > 0;
	}
	if (strcmp(address, port->address) != 0) {
		error = port_move(port, address, count);
		log_port_result(port, index, address, error);
		return error == 0;
	}
	log_port_result(port, index, address, port_fill(port, count, false));
	return port->count != before;
}

bool
ports_apply(struct ports *ports, const struct ports_wanted *wanted)
{
	size_t count = MIN(wanted->sockets, PORT_SOCKETS_MAX);
	/* With fewer threads, the sockets stay but the router is replaced. */
	bool changed = wanted->sockets != ports->sockets;
	int i;

	ports->sockets = wanted->sockets;
	for (i = 0; i < PORTS; i++)
		changed |= update_port(&ports->ports[i], i,
		    wanted->addresses[i], count);
	return changed;
}

void
ports_close(struct ports *ports)
{
	int i;

	for (i = 0; i < PORTS; i++)
		port_close(&ports->ports[i]);
}
