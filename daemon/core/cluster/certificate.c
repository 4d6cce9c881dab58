/*
 * Renews this node's certificate after two thirds of its lifetime, or if it
 * was issued by a clock that was ahead.  Also fetches the key of the
 * certificate authority on members that lack it, so that the cluster survives
 * the loss of any other member.  The router's certificate is renewed together
 * with the core's.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <jansson.h>
#include <openssl/crypto.h>

#include "core/api/passed.h"
#include "core/cluster/cluster.h"
#include "core/state/shared_marks.h"
#include "lib/clock.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "process/log.h"
#include "tls/authority.h"

#define POLL_MS		10000
#define REISSUE_MS	1000
/* Delay before retrying after a failure. */
#define RETRY_MS	600000
#define BEGIN_MS	60000
/* The smallest clock change that counts as a jump, which may be reverted. */
#define JUMP_S		3600
/* The clocks disagree if the lifetime exceeds the maximum by this much. */
#define AHEAD_S		86400
/* Renewal starts a month before expiry.  Report refusals after 15 days. */
#define URGENT_S	(15 * 86400)

static void
report_failure(struct cluster *cluster, const char *what, const char *detail)
{
	cluster->renewal.checked_ms += RETRY_MS;
	log_warnx("%s: %s", what, detail);
	event_emit(cluster->sink, EVENT_CLUSTER_UNREACHABLE,
	    "node/certificate", "%s", CLIP(detail, 78));
}

/*
 * Return a copy of a string member of the response, or NULL if the request was
 * refused.  The caller frees it.
 */
static char *
get_response_string(const void *bytes, size_t length, const char *name)
{
	struct passed_response response;
	json_t *body = NULL;
	const char *text;
	char *taken = NULL;

	if (passed_reply_decode(bytes, length, &response) == 0 &&
	    reply_is_done(response.reply))
		body = json_loadb(response.body, response.body_bytes,
		    JSON_REJECT_DUPLICATES, NULL);
	text = json_get_string(body, name);
	if (text != NULL)
		taken = strdup(text);
	json_decref(body);
	return taken;
}

static int64_t
seconds_left(const struct cluster *cluster)
{
	return cluster->expires_s - (int64_t)time(NULL);
}

/*
 * Return true if the remaining lifetime exceeds the maximum, which means that
 * the local clock is behind or the issuer's clock was ahead.
 */
static bool
has_clock_mismatch(const struct cluster *cluster)
{
	return seconds_left(cluster) > API_CERTIFICATE_S + AHEAD_S;
}

void
cluster_certificate_use(struct cluster *cluster)
{
	char directory[PATH_MAX], detail[TLS_DETAIL_BYTES];
	int64_t former_s = cluster->renewal.authority_s;
	struct tls_peer self;

	mark_path(cluster->shared, "cluster", directory);
	if (authority_node(directory, &self, detail) != 0 ||
	    links_renew(cluster->links, detail) != 0) {
		report_failure(cluster, "cannot load the new certificate",
		    detail);
		return;
	}
	if (strcmp(cluster->identity.key, self.identity.key) != 0) {
		cluster->renewal.replace_key = false;
		log_info("the core has a new key");
	}
	cluster->identity = self.identity;
	cluster->expires_s = self.expires_s;
	if (has_clock_mismatch(cluster))
		cluster->renewal.checked_ms += RETRY_MS;
	log_info("this node has a new certificate");
	cluster_authority_load(cluster);
	if (cluster->renewal.authority_s == former_s)
		return;
	/* The authority has changed, so request its key at the next check. */
	cluster->renewal.checked_ms = 0;
	cluster_members_doubt(cluster);
	cluster_members_prove(cluster);
	cluster_broadcast(cluster, cluster_authority_send);
}

