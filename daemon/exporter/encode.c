/*
 * Encode requests as spans and events as log records, in the JSON form of OTLP
 * (https://opentelemetry.io/docs/specs/otlp/).  Attribute names follow the
 * OpenTelemetry semantic conventions.  Does no I/O.
 */
#include "exporter/exporter.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"

#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/version.h"
#include "text/utc.h"

#define KIND_SERVER	"2"
#define STATUS_ERROR	"2"
#define DIGITS_HEX	"0123456789abcdef"

enum attribute_type { TEXT, NUMBER, FLAG, SECONDS };
enum attribute_scope { ANY, MODEL, STREAM };

static const struct span_attribute {
	const char		*name;
	const char		*member;
	enum attribute_type	 type;
	enum attribute_scope	 scope;
} attributes[] = {
#define ATTRIBUTE(name, member, TYPE, scope, help)			\
	{ name, member, TYPE, scope },
#include "exporter/attributes.def"
#undef ATTRIBUTE
};

const char *
encode_operation(const char *path)
{
	static const char *const operations[][2] = {
		{ "/api/chat", "chat" },
		{ "/api/v1/chat", "chat" },
		{ "/v1/chat/completions", "chat" },
		{ "/chat/completions", "chat" },
		{ "/v1/responses", "chat" },
		{ "/responses", "chat" },
		{ "/v1/messages", "chat" },
		{ "/api/generate", "text_completion" },
		{ "/api/v1/generate", "text_completion" },
		{ "/v1/completions", "text_completion" },
		{ "/completion", "text_completion" },
		{ "/completions", "text_completion" },
		{ "/infill", "text_completion" },
		{ "/api/embed", "embeddings" },
		{ "/api/embeddings", "embeddings" },
		{ "/api/v1/embeddings", "embeddings" },
		{ "/v1/embeddings", "embeddings" },
		{ "/embedding", "embeddings" },
		{ "/embeddings", "embeddings" },
		{ "/v1/audio/transcriptions", "generate_content" },
		{ "/v1/images/generations", "generate_content" },
		{ "/v1/images/edits", "generate_content" },
		/* The conventions define no name for reranking. */
		{ "/v1/rerank", "rerank" },
		{ "/rerank", "rerank" },
		{ "/v1/reranking", "rerank" },
		{ "/reranking", "rerank" },
	};
	size_t i;

	for (i = 0; i < ARRAY_SIZE(operations); i++)
		if (strcmp(operations[i][0], path) == 0)
			return operations[i][1];
	return NULL;
}

/* Start an attribute.  The caller appends the value and "}}". */
static void
begin_attribute(struct json_writer *text, const char *name, const char *type)
{
	if (text->length > 0 && text->bytes[text->length - 1] == '}')
		json_writer_add(text, ",", 1);
	json_writer_text(text, "{\"key\":\"");
	json_writer_text(text, name);
	json_writer_text(text, "\",\"value\":{\"");
	json_writer_text(text, type);
	json_writer_text(text, "\":");
}

static void
add_text(struct json_writer *text, const char *name, const char *value)
{
	if (value == NULL || value[0] == '\0')
		return;
	begin_attribute(text, name, "stringValue");
	json_writer_string(text, value);
	json_writer_add(text, "}}", 2);
}

/* The protobuf JSON mapping encodes 64-bit integers as strings. */
static void
add_integer(struct json_writer *text, int64_t value)
{
	json_writer_add(text, "\"", 1);
	json_writer_integer(text, value);
	json_writer_add(text, "\"", 1);
}

static void
add_number(struct json_writer *text, const char *name, int64_t value)
{
	begin_attribute(text, name, "intValue");
	add_integer(text, value);
	json_writer_add(text, "}}", 2);
}

static void
add_attribute(struct json_writer *text, const struct span_attribute *attribute,
    const json_t *value)
{
	switch (attribute->type) {
	case TEXT:
		add_text(text, attribute->name, json_string_value(value));
		break;
	case NUMBER:
		/* A value of 0 means "not applicable", so omit it. */
		if (json_integer_value(value) > 0)
			add_number(text, attribute->name,
			    json_integer_value(value));
		break;
	case FLAG:
		begin_attribute(text, attribute->name, "boolValue");
		json_writer_text(text, json_is_true(value) ? "true}}" :
		    "false}}");
		break;
	case SECONDS:
		if (!json_is_integer(value))
			break;
		begin_attribute(text, attribute->name, "doubleValue");
		json_writer_real(text, (double)json_integer_value(value) / 1e3);
		json_writer_add(text, "}}", 2);
	}
}

