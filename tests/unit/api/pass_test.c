/*
 * Check request forwarding between nodes, using two API servers in one
 * process.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "../collect/loop_await.h"
#include "../loop_clock.h"
#include "../suite.h"
#include "api/passed.h"
#include "fixture.h"

#define DRAIN	"/api/v1/nodes/n1/drain"

/* "here" forwards to "there", which is the leader. */
struct pair {
	struct fixture	 here;
	struct fixture	 there;
};

static void
pair_open(struct pair *pair)
{
	struct api_limits limits = api_limits_usual;

	/* With a zero timeout, forwarding is attempted only once. */
	limits.pass_ms = 0;
	limits.guess_wait_ms = 1;
	fixture_open(&pair->here, &limits);
	fixture_open(&pair->there, &limits);
	pair->here.leader = &pair->there;
}

static void
pair_close(struct pair *pair)
{
	fixture_close(&pair->here);
	fixture_close(&pair->there);
}

static void
say(struct client *client, const struct fixture *fixture,
    const char *method, const char *path, const char *token,
    const char *body)
{
	char text[1024];

	snprintf(text, sizeof(text), "%s %s HTTP/1.1\r\nHost: x\r\n"
	    "Connection: close\r\n%s%s%s", method, path,
	    token[0] != '\0' ? "Authorization: Bearer " : "", token,
	    token[0] != '\0' ? "\r\n" : "");
	if (body[0] != '\0')
		snprintf(text + strlen(text), sizeof(text) - strlen(text),
		    "Content-Type: application/json\r\nContent-Length: %zu"
		    "\r\n", strlen(body));
	snprintf(text + strlen(text), sizeof(text) - strlen(text),
	    "\r\n%s", body);
	client_open(client, fixture);
	client_say(client, text);
}

/* Send a request, check that the response contains text and return its code. */
static int
ask(struct fixture *fixture, const char *method, const char *path,
    const char *token, const char *body, const char *text)
{
	struct client client;
	const char *number;
	int reply;

	say(&client, fixture, method, path, token, body);
	AWAIT(&fixture->loop, client_ended(&client));
	CU_ASSERT_TRUE(client_heard(&client, text) > 0);
	number = strstr(client.text, "Drover-Reply: ");
	reply = number == NULL ? -1 : atoi(number + 14);
	client_close(&client);
	return reply;
}

static void
the_leader_performs_an_act_for_its_caller(void)
{
	struct pair pair;
	char origin[65];

	pair_open(&pair);
	CU_ASSERT_EQUAL(ask(&pair.here, "POST", DRAIN, "",
	    "{\"reason\":\"new fans\",\"request\":\"r1\"}",
	    "STALE_FACTS"), REPLY_STALE_FACTS);
	CU_ASSERT_EQUAL(pair.here.proposed, 0);
	CU_ASSERT_EQUAL(pair.there.proposed, 1);
	CU_ASSERT_STRING_EQUAL(pair.there.request, "r1");
	snprintf(origin, sizeof(origin), "uid %lu at n3",
	    (unsigned long)getuid());
	CU_ASSERT_STRING_EQUAL(pair.there.origin, origin);
	CU_ASSERT_STRING_NOT_EQUAL(pair.there.actor, "");
	/* The leader also validates the body. */
	CU_ASSERT_EQUAL(ask(&pair.here, "POST", DRAIN, "", "{\"x\":1}",
	    "UNKNOWN_FIELD"), REPLY_UNKNOWN_FIELD);
	pair_close(&pair);
}

static void
a_member_shows_what_is_shared(void)
{
	struct pair pair;

	pair_open(&pair);
	CU_ASSERT_EQUAL(ask(&pair.here, "GET", "/api/v1/holds", "", "",
	    "\"age_ms\":3200"), REPLY_OK);
	CU_ASSERT_EQUAL(pair.here.passed, 0);
	pair.here.plain = true;
	CU_ASSERT_EQUAL(ask(&pair.here, "GET", "/api/v1/holds", "", "",
	    "\"age_ms\":0"), REPLY_OK);
	CU_ASSERT_EQUAL(ask(&pair.here, "HEAD", "/api/v1/notes?object=n1",
	    "", "", "Content-Length: "), REPLY_OK);
	CU_ASSERT_EQUAL(ask(&pair.here, "GET", "/api/v1/backup", "", "",
	    "octet-stream"), REPLY_OK);
	CU_ASSERT_EQUAL(pair.here.passed, 3);
	/* Segment data is always served locally. */
	CU_ASSERT_EQUAL(ask(&pair.here, "GET", "/api/v1/nodes", "", "",
	    "\"name\":\"one\""), REPLY_OK);
	CU_ASSERT_EQUAL(pair.here.passed, 3);
	pair_close(&pair);
}