static void
handle_refusal(struct cluster *cluster, enum reply reply, const void *bytes,
    size_t length)
{
	struct passed_response response;

	if (cluster->links == NULL || cluster->leadership.removed ||
	    seconds_left(cluster) > URGENT_S)
		return;
	/*
	 * Just after startup, links are still being established, and other
	 * members that are starting may not have the state or the key yet.
	 */
	if (uv_now(cluster->loop) < cluster->settling.started_ms + BEGIN_MS) {
		cluster->renewal.checked_ms -= POLL_MS - REISSUE_MS;
		return;
	}
	if (reply == REPLY_OK &&
	    passed_reply_decode(bytes, length, &response) == 0)
		reply = reply_find(response.reply) == NULL ? REPLY_INTERNAL :
		    (enum reply)response.reply;
	report_failure(cluster, "cannot renew the certificate",
	    reply_find(reply)->text);
}

static void
handle_certificate(void *context, enum reply reply, const void *bytes,
    size_t length)
{
	struct cluster *cluster = context;
	char path[PATH_MAX], detail[TLS_DETAIL_BYTES];
	char *certificate = reply == REPLY_OK ?
	    get_response_string(bytes, length, "certificate") : NULL;
	char *authority, *router;

	cluster->renewal.pending = false;
	cluster->renewal.refusals = certificate == NULL ?
	    cluster->renewal.refusals + 1 : 0;
	if (certificate == NULL || cluster->links == NULL) {
		handle_refusal(cluster, reply, bytes, length);
		free(certificate);
		return;
	}
	mark_path(cluster->shared, "cluster", path);
	authority = cluster_authority_later(cluster) == NULL ? NULL :
	    get_response_string(bytes, length, "authority");
	router = get_response_string(bytes, length, "router");
	if ((router != NULL &&
	    authority_install_router(path, router, authority, detail) != 0) ||
	    authority_renewed(path, certificate, authority, detail) != 0) {
		report_failure(cluster, "cannot install the new certificate",
		    detail);
	} else {
		/* The key of the former authority is no longer of use. */
		if (authority != NULL)
			mark_clear(cluster->shared, MARK_AUTHORITY);
		cluster_certificate_use(cluster);
	}
	free(certificate);
	free(authority);
	free(router);
}

/* Send the request to the node "whom", or to any member if that is NULL. */
static void
send_request(struct cluster *cluster, const struct peers_node *whom,
    enum request_method method, const char *target, const json_t *body,
    api_passed *came)
{
	void *bytes = NULL;
	size_t length;

	if (passed_request_make(method, target, body, &bytes, &length) != 0)
		return;
	cluster->renewal.pending = true;
	if (whom != NULL)
		cluster_forward_to_node(cluster, whom->name, bytes, length,
		    came, cluster);
	else
		cluster_forward_request(cluster, API_SCOPE_MEMBER, bytes,
		    length, came, cluster);
	free(bytes);
}

/* Create the body of a request.  Returns NULL after reporting a failure. */
static json_t *
build_request(struct cluster *cluster, bool replace)
{
	char path[PATH_MAX], detail[TLS_DETAIL_BYTES];
	char core[PEM_BYTES], router[PEM_BYTES];
	int error;

	mark_path(cluster->shared, "cluster", path);
	error = replace ?
	    authority_request_successor(path, core, router, detail) :
	    authority_request(path, core, detail);
	if (error == 0 && !replace)
		error = authority_request_router(path, router, detail);
	if (error != 0) {
		report_failure(cluster, "cannot create a certificate request",
		    detail);
		return NULL;
	}
	/* A member signs only the pinned key in "request". */
	return json_pack("{s:s, s:s*}", replace ? "successor" : "request", core,
	    "router", router[0] != '\0' ? router : NULL);
}

static void
request_certificate(struct cluster *cluster, bool replace)
{
	const struct peers_node *whom = cluster_authority_later(cluster);
	json_t *body = build_request(cluster, replace);

	/*
	 * Prefer a node that has announced our authority, because others may
	 * lack its key or have a former one.
	 */
	if (whom == NULL)
		whom = cluster_authority_holder(cluster);
	if (body != NULL)
		send_request(cluster, whom, REQUEST_POST,
		    "/api/v1/cluster/certificate", body, handle_certificate);
	json_decref(body);
}

