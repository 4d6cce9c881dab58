/*
 * drover-join implements "droverd join" and "droverd leave".  droverd(8)
 * executes it as the owner of the state directory, with the lock held.
 */
#include <errno.h>
#include <openssl/ssl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "join/join.h"
#include "join/settle.h"
#include "lib/clock.h"
#include "lib/str.h"
#include "process/directory.h"
#include "tls/certified_name.h"
#include "tls/context.h"
#include "tls/token.h"

/* The cluster needs a few seconds to notice that a stopped node is down. */
#define DOWN_MS		10000
#define AGAIN_S		2

enum join_exit {
#define EXIT(NAME, status, help)	JOIN_EXIT_##NAME = (status),
#include <drover/tables/exits_droverd.def>
#undef EXIT
};

struct join {
	const char	*directory;	/* the state directory */
	const char	*name;		/* name of this node */
	const char	*address;
	struct token	 token;
	char		 request[PEM_BYTES], router[PEM_BYTES];
	struct join_response	 response;
	/* The reason why each address failed. */
	char		 why[TOKEN_ADDRESSES_MAX][TLS_DETAIL_BYTES];
};

static int
report_error(const char *what)
{
	fprintf(stderr, "droverd: %s\n", what);
	return JOIN_EXIT_FAILED;
}

static int
read_token(struct join *join, const char *text)
{
	char word[TOKEN_BYTES];
	int error;

	token_find(text, word);
	error = token_decode(word, &join->token);
	if (error == -ENOTSUP)
		(void)report_error("the token was created by a newer version "
		    "of drover");
	else if (error == -EBADMSG)
		(void)report_error("the token is incomplete or corrupt; "
		    "copy it again");
	else if (error != 0)
		(void)report_error("invalid token; create one with \"droverctl "
		    "cluster token\" on a node of the cluster");
	return error == 0 ? 0 : JOIN_EXIT_USAGE;
}

static int
report_kept_files(const struct join *join, int error,
    const struct settled *settled, const char *state)
{
	if (error != 0) {
		fprintf(stderr, "droverd: %s: %s\n", join->directory,
		    strerror(-error));
		return JOIN_EXIT_DIRECTORY;
	}
	if (settled->state[0] != '\0')
		printf("%s was saved as %s\n", state, settled->state);
	if (settled->log[0] != '\0')
		printf("the previous log was saved as %s\n", settled->log);
	return 0;
}

/* Complete a join that was committed, including an interrupted one. */
static int
complete_join(const struct join *join)
{
	struct settled settled;
	int error = join_settle(join->directory, &settled);

	return report_kept_files(join, error, &settled,
	    "the node's standalone state");
}

/* Leave without contacting the cluster, which may no longer be reachable. */
static int
leave_cluster(const struct join *join)
{
	char path[PATH_MAX], detail[TLS_DETAIL_BYTES];
	struct settled settled;
	struct tls_peer node;
	int error, status = complete_join(join);

	if (status != 0)
		return status;
	str_setf(path, sizeof(path), "%s/cluster", join->directory);
	error = authority_node(path, &node, detail);
	if (error == -ENOENT)
		return report_error("this node is not in a cluster");
	/* Remove the certificate even if it cannot be read. */
	if (error != 0)
		str_set(node.identity.node, sizeof(node.identity.node),
		    join->name);
	error = join_unsettle(join->directory, &settled);
	status = report_kept_files(join, error, &settled, "the cluster state");
	if (status == 0)
		printf("%s has left its cluster; if the cluster still lists "
		    "it, run: droverctl cluster remove %s\n",
		    node.identity.node, node.identity.node);
	return status;
}

/* Try each address until a member admits or refuses the node. */
static int
ask_members(struct join *join, SSL_CTX *context, const char *question,
    const char **refusal)
{
	int error = -EAGAIN;
	char *text;
	size_t i;

	for (i = 0; i < join->token.address_count && error != 0 &&
	    error != -EACCES && error != -EEXIST; i++) {
		error = join_request(join->token.addresses[i], context,
		    question, &text, join->why[i]);
		if (error != 0)
			continue;
		error = answer_read(text, &join->response, join->why[i]);
		free(text);
		*refusal = join->why[i];
	}
	return error;
}

/*
 * Retry while the cluster reports that a node of this name is up.  That may be
 * this node, whose shutdown the cluster has not yet noticed.
 */
