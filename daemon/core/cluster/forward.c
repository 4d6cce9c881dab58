/*
 * Forwards API requests to another node.  Each request carries a number, which
 * is returned with the response.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/api/passed.h"
#include "core/cluster/cluster.h"
#include "lib/str.h"

#define ANSWER_MS	15000
/* Grace period for a response that the former leader may already have sent. */
#define FORMER_MS	500
#define NUMBER_BYTES	sizeof(uint64_t)

/* The extra 1024 bytes are for the request number and the header. */
_Static_assert(PASSED_ANSWER_BYTES_MAX + 1024 <= LINK_PAYLOAD_BYTES_MAX,
    "a response must fit in one frame");

struct cluster_request {
	struct cluster_request	*next;
	uint64_t		 number;
	uint64_t		 until_ms;
	char			 node[65];
	/* The request was addressed to the leader. */
	bool			 is_leader;
	unsigned char		*received; /* response parts received so far */
	size_t			 came_bytes;
	api_passed		*done;
	void			*context;
};

/* The origin of a request from another node, kept for the response. */
struct request_origin {
	struct cluster	*cluster;
	char		 node[65];
	uint64_t	 number;
	int64_t		 applied;	/* applied index on arrival */
};

bool
cluster_forward_is_local(const struct cluster *cluster, enum api_scope scope)
{
	/* A restarting core leaves commands to its successor. */
	if (cluster->restart_pending && scope == API_SCOPE_LEADER)
		return false;
	if (!cluster_is_joined(cluster))
		return true;
	if (scope != API_SCOPE_LEADER)
		return cluster->hello.has_log;
	/* A transfer blocks the log, so commands wait for its outcome. */
	return shared_leads(cluster->shared) &&
	    !consensus_is_transferring(cluster->shared->consensus);
}

/*
 * Choose the leader if it is linked, and otherwise any member.  A member
 * forwards leader requests from non-member nodes, but only to the leader and
 * never to another member.
 */
static const struct peers_node *
choose_target(const struct cluster *cluster, enum api_scope scope)
{
	const struct peers_node *node = peers_find(&cluster->peers,
	    cluster->leader);
	size_t i;

	if (node != NULL && node->linked)
		return node;
	for (i = 0; (scope == API_SCOPE_MEMBER || !cluster->hello.has_log) &&
	    i < cluster->peers.count; i++) {
		node = cluster->peers.nodes[i];
		if (node->linked && node->about.has_log &&
		    cluster_is_member(cluster, node))
			return node;
	}
	return NULL;
}

/* Send the bytes, preceded by the number in little-endian byte order. */
static int
cluster_forward_send_frame(struct cluster *cluster, const char *node,
    enum cluster_message type, uint64_t number, const void *bytes,
    size_t length)
{
	unsigned char *message = malloc(NUMBER_BYTES + length);
	int error;

	if (message == NULL)
		return -ENOMEM;
	link_numbers_write(&number, 1, message);
	memcpy(message + NUMBER_BYTES, bytes, length);
	error = links_send(cluster->links, node, (uint16_t)type, message,
	    NUMBER_BYTES + length);
	free(message);
	return error;
}

/* Consume the request number.  Returns false if the message is too short. */
static bool
parse_number(const void **bytes, size_t *length, uint64_t *number)
{
	const unsigned char *from = *bytes;
	size_t i;

	if (*length < NUMBER_BYTES)
		return false;
	for (*number = 0, i = 0; i < NUMBER_BYTES; i++)
		*number |= (uint64_t)from[i] << (8 * i);
	*bytes = from + NUMBER_BYTES;
	*length -= NUMBER_BYTES;
	return true;
}

static void
send_request(struct cluster *cluster, const struct peers_node *node,
    bool is_leader,
    const void *bytes, size_t length, api_passed *done, void *done_context)
{
	struct cluster_request *request = node == NULL ? NULL :
	    calloc(1, sizeof(*request));

	if (request == NULL) {
		done(done_context, cluster->leadership.removed ? REPLY_REMOVED :
		    REPLY_NO_LEADER, NULL, 0);
		return;
	}
	request->number = ++cluster->forward.request_count;
	request->until_ms = uv_now(cluster->loop) + ANSWER_MS;
	memcpy(request->node, node->name, sizeof(request->node));
	request->is_leader = is_leader &&
	    strcmp(node->name, cluster->leader) == 0;
	request->done = done;
	request->context = done_context;
	if (cluster_forward_send_frame(cluster, node->name, MESSAGE_REQUEST,
	    request->number, bytes, length) != 0) {
		free(request);
		done(done_context, REPLY_NO_LEADER, NULL, 0);
		return;
	}
	request->next = cluster->forward.requests;
	cluster->forward.requests = request;
}