static void
nothing_is_passed_on_twice(void)
{
	struct pair pair;

	pair_open(&pair);
	/* Each node believes that the other is the leader. */
	pair.there.leader = &pair.here;
	CU_ASSERT_EQUAL(ask(&pair.here, "POST", DRAIN, "", "{}",
	    "NOT_LEADER"), REPLY_NOT_LEADER);
	CU_ASSERT_EQUAL(pair.here.passed, 1);
	CU_ASSERT_EQUAL(pair.there.passed, 0);
	pair_close(&pair);
}

static void
a_new_leader_is_asked_under_the_same_id(void)
{
	struct api_limits limits = api_limits_usual;
	struct fixture here, there;
	struct client client;

	limits.pass_ms = LOOP_GUARD_MS;
	fixture_open(&here, &limits);
	fixture_open(&there, NULL);
	here.leader = &there;
	here.unreachable = REPLY_NO_LEADER;
	say(&client, &here, "POST", DRAIN, "", "{\"reason\":\"fans\"}");
	AWAIT(&here.loop, here.passed == 1);
	here.unreachable = REPLY_UNCONFIRMED;
	AWAIT(&here.loop, here.passed == 2);
	CU_ASSERT_EQUAL(client_heard(&client, "HTTP"), 0);
	here.unreachable = 0;
	AWAIT(&here.loop, client_heard(&client, "STALE_FACTS") == 1);
	CU_ASSERT_EQUAL(there.proposed, 1);
	CU_ASSERT_EQUAL(strlen(there.request), 32);
	client_close(&client);
	fixture_close(&here);
	fixture_close(&there);
}

static void
who_becomes_the_leader_answers_itself(void)
{
	struct api_limits limits = api_limits_usual;
	struct fixture here;
	struct client client;

	limits.pass_ms = LOOP_GUARD_MS;
	fixture_open(&here, &limits);
	here.leader = &here;
	here.unreachable = REPLY_NO_LEADER;
	say(&client, &here, "POST", DRAIN, "", "{\"reason\":\"fans\"}");
	AWAIT(&here.loop, here.passed == 1);
	here.leader = NULL;
	AWAIT(&here.loop, client_heard(&client, "STALE_FACTS") == 1);
	CU_ASSERT_EQUAL(here.proposed, 1);
	client_close(&client);
	fixture_close(&here);
}

static void
who_waits_no_longer_ends_the_tries(void)
{
	struct api_limits limits = api_limits_usual;
	struct fixture here;
	struct client client;

	limits.pass_ms = LOOP_GUARD_MS;
	fixture_open(&here, &limits);
	here.leader = &here;
	here.unreachable = REPLY_NO_LEADER;
	say(&client, &here, "POST", DRAIN, "", "{\"reason\":\"fans\"}");
	AWAIT(&here.loop, here.passed == 1);
	client_close(&client);
	/* Pending retries must not block shutdown. */
	fixture_close(&here);
	CU_ASSERT_EQUAL(here.proposed, 0);
}

static void
who_is_answered_finds_what_was_done(void)
{
	struct model_meta meta;
	struct client client;
	struct pair pair;

	pair_open(&pair);
	meta = *model_meta(pair.here.model);
	pair.there.index = 7;
	say(&client, &pair.here, "POST", DRAIN, "", "{\"reason\":\"fans\"}");
	AWAIT(&pair.here.loop, pair.here.passed == 1);
	CU_ASSERT_EQUAL(pair.there.proposed, 1);
	CU_ASSERT_EQUAL(client_heard(&client, "HTTP"), 0);
	meta.applied_index = 7;
	model_set_meta(pair.here.model, &meta);
	AWAIT(&pair.here.loop, client_heard(&client, "\"index\":7") == 1);
	client_close(&client);
	/* The wait is bounded, because the entry may never reach this node. */
	pair.there.index = 8;
	CU_ASSERT_EQUAL(ask(&pair.here, "POST", DRAIN, "",
	    "{\"reason\":\"fans\"}", "\"index\":8"), REPLY_OK);
	pair_close(&pair);
}

