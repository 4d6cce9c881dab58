/*
 * Test creating a cluster, joining it by invitation, and removing nodes.  The
 * log, rules and certificate authority are real; the requests are submitted as
 * if another node had forwarded them.
 */
#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <openssl/x509.h>

#include "core/api/passed.h"
#include "core/core.h"
#include "core/provider/provider.h"
#include "lib/file.h"
#include "lib/version.h"
#include "process/grant.h"
#include "tests/unit/core/node.h"
#include "tests/unit/rules/level.h"
#include "tests/unit/scratch.h"
#include "tests/unit/suite.h"
#include "tls/authority.h"
#include "tls/pem.h"
#include "tls/token.h"

#define JOINER	"joiner"	/* joining node's directory */
#define FORMER	"aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa" \
	"aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"

static struct core core;
static struct api *api;
static struct node node;
static json_t *answer;
static int number;
static enum event_id last_event;
static char last_text[256];

static const struct peer root = { .role = ROLE_ADMIN, .via = VIA_LOCAL,
	.name = "root", .origin = "uid 0" };
static const struct peer other = { .role = ROLE_SYSTEM, .via = VIA_SYSTEM };

static enum reply
open_links(void *context, char text[API_OPEN_BYTES])
{
	char detail[TLS_DETAIL_BYTES];
	struct core *opened = context;

	CU_ASSERT_EQUAL(cluster_certify_self(&opened->shared, detail), 0);
	snprintf(text, API_OPEN_BYTES, "192.0.2.1:8444");
	return REPLY_OK;
}

static void
begin_entry(struct entry *entry, enum entry_kind kind, const char *name)
{
	node_begin(entry, kind, "register");
	entry->caller = (struct entry_caller){ .name = "drover/n1",
		.origin = "", .role = ROLE_SYSTEM, .via = VIA_SYSTEM };
	(void)entry_add_target(entry, name);
}

static void
tell_state(const char *name, enum node_found state)
{
	struct entry entry;

	begin_entry(&entry, ENTRY_NODE_STATE, name);
	entry.request = "state";
	(void)entry_add_number(&entry, ARGUMENT_STATE, state);
	CU_ASSERT_EQUAL_FATAL(node_do(&node, &entry), REPLY_OK);
}

/* Register a voter.  Its address has a port, so other nodes could connect. */
static void
register_voter(const char *name)
{
	struct entry entry;

	begin_entry(&entry, ENTRY_NODE_REGISTER, name);
	entry.request = name;
	(void)entry_add_text(&entry, ARGUMENT_ADDRESS, "192.0.2.1:8444");
	(void)entry_add_text(&entry, ARGUMENT_VERSION, DROVER_VERSION);
	(void)entry_add_number(&entry, ARGUMENT_MEMBER, MEMBER_VOTER);
	CU_ASSERT_EQUAL_FATAL(node_do(&node, &entry), REPLY_OK);
}

static void
take_event(void *context, enum event_id id, const char *object,
    const char *text)
{
	(void)context;
	(void)object;
	last_event = id;
	snprintf(last_text, sizeof(last_text), "%s", text);
}

static void
begin(void)
{
	struct api_options options;

	memset(&core, 0, sizeof(core));
	core.sink.emit = take_event;
	node_make(&node);
	node.shared = &core.shared;
	core.options.state_directory = node.directory;
	node_start(&node);
	node_settle(&node, NAN);
	register_voter("n1");
	options = (struct api_options){ .loop = &node.loop,
		.directory = node.directory, .provider = provider_of(&core) };
	options.provider.open = open_links;
	/* Treat n2 as a Raft member. */
	options.provider.trusts = NULL;
	CU_ASSERT_EQUAL_FATAL(api_start(&api, &options), 0);
	CU_ASSERT_EQUAL_FATAL(mkdir(node_file(&node, JOINER), 0700), 0);
}