/* Raft learns of a new leader before the next periodic check does. */
static bool
has_new_leader(const struct cluster *cluster)
{
	struct consensus_status status;

	if (cluster->links == NULL || cluster_shared(cluster) == NULL)
		return false;
	consensus_status(cluster->shared->consensus, &status);
	return status.leader_id != 0 &&
	    strcmp(status.leader_address, cluster->leader) != 0;
}

void
cluster_forward_request(struct cluster *cluster, enum api_scope scope,
    const void *bytes, size_t length, api_passed *done, void *done_context)
{
	bool is_leader = scope == API_SCOPE_LEADER;

	if (is_leader && has_new_leader(cluster))
		cluster_roster_poll(cluster);
	send_request(cluster, is_leader && cluster->restart_pending ? NULL :
	    choose_target(cluster, scope), is_leader, bytes, length, done,
	    done_context);
}

void
cluster_forward_to_node(struct cluster *cluster, const char *name,
    const void *bytes, size_t length, api_passed *done, void *done_context)
{
	const struct peers_node *node = peers_find(&cluster->peers, name);

	send_request(cluster, node != NULL && node->linked ? node : NULL, false,
	    bytes, length, done, done_context);
}

/* Unlink the request first, because the callback may send new requests. */
static void
finish_request(struct cluster_request **at, enum reply reply, const void *bytes,
    size_t length)
{
	struct cluster_request *request = *at;

	*at = request->next;
	request->done(request->context, reply, bytes, length);
	free(request->received);
	free(request);
}

/* Returns false if out of memory or if the response is too long. */
static bool
add_part(struct cluster_request *request, const void *bytes, size_t length)
{
	unsigned char *more = length > API_OUTPUT_BYTES -
	    request->came_bytes ? NULL : realloc(request->received,
	    request->came_bytes + length + 1);

	if (more == NULL)
		return false;
	memcpy(more + request->came_bytes, bytes, length);
	request->received = more;
	request->came_bytes += length;
	return true;
}

void
cluster_forward_receive_response(struct cluster *cluster,
    struct peers_node *node, bool whole, const void *bytes, size_t length)
{
	struct cluster_request **at = &cluster->forward.requests, *request;
	uint64_t number;

	if (!parse_number(&bytes, &length, &number))
		return;
	while (*at != NULL && ((*at)->number != number ||
	    strcmp((*at)->node, node->name) != 0))
		at = &(*at)->next;
	request = *at;
	if (request == NULL)
		return;
	if (whole && request->received == NULL)
		finish_request(at, REPLY_OK, bytes, length);
	else if (!add_part(request, bytes, length))
		finish_request(at, REPLY_BUSY, NULL, 0);
	else if (whole)
		finish_request(at, REPLY_OK, request->received,
		    request->came_bytes);
	else
		request->until_ms = uv_now(cluster->loop) + ANSWER_MS;
}

/*
 * Return true if the request went to a leader that has been replaced.  A
 * frozen leader never responds, and the caller can retry with the new one.
 */
static bool
leader_was_replaced(const struct cluster *cluster,
    const struct cluster_request *request, uint64_t now_ms)
{
	return request->is_leader && cluster->leader[0] != '\0' &&
	    strcmp(cluster->leader, request->node) != 0 &&
	    request->until_ms + FORMER_MS <= now_ms + ANSWER_MS;
}

/* Return a request that timed out or whose node is gone, or NULL. */
static struct cluster_request **
find_failed_request(struct cluster *cluster, const char *node, uint64_t now_ms)
{
	struct cluster_request **at;

	for (at = &cluster->forward.requests; *at != NULL; at = &(*at)->next)
		if ((*at)->until_ms <= now_ms || (node != NULL &&
		    (node[0] == '\0' || strcmp((*at)->node, node) == 0)) ||
		    leader_was_replaced(cluster, *at, now_ms))
			return at;
	return NULL;
}

void
cluster_forward_fail_requests(struct cluster *cluster, const char *node)
{
	uint64_t now_ms = uv_now(cluster->loop);
	struct cluster_request **at;

	while ((at = find_failed_request(cluster, node, now_ms)) != NULL)
		finish_request(at, REPLY_UNCONFIRMED, NULL, 0);
}

/*
 * Sends a response that is longer than a frame in parts.  Only a few parts are
 * queued on the link at a time, so that log entries and heartbeats are not
 * delayed.
 */

#define PART_BYTES	((size_t)64 << 10)
#define WAITING_BYTES	(2 * PART_BYTES)
#define AGAIN_MS	2
/* Limit on the total size of the responses that wait for slow readers. */
#define BYTES_MAX	((size_t)512 << 20)