static void
a_member_knows_whose_token_it_is(void)
{
	struct pair pair;

	pair_open(&pair);
	pair.here.plain = true;
	fixture_account(&pair.there, "ann", ROLE_OPERATOR, 1);
	fixture_account(&pair.there, "old", ROLE_OPERATOR, 0);
	CU_ASSERT_EQUAL(ask(&pair.here, "GET", "/api/v1/nodes",
	    "drover-ann-secret", "", "\"name\":\"one\""), REPLY_OK);
	CU_ASSERT_EQUAL(ask(&pair.here, "GET", "/api/v1/backup",
	    "drover-ann-secret", "", "admin"), REPLY_ROLE);
	CU_ASSERT_EQUAL(ask(&pair.here, "POST", DRAIN, "drover-ann-secret",
	    "{\"reason\":\"fans\"}", "STALE_FACTS"), REPLY_STALE_FACTS);
	CU_ASSERT_STRING_EQUAL(pair.there.actor, "ann");
	CU_ASSERT_EQUAL(ask(&pair.here, "GET", "/api/v1/nodes",
	    "drover-ann-wrong", "", "BAD_CREDENTIALS"),
	    REPLY_BAD_CREDENTIALS);
	CU_ASSERT_EQUAL(ask(&pair.here, "GET", "/api/v1/nodes",
	    "drover-\xff", "", "BAD_CREDENTIALS"), REPLY_BAD_CREDENTIALS);
	CU_ASSERT_EQUAL(ask(&pair.here, "GET", "/api/v1/nodes",
	    "drover-old-secret", "", "EXPIRED"), REPLY_EXPIRED);
	pair.here.unreachable = REPLY_NO_LEADER;
	CU_ASSERT_EQUAL(ask(&pair.here, "GET", "/api/v1/nodes",
	    "drover-ann-secret", "", "NO_LEADER"), REPLY_NO_LEADER);
	pair_close(&pair);
}

/* The user who runs the test is an admin on the local node. */
static void
the_version_tells_what_one_may_beyond(void)
{
	static const char path[] = "/api/v1/version";
	struct pair pair;

	pair_open(&pair);
	CU_ASSERT_EQUAL(ask(&pair.here, "GET", path, "", "",
	    "\"role\":\"admin\"}"), REPLY_OK);
	pair.here.plain = true;
	CU_ASSERT_EQUAL(ask(&pair.here, "GET", path, "", "",
	    "\"role\":\"admin\"}"), REPLY_OK);
	pair.there.stranger = "n3";
	CU_ASSERT_EQUAL(ask(&pair.here, "GET", path, "", "",
	    "\"role\":\"viewer\",\"role_here\":\"admin\"}"), REPLY_OK);
	pair.here.older = "{\"name\":\"ann\",\"role\":\"operator\"}";
	CU_ASSERT_EQUAL(ask(&pair.here, "GET", path, "", "",
	    "\"role\":\"admin\"}"), REPLY_OK);
	pair.here.unreachable = REPLY_NO_LEADER;
	CU_ASSERT_EQUAL(ask(&pair.here, "GET", path, "", "",
	    "\"role\":\"viewer\",\"role_here\":\"admin\"}"), REPLY_OK);
	pair_close(&pair);
}

static int
perform(struct fixture *fixture, enum request_method method,
    const char *target, const struct peer *caller)
{
	struct api_request request = { .method = method };

	return fixture_passed(fixture, &request, target, caller);
}

