/* Test the counting of clients while no data flows. */
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include "../suite.h"
#include "collect/clients.h"

static struct clients *clients;
static struct sockaddr_storage address;
/* The number of walks through the kernel's table of connections. */
static unsigned int walks;

__typeof__(socket_diag_dump) __real_socket_diag_dump, __wrap_socket_diag_dump;

int
__wrap_socket_diag_dump(struct socket_diag *diag, unsigned int states,
    enum socket_diag_end end, const uint16_t *ports, size_t count,
    void (*take)(void *context, const struct socket_seen *seen), void *context)
{
	walks += (states & 1U << TCP_ESTABLISHED) != 0;
	return __real_socket_diag_dump(diag, states, end, ports, count, take,
	    context);
}

static int router;

static double
count_clients(int own)
{
	struct client_count count = { .addresses = &address,
		.address_count = 1, .own = { own, -1, -1 } };

	clients_count(clients, &count, 1, router);
	return count.connections;
}

/* Other programs' connections cause walks too, so wait for a quiet moment. */
static bool
comes_to_rest(int own)
{
	for (int tries = 0; tries < 20000; tries++) {
		walks = 0;
		if (count_clients(own) == 0 && walks == 0)
			return true;
	}
	return false;
}

static int
connect_client(void)
{
	int fd = socket(AF_INET, SOCK_STREAM, 0);

	CU_ASSERT_FATAL(connect(fd, (struct sockaddr *)&address,
	    sizeof(address)) == 0);
	return fd;
}

static int
open_server(void)
{
	const struct sockaddr_in loopback = { .sin_family = AF_INET,
		.sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	int server = socket(AF_INET, SOCK_STREAM, 0);
	socklen_t length = sizeof(address);

	CU_ASSERT_FATAL(clients_open(&clients) == 0 && bind(server,
	    (const struct sockaddr *)&loopback, sizeof(loopback)) == 0 &&
	    listen(server, 8) == 0 &&
	    getsockname(server, (struct sockaddr *)&address, &length) == 0);
	return server;
}

static void
connections_are_not_listed_at_rest(void)
{
	int server = open_server(), own = connect_client(), client;

	CU_ASSERT_TRUE(comes_to_rest(own));
	/* Without a client, nobody needs to know the router's connections. */
	router = getppid();
	walks = 0;
	CU_ASSERT_EQUAL(count_clients(own), 0);
	CU_ASSERT_EQUAL(walks, 1);
	client = connect_client();
	for (int i = 0; i < 5; i++)
		CU_ASSERT_EQUAL(count_clients(own), 1);
	close(client);
	CU_ASSERT_TRUE(comes_to_rest(own));
	/* The sockets are the same, but the question is not. */
	CU_ASSERT_EQUAL(count_clients(-1), 1);
	close(own);
	close(server);
	clients_close(clients);
}

static bool
becomes_blocked(size_t wanted, int reader)
{
	struct client_count count = { .addresses = &address,
		.address_count = 1, .own = { -1, -1, -1 } };
	char bytes[65536];

	for (int tries = 0; tries < 20000; tries++) {
		while (recv(reader, bytes, sizeof(bytes), MSG_DONTWAIT) > 0)
			continue;
		clients_count(clients, &count, 1, 0);
		if (count.blocked == wanted && count.answered == 0)
			return true;
		usleep(1000);
	}
	return false;
}

static void
a_client_that_does_not_read_is_blocked(void)
{
	static const char bytes[4096];
	int server = open_server(), client = connect_client();
	int sender = accept(server, NULL, NULL);

	while (send(sender, bytes, sizeof(bytes), MSG_DONTWAIT) > 0)
		continue;
	CU_ASSERT_TRUE(becomes_blocked(1, -1));
	CU_ASSERT_TRUE(becomes_blocked(0, client));
	close(client);
	close(sender);
	close(server);
	clients_close(clients);
}

static const struct suite_test tests[] = {
	{ "connections are not listed at rest",
	    connections_are_not_listed_at_rest },
	{ "a client that does not read is blocked",
	    a_client_that_does_not_read_is_blocked },
};

SUITE_MAIN("clients-rest", tests)
