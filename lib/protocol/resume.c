#include <stdlib.h>
#include <string.h>

#include "config/backend_kind.h"
#include "lib/util.h"
#include "protocol/json_index.h"
#include "protocol/json_member.h"
#include "protocol/outcome.h"
#include "protocol/resume.h"

static const struct resume_api apis[] = {
#define API(path, member, chat, servers)				\
	{ path, "\"" member "\"", sizeof(member) + 1, chat, servers }
	API("/api/chat", "content", true, false),
	API("/api/generate", "response", false, false),
	API("/v1/chat/completions", "content", true, false),
	API("/v1/completions", "text", false, true),
#undef API
};

struct resume *
resume_make(const char *path)
{
	struct resume *resume;
	size_t i;

	for (i = 0; i < ARRAY_SIZE(apis); i++)
		if (strcmp(apis[i].path, path) == 0)
			break;
	if (i == ARRAY_SIZE(apis))
		return NULL;
	resume = calloc(1, sizeof(*resume));
	if (resume != NULL)
		resume->api = &apis[i];
	return resume;
}

void
resume_free(struct resume *resume)
{
	if (resume == NULL)
		return;
	json_writer_free(&resume->text);
	json_writer_free(&resume->reasoning);
	json_writer_free(&resume->held);
	json_writer_free(&resume->last);
	json_writer_free(&resume->error);
	json_writer_free(&resume->output);
	for (size_t i = 0; i < RESUME_PROBES; i++)
		json_writer_free(&resume->prompts[i]);
	free(resume->body);
	free(resume);
}

static size_t
recorded_bytes(const struct resume *resume)
{
	return resume->text.length + resume->reasoning.length;
}

static void
free_record(struct resume *resume)
{
	json_writer_free(&resume->text);
	json_writer_free(&resume->reasoning);
}

void
resume_limit_text(struct resume *resume, size_t max)
{
	resume->full |= recorded_bytes(resume) > max;
	if (resume->full)
		free_record(resume);
}

/*
 * Check whether a kind of server can continue the text. Ollama cannot for
 * /v1/completions: it wraps the prompt in the model's template, so the
 * generated text would become part of the user's message.
 */
bool
resume_is_supported(const struct resume *resume,
    enum drover_backend_kind server)
{
	const struct resume_api *api = resume->api;

	return backend_traits(server)->llama_api ||
	    resume->text.length == 0 || (!api->servers && (!api->chat ||
	    backend_traits(server)->ollama_api));
}

static bool
has_member(struct json_part line, const char *name, const char *pattern)
{
	return member_find(line.at, line.at + line.length, name, pattern) !=
	    NULL;
}

static bool
is_blank(struct json_part line)
{
	return line.length == 1 || (line.length == 2 && line.at[0] == '\r');
}

/* Return the contents of the string after the name that ends at that offset. */
static struct json_part
value_at(struct json_part line, size_t at)
{
	const char *end = line.at + line.length;
	const char *begin = member_string(line.at + at, end), *quote = begin;

	if (begin == NULL)
		return (struct json_part){ 0 };
	while (quote < end && *quote != '"')
		quote += *quote == '\\' ? 2 : 1;
	return quote < end ? (struct json_part){ begin,
	    (size_t)(quote - begin) } : (struct json_part){ 0 };
}

/* Most servers format all lines alike, so try the previous offset. */
static bool
is_at_last_offset(const struct resume *resume, struct json_part line)
{
	const struct resume_api *api = resume->api;

	return resume->at >= api->member_length &&
	    line.length > resume->at &&
	    memcmp(line.at + resume->at - api->member_length, api->member,
	    api->member_length) == 0 &&
	    member_string(line.at + resume->at, line.at + line.length) != NULL;
}

static struct json_part
find_token(struct resume *resume, struct json_part line)
{
	const struct resume_api *api = resume->api;
	const char *at;

	if (is_at_last_offset(resume, line))
		return value_at(line, resume->at);
	at = member_find(line.at, line.at + line.length, api->member, ":\"");
	if (at == NULL)
		return (struct json_part){ 0 };
	resume->at = (uint32_t)(at - line.at);
	return value_at(line, resume->at);
}

