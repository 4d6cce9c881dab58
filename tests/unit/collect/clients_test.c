/*
 * Test counting the clients of a server, with real loopback sockets.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <linux/netlink.h>
#include <math.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "../suite.h"
#include "collect/clients.h"
#include "collect/container_clients.h"
#include "collect/socket_diag.h"

#define MANY		2000
#define SERVERS		40
#define BACKLOG		64

static struct sockaddr_storage
address_of(const char *text, int port)
{
	struct sockaddr_storage address = { 0 };
	struct sockaddr_in6 *six = (struct sockaddr_in6 *)&address;
	struct sockaddr_in *four = (struct sockaddr_in *)&address;

	if (inet_pton(AF_INET, text, &four->sin_addr) == 1) {
		four->sin_family = AF_INET;
		four->sin_port = htons((uint16_t)port);
		return address;
	}
	CU_ASSERT_EQUAL_FATAL(inet_pton(AF_INET6, text, &six->sin6_addr), 1);
	six->sin6_family = AF_INET6;
	six->sin6_port = htons((uint16_t)port);
	return address;
}

static socklen_t
bytes_of(const struct sockaddr_storage *address)
{
	return address->ss_family == AF_INET ? sizeof(struct sockaddr_in) :
	    sizeof(struct sockaddr_in6);
}

static int
port_of(int fd)
{
	struct sockaddr_storage address;
	socklen_t bytes = sizeof(address);
	struct socket_end end;

	CU_ASSERT_EQUAL_FATAL(getsockname(fd, (struct sockaddr *)&address,
	    &bytes), 0);
	CU_ASSERT_TRUE_FATAL(socket_end_of(&end, &address));
	return end.port;
}

static int
bound_socket(const char *text, int port)
{
	struct sockaddr_storage address = address_of(text, port);
	int fd, one = 1;

	fd = socket(address.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	CU_ASSERT_TRUE_FATAL(fd >= 0);
	setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof(one));
	/*
	 * Allow binding the wildcard and a specific address to the same port.
	 */
	setsockopt(fd, SOL_SOCKET, SO_REUSEPORT, &one, sizeof(one));
	CU_ASSERT_EQUAL_FATAL(bind(fd, (struct sockaddr *)&address,
	    bytes_of(&address)), 0);
	return fd;
}

static int
server_at(const char *text, int port)
{
	int fd = bound_socket(text, port);

	CU_ASSERT_EQUAL_FATAL(listen(fd, BACKLOG), 0);
	return fd;
}

static void
connect_socket(int fd, const char *text, int port)
{
	struct sockaddr_storage address = address_of(text, port);

	CU_ASSERT_EQUAL_FATAL(connect(fd, (struct sockaddr *)&address,
	    bytes_of(&address)), 0);
}

static int
client_of(const char *text, int port)
{
	int fd = socket(strchr(text, ':') != NULL ? AF_INET6 : AF_INET,
	    SOCK_STREAM | SOCK_CLOEXEC, 0);

	CU_ASSERT_TRUE_FATAL(fd >= 0);
	connect_socket(fd, text, port);
	return fd;
}

/*
 * Connect to a server.  pair[0] is the client's end and pair[1] the server's.
 */
static void
pair_of(int server, const char *text, int port, int pair[2])
{
	pair[0] = client_of(text, port);
	pair[1] = accept(server, NULL, NULL);
	CU_ASSERT_TRUE_FATAL(pair[1] >= 0);
}

static void
pair_close(const int pair[2])
{
	close(pair[0]);
	close(pair[1]);
}

static struct clients *clients;

static double
counted(const char *text, int port, int own)
{
	struct sockaddr_storage address = address_of(text, port);
	struct client_count count = { .addresses = &address,
		.address_count = 1, .own = { own, -1, -1 } };

	clients_count(clients, &count, 1, 0);
	return count.connections;
}

/* Poll until the count equals "wanted", because closing takes time. */
static bool
becomes(double wanted, const char *text, int port)
{
	int tries;

	for (tries = 0; tries < 20000; tries++) {
		if (counted(text, port, -1) == wanted)
			return true;
		usleep(1000);
	}
	return false;
}

