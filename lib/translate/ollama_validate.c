/*
 * Validates the member types of an Ollama request, with Ollama's own error
 * messages.  Like Ollama, it ignores unknown members.
 *
 * Source: the responses of Ollama 0.24 to each of these mistakes.
 */
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "lib/util.h"
#include "translate/ollama.h"

/*
 * JSON types, in the order of the messages in FIELD().  null is always
 * accepted.
 */
enum kind {
	KIND_OBJECT,
	KIND_ARRAY,
	KIND_STRING,
	KIND_NUMBER,
	KIND_BOOL,
	KINDS
};

#define OBJECT	(1U << KIND_OBJECT)
#define ARRAY	(1U << KIND_ARRAY)
#define TEXT	(1U << KIND_STRING)
#define NUMBER	(1U << KIND_NUMBER)
#define FLAG	(1U << KIND_BOOL)

struct form_field {
	const char		*name;	/* NULL for an array element */
	unsigned int		 takes;
	const char		*wrong[KINDS];
	/*
	 * For an object, its members, up to an entry without a type.  For an
	 * array, the type of its elements.
	 */
	const struct form_field	*inside;
	const char		*(*check)(struct json_part value);
};

#define WRONG(kind, place, type)					\
	"json: cannot unmarshal " kind " into Go struct field " place	\
	" of type " type
#define WRONGS(place, type) {						\
	WRONG("object", place, type), WRONG("array", place, type),	\
	WRONG("string", place, type), WRONG("number", place, type),	\
	WRONG("bool", place, type) }
#define FIELD(owner, name, takes, type)					\
	{ name, takes, WRONGS(owner "." name, type), NULL, NULL }
#define FIELD_OF(owner, name, takes, type, inside)			\
	{ name, takes, WRONGS(owner "." name, type), inside, NULL }
#define ELEMENT(place, takes, type, inside, check)			\
	{ NULL, takes, WRONGS(place, type), inside, check }
#define END	{ 0 }

#define MAP	"map[string]interface {}"
#define IMAGES	"[]api.ImageData"

/* Validate base64, ignoring line breaks. */
static const char *
check_image(struct json_part image)
{
	static const char wrong[] = "illegal base64 data";
	const char *at, *end = image.at + image.length - 1;
	size_t count = 0, ends = 0, length;
	char c[5], escape[8] = "\"";

	for (at = image.at + 1; at < end; at += length) {
		length = *at != '\\' ? 1 : at[1] == 'u' ? 6 : 2;
		c[0] = *at;
		if (length > 1) {
			memcpy(escape + 1, at, length);
			if (json_part_text((struct json_part){ escape,
			    length + 2 }, c, sizeof(c)) != 1)
				return wrong;
		}
		if (*c == '\r' || *c == '\n')
			continue;
		count++;
		if (*c == '=')
			ends++;
		else if (ends > 0 || !((*c >= 'a' && *c <= 'z') ||
		    (*c >= 'A' && *c <= 'Z') || (*c >= '0' && *c <= '9') ||
		    *c == '+' || *c == '/'))
			return wrong;
	}
	return count % 4 != 0 || ends > 2 ? wrong : NULL;
}

/* Match a Go duration such as "1h30m" or "-1s".  Only "0" needs no unit. */
static bool
is_duration(const char *text)
{
	static const char *const units[] = { "ns", "us", "µs", "μs", "ms",
		"s", "m", "h" };
	size_t i, digits;

	text += *text == '-' || *text == '+';
	if (strcmp(text, "0") == 0)
		return true;
	do {
		digits = strspn(text, "0123456789.");
		if (strcspn(text, "0123456789") >= digits)
			return false;
		text += digits;
		for (i = 0; i < ARRAY_SIZE(units); i++)
			if (strncmp(text, units[i], strlen(units[i])) == 0 &&
			    strchr("0123456789.", text[strlen(units[i])]) !=
			    NULL)
				break;
		if (i == ARRAY_SIZE(units))
			return false;
		text += strlen(units[i]);
	} while (*text != '\0');
	return true;
}

static const char *
check_keep_alive(struct json_part value)
{
	char text[64];

	return value.at[0] == '"' && (json_part_text(value, text,
	    sizeof(text)) < 0 || !is_duration(text)) ?
	    "time: invalid duration of keep_alive" : NULL;
}

#define THINK	"(\"high\", \"medium\", \"low\", \"max\", true, or false)"

