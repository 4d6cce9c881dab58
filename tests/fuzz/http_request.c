/*
 * Fuzz the HTTP request scanner and the parsers for headers, paths and chunked
 * bodies.  The first input byte selects the size of the pieces in which the
 * rest arrives.  The result must not depend on that size.
 */
#include <stdlib.h>
#include <string.h>

#include "fuzz.h"
#include "http/request.h"

static void
require(int condition)
{
	if (!condition)
		abort();
}

/* Make an exact-size copy, so that ASan detects overruns. */
static char *
copy_of(const char *bytes, size_t size)
{
	char *copy = malloc(size + (size == 0));

	require(copy != NULL);
	memcpy(copy, bytes, size);
	return copy;
}

static long
scan(const char *bytes, size_t size, size_t piece,
    struct http_refusal *refusal)
{
	static const struct head_limits limits = { .line_bytes = 8192,
		.head_bytes = 32768, .headers = HTTP_HEADERS_MAX };
	struct head_scan state = { 0 };
	size_t seen = 0;
	char *copy;
	long head = 0;

	while (head == 0 && seen < size) {
		seen = size - seen < piece ? size : seen + piece;
		copy = copy_of(bytes, seen);
		head = head_scan(&state, &limits, copy, seen, refusal);
		free(copy);
	}
	return head;
}

/* Return a checksum of the decoded chunks, or -1 if they are invalid. */
static long
sum_chunks(const char *bytes, size_t size, size_t piece)
{
	struct chunks chunks = { 0 };
	size_t at = 0, count, held, i;
	ssize_t used = 0;
	long sum = 0;
	char *copy;

	while (used >= 0 && at < size && chunks.state != CHUNKS_DONE) {
		count = size - at < piece ? size - at : piece;
		copy = copy_of(bytes + at, count);
		used = chunks_read(&chunks, copy, count, copy, &held);
		require(used < 0 || (size_t)used <= count);
		for (i = 0; used >= 0 && i < held; i++)
			sum = sum * 31 % 65521 + (unsigned char)copy[i] + 1;
		free(copy);
		at += used > 0 ? (size_t)used : 0;
	}
	return used < 0 ? -1 : sum;
}

/* An accepted request must be unambiguous. */
static void
check(const struct http_request *request)
{
	const char *query;
	char *path;
	size_t i;

	require(request->header_count <= HTTP_HEADERS_MAX);
	require(!request->framing.chunked ||
	    request->framing.body_bytes == 0);
	require(strpbrk(request->target, " \t\r\n") == NULL);
	for (i = 0; i < request->header_count; i++) {
		require(request->headers[i].name[0] != '\0');
		require(strpbrk(request->headers[i].value, "\r\n") == NULL);
	}
	path = malloc(strlen(request->target) + 1);
	require(path != NULL);
	if (http_request_path(request->target, path, &query) == 0) {
		require(path[0] == '/' && strstr(path, "/../") == NULL);
		require(strlen(path) + strlen(query) <=
		    strlen(request->target));
	}
	free(path);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct http_refusal whole = { 0 }, pieces = { 0 };
	const char *bytes = (const char *)data + 1;
	struct http_refusal refusal = { 0 };
	struct http_request request;
	size_t piece;
	long head;
	char *copy;

	if (size < 2)
		return 0;
	piece = (size_t)data[0] + 1;
	require(sum_chunks(bytes, size - 1, size) ==
	    sum_chunks(bytes, size - 1, piece));
	head = scan(bytes, size - 1, size, &whole);
	require(head == scan(bytes, size - 1, piece, &pieces));
	require(whole.status == pieces.status);
	if (head <= 0)
		return 0;
	copy = copy_of(bytes, (size_t)head);
	if (http_request_read(&request, copy, (size_t)head, &refusal) == 0)
		check(&request);
	else
		require(refusal.status >= 400 && refusal.why != NULL);
	free(copy);
	return 0;
}