static void
open_clients(void)
{
	CU_ASSERT_EQUAL_FATAL(clients_open(&clients), 0);
}

static void
each_client_counts_until_it_disconnects(void)
{
	int server, port, pairs[5][2], i;

	open_clients();
	server = server_at("127.0.0.1", 0);
	port = port_of(server);
	CU_ASSERT_EQUAL(counted("127.0.0.1", port, -1), 0);
	for (i = 0; i < 5; i++) {
		pair_of(server, "127.0.0.1", port, pairs[i]);
		CU_ASSERT_EQUAL(counted("127.0.0.1", port, -1), i + 1);
	}
	for (i = 0; i < 5; i++) {
		close(pairs[i][0]);
		CU_ASSERT_TRUE(becomes(4 - i, "127.0.0.1", port));
		close(pairs[i][1]);
	}
	close(server);
	clients_close(clients);
}

static void
a_client_that_waits_to_be_accepted_counts(void)
{
	int server, port, client;

	open_clients();
	server = server_at("127.0.0.1", 0);
	port = port_of(server);
	client = client_of("127.0.0.1", port);
	CU_ASSERT_EQUAL(counted("127.0.0.1", port, -1), 1);
	close(client);
	close(server);
	clients_close(clients);
}

static void
a_half_closed_connection_does_not_count(void)
{
	int server, port, pair[2];

	open_clients();
	server = server_at("127.0.0.1", 0);
	port = port_of(server);
	pair_of(server, "127.0.0.1", port, pair);
	CU_ASSERT_EQUAL(counted("127.0.0.1", port, -1), 1);
	shutdown(pair[0], SHUT_WR);
	CU_ASSERT_TRUE(becomes(0, "127.0.0.1", port));
	pair_close(pair);
	close(server);
	clients_close(clients);
}

static void
ipv6_clients_count(void)
{
	int server, port, pair[2];

	open_clients();
	server = server_at("::1", 0);
	port = port_of(server);
	CU_ASSERT_EQUAL(counted("::1", port, -1), 0);
	pair_of(server, "::1", port, pair);
	CU_ASSERT_EQUAL(counted("::1", port, -1), 1);
	pair_close(pair);
	close(server);
	clients_close(clients);
}

/* Most servers use one dual-stack socket for IPv6 and IPv4. */
static void
wildcard_listener_counts_all_addresses(void)
{
	int server, port, six[2], four[2], other[2];

	open_clients();
	server = server_at("::", 0);
	port = port_of(server);
	pair_of(server, "::1", port, six);
	pair_of(server, "127.0.0.1", port, four);
	pair_of(server, "127.0.0.5", port, other);
	CU_ASSERT_EQUAL(counted("127.0.0.1", port, -1), 3);
	CU_ASSERT_EQUAL(counted("::1", port, -1), 3);
	CU_ASSERT_EQUAL(counted("::ffff:127.0.0.9", port, -1), 3);
	pair_close(six);
	pair_close(four);
	pair_close(other);
	close(server);
	clients_close(clients);
}

/* This happens, for example, with a proxy in front of a server. */
static void
another_server_on_the_same_port_has_its_own_clients(void)
{
	int every, one, port, to_one[2], to_every[2][2];

	open_clients();
	every = server_at("0.0.0.0", 0);
	port = port_of(every);
	one = server_at("127.0.0.1", port);
	pair_of(one, "127.0.0.1", port, to_one);
	pair_of(every, "127.0.0.3", port, to_every[0]);
	pair_of(every, "127.0.0.4", port, to_every[1]);
	CU_ASSERT_EQUAL(counted("127.0.0.1", port, -1), 1);
	CU_ASSERT_EQUAL(counted("127.0.0.5", port, -1), 2);
	CU_ASSERT_EQUAL(counted("::1", port, -1), 0);
	pair_close(to_one);
	pair_close(to_every[0]);
	pair_close(to_every[1]);
	close(every);
	close(one);
	clients_close(clients);
}

