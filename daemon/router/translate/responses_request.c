/*
 * Translates a POST /v1/responses request to POST /v1/chat/completions.  The
 * assistant's text and its tool calls are separate items in the former, and
 * one message in the latter.
 */
#include "lib/util.h"
#include "router/translate/responses.h"

#include <string.h>

#include "router/translate/chat_request.h"

static void
convert_part(struct chat_request *request, const json_t *part,
    struct chat_content *content)
{
	const char *type = chat_word(part, "type");
	json_t *url = json_object_get(part, "image_url");

	if (strcmp(type, "input_text") == 0 || strcmp(type, "text") == 0 ||
	    strcmp(type, "output_text") == 0) {
		if (!chat_add_text(content, json_object_get(part, "text")))
			chat_wrong(request,
			    "input.content.text must be a string");
	} else if (strcmp(type, "refusal") == 0)
		(void)chat_add_text(content, json_object_get(part, "refusal"));
	else if (strcmp(type, "input_image") != 0)
		chat_wrong(request, "input.content.type: "
		    "the servers for this model support only text and images");
	else if (!json_is_string(url) ||
	    !chat_add_picture(content, json_incref(url)))
		chat_wrong(request, "input.content.image_url is missing: "
		    "drover does not store files");
}

static void
convert_content(struct chat_request *request, const json_t *from,
    struct chat_content *content)
{
	const json_t *part;
	size_t i;

	if (chat_add_text(content, from))
		return;
	if (!json_is_array(from))
		chat_wrong(request, "input.content must be a string or a list");
	json_array_foreach(from, i, part)
		convert_part(request, part, content);
}

static void
convert_message(struct chat_request *request, const json_t *item,
    struct chat_turn *turn)
{
	const char *role = chat_word(item, "role");
	const json_t *from = json_object_get(item, "content");
	struct chat_content content = { .some = false };

	if (strcmp(role, "assistant") == 0) {
		chat_go_on(turn);
		convert_content(request, from, &turn->content);
		return;
	}
	chat_add_turn(request, turn);
	/* Few templates know this role. */
	if (strcmp(role, "developer") == 0)
		role = "system";
	if (strcmp(role, "user") != 0 && strcmp(role, "system") != 0)
		chat_wrong(request,
		    "input.role must be user, assistant, system or developer");
	convert_content(request, from, &content);
	chat_add_message(request, role, &content);
}

static void
convert_call(struct chat_request *request, const json_t *item,
    struct chat_turn *turn)
{
	json_t *id = json_object_get(item, "call_id");
	json_t *name = json_object_get(item, "name");
	json_t *arguments = json_object_get(item, "arguments");

	if (!json_is_string(id) || !json_is_string(name) ||
	    !json_is_string(arguments)) {
		chat_wrong(request, "input: a function_call needs call_id, "
		    "name and arguments");
		return;
	}
	if (turn->calls == NULL)
		turn->calls = json_array();
	chat_add_call(turn->calls, id, name, json_incref(arguments));
}

static void
convert_result(struct chat_request *request, const json_t *item,
    struct chat_turn *turn)
{
	json_t *id = json_object_get(item, "call_id");
	struct chat_content content = { .some = false };

	chat_add_turn(request, turn);
	if (!json_is_string(id)) {
		chat_wrong(request, "input: a function_call_output needs "
		    "call_id");
		return;
	}
	convert_content(request, json_object_get(item, "output"), &content);
	chat_add_result(request, id, &content);
}

static void
convert_item(struct chat_request *request, const json_t *item,
    struct chat_turn *turn)
{
	const char *type = chat_word(item, "type");

	if (type[0] == '\0' || strcmp(type, "message") == 0)
		convert_message(request, item, turn);
	else if (strcmp(type, "function_call") == 0)
		convert_call(request, item, turn);
	else if (strcmp(type, "function_call_output") == 0)
		convert_result(request, item, turn);
	/*
	 * Earlier reasoning and searches are dropped, since the model does not
	 * need them.
	 */
	else if (strcmp(type, "reasoning") != 0 &&
	    strcmp(type, "web_search_call") != 0)
		chat_wrong(request, "input.type: the servers for this model "
		    "support only messages and function calls");
}

static void
convert_input(struct chat_request *request, const json_t *from)
{
	const json_t *input = json_object_get(from, "input"), *item;
	struct chat_content content = { .some = false };
	struct chat_turn turn = { .calls = NULL };
	size_t i;

	if (json_string_length(json_object_get(from, "instructions")) > 0) {
		(void)chat_add_text(&content, json_object_get(from,
		    "instructions"));
		chat_add_message(request, "system", &content);
	}
	if (chat_add_text(&content, input))
		chat_add_message(request, "user", &content);
	else if (input != NULL && !json_is_null(input) &&
	    !json_is_array(input))
		chat_wrong(request, "input must be a string or a list");
	else if (json_array_size(input) == 0 &&
	    json_array_size(request->messages) == 0)
		chat_wrong(request, "input is missing");
	json_array_foreach(input, i, item)
		convert_item(request, item, &turn);
	chat_add_turn(request, &turn);
}