struct parts {
	uv_timer_t	 timer;
	struct cluster	*cluster;
	char		 node[65];
	uint64_t	 number;
	size_t		 sent;
	size_t		 length;
	unsigned char	 bytes[];
};

static void
free_parts(uv_handle_t *timer)
{
	struct parts *parts = timer->data;

	parts->cluster->forward.parts_bytes -= parts->length;
	free(parts);
}

static int
send_part(struct parts *parts)
{
	size_t left = parts->length - parts->sent;
	size_t length = left < PART_BYTES ? left : PART_BYTES;
	int error = cluster_forward_send_frame(parts->cluster, parts->node,
	    length < left ? MESSAGE_ANSWER_PART : MESSAGE_ANSWER,
	    parts->number, parts->bytes + parts->sent, length);

	parts->sent += length;
	return error;
}

/* Continue until everything is sent or the link closes. */
static void
send_parts(uv_timer_t *timer)
{
	struct parts *parts = timer->data;
	struct links *links = parts->cluster->links;
	int error = links == NULL ? -ENOTCONN : 0;

	while (error == 0 && parts->sent < parts->length &&
	    links_waiting(links, parts->node) < WAITING_BYTES)
		error = send_part(parts);
	if (error != 0 || parts->sent == parts->length)
		uv_close((uv_handle_t *)timer, free_parts);
	else
		uv_timer_start(timer, send_parts, AGAIN_MS, 0);
}

/* Send a response of any length.  The bytes are copied. */
static void
fragment_send_response(struct cluster *cluster, const char *node,
    uint64_t number, const void *bytes, size_t length)
{
	struct parts *parts =
	    cluster->forward.parts_bytes + length > BYTES_MAX ?
	    NULL : malloc(sizeof(*parts) + length);

	/* The requester times out, as it does for any lost response. */
	if (parts == NULL)
		return;
	cluster->forward.parts_bytes += length;
	*parts = (struct parts){ .cluster = cluster, .number = number,
		.length = length };
	str_set(parts->node, sizeof(parts->node), node);
	memcpy(parts->bytes, bytes, length);
	uv_timer_init(cluster->loop, &parts->timer);
	parts->timer.data = parts;
	send_parts(&parts->timer);
}

static void
send_response(void *context, const void *bytes, size_t length)
{
	struct request_origin *origin = context;
	struct cluster *cluster = origin->cluster;

	if (cluster->links != NULL && length > PASSED_ANSWER_BYTES_MAX + 1024)
		fragment_send_response(cluster, origin->node,
		    origin->number, bytes, length);
	else if (cluster->links != NULL)
		(void)cluster_forward_send_frame(cluster, origin->node,
		    MESSAGE_ANSWER, origin->number, bytes, length);
	/* The requesting node replies only after it has applied the entry. */
	if (shared_applied(cluster->shared) > origin->applied)
		consensus_send_commit(cluster->shared->consensus);
	free(origin);
}

void
cluster_forward_receive_request(struct cluster *cluster,
    struct peers_node *node, const void *bytes, size_t length)
{
	struct request_origin *origin = calloc(1, sizeof(*origin));

	if (origin == NULL || cluster->api == NULL ||
	    !parse_number(&bytes, &length, &origin->number)) {
		free(origin);
		return;
	}
	origin->cluster = cluster;
	origin->applied = shared_applied(cluster->shared);
	memcpy(origin->node, node->name, sizeof(origin->node));
	if (api_perform(cluster->api, node->name, bytes, length,
	    send_response, origin) != 0)
		free(origin);
}

void
cluster_forward_step(struct cluster *cluster, const char *node,
    const void *bytes, size_t length)
{
	const char *whom = node == NULL ? cluster->leader : node;

	if (cluster_is_joined(cluster) && whom[0] != '\0')
		(void)links_offer(cluster->links, whom, MESSAGE_EFFECT,
		    bytes, length);
}

/* Passes join requests from the links to the API. */

struct joining {
	struct cluster	*cluster;
	uint64_t	 joiner;
};

static void
send_join_response(void *context, const char *json)
{
	struct joining *joining = context;

	if (joining->cluster->links != NULL)
		(void)links_joined(joining->cluster->links, joining->joiner,
		    json);
	free(joining);
}

void
cluster_hear_joining(void *context, uint64_t joiner, const char *address,
    const char *json)
{
	struct cluster *cluster = context;
	struct joining *joining = malloc(sizeof(*joining));

	if (joining == NULL)
		return;
	*joining = (struct joining){ cluster, joiner };
	if (cluster->api == NULL || api_join(cluster->api,
	    address, json, send_join_response, joining) != 0)
		send_join_response(joining,
		    "{\"reply\":{\"number\":5003,\"name\":"
		    "\"STARTING\",\"text\":\"the state is still being "
		    "read\",\"detail\":\"\"}}");
}
