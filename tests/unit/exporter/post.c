/*
 * Check the collector URL for each signal, and the handling of its responses.
 */
#include <stdio.h>

#include "../scratch.h"
#include "../suite.h"
#include "exporter/exporter.h"
#include "http/http_curl.h"

static void
one_signal_url_yields_urls_of_both(void)
{
	static const char *const cases[][2] = {
		{ "http://h:4318", "http://h:4318/v1/logs" },
		{ "https://h/otlp", "https://h/otlp/v1/logs" },
		{ "http://h:4318/v1/traces", "http://h:4318/v1/logs" },
		{ "http://h:4318/v1/logs", "http://h:4318/v1/logs" },
	};
	struct post post;
	size_t i;

	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		post_address(&post, cases[i][0], "logs");
		CU_ASSERT_STRING_EQUAL(post.url, cases[i][1]);
	}
}

static void
response_decides_fate_of_records(void)
{
	static const struct {
		long			 status;
		const char		*body;
		enum post_outcome	 outcome;
		unsigned int		 lost;
	} cases[] = {
		{ 200, "{}", POST_TAKEN, 0 },
		{ 200, "", POST_TAKEN, 0 },
		{ 200, "{\"partialSuccess\":{}}", POST_TAKEN, 0 },
		{ 200, "{\"partialSuccess\":{\"rejectedSpans\":\"3\","
		    "\"errorMessage\":\"too old\"}}", POST_REFUSED, 3 },
		{ 200, "{\"partialSuccess\":{\"rejectedLogRecords\":99}}",
		    POST_REFUSED, 10 },
		{ 0, "", POST_LATER, 0 }, { 429, "", POST_LATER, 0 },
		{ 502, "", POST_LATER, 0 }, { 503, "", POST_LATER, 0 },
		{ 504, "", POST_LATER, 0 }, { 400, "", POST_REFUSED, 10 },
		{ 401, "", POST_REFUSED, 10 }, { 500, "", POST_REFUSED, 10 },
		{ 301, "", POST_REFUSED, 10 },
	};
	struct post post = { .records = 10 };
	size_t i;

	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		post_judge(&post, cases[i].status, cases[i].body);
		CU_ASSERT_EQUAL(post.outcome, cases[i].outcome);
		CU_ASSERT_EQUAL(post.lost, cases[i].lost);
	}
}

static char last_header[32];

const char *__wrap_http_curl_perform(struct http_curl *request);

const char *
__wrap_http_curl_perform(struct http_curl *request)
{
	for (struct curl_slist *at = request->headers; at != NULL;
	    at = at->next)
		snprintf(last_header, sizeof(last_header), "%s", at->data);
	return "not sent";
}

static void
all_headers_of_file_sent(void)
{
	static struct post post;
	char directory[SCRATCH_BYTES];
	FILE *file;

	scratch_make(directory, "drover-post");
	snprintf(post.headers, sizeof(post.headers), "%s/headers", directory);
	file = fopen(post.headers, "w");
	CU_ASSERT_PTR_NOT_NULL_FATAL(file);
	for (int i = 1; i <= 40; i++)
		fprintf(file, "X-%d: a\r\n# Note: b\n", i);
	fflush(file);
	post_send(&post);
	CU_ASSERT_STRING_EQUAL(last_header, "X-40: a");
	fprintf(file, "#%65536s\n", "");
	fclose(file);
	post_send(&post);
	CU_ASSERT_PTR_NOT_NULL(strstr(post.why, "too large"));
	scratch_remove(directory);
}

static const struct suite_test tests[] = {
	{ "all headers of the file are sent", all_headers_of_file_sent },
	{ "one signal's URL yields the URLs of both",
	    one_signal_url_yields_urls_of_both },
	{ "the response decides the fate of the records",
	    response_decides_fate_of_records },
};

SUITE_MAIN("exporter-post", tests)