/* A server uses one of these names, which is tried alone once it is known. */
static struct json_part
find_reasoning(struct resume *resume, struct json_part line)
{
	static const char *const members[] = { "\"thinking\"",
		"\"reasoning\"", "\"reasoning_content\"" };
	struct json_part value;
	const char *at;

	for (size_t i = 0; i < ARRAY_SIZE(members); i++) {
		if (resume->reasoning_member != NULL &&
		    resume->reasoning_member != members[i])
			continue;
		at = member_find(line.at, line.at + line.length, members[i],
		    ":\"");
		if (at == NULL)
			continue;
		value = value_at(line, (size_t)(at - line.at));
		if (value.length == 0)
			continue;
		resume->reasoning_member = members[i];
		return value;
	}
	return (struct json_part){ 0 };
}

/* Ollama can send a call in the same line as text. */
static bool
has_call(struct json_part line)
{
	return has_member(line, "\"tool_calls\"", ":[{");
}

/* Some providers send reasoning as a list of blocks, which is not recorded. */
static bool
has_blocks(struct json_part line)
{
	return has_member(line, "\"content\"", ":[{") ||
	    has_member(line, "\"reasoning_details\"", ":[{");
}

static void
keep_reasoning(struct resume *resume, struct json_part token)
{
	json_writer_add(&resume->reasoning, token.at, token.length);
	resume->reasoning_tokens++;
	resume->tokens++;
}

static void
keep_token(struct resume *resume, struct json_part token)
{
	json_writer_add(&resume->text, token.at, token.length);
	resume->tokens++;
}

/* All events of a response have the same id. */
static void
keep_id(struct resume *resume, struct json_part line)
{
	const char *at = member_find(line.at, line.at + line.length, "\"id\"",
	    ":\"");
	struct json_part id = { 0 };

	if (at != NULL)
		id = value_at(line, (size_t)(at - line.at));
	if (id.at != NULL && id.length + 3 <= sizeof(resume->id)) {
		resume->id[0] = '"';
		memcpy(resume->id + 1, id.at, id.length);
		resume->id[id.length + 1] = '"';
	}
}

/*
 * How to convert a figure from the last backend into one for the whole
 * response.  That backend counted the earlier text as part of the prompt.
 */
enum figure_kind {
	FIGURE_OTHER,
	FIGURE_PROMPT,
	FIGURE_CACHED,		/* a part of the prompt */
	FIGURE_ANSWER,
	FIGURE_ALL,
	FIGURE_PARTIAL,		/* unknown for the whole response */
	FIGURE_OBJECT		/* contains further figures */
};

static enum figure_kind
classify_figure(struct json_part key)
{
	static const struct {
		const char	*name;
		enum figure_kind kind;
	} figures[] = {
		{ "prompt_eval_count", FIGURE_PROMPT },
		{ "prompt_tokens", FIGURE_PROMPT },
		{ "cached_tokens", FIGURE_CACHED },
		{ "eval_count", FIGURE_ANSWER },
		{ "completion_tokens", FIGURE_ANSWER },
		{ "total_tokens", FIGURE_ALL },
		{ "total_duration", FIGURE_PARTIAL },
		{ "load_duration", FIGURE_PARTIAL },
		{ "prompt_eval_duration", FIGURE_PARTIAL },
		{ "eval_duration", FIGURE_PARTIAL },
		{ "timings", FIGURE_PARTIAL },
		{ "usage", FIGURE_OBJECT },
		{ "prompt_tokens_details", FIGURE_OBJECT },
	};

	for (size_t i = 0; i < ARRAY_SIZE(figures); i++)
		if (json_part_is(key, figures[i].name))
			return figures[i].kind;
	return FIGURE_OTHER;
}

/* "prompt" is the count of the prompt that the last backend has reported. */
static int64_t
adjust_count(const struct resume *resume, enum figure_kind kind, int64_t count,
    int64_t prompt)
{
	if (kind == FIGURE_PROMPT)
		return count - resume_added_tokens(resume);
	if (kind == FIGURE_CACHED)
		return MIN(count, prompt - resume_added_tokens(resume));
	/* A token beyond the client's limit was discarded. */
	return count - resume->mute +
	    (kind == FIGURE_ANSWER ? resume->earlier : resume->omitted);
}

static int64_t
read_count(struct json_part value)
{
	return json_part_none(value) ? 0 :
	    (int64_t)MIN(strtoull(value.at, NULL, 10), UINT32_MAX);
}

