/*
 * Check the API's model and request lookups in the tables and the access log.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <drover/rows.h>

#include "../collect/loop_await.h"
#include "../suite.h"
#include "core/api/jobs.h"
#include "core/api/resources.h"
#include "fixture.h"
#include "lib/clock.h"
#include "lib/util.h"
#include "store/usage_db.h"
#include "text/openmetrics.h"

#define TAIL	" HTTP/1.1\r\nHost: x\r\n\r\n"
#define LINE(id, model)							\
	"{\"time\":\"2026-11-21T00:12:01.102Z\",\"id\":\"" id "\","	\
	"\"key\":\"shop\",\"path\":\"/api/chat\",\"model\":\"" model "\"," \
	"\"status\":200,\"state\":\"done\",\"node\":\"two\","		\
	"\"backend\":\"ollama\",\"attempts\":1,\"wait_ms\":12,"		\
	"\"duration_ms\":3100,\"tokens\":7}\n"

static void
put_rows(struct fixture *fixture)
{
	struct drover_route_row route = { .limit = 4 };
	struct drover_request_row request = { .status = 200 };
	struct table_image *image;

	snprintf(route.model, sizeof(route.model), "tiny:latest");
	snprintf(route.backend, sizeof(route.backend), "ollama");
	snprintf(request.id, sizeof(request.id), "one-7");
	snprintf(request.model, sizeof(request.model), "tiny");
	image = publisher_table(&fixture->publisher, DROVER_TABLE_ROUTE);
	table_image_begin(image);
	CU_ASSERT_EQUAL(table_image_name(image, "tiny", &route), 0);
	table_image_end(image, NULL, NULL);
	image = publisher_table(&fixture->publisher, DROVER_TABLE_REQUEST);
	table_image_begin(image);
	CU_ASSERT_EQUAL(table_image_name(image, "one-7", &request), 0);
	table_image_end(image, NULL, NULL);
	CU_ASSERT_EQUAL(publisher_commit(&fixture->publisher), 0);
}

static void
write_log(const char *path, const char *text)
{
	FILE *file = fopen(path, "we");

	CU_ASSERT_PTR_NOT_NULL_FATAL(file);
	fputs(text, file);
	fclose(file);
}

/* Send a GET on a new connection and check the status and part of the body. */
static void
ask(struct fixture *fixture, const char *path, const char *status,
    const char *part)
{
	struct client client;
	char text[256];

	client_open(&client, fixture);
	snprintf(text, sizeof(text), "GET /api/v1/%s" TAIL, path);
	client_say(&client, text);
	AWAIT(&fixture->loop, client_heard(&client, "\"reply\"") == 1);
	CU_ASSERT_EQUAL(client_heard(&client, status), 1);
	CU_ASSERT_EQUAL(client_heard(&client, part), 1);
	client_close(&client);
}

static void
model_found_by_any_of_names(void)
{
	struct fixture fixture;

	fixture_open(&fixture, NULL);
	put_rows(&fixture);
	ask(&fixture, "routes", "200 OK", "\"backend\":\"ollama\"");
	ask(&fixture, "routes/tiny", "200 OK", "\"backend\":\"ollama\"");
	ask(&fixture, "routes/Tiny%3Alatest", "200 OK", "\"id\":\"one-7\"");
	ask(&fixture, "routes/tiny%3A1b", "404", "NO_MODEL");
	ask(&fixture, "queues", "200 OK", "\"queues\":[]");
	ask(&fixture, "transfers", "200 OK", "\"transfers\":[]");
	fixture_close(&fixture);
}

