/* Builds the request that asks another backend to continue a response. */
#include <stdlib.h>
#include <string.h>

#include "lib/util.h"
#include "protocol/json_index.h"
#include "protocol/json_member.h"
#include "protocol/resume.h"

/* Options with which a response has more than the record shows. */
static const char *const unrecorded[] = { "functions", "n", "n_cmpl",
	"best_of", "modalities" };
/*
 * Options that would change the text on a continuation.  For example, a stop
 * word could span the break.
 */
static const char *const unfit[] = { "tool_choice", "format",
	"response_format", "grammar", "json_schema", "stop", "logprobs",
	"top_logprobs", "n_probs", "suffix", "images", "echo",
	"continue_final_message", "structured_outputs", "guided_json",
	"guided_regex", "guided_choice", "guided_grammar" };
#define UNFIT	ARRAY_SIZE(unfit)
_Static_assert(ARRAY_SIZE(unrecorded) <= UNFIT, "one array holds either");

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

/* Check for a value of an option that leaves the model free. */
static bool
is_unconstrained(const char *name, struct json_part value)
{
	if (strcmp(name, "tool_choice") == 0)
		return json_part_is(value, "auto") ||
		    json_part_is(value, "none");
	return strcmp(name, "response_format") == 0 && is_plain_format(value);
}

static bool
uses_none(struct json_part body, const char *const *names, size_t count)
{
	struct json_part values[UNFIT];

	if (json_members(body, names, values, count, NULL) != 0)
		return false;
	for (size_t i = 0; i < count; i++)
		if (!is_default(names[i], values[i]) &&
		    !is_unconstrained(names[i], values[i]))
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

/* The edit points into "message", which the caller frees. */
static bool
add_message(const struct resume *resume, struct json_part body,
    struct json_writer *message, struct edits *edits)
{
	static const char *const names[] = { "messages" };
	struct json_part messages;

	if (json_members(body, names, &messages, 1, NULL) != 0 ||
	    messages.at == NULL || has_media(messages) ||
	    ends_with_model(messages))
		return false;
	json_writer_text(message, ",{\"role\":\"assistant\",");
	if (resume->reasoning.length > 0) {
		json_writer_text(message, resume->reasoning_member);
		json_writer_text(message, ":\"");
		json_writer_add(message, resume->reasoning.bytes,
		    resume->reasoning.length);
		json_writer_text(message, "\",");
	}
	json_writer_text(message, "\"content\":\"");
	json_writer_add(message, resume->text.bytes, resume->text.length);
	json_writer_text(message, "\"}");
	json_edit_add(edits, before_end(messages),
	    (struct json_part){ message->bytes, message->length });
	return !message->failed;
}

/* The markup around reasoning is not known, so it cannot join a prompt. */
static bool
add_prompt(const struct resume *resume, struct json_part body,
    struct edits *edits)
{
	static const char *const names[] = { "prompt", "raw" };
	static const char whole[] = ",\"truncate\":false";
	struct json_part values[2];

	if (resume->reasoning.length > 0 ||
	    json_members(body, names, values, 2, NULL) != 0 ||
	    values[0].at == NULL || values[0].at[0] != '"' ||
	    (!resume->api->servers && !json_part_reads(values[1], "true")))
		return false;
	json_edit_add(edits, before_end(values[0]),
	    (struct json_part){ resume->text.bytes, resume->text.length });
	/* Ollama would otherwise cut a prompt that has become too long. */
	if (!resume->api->servers)
		json_edit_add(edits, (struct json_part){ memrchr(body.at, '}',
		    body.length), 0 }, (struct json_part){ whole,
		    sizeof(whole) - 1 });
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

/* Add the edits that make a request continue the text, if that is possible. */
static bool
continue_text(struct resume *resume, struct json_part body,
    struct json_writer *message, struct edits *edits)
{
	static const char *const names[] = { "options" };
	struct json_part options;

	if (!uses_none(body, unfit, UNFIT) ||
	    !(resume->api->chat ? add_message(resume, body, message, edits) :
	    add_prompt(resume, body, edits)))
		return false;
	lower_limits(resume, body, edits);
	if (json_members(body, names, &options, 1, NULL) != 0 ||
	    json_part_none(options))
		return true;
	lower_limits(resume, options, edits);
	return uses_none(options, unfit, UNFIT);
}

static bool
write_request(struct resume *resume, struct json_part body,
    struct json_writer *request)
{
	struct edits edits = { 0 };
	struct json_writer message = { 0 };
	bool restarts = resume->text.length == 0;

	/* A new start would repeat the reasoning that the client has. */
	if (resume->over || resume->full || resume->text.failed ||
	    resume->reasoning.failed || (restarts && resume->tokens > 0) ||
	    !uses_none(body, unrecorded, ARRAY_SIZE(unrecorded)))
		return false;
	if (restarts || continue_text(resume, body, &message, &edits))
		json_edit_write(&edits, body, request);
	else
		request->failed = true;
	json_writer_free(&message);
	return !request->failed;
}

bool
resume_is_possible(const struct resume *resume, struct json_part body)
{
	struct json_writer request = { 0 };
	struct resume copy = *resume;
	bool is_possible = write_request(&copy, body, &request);

	json_writer_free(&request);
	return is_possible;
}

char *
resume_request(struct resume *resume, struct json_part body, size_t *length)
{
	struct json_writer request = { 0 };

	if (!write_request(resume, body, &request)) {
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
	*length = request.length;
	return request.bytes;
}

uint32_t
resume_added_tokens(const struct resume *resume)
{
	return resume == NULL ? 0 : resume->earlier - resume->omitted;
}
