/* Rewrites a request according to a profile; see profile.h. */
#include <ctype.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/hash.h"
#include "lib/str.h"
#include "lib/util.h"
#include "replica/model_name.h"
#include "replica/name.h"
#include "translate/ollama.h"
#include "translate/profile.h"

/* The token limit of a raw prompt, if the model's context is unknown. */
#define LIMIT_DEFAULT		4096
/* The limit with which a prompt is tried that does not seem to fit. */
#define LIMIT_LEAST		16
/* An allowance for the special tokens that a server adds to a prompt. */
#define SPECIAL_TOKENS		8
/* Few texts have more bytes per token than this. */
#define TOKEN_BYTES_MOST	6
#define CALL_ID_LENGTH		9

#define EACH_MEMBER(key, value, object)					\
	for (struct json_scan scan = scan_object(object);		\
	    scan.at != NULL && json_scan_next(&scan, &(key), &(value)) > 0;)

struct rewrite {
	const struct adaptation		*adaptation;
	const struct amendments		*amendments;
	const struct server_profile	*profile;
	struct json_index		 from;
	struct json_writer		*to;
	char				 model[MODEL_ID_BYTES];
	bool				 chat;
};

static struct json_scan
scan_object(struct json_part object)
{
	struct json_scan scan = { 0 };

	if (object.at == NULL || json_scan_begin(&scan, object, '{') != 0)
		scan.at = NULL;
	return scan;
}

static struct json_part
part_of(const char *text)
{
	return (struct json_part){ text, strlen(text) };
}

static struct json_part
get_member(const struct rewrite *rewrite, const char *name)
{
	return json_index_exact(&rewrite->from, name);
}

static bool
is_refused(const struct rewrite *rewrite, const char *name)
{
	size_t i;

	for (i = 0; i < rewrite->amendments->refused_count; i++)
		if (strcmp(rewrite->amendments->refused[i], name) == 0)
			return true;
	return false;
}

static void
put_member(struct rewrite *rewrite, const char *name, struct json_part value)
{
	if (value.length > 0 && !is_refused(rewrite, name))
		json_template(rewrite->to, "%,%s:%v", name, value);
}

/* Add a member under a new name, unless the request has that name too. */
static void
put_renamed(struct rewrite *rewrite, const char *name, struct json_part value)
{
	if (get_member(rewrite, name).at == NULL)
		put_member(rewrite, name, value);
}

static const struct option_rule *
find_rule(const struct rewrite *rewrite, const char *name)
{
	static const struct option_rule unchanged;
	const struct option_rule *rule = rewrite->profile->options;

	for (; rule != NULL && rule->name != NULL; rule++)
		if (strcmp(rule->name, name) == 0 && (rule->models == NULL ||
		    (rewrite->chat &&
		    fnmatch(rule->models, rewrite->model, 0) == 0)))
			return rule;
	return &unchanged;
}

/* Return the nearest value in the rule's range, which may point to "text". */
static struct json_part
clamp_value(const struct option_rule *rule, struct json_part value, char *text,
    size_t size)
{
	char *end;
	double number = strtod(value.at, &end);

	if (rule->max <= rule->min || end == value.at ||
	    (number >= rule->min && number <= rule->max))
		return value;
	if (number < rule->min && rule->below != NULL)
		return part_of(rule->below);
	str_setf(text, size, "%g", number < rule->min ? rule->min : rule->max);
	return part_of(text);
}

static void
put_option(struct rewrite *rewrite, const char *name, struct json_part value)
{
	const struct option_rule *rule = find_rule(rewrite, name);
	char text[32];

	if (rule->drop)
		return;
	value = clamp_value(rule, value, text, sizeof(text));
	if (rule->to != NULL)
		put_renamed(rewrite, rule->to, value);
	else
		put_member(rewrite, name, value);
	if (rule->also != NULL)
		put_renamed(rewrite, rule->also, value);
}

/*
 * Estimate how many tokens fit after a raw prompt.  A short prompt is allowed a
 * token per byte, which is always enough.  That would waste much of the context
 * after a long one, so its size is underestimated until the server objects.
 */
static int64_t
estimate_free_tokens(int64_t context, struct json_part prompt)
{
	int64_t tokens = (int64_t)json_text_bytes(prompt);

	if (tokens > context / 32)
		tokens /= TOKEN_BYTES_MOST;
	return MAX(context - tokens - SPECIAL_TOKENS, LIMIT_LEAST);
}

/* Return the token limit to send, or 0 for none.  "limit" is the client's. */
static int64_t
choose_limit(const struct rewrite *rewrite, int64_t limit)
{
	const struct json_part prompt = get_member(rewrite, "prompt");
	int64_t context = rewrite->adaptation->context, max;

	if (rewrite->amendments->limit > 0 || rewrite->amendments->no_limit)
		return rewrite->amendments->limit;
	if (!rewrite->adaptation->translated || !rewrite->profile->needs_limit)
		return limit;
	/* A chat without a limit may fill the context. */
	if (prompt.at == NULL)
		return context > 0 && limit >= context ? 0 : limit;
	if (context == 0)
		return limit > 0 ? limit : LIMIT_DEFAULT;
	max = estimate_free_tokens(context, prompt);
	return limit > 0 ? MIN(limit, max) : max;
}

