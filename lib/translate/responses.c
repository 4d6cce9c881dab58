/*
 * Provides OpenAI's POST /v1/responses on top of a server that has only POST
 * /v1/chat/completions.  The events and members match those of an Ollama that
 * implements the API.  Does no I/O.
 *
 * Sources: platform.openai.com/docs/api-reference/responses, and docs/api in
 * Ollama 0.24.
 */
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "lib/json_get.h"
#include "lib/util.h"
#include "protocol/json_output.h"
#include "translate/chat.h"
#include "translate/translator.h"

/* The limit for the request members that are repeated in a response. */
#define ECHO_BYTES_MAX	((size_t)128 << 10)

/* A response is a list of items, of which the last may still be open. */
enum item {
	ITEM_NONE,
	ITEM_THINKING,
	ITEM_TEXT,
	ITEM_CALL,
	ITEM_CUSTOM_CALL
};

struct responses {
	struct chat_response	 parser;	/* must be first */
	json_t			*base; /* the response's fixed members */
	enum item		 item;
	char			 id[SSE_ID_BYTES];	/* the open item's ID */
	struct json_writer	 special;	/* see responses_request() */
	bool			 cut;		/* the output is truncated */
	bool			 streams;
	json_int_t		 events;
};

/* Number and emit an event, taking ownership of it. */
static void
emit_event(struct responses *responses, const char *type, json_t *event)
{
	json_object_set_new(event, "type", json_string(type));
	json_object_set_new(event, "sequence_number",
	    json_integer(responses->events++));
	sse_add(&responses->parser.output, event);
}

/* Emit an event about the open item, taking ownership of it. */
static void
emit_item_event(struct responses *responses, const char *type, json_t *event)
{
	json_object_set_new(event, "output_index",
	    json_integer((json_int_t)json_array_size(responses->parser.items)));
	if (json_object_get(event, "item") == NULL)
		json_object_set_new(event, "item_id",
		    json_string(responses->id));
	emit_event(responses, type, event);
}

static json_t *
usage_of(const struct chat_response *parser)
{
	return json_pack("{s:I, s:I, s:I, s:{s:I}, s:{s:i}}",
	    "input_tokens", parser->prompt_tokens,
	    "output_tokens", parser->tokens,
	    "total_tokens", parser->prompt_tokens + parser->tokens,
	    "input_tokens_details", "cached_tokens", parser->cached_tokens,
	    "output_tokens_details", "reasoning_tokens", 0);
}

/* Return the response in its current state. */
static json_t *
response_of(const struct responses *responses, const char *status)
{
	json_t *response = json_copy(responses->base);

	json_object_set_new(response, "status", json_string(status));
	json_object_set(response, "output", responses->parser.items);
	if (strcmp(status, "completed") == 0)
		json_object_set_new(response, "completed_at",
		    json_integer((json_int_t)time(NULL)));
	else if (strcmp(status, "incomplete") == 0)
		json_object_set_new(response, "incomplete_details",
		    json_pack("{s:s}", "reason",
		    strcmp(responses->parser.reason, "length") == 0 ?
		    "max_output_tokens" : "content_filter"));
	else
		return response;
	json_object_set_new(response, "usage", usage_of(&responses->parser));
	return response;
}

static void
emit_response(struct responses *responses, const char *type, const char *status)
{
	emit_event(responses, type, json_pack("{s:o}", "response",
	    response_of(responses, status)));
}

static void
begin_events(struct responses *responses)
{
	if (responses->parser.started || !responses->streams)
		return;
	responses->parser.started = true;
	emit_response(responses, "response.created", "in_progress");
	emit_response(responses, "response.in_progress", "in_progress");
}

static json_t *
text_of(const struct responses *responses)
{
	return chat_response_text(&responses->parser);
}

/* Return a custom tool's input, which the model may not wrap in an object. */
static json_t *
custom_input_of(const struct responses *responses)
{
	json_t *arguments = chat_response_arguments(&responses->parser);
	json_t *input = json_object_get(arguments, "input");

	input = json_is_string(input) ? json_incref(input) : text_of(responses);
	json_decref(arguments);
	return input;
}

static void
emit_summary_part(struct responses *responses, const char *type)
{
	emit_item_event(responses, type, json_pack("{s:i, s:{s:s, s:o}}",
	    "summary_index", 0, "part", "type", "summary_text", "text",
	    text_of(responses)));
}

