/*
 * Test which responses are kept for resumption on another backend, and what
 * happens when a backend rejects drover's key or is slow to accept.
 */
#include <arpa/inet.h>
#include <fcntl.h>
#include <math.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "../scratch.h"
#include "../suite.h"
#include "config/config.h"
#include "protocol/resume.h"
#include "router/engine/client.h"
#include "router/engine/request.h"
#include "router/engine/shared_state.h"
#include "router/engine/worker.h"
#include "router/proxy/chat_lookup.h"
#include "router/proxy/forward.h"
#include "router/proxy/forward_phases.h"
#include "router/upstream/subrequest.h"
#include "router/upstream/upstream.h"
#include "worker_fixture.h"

/* Return whether a chat response of this length (-1 if unknown) is kept. */
static bool
is_kept(int64_t length)
{
	static struct config config = { .router.resume = true };
	static struct router router;
	static struct worker worker = { .router = &router,
		.config = &config };
	static struct request request = {
		.head.path = "/api/chat", .body.data = "{}", .body.bytes = 2,
		.ticket.streams = true };
	struct forward forward = { .request = &request, .worker = &worker,
		.framed = true, .status = 200, .length = length };
	bool kept;

	forward_resume_begin(&forward);
	kept = forward.resume != NULL;
	resume_free(forward.resume);
	return kept;
}

static void
response_of_known_length_not_kept_for_resuming(void)
{
	CU_ASSERT_TRUE(is_kept(-1));
	CU_ASSERT_FALSE(is_kept(100));
}

/* Whether the request comes from the router of another node. */
static bool from_peer;
/* The error sent to the client, captured in place of response.c. */
static int refused;
static enum drover_request_outcome refused_outcome;
static char refusal[SCHEDULE_WHY_BYTES];

void	__wrap_response_fail(struct request *request, int status,
	    enum drover_request_outcome outcome, const char *why);

void
__wrap_response_fail(struct request *request, int status,
    enum drover_request_outcome outcome, const char *why)
{
	(void)request;
	refused_outcome = outcome;
	refused = status;
	snprintf(refusal, sizeof(refusal), "%s", why);
}

/*
 * Dispatch a request and simulate a response with this status.  Returns the
 * number of attempts.
 */
static unsigned int
ask(struct worker *worker, int status)
{
	static struct request request;
	static struct forward forward;
	const struct http_response_head head = { .status = status, .lines = "",
		.type = "application/json", .length = -1 };

	request = (struct request){ .head.target = "/v1/chat/completions",
		.forward = &forward, .worker = worker,
		.caller = { .peer = from_peer },
		.head.method = "POST", .head.path = "/v1/chat/completions",
		.ticket = { .model = "m", .kinds = SCHEDULE_ANY,
		.class = SCHEDULE_NORMAL, .deadline_ms = INT64_MAX,
		.context = &request.routing.waiter } };
	forward = (struct forward){ .request = &request, .worker = worker,
		.ticket = &request.ticket };
	refused = 0;
	CU_ASSERT_EQUAL_FATAL(dispatch_submit(&forward), TICKET_RUNS);
	forward_events.response.head(&forward, &head);
	/* Only a response that is held back as a failure needs a body. */
	if (forward.is_error) {
		forward_events.response.part(&forward, "{}", 2);
		forward_events.done(&forward);
	}
	CU_ASSERT(refused == 0 ||
	    refused_outcome == DROVER_REQUEST_OUTCOME_BACKEND_FAILED);
	forward_reset(&forward);
	return request.ticket.result.attempts;
}

static unsigned int
ask_with_key(const char *key_file, unsigned int backends, int status)
{
	struct config *config = make_config(key_file);
	struct worker *worker = open_worker(config, backends, NULL);
	unsigned int tried = ask(worker, status);

	close_worker(worker);
	config_free(config);
	return tried;
}

static void
write_key(const char *path, const char *key)
{
	FILE *file = fopen(path, "w");

	CU_ASSERT_PTR_NOT_NULL_FATAL(file);
	fprintf(file, "%s\n", key);
	fclose(file);
}

static void
make_key_file(char directory[SCRATCH_BYTES], char path[SCRATCH_BYTES + 8])
{
	scratch_make(directory, "drover-forward");
	snprintf(path, SCRATCH_BYTES + 8, "%s/key", directory);
	write_key(path, "sesame");
}