static const char *
check_think(struct json_part value)
{
	static const char *const levels[] = { "high", "medium", "low",
		"max" };
	size_t i;

	if (value.at[0] != '"')
		return NULL;
	for (i = 0; i < ARRAY_SIZE(levels); i++)
		if (json_part_is(value, levels[i]))
			return NULL;
	return "invalid think value (must be \"high\", \"medium\", \"low\", "
	    "\"max\", true, or false)";
}

static const char *
check_input(struct json_part value)
{
	struct json_part text;

	JSON_EACH(text, value)
		if (text.at[0] != '"')
			return "invalid input type";
	return NULL;
}

static const char *
check_top_logprobs(struct json_part value)
{
	return strtod(value.at, NULL) < 0 || strtod(value.at, NULL) > 20 ?
	    "top_logprobs must be between 0 and 20" : NULL;
}

#define KEEP_ALIVE							\
	{ "keep_alive", TEXT | NUMBER, {				\
	    "Unsupported type: 'map[string]interface {}'",		\
	    "Unsupported type: '[]interface {}'", NULL, NULL,		\
	    "Unsupported type: 'bool'" }, NULL, check_keep_alive }
#define THINKS								\
	{ "think", TEXT | FLAG, {					\
	    "think must be a boolean or string " THINK,			\
	    "think must be a boolean or string " THINK, NULL,		\
	    "think must be a boolean or string " THINK, NULL }, NULL,	\
	    check_think }

static const struct form_field
    image = ELEMENT("GenerateRequest.images", TEXT, "api.ImageData", NULL,
	check_image),
    context = ELEMENT("GenerateRequest.context", NUMBER, "int", NULL, NULL),
    message_image = ELEMENT("ChatRequest.messages.images", TEXT,
	"api.ImageData", NULL, check_image);

/* The members that generate and chat requests share. */
#define GENERATION(owner)						\
	FIELD(owner, "model", TEXT, "string"),				\
	FIELD(owner, "stream", FLAG, "bool"),				\
	FIELD(owner, "options", OBJECT, MAP),				\
	FIELD(owner, "truncate", FLAG, "bool"),				\
	FIELD(owner, "shift", FLAG, "bool"),				\
	FIELD(owner, "logprobs", FLAG, "bool"),				\
	{ "top_logprobs", NUMBER, WRONGS(owner ".top_logprobs", "int"),	\
	    NULL, check_top_logprobs },					\
	{ "format", OBJECT | ARRAY | TEXT | NUMBER | FLAG, { NULL },	\
	    NULL, NULL },						\
	KEEP_ALIVE, THINKS

#define CALL	"ChatRequest.messages.tool_calls"
static const struct form_field call_function[] = {
	FIELD(CALL ".function", "name", TEXT, "string"),
	FIELD(CALL ".function", "index", NUMBER, "int"),
	FIELD(CALL ".function", "arguments", OBJECT,
	    "api.ToolCallFunctionArguments"),
	END
};
static const struct form_field call_members[] = {
	FIELD(CALL, "id", TEXT, "string"),
	FIELD_OF(CALL, "function", OBJECT, "api.ToolCallFunction",
	    call_function),
	END
};
static const struct form_field call = ELEMENT(CALL, OBJECT, "api.ToolCall",
    call_members, NULL);

#define MESSAGE	"ChatRequest.messages"
static const struct form_field message_members[] = {
	FIELD(MESSAGE, "role", TEXT, "string"),
	FIELD(MESSAGE, "content", TEXT, "string"),
	FIELD(MESSAGE, "thinking", TEXT, "string"),
	FIELD(MESSAGE, "tool_name", TEXT, "string"),
	FIELD(MESSAGE, "tool_call_id", TEXT, "string"),
	FIELD_OF(MESSAGE, "images", ARRAY, IMAGES, &message_image),
	FIELD_OF(MESSAGE, "tool_calls", ARRAY, "[]api.ToolCall", &call),
	END
};
static const struct form_field message = ELEMENT(MESSAGE, OBJECT, "api.Alias",
    message_members, NULL);

#define TOOL	"ToolFunction.tools.function"
static const struct form_field tool_function[] = {
	FIELD(TOOL, "name", TEXT, "string"),
	FIELD(TOOL, "description", TEXT, "string"),
	FIELD(TOOL, "parameters", OBJECT, "api.ToolFunctionParameters"),
	END
};
static const struct form_field tool_members[] = {
	FIELD("ChatRequest.tools", "type", TEXT, "string"),
	FIELD_OF("ChatRequest.tools", "function", OBJECT, "api.ToolFunction",
	    tool_function),
	END
};
static const struct form_field tool = ELEMENT("ChatRequest.tools", OBJECT,
    "api.Tool", tool_members, NULL);