/* Build a message part, taking ownership of the text. */
static json_t *
part_of(json_t *text)
{
	return json_pack("{s:s, s:o, s:[], s:[]}", "type", "output_text",
	    "text", text, "annotations", "logprobs");
}

static json_t *
item_of(const struct responses *responses, bool whole)
{
	const char *status = !whole ? "in_progress" :
	    responses->cut ? "incomplete" : "completed";
	json_t *item;

	if (responses->item == ITEM_CALL) {
		item = json_copy(responses->parser.open_call);
		json_object_set_new(item, "arguments", text_of(responses));
	} else if (responses->item == ITEM_CUSTOM_CALL) {
		item = json_copy(responses->parser.open_call);
		json_object_set_new(item, "input", custom_input_of(responses));
	} else if (responses->item == ITEM_TEXT)
		item = json_pack("{s:s, s:s, s:o}", "type", "message", "role",
		    "assistant", "content", whole ? json_pack("[o]",
		    part_of(text_of(responses))) : json_array());
	else if (!whole)
		return json_pack("{s:s, s:s, s:[]}", "id", responses->id,
		    "type", "reasoning", "summary");
	else
		return json_pack("{s:s, s:s, s:[{s:s, s:o}], s:o}", "id",
		    responses->id, "type", "reasoning", "summary", "type",
		    "summary_text", "text", text_of(responses),
		    "encrypted_content", text_of(responses));
	json_object_set_new(item, "id", json_string(responses->id));
	json_object_set_new(item, "status", json_string(status));
	return item;
}

static void
emit_item_end(struct responses *responses, json_t *item)
{
	json_t *input = json_object_get(item, "input");

	if (responses->item == ITEM_THINKING) {
		emit_item_event(responses,
		    "response.reasoning_summary_text.done",
		    json_pack("{s:i, s:o}", "summary_index", 0, "text",
		    text_of(responses)));
		emit_summary_part(responses,
		    "response.reasoning_summary_part.done");
	} else if (responses->item == ITEM_CUSTOM_CALL) {
		emit_item_event(responses,
		    "response.custom_tool_call_input.delta",
		    json_pack("{s:O}", "delta", input));
		emit_item_event(responses,
		    "response.custom_tool_call_input.done",
		    json_pack("{s:O}", "input", input));
	} else if (responses->item == ITEM_CALL)
		emit_item_event(responses,
		    "response.function_call_arguments.done",
		    json_pack("{s:O, s:o}", "name", json_object_get(item,
		    "name"), "arguments", text_of(responses)));
	else {
		emit_item_event(responses, "response.output_text.done",
		    json_pack("{s:i, s:o, s:[]}", "content_index", 0, "text",
		    text_of(responses), "logprobs"));
		emit_item_event(responses, "response.content_part.done",
		    json_pack("{s:i, s:o}", "content_index", 0, "part",
		    part_of(text_of(responses))));
	}
	emit_item_event(responses, "response.output_item.done",
	    json_pack("{s:O}", "item", item));
}

/*
 * Some servers send no arguments for a function without parameters, but clients
 * parse them as JSON.
 */
static void
add_empty_arguments(struct responses *responses)
{
	json_writer_text(&responses->parser.text, "{}");
	if (responses->streams)
		emit_item_event(responses,
		    "response.function_call_arguments.delta",
		    json_pack("{s:s}", "delta", "{}"));
}

static void
end_item(struct responses *responses)
{
	json_t *item;

	if (responses->item == ITEM_NONE)
		return;
	if (responses->item == ITEM_CALL && !responses->cut &&
	    responses->parser.text.length == 0)
		add_empty_arguments(responses);
	item = item_of(responses, true);
	if (responses->streams)
		emit_item_end(responses, item);
	json_array_append_new(responses->parser.items, item);
	json_decref(responses->parser.open_call);
	responses->parser.open_call = NULL;
	responses->parser.text.length = 0;
	responses->item = ITEM_NONE;
}

static void
begin_item(struct responses *responses, enum item item)
{
	static const char *const prefixes[] = {
		[ITEM_THINKING] = "rs_", [ITEM_TEXT] = "msg_",
		[ITEM_CALL] = "fc_", [ITEM_CUSTOM_CALL] = "ctc_"
	};

	responses->item = item;
	sse_id(responses->id, prefixes[item]);
	if (!responses->streams)
		return;
	begin_events(responses);
	emit_item_event(responses, "response.output_item.added",
	    json_pack("{s:o}", "item", item_of(responses, false)));
	if (item == ITEM_TEXT)
		emit_item_event(responses, "response.content_part.added",
		    json_pack("{s:i, s:o}", "content_index", 0, "part",
		    part_of(json_string(""))));
	else if (item == ITEM_THINKING)
		emit_summary_part(responses,
		    "response.reasoning_summary_part.added");
}

