/*
 * Check HTTP request parsing.  Request smuggling attempts must be rejected,
 * whether they arrive at once or in pieces.  The cases are based on RFC 9112,
 * "HTTP Desync Attacks" (Kettle, 2019) and "T-Reqs" (2021).
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "http/request.h"
#include "tests/unit/suite.h"

#define LINE_BYTES	((size_t)8 << 10)
#define HEAD_BYTES	((size_t)32 << 10)
#define HOST	"Host: localhost\r\n"
#define LINE	"POST /api/chat HTTP/1.1\r\n"
#define HEAD	LINE HOST

/* Parse a head in pieces.  Returns 200, an error status, or 0 if incomplete. */
static int
look(const char *bytes, size_t length, size_t piece,
    struct http_request *request)
{
	static const struct head_limits limits = { .line_bytes = LINE_BYTES,
		.head_bytes = HEAD_BYTES, .headers = HTTP_HEADERS_MAX };
	struct http_refusal refusal = { 0 };
	struct head_scan scan = { 0 };
	static char head[2 * HEAD_BYTES];
	size_t seen = 0;
	long found = 0;

	while (found == 0 && seen < length) {
		seen = seen + piece < length ? seen + piece : length;
		found = head_scan(&scan, &limits, bytes, seen, &refusal);
	}
	if (found == 0)
		return 0;
	if (found < 0)
		return refusal.status;
	memcpy(head, bytes, (size_t)found);
	return http_request_read(request, head, (size_t)found, &refusal) == 0 ?
	    200 : refusal.status;
}

struct sample {
	const char	*what;
	const char	*bytes;
	int		 status;
};

static void
check(const struct sample *samples, size_t count)
{
	struct http_request request;
	int whole, pieces;
	size_t i;

	for (i = 0; i < count; i++) {
		whole = look(samples[i].bytes, strlen(samples[i].bytes), 65536,
		    &request);
		pieces = look(samples[i].bytes, strlen(samples[i].bytes), 1,
		    &request);
		if (whole != samples[i].status || pieces != samples[i].status)
			printf("\n%s: %d, in pieces %d\n", samples[i].what,
			    whole, pieces);
		CU_ASSERT_EQUAL(whole, samples[i].status);
		CU_ASSERT_EQUAL(pieces, samples[i].status);
	}
}
#define CHECK(samples)	check(samples, sizeof(samples) / sizeof(samples[0]))

static void
valid_requests_accepted(void)
{
	static const struct sample samples[] = {
		{ "the least", HEAD "\r\n", 200 },
		{ "not whole yet", HEAD, 0 },
		{ "a length", HEAD "Content-Length: 12\r\n\r\n", 200 },
		{ "chunks", HEAD "Transfer-Encoding: chunked\r\n\r\n", 200 },
		{ "chunks in capitals", HEAD
		    "TRANSFER-ENCODING: Chunked\r\n\r\n", 200 },
		{ "HTTP/1.0 without a Host", "GET / HTTP/1.0\r\n\r\n", 200 },
		{ "an empty Host", LINE "Host:\r\n\r\n", 200 },
		{ "an address in brackets", LINE "Host: [::1]:80\r\n\r\n",
		    200 },
		{ "UTF-8 in a value", HEAD "X: \xc3\xa9\r\n\r\n", 200 },
		{ "an empty value", HEAD "X:\r\n\r\n", 200 },
		{ "100-continue", HEAD "Expect: 100-Continue\r\n\r\n", 200 },
	};

	CHECK(samples);
}

