#include "protocol/heartbeat.h"

#include <string.h>
#include <strings.h>

#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "protocol/json_output.h"
#include "protocol/outcome.h"

#define MESSAGE_BYTES	2048
#define LINES_TYPE	"application/x-ndjson"
#define EVENTS_TYPE	"text/event-stream"
/*
 * Ollama's clients parse every line, so an empty line is an error.  Open WebUI
 * takes a line without content for the end of the response.  A space merely
 * indents the next line.
 */
#define SPACE		" "
/*
 * No empty line follows the comment.  Some versions of OpenAI's libraries for
 * Go and Python would dispatch an event without data, and fail to parse it.
 */
#define COMMENT		": keep-alive\n"
/*
 * Codex gives up 300 s after the headers or its last event, and ignores events
 * that it does not know.  The stream helpers of OpenAI's libraries do not.
 */
#define CODEX_EVENT	"event: keepalive\ndata: {\"type\": \"keepalive\"}\n\n"
#define PING		"event: ping\ndata: {\"type\": \"ping\"}\n\n"

static void
add_error_line(struct json_writer *to, json_t *error)
{
	sse_add_whole(to, error);
	json_writer_text(to, "\n");
}

static void
add_error_data(struct json_writer *to, json_t *error)
{
	json_writer_text(to, "data: ");
	sse_add_whole(to, error);
	json_writer_text(to, "\n\n");
}

/*
 * OpenAI's libraries raise the first event as an error.  Codex reads the
 * message only from the second.
 */
static void
add_failed_response(struct json_writer *to, json_t *error)
{
	const json_t *cause = json_object_get(error, "error");
	const char *code = json_get_string(cause, "code");
	char id[SSE_ID_BYTES];
	json_t *summary = json_pack("{s:s, s:s}", "code",
	    code != NULL ? code : json_get_text(cause, "type"), "message",
	    json_get_text(cause, "message"));

	sse_id(id, "resp_");
	(void)json_object_update(error, summary);
	(void)json_object_update_new(error, json_pack("{s:s, s:n, s:i}", "type",
	    "error", "param", "sequence_number", 0));
	sse_add(to, error);
	sse_add(to, json_pack("{s:s, s:i, s:{s:s, s:s, s:s, s:[], s:o}}",
	    "type", "response.failed", "sequence_number", 1, "response", "id",
	    id, "object", "response", "status", "failed", "output", "error",
	    summary));
}

const struct heartbeat_format *
heartbeat_format_of(const char *path)
{
	static const struct heartbeat_format
	    lines = { LINES_TYPE, SPACE, false, add_error_line, NULL },
	    data = { EVENTS_TYPE, COMMENT, true, add_error_data, NULL },
	    responses = { EVENTS_TYPE, COMMENT, true, add_failed_response,
		CODEX_EVENT },
	    messages = { EVENTS_TYPE, PING, true, sse_add, NULL };
	static const struct {
		const char			*path;
		const struct heartbeat_format	*format;
	} paths[] = {
		{ "/api/chat", &lines },
		{ "/api/generate", &lines },
		{ "/api/create", &lines },
		{ "/api/pull", &lines },
		{ "/api/push", &lines },
		{ "/completion", &data },
		{ "/infill", &data },
		{ "/v1/chat/completions", &data },
		{ "/v1/completions", &data },
		{ "/v1/messages", &messages },
		{ "/v1/responses", &responses },
	};

	for (size_t i = 0; i < ARRAY_SIZE(paths); i++)
		if (strcmp(path, paths[i].path) == 0)
			return paths[i].format;
	return NULL;
}

const char *
heartbeat_text(const struct heartbeat_format *format, const char *user_agent)
{
	return format->codex_text != NULL &&
	    strncasecmp(user_agent, "codex", strlen("codex")) == 0 ?
	    format->codex_text : format->text;
}

bool
heartbeat_fits(const struct heartbeat_format *format,
    const char ending[HEARTBEAT_ENDING_BYTES])
{
	const char *end = ending + HEARTBEAT_ENDING_BYTES;

	if (!format->events)
		return end[-1] == '\n';
	return memcmp(end - 2, "\n\n", 2) == 0 ||
	    memcmp(end - 3, "\n\r\n", 3) == 0;
}

/* A proxy in front of the backend may have sent plain text, or nothing. */
static void
extract_message(char message[MESSAGE_BYTES], int status,
    const struct json_writer *body)
{
	if (body->length == 0) {
		str_fmt(message, MESSAGE_BYTES, "HTTP status %d", status);
		return;
	}
	outcome_message(body->bytes, body->length, message, MESSAGE_BYTES);
	if (message[0] == '\0')
		str_fmt(message, MESSAGE_BYTES, "HTTP status %d: %.*s", status,
		    (int)MIN(body->length, MESSAGE_BYTES), body->bytes);
}

void
heartbeat_add_error(struct json_writer *to,
    const struct heartbeat_format *format, int status,
    const struct json_writer *body,
    json_t *(*make_error)(const void *context, int status, const char *message),
    const void *context)
{
	json_t *sent = body->length == 0 ? NULL :
	    json_loadb(body->bytes, body->length, 0, NULL);
	json_t *error;
	char message[MESSAGE_BYTES];

	extract_message(message, status, body);
	error = make_error(context, status, message);
	/* Keep the server's own code, from which an agent may recover. */
	(void)json_object_update(json_object_get(error, "error"),
	    json_object_get(sent, "error"));
	json_decref(sent);
	format->add_error(to, error);
}
