/* Translates Ollama requests to OpenAI requests; see ollama.h. */
#include <ctype.h>
#include <math.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "lib/util.h"
#include "translate/ollama.h"

/* Results for calls beyond this many in one message need a tool_call_id. */
#define OPEN_CALLS_MAX	256

/* The tool calls that await a result.  One without an id has a number. */
struct open_calls {
	struct open_call {
		struct json_part	id, name;
		int			number;
	}	all[OPEN_CALLS_MAX];
	size_t	count;
	int	next_number;	/* unique within the request */
};

/* llama-server uses 32-bit integers. */
#define MOST	INT32_MAX

enum type {
	INTEGER,
	SEED,
	REAL,
	SWITCH,
	WORDS
};

/*
 * "to" is llama-server's name for the option, or NULL if it is fixed at
 * startup.  "wrong" is Ollama's type error, or NULL if Ollama has dropped the
 * option.
 */
#define OPTION(from, to, type, name)					\
	{ from, to, type, "option \"" from "\" must be of type " name }
#define FORMER(name, type)	{ name, name, type, NULL }

static const struct {
	const char	*from, *to;
	enum type	 type;
	const char	*wrong;
} options[] = {
	OPTION("num_predict", "max_tokens", INTEGER, "integer"),
	OPTION("num_keep", "n_keep", INTEGER, "integer"),
	OPTION("seed", "seed", SEED, "integer"),
	OPTION("top_k", "top_k", INTEGER, "integer"),
	OPTION("repeat_last_n", "repeat_last_n", INTEGER, "integer"),
	OPTION("temperature", "temperature", REAL, "float32"),
	OPTION("top_p", "top_p", REAL, "float32"),
	OPTION("min_p", "min_p", REAL, "float32"),
	OPTION("typical_p", "typical_p", REAL, "float32"),
	OPTION("repeat_penalty", "repeat_penalty", REAL, "float32"),
	OPTION("presence_penalty", "presence_penalty", REAL, "float32"),
	OPTION("frequency_penalty", "frequency_penalty", REAL, "float32"),
	OPTION("stop", "stop", WORDS, "array"),
	OPTION("num_ctx", NULL, INTEGER, "integer"),
	OPTION("num_batch", NULL, INTEGER, "integer"),
	OPTION("num_gpu", NULL, INTEGER, "integer"),
	OPTION("main_gpu", NULL, INTEGER, "integer"),
	OPTION("num_thread", NULL, INTEGER, "integer"),
	OPTION("use_mmap", NULL, SWITCH, "boolean"),
	FORMER("mirostat", INTEGER),
	FORMER("mirostat_tau", REAL),
	FORMER("mirostat_eta", REAL),
};

static bool
has_type(struct json_part value, enum type type)
{
	struct json_part word;

	switch (type) {
	case SWITCH:
		return value.at[0] == 't' || value.at[0] == 'f';
	case WORDS:
		JSON_EACH(word, value)
			if (word.at[0] != '"')
				return false;
		return value.at[0] == '[';
	default:
		return strchr("-0123456789", value.at[0]) != NULL;
	}
}

int
translate_integer(struct json_part value)
{
	double number = json_part_none(value) ? 0 : strtod(value.at, NULL);

	return number > MOST ? MOST : number < -MOST ? -MOST : (int)number;
}

/* Wrap a large seed around, because clamping would make all of them equal. */
static int
wrap_seed(struct json_part value)
{
	double number = strtod(value.at, NULL);

	return isfinite(number) ? (int)fmod(number, MOST + 1.0) : 0;
}

static void
add_option(struct chat_request *request, const char *name, enum type type,
    struct json_part value)
{
	if (type == SEED)
		chat_put(request, ",%s:%d", name, wrap_seed(value));
	else if (type != INTEGER)
		chat_put(request, ",%s:%v", name, value);
	/* Both 0 and -1 mean no token limit. */
	else if (translate_integer(value) > 0 ||
	    strcmp(name, "max_tokens") != 0)
		chat_put(request, ",%s:%d", name, translate_integer(value));
}

