#include "lib/util.h"
#include "router/translate/ollama_options.h"

#include <stdbool.h>
#include <stdint.h>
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
 * to is llama-server's name for the option, or NULL if it is fixed at startup.
 * wrong is Ollama's type error, or NULL if Ollama has dropped the option.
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
is_words(const json_t *value)
{
	const json_t *word;
	size_t i;

	json_array_foreach(value, i, word)
		if (!json_is_string(word))
			return false;
	return json_is_array(value);
}

static bool
has_type(const json_t *value, enum type type)
{
	switch (type) {
	case SWITCH:
		return json_is_boolean(value);
	case WORDS:
		return is_words(value);
	default:
		return json_is_number(value);
	}
}

/* Truncate the fraction, as Ollama does. */
static json_int_t
whole_number(const json_t *value)
{
	double number = json_number_value(value);

	return number > MOST ? MOST : number < -MOST ? -MOST :
	    (json_int_t)number;
}

static void
add_option(json_t *to, const char *name, enum type type, json_t *value)
{
	json_int_t number = whole_number(value);

	if (type != INTEGER)
		json_object_set(to, name, value);
	/* Both 0 and -1 mean no token limit. */
	else if (number > 0 || strcmp(name, "max_tokens") != 0)
		json_object_set_new(to, name, json_integer(number));
}

const char *
translate_options(json_t *to, const json_t *from)
{
	json_t *value;
	size_t i;

	for (i = 0; i < ARRAY_SIZE(options); i++) {
		value = json_object_get(from, options[i].from);
		if (value == NULL || json_is_null(value))
			continue;
		if (has_type(value, options[i].type)) {
			if (options[i].to != NULL)
				add_option(to, options[i].to, options[i].type,
				    value);
		} else if (options[i].wrong != NULL)
			return options[i].wrong;
	}
	return NULL;
}

/*
 * format is "json" or a schema.  llama-server treats json_object without a
 * schema as free text.
 */
const char *
translate_format(json_t *to, json_t *format)
{
	const char *word = json_string_value(format);

	if (json_is_object(format))
		json_object_set_new(to, "response_format", json_pack(
		    "{s:s, s:{s:s, s:b, s:O}}", "type", "json_schema",
		    "json_schema", "name", "answer", "strict", 1, "schema",
		    format));
	else if (word != NULL && strcmp(word, "json") == 0)
		json_object_set_new(to, "response_format", json_pack(
		    "{s:s, s:{s:s}}", "type", "json_object", "schema",
		    "type", "object"));
	else if (format != NULL && !json_is_null(format) &&
	    (word == NULL || word[0] != '\0'))
		return "invalid format; expected \"json\" or a valid JSON "
		    "Schema object";
	return NULL;
}
