/*
 * relay [-c FILE] PORT BACKEND COUNT: a minimal proxy.  Each connection to
 * 127.0.0.1:PORT is relayed, without parsing, to the next of COUNT ports that
 * start at BACKEND.  Its cost is the lower bound for any proxy that uses
 * epoll, read and write.  With -c, clients use TLS with the certificate and
 * key in FILE.
 */
#include <arpa/inet.h>
#include <err.h>
#include <netinet/tcp.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <openssl/ssl.h>

#define ENDS_MAX	65536
#define EVENTS_MAX	1024

/* Indexed by descriptor. */
static struct end {
	int	 other;		/* peer descriptor; 0 if closed */
	SSL	*ssl;
} ends[ENDS_MAX];

static int loop, backend, backends, next;
static SSL_CTX *context;

static struct sockaddr_in
address_of(int port)
{
	return (struct sockaddr_in){ .sin_family = AF_INET,
	    .sin_port = htons((uint16_t)port),
	    .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
}

static void
watch(int fd)
{
	struct epoll_event event = { .events = EPOLLIN, .data.fd = fd };

	if (epoll_ctl(loop, EPOLL_CTL_ADD, fd, &event) != 0)
		err(1, "epoll_ctl");
}

static void
set(int fd, int level, int option)
{
	const int on = 1;

	if (setsockopt(fd, level, option, &on, sizeof(on)) != 0)
		err(1, "setsockopt");
}

static void
end(int fd)
{
	if (ends[fd].other == 0)
		return;
	SSL_free(ends[fd].ssl);
	ends[fd] = (struct end){ 0 };
	close(fd);
}

/* Relay pending data.  The event may be stale if the descriptor was reused. */
static void
pass(int fd)
{
	static char bytes[65536];
	int other = ends[fd].other;
	SSL *from = ends[fd].ssl, *to = ends[other].ssl;
	ssize_t count;

	if (other == 0)
		return;
	do {
		count = from != NULL ? SSL_read(from, bytes, sizeof(bytes)) :
		    recv(fd, bytes, sizeof(bytes), MSG_DONTWAIT);
		if (count < 0 && from == NULL)
			return;
		if (count <= 0 || (to != NULL ?
		    SSL_write(to, bytes, (int)count) :
		    send(other, bytes, (size_t)count, MSG_NOSIGNAL)) < count) {
			end(fd);
			end(other);
			return;
		}
	} while (from != NULL && SSL_has_pending(from));
}

static void
begin(int listener)
{
	struct sockaddr_in address = address_of(backend + next++ % backends);
	int client = accept(listener, NULL, NULL), server;

	if (client < 0)
		return;
	server = socket(AF_INET, SOCK_STREAM, 0);
	if (server < 0 || server >= ENDS_MAX || connect(server,
	    (struct sockaddr *)&address, sizeof(address)) != 0)
		err(1, "backend");
	set(client, IPPROTO_TCP, TCP_NODELAY);
	set(server, IPPROTO_TCP, TCP_NODELAY);
	ends[client] = (struct end){ .other = server };
	ends[server] = (struct end){ .other = client };
	if (context != NULL) {
		ends[client].ssl = SSL_new(context);
		SSL_set_fd(ends[client].ssl, client);
		if (SSL_accept(ends[client].ssl) != 1) {
			end(client);
			end(server);
			return;
		}
	}
	watch(client);
	watch(server);
	/* Relay data that arrived with the end of the handshake. */
	if (context != NULL && SSL_has_pending(ends[client].ssl))
		pass(client);
}

static void
secure(const char *file)
{
	context = SSL_CTX_new(TLS_server_method());
	if (context == NULL ||
	    SSL_CTX_use_certificate_chain_file(context, file) != 1 ||
	    SSL_CTX_use_PrivateKey_file(context, file, SSL_FILETYPE_PEM) != 1)
		errx(1, "%s: no certificate with its key", file);
	SSL_CTX_set_num_tickets(context, 0);
	SSL_CTX_set_read_ahead(context, 1);
}

static int
listen_at(int port)
{
	struct sockaddr_in address = address_of(port);
	int fd = socket(AF_INET, SOCK_STREAM, 0);

	set(fd, SOL_SOCKET, SO_REUSEPORT);
	if (bind(fd, (struct sockaddr *)&address, sizeof(address)) != 0 ||
	    listen(fd, 4096) != 0)
		err(1, "%d", port);
	return fd;
}

int
main(int argc, char **argv)
{
	struct epoll_event events[EVENTS_MAX];
	int listener, count, i;

	signal(SIGPIPE, SIG_IGN);
	if (argc == 6 && strcmp(argv[1], "-c") == 0) {
		secure(argv[2]);
		argv += 2;
	} else if (argc != 4)
		errx(2, "usage: relay [-c file] port backend count");
	backend = atoi(argv[2]);
	backends = atoi(argv[3]);
	/* Use two processes, because the other proxies use two threads. */
	if (fork() == 0)
		prctl(PR_SET_PDEATHSIG, SIGTERM);
	loop = epoll_create1(0);
	listener = listen_at(atoi(argv[1]));
	watch(listener);
	for (;;) {
		count = epoll_wait(loop, events, EVENTS_MAX, -1);
		for (i = 0; i < count; i++)
			if (events[i].data.fd == listener)
				begin(listener);
			else
				pass(events[i].data.fd);
	}
}
