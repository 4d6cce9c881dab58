/*
 * Learns from a server's refusal how to change a request; see profile.h.
 * Providers have no common error format, but all of them name the member that
 * they refuse, so the whole error body is searched.
 */
#include <ctype.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#include "lib/str.h"
#include "lib/util.h"
#include "protocol/outcome.h"
#include "translate/ollama.h"
#include "translate/profile.h"

#define ERROR_BYTES	4096

/* Without these members, the response would not be the one requested. */
static const char *const essential[] = { "model", "messages", "prompt", "input",
	"suffix", "stream", "n", "max_*tokens", "tools", "tool_choice",
	"function*", "*_format", "grammar", "json_schema", "guided_*",
	"structured_outputs", "dimensions", "modalities", "audio", "provider",
	NULL };

/* The same holds for these, unless they are empty or false. */
static const char *const influential[] = { "stop", "stop_*", "logit_bias",
	"bad_words", "echo", "continue_final_message", "web_search_options",
	"logprobs", NULL };

/* These errors refuse a member as such, rather than a mistake in its value. */
static const char *const unsupported[] = { "*unrecognized*", "*unknown*",
	"*unsupported*", "*not support*", "*not permitted*", "*not allowed*",
	"*extra_forbidden*", "*only allowed*", "*cannot both*",
	"*must be 1 when*", NULL };

static const char *const limit_too_high[] = { "*max_*tokens*too large*",
	"*max_*tokens*less than or equal*", "*max_*tokens*maximum allowed*",
	"*valid range of max_tokens*", NULL };

static const char *const schema_refused[] = { "*schema*", "*strict*", NULL };

static bool
matches_any(const char *const *patterns, const char *text)
{
	for (; *patterns != NULL; patterns++)
		if (fnmatch(*patterns, text, FNM_CASEFOLD) == 0)
			return true;
	return false;
}

static bool
is_name_character(char c)
{
	return isalnum((unsigned char)c) || c == '_';
}

/* The error is usually JSON, in which a line break ends with a letter. */
static bool
is_name_start(const char *error, const char *at)
{
	return at == error || !is_name_character(at[-1]) ||
	    (at - error >= 2 && at[-2] == '\\' && at[-1] == 'n');
}

static bool
mentions(const char *error, const char *name)
{
	const char *at;

	for (at = error; (at = strstr(at, name)) != NULL; at++)
		if (is_name_start(error, at) &&
		    !is_name_character(at[strlen(name)]))
			return true;
	return false;
}

/* Set a flag if the condition holds.  Returns true if that has changed it. */
static bool
set_once(bool *flag, bool condition)
{
	if (*flag || !condition)
		return false;
	*flag = true;
	return true;
}

/*
 * Lower a limit that the server cannot reach.  "total" is the size of the
 * prompt plus the limit, if the server has reported it.  vLLM stops counting
 * one token past the context.
 */
static bool
lower_limit(struct adaptation *adaptation, const struct json_index *sent,
    int64_t limit, int64_t total)
{
	const int64_t context = adaptation->context;

	if (limit <= 1)
		return false;
	if (json_index_exact(sent, "messages").at != NULL)
		return set_once(&adaptation->amendments.no_limit, true);
	if (context == 0)
		limit /= 2;
	else if (total > context + 1)
		limit -= total - context + 1;
	else
		limit -= MAX(1, MIN(limit / 2, MAX((context - limit) / 2,
		    context / 16)));
	if (limit < 1)
		return false;
	adaptation->amendments.limit = (uint32_t)limit;
	return true;
}

static bool
may_drop(const struct adaptation *adaptation, struct json_part sent,
    const char *name, struct json_part value)
{
	if (matches_any(influential, name))
		return json_part_none(value) || json_part_starts(value, 'f') ||
		    json_part_is(value, "") || json_part_empty(value, '[') ||
		    json_part_empty(value, '{');
	/* One of these two members must remain to request the reasoning. */
	if (adaptation->thinks && strcmp(name, "reasoning_effort") == 0)
		return false;
	if (adaptation->thinks && strcmp(name, "chat_template_kwargs") == 0)
		return !json_part_none(json_part_get(sent, "reasoning_effort"));
	return !matches_any(essential, name);
}

static bool
drop_mentioned(struct adaptation *adaptation, struct json_part sent,
    const char *error)
{
	struct amendments *amendments = &adaptation->amendments;
	const size_t before = amendments->refused_count;
	char name[OPTION_NAME_BYTES];
	struct json_part key, value;
	struct json_scan scan;

	if (json_scan_begin(&scan, sent, '{') != 0)
		return false;
	while (amendments->refused_count < AMENDMENT_NAMES_MAX &&
	    json_scan_next(&scan, &key, &value) > 0)
		if (json_part_text(key, name, sizeof(name)) > 0 &&
		    mentions(error, name) &&
		    may_drop(adaptation, sent, name, value))
			str_set(amendments->refused[
			    amendments->refused_count++], sizeof(name), name);
	return amendments->refused_count > before;
}

/* Learn vLLM's limit on stop sequences, which depends on its version. */
static bool
lower_stops(struct amendments *amendments, const char *error)
{
	static const char phrase[] = "at most ";
	const char *at = strstr(error, phrase);

	if (at == NULL || amendments->stops_max > 0 || !mentions(error, "stop"))
		return false;
	amendments->stops_max = (unsigned int)strtoul(at + sizeof(phrase) - 1,
	    NULL, 10);
	return amendments->stops_max > 0;
}

static bool
is_strict(const struct json_index *sent)
{
	return json_part_starts(json_part_get(json_part_get(json_index_exact(
	    sent, "response_format"), "json_schema"), "strict"), 't');
}

bool
amend_request(struct adaptation *adaptation, struct json_part sent, int status,
    struct json_part error)
{
	static const char *const limits[] = { "max_tokens",
		"max_completion_tokens" };
	struct amendments *amendments = &adaptation->amendments;
	struct json_index index;
	struct json_part limit;
	char text[ERROR_BYTES] = "";
	uint32_t total = 0;
	bool changed, newer;

	if ((status != 400 && status != 422) || error.length == 0 ||
	    amendments->count == AMENDMENTS_MAX)
		return false;
	amendments->count++;
	memcpy(text, error.at, MIN(error.length, sizeof(text) - 1));
	(void)json_index_build(&index, sent);
	newer = json_index_exact(&index, limits[1]).at != NULL;
	limit = json_index_exact(&index, limits[newer]);
	if (decline_parse(400, error.at, error.length, &total) ==
	    TICKET_DECLINED_CONTEXT || matches_any(limit_too_high, text))
		return lower_limit(adaptation, &index, translate_integer(limit),
		    total);
	if (lower_stops(amendments, text))
		return true;
	changed = set_once(&amendments->loose_schema, adaptation->translated &&
	    adaptation->profile->host != NULL && is_strict(&index) &&
	    matches_any(schema_refused, text));
	changed |= set_once(&amendments->short_call_ids,
	    strstr(text, "length of 9") != NULL);
	if (!matches_any(unsupported, text))
		return changed;
	/* The error may quote the reasoning, whose words are not options. */
	if (set_once(&amendments->plain_messages,
	    mentions(text, "reasoning_content")))
		return true;
	if (limit.at != NULL && amendments->limit_name == NULL &&
	    mentions(text, limits[newer])) {
		amendments->limit_name = limits[!newer];
		changed = true;
	}
	changed |= drop_mentioned(adaptation, sent, text);
	return changed;
}
