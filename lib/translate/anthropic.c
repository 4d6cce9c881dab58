/*
 * Provides Anthropic's POST /v1/messages on top of a server that has only
 * OpenAI's POST /v1/chat/completions.  The events and members match those of
 * an Ollama that implements the API.  Does no I/O.
 *
 * Sources: docs.anthropic.com/en/api/messages, and docs/api in Ollama 0.24.
 */

#include <stdlib.h>
#include <string.h>

#include "protocol/json_output.h"
#include "translate/chat.h"
#include "translate/translator.h"

enum block {
	BLOCK_NONE,
	BLOCK_THINKING,
	BLOCK_TEXT,
	BLOCK_CALL
};

/* The names of a block's type and text member, and of those in its deltas. */
static const struct {
	const char	*type, *text, *delta, *piece;
} blocks[] = {
	[BLOCK_THINKING] = { "thinking", "thinking", "thinking_delta",
	    "thinking" },
	[BLOCK_TEXT] = { "text", "text", "text_delta", "text" },
	[BLOCK_CALL] = { "tool_use", "input", "input_json_delta",
	    "partial_json" },
};

struct message_state {
	struct chat_response	 parser;	/* must be first */
	json_t			*base; /* the message's fixed members */
	enum block		 block;		/* the open block */
	json_int_t		 count;		/* finished blocks */
	json_int_t		 estimate;	/* estimated prompt tokens */
	bool			 streams;
};

static void
begin_events(struct message_state *messages)
{
	json_t *message;

	if (messages->parser.started)
		return;
	messages->parser.started = true;
	message = json_copy(messages->base);
	/* The server reports the real count only at the end. */
	json_object_set_new(message, "usage", json_pack("{s:I, s:i}",
	    "input_tokens", messages->estimate, "output_tokens", 0));
	sse_add(&messages->parser.output, json_pack("{s:s, s:o}", "type",
	    "message_start", "message", message));
}

/*
 * Return the open block's text.  A streamed call starts with empty arguments,
 * and end_whole() converts the text of any other.
 */
static json_t *
value_of(const struct message_state *messages)
{
	return messages->block == BLOCK_CALL && messages->streams ?
	    json_object() : chat_response_text(&messages->parser);
}

/* Return the open block with its text so far. */
static json_t *
block_of(const struct message_state *messages)
{
	json_t *block = messages->block == BLOCK_CALL ?
	    json_copy(messages->parser.open_call) : json_object();

	json_object_set_new(block, "type",
	    json_string(blocks[messages->block].type));
	json_object_set_new(block, blocks[messages->block].text,
	    value_of(messages));
	/* Clients require this member, but only Anthropic can sign a block. */
	if (messages->block == BLOCK_THINKING)
		json_object_set_new(block, "signature", json_string(""));
	return block;
}

static void
end_block(struct message_state *messages)
{
	if (messages->block == BLOCK_NONE)
		return;
	if (messages->streams)
		sse_add(&messages->parser.output, json_pack("{s:s, s:I}",
		    "type", "content_block_stop", "index", messages->count));
	else
		json_array_append_new(messages->parser.items,
		    block_of(messages));
	messages->count++;
	json_decref(messages->parser.open_call);
	messages->parser.open_call = NULL;
	messages->parser.text.length = 0;
	messages->block = BLOCK_NONE;
}

static void
begin_block(struct message_state *messages, enum block block)
{
	messages->block = block;
	if (!messages->streams)
		return;
	begin_events(messages);
	sse_add(&messages->parser.output, json_pack("{s:s, s:I, s:o}", "type",
	    "content_block_start", "index", messages->count, "content_block",
	    block_of(messages)));
}

static void
add_text(struct message_state *messages, const json_t *text)
{
	if (!messages->streams) {
		chat_response_add_text(&messages->parser, text);
		return;
	}
	sse_add(&messages->parser.output, json_pack("{s:s, s:I, s:{s:s, s:O}}",
	    "type", "content_block_delta", "index", messages->count, "delta",
	    "type", blocks[messages->block].delta,
	    blocks[messages->block].piece, text));
}

static void
handle_text(struct message_state *messages, enum block block,
    const json_t *text)
{
	if (messages->block != block) {
		end_block(messages);
		begin_block(messages, block);
	}
	add_text(messages, text);
}

static void
on_text(void *context, const json_t *text)
{
	handle_text(context, BLOCK_TEXT, text);
}

static void
on_thinking(void *context, const json_t *text)
{
	handle_text(context, BLOCK_THINKING, text);
}

static void
on_call(void *context, const char *id, const char *name)
{
	struct message_state *messages = context;
	char own[SSE_ID_BYTES];

	end_block(messages);
	if (id[0] == '\0') {
		sse_id(own, "toolu_");
		id = own;
	}
	messages->parser.open_call =
	    json_pack("{s:o, s:s}", "id", json_string_lossy(id), "name", name);
	begin_block(messages, BLOCK_CALL);
}

