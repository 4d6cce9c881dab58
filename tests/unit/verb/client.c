/*
 * Check the API client's certificate verification, tokens, error messages and
 * reconnection.
 */
#include "client.h"

#include <sys/inotify.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>

#include "tests/unit/suite.h"
#include "tls_server.h"

#define TIMEOUT_MS	20000	/* only guards against a hang */
#define DAY_SECONDS	86400L

static const struct tls_server_settings usual = { .name = "localhost",
    .from_seconds = -60, .until_seconds = DAY_SECONDS };

static const struct client_request hello = { .method = "GET",
    .target = "/api/v1/hello" };

static void
write_file(char path[64], const char *text, mode_t mode)
{
	int file;

	strcpy(path, "/tmp/drover-token-XXXXXX");
	file = mkstemp(path);
	CU_ASSERT_TRUE(file != -1 && fchmod(file, mode) == 0 &&
	    write(file, text, strlen(text)) == (ssize_t)strlen(text));
	close(file);
}

static enum client_fault
ask(struct api_client *client, const char *host, int port, const char *ca,
    const char *token_file)
{
	struct client_place place = { .ca = ca, .token_file = token_file };
	struct client_response answer = { 0 };
	enum client_fault fault;
	char where[300];

	snprintf(where, sizeof(where), "%s:%d", host, port);
	place.connect = where;
	fault = client_open(client, &place, TIMEOUT_MS);
	if (fault == CLIENT_OK)
		fault = client_ask(client, &hello, &answer);
	if (fault == CLIENT_OK)
		CU_ASSERT_STRING_EQUAL(answer.body, "{}");
	response_release(&answer);
	client_close(client);
	return fault;
}

/* Connect to a trusted server under this host name and check the result. */
static void
expect(const struct tls_server_settings *settings, const char *host,
    enum client_fault fault, const char *complaint)
{
	struct tls_server server;
	struct api_client client;

	CU_ASSERT_TRUE_FATAL(tls_server_start(&server, settings));
	CU_ASSERT_EQUAL(ask(&client, host, server.port, server.ca, NULL),
	    fault);
	if (strstr(client.diagnostic, complaint) == NULL)
		printf("\"%s\"\n", client.diagnostic);
	CU_ASSERT_PTR_NOT_NULL(strstr(client.diagnostic, complaint));
	tls_server_stop(&server);
}

static void
token_sent_with_request(void)
{
	struct tls_server server;
	struct api_client client;
	char token[64];

	CU_ASSERT_TRUE_FATAL(tls_server_start(&server, &usual));
	write_file(token, "drover-1-secret\n", 0600);
	CU_ASSERT_EQUAL(ask(&client, "localhost", server.port, server.ca,
	    token), CLIENT_OK);
	CU_ASSERT_PTR_NOT_NULL(strstr(server.head,
	    "\r\nAuthorization: Bearer drover-1-secret\r\n"));
	CU_ASSERT_EQUAL(strncmp(server.head, "GET /api/v1/hello HTTP/1.1\r\n",
	    28), 0);
	setenv("DROVER_TOKEN_FILE", token, 1);
	CU_ASSERT_EQUAL(ask(&client, "localhost", server.port, server.ca,
	    NULL), CLIENT_OK);
	CU_ASSERT_PTR_NOT_NULL(strstr(server.head, "Bearer"));
	unsetenv("DROVER_TOKEN_FILE");
	CU_ASSERT_EQUAL(ask(&client, "localhost", server.port, server.ca,
	    NULL), CLIENT_OK);
	CU_ASSERT_PTR_NULL(strstr(server.head, "Bearer"));
	unlink(token);
	tls_server_stop(&server);
}

static void
untrusted_server_gets_no_request(void)
{
	struct tls_server server, other;
	struct api_client client;

	CU_ASSERT_TRUE_FATAL(tls_server_start(&server, &usual));
	CU_ASSERT_TRUE_FATAL(tls_server_start(&other, &usual));
	CU_ASSERT_EQUAL(ask(&client, "localhost", server.port, NULL, NULL),
	    CLIENT_UNTRUSTED);
	CU_ASSERT_PTR_NOT_NULL(strstr(client.diagnostic, "is not trusted"));
	CU_ASSERT_PTR_NOT_NULL(strstr(client.diagnostic, "with --ca"));
	CU_ASSERT_FALSE(client.sent);
	CU_ASSERT_EQUAL(ask(&client, "localhost", server.port, other.ca,
	    NULL), CLIENT_UNTRUSTED);
	CU_ASSERT_PTR_NOT_NULL(strstr(client.diagnostic,
	    "not signed by a CA"));
	CU_ASSERT_STRING_EQUAL(server.head, "");
	tls_server_stop(&other);
	tls_server_stop(&server);
}

