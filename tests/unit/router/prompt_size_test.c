/* Tests of measuring requests, and of recognizing an exhausted context. */
#include <string.h>

#include "protocol/outcome.h"
#include "protocol/prompt_size.h"
#include "tests/unit/suite.h"

#define SENTENCE	"\"The router keeps a conversation on its backend.\""

static struct ticket_size
measure(const char *body)
{
	struct request_fields fields;
	const char *why;

	CU_ASSERT_EQUAL_FATAL(fields_read(&fields, body, strlen(body), &why),
	    0);
	return prompt_size_measure(&fields);
}

static void
every_api_is_measured(void)
{
	static const char *const bodies[] = {
		"{\"prompt\":" SENTENCE ",\"options\":{\"num_predict\":70}}",
		"{\"system\":" SENTENCE ",\"max_tokens\":70}",
		"{\"instructions\":" SENTENCE ",\"max_output_tokens\":70}",
		"{\"tools\":" SENTENCE ",\"max_completion_tokens\":70}",
		"{\"input_prefix\":" SENTENCE ",\"n_predict\":70}" };
	struct ticket_size size;

	for (size_t i = 0; i < sizeof(bodies) / sizeof(bodies[0]); i++) {
		size = measure(bodies[i]);
		CU_ASSERT_EQUAL(size.bytes, strlen(SENTENCE));
		CU_ASSERT(size.estimate >= 8 && size.estimate <= 13);
		CU_ASSERT_EQUAL(size.limit, 70);
		CU_ASSERT_EQUAL(size.results, 1);
	}
	CU_ASSERT_EQUAL(measure("{\"prompt\":[\"a\",\"b\"],\"n\":3}").results,
	    6);
	CU_ASSERT_EQUAL(measure("{\"query\":" SENTENCE "}").bytes, 0);
}

static void
escapes_count_like_their_characters(void)
{
	const struct ticket_size plain = measure("{\"prompt\":\""
	    "\xe6\x97\xa5\xe6\x9c\xac\xd0\xb6\xf0\x9f\x98\x80\"}");
	const struct ticket_size escaped = measure("{\"prompt\":\""
	    "\\u65e5\\u672c\\u0436\\ud83d\\ude00\"}");

	CU_ASSERT_EQUAL(plain.bytes, 14);
	CU_ASSERT_EQUAL(escaped.bytes, plain.bytes);
	CU_ASSERT_EQUAL(escaped.estimate, plain.estimate);
	CU_ASSERT_EQUAL(plain.estimate, 4);
}

static struct ticket_size
measure_noise(const char *start, const char *end)
{
	static char body[20200];
	size_t length = strlen(start);

	memcpy(body, start, length + 1);
	memset(body + length, 'q', 20000);
	memcpy(body + length + 20000, end, strlen(end) + 1);
	return measure(body);
}

static void
noise_is_text_and_images_are_not(void)
{
	struct ticket_size size = measure_noise("{\"prompt\":\"", "\"}");

	CU_ASSERT_EQUAL(size.bytes, 20002);
	CU_ASSERT(size.estimate > 4000);
	size = measure_noise("{\"messages\":[{\"images\":[\"", "\"]}]}");
	CU_ASSERT(size.bytes > 1000 && size.bytes < 2000);
}

/* llama-server's Messages API sends the error without its usual wrapper. */
static void
exhaustion_in_messages_api_is_recognized(void)
{
	static const char event[] = "event: error\ndata: {\"code\":500,"
	    "\"message\":\"Context size has been exceeded.\","
	    "\"type\":\"server_error\"}\n\n";
	char message[64];

	CU_ASSERT_EQUAL(outcome_of_start(false, event, strlen(event)),
	    TICKET_ERROR);
	outcome_message(event, strlen(event), message, sizeof(message));
	CU_ASSERT(decline_is_exhaustion(message));
	outcome_last_message(event, strlen(event), message, sizeof(message));
	CU_ASSERT(decline_is_exhaustion(message));
	CU_ASSERT_FALSE(decline_is_exhaustion("request (3000 tokens) exceeds "
	    "the available context size (2048 tokens)"));
	CU_ASSERT(decline_is_exhaustion("Engine protocol predict stream "
	    "returned an error: {\"code\":500,\"message\":\"Context size has "
	    "been exceeded.\"}"));
	CU_ASSERT_FALSE(decline_is_exhaustion("Failed to parse input at pos "
	    "0: Context size has been exceeded."));
}

static void
traceback_is_reduced(void)
{
	static const char jinja[] = "{\"error\":{\"message\":\"Unable to "
	    "generate parser\\n---\\nError: Jinja Exception: No system\"}}";
	static const char cuda[] = "{\"error\":\"out of memory\\nin alloc\"}";
	static const char output[] = "{\"error\":\"Failed to parse input at "
	    "pos 0: a\\nKeyError: b\"}";
	char message[64];

	outcome_summary(output, strlen(output), message, sizeof(message));
	CU_ASSERT_STRING_EQUAL(message,
	    "Failed to parse input at pos 0: a KeyError: b");
	outcome_summary(jinja, strlen(jinja), message, sizeof(message));
	CU_ASSERT_STRING_EQUAL(message, "Error: Jinja Exception: No system");
	outcome_summary(cuda, strlen(cuda), message, sizeof(message));
	CU_ASSERT_STRING_EQUAL(message, "out of memory in alloc");
}

static const struct suite_test tests[] = {
	{ "a traceback is reduced to its reason", traceback_is_reduced },
	{ "every API is measured", every_api_is_measured },
	{ "escapes count like their characters",
	    escapes_count_like_their_characters },
	{ "noise is text, and images are not",
	    noise_is_text_and_images_are_not },
	{ "an exhaustion in the Messages API is recognized",
	    exhaustion_in_messages_api_is_recognized },
};

SUITE_MAIN("prompt size", tests)