static void
request_found_while_log_exists(void)
{
	struct fixture fixture;
	char log[128], former[128];

	fixture_open(&fixture, NULL);
	put_rows(&fixture);
	snprintf(log, sizeof(log), "%s/access.log", fixture.directory);
	snprintf(former, sizeof(former), "%s/access.log.1",
	    fixture.directory);
	ask(&fixture, "requests/one-7", "200 OK", "\"model\":\"tiny\"");
	/* The ID names node "one", which is not yet this node's name. */
	ask(&fixture, "requests/one-8", "404", "access log of one");
	free(fixture.config->node.name);
	fixture.config->node.name = strdup("one");
	ask(&fixture, "requests/one-8", "404", "NO_REQUEST");
	write_log(former, LINE("one-8", "old") LINE("one-9", "old"));
	write_log(log, LINE("one-9", "new") LINE("one-10", "new"));
	ask(&fixture, "requests/one-8", "200 OK", "\"model\":\"old\"");
	ask(&fixture, "requests/one-9", "200 OK", "\"model\":\"new\"");
	ask(&fixture, "requests/one-9", "200 OK",
	    "\"started\":1795219921102000000");
	ask(&fixture, "requests/one-9", "200 OK",
	    "\"backend_node\":\"two\"");
	ask(&fixture, "requests/one-1", "404", "NO_REQUEST");
	unlink(log);
	unlink(former);
	fixture_close(&fixture);
}

static void
await_release(void *context)
{
	uv_sem_wait(context);
}

static void
on_released(void *context, bool ran)
{
	CU_ASSERT_TRUE(ran);
	uv_sem_destroy(context);
}

static void
report_delays_no_search(void)
{
	uv_sem_t release;
	struct api_job report = { .context = &release, .run = await_release,
		.done = on_released };
	struct fixture fixture;

	fixture_open(&fixture, NULL);
	put_rows(&fixture);
	free(fixture.config->node.name);
	fixture.config->node.name = strdup("one");
	CU_ASSERT_EQUAL_FATAL(uv_sem_init(&release, 0), 0);
	CU_ASSERT_FATAL(api_job_add(fixture.api, API_QUEUE_REPORTS, &report));
	ask(&fixture, "requests/one-8", "404", "NO_REQUEST");
	ask(&fixture, "requests?failed=yes", "200 OK", "\"requests\"");
	uv_sem_post(&release);
	fixture_close(&fixture);
}

/* The loop must serve other requests while the audit log is being read. */
static void
audit_is_read_outside_loop(void)
{
	uv_sem_t release;
	struct api_job search = { .context = &release, .run = await_release,
		.done = on_released };
	struct fixture fixture;
	struct client client;

	fixture_open(&fixture, NULL);
	CU_ASSERT_EQUAL_FATAL(uv_sem_init(&release, 0), 0);
	CU_ASSERT_FATAL(api_job_add(fixture.api, API_QUEUE_HISTORY, &search));
	client_open(&client, &fixture);
	client_say(&client, "GET /api/v1/audit?actor=anna" TAIL);
	AWAIT(&fixture.loop, search.next != NULL ||
	    client_heard(&client, "HTTP") > 0);
	ask(&fixture, "audit?limit=x", "400 Bad", "BAD_FIELD");
	CU_ASSERT_EQUAL(client_heard(&client, "HTTP"), 0);
	uv_sem_post(&release);
	AWAIT(&fixture.loop, client_heard(&client, "\"audit\":[]") == 1);
	CU_ASSERT_EQUAL(client_heard(&client, "\"next_before\":0"), 1);
	client_close(&client);
	fixture_close(&fixture);
}

/* Store a request of the node "one" that arrived some hours ago. */
static void
store_request(const struct fixture *fixture, const char *id, int hours)
{
	struct usage_db db = { .directory = fixture->directory, .node = "one" };
	json_t *file = json_pack("{s:i, s:[{s:s, s:s, s:s, s:I}]}", "version",
	    1, "requests", "id", id, "node", "one", "state", "failed",
	    "started", (json_int_t)(clock_ns(CLOCK_REALTIME) -
	    hours * NS_PER_S * 3600));

	usage_db_begin(&db, 0);
	usage_db_add(&db, id, file);
	CU_ASSERT(usage_db_commit(&db));
	usage_db_close(&db);
	json_decref(file);
}

