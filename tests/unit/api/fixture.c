#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <CUnit/CUnit.h>

#include <drover/rows.h>

#include "fixture.h"

static const struct config *
config_of(void *context, const char **path)
{
	struct fixture *fixture = context;

	*path = "/etc/drover/drover.conf";
	return fixture->config;
}

static const struct cluster_state *
shared_of(void *context, enum reply *why, const char **detail)
{
	struct fixture *fixture = context;

	(void)why;
	(void)detail;
	return fixture->plain ? NULL : fixture->shared;
}

static struct state *
state_of(void *context)
{
	return ((struct fixture *)context)->state;
}

static int64_t
time_of(void *context)
{
	return ((struct fixture *)context)->now_ms;
}

/* Record the proposal without applying it.  It has passed authorization. */
static void
propose(void *context, struct entry *entry, api_done *done,
    void *done_context)
{
	struct api_outcome outcome = { .result.reply = REPLY_STALE_FACTS,
		.leader = "" };
	struct fixture *fixture = context;

	if (fixture->refusal.reply != 0)
		outcome.result = fixture->refusal;
	if (fixture->index != 0)
		outcome.result = (struct rules_result){ .reply = REPLY_OK,
			.index = fixture->index };
	fixture->proposed++;
	snprintf(fixture->actor, sizeof(fixture->actor), "%s",
	    entry->caller.name);
	fixture->role = (enum role)entry->caller.role;
	snprintf(fixture->origin, sizeof(fixture->origin), "%s",
	    entry->caller.origin);
	snprintf(fixture->request, sizeof(fixture->request), "%s",
	    entry->request);
	done(done_context, &outcome);
}

static bool
answers(void *context, enum api_scope scope)
{
	const struct fixture *fixture = context;

	return fixture->leader == NULL ||
	    (scope == API_SCOPE_MEMBER && !fixture->plain);
}

struct passed {
	api_passed	*done;
	void		*context;
	bool		 finished;
};

static void
performed(void *context, const void *bytes, size_t length)
{
	struct passed *passed = context;

	passed->finished = true;
	passed->done(passed->context, REPLY_OK, bytes, length);
}

/* Forward to the other fixture in this process, and wait for its response. */
static void
pass(void *context, enum api_scope scope, const void *bytes, size_t length,
    api_passed *done, void *done_context)
{
	struct passed passed = { done, done_context, false };
	struct fixture *fixture = context;

	(void)scope;
	fixture->passed++;
	if (fixture->unreachable != 0)
		done(done_context, fixture->unreachable, NULL, 0);
	else {
		CU_ASSERT_EQUAL_FATAL(api_perform(fixture->leader->api,
		    fixture->named == NULL ? "n3" : fixture->named,
		    bytes, length, performed, &passed), 0);
		while (!passed.finished)
			(void)uv_run(&fixture->leader->loop, UV_RUN_ONCE);
	}
}

static bool
trusts(void *context, const char *node)
{
	const struct fixture *fixture = context;

	return fixture->plain || strcmp(node, fixture->stranger) != 0;
}

static int64_t
age_of(void *context)
{
	return ((struct fixture *)context)->leader == NULL ? 0 : 3200;
}

static enum reply
reload_of(void *context, const struct api_reload *reload,
    const struct peer *peer, json_t **body)
{
	struct fixture *fixture = context;

	(void)peer;
	fixture->reload = *reload;
	fixture->reloads++;
	*body = NULL;
	return REPLY_OK;
}

static json_t *
cluster_of(void *context)
{
	(void)context;
	return json_pack("{s:n}", "state");
}

static void
guessed(void *context, const struct peer *peer, unsigned int count)
{
	(void)peer;
	(void)count;
	((struct fixture *)context)->guessed++;
}

static void *
copy(const void *row, size_t bytes)
{
	void *made = malloc(bytes);

	CU_ASSERT_PTR_NOT_NULL_FATAL(made);
	return memcpy(made, row, bytes);
}