/* Return error.type, or "" if there is none.  Client errors do not count. */
static const char *
error_type(const json_t *entry, char number[24])
{
	int64_t status = json_get_integer(entry, "status");

	if (status >= 500) {
		str_fmt(number, 24, "%lld", (long long)status);
		return number;
	}
	return strcmp(json_get_text(entry, "state"), "failed") == 0 ?
	    "broken_off" : "";
}

static void
add_attributes(struct json_writer *text, const json_t *entry,
    const char *operation, const struct telemetry_source *source)
{
	enum attribute_scope scope = operation == NULL ? ANY :
	    json_get_flag(entry, "stream") ? STREAM : MODEL;
	/* Without a response, the log has only the router's estimate. */
	bool has_usage = json_get_integer(entry, "status") == 200;
	char number[24];
	size_t i;

	add_text(text, "gen_ai.operation.name", operation);
	for (i = 0; i < ARRAY_SIZE(attributes); i++)
		if (attributes[i].scope <= scope && (has_usage ||
		    !str_has_prefix(attributes[i].name, "gen_ai.usage.")))
			add_attribute(text, &attributes[i],
			    json_object_get(entry, attributes[i].member));
	add_text(text, "error.type", error_type(entry, number));
	add_text(text, "url.scheme", source->scheme);
	add_text(text, "server.address", source->address);
	if (source->port != 0)
		add_number(text, "server.port", source->port);
}

/*
 * Keep span names low in cardinality: use only the first two components of an
 * API path, and no path at all for static files or 404 responses.
 */
static void
add_name(struct json_writer *text, const json_t *entry, const char *operation)
{
	const char *path = json_get_text(entry, "path");
	const char *model = json_get_text(entry, "model");
	size_t words;
	char title[160];

	if (operation != NULL) {
		str_fmt(title, sizeof(title), "%s%s%s", operation,
		    model[0] != '\0' ? " " : "", CLIP(model, 100));
	} else if (json_get_integer(entry, "status") != 404 &&
	    (strncmp(path, "/api/", 5) == 0 ||
	    strncmp(path, "/v1/", 4) == 0)) {
		words = (size_t)(strchr(path + 1, '/') - path) + 1;
		words += strcspn(path + words, "/");
		str_fmt(title, sizeof(title), "%s %.*s",
		    CLIP(json_get_text(entry, "method"), 15),
		    words < 32 ? (int)words : 32, path);
	} else {
		str_clip(title, 16, json_get_text(entry, "method"));
	}
	json_writer_string(text, title);
}

static void
add_id(struct json_writer *text, const char *name, const char *digits,
    size_t length)
{
	json_writer_text(text, name);
	json_writer_add(text, digits, length);
	json_writer_add(text, "\"", 1);
}

static void
add_span(struct json_writer *text, const json_t *entry, int64_t started_ns,
    const struct telemetry_source *source)
{
	const char *trace = json_get_text(entry, "trace");
	const char *parent = json_get_text(entry, "parent");
	const char *operation = encode_operation(json_get_text(entry, "path"));
	char number[24];

	add_id(text, "{\"traceId\":\"", trace + 3, 32);
	add_id(text, ",\"spanId\":\"", trace + 36, 16);
	if (strspn(parent, DIGITS_HEX) == 16)
		add_id(text, ",\"parentSpanId\":\"", parent, 16);
	json_writer_text(text, ",\"name\":");
	add_name(text, entry, operation);
	json_writer_text(text,
	    ",\"kind\":" KIND_SERVER ",\"startTimeUnixNano\":");
	add_integer(text, started_ns);
	json_writer_text(text, ",\"endTimeUnixNano\":");
	add_integer(text, started_ns + json_get_integer(entry, "duration_ms") *
	    NS_PER_MS);
	json_writer_text(text, ",\"attributes\":[");
	add_attributes(text, entry, operation, source);
	json_writer_text(text, "],\"status\":{");
	if (error_type(entry, number)[0] != '\0')
		json_writer_text(text, "\"code\":" STATUS_ERROR);
	json_writer_text(text, "}}");
}