static void
handle_key(void *context, enum reply reply, const void *bytes, size_t length)
{
	struct cluster *cluster = context;
	char path[PATH_MAX], detail[TLS_DETAIL_BYTES];
	char *key = reply == REPLY_OK ? get_response_string(bytes, length,
	    "key") : NULL;
	int error;

	cluster->renewal.pending = false;
	cluster->renewal.refusals = key == NULL ?
	    cluster->renewal.refusals + 1 : 0;
	if (key == NULL)
		return;
	mark_path(cluster->shared, "cluster", path);
	error = authority_install_key(path, key, detail);
	/* The node that answered may still have the former key. */
	if (error != 0 && error != -EKEYREJECTED)
		report_failure(cluster,
		    "cannot install the certificate authority key", detail);
	if (error == 0) {
		cluster_members_prove(cluster);
		cluster_broadcast(cluster, cluster_authority_send);
	}
	OPENSSL_cleanse(key, strlen(key));
	free(key);
}

/* Return true if the clock was set recently and so cannot be trusted. */
static bool
clock_has_jumped(struct cluster *cluster, int64_t now_ms)
{
	int64_t offset_s = (int64_t)time(NULL) -
	    clock_ms(CLOCK_BOOTTIME) / 1000;
	int64_t moved_s = offset_s - cluster->renewal.clock_offset_s;
	bool first = cluster->renewal.clock_offset_s == 0;

	if (moved_s > JUMP_S || moved_s < -JUMP_S) {
		cluster->renewal.clock_offset_s = offset_s;
		cluster->renewal.jumped_ms = first ? 0 : now_ms;
	}
	return cluster->renewal.jumped_ms != 0 &&
	    now_ms - cluster->renewal.jumped_ms < RETRY_MS;
}

/*
 * A node with the authority's key and the shared state signs its own
 * certificate, unless its clock may be wrong or a newer authority exists.  If
 * replace is set, the core takes a new key; see router_key.c.
 */
static void
renew_certificate(struct cluster *cluster, bool replace)
{
	char detail[TLS_DETAIL_BYTES];

	if (has_clock_mismatch(cluster) ||
	    cluster_authority_later(cluster) != NULL ||
	    !mark_is_there(cluster->shared, MARK_AUTHORITY) ||
	    cluster_shared(cluster) == NULL)
		request_certificate(cluster, replace);
	else if ((replace ? cluster_certify_successor(cluster->shared, detail) :
	    cluster_certify_self(cluster->shared, detail)) != 0)
		report_failure(cluster, "cannot sign a new certificate",
		    detail);
	else
		cluster_certificate_use(cluster);
}

void
cluster_certificate_poll(struct cluster *cluster)
{
	const struct row_node *row = cluster_node_row(cluster, cluster->name);
	int64_t now_ms = (int64_t)uv_now(cluster->loop);
	bool is_reissued = cluster_authority_later(cluster) != NULL;
	bool replace = cluster->renewal.replace_key;

	if (cluster->renewal.pending || now_ms - cluster->renewal.checked_ms <
	    (is_reissued || replace ? REISSUE_MS : POLL_MS))
		return;
	cluster->renewal.checked_ms = now_ms;
	/* The leader repeats its order for as long as it applies. */
	cluster->renewal.replace_key = false;
	/* Wait for the clock to settle, unless the certificate has expired. */
	if (clock_has_jumped(cluster, now_ms) && seconds_left(cluster) > 0)
		return;
	if (seconds_left(cluster) < API_CERTIFICATE_S / 3 || is_reissued ||
	    !cluster->renewal.is_current || has_clock_mismatch(cluster))
		renew_certificate(cluster, false);
	else if (replace && (mark_is_there(cluster->shared, MARK_AUTHORITY) ||
	    row == NULL || row->member == MEMBER_PLAIN))
		renew_certificate(cluster, true);
	else if (row != NULL && row->member != MEMBER_PLAIN &&
	    !mark_is_there(cluster->shared, MARK_AUTHORITY))
		send_request(cluster, cluster_authority_holder(cluster),
		    REQUEST_GET, "/api/v1/cluster/authority", NULL, handle_key);
}
