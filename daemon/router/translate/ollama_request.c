#include "router/translate/ollama_request.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "router/translate/ollama_options.h"

/* Ollama's images are plain base64, and OpenAI's are URLs. */
static json_t *
image_part(const json_t *image)
{
	const char *data = json_string_value(image), *type = "png";

	if (data == NULL)
		return NULL;
	if (strncmp(data, "/9j/", 4) == 0)
		type = "jpeg";
	else if (strncmp(data, "UklG", 4) == 0)
		type = "webp";
	return json_pack("{s:s, s:{s:o}}", "type", "image_url", "image_url",
	    "url", json_sprintf("data:image/%s;base64,%s", type, data));
}

/* Return the named text, or a list of that text and the images. */
static json_t *
content_of(const json_t *from, const char *name)
{
	json_t *text = json_object_get(from, name), *parts, *image;
	json_t *images = json_object_get(from, "images");
	size_t i;

	text = json_is_string(text) ? json_incref(text) : json_string("");
	if (json_array_size(images) == 0)
		return text;
	parts = json_pack("[{s:s, s:o}]", "type", "text", "text", text);
	json_array_foreach(images, i, image)
		if (json_is_string(image))
			json_array_append_new(parts, image_part(image));
	return parts;
}

/*
 * Tool arguments are an object for Ollama but a string for OpenAI, which also
 * identifies calls by id.  open receives the calls that await a result.
 */
static json_t *
calls_of(const json_t *calls, json_t *open)
{
	json_t *list = json_array(), *call, *function, *id;
	char *arguments;
	size_t i;

	json_array_clear(open);
	json_array_foreach(calls, i, call) {
		function = json_object_get(call, "function");
		id = json_object_get(call, "id");
		id = json_string_length(id) > 0 ? json_incref(id) :
		    json_sprintf("call_%zu", i);
		arguments = json_dumps(json_object_get(function, "arguments"),
		    JSON_COMPACT);
		json_array_append_new(list, json_pack(
		    "{s:O, s:s, s:{s:s?, s:s}}", "id", id, "type", "function",
		    "function", "name", json_string_value(json_object_get(
		    function, "name")), "arguments", arguments != NULL ?
		    arguments : "{}"));
		json_array_append_new(open, json_pack("{s:o, s:O*}", "id", id,
		    "name", json_object_get(function, "name")));
		free(arguments);
	}
	return list;
}

/*
 * Match a tool result to a call by id, or else take the first open call with
 * the same name, or else the first open call.
 */
static json_t *
answered_call(const json_t *from, json_t *open)
{
	const json_t *given = json_object_get(from, "tool_call_id");
	const json_t *name = json_object_get(from, "tool_name"), *call;
	size_t i, found = 0;
	json_t *id;

	json_array_foreach(open, i, call)
		if (json_string_length(given) > 0 ?
		    json_equal(json_object_get(call, "id"), given) :
		    json_string_length(name) > 0 &&
		    json_equal(json_object_get(call, "name"), name)) {
			found = i;
			break;
		}
	id = json_string_length(given) > 0 ? json_copy((json_t *)given) :
	    json_incref(json_object_get(json_array_get(open, found), "id"));
	json_array_remove(open, found);
	return id != NULL ? id : json_string("call_0");
}

/* Ollama ignores the case of a role. */
static json_t *
role_of(const json_t *from)
{
	const char *role = json_string_value(json_object_get(from, "role"));
	char word[16];
	size_t i;

	if (role == NULL || strlen(role) >= sizeof(word))
		return json_string(role == NULL ? "" : role);
	for (i = 0; role[i] != '\0'; i++)
		word[i] = (char)tolower((unsigned char)role[i]);
	word[i] = '\0';
	return json_string(word);
}

static json_t *
message_of(const json_t *from, json_t *open)
{
	const json_t *calls = json_object_get(from, "tool_calls");
	json_t *thinking = json_object_get(from, "thinking");
	json_t *name = json_object_get(from, "tool_name");
	json_t *to = json_pack("{s:o, s:o}", "role", role_of(from), "content",
	    content_of(from, "content"));

	if (json_string_length(thinking) > 0)
		json_object_set(to, "reasoning_content", thinking);
	if (json_array_size(calls) > 0)
		json_object_set_new(to, "tool_calls", calls_of(calls, open));
	if (strcmp(json_string_value(json_object_get(to, "role")),
	    "tool") != 0)
		return to;
	json_object_set_new(to, "tool_call_id", answered_call(from, open));
	if (json_string_length(name) > 0)
		json_object_set(to, "name", name);
	return to;
}

static json_t *
messages_of(const json_t *from)
{
	json_t *messages = json_array(), *open = json_array(), *message;
	size_t i;

	json_array_foreach(json_object_get(from, "messages"), i, message)
		json_array_append_new(messages, message_of(message, open));
	json_decref(open);
	return messages;
}

/* Build the system message, if any, and the user message. */
static json_t *
prompt_messages(const json_t *from)
{
	json_t *system = json_object_get(from, "system");
	json_t *messages = json_array();

	if (json_string_length(system) > 0)
		json_array_append_new(messages, json_pack("{s:s, s:O}",
		    "role", "system", "content", system));
	json_array_append_new(messages, json_pack("{s:s, s:o}", "role",
	    "user", "content", content_of(from, "prompt")));
	return messages;
}

