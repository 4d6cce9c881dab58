/* Check the translation of headers between HTTP/2 and HTTP/1.1. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "http/http2_head.h"
#include "tests/unit/suite.h"

#define MAX	((size_t)4096)
#define FIRST	":method", "GET", ":scheme", "https", ":path", "/a?b=c"

static struct http2_text
text(const char *string)
{
	return (struct http2_text){ string, strlen(string) };
}

/* Add a NULL-terminated list of names and values.  Returns the first error. */
static int
fill(struct http2_head *head, size_t max, const char *const *fields)
{
	struct http2_text name, value;
	int error = 0;

	memset(head, 0, sizeof(*head));
	for (; error == 0 && *fields != NULL; fields += 2) {
		name = text(fields[0]);
		value = text(fields[1]);
		error = http2_head_add(head, max, &name, &value);
	}
	return error;
}

static void
check(const char *const *fields, bool body, const char *expected)
{
	struct http2_head head;

	CU_ASSERT_EQUAL(fill(&head, MAX, fields), 0);
	CU_ASSERT_EQUAL(http2_head_end(&head, MAX, body), 0);
	CU_ASSERT_EQUAL(head.length, strlen(expected));
	CU_ASSERT_EQUAL(memcmp(head.text, expected, head.length), 0);
	free(head.text);
}

static void
requests_translated_to_http_1_1(void)
{
	static const char *const plain[] = { FIRST, ":authority", "x:1",
		"host", "y", "accept", "*/*", NULL };
	static const char *const other_order[] = { ":path", "/a?b=c",
		":method", "GET", "host", "y", NULL };
	static const char *const sized[] = { FIRST, "host", "y",
		"content-length", "5", NULL };
	static const char *const cookies[] = { FIRST, "cookie", "a=1", "x", "",
		"cookie", "b=2", "cookie", "c=3", NULL };

	check(plain, false, "GET /a?b=c HTTP/1.1\r\nhost: x:1\r\n"
	    "accept: */*\r\nconnection: close\r\n\r\n");
	check(other_order, true, "GET /a?b=c HTTP/1.1\r\nhost: y\r\n"
	    "transfer-encoding: chunked\r\nconnection: close\r\n\r\n");
	check(sized, true, "GET /a?b=c HTTP/1.1\r\nhost: y\r\n"
	    "content-length: 5\r\nconnection: close\r\n\r\n");
	check(cookies, false, "GET /a?b=c HTTP/1.1\r\ncookie: a=1; b=2; c=3\r\n"
	    "x: \r\nconnection: close\r\n\r\n");
}

/* Reject fields that would become two headers or two requests in HTTP/1.1. */
static void
request_splitting_rejected(void)
{
	static const char *const samples[][9] = {
		{ FIRST, "a", "1\r\nb: 2", NULL },
		{ FIRST, "a", "1\n", NULL },
		{ FIRST, "a: 1\r\nb", "2", NULL },
		{ FIRST, "a b", "2", NULL },
		{ FIRST, "", "2", NULL },
		{ ":method", "GET\r\n", NULL },
		{ ":path", "/ HTTP/1.1\r\n\r\nGET /", NULL },
		{ "a", "1", ":path", "/", NULL },
	};
	struct http2_head head;
	size_t i;

	for (i = 0; i < sizeof(samples) / sizeof(samples[0]); i++) {
		CU_ASSERT_EQUAL(fill(&head, MAX, samples[i]), -EINVAL);
		free(head.text);
	}
}

/*
 * An oversized head is left unterminated, whichever field caused the overflow.
 */
static void
oversized_head_left_unterminated(void)
{
	static const char *const samples[][11] = {
		{ FIRST, "a", "0123456789", "b", "0123456789", NULL },
		{ FIRST, "cookie", "0123456789", "cookie", "0123456789",
		    NULL },
		{ ":path", "/0123456789012345678901234567890123456789",
		    ":method", "GET", NULL },
		{ ":method", "0123456789012345678901234567890123456789",
		    ":path", "/", NULL },
	};
	struct http2_head head;
	size_t i, max;

	for (i = 0; i < sizeof(samples) / sizeof(samples[0]); i++)
		for (max = 1; max <= 50; max++) {
			CU_ASSERT_EQUAL(fill(&head, max, samples[i]), 0);
			CU_ASSERT_EQUAL(http2_head_end(&head, max, true), 0);
			CU_ASSERT_EQUAL(head.length, max);
			CU_ASSERT_PTR_NULL(memmem(head.text, head.length,
			    "\r\n\r\n", 4));
			free(head.text);
		}
}

static void
connection_headers_removed_from_responses(void)
{
	const struct http2_text answer = text("HTTP/1.1 404 Not Found\r\n"
	    "Content-Type: text/plain\r\nTransfer-Encoding: chunked\r\n"
	    "connection: close\r\nX-Empty:\r\nnone\r\nX-Wide: \t a b \r\n"
	    "\r\nbody\r\n\r\n");
	static const char *const expected[] = { "Content-Type", "text/plain",
		"X-Empty", "", "X-Wide", "a b" };
	struct http2_text status, lines, name, value;
	size_t i;

	CU_ASSERT_EQUAL(http2_head_read(&answer, &status, &lines),
	    answer.length - strlen("body\r\n\r\n"));
	CU_ASSERT_EQUAL(status.length, 3);
	CU_ASSERT_EQUAL(memcmp(status.bytes, "404", 3), 0);
	for (i = 0; i < sizeof(expected) / sizeof(expected[0]); i += 2) {
		CU_ASSERT_TRUE_FATAL(http2_head_next(&lines, &name, &value));
		CU_ASSERT_EQUAL(name.length, strlen(expected[i]));
		CU_ASSERT_EQUAL(memcmp(name.bytes, expected[i], name.length),
		    0);
		CU_ASSERT_EQUAL(value.length, strlen(expected[i + 1]));
		CU_ASSERT_EQUAL(memcmp(value.bytes, expected[i + 1],
		    value.length), 0);
	}
	CU_ASSERT_FALSE(http2_head_next(&lines, &name, &value));
}

static void
incomplete_head_not_accepted(void)
{
	static const char *const samples[] = { "", "\r\n\r\n", "HTTP/1.1 20",
		"HTTP/1.1 200 OK\r\na: b\r\n", "HTTP/1.1 \r\n\r\n" };
	struct http2_text answer, status, lines;
	size_t i;

	for (i = 0; i < sizeof(samples) / sizeof(samples[0]); i++) {
		answer = text(samples[i]);
		CU_ASSERT_EQUAL(http2_head_read(&answer, &status, &lines), 0);
	}
}

static const struct suite_test tests[] = {
	{ "requests are translated to HTTP/1.1",
	    requests_translated_to_http_1_1 },
	{ "request splitting is rejected", request_splitting_rejected },
	{ "an oversized head is left unterminated",
	    oversized_head_left_unterminated },
	{ "connection headers are removed from responses",
	    connection_headers_removed_from_responses },
	{ "an incomplete head is not accepted", incomplete_head_not_accepted },
};

SUITE_MAIN("http-http2-head", tests)
