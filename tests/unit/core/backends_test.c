/*
 * Test that backend discovery lists each address only once, that a server is
 * given time to start, and when an idle one is stopped.  No server is
 * contacted.
 */
#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/control/healing.h"
#include "core/sample/backends.h"
#include "core/servers/sleep.h"
#include "tests/unit/suite.h"

/* Return the number of addresses to probe with the given OLLAMA_HOST. */
static size_t
places(const char *ollama_host)
{
	struct config_errors errors = { 0 };
	struct backends backends;
	struct config *config;
	uv_loop_t loop;
	size_t count;

	setenv("OLLAMA_HOST", ollama_host, 1);
	CU_ASSERT_EQUAL_FATAL(config_load(&config, NULL, &errors), 0);
	CU_ASSERT_EQUAL_FATAL(uv_loop_init(&loop), 0);
	CU_ASSERT_EQUAL_FATAL(backends_start(&backends, &loop, config), 0);
	count = backends.count;
	/* Stop before the loop runs, so that no probe is sent. */
	backends_stop(&backends);
	uv_run(&loop, UV_RUN_DEFAULT);
	CU_ASSERT_EQUAL(uv_loop_close(&loop), 0);
	config_free(config);
	return count;
}

static void
no_address_probed_twice(void)
{
	CU_ASSERT_EQUAL(places("127.0.0.1:11434"), 8);
	CU_ASSERT_EQUAL(places("0.0.0.0:8000"), 7);
	CU_ASSERT_EQUAL(places("localhost:30000"), 7);
	CU_ASSERT_EQUAL(places("192.0.2.1:8000"), 8);
}

static void
count_down(void *context, enum event_id id, const char *object,
    const char *text)
{
	(void)object;
	(void)text;
	*(int *)context += id == EVENT_BACKEND_DOWN;
}