static void
on_text(void *context, const json_t *text)
{
	struct responses *responses = context;

	if (responses->item != ITEM_TEXT) {
		end_item(responses);
		begin_item(responses, ITEM_TEXT);
	}
	chat_response_add_text(&responses->parser, text);
	if (responses->streams)
		emit_item_event(responses, "response.output_text.delta",
		    json_pack("{s:i, s:O, s:[]}", "content_index", 0, "delta",
		    text, "logprobs"));
}

static void
on_thinking(void *context, const json_t *text)
{
	struct responses *responses = context;

	if (responses->item != ITEM_THINKING) {
		end_item(responses);
		begin_item(responses, ITEM_THINKING);
	}
	chat_response_add_text(&responses->parser, text);
	if (responses->streams)
		emit_item_event(responses,
		    "response.reasoning_summary_text.delta",
		    json_pack("{s:i, s:O}", "summary_index", 0, "delta", text));
}

/* Return the members that identify a call to the tool with this name. */
static json_t *
describe_call(const struct responses *responses, const char *name)
{
	const struct json_part tools = { responses->special.bytes,
		responses->special.length };
	struct json_part tool, part;
	struct json_scan scan;
	char text[256];

	JSON_EACH(tool, tools) {
		scan = json_scan_array(tool);
		if (json_scan_element(&scan, &part) &&
		    json_part_text(part, text, sizeof(text)) > 0 &&
		    strcmp(text, name) == 0 && json_scan_element(&scan, &part))
			return json_loadb(part.at, part.length, 0, NULL);
	}
	return json_pack("{s:s, s:s}", "type", "function_call", "name", name);
}

static void
on_call(void *context, const char *id, const char *name)
{
	struct responses *responses = context;
	char own[SSE_ID_BYTES];
	const char *type;

	end_item(responses);
	if (id[0] == '\0') {
		sse_id(own, "call_");
		id = own;
	}
	responses->parser.open_call = describe_call(responses, name);
	json_object_set_new(responses->parser.open_call, "call_id",
	    json_string_lossy(id));
	type = json_get_string(responses->parser.open_call, "type");
	begin_item(responses, type != NULL && strcmp(type, "function_call") !=
	    0 ? ITEM_CUSTOM_CALL : ITEM_CALL);
}

static void
on_arguments(void *context, const json_t *text)
{
	struct responses *responses = context;

	if (responses->parser.open_call == NULL)
		return;
	chat_response_add_text(&responses->parser, text);
	if (responses->streams && responses->item == ITEM_CALL)
		emit_item_event(responses,
		    "response.function_call_arguments.delta",
		    json_pack("{s:O}", "delta", text));
}

static const struct chat_events chat_events = {
	.text = on_text,
	.thinking = on_thinking,
	.call = on_call,
	.arguments = on_arguments,
};