static void
put_limit(struct rewrite *rewrite)
{
	const char *name = "max_completion_tokens";
	struct json_part value;
	int64_t given, limit;

	if (json_part_none(get_member(rewrite, name)))
		name = "max_tokens";
	value = get_member(rewrite, name);
	given = translate_integer(value);
	limit = choose_limit(rewrite, given);
	if (rewrite->amendments->limit_name != NULL)
		name = rewrite->amendments->limit_name;
	else if (find_rule(rewrite, name)->to != NULL)
		name = find_rule(rewrite, name)->to;
	/* The server must reject an invalid limit instead of having none. */
	if (given == 0 && !json_part_none(value))
		put_member(rewrite, name, value);
	else if (limit > 0)
		json_template(rewrite->to, "%,%s:%d", name, (int)limit);
}

/* Servers refuse empty stop sequences, and some an empty list. */
static void
put_stops(struct rewrite *rewrite, struct json_part stops)
{
	struct json_part stop;
	unsigned int count = 0;

	JSON_EACH(stop, stops) {
		if (json_part_reads(stop, "\"\""))
			continue;
		json_template(rewrite->to, count++ == 0 ? "%,'stop':[%v" :
		    ",%v", stop);
	}
	if (count > 0)
		json_template(rewrite->to, "]");
}

/*
 * A provider accepts only a subset of JSON Schema as strict, in which no object
 * has additional properties.  It reports any other violation itself.
 */
static bool
can_be_strict(const struct rewrite *rewrite, struct json_part schema)
{
	if (rewrite->profile->host == NULL || !rewrite->adaptation->translated)
		return true;
	return !rewrite->amendments->loose_schema && json_part_starts(
	    json_part_get(schema, "additionalProperties"), 'f');
}

static bool
wants_any_json(const struct rewrite *rewrite)
{
	return json_part_is(json_part_get(get_member(rewrite,
	    "response_format"), "type"), "json_object");
}

static void
put_format(struct rewrite *rewrite, struct json_part format)
{
	const struct json_part named = json_part_get(format, "json_schema");
	const enum json_mode mode = rewrite->profile->json;
	struct json_writer *to = rewrite->to;
	struct json_part key, value;

	json_template(to, "%,'response_format':");
	if (mode == JSON_MODE_OBJECT && wants_any_json(rewrite)) {
		json_template(to, "{'type':'json_object'}");
	} else if (mode == JSON_MODE_SCHEMA && wants_any_json(rewrite)) {
		json_template(to, "{'type':'json_schema','json_schema':"
		    "{'name':'answer','schema':{'type':'object'}}}");
	} else if (named.at == NULL ||
	    can_be_strict(rewrite, json_part_get(named, "schema"))) {
		json_template(to, "%v", format);
	} else {
		json_template(to, "{'type':'json_schema','json_schema':{");
		EACH_MEMBER(key, value, named)
			if (!json_part_is(key, "strict"))
				json_template(to, "%,%v:%v", key, value);
		json_template(to, "}}");
	}
}

/* A translated raw prompt repeats its format in llama-server's own option. */
static void
put_raw_schema(struct rewrite *rewrite, struct json_part schema)
{
	if (!rewrite->adaptation->translated ||
	    rewrite->profile->json == JSON_MODE_LLAMA)
		put_option(rewrite, "json_schema", schema);
}

/* A call and its result get the same ID, because it is a hash. */
static void
put_short_id(struct json_writer *to, struct json_part id)
{
	char text[CALL_ID_LENGTH + 1];
	size_t i = 1;

	while (i < id.length && isalnum((unsigned char)id.at[i]))
		i++;
	if (i == CALL_ID_LENGTH + 1 && id.length == i + 1) {
		json_template(to, "%v", id);
		return;
	}
	str_setf(text, sizeof(text), "%09" PRIx64, hash_mix(name_hash(id.at,
	    id.length)) & UINT64_C(0xfffffffff));
	json_writer_string(to, text);
}

static void
put_calls(struct json_writer *to, struct json_part calls)
{
	struct json_part call, key, value;

	json_template(to, "[");
	JSON_EACH(call, calls) {
		json_template(to, "%,{");
		EACH_MEMBER(key, value, call) {
			json_template(to, "%,%v:", key);
			if (json_part_is(key, "id"))
				put_short_id(to, value);
			else
				json_template(to, "%v", value);
		}
		json_template(to, "}");
	}
	json_template(to, "]");
}

