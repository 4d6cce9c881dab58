/*
 * Test how the routing table treats a hung backend, a slow name server and a
 * busy remote cluster, and when a protected key file is reread.
 */
#include <arpa/inet.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "lib/protected.h"
#include "router/auth/file_stamp.h"
#include "router/engine/revival.h"
#include "router/engine/worker.h"
#include "router/routing_table.h"
#include "router/upstream/remote_clusters.h"
#include "router/upstream/upstream.h"
#include "tests/unit/scratch.h"
#include "tests/unit/suite.h"

/* How far the tests have advanced the clocks. */
static time_t skipped_s;
static unsigned int slow_lookups;

int	__real_clock_gettime(clockid_t clock, struct timespec *now);
int	__wrap_clock_gettime(clockid_t clock, struct timespec *now);
int	__real_getaddrinfo(const char *host, const char *port,
	    const struct addrinfo *hints, struct addrinfo **found);
int	__wrap_getaddrinfo(const char *host, const char *port,
	    const struct addrinfo *hints, struct addrinfo **found);

int
__wrap_clock_gettime(clockid_t clock, struct timespec *now)
{
	int result = __real_clock_gettime(clock, now);

	now->tv_sec += skipped_s;
	return result;
}

/*
 * Resolve every name to the loopback address, which takes 5 s for "slow".  The
 * name "twice" first has an address at which nothing listens.
 */
int
__wrap_getaddrinfo(const char *host, const char *port,
    const struct addrinfo *hints, struct addrinfo **found)
{
	if (strcmp(host, "slow") == 0) {
		skipped_s += 5;
		slow_lookups++;
	}
	if (strcmp(host, "twice") == 0 &&
	    __real_getaddrinfo("127.0.0.2", port, hints, found) == 0)
		found = &(*found)->ai_next;
	return __real_getaddrinfo("127.0.0.1", port, hints, found);
}

static void
open_table(struct table *table, struct router *router, const char *text)
{
	struct config_errors errors = { 0 };
	struct config *config = NULL;

	CU_ASSERT_EQUAL_FATAL(config_load_text(&config, "test", text,
	    strlen(text), &errors), 0);
	config_errors_free(&errors);
	strcpy(router->node, "n1");
	atomic_store(&router->config, config);
	CU_ASSERT_EQUAL_FATAL(dispatch_make(&router->dispatch, "n1", config),
	    0);
	CU_ASSERT_EQUAL_FATAL(upstream_module.init(router), 0);
	table->router = router;
}

/* Install a new table, and return whether its first backend is in service. */
static bool
rebuild_table(struct table *table)
{
	struct dispatch_table built;
	bool in_service;

	CU_ASSERT_EQUAL_FATAL(routing_build(table, &table->image, &built), 0);
	in_service = built.backends[0].in_service;
	CU_ASSERT_EQUAL(dispatch_table(&table->router->dispatch, &built), 0);
	free(built.backends);
	free(built.models);
	return in_service;
}

static void
slow_name_does_not_starve_others(void)
{
	/* A router's memory is never freed, so keep it reachable. */
	static struct router router;
	static struct table table;
	struct upstream upstream;

	open_table(&table, &router, "peers:\n"
	    "  - name: a\n    url: http://slow\n"
	    "  - name: b\n    url: http://quick\n");
	(void)rebuild_table(&table);
	skipped_s += 30;
	(void)rebuild_table(&table);
	CU_ASSERT_EQUAL(slow_lookups, 1);
	skipped_s += 31;
	(void)rebuild_table(&table);
	CU_ASSERT_TRUE_FATAL(dispatch_upstream(&router.dispatch, "n1", "@b",
	    &upstream));
	CU_ASSERT_EQUAL(upstream.address_count, 1);
	/* The slow name is still refreshed. */
	(void)rebuild_table(&table);
	CU_ASSERT_EQUAL(slow_lookups, 2);
}

/* Let the worker poll its remote cluster, and send this response. */
static void
serve_poll(struct worker *worker, int listener, const char *response)
{
	char request[1024];
	int server = -1;

	skipped_s += 5;
	upstream_module.worker_tick(worker);
	do {
		(void)uv_run(&worker->loop, UV_RUN_NOWAIT);
		if (server == -1)
			server = accept(listener, NULL, NULL);
	} while (server == -1 ||
	    recv(server, request, sizeof(request), MSG_DONTWAIT) <= 0);
	CU_ASSERT_EQUAL(write(server, response, strlen(response)),
	    (ssize_t)strlen(response));
	close(server);
	(void)uv_run(&worker->loop, UV_RUN_DEFAULT);
}