/* Check the traceparent format: "00-" TRACE "-" SPAN "-" FLAGS. */
static bool
is_trace(const char *trace)
{
	return strlen(trace) == 55 &&
	    strspn(trace + 3, DIGITS_HEX) == 32 &&
	    strspn(trace + 36, DIGITS_HEX) == 16 &&
	    strspn(trace + 53, DIGITS_HEX) == 2;
}

int
encode_request(struct json_writer *text, const char *line, size_t length,
    const struct telemetry_source *source, int64_t *ended_ns)
{
	json_t *entry = json_loadb(line, length, 0, NULL);
	const char *trace = json_get_text(entry, "trace");
	int64_t started_ns = utc_read(json_get_text(entry, "time"));
	int error = 0;

	if (!is_trace(trace) || started_ns <= 0)
		error = -EINVAL;
	else if ((strtoul(trace + 53, NULL, 16) & 1) == 0)
		error = -ECANCELED;
	else
		add_span(text, entry, started_ns, source);
	*ended_ns = started_ns + json_get_integer(entry, "duration_ms") *
	    NS_PER_MS;
	json_decref(entry);
	return error;
}

void
encode_event(struct json_writer *text, const struct drover_event *event)
{
	static const struct { int number; const char *word; } severities[] = {
		[DROVER_SEVERITY_INFO] = { 9, "INFO" },
		[DROVER_SEVERITY_WARNING] = { 13, "WARN" },
		[DROVER_SEVERITY_MINOR] = { 14, "WARN2" },
		[DROVER_SEVERITY_MAJOR] = { 17, "ERROR" },
		[DROVER_SEVERITY_CRITICAL] = { 21, "FATAL" },
	};
	size_t severity = (size_t)event->severity < ARRAY_SIZE(severities) ?
	    event->severity : DROVER_SEVERITY_INFO;
	char body[sizeof(event->object) + sizeof(event->text) + 4];

	json_writer_text(text, "{\"timeUnixNano\":");
	add_integer(text, event->time_ns);
	json_writer_text(text, ",\"observedTimeUnixNano\":");
	add_integer(text, event->time_ns);
	json_writer_text(text, ",\"severityNumber\":");
	json_writer_integer(text, severities[severity].number);
	json_writer_text(text, ",\"severityText\":\"");
	json_writer_text(text, severities[severity].word);
	json_writer_text(text, "\",\"eventName\":");
	json_writer_string(text, event->kind);
	str_fmt(body, sizeof(body), "%s: %s", event->object, event->text);
	json_writer_text(text, ",\"body\":{\"stringValue\":");
	json_writer_string(text, body);
	json_writer_text(text, "},\"attributes\":[");
	add_text(text, "drover.event.kind", event->kind);
	add_text(text, "drover.event.object", event->object);
	json_writer_text(text, "]}");
}

void
encode_begin(struct json_writer *text, enum telemetry_signal signal,
    const struct telemetry_source *source)
{
	bool traces = signal == TELEMETRY_TRACES;

	json_writer_text(text, traces ? "{\"resourceSpans\":[" :
	    "{\"resourceLogs\":[");
	json_writer_text(text, "{\"resource\":{\"attributes\":[");
	add_text(text, "service.name", "drover");
	add_text(text, "service.version", DROVER_VERSION);
	add_text(text, "service.instance.id", source->node);
	add_text(text, "host.name", source->host);
	json_writer_text(text, traces ? "]},\"scopeSpans\":[" :
	    "]},\"scopeLogs\":[");
	json_writer_text(text, "{\"scope\":{\"name\":\"drover\",\"version\":\""
	    DROVER_VERSION "\"},");
	json_writer_text(text, traces ? "\"spans\":[" : "\"logRecords\":[");
}

void
encode_end(struct json_writer *text)
{
	json_writer_text(text, "]}]}]}");
}
