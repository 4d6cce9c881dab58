#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <jansson.h>

#include "backend/backend_llama.h"
#include "lib/clock.h"
#include "lib/json_get.h"
#include "lib/json_scan.h"
#include "lib/json_writer.h"
#include "lib/str.h"
#include "lib/util.h"
#include "protocol/json_output.h"
#include "protocol/outcome.h"
#include "schedule/schedule.h"
#include "text/utc.h"
#include "translate/ollama.h"

struct translation {
	enum translated		 kind;
	bool			 streams;	/* the client wants a stream */
	bool			 empty;		/* the request has no prompt */
	bool			 wants_logprobs;
	size_t			 top_count;	/* top_logprobs */
	/* Dimensions per vector; 0 for all. */
	size_t			 dimensions;
	int64_t			 made_ns;
	char			 model[SCHEDULE_MODEL_BYTES];
	/* The state of the current response. */
	/* The response is one JSON object. */
	bool			 whole;
	int			 status;	/* error status, or 0 */
	bool			 has_output;
	bool			 ends;	/* the server signalled the end */
	struct json_writer held; /* incomplete line, or the whole body */
	struct json_writer	 output;	/* current output */
	/* Accumulated text for a non-streaming client. */
	struct json_writer	 text, thinking;
	json_t			*calls;		/* tool calls */
	json_t			*logprobs;	/* logprobs not yet sent */
	enum finish_reason	 reason;
	struct response_stats stats;
};

static const struct {
	const char	*path, *target;
	enum translated	 kind;
	enum request_form	 form;
} paths[] = {
	{ "/api/chat", "/v1/chat/completions", TRANSLATED_CHAT, FORM_CHAT },
	{ "/api/generate", "/v1/chat/completions", TRANSLATED_ANSWER,
	    FORM_GENERATE },
	{ "/api/generate", "/v1/completions", TRANSLATED_TEXT,
	    FORM_GENERATE },
	{ "/api/embed", "/v1/embeddings", TRANSLATED_VECTORS, FORM_EMBED },
	{ "/api/embeddings", "/v1/embeddings", TRANSLATED_VECTOR,
	    FORM_EMBEDDINGS },
};

static size_t
find_path(const char *path, bool raw)
{
	size_t i = 0;

	while (i + 1 < ARRAY_SIZE(paths) && strcmp(paths[i].path, path) != 0)
		i++;
	return i + (raw && paths[i].kind == TRANSLATED_ANSWER);
}

static size_t
count_of(const struct json_index *from, const char *name)
{
	int number = translate_integer(json_index_get(from, name));

	return number > 0 ? (size_t)number : 0;
}

/* Record the request options that affect the response. */
static struct translation *
new_translation(enum translated kind, const struct json_index *from,
    const char *model)
{
	struct translation *translation = calloc(1, sizeof(*translation));

	if (translation == NULL)
		return NULL;
	translation->kind = kind;
	translation->empty = translate_is_empty(kind, from);
	translation->streams = kind <= TRANSLATED_TEXT &&
	    !translation->empty &&
	    !json_part_starts(json_index_get(from, "stream"), 'f');
	translation->wants_logprobs = json_part_starts(json_index_get(from,
	    "logprobs"), 't');
	translation->top_count = count_of(from, "top_logprobs");
	translation->dimensions = count_of(from, "dimensions");
	translation->made_ns = clock_ns(CLOCK_MONOTONIC);
	str_set(translation->model, sizeof(translation->model), model);
	return translation;
}

bool
translation_needs_ollama(const char *path, const struct json_index *from)
{
	return translate_find_unsupported(paths[find_path(path,
	    json_part_starts(json_index_get(from, "raw"), 't'))].kind,
	    from) != NULL;
}

