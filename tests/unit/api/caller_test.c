/*
 * Check token authentication, role enforcement and the throttling of guesses.
 */
#include <stdlib.h>
#include <string.h>

#include "../collect/loop_await.h"
#include "../loop_clock.h"
#include "../suite.h"
#include "core/api/rights.h"
#include "core/api/route.h"
#include "fixture.h"

#define NOW_MS	1000000

static struct peer
stranger(void)
{
	return (struct peer){ .uid = (uid_t)-1, .via = VIA_TOKEN,
		.role = ROLE_NONE };
}

static void
token_authenticates_account(void)
{
	struct peer peer = stranger();
	struct fixture fixture;

	fixture_open(&fixture, NULL);
	fixture_account(&fixture, "ann", ROLE_OPERATOR, NOW_MS + 1);
	CU_ASSERT_EQUAL(caller_of_token(fixture.shared, NOW_MS,
	    "drover-ann-secret", &peer), REPLY_OK);
	CU_ASSERT_STRING_EQUAL(peer.name, "ann");
	CU_ASSERT_EQUAL(peer.role, ROLE_OPERATOR);
	CU_ASSERT_EQUAL(peer.via, VIA_TOKEN);
	fixture_close(&fixture);
}

static void
invalid_token_authenticates_nobody(void)
{
	static const char *const wrong[] = { "drover-ann-secreT",
		"drover-ann-secret1", "drover-ann-secre", "drover-ann-",
		"drover-ann", "drover--secret", "drover-", "drover", "x",
		"drover-bob-secret", "ann-secret", "DROVER-ann-secret",
		"drover-ann-secret-", "drover-eve-secret" };
	struct row_account eve = { .name = "eve" };
	struct fixture fixture;
	struct peer peer;
	size_t i;

	fixture_open(&fixture, NULL);
	fixture_account(&fixture, "ann", ROLE_ADMIN, NOW_MS + 1);
	/* The token of a deleted account is invalid. */
	fixture_account(&fixture, "eve", ROLE_ADMIN, NOW_MS + 1);
	state_delete(fixture.shared, ROW_TABLE_ACCOUNT, &eve);
	for (i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
		peer = stranger();
		CU_ASSERT_EQUAL(caller_of_token(fixture.shared, NOW_MS,
		    wrong[i], &peer), REPLY_BAD_CREDENTIALS);
		CU_ASSERT_EQUAL(peer.role, ROLE_NONE);
		CU_ASSERT_STRING_EQUAL(peer.name, "");
	}
	CU_ASSERT_EQUAL(caller_of_token(fixture.shared, NOW_MS, "", &peer),
	    REPLY_NO_CREDENTIALS);
	fixture_close(&fixture);
}

static void
expired_token_reported_as_expired(void)
{
	struct peer peer = stranger();
	struct fixture fixture;

	fixture_open(&fixture, NULL);
	fixture_account(&fixture, "ann", ROLE_ADMIN, NOW_MS);
	CU_ASSERT_EQUAL(caller_of_token(fixture.shared, NOW_MS - 1,
	    "drover-ann-secret", &peer), REPLY_OK);
	peer = stranger();
	CU_ASSERT_EQUAL(caller_of_token(fixture.shared, NOW_MS,
	    "drover-ann-secret", &peer), REPLY_EXPIRED);
	CU_ASSERT_EQUAL(caller_of_token(fixture.shared, NOW_MS,
	    "drover-ann-other", &peer), REPLY_BAD_CREDENTIALS);
	CU_ASSERT_EQUAL(peer.role, ROLE_NONE);
	fixture_close(&fixture);
}

static void
account_sets_role_of_group_member(void)
{
	struct peer peer = { .via = VIA_LOCAL, .role = ROLE_OPERATOR,
		.name = "ann" };
	struct fixture fixture;

	fixture_open(&fixture, NULL);
	caller_of_group(fixture.shared, &peer);
	CU_ASSERT_EQUAL(peer.role, ROLE_OPERATOR);
	fixture_account(&fixture, "ann", ROLE_VIEWER, NOW_MS);
	caller_of_group(fixture.shared, &peer);
	CU_ASSERT_EQUAL(peer.role, ROLE_VIEWER);
	/*
	 * Accounts do not restrict root or droverd's own user, who could modify
	 * the state directly.
	 */
	peer.role = ROLE_ADMIN;
	caller_of_group(fixture.shared, &peer);
	CU_ASSERT_EQUAL(peer.role, ROLE_ADMIN);
	/* An account does not grant access to a user outside the group. */
	peer.role = ROLE_NONE;
	caller_of_group(fixture.shared, &peer);
	CU_ASSERT_EQUAL(peer.role, ROLE_NONE);
	fixture_close(&fixture);
}

static void
fill(char *text, size_t size, const char *pattern)
{
	const char *name = strstr(pattern, ":name");

	if (name == NULL)
		snprintf(text, size, "%s", pattern);
	else
		snprintf(text, size, "%.*s1%s", (int)(name - pattern),
		    pattern, name + 5);
}