/* Return a copy of a value if it fits in the remaining room, or else NULL. */
static json_t *
echo_value(struct json_part value, size_t *capacity)
{
	if (json_part_none(value) || value.length > *capacity)
		return NULL;
	*capacity -= value.length;
	return json_loadb(value.at, value.length,
	    JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
}

/* Copy the request members that a response echoes, the small ones first. */
static void
echo_request(json_t *base, const struct json_index *from)
{
	static const char *const names[] = { "max_output_tokens",
		"parallel_tool_calls", "temperature", "top_p", "truncation",
		"reasoning", "tool_choice", "metadata", "tools",
		"instructions" };
	size_t i, capacity = ECHO_BYTES_MAX;

	/* Setting a member to NULL fails, which leaves its default. */
	json_object_set_new(json_object_get(base, "text"), "format",
	    echo_value(json_part_get(json_index_get(from, "text"), "format"),
	    &capacity));
	for (i = 0; i < ARRAY_SIZE(names); i++)
		json_object_set_new(base, names[i],
		    echo_value(json_index_get(from, names[i]), &capacity));
}

static json_t *
make_base(const struct json_index *from, const char *model)
{
	char id[SSE_ID_BYTES];
	json_t *base;

	sse_id(id, "resp_");
	base = json_pack("{s:s, s:s, s:I, s:n, s:n, s:n, s:s, s:n, s:n,"
	    " s:b, s:n, s:n, s:b, s:s, s:{}, s:n, s:n, s:n}",
	    "id", id, "object", "response", "created_at",
	    (json_int_t)time(NULL), "completed_at", "error",
	    "incomplete_details", "model", model, "previous_response_id",
	    "instructions", "background", 0, "max_output_tokens",
	    "max_tool_calls", "store", 0, "service_tier", "default",
	    "metadata", "safety_identifier", "prompt_cache_key", "usage");
	json_object_update_new(base, json_pack("{s:[], s:s, s:s, s:b,"
	    " s:{s:{s:s}}, s:i, s:i, s:i, s:i, s:i, s:n}",
	    "tools", "tool_choice", "auto", "truncation", "disabled",
	    "parallel_tool_calls", 1, "text", "format", "type", "text",
	    "top_p", 1, "presence_penalty", 0, "frequency_penalty", 0,
	    "top_logprobs", 0, "temperature", 1, "reasoning"));
	echo_request(base, from);
	return base;
}

static void
responses_free(void *state)
{
	struct responses *responses = state;

	chat_response_free(&responses->parser);
	json_decref(responses->base);
	json_writer_free(&responses->special);
	free(responses);
}

static char *
responses_make(void **state, const struct translator_request *request,
    const char **target, const char **why)
{
	struct chat_request chat = { .from = request->index,
		.ollama = request->ollama };
	struct responses *responses = calloc(1, sizeof(*responses));
	char *text;

	if (responses == NULL)
		return NULL;
	text = responses_request(&chat, request->model);
	*why = chat.why;
	if (text == NULL) {
		free(responses);
		return NULL;
	}
	responses->parser.events = &chat_events;
	responses->base = make_base(chat.from, request->model);
	responses->special = chat.special;
	responses->streams = json_part_starts(chat_get(&chat, "stream"), 't');
	*target = "/v1/chat/completions";
	*state = responses;
	return text;
}

static void
responses_begin(void *state, int status)
{
	struct responses *responses = state;

	chat_response_begin(&responses->parser, status);
	responses->item = ITEM_NONE;
	responses->cut = false;
	responses->events = 0;
}

/* After the first event, an error is an event that ends the response. */
static void
emit_error(struct responses *responses)
{
	const struct chat_response *parser = &responses->parser;
	json_t *event = openai_error(parser->status, parser->error);
	const json_t *error = json_object_get(event, "error");
	json_t *type = json_object_get(error, "type");
	json_t *message = json_object_get(error, "message"), *response;

	if (!responses->parser.started) {
		sse_add_whole(&responses->parser.output, event);
		return;
	}
	response = response_of(responses, "failed");
	json_object_set_new(response, "error", json_pack("{s:O, s:O}", "code",
	    type, "message", message));
	json_object_update_new(event, json_pack("{s:O, s:O, s:n}", "code",
	    type, "message", message, "param"));
	emit_event(responses, "error", event);
	emit_event(responses, "response.failed", json_pack("{s:o}", "response",
	    response));
}

static const char *
responses_end(void *state, size_t *length)
{
	struct responses *responses = state;
	const char *reason = responses->parser.reason, *status;

	responses->parser.output.length = 0;
	chat_response_end(&responses->parser);
	if (responses->parser.error[0] != '\0') {
		emit_error(responses);
		return chat_response_output(&responses->parser, length);
	}
	responses->cut = strcmp(reason, "length") == 0 ||
	    strcmp(reason, "content_filter") == 0;
	status = responses->cut ? "incomplete" : "completed";
	begin_events(responses);
	end_item(responses);
	if (responses->streams) {
		emit_response(responses, responses->cut ?
		    "response.incomplete" : "response.completed", status);
		return chat_response_output(&responses->parser, length);
	}
	if (json_array_size(responses->parser.items) == 0) {
		begin_item(responses, ITEM_TEXT);
		end_item(responses);
	}
	sse_add_whole(&responses->parser.output, response_of(responses,
	    status));
	return chat_response_output(&responses->parser, length);
}

const struct translator_api responses_api = {
	.make = responses_make,
	.begin = responses_begin,
	.part = chat_response_part,
	.end = responses_end,
	.type = chat_response_type,
	.status = chat_response_status,
	.free = responses_free,
};