static void
a_certificate_of_another_name_is_refused(void)
{
	struct tls_server_settings other = usual;

	other.name = "n9.example";
	expect(&other, "localhost", CLIENT_UNTRUSTED,
	    "certificate is not valid for localhost");
	expect(&usual, "127.0.0.1", CLIENT_UNTRUSTED,
	    "certificate is not valid for 127.0.0.1");
}

static void
certificate_validity_period_checked(void)
{
	struct tls_server_settings late = usual, early = usual;

	late.from_seconds = -2 * DAY_SECONDS;
	late.until_seconds = -DAY_SECONDS;
	expect(&late, "localhost", CLIENT_UNTRUSTED,
	    "certificate has expired; renew it");
	early.from_seconds = DAY_SECONDS;
	early.until_seconds = 2 * DAY_SECONDS;
	expect(&early, "localhost", CLIENT_UNTRUSTED,
	    "certificate is not yet valid");
}

static void
non_tls_server_reported(void)
{
	struct tls_server_settings plain = usual, old = usual;

	plain.plain = true;
	expect(&plain, "localhost", CLIENT_GARBLED, "cannot negotiate TLS 1.2");
	old.old = true;
	expect(&old, "localhost", CLIENT_GARBLED, "cannot negotiate TLS 1.2");
}

static void
lost_response_has_unknown_outcome(void)
{
	struct tls_server_settings mute = usual;
	struct tls_server server;
	struct api_client client;

	mute.mute = true;
	CU_ASSERT_TRUE_FATAL(tls_server_start(&server, &mute));
	CU_ASSERT_EQUAL(ask(&client, "localhost", server.port, server.ca,
	    NULL), CLIENT_GARBLED);
	CU_ASSERT_TRUE(client.sent);
	tls_server_stop(&server);
	CU_ASSERT_EQUAL(ask(&client, "localhost", server.port, NULL, NULL),
	    CLIENT_NOBODY);
	CU_ASSERT_FALSE(client.sent);
	CU_ASSERT_PTR_NOT_NULL(strstr(client.diagnostic,
	    "connection refused"));
}

static void
request_can_run_without_blocking(void)
{
	struct client_place place = { 0 };
	struct pollfd some[CLIENT_DESCRIPTORS_MAX];
	struct tls_server server;
	struct api_client client;
	struct client_response answer;
	char where[64];
	int step, timeout_ms;
	size_t count;

	CU_ASSERT_TRUE_FATAL(tls_server_start(&server, &usual));
	snprintf(where, sizeof(where), "https://localhost:%d/", server.port);
	place.connect = where;
	place.ca = server.ca;
	CU_ASSERT_EQUAL(client_open(&client, &place, TIMEOUT_MS),
	    CLIENT_OK);
	CU_ASSERT_EQUAL(client_descriptors(&client, some, &timeout_ms), 0);
	CU_ASSERT_EQUAL(timeout_ms, -1);
	/* Hold the server, or it could respond within the first step. */
	pthread_mutex_lock(&server.gate);
	CU_ASSERT_EQUAL(client_begin(&client, &hello, &answer), CLIENT_OK);
	step = client_step(&client);
	CU_ASSERT_EQUAL(step, -EINPROGRESS);
	pthread_mutex_unlock(&server.gate);
	while (step == -EINPROGRESS) {
		count = client_descriptors(&client, some, &timeout_ms);
		CU_ASSERT_TRUE(timeout_ms >= 0);
		poll(some, count, timeout_ms);
		step = client_step(&client);
	}
	CU_ASSERT_EQUAL(step, CLIENT_OK);
	CU_ASSERT_EQUAL(answer.status, 200);
	response_release(&answer);
	/* Cancel a request that is in progress. */
	CU_ASSERT_EQUAL(client_begin(&client, &hello, &answer), CLIENT_OK);
	client_step(&client);
	client_cancel(&client);
	response_release(&answer);
	client_close(&client);
	tls_server_stop(&server);
}