/* Send a request as an older node, which cannot receive a response in parts. */
static int
perform_for_older(struct fixture *fixture, const struct peer *caller)
{
	static const char says[] = "\"parts\":true";
	struct api_request request = { .method = REQUEST_GET };
	const char *why;
	size_t length;
	void *bytes;
	char *parts;

	CU_ASSERT_EQUAL(request_set_target(&request, "/api/v1/notes",
	    strlen("/api/v1/notes"), &why), 0);
	CU_ASSERT_EQUAL_FATAL(passed_request_encode(&request, caller, "r1",
	    &bytes, &length), 0);
	parts = memmem(bytes, length, says, strlen(says));
	CU_ASSERT_PTR_NOT_NULL_FATAL(parts);
	memcpy(parts, "\"parts\":null", strlen(says));
	return fixture_perform(fixture, bytes, length);
}

static void
what_no_frame_takes_goes_to_who_takes_parts(void)
{
	struct peer root = { .role = ROLE_ADMIN, .via = VIA_LOCAL,
		.name = "root" };
	struct fixture fixture;
	struct row_note *note;
	int64_t id;

	fixture_open(&fixture, NULL);
	CU_ASSERT_EQUAL(perform_for_older(&fixture, &root), REPLY_OK);
	for (id = 1; id <= 4200; id++) {
		note = calloc(1, sizeof(*note));
		CU_ASSERT_PTR_NOT_NULL_FATAL(note);
		note->id = id;
		memset(note->text, 'x', sizeof(note->text) - 1);
		CU_ASSERT_EQUAL(model_put(fixture.model, ROW_TABLE_NOTE,
		    note), 0);
	}
	CU_ASSERT_EQUAL(perform_for_older(&fixture, &root),
	    REPLY_BODY_TOO_LARGE);
	CU_ASSERT_EQUAL(perform(&fixture, REQUEST_GET, "/api/v1/notes",
	    &root), REPLY_OK);
	fixture_close(&fixture);
}

static void
an_account_binds_a_user_of_any_node(void)
{
	struct peer ann = { .role = ROLE_OPERATOR, .via = VIA_LOCAL,
		.name = "ann", .origin = "uid 7" };
	struct fixture fixture;

	fixture_open(&fixture, NULL);
	CU_ASSERT_EQUAL(perform(&fixture, REQUEST_POST,
	    "/api/v1/nodes/n1/undrain", &ann), REPLY_STALE_FACTS);
	fixture_account(&fixture, "ann", ROLE_VIEWER, 1);
	CU_ASSERT_EQUAL(perform(&fixture, REQUEST_POST,
	    "/api/v1/nodes/n1/undrain", &ann), REPLY_ROLE);
	fixture_close(&fixture);
}

static void
a_node_asks_for_itself_what_nodes_ask(void)
{
	struct peer node = { .role = ROLE_SYSTEM, .via = VIA_SYSTEM,
		.name = "root" };
	struct fixture fixture;

	fixture_open(&fixture, NULL);
	CU_ASSERT_EQUAL(perform(&fixture, REQUEST_POST,
	    "/api/v1/nodes/n1/undrain", &node), REPLY_ROLE);
	CU_ASSERT_EQUAL(perform(&fixture, REQUEST_GET, "/api/v1/accounts",
	    &node), REPLY_ROLE);
	CU_ASSERT_EQUAL(perform(&fixture, REQUEST_POST,
	    "/api/v1/cluster/caller", &node), REPLY_OK);
	fixture_close(&fixture);
}

/* "here" knows "n3" as a non-member node, and "there" knows "here" as "n2". */
static void
open_with_plain(struct pair *pair)
{
	struct row_node *node = calloc(1, sizeof(*node));

	pair_open(pair);
	CU_ASSERT_PTR_NOT_NULL_FATAL(node);
	strcpy(node->name, "n3");
	node->member = MEMBER_PLAIN;
	CU_ASSERT_EQUAL(model_put(pair->here.model, ROW_TABLE_NODE, node), 0);
	pair->here.named = "n2";
}

/*
 * "here" trusts "n3" and forwards its request, but "there" does not trust it.
 */