static void
another_port_does_not_count(void)
{
	int server, other, pair[2];

	open_clients();
	server = server_at("127.0.0.1", 0);
	other = server_at("127.0.0.1", 0);
	pair_of(other, "127.0.0.1", port_of(other), pair);
	CU_ASSERT_EQUAL(counted("127.0.0.1", port_of(server), -1), 0);
	CU_ASSERT_EQUAL(counted("127.0.0.1", port_of(other), -1), 1);
	pair_close(pair);
	close(server);
	close(other);
	clients_close(clients);
}

static void
our_own_connection_does_not_count(void)
{
	int server, port, own[2], pair[2];

	open_clients();
	server = server_at("127.0.0.1", 0);
	port = port_of(server);
	pair_of(server, "127.0.0.1", port, own);
	CU_ASSERT_EQUAL(counted("127.0.0.1", port, own[0]), 0);
	pair_of(server, "127.0.0.1", port, pair);
	CU_ASSERT_EQUAL(counted("127.0.0.1", port, own[0]), 1);
	pair_close(pair);
	CU_ASSERT_EQUAL(counted("127.0.0.1", port, own[0]), 0);
	pair_close(own);
	close(server);
	clients_close(clients);
}

/*
 * Fork a process that runs as "user" and holds two connections to the server.
 */
static pid_t
router_of(int port, uid_t user)
{
	int told[2];
	pid_t pid;
	char byte;

	CU_ASSERT_EQUAL_FATAL(pipe(told), 0);
	pid = fork();
	if (pid == 0) {
		if (setresuid(user, user, user) != 0)
			_exit(1);
		/*
		 * setresuid() cleared this flag; an exec would have set it
		 * again.
		 */
		(void)prctl(PR_SET_DUMPABLE, 1);
		(void)client_of("127.0.0.1", port);
		(void)client_of("127.0.0.1", port);
		if (write(told[1], "", 1) == 1)
			pause();
		_exit(0);
	}
	CU_ASSERT_EQUAL(read(told[0], &byte, 1), 1);
	close(told[0]);
	close(told[1]);
	return pid;
}

static void
the_connections_of_the_router_do_not_count(void)
{
	struct sockaddr_storage address;
	struct client_count count = { .addresses = &address,
		.address_count = 1, .own = { -1, -1, -1 } };
	int server, port, pair[2];
	size_t accounted = 0;
	pid_t router;

	open_clients();
	server = server_at("127.0.0.1", 0);
	port = port_of(server);
	address = address_of("127.0.0.1", port);
	router = router_of(port, geteuid());
	clients_count(clients, &count, 1, router);
	CU_ASSERT_EQUAL(count.connections, 0);
	pair[0] = client_of("127.0.0.1", port);
	clients_count(clients, &count, 1, router);
	CU_ASSERT_EQUAL(count.connections, 1);
	CU_ASSERT_PTR_NOT_NULL(clients_get_container(clients, 0, &accounted));
	CU_ASSERT_EQUAL(accounted, 3);
	clients_count(clients, &count, 1, 0);
	CU_ASSERT_EQUAL(count.connections, 3);
	kill(router, SIGKILL);
	CU_ASSERT_EQUAL(waitpid(router, NULL, 0), router);
	close(pair[0]);
	close(server);
	clients_close(clients);
}

/* Count as this user and another group, while the router runs as 4321. */
static void
check_router_as(uid_t user)
{
	struct sockaddr_storage address;
	struct client_count count = { .addresses = &address,
		.address_count = 1, .own = { -1, -1, -1 } };
	int server, port, client;
	gid_t group = getegid();
	pid_t router;

	if (geteuid() != 0) {
		suite_skip("acting as another user requires root");
		return;
	}
	open_clients();
	server = server_at("127.0.0.1", 0);
	port = port_of(server);
	address = address_of("127.0.0.1", port);
	router = router_of(port, 4321);
	client = client_of("127.0.0.1", port);
	CU_ASSERT_EQUAL_FATAL(setegid(4322), 0);
	CU_ASSERT_EQUAL_FATAL(seteuid(user), 0);
	clients_count(clients, &count, 1, router);
	CU_ASSERT_EQUAL(count.connections, 1);
	CU_ASSERT_EQUAL_FATAL(seteuid(0), 0);
	CU_ASSERT_EQUAL_FATAL(setegid(group), 0);
	kill(router, SIGKILL);
	CU_ASSERT_EQUAL(waitpid(router, NULL, 0), router);
	close(client);
	close(server);
	clients_close(clients);
}