static void
rejected_backend_key_not_blamed_on_client(void)
{
	char directory[SCRATCH_BYTES], path[SCRATCH_BYTES + 8];

	make_key_file(directory, path);
	CU_ASSERT_EQUAL(ask_with_key(path, 1, 401), 1);
	CU_ASSERT_EQUAL(refused, 503);
	CU_ASSERT_STRING_EQUAL(refusal, "a on n1 refuses the key that drover "
	    "sends");
	CU_ASSERT_EQUAL(ask_with_key(path, 1, 403), 1);
	CU_ASSERT_EQUAL(refused, 503);
	/* The other router would interpret 503 as a lack of free slots. */
	from_peer = true;
	CU_ASSERT_EQUAL(ask_with_key(path, 1, 401), 1);
	CU_ASSERT_EQUAL(refused, 502);
	from_peer = false;
	/* The second backend is tried, but it is unreachable. */
	CU_ASSERT_EQUAL(ask_with_key(path, 2, 401), 2);
	/*
	 * If drover has no key for the backend, the client gets the response.
	 */
	CU_ASSERT_EQUAL(ask_with_key("", 2, 401), 1);
	CU_ASSERT_EQUAL(refused, 0);
	scratch_remove(directory);
}

/*
 * Return whether a request is still on its first backend after this wait.  The
 * loop does not run meanwhile, so the connection is never established.
 */
static bool
keeps_connecting(unsigned int backends, uint64_t waited_ms)
{
	static struct request request;
	struct sockaddr_in address;
	int listener = bind_loopback(&address, true);
	struct config *config = make_config("");
	struct worker *worker;
	bool keeps;

	worker = open_worker(config, backends, &address);
	request = (struct request){ .worker = worker, .model = "m",
		.head = { .method = "POST", .target = "/", .path = "/" },
		.body.data = "", .dialect = DIALECT_OPENAI,
		.ticket.class = SCHEDULE_NORMAL };
	phase_run(&request, PHASE_SCHEDULE);
	CU_ASSERT_PTR_NOT_NULL_FATAL(request.forward->outgoing);
	worker->loop.time += waited_ms;
	request.forward_ops->poll(request.forward);
	keeps = request.forward->outgoing != NULL &&
	    request.ticket.result.attempts == 1;
	forward_free(request.forward);
	close_worker(worker);
	config_free(config);
	close(listener);
	return keeps;
}

static void
only_replica_gets_longer_to_accept(void)
{
	CU_ASSERT_FALSE(keeps_connecting(2, 3000));
	CU_ASSERT_TRUE(keeps_connecting(1, 8000));
	CU_ASSERT_FALSE(keeps_connecting(1, 15000));
}

static bool
polls_key(struct backend_keys *keys, const char *wanted)
{
	char key[KEY_FILE_BYTES];

	backend_keys_poll(keys);
	backend_keys_get(keys, "a", key);
	return strcmp(key, wanted) == 0;
}

static void
changed_key_file_is_reread(void)
{
	static struct backend_keys keys;
	char directory[SCRATCH_BYTES], path[SCRATCH_BYTES + 8];
	struct config *config;
	struct rlimit files;
	struct stat before;

	make_key_file(directory, path);
	config = make_config(path);
	backend_keys_init(&keys);
	CU_ASSERT_EQUAL(backend_keys_change(&keys, config), 0);

	/* "cp -p" can leave the modification time as it was. */
	CU_ASSERT_EQUAL(stat(path, &before), 0);
	write_key(path, "barley-corn");
	CU_ASSERT_EQUAL(utimensat(AT_FDCWD, path,
	    (struct timespec[]){ before.st_atim, before.st_mtim }, 0), 0);
	CU_ASSERT_TRUE(polls_key(&keys, "barley-corn"));

	/* The file changes while the router has no descriptor to read it. */
	write_key(path, "rye");
	CU_ASSERT_EQUAL_FATAL(getrlimit(RLIMIT_NOFILE, &files), 0);
	CU_ASSERT_EQUAL(setrlimit(RLIMIT_NOFILE,
	    &(struct rlimit){ 0, files.rlim_max }), 0);
	backend_keys_poll(&keys);
	CU_ASSERT_EQUAL(setrlimit(RLIMIT_NOFILE, &files), 0);
	CU_ASSERT_TRUE(polls_key(&keys, "rye"));
	write_key(path, "API_KEY = oats");
	CU_ASSERT_TRUE(polls_key(&keys, "rye"));
	config_free(config);
	scratch_remove(directory);
}

