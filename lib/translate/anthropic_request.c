/*
 * Translates a POST /v1/messages request to POST /v1/chat/completions.  One
 * user message can become several, with the tool results first.
 */
#include <string.h>

#include "lib/util.h"
#include "translate/chat.h"
#include "translate/translator.h"

static void
convert_image(struct chat_request *request, const struct json_index *source,
    struct chat_content *content)
{
	const struct json_part type = json_index_get(source, "type"),
	    data = json_index_get(source, "data"),
	    url = json_index_get(source, "url");

	if (json_part_is(type, "base64") && json_part_starts(data, '"'))
		chat_add_image(content, "'data:%c;base64,%c'",
		    json_index_get(source, "media_type"), data);
	else if (json_part_is(type, "url") && json_part_starts(url, '"'))
		chat_add_image(content, "%v", url);
	else
		chat_fail(request,
		    "messages.content.source must be base64 with data, or url");
}

/* A plain text document becomes separate lines of the message text. */
static void
convert_document(struct chat_request *request, const struct json_index *source,
    struct chat_content *content)
{
	chat_end_line(content);
	if (!json_part_is(json_index_get(source, "type"), "text") ||
	    !chat_add_text(content, json_index_get(source, "data")))
		chat_fail(request, "messages.content.source: "
		    "the servers for this model support only text documents");
	chat_end_line(content);
}

/* Returns false for any other type of block. */
static bool
convert_content(struct chat_request *request, const struct json_index *block,
    struct chat_content *content)
{
	const struct json_part type = json_index_get(block, "type");
	struct json_index source;

	(void)json_index_build(&source, json_index_get(block, "source"));
	if (json_part_is(type, "text")) {
		if (!chat_add_text(content, json_index_get(block, "text")))
			chat_fail(request,
			    "messages.content.text must be a string");
	} else if (json_part_is(type, "image"))
		convert_image(request, &source, content);
	else if (json_part_is(type, "document"))
		convert_document(request, &source, content);
	else if (json_part_is(type, "tool_reference")) {
		/* The model is given all tools, so the name is enough. */
		chat_end_line(content);
		(void)chat_add_text(content,
		    json_index_get(block, "tool_name"));
		chat_end_line(content);
	} else
		return false;
	return true;
}

static void
convert_tool_use(struct chat_request *request, const struct json_index *block,
    struct chat_turn *turn)
{
	const struct json_part id = json_index_get(block, "id"),
	    name = json_index_get(block, "name"),
	    input = json_index_get(block, "input");

	if (!json_part_starts(id, '"') || !json_part_starts(name, '"'))
		chat_fail(request, "messages.content: tool_use needs id and "
		    "name");
	chat_begin_call(request, turn, id);
	chat_put(request, json_part_starts(input, '{') ?
	    "{'name':%v,'arguments':'%q'}}" : "{'name':%v,'arguments':'{}'}}",
	    name, input);
}

static void
convert_tool_result(struct chat_request *request,
    const struct json_index *block, const struct chat_turn *turn)
{
	const struct json_part id = json_index_get(block, "tool_use_id"),
	    from = json_index_get(block, "content");
	struct chat_content content = { .some = false };
	struct json_part element;
	struct json_index part;

	if (!json_part_starts(id, '"'))
		chat_fail(request, "messages.content: tool_result needs "
		    "tool_use_id");
	if (turn->calls)
		chat_fail(request, "messages.content: "
		    "tool_result is allowed only in user messages");
	(void)chat_add_text(&content, from);
	JSON_EACH(element, from)
		if (!convert_content(request, json_index_build(&part, element),
		    &content))
			chat_fail(request, "messages.content: "
			    "the servers for this model support only "
			    "text and images in a tool_result");
	chat_add_result(request, id, &content);
}

static void
convert_block(struct chat_request *request, const struct json_index *block,
    struct chat_turn *turn)
{
	const struct json_part type = json_index_get(block, "type");

	if (convert_content(request, block, &turn->content))
		return;
	if (json_part_is(type, "tool_use"))
		convert_tool_use(request, block, turn);
	else if (json_part_is(type, "tool_result"))
		convert_tool_result(request, block, turn);
	else if (json_part_is(type, "thinking"))
		chat_add_reasoning(turn, json_index_get(block, "thinking"));
	/* Only Anthropic can decrypt this block. */
	else if (!json_part_is(type, "redacted_thinking"))
		chat_fail(request,
		    "messages.content.type: the servers for this model support "
		    "only text, image, tool_use and tool_result");
}

static void
convert_blocks(struct chat_request *request, struct json_part from,
    struct chat_turn *turn)
{
	struct json_part element;
	struct json_index block;

	if (!chat_add_text(&turn->content, from) &&
	    !json_part_starts(from, '['))
		chat_fail(request,
		    "messages.content must be a string or a list");
	JSON_EACH(element, from)
		convert_block(request, json_index_build(&block, element), turn);
}

/* Consecutive assistant messages are collected in *turn. */
static void
convert_message(struct chat_request *request, const struct json_index *message,
    struct chat_turn *turn)
{
	const struct json_part role = json_index_get(message, "role"),
	    from = json_index_get(message, "content");
	const bool user = json_part_is(role, "user");
	struct chat_turn other = { .calls = false };

