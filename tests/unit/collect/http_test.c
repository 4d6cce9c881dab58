/* Test URL parsing, incremental response parsing and the HTTP client. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../loop_clock.h"
#include "../suite.h"
#include "http/http_client.h"
#include "http/http_connection.h"
#include "lib/hash.h"
#include "loop_await.h"
#include "mock_server.h"

static void
check_url(const char *text, const char *host, const char *port,
    const char *authority)
{
	struct http_url url;

	CU_ASSERT_EQUAL(http_url_parse(&url, text), 0);
	CU_ASSERT_STRING_EQUAL(url.host, host);
	CU_ASSERT_STRING_EQUAL(url.port, port);
	CU_ASSERT_STRING_EQUAL(url.authority, authority);
}

static void
test_host_names_and_numeric_addresses_accepted(void)
{
	check_url("http://localhost:11434", "localhost", "11434",
	    "localhost:11434");
	check_url("HTTP://gpu-7.example_x:1/", "gpu-7.example_x", "1",
	    "gpu-7.example_x:1");
	check_url("http://10.0.0.1", "10.0.0.1", "80", "10.0.0.1:80");
	check_url("http://[::1]:8080", "::1", "8080", "[::1]:8080");
	check_url("http://[fe80::1%25eth0]:8080", "fe80::1%eth0", "8080",
	    "[fe80::1]:8080");
}

static void
test_invalid_urls_refused(void)
{
	static const char *const bad[] = {
		"", "http://", "http:///", "ftp://h", "h:80",
		"http://h:", "http://h:0", "http://h:65536", "http://h:1a",
		"http://h:99999999999", "http://h:1/a b", "http://h:1?q",
		"http://u@h:1", "http://h h:1", "http://h\r\nX: y:1",
		"http://[::1:80", "http://[h]:80", "http://[::1]x:80",
		"http://[fe80::1%25]:80", "http://[fe80::1%25e\r]:80",
		"http://h\xc3\xa9:80", "https://h/a\r\nX: y", "https://h/a#b",
	};
	struct http_url url;
	char text[512];
	size_t i;

	for (i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
		CU_ASSERT_EQUAL(http_url_parse(&url, bad[i]), -EINVAL);
	memset(text, 'a', sizeof(text));
	memcpy(text, "http://", 7);
	text[sizeof(text) - 1] = '\0';
	CU_ASSERT_EQUAL(http_url_parse(&url, text), -EINVAL);
}

/* Return the head of a GET request. */
static const char *
head_of(const char *text, const char *target, const char *key)
{
	static char head[1024];
	struct buf buf = { .text = head, .capacity = sizeof(head) - 1 };
	struct http_url url;

	CU_ASSERT_EQUAL(http_url_parse(&url, text), 0);
	http_connection_head(&buf, &(struct http_request_head){ .url = &url,
	    .method = "GET", .target = target, .key = key });
	head[buf.length] = '\0';
	return head;
}

static void
test_prefix_and_version_applied(void)
{
	static const char *const cases[][3] = {
		{ "http://h:1/", "/api/ps", "/api/ps" },
		{ "http://h:1/v1", "/v1/models", "/v1/models" },
		{ "http://h:1/v1/", "/health", "/health" },
		{ "http://h/vllm/", "/v1/models", "/vllm/v1/models" },
		{ "http://h/openai/v1", "/v1/models", "/openai/v1/models" },
		{ "http://h/v1beta/ai", "/v1/models", "/v1beta/ai/models" },
		{ "http://h/api/v4/", "/v1/models", "/api/v4/models" },
		{ "http://h/v2/x", "/api/ps", "/v2/x/api/ps" },
		{ "http://h/v2/x/v1", "/v1/models", "/v2/x/v1/models" },
	};
	char line[128];
	size_t i;

	for (i = 0; i < ARRAY_SIZE(cases); i++) {
		snprintf(line, sizeof(line), "GET %s HTTP/1.1", cases[i][2]);
		CU_ASSERT_NSTRING_EQUAL(head_of(cases[i][0], cases[i][1], ""),
		    line, strlen(line));
	}
	CU_ASSERT_STRING_EQUAL(head_of("https://h", "/", "k"), "GET / HTTP/1.1"
	    "\r\nHost: h\r\nAuthorization: Bearer k\r\n\r\n");
	CU_ASSERT_STRING_EQUAL(head_of("https://h:1", "/", "Basic dTo="), "GET "
	    "/ HTTP/1.1\r\nHost: h:1\r\nAuthorization: Basic dTo=\r\n\r\n");
}

