/* Check the permissions of users on n3, a node that is not a Raft member. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../collect/loop_await.h"
#include "../rules/level.h"
#include "../suite.h"
#include "core/api/server.h"
#include "fixture.h"

static const struct peer root = { .role = ROLE_ADMIN, .via = VIA_LOCAL,
	.name = "root", .origin = "uid 0" };

/* Execute a request forwarded by n3 and return the reply.  body may be "". */
static int
ask(struct fixture *fixture, enum request_method method, const char *target,
    const struct peer *caller, const char *token, const char *body)
{
	struct api_request request = { .method = method, .body = (char *)body,
		.body_bytes = strlen(body) };

	snprintf(request.token, sizeof(request.token), "%s", token);
	return fixture_passed(fixture, &request, target, caller);
}

static int
drain(struct fixture *fixture, const char *node, const struct peer *caller,
    const char *token)
{
	char target[64];

	snprintf(target, sizeof(target), "/api/v1/nodes/%s/drain", node);
	return ask(fixture, REQUEST_POST, target, caller, token,
	    "{\"reason\":\"fans\"}");
}

/* Register n3 as a non-member node that joined at now_ms. */
static void
join_n3(struct fixture *fixture, int64_t now_ms)
{
	struct row_node *node = calloc(1, sizeof(*node));

	CU_ASSERT_PTR_NOT_NULL_FATAL(node);
	strcpy(node->name, "n3");
	node->registered_ms = now_ms;
	node->member = MEMBER_PLAIN;
	CU_ASSERT_EQUAL(state_put(fixture->shared, ROW_TABLE_NODE, node), 0);
}

static void
open_to_n3(struct fixture *fixture)
{
	fixture_open(fixture, NULL);
	set_level(fixture->shared, FEATURE_NEWEST);
	fixture->stranger = "n3";
	join_n3(fixture, 0);
}

static void
users_can_read_unrestricted_resources(void)
{
	struct fixture fixture;

	open_to_n3(&fixture);
	CU_ASSERT_EQUAL(ask(&fixture, REQUEST_GET, "/api/v1/holds", &root,
	    "", ""), REPLY_OK);
	CU_ASSERT_EQUAL(ask(&fixture, REQUEST_GET, "/api/v1/accounts", &root,
	    "", ""), REPLY_OK);
	CU_ASSERT_EQUAL(ask(&fixture, REQUEST_GET,
	    "/api/v1/cluster/invitations", &root, "", ""), REPLY_OK);
	CU_ASSERT_EQUAL(ask(&fixture, REQUEST_GET, "/api/v1/backup", &root,
	    "", ""), REPLY_ROLE);
	fixture_close(&fixture);
}

static void
users_can_act_only_on_own_node(void)
{
	struct fixture fixture;

	open_to_n3(&fixture);
	CU_ASSERT_EQUAL(drain(&fixture, "n1", &root, ""), REPLY_ROLE);
	CU_ASSERT_EQUAL(ask(&fixture, REQUEST_PUT,
	    "/api/v1/accounts/eve", &root, "", "{\"role\":\"admin\"}"),
	    REPLY_ROLE);
	CU_ASSERT_EQUAL(fixture.proposed, 0);
	CU_ASSERT_EQUAL(drain(&fixture, "n3", &root, ""),
	    REPLY_STALE_FACTS);
	CU_ASSERT_EQUAL(fixture.role, ROLE_ADMIN);
	CU_ASSERT_STRING_EQUAL(fixture.actor, "root@n3");
	CU_ASSERT_EQUAL(ask(&fixture, REQUEST_POST, "/api/v1/notes", &root,
	    "", "{\"object\":\"n3/ollama\",\"text\":\"x\"}"),
	    REPLY_STALE_FACTS);
	/* "n33" merely has "n3" as a prefix. */
	CU_ASSERT_EQUAL(ask(&fixture, REQUEST_POST, "/api/v1/notes", &root,
	    "", "{\"object\":\"n33\",\"text\":\"x\"}"), REPLY_ROLE);
	fixture_close(&fixture);
}

static bool
may_roll_out(struct fixture *fixture, const char *backends)
{
	char body[96];

	snprintf(body, sizeof(body), "{\"reason\":\"test\",\"backend\":\"%s\"}",
	    backends);
	return ask(fixture, REQUEST_POST, "/api/v1/rollouts", &root, "",
	    body) != REPLY_ROLE;
}

static void
users_can_act_on_own_backends(void)
{
	struct fixture fixture;

	open_to_n3(&fixture);
	CU_ASSERT_TRUE(may_roll_out(&fixture, "n3"));
	CU_ASSERT_TRUE(may_roll_out(&fixture, "n3/a, n3/b"));
	CU_ASSERT_FALSE(may_roll_out(&fixture, "n3/a,n1/a"));
	CU_ASSERT_FALSE(may_roll_out(&fixture, "n33/a"));
	CU_ASSERT_FALSE(may_roll_out(&fixture, "all"));
	CU_ASSERT_EQUAL(ask(&fixture, REQUEST_POST, "/api/v1/benchmarks", &root,
	    "", "{\"model\":\"m\"}"), REPLY_ROLE);
	fixture_close(&fixture);
}