static void
who_passes_on_says_which_node_asks(void)
{
	struct peer root = { .role = ROLE_ADMIN, .via = VIA_LOCAL,
		.name = "root", .origin = "uid 0" };
	struct pair pair;

	open_with_plain(&pair);
	CU_ASSERT_EQUAL(perform(&pair.here, REQUEST_POST,
	    "/api/v1/nodes/n1/undrain", &root), REPLY_STALE_FACTS);
	pair.there.stranger = "n3";
	CU_ASSERT_EQUAL(perform(&pair.here, REQUEST_POST,
	    "/api/v1/nodes/n1/undrain", &root), REPLY_ROLE);
	CU_ASSERT_EQUAL(pair.here.passed, 2);
	pair_close(&pair);
}

/* "n3" claims that the caller is from another node, which "there" trusts. */
static void
a_node_that_asks_cannot_say_that_it_is_another(void)
{
	struct peer root = { .role = ROLE_ADMIN, .via = VIA_LOCAL,
		.name = "root", .origin = "uid 0", .home = "n1",
		.home_role = ROLE_OPERATOR };
	struct pair pair;

	open_with_plain(&pair);
	pair.there.stranger = "n3";
	CU_ASSERT_EQUAL(perform(&pair.here, REQUEST_POST,
	    "/api/v1/nodes/n1/undrain", &root), REPLY_ROLE);
	CU_ASSERT_EQUAL(pair.here.passed, 1);
	pair_close(&pair);
}

static void
what_is_of_one_node_is_asked_there_alone(void)
{
	static const char *const targets[] = { "/api/v1/events?wait=9",
		"/api/v1/version", "/api/v1/config", "/api/v1/none" };
	struct peer root = { .role = ROLE_ADMIN, .via = VIA_LOCAL,
		.name = "root" };
	struct fixture fixture;
	size_t i;

	fixture_open(&fixture, NULL);
	for (i = 0; i < sizeof(targets) / sizeof(targets[0]); i++)
		CU_ASSERT_EQUAL(perform(&fixture, REQUEST_GET, targets[i],
		    &root), REPLY_NO_RESOURCE);
	fixture_close(&fixture);
}

static void
no_person_asks_what_nodes_ask(void)
{
	struct peer root = { .role = ROLE_ADMIN, .via = VIA_LOCAL,
		.name = "root" };
	struct fixture fixture;

	fixture_open(&fixture, NULL);
	CU_ASSERT_EQUAL(ask(&fixture, "POST", "/api/v1/cluster/caller", "",
	    "{}", "system"), REPLY_ROLE);
	CU_ASSERT_EQUAL(perform(&fixture, REQUEST_POST,
	    "/api/v1/cluster/caller", &root), REPLY_ROLE);
	fixture_close(&fixture);
}

static const struct suite_test tests[] = {
	{ "the leader performs an act for its caller",
	    the_leader_performs_an_act_for_its_caller },
	{ "a member shows what is shared", a_member_shows_what_is_shared },
	{ "nothing is passed on twice", nothing_is_passed_on_twice },
	{ "a new leader is asked under the same id",
	    a_new_leader_is_asked_under_the_same_id },
	{ "who becomes the leader answers itself",
	    who_becomes_the_leader_answers_itself },
	{ "who waits no longer ends the tries",
	    who_waits_no_longer_ends_the_tries },
	{ "who is answered finds what was done",
	    who_is_answered_finds_what_was_done },
	{ "a member knows whose token it is",
	    a_member_knows_whose_token_it_is },
	{ "the version tells what one may beyond",
	    the_version_tells_what_one_may_beyond },
	{ "what no frame takes goes to who takes parts",
	    what_no_frame_takes_goes_to_who_takes_parts },
	{ "an account binds a user of any node",
	    an_account_binds_a_user_of_any_node },
	{ "a node asks for itself what nodes ask",
	    a_node_asks_for_itself_what_nodes_ask },
	{ "who passes on says which node asks",
	    who_passes_on_says_which_node_asks },
	{ "a node that asks cannot say that it is another",
	    a_node_that_asks_cannot_say_that_it_is_another },
	{ "what is of one node is asked there alone",
	    what_is_of_one_node_is_asked_there_alone },
	{ "no person asks what nodes ask", no_person_asks_what_nodes_ask },
};

SUITE_MAIN("api-pass", tests)