static void
test_credentials_encoded(void)
{
	static const char *const cases[][2] = {
		{ "http://u@h", "Basic dTo=" },
		{ "http://u:p@h/a", "Basic dTpw" },
		{ "https://u:p@w@h", "Basic dTpwQHc=" },
		{ "http://u:%2f%@h", "Basic dTovJQ==" },
		{ "http://u:?\?\?>>>>@h", "Basic dTo/Pz8+Pj4+" },
		{ "http://h", "unchanged" },
		{ NULL, "unchanged" },
	};
	size_t i;

	for (i = 0; i < ARRAY_SIZE(cases); i++) {
		char key[64] = "unchanged";

		http_url_credentials(cases[i][0], key, sizeof(key));
		CU_ASSERT_STRING_EQUAL(key, cases[i][1]);
	}
}

static void
test_ollama_host_forms_accepted(void)
{
	static const char *const cases[][2] = {
		{ NULL, "http://127.0.0.1:11434" },
		{ ":9", "http://127.0.0.1:9" },
		{ "0.0.0.0", "http://127.0.0.1:11434" },
		{ "[::]:9", "http://127.0.0.1:9" },
		{ "gpu", "http://gpu:11434" },
		{ "gpu:", "http://gpu:11434" },
		{ "gpu:70000", "http://gpu:11434" },
		{ "gpu:-2", "http://gpu:11434" },
		{ "gpu:9/a/b/", "http://gpu:9/a/b" },
		{ "fd00::7", "http://[fd00::7]:11434" },
		{ "[fd00::7]", "http://[fd00::7]:11434" },
		{ "[fd00::7]:9", "http://[fd00::7]:9" },
		{ " ' gpu:9 ' ", "http://gpu:9" },
		{ "\"gpu\"\n", "http://gpu:11434" },
		{ "http://", "http://127.0.0.1:80" },
		{ "http://gpu/", "http://gpu:80" },
		{ "https://gpu/ollama", "https://gpu:443/ollama" },
		{ "https://gpu:9", "https://gpu:9" },
		{ "ollama.com", "https://ollama.com:443" },
	};
	char url[128];
	size_t i;

	for (i = 0; i < ARRAY_SIZE(cases); i++) {
		http_url_of_ollama_host(cases[i][0], url, sizeof(url));
		CU_ASSERT_STRING_EQUAL(url, cases[i][1]);
	}
}

static void
test_typed_addresses_read_or_refused(void)
{
	static const char *const cases[][2] = {
		{ "mac.local", "http://mac.local:11434" },
		{ "192.168.1.5:1234", "http://192.168.1.5:1234" },
		{ "mac:80", "http://mac:80" },
		{ "mac/v1", "http://mac:11434" },
		{ "HTTP://pc:1234/v1/", "http://pc:1234" },
		{ "http://pc:1234/v1/chat/completions", "http://pc:1234" },
		{ "mac:11434/api/tags", "http://mac:11434" },
		{ "http://proxy/apis/v1", "http://proxy:80/apis" },
		{ "fd00::5", "http://[fd00::5]:11434" },
		{ "[fd00::5]", "http://[fd00::5]:11434" },
		{ "[fd00::5]:1234", "http://[fd00::5]:1234" },
		{ "" }, { "mac:" }, { "mac:0" }, { "mac:65536" }, { "my mac" },
		{ "https://mac" }, { "ftp://mac" }, { "me:secret@mac" },
		{ "a-name-that-is-too-long.for-the-address.column.example" },
	};
	char url[64];
	size_t i;

	for (i = 0; i < ARRAY_SIZE(cases); i++) {
		CU_ASSERT_EQUAL(http_url_of_typed(cases[i][0], url,
		    sizeof(url)), cases[i][1] != NULL ? 0 : -EINVAL);
		if (cases[i][1] != NULL)
			CU_ASSERT_STRING_EQUAL(url, cases[i][1]);
	}
}

