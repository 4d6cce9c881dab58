#include "core/api/gather.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <drover/rows.h>
#include <errno.h>

#include "core/api/resources.h"
#include "core/api/server.h"
#include "lib/str.h"
#include "lib/util.h"

/* The first node has this long before the others are asked as well. */
#define FIRST_MS	2000
/* A delegate needs longer than its own sources, and clients wait for 15 s. */
#define REST_MS		6000
#define DELEGATE_MS	10000
#define FORMER_MAX	4

static void	advance(struct gather *gather);

/*
 * Return the node, or only the member, that joined next after "previous", or
 * the first for NULL.  The rows are stable, because this thread writes them.
 */
static const struct drover_node_row *
next_node(const struct gather *gather, const struct drover_node_row *previous,
    bool member)
{
	const struct drover_segment *segment = gather->api->view.segment;
	const struct drover_node_row *row, *next = NULL;
	struct drover_snapshot snapshot;

	if (segment == NULL || drover_snapshot_begin(segment, &snapshot) != 0)
		return NULL;
	for (uint32_t i = 0; i < drover_rows(&snapshot, DROVER_TABLE_NODE);
	    i++) {
		row = drover_row(&snapshot, DROVER_TABLE_NODE, i);
		if (row != NULL && !row->agentless &&
		    (!member || row->role != DROVER_MEMBER_KIND_PLAIN) &&
		    (previous == NULL || row->joined > previous->joined) &&
		    (next == NULL || row->joined < next->joined))
			next = row;
	}
	return next;
}

static const struct drover_node_row *
find_node(const struct gather *gather, const char *name)
{
	const struct drover_segment *segment = gather->api->view.segment;
	const struct drover_node_row *row;
	struct drover_snapshot snapshot;

	if (segment == NULL || drover_snapshot_begin(segment, &snapshot) != 0)
		return NULL;
	for (uint32_t i = 0; i < drover_rows(&snapshot, DROVER_TABLE_NODE);
	    i++) {
		row = drover_row(&snapshot, DROVER_TABLE_NODE, i);
		if (row != NULL && !row->agentless &&
		    strcmp(row->name, name) == 0)
			return row;
	}
	return NULL;
}

static bool
is_silent(const struct drover_node_row *row)
{
	return row->state == DROVER_NODE_STATE_SUSPECT ||
	    row->state == DROVER_NODE_STATE_DOWN ||
	    row->state == DROVER_NODE_STATE_ASLEEP;
}

struct gather *
gather_create(struct api_exchange *exchange, const struct gather_calls *calls,
    void *context)
{
	struct gather *gather = calloc(1, sizeof(*gather));
	const struct drover_node_row *own;
	char name[ENTRY_NAME_MAX + 1];

	if (gather == NULL) {
		free(context);
		exchange_refuse(exchange, REPLY_INTERNAL, "out of memory");
		return NULL;
	}
	gather->api = exchange->api;
	gather->exchange = exchange;
	gather->calls = calls;
	gather->context = context;
	gather->suffix = "";
	(void)view_refresh(&gather->api->view);
	trace_own_node(exchange, name);
	own = find_node(gather, name);
	gather->is_member = own == NULL ||
	    own->role != DROVER_MEMBER_KIND_PLAIN;
	return gather;
}

void
gather_add_node(struct gather *gather, const char *node, enum gather_role role)
{
	const struct drover_node_row *row = find_node(gather, node);
	struct gather_source *source;
	char own[ENTRY_NAME_MAX + 1];
	bool local;

	trace_own_node(gather->exchange, own);
	local = strcmp(node, own) == 0;
	for (size_t i = 0; i < gather->count; i++)
		if (gather->sources[i].role != GATHER_DELEGATE &&
		    strcmp(gather->sources[i].node, node) == 0)
			return;
	/* The last place is reserved for this node. */
	if (!local && (row == NULL || gather->count + 1 >= GATHER_SOURCES_MAX))
		return;
	source = &gather->sources[gather->count++];
	*source = (struct gather_source){ .gather = gather, .role = role,
		.local = local, .state = !local && is_silent(row) ?
		GATHER_UNREACHABLE : GATHER_IDLE };
	str_set(source->node, sizeof(source->node), node);
}