static void
ambiguous_lengths_rejected(void)
{
	static const struct sample samples[] = {
		{ "CL.TE", HEAD "Content-Length: 6\r\n"
		    "Transfer-Encoding: chunked\r\n\r\n", 400 },
		{ "TE.CL", HEAD "Transfer-Encoding: chunked\r\n"
		    "Content-Length: 6\r\n\r\n", 400 },
		{ "two lengths", HEAD "Content-Length: 6\r\n"
		    "Content-Length: 7\r\n\r\n", 400 },
		{ "one length twice", HEAD "Content-Length: 6\r\n"
		    "Content-Length: 6\r\n\r\n", 400 },
		{ "a list of lengths", HEAD "Content-Length: 6, 6\r\n\r\n",
		    400 },
		{ "a sign", HEAD "Content-Length: +6\r\n\r\n", 400 },
		{ "less than nothing", HEAD "Content-Length: -6\r\n\r\n", 400 },
		{ "hexadecimal", HEAD "Content-Length: 0x6\r\n\r\n", 400 },
		{ "a fraction", HEAD "Content-Length: 6.0\r\n\r\n", 400 },
		{ "a blank within", HEAD "Content-Length: 1 2\r\n\r\n", 400 },
		{ "no length", HEAD "Content-Length:\r\n\r\n", 400 },
		{ "more than 64 bits", HEAD
		    "Content-Length: 18446744073709551617\r\n\r\n", 400 },
		{ "digits of another script", HEAD
		    "Content-Length: \xd9\xa6\r\n\r\n", 400 },
	};

	CHECK(samples);
}

static void
ambiguous_encodings_rejected(void)
{
	static const struct sample samples[] = {
		{ "identity", HEAD "Transfer-Encoding: identity\r\n\r\n", 400 },
		{ "gzip before", HEAD
		    "Transfer-Encoding: gzip, chunked\r\n\r\n",
		    400 },
		{ "something behind", HEAD
		    "Transfer-Encoding: chunked, x\r\n\r\n", 400 },
		{ "a comma behind", HEAD "Transfer-Encoding: chunked,\r\n\r\n",
		    400 },
		{ "quotes", HEAD "Transfer-Encoding: \"chunked\"\r\n\r\n",
		    400 },
		{ "twice", HEAD "Transfer-Encoding: chunked\r\n"
		    "Transfer-Encoding: chunked\r\n\r\n", 400 },
		{ "and another", HEAD "Transfer-Encoding: chunked\r\n"
		    "Transfer-Encoding: cow\r\n\r\n", 400 },
		{ "an x in front", HEAD "Transfer-Encoding: xchunked\r\n\r\n",
		    400 },
		{ "a vertical tab", HEAD
		    "Transfer-Encoding: \vchunked\r\n\r\n", 400 },
		{ "a NEL", HEAD "Transfer-Encoding: chunked\x85\r\n\r\n", 400 },
		{ "empty", HEAD "Transfer-Encoding:\r\n\r\n", 400 },
		{ "of HTTP/1.0", "POST / HTTP/1.0\r\n"
		    "Transfer-Encoding: chunked\r\n\r\n", 400 },
	};

	CHECK(samples);
}

static void
ambiguous_header_lines_rejected(void)
{
	static const struct sample samples[] = {
		{ "a blank before the colon", HEAD
		    "Transfer-Encoding : chunked\r\n\r\n", 400 },
		{ "a tab before the colon", HEAD
		    "Content-Length\t: 5\r\n\r\n", 400 },
		{ "a blank before the name", LINE " " HOST "\r\n", 400 },
		{ "a folded line", HEAD "X: a\r\n b\r\n\r\n", 400 },
		{ "a folded encoding", HEAD
		    "Transfer-Encoding:\r\n chunked\r\n\r\n", 400 },
		{ "LF alone", "POST / HTTP/1.1\n" HOST "\r\n", 400 },
		{ "LF alone behind a header", HEAD "X: a\n\r\n", 400 },
		{ "LF alone at the end", HEAD "\n", 400 },
		{ "CR alone", HEAD "X: a\rY: b\r\n\r\n", 400 },
		{ "two CR", HEAD "X: a\r\r\n\r\n", 400 },
		{ "no colon", HEAD "Content-Length\r\n\r\n", 400 },
		{ "no name", HEAD ": 5\r\n\r\n", 400 },
		{ "a name with brackets", HEAD "Content[Length: 5\r\n\r\n",
		    400 },
		{ "a name that is not ASCII", HEAD
		    "Content-L\xc3\xa9ngth: 5\r\n\r\n", 400 },
		{ "a bell in a value", HEAD "X: \a\r\n\r\n", 400 },
		{ "DEL in a value", HEAD "X: \x7f\r\n\r\n", 400 },
		{ "an empty line in front", "\r\n" HEAD "\r\n", 400 },
	};

	CHECK(samples);
}