static void
per_node_account_grants_more_rights(void)
{
	struct fixture fixture;

	open_to_n3(&fixture);
	/* The account "root" does not apply to root on n3. */
	fixture_account(&fixture, "root", ROLE_ADMIN, 1);
	CU_ASSERT_EQUAL(drain(&fixture, "n1", &root, ""), REPLY_ROLE);
	fixture_account(&fixture, "root@n3", ROLE_OPERATOR, 1);
	CU_ASSERT_EQUAL(drain(&fixture, "n1", &root, ""),
	    REPLY_STALE_FACTS);
	CU_ASSERT_EQUAL(fixture.role, ROLE_OPERATOR);
	CU_ASSERT_EQUAL(ask(&fixture, REQUEST_GET, "/api/v1/backup", &root,
	    "", ""), REPLY_ROLE);
	/* The account does not carry over to a new machine of the same name. */
	join_n3(&fixture, 1);
	CU_ASSERT_EQUAL(drain(&fixture, "n1", &root, ""), REPLY_ROLE);
	fixture_close(&fixture);
}

static void
account_also_restricts_local_actions(void)
{
	struct peer bob = { .role = ROLE_OPERATOR, .via = VIA_LOCAL,
		.name = "bob", .origin = "uid 7" };
	struct fixture fixture;

	open_to_n3(&fixture);
	CU_ASSERT_EQUAL(drain(&fixture, "n3", &bob, ""), REPLY_STALE_FACTS);
	fixture_account(&fixture, "bob", ROLE_VIEWER, 1);
	CU_ASSERT_EQUAL(drain(&fixture, "n3", &bob, ""), REPLY_ROLE);
	fixture_close(&fixture);
}

/*
 * Request a log as "ann", a member of the socket's group.  The node does not
 * exist, so an authorized request is refused with NO_NODE.
 */
static void
check_log_reply(struct fixture *fixture, const char *reply)
{
	struct api_connection *connection;
	struct client client;

	AWAIT(&fixture->loop, fixture->api->http.connections == NULL);
	client_open(&client, fixture);
	AWAIT(&fixture->loop, fixture->api->http.connections != NULL);
	connection = (struct api_connection *)fixture->api->http.connections;
	connection->peer.role = ROLE_OPERATOR;
	strcpy(connection->peer.name, "ann");
	client_say(&client, "GET /api/v1/logs/n9 HTTP/1.1\r\nHost: x\r\n"
	    "Connection: close\r\n\r\n");
	AWAIT(&fixture->loop, client_ended(&client));
	CU_ASSERT_EQUAL(client_heard(&client, reply), 1);
	client_close(&client);
}

static void
account_also_restricts_local_logs(void)
{
	struct fixture member, n3;

	fixture_open(&member, NULL);
	fixture_open(&n3, NULL);
	n3.leader = &member;
	n3.plain = true;
	check_log_reply(&n3, "\"NO_NODE\"");
	fixture_account(&member, "ann", ROLE_VIEWER, 1);
	check_log_reply(&member, "\"ROLE\"");
	check_log_reply(&n3, "\"ROLE\"");
	/* Operators need the log of a node that is cut off. */
	n3.unreachable = REPLY_NO_LEADER;
	check_log_reply(&n3, "\"NO_NODE\"");
	fixture_close(&n3);
	fixture_close(&member);
}

static api_passed *held_done;
static void *held_context;

/* Act as a member that is still linked, but hangs. */
static void
hold_request(void *context, enum api_scope scope, const void *bytes,
    size_t length, api_passed *done, void *done_context)
{
	(void)context;
	(void)scope;
	(void)bytes;
	(void)length;
	held_done = done;
	held_context = done_context;
}

static void
release_request(void)
{
	CU_ASSERT(held_done != NULL);
	if (held_done != NULL)
		held_done(held_context, REPLY_UNCONFIRMED, NULL, 0);
	held_done = NULL;
}

static void
hung_member_does_not_block_local_requests(void)
{
	struct api_limits limits = api_limits_usual;
	struct client client;
	struct fixture n3;

	limits.pass_ms = 1;
	fixture_open(&n3, &limits);
	n3.leader = &n3;
	n3.plain = true;
	n3.api->provider.pass = hold_request;
	check_log_reply(&n3, "\"NO_NODE\"");
	release_request();

	client_open(&client, &n3);
	client_say(&client, "GET /api/v1/version HTTP/1.1\r\nHost: x\r\n\r\n");
	AWAIT(&n3.loop, client_heard(&client, "\"role\":\"viewer\"") == 1);
	release_request();
	CU_ASSERT_EQUAL(client_heard(&client, "HTTP/1.1"), 1);
	client_close(&client);
	fixture_close(&n3);
}