static void
history_is_searched_on_request(void)
{
	static const char *const files[] = { "", "-wal", "-shm" };
	struct fixture fixture;
	char path[128];

	fixture_open(&fixture, NULL);
	free(fixture.config->node.name);
	fixture.config->node.name = strdup("one");
	ask(&fixture, "requests?limit=5", "200 OK", "cannot read its usage");
	store_request(&fixture, "one-1", 7 * 24 + 1);
	store_request(&fixture, "one-2", 7 * 24 - 1);
	store_request(&fixture, "one-3", 1);
	ask(&fixture, "requests", "200 OK", "\"requests\":[]");
	ask(&fixture, "requests?since=2h", "200 OK", "\"id\":\"one-");
	ask(&fixture, "requests?until=2h", "200 OK", "\"id\":\"one-");
	ask(&fixture, "requests?limit=1", "200 OK", "\"more\":true");
	ask(&fixture, "requests?limit=2", "200 OK", "\"more\":false");
	ask(&fixture, "requests?failed=yes&node=two", "200 OK",
	    "\"requests\":[]");
	store_request(&fixture, "one-4", 0);
	ask(&fixture, "requests?since=1m&until=today", "200 OK", "\"one-4\"");
	ask(&fixture, "requests?since=1h&until=2h", "400 Bad", "not be later");
	ask(&fixture, "requests?since=never", "400 Bad", "BAD_FIELD");
	ask(&fixture, "requests/one-2", "200 OK", "\"state\":\"failed\"");
	ask(&fixture, "requests/one-1", "404", "NO_REQUEST");
	for (size_t i = 0; i < ARRAY_SIZE(files); i++) {
		snprintf(path, sizeof(path), "%s/usage.db%s", fixture.directory,
		    files[i]);
		unlink(path);
	}
	fixture_close(&fixture);
}

static void
last_complete_log_line_returned(void)
{
	char path[] = "/tmp/drover-trace-XXXXXX", *line;
	int fd = mkstemp(path);

	CU_ASSERT_NOT_EQUAL_FATAL(fd, -1);
	close(fd);
	CU_ASSERT_PTR_NULL(trace_line(path, "a"));
	write_log(path, "{\"id\":\"a\",\"n\":1}\n{\"id\":\"a\",\"n\":2}\n"
	    "{\"id\":\"b\"}\n{\"id\":\"c\"");
	line = trace_line(path, "a");
	CU_ASSERT_PTR_NOT_NULL_FATAL(line);
	CU_ASSERT_STRING_EQUAL(line, "{\"id\":\"a\",\"n\":2}");
	free(line);
	CU_ASSERT_PTR_NULL(trace_line(path, "c"));
	CU_ASSERT_PTR_NULL(trace_line(path, ""));
	CU_ASSERT_PTR_NULL(trace_line(path, "a\",\"n\":1,\"x\":\""));
	unlink(path);
	CU_ASSERT_PTR_NULL(trace_line(path, "a"));
}

/* The lookup finishes after the client has left and the server has stopped. */
static void
lookup_may_outlive_client(void)
{
	struct fixture fixture;
	struct client client;
	char log[128];

	fixture_open(&fixture, NULL);
	snprintf(log, sizeof(log), "%s/access.log", fixture.directory);
	write_log(log, LINE("one-9", "new"));
	client_open(&client, &fixture);
	client_say(&client, "GET /api/v1/requests/one-9" TAIL);
	uv_run(&fixture.loop, UV_RUN_ONCE);
	client_close(&client);
	unlink(log);
	fixture_close(&fixture);
}

