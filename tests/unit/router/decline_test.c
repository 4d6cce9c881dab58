/* Tests of the errors that another replica might not return. */
#include <stdio.h>
#include <string.h>

#include "lib/hash.h"
#include "lib/util.h"
#include "protocol/outcome.h"
#include "tests/unit/suite.h"

#define CONTEXT		TICKET_DECLINED_CONTEXT
#define CAPABILITY	TICKET_DECLINED_CAPABILITY
#define NONE		TICKET_DECLINED_NONE

static const struct {
	int			 status;
	enum ticket_declined	 reason;
	uint32_t		 demanded;
	const char		*message;
} cases[] = {
	{ 400, CONTEXT, 1042, "request (1042 tokens) exceeds the available "
	    "context size (256 tokens), try increasing it" },
	{ 400, CONTEXT, 0, "the input length exceeds the context length" },
	{ 400, CONTEXT, 5000, "This model's maximum context length is 4096 "
	    "tokens. However, your request has 5000 input tokens." },
	{ 200, CONTEXT, 9000, "The input (9000 tokens) is longer than the "
	    "model's context length (8192 tokens)." },
	{ 400, CONTEXT, 0, "The decoder prompt (length 5951) is longer than "
	    "the maximum model length of 4096." },
	{ 400, CONTEXT, 0, "input is larger than the max context size" },
	{ 500, NONE, 0, "Context size has been exceeded." },
	{ 400, NONE, 0, "context deadline exceeded" },
	{ 400, CAPABILITY, MODEL_TOOLS, "tiny:latest does not support tools" },
	{ 500, CAPABILITY, MODEL_VISION, "image input is not supported" },
	{ 501, CAPABILITY, MODEL_EMBEDDING,
	    "This server does not support embeddings." },
	{ 429, TICKET_DECLINED_QUOTA, 0, "You exceeded your current quota" },
	{ 429, NONE, 0, "Too many requests" },
};

static size_t
make_body(char body[256], size_t i)
{
	return (size_t)snprintf(body, 256, "{\"error\":{\"message\":\"%s\"}}",
	    cases[i].message);
}

static void
messages_are_classified(void)
{
	uint32_t demanded;
	char body[256];
	size_t i;

	for (i = 0; i < ARRAY_SIZE(cases); i++) {
		demanded = 0;
		CU_ASSERT_EQUAL(decline_parse(cases[i].status, body,
		    make_body(body, i), &demanded), cases[i].reason);
		CU_ASSERT_EQUAL(demanded, cases[i].demanded);
	}
}

/* One changed byte may hide the reason, but never yields another. */
static void
damaged_messages_are_harmless(void)
{
	enum ticket_declined reason;
	size_t round, i, length;
	uint64_t seed = 1;
	uint32_t demanded;
	char body[256];

	for (round = 0; round < 5000; round++) {
		i = round % ARRAY_SIZE(cases);
		length = make_body(body, i);
		body[random_draw(&seed) % length] = (char)random_draw(&seed);
		reason = decline_parse(cases[i].status, body, length,
		    &demanded);
		CU_ASSERT(reason == cases[i].reason || reason == NONE);
	}
}

static int64_t
delay_ms(const char *lines)
{
	return decline_retry_after_ms(lines, strlen(lines));
}

static void
retry_after_is_parsed(void)
{
	CU_ASSERT_EQUAL(delay_ms("A: 1\r\nretry-AFTER: 30\r\n"), 30000);
	CU_ASSERT_EQUAL(delay_ms("X-Retry-After: 30\r\n"), 0);
	CU_ASSERT_EQUAL(delay_ms("Retry-After: -5\r\n"), 0);
	CU_ASSERT_EQUAL(delay_ms("Retry-After: 99999999999999999999\r\n"), 0);
	CU_ASSERT_EQUAL(delay_ms("Retry-After:\r\n7: x\r\n"), 0);
}

static const struct suite_test tests[] = {
	{ "messages are classified", messages_are_classified },
	{ "damaged messages are harmless", damaged_messages_are_harmless },
	{ "Retry-After is parsed", retry_after_is_parsed },
};

SUITE_MAIN("decline", tests)
