#include "lib/str.h"
#include "router/translate/chat_response.h"

#include <stdio.h>
#include <string.h>

#include "backend/backend_llama.h"

#define FAILED	"the model server failed"

void
chat_response_free(struct chat_response *answer)
{
	json_writer_free(&answer->held);
	json_writer_free(&answer->thought.held);
	json_writer_free(&answer->output);
	json_writer_free(&answer->text);
}

void
chat_response_begin(struct chat_response *answer, int status)
{
	const struct chat_events *events = answer->events;
	void *context = answer->context;

	chat_response_free(answer);
	memset(answer, 0, sizeof(*answer));
	answer->events = events;
	answer->context = context;
	answer->status = status;
}

void
chat_response_fail(struct chat_response *answer, int status, const char *why)
{
	answer->status = status;
	str_copy(answer->error, sizeof(answer->error), why);
}

/* Servers send an error as a string or as an object with "message". */
static void
parse_error(struct chat_response *answer, const json_t *error)
{
	json_int_t code = json_integer_value(json_object_get(error, "code"));
	const char *message = json_string_value(json_is_string(error) ?
	    error : json_object_get(error, "message"));

	chat_response_fail(answer, code >= 400 && code < 600 ? (int)code : 500,
	    message != NULL && message[0] != '\0' ? message : FAILED);
}

/*
 * Some servers give every call index 0; others repeat the name in each
 * fragment.
 */
static bool
is_new_call(const struct chat_response *answer, json_int_t index,
    const char *id, const char *name)
{
	if (name == NULL || name[0] == '\0')
		return false;
	return !answer->calls || index != answer->call || (id != NULL &&
	    id[0] != '\0' && strncmp(id, answer->call_id,
	    sizeof(answer->call_id) - 1) != 0);
}

/* Empty text is skipped.  NUL counts as a character. */
static void
emit_string(struct chat_response *answer, const json_t *text,
    void (*event)(void *context, const json_t *text))
{
	size_t length = json_string_length(text);

	answer->bytes += length;
	if (length > 0)
		event(answer->context, text);
}

/* Separate any inline reasoning.  "last" is set at the end of the text. */
static void
emit_text(struct chat_response *answer, const json_t *text, bool last)
{
	struct reasoning_piece piece;
	json_t *copy;

	if (answer->thought.phase == REASONING_DONE) {
		emit_string(answer, text, answer->events->text);
		return;
	}
	reasoning_add(&answer->thought, json_string_value(text),
	    json_string_length(text));
	while (reasoning_next(&answer->thought, last, &piece)) {
		copy = json_stringn(piece.bytes, piece.length);
		emit_string(answer, copy, piece.thinks ?
		    answer->events->thinking : answer->events->text);
		json_decref(copy);
	}
}

static void
parse_tool_call(struct chat_response *answer, const json_t *part)
{
	const json_t *function = json_object_get(part, "function");
	const json_t *arguments = json_object_get(function, "arguments");
	const char *name = json_string_value(json_object_get(function,
	    "name"));
	const char *id = json_string_value(json_object_get(part, "id"));
	json_int_t index = json_integer_value(json_object_get(part, "index"));

	if (is_new_call(answer, index, id, name)) {
		answer->calls = true;
		answer->call = index;
		str_copy(answer->call_id, sizeof(answer->call_id),
		    id != NULL ? id : "");
		answer->events->call(answer->context, answer->call_id, name);
	}
	if (answer->calls)
		emit_string(answer, arguments, answer->events->arguments);
}

static void
parse_usage(struct chat_response *answer, const json_t *usage)
{
	if (!json_is_object(usage))
		return;
	answer->prompt_tokens = json_integer_value(json_object_get(usage,
	    "prompt_tokens"));
	answer->cached_tokens = json_integer_value(json_object_get(
	    json_object_get(usage, "prompt_tokens_details"),
	    "cached_tokens"));
	answer->tokens = json_integer_value(json_object_get(usage,
	    "completion_tokens"));
}

/* Servers use different names for the reasoning. */
static const json_t *
thinking_of(const json_t *delta)
{
	const json_t *thinking = json_object_get(delta, "reasoning_content");

	return json_string_length(thinking) > 0 ? thinking :
	    json_object_get(delta, "reasoning");
}