/*
 * The first nodes of a cluster become its members, so a non-member that is
 * older than all members has probably been one.  A node that may never become a
 * member is not trusted with the history of others.
 */
static void
add_former_members(struct gather *gather)
{
	const struct drover_node_row *row = NULL;
	const struct row_node *node;
	int count = 0;

	while (count < FORMER_MAX &&
	    (row = next_node(gather, row, false)) != NULL &&
	    row->role == DROVER_MEMBER_KIND_PLAIN) {
		node = exchange_find_node(gather->exchange, row->name);
		if (node == NULL || node->seat == SEAT_PLAIN || is_silent(row))
			continue;
		gather_add_node(gather, row->name, GATHER_OTHER);
		count++;
	}
}

void
gather_add_members(struct gather *gather, bool former)
{
	const struct drover_node_row *row = NULL;

	while ((row = next_node(gather, row, true)) != NULL)
		gather_add_node(gather, row->name, GATHER_MEMBER);
	if (former)
		add_former_members(gather);
}

void
gather_add_self(struct gather *gather)
{
	char own[ENTRY_NAME_MAX + 1];

	trace_own_node(gather->exchange, own);
	gather_add_node(gather, own,
	    gather->is_member ? GATHER_MEMBER : GATHER_OTHER);
}

bool
gather_add_all(struct gather *gather)
{
	const struct drover_node_row *row = NULL;

	gather_add_self(gather);
	while ((row = next_node(gather, row, false)) != NULL) {
		if (gather->count + 1 >= GATHER_SOURCES_MAX &&
		    strcmp(row->name, gather->sources[0].node) != 0)
			return false;
		gather_add_node(gather, row->name, GATHER_OTHER);
	}
	return true;
}

void
gather_add_delegate(struct gather *gather)
{
	const struct drover_node_row *row = NULL;

	/* A request from another node is never delegated, so it cannot loop. */
	if (gather->is_member || gather->exchange->node[0] != '\0')
		return;
	while ((row = next_node(gather, row, true)) != NULL)
		if (!is_silent(row)) {
			gather_add_node(gather, row->name, GATHER_DELEGATE);
			return;
		}
}

static void
release(struct gather *gather)
{
	struct api *api = gather->api;

	if (--gather->references > 0)
		return;
	for (size_t i = 0; i < gather->count; i++)
		json_decref(gather->sources[i].body);
	free(gather->context);
	free(gather);
	api_handle_closed(api);
}

static void
on_closed(uv_handle_t *timer)
{
	release(timer->data);
}

static void
stop_asking(struct gather *gather)
{
	gather->exchange = NULL;
	uv_close((uv_handle_t *)&gather->timer, on_closed);
}

/* Record the outcome of a pending source, and drop its reference. */
static void
settle_source(struct gather_source *source, enum gather_state state,
    const struct passed_response *response)
{
	struct gather *gather = source->gather;

	source->state = state;
	if (gather->exchange != NULL && state == GATHER_ANSWERED &&
	    gather->calls->accept != NULL &&
	    gather->calls->accept(source, response))
		stop_asking(gather);
	advance(gather);
	release(gather);
}

void
gather_deliver(struct gather_source *source, json_t *body)
{
	source->body = body;
	settle_source(source, body != NULL ? GATHER_ANSWERED :
	    GATHER_UNREACHABLE, NULL);
}

static void
on_response(void *context, enum reply reply, const void *bytes, size_t length)
{
	struct gather_source *source = context;
	struct passed_response response = { .reply = 0 };
	enum gather_state state = GATHER_UNREACHABLE;

	if (reply != REPLY_OK ||
	    passed_reply_decode(bytes, length, &response) != 0)
		response.reply = 0;
	if (response.reply == REPLY_OK || response.reply == REPLY_NO_MOMENT)
		state = GATHER_ANSWERED;
	if (state == GATHER_ANSWERED &&
	    str_has_prefix(response.type, "application/json"))
		source->body = json_loadb(response.body, response.body_bytes, 0,
		    NULL);
	settle_source(source, state, &response);
}