/* Check the types of the options, and optionally copy them to the request. */
static void
translate_options(struct chat_request *request, bool copy)
{
	struct json_part value;
	struct json_index from;
	size_t i;

	(void)json_index_build(&from, chat_get(request, "options"));
	for (i = 0; i < ARRAY_SIZE(options); i++) {
		value = json_index_exact(&from, options[i].from);
		if (json_part_none(value))
			continue;
		if (!has_type(value, options[i].type))
			chat_fail(request, options[i].wrong);
		else if (copy && options[i].to != NULL)
			add_option(request, options[i].to, options[i].type,
			    value);
	}
}

/*
 * The format is "json" or a schema.  llama-server treats json_object without a
 * schema as free text, and reads response_format only in a chat.
 */
static void
translate_format(struct chat_request *request, enum translated kind)
{
	const struct json_part format = chat_get(request, "format");

	if (kind == TRANSLATED_TEXT && json_part_starts(format, '{'))
		chat_put(request, ",'json_schema':%v", format);
	else if (kind == TRANSLATED_TEXT && json_part_is(format, "json"))
		chat_put(request, ",'json_schema':{'type':'object'}");
	if (json_part_starts(format, '{'))
		chat_put(request, ",'response_format':{'type':'json_schema',"
		    "'json_schema':{'name':'answer','strict':true,"
		    "'schema':%v}}", format);
	else if (json_part_is(format, "json"))
		chat_put(request, ",'response_format':{'type':'json_object',"
		    "'schema':{'type':'object'}}");
	else if (!json_part_none(format) && !json_part_is(format, ""))
		chat_fail(request, "invalid format; expected \"json\" or a "
		    "valid JSON Schema object");
}

/* Return the length of an escaped line break at a backslash, or 0. */
static size_t
measure_line_break(const char *at)
{
	if (at[1] == 'n' || at[1] == 'r')
		return 2;
	return strncasecmp(at, "\\u000a", 6) == 0 ||
	    strncasecmp(at, "\\u000d", 6) == 0 ? 6 : 0;
}

/*
 * Add validated base64 without its line breaks.  Ollama ignores them, but
 * llama-server stops decoding at the first one.
 */
static void
add_base64(struct chat_request *request, struct json_part text)
{
	const char *start = text.at + 1, *end = text.at + text.length - 1;
	const char *at = start;

	while ((at = memchr(at, '\\', (size_t)(end - at))) != NULL) {
		size_t skipped = measure_line_break(at);

		if (skipped == 0) {
			at += 2;
			continue;
		}
		chat_put(request, "%v",
		    (struct json_part){ start, (size_t)(at - start) });
		start = at += skipped;
	}
	chat_put(request, "%v",
	    (struct json_part){ start, (size_t)(end - start) });
}

/* Add an image, converting Ollama's plain base64 to a data URL. */
static void
add_image(struct chat_request *request, struct json_part image)
{
	chat_put(request, ",{'type':'image_url','image_url':{'url':'data:");
	if (strncmp(image.at, "\"/9j", 4) == 0 ||
	    strncmp(image.at, "\"\\/9j", 5) == 0)
		chat_put(request, "image/jpeg");
	else
		chat_put(request, strncmp(image.at, "\"UklG", 5) == 0 ?
		    "image/webp" : "image/png");
	chat_put(request, ";base64,");
	add_base64(request, image);
	chat_put(request, "'}}");
}

/* Add the named text, or a list of that text and the images. */
static void
add_content(struct chat_request *request, const struct json_index *from,
    const char *name)
{
	const struct json_part text = json_index_get(from, name),
	    images = json_index_get(from, "images");
	struct json_part image;

	if (!json_part_has_elements(images)) {
		chat_put(request, ",'content':'%c'", text);
		return;
	}
	chat_put(request, ",'content':[{'type':'text','text':'%c'}", text);
	JSON_EACH(image, images)
		if (json_part_starts(image, '"'))
			add_image(request, image);
	chat_put(request, "]");
}

static void
add_call_id(struct chat_request *request, const struct open_call *call)
{
	if (json_part_has_text(call->id))
		chat_put(request, "%v", call->id);
	else
		chat_put(request, "'call_%d'", call->number);
}

/*
 * Tool arguments are an object for Ollama but a string for OpenAI, which also
 * identifies calls by id.
 */
static void
add_calls(struct chat_request *request, struct json_part calls,
    struct open_calls *open)
{
	struct open_call call;
	struct json_part element, function, arguments;