static void
invalid_note_filter_matches_nothing(void)
{
	struct row_note *note = calloc(1, sizeof(*note));
	struct fixture fixture;

	CU_ASSERT_PTR_NOT_NULL_FATAL(note);
	*note = (struct row_note){ .id = 1, .object = "n1", .text = "loud" };
	fixture_open(&fixture, NULL);
	CU_ASSERT_EQUAL(state_put(fixture.shared, ROW_TABLE_NOTE, note), 0);
	ask(&fixture, "notes", "200 OK", "loud");
	ask(&fixture, "notes?object=n1", "200 OK", "loud");
	ask(&fixture, "notes?object=n2%0D", "200 OK", "\"notes\":[]");
	fixture_close(&fixture);
}

static void
first_action_awaits_the_registration(void)
{
	struct fixture fixture;
	struct client client;

	for (int registers = 0; registers <= 1; registers++) {
		fixture_open(&fixture, NULL);
		state_drop(fixture.shared);
		fixture.shared = state_new();
		client_open(&client, &fixture);
		client_say(&client, "POST /api/v1/nodes/n1/drain HTTP/1.1\r\n"
		    "Host: x\r\nContent-Type: application/json\r\n"
		    "Content-Length: 14\r\n\r\n{\"reason\":\"a\"}");
		ask(&fixture, "notes", "200 OK", "\"notes\":[]");
		CU_ASSERT_EQUAL(client_heard(&client, "HTTP/1.1 "), 0);
		if (registers)
			fixture_register(&fixture);
		else
			fixture.now_ms = 10000;
		AWAIT(&fixture.loop, client_heard(&client, "HTTP/1.1 ") == 1);
		client_close(&client);
		fixture_close(&fixture);
	}
}

static void
metrics_omit_long_ended_faults(void)
{
	const int64_t now_ns = clock_ns(CLOCK_REALTIME);
	const struct drover_fault_row faults[] = { { .id = 1 },
		{ .id = 2, .ended = now_ns - 3000 * NS_PER_S },
		{ .id = 3, .ended = now_ns - 4000 * NS_PER_S } };
	const void *rows[] = { &faults[0], &faults[1], &faults[2] };
	struct drover_table described;
	struct drover_column state;
	struct drover_segment *segment;
	struct fixture fixture;
	char text[8192] = "";
	FILE *stream = fmemopen(text, sizeof(text), "w");

	fixture_open(&fixture, NULL);
	CU_ASSERT_FATAL(drover_segment_attach(&segment, fixture.segment) == 0);
	(void)drover_table_describe(segment, DROVER_TABLE_FAULT, &described);
	(void)drover_column_find(segment, DROVER_TABLE_FAULT, "state", &state);
	openmetrics_rows(stream, OPENMETRICS_1, segment,
	    &(struct openmetrics_table){ .table = &described, .columns = &state,
	    .count = 1, .rows = rows, .row_count = ARRAY_SIZE(rows) });
	fclose(stream);
	CU_ASSERT_PTR_NOT_NULL(strstr(text, "id=\"1\""));
	CU_ASSERT_PTR_NOT_NULL(strstr(text, "id=\"2\""));
	CU_ASSERT_PTR_NULL(strstr(text, "id=\"3\""));
	drover_segment_detach(segment);
	fixture_close(&fixture);
}

static const struct suite_test tests[] = {
	{ "metrics omit faults that ended long ago",
	    metrics_omit_long_ended_faults },
	{ "the first action awaits the registration",
	    first_action_awaits_the_registration },
	{ "an invalid note filter matches nothing",
	    invalid_note_filter_matches_nothing },
	{ "a model is found by any of its names", model_found_by_any_of_names },
	{ "a request is found while its log exists",
	    request_found_while_log_exists },
	{ "a long report delays no search", report_delays_no_search },
	{ "the audit log is read outside the loop",
	    audit_is_read_outside_loop },
	{ "the history is searched on request",
	    history_is_searched_on_request },
	{ "the last complete log line is returned",
	    last_complete_log_line_returned },
	{ "a lookup may outlive its client", lookup_may_outlive_client },
};

SUITE_MAIN("api-served", tests)
