#include <stdlib.h>
#include <string.h>

#include "backend/backend_llama.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "protocol/json_output.h"
#include "protocol/outcome.h"
#include "translate/chat.h"

#define FAILED	"the model server failed"
/* Tool arguments may have NUL characters, and integers beyond 64 bits. */
#define ANY_ARGUMENTS	(JSON_ALLOW_NUL | JSON_DECODE_INT_AS_REAL)

void
chat_response_free(struct chat_response *response)
{
	json_writer_free(&response->held);
	json_writer_free(&response->thought.held);
	json_writer_free(&response->output);
	json_writer_free(&response->text);
	json_decref(response->items);
	json_decref(response->open_call);
	json_decref(response->call_id);
}

void
chat_response_begin(struct chat_response *response, int status)
{
	const struct chat_events *events = response->events;

	chat_response_free(response);
	*response = (struct chat_response){ .events = events, .status = status,
		.items = json_array() };
}

void
chat_response_fail(struct chat_response *response, int status, const char *why)
{
	response->status = status;
	str_clip(response->error, sizeof(response->error), why);
}

/* Record an error, which is either a string or an object with "message". */
static void
parse_error(struct chat_response *response, const json_t *error)
{
	json_int_t code = json_get_integer(error, "code");
	const char *message = json_string_value(json_is_string(error) ?
	    error : json_object_get(error, "message"));

	chat_response_fail(response, code >= 400 && code < 600 ? (int)code :
	    500, message != NULL && message[0] != '\0' ? message : FAILED);
}

bool
chat_is_other_call(const json_t *fragment, const json_t *known_id)
{
	const json_t *id = json_object_get(fragment, "id");

	return json_string_length(json_object_get(json_object_get(fragment,
	    "function"), "name")) > 0 && json_string_length(id) > 0 &&
	    json_string_length(known_id) > 0 && !json_equal(known_id, id);
}

/* Empty text is skipped.  NUL counts as a character. */
static void
emit_string(struct chat_response *response, const json_t *text,
    void (*event)(void *context, const json_t *text))
{
	size_t length = json_string_length(text);

	response->bytes += length;
	if (length > 0)
		event(response, text);
}

/* Separate any inline reasoning.  "last" is set at the end of the text. */
static void
emit_text(struct chat_response *response, const json_t *text, bool last)
{
	struct reasoning_piece piece;
	json_t *copy;

	if (response->thought.phase == REASONING_DONE) {
		emit_string(response, text, response->events->text);
		return;
	}
	reasoning_add(&response->thought, json_string_value(text),
	    json_string_length(text));
	while (reasoning_next(&response->thought, last, &piece)) {
		copy = json_stringn(piece.bytes, piece.length);
		emit_string(response, copy, piece.thinks ?
		    response->events->thinking : response->events->text);
		json_decref(copy);
	}
}

static void
parse_tool_call(struct chat_response *response, const json_t *part)
{
	const json_t *function = json_object_get(part, "function");
	const json_t *arguments = json_object_get(function, "arguments");
	const char *name = json_get_string(function, "name");
	const char *id = json_get_string(part, "id");
	json_int_t index = json_get_integer(part, "index");

	if (name != NULL && name[0] != '\0' && (!response->calls ||
	    index != response->call ||
	    chat_is_other_call(part, response->call_id))) {
		response->calls = true;
		response->call = index;
		json_decref(response->call_id);
		response->call_id = json_incref(json_object_get(part, "id"));
		response->events->call(response, id != NULL ? id : "", name);
	}
	if (response->calls)
		emit_string(response, arguments, response->events->arguments);
}

static void
parse_usage(struct chat_response *response, const json_t *usage)
{
	if (!json_is_object(usage))
		return;
	response->prompt_tokens = json_get_integer(usage, "prompt_tokens");
	response->cached_tokens = json_get_integer(json_object_get(usage,
	    "prompt_tokens_details"), "cached_tokens");
	response->tokens = json_get_integer(usage, "completion_tokens");
}

json_t *
chat_response_reasoning(const json_t *delta)
{
	json_t *thinking = json_object_get(delta, "reasoning_content");

	return json_string_length(thinking) > 0 ? thinking :
	    json_object_get(delta, "reasoning");
}

static void
parse_reason(struct chat_response *response, const char *word)
{
	enum finish_reason reason = outcome_finish_reason(word);

	if (reason == FINISH_FAILED) {
		chat_response_fail(response, 502, OUTCOME_ABORTED);
		return;
	}
	str_clip(response->reason, sizeof(response->reason),
	    reason == FINISH_LENGTH ? "length" : word);
	response->ended = true;
}

