/*
 * Check asynchronous API requests against working, failing and silent servers.
 */
#include "async_client.h"

#include <arpa/inet.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "tests/unit/suite.h"
#include "tls_server.h"

#define TIMEOUT_MS	20000	/* only guards against a hang */
#define NEVER_MS	(24 * 3600 * 1000)

static const struct tls_server_settings usual = { .name = "localhost",
    .from_seconds = -60, .until_seconds = 86400 };
static char where[64];

static struct async_client *
open_asker(int port, const char *ca, const char *token_file,
    uint32_t timeout_ms)
{
	struct client_place place = { .connect = where, .ca = ca,
		.token_file = token_file };
	struct async_client *asker;

	snprintf(where, sizeof(where), "localhost:%d", port);
	CU_ASSERT_EQUAL_FATAL(async_client_open(&asker, &place, timeout_ms), 0);
	return asker;
}

static int
ask(struct async_client *asker, uint32_t number)
{
	return async_client_send(asker,
	    &(struct async_request){ .number = number,
	    .method = "POST", .target = "/api/v1/hello", .body = "{}" });
}

/* Wait until the descriptor signals a response, and return the response. */
static struct async_response
await(struct async_client *asker)
{
	struct pollfd wait = { .fd = async_client_descriptor(asker),
		.events = POLLIN };
	struct async_response answer;

	memset(&answer, 0, sizeof(answer));
	for (;;) {
		CU_ASSERT_EQUAL_FATAL(poll(&wait, 1, 2 * TIMEOUT_MS), 1);
		if (async_client_receive(asker, &answer))
			return answer;
	}
}

