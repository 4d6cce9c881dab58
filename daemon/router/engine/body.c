#include "router/engine/body.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "api/limits.h"
#include "lib/util.h"
#include "router/engine/client.h"
#include "router/engine/endpoint.h"
#include "router/engine/request.h"
#include "router/engine/response.h"
#include "router/engine/worker.h"

/* The first buffer for a body of unknown size. */
#define CHUNKED_FIRST_BYTES	((size_t)16 << 10)
#define RETRY_AFTER_MS		5000

bool
body_has_fixed_limit(const struct request *request)
{
	return !request->client->peer &&
	    request->endpoint->access <= ACCESS_TOKEN;
}

size_t
body_bytes_max(const struct request *request)
{
	return body_has_fixed_limit(request) ? API_BODY_BYTES_MAX :
	    request->worker->config->router.request_size_bytes;
}

static enum body_pool_id
find_pool(const struct request *request, size_t bytes)
{
	if (body_has_fixed_limit(request))
		return POOL_KEYLESS;
	return body_pool_find(request->client->peer ? POOL_PEER_SMALL :
	    POOL_SMALL, bytes);
}

/*
 * Reserve memory for a body that has at least the given size.  A chunked body
 * reserves as much as its pool accepts, and so needs at most three steps.
 */
static int
reserve_memory(struct request *request, size_t bytes)
{
	const struct client *client = request->client;
	struct worker *worker = request->worker;
	struct body_demand demand = {
		.pool = find_pool(request, bytes),
		.bytes = bytes,
		.unread_bytes = HTTPD_AHEAD_BYTES +
		    (client->http2 ? HTTP2_WINDOW_BYTES : 0),
		.inbox = &worker->bodies,
	};

	if (client->http.framing.chunked)
		demand.bytes = MIN(body_pool_body_max(demand.pool),
		    request->body.bytes_max);
	request->body.waits_since_ms = uv_now(&worker->loop);
	return body_claim_reserve(&worker->router->bodies,
	    &request->body.claim, &demand);
}

static void
on_granted(uv_async_t *async)
{
	struct worker *worker = async->data;
	struct httpd_connection *http;
	struct body_claim *claim;
	struct request *request;

	while ((claim = body_inbox_next(&worker->router->bodies,
	    &worker->bodies)) != NULL) {
		request = container_of(claim, struct request, body.claim);
		request->body.waited_ms +=
		    uv_now(&worker->loop) - request->body.waits_since_ms;
		http = &request->client->http;
		if (!http->body_begun)
			httpd_read_body(http, request->body.bytes_max);
		else if (http->phase == HTTPD_BODY)
			httpd_hold_body(http, false);
		else
			body_complete(request);
	}
}

void
body_init(struct worker *worker)
{
	body_inbox_init(&worker->bodies, &worker->loop, on_granted, worker);
}

static void
refuse_request(struct request *request)
{
	response_retry_after(request, RETRY_AFTER_MS);
	response_error(request, 503,
	    "the router is short of memory for request bodies");
}

void
body_read(struct request *request)
{
	struct httpd_connection *http = &request->client->http;
	int error = 0;

	request->body.bytes_max = body_bytes_max(request);
	/* A body that is too large is refused without waiting. */
	if (http_has_body(&http->framing) &&
	    http->framing.body_bytes <= request->body.bytes_max)
		error = reserve_memory(request, http->framing.body_bytes);
	if (error == 0) {
		httpd_read_body(http, request->body.bytes_max);
	} else if (error != -EAGAIN) {
		refuse_request(request);
	}
}

/* An invalid deadline is ignored here, and refused after the body is read. */
static bool
is_past_deadline(const struct request *request)
{
	const char *text = request_header(request, "drover-deadline-ms");
	char *end;
	long long ms = strtoll(text, &end, 10);

	return end != text && *end == '\0' && ms >= 0 &&
	    (int64_t)uv_now(&request->worker->loop) - request->arrived_ms > ms;
}

void
body_poll(struct request *request)
{
	/* A body that has been admitted can always finish. */
	if (request->client->http.body_begun)
		return;
	if (is_past_deadline(request) || body_waited_ms(request) >
	    dispatch_queue_ms(request->worker->config, INT64_MAX))
		refuse_request(request);
}

/* Make space for count more bytes and a NUL. */
static int
grow_buffer(struct request *request, size_t count)
{
	const struct http_framing *framing = &request->client->http.framing;
	struct request_body *body = &request->body;
	size_t needed = body->bytes + count + 1, capacity;
	char *grown;

	if (needed <= body->capacity)
		return 0;
	capacity = framing->chunked ? MAX(2 * needed, CHUNKED_FIRST_BYTES) :
	    framing->body_bytes + 1;
	grown = realloc(body->capacity == 0 ? NULL : (char *)body->data,
	    capacity);
	if (grown == NULL)
		return -ENOMEM;
	body->data = grown;
	body->capacity = capacity;
	return 0;
}

bool
body_append(struct request *request, const char *bytes, size_t length)
{
	struct request_body *body = &request->body;
	char *place;

	if (grow_buffer(request, length) != 0)
		return false;
	place = (char *)body->data + body->bytes;
	memcpy(place, bytes, length);
	place[length] = '\0';
	body->bytes += length;
	/* A chunked body exceeds its reservation by at most one read. */
	if (body->bytes > body->claim.bytes &&
	    reserve_memory(request, body->bytes) != 0)
		httpd_hold_body(&request->client->http, true);
	return true;
}

void
body_account(struct request *request)
{
	size_t bytes = request->body.bytes;

	body_claim_set(&request->worker->router->bodies, &request->body.claim,
	    find_pool(request, bytes), bytes);
}

/* Release the memory that a chunked body has not used. */
static void
trim_buffer(struct request *request)
{
	struct request_body *body = &request->body;
	char *trimmed = realloc((char *)body->data, body->bytes + 1);

	if (trimmed != NULL) {
		body->data = trimmed;
		body->capacity = body->bytes + 1;
	}
	body_account(request);
}

void
body_complete(struct request *request)
{
	/* The last read has exceeded the reservation; see on_granted(). */
	if (request->body.claim.inbox != NULL)
		return;
	if (request->client->http.framing.chunked)
		trim_buffer(request);
	phase_run(request, request->client->interception != NULL ?
	    PHASE_INTERCEPT_BODY : PHASE_CONTENT);
}

int64_t
body_waited_ms(const struct request *request)
{
	const struct request_body *body = &request->body;
	uint64_t waited_ms = body->waited_ms;

	if (body->claim.inbox != NULL)
		waited_ms +=
		    uv_now(&request->worker->loop) - body->waits_since_ms;
	return (int64_t)waited_ms;
}