void
fixture_account(struct fixture *fixture, const char *name, enum role role,
    int64_t expires_ms)
{
	struct row_account account = { .role = role };
	struct row_token row = { .expires_ms = expires_ms };
	unsigned char hash[DIGEST_BYTES];
	char token[128];

	snprintf(account.name, sizeof(account.name), "%s", name);
	snprintf(row.id, sizeof(row.id), "%s", name);
	snprintf(row.account, sizeof(row.account), "%s", name);
	snprintf(token, sizeof(token), "drover-%s-secret", name);
	CU_ASSERT_EQUAL_FATAL(digest(token, strlen(token), hash), 0);
	digest_text(hash, DIGEST_BYTES, row.hash);
	CU_ASSERT_EQUAL_FATAL(state_put(fixture->shared, ROW_TABLE_ACCOUNT,
	    copy(&account, sizeof(account))), 0);
	CU_ASSERT_EQUAL_FATAL(state_put(fixture->shared, ROW_TABLE_TOKEN,
	    copy(&row, sizeof(row))), 0);
}

void
fixture_register(struct fixture *fixture)
{
	struct row_node row = { .name = "n0" };

	CU_ASSERT_EQUAL_FATAL(state_put(fixture->shared, ROW_TABLE_NODE,
	    copy(&row, sizeof(row))), 0);
}

static void
open_state(struct fixture *fixture)
{
	struct state_report report;
	char path[96];

	snprintf(path, sizeof(path), "%s/state.db", fixture->directory);
	CU_ASSERT_EQUAL_FATAL(state_open(&fixture->state, path, &report), 0);
	fixture->shared = state_new();
	CU_ASSERT_PTR_NOT_NULL_FATAL(fixture->shared);
	state_set_meta(fixture->shared,
	    &(struct state_meta){ .feature_level = FEATURE_BEGIN + 1 });
	fixture_register(fixture);
}

static void
close_state(struct fixture *fixture)
{
	static const char *const ends[] = { "", "-wal", "-shm",
		"-lock" };
	char path[96];
	size_t i;

	state_close(fixture->state);
	state_drop(fixture->shared);
	for (i = 0; i < sizeof(ends) / sizeof(ends[0]); i++) {
		snprintf(path, sizeof(path), "%s/state.db%s",
		    fixture->directory, ends[i]);
		(void)unlink(path);
	}
}

static void
write_segment(struct fixture *fixture, const char *node)
{
	struct drover_node_row row;
	struct table_image *image;

	CU_ASSERT_EQUAL_FATAL(publisher_open(&fixture->publisher,
	    fixture->segment, node), 0);
	memset(&row, 0, sizeof(row));
	snprintf(row.name, sizeof(row.name), "%s", node);
	row.state = DROVER_NODE_STATE_UP;
	image = publisher_table(&fixture->publisher, DROVER_TABLE_NODE);
	table_image_begin(image);
	CU_ASSERT_EQUAL_FATAL(table_image_name(image, node, &row), 0);
	table_image_end(image, NULL, NULL);
	CU_ASSERT_EQUAL_FATAL(publisher_commit(&fixture->publisher), 0);
	publisher_heartbeat(&fixture->publisher);
}

static void
on_answer(void *context, const void *bytes, size_t length)
{
	struct passed_response answer;

	CU_ASSERT_EQUAL_FATAL(passed_reply_decode(bytes, length, &answer),
	    0);
	*(int *)context = answer.reply;
}

int
fixture_perform(struct fixture *fixture, void *bytes, size_t length)
{
	int reply = -1;

	CU_ASSERT_EQUAL(api_perform(fixture->api, "n3", bytes, length,
	    on_answer, &reply), 0);
	free(bytes);
	return reply;
}

int
fixture_passed(struct fixture *fixture, struct api_request *request,
    const char *target, const struct peer *caller)
{
	const char *why;
	size_t length;
	void *bytes;

	CU_ASSERT_EQUAL(request_set_target(request, target, strlen(target),
	    &why), 0);
	CU_ASSERT_EQUAL_FATAL(passed_request_encode(request, caller, "r1",
	    &bytes, &length), 0);
	return fixture_perform(fixture, bytes, length);
}

void
fixture_event(struct fixture *fixture, const char *text)
{
	struct drover_event event;

	publisher_event(&fixture->publisher, EVENT_CONFIG_RELOAD,
	    DROVER_SEVERITY_INFO,
	    "node/test", text, 1000000000, &event);
}

void
fixture_renew(struct fixture *fixture, const char *node)
{
	publisher_close(&fixture->publisher);
	CU_ASSERT_EQUAL_FATAL(unlink(fixture->segment), 0);
	write_segment(fixture, node);
}

static void
on_tick(uv_timer_t *timer)
{
	(void)timer;
}