char *
translation_make(struct translation **made, const char *path,
    const struct json_index *from, const char *model, const char **target,
    const char **why)
{
	size_t row = find_path(path,
	    json_part_starts(json_index_get(from, "raw"), 't'));
	struct chat_request request = { .from = from };
	char *text;

	*why = from->valid ? translate_validate(paths[row].form, from->json) :
	    "the request is not a JSON object";
	if (*why != NULL)
		return NULL;
	text = translate_request(&request, paths[row].kind, model);
	*why = request.why;
	if (text == NULL)
		return NULL;
	*made = new_translation(paths[row].kind, from, model);
	if (*made == NULL) {
		*why = "out of memory";
		free(text);
		return NULL;
	}
	/* Load a model in raw mode, in which no template can fail. */
	if ((*made)->empty && paths[row].kind <= TRANSLATED_TEXT)
		row = find_path("/api/generate", true);
	*target = paths[row].target;
	return text;
}

static void
reset_response(struct translation *translation)
{
	json_writer_free(&translation->held);
	json_writer_free(&translation->output);
	json_writer_free(&translation->text);
	json_writer_free(&translation->thinking);
	json_decref(translation->calls);
	json_decref(translation->logprobs);
	translation->calls = translation->logprobs = NULL;
}

void
translation_free(void *state)
{
	if (state != NULL)
		reset_response(state);
	free(state);
}

/*
 * Check whether the output is a single object rather than a stream. An error
 * before any other output always is.
 */
static bool
is_object(const struct translation *translation)
{
	return !translation->streams || translation->whole ||
	    (translation->status != 0 && !translation->has_output);
}

const char *
translation_type(const void *state)
{
	return is_object(state) ? "application/json" : "application/x-ndjson";
}

int
translation_status(const void *state, int status)
{
	const struct translation *translation = state;

	return translation->status != 0 && !translation->has_output ?
	    translation->status : status;
}

void
translation_begin(void *state, int status)
{
	struct translation *translation = state;

	reset_response(translation);
	translation->reason = FINISH_NORMAL;
	translation->stats = (struct response_stats){ 0 };
	translation->has_output = translation->ends = false;
	translation->status = status == 200 ? 0 : status;
	translation->whole = status != 200 ||
	    translation->kind >= TRANSLATED_VECTORS;
	translation->calls = json_array();
	translation->logprobs = json_array();
}

/* Append an object to the output, taking ownership of it. */
static void
emit_object(struct translation *translation, json_t *object)
{
	static const char *const path[] = { "message", "tool_calls", "",
		"function", "arguments", NULL };

	if (json_object_get(json_object_get(object, path[0]), path[1]) != NULL)
		chat_add_with_arguments(&translation->output, object, path);
	else if (json_object_get(object, path[1]) != NULL)
		chat_add_with_arguments(&translation->output, object, path + 1);
	else
		sse_add_whole(&translation->output, object);
	if (!is_object(translation))
		json_writer_add(&translation->output, "\n", 1);
}

/* Emit an error, which ends the output. */
static void
emit_error(struct translation *translation, int status, const char *message)
{
	translation->status = status >= 400 && status < 600 ? status : 500;
	emit_object(translation,
	    json_pack("{s:s}", "error", message[0] != '\0' ?
	    message : "the server returned an error without a message"));
}

/* Create a response object, with a timestamp in Ollama's format. */
static json_t *
object_of(const struct translation *translation)
{
	int64_t now_ns = clock_ns(CLOCK_REALTIME);
	char when[UTC_BYTES];

	utc_text(when, now_ns / NS_PER_S);
	return json_pack("{s:s, s:o}", "model", translation->model,
	    "created_at", json_sprintf("%.*s.%09dZ", (int)strcspn(when, "Z"),
	    when, (int)(now_ns % NS_PER_S)));
}

/*
 * Takes ownership of the JSON arguments, which may be NULL.  The reason is NULL
 * until the end.
 */