static void
parse_event(struct chat_response *response, const json_t *event)
{
	const json_t *choice = json_array_get(json_object_get(event,
	    "choices"), 0), *delta = json_object_get(choice, "delta");
	const json_t *calls = json_object_get(delta, "tool_calls"), *call;
	const json_t *error = json_object_get(event, "error");
	/* Some servers send an empty reason instead of null. */
	const char *reason = json_get_text(choice, "finish_reason");
	size_t i;

	if (error != NULL && !json_is_null(error)) {
		parse_error(response, error);
		return;
	}
	emit_string(response, chat_response_reasoning(delta),
	    response->events->thinking);
	emit_text(response, json_object_get(delta, "content"),
	    reason[0] != '\0' || json_array_size(calls) > 0);
	json_array_foreach(calls, i, call)
		parse_tool_call(response, call);
	if (reason[0] != '\0')
		parse_reason(response, reason);
	parse_usage(response, json_object_get(event, "usage"));
}

/*
 * Each event is one data line.  llama-server versions from 2024 send "error:"
 * lines.
 */
static void
parse_line(struct chat_response *response, const char *line, size_t length)
{
	static const char end[] = "data: [DONE]";
	const char *at = memchr(line, '{', length);
	json_t *event;

	if (response->error[0] != '\0')
		return;
	if (length >= sizeof(end) - 1 &&
	    memcmp(line, end, sizeof(end) - 1) == 0) {
		emit_text(response, NULL, true);
		response->ended = true;
	}
	if (at == NULL || line[0] == ':')
		return;
	event = json_loadb(at, length - (size_t)(at - line), JSON_ALLOW_NUL,
	    NULL);
	if (length > 6 && memcmp(line, "error:", 6) == 0)
		parse_error(response, event);
	else if (event != NULL)
		parse_event(response, event);
	json_decref(event);
}

/* Returns false if the response is too long or memory runs out. */
static bool
parse_part(struct chat_response *response, const char *bytes, size_t length)
{
	struct json_writer *held = &response->held;
	/* The buffered bytes contain no newline. */
	size_t at = held->length, used = 0;
	const char *end;

	if (response->error[0] != '\0' || length == 0)
		return true;
	json_writer_add(held, bytes, length);
	if (held->failed || response->thought.held.failed)
		return false;
	while (response->status == 200 && (end = memchr(held->bytes + at, '\n',
	    held->length - at)) != NULL) {
		parse_line(response, held->bytes + used,
		    (size_t)(end - held->bytes) - used);
		at = used = (size_t)(end - held->bytes) + 1;
	}
	held->length -= used;
	memmove(held->bytes, held->bytes + used, held->length);
	return held->length + response->bytes <= CHAT_RESPONSE_BYTES_MAX;
}

void
chat_response_add_text(struct chat_response *response, const json_t *text)
{
	json_writer_add(&response->text, json_string_value(text),
	    json_string_length(text));
}

json_t *
chat_response_text(const struct chat_response *response)
{
	const struct json_writer *text = &response->text;

	return json_stringn(text->length == 0 ? "" : text->bytes, text->length);
}

json_t *
chat_response_arguments(const struct chat_response *response)
{
	return response->text.length == 0 ? NULL : json_loadb(
	    response->text.bytes, response->text.length, ANY_ARGUMENTS, NULL);
}

