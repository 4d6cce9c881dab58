/*
 * Check the OpenTelemetry encoding of requests and events.  The
 * process-telemetry test checks that a collector accepts it.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include <jansson.h>

#include "../suite.h"
#include "exporter/exporter.h"

#define TRACE	"0af7651916cd43dd8448eb211c80319c"
#define PARENT	"b7ad6b7169203331"
#define SPAN	"00f067aa0ba902b7"
#define BEGIN	"{\"time\":\"2026-11-21T00:12:01.102Z\",\"id\":\"n1-1\"," \
	"\"trace\":\"00-" TRACE "-" SPAN "-01\",\"method\":\"POST\","

static const struct telemetry_source source = { .node = "n1",
	.host = "vm \"a\"", .address = "10.0.0.1", .port = 11435,
	.scheme = "http" };
static struct json_writer text;

/*
 * Encode an access log line and parse the span.  On failure, sets *error and
 * returns NULL.
 */
static json_t *
encoded(const char *line, int *error)
{
	json_t *span;
	int64_t ended_ns;

	text.length = 0;
	*error = encode_request(&text, line, strlen(line), &source, &ended_ns);
	if (*error != 0) {
		CU_ASSERT_EQUAL(text.length, 0);
		return NULL;
	}
	span = json_loadb(text.bytes, text.length, 0, NULL);
	CU_ASSERT_PTR_NOT_NULL_FATAL(span);
	return span;
}

/* Return an attribute's value as JSON text, or "" if it is missing. */
static const char *
attribute(const json_t *record, const char *name)
{
	static char value[128];
	json_t *one;
	size_t i, length;

	json_array_foreach(json_object_get(record, "attributes"), i, one) {
		if (strcmp(json_string_value(json_object_get(one, "key")),
		    name) != 0)
			continue;
		length = json_dumpb(json_object_get(one, "value"), value,
		    sizeof(value) - 1, JSON_COMPACT);
		value[length] = '\0';
		return value;
	}
	return "";
}

static const char *
member(const json_t *record, const char *name)
{
	const char *value = json_string_value(json_object_get(record, name));

	return value == NULL ? "" : value;
}

static void
request_span_in_client_trace(void)
{
	int error;
	json_t *span = encoded(BEGIN "\"parent\":\"" PARENT "\","
	    "\"path\":\"/v1/chat/completions\",\"model\":\"qwen:7b\","
	    "\"status\":200,\"state\":\"done\",\"server\":\"ollama\","
	    "\"stream\":true,\"ttft_ms\":250,\"duration_ms\":1500,"
	    "\"prompt_tokens\":12,\"tokens\":34}", &error);

	CU_ASSERT_STRING_EQUAL(member(span, "traceId"), TRACE);
	CU_ASSERT_STRING_EQUAL(member(span, "spanId"), SPAN);
	CU_ASSERT_STRING_EQUAL(member(span, "parentSpanId"), PARENT);
	CU_ASSERT_STRING_EQUAL(member(span, "name"), "chat qwen:7b");
	CU_ASSERT_STRING_EQUAL(member(span, "startTimeUnixNano"),
	    "1795219921102000000");
	CU_ASSERT_STRING_EQUAL(member(span, "endTimeUnixNano"),
	    "1795219922602000000");
	CU_ASSERT_STRING_EQUAL(attribute(span, "gen_ai.operation.name"),
	    "{\"stringValue\":\"chat\"}");
	CU_ASSERT_STRING_EQUAL(attribute(span, "gen_ai.provider.name"),
	    "{\"stringValue\":\"ollama\"}");
	CU_ASSERT_STRING_EQUAL(attribute(span, "gen_ai.usage.output_tokens"),
	    "{\"intValue\":\"34\"}");
	CU_ASSERT_STRING_EQUAL(attribute(span,
	    "gen_ai.response.time_to_first_chunk"), "{\"doubleValue\":0.25}");
	CU_ASSERT_STRING_EQUAL(attribute(span, "error.type"), "");
	CU_ASSERT_EQUAL(json_object_size(json_object_get(span, "status")), 0);
	json_decref(span);
}

static void
only_server_failures_span_errors(void)
{
	static const struct { const char *rest, *type; } cases[] = {
		{ "\"status\":503,\"state\":\"refused\"}",
		    "{\"stringValue\":\"503\"}" },
		{ "\"status\":200,\"state\":\"failed\"}",
		    "{\"stringValue\":\"broken_off\"}" },
		{ "\"status\":404,\"state\":\"refused\"}", "" },
		{ "\"status\":200,\"state\":\"cancelled\"}", "" },
	};
	char line[512];
	json_t *span;
	int error;
	size_t i;

	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		snprintf(line, sizeof(line), BEGIN "\"path\":\"/api/chat\",%s",
		    cases[i].rest);
		span = encoded(line, &error);
		CU_ASSERT_STRING_EQUAL(attribute(span, "error.type"),
		    cases[i].type);
		CU_ASSERT_EQUAL(json_integer_value(json_object_get(
		    json_object_get(span, "status"), "code")),
		    cases[i].type[0] != '\0' ? 2 : 0);
		json_decref(span);
	}
}

