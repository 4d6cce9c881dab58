/*
 * Check that joining a cluster is atomic: after a kill at any point, the node
 * has either joined completely or is still standalone.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <openssl/ssl.h>

#include "../killing.h"
#include "../scratch.h"
#include "../suite.h"
#include "../tls/nodes.h"
#include "join/join.h"
#include "join/settle.h"

static const struct identity n4 = { "prod", "n4", 17, "", "", false };
static const struct identity n4_router = { "prod", "n4", 17, "", "", true };

static char root[SCRATCH_BYTES], state[SCRATCH_BYTES + 8];
static char member[SCRATCH_BYTES + 8], detail[TLS_DETAIL_BYTES];
static char certificate[PEM_BYTES], authority[PEM_BYTES], router[PEM_BYTES];
static char fingerprint[IDENTITY_FINGERPRINT_BYTES];

/* Create the files of a standalone node.  Each contains its own name. */
static void
make_alone(void)
{
	char command[1024];

	snprintf(command, sizeof(command), "mkdir -p '%s'/cluster/log && "
	    "cd '%s' && for file in state.db state.db-wal state.restored "
	    "config.confirmed cluster/id cluster/log/open-1 cluster/reserve "
	    "cluster/log.incomplete cluster/receivers.json cluster/router.pem; "
	    "do echo $file >$file; done", state, state);
	CU_ASSERT_EQUAL_FATAL(system(command), 0);
}

/* Set up a standalone node that has just received its signed certificate. */
static void
scene_open(void)
{
	char request[PEM_BYTES];

	scratch_make(root, "drover-join");
	snprintf(state, sizeof(state), "%s/state", root);
	snprintf(member, sizeof(member), "%s/member", root);
	nodes_authority(member, "prod");
	make_alone();
	CU_ASSERT_EQUAL(authority_fingerprint(member, fingerprint, detail),
	    0);
	CU_ASSERT_EQUAL_FATAL(stage_request(state, fingerprint, request,
	    detail), 0);
	CU_ASSERT_EQUAL_FATAL(authority_sign(member, request, &n4,
	    NODES_LIFE_S, certificate, detail), 0);
	CU_ASSERT_EQUAL_FATAL(stage_request_router(state, request, detail), 0);
	CU_ASSERT_EQUAL_FATAL(authority_sign(member, request, &n4_router,
	    NODES_LIFE_S, router, detail), 0);
	CU_ASSERT_EQUAL(authority_certificate(member, authority, detail), 0);
}

static int
commit(const char *name)
{
	const struct stage_response answer = { certificate, authority,
		"{\"members\":[]}", router };
	struct identity node;

	return stage_commit(state, name, fingerprint, &answer, &node,
	    detail);
}

/* Return true if the file's first line is "line". */
static bool
holds(const char *name, const char *line)
{
	char path[SCRATCH_BYTES + 64], text[64] = "";
	FILE *file;

	snprintf(path, sizeof(path), "%s/%s", state, name);
	file = fopen(path, "r");
	if (file == NULL)
		return false;
	if (fgets(text, sizeof(text), file) != NULL)
		text[strcspn(text, "\n")] = '\0';
	fclose(file);
	return strcmp(text, line) == 0;
}

static bool
is_there(const char *name)
{
	char path[SCRATCH_BYTES + 64];

	snprintf(path, sizeof(path), "%s/%s", state, name);
	return access(path, F_OK) == 0;
}

static void
is_alone(void)
{
	char path[SCRATCH_BYTES + 16];
	struct tls_peer node;

	snprintf(path, sizeof(path), "%s/cluster", state);
	CU_ASSERT_EQUAL(authority_node(path, &node, detail), -ENOENT);
	CU_ASSERT_TRUE(holds("state.db", "state.db"));
	CU_ASSERT_TRUE(holds("state.db-wal", "state.db-wal"));
	CU_ASSERT_TRUE(holds("state.restored", "state.restored"));
	CU_ASSERT_TRUE(holds("cluster/id", "cluster/id"));
	CU_ASSERT_TRUE(holds("cluster/log/open-1", "cluster/log/open-1"));
	CU_ASSERT_FALSE(is_there("cluster/ca.crt"));
	CU_ASSERT_FALSE(is_there("cluster/name"));
}