static void
cluster_stays_in_service_at_key_limit(void)
{
	static const char limited[] = "HTTP/1.0 429 Too Many Requests\r\n\r\n";
	static struct router router;
	static struct table table;
	static struct worker worker = { .router = &router };
	struct sockaddr_in address = { .sin_family = AF_INET,
		.sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	socklen_t length = sizeof(address);
	int listener = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
	char text[128];

	CU_ASSERT_FATAL(bind(listener, (void *)&address, length) == 0 &&
	    listen(listener, 8) == 0 &&
	    getsockname(listener, (void *)&address, &length) == 0);
	snprintf(text, sizeof(text), "peers:\n  - name: a\n    limit: 8\n"
	    "    url: http://127.0.0.1:%u\n", ntohs(address.sin_port));
	open_table(&table, &router, text);
	CU_ASSERT_EQUAL_FATAL(uv_loop_init(&worker.loop), 0);
	(void)rebuild_table(&table);

	/* The models are not known yet. */
	serve_poll(&worker, listener, limited);
	CU_ASSERT_FALSE(rebuild_table(&table));
	serve_poll(&worker, listener, "HTTP/1.0 200 OK\r\n\r\n"
	    "{\"models\":[{\"name\":\"m\"}]}");
	CU_ASSERT_TRUE(rebuild_table(&table));
	serve_poll(&worker, listener, limited);
	CU_ASSERT_TRUE(rebuild_table(&table));
	serve_poll(&worker, listener, "HTTP/1.0 401 Unauthorized\r\n\r\n");
	CU_ASSERT_FALSE(rebuild_table(&table));
	CU_ASSERT_EQUAL(uv_loop_close(&worker.loop), 0);
	close(listener);
}

static void
only_certain_hang_counts_as_full_hang(void)
{
	struct drover_fault_row fault = { .confidence = 95 };
	struct drover_backend_row backend = {
		.state = DROVER_BACKEND_STATE_SILENT, .silent_time = 20 };

	CU_ASSERT_EQUAL(routing_hang(&fault, &backend), SCHEDULE_HANGS);
	/*
	 * If the processes are not visible, the server may be reading a long
	 * prompt.
	 */
	fault.confidence = 90;
	CU_ASSERT_EQUAL(routing_hang(&fault, &backend), SCHEDULE_HANGS_PARTLY);
	fault.confidence = 95;
	backend.state = DROVER_BACKEND_STATE_UP;
	backend.silent_time = 0;
	CU_ASSERT_EQUAL(routing_hang(&fault, &backend), SCHEDULE_HANGS_PARTLY);
}

static void
file_in_closed_directory_is_reread(void)
{
	char directory[SCRATCH_BYTES], path[SCRATCH_BYTES + 8];
	uid_t user = geteuid();
	uint64_t before;

	scratch_make(directory, "drover-stamp");
	snprintf(path, sizeof(path), "%s/key", directory);
	CU_ASSERT_EQUAL(chmod(directory, 0), 0);
	/* Root ignores permissions, and has no other user in some sandboxes. */
	if (user != 0 || seteuid(65534) == 0) {
		unsetenv(PROTECTED_ENVIRONMENT);
		CU_ASSERT_EQUAL(file_stamp(path), FILE_STAMP_MISSING);
		setenv(PROTECTED_ENVIRONMENT, path, 1);
		before = file_stamp(path);
		skipped_s += 60;
		CU_ASSERT_NOT_EQUAL(file_stamp(path), before);
		CU_ASSERT_EQUAL(seteuid(user), 0);
	}
	CU_ASSERT_EQUAL(chmod(directory, 0700), 0);
	CU_ASSERT_EQUAL(file_stamp(path), FILE_STAMP_MISSING);
	unsetenv(PROTECTED_ENVIRONMENT);
	scratch_remove(directory);
}

static void
second_address_is_tried(void)
{
	static struct router router;
	static struct table table;
	struct sockaddr_in address = { .sin_family = AF_INET,
		.sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	int listener = socket(AF_INET, SOCK_STREAM, 0);
	socklen_t length = sizeof(address);
	struct upstream upstream;
	char text[128];

	CU_ASSERT_FATAL(bind(listener, (void *)&address, length) == 0 &&
	    listen(listener, 4) == 0 &&
	    getsockname(listener, (void *)&address, &length) == 0);
	snprintf(text, sizeof(text), "peers:\n  - name: a\n"
	    "    url: http://twice:%u\n", ntohs(address.sin_port));
	open_table(&table, &router, text);
	(void)rebuild_table(&table);
	CU_ASSERT_TRUE_FATAL(dispatch_upstream(&router.dispatch, "n1", "@a",
	    &upstream));
	CU_ASSERT_EQUAL(upstream.address_count, 2);
	/* The port does not count as closed. */
	(void)revival_watch(&router.dispatch, &upstream);
	CU_ASSERT(upstream.revival.until_ms != 0 &&
	    upstream.revival.until_ms != INT64_MAX);
	close(listener);
}

static enum schedule_outlook
judge_stopped(enum drover_owner_state owner, enum drover_node_state state)
{
	const struct drover_backend_row row = { .owner_state = owner,
		.state = DROVER_BACKEND_STATE_DOWN };
	const struct drover_node_row node = { .state = state };

	return routing_outlook(&(struct schedule_backend){ 0 }, &row, &node);
}

static void
owner_and_node_show_outlook(void)
{
#define EXPECT(OWNER, NODE, OUTLOOK)					\
	CU_ASSERT_EQUAL(judge_stopped(DROVER_OWNER_STATE_##OWNER,	\
	    DROVER_NODE_STATE_##NODE), SCHEDULE_##OUTLOOK)
	EXPECT(UNKNOWN, UP, LOST);
	EXPECT(FAILED, UP, LOST);
	EXPECT(STOPPING, UP, LOST);
	EXPECT(STARTING, UP, STARTING);
	EXPECT(STOPPED, UP, GONE);
	EXPECT(REMOVED, UP, REMOVED);
	EXPECT(LOOPING, UP, GONE);
	EXPECT(STARTING, DOWN, LOST);
	EXPECT(RUNNING, AWAY, GONE);
#undef EXPECT
}

static const struct suite_test tests[] = {
	{ "the owner and the node show whether a backend will return",
	    owner_and_node_show_outlook },
	{ "only a certain hang counts as a full hang",
	    only_certain_hang_counts_as_full_hang },
	{ "a slow name does not keep the others from being resolved",
	    slow_name_does_not_starve_others },
	{ "a remote cluster stays in service at the limit of its key",
	    cluster_stays_in_service_at_key_limit },
	{ "a file in a closed directory is reread",
	    file_in_closed_directory_is_reread },
	{ "a second address of one family is tried", second_address_is_tried },
};

SUITE_MAIN("router hang", tests)
