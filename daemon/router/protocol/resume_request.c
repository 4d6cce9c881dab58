/* Builds the request that asks another backend to continue a response. */
#include <stdlib.h>
#include <string.h>

#include "lib/util.h"
#include "router/protocol/json_index.h"
#include "router/protocol/json_member.h"
#include "router/protocol/resume.h"

/*
 * Options that produce more than plain text, or that would change the text on
 * a continuation.  For example, a stop word could span the break.
 */
static const char *const unfit[] = { "tools", "functions", "format",
	"response_format", "grammar", "json_schema", "think",
	"chat_template_kwargs", "stop", "logprobs", "top_logprobs", "n_probs",
	"suffix", "images", "echo", "n", "n_cmpl", "best_of",
	"continue_final_message", "structured_outputs", "guided_json",
	"guided_regex", "guided_choice", "guided_grammar" };
#define UNFIT	ARRAY_SIZE(unfit)

/* The names of the token limit in the various APIs. */
static const char *const limits[] = { "max_tokens", "max_completion_tokens",
	"n_predict", "num_predict" };
#define LIMITS	ARRAY_SIZE(limits)

/* Check whether an option has its default value. */
static bool
is_default(const char *name, struct json_part part)
{
	return json_part_none(part) || json_part_reads(part, "false") ||
	    json_part_reads(part, "0") || json_part_reads(part, "\"\"") ||
	    json_part_empty(part, '[') || json_part_empty(part, '{') ||
	    (json_part_reads(part, "1") && (strcmp(name, "n") == 0 ||
	    strcmp(name, "n_cmpl") == 0 || strcmp(name, "best_of") == 0));
}

static bool
is_plain_format(struct json_part part)
{
	static const char *const names[] = { "type" };
	struct json_part type;

	return json_members(part, names, &type, 1, NULL) == 0 &&
	    json_part_reads(type, "\"text\"");
}

static bool
is_resumable(struct json_part body)
{
	struct json_part values[UNFIT];
	size_t i;

	if (json_members(body, unfit, values, UNFIT, NULL) != 0)
		return false;
	for (i = 0; i < UNFIT; i++)
		if (!is_default(unfit[i], values[i]) &&
		    !(strcmp(unfit[i], "response_format") == 0 &&
		    is_plain_format(values[i])))
			return false;
	return true;
}

/* Some clients send an empty "images" member with every message. */
static bool
has_images(struct json_part messages)
{
	const char *at = messages.at, *end = at + messages.length;

	while ((at = member_find(at, end, "\"images\"", ":")) != NULL)
		if (member_match(at, end, ":[]") == NULL &&
		    member_match(at, end, ":null") == NULL)
			return true;
	return false;
}

/* Check whether any message has content other than text. */
static bool
has_media(struct json_part messages)
{
	static const char *const names[] = { "\"image_url\"",
		"\"input_audio\"", "\"video_url\"" };
	size_t i;

	for (i = 0; i < ARRAY_SIZE(names); i++)
		if (memmem(messages.at, messages.length, names[i],
		    strlen(names[i])) != NULL)
			return true;
	return has_images(messages);
}

/*
 * Return true if the last message is the assistant's, or the list is invalid.
 * Servers reject two assistant messages at the end.
 */
static bool
ends_with_model(struct json_part messages)
{
	static const char *const names[] = { "role" };
	struct json_part key, message, role = { 0 };
	struct json_scan scan;

	if (json_scan_begin(&scan, messages, '[') != 0)
		return true;
	while (json_scan_next(&scan, &key, &message) > 0)
		if (json_members(message, names, &role, 1, NULL) != 0)
			return true;
	return role.at == NULL || json_part_reads(role, "\"assistant\"");
}

static struct json_part
before_end(struct json_part part)
{
	return (struct json_part){ part.at + part.length - 1, 0 };
}

static bool
add_message(struct json_part body, struct json_part text, struct edits *edits)
{
	static const char *const names[] = { "messages" };
	static const char begin[] = ",{\"role\":\"assistant\",\"content\":\"",
	    end[] = "\"}";
	struct json_part messages;

	if (json_members(body, names, &messages, 1, NULL) != 0 ||
	    messages.at == NULL || has_media(messages) ||
	    ends_with_model(messages))
		return false;
	if (text.length == 0)
		return true;
	json_edit_add(edits, before_end(messages), (struct json_part){ begin,
	    sizeof(begin) - 1 });
	json_edit_add(edits, before_end(messages), text);
	json_edit_add(edits, before_end(messages), (struct json_part){ end,
	    sizeof(end) - 1 });
	return true;
}

