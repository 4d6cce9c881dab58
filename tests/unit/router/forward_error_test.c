/* Test how the error of a backend or a peer is recorded. */
#include <stdlib.h>
#include <string.h>

#include "config/config.h"
#include "router/engine/client.h"
#include "router/engine/request.h"
#include "router/engine/worker.h"
#include "router/proxy/forward.h"
#include "router/upstream/upstream.h"
#include "tests/unit/suite.h"

void	__wrap_upstream_watch(struct upstream_request *outgoing, size_t limit);
void	__wrap_response_end(struct request *request);

void
__wrap_upstream_watch(struct upstream_request *outgoing, size_t limit)
{
	(void)outgoing;
	(void)limit;
}

void
__wrap_response_end(struct request *request)
{
	(void)request;
}

static void
ignore_head(struct request *request, const struct httpd_reply *reply)
{
	(void)request;
	(void)reply;
}

static void
ignore_part(struct request *request, const char *bytes, size_t length)
{
	(void)request;
	(void)bytes;
	(void)length;
}

static void
error_is_recorded_once_at_its_end(void)
{
	static const struct response_filter sink = { .begin = ignore_head,
		.write = ignore_part };
	static const char *const parts[] = { "{\"error\":\"unable to ",
		"load model: zebra\"}" };
	static char body[] = "{\"prompt\":\"zebra\"}";
	static struct config config;
	static struct router router;
	static struct worker worker = { .router = &router, .config = &config };
	static struct client client = { .worker = &worker };
	/* The response to a part of a batch goes only to its filter. */
	static struct request request = { .worker = &worker, .client = &client,
		.part = (void *)&client, .filter = &sink, .model = "m",
		.head = { .method = "POST", .path = "/", .query = "" },
		.body = { .data = body, .bytes = sizeof(body) - 1 },
		.kind = KIND_GENERATE, .routing.verbatim = true,
		.ticket.result = { .node = "n1", .backend = "a" } };
	static struct forward forward = { .request = &request, .direct = true,
		.worker = &worker, .ticket = &request.ticket };
	const struct http_response_head head = { .status = 500, .lines = "",
		.type = "application/json", .length = -1 };

	forward_events.response.head(&forward, &head);
	for (size_t i = 0; i < 2; i++) {
		forward_events.response.part(&forward, parts[i],
		    strlen(parts[i]));
		CU_ASSERT_TRUE(request.started);
		CU_ASSERT_PTR_NULL(request.response.error);
	}
	CU_ASSERT_PTR_EQUAL(request.body.data, body);
	forward_events.done(&forward);
	CU_ASSERT_STRING_EQUAL(request.ticket.result.why,
	    "a on n1: unable to load model: [...]");
	free(request.response.error);
	forward_reset(&forward);
}

static void
only_a_peers_refusal_is_kept_whole(void)
{
	static char body[] = "{\"prompt\":\"Count to 5\"}";
	static char error[] = "{\"error\":\"no backend; waited 5 s\"}";
	static struct request request = { .model = "m", .head.query = "",
		.body = { .data = body, .bytes = sizeof(body) - 1 },
		.ticket.result = { .node = "n2", .backend = "a" } };
	static struct forward forward = { .request = &request, .status = 503,
		.ticket = &request.ticket, .error = error,
		.error_bytes = sizeof(error) - 1 };

	for (int i = 0; i < 4; i++) {
		forward.busy = i & 1;
		request.ticket.result.is_local = i & 2;
		forward_prepare_error(&forward);
		CU_ASSERT_STRING_EQUAL(request.ticket.result.why, i == 1 ?
		    "a on n2: no backend; waited 5 s" :
		    "a on n2: no backend; waited [...] s");
	}
	free(request.response.error);
}

static const struct suite_test tests[] = {
	{ "only a peer's refusal is kept whole",
	    only_a_peers_refusal_is_kept_whole },
	{ "a relayed error is recorded once, at its end",
	    error_is_recorded_once_at_its_end },
};

SUITE_MAIN("router-forward_error", tests)