/* An accepted URL must not be able to add a line or a word to a request. */
static void
test_random_urls_cannot_break_request(void)
{
	static const char *const pieces[] = { "http://", "https://", "h", ":",
		"/", "[", "]", "::", "1", "/v1", "@", "%", "%0a", " ", "\r\n",
		"'", "?" };
	char text[128], derived[128], key[512];
	size_t accepted = 0, i, n, used;
	struct http_url url;
	uint64_t state = 1;

	for (i = 0; i < 20000; i++) {
		for (n = used = 0; n <= i % 9; n++)
			used += (size_t)snprintf(text + used, sizeof(text) -
			    used, "%s", pieces[hash_mix(state++) %
			    ARRAY_SIZE(pieces)]);
		key[0] = '\0';
		http_url_credentials(text, key, sizeof(key));
		CU_ASSERT_PTR_NULL(strpbrk(key, "\r\n"));
		if (http_url_of_typed(text, derived, sizeof(derived)) == 0)
			CU_ASSERT_EQUAL(http_url_parse(&url, derived), 0);
		http_url_of_ollama_host(text, derived, sizeof(derived));
		if (http_url_parse(&url, derived) != 0)
			continue;
		accepted++;
		CU_ASSERT_PTR_NULL(strpbrk(url.authority, " \r\n@/?"));
		CU_ASSERT_PTR_NULL(strpbrk(url.prefix, " \r\n@?"));
	}
	CU_ASSERT(accepted > 1000);
}

/* Feed text in pieces of the given size, and return the last result. */
static int
feed(struct http_response *response, const char *text, size_t length,
    size_t piece)
{
	size_t at, bytes;
	int result = 0;
	char *copy;

	for (at = 0; at < length && result == 0; at += bytes) {
		bytes = length - at < piece ? length - at : piece;
		/*
		 * Use an exact-size copy, so that a sanitizer detects overruns.
		 */
		copy = malloc(bytes);
		memcpy(copy, text + at, bytes);
		result = http_response_feed(response, copy, bytes);
		free(copy);
	}
	return result;
}

static void
check_body(const char *text, const char *body, int status)
{
	struct http_response response = { 0 };
	size_t piece;

	http_response_reset(&response, NULL);
	for (piece = 1; piece <= strlen(text); piece++) {
		http_response_reset(&response, NULL);
		CU_ASSERT_EQUAL(feed(&response, text, strlen(text), piece),
		    1);
		CU_ASSERT_EQUAL(response.status, status);
		CU_ASSERT_EQUAL(response.body.length, strlen(body));
		if (response.body.length > 0)
			CU_ASSERT_STRING_EQUAL(response.body.text, body);
		CU_ASSERT_TRUE(response.keep);
	}
	http_response_free(&response);
}

static void
test_response_may_arrive_in_pieces_of_any_size(void)
{
	check_body("HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello",
	    "hello", 200);
	check_body("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
	    "3;x=y\r\nhel\r\n2\r\nlo\r\n0\r\nTrailer: z\r\n\r\n", "hello",
	    200);
	check_body("HTTP/1.1 204 No Content\r\n\r\n", "", 204);
	check_body("HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 103 Hints\r\n"
	    "Link: a\r\n\r\nHTTP/1.1 404 No\r\nContent-Length: 2\r\n\r\nno",
	    "no", 404);
}

static int
feed_whole(const char *text, size_t length)
{
	struct http_response response = { 0 };
	int result;

	http_response_reset(&response, NULL);
	result = feed(&response, text, length, length);
	if (result == 0)
		result = http_response_finish(&response);
	http_response_free(&response);
	return result;
}

static void
test_response_without_length_ends_at_close(void)
{
	struct http_response response = { 0 };
	const char *text = "HTTP/1.0 200 OK\r\n\r\nhello";

	http_response_reset(&response, NULL);
	CU_ASSERT_EQUAL(feed(&response, text, strlen(text), 4), 0);
	CU_ASSERT_EQUAL(http_response_finish(&response), 1);
	CU_ASSERT_STRING_EQUAL(response.body.text, "hello");
	CU_ASSERT_FALSE(response.keep);
	http_response_free(&response);
}

