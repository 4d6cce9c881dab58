/*
 * Translates a POST /v1/responses request to POST /v1/chat/completions.  The
 * assistant's text and its tool calls are separate items in the former, and
 * one message in the latter.
 *
 * A chat has only functions.  A tool in a namespace becomes NAMESPACE__NAME,
 * and a custom tool becomes a function with the one string argument "input".
 */
#include <string.h>

#include "lib/util.h"
#include "translate/chat.h"
#include "translate/translator.h"

static void
convert_part(struct chat_request *request, const struct json_index *part,
    struct chat_content *content)
{
	const struct json_part type = json_index_get(part, "type"),
	    url = json_index_get(part, "image_url");

	if (json_part_is(type, "input_text") || json_part_is(type, "text") ||
	    json_part_is(type, "output_text")) {
		if (!chat_add_text(content, json_index_get(part, "text")))
			chat_fail(request,
			    "input.content.text must be a string");
	} else if (json_part_is(type, "refusal"))
		(void)chat_add_text(content, json_index_get(part, "refusal"));
	else if (!json_part_is(type, "input_image"))
		chat_fail(request, "input.content.type: "
		    "the servers for this model support only text and images");
	else if (json_part_starts(url, '"'))
		chat_add_image(content, "%v", url);
	else
		chat_fail(request, "input.content.image_url is missing: "
		    "drover does not store files");
}

static void
convert_content(struct chat_request *request, struct json_part from,
    struct chat_content *content)
{
	struct json_part element;
	struct json_index part;

	if (!chat_add_text(content, from) && !json_part_starts(from, '['))
		chat_fail(request, "input.content must be a string or a list");
	JSON_EACH(element, from)
		convert_part(request, json_index_build(&part, element),
		    content);
}

static void
convert_message(struct chat_request *request, const struct json_index *item,
    struct chat_turn *turn)
{
	const struct json_part role = json_index_get(item, "role"),
	    from = json_index_get(item, "content");
	const bool user = json_part_is(role, "user");
	struct chat_content content = { .some = false };

	if (json_part_is(role, "assistant")) {
		chat_end_line(&turn->content);
		convert_content(request, from, &turn->content);
		return;
	}
	chat_add_turn(request, turn);
	if (!user && !json_part_is(role, "system") &&
	    !json_part_is(role, "developer"))
		chat_fail(request,
		    "input.role must be user, assistant, system or developer");
	convert_content(request, from, &content);
	/* Few templates know the developer role. */
	chat_add_message(request, user ? "user" : "system", &content);
}

static void
convert_call(struct chat_request *request, const struct json_index *item,
    struct chat_turn *turn, bool custom)
{
	const struct json_part id = json_index_get(item, "call_id"),
	    name = json_index_get(item, "name"),
	    group = json_index_get(item, "namespace"),
	    input = json_index_get(item, custom ? "input" : "arguments");

	if (!json_part_starts(id, '"') || !json_part_starts(name, '"') ||
	    !json_part_starts(input, '"'))
		chat_fail(request, custom ?
		    "input: a custom_tool_call needs call_id, name and input" :
		    "input: a function_call needs call_id, name and arguments");
	chat_begin_call(request, turn, id);
	chat_put(request, "{'name':'%c%v%c','arguments':", group,
	    chat_separator(group), name);
	chat_put(request, custom ? "'{\\'input\\':%q}'}}" : "%v}}", input);
}

static void
convert_result(struct chat_request *request, const struct json_index *item,
    struct chat_turn *turn)
{
	const struct json_part id = json_index_get(item, "call_id");
	struct chat_content content = { .some = false };

	chat_add_turn(request, turn);
	if (!json_part_starts(id, '"'))
		chat_fail(request, "input: the output of a call needs "
		    "call_id");
	convert_content(request, json_index_get(item, "output"), &content);
	chat_add_result(request, id, &content);
}

static void
convert_reasoning(const struct json_index *item, struct chat_turn *turn)
{
	struct json_part parts = json_index_get(item, "content"), part;

	if (!json_part_has_elements(parts))
		parts = json_index_get(item, "summary");
	JSON_EACH(part, parts)
		chat_add_reasoning(turn, json_part_get(part, "text"));
}

static void
convert_item(struct chat_request *request, const struct json_index *item,
    struct chat_turn *turn)
{
	const struct json_part type = json_index_get(item, "type");
	const bool custom = json_part_is(type, "custom_tool_call");

	if (!json_part_has_text(type) || json_part_is(type, "message"))
		convert_message(request, item, turn);
	else if (custom || json_part_is(type, "function_call"))
		convert_call(request, item, turn, custom);
	else if (json_part_is(type, "function_call_output") ||
	    json_part_is(type, "custom_tool_call_output"))
		convert_result(request, item, turn);
	else if (json_part_is(type, "reasoning"))
		convert_reasoning(item, turn);
	/* The record of a search does not contain its results. */
	else if (!json_part_is(type, "web_search_call"))
		chat_fail(request, "input.type: the servers for this model "
		    "support only messages and tool calls");
}

static void
convert_input(struct chat_request *request)
{
	const struct json_part input = chat_get(request, "input"),
	    instructions = chat_get(request, "instructions");
	struct chat_turn turn = { .calls = false };
	struct json_part element;
	struct json_index item;

	if (json_part_has_text(instructions))
		chat_put(request, "{'role':'system','content':%v}",
		    instructions);
	if (json_part_starts(input, '"'))
		chat_put(request, "%,{'role':'user','content':%v}", input);
	else if (!json_part_none(input) && !json_part_starts(input, '['))
		chat_fail(request, "input must be a string or a list");
	else if (!json_part_has_elements(input) &&
	    !json_part_has_text(instructions))
		chat_fail(request, "input is missing");
	JSON_EACH(element, input)
		convert_item(request, json_index_build(&item, element), &turn);
	chat_add_turn(request, &turn);
	chat_put(request, "]");
}