static void
convert_tools(struct chat_request *request, const json_t *from)
{
	const json_t *tool, *choice = json_object_get(from, "tool_choice");
	const char *type;
	size_t i;

	json_array_foreach(json_object_get(from, "tools"), i, tool) {
		type = chat_word(tool, "type");
		if (strcmp(type, "function") == 0)
			chat_add_tool(request, tool, "parameters");
		/* Clients offer web search to every model, so ignore it. */
		else if (strncmp(type, "web_search", 10) != 0)
			chat_wrong(request, "tools.type: the servers for this "
			    "model support only functions");
	}
	if (json_is_string(choice))
		chat_choose(request, json_string_value(choice));
	else if (strcmp(chat_word(choice, "type"), "function") == 0)
		chat_choose_tool(request, chat_word(choice, "name"));
	else if (choice != NULL && !json_is_null(choice))
		chat_wrong(request,
		    "tool_choice must be auto, none, required or a function");
}

static void
convert_format(struct chat_request *request, const json_t *from)
{
	static const struct chat_member members[] = {
		{ "name", "name" }, { "description", "description" },
		{ "schema", "schema" }, { "strict", "strict" },
	};
	const json_t *format = json_object_get(json_object_get(from, "text"),
	    "format");
	const char *type = chat_word(format, "type");
	json_t *schema;

	if (format == NULL || json_is_null(format) ||
	    strcmp(type, "text") == 0)
		return;
	if (strcmp(type, "json_object") == 0) {
		json_object_set_new(request->to, "response_format", json_pack(
		    "{s:s}", "type", type));
		return;
	}
	if (strcmp(type, "json_schema") != 0 ||
	    !json_is_object(json_object_get(format, "schema"))) {
		chat_wrong(request, "text.format must be text, json_object, or "
		    "json_schema with a schema");
		return;
	}
	schema = json_object();
	chat_copy(schema, format, members, ARRAY_SIZE(members));
	json_object_set_new(request->to, "response_format", json_pack(
	    "{s:s, s:o}", "type", type, "json_schema", schema));
}

/*
 * Servers know three effort levels.  Reasoning is disabled through the
 * template.
 */
static void
convert_effort(struct chat_request *request, const json_t *from)
{
	static const struct {
		const char	*from, *to;
	} words[] = {
		{ "minimal", "low" }, { "low", "low" }, { "medium", "medium" },
		{ "high", "high" }, { "xhigh", "high" },
	};
	const char *effort = chat_word(json_object_get(from, "reasoning"),
	    "effort");
	size_t i;

	if (strcmp(effort, "none") == 0)
		chat_think(request, false);
	for (i = 0; i < ARRAY_SIZE(words); i++)
		if (strcmp(effort, words[i].from) == 0)
			json_object_set_new(request->to, "reasoning_effort",
			    json_string(words[i].to));
}

/* Reject features that need stored state or background processing. */
static void
reject_stateful(struct chat_request *request, const json_t *from)
{
	static const struct {
		const char	*name, *why;
	} kept[] = {
		{ "previous_response_id",
		    "previous_response_id: drover does not store "
		    "conversations; send the whole conversation as input" },
		{ "conversation", "conversation: drover does not store "
		    "conversations; send the whole conversation as input" },
		{ "prompt", "prompt: drover does not store templates; "
		    "send instructions and input" },
		{ "background", "background: drover does not store responses" },
	};
	const json_t *value;
	size_t i;

	for (i = 0; i < ARRAY_SIZE(kept); i++) {
		value = json_object_get(from, kept[i].name);
		if (value != NULL && !json_is_null(value) &&
		    !json_is_false(value))
			chat_wrong(request, kept[i].why);
	}
}

char *
responses_request(const json_t *from, const char *model, bool ollama,
    const char **why)
{
	static const struct chat_member members[] = {
		{ "max_output_tokens", "max_tokens" },
		{ "temperature", "temperature" },
		{ "top_p", "top_p" },
		{ "parallel_tool_calls", "parallel_tool_calls" },
	};
	struct chat_request request = { .ollama = ollama };
	char *text;

	chat_begin(&request, model);
	reject_stateful(&request, from);
	convert_input(&request, from);
	chat_copy(request.to, from, members, ARRAY_SIZE(members));
	convert_tools(&request, from);
	convert_format(&request, from);
	convert_effort(&request, from);
	text = chat_end(&request);
	*why = request.why;
	return text;
}