static void
test_malformed_responses_detected(void)
{
	static const struct {
		const char	*text;
		int		 result;
	} cases[] = {
		{ "SSH-2.0-OpenSSH_9.2\r\n", -EBADMSG },
		{ "\x15\x03\x01", -EBADMSG },
		{ "GET / HTTP/1.1\r\n\r\n", -EBADMSG },
		{ "HTTP/1.1 200 OK\r\nContent-Length: 5\r\nTransfer-Encoding:"
		    " chunked\r\n\r\n", -EBADMSG },
		{ "HTTP/1.1 101 Switch\r\nUpgrade: x\r\n\r\n", -EBADMSG },
		{ "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nzz",
		    -EBADMSG },
		{ "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhell", -EPIPE },
		{ "HTTP/1.1 200 OK\r\nContent-Le", -EPIPE },
		{ "", -EPIPE },
		{ "HTTP/1.1 200 OK\r\nContent-Length: 99999999999\r\n\r\n",
		    -EMSGSIZE },
	};
	size_t i;

	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		CU_ASSERT_EQUAL(feed_whole(cases[i].text,
		    strlen(cases[i].text)), cases[i].result);
}

static void
test_headers_and_bodies_are_bounded(void)
{
	const char *header = "X-Fill: 0123456789\r\n", *interim =
	    "HTTP/1.1 100 Continue and so on\r\n\r\n";
	const char *close = "HTTP/1.1 200 OK\r\n\r\n";
	struct http_response response = { 0 };
	size_t i;
	int result;

	http_response_reset(&response, NULL);
	result = http_response_feed(&response, "HTTP/1.1 200 OK\r\n", 17);
	for (i = 0; result == 0 && i < HTTP_HEADER_BYTES_MAX; i++)
		result = http_response_feed(&response, header,
		    strlen(header));
	CU_ASSERT_EQUAL(result, -EMSGSIZE);
	http_response_reset(&response, NULL);
	for (i = 0, result = 0; result == 0 && i < HTTP_HEADER_BYTES_MAX; i++)
		result = http_response_feed(&response, interim,
		    strlen(interim));
	CU_ASSERT_EQUAL(result, -EMSGSIZE);
	http_response_reset(&response, NULL);
	result = http_response_feed(&response, close, strlen(close));
	for (i = 0; result == 0 && i < HTTP_BODY_BYTES_MAX; i++)
		result = http_response_feed(&response, header,
		    strlen(header));
	CU_ASSERT_EQUAL(result, -EMSGSIZE);
	CU_ASSERT_TRUE(response.body.capacity <= 2 * HTTP_BODY_BYTES_MAX);
	http_response_reset(&response, NULL);
	CU_ASSERT_EQUAL(response.body.capacity, 0);
	http_response_free(&response);
}

static void
test_unsolicited_bytes_close_connection(void)
{
	const char *text = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nokHTTP";
	struct http_response response = { 0 };

	http_response_reset(&response, NULL);
	CU_ASSERT_EQUAL(feed(&response, text, strlen(text), strlen(text)), 1);
	CU_ASSERT_STRING_EQUAL(response.body.text, "ok");
	CU_ASSERT_FALSE(response.keep);
	http_response_free(&response);
}

struct bench {
	uv_loop_t		 loop;
	struct mock_server	*mock;
	struct http_client	*client;
	size_t			 done;
	size_t			 late;
	int			 error;
	enum http_phase		 phase;
	int			 status;
	char			 body[64];
	char			 location[64];
};

static void
on_done(void *context, const struct http_result *result)
{
	struct bench *bench = context;

	bench->done++;
	bench->error = result->error;
	bench->phase = result->phase;
	bench->status = result->status;
	snprintf(bench->body, sizeof(bench->body), "%s", result->body);
	snprintf(bench->location, sizeof(bench->location), "%s",
	    result->location);
}

static void
on_late(void *context)
{
	((struct bench *)context)->late++;
}