/* The service runs as a user that is neither root nor the router's user. */
static void
router_under_own_user_does_not_count(void)
{
	check_router_as(4322);
}

/* With another group, /proc/PID/fd can be listed but its links not read. */
static void
router_with_unreadable_links_does_not_count(void)
{
	check_router_as(4321);
}

/* Two watches monitor one server, and neither counts the other's connection. */
static void
connections_of_other_watches_do_not_count(void)
{
	struct sockaddr_storage address;
	struct client_count counts[2];
	int server, own[2][2];

	open_clients();
	server = server_at("127.0.0.1", 0);
	address = address_of("127.0.0.1", port_of(server));
	pair_of(server, "127.0.0.1", port_of(server), own[0]);
	pair_of(server, "127.0.0.1", port_of(server), own[1]);
	counts[0] = (struct client_count){ .addresses = &address,
	    .address_count = 1, .own = { own[0][0], -1, -1 } };
	counts[1] = (struct client_count){ .addresses = &address,
	    .address_count = 1, .own = { own[1][0], -1, -1 } };
	clients_count(clients, counts, 2, 0);
	CU_ASSERT_EQUAL(counts[0].connections, 0);
	CU_ASSERT_EQUAL(counts[1].connections, 0);
	pair_close(own[0]);
	pair_close(own[1]);
	close(server);
	clients_close(clients);
}

/* The same local port can be used for a connection to a different server. */
static void
a_client_with_the_port_of_our_own_connection_counts(void)
{
	struct sockaddr_storage addresses[2];
	struct client_count counts[2];
	int server, other, own, client;

	open_clients();
	server = server_at("127.0.0.1", 0);
	other = server_at("127.0.0.1", 0);
	own = bound_socket("127.0.0.1", 0);
	client = bound_socket("127.0.0.1", port_of(own));
	connect_socket(own, "127.0.0.1", port_of(server));
	connect_socket(client, "127.0.0.1", port_of(other));
	addresses[0] = address_of("127.0.0.1", port_of(server));
	addresses[1] = address_of("127.0.0.1", port_of(other));
	counts[0] = (struct client_count){ .addresses = &addresses[0],
	    .address_count = 1, .own = { own, -1, -1 } };
	counts[1] = (struct client_count){ .addresses = &addresses[1],
	    .address_count = 1, .own = { -1, -1, -1 } };
	clients_count(clients, counts, 2, 0);
	CU_ASSERT_EQUAL(counts[0].connections, 0);
	CU_ASSERT_EQUAL(counts[1].connections, 1);
	close(own);
	close(client);
	close(server);
	close(other);
	clients_close(clients);
}

/*
 * With NAT to a container, our own connection is established, but its other
 * end does not appear at the server's port.
 */
static void
count_unknown_behind_nat(void)
{
	struct sockaddr_storage address;
	struct client_count count = { .addresses = &address,
		.address_count = 1, .own = { -1, -1, -1 }, .responds = true };
	int server, other, own[2];

	open_clients();
	server = server_at("127.0.0.1", 0);
	other = server_at("127.0.0.1", 0);
	pair_of(other, "127.0.0.1", port_of(other), own);
	CU_ASSERT_TRUE(isnan(counted("127.0.0.1", port_of(server), own[0])));
	/* A connection that the peer has closed does not indicate NAT. */
	close(own[1]);
	CU_ASSERT_EQUAL(counted("127.0.0.1", port_of(server), own[0]), 0);
	close(own[0]);
	/* Without a connection, the lack of a listener indicates it. */
	address = address_of("127.0.0.1", port_of(server));
	clients_count(clients, &count, 1, 0);
	CU_ASSERT_EQUAL(count.connections, 0);
	close(server);
	clients_count(clients, &count, 1, 0);
	CU_ASSERT_TRUE(isnan(count.connections));
	close(other);
	clients_close(clients);
}