static void
parse_event(struct chat_response *answer, const json_t *event)
{
	const json_t *choice = json_array_get(json_object_get(event,
	    "choices"), 0), *delta = json_object_get(choice, "delta");
	const json_t *calls = json_object_get(delta, "tool_calls"), *call;
	const json_t *error = json_object_get(event, "error");
	const char *reason = json_string_value(json_object_get(choice,
	    "finish_reason"));
	size_t i;

	if (error != NULL && !json_is_null(error)) {
		parse_error(answer, error);
		return;
	}
	emit_string(answer, thinking_of(delta), answer->events->thinking);
	emit_text(answer, json_object_get(delta, "content"),
	    reason != NULL || json_array_size(calls) > 0);
	json_array_foreach(calls, i, call)
		parse_tool_call(answer, call);
	if (reason != NULL) {
		str_copy(answer->reason, sizeof(answer->reason), reason);
		answer->ended = true;
	}
	parse_usage(answer, json_object_get(event, "usage"));
}

/*
 * Each event is one data line.  llama-server versions from 2024 send "error:"
 * lines.
 */
static void
parse_line(struct chat_response *answer, const char *line, size_t length)
{
	const char *at = memchr(line, '{', length);
	json_t *event;

	if (at == NULL || answer->error[0] != '\0' || line[0] == ':')
		return;
	event = json_loadb(at, length - (size_t)(at - line), JSON_ALLOW_NUL,
	    NULL);
	if (length > 6 && memcmp(line, "error:", 6) == 0)
		parse_error(answer, event);
	else if (event != NULL)
		parse_event(answer, event);
	json_decref(event);
}

/* Returns false if the response is too long or memory runs out. */
static bool
parse_part(struct chat_response *answer, const char *bytes, size_t length)
{
	struct json_writer *held = &answer->held;
	/* The buffered bytes contain no newline. */
	size_t at = held->length, used = 0;
	const char *end;

	if (answer->error[0] != '\0' || length == 0)
		return true;
	json_writer_add(held, bytes, length);
	if (held->failed || answer->thought.held.failed)
		return false;
	while (answer->status == 200 && (end = memchr(held->bytes + at, '\n',
	    held->length - at)) != NULL) {
		parse_line(answer, held->bytes + used,
		    (size_t)(end - held->bytes) - used);
		at = used = (size_t)(end - held->bytes) + 1;
	}
	held->length -= used;
	memmove(held->bytes, held->bytes + used, held->length);
	return held->length + answer->bytes <= CHAT_RESPONSE_BYTES_MAX;
}

const char *
chat_response_output(const struct chat_response *answer, size_t *length)
{
	*length = answer->output.length;
	if (answer->output.failed || answer->text.failed)
		return NULL;
	return answer->output.bytes != NULL ? answer->output.bytes : "";
}

const char *
chat_response_part(void *state, const char *bytes, size_t length,
    size_t *output_bytes)
{
	struct chat_response *answer = state;

	answer->output.length = 0;
	if (!parse_part(answer, bytes, length))
		return NULL;
	return chat_response_output(answer, output_bytes);
}

const char *
chat_response_type(const void *state)
{
	const struct chat_response *answer = state;

	return answer->begun ? "text/event-stream" : "application/json";
}

/* An error after the first event is sent as an event. */
int
chat_response_status(const void *state, int status)
{
	const struct chat_response *answer = state;

	return answer->begun || answer->error[0] == '\0' ? status :
	    answer->status;
}

void
chat_response_end(struct chat_response *answer)
{
	struct json_writer *held = &answer->held;

	if (answer->error[0] != '\0')
		return;
	if (answer->status == 200 && held->length > 0)
		parse_line(answer, held->bytes, held->length);
	else if (answer->status != 200)
		llama_parse_error(held->length > 0 ? held->bytes : "",
		    held->length, answer->error, sizeof(answer->error));
	if (answer->error[0] != '\0')
		return;
	if (answer->status != 200)
		chat_response_fail(answer, answer->status, FAILED);
	else if (!answer->ended)
		chat_response_fail(answer, 502,
		    "the model's response was interrupted");
}