static void
end(void)
{
	json_decref(answer);
	answer = NULL;
	api_stop(api);
	node_stop(&node);
	node_remove(&node);
}

static bool
is_answered(struct node *it)
{
	(void)it;
	return answer != NULL;
}

static int
await_answer(void)
{
	CU_ASSERT_TRUE_FATAL(node_await(&node, is_answered));
	return (int)json_integer_value(json_object_get(json_object_get(
	    answer, "reply"), "number"));
}

static void
on_performed(void *context, const void *bytes, size_t length)
{
	struct passed_response passed;

	(void)context;
	CU_ASSERT_EQUAL_FATAL(passed_reply_decode(bytes, length, &passed),
	    0);
	answer = json_loadb(passed.body, passed.body_bytes, 0, NULL);
}

/* Submit a request from caller, forwarded by n2.  body may be NULL. */
static int
ask(const struct peer *caller, enum request_method method,
    const char *target, const char *body)
{
	struct api_request request = { .method = method,
		.body = (char *)(uintptr_t)body,
		.body_bytes = body == NULL ? 0 : strlen(body) };
	char id[32];
	const char *why;
	size_t length;
	void *bytes;

	json_decref(answer);
	answer = NULL;
	snprintf(id, sizeof(id), "r%d", ++number);
	CU_ASSERT_EQUAL_FATAL(request_set_target(&request, target,
	    strlen(target), &why), 0);
	CU_ASSERT_EQUAL_FATAL(passed_request_encode(&request, caller, id,
	    &bytes, &length), 0);
	CU_ASSERT_EQUAL_FATAL(api_perform(api, "n2", bytes, length,
	    on_performed, NULL), 0);
	free(bytes);
	return await_answer();
}

static const char *
said(const char *member)
{
	const char *text = json_string_value(json_object_get(answer,
	    member));

	return text == NULL ? "" : text;
}

static int
init(const char *body)
{
	return ask(&root, REQUEST_POST, "/api/v1/cluster/init", body);
}

static void
invite(const char *body, struct token *token)
{
	CU_ASSERT_EQUAL_FATAL(ask(&root, REQUEST_POST,
	    "/api/v1/cluster/invitations", body), REPLY_OK);
	CU_ASSERT_EQUAL_FATAL(token_decode(said("token"), token), 0);
}

static void
on_joined(void *context, const char *json)
{
	(void)context;
	answer = json_loads(json, 0, NULL);
}

/* Send a join request, using the key in the JOINER directory. */
static int
join(const char *name, const char *secret)
{
	char request[PEM_BYTES], detail[TLS_DETAIL_BYTES], *text;
	json_t *body;

	json_decref(answer);
	answer = NULL;
	CU_ASSERT_EQUAL_FATAL(authority_request(node_file(&node, JOINER),
	    request, detail), 0);
	body = json_pack("{s:s, s:s, s:s, s:s, s:s}", "name", name,
	    "secret", secret, "request", request, "version", DROVER_VERSION,
	    "address", "192.0.2.2:8444");
	text = json_dumps(body, 0);
	CU_ASSERT_EQUAL(api_join(api, "192.0.2.2", text, on_joined,
	    NULL), 0);
	free(text);
	json_decref(body);
	return await_answer();
}