static int
await_members(struct join *join, SSL_CTX *context, const char *question,
    const char **refusal)
{
	const struct timespec pause = { .tv_sec = AGAIN_S };
	int64_t end_ms = clock_ms(CLOCK_MONOTONIC) + DOWN_MS;
	int error = ask_members(join, context, question, refusal);

	if (error != -EEXIST)
		return error;
	fprintf(stderr, "droverd: the cluster still considers %s up; "
	    "waiting up to %d s for it to be marked down\n", join->name,
	    DOWN_MS / 1000);
	/*
	 * Also retry on -EAGAIN: if this node was the leader, the cluster must
	 * first elect another.
	 */
	while ((error == -EEXIST || error == -EAGAIN) &&
	    clock_ms(CLOCK_MONOTONIC) < end_ms) {
		nanosleep(&pause, NULL);
		error = ask_members(join, context, question, refusal);
	}
	return error;
}

static int
request_admission(struct join *join, SSL_CTX *context)
{
	struct join_question question = { join->name, join->token.secret,
		join->request, join->address, join->router };
	char *text = question_write(&question);
	const char *refusal = "";
	int error;
	size_t i;

	if (text == NULL)
		return report_error("out of memory");
	error = await_members(join, context, text, &refusal);
	free(text);
	if (error == 0)
		return 0;
	if (error == -EACCES || error == -EEXIST) {
		fprintf(stderr, "droverd: the cluster refused the join: %s\n",
		    refusal);
		if (error == -EEXIST)
			report_error("to join as a new node, add --name NAME");
		return JOIN_EXIT_FAILED;
	}
	report_error("cannot join through any member of the cluster:");
	for (i = 0; i < join->token.address_count; i++)
		fprintf(stderr, "  %s: %s\n", join->token.addresses[i],
		    join->why[i]);
	return JOIN_EXIT_FAILED;
}

/*
 * Check whether the token is for the cluster that this node already belongs
 * to, whose CA has since been renewed.
 */
static bool
is_of_cluster(struct join *join, SSL_CTX *context)
{
	struct identity member;
	size_t i;

	for (i = 0; i < join->token.address_count; i++)
		if (ask_who(join->token.addresses[i], context, &member,
		    join->why[i]) == 0 && stage_knows(join->directory,
		    &member))
			return true;
	return false;
}

static int
make_request(struct join *join, SSL_CTX *context)
{
	char detail[TLS_DETAIL_BYTES];
	int error = stage_request(join->directory, join->token.fingerprint,
	    join->request, detail);

	if (error == -EEXIST && is_of_cluster(join, context))
		error = stage_request(join->directory, NULL, join->request,
		    detail);
	if (error == 0)
		error = stage_request_router(join->directory, join->router,
		    detail);
	return error == 0 ? 0 : report_error(detail);
}

static int
commit_join(struct join *join)
{
	char detail[TLS_DETAIL_BYTES], previous[64], key[PATH_MAX];
	bool renamed = certified_name_read(join->directory, previous) &&
	    strcmp(previous, join->name) != 0;
	struct identity node;
	int status;

	if (stage_commit(join->directory, join->name,
	    join->token.fingerprint, &join->response.stage, &node,
	    detail) != 0)
		return report_error(detail);
	/* A new node must not keep the CA key of the member that it was. */
	str_setf(key, sizeof(key), "%s/cluster/ca.key", join->directory);
	if (renamed)
		(void)unlink(key);
	status = complete_join(join);
	if (status == 0)
		printf("%s has joined the cluster %s; start droverd\n",
		    node.node, node.cluster);
	return status;
}

static int
join_cluster(struct join *join)
{
	char detail[TLS_DETAIL_BYTES];
	SSL_CTX *context = tls_join_context(join->token.fingerprint, detail);
	int status = context == NULL ? report_error(detail) :
	    make_request(join, context);

	if (status == 0)
		status = request_admission(join, context);
	SSL_CTX_free(context);
	if (status == 0)
		status = commit_join(join);
	answer_free(&join->response);
	return status;
}

int
main(int argc, char **argv)
{
	static struct join join;
	const char *token;
	int status;

	/* The environment keeps the token out of process listings. */
	token = getenv("DROVER_JOIN_TOKEN");
	/* These limits let every path and name below fit in its buffer. */
	if (argc != 4 || strlen(argv[1]) >= DIRECTORY_PATH_BYTES ||
	    (token == NULL && strlen(argv[2]) >= IDENTITY_NAME_BYTES)) {
		(void)report_error("drover-join is run by \"droverd join\"");
		return JOIN_EXIT_USAGE;
	}
	join.directory = argv[1];
	join.name = argv[2];
	join.address = argv[3];
	if (token == NULL)
		return leave_cluster(&join);
	if (!identity_name_is_valid(join.name) || strlen(join.name) > 63) {
		fprintf(stderr, "droverd: invalid node name \"%s\": expected 1 "
		    "to 63 letters, digits, dots, hyphens or underscores, not "
		    "starting with a dot or hyphen\n", join.name);
		return JOIN_EXIT_USAGE;
	}
	status = read_token(&join, token);
	if (status == 0)
		status = complete_join(&join);
	return status == 0 ? join_cluster(&join) : status;
}
