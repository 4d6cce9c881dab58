/* Check STUN response parsing, retransmission and error handling. */
#include <arpa/inet.h>
#include <netinet/in.h>

#include <errno.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cluster/stun.h"
#include "tests/unit/suite.h"

/* Sample IPv4 and IPv6 responses from RFC 5769, sections 2.2 and 2.3. */
static const unsigned char test_id[STUN_ID_BYTES] = { 0xb7, 0xe7, 0xa7, 0x01,
	0xbc, 0x34, 0xd6, 0x86, 0xfa, 0x87, 0xdf, 0xae };
static const unsigned char test_ipv4[] = {
	0x01, 0x01, 0x00, 0x3c, 0x21, 0x12, 0xa4, 0x42, 0xb7, 0xe7, 0xa7,
	0x01, 0xbc, 0x34, 0xd6, 0x86, 0xfa, 0x87, 0xdf, 0xae, 0x80, 0x22,
	0x00, 0x0b, 0x74, 0x65, 0x73, 0x74, 0x20, 0x76, 0x65, 0x63, 0x74,
	0x6f, 0x72, 0x20, 0x00, 0x20, 0x00, 0x08, 0x00, 0x01, 0xa1, 0x47,
	0xe1, 0x12, 0xa6, 0x43, 0x00, 0x08, 0x00, 0x14, 0x2b, 0x91, 0xf5,
	0x99, 0xfd, 0x9e, 0x90, 0xc3, 0x8c, 0x74, 0x89, 0xf9, 0x2a, 0xf9,
	0xba, 0x53, 0xf0, 0x6b, 0xe7, 0xd7, 0x80, 0x28, 0x00, 0x04, 0xc0,
	0x7d, 0x4c, 0x96
};
static const unsigned char test_ipv6[] = {
	0x01, 0x01, 0x00, 0x48, 0x21, 0x12, 0xa4, 0x42, 0xb7, 0xe7, 0xa7,
	0x01, 0xbc, 0x34, 0xd6, 0x86, 0xfa, 0x87, 0xdf, 0xae, 0x80, 0x22,
	0x00, 0x0b, 0x74, 0x65, 0x73, 0x74, 0x20, 0x76, 0x65, 0x63, 0x74,
	0x6f, 0x72, 0x20, 0x00, 0x20, 0x00, 0x14, 0x00, 0x02, 0xa1, 0x47,
	0x01, 0x13, 0xa9, 0xfa, 0xa5, 0xd3, 0xf1, 0x79, 0xbc, 0x25, 0xf4,
	0xb5, 0xbe, 0xd2, 0xb9, 0xd9, 0x00, 0x08, 0x00, 0x14, 0xa3, 0x82,
	0x95, 0x4e, 0x4b, 0xe6, 0x7b, 0xf1, 0x17, 0x84, 0xc9, 0x7c, 0x82,
	0x92, 0xc2, 0x75, 0xbf, 0xe3, 0xed, 0x41, 0x80, 0x28, 0x00, 0x04,
	0xc8, 0xfb, 0x0b, 0x4c
};

static void
check_outer(const struct sockaddr_storage *outer, const char *address,
    unsigned int port)
{
	const struct sockaddr_in6 *six = (const struct sockaddr_in6 *)outer;
	const struct sockaddr_in *four = (const struct sockaddr_in *)outer;
	char text[INET6_ADDRSTRLEN] = "";

	if (outer->ss_family == AF_INET)
		inet_ntop(AF_INET, &four->sin_addr, text, sizeof(text));
	else
		inet_ntop(AF_INET6, &six->sin6_addr, text, sizeof(text));
	CU_ASSERT_STRING_EQUAL(text, address);
	/* The port has the same offset in both address families. */
	CU_ASSERT_EQUAL(ntohs(four->sin_port), port);
}

static void
rfc_5769_responses_parsed(void)
{
	struct sockaddr_storage outer;
	int code;

	CU_ASSERT_EQUAL(stun_response_read(test_ipv4, sizeof(test_ipv4),
	    test_id, &outer, &code), 0);
	check_outer(&outer, "192.0.2.1", 32853);
	CU_ASSERT_EQUAL(stun_response_read(test_ipv6, sizeof(test_ipv6),
	    test_id, &outer, &code), 0);
	check_outer(&outer, "2001:db8:1234:5678:11:2233:4455:6677", 32853);
}