	open->count = 0;
	chat_put(request, ",'tool_calls':[");
	JSON_EACH(element, calls) {
		function = json_part_get(element, "function");
		arguments = json_part_get(function, "arguments");
		call.number = open->next_number++;
		call.id = json_part_get(element, "id");
		call.name = json_part_get(function, "name");
		chat_put(request, "%,{'id':");
		add_call_id(request, &call);
		chat_put(request, ",'type':'function','function':{'name':'%c',"
		    "'arguments':'%q'}}", call.name, json_part_none(arguments) ?
		    (struct json_part){ "{}", 2 } : arguments);
		if (open->count < OPEN_CALLS_MAX)
			open->all[open->count++] = call;
	}
	chat_put(request, "]");
}

static bool
is_same(struct json_part one, struct json_part other)
{
	return json_part_has_text(one) && one.length == other.length &&
	    memcmp(one.at, other.at, one.length) == 0;
}

/*
 * Match a tool result to a call by id, or else take the first open call with
 * the same name, or else the first open call.
 */
static void
add_result(struct chat_request *request, const struct json_index *from,
    struct open_calls *open)
{
	struct open_call call = { json_index_get(from, "tool_call_id"),
		json_index_get(from, "tool_name"), 0 };
	const bool has_id = json_part_has_text(call.id);
	size_t i;

	for (i = 0; i < open->count; i++)
		if (has_id ? is_same(call.id, open->all[i].id) :
		    is_same(call.name, open->all[i].name))
			break;
	if (i == open->count)
		i = 0;
	chat_put(request, ",'tool_call_id':");
	add_call_id(request, has_id || open->count == 0 ? &call :
	    &open->all[i]);
	if (open->count > 0)
		memmove(&open->all[i], &open->all[i + 1],
		    (--open->count - i) * sizeof(call));
	if (json_part_has_text(call.name))
		chat_put(request, ",'name':%v", call.name);
}

static void
add_message(struct chat_request *request, const struct json_index *from,
    struct open_calls *open)
{
	const struct json_part role = json_index_get(from, "role"),
	    calls = json_index_get(from, "tool_calls"),
	    thinking = json_index_get(from, "thinking");
	char word[16], *at;

	/* Ollama ignores the case of a role. */
	if (json_part_text(role, word, sizeof(word)) < 0) {
		word[0] = '\0';
		chat_put(request, "%,{'role':'%c'", role);
	} else {
		for (at = word; *at != '\0'; at++)
			*at = (char)tolower((unsigned char)*at);
		chat_put(request, "%,{'role':%s", word);
	}
	add_content(request, from, "content");
	if (json_part_has_text(thinking))
		chat_put(request, ",'reasoning_content':%v", thinking);
	if (json_part_has_elements(calls))
		add_calls(request, calls, open);
	if (strcmp(word, "tool") == 0)
		add_result(request, from, open);
	chat_put(request, "}");
}

static void
add_messages(struct chat_request *request)
{
	struct open_calls open = { .count = 0 };
	struct json_part element;
	struct json_index message;

	chat_put(request, ",'messages':[");
	JSON_EACH(element, chat_get(request, "messages"))
		add_message(request, json_index_build(&message, element),
		    &open);
	chat_put(request, "]");
}

/* Add the system message, if any, and the user message. */
static void
add_prompt_messages(struct chat_request *request)
{
	const struct json_part system = chat_get(request, "system");

	chat_put(request, ",'messages':[");
	if (json_part_has_text(system))
		chat_put(request, "{'role':'system','content':%v},", system);
	chat_put(request, "{'role':'user'");
	add_content(request, request->from, "prompt");
	chat_put(request, "}]");
}

/* Translate "think" to chat template options. Templates ignore unknown ones. */
static void
add_thinking(struct chat_request *request, struct json_part think)
{
	if (json_part_starts(think, '"'))
		chat_put(request, ",'chat_template_kwargs':"
		    "{'enable_thinking':true,'reasoning_effort':%v}", think);
	else if (json_part_starts(think, 't') || json_part_starts(think, 'f'))
		chat_think(request, think.at[0] == 't');
}

/*
 * Request log probabilities.  Outside a chat the option is a number, and 0
 * disables it.
 */
static void
add_logprobs(struct chat_request *request, enum translated kind)
{
	int others = translate_integer(chat_get(request, "top_logprobs"));

	if (json_part_starts(chat_get(request, "logprobs"), 't'))
		chat_put(request, kind == TRANSLATED_TEXT ? ",'logprobs':%d" :
		    ",'logprobs':true,'top_logprobs':%d",
		    others > 0 ? others : 1);
}

