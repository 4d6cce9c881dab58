/* Test that the resolver's callers get past an address that refuses. */
#include <sys/wait.h>
#include <unistd.h>

#include <openssl/ssl.h>

#include "effector/builtin.h"
#include "effector/server/dead_server.h"
#include "http/http_client.h"
#include "join/join.h"
#include "lib/str.h"
#include "names.h"
#include "tests/unit/scratch.h"
#include "tests/unit/suite.h"

static char port[6], url[32];
static int listener;

/* Reserve a port at the second address of a name. */
static void
set_up(const char *first)
{
	names_addresses[0] = first;
	names_addresses[1] = "127.0.0.1";
	listener = names_bind(port);
	str_setf(url, sizeof(url), "http://a.test:%s", port);
}

/* Respond to one request in a child process. */
static pid_t
serve_once(void)
{
	static const char response[] = "HTTP/1.1 204 No Content\r\n\r\n";
	char request[4096];
	pid_t child;
	int fd;

	CU_ASSERT_EQUAL_FATAL(listen(listener, 1), 0);
	child = fork();
	if (child != 0)
		return child;
	alarm(20);
	fd = accept(listener, NULL, NULL);
	_exit(read(fd, request, sizeof(request)) <= 0 ||
	    write(fd, response, strlen(response)) <= 0);
}

static void
expect_served(pid_t child)
{
	int status = -1;

	(void)waitpid(child, &status, 0);
	CU_ASSERT_EQUAL(status, 0);
	close(listener);
}

static void
on_response(void *context, const struct http_result *result)
{
	*(int *)context = result->status;
}

static struct config *
load_backend(void)
{
	struct config_errors errors = { 0 };
	struct config *config;
	char text[128];

	str_setf(text, sizeof(text), "backends: [{name: a, url: '%s'}]\n", url);
	CU_ASSERT_EQUAL_FATAL(config_load_text(&config, "test", text,
	    strlen(text), &errors), 0);
	return config;
}

static void
http_client_tries_next(void)
{
	int status = 0;
	const struct http_events events = { .done = on_response,
		.context = &status };
	struct http_client *client;
	struct http_url parsed;
	uv_loop_t loop;
	pid_t server;

	set_up("127.0.0.2");
	server = serve_once();
	uv_loop_init(&loop);
	CU_ASSERT_EQUAL(http_url_parse(&parsed, url), 0);
	CU_ASSERT_EQUAL_FATAL(http_client_open(&client, &loop, &parsed,
	    &events), 0);
	CU_ASSERT_EQUAL(http_client_get(client, "/", 20000, 20000), 0);
	uv_run(&loop, UV_RUN_DEFAULT);
	CU_ASSERT_EQUAL(status, 204);
	http_client_close(client);
	uv_run(&loop, UV_RUN_DEFAULT);
	CU_ASSERT_EQUAL(uv_loop_close(&loop), 0);
	expect_served(server);
}

static void
join_tries_next(void)
{
	SSL_CTX *context = SSL_CTX_new(TLS_client_method());
	char detail[TLS_DETAIL_BYTES], *response;
	pid_t server;

	set_up("127.0.0.2");
	server = serve_once();
	/* The server receives the start of the handshake, but speaks no TLS. */
	CU_ASSERT(join_request(url + strlen("http://"), context, "{}",
	    &response, detail) < 0);
	expect_served(server);
	SSL_CTX_free(context);
}

static void
effector_finds_holder(void)
{
	struct config *config;

	set_up("127.0.0.2");
	config = load_backend();
	CU_ASSERT_EQUAL(occupant_find(&config->backends[0]).port, 0);
	CU_ASSERT_EQUAL(listen(listener, 1), 0);
	CU_ASSERT_NOT_EQUAL(occupant_find(&config->backends[0]).port, 0);
	config_free(config);
	close(listener);
}

static void
dead_server_found_at_next(void)
{
	char state[SCRATCH_BYTES];
	struct config *config;

	/* No packet is sent to this documentation address. */
	set_up("192.0.2.7");
	scratch_make(state, "callers");
	config = load_backend();
	CU_ASSERT_TRUE(dead_server_confirm(&config->backends[0], state));
	names_addresses[1] = NULL;
	CU_ASSERT_FALSE(dead_server_confirm(&config->backends[0], state));
	config_free(config);
	scratch_remove(state);
	close(listener);
}

static const struct suite_test tests[] = {
	{ "the HTTP client tries the next address", http_client_tries_next },
	{ "a join tries the next address", join_tries_next },
	{ "the effector finds the holder of a port", effector_finds_holder },
	{ "a dead server is found at the next address",
	    dead_server_found_at_next },
};

SUITE_MAIN("net-callers", tests)