static void
add_output(const struct translation *translation, json_t *object,
    json_t *text, json_t *thinking, json_t *calls, const char *reason)
{
	json_t *to = object;

	if (translation->kind == TRANSLATED_CHAT) {
		to = json_pack("{s:s}", "role", "assistant");
		json_object_set_new(object, "message", to);
	}
	json_object_set_new(to, translation->kind == TRANSLATED_CHAT ?
	    "content" : "response", text != NULL ? text : json_string(""));
	if (thinking != NULL)
		json_object_set_new(to, "thinking", thinking);
	if (calls != NULL)
		json_object_set_new(to, "tool_calls", calls);
	json_object_set_new(object, "done", json_boolean(reason != NULL));
	if (reason != NULL)
		json_object_set_new(object, "done_reason", json_string(reason));
	if (json_array_size(translation->logprobs) > 0) {
		json_object_set_new(object, "logprobs",
		    json_copy(translation->logprobs));
		json_array_clear(translation->logprobs);
	}
}

/* Handle more text or reasoning.  Either may be NULL or contain NUL. */
static void
handle_text(struct translation *translation, json_t *text, json_t *thinking)
{
	json_t *object;

	if (json_string_length(text) == 0 && json_string_length(thinking) == 0)
		return;
	if (translation->streams) {
		object = object_of(translation);
		add_output(translation, object, json_incref(text),
		    json_string_length(thinking) == 0 ? NULL :
		    json_incref(thinking), NULL, NULL);
		translation->has_output = true;
		emit_object(translation, object);
		return;
	}
	json_writer_add(&translation->text, json_string_value(text),
	    json_string_length(text));
	json_writer_add(&translation->thinking, json_string_value(thinking),
	    json_string_length(thinking));
}

static void
handle_choice(struct translation *translation, const json_t *choice)
{
	const json_t *delta = json_object_get(choice, "delta"), *call;
	const char *reason = json_get_text(choice, "finish_reason");
	size_t i;

	if (translation->wants_logprobs)
		translate_logprobs(translation->logprobs,
		    json_object_get(choice, "logprobs"),
		    translation->top_count);
	handle_text(translation, delta != NULL ?
	    json_object_get(delta, "content") :
	    json_object_get(choice, "text"), chat_response_reasoning(delta));
	json_array_foreach(json_object_get(delta, "tool_calls"), i, call)
		translate_call_part(translation->calls, call);
	/* Some servers send an empty reason instead of null. */
	if (reason[0] == '\0')
		return;
	translation->ends = true;
	translation->reason = outcome_finish_reason(reason);
	if (translation->reason == FINISH_FAILED)
		emit_error(translation, 502, OUTCOME_ABORTED);
}

/* Handle an error from the server, which is an object or a plain string. */
static void
handle_error(struct translation *translation, const json_t *error)
{
	emit_error(translation, (int)json_get_integer(error, "code"),
	    json_is_string(error) ? json_string_value(error) :
	    json_get_text(error, "message"));
}

/*
 * Parse a server-sent event, which here is always one data line.  Older
 * servers sent errors in an "error:" field.
 */
static void
handle_line(struct translation *translation, const char *line, size_t length)
{
	static const char data[] = "data:", failure[] = "error:",
	    end[] = "data: [DONE]";
	const size_t name = sizeof(data) - 1;
	const json_t *error;
	json_t *event;

	if (translation->status != 0)
		return;
	if (length >= sizeof(end) - 1 && memcmp(line, end, sizeof(end) - 1) ==
	    0)
		translation->ends = true;
	if (length > name && memcmp(line, data, name) == 0)
		event = json_loadb(line + name, length - name, JSON_ALLOW_NUL,
		    NULL);
	else if (length > name + 1 && memcmp(line, failure, name + 1) == 0)
		event = json_pack("{s:o*}", "error", json_loadb(line + name +
		    1, length - name - 1, 0, NULL));
	else
		return;
	error = json_object_get(event, "error");
	if (error != NULL && !json_is_null(error))
		handle_error(translation, error);
	else if (event != NULL && !translation->empty)
		handle_choice(translation, json_array_get(json_object_get(event,
		    "choices"), 0));
	translate_record_stats(&translation->stats, event);
	json_decref(event);
}