static void
ambiguous_request_lines_rejected(void)
{
	static const struct sample samples[] = {
		{ "no Host", LINE "\r\n", 400 },
		{ "two Hosts", HEAD "Host: other\r\n\r\n", 400 },
		{ "a Host with a path", LINE "Host: a/b\r\n\r\n", 400 },
		{ "two names in a Host", LINE "Host: a, b\r\n\r\n", 400 },
		{ "two blanks", "POST  / HTTP/1.1\r\n" HOST "\r\n", 400 },
		{ "a tab", "POST\t/ HTTP/1.1\r\n" HOST "\r\n", 400 },
		{ "a blank at the end", "POST / HTTP/1.1 \r\n" HOST "\r\n",
		    400 },
		{ "HTTP/0.9", "GET /\r\n\r\n", 400 },
		{ "HTTP/2", "POST / HTTP/2.0\r\n" HOST "\r\n", 505 },
		{ "HTTP/1.2", "POST / HTTP/1.2\r\n" HOST "\r\n", 505 },
		{ "http in small letters", "POST / http/1.1\r\n" HOST "\r\n",
		    400 },
		{ "a method in small letters", "post / HTTP/1.1\r\n" HOST
		    "\r\n", 400 },
		{ "a method with a quote", "PO\"ST / HTTP/1.1\r\n" HOST
		    "\r\n", 400 },
		{ "the preface of HTTP/2", "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n",
		    505 },
	};

	CHECK(samples);
}

static void
oversized_input_rejected_early(void)
{
	struct http_request request;
	char *text = malloc(65536);
	size_t length;

	memset(text, 'a', 65536);
	memcpy(text, "GET /", 5);
	CU_ASSERT_EQUAL(look(text, LINE_BYTES, 4096, &request),
	    0);
	CU_ASSERT_EQUAL(look(text, 65536, 4096, &request), 414);
	length = (size_t)sprintf(text, HEAD "X: ");
	text[length] = 'a';
	CU_ASSERT_EQUAL(look(text, 65536, 4096, &request), 431);
	free(text);
}

static void
header_names_and_values_extracted(void)
{
	static const char bytes[] = "PUT /a%20b?c=d HTTP/1.1\r\nhOST: h\r\n"
	    "X-Some:  a b \t\r\nConnection: Keep-Alive, Upgrade\r\n\r\n";
	struct http_request request;
	char path[64];
	const char *query;

	CU_ASSERT_EQUAL_FATAL(look(bytes, strlen(bytes), 7, &request), 200);
	CU_ASSERT_STRING_EQUAL(request.method, "PUT");
	CU_ASSERT_EQUAL(request.header_count, 3);
	CU_ASSERT_STRING_EQUAL(request.headers[0].name, "host");
	CU_ASSERT_STRING_EQUAL(request.headers[1].value, "a b");
	CU_ASSERT(request.framing.keep && request.upgrade &&
	    !request.framing.old);
	CU_ASSERT_EQUAL(http_request_path(request.target, path, &query), 0);
	CU_ASSERT_STRING_EQUAL(path, "/a b");
	CU_ASSERT_STRING_EQUAL(query, "c=d");
}

static void
ambiguous_paths_rejected(void)
{
	static const char *const refused[] = { "a", "*", "http://a/b", "",
		"/a/../b", "/..", "/a/.", "/a/%2e%2e/b", "/%2E./b", "/a%00b",
		"/a%0d%0ab", "/a%", "/a%4", "/a%zz", "/a\\b", "/a%5cb", "/a#b"
	};
	char path[64];
	const char *query;
	size_t i;

	for (i = 0; i < sizeof(refused) / sizeof(refused[0]); i++)
		CU_ASSERT(http_request_path(refused[i], path, &query) != 0);
	CU_ASSERT_EQUAL(http_request_path("/v1/models/a%2Fb:c..d", path,
	    &query), 0);
	CU_ASSERT_STRING_EQUAL(path, "/v1/models/a/b:c..d");
}