static void
token_verified_locally(void)
{
	struct peer ann = { .role = ROLE_ADMIN, .via = VIA_TOKEN,
		.name = "ann", .home = "n1", .home_role = ROLE_ADMIN };
	struct fixture fixture;

	open_to_n3(&fixture);
	fixture_account(&fixture, "ann", ROLE_OPERATOR, 1);
	CU_ASSERT_EQUAL(drain(&fixture, "n1", &ann, "drover-ann-secret"),
	    REPLY_STALE_FACTS);
	CU_ASSERT_EQUAL(fixture.role, ROLE_OPERATOR);
	CU_ASSERT_STRING_EQUAL(fixture.actor, "ann");
	/* The role that n3 claims for the token is ignored. */
	CU_ASSERT_EQUAL(ask(&fixture, REQUEST_GET, "/api/v1/backup", &ann,
	    "drover-ann-secret", ""), REPLY_ROLE);
	CU_ASSERT_EQUAL(drain(&fixture, "n1", &ann, "drover-ann-wrong"),
	    REPLY_BAD_CREDENTIALS);
	CU_ASSERT_EQUAL(drain(&fixture, "n1", &ann, ""), REPLY_ROLE);
	fixture_account(&fixture, "ann", ROLE_VIEWER, 1);
	CU_ASSERT_EQUAL(drain(&fixture, "n1", &ann, "drover-ann-secret"),
	    REPLY_ROLE);
	fixture_close(&fixture);
}

static void
member_forwards_user_home_node(void)
{
	struct peer guest = root;
	struct fixture fixture;

	fixture_open(&fixture, NULL);
	CU_ASSERT_EQUAL(drain(&fixture, "n1", &root, ""),
	    REPLY_STALE_FACTS);
	strcpy(guest.home, "n4");
	guest.home_role = ROLE_ADMIN;
	guest.role = ROLE_VIEWER;
	CU_ASSERT_EQUAL(drain(&fixture, "n1", &guest, ""), REPLY_ROLE);
	CU_ASSERT_EQUAL(drain(&fixture, "n4", &guest, ""),
	    REPLY_STALE_FACTS);
	/*
	 * A non-member node cannot forward requests for the users of another
	 * node.
	 */
	fixture.stranger = "n3";
	CU_ASSERT_EQUAL(drain(&fixture, "n4", &guest, ""), REPLY_ROLE);
	fixture_close(&fixture);
}

/* n3 is a member here, and forwards requests from users on n4. */
static void
leader_rechecks_trust_in_node(void)
{
	struct peer guest = root;
	struct fixture fixture;

	fixture_open(&fixture, NULL);
	set_level(fixture.shared, FEATURE_NEWEST);
	strcpy(guest.home, "n4");
	guest.home_role = ROLE_ADMIN;
	/* Both n3 and the leader trust n4. */
	CU_ASSERT_EQUAL(drain(&fixture, "n1", &guest, ""), REPLY_STALE_FACTS);
	CU_ASSERT_STRING_EQUAL(fixture.actor, "root");
	/* Only n3 trusts n4, perhaps because its log is out of date. */
	fixture.stranger = "n4";
	CU_ASSERT_EQUAL(drain(&fixture, "n1", &guest, ""), REPLY_ROLE);
	CU_ASSERT_EQUAL(drain(&fixture, "n4", &guest, ""), REPLY_STALE_FACTS);
	CU_ASSERT_STRING_EQUAL(fixture.actor, "root@n4");
	/*
	 * Neither n3 nor the leader trusts n4.  The leader uses the account's
	 * current role, not the role that n3 sent.
	 */
	strcpy(guest.name, "root@n4");
	guest.role = ROLE_OPERATOR;
	CU_ASSERT_EQUAL(drain(&fixture, "n1", &guest, ""), REPLY_ROLE);
	CU_ASSERT_EQUAL(drain(&fixture, "n4", &guest, ""), REPLY_STALE_FACTS);
	CU_ASSERT_STRING_EQUAL(fixture.actor, "root@n4");
	fixture_close(&fixture);
}

static const struct peer itself = { .role = ROLE_SYSTEM, .via = VIA_SYSTEM };

