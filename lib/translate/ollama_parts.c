/*
 * Translates the parts of a response other than text to Ollama's format: tool
 * calls, log probabilities, the final statistics and vectors.  See ollama.h.
 */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include <jansson.h>

#include "lib/json_get.h"
#include "lib/str.h"
#include "protocol/json_index.h"
#include "translate/chat.h"
#include "translate/ollama.h"

/* Return the call that a fragment continues, or NULL if it starts a new one. */
static json_t *
find_call(const json_t *calls, json_int_t index, const json_t *part)
{
	size_t count = json_array_size(calls);
	json_t *call;

	while (count > 0 && json_get_integer(json_array_get(calls, count - 1),
	    "index") != index)
		count--;
	if (count == 0)
		return NULL;
	call = json_array_get(calls, count - 1);
	return chat_is_other_call(part, json_object_get(call, "id")) ? NULL :
	    call;
}

void
translate_call_part(json_t *calls, const json_t *part)
{
	json_int_t index = json_get_integer(part, "index");
	size_t count = json_array_size(calls);
	const json_t *function = json_object_get(part, "function");
	json_t *id = json_object_get(part, "id");
	json_t *name = json_object_get(function, "name");
	json_t *more = json_object_get(function, "arguments");
	json_t *call = find_call(calls, index, part);

	if (call == NULL) {
		json_array_append_new(calls, json_pack("{s:I, s:s, s:[]}",
		    "index", index, "name", "", "pieces"));
		call = json_array_get(calls, count);
	}
	if (json_string_length(id) > 0)
		json_object_set(call, "id", id);
	/* Some servers send an empty name with every later fragment. */
	if (json_string_length(name) > 0)
		json_object_set(call, "name", name);
	if (json_string_length(more) > 0)
		json_array_append(json_object_get(call, "pieces"), more);
}

static json_t *
join_pieces(const json_t *pieces)
{
	struct json_writer text = { 0 };
	json_t *piece, *joined;
	size_t i;

	json_array_foreach(pieces, i, piece)
		json_writer_add(&text, json_string_value(piece),
		    json_string_length(piece));
	joined = json_stringn(text.length == 0 ? "" : text.bytes, text.length);
	json_writer_free(&text);
	return joined;
}

json_t *
translate_calls(const json_t *calls)
{
	json_t *list, *call;
	size_t i;

	if (json_array_size(calls) == 0)
		return NULL;
	list = json_array();
	json_array_foreach(calls, i, call)
		json_array_append_new(list, json_pack(
		    "{s:O*, s:{s:I, s:O, s:o}}", "id",
		    json_object_get(call, "id"), "function", "index",
		    (json_int_t)i, "name", json_object_get(call, "name"),
		    "arguments", join_pieces(json_object_get(call, "pieces"))));
	return list;
}

static json_t *
logprob_of(const json_t *token)
{
	return json_pack("{s:O*, s:O*, s:O*}", "token",
	    json_object_get(token, "token"), "logprob",
	    json_object_get(token, "logprob"), "bytes",
	    json_object_get(token, "bytes"));
}

/* Convert the parallel lists of /v1/completions to the form of a chat. */
static json_t *
join_logprobs(const json_t *reported)
{
	json_t *tokens = json_array(), *token, *top, *others, *value;
	const char *text;
	size_t i, at;

	json_array_foreach(json_object_get(reported, "tokens"), i, token) {
		top = json_array_get(json_object_get(reported, "top_logprobs"),
		    i);
		others = json_array();
		/* The sampled token is listed first, even if it is unlikely. */
		json_object_foreach(top, text, value) {
			at = json_array_size(others);
			while (at > 0 && json_number_value(value) >
			    json_number_value(json_object_get(json_array_get(
			    others, at - 1), "logprob")))
				at--;
			json_array_insert_new(others, at, json_pack(
			    "{s:s, s:O}", "token", text, "logprob", value));
		}
		json_array_append_new(tokens, json_pack("{s:O, s:O*, s:o}",
		    "token", token, "logprob", json_array_get(json_object_get(
		    reported, "token_logprobs"), i), "top_logprobs", others));
	}
	return tokens;
}

void
translate_logprobs(json_t *logprobs, const json_t *reported, size_t top_count)
{
	json_t *tokens = json_incref(json_object_get(reported, "content"));
	const json_t *token, *other;
	json_t *entry, *list;
	size_t i, k;

	if (tokens == NULL)
		tokens = join_logprobs(reported);
	json_array_foreach(tokens, i, token) {
		entry = logprob_of(token);
		list = json_array();
		json_array_foreach(json_object_get(token, "top_logprobs"), k,
		    other)
			if (k < top_count)
				json_array_append_new(list, logprob_of(other));
		if (json_array_size(list) > 0)
			json_object_set(entry, "top_logprobs", list);
		json_decref(list);
		json_array_append_new(logprobs, entry);
	}
	json_decref(tokens);
}

void
translate_record_stats(struct response_stats *stats, const json_t *event)
{
	const json_t *usage = json_object_get(event, "usage");
	const json_t *timings = json_object_get(event, "timings");

	if (json_is_object(usage)) {
		stats->prompt_tokens = json_get_integer(usage, "prompt_tokens");
		stats->answer_tokens =
		    json_get_integer(usage, "completion_tokens");
	}
	if (timings != NULL) {
		stats->prompt_ms = json_number_value(json_object_get(
		    timings, "prompt_ms"));
		stats->answer_ms = json_number_value(json_object_get(
		    timings, "predicted_ms"));
	}
}

static void
add_time(json_t *object, const char *name, double ms)
{
	json_object_set_new(object, name, json_integer((json_int_t)(ms * 1e6)));
}

/* Clients divide by the durations, so unknown ones are omitted. */
void
translate_add_stats(json_t *object, const struct response_stats *stats)
{
	double prompt_ms = stats->prompt_ms, answer_ms = stats->answer_ms;

	json_object_set_new(object, "prompt_eval_count",
	    json_integer(stats->prompt_tokens));
	json_object_set_new(object, "eval_count",
	    json_integer(stats->answer_tokens));
	if (answer_ms <= 0)
		return;
	add_time(object, "total_duration", prompt_ms + answer_ms);
	add_time(object, "load_duration", 0);
	add_time(object, "prompt_eval_duration", prompt_ms);
	add_time(object, "eval_duration", answer_ms);
}

/* Parse the next element as a number.  Returns false if there is none. */
static bool
next_number(struct json_scan *scan, double *number)
{
	struct json_part none, value;
	char text[64], *end;

	if (json_scan_next(scan, &none, &value) != 1 ||
	    value.length >= sizeof(text))
		return false;
	str_setf(text, sizeof(text), "%.*s", (int)value.length, value.at);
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
			str_setf(text, sizeof(text), "%s%.9g", i > 0 ? "," : "",
			    sum > 0 ? number / sqrt(sum) : 0);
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