/* Send one request with this token and return the reply code. */
static int
ask(struct fixture *fixture, const struct route *route, const char *token)
{
	static const char *const methods[] = { [REQUEST_GET] = "GET",
		[REQUEST_HEAD] = "HEAD", [REQUEST_POST] = "POST",
		[REQUEST_PUT] = "PUT", [REQUEST_DELETE] = "DELETE" };
	char path[128], text[512];
	struct client client;
	const char *number;
	int reply;

	fill(path, sizeof(path), route->pattern);
	snprintf(text, sizeof(text), "%s %s HTTP/1.1\r\nHost: x\r\n"
	    "Authorization: Bearer %s\r\nConnection: close\r\n%s\r\n%s",
	    methods[route->method], path, token,
	    route->method == REQUEST_GET ? "" :
	    "Content-Type: application/json\r\nContent-Length: 2\r\n",
	    route->method == REQUEST_GET ? "" : "{}");
	client_open(&client, fixture);
	client_say(&client, text);
	AWAIT(&fixture->loop, client_ended(&client));
	number = strstr(client.text, "Drover-Reply: ");
	reply = number == NULL ? -1 : atoi(number + 14);
	client_close(&client);
	return reply;
}

/* Try every route in resources.def and acts.def with every role. */
static void
every_route_enforces_role(void)
{
	static const char *const names[] = { [ROLE_VIEWER] = "viewer",
		[ROLE_OPERATOR] = "operator", [ROLE_ADMIN] = "admin" };
	const struct route *route;
	struct fixture fixture;
	char token[64];
	size_t i, asked = 0;
	int role, reply;

	fixture_open(&fixture, NULL);
	for (role = ROLE_VIEWER; role <= ROLE_ADMIN; role++)
		fixture_account(&fixture, names[role], (enum role)role,
		    NOW_MS);
	for (i = 0; (route = route_at(i)) != NULL; i++)
		for (role = ROLE_VIEWER; role <= ROLE_ADMIN; role++) {
			snprintf(token, sizeof(token), "drover-%s-secret",
			    names[role]);
			reply = ask(&fixture, route, token);
			if ((reply == REPLY_ROLE) !=
			    (role < (int)route->role))
				printf("\n%s of %s: %d\n", route->pattern,
				    names[role], reply);
			CU_ASSERT_EQUAL(reply == REPLY_ROLE,
			    role < (int)route->role);
			CU_ASSERT_NOT_EQUAL(reply, -1);
			asked++;
		}
	CU_ASSERT_TRUE(asked > 90);
	fixture_close(&fixture);
}

static void
only_clients_that_guess_tokens_throttled(void)
{
	struct api_limits limits = api_limits_usual;
	const struct route *route = route_at(2);
	struct client guesses, honest;
	struct fixture fixture;
	int i;

	limits.guess_wait_ms = 60000;
	fixture_open(&fixture, &limits);
	fixture_account(&fixture, "ann", ROLE_VIEWER, NOW_MS);
	for (i = 0; i < API_GUESSES; i++)
		CU_ASSERT_EQUAL(ask(&fixture, route, "drover-ann-x"),
		    REPLY_BAD_CREDENTIALS);
	CU_ASSERT_EQUAL(fixture.guessed, 1);
	client_open(&guesses, &fixture);
	client_say(&guesses, "GET /api/v1/status HTTP/1.1\r\nHost: x\r\n"
	    "Authorization: Bearer drover-ann-y\r\n\r\n");
	client_open(&honest, &fixture);
	client_say(&honest, "GET /api/v1/nodes HTTP/1.1\r\nHost: x\r\n"
	    "Authorization: Bearer drover-ann-secret\r\n\r\n");
	AWAIT(&fixture.loop, client_heard(&honest, "\"name\":\"one\"") == 1);
	CU_ASSERT_EQUAL(client_heard(&guesses, "HTTP"), 0);
	CU_ASSERT_EQUAL(fixture.guessed, 1);
	/* Closing the connection must free the delayed response. */
	client_close(&guesses);
	client_close(&honest);
	fixture_close(&fixture);
}

static void
wrong_token_rejected_after_delay(void)
{
	struct api_limits limits = api_limits_usual;
	const struct route *route = route_at(2);
	struct fixture fixture;
	int i;

	limits.guess_wait_ms = 20;
	fixture_open(&fixture, &limits);
	for (i = 0; i < API_GUESSES + 2; i++)
		CU_ASSERT_EQUAL(ask(&fixture, route, "drover-ann-x"),
		    REPLY_BAD_CREDENTIALS);
	fixture_close(&fixture);
}

static const struct suite_test tests[] = {
	{ "a token authenticates its account", token_authenticates_account },
	{ "an invalid token authenticates nobody",
	    invalid_token_authenticates_nobody },
	{ "an expired token is reported as expired",
	    expired_token_reported_as_expired },
	{ "an account sets the role of a group member",
	    account_sets_role_of_group_member },
	{ "every route enforces its role", every_route_enforces_role },
	{ "only clients that guess tokens are throttled",
	    only_clients_that_guess_tokens_throttled },
	{ "a wrong token is rejected after a delay",
	    wrong_token_rejected_after_delay },
};

SUITE_MAIN("api-caller", tests)