static void
add_figures(const struct resume *resume, struct json_part object,
    int64_t prompt, struct edits *edits)
{
	const char *previous_end = NULL, *start, *end;
	struct json_part key, value;
	struct json_scan scan;
	enum figure_kind kind;

	if (json_scan_begin(&scan, object, '{') != 0)
		return;
	while (json_scan_next(&scan, &key, &value) > 0) {
		kind = json_part_none(value) ? FIGURE_OTHER :
		    classify_figure(key);
		end = value.at + value.length;
		if (kind == FIGURE_PARTIAL) {
			/* Remove one of the commas around the member too. */
			start = previous_end != NULL ? previous_end : key.at;
			if (previous_end == NULL && member_match(end,
			    object.at + object.length, ",") != NULL)
				end = member_match(end,
				    object.at + object.length, ",");
			json_edit_add(edits, (struct json_part){ start,
			    (size_t)(end - start) },
			    (struct json_part){ "", 0 });
		} else if (kind == FIGURE_OBJECT) {
			add_figures(resume, value, MAX(prompt, read_count(
			    json_part_get(value, "prompt_tokens"))), edits);
		} else if (kind != FIGURE_OTHER) {
			json_edit_number(edits, value, MAX(0, adjust_count(
			    resume, kind, read_count(value), prompt)));
		}
		if (kind != FIGURE_PARTIAL || previous_end != NULL)
			previous_end = end;
	}
}

/* Append a line, adjusting its id and counts if the response was resumed. */
static void
put_line(const struct resume *resume, struct json_part line,
    struct json_writer *to)
{
	static const char *const names[] = { "id" };
	const char *begin = memchr(line.at, '{', line.length);
	struct edits edits = { 0 };
	struct json_part object, id;

	if (!resume->again || begin == NULL) {
		json_writer_add(to, line.at, line.length);
		return;
	}
	object = (struct json_part){ begin,
	    line.length - (size_t)(begin - line.at) };
	if (resume->id[0] != '\0' &&
	    json_members(object, names, &id, 1, NULL) == 0 && id.at != NULL)
		json_edit_add(&edits, id, (struct json_part){ resume->id,
		    strlen(resume->id) });
	if (resume->earlier > 0)
		add_figures(resume, object, 0, &edits);
	json_edit_write(&edits, line, to);
}

static void
emit_line(struct resume *resume, struct json_part line)
{
	put_line(resume, line, &resume->output);
	resume->open = line.at[0] != '{';
}

/* Give up on resuming: flush the held lines and pass everything through. */
static void
stop_recording(struct resume *resume)
{
	json_writer_add(&resume->output, resume->last.bytes,
	    resume->last.length);
	resume->last.length = 0;
	resume->over = true;
	free_record(resume);
}

static bool
is_full(const struct resume *resume)
{
	return resume->full || recorded_bytes(resume) > RESUME_TEXT_BYTES_MAX;
}

/* Pass on a line after which the response cannot be resumed. */
static void
pass_last_line(struct resume *resume, struct json_part line)
{
	put_line(resume, line, &resume->last);
	stop_recording(resume);
}

/* Check whether the line of a token also ends the response, as in vLLM. */
static bool
is_final(struct json_part line)
{
	const char *end = line.at + line.length, *reason;

	if (line.at[0] == '{')
		return has_member(line, "\"done\"", ":true");
	reason = member_string(member_find(line.at, end, "\"finish_reason\"",
	    ":\""), end);
	return reason != NULL && reason < end && *reason != '"';
}

static void	handle_other_line(struct resume *resume, struct json_part line);

/*
 * Treat the line as a closing line and do not record its token.  After a
 * failure, the next backend then generates both again.
 */
static void
handle_final_token(struct resume *resume, struct json_part line,
    struct json_part token)
{
	const char *rest = token.at + token.length;
	struct json_writer muted = { 0 };

	if (!resume->mute) {
		handle_other_line(resume, line);
		return;
	}
	json_writer_add(&muted, line.at, (size_t)(token.at - line.at));
	json_writer_add(&muted, rest, (size_t)(line.at + line.length - rest));
	if (muted.failed)
		resume->output.failed = true;
	else
		handle_other_line(resume, (struct json_part){ muted.bytes,
		    muted.length });
	json_writer_free(&muted);
}

static bool
has_word(struct json_part token, const char *word)
{
	return memmem(token.at, token.length, word, strlen(word)) != NULL;
}

