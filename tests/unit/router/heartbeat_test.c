/* Test where a heartbeat fits, and how a late error is put into a stream. */
#include <string.h>

#include "../suite.h"
#include "lib/str.h"
#include "protocol/heartbeat.h"
#include "protocol/json_output.h"

static void
heartbeat_fits_only_between_events(void)
{
	const struct heartbeat_format *lines = heartbeat_format_of("/api/chat");
	const struct heartbeat_format *events = heartbeat_format_of("/infill");

	CU_ASSERT(heartbeat_fits(lines, "se}\n"));
	CU_ASSERT_FALSE(heartbeat_fits(lines, "\n{\"a"));
	CU_ASSERT(heartbeat_fits(events, "e}\n\n"));
	CU_ASSERT(heartbeat_fits(events, "\r\n\r\n"));
	CU_ASSERT_FALSE(heartbeat_fits(events, "se}\n"));
	CU_ASSERT_FALSE(heartbeat_fits(events, "e}\r\n"));
	CU_ASSERT_FALSE(heartbeat_fits(events, "\n\nda"));
	CU_ASSERT_PTR_NULL(heartbeat_format_of("/v1/audio/speech"));
}

static json_t *
make_error(const void *context, int status, const char *message)
{
	(void)context;
	return openai_error(status, message);
}

static const char *
late_error(const char *path, int status, const char *body)
{
	static char text[1024];
	struct json_writer sent = { 0 }, output = { 0 };

	if (body[0] != '\0')
		json_writer_text(&sent, body);
	heartbeat_add_error(&output, heartbeat_format_of(path), status, &sent,
	    make_error, NULL);
	str_fmt(text, sizeof(text), "%.*s", (int)output.length, output.bytes);
	json_writer_free(&sent);
	json_writer_free(&output);
	return text;
}

static void
any_error_body_becomes_one_event(void)
{
	static const char path[] = "/v1/completions";

	CU_ASSERT_STRING_EQUAL(late_error(path, 400, "{\n \"error\": {\n"
	    "\"message\": \"too long\", \"code\": \"context\"}\n}\n"),
	    "data: {\"error\":{\"message\":\"too long\",\"type\":"
	    "\"invalid_request_error\",\"param\":null,\"code\":\"context\"}}"
	    "\n\n");
	CU_ASSERT_PTR_NOT_NULL(strstr(late_error(path, 500,
	    "{\"error\":\"no memory\"}"), "{\"message\":\"no memory\","));
	CU_ASSERT_PTR_NOT_NULL(strstr(late_error(path, 502, "Bad\n\nGateway"),
	    "\"HTTP status 502: Bad\\n\\nGateway\""));
	CU_ASSERT_PTR_NOT_NULL(strstr(late_error(path, 504, ""),
	    "\"HTTP status 504\""));
}

static void
failed_response_has_code_and_message(void)
{
	const char *text = late_error("/v1/responses", 400,
	    "{\"error\":{\"message\":\"too long\",\"code\":\"context\"}}");
	const char *second = strstr(text, "\n\nevent: response.failed\n");

	CU_ASSERT(str_has_prefix(text, "event: error\ndata: {\"error\":{"));
	CU_ASSERT(second != NULL && strstr(second, "\"error\":{\"code\":"
	    "\"context\",\"message\":\"too long\"}") != NULL);
}

static const struct suite_test tests[] = {
	{ "a heartbeat fits only between events",
	    heartbeat_fits_only_between_events },
	{ "any error body becomes one event",
	    any_error_body_becomes_one_event },
	{ "a failed response has a code and a message",
	    failed_response_has_code_and_message },
};

SUITE_MAIN("router-heartbeat", tests)