static void
node_joins_with_invitation_token(void)
{
	char detail[TLS_DETAIL_BYTES], fingerprint[
	    IDENTITY_FINGERPRINT_BYTES];
	const struct row_audit *act;
	struct tls_peer peer;
	struct token token;
	json_int_t joined;

	begin();
	CU_ASSERT_EQUAL(init("{\"name\":\"farm\"}"), REPLY_OK);
	CU_ASSERT_STRING_EQUAL(said("address"), "192.0.2.1:8444");
	invite("{}", &token);
	CU_ASSERT_EQUAL(token.address_count, 1);
	CU_ASSERT_STRING_EQUAL(token.addresses[0], "192.0.2.1:8444");
	CU_ASSERT_EQUAL(authority_fingerprint(node_file(&node, "cluster"),
	    fingerprint, detail), 0);
	CU_ASSERT_STRING_EQUAL(token.fingerprint, fingerprint);
	CU_ASSERT_EQUAL(join("n2", token.secret), REPLY_OK);
	CU_ASSERT_EQUAL(authority_install(node_file(&node, JOINER),
	    said("certificate"), said("authority"), detail), 0);
	CU_ASSERT_EQUAL(authority_node(node_file(&node, JOINER), &peer,
	    detail), 0);
	CU_ASSERT_STRING_EQUAL(peer.identity.cluster, "farm");
	CU_ASSERT_STRING_EQUAL(peer.identity.node, "n2");
	joined = state_node(core.shared.current, "n2")->number;
	CU_ASSERT_EQUAL((json_int_t)peer.identity.number, joined);
	CU_ASSERT_EQUAL(json_integer_value(json_object_get(answer,
	    "number")), joined);
	CU_ASSERT_STRING_EQUAL(json_string_value(json_object_get(
	    json_array_get(json_object_get(answer, "members"), 0),
	    "address")), "192.0.2.1:8444");
	act = shared_audit(&core.shared, 0);
	CU_ASSERT_STRING_EQUAL(act->actor, "drover/n2");
	CU_ASSERT_STRING_EQUAL(act->origin, "192.0.2.2");
	end();
}

static void
lost_join_response_repeated(void)
{
	struct token token;
	json_int_t joined;

	begin();
	CU_ASSERT_EQUAL(init("{\"name\":\"farm\"}"), REPLY_OK);
	invite("{\"uses\":1}", &token);
	CU_ASSERT_EQUAL(join("n2", token.secret), REPLY_OK);
	joined = json_integer_value(json_object_get(answer, "number"));
	/* The key does not change until a certificate has been installed. */
	CU_ASSERT_EQUAL(join("n2", token.secret), REPLY_OK);
	CU_ASSERT_EQUAL(json_integer_value(json_object_get(answer,
	    "number")), joined);
	/* A different node would count as a second use of the invitation. */
	CU_ASSERT_EQUAL(join("n3", token.secret), REPLY_SPENT_INVITATION);
	end();
}

static void
refusal_not_repeated_once_cause_fixed(void)
{
	struct token token, other_token;

	begin();
	CU_ASSERT_EQUAL(init("{\"name\":\"farm\"}"), REPLY_OK);
	invite("{}", &token);
	invite("{\"uses\":2}", &other_token);
	CU_ASSERT_EQUAL(join("n2", other_token.secret), REPLY_OK);
	tell_state("n2", NODE_UP);
	CU_ASSERT_EQUAL(join("n2", token.secret), REPLY_EXISTS);
	CU_ASSERT_EQUAL(join("n2", token.secret), REPLY_EXISTS);
	CU_ASSERT_EQUAL(ask(&root, REQUEST_DELETE, "/api/v1/nodes/n2",
	    "{\"typed\":\"n2\"}"), REPLY_OK);
	CU_ASSERT_EQUAL(join("n2", token.secret), REPLY_OK);
	CU_ASSERT_EQUAL(ask(&root, REQUEST_DELETE, "/api/v1/nodes/n2",
	    "{}"), REPLY_OK);
	/* The number of the removed node must not be returned again either. */
	CU_ASSERT_EQUAL(join("n2", other_token.secret), REPLY_OK);
	CU_ASSERT_EQUAL(json_integer_value(json_object_get(answer,
	    "number")), state_node(core.shared.current, "n2")->number);
	end();
}