static void
bench_client(struct bench *bench, const char *text)
{
	struct http_events events = { on_done, on_late, bench };
	struct http_url url;

	CU_ASSERT_EQUAL_FATAL(http_url_parse(&url, text), 0);
	CU_ASSERT_EQUAL_FATAL(http_client_open(&bench->client, &bench->loop,
	    &url, &events), 0);
}

static void
bench_open(struct bench *bench)
{
	memset(bench, 0, sizeof(*bench));
	uv_loop_init(&bench->loop);
	bench->mock = mock_open(&bench->loop, "127.0.0.1", 0);
	mock_json(bench->mock, "/a", 200, "alpha");
	bench_client(bench, mock_url(bench->mock));
}

static void
bench_close(struct bench *bench)
{
	http_client_close(bench->client);
	if (bench->mock != NULL)
		mock_close(bench->mock);
	uv_run(&bench->loop, UV_RUN_DEFAULT);
	CU_ASSERT_EQUAL(uv_loop_close(&bench->loop), 0);
}

static void
get(struct bench *bench, const char *path, uint64_t late_ms,
    uint64_t patience_ms)
{
	size_t done = bench->done;

	CU_ASSERT_EQUAL_FATAL(http_client_get(bench->client, path, late_ms,
	    patience_ms), 0);
	AWAIT(&bench->loop, bench->done > done);
	CU_ASSERT_EQUAL(bench->done, done + 1);
}

static void
test_one_connection_serves_many_requests(void)
{
	struct bench bench;
	char host[64];
	int i;

	bench_open(&bench);
	for (i = 0; i < 5; i++) {
		get(&bench, "/a", 5000, 5000);
		CU_ASSERT_EQUAL(bench.error, 0);
		CU_ASSERT_STRING_EQUAL(bench.body, "alpha");
	}
	get(&bench, "/none", 5000, 5000);
	CU_ASSERT_EQUAL(bench.status, 404);
	CU_ASSERT_EQUAL(mock_connections(bench.mock), 1);
	snprintf(host, sizeof(host), "\r\nHost: 127.0.0.1:%d\r\n",
	    mock_port(bench.mock));
	CU_ASSERT_PTR_NOT_NULL(strstr(mock_request(bench.mock), host));
	bench_close(&bench);
}

static void
test_dropped_connection_reopened(void)
{
	struct bench bench;

	bench_open(&bench);
	get(&bench, "/a", 5000, 5000);
	mock_drop(bench.mock);
	get(&bench, "/a", 5000, 5000);
	CU_ASSERT_EQUAL(bench.error, 0);
	CU_ASSERT_EQUAL(mock_connections(bench.mock), 2);
	/* A request that fails on a reused connection is retried only once. */
	mock_script(bench.mock, "/cut", MOCK_CLOSE, "", 0);
	get(&bench, "/cut", 5000, 5000);
	CU_ASSERT_EQUAL(bench.error, -EPIPE);
	CU_ASSERT_EQUAL(mock_asked(bench.mock, "/cut"), 2);
	bench_close(&bench);
}

static void
test_late_response_reported_and_accepted(void)
{
	struct bench bench;

	bench_open(&bench);
	mock_script(bench.mock, "/b", MOCK_SILENT, "", 0);
	http_client_get(bench.client, "/b", 20, 5000);
	CU_ASSERT_EQUAL(http_client_get(bench.client, "/a", 20, 20), -EBUSY);
	AWAIT(&bench.loop, bench.late == 1);
	CU_ASSERT_EQUAL(bench.done, 0);
	mock_json(bench.mock, "/b", 200, "beta");
	AWAIT(&bench.loop, bench.done == 1);
	CU_ASSERT_EQUAL(bench.error, 0);
	CU_ASSERT_STRING_EQUAL(bench.body, "beta");
	CU_ASSERT_EQUAL(bench.late, 1);
	bench_close(&bench);
}