/* Decode a chunked body in pieces.  Returns NULL if it is invalid. */
static const char *
join(const char *text, size_t piece, bool *done)
{
	static char place[256];
	struct chunks chunks = { 0 };
	size_t at = 0, total = 0, held, length = strlen(text), count;
	char copy[64];
	ssize_t used;

	while (at < length && chunks.state != CHUNKS_DONE) {
		count = length - at < piece ? length - at : piece;
		memcpy(copy, text + at, count);
		/* Decode in place, as the server does. */
		used = chunks_read(&chunks, copy, count, copy, &held);
		if (used < 0)
			return NULL;
		memcpy(place + total, copy, held);
		total += held;
		at += (size_t)used;
	}
	place[total] = '\0';
	*done = chunks.state == CHUNKS_DONE;
	return place;
}

static void
chunks_are_joined_or_refused(void)
{
	static const char *const refused[] = {
		"5 \r\nhello\r\n0\r\n\r\n", ";a=b\r\nhello\r\n0\r\n\r\n",
		"0x5\r\nhello\r\n0\r\n\r\n", "+5\r\nhello\r\n0\r\n\r\n",
		"-5\r\nhello\r\n0\r\n\r\n", "\r\nhello\r\n0\r\n\r\n",
		"5\nhello\r\n0\r\n\r\n", "5\rhello\r\n0\r\n\r\n",
		"5\r\nhelloX\r\n0\r\n\r\n", "5\r\nhello\n0\r\n\r\n",
		"5\r\nhell\r\n0\r\n\r\n", "0\r\n\n",
		"100000005\r\nhello\r\n0\r\n\r\n", "g\r\n", "5\r\nhello0\r\n"
	};
	const char *text;
	size_t i, piece;
	bool done;

	for (piece = 1; piece < 30; piece++) {
		text = join("5\r\nhello\r\n00A\r\n0123456789\r\n0\r\n\r\nGET",
		    piece, &done);
		CU_ASSERT_FATAL(text != NULL);
		CU_ASSERT_STRING_EQUAL(text, "hello0123456789");
		CU_ASSERT(done);
		for (i = 0; i < sizeof(refused) / sizeof(refused[0]); i++)
			CU_ASSERT_PTR_NULL(join(refused[i], piece, &done));
	}
}

static void
extensions_and_trailers_skipped(void)
{
	static const char *const taken[] = {
		"5;a=b\r\nhello\r\n0\r\n\r\n",
		"5;a\r\nhello\r\n0;last\r\n\r\n",
		"5 \t; a = \"b; c\\\"\" ;d=e\r\nhello\r\n0\r\n\r\n",
		"5\r\nhello\r\n0\r\nX-Sum: 1 2\r\nExpires:\r\n\r\n"
	}, *const refused[] = {
		"5;a=b\nhello\r\n0\r\n\r\n", "5;a=b\rc\r\nhello\r\n",
		"5;a\x01\r\nhello\r\n", "5 5\r\nhello\r\n",
		"0\r\n: a\r\n\r\n", "0\r\n X: a\r\n\r\n", "0\r\nX\r\n\r\n",
		"0\r\nX : a\r\n\r\n", "0\r\nX: a\n\r\n", "0\r\nX: a\rb\r\n",
		"0\r\nX: a\r\n b\r\n\r\n", "0\r\nX: \x01\r\n\r\n",
		"0\r\nContent-Length: 4\r\n\r\n", "0\r\nhost: a\r\n\r\n",
		"0\r\nX: a\r\nTransfer-Encoding: chunked\r\n\r\n"
	};
	const char *text;
	size_t i, piece;
	bool done;

	for (piece = 1; piece < 50; piece++) {
		for (i = 0; i < sizeof(taken) / sizeof(taken[0]); i++) {
			text = join(taken[i], piece, &done);
			CU_ASSERT_FATAL(text != NULL);
			CU_ASSERT_STRING_EQUAL(text, "hello");
			CU_ASSERT(done);
		}
		for (i = 0; i < sizeof(refused) / sizeof(refused[0]); i++)
			CU_ASSERT_PTR_NULL(join(refused[i], piece, &done));
	}
}