static void
uninvited_node_cannot_join(void)
{
	struct token token;
	char wrong[TOKEN_TEXT_BYTES];

	begin();
	CU_ASSERT_EQUAL(ask(&root, REQUEST_POST,
	    "/api/v1/cluster/invitations", "{}"), REPLY_NO_CLUSTER);
	CU_ASSERT_EQUAL(join("n2", "a-b"), REPLY_BAD_INVITATION);
	CU_ASSERT_EQUAL(init("{\"name\":\"farm\"}"), REPLY_OK);
	invite("{\"expires_seconds\":60}", &token);
	snprintf(wrong, sizeof(wrong), "%s", token.secret);
	wrong[strlen(wrong) - 1] ^= 1;
	CU_ASSERT_EQUAL(join("n2", wrong), REPLY_BAD_INVITATION);
	CU_ASSERT_EQUAL(join("n2", ""), REPLY_BAD_INVITATION);
	CU_ASSERT_EQUAL(join("n/2", token.secret), REPLY_BAD_NAME);
	CU_ASSERT_EQUAL(join("cluster", token.secret), REPLY_BAD_NAME);
	CU_ASSERT_EQUAL(join("n1", token.secret), REPLY_EXISTS);
	CU_ASSERT_PTR_NULL(state_node(core.shared.current, "n2"));
	/* The list of invitations must not reveal the hash of the secret. */
	CU_ASSERT_EQUAL(ask(&root, REQUEST_GET,
	    "/api/v1/cluster/invitations", NULL), REPLY_OK);
	CU_ASSERT_PTR_NULL(json_object_get(json_array_get(json_object_get(
	    answer, "invitations"), 0), "hash"));
	CU_ASSERT_EQUAL(json_array_size(json_object_get(answer,
	    "invitations")), 1);
	end();
}

static void
cluster_initialized_only_once(void)
{
	begin();
	CU_ASSERT_EQUAL(init("{\"name\":\"a/b\"}"), REPLY_BAD_NAME);
	CU_ASSERT_EQUAL(init("{\"name\":\"farm\",\"preview\":true}"),
	    REPLY_PREVIEW);
	CU_ASSERT_FALSE(node_has(&node, "cluster/ca.key"));
	CU_ASSERT_EQUAL(init("{\"name\":\"farm\"}"), REPLY_OK);
	CU_ASSERT_TRUE(node_has(&node, "cluster/ca.key"));
	CU_ASSERT_EQUAL(init("{\"name\":\"barn\"}"), REPLY_EXISTS);
	end();
}