static void
is_in_the_cluster(void)
{
	char path[SCRATCH_BYTES + 16];
	struct tls_peer node;

	snprintf(path, sizeof(path), "%s/cluster", state);
	CU_ASSERT_EQUAL(authority_node(path, &node, detail), 0);
	CU_ASSERT_STRING_EQUAL(node.identity.node, "n4");
	SSL_CTX_free(nodes_context(path));
	CU_ASSERT_TRUE(holds("cluster/name", "prod"));
	CU_ASSERT_TRUE(holds("cluster/roster.json", "{\"members\":[]}"));
	/* The standalone files are kept under new names. */
	CU_ASSERT_TRUE(holds("state.db.alone.1", "state.db"));
	CU_ASSERT_TRUE(holds("state.db.alone.1-wal", "state.db-wal"));
	CU_ASSERT_TRUE(holds("cluster/id.alone.1", "cluster/id"));
	CU_ASSERT_TRUE(holds("cluster/log.alone.1/open-1",
	    "cluster/log/open-1"));
	CU_ASSERT_FALSE(is_there("state.db"));
	CU_ASSERT_FALSE(is_there("state.db-wal"));
	CU_ASSERT_FALSE(is_there("state.restored"));
	CU_ASSERT_FALSE(is_there("cluster/id"));
	CU_ASSERT_FALSE(is_there("cluster/log"));
	CU_ASSERT_FALSE(is_there("cluster/log.incomplete"));
	CU_ASSERT_FALSE(is_there("cluster/receivers.json"));
	CU_ASSERT_FALSE(is_there("cluster/joining"));
	/* The router has a new key of its own. */
	CU_ASSERT_STRING_NOT_EQUAL(node.identity.router_key, "");
	CU_ASSERT_TRUE(holds("effector.rewind", "0"));
	/* Files that belong to the machine stay in place. */
	CU_ASSERT_TRUE(holds("config.confirmed", "config.confirmed"));
}

static void
node_joins_cluster(void)
{
	char path[SCRATCH_BYTES + 32], request[PEM_BYTES];
	struct settled settled;

	scene_open();
	is_alone();
	CU_ASSERT_EQUAL(join_settle(state, &settled), 0);
	CU_ASSERT_FALSE(settled.joined);
	CU_ASSERT_EQUAL(commit("n4"), 0);
	is_alone();
	CU_ASSERT_EQUAL(join_settle(state, &settled), 0);
	CU_ASSERT_TRUE(settled.joined);
	snprintf(path, sizeof(path), "%s/state.db.alone.1", state);
	CU_ASSERT_STRING_EQUAL(settled.state, path);
	snprintf(path, sizeof(path), "%s/cluster/log.alone.1", state);
	CU_ASSERT_STRING_EQUAL(settled.log, path);
	is_in_the_cluster();
	/* The node may rejoin this cluster, but not join a different one. */
	CU_ASSERT_EQUAL(stage_request(state, fingerprint, request, detail),
	    0);
	CU_ASSERT_EQUAL(stage_request(state, "other", request, detail),
	    -EEXIST);
	CU_ASSERT_PTR_NOT_NULL(strstr(detail, "already in cluster prod"));
	scratch_remove(root);
}

static void
response_for_another_node_changes_nothing(void)
{
	struct settled settled;

	scene_open();
	CU_ASSERT_EQUAL(commit("n5"), -EKEYREJECTED);
	CU_ASSERT_EQUAL(join_settle(state, &settled), 0);
	is_alone();
	scratch_remove(root);
}

/* Perform the join in the child that will be killed. */
static void
join_and_end(void)
{
	struct settled settled;

	killing_offer();
	_exit(commit("n4") == 0 && join_settle(state, &settled) == 0 ? 0 : 1);
}

/* Kill a join and recover.  Returns 1 if the node ends up in the cluster. */
static int
join_killed(struct killing *killing, enum killing_end *end)
{
	struct settled settled;
	pid_t child;
	int joined;

	scene_open();
	child = fork();
	CU_ASSERT_NOT_EQUAL_FATAL(child, -1);
	if (child == 0)
		join_and_end();
	*end = killing_follow(child, killing);
	CU_ASSERT_EQUAL(join_settle(state, &settled), 0);
	joined = is_there("cluster/node.pem");
	if (joined)
		is_in_the_cluster();
	else
		is_alone();
	scratch_remove(root);
	return joined;
}

static void
kill_never_leaves_partial_join(void)
{
	struct killing killing = { .points = KILLING_AT_WRITES };
	enum killing_end end = KILLING_KILLED;
	int joined = 0;

	while (end == KILLING_KILLED) {
		killing.at++;
		joined += join_killed(&killing, &end);
	}
	if (end == KILLING_UNTRACED) {
		suite_skip("cannot trace a child process");
		return;
	}
	printf("%d kills, %d of them after the decision: ", killing.at - 1,
	    joined - 1);
	CU_ASSERT_TRUE(joined > 1 && joined < killing.at);
	CU_ASSERT_EQUAL(killing.status, 0);
}

static const struct suite_test tests[] = {
	{ "a node joins the cluster", node_joins_cluster },
	{ "a response for another node changes nothing",
	    response_for_another_node_changes_nothing },
	{ "a kill never leaves a partial join",
	    kill_never_leaves_partial_join },
};

SUITE_MAIN("join-settle", tests)
