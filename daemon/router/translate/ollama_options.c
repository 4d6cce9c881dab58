#include "lib/util.h"
#include "router/translate/ollama_options.h"

#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

/* llama-server uses 32-bit integers. */
#define MOST	INT32_MAX

enum type {
	INTEGER,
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
	OPTION("seed", "seed", INTEGER, "integer"),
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

static void
add_option(struct chat_request *request, const char *name, enum type type,
    struct json_part value)
{
	if (type != INTEGER)
		chat_put(request, ",%s:%v", name, value);
	/* Both 0 and -1 mean no token limit. */
	else if (translate_integer(value) > 0 ||
	    strcmp(name, "max_tokens") != 0)
		chat_put(request, ",%s:%d", name, translate_integer(value));
}

void
translate_options(struct chat_request *request, bool copy)
{
	struct json_part value;
	struct json_index from;
	size_t i;

	(void)json_index_build(&from, chat_get(request, "options"));
	for (i = 0; i < ARRAY_SIZE(options); i++) {
		value = json_index_get(&from, options[i].from);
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
 * schema as free text.
 */
void
translate_format(struct chat_request *request)
{
	const struct json_part format = chat_get(request, "format");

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