/* The renewal requests are made with the identity of node n2. */
static void
a_node_renews_its_certificate_and_no_other(void)
{
	char request[PEM_BYTES], detail[TLS_DETAIL_BYTES], *text;
	char key[IDENTITY_FINGERPRINT_BYTES];
	X509_REQ *parsed;
	struct tls_peer peer;
	struct token token;
	struct entry entry;
	json_t *body;

	begin();
	CU_ASSERT_EQUAL(init("{\"name\":\"farm\"}"), REPLY_OK);
	CU_ASSERT_EQUAL(authority_request(node_file(&node, JOINER), request,
	    detail), 0);
	body = json_pack("{s:s}", "request", request);
	text = json_dumps(body, 0);
	CU_ASSERT_EQUAL(ask(&other, REQUEST_POST,
	    "/api/v1/cluster/certificate", text), REPLY_NO_NODE);
	invite("{}", &token);
	CU_ASSERT_EQUAL(join("n2", token.secret), REPLY_OK);
	/*
	 * The leader waits until the node's current key is pinned in the log.
	 */
	CU_ASSERT_EQUAL(ask(&other, REQUEST_POST,
	    "/api/v1/cluster/certificate", text), REPLY_BUSY);
	begin_entry(&entry, ENTRY_NODE_PIN, "n2");
	entry.request = "pin";
	(void)entry_add_number(&entry, ARGUMENT_ID,
	    state_node(core.shared.current, "n2")->number);
	(void)entry_add_text(&entry, ARGUMENT_HASH, FORMER);
	CU_ASSERT_EQUAL_FATAL(node_do(&node, &entry), REPLY_OK);
	/* A renewal cannot replace the pinned key. */
	CU_ASSERT_EQUAL(ask(&other, REQUEST_POST,
	    "/api/v1/cluster/certificate", text), REPLY_BUSY);
	CU_ASSERT_STRING_EQUAL(state_pin(core.shared.current, "n2")->key,
	    FORMER);
	CU_ASSERT_EQUAL_FATAL(pem_request(request, &parsed), 0);
	identity_key(X509_REQ_get_X509_PUBKEY(parsed), key);
	X509_REQ_free(parsed);
	entry.request = "repin";
	entry_replace_text(&entry, ARGUMENT_HASH, key);
	CU_ASSERT_EQUAL_FATAL(node_do(&node, &entry), REPLY_OK);
	CU_ASSERT_EQUAL(ask(&other, REQUEST_POST,
	    "/api/v1/cluster/certificate", text), REPLY_OK);
	CU_ASSERT_EQUAL(authority_install(node_file(&node, JOINER),
	    said("certificate"), said("authority"), detail), 0);
	CU_ASSERT_EQUAL(authority_node(node_file(&node, JOINER), &peer,
	    detail), 0);
	CU_ASSERT_STRING_EQUAL(peer.identity.node, "n2");
	CU_ASSERT_STRING_EQUAL(state_pin(core.shared.current, "n2")->key,
	    peer.identity.key);
	CU_ASSERT_TRUE(state_pin_is(core.shared.current, "n2", FORMER));
	CU_ASSERT_EQUAL(ask(&other, REQUEST_POST,
	    "/api/v1/cluster/certificate", "{\"request\":\"x\"}"),
	    REPLY_BAD_FIELD);
	CU_ASSERT_EQUAL(ask(&other, REQUEST_POST,
	    "/api/v1/cluster/certificate", "{}"), REPLY_MISSING_FIELD);
	/* n2 is not a Raft member. */
	CU_ASSERT_EQUAL(ask(&other, REQUEST_GET, "/api/v1/cluster/authority",
	    NULL), REPLY_ROLE);
	last_event = EVENTS;
	CU_ASSERT_EQUAL(ask(&root, REQUEST_GET, "/api/v1/cluster/authority",
	    NULL), REPLY_ROLE);
	CU_ASSERT_EQUAL(last_event, EVENT_API_REFUSED);
	CU_ASSERT_STRING_EQUAL(last_text, "root (uid 0 at n2) asked for "
	    "/api/v1/cluster/authority, which needs the role system");
	last_event = EVENTS;
	CU_ASSERT_EQUAL(ask(&root, REQUEST_GET, "/api/v1/cluster/authority",
	    NULL), REPLY_ROLE);
	CU_ASSERT_EQUAL(last_event, EVENTS);
	free(text);
	json_decref(body);
	end();
}

static void
node_assigned_role_and_removed(void)
{
	struct token token;

	begin();
	CU_ASSERT_EQUAL(init("{\"name\":\"farm\"}"), REPLY_OK);
	invite("{\"plain\":true}", &token);
	CU_ASSERT_EQUAL(join("n2", token.secret), REPLY_OK);
	CU_ASSERT_EQUAL(state_node(core.shared.current, "n2")->seat,
	    SEAT_PLAIN);
	CU_ASSERT_EQUAL(ask(&root, REQUEST_PUT, "/api/v1/nodes/n2/seat",
	    "{\"seat\":\"voter\"}"), REPLY_BAD_FIELD);
	CU_ASSERT_EQUAL(ask(&root, REQUEST_PUT, "/api/v1/nodes/n2/seat",
	    "{\"seat\":\"auto\"}"), REPLY_OK);
	CU_ASSERT_EQUAL(state_node(core.shared.current, "n2")->seat,
	    SEAT_AUTO);
	CU_ASSERT_EQUAL(ask(&root, REQUEST_DELETE, "/api/v1/nodes/n2",
	    "{\"typed\":\"n3\"}"), REPLY_NOT_TYPED);
	CU_ASSERT_EQUAL(ask(&root, REQUEST_DELETE, "/api/v1/nodes/n2",
	    "{\"typed\":\"n2\"}"), REPLY_OK);
	CU_ASSERT_PTR_NULL(state_node(core.shared.current, "n2"));
	end();
}