static void
local_actions_attributed_to_user(void)
{
	static const char said[] = "{\"request\":\"a1\",\"text\":\"2 changes\","
	    "\"caller\":{\"name\":\"ann\",\"origin\":\"uid 7\",\"via\":2}}";
	struct fixture fixture;

	open_to_n3(&fixture);
	CU_ASSERT_EQUAL(ask(&fixture, REQUEST_POST, "/api/v1/cluster/audit",
	    &itself, "", said), REPLY_STALE_FACTS);
	CU_ASSERT_STRING_EQUAL(fixture.actor, "ann@n3");
	CU_ASSERT_STRING_EQUAL(fixture.origin, "uid 7 at n3");
	CU_ASSERT_STRING_EQUAL(fixture.request, "a1");
	/* On a member node, ann is the cluster-wide user of that name. */
	fixture.stranger = "";
	CU_ASSERT_EQUAL(ask(&fixture, REQUEST_POST, "/api/v1/cluster/audit",
	    &itself, "", said), REPLY_STALE_FACTS);
	CU_ASSERT_STRING_EQUAL(fixture.actor, "ann");
	/* Without a caller, the node itself is the actor. */
	CU_ASSERT_EQUAL(ask(&fixture, REQUEST_POST, "/api/v1/cluster/audit",
	    &itself, "", "{\"request\":\"a2\",\"text\":\"1 change\"}"),
	    REPLY_STALE_FACTS);
	CU_ASSERT_STRING_EQUAL(fixture.actor, "drover/n3");
	CU_ASSERT_EQUAL(ask(&fixture, REQUEST_POST, "/api/v1/cluster/audit",
	    &itself, "", "{}"), REPLY_MISSING_FIELD);
	CU_ASSERT_EQUAL(ask(&fixture, REQUEST_POST, "/api/v1/cluster/audit",
	    &root, "", said), REPLY_ROLE);
	fixture_close(&fixture);
}

static void
only_member_may_forward_for_non_member(void)
{
	static const char said[] = "{\"request\":\"a1\",\"text\":\"1 change\"}";
	struct peer other = itself;
	struct fixture fixture;

	open_to_n3(&fixture);
	fixture.stranger = "";
	strcpy(other.home, "n3");
	CU_ASSERT_EQUAL(ask(&fixture, REQUEST_POST, "/api/v1/cluster/audit",
	    &other, "", said), REPLY_STALE_FACTS);
	CU_ASSERT_STRING_EQUAL(fixture.actor, "drover/n3");
	CU_ASSERT_STRING_EQUAL(fixture.origin, "at n3");
	/* n9 is not a known node. */
	strcpy(other.home, "n9");
	CU_ASSERT_EQUAL(ask(&fixture, REQUEST_POST, "/api/v1/cluster/audit",
	    &other, "", said), REPLY_ROLE);
	/* A non-member node cannot forward requests for a node. */
	strcpy(other.home, "n3");
	fixture.stranger = "n3";
	CU_ASSERT_EQUAL(ask(&fixture, REQUEST_POST, "/api/v1/cluster/audit",
	    &other, "", said), REPLY_ROLE);
	fixture_close(&fixture);
}

static void
member_without_state_believes_no_role(void)
{
	static const char logs[] = "/api/v1/logs/ollama";
	struct cluster_state *state;
	struct fixture fixture;

	open_to_n3(&fixture);
	state = fixture.shared;
	fixture.shared = NULL;
	CU_ASSERT_EQUAL(ask(&fixture, REQUEST_GET, logs, &root, "", ""),
	    REPLY_STARTING);
	/* A viewer's request still reaches its handler, which wants a query. */
	CU_ASSERT_EQUAL(ask(&fixture, REQUEST_GET, "/api/v1/history", &root,
	    "", ""), REPLY_BAD_FIELD);
	fixture.stranger = "";
	CU_ASSERT_NOT_EQUAL(ask(&fixture, REQUEST_GET, logs, &root, "", ""),
	    REPLY_STARTING);
	fixture.shared = state;
	fixture_close(&fixture);
}

static const struct suite_test tests[] = {
	{ "a member without its state believes no role",
	    member_without_state_believes_no_role },
	{ "users can act on their own backends",
	    users_can_act_on_own_backends },
	{ "users can read unrestricted resources",
	    users_can_read_unrestricted_resources },
	{ "users can act only on their own node",
	    users_can_act_only_on_own_node },
	{ "a per-node account grants more rights",
	    per_node_account_grants_more_rights },
	{ "an account also restricts local actions",
	    account_also_restricts_local_actions },
	{ "an account also restricts local logs",
	    account_also_restricts_local_logs },
	{ "a hung member does not block local requests",
	    hung_member_does_not_block_local_requests },
	{ "a token is verified locally", token_verified_locally },
	{ "a member forwards the user's home node",
	    member_forwards_user_home_node },
	{ "the leader rechecks trust in the node",
	    leader_rechecks_trust_in_node },
	{ "local actions are attributed to the user",
	    local_actions_attributed_to_user },
	{ "only a member may forward for a non-member",
	    only_member_may_forward_for_non_member },
};

SUITE_MAIN("api-rights", tests)