static void
starting_server_not_reported_down(void)
{
	static struct router_reader router;
	static struct table_image queues;
	struct backends_requests requests = { .router = &router,
		.queues = &queues };
	struct sockaddr_in address = { .sin_family = AF_INET,
	    .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	socklen_t length = sizeof(address);
	int down = 0, fd = socket(AF_INET, SOCK_STREAM, 0);
	struct event_sink sink = { count_down, &down, NULL };
	struct config_errors errors = { 0 };
	struct backends backends;
	struct config *config;
	uv_loop_t loop;
	char yaml[200];

	/* A bound socket that does not listen refuses connections. */
	CU_ASSERT_FATAL(bind(fd, (struct sockaddr *)&address, length) == 0 &&
	    getsockname(fd, (struct sockaddr *)&address, &length) == 0);
	snprintf(yaml, sizeof(yaml), "{backend: {discover: false}, backends: "
	    "[{name: a, kind: ollama, url: 'http://127.0.0.1:%d', "
	    "command: server}]}", ntohs(address.sin_port));
	CU_ASSERT_EQUAL_FATAL(config_load_text(&config, "test", yaml,
	    strlen(yaml), &errors), 0);
	CU_ASSERT_EQUAL_FATAL(uv_loop_init(&loop), 0);
	CU_ASSERT_EQUAL_FATAL(backends_start(&backends, &loop, config), 0);
	CU_ASSERT(backends.entries[0].starting_ms > uv_now(&loop));
	backends.entries[0].starting_ms = UINT64_MAX;
	do {
		uv_run(&loop, UV_RUN_ONCE);
		backends_update(&backends, &requests, &sink);
	} while (backends.statuses[0].state != DROVER_BACKEND_STATE_DOWN);
	CU_ASSERT_EQUAL(down, 0);
	backends.entries[0].starting_ms = uv_now(&loop);
	backends_update(&backends, &requests, &sink);
	CU_ASSERT_EQUAL(down, 1);
	backends_stop(&backends);
	uv_run(&loop, UV_RUN_DEFAULT);
	CU_ASSERT_EQUAL(uv_loop_close(&loop), 0);
	config_free(config);
	close(fd);
}

/* Return the next phase of a backend that has been closing for a minute. */
static enum sleep_phase
finish_closing(struct config *config, struct table_image *tables,
    const char *node)
{
	static struct healing healing;
	static struct backend_entry entry;
	struct backend_status status = { .name = "a",
		.state = DROVER_BACKEND_STATE_UP };
	struct backends backends = { .entries = &entry };
	uv_loop_t loop;
	const struct core_services core = { .loop = &loop, .config = config,
		.name = node, .backends = &backends, .published = tables,
		.healing = &healing };
	int64_t since_ms;

	CU_ASSERT_EQUAL_FATAL(uv_loop_init(&loop), 0);
	since_ms = (int64_t)uv_now(&loop) - 60000;
	entry.sleep = (struct backend_sleep){ .phase = SLEEP_CLOSING,
		.since_ms = since_ms, .used_ms = since_ms };
	sleep_update_backend(&(struct sleep){ .core = &core }, &entry, &status);
	CU_ASSERT_EQUAL(uv_loop_close(&loop), 0);
	return entry.sleep.phase;
}

static void
late_hold_keeps_backend_awake(void)
{
	static const char text[] = "backends:\n  - {name: a, "
	    "url: \"http://a:1\", unit: a.service, idle_stop: 15m}\n";
	static struct table_image tables[DROVER_TABLES];
	struct drover_hold_row hold = { .scope = "n1/a" };
	char node[63] = "";
	struct table_image *holds = &tables[DROVER_TABLE_HOLD];
	struct config_errors errors = { 0 };
	struct config *config;

	CU_ASSERT_EQUAL_FATAL(config_load_text(&config, "test", text,
	    sizeof(text) - 1, &errors), 0);
	table_image_init(holds, DROVER_TABLE_HOLD,
	    &segment_core_schema.tables[DROVER_TABLE_HOLD]);
	CU_ASSERT_EQUAL(finish_closing(config, tables, "n1"), SLEEP_STOPPING);
	CU_ASSERT_EQUAL(table_image_name(holds, "1", &hold), 0);
	CU_ASSERT_EQUAL(finish_closing(config, tables, "n1"), SLEEP_AWAKE);
	/* The row has only 63 of the 64 bytes of the longest target. */
	memset(node, 'n', sizeof(node) - 1);
	CU_ASSERT_EQUAL(finish_closing(config, tables, node), SLEEP_STOPPING);
	snprintf(hold.scope, sizeof(hold.scope), "%s/", node);
	CU_ASSERT_EQUAL(table_image_name(holds, "2", &hold), 0);
	CU_ASSERT_EQUAL(finish_closing(config, tables, node), SLEEP_AWAKE);
	table_image_free(holds);
	/* A reload removes idle_stop. */
	config->backends[0].idle_stop_ms = 0;
	CU_ASSERT_EQUAL(finish_closing(config, tables, "n1"), SLEEP_AWAKE);
	config_free(config);
}

static struct config *
load_backend(const char *setting)
{
	struct config_errors errors = { 0 };
	struct config *config;
	char yaml[200];

	snprintf(yaml, sizeof(yaml), "{backends: [{name: a, kind: ollama, "
	    "url: 'http://127.0.0.1:1', %s}]}", setting);
	CU_ASSERT_EQUAL_FATAL(config_load_text(&config, "test", yaml,
	    strlen(yaml), &errors), 0);
	return config;
}

static void
reload_forgets_container(void)
{
	static struct router_reader router;
	struct backends_requests requests = { .router = &router };
	struct config *before = load_backend("container: box");
	struct config *after = load_backend("command: server");
	struct backends backends;
	uv_loop_t loop;

	CU_ASSERT_EQUAL_FATAL(uv_loop_init(&loop), 0);
	CU_ASSERT_EQUAL_FATAL(backends_start(&backends, &loop, before), 0);
	backends.entries[0].owner = (struct owner_watch){ .is_container = true,
		.store = "/volume" };
	backends_pace(&backends, before);
	backends_update(&backends, &requests, NULL);
	CU_ASSERT_STRING_EQUAL(backends.statuses[0].store, "/volume");
	backends_pace(&backends, after);
	backends_update(&backends, &requests, NULL);
	CU_ASSERT_PTR_NOT_EQUAL(backends.statuses[0].store,
	    backends.entries[0].owner.store);
	/* Stop before the loop runs, so that no probe is sent. */
	backends_stop(&backends);
	uv_run(&loop, UV_RUN_DEFAULT);
	CU_ASSERT_EQUAL(uv_loop_close(&loop), 0);
	config_free(before);
	config_free(after);
}

static void
only_deliberate_stop_is_published_as_one(void)
{
	struct backend_status status = { .state = DROVER_BACKEND_STATE_DOWN,
		.owner_state = DROVER_OWNER_STATE_STOPPING };
	struct owner_watch watch = { .current = true };

	CU_ASSERT_EQUAL(owner_watch_describe(&watch, &status),
	    DROVER_OWNER_STATE_STOPPING);
	watch.unrequested = true;
	CU_ASSERT_EQUAL(owner_watch_describe(&watch, &status),
	    DROVER_OWNER_STATE_STARTING);
	watch.removed = true;
	CU_ASSERT_EQUAL(owner_watch_describe(&watch, &status),
	    DROVER_OWNER_STATE_REMOVED);
}

static const struct suite_test tests[] = {
	{ "only a deliberate stop is published as one",
	    only_deliberate_stop_is_published_as_one },
	{ "a reload forgets a container", reload_forgets_container },
	{ "a late hold keeps a backend awake", late_hold_keeps_backend_awake },
	{ "a starting server is not reported as down",
	    starting_server_not_reported_down },
	{ "no address is probed twice", no_address_probed_twice },
};

SUITE_MAIN("core-backends", tests)