static void
sole_voter_stays_leader(void)
{
	begin();
	CU_ASSERT_EQUAL(ask(&root, REQUEST_POST, "/api/v1/cluster/transfer",
	    "{}"), REPLY_UNCHANGED);
	CU_ASSERT_EQUAL(ask(&root, REQUEST_POST, "/api/v1/cluster/transfer",
	    "{\"node\":\"n2\"}"), REPLY_NO_NODE);
	CU_ASSERT_EQUAL(ask(&root, REQUEST_POST, "/api/v1/cluster/transfer",
	    "{\"to\":\"n2\"}"), REPLY_BAD_FIELD);
	end();
}

static void
leadership_transfer_request_audited(void)
{
	const struct row_audit *act;
	struct token token;

	begin();
	CU_ASSERT_EQUAL(init("{\"name\":\"farm\"}"), REPLY_OK);
	invite("{}", &token);
	CU_ASSERT_EQUAL(join("n2", token.secret), REPLY_OK);
	register_voter("n2");
	/* n2 is registered as a voter but is not in the Raft configuration. */
	CU_ASSERT_EQUAL(ask(&root, REQUEST_POST, "/api/v1/cluster/transfer",
	    "{\"node\":\"n2\"}"), REPLY_NOT_ABLE);
	act = shared_audit(&core.shared, 0);
	CU_ASSERT_STRING_EQUAL(act->verb, "cluster.transfer");
	CU_ASSERT_STRING_EQUAL(act->object, "node/n2");
	CU_ASSERT_STRING_EQUAL(act->actor, "root");
	CU_ASSERT_STRING_EQUAL(act->origin, "uid 0 at n2");
	CU_ASSERT_EQUAL(ask(&root, REQUEST_POST, "/api/v1/cluster/transfer",
	    "{}"), REPLY_UNCHANGED);
	CU_ASSERT_STRING_EQUAL(shared_audit(&core.shared, 0)->object,
	    "cluster");
	end();
}

static void
entries_wait_for_the_previous_level(void)
{
	int64_t applied;

	begin();
	CU_ASSERT_EQUAL(init("{\"name\":\"farm\"}"), REPLY_OK);
	set_level(core.shared.current, FEATURE_PREVIOUS - 1);
	applied = shared_applied(&core.shared);
	CU_ASSERT_EQUAL(ask(&root, REQUEST_PUT, "/api/v1/nodes/n1/seat",
	    "{\"seat\":\"auto\"}"), REPLY_STARTING);
	CU_ASSERT_EQUAL(shared_applied(&core.shared), applied);
	set_level(core.shared.current, FEATURE_PREVIOUS);
	CU_ASSERT_EQUAL(ask(&root, REQUEST_PUT, "/api/v1/nodes/n1/seat",
	    "{\"seat\":\"auto\"}"), REPLY_UNCHANGED);
	end();
}

static void
voter_name_protected_if_roles_assigned(void)
{
	struct token token;

	begin();
	CU_ASSERT_EQUAL(init("{\"name\":\"farm\"}"), REPLY_OK);
	invite("{\"uses\":9}", &token);
	CU_ASSERT_EQUAL(join("n2", token.secret), REPLY_OK);
	register_voter("n2");
	CU_ASSERT_EQUAL(ask(&root, REQUEST_PUT, "/api/v1/nodes/n1/seat",
	    "{\"seat\":\"member\"}"), REPLY_OK);
	CU_ASSERT_EQUAL(join("n2", token.secret), REPLY_EXISTS);
	CU_ASSERT_EQUAL(join("n3", token.secret), REPLY_OK);
	end();
}