static void
address_host_with_optional_port(void)
{
	static const struct { const char *text, *name; } good[] = {
		{ "n1", "n1:8443" }, { "n1.example:1", "n1.example:1" },
		{ "https://n1:9443/", "n1:9443" },
		{ "HTTPS://n1", "n1:8443" },
		{ "192.0.2.1:65535", "192.0.2.1:65535" },
		{ "::1", "[::1]:8443" }, { "[2001:db8::1]:443",
		    "[2001:db8::1]:443" }, { "[::1]", "[::1]:8443" },
	};
	static const char *const bad[] = { "", "n1:", "n1:0", "n1:65536",
	    "n1:x", "a b", "user@n1", "n1/x", "http://n1", "[::1", "[::1]x",
	    ":8443", "-n1", "n1:99999999999", "[]:1" };
	struct api_client client;
	size_t i;

	for (i = 0; i < sizeof(good) / sizeof(good[0]); i++) {
		memset(&client, 0, sizeof(client));
		CU_ASSERT_EQUAL(place_host(&client, good[i].text),
		    CLIENT_OK);
		CU_ASSERT_STRING_EQUAL(client.name, good[i].name);
		CU_ASSERT_EQUAL(strncmp(client.base, "https://", 8), 0);
		CU_ASSERT_STRING_EQUAL(client.base + 8, good[i].name);
	}
	for (i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
		memset(&client, 0, sizeof(client));
		if (place_host(&client, bad[i]) == CLIENT_OK)
			printf("\"%s\"\n", bad[i]);
		CU_ASSERT_EQUAL(place_host(&client, bad[i]), CLIENT_MISUSED);
		CU_ASSERT_PTR_NOT_NULL(strstr(client.diagnostic,
		    "HOST:PORT"));
	}
}

static void
expect_token(const char *text, mode_t mode, const char *complaint)
{
	struct api_client client = { 0 };
	char path[64];

	write_file(path, text, mode);
	CU_ASSERT_EQUAL(place_token(&client, path), complaint[0] == '\0' ?
	    CLIENT_OK : CLIENT_MISUSED);
	CU_ASSERT_PTR_NOT_NULL(strstr(client.diagnostic, complaint));
	CU_ASSERT_EQUAL(client.token[0] == '\0', complaint[0] != '\0');
	unlink(path);
}

static void
token_file_must_be_one_line_and_private(void)
{
	struct api_client client = { 0 };
	char long_text[CLIENT_TOKEN_BYTES + 8];

	expect_token("drover-1-abc", 0600, "");
	expect_token("drover-1-abc\r\n", 0400, "");
	expect_token("drover-1-abc\n", 0640, "(mode 0640); run chmod 600");
	expect_token("drover-1-abc\n", 0604, "(mode 0604); run chmod 600");
	expect_token("", 0600, "file is empty");
	expect_token("\n", 0600, "one token on one line");
	expect_token("a\nb\n", 0600, "one token on one line");
	expect_token("a b", 0600, "one token on one line");
	memset(long_text, 'a', sizeof(long_text) - 1);
	long_text[sizeof(long_text) - 1] = '\0';
	expect_token(long_text, 0600, "one token on one line");
	CU_ASSERT_EQUAL(place_token(&client, "/tmp"), CLIENT_MISUSED);
	CU_ASSERT_PTR_NOT_NULL(strstr(client.diagnostic, "not a regular"));
	CU_ASSERT_EQUAL(place_token(&client, "/tmp/no/such"),
	    CLIENT_MISUSED);
}

static void
remote_options_rejected_for_local_socket(void)
{
	struct client_place place = { .directory = "/tmp", .ca = "/tmp/x" };
	struct api_client client;

	CU_ASSERT_EQUAL(client_open(&client, &place, TIMEOUT_MS),
	    CLIENT_MISUSED);
	CU_ASSERT_PTR_NOT_NULL(strstr(client.diagnostic, "requires -c"));
	client_close(&client);
}

/* A mock droverd whose core process restarts. */
struct restarted {
	char			 directory[64];
	char			 pid_file[96];
	struct sockaddr_un	 address;
	int			 watch;		/* inotify on the pid file */
	pthread_t		 thread;
};

static int
listen_at(const struct sockaddr_un *address)
{
	int listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

	unlink(address->sun_path);
	CU_ASSERT_EQUAL_FATAL(bind(listener, (const struct sockaddr *)address,
	    sizeof(*address)), 0);
	CU_ASSERT_EQUAL(listen(listener, 4), 0);
	return listener;
}