static void
add_arguments(struct json_writer *to, struct json_part string)
{
	json_t *decoded = json_loadb(string.at, string.length,
	    JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
	const char *text = decoded == NULL ? "" : json_string_value(decoded);
	json_t *arguments = json_loads(text, ANY_ARGUMENTS, NULL);
	size_t length;

	if (!json_is_object(arguments))
		text = "{}";
	/* A line break would end the line of a stream, and is only spacing. */
	for (; *text != '\0'; text += length + (text[length] != '\0')) {
		length = strcspn(text, "\r\n");
		json_writer_add(to, text, length);
	}
	json_decref(arguments);
	json_decref(decoded);
}

/* *copied points to the first byte of the text that has not been appended. */
static void
splice_arguments(struct json_writer *to, const char **copied,
    struct json_part value, const char *const *path)
{
	struct json_part element;

	if (json_part_none(value))
		return;
	if (*path == NULL) {
		json_writer_add(to, *copied, (size_t)(value.at - *copied));
		add_arguments(to, value);
		*copied = value.at + value.length;
	} else if (**path != '\0') {
		splice_arguments(to, copied, json_part_get(value, *path),
		    path + 1);
	} else {
		JSON_EACH(element, value)
			splice_arguments(to, copied, element, path + 1);
	}
}

void
chat_add_with_arguments(struct json_writer *to, json_t *object,
    const char *const *path)
{
	char *text = json_output_text(object);
	const char *copied = text;

	if (text == NULL) {
		to->failed = true;
		return;
	}
	splice_arguments(to, &copied, (struct json_part){ text, strlen(text) },
	    path);
	json_writer_text(to, copied);
	free(text);
}

const char *
chat_response_output(const struct chat_response *response, size_t *length)
{
	*length = response->output.length;
	if (response->output.failed || response->text.failed)
		return NULL;
	return response->output.bytes != NULL ? response->output.bytes : "";
}

const char *
chat_response_part(void *state, const char *bytes, size_t length,
    size_t *output_bytes)
{
	struct chat_response *response = state;

	response->output.length = 0;
	if (!parse_part(response, bytes, length))
		return NULL;
	return chat_response_output(response, output_bytes);
}

const char *
chat_response_type(const void *state)
{
	const struct chat_response *response = state;

	return response->started ? "text/event-stream" : "application/json";
}

/* An error after the first event is sent as an event. */
int
chat_response_status(const void *state, int status)
{
	const struct chat_response *response = state;

	return response->started || response->error[0] == '\0' ? status :
	    response->status;
}

void
chat_response_end(struct chat_response *response)
{
	struct json_writer *held = &response->held;

	if (response->error[0] != '\0')
		return;
	if (response->status == 200 && held->length > 0)
		parse_line(response, held->bytes, held->length);
	else if (response->status != 200)
		llama_parse_error(held->length > 0 ? held->bytes : "",
		    held->length, response->error, sizeof(response->error));
	if (response->error[0] != '\0')
		return;
	if (response->status != 200)
		chat_response_fail(response, response->status, FAILED);
	else if (!response->ended)
		chat_response_fail(response, 502,
		    "the model's response was interrupted");
}

#define OPEN	"<think>"
#define CLOSE	"</think>"

void
reasoning_add(struct thought *thought, const char *bytes, size_t length)
{
	json_writer_add(&thought->held, bytes, length);
}

static void
drop_used(struct thought *thought)
{
	struct json_writer *held = &thought->held;

	if (thought->used == 0)
		return;
	held->length -= thought->used;
	memmove(held->bytes, held->bytes + thought->used, held->length);
	thought->used = 0;
}

static size_t
count_blanks(const struct json_writer *held)
{
	size_t i = 0;

	while (i < held->length && strchr(" \t\r\n", held->bytes[i]) != NULL &&
	    held->bytes[i] != '\0')
		i++;
	return i;
}

/* Return the length of the suffix that may be the start of the closing tag. */
static size_t
count_partial_tag(const struct json_writer *held)
{
	size_t length = MIN(sizeof(CLOSE) - 2, held->length);

	while (length > 0 && memcmp(held->bytes + held->length - length, CLOSE,
	    length) != 0)
		length--;
	return length;
}

/* Returns false if more input is needed. */
static bool
find_open(struct thought *thought, bool last)
{
	const struct json_writer *held = &thought->held;
	size_t blanks = count_blanks(held), left = held->length - blanks;
	size_t length = left < sizeof(OPEN) - 1 ? left : sizeof(OPEN) - 1;

	if (memcmp(held->bytes + blanks, OPEN, length) != 0 ||
	    (last && length < sizeof(OPEN) - 1))
		thought->phase = REASONING_DONE;
	else if (length == sizeof(OPEN) - 1) {
		thought->phase = REASONING_OPENED;
		thought->used = blanks + length;
	}
	return thought->phase != REASONING_UNKNOWN;
}

static struct reasoning_piece
next_reasoning(struct thought *thought, bool last)
{
	const struct json_writer *held = &thought->held;
	const char *end = memmem(held->bytes, held->length, CLOSE,
	    sizeof(CLOSE) - 1);
	struct reasoning_piece piece = { .bytes = held->bytes, .thinks = true };

	if (end != NULL) {
		piece.length = (size_t)(end - held->bytes);
		thought->used = piece.length + sizeof(CLOSE) - 1;
		thought->phase = REASONING_CLOSED;
	} else
		piece.length = thought->used = held->length -
		    (last ? 0 : count_partial_tag(held));
	return piece;
}

bool
reasoning_next(struct thought *thought, bool last,
    struct reasoning_piece *piece)
{
	const struct json_writer *held = &thought->held;

	for (drop_used(thought); held->length > 0; drop_used(thought))
		switch (thought->phase) {
		case REASONING_UNKNOWN:
			if (!find_open(thought, last))
				return false;
			break;
		case REASONING_OPENED:
		case REASONING_CLOSED:
			thought->used = count_blanks(held);
			if (thought->used < held->length)
				thought->phase++;
			break;
		case REASONING_INSIDE:
			*piece = next_reasoning(thought, last);
			if (piece->length > 0)
				return true;
			if (thought->used == 0)
				return false;
			break;
		case REASONING_DONE:
			*piece = (struct reasoning_piece){ held->bytes,
				held->length, false };
			thought->used = held->length;
			return true;
		}
	return false;
}