static void
handle_token(struct resume *resume, struct json_part line,
    struct json_part token)
{
	/*
	 * More output after a finish reason means that there are several
	 * choices.
	 */
	if (resume->ends)
		stop_recording(resume);
	/*
	 * Unparsed reasoning starts with this tag, perhaps after white space.
	 * Ollama escapes the bracket.
	 */
	if (resume->earlier > 0 && resume->tokens <= resume->earlier + 1 &&
	    (has_word(token, "<think") || has_word(token, "\\u003cthink"))) {
		resume->failed = resume->over = true;
		return;
	}
	if (!resume->over && is_final(line)) {
		handle_final_token(resume, line, token);
		return;
	}
	resume->dropped = resume->mute;
	if (resume->mute)
		return;
	if (resume->tokens == 0 && !resume->again)
		keep_id(resume, line);
	if (!resume->over)
		keep_token(resume, token);
	emit_line(resume, line);
	if (is_full(resume))
		stop_recording(resume);
}

static bool
is_error(struct json_part line)
{
	return outcome_of_start(false, line.at, line.length) == TICKET_ERROR;
}

/* Check for an error that is the backend's fault. */
static bool
is_failure(struct json_part line)
{
	return is_error(line) &&
	    outcome_of_stream(line.at, line.length) == TICKET_FAILED;
}

/*
 * Handle a line without a token: an opening line, a closing line or an error.
 */
static void
handle_other_line(struct resume *resume, struct json_part line)
{
	if (is_failure(line)) {
		resume->failed = true;
		resume->error.length = 0;
		json_writer_add(&resume->error, line.at, line.length);
		if (line.at[0] != '{')
			json_writer_add(&resume->error, "\n", 1);
	} else if (has_member(line, "data:", "[DONE]") ||
	    has_member(line, "\"done\"", ":true")) {
		pass_last_line(resume, line);
	} else if (resume->ends || is_final(line)) {
		resume->ends = true;
		put_line(resume, line, &resume->last);
	} else if (resume->again && !is_error(line)) {
		resume->dropped = true;
	} else {
		keep_id(resume, line);
		emit_line(resume, line);
	}
}

/* Handle the empty line that ends an event in the same way as the event. */
static void
handle_blank_line(struct resume *resume, struct json_part line)
{
	if (resume->dropped)
		resume->dropped = false;
	else if (resume->ends)
		json_writer_add(&resume->last, line.at, line.length);
	else {
		json_writer_add(&resume->output, line.at, line.length);
		resume->open = false;
	}
}

/* Handle a line with reasoning, which may also have the first token. */
static void
handle_reasoning(struct resume *resume, struct json_part line,
    struct json_part reasoning, struct json_part token)
{
	/* The server has started anew, or parses the text as reasoning. */
	if (resume->earlier > 0) {
		resume->failed = resume->over = true;
	} else if (resume->text.length > 0 || resume->ends || is_final(line) ||
	    is_full(resume)) {
		pass_last_line(resume, line);
	} else if (token.length > 0) {
		json_writer_add(&resume->reasoning, reasoning.at,
		    reasoning.length);
		handle_token(resume, line, token);
	} else {
		if (resume->tokens == 0 && !resume->again)
			keep_id(resume, line);
		keep_reasoning(resume, reasoning);
		resume->dropped = false;
		emit_line(resume, line);
	}
}

static void
handle_event(struct resume *resume, struct json_part line)
{
	struct json_part token = find_token(resume, line);
	/* Text hardly ever has reasoning beside it, except for its start. */
	struct json_part reasoning = token.length > 0 &&
	    resume->text.length > 0 && resume->tokens > resume->earlier ?
	    (struct json_part){ 0 } : find_reasoning(resume, line);

	if (has_call(line))
		pass_last_line(resume, line);
	else if (reasoning.length > 0)
		handle_reasoning(resume, line, reasoning, token);
	else if (token.length > 0)
		handle_token(resume, line, token);
	else if (has_blocks(line) && !is_error(line))
		pass_last_line(resume, line);
	else
		handle_other_line(resume, line);
}

static void
handle_line(struct resume *resume, struct json_part line)
{
	if (resume->failed)
		return;
	if (resume->over)
		put_line(resume, line, &resume->output);
	else if (is_blank(line))
		handle_blank_line(resume, line);
	else
		handle_event(resume, line);
}

