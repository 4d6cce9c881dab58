/*
 * Fuzz the conversion of HTTP/2 request headers to HTTP/1.1.  They must either
 * be rejected or become a single request with no injected headers.  The first
 * input byte selects the size limit, and is followed by names and values
 * terminated by \1 and \2.  The same bytes are also parsed as a response
 * header.
 */
#include <stdlib.h>
#include <string.h>

#include "fuzz.h"
#include "http/http2_head.h"
#include "http/request.h"

#define ADDED	2	/* transfer-encoding and connection */

static void
require(int condition)
{
	if (!condition)
		abort();
}

/* Consume the input up to the given byte.  Returns false if there is none. */
static bool
next_text(const char **at, const char *end, int last, struct http2_text *text)
{
	const char *found = memchr(*at, last, (size_t)(end - *at));

	if (found == NULL)
		return false;
	*text = (struct http2_text){ *at, (size_t)(found - *at) };
	*at = found + 1;
	return true;
}

static void
check(struct http2_head *head, size_t max, size_t count)
{
	const struct head_limits limits = { .line_bytes = max - 2,
		.head_bytes = max - 2, .headers = HTTP_HEADERS_MAX };
	struct http_refusal refusal = { 0 };
	struct head_scan scan = { 0 };
	struct http_request request;
	long length = head_scan(&scan, &limits, head->text, head->length,
	    &refusal);

	require(head->length <= max && length != 0);
	if (length < 0)
		return;
	require((size_t)length == head->length);
	if (http_request_read(&request, head->text, head->length, &refusal) !=
	    0)
		return;
	require(request.header_count <= count + ADDED);
	require(strpbrk(request.target, " \r\n") == NULL);
	require(!request.framing.keep);
}

static void
read_answer(const char *bytes, size_t size)
{
	struct http2_text answer, status, lines, name, value;
	char *copy = malloc(size + (size == 0));
	size_t length;

	require(copy != NULL);
	memcpy(copy, bytes, size);
	answer = (struct http2_text){ copy, size };
	length = http2_head_read(&answer, &status, &lines);
	require(length <= size);
	while (length > 0 && http2_head_next(&lines, &name, &value)) {
		require(name.bytes >= copy && name.length > 0);
		require(value.bytes + value.length <= copy + length - 4);
	}
	free(copy);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const char *at = (const char *)data + 1, *end = at + size - 1;
	struct http2_head head = { 0 };
	struct http2_text name, value;
	size_t max, count = 0;
	int error = 0;

	if (size < 2)
		return 0;
	read_answer(at, size - 1);
	max = data[0] == 255 ? 65536 : (size_t)data[0] + 3;
	while (error == 0 && next_text(&at, end, 1, &name) &&
	    next_text(&at, end, 2, &value)) {
		error = http2_head_add(&head, max, &name, &value);
		count++;
	}
	if (error == 0 && count > 0 &&
	    http2_head_end(&head, max, data[0] % 2 == 0) == 0)
		check(&head, max, count);
	free(head.text);
	return 0;
}