/* No supervisor runs here, so the periodic request for a copy fails. */
static void
hidden_key_survives_failed_reread(void)
{
	static struct backend_keys keys;
	char directory[SCRATCH_BYTES], path[SCRATCH_BYTES + 8];
	uid_t user = geteuid();
	struct config *config;

	make_key_file(directory, path);
	config = make_config(path);
	backend_keys_init(&keys);
	CU_ASSERT_EQUAL(backend_keys_change(&keys, config), 0);
	CU_ASSERT_EQUAL(chmod(directory, 0), 0);
	/* Root ignores permissions, and has no other user in some sandboxes. */
	if (user != 0 || seteuid(65534) == 0) {
		CU_ASSERT_TRUE(polls_key(&keys, "sesame"));
		CU_ASSERT_EQUAL(seteuid(user), 0);
	}
	/* A file that is known to be missing still withdraws the key. */
	CU_ASSERT_EQUAL(chmod(directory, 0700), 0);
	CU_ASSERT_EQUAL(unlink(path), 0);
	CU_ASSERT_TRUE(polls_key(&keys, ""));
	config_free(config);
	scratch_remove(directory);
}

static void
host_does_not_share_key_of_local_namesake(void)
{
	char directory[SCRATCH_BYTES], path[SCRATCH_BYTES + 8];
	struct config *config;
	struct worker *worker;

	make_key_file(directory, path);
	config = make_config(path);
	worker = open_worker(config, 1, NULL);
	strcpy(worker->router->dispatch.upstreams[0].watcher, "n1");
	/* No key was sent, so the client gets the server's own response. */
	CU_ASSERT_EQUAL(ask(worker, 401), 1);
	CU_ASSERT_EQUAL(refused, 0);
	close_worker(worker);
	config_free(config);
	scratch_remove(directory);
}

static void
on_response(void *status, const struct subrequest_response *response)
{
	*(int *)status = response->error != 0 ? response->error :
	    response->status;
}