static const char *
get_output(struct translation *translation, size_t *length)
{
	*length = translation->output.length;
	if (translation->output.failed || translation->held.failed ||
	    translation->text.failed || translation->thinking.failed)
		return NULL;
	return translation->output.bytes != NULL ? translation->output.bytes :
	    "";
}

const char *
translation_part(void *state, const char *bytes, size_t length,
    size_t *output_bytes)
{
	struct translation *translation = state;
	struct json_writer *held = &translation->held;
	const char *line, *end;
	size_t used = 0;

	translation->output.length = 0;
	if (held->length + length > TRANSLATION_BYTES_MAX)
		return NULL;
	json_writer_add(held, bytes, length);
	if (translation->whole || held->failed || held->length == 0)
		return get_output(translation, output_bytes);
	line = held->bytes;
	while ((end = memchr(line, '\n', held->length - used)) != NULL) {
		handle_line(translation, line, (size_t)(end - line));
		line = end + 1;
		used = (size_t)(line - held->bytes);
	}
	held->length -= used;
	memmove(held->bytes, line, held->length);
	return get_output(translation, output_bytes);
}

static json_t *
build_loaded(const struct translation *translation)
{
	json_t *object = object_of(translation);

	add_output(translation, object, NULL, NULL, NULL, "load");
	return object;
}

static void
finish_text(struct translation *translation)
{
	json_t *calls = translate_calls(translation->calls), *object;
	const struct json_writer *text = &translation->text;
	const struct json_writer *thinking = &translation->thinking;

	if (calls != NULL && translation->streams) {
		object = object_of(translation);
		add_output(translation, object, NULL, NULL, calls, NULL);
		translation->has_output = true;
		emit_object(translation, object);
		calls = NULL;
	}
	object = object_of(translation);
	add_output(translation, object, text->length == 0 ? NULL :
	    json_stringn(text->bytes, text->length), thinking->length == 0 ?
	    NULL : json_stringn(thinking->bytes, thinking->length), calls,
	    translation->reason == FINISH_LENGTH ? "length" : "stop");
	translate_add_stats(object, &translation->stats);
	translation->has_output = true;
	emit_object(translation, object);
}

static void
end_stream(struct translation *translation)
{
	const struct json_writer *held = &translation->held;

	if (held->length > 0)
		handle_line(translation, held->bytes, held->length);
	if (translation->status != 0)
		return;
	if (!translation->ends)
		emit_error(translation, 502,
		    "the server sent an incomplete response");
	else if (translation->empty)
		emit_object(translation, build_loaded(translation));
	else
		finish_text(translation);
}

static void
end_whole(struct translation *translation)
{
	const struct json_writer *held = &translation->held;
	const struct json_part body = { held->bytes != NULL ? held->bytes :
	    "", held->length };
	const struct vectors_wanted wanted = {
		.model = translation->model,
		.one = translation->kind == TRANSLATED_VECTOR,
		.none = translation->empty,
		.dimensions = translation->dimensions,
		.took_ns = clock_ns(CLOCK_MONOTONIC) - translation->made_ns,
	};
	char message[512] = "";

	if (translation->status == 0 && translate_vectors(&translation->output,
	    body, &wanted))
		return;
	llama_parse_error(body.at, body.length, message, sizeof(message));
	emit_error(translation, translation->status != 0 ?
	    translation->status : 502, message[0] != '\0' ||
	    translation->status != 0 ? message :
	    "the server's response has no vectors");
}

char *
translation_loaded(const char *path, const char *model)
{
	struct translation translation = {
		.kind = paths[find_path(path, false)].kind };

	str_set(translation.model, sizeof(translation.model), model);
	return json_output_text(build_loaded(&translation));
}

const char *
translation_end(void *state, size_t *length)
{
	struct translation *translation = state;

	translation->output.length = 0;
	if (translation->whole)
		end_whole(translation);
	else
		end_stream(translation);
	return get_output(translation, length);
}