/* Tracing backends index span names, so the set of names must stay small. */
static void
other_requests_share_few_span_names(void)
{
	static const char *const names[][2] = {
		{ "/api/tags\",\"status\":200}", "POST /api/tags" },
		{ "/api/blobs/sha256:12\",\"status\":200}",
		    "POST /api/blobs" },
		{ "/api/made-up\",\"status\":404}", "POST" },
		{ "/page.html\",\"status\":200}", "POST" },
	};
	char line[512];
	json_t *span;
	int error;
	size_t i;

	for (i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		snprintf(line, sizeof(line), BEGIN "\"path\":\"%s",
		    names[i][0]);
		span = encoded(line, &error);
		CU_ASSERT_STRING_EQUAL(member(span, "name"), names[i][1]);
		CU_ASSERT_STRING_EQUAL(attribute(span,
		    "gen_ai.operation.name"), "");
		json_decref(span);
	}
}

static void
other_records_produce_no_span(void)
{
	static const struct { const char *line; int error; } cases[] = {
		{ "", -EINVAL }, { "{}", -EINVAL }, { "[1]", -EINVAL },
		{ "{\"time\":\"2026-11-21T00:12:01.102Z\"}", -EINVAL },
		{ "{\"trace\":\"00-" TRACE "-" SPAN "-01\"}", -EINVAL },
		{ "{\"time\":\"2026-11-21T00:12:01.102Z\",\"trace\":\"00-"
		    TRACE "-" SPAN "-00\"}", -ECANCELED },
		{ BEGIN "\"path\":\"/api/cha", -EINVAL },
	};
	int error;
	size_t i;

	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		CU_ASSERT_PTR_NULL(encoded(cases[i].line, &error));
		CU_ASSERT_EQUAL(error, cases[i].error);
	}
}

/* Catch inference endpoints that were added to the router but not here. */
static void
each_inference_path_has_operation(void)
{
	/* The conventions have no operation for an unknown kind of request. */
	enum { KIND_GENERATE, KIND_EMBED, KIND_AGENT, KIND_PASS };
	static const struct {
		const char	*path;
		bool		 inference;
	} endpoints[] = {
#define ENDPOINT(METHOD, path, DIALECT, access, handler, help)		\
		{ path, false },
#define INFERENCE(path, DIALECT, KIND, canonical, help)			\
		{ path, KIND_##KIND != KIND_PASS },
#include "protocol/endpoints.def"
#undef INFERENCE
#undef ENDPOINT
	};
	size_t i;

	for (i = 0; i < sizeof(endpoints) / sizeof(endpoints[0]); i++)
		CU_ASSERT_EQUAL(encode_operation(endpoints[i].path) != NULL,
		    endpoints[i].inference);
}

static void
events_are_log_records_of_their_node(void)
{
	const struct drover_event event = { .time_ns = 1795219921102000000,
		.severity = DROVER_SEVERITY_MAJOR, .node = "n1",
		.kind = "backend.down", .object = "backend/a",
		.text = "refuses \"connections\"" };
	json_t *whole, *resource, *record;

	text.length = 0;
	encode_begin(&text, TELEMETRY_LOGS, &source);
	encode_event(&text, &event);
	encode_end(&text);
	whole = json_loadb(text.bytes, text.length, 0, NULL);
	CU_ASSERT_PTR_NOT_NULL_FATAL(whole);
	resource = json_array_get(json_object_get(whole, "resourceLogs"), 0);
	CU_ASSERT_STRING_EQUAL(attribute(json_object_get(resource, "resource"),
	    "service.name"), "{\"stringValue\":\"drover\"}");
	CU_ASSERT_STRING_EQUAL(attribute(json_object_get(resource, "resource"),
	    "host.name"), "{\"stringValue\":\"vm \\\"a\\\"\"}");
	record = json_array_get(json_object_get(json_array_get(json_object_get(
	    resource, "scopeLogs"), 0), "logRecords"), 0);
	CU_ASSERT_EQUAL(json_integer_value(json_object_get(record,
	    "severityNumber")), 17);
	CU_ASSERT_STRING_EQUAL(member(record, "eventName"), "backend.down");
	CU_ASSERT_STRING_EQUAL(member(json_object_get(record, "body"),
	    "stringValue"), "backend/a: refuses \"connections\"");
	json_decref(whole);
}

static void
refused_request_has_no_tokens(void)
{
	int error;
	json_t *span = encoded(BEGIN "\"path\":\"/api/chat\",\"status\":404,"
	    "\"state\":\"refused\",\"prompt_tokens\":12}", &error);

	CU_ASSERT_STRING_EQUAL(attribute(span, "gen_ai.usage.input_tokens"),
	    "");
	json_decref(span);
}

static const struct suite_test tests[] = {
	{ "a refused request has no tokens", refused_request_has_no_tokens },
	{ "a request is a span in the client's trace",
	    request_span_in_client_trace },
	{ "only server failures are span errors",
	    only_server_failures_span_errors },
	{ "other requests share a few span names",
	    other_requests_share_few_span_names },
	{ "other records produce no span", other_records_produce_no_span },
	{ "each inference path has an operation",
	    each_inference_path_has_operation },
	{ "events are log records of their node",
	    events_are_log_records_of_their_node },
};

SUITE_MAIN("exporter-encode", tests)