static void
count_unknown_for_remote_server(void)
{
	struct sockaddr_storage addresses[2];
	struct client_count count = { .addresses = addresses,
	    .address_count = 2, .own = { -1, -1, -1 } };

	open_clients();
	CU_ASSERT_TRUE(isnan(counted("192.0.2.1", 11434, -1)));
	CU_ASSERT_TRUE(isnan(counted("2001:db8::1", 11434, -1)));
	addresses[0] = address_of("127.0.0.1", 11434);
	addresses[1] = address_of("192.0.2.1", 11434);
	clients_count(clients, &count, 1, 0);
	CU_ASSERT_TRUE(isnan(count.connections));
	count.address_count = 0;
	clients_count(clients, &count, 1, 0);
	CU_ASSERT_TRUE(isnan(count.connections));
	clients_close(clients);
}

/* The server has stopped listening but still serves its existing clients. */
static void
clients_count_during_graceful_shutdown(void)
{
	int server, port, pair[2];

	open_clients();
	server = server_at("0.0.0.0", 0);
	port = port_of(server);
	pair_of(server, "127.0.0.4", port, pair);
	close(server);
	CU_ASSERT_EQUAL(counted("127.0.0.1", port, -1), 1);
	pair_close(pair);
	CU_ASSERT_TRUE(becomes(0, "127.0.0.1", port));
	clients_close(clients);
}

static void
many_servers_counted_separately(void)
{
	struct sockaddr_storage addresses[SERVERS];
	struct client_count counts[SERVERS];
	int servers[SERVERS], pairs[SERVERS][3][2], i, j;

	open_clients();
	for (i = 0; i < SERVERS; i++) {
		servers[i] = server_at("127.0.0.1", 0);
		addresses[i] = address_of("127.0.0.1", port_of(servers[i]));
		counts[i] = (struct client_count){ .addresses = &addresses[i],
		    .address_count = 1, .own = { -1, -1, -1 } };
		for (j = 0; j < i % 4; j++)
			pair_of(servers[i], "127.0.0.1", port_of(servers[i]),
			    pairs[i][j]);
	}
	clients_count(clients, counts, SERVERS, 0);
	for (i = 0; i < SERVERS; i++) {
		CU_ASSERT_EQUAL(counts[i].connections, i % 4);
		for (j = 0; j < i % 4; j++)
			pair_close(pairs[i][j]);
		close(servers[i]);
	}
	clients_close(clients);
}

/* Servers beyond the port limit of one query get an unknown count. */
static void
servers_beyond_query_limit_unknown(void)
{
	static struct sockaddr_storage addresses[SOCKET_DIAG_PORTS_MAX + 1];
	static struct client_count counts[SOCKET_DIAG_PORTS_MAX + 1];
	int i;

	open_clients();
	for (i = 0; i <= SOCKET_DIAG_PORTS_MAX; i++) {
		addresses[i] = address_of("127.0.0.1", 20000 + i);
		counts[i] = (struct client_count){ .addresses = &addresses[i],
		    .address_count = 1, .own = { -1, -1, -1 } };
	}
	clients_count(clients, counts, SOCKET_DIAG_PORTS_MAX + 1, 0);
	for (i = 0; i < SOCKET_DIAG_PORTS_MAX; i++)
		CU_ASSERT_FALSE(isnan(counts[i].connections));
	CU_ASSERT_TRUE(isnan(counts[i].connections));
	clients_close(clients);
}