/* Record a line if it has nothing but a token of the text. */
static bool
keep_text_line(struct resume *resume, struct json_part line)
{
	struct json_part token;

	if (!is_at_last_offset(resume, line))
		return false;
	token = value_at(line, resume->at);
	if (token.length == 0 || is_final(line))
		return false;
	keep_token(resume, token);
	return true;
}

/* Likewise for a token of the reasoning. */
static bool
keep_reasoning_line(struct resume *resume, struct json_part line)
{
	struct json_part token = find_reasoning(resume, line);

	if (token.length == 0 || find_token(resume, line).length > 0 ||
	    is_final(line))
		return false;
	keep_reasoning(resume, token);
	return true;
}

/*
 * The fast path: return the number of leading bytes that are token lines,
 * which pass through without being copied.
 */
static size_t
pass_tokens(struct resume *resume, const char *bytes, size_t length)
{
	const char *at = bytes, *end = bytes + length, *newline;
	struct json_part line;

	if (resume->held.length > 0 || resume->ends || resume->again ||
	    resume->failed || resume->tokens == 0 || is_full(resume))
		return 0;
	for (; at < end; at = newline + 1) {
		newline = memchr(at, '\n', (size_t)(end - at));
		if (newline == NULL)
			break;
		line = (struct json_part){ at, (size_t)(newline + 1 - at) };
		if (is_blank(line)) {
			resume->open = false;
			continue;
		}
		if ((resume->has_tools && has_call(line)) ||
		    !(resume->text.length > 0 ? keep_text_line(resume, line) :
		    keep_reasoning_line(resume, line)))
			break;
		resume->open = bytes[0] != '{';
	}
	return (size_t)(at - bytes);
}

static const char *
get_output(struct resume *resume, size_t *length)
{
	*length = resume->output.length;
	if (resume->output.failed || resume->held.failed ||
	    resume->last.failed || resume->text.failed ||
	    resume->reasoning.failed)
		return NULL;
	return resume->output.bytes != NULL ? resume->output.bytes : "";
}

static void
hold_partial_line(struct resume *resume, const char *bytes, size_t length)
{
	if (resume->over && !resume->failed) {
		json_writer_add(&resume->output, bytes, length);
		return;
	}
	json_writer_add(&resume->held, bytes, length);
	if (resume->held.length <= RESUME_LINE_BYTES_MAX)
		return;
	stop_recording(resume);
	json_writer_add(&resume->output, resume->held.bytes,
	    resume->held.length);
	resume->held.length = 0;
}

const char *
resume_part(struct resume *resume, const char *bytes, size_t *length)
{
	const char *end = bytes + *length, *newline;
	size_t plain;

	if (resume->over && !resume->again)
		return bytes;
	plain = pass_tokens(resume, bytes, *length);
	if (plain == *length) {
		/* From here on, nearly all parts take the fast path. */
		if (resume->output.capacity > 0)
			json_writer_free(&resume->output);
		return bytes;
	}
	resume->output.length = 0;
	if (resume->torn)
		json_writer_add(&resume->output, "\n", 1);
	resume->torn = false;
	json_writer_add(&resume->output, bytes, plain);
	for (bytes += plain; bytes < end; bytes = newline + 1) {
		newline = memchr(bytes, '\n', (size_t)(end - bytes));
		if (newline == NULL) {
			hold_partial_line(resume, bytes, (size_t)(end - bytes));
			break;
		}
		if (resume->held.length == 0) {
			handle_line(resume, (struct json_part){ bytes,
			    (size_t)(newline + 1 - bytes) });
			continue;
		}
		json_writer_add(&resume->held, bytes, (size_t)(newline +
		    1 - bytes));
		handle_line(resume, (struct json_part){ resume->held.bytes,
		    resume->held.length });
		resume->held.length = 0;
	}
	return get_output(resume, length);
}

bool
resume_is_complete(const struct resume *resume)
{
	return resume->ends && !resume->failed;
}

const char *
resume_rest(struct resume *resume, size_t *length)
{
	resume->output.length = 0;
	json_writer_add(&resume->output, resume->last.bytes,
	    resume->last.length);
	json_writer_add(&resume->output, resume->held.bytes,
	    resume->held.length);
	if (resume->failed)
		json_writer_add(&resume->output, resume->error.bytes,
		    resume->error.length);
	resume->last.length = resume->held.length = 0;
	return get_output(resume, length);
}
