/*
 * Translates a POST /v1/messages request to POST /v1/chat/completions.  One
 * user message can become several, with the tool results first.
 */
#include "lib/util.h"
#include "router/translate/anthropic.h"

#include <stdlib.h>
#include <string.h>

#include "router/translate/chat_request.h"

static void
convert_image(struct chat_request *request, const json_t *source,
    struct chat_content *content)
{
	const char *type = chat_word(source, "type");
	const json_t *data = json_object_get(source, "data");
	json_t *url = json_object_get(source, "url");

	if (strcmp(type, "base64") == 0 && json_is_string(data))
		url = json_sprintf("data:%s;base64,%s", chat_word(source,
		    "media_type"), json_string_value(data));
	else
		url = strcmp(type, "url") == 0 && json_is_string(url) ?
		    json_incref(url) : NULL;
	if (!chat_add_picture(content, url))
		chat_wrong(request,
		    "messages.content.source must be base64 with data, or url");
}

/* A plain text document becomes part of the message text. */
static void
convert_document(struct chat_request *request, const json_t *source,
    struct chat_content *content)
{
	if (strcmp(chat_word(source, "type"), "text") != 0 ||
	    !chat_add_text(content, json_object_get(source, "data")))
		chat_wrong(request, "messages.content.source: "
		    "the servers for this model support only text documents");
}

/* Returns false for any other type of block. */
static bool
convert_content(struct chat_request *request, const json_t *block,
    struct chat_content *content)
{
	const char *type = chat_word(block, "type");
	const json_t *source = json_object_get(block, "source");

	if (strcmp(type, "text") == 0) {
		if (!chat_add_text(content, json_object_get(block, "text")))
			chat_wrong(request,
			    "messages.content.text must be a string");
	} else if (strcmp(type, "image") == 0)
		convert_image(request, source, content);
	else if (strcmp(type, "document") == 0)
		convert_document(request, source, content);
	else
		return false;
	return true;
}

static void
convert_tool_use(struct chat_request *request, const json_t *block,
    struct chat_turn *turn)
{
	json_t *id = json_object_get(block, "id");
	json_t *name = json_object_get(block, "name");
	const json_t *input = json_object_get(block, "input");
	char *arguments;

	if (!json_is_string(id) || !json_is_string(name)) {
		chat_wrong(request, "messages.content: tool_use needs id and "
		    "name");
		return;
	}
	arguments = json_dumps(input, JSON_COMPACT);
	if (turn->calls == NULL)
		turn->calls = json_array();
	chat_add_call(turn->calls, id, name, json_string(arguments != NULL ?
	    arguments : "{}"));
	free(arguments);
}

static void
convert_tool_result(struct chat_request *request, const json_t *block)
{
	json_t *id = json_object_get(block, "tool_use_id");
	const json_t *from = json_object_get(block, "content"), *part;
	struct chat_content content = { .some = false };
	size_t i;

	if (!json_is_string(id)) {
		chat_wrong(request, "messages.content: tool_result needs "
		    "tool_use_id");
		return;
	}
	if (!chat_add_text(&content, from))
		json_array_foreach(from, i, part)
			if (!convert_content(request, part, &content))
				chat_wrong(request, "messages.content: "
				    "the servers for this model support only "
				    "text and images in a tool_result");
	chat_add_result(request, id, &content);
}

static void
convert_block(struct chat_request *request, const json_t *block,
    struct chat_turn *turn)
{
	const char *type = chat_word(block, "type");

	if (convert_content(request, block, &turn->content))
		return;
	if (strcmp(type, "tool_use") == 0)
		convert_tool_use(request, block, turn);
	else if (strcmp(type, "tool_result") == 0)
		convert_tool_result(request, block);
	/* Earlier reasoning is dropped, since the model does not need it. */
	else if (strcmp(type, "thinking") != 0 &&
	    strcmp(type, "redacted_thinking") != 0)
		chat_wrong(request,
		    "messages.content.type: the servers for this model support "
		    "only text, image, tool_use and tool_result");
}

static void
convert_blocks(struct chat_request *request, const json_t *from,
    struct chat_turn *turn)
{
	const json_t *block;
	size_t i;

	if (chat_add_text(&turn->content, from))
		return;
	if (!json_is_array(from))
		chat_wrong(request,
		    "messages.content must be a string or a list");
	json_array_foreach(from, i, block)
		convert_block(request, block, turn);
}

/* turn collects consecutive assistant messages. */
static void
convert_message(struct chat_request *request, const json_t *message,
    struct chat_turn *turn)
{
	const char *role = chat_word(message, "role");
	const json_t *from = json_object_get(message, "content");
	struct chat_turn other = { .calls = NULL };