/* The server cannot enforce the tool's grammar, but the model can read it. */
static void
add_custom_tool(struct chat_request *request, const struct json_index *tool,
    struct json_part group)
{
	const struct json_part grammar = json_part_get(json_index_get(tool,
	    "format"), "definition");

	chat_begin_tool(request, tool, group);
	chat_put(request, ",'parameters':{'type':'object','required':['input'],"
	    "'properties':{'input':{'type':'string'");
	if (json_part_has_text(grammar))
		chat_put(request, ",'description':'Text in this grammar:\\n%c'",
		    grammar);
	chat_put(request, "}}}}}");
}

static void
convert_tool(struct chat_request *request, struct json_part from,
    struct json_part group)
{
	struct json_index tool;
	struct json_part inner;
	const struct json_part type = json_index_get(json_index_build(&tool,
	    from), "type"), name = json_index_get(&tool, "name");
	const bool custom = json_part_is(type, "custom");

	if (json_part_is(type, "namespace") && group.at == NULL) {
		if (!json_part_has_text(name))
			chat_fail(request, "tools: a namespace needs a name");
		JSON_EACH(inner, json_index_get(&tool, "tools"))
			if (request->why == NULL)
				convert_tool(request, inner, name);
		return;
	}
	if (custom)
		add_custom_tool(request, &tool, group);
	else if (json_part_is(type, "function"))
		chat_add_tool(request, &tool, group, "parameters");
	/*
	 * Clients offer web search to every model, so ignore it.  Tool search
	 * is unnecessary, because the model is given all listed tools.
	 */
	else if (json_part_is(type, "tool_search") ||
	    (type.at != NULL && strncmp(type.at, "\"web_search", 11) == 0))
		return;
	else
		chat_fail(request, "tools.type: the servers for this model "
		    "support only function, custom and namespace");
	if (request->why == NULL && (custom || group.at != NULL))
		json_template(&request->special, group.at == NULL ?
		    "%,['%c%v%c',{'type':%s,'name':%v}]" :
		    "%,['%c%v%c',{'type':%s,'name':%v,'namespace':%v}]", group,
		    chat_separator(group), name,
		    custom ? "custom_tool_call" : "function_call", name, group);
}

static void
convert_tools(struct chat_request *request)
{
	const struct json_part choice = chat_get(request, "tool_choice"),
	    type = json_part_get(choice, "type");
	const char *word = json_part_is(choice, "required") ? "required" :
	    json_part_is(choice, "auto") ? "auto" :
	    json_part_is(choice, "none") ? "none" : NULL;
	struct json_part tool;

	if (json_part_is(type, "function") || json_part_is(type, "custom"))
		request->chosen = json_part_get(choice, "name");
	if (word == NULL && request->chosen.at == NULL &&
	    !json_part_none(choice))
		chat_fail(request,
		    "tool_choice must be auto, none, required or a tool");
	json_template(&request->special, "[");
	JSON_EACH(tool, chat_get(request, "tools"))
		convert_tool(request, tool, (struct json_part){ 0 });
	json_template(&request->special, "]");
	chat_end_tools(request, word);
}

static void
convert_format(struct chat_request *request)
{
	static const struct chat_member members[] = {
		{ "name", "name" }, { "description", "description" },
		{ "schema", "schema" }, { "strict", "strict" },
	};
	struct json_index format;
	const struct json_part type = json_index_get(json_index_build(&format,
	    json_part_get(chat_get(request, "text"), "format")), "type");

	if (json_part_none(format.json) || json_part_is(type, "text"))
		return;
	if (json_part_is(type, "json_object")) {
		/* Without a schema, llama-server generates free text. */
		chat_put(request, ",'response_format':{'type':'json_object',"
		    "'schema':{'type':'object'}}");
		return;
	}
	if (!json_part_is(type, "json_schema") ||
	    !json_part_starts(json_index_get(&format, "schema"), '{'))
		chat_fail(request, "text.format must be text, json_object, or "
		    "json_schema with a schema");
	chat_put(request,
	    ",'response_format':{'type':'json_schema','json_schema':{");
	chat_copy(request, &format, members, ARRAY_SIZE(members));
	chat_put(request, "}}");
}

/* Reject features that need stored state or background processing. */
static void
reject_stateful(struct chat_request *request)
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
	struct json_part value;
	size_t i;

	for (i = 0; i < ARRAY_SIZE(kept); i++) {
		value = chat_get(request, kept[i].name);
		if (!json_part_none(value) && !json_part_starts(value, 'f'))
			chat_fail(request, kept[i].why);
	}
}

char *
responses_request(struct chat_request *request, const char *model)
{
	static const struct chat_member members[] = {
		{ "max_output_tokens", "max_tokens" },
		{ "temperature", "temperature" },
		{ "top_p", "top_p" },
		{ "parallel_tool_calls", "parallel_tool_calls" },
	};
	const struct json_part effort = json_part_get(chat_get(request,
	    "reasoning"), "effort");
	struct json_part included;

	chat_begin(request, model);
	reject_stateful(request);
	JSON_EACH(included, chat_get(request, "include"))
		if (json_part_is(included, "message.output_text.logprobs"))
			chat_fail(request, "include: a translated response has "
			    "no logprobs; use /v1/chat/completions");
	convert_input(request);
	chat_copy(request, request->from, members, ARRAY_SIZE(members));
	convert_tools(request);
	convert_format(request);
	chat_set_effort(request, effort);
	if (json_part_is(effort, "none"))
		chat_think(request, false);
	return chat_end(request);
}