static void
damaged_response_rejected(void)
{
	unsigned char answer[sizeof(test_ipv6)];
	struct sockaddr_storage outer;
	size_t i, refused = 0;
	int code;

	for (i = 0; i < sizeof(answer); i++)
		CU_ASSERT_EQUAL(stun_response_read(test_ipv6, i, test_id,
		    &outer, &code), -EBADMSG);
	for (i = 0; i < sizeof(answer) * 8; i++) {
		memcpy(answer, test_ipv6, sizeof(answer));
		answer[i / 8] ^= (unsigned char)(1 << i % 8);
		/*
		 * If the damage hits the fingerprint's type, the address is
		 * still valid.
		 */
		if (stun_response_read(answer, sizeof(answer), test_id, &outer,
		    &code) == 0)
			check_outer(&outer,
			    "2001:db8:1234:5678:11:2233:4455:6677", 32853);
		else
			refused++;
	}
	CU_ASSERT_TRUE(refused >= (sizeof(answer) - 4) * 8);
}

/*
 * A mock STUN server.  Each character of the script selects the response to
 * one request, and the last character repeats.
 */
static struct server {
	pthread_t	 thread;
	int		 socket;
	const char	*script;
	int		 asked;
	bool		 same;		/* all requests were identical */
	bool		 running;
	sem_t		 handled;	/* posted once for each request */
} server;

/*
 * Replace the send() that stun_ask() calls, and return only after the server
 * has handled the request.  Otherwise the short retransmission timeouts could
 * all expire before the server thread is scheduled.
 */
ssize_t
send(int fd, const void *bytes, size_t length, int flags)
{
	ssize_t sent = sendto(fd, bytes, length, flags, NULL, 0);

	if (server.running && sent == STUN_REQUEST_BYTES)
		while (sem_wait(&server.handled) != 0)
			continue;
	return sent;
}

struct message {
	unsigned char	bytes[64];
	size_t		length;
};

static void
add_attribute(struct message *message, unsigned char type,
    const unsigned char *value, unsigned char length)
{
	unsigned char *at = message->bytes + message->length;

	memset(at, 0, 4);
	at[1] = type;
	at[3] = length;
	memcpy(at + 4, value, length);
	message->length += 4 + (size_t)length;
	message->bytes[3] = (unsigned char)(message->length - 20);
}

static void
add_mapped(struct message *message, const struct sockaddr_storage *from)
{
	const struct sockaddr_in6 *six = (const struct sockaddr_in6 *)from;
	const struct sockaddr_in *four = (const struct sockaddr_in *)from;
	bool is_six = from->ss_family == AF_INET6;
	unsigned char value[20] = { 0, is_six ? 2 : 1 };
	size_t i, length = is_six ? 20 : 8;

	memcpy(value + 2, &four->sin_port, 2);
	memcpy(value + 4, is_six ? (const void *)&six->sin6_addr :
	    (const void *)&four->sin_addr, length - 4);
	for (i = 2; i < length; i++)
		value[i] ^= message->bytes[i < 4 ? i + 2 : i];
	add_attribute(message, 0x20, value, (unsigned char)length);
}

static struct message
make_answer(char how, const unsigned char *request,
    const struct sockaddr_storage *from)
{
	static const unsigned char refusal[] = { 0, 0, 5, 0 };
	struct message message = { .length = 20 };

	memcpy(message.bytes, request, 20);
	message.bytes[0] = 1;
	if (how == 'r')
		message.bytes[1] = 0x11;
	if (how == 'i')
		message.bytes[19] ^= 1;
	if (how == 'r')
		add_attribute(&message, 0x09, refusal, 4);
	if (how == 'u')
		add_attribute(&message, 0x1f, refusal, 4);
	if (how != 'e')
		add_mapped(&message, from);
	if (how == 'g')
		memset(message.bytes, 0xff, sizeof(message.bytes));
	return message;
}

static void *
serve(void *context)
{
	unsigned char request[64], first[64];
	struct sockaddr_storage from;
	struct message message;
	socklen_t length = sizeof(from);

	(void)context;
	server.same = true;
	while (recvfrom(server.socket, request, sizeof(request), 0,
	    (struct sockaddr *)&from, &length) == STUN_REQUEST_BYTES) {
		if (server.asked++ == 0)
			memcpy(first, request, STUN_REQUEST_BYTES);
		server.same = server.same && memcmp(first, request,
		    STUN_REQUEST_BYTES) == 0;
		message = make_answer(*server.script, request, &from);
		if (*server.script != '-')
			(void)sendto(server.socket, message.bytes,
			    message.length, 0, (struct sockaddr *)&from,
			    length);
		if (server.script[1] != '\0')
			server.script++;
		sem_post(&server.handled);
	}
	return NULL;
}