static void
two_thousand_connections_are_counted(void)
{
	static int pairs[MANY][2];
	struct rlimit files;
	int server, port, i;

	CU_ASSERT_EQUAL_FATAL(getrlimit(RLIMIT_NOFILE, &files), 0);
	files.rlim_cur = files.rlim_max;
	CU_ASSERT_EQUAL_FATAL(setrlimit(RLIMIT_NOFILE, &files), 0);
	open_clients();
	server = server_at("127.0.0.1", 0);
	port = port_of(server);
	for (i = 0; i < MANY; i++)
		pair_of(server, "127.0.0.1", port, pairs[i]);
	CU_ASSERT_EQUAL(counted("127.0.0.1", port, -1), MANY);
	CU_ASSERT_EQUAL(counted("127.0.0.1", port, pairs[7][0]), MANY - 1);
	for (i = 0; i < MANY; i++)
		pair_close(pairs[i]);
	close(server);
	clients_close(clients);
}

/* Replace the collector's socket to make one query fail.  It must reopen it. */
static void
count_recovers_after_failed_query(void)
{
	int server, port, first;

	open_clients();
	server = server_at("127.0.0.1", 0);
	port = port_of(server);
	first = dup(server);
	close(first);
	CU_ASSERT_EQUAL(counted("127.0.0.1", port, -1), 0);
	/* The collector's socket has the lowest descriptor that was free. */
	CU_ASSERT_TRUE_FATAL(dup2(server, first) == first);
	CU_ASSERT_TRUE(isnan(counted("127.0.0.1", port, -1)));
	CU_ASSERT_EQUAL(counted("127.0.0.1", port, -1), 0);
	close(server);
	clients_close(clients);
}

/* Return the number of connections that have been idle for idle_ms. */
static size_t
idle(const struct sockaddr_storage *address, uint32_t idle_ms)
{
	struct client_count count = { .addresses = address,
		.address_count = 1, .own = { -1, -1, -1 }, .idle_ms = idle_ms };

	clients_count(clients, &count, 1, 0);
	return count.idle;
}

/* A client that waits for a response is not idle, however long it waits. */
static void
a_connection_without_a_request_is_idle(void)
{
	int server = server_at("127.0.0.1", 0), port = port_of(server);
	struct sockaddr_storage address = address_of("127.0.0.1", port);
	int kept[2], asks[2], tries;
	char bytes[4];

	open_clients();
	pair_of(server, "127.0.0.1", port, kept);
	pair_of(server, "127.0.0.1", port, asks);
	CU_ASSERT_EQUAL(write(asks[0], "ask", 3), 3);
	CU_ASSERT_EQUAL(write(kept[0], "ask", 3), 3);
	CU_ASSERT_EQUAL(read(kept[1], bytes, sizeof(bytes)), 3);
	/* The kernel records these times in clock ticks. */
	usleep(20000);
	CU_ASSERT_EQUAL(write(kept[1], "told", 4), 4);
	CU_ASSERT_EQUAL(read(kept[0], bytes, sizeof(bytes)), 4);
	CU_ASSERT_EQUAL(idle(&address, 60000), 0);
	for (tries = 0; tries < 500 && idle(&address, 100) == 0; tries++)
		usleep(10000);
	CU_ASSERT_EQUAL(idle(&address, 100), 1);
	pair_close(kept);
	pair_close(asks);
	close(server);
	clients_close(clients);
}

static size_t
count_brief(int port, uint32_t idle_ms)
{
	struct sockaddr_storage address = address_of("127.0.0.1", port);
	struct client_count count = { .addresses = &address,
		.address_count = 1, .own = { -1, -1, -1 }, .idle_ms = idle_ms };

	clients_count(clients, &count, 1, 0);
	return count.brief;
}

static void
pass_byte(int from, int to)
{
	char byte = 'x';

	CU_ASSERT_EQUAL(write(from, &byte, 1), 1);
	CU_ASSERT_EQUAL(read(to, &byte, 1), 1);
}

