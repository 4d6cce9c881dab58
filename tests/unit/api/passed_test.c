/* Check the encoding of requests and responses forwarded between nodes. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../suite.h"
#include "core/api/passed.h"

static const struct peer ann = { .role = ROLE_ADMIN, .via = VIA_TOKEN,
	.name = "ann", .origin = "2001:db8::7" };

static void
request_round_trip(void)
{
	static const char body[] = "{\"reason\":\"new fans\"}";
	struct api_request sent = { .method = REQUEST_POST,
		.body = (char *)(uintptr_t)body,
		.body_bytes = sizeof(body) - 1 };
	char id[PASSED_ID_BYTES];
	struct api_request request;
	struct peer caller;
	const char *why;
	size_t length;
	void *bytes;

	CU_ASSERT_EQUAL(request_set_target(&sent, "/api/v1/a%20b?c=1&d=",
	    20, &why), 0);
	CU_ASSERT_EQUAL_FATAL(passed_request_encode(&sent, &ann, "r1",
	    &bytes, &length), 0);
	CU_ASSERT_EQUAL_FATAL(passed_request_decode(bytes, length, &request,
	    &caller, id), 0);
	CU_ASSERT_EQUAL(request.method, REQUEST_POST);
	CU_ASSERT_STRING_EQUAL(request.path, "/api/v1/a%20b");
	CU_ASSERT_STRING_EQUAL(request.query, "c=1&d=");
	CU_ASSERT_STRING_EQUAL(request.body, body);
	CU_ASSERT_EQUAL(request.body_bytes, sizeof(body) - 1);
	CU_ASSERT_STRING_EQUAL(id, "r1");
	CU_ASSERT_STRING_EQUAL(caller.name, "ann");
	CU_ASSERT_STRING_EQUAL(caller.origin, "2001:db8::7");
	CU_ASSERT_EQUAL(caller.role, ROLE_ADMIN);
	CU_ASSERT_EQUAL(caller.via, VIA_TOKEN);
	free(request.body);
	free(bytes);
}

/* Decode a request that has only this head.  Returns 0 or a negative errno. */
static int
read_head(const char *head)
{
	char bytes[512], id[PASSED_ID_BYTES];
	size_t length = strlen(head);
	struct api_request request;
	struct peer caller;
	int error;

	memcpy(bytes, (const unsigned char[]){ (unsigned char)length,
	    (unsigned char)(length >> 8), 0, 0 }, 4);
	memcpy(bytes + 4, head, length);
	error = passed_request_decode(bytes, length + 4, &request, &caller,
	    id);
	CU_ASSERT_PTR_NULL(request.body);
	return error;
}

#define HEAD	"{\"method\":\"GET\",\"target\":\"/a\""

static void
malformed_request_rejected(void)
{
	static const char *const wrong[] = { "", "x", "[]", "{}",
		"{\"method\":\"GET\"}", "{\"target\":\"/a\"}",
		"{\"method\":\"PATCH\",\"target\":\"/a\"}",
		"{\"method\":\"GET\",\"target\":\"a\"}",
		"{\"method\":\"GET\",\"target\":\"/a b\"}",
		HEAD ",\"id\":7}", HEAD ",\"id\":\"a\\nb\"}",
		HEAD ",\"caller\":{}}", HEAD ",\"caller\":7}",
		HEAD ",\"caller\":{\"name\":\"\",\"role\":1,\"via\":1}}",
		/* A caller cannot claim to be drover itself. */
		HEAD ",\"caller\":{\"name\":\"a\",\"role\":4,\"via\":1}}",
		HEAD ",\"caller\":{\"name\":\"a\",\"role\":3,\"via\":3}}",
		HEAD ",\"caller\":{\"name\":\"a\",\"role\":-1,\"via\":1}}",
	};
	size_t i;

	CU_ASSERT_EQUAL(read_head(HEAD "}"), 0);
	/* Fields added by a newer version are ignored. */
	CU_ASSERT_EQUAL(read_head(HEAD ",\"hurry\":true}"), 0);
	CU_ASSERT_EQUAL(read_head(HEAD
	    ",\"caller\":{\"name\":\"a\",\"role\":3,\"via\":1}}"), 0);
	for (i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
		if (read_head(wrong[i]) != -EPROTO)
			printf("\n%s\n", wrong[i]);
		CU_ASSERT_EQUAL(read_head(wrong[i]), -EPROTO);
	}
}

static void
response_round_trip(void)
{
	struct passed_response sent = { .reply = 3999, .http = 409,
		.type = "application/octet-stream", .body = "a\0b",
		.body_bytes = 3 }, answer;
	size_t length, i;
	void *bytes;

	CU_ASSERT_EQUAL_FATAL(passed_reply_encode(&sent, &bytes, &length),
	    0);
	CU_ASSERT_EQUAL_FATAL(passed_reply_decode(bytes, length, &answer),
	    0);
	/* A reply code that this version does not know is preserved. */
	CU_ASSERT_EQUAL(answer.reply, 3999);
	CU_ASSERT_EQUAL(answer.http, 409);
	CU_ASSERT_STRING_EQUAL(answer.type, sent.type);
	CU_ASSERT_EQUAL(answer.body_bytes, 3);
	CU_ASSERT_EQUAL(memcmp(answer.body, "a\0b", 3), 0);
	for (i = 0; i < length - 3; i++)
		CU_ASSERT_EQUAL(passed_reply_decode(bytes, i, &answer),
		    -EPROTO);
	free(bytes);
}

static void
long_query_is_not_cut(void)
{
	char query[API_REQUEST_LINE_BYTES_MAX] = "";
	struct api_request sent = { .method = REQUEST_GET,
		.path = "/api/v1/history", .query = query };
	size_t length;
	void *bytes;

	memset(query, 'q', sizeof(query) - 1);
	CU_ASSERT_EQUAL(passed_request_encode(&sent, &ann, "r1", &bytes,
	    &length), -ENAMETOOLONG);
}

static const struct suite_test tests[] = {
	{ "a request survives a round trip", request_round_trip },
	{ "a malformed request is rejected", malformed_request_rejected },
	{ "a response survives a round trip", response_round_trip },
	{ "a long query is not cut", long_query_is_not_cut },
};

SUITE_MAIN("api-passed", tests)