/* Wait until the client checks the pid file, then listen and respond. */
static void *
begin_again(void *argument)
{
	static const char answer[] = "HTTP/1.1 200 OK\r\n"
	    "Content-Length: 2\r\nConnection: close\r\n\r\n{}";
	struct restarted *restarted = argument;
	char bytes[4096];
	ssize_t count;
	int listener, peer;

	if (read(restarted->watch, bytes, sizeof(bytes)) < 0)
		abort();
	listener = listen_at(&restarted->address);
	do {
		/*
		 * Skip connections that only probe the socket and send nothing.
		 */
		peer = accept(listener, NULL, NULL);
		count = recv(peer, bytes, sizeof(bytes), 0);
		if (count > 0)
			count = send(peer, answer, sizeof(answer) - 1,
			    MSG_NOSIGNAL);
		close(peer);
	} while (count == 0);
	close(listener);
	return NULL;
}

static void
client_waits_for_restarting_core(void)
{
	struct restarted restarted = { .directory = "/tmp/drover-run-XXXXXX",
		.address.sun_family = AF_UNIX };
	struct flock held = { .l_type = F_WRLCK, .l_whence = SEEK_SET };
	struct client_place place = { .directory = restarted.directory };
	struct api_client client;
	struct client_response answer = { 0 };
	int pid_file, listener;

	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(restarted.directory));
	snprintf(restarted.address.sun_path,
	    sizeof(restarted.address.sun_path), "%s/core.sock",
	    restarted.directory);
	snprintf(restarted.pid_file, sizeof(restarted.pid_file),
	    "%s/droverd.pid", restarted.directory);
	pid_file = open(restarted.pid_file, O_RDWR | O_CREAT | O_CLOEXEC,
	    0644);
	CU_ASSERT_EQUAL_FATAL(fcntl(pid_file, F_OFD_SETLK, &held), 0);
	restarted.watch = inotify_init1(IN_CLOEXEC);
	CU_ASSERT_TRUE(inotify_add_watch(restarted.watch, restarted.pid_file,
	    IN_OPEN) >= 0);

	listener = listen_at(&restarted.address);
	CU_ASSERT_EQUAL(client_open(&client, &place, TIMEOUT_MS), CLIENT_OK);
	close(listener);
	pthread_create(&restarted.thread, NULL, begin_again, &restarted);
	CU_ASSERT_EQUAL(client_ask(&client, &hello, &answer), CLIENT_OK);
	CU_ASSERT_EQUAL(answer.status, 200);
	if (answer.status != 200)
		pthread_cancel(restarted.thread);
	pthread_join(restarted.thread, NULL);
	response_release(&answer);

	/* This time, droverd itself has exited. */
	close(pid_file);
	CU_ASSERT_EQUAL(client_ask(&client, &hello, &answer), CLIENT_NOBODY);
	CU_ASSERT_PTR_NOT_NULL(strstr(client.diagnostic, "no longer running"));
	response_release(&answer);
	client_close(&client);
	close(restarted.watch);
	unlink(restarted.address.sun_path);
	unlink(restarted.pid_file);
	rmdir(restarted.directory);
}

static void
unreadable_ca_file_reported(void)
{
	struct tls_server server;
	struct api_client client;

	CU_ASSERT_TRUE_FATAL(tls_server_start(&server, &usual));
	CU_ASSERT_EQUAL(ask(&client, "localhost", server.port, "/tmp/no/ca",
	    NULL), CLIENT_MISUSED);
	CU_ASSERT_PTR_NOT_NULL(strstr(client.diagnostic,
	    "/tmp/no/ca: cannot read PEM certificates"));
	tls_server_stop(&server);
}

static const struct suite_test tests[] = {
	{ "a token is sent with the request", token_sent_with_request },
	{ "an untrusted server gets no request",
	    untrusted_server_gets_no_request },
	{ "a certificate of another name is refused",
	    a_certificate_of_another_name_is_refused },
	{ "a certificate's validity period is checked",
	    certificate_validity_period_checked },
	{ "a non-TLS server is reported", non_tls_server_reported },
	{ "a lost response has an unknown outcome",
	    lost_response_has_unknown_outcome },
	{ "a request can run without blocking",
	    request_can_run_without_blocking },
	{ "an address is a host with an optional port",
	    address_host_with_optional_port },
	{ "a token file must be one line and private",
	    token_file_must_be_one_line_and_private },
	{ "remote options are rejected for the local socket",
	    remote_options_rejected_for_local_socket },
	{ "the client waits for a restarting core",
	    client_waits_for_restarting_core },
	{ "an unreadable CA file is reported", unreadable_ca_file_reported },
};

SUITE_MAIN("client", tests)