static void
test_request_times_out(void)
{
	struct bench bench;

	bench_open(&bench);
	mock_script(bench.mock, "/b", MOCK_SILENT, "", 0);
	get(&bench, "/b", 10, 50);
	CU_ASSERT_EQUAL(bench.error, -ETIMEDOUT);
	CU_ASSERT_EQUAL(bench.phase, HTTP_PHASE_ANSWER);
	CU_ASSERT_EQUAL(bench.late, 1);
	get(&bench, "/a", 5000, 5000);
	CU_ASSERT_EQUAL(bench.error, 0);
	CU_ASSERT_EQUAL(mock_connections(bench.mock), 2);
	bench_close(&bench);
}

static void
test_buffered_response_counts_after_stall(void)
{
	struct bench bench;
	uint64_t stalled_ns;

	bench_open(&bench);
	http_client_get(bench.client, "/a", 30, 30);
	while (mock_asked(bench.mock, "/a") == 0)
		uv_run(&bench.loop, UV_RUN_ONCE);
	/*
	 * The response has arrived, but this process stalls before reading it.
	 */
	stalled_ns = uv_hrtime();
	while (uv_hrtime() - stalled_ns < 60000000)
		continue;
	AWAIT(&bench.loop, bench.done == 1);
	CU_ASSERT_EQUAL(bench.error, 0);
	CU_ASSERT_STRING_EQUAL(bench.body, "alpha");
	bench_close(&bench);
}

static void
test_trickling_response_times_out(void)
{
	char bytes[4096];
	struct bench bench;

	bench_open(&bench);
	memset(bytes, 'x', sizeof(bytes));
	memcpy(bytes, "HTTP/1.1 200 OK\r\n\r\n", 19);
	mock_script(bench.mock, "/drip", MOCK_DRIP, bytes, sizeof(bytes));
	get(&bench, "/drip", 150, 300);
	CU_ASSERT_EQUAL(bench.error, -ETIMEDOUT);
	CU_ASSERT_EQUAL(bench.late, 1);
	bench_close(&bench);
}

static void
test_a_flood_is_cut_off(void)
{
	const char *bytes = "HTTP/1.1 200 OK\r\n\r\n"
	    "0123456789012345678901234567890123456789";
	struct bench bench;

	bench_open(&bench);
	mock_script(bench.mock, "/flood", MOCK_FLOOD, bytes, strlen(bytes));
	get(&bench, "/flood", 15000, 15000);
	CU_ASSERT_EQUAL(bench.error, -EMSGSIZE);
	bench_close(&bench);
}

static void
test_connection_reset_reported(void)
{
	const char *half = "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nhalf";
	struct bench bench;

	bench_open(&bench);
	mock_script(bench.mock, "/reset", MOCK_RESET, half, strlen(half));
	get(&bench, "/reset", 5000, 5000);
	CU_ASSERT_TRUE(bench.error == -ECONNRESET || bench.error == -EPIPE);
	CU_ASSERT_EQUAL(bench.phase, HTTP_PHASE_ANSWER);
	bench_close(&bench);
}

static void
test_redirect_reported_and_not_followed(void)
{
	const char *redirect = "HTTP/1.1 307 T\r\nlOCATION: http://else:1/\r\n"
	    "Content-Length: 0\r\n\r\n";
	struct bench bench;

	bench_open(&bench);
	mock_script(bench.mock, "/r", MOCK_ANSWER, redirect,
	    strlen(redirect));
	get(&bench, "/r", 5000, 5000);
	CU_ASSERT_EQUAL(bench.status, 307);
	CU_ASSERT_STRING_EQUAL(bench.location, "http://else:1/");
	CU_ASSERT_EQUAL(mock_connections(bench.mock), 1);
	bench_close(&bench);
}

static void
test_names_are_looked_up_and_each_address_tried(void)
{
	struct bench bench;
	char url[64];

	/* localhost may resolve to ::1 first, where nothing listens. */
	bench_open(&bench);
	http_client_close(bench.client);
	snprintf(url, sizeof(url), "http://localhost:%d",
	    mock_port(bench.mock));
	bench_client(&bench, url);
	get(&bench, "/a", 5000, 5000);
	CU_ASSERT_EQUAL(bench.error, 0);
	bench_close(&bench);
}