	if (strcmp(role, "assistant") == 0) {
		chat_go_on(turn);
		convert_blocks(request, from, turn);
		return;
	}
	chat_add_turn(request, turn);
	convert_blocks(request, from, &other);
	if (other.calls != NULL)
		chat_wrong(request, "messages.content: "
		    "tool_use is allowed only in assistant messages");
	json_decref(other.calls);
	if (strcmp(role, "user") != 0 && strcmp(role, "system") != 0)
		chat_wrong(request, "messages.role must be user or assistant");
	if (other.content.some || other.content.parts != NULL)
		chat_add_message(request, role, &other.content);
}

static void
convert_system(struct chat_request *request, const json_t *system)
{
	struct chat_content content = { .some = false };
	const json_t *block;
	size_t i;

	if (system == NULL || json_is_null(system))
		return;
	if (!chat_add_text(&content, system))
		json_array_foreach(system, i, block)
			if (!chat_add_text(&content, json_object_get(block,
			    "text")))
				chat_wrong(request,
				    "system must contain only text");
	if (content.text.length > 0)
		chat_add_message(request, "system", &content);
}

static void
convert_messages(struct chat_request *request, const json_t *from)
{
	const json_t *messages = json_object_get(from, "messages"), *message;
	struct chat_turn turn = { .calls = NULL };
	size_t i;

	convert_system(request, json_object_get(from, "system"));
	if (json_array_size(messages) == 0)
		chat_wrong(request, "messages is required");
	json_array_foreach(messages, i, message)
		convert_message(request, message, &turn);
	chat_add_turn(request, &turn);
}

static void
convert_tool_choice(struct chat_request *request, const json_t *choice)
{
	const char *type = chat_word(choice, "type");

	if (json_is_true(json_object_get(choice,
	    "disable_parallel_tool_use")))
		json_object_set_new(request->to, "parallel_tool_calls",
		    json_false());
	if (strcmp(type, "tool") == 0)
		chat_choose_tool(request, chat_word(choice, "name"));
	else if (strcmp(type, "any") == 0)
		chat_choose(request, "required");
	else if (strcmp(type, "auto") == 0 || strcmp(type, "none") == 0)
		chat_choose(request, type);
	else if (choice != NULL && !json_is_null(choice))
		chat_wrong(request,
		    "tool_choice.type must be auto, any, tool or none");
}

static void
convert_tools(struct chat_request *request, const json_t *from)
{
	const json_t *tool;
	const char *type;
	size_t i;

	json_array_foreach(json_object_get(from, "tools"), i, tool) {
		type = chat_word(tool, "type");
		if (type[0] == '\0' || strcmp(type, "custom") == 0)
			chat_add_tool(request, tool, "input_schema");
		/* Clients offer web search to every model, so ignore it. */
		else if (strncmp(type, "web_search", 10) != 0)
			chat_wrong(request, "tools.type: the servers for this "
			    "model support only tools with an input_schema");
	}
	convert_tool_choice(request, json_object_get(from, "tool_choice"));
}

static void
convert_max_tokens(struct chat_request *request, const json_t *from,
    bool counts)
{
	json_t *limit = json_object_get(from, "max_tokens");

	if (counts)
		json_object_set_new(request->to, "max_tokens",
		    json_integer(1));
	else if (json_is_integer(limit) && json_integer_value(limit) > 0)
		json_object_set(request->to, "max_tokens", limit);
	else
		chat_wrong(request, "max_tokens is required and must be "
		    "positive");
}

char *
anthropic_request(const json_t *from, const char *model, bool ollama,
    bool counts, const char **why)
{
	static const struct chat_member members[] = {
		{ "temperature", "temperature" },
		{ "top_p", "top_p" },
		{ "top_k", "top_k" },
		{ "stop_sequences", "stop" },
	};
	struct chat_request request = { .ollama = ollama };
	const char *thinks = chat_word(json_object_get(from, "thinking"),
	    "type");
	char *text;

	chat_begin(&request, model);
	convert_messages(&request, from);
	convert_max_tokens(&request, from, counts);
	chat_copy(request.to, from, members,
	    ARRAY_SIZE(members));
	convert_tools(&request, from);
	if (thinks[0] != '\0')
		chat_think(&request, strcmp(thinks, "disabled") != 0);
	if (json_array_size(json_object_get(from, "mcp_servers")) > 0)
		chat_wrong(&request, "mcp_servers: "
		    "the servers for this model do not support MCP");
	text = chat_end(&request);
	*why = request.why;
	return text;
}