static void
a_stream_or_a_second_request_is_not_brief(void)
{
	int server = server_at("127.0.0.1", 0), port = port_of(server);
	int pair[2], tries;

	open_clients();
	for (int sender = 0; sender < 2; sender++) {
		pair_of(server, "127.0.0.1", port, pair);
		pass_byte(pair[0], pair[1]);
		CU_ASSERT_EQUAL(count_brief(port, 60000), 0);
		pass_byte(pair[1], pair[0]);
		/* The client may delay its acknowledgement. */
		for (tries = 0; tries < 500 && count_brief(port, 60000) == 0;
		    tries++)
			usleep(10000);
		CU_ASSERT_EQUAL(count_brief(port, 60000), 1);
		/* An idle connection must not be subtracted twice. */
		CU_ASSERT_EQUAL(count_brief(port, 0), 0);
		pass_byte(pair[sender], pair[1 - sender]);
		CU_ASSERT_EQUAL(count_brief(port, 60000), 0);
		pair_close(pair);
	}
	close(server);
	clients_close(clients);
}

/* The kernel reports the failure of a dump in the message that ends it. */
static void
failed_dump_is_an_error(void)
{
	const struct {
		struct nlmsghdr	header;
		int		error;
	} done = { { .nlmsg_len = sizeof(done), .nlmsg_type = NLMSG_DONE,
		.nlmsg_seq = 1 }, -ENOENT };
	const uint16_t port = 1;
	struct socket_diag diag;
	int pair[2];

	CU_ASSERT_EQUAL_FATAL(socket_diag_open(&diag), 0);
	CU_ASSERT_EQUAL_FATAL(socketpair(AF_UNIX, SOCK_DGRAM, 0, pair), 0);
	diag.fd = pair[0];
	CU_ASSERT_EQUAL(write(pair[1], &done, sizeof(done)),
	    (ssize_t)sizeof(done));
	CU_ASSERT_EQUAL(socket_diag_dump(&diag, ~0U, SOCKET_DIAG_LOCAL, &port,
	    1, NULL, NULL), -ENOENT);
	socket_diag_close(&diag);
	close(pair[1]);
}

static const struct suite_test tests[] = {
	{ "a failed dump is an error", failed_dump_is_an_error },
	{ "a connection without a request is idle",
	    a_connection_without_a_request_is_idle },
	{ "each client counts until it disconnects",
	    each_client_counts_until_it_disconnects },
	{ "a client that waits to be accepted counts",
	    a_client_that_waits_to_be_accepted_counts },
	{ "a half closed connection does not count",
	    a_half_closed_connection_does_not_count },
	{ "IPv6 clients count", ipv6_clients_count },
	{ "a wildcard listener counts all addresses",
	    wildcard_listener_counts_all_addresses },
	{ "another server on the same port has its own clients",
	    another_server_on_the_same_port_has_its_own_clients },
	{ "another port does not count", another_port_does_not_count },
	{ "our own connection does not count",
	    our_own_connection_does_not_count },
	{ "the connections of the router do not count",
	    the_connections_of_the_router_do_not_count },
	{ "a router under its own user does not count",
	    router_under_own_user_does_not_count },
	{ "a router with unreadable links does not count",
	    router_with_unreadable_links_does_not_count },
	{ "connections of other watches do not count",
	    connections_of_other_watches_do_not_count },
	{ "a client with the port of our own connection counts",
	    a_client_with_the_port_of_our_own_connection_counts },
	{ "the count is unknown behind NAT", count_unknown_behind_nat },
	{ "the count is unknown for a remote server",
	    count_unknown_for_remote_server },
	{ "clients count during a graceful shutdown",
	    clients_count_during_graceful_shutdown },
	{ "many servers are counted separately",
	    many_servers_counted_separately },
	{ "servers beyond the query limit are unknown",
	    servers_beyond_query_limit_unknown },
	{ "2000 connections are counted",
	    two_thousand_connections_are_counted },
	{ "the count recovers after a failed query",
	    count_recovers_after_failed_query },
	{ "a stream or a second request is not brief",
	    a_stream_or_a_second_request_is_not_brief },
};

SUITE_MAIN("clients", tests)
