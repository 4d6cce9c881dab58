/* Test the classification of error responses and of request options. */
#include <string.h>

#include "indexed.h"
#include "protocol/outcome.h"
#include "rules/line.h"
#include "tests/unit/suite.h"

static struct ticket_error
parse(const char *body, bool demanding)
{
	struct ticket_error error;

	load_error_parse(&error, 500, body, strlen(body), demanding);
	return error;
}

static struct load_options
options(const char *body)
{
	return load_options_parse(indexed(body));
}

static void
test_kinds(void)
{
	static const struct {
		const char		*body;
		enum ticket_error_kind	 plain, demanding;
	} cases[] = {
		{ "{\"error\":\"unable to load model: /blobs/sha256-0\"}",
		    TICKET_ERROR_LOAD, TICKET_ERROR_LOAD },
		{ "{\"error\": {\"message\": \"model requires more system "
		    "memory (19.1 GiB) than is available (1.0 GiB)\"}}",
		    TICKET_ERROR_LOAD, TICKET_ERROR_OPTIONS },
		{ "data: {\"error\":{\"message\":\"model name=a failed to "
		    "load\"}}\n\n", TICKET_ERROR_LOAD, TICKET_ERROR_LOAD },
		{ "{\"error\":{\"message\":\"unspecific error: upstream "
		    "command exited prematurely\"}}",
		    TICKET_ERROR_LOAD, TICKET_ERROR_LOAD },
		{ "{\"error\":\"tensor \\\"a\\\" offset+size (9) exceeds file "
		    "size (8)\"}", TICKET_ERROR_LOAD, TICKET_ERROR_LOAD },
		{ "{\"error\":\"llama-server reported out-of-memory\"}",
		    TICKET_ERROR_LOAD, TICKET_ERROR_OPTIONS },
		{ "{\"error\":\"llama-server binary not found\"}",
		    TICKET_ERROR_LOAD, TICKET_ERROR_LOAD },
		{ "unable to start process: exit status 1\n",
		    TICKET_ERROR_LOAD, TICKET_ERROR_LOAD },
		{ "{\"error\":\"unknown role: unable to load model\"}",
		    TICKET_ERROR_OTHER, TICKET_ERROR_OTHER },
		{ "{\"error\":\"the input length exceeds the context length\"}",
		    TICKET_ERROR_OTHER, TICKET_ERROR_OTHER },
		{ "", TICKET_ERROR_OTHER, TICKET_ERROR_OTHER },
	};
	size_t i;

	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		CU_ASSERT_EQUAL(parse(cases[i].body, false).kind,
		    cases[i].plain);
		CU_ASSERT_EQUAL(parse(cases[i].body, true).kind,
		    cases[i].demanding);
	}
}

static void
test_sanitizing(void)
{
	static const char *const bodies[] = {
		"{\"error\":\"a\\u001b[2J\\n\\u202e\\u009bb\"}",
		"a\033[2J\r\n\377\302\233b", "\n", "",
	};
	struct ticket_error error;
	size_t i;

	for (i = 0; i < sizeof(bodies) / sizeof(bodies[0]); i++) {
		error = parse(bodies[i], false);
		CU_ASSERT_TRUE(error.message[0] != '\0');
		CU_ASSERT_TRUE(line_is_valid(error.message,
		    strlen(error.message)));
	}
}

static void
test_options(void)
{
	struct load_options small = options("{\"options\":{\"num_ctx\":4096}}");
	struct load_options huge = options(
	    "{\"Options\": {\"num_ctx\": 1e8, \"seed\": 1}}");

	CU_ASSERT_EQUAL(options("{\"model\":\"a\"}").key, 0);
	CU_ASSERT_EQUAL(options("{\"options\":{\"temperature\":0}}").key, 0);
	CU_ASSERT_TRUE(small.key != 0 && !small.demanding);
	CU_ASSERT_TRUE(huge.key != small.key && huge.demanding);
	CU_ASSERT_TRUE(options("{\"options\":{\"num_gpu\":999}}").demanding);
	CU_ASSERT_TRUE(options("{\"options\":{},\"options\":{}}").demanding);
}

static void
test_crashes(void)
{
	const struct ticket_error dead = parse("{\"error\":\"llama-server "
	    "process no longer running: unknown \"}", false);

	CU_ASSERT_TRUE(load_error_is_unreached(&dead, true));
	CU_ASSERT_FALSE(load_error_is_unreached(&dead, false));
	CU_ASSERT_TRUE(parse("{\"error\":\"model runner has unexpectedly "
	    "stopped, this may be due to resource limitations\"}",
	    false).is_crash);
	CU_ASSERT_TRUE(parse("{\"error\":\"llama-server apply-template error: "
	    "Post \\\"http://127.0.0.1:4000/apply-template\\\": EOF\"}",
	    false).is_crash);
	CU_ASSERT_FALSE(parse("{\"error\":\"error parsing tool call\"}",
	    false).is_crash);
}

static const struct suite_test tests[] = {
	{ "the death of a runner is recognized", test_crashes },
	{ "load errors are recognized", test_kinds },
	{ "messages are safe to display", test_sanitizing },
	{ "load options are recognized", test_options },
};

SUITE_MAIN("router load_error", tests)