static const struct form_field generate[] = {
	GENERATION("GenerateRequest"),
	FIELD("GenerateRequest", "prompt", TEXT, "string"),
	FIELD("GenerateRequest", "suffix", TEXT, "string"),
	FIELD("GenerateRequest", "system", TEXT, "string"),
	FIELD("GenerateRequest", "template", TEXT, "string"),
	FIELD("GenerateRequest", "raw", FLAG, "bool"),
	FIELD_OF("GenerateRequest", "images", ARRAY, IMAGES, &image),
	FIELD_OF("GenerateRequest", "context", ARRAY, "[]int", &context),
	END
};

static const struct form_field chat[] = {
	GENERATION("ChatRequest"),
	FIELD_OF("ChatRequest", "messages", ARRAY, "[]api.Message", &message),
	FIELD_OF("ChatRequest", "tools", ARRAY, "api.Tools", &tool),
	END
};

static const struct form_field embed[] = {
	FIELD("EmbedRequest", "model", TEXT, "string"),
	FIELD("EmbedRequest", "options", OBJECT, MAP),
	FIELD("EmbedRequest", "truncate", FLAG, "bool"),
	FIELD("EmbedRequest", "dimensions", NUMBER, "int"),
	{ "input", TEXT | ARRAY, { "invalid input type", NULL, NULL,
	    "invalid input type", "invalid input type" }, NULL, check_input },
	KEEP_ALIVE,
	END
};

static const struct form_field embeddings[] = {
	FIELD("EmbeddingRequest", "model", TEXT, "string"),
	FIELD("EmbeddingRequest", "options", OBJECT, MAP),
	FIELD("EmbeddingRequest", "prompt", TEXT, "string"),
	KEEP_ALIVE,
	END
};

static const struct form_field show[] = {
	FIELD("ShowRequest", "model", TEXT, "string"),
	FIELD("ShowRequest", "name", TEXT, "string"),
	FIELD("ShowRequest", "system", TEXT, "string"),
	FIELD("ShowRequest", "template", TEXT, "string"),
	FIELD("ShowRequest", "verbose", FLAG, "bool"),
	FIELD("ShowRequest", "options", OBJECT, MAP),
	END
};

static const struct form_field *const forms[] = {
	[FORM_GENERATE] = generate,
	[FORM_CHAT] = chat,
	[FORM_EMBED] = embed,
	[FORM_EMBEDDINGS] = embeddings,
	[FORM_SHOW] = show,
};

static enum kind
kind_of(struct json_part value)
{
	switch (value.at[0]) {
	case '{':
		return KIND_OBJECT;
	case '[':
		return KIND_ARRAY;
	case '"':
		return KIND_STRING;
	case 't':
	case 'f':
		return KIND_BOOL;
	default:
		return KIND_NUMBER;
	}
}

static const char *check(const struct form_field *field,
	    struct json_part value);

static const char *
check_members(const struct form_field *fields, struct json_part object)
{
	const struct form_field *field;
	struct json_part key, value;
	struct json_scan scan;
	const char *wrong = NULL;
	char name[32];

	(void)json_scan_begin(&scan, object, '{');
	while (wrong == NULL && json_scan_next(&scan, &key, &value) > 0) {
		if (json_part_text(key, name, sizeof(name)) < 0)
			continue;
		for (field = fields; field->takes != 0; field++)
			if (strcasecmp(name, field->name) == 0)
				wrong = check(field, value);
	}
	return wrong;
}

/* Validate a value. The nesting of the field tables bounds the recursion. */
static const char *
check(const struct form_field *field, struct json_part value)
{
	const char *wrong = NULL;
	struct json_part element;

	if (json_part_none(value))
		return NULL;
	if ((field->takes & 1U << kind_of(value)) == 0)
		return field->wrong[kind_of(value)];
	if (field->check != NULL)
		return field->check(value);
	if (field->inside == NULL)
		return NULL;
	if (value.at[0] == '{')
		return check_members(field->inside, value);
	JSON_EACH(element, value) {
		wrong = check(field->inside, element);
		if (wrong != NULL)
			break;
	}
	return wrong;
}

const char *
translate_validate(enum request_form form, struct json_part request)
{
	return check_members(forms[form], request);
}
