/*
 * Prepare the files for joining a cluster; see settle.h.  The node's existing
 * state is not changed before stage_commit().
 *
 * Functions return 0, or a negative errno with a one-line message in detail.
 */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "cluster/link_frame.h"
#include "join/join.h"
#include "lib/file.h"
#include "lib/str.h"

#define CLUSTER		"cluster"
#define STAGE		CLUSTER "/joining.new"
#define JOINING		CLUSTER "/joining"
#define ROSTER		"roster.json"

static int
format_error(const char *path, int error, char detail[TLS_DETAIL_BYTES])
{
	str_fmt(detail, TLS_DETAIL_BYTES, "%s: %s", CLIP(path, 150),
	    strerror(-error));
	return error;
}

static int
make_directory(const char *directory, const char *name, char path[PATH_MAX],
    char detail[TLS_DETAIL_BYTES])
{
	str_setf(path, PATH_MAX, "%s/%s", directory, name);
	return mkdir(path, 0700) == 0 || errno == EEXIST ? 0 :
	    format_error(path, -errno, detail);
}

/*
 * A node that is in a cluster may only rejoin the same cluster, which will
 * check whether the node was removed or is down.
 */
static int
check_free(const char *path, const char *fingerprint,
    char detail[TLS_DETAIL_BYTES])
{
	char own[IDENTITY_FINGERPRINT_BYTES];
	struct tls_peer node;
	int error = authority_node(path, &node, detail);

	if (error == -ENOENT)
		return 0;
	if (error == 0)
		error = authority_fingerprint(path, own, detail);
	if (error != 0 || strcmp(own, fingerprint) == 0)
		return error;
	str_fmt(detail, TLS_DETAIL_BYTES, "this node is already in cluster "
	    "%s as %s; run \"droverd leave\" first",
	    node.identity.cluster, node.identity.node);
	return -EEXIST;
}

int
stage_request(const char *directory, const char *fingerprint,
    char request[PEM_BYTES], char detail[TLS_DETAIL_BYTES])
{
	char path[PATH_MAX];
	int error = make_directory(directory, CLUSTER, path, detail);

	if (error == 0 && fingerprint != NULL)
		error = check_free(path, fingerprint, detail);
	if (error == 0)
		error = make_directory(directory, STAGE, path, detail);
	return error == 0 ? authority_request(path, request, detail) : error;
}

int
stage_request_router(const char *directory, char request[PEM_BYTES],
    char detail[TLS_DETAIL_BYTES])
{
	char path[PATH_MAX];

	str_setf(path, sizeof(path), "%s/" STAGE, directory);
	return authority_request_router(path, request, detail);
}

bool
stage_knows(const char *directory, const struct identity *member)
{
	char path[PATH_MAX], detail[TLS_DETAIL_BYTES];
	struct tls_peer node;
	json_t *roster;
	bool knows;

	str_setf(path, sizeof(path), "%s/" CLUSTER, directory);
	if (authority_node(path, &node, detail) != 0 ||
	    strcmp(node.identity.cluster, member->cluster) != 0)
		return false;
	str_setf(path, sizeof(path), "%s/" CLUSTER "/" ROSTER, directory);
	roster = json_load_file(path, JSON_REJECT_DUPLICATES, NULL);
	knows = roster_has(roster, member, true);
	json_decref(roster);
	return knows;
}

static int
write_text(const char *stage, const char *name, const char *text,
    char detail[TLS_DETAIL_BYTES])
{
	const struct file_piece pieces[] = { { text, strlen(text) },
		{ "\n", 1 } };
	char path[PATH_MAX];
	int error;

	str_setf(path, sizeof(path), "%s/%s", stage, name);
	error = file_save(path, 0600, pieces, 2);
	return error == 0 ? 0 : format_error(path, error, detail);
}

/* Check the staged certificate's node name and CA fingerprint. */
static int
check_staged_identity(const char *stage, const char *name,
    const char *fingerprint,
    struct identity *identity, char detail[TLS_DETAIL_BYTES])
{
	char found[IDENTITY_FINGERPRINT_BYTES];
	struct tls_peer node;
	int error = authority_node(stage, &node, detail);

	if (error == 0)
		error = authority_fingerprint(stage, found, detail);
	if (error != 0)
		return error;
	*identity = node.identity;
	if (strcmp(found, fingerprint) == 0 &&
	    strcmp(identity->node, name) == 0)
		return 0;
	str_fmt(detail, TLS_DETAIL_BYTES, "received certificate for node %s "
	    "of cluster %s does not match the request",
	    identity->node, identity->cluster);
	return -EKEYREJECTED;
}

int
stage_commit(const char *directory, const char *name,
    const char *fingerprint, const struct stage_response *response,
    struct identity *node, char detail[TLS_DETAIL_BYTES])
{
	char stage[PATH_MAX], joining[PATH_MAX];
	int error;

	str_setf(stage, sizeof(stage), "%s/" STAGE, directory);
	str_setf(joining, sizeof(joining), "%s/" JOINING, directory);
	error = authority_install_router(stage, response->router,
	    response->authority, detail);
	if (error == 0)
		error = authority_install(stage, response->certificate,
		    response->authority, detail);
	if (error == 0)
		error = check_staged_identity(stage, name, fingerprint, node,
		    detail);
	if (error == 0)
		error = write_text(stage, "name", node->cluster, detail);
	if (error == 0)
		error = write_text(stage, ROSTER, response->roster, detail);
	if (error != 0)
		return error;
	if (rename(stage, joining) != 0)
		return format_error(joining, -errno, detail);
	error = file_sync_name(joining);
	return error == 0 ? 0 : format_error(joining, error, detail);
}