/* Run stun_ask() against a mock server that follows this script. */
static int
ask(int family, const char *script, struct sockaddr_storage *outer, int *code)
{
	struct sockaddr_in6 six = { .sin6_family = AF_INET6,
	    .sin6_addr = IN6ADDR_LOOPBACK_INIT };
	struct sockaddr_in four = { .sin_family = AF_INET,
	    .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	struct sockaddr_storage address = { 0 };
	socklen_t length = family == AF_INET ? sizeof(four) : sizeof(six);
	int error;

	*outer = (struct sockaddr_storage){ 0 };
	*code = 0;
	memcpy(&address, family == AF_INET ? (void *)&four : (void *)&six,
	    length);
	server = (struct server){ .script = script };
	server.socket = socket(family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (bind(server.socket, (struct sockaddr *)&address, length) != 0) {
		close(server.socket);
		return -EADDRNOTAVAIL;
	}
	getsockname(server.socket, (struct sockaddr *)&address, &length);
	sem_init(&server.handled, 0, 0);
	CU_ASSERT_EQUAL_FATAL(pthread_create(&server.thread, NULL, serve,
	    NULL), 0);
	server.running = true;
	error = stun_ask((struct sockaddr *)&address, length, 4, outer, code);
	server.running = false;
	/* A datagram that is not a request stops the thread. */
	(void)sendto(server.socket, "", 1, 0, (struct sockaddr *)&address,
	    length);
	pthread_join(server.thread, NULL);
	sem_destroy(&server.handled);
	close(server.socket);
	return error;
}

static void
request_repeated_until_answered(void)
{
	struct sockaddr_storage outer;
	int code, error;

	/*
	 * No response, garbage, a wrong transaction ID, then a valid response.
	 */
	CU_ASSERT_EQUAL(ask(AF_INET, "-giy", &outer, &code), 0);
	CU_ASSERT_EQUAL(outer.ss_family, AF_INET);
	check_outer(&outer, "127.0.0.1",
	    ntohs(((struct sockaddr_in *)&outer)->sin_port));
	/* A response slower than the 4 ms timeout causes extra requests. */
	CU_ASSERT_TRUE(server.asked >= 4);
	CU_ASSERT_TRUE(server.same);
	error = ask(AF_INET6, "y", &outer, &code);
	if (error == -EADDRNOTAVAIL) {
		suite_skip("cannot bind to the IPv6 loopback address");
		return;
	}
	CU_ASSERT_EQUAL(error, 0);
	check_outer(&outer, "::1",
	    ntohs(((struct sockaddr_in6 *)&outer)->sin6_port));
}

static void
silent_server_times_out(void)
{
	struct sockaddr_storage outer;
	int code;

	CU_ASSERT_EQUAL(ask(AF_INET, "-", &outer, &code), -ETIMEDOUT);
	CU_ASSERT_EQUAL(server.asked, 7);
	CU_ASSERT_EQUAL(ask(AF_INET, "gi", &outer, &code), -ETIMEDOUT);
}

static void
error_response_reported(void)
{
	struct sockaddr_storage outer;
	int code;

	CU_ASSERT_EQUAL(ask(AF_INET, "r", &outer, &code), -EPROTO);
	CU_ASSERT_EQUAL(code, 500);
	CU_ASSERT_TRUE(server.asked >= 1);
	/*
	 * An unknown mandatory attribute, then a response without an address.
	 */
	CU_ASSERT_EQUAL(ask(AF_INET, "u", &outer, &code), -EPROTO);
	CU_ASSERT_EQUAL(ask(AF_INET, "e", &outer, &code), -EPROTO);
}

static void
closed_port_detected_at_once(void)
{
	struct sockaddr_in address = { .sin_family = AF_INET,
	    .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	socklen_t length = sizeof(address);
	struct sockaddr_storage outer;
	int code, taken = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	CU_ASSERT_EQUAL_FATAL(bind(taken, (struct sockaddr *)&address,
	    length), 0);
	getsockname(taken, (struct sockaddr *)&address, &length);
	close(taken);
	CU_ASSERT_EQUAL(stun_ask((struct sockaddr *)&address, length, 500,
	    &outer, &code), -ECONNREFUSED);
}

static const struct suite_test tests[] = {
	{ "the RFC 5769 responses are parsed", rfc_5769_responses_parsed },
	{ "a damaged response is rejected", damaged_response_rejected },
	{ "a request is repeated until it is answered",
	    request_repeated_until_answered },
	{ "a silent server times out", silent_server_times_out },
	{ "an error response is reported", error_response_reported },
	{ "a closed port is detected at once", closed_port_detected_at_once },
};

SUITE_MAIN("stun", tests)