static void
test_unresolvable_name_reported(void)
{
	struct bench bench;

	bench_open(&bench);
	http_client_close(bench.client);
	/* A label longer than 63 bytes fails without a DNS query. */
	bench_client(&bench, "http://aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
	    "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa:80");
	get(&bench, "/a", 10000, 10000);
	CU_ASSERT_TRUE(bench.error < 0);
	CU_ASSERT_EQUAL(bench.phase, HTTP_PHASE_RESOLVE);
	bench_close(&bench);
}

static void
test_ipv6_works(void)
{
	struct mock_server *mock;
	struct bench bench;
	char host[64];

	bench_open(&bench);
	mock = mock_open(&bench.loop, "::1", 0);
	if (mock == NULL) {
		suite_skip("cannot bind to the IPv6 loopback address");
		bench_close(&bench);
		return;
	}
	mock_close(bench.mock);
	http_client_close(bench.client);
	bench.mock = mock;
	mock_json(mock, "/a", 200, "six");
	bench_client(&bench, mock_url(mock));
	get(&bench, "/a", 5000, 5000);
	CU_ASSERT_STRING_EQUAL(bench.body, "six");
	snprintf(host, sizeof(host), "\r\nHost: [::1]:%d\r\n",
	    mock_port(mock));
	CU_ASSERT_PTR_NOT_NULL(strstr(mock_request(mock), host));
	bench_close(&bench);
}

static void
test_client_can_be_closed_at_any_point(void)
{
	struct bench bench;
	int turns, i;

	for (turns = 0; turns < 6; turns++) {
		bench_open(&bench);
		mock_script(bench.mock, "/b", MOCK_SILENT, "", 0);
		if (turns % 2 == 1) {
			http_client_close(bench.client);
			bench_client(&bench, "http://localhost:1");
		}
		http_client_get(bench.client, "/b", 5000, 5000);
		for (i = 0; i < turns; i++)
			uv_run(&bench.loop, UV_RUN_NOWAIT);
		bench.done = 0;
		bench_close(&bench);
		CU_ASSERT_EQUAL(bench.done, 0);
	}
}

static const struct suite_test tests[] = {
	{ "host names and numeric addresses are accepted",
	    test_host_names_and_numeric_addresses_accepted },
	{ "anything but host and port is refused",
	    test_invalid_urls_refused },
	{ "a response may arrive in pieces of any size",
	    test_response_may_arrive_in_pieces_of_any_size },
	{ "a response without a length ends at close",
	    test_response_without_length_ends_at_close },
	{ "malformed responses are detected",
	    test_malformed_responses_detected },
	{ "headers and bodies are bounded",
	    test_headers_and_bodies_are_bounded },
	{ "unsolicited bytes close the connection",
	    test_unsolicited_bytes_close_connection },
	{ "one connection serves many requests",
	    test_one_connection_serves_many_requests },
	{ "a dropped connection is reopened",
	    test_dropped_connection_reopened },
	{ "a late response is reported and accepted",
	    test_late_response_reported_and_accepted },
	{ "a request times out", test_request_times_out },
	{ "a buffered response counts after a stall",
	    test_buffered_response_counts_after_stall },
	{ "a trickling response times out", test_trickling_response_times_out },
	{ "a flood is cut off", test_a_flood_is_cut_off },
	{ "a connection reset is reported", test_connection_reset_reported },
	{ "a redirect is reported and not followed",
	    test_redirect_reported_and_not_followed },
	{ "names are looked up and each address tried",
	    test_names_are_looked_up_and_each_address_tried },
	{ "an unresolvable name is reported", test_unresolvable_name_reported },
	{ "the prefix and the version are applied",
	    test_prefix_and_version_applied },
	{ "credentials are encoded", test_credentials_encoded },
	{ "all forms of OLLAMA_HOST are accepted",
	    test_ollama_host_forms_accepted },
	{ "typed addresses are read or refused",
	    test_typed_addresses_read_or_refused },
	{ "random URLs cannot break a request",
	    test_random_urls_cannot_break_request },
	{ "IPv6 works", test_ipv6_works },
	{ "a client can be closed at any point",
	    test_client_can_be_closed_at_any_point },
};

SUITE_MAIN("http", tests)