static void
put_message(struct rewrite *rewrite, struct json_part message)
{
	const struct server_profile *profile = rewrite->profile;
	const bool plain = rewrite->amendments->plain_messages ||
	    (profile->host != NULL && !profile->reads_reasoning);
	const bool short_ids = profile->short_call_ids ||
	    rewrite->amendments->short_call_ids;
	struct json_writer *to = rewrite->to;
	struct json_part key, value;

	json_template(to, "%,{");
	EACH_MEMBER(key, value, message) {
		if (plain && (json_part_is(key, "reasoning_content") ||
		    (json_part_is(key, "reasoning") &&
		    rewrite->adaptation->translated) ||
		    (json_part_is(key, "name") &&
		    json_part_is(json_part_get(message, "role"), "tool"))))
			continue;
		json_template(to, "%,%v:", key);
		if (short_ids && json_part_is(key, "tool_call_id"))
			put_short_id(to, value);
		else if (short_ids && json_part_is(key, "tool_calls") &&
		    json_part_has_elements(value))
			put_calls(to, value);
		else
			json_template(to, "%v", value);
	}
	json_template(to, "}");
}

static void
put_messages(struct rewrite *rewrite, struct json_part messages)
{
	struct json_part message;

	/* Most servers need no changes, and a long list is slow to rewrite. */
	if (rewrite->profile->host == NULL &&
	    !rewrite->amendments->plain_messages &&
	    !rewrite->amendments->short_call_ids) {
		put_member(rewrite, "messages", messages);
		return;
	}
	json_template(rewrite->to, "%,'messages':[");
	/* Providers refuse json_object unless a message mentions JSON. */
	if (rewrite->profile->host != NULL && wants_any_json(rewrite) &&
	    memmem(messages.at, messages.length, "JSON", 4) == NULL &&
	    memmem(messages.at, messages.length, "json", 4) == NULL)
		json_template(rewrite->to,
		    "{'role':'system','content':'Respond in JSON.'}");
	JSON_EACH(message, messages)
		put_message(rewrite, message);
	json_template(rewrite->to, "]");
}

static void
adapt_member(struct rewrite *rewrite, struct json_part key,
    struct json_part value)
{
	char name[OPTION_NAME_BYTES];

	if (json_part_text(key, name, sizeof(name)) < 0)
		json_template(rewrite->to, "%,%v:%v", key, value);
	else if (strcmp(name, "messages") == 0 && json_part_starts(value, '['))
		put_messages(rewrite, value);
	else if (strcmp(name, "stop") == 0 && json_part_starts(value, '['))
		put_stops(rewrite, value);
	else if (strcmp(name, "response_format") == 0)
		put_format(rewrite, value);
	else if (strcmp(name, "json_schema") == 0)
		put_raw_schema(rewrite, value);
	else if (strcmp(name, "max_tokens") != 0 &&
	    strcmp(name, "max_completion_tokens") != 0)
		put_option(rewrite, name, value);
}

/* Use the index, because this runs on the event loop and a scan is slow. */
static void
adapt_members(struct rewrite *rewrite)
{
	const struct json_index *index = &rewrite->from;
	struct json_part key, value;
	struct json_scan rest;

	for (size_t i = 0; i < index->count; i++)
		adapt_member(rewrite, index->keys[i], index->values[i]);
	if (index->count < JSON_INDEX_MEMBERS)
		return;
	rest = index->rest;
	while (json_scan_next(&rest, &key, &value) > 0)
		adapt_member(rewrite, key, value);
}

/* Providers have no template options, so reasoning needs a level there. */
static void
put_effort(struct rewrite *rewrite)
{
	struct json_part effort = json_part_get(get_member(rewrite,
	    "chat_template_kwargs"), "reasoning_effort");

	if (effort.at == NULL && rewrite->adaptation->thinks &&
	    rewrite->profile->host != NULL)
		effort = part_of("\"medium\"");
	put_renamed(rewrite, "reasoning_effort", effort);
}

bool
adapt_has_excess_stops(const struct adaptation *adaptation,
    struct json_part body)
{
	unsigned int count = 0, max = adaptation->amendments.stops_max;
	struct json_part stop;

	if (max == 0)
		max = adaptation->profile->stops_max;
	if (max == 0)
		return false;
	JSON_EACH(stop, json_part_get(body, "stop"))
		count += !json_part_reads(stop, "\"\"");
	return count > max;
}

bool
adapt_request(const struct adaptation *adaptation, struct json_part body,
    struct json_writer *to)
{
	static const struct server_profile unchanged;
	struct rewrite rewrite = { .adaptation = adaptation, .to = to,
		.amendments = &adaptation->amendments,
		.profile = adaptation->profile };

	/* Rewriting invalid JSON could turn it into another, valid request. */
	if (!json_index_build(&rewrite.from, body)->valid ||
	    (!adaptation->translated && json_syntax_error(body) != NULL))
		return false;
	if (rewrite.profile->assumed && !adaptation->translated)
		rewrite.profile = &unchanged;
	rewrite.chat = get_member(&rewrite, "messages").at != NULL;
	if (json_part_text(get_member(&rewrite, "model"), rewrite.model,
	    sizeof(rewrite.model)) < 0)
		rewrite.model[0] = '\0';
	json_template(to, "{");
	put_limit(&rewrite);
	if (rewrite.profile->effort && rewrite.chat)
		put_effort(&rewrite);
	adapt_members(&rewrite);
	json_template(to, "}");
	return true;
}
