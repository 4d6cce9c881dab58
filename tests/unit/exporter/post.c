/*
 * Check the collector URL for each signal, and the handling of its responses.
 */
#include <stdio.h>

#include "../suite.h"
#include "exporter/exporter.h"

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

static const struct suite_test tests[] = {
	{ "one signal's URL yields the URLs of both",
	    one_signal_url_yields_urls_of_both },
	{ "the response decides the fate of the records",
	    response_decides_fate_of_records },
};

SUITE_MAIN("exporter-post", tests)