/* Open a listener that never responds, not even to the TLS handshake. */
static int
listen_silently(int *port)
{
	struct sockaddr_in address = { .sin_family = AF_INET,
		.sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	socklen_t length = sizeof(address);
	int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

	CU_ASSERT_TRUE_FATAL(bind(listener, (struct sockaddr *)&address,
	    sizeof(address)) == 0 && listen(listener, 8) == 0 &&
	    getsockname(listener, (struct sockaddr *)&address, &length) ==
	    0);
	*port = ntohs(address.sin_port);
	return listener;
}

static void
responses_arrive_in_request_order(void)
{
	struct async_response answer;
	struct tls_server server;
	struct async_client *asker;
	uint32_t i;

	CU_ASSERT_TRUE_FATAL(tls_server_start(&server, &usual));
	asker = open_asker(server.port, server.ca, NULL, TIMEOUT_MS);
	CU_ASSERT_FALSE(async_client_receive(asker, &answer));
	for (i = 1; i <= 3; i++)
		CU_ASSERT_EQUAL(ask(asker, i), 0);
	for (i = 1; i <= 3; i++) {
		answer = await(asker);
		CU_ASSERT_EQUAL(answer.number, i);
		CU_ASSERT_EQUAL(answer.fault, CLIENT_OK);
		CU_ASSERT_TRUE(answer.sent);
		CU_ASSERT_STRING_EQUAL(answer.response.body, "{}");
		response_release(&answer.response);
	}
	CU_ASSERT_FALSE(async_client_receive(asker, &answer));
	async_client_close(asker);
	tls_server_stop(&server);
}

static void
unanswered_request_has_unknown_outcome(void)
{
	struct tls_server_settings mute = usual;
	struct async_response answer;
	struct tls_server server;
	struct async_client *asker;

	mute.mute = true;
	CU_ASSERT_TRUE_FATAL(tls_server_start(&server, &mute));
	asker = open_asker(server.port, server.ca, NULL, TIMEOUT_MS);
	ask(asker, 7);
	answer = await(asker);
	CU_ASSERT_EQUAL(answer.number, 7);
	CU_ASSERT_EQUAL(answer.fault, CLIENT_GARBLED);
	CU_ASSERT_TRUE(answer.sent);
	response_release(&answer.response);
	async_client_close(asker);
	tls_server_stop(&server);
}

static void
token_reread_after_error(void)
{
	struct async_response answer;
	char token[] = "/tmp/drover-token-XXXXXX";
	struct tls_server server;
	struct async_client *asker;
	int file = mkstemp(token);

	CU_ASSERT_TRUE_FATAL(file != -1 && write(file, "a\n", 2) == 2);
	fchmod(file, 0644);
	CU_ASSERT_TRUE_FATAL(tls_server_start(&server, &usual));
	asker = open_asker(server.port, server.ca, token, TIMEOUT_MS);
	ask(asker, 1);
	answer = await(asker);
	CU_ASSERT_EQUAL(answer.fault, CLIENT_MISUSED);
	CU_ASSERT_FALSE(answer.sent);
	CU_ASSERT_PTR_NOT_NULL(strstr(answer.problem, "chmod 600"));
	response_release(&answer.response);
	fchmod(file, 0600);
	ask(asker, 2);
	answer = await(asker);
	CU_ASSERT_EQUAL(answer.fault, CLIENT_OK);
	response_release(&answer.response);
	async_client_close(asker);
	CU_ASSERT_PTR_NOT_NULL(strstr(server.head, "Bearer a\r\n"));
	tls_server_stop(&server);
	close(file);
	unlink(token);
}

/* Start a server only for its CA file, and point the asker at another port. */
static struct async_client *
open_trusting(struct tls_server *server, int port, uint32_t timeout_ms)
{
	CU_ASSERT_TRUE_FATAL(tls_server_start(server, &usual));
	return open_asker(port, server->ca, NULL, timeout_ms);
}

static void
silent_server_reported_in_time(void)
{
	int port, listener = listen_silently(&port);
	struct tls_server server;
	struct async_client *asker = open_trusting(&server, port, 200);
	struct async_response answer;

	ask(asker, 1);
	answer = await(asker);
	CU_ASSERT_EQUAL(answer.fault, CLIENT_LATE);
	CU_ASSERT_FALSE(answer.sent);
	CU_ASSERT_PTR_NOT_NULL(strstr(answer.problem,
	    "no complete response within 0.2 s"));
	/* The console shows this text, and it has no -t option. */
	CU_ASSERT_PTR_NULL(strstr(answer.problem, "-t"));
	response_release(&answer.response);
	async_client_close(asker);
	close(listener);
	tls_server_stop(&server);
}

static void
dropped_request_not_awaited(void)
{
	int port, listener = listen_silently(&port);
	struct tls_server server;
	struct async_client *asker = open_trusting(&server, port, 200);
	struct async_response answer;
	uint32_t i;

	for (i = 1; i <= 4; i++)
		CU_ASSERT_EQUAL(ask(asker, i), 0);
	for (i = 1; i <= 3; i++)
		async_client_drop(asker, i);
	async_client_drop(asker, 99);
	answer = await(asker);
	CU_ASSERT_EQUAL(answer.number, 4);
	response_release(&answer.response);
	CU_ASSERT_FALSE(async_client_receive(asker, &answer));
	async_client_close(asker);
	close(listener);
	tls_server_stop(&server);
}

static void
shutdown_does_not_wait_for_silent_server(void)
{
	int port, listener = listen_silently(&port), i;
	struct tls_server server;
	struct async_client *asker = open_trusting(&server, port, NEVER_MS);
	struct pollfd connection = { .fd = listener, .events = POLLIN };

	for (i = 0; i < ASYNC_REQUESTS_MAX; i++)
		CU_ASSERT_EQUAL(ask(asker, 1), 0);
	CU_ASSERT_EQUAL(ask(asker, 1), -EBUSY);
	/*
	 * The first request is in flight and can neither finish nor time
	 * out, so async_client_close() returns only if it cancels the request.
	 */
	CU_ASSERT_EQUAL(poll(&connection, 1, TIMEOUT_MS), 1);
	alarm(TIMEOUT_MS / 1000);
	async_client_close(asker);
	alarm(0);
	async_client_close(NULL);
	close(listener);
	tls_server_stop(&server);
}

static const struct suite_test tests[] = {
	{ "responses arrive in request order",
	    responses_arrive_in_request_order },
	{ "an unanswered request has an unknown outcome",
	    unanswered_request_has_unknown_outcome },
	{ "the token is reread after an error", token_reread_after_error },
	{ "a silent server is reported in time",
	    silent_server_reported_in_time },
	{ "a dropped request is not awaited", dropped_request_not_awaited },
	{ "shutdown does not wait for a silent server",
	    shutdown_does_not_wait_for_silent_server },
};

SUITE_MAIN("asker", tests)