/* A template uses one of the two options and ignores the other. */
static void
add_thinking(json_t *to, const json_t *think)
{
	if (json_is_boolean(think))
		json_object_set_new(to, "chat_template_kwargs",
		    json_pack("{s:b}", "enable_thinking",
		    json_is_true(think)));
	else if (json_is_string(think))
		json_object_set_new(to, "chat_template_kwargs",
		    json_pack("{s:b, s:s}", "enable_thinking", 1,
		    "reasoning_effort", json_string_value(think)));
}

/*
 * Request log probabilities.  Outside a chat the option is a number, and 0
 * disables it.
 */
static void
add_logprobs(json_t *to, enum translated kind, const json_t *from)
{
	json_int_t others = (json_int_t)json_number_value(json_object_get(from,
	    "top_logprobs"));

	if (!json_is_true(json_object_get(from, "logprobs")))
		return;
	others = others > 0 ? others : 1;
	json_object_set_new(to, "logprobs", kind == TRANSLATED_TEXT ?
	    json_integer(others) : json_true());
	if (kind != TRANSLATED_TEXT)
		json_object_set_new(to, "top_logprobs", json_integer(others));
}

/* Ollama does not require a tool type, since there is only one. */
static json_t *
tools_of(const json_t *tools)
{
	json_t *list = json_array(), *tool, *typed;
	size_t i;

	json_array_foreach(tools, i, tool) {
		typed = json_copy(tool);
		if (json_string_length(json_object_get(tool, "type")) == 0)
			json_object_set_new(typed, "type",
			    json_string("function"));
		json_array_append_new(list, typed);
	}
	return list;
}

static const char *
add_generation(json_t *to, enum translated kind, const json_t *from)
{
	const json_t *tools = json_object_get(from, "tools");
	const char *wrong = translate_options(to, json_object_get(from,
	    "options"));

	if (wrong == NULL)
		wrong = translate_format(to, json_object_get(from, "format"));
	/* llama-server does not support logprobs in a stream with tools. */
	if (json_array_size(tools) > 0)
		json_object_set_new(to, "tools", tools_of(tools));
	else
		add_logprobs(to, kind, from);
	add_thinking(to, json_object_get(from, "think"));
	/* Always stream, so that the response is translated incrementally. */
	json_object_set_new(to, "stream", json_true());
	json_object_set_new(to, "stream_options", json_pack("{s:b}",
	    "include_usage", 1));
	return wrong;
}

static bool
has_text(const json_t *from, const char *name)
{
	return json_string_length(json_object_get(from, name)) > 0;
}

static const char *
find_unsupported(enum translated kind, const json_t *from)
{
	if (kind == TRANSLATED_TEXT && (has_text(from, "template") ||
	    has_text(from, "system") ||
	    json_array_size(json_object_get(from, "context")) > 0))
		return "raw mode does not support template, system, or "
		    "context";
	if (kind == TRANSLATED_TEXT &&
	    json_array_size(json_object_get(from, "images")) > 0)
		return "this model is served by a llama-server, which does not "
		    "support images in raw mode";
	if (kind != TRANSLATED_CHAT && (has_text(from, "suffix") ||
	    has_text(from, "template")))
		return "this model is served by a llama-server, which supports "
		    "neither suffix nor template";
	return NULL;
}

static const char *
add_vectors(json_t *to, enum translated kind, const json_t *from)
{
	json_t *none = json_object();
	const char *wrong = translate_options(none, json_object_get(from,
	    "options"));

	json_decref(none);
	/* The older endpoint returns vectors that are not normalized. */
	if (kind == TRANSLATED_VECTOR)
		json_object_set_new(to, "embd_normalize", json_integer(-1));
	json_object_set(to, "input", json_object_get(from,
	    kind == TRANSLATED_VECTORS ? "input" : "prompt"));
	return wrong;
}

bool
translate_is_empty(enum translated kind, const json_t *from)
{
	const json_t *input = json_object_get(from,
	    kind == TRANSLATED_CHAT ? "messages" :
	    kind == TRANSLATED_VECTORS ? "input" : "prompt");

	return json_string_length(input) == 0 && json_array_size(input) == 0;
}

json_t *
translate_empty(enum translated kind, const char *model)
{
	return kind >= TRANSLATED_VECTORS ?
	    json_pack("{s:s, s:s}", "model", model, "input", " ") :
	    json_pack("{s:s, s:s, s:i, s:b}", "model", model, "prompt", "",
	    "max_tokens", 0, "stream", 1);
}

json_t *
translate_request(enum translated kind, const json_t *from, const char *model,
    const char **why)
{
	json_t *to = json_pack("{s:s}", "model", model);

	*why = find_unsupported(kind, from);
	if (*why == NULL)
		*why = kind <= TRANSLATED_TEXT ?
		    add_generation(to, kind, from) :
		    add_vectors(to, kind, from);
	/* Put the long members last, for readers that see only the start. */
	if (kind == TRANSLATED_CHAT)
		json_object_set_new(to, "messages", messages_of(from));
	else if (kind == TRANSLATED_ANSWER)
		json_object_set_new(to, "messages", prompt_messages(from));
	else if (kind == TRANSLATED_TEXT)
		json_object_set(to, "prompt", json_object_get(from, "prompt"));
	if (*why == NULL && to != NULL)
		return to;
	json_decref(to);
	return NULL;
}