	if (json_part_is(role, "assistant")) {
		chat_end_line(&turn->content);
		convert_blocks(request, from, turn);
		return;
	}
	chat_add_turn(request, turn);
	convert_blocks(request, from, &other);
	if (other.calls)
		chat_fail(request, "messages.content: "
		    "tool_use is allowed only in assistant messages");
	if (!user && !json_part_is(role, "system"))
		chat_fail(request, "messages.role must be user or assistant");
	if (other.content.some || other.content.parts.length > 0)
		chat_add_message(request, user ? "user" : "system",
		    &other.content);
	json_writer_free(&other.reasoning.text);
}

static void
convert_system(struct chat_request *request, struct json_part system)
{
	struct chat_content content = { .some = false };
	struct json_part block;

	(void)chat_add_text(&content, system);
	JSON_EACH(block, system) {
		chat_end_line(&content);
		if (!chat_add_text(&content, json_part_get(block, "text")))
			chat_fail(request, "system must contain only text");
	}
	if (content.text.length > 0)
		chat_add_message(request, "system", &content);
}

static void
convert_messages(struct chat_request *request)
{
	const struct json_part messages = chat_get(request, "messages");
	struct chat_turn turn = { .calls = false };
	struct json_part element;
	struct json_index message;

	convert_system(request, chat_get(request, "system"));
	if (!json_part_has_elements(messages))
		chat_fail(request, "messages is required");
	JSON_EACH(element, messages)
		convert_message(request, json_index_build(&message, element),
		    &turn);
	chat_add_turn(request, &turn);
	chat_put(request, "]");
}

static void
convert_tool(struct chat_request *request, const struct json_index *tool)
{
	const struct json_part type = json_index_get(tool, "type");

	if (!json_part_has_text(type) || json_part_is(type, "custom"))
		chat_add_tool(request, tool, (struct json_part){ 0 },
		    "input_schema");
	/*
	 * Clients offer web search to every model, so ignore it.  A tool search
	 * is not needed, because the model is given all tools.
	 */
	else if (strncmp(type.at, "\"web_search", 11) != 0 &&
	    strncmp(type.at, "\"tool_search_tool", 17) != 0)
		chat_fail(request, "tools.type: the servers for this "
		    "model support only tools with an input_schema");
}

static void
convert_tools(struct chat_request *request)
{
	const struct json_part choice = chat_get(request, "tool_choice"),
	    type = json_part_get(choice, "type");
	const char *word = json_part_is(type, "any") ? "required" :
	    json_part_is(type, "auto") ? "auto" :
	    json_part_is(type, "none") ? "none" : NULL;
	struct json_part element;
	struct json_index tool;

	if (json_part_is(type, "tool"))
		request->chosen = json_part_get(choice, "name");
	if (word == NULL && request->chosen.at == NULL &&
	    !json_part_none(choice))
		chat_fail(request, "tool_choice.type must be auto, any, none, "
		    "or tool with a name");
	JSON_EACH(element, chat_get(request, "tools"))
		convert_tool(request, json_index_build(&tool, element));
	chat_end_tools(request, word);
	if (json_part_starts(json_part_get(choice, "disable_parallel_tool_use"),
	    't'))
		chat_put(request, ",'parallel_tool_calls':false");
}

static void
convert_max_tokens(struct chat_request *request)
{
	const struct json_part limit = chat_get(request, "max_tokens");

	if (limit.at != NULL && limit.at[0] != '0' &&
	    strspn(limit.at, "0123456789") == limit.length)
		chat_put(request, ",'max_tokens':%v", limit);
	else
		chat_fail(request, "max_tokens is required and must be "
		    "positive");
}

/* output_format is the name that output_config.format had during its beta. */
static void
convert_output(struct chat_request *request)
{
	const struct json_part config = chat_get(request, "output_config");
	struct json_part format = json_part_get(config, "format"), schema;

	chat_set_effort(request, json_part_get(config, "effort"));
	if (json_part_none(format))
		format = chat_get(request, "output_format");
	schema = json_part_get(format, "schema");
	if (json_part_starts(schema, '{'))
		chat_put(request, ",'response_format':{'type':'json_schema',"
		    "'json_schema':{'name':'answer','strict':true,"
		    "'schema':%v}}", schema);
	else if (!json_part_none(format))
		chat_fail(request, "output_config.format must be json_schema "
		    "with a schema");
}

char *
anthropic_request(struct chat_request *request, const char *model)
{
	static const struct chat_member members[] = {
		{ "temperature", "temperature" },
		{ "top_p", "top_p" },
		{ "top_k", "top_k" },
		{ "stop_sequences", "stop" },
	};
	const struct json_part thinks = json_part_get(chat_get(request,
	    "thinking"), "type");

	chat_begin(request, model);
	convert_messages(request);
	convert_max_tokens(request);
	chat_copy(request, request->from, members, ARRAY_SIZE(members));
	convert_tools(request);
	convert_output(request);
	if (json_part_has_text(thinks))
		chat_think(request, !json_part_is(thinks, "disabled"));
	if (json_part_has_elements(chat_get(request, "mcp_servers")))
		chat_fail(request, "mcp_servers: "
		    "the servers for this model do not support MCP");
	return chat_end(request);
}