/* A node that has just become a member, for example, lacks the CA key. */
static void
member_without_ca_key_admits_no_node(void)
{
	char key[256], away[256];
	struct token token;

	begin();
	CU_ASSERT_EQUAL(init("{\"name\":\"farm\"}"), REPLY_OK);
	invite("{\"uses\":1}", &token);
	snprintf(key, sizeof(key), "%s", node_file(&node, "cluster/ca.key"));
	snprintf(away, sizeof(away), "%s", node_file(&node, "away"));
	CU_ASSERT_EQUAL_FATAL(rename(key, away), 0);
	CU_ASSERT_EQUAL(join("n2", token.secret), REPLY_STARTING);
	CU_ASSERT_PTR_NULL(state_node(core.shared.current, "n2"));
	CU_ASSERT_EQUAL_FATAL(rename(away, key), 0);
	CU_ASSERT_EQUAL(join("n2", token.secret), REPLY_OK);
	end();
}

static int fdopen_error;

FILE	*__real_fdopen(int fd, const char *mode);
FILE	*__wrap_fdopen(int fd, const char *mode);

FILE *
__wrap_fdopen(int fd, const char *mode)
{
	if (fdopen_error == 0)
		return __real_fdopen(fd, mode);
	errno = fdopen_error;
	return NULL;
}

/* Run the first job of a starting core, which reads the spool. */
static void
read_spool(const char *directory)
{
	static struct cluster cluster;
	uv_loop_t loop;

	CU_ASSERT_EQUAL_FATAL(uv_loop_init(&loop), 0);
	cluster = (struct cluster){ .name = "n1", .loop = &loop };
	usage_sync_start(&cluster, directory, directory);
	usage_sync_stop(cluster.usage);
	(void)uv_run(&loop, UV_RUN_DEFAULT);
	usage_sync_free(cluster.usage);
	CU_ASSERT_EQUAL(uv_loop_close(&loop), 0);
}

static void
usage_counters_survive_shortage(void)
{
	char directory[SCRATCH_BYTES], path[SCRATCH_BYTES + 32];

	scratch_make(directory, "drover-spool");
	read_spool(directory);
	snprintf(path, sizeof(path), "%s/" GRANT_USAGE "/1.json", directory);
	CU_ASSERT_EQUAL(file_replace(path, 0600,
	    &(struct file_piece){ "[]", 2 }, 1, FILE_UNSYNCED), 0);
	fdopen_error = ENOMEM;
	read_spool(directory);
	fdopen_error = 0;
	CU_ASSERT_EQUAL(access(path, F_OK), 0);
	read_spool(directory);
	CU_ASSERT_NOT_EQUAL(access(path, F_OK), 0);
	scratch_remove(directory);
}

static const struct suite_test tests[] = {
	{ "usage counters survive a shortage",
	    usage_counters_survive_shortage },
	{ "a node joins with an invitation token",
	    node_joins_with_invitation_token },
	{ "a lost join response is repeated", lost_join_response_repeated },
	{ "a refusal is not repeated once its cause is fixed",
	    refusal_not_repeated_once_cause_fixed },
	{ "an uninvited node cannot join", uninvited_node_cannot_join },
	{ "a cluster is initialized only once", cluster_initialized_only_once },
	{ "a node renews its certificate and no other",
	    a_node_renews_its_certificate_and_no_other },
	{ "a node is assigned a role and removed",
	    node_assigned_role_and_removed },
	{ "a sole voter stays leader", sole_voter_stays_leader },
	{ "a leadership transfer request is audited",
	    leadership_transfer_request_audited },
	{ "entries wait for the previous release's level",
	    entries_wait_for_the_previous_level },
	{ "a member without the CA key admits no node",
	    member_without_ca_key_admits_no_node },
	{ "a voter's name is protected if roles are assigned",
	    voter_name_protected_if_roles_assigned },
};

SUITE_MAIN("core-cluster", tests)