void
fixture_open(struct fixture *fixture, const struct api_limits *limits)
{
	struct config_errors errors = { 0 };
	struct api_options options = {
		.loop = &fixture->loop,
		.directory = fixture->directory,
		.state_directory = fixture->directory,
		.provider = { .context = fixture, .config = config_of,
			.shared = shared_of, .state = state_of,
			.time_ms = time_of, .propose = propose,
			.answers = answers, .pass = pass, .trusts = trusts,
			.age_ms = age_of,
			.cluster = cluster_of, .guessed = guessed,
			.reload = reload_of },
		.limits = limits,
	};

	memset(fixture, 0, sizeof(*fixture));
	/* Ignore SIGPIPE, as every process that serves the API does. */
	signal(SIGPIPE, SIG_IGN);
	strcpy(fixture->directory, "/tmp/drover-api-XXXXXX");
	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(fixture->directory));
	snprintf(fixture->socket, sizeof(fixture->socket), "%s/core.sock",
	    fixture->directory);
	snprintf(fixture->segment, sizeof(fixture->segment), "%s/core.seg",
	    fixture->directory);
	fixture->stranger = "";
	CU_ASSERT_EQUAL_FATAL(config_load(&fixture->config, NULL, &errors),
	    0);
	open_state(fixture);
	write_segment(fixture, "one");
	fixture_event(fixture, "first");
	fixture_event(fixture, "second");
	fixture_event(fixture, "third");
	CU_ASSERT_EQUAL_FATAL(uv_loop_init(&fixture->loop), 0);
	uv_timer_init(&fixture->loop, &fixture->tick);
	uv_timer_start(&fixture->tick, on_tick, 5, 5);
	CU_ASSERT_EQUAL_FATAL(api_start(&fixture->api, &options), 0);
}

void
fixture_close(struct fixture *fixture)
{
	api_stop(fixture->api);
	uv_close((uv_handle_t *)&fixture->tick, NULL);
	uv_run(&fixture->loop, UV_RUN_DEFAULT);
	CU_ASSERT_EQUAL(uv_loop_close(&fixture->loop), 0);
	CU_ASSERT_NOT_EQUAL(access(fixture->socket, F_OK), 0);
	publisher_close(&fixture->publisher);
	config_free(fixture->config);
	close_state(fixture);
	unlink(fixture->segment);
	CU_ASSERT_EQUAL(rmdir(fixture->directory), 0);
}

void
client_open(struct client *client, const struct fixture *fixture)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };

	memset(client, 0, sizeof(*client));
	client->descriptor = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0);
	CU_ASSERT_NOT_EQUAL_FATAL(client->descriptor, -1);
	snprintf(address.sun_path, sizeof(address.sun_path), "%s",
	    fixture->socket);
	CU_ASSERT_EQUAL_FATAL(connect(client->descriptor,
	    (struct sockaddr *)&address, sizeof(address)), 0);
}

void
client_close(struct client *client)
{
	close(client->descriptor);
	free(client->text);
}

size_t
client_send(struct client *client, const char *bytes, size_t length)
{
	size_t done = 0;
	ssize_t sent;

	while (done < length) {
		sent = send(client->descriptor, bytes + done, length - done,
		    MSG_NOSIGNAL);
		if (sent <= 0)
			break;
		done += (size_t)sent;
	}
	return done;
}

void
client_say(struct client *client, const char *text)
{
	CU_ASSERT_EQUAL(client_send(client, text, strlen(text)),
	    strlen(text));
}

static void
client_read(struct client *client)
{
	ssize_t got;

	do {
		if (client->room - client->length < 4096) {
			client->room = client->room * 2 + 65536;
			client->text = realloc(client->text, client->room);
			CU_ASSERT_PTR_NOT_NULL_FATAL(client->text);
		}
		got = recv(client->descriptor, client->text + client->length,
		    client->room - client->length - 1, 0);
		if (got > 0)
			client->length += (size_t)got;
		client->text[client->length] = '\0';
	} while (got > 0);
	if (got == 0 || errno != EAGAIN)
		client->ended = true;
}

size_t
client_heard(struct client *client, const char *text)
{
	size_t count = 0;
	const char *at;

	client_read(client);
	for (at = client->text; (at = strstr(at, text)) != NULL; at++)
		count++;
	return count;
}

bool
client_ended(struct client *client)
{
	client_read(client);
	return client->ended;
}