/* An example is "localhost" with a server that listens only on ::1. */
static void
connection_to_second_address_is_reused(void)
{
	const struct subrequest_options query = { .target = { "n1", "a" },
		.method = "GET", .path = "/" };
	struct sockaddr_in first, second;
	int refuser = bind_loopback(&first, false);
	int listener = bind_loopback(&second, true), server, status = 0;
	const struct subrequest_events events = { .done = on_response,
		.context = &status };
	struct config *config = make_config("");
	struct worker *worker = open_worker(config, 1, &first);
	struct upstream *upstream = worker->router->dispatch.upstreams;
	struct subrequest *next;

	memcpy(&upstream->addresses[upstream->address_count++], &second,
	    sizeof(second));
	(void)subrequest_start(worker, &query, UINT64_MAX, &events);
	server = await_request(worker, listener);
	send_text(server, "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
	while (status == 0)
		(void)uv_run(&worker->loop, UV_RUN_ONCE);
	CU_ASSERT_EQUAL(worker->kept_count, 1);
	next = subrequest_start(worker, &query, UINT64_MAX, &events);
	CU_ASSERT_EQUAL(worker->kept_count, 0);
	subrequest_stop(next);
	upstream_sweep(worker, true);
	close_worker(worker);
	config_free(config);
	close(server);
	close(listener);
	close(refuser);
}

static void
ignore_head(struct request *request, const struct httpd_reply *reply)
{
	(void)request;
	(void)reply;
}

static void
ignore_part(struct request *request, const char *bytes, size_t length)
{
	(void)request;
	(void)bytes;
	(void)length;
}

/* Send an event, and return whether the route has a time to first token. */
static bool
is_timed_after(struct request *request, int server, const char *event)
{
	uint32_t events = request->forward->activity.events;
	struct worker *worker = request->worker;
	struct schedule_route route;

	send_text(server, event);
	while (request->forward->activity.events == events)
		(void)uv_run(&worker->loop, UV_RUN_ONCE);
	CU_ASSERT_TRUE_FATAL(schedule_route(worker->router->dispatch.schedule,
	    0, &route, dispatch_now_ms()));
	return !isnan(route.ttft_p50);
}

static int
cause_after(struct request *request, uint64_t silent_ms)
{
	struct drover_request_row row = { .tokens = 1 };

	request->worker->loop.time += silent_ms;
	request->forward_ops->describe(request->forward, &row);
	return row.cause;
}

static void
route_does_not_take_role_for_first_token(void)
{
	static const struct response_filter sink = { .begin = ignore_head,
		.write = ignore_part };
	static struct request request;
	static struct client client;
	struct sockaddr_in address;
	int listener = bind_loopback(&address, true), server;
	struct config *config = make_config("");
	struct worker *worker = open_worker(config, 1, &address);

	client.worker = worker;
	/* The response to a part goes only to its filter. */
	request = (struct request){ .worker = worker, .client = &client,
		.part = (void *)&client, .filter = &sink, .model = "m",
		.head = { .method = "POST", .target = "/", .path = "/" },
		.body.data = "", .dialect = DIALECT_OPENAI,
		.ticket.class = SCHEDULE_NORMAL };
	phase_run(&request, PHASE_SCHEDULE);
	server = await_request(worker, listener);
	send_text(server,
	    "HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\n\r\n");
	CU_ASSERT_FALSE(is_timed_after(&request, server, "data: {\"choices\":"
	    "[{\"delta\":{\"role\":\"assistant\",\"content\":\"\"}}]}\n\n"));
	CU_ASSERT_TRUE(is_timed_after(&request, server, "data: {\"choices\":"
	    "[{\"delta\":{\"content\":\"Hello\"}}]}\n\n"));
	/* The row shows a long silence, so that the stream has no speed. */
	CU_ASSERT_EQUAL(cause_after(&request, 0), DROVER_DELAY_UNRECORDED);
	CU_ASSERT_EQUAL(cause_after(&request, 10000), DROVER_DELAY_UNKNOWN);
	request.forward->paused = true;
	CU_ASSERT_EQUAL(cause_after(&request, 0), DROVER_DELAY_CLIENT);
	forward_free(request.forward);
	close_worker(worker);
	config_free(config);
	close(server);
	close(listener);
}

static void
model_lookup_includes_local_backend_of_large_cluster(void)
{
	static struct request request;
	struct catalog_backend backend = { .kind = SCHEDULE_OLLAMA,
		.responsive = true, .target.backend = "a" };
	struct sockaddr_in address;
	struct pollfd listener = { bind_loopback(&address, true), POLLIN, 0 };
	struct config *config = make_config("");
	struct worker *worker = open_worker(config, 1, &address);
	struct catalog catalog = { 0 };

	/* The catalog is sorted by node, so this node, n1, is the last. */
	for (int i = 0; i <= 100; i++) {
		snprintf(backend.target.node, sizeof(backend.target.node),
		    i < 100 ? "m%d" : "n1", i);
		CU_ASSERT_EQUAL(catalog_add_backend(&catalog, &backend), 0);
	}
	CU_ASSERT_EQUAL_FATAL(shared_state_make(&worker->router->shared), 0);
	shared_state_set_catalog(worker->router->shared, &catalog);
	request = (struct request){ .worker = worker, .model = "new" };
	CU_ASSERT_TRUE_FATAL(model_lookup_start(&request, NULL, NULL));
	CU_ASSERT_EQUAL(poll(&listener, 1, 10000), 1);
	request.gone(&request);
	close_worker(worker);
	config_free(config);
	close(listener.fd);
}

static void
chat_lookup_takes_no_lock_on_single_node(void)
{
	static struct request request;
	struct config *config = make_config("");
	struct worker *worker = open_worker(config, 2, NULL);
	uv_mutex_t *mutex = &worker->router->dispatch.mutex;
	pthread_mutexattr_t checked;

	/* libuv aborts if a mutex of this type is locked twice. */
	pthread_mutexattr_init(&checked);
	pthread_mutexattr_settype(&checked, PTHREAD_MUTEX_ERRORCHECK);
	pthread_mutex_destroy(mutex);
	pthread_mutex_init(mutex, &checked);
	pthread_mutexattr_destroy(&checked);
	request = (struct request){ .worker = worker, .ticket = { .model = "m",
		.chat = 7, .continues_chat = true, .replies = 1 } };
	uv_mutex_lock(mutex);
	CU_ASSERT_EQUAL(chat_lookup_phase(&request), PHASE_NEXT);
	uv_mutex_unlock(mutex);
	close_worker(worker);
	config_free(config);
}

static void
connect_timeout_tries_second_address(void)
{
	static struct request request;
	struct sockaddr_in first, second;
	int silent = bind_loopback(&first, true);
	int listener = bind_loopback(&second, true);
	struct config *config = make_config("");
	struct worker *worker = open_worker(config, 1, &first);
	struct upstream *upstream = worker->router->dispatch.upstreams;

	memcpy(&upstream->addresses[upstream->address_count++], &second,
	    sizeof(second));
	request = (struct request){ .worker = worker, .model = "m",
		.head = { .method = "POST", .target = "/", .path = "/" },
		.body.data = "", .dialect = DIALECT_OPENAI,
		.ticket.class = SCHEDULE_NORMAL };
	phase_run(&request, PHASE_SCHEDULE);
	/* The loop does not run, so the first attempt stays pending. */
	worker->loop.time += 15000;
	request.forward_ops->poll(request.forward);
	CU_ASSERT_FATAL(request.forward->outgoing != NULL &&
	    request.ticket.result.attempts == 1);
	close(await_request(worker, listener));
	forward_free(request.forward);
	close_worker(worker);
	config_free(config);
	close(listener);
	close(silent);
}

static void
subrequest_tries_second_address(void)
{
	const struct subrequest_options query = { .target = { "n1", "a" },
		.method = "GET", .path = "/" };
	struct sockaddr_in first, second;
	int silent = bind_loopback(&first, true), status = 0;
	int listener = bind_loopback(&second, true);
	int filler = socket(AF_INET, SOCK_STREAM, 0);
	const struct subrequest_events events = { .done = on_response,
		.context = &status };
	struct config *config = make_config("");
	struct worker *worker = open_worker(config, 1, &first);
	struct upstream *upstream = worker->router->dispatch.upstreams;

	memcpy(&upstream->addresses[upstream->address_count++], &second,
	    sizeof(second));
	/* A listener with a full backlog drops packets. */
	CU_ASSERT_FATAL(filler >= 0 && listen(silent, 0) == 0 &&
	    connect(filler, (struct sockaddr *)&first, sizeof(first)) == 0);
	(void)subrequest_start(worker, &query, 200, &events);
	while (status == 0)
		(void)uv_run(&worker->loop, UV_RUN_ONCE);
	CU_ASSERT_EQUAL(poll(&(struct pollfd){ .fd = listener,
	    .events = POLLIN }, 1, 10000), 1);
	close_worker(worker);
	config_free(config);
	close(filler);
	close(listener);
	close(silent);
}

/* A peer's header can hold a name of any length. */
static void
long_name_does_not_select_backend_by_its_start(void)
{
	struct upstream known = { .node = "n1", .address_count = 1 }, found;
	struct dispatch dispatch = { .upstreams = &known, .upstream_count = 1 };
	char name[SCHEDULE_NAME_BYTES + 1] = "";

	uv_mutex_init(&dispatch.mutex);
	memset(name, 'b', SCHEDULE_NAME_BYTES - 1);
	memcpy(known.backend, name, sizeof(known.backend));
	CU_ASSERT_TRUE(dispatch_upstream(&dispatch, "n1", name, &found));
	name[SCHEDULE_NAME_BYTES - 1] = 'x';
	CU_ASSERT_FALSE(dispatch_upstream(&dispatch, "n1", name, &found));
	uv_mutex_destroy(&dispatch.mutex);
}

static const struct suite_test tests[] = {
	{ "a long name does not select a backend by its start",
	    long_name_does_not_select_backend_by_its_start },
	{ "a subrequest tries the second address",
	    subrequest_tries_second_address },
	{ "a connect timeout tries the second address",
	    connect_timeout_tries_second_address },
	{ "a chat lookup takes no lock on a single node",
	    chat_lookup_takes_no_lock_on_single_node },
	{ "a model lookup includes the local backend of a large cluster",
	    model_lookup_includes_local_backend_of_large_cluster },
	{ "a route does not take a role for the first token",
	    route_does_not_take_role_for_first_token },
	{ "a connection to the second address is reused",
	    connection_to_second_address_is_reused },
	{ "a host does not share the key of a local backend of its name",
	    host_does_not_share_key_of_local_namesake },
	{ "a changed key file is reread",
	    changed_key_file_is_reread },
	{ "a key in a closed directory survives a failed reread",
	    hidden_key_survives_failed_reread },
	{ "the only replica gets longer to accept a connection",
	    only_replica_gets_longer_to_accept },
	{ "a rejected backend key is not blamed on the client",
	    rejected_backend_key_not_blamed_on_client },
	{ "a response of known length is not kept for resuming",
	    response_of_known_length_not_kept_for_resuming },
};

SUITE_MAIN("router-forward", tests)
