/* Translates llama-server's embeddings to Ollama's format; see ollama.h. */

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include <jansson.h>

#include "lib/json_get.h"
#include "router/protocol/json_index.h"
#include "router/translate/ollama.h"

/* Parse the next element as a number.  Returns false if there is none. */
static bool
next_number(struct json_scan *scan, double *number)
{
	struct json_part none, value;
	char text[64], *end;

	if (json_scan_next(scan, &none, &value) != 1 ||
	    value.length >= sizeof(text))
		return false;
	snprintf(text, sizeof(text), "%.*s", (int)value.length, value.at);
	*number = strtod(text, &end);
	return end != text;
}

/* Truncate a vector and normalize it to length 1 again. */
static void
add_truncated(struct json_writer *to, struct json_part vector,
    size_t dimensions)
{
	struct json_scan scan;
	double number, sum = 0;
	char text[32];
	size_t i;

	if (json_scan_begin(&scan, vector, '[') == 0)
		for (i = 0; i < dimensions && next_number(&scan, &number); i++)
			sum += number * number;
	json_writer_text(to, "[");
	if (json_scan_begin(&scan, vector, '[') == 0)
		for (i = 0; i < dimensions && next_number(&scan, &number);
		    i++) {
			snprintf(text, sizeof(text), "%s%.9g",
			    i > 0 ? "," : "", sum > 0 ? number / sqrt(sum) : 0);
			json_writer_text(to, text);
		}
	json_writer_text(to, "]");
}

static bool
is_longer(struct json_part vector, size_t dimensions)
{
	struct json_part value;
	size_t count = 0;

	JSON_EACH(value, vector)
		if (++count > dimensions)
			return true;
	return false;
}

/*
 * Copy the vector of one "data" element verbatim.  Parsing and printing a
 * million numbers would block the loop.
 */
static void
add_vector(struct json_writer *to, struct json_part row, size_t dimensions)
{
	static const char *const names[] = { "embedding" };
	struct json_part vector = { NULL, 0 };

	if (json_members(row, names, &vector, 1, NULL) != 0 ||
	    vector.at == NULL)
		json_writer_text(to, "null");
	else if (dimensions > 0 && is_longer(vector, dimensions))
		add_truncated(to, vector, dimensions);
	else
		json_writer_add(to, vector.at, vector.length);
}

static void
add_vectors(struct json_writer *to, struct json_part data,
    const struct vectors_wanted *wanted)
{
	struct json_part row;
	size_t count = 0;

	JSON_EACH(row, data) {
		if (count++ > 0)
			json_writer_text(to, ",");
		add_vector(to, row, wanted->dimensions);
		if (wanted->one)
			break;
	}
}

static int64_t
prompt_tokens(struct json_part usage)
{
	json_t *root = usage.at == NULL ? NULL : json_loadb(usage.at,
	    usage.length, 0, NULL);
	int64_t tokens = json_get_integer(root, "prompt_tokens");

	json_decref(root);
	return tokens;
}

bool
translate_vectors(struct json_writer *to, struct json_part response,
    const struct vectors_wanted *wanted)
{
	static const char *const names[] = { "data", "usage" };
	struct json_part parts[2] = { { NULL, 0 }, { NULL, 0 } };

	if (json_members(response, names, parts, 2, NULL) != 0 ||
	    parts[0].at == NULL || json_part_empty(parts[0], '['))
		return false;
	if (wanted->one) {
		json_writer_text(to, "{\"embedding\":");
		if (wanted->none)
			json_writer_text(to, "[]");
		else
			add_vectors(to, parts[0], wanted);
		json_writer_text(to, "}");
		return true;
	}
	json_template(to, "{'model':%s,'embeddings':[", wanted->model);
	if (wanted->none) {
		json_writer_text(to, "]}");
		return true;
	}
	add_vectors(to, parts[0], wanted);
	json_template(to, "],'total_duration':");
	json_writer_integer(to, wanted->took_ns);
	json_template(to, ",'load_duration':0,'prompt_eval_count':");
	json_writer_integer(to, prompt_tokens(parts[1]));
	json_writer_text(to, "}");
	return true;
}
