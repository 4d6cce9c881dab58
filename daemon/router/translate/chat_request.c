#include "lib/util.h"
#include "router/translate/chat_request.h"

#include <stdlib.h>
#include <string.h>

const char *
chat_word(const json_t *object, const char *name)
{
	const char *word = json_string_value(json_object_get(object, name));

	return word != NULL ? word : "";
}

void
chat_begin(struct chat_request *request, const char *model)
{
	request->messages = json_array();
	request->to = json_pack("{s:s, s:b, s:{s:b}, s:O}", "model", model,
	    "stream", 1, "stream_options", "include_usage", 1, "messages",
	    request->messages);
}

/* Only the first error is reported. */
void
chat_wrong(struct chat_request *request, const char *why)
{
	if (request->why == NULL)
		request->why = why;
}

char *
chat_end(struct chat_request *request)
{
	char *text = NULL;

	if (request->why == NULL) {
		text = request->to == NULL ? NULL :
		    json_dumps(request->to, JSON_COMPACT);
		request->why = text == NULL ? "no memory" : NULL;
	}
	json_decref(request->messages);
	json_decref(request->to);
	request->messages = request->to = NULL;
	return text;
}

void
chat_copy(json_t *to, const json_t *from, const struct chat_member *members,
    size_t count)
{
	json_t *value;
	size_t i;

	for (i = 0; i < count; i++) {
		value = json_object_get(from, members[i].from);
		if (value != NULL && !json_is_null(value))
			json_object_set(to, members[i].to, value);
	}
}

bool
chat_add_text(struct chat_content *content, const json_t *text)
{
	if (!json_is_string(text))
		return false;
	if (content->ended && json_string_length(text) > 0) {
		json_writer_add(&content->text, "\n", 1);
		content->ended = false;
	}
	json_writer_add(&content->text, json_string_value(text),
	    json_string_length(text));
	content->some = true;
	return true;
}

static json_t *
detach_text(struct chat_content *content)
{
	json_t *text = content->text.failed ? NULL : json_stringn(
	    content->text.length == 0 ? "" : content->text.bytes,
	    content->text.length);

	json_writer_free(&content->text);
	return text;
}

static void
end_text(struct chat_content *content)
{
	if (content->text.length > 0)
		json_array_append_new(content->parts, json_pack("{s:s, s:o}",
		    "type", "text", "text", detach_text(content)));
}

bool
chat_add_picture(struct chat_content *content, json_t *url)
{
	if (url == NULL)
		return false;
	if (content->parts == NULL)
		content->parts = json_array();
	end_text(content);
	json_array_append_new(content->parts, json_pack("{s:s, s:{s:o}}",
	    "type", "image_url", "image_url", "url", url));
	return true;
}

void
chat_free_content(struct chat_content *content)
{
	json_writer_free(&content->text);
	json_decref(content->parts);
	memset(content, 0, sizeof(*content));
}

/* Returns a string, or a list if there are images. */
static json_t *
detach_content(struct chat_content *content)
{
	json_t *parts = content->parts;

	if (parts == NULL)
		parts = detach_text(content);
	else
		end_text(content);
	memset(content, 0, sizeof(*content));
	return parts;
}

void
chat_add_message(struct chat_request *request, const char *role,
    struct chat_content *content)
{
	json_array_append_new(request->messages, json_pack("{s:s, s:o}",
	    "role", role, "content", detach_content(content)));
}

void
chat_add_result(struct chat_request *request, json_t *id,
    struct chat_content *content)
{
	json_array_append_new(request->messages, json_pack("{s:s, s:O, s:o}",
	    "role", "tool", "tool_call_id", id, "content",
	    detach_content(content)));
}

void
chat_go_on(struct chat_turn *turn)
{
	turn->content.ended = turn->content.text.length > 0;
}

void
chat_add_turn(struct chat_request *request, struct chat_turn *turn)
{
	struct chat_content *content = &turn->content;
	bool some = content->text.length > 0 || content->parts != NULL;
	json_t *message;

	if (turn->calls != NULL) {
		message = json_pack("{s:s, s:o}", "role", "assistant",
		    "tool_calls", turn->calls);
		json_object_set_new(message, "content",
		    some && !request->ollama ? detach_content(content) :
		    json_null());
		json_array_append_new(request->messages, message);
		some = some && request->ollama;
	} else
		some = some || content->some;
	if (some)
		chat_add_message(request, "assistant", content);
	chat_free_content(content);
	turn->calls = NULL;
}

void
chat_add_call(json_t *calls, json_t *id, json_t *name, json_t *arguments)
{
	json_array_append_new(calls, json_pack("{s:O, s:s, s:{s:O, s:o}}",
	    "id", id, "type", "function", "function", "name", name,
	    "arguments", arguments));
}

void
chat_add_tool(struct chat_request *request, const json_t *from,
    const char *schema)
{
	const struct chat_member members[] = {
		{ "name", "name" }, { "description", "description" },
		{ schema, "parameters" }, { "strict", "strict" },
	};
	json_t *tools = json_object_get(request->to, "tools");
	json_t *function = json_object();

	if (chat_word(from, "name")[0] == '\0')
		chat_wrong(request, "tools: each tool needs a name");
	chat_copy(function, from, members,
	    ARRAY_SIZE(members));
	if (tools == NULL) {
		tools = json_array();
		json_object_set_new(request->to, "tools", tools);
	}
	json_array_append_new(tools, json_pack("{s:s, s:o}", "type",
	    "function", "function", function));
}

void
chat_choose_tool(struct chat_request *request, const char *name)
{
	const json_t *tool;
	size_t i;

	json_array_foreach(json_object_get(request->to, "tools"), i, tool)
		if (strcmp(chat_word(json_object_get(tool, "function"),
		    "name"), name) == 0) {
			json_object_set_new(request->to, "tool_choice",
			    json_pack("{s:s, s:{s:s}}", "type", "function",
			    "function", "name", name));
			return;
		}
	chat_wrong(request, "tool_choice: tools has no such function");
}

/* For "none", remove the tools, since some servers ignore tool_choice. */
void
chat_choose(struct chat_request *request, const char *word)
{
	if (strcmp(word, "none") == 0)
		json_object_del(request->to, "tools");
	else if (json_object_get(request->to, "tools") != NULL)
		json_object_set_new(request->to, "tool_choice",
		    json_string(word));
	else if (strcmp(word, "required") == 0)
		chat_wrong(request, "tool_choice: tools has no function");
}

void
chat_think(struct chat_request *request, bool thinks)
{
	json_object_set_new(request->to, "chat_template_kwargs",
	    json_pack("{s:b}", "enable_thinking", thinks));
}