static void
on_arguments(void *context, const json_t *text)
{
	struct message_state *messages = context;

	if (messages->block == BLOCK_CALL)
		add_text(messages, text);
}

static const struct chat_events chat_events = {
	.text = on_text,
	.thinking = on_thinking,
	.call = on_call,
	.arguments = on_arguments,
};

static json_t *
make_base(const char *model)
{
	char id[SSE_ID_BYTES];

	sse_id(id, "msg_");
	return json_pack("{s:s, s:s, s:s, s:s, s:[], s:n, s:n}", "id", id,
	    "type", "message", "role", "assistant", "model", model, "content",
	    "stop_reason", "stop_sequence");
}

static void
messages_free(void *state)
{
	struct message_state *messages = state;

	chat_response_free(&messages->parser);
	json_decref(messages->base);
	free(messages);
}

static char *
messages_make(void **state, const struct translator_request *request,
    const char **target, const char **why)
{
	struct chat_request chat = { .from = request->index,
		.ollama = request->ollama };
	struct message_state *messages = calloc(1, sizeof(*messages));
	char *text;

	if (messages == NULL)
		return NULL;
	text = anthropic_request(&chat, request->model);
	*why = chat.why;
	if (text == NULL) {
		free(messages);
		return NULL;
	}
	messages->parser.events = &chat_events;
	messages->base = make_base(request->model);
	messages->streams = json_part_starts(chat_get(&chat, "stream"), 't');
	messages->estimate = request->tokens;
	*target = "/v1/chat/completions";
	*state = messages;
	return text;
}

static void
messages_begin(void *state, int status)
{
	struct message_state *messages = state;

	chat_response_begin(&messages->parser, status);
	messages->block = BLOCK_NONE;
	messages->count = 0;
}

static void
emit_error(struct message_state *messages)
{
	json_t *error = anthropic_error(messages->parser.status,
	    messages->parser.error);

	if (messages->parser.started)
		sse_add(&messages->parser.output, error);
	else
		sse_add_whole(&messages->parser.output, error);
}

/* Build the usage object. Anthropic's input_tokens excludes cached tokens. */
static json_t *
usage_of(const struct chat_response *parser)
{
	json_t *usage = json_pack("{s:I, s:I}", "input_tokens",
	    parser->prompt_tokens - parser->cached_tokens, "output_tokens",
	    parser->tokens);

	if (parser->cached_tokens > 0)
		json_object_set_new(usage, "cache_read_input_tokens",
		    json_integer(parser->cached_tokens));
	return usage;
}

/*
 * Translate the finish reason. "stop_sequence" is never returned, because the
 * server does not report whether a stop sequence matched.
 */
static const char *
stop_reason(const struct chat_response *parser)
{
	if (strcmp(parser->reason, "length") == 0)
		return "max_tokens";
	if (strcmp(parser->reason, "content_filter") == 0)
		return "refusal";
	return parser->calls ? "tool_use" : "end_turn";
}

static void
end_events(struct message_state *messages)
{
	begin_events(messages);
	end_block(messages);
	sse_add(&messages->parser.output, json_pack("{s:s, s:{s:s, s:n}, s:o}",
	    "type",
	    "message_delta", "delta", "stop_reason",
	    stop_reason(&messages->parser), "stop_sequence", "usage",
	    usage_of(&messages->parser)));
	sse_add(&messages->parser.output, json_pack("{s:s}", "type",
	    "message_stop"));
}

static void
end_whole(struct message_state *messages)
{
	static const char *const path[] = { "content", "", "input", NULL };
	json_t *message = json_copy(messages->base);

	end_block(messages);
	json_object_set(message, "content", messages->parser.items);
	json_object_set_new(message, "stop_reason",
	    json_string(stop_reason(&messages->parser)));
	json_object_set_new(message, "usage", usage_of(&messages->parser));
	chat_add_with_arguments(&messages->parser.output, message, path);
}

static const char *
messages_end(void *state, size_t *length)
{
	struct message_state *messages = state;
	struct chat_response *parser = &messages->parser;

	messages->parser.output.length = 0;
	chat_response_end(parser);
	if (parser->error[0] != '\0')
		emit_error(messages);
	else if (messages->streams)
		end_events(messages);
	else
		end_whole(messages);
	return chat_response_output(&messages->parser, length);
}

const struct translator_api messages_api = {
	.make = messages_make,
	.begin = messages_begin,
	.part = chat_response_part,
	.end = messages_end,
	.type = chat_response_type,
	.status = chat_response_status,
	.free = messages_free,
};