static bool
add_prompt(const struct resume *resume, struct json_part body,
    struct json_part text, struct edits *edits)
{
	static const char *const names[] = { "prompt", "raw" };
	struct json_part values[2];

	if (json_members(body, names, values, 2, NULL) != 0 ||
	    values[0].at == NULL || values[0].at[0] != '"' ||
	    (!resume->api->servers && !json_part_reads(values[1], "true")))
		return false;
	json_edit_add(edits, before_end(values[0]), text);
	return true;
}

/* Reduce the token limits by the tokens already sent.  The minimum is one. */
static void
lower_limits(struct resume *resume, struct json_part object,
    struct edits *edits)
{
	struct json_part values[LIMITS];
	int64_t left;
	size_t i;

	if (json_members(object, limits, values, LIMITS, NULL) != 0)
		return;
	for (i = 0; i < LIMITS; i++) {
		if (json_part_none(values[i]) || values[i].at[0] < '1' ||
		    values[i].at[0] > '9')
			continue;
		left = strtoll(values[i].at, NULL, 10) -
		    (int64_t)resume->tokens;
		resume->mute = resume->mute || left <= 0;
		json_edit_number(edits, values[i], left <= 0 ? 1 : left);
	}
}

char *
resume_request(struct resume *resume, struct json_part body, int64_t ms,
    size_t *length)
{
	static const char *const names[] = { "options" };
	const struct json_part text = { resume->text.bytes != NULL ?
	    resume->text.bytes : "", resume->text.length };
	struct edits edits = { 0 };
	struct json_writer request = { 0 };
	struct json_part options;

	if (resume->over || resume->full || resume->text.failed ||
	    !is_resumable(body) ||
	    !(resume->api->chat ? add_message(body, text, &edits) :
	    add_prompt(resume, body, text, &edits)))
		return NULL;
	lower_limits(resume, body, &edits);
	if (json_members(body, names, &options, 1, NULL) == 0 &&
	    !json_part_none(options)) {
		if (!is_resumable(options))
			return NULL;
		lower_limits(resume, options, &edits);
	}
	json_edit_write(&edits, body, &request);
	if (request.failed) {
		json_writer_free(&request);
		return NULL;
	}
	resume->again = true;
	resume->failed = resume->ends = resume->dropped = false;
	resume->held.length = resume->last.length = 0;
	resume->torn = resume->torn || resume->open;
	resume->open = false;
	resume->at = 0;
	resume->earlier = resume->tokens;
	resume->earlier_ms = ms;
	*length = request.length;
	return request.bytes;
}

char *
resume_probe(const struct resume *resume, struct json_part request,
    size_t *length)
{
	static const char *const names[] = { "model", "messages" };
	struct json_part values[2];
	struct json_writer question = { 0 };

	json_writer_text(&question, "{\"_debug_render_only\":true,");
	/*
	 * Keep all of a native request, since its options determine the context
	 * size.
	 */
	if (strcmp(resume->api->path, "/api/chat") == 0) {
		json_writer_add(&question, json_part_inside(request).at,
		    request.length - (size_t)(json_part_inside(request).at -
		    request.at));
	} else if (json_members(request, names, values, 2, NULL) == 0) {
		json_writer_text(&question, "\"model\":");
		json_writer_add(&question, values[0].at, values[0].length);
		json_writer_text(&question, ",\"messages\":");
		json_writer_add(&question, values[1].at, values[1].length);
		json_writer_add(&question, "}", 1);
	} else
		question.failed = true;
	if (question.failed) {
		json_writer_free(&question);
		return NULL;
	}
	*length = question.length;
	return question.bytes;
}

bool
resume_is_open(const struct resume *resume, const char *tail, size_t length)
{
	static const char end[] = "\"}}";
	size_t text = resume->text.length;

	while (length > 0 && (tail[length - 1] == '\n' ||
	    tail[length - 1] == '\r'))
		length--;
	if (length < sizeof(end) - 1 || text == 0)
		return false;
	length -= sizeof(end) - 1;
	text = MIN(length, text);
	return memcmp(tail + length, end, sizeof(end) - 1) == 0 &&
	    memcmp(tail + length - text, resume->text.bytes +
	    resume->text.length - text, text) == 0;
}