/* The caller's token is left out, because the node may not be a member. */
static int
encode_request(const struct gather_source *source, void **bytes, size_t *length)
{
	struct api_exchange *exchange = source->gather->exchange;
	struct api_request request = { .method = REQUEST_GET };
	struct peer caller = { .role = ROLE_VIEWER, .via = VIA_LOCAL };
	char query[API_REQUEST_LINE_BYTES_MAX + 32];

	peer_name(&exchange->peer);
	str_set(caller.name, sizeof(caller.name), exchange->peer.name);
	str_set(caller.origin, sizeof(caller.origin), exchange->peer.origin);
	str_set(request.path, sizeof(request.path), exchange->request.path);
	if (str_build(query, sizeof(query), "%s%s", exchange->request.query,
	    source->role == GATHER_DELEGATE ? "" : source->gather->suffix) != 0)
		return -ENAMETOOLONG;
	request.query = query;
	return passed_request_encode(&request, &caller, "", bytes, length);
}

static void
ask_source(struct gather_source *source)
{
	struct gather *gather = source->gather;
	const struct api_provider *provider = &gather->api->provider;
	size_t length;
	void *bytes;

	source->state = GATHER_PENDING;
	gather->references++;
	if (source->local) {
		gather->calls->read_local(source);
	} else if (gather->api->stopping || provider->pass_to == NULL ||
	    encode_request(source, &bytes, &length) != 0) {
		settle_source(source, GATHER_UNREACHABLE, NULL);
	} else {
		provider->pass_to(provider->context, source->node, bytes,
		    length, on_response, source);
		free(bytes);
	}
}

static bool
is_waiting(const struct gather *gather)
{
	for (size_t i = 0; i < gather->count; i++)
		if (gather->sources[i].state == GATHER_PENDING &&
		    (gather->sources[i].local || !gather->expired))
			return true;
	return false;
}

/* Ask the sources that are due, and finish once nothing more is expected. */
static void
advance(struct gather *gather)
{
	struct gather_source *source;

	/* A source may respond before ask_source() returns. */
	if (gather->asking)
		return;
	gather->asking = true;
	for (size_t i = 0; i < gather->count && gather->exchange != NULL; i++) {
		source = &gather->sources[i];
		if (source->state == GATHER_IDLE)
			ask_source(source);
		if (source->state == GATHER_PENDING && !gather->together)
			break;
		if (source->state == GATHER_ANSWERED)
			gather->together = true;
	}
	gather->asking = false;
	if (gather->exchange == NULL || is_waiting(gather))
		return;
	for (size_t i = 0; i < gather->count; i++)
		if (gather->sources[i].state == GATHER_PENDING)
			gather->sources[i].state = GATHER_UNREACHABLE;
	gather->calls->finish(gather);
	stop_asking(gather);
}

static void
on_expiry(uv_timer_t *timer)
{
	struct gather *gather = timer->data;

	gather->expired = true;
	advance(gather);
}

static void
on_first_late(uv_timer_t *timer)
{
	struct gather *gather = timer->data;

	uv_timer_start(timer, on_expiry, gather->sources[0].role ==
	    GATHER_DELEGATE ? DELEGATE_MS : REST_MS, 0);
	gather->together = true;
	advance(gather);
}

void
gather_start(struct gather *gather)
{
	/* The timer's reference keeps the API alive until the response. */
	gather->references = 1;
	gather->api->handles++;
	uv_timer_init(gather->api->loop, &gather->timer);
	gather->timer.data = gather;
	uv_timer_start(&gather->timer, on_first_late, FIRST_MS, 0);
	advance(gather);
}