/* Chunk extensions must not be allowed to make up most of the body. */
static void
chunk_extensions_limited(void)
{
	struct chunks chunks = { 0 };
	static const char text[] = "1;aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa\r\nx\r\n";
	char copy[sizeof(text)];
	size_t held, sent = 0;
	ssize_t used = 0;

	while (used >= 0 && sent < ((size_t)1 << 20)) {
		memcpy(copy, text, sizeof(text));
		used = chunks_read(&chunks, copy, strlen(text), copy, &held);
		sent += strlen(text);
	}
	CU_ASSERT(used < 0);
	CU_ASSERT(sent > CHUNK_EXTRA_BYTES_MAX);
}

static void
names_are_decoded(void)
{
	char value[8];

	CU_ASSERT_EQUAL(http_decode("a%2Fb", 5, value, sizeof(value)), 0);
	CU_ASSERT_STRING_EQUAL(value, "a/b");
	CU_ASSERT_EQUAL(http_decode("%C3%a9", 6, value, sizeof(value)),
	    0);
	CU_ASSERT_STRING_EQUAL(value, "\xc3\xa9");
	CU_ASSERT_TRUE(http_decode("%", 1, value, sizeof(value)) < 0);
	CU_ASSERT_TRUE(http_decode("%4", 2, value, sizeof(value)) < 0);
	CU_ASSERT_TRUE(http_decode("%zz", 3, value, sizeof(value)) < 0);
	CU_ASSERT_TRUE(http_decode("%00", 3, value, sizeof(value)) < 0);
	CU_ASSERT_TRUE(http_decode("%0a", 3, value, sizeof(value)) < 0);
	CU_ASSERT_TRUE(http_decode("12345678", 8, value,
	    sizeof(value)) < 0);
}

static void
a_query_is_read_by_name(void)
{
	static const char query[] = "a=1&model=x%3Ay&ab=2&model=z";
	char value[8];

	CU_ASSERT_EQUAL(http_query(query, "model", value, sizeof(value)), 0);
	CU_ASSERT_STRING_EQUAL(value, "x:y");
	CU_ASSERT_EQUAL(http_query(query, "ab", value, sizeof(value)), 0);
	CU_ASSERT_STRING_EQUAL(value, "2");
	CU_ASSERT_EQUAL(http_query(query, "b", value, sizeof(value)),
	    -ENOENT);
	CU_ASSERT_EQUAL(http_query("", "b", value, sizeof(value)), -ENOENT);
}

static const struct suite_test tests[] = {
	{ "names are decoded", names_are_decoded },
	{ "a query is read by name", a_query_is_read_by_name },
	{ "valid requests are accepted", valid_requests_accepted },
	{ "ambiguous lengths are rejected", ambiguous_lengths_rejected },
	{ "ambiguous encodings are rejected", ambiguous_encodings_rejected },
	{ "ambiguous header lines are rejected",
	    ambiguous_header_lines_rejected },
	{ "ambiguous request lines are rejected",
	    ambiguous_request_lines_rejected },
	{ "oversized input is rejected early", oversized_input_rejected_early },
	{ "header names and values are extracted",
	    header_names_and_values_extracted },
	{ "extensions and trailers are skipped",
	    extensions_and_trailers_skipped },
	{ "chunk extensions are limited", chunk_extensions_limited },
	{ "ambiguous paths are rejected", ambiguous_paths_rejected },
	{ "chunks are joined or refused", chunks_are_joined_or_refused },
};

SUITE_MAIN("router-request", tests)