/* Translate the tools. Ollama allows their type to be omitted. */
static void
add_tools(struct chat_request *request, struct json_part tools)
{
	static const struct chat_member function = { "function", "function" };
	struct json_part element, type;
	struct json_index tool;

	chat_put(request, ",'tools':[");
	JSON_EACH(element, tools) {
		if (json_part_none(element))
			continue;
		type = json_index_get(json_index_build(&tool, element), "type");
		chat_put(request, json_part_has_text(type) ? "%,{'type':%v" :
		    "%,{'type':'function'", type);
		chat_copy(request, &tool, &function, 1);
		chat_put(request, "}");
	}
	chat_put(request, "]");
}

static void
add_generation(struct chat_request *request, enum translated kind)
{
	const struct json_part tools = chat_get(request, "tools");

	translate_options(request, true);
	translate_format(request, kind);
	if (json_part_has_elements(tools))
		add_tools(request, tools);
	add_logprobs(request, kind);
	add_thinking(request, chat_get(request, "think"));
	/* Always stream, so that the response is translated incrementally. */
	chat_put(request,
	    ",'stream':true,'stream_options':{'include_usage':true}");
}

static bool
has_text(const struct json_index *from, const char *name)
{
	return json_part_has_text(json_index_get(from, name));
}

bool
translate_wants_thinking(const struct json_index *from)
{
	return has_text(from, "think") ||
	    json_part_starts(json_index_get(from, "think"), 't');
}

const char *
translate_find_unsupported(enum translated kind, const struct json_index *from)
{
	if (kind == TRANSLATED_TEXT && (has_text(from, "template") ||
	    has_text(from, "system") ||
	    json_part_has_elements(json_index_get(from, "context"))))
		return "raw mode does not support template, system, or "
		    "context";
	if (kind == TRANSLATED_TEXT &&
	    json_part_has_elements(json_index_get(from, "images")))
		return "the servers for this model do not support images in "
		    "raw mode";
	if (kind != TRANSLATED_CHAT && (has_text(from, "suffix") ||
	    has_text(from, "template")))
		return "the servers for this model support "
		    "neither suffix nor template";
	if (kind == TRANSLATED_ANSWER && has_text(from, "prompt") &&
	    json_part_has_elements(json_index_get(from, "context")))
		return "the servers for this model do not support context; "
		    "use /api/chat to continue a conversation";
	/* A translation is always streamed, where llama-server refuses this. */
	if (json_part_starts(json_index_get(from, "logprobs"), 't') &&
	    json_part_has_elements(json_index_get(from, "tools")))
		return "only Ollama returns logprobs together with tools in "
		    "this API; omit one of them";
	return NULL;
}

static struct json_part
input_of(enum translated kind, const struct json_index *from)
{
	return json_index_get(from, kind == TRANSLATED_CHAT ? "messages" :
	    kind == TRANSLATED_VECTORS ? "input" : "prompt");
}

bool
translate_is_empty(enum translated kind, const struct json_index *from)
{
	const struct json_part input = input_of(kind, from);

	return !json_part_has_text(input) && !json_part_has_elements(input);
}

char *
translate_request(struct chat_request *request, enum translated kind,
    const char *model)
{
	size_t after_model;

	request->why = translate_find_unsupported(kind, request->from);
	chat_put(request, "{'model':%s", model);
	after_model = request->to.length;
	if (kind <= TRANSLATED_TEXT)
		add_generation(request, kind);
	else
		translate_options(request, false);
	/* Put the long members last, for readers that see only the start. */
	if (translate_is_empty(kind, request->from)) {
		request->to.length = after_model;
		chat_put(request, kind >= TRANSLATED_VECTORS ? ",'input':' '" :
		    ",'prompt':'','max_tokens':0,'stream':true");
	} else if (kind == TRANSLATED_CHAT)
		add_messages(request);
	else if (kind == TRANSLATED_ANSWER)
		add_prompt_messages(request);
	else
		/* The older endpoint's vectors are not normalized. */
		chat_put(request, kind == TRANSLATED_TEXT ? ",'prompt':%v" :
		    kind == TRANSLATED_VECTORS ? ",'input':%v" :
		    ",'embd_normalize':-1,'input':%v",
		    input_of(kind, request->from));
	return chat_end(request);
}
