/* Checks that a server would continue a chat where it was interrupted. */
#include <string.h>

#include "config/backend_kind.h"
#include "protocol/resume.h"

#define MESSAGE		"drover-probe"
#define MESSAGES	"[{\"role\":\"user\",\"content\":\"" MESSAGE "\"}]"

static struct json_part
get_member(struct json_part object, const char *name)
{
	struct json_part value;

	if (object.at == NULL ||
	    json_members(object, &name, &value, 1, NULL) != 0)
		return (struct json_part){ 0 };
	return value;
}

/* Keep the rest of the request, since its tools and options shape a prompt. */
char *
resume_probe_make(const struct resume *resume, enum resume_probe probe,
    enum drover_backend_kind server, struct json_part request,
    const char **target, size_t *length)
{
	const struct json_part messages = get_member(request, "messages");
	const char *at = request.at, *end = memrchr(at, '}', request.length);
	struct json_writer body = { 0 };

	if (messages.at == NULL)
		return NULL;
	if (probe == RESUME_PROBE_MARKUP) {
		json_writer_add(&body, at, (size_t)(messages.at - at));
		json_writer_text(&body, MESSAGES);
		at = messages.at + messages.length;
	}
	json_writer_add(&body, at, (size_t)(end - at));
	if (backend_traits(server)->llama_api) {
		*target = "/apply-template";
	} else {
		/*
		 * Ollama takes the last of duplicate members.  In OpenAI's API,
		 * only a non-streaming response has the prompt, and the limit
		 * stops a version that ignores the probe.
		 */
		if (strcmp(resume->api->path, "/api/chat") != 0)
			json_writer_text(&body,
			    ",\"stream\":false,\"max_tokens\":1");
		json_writer_text(&body, ",\"_debug_render_only\":true");
	}
	json_writer_text(&body, "}");
	if (body.failed) {
		json_writer_free(&body);
		return NULL;
	}
	*length = body.length;
	return body.bytes;
}

bool
resume_probe_part(struct resume *resume, enum resume_probe probe,
    const char *bytes, size_t length)
{
	struct json_writer *response = &resume->prompts[probe];

	/* An Ollama that ignores the probe streams one line for each token. */
	if (response->length + length > RESUME_PROMPT_BYTES_MAX ||
	    (response->length > 0 &&
	    response->bytes[response->length - 1] == '\n'))
		return false;
	json_writer_add(response, bytes, length);
	return !response->failed;
}

/* Return the prompt without its quotes but still escaped, or an empty part. */
static struct json_part
find_prompt(const struct json_writer *response)
{
	const struct json_part all = { response->bytes, response->length };
	struct json_part prompt = get_member(all, "prompt");

	if (prompt.at == NULL)
		prompt = get_member(get_member(all, "_debug_info"),
		    "rendered_template");
	if (prompt.at == NULL || prompt.at[0] != '"')
		return (struct json_part){ 0 };
	return (struct json_part){ prompt.at + 1, prompt.length - 2 };
}

/*
 * Return the part of the original prompt that ends with its last message.  The
 * markup after it opens the response, which many templates do differently once
 * the response has content.  Returns an empty part if that is unknown.
 */
static struct json_part
find_conversation(const struct resume *resume)
{
	const struct json_part sample =
	    find_prompt(&resume->prompts[RESUME_PROBE_MARKUP]);
	const struct json_part original =
	    find_prompt(&resume->prompts[RESUME_PROBE_ORIGINAL]);
	const char *message = sample.at == NULL ? NULL :
	    memmem(sample.at, sample.length, MESSAGE, strlen(MESSAGE));
	size_t markup;

	if (message == NULL)
		return (struct json_part){ 0 };
	markup = sample.length - (size_t)(message - sample.at) -
	    strlen(MESSAGE);
	return (struct json_part){ original.at,
	    original.length > markup ? original.length - markup : 0 };
}

/*
 * Check whether the part of a prompt between the conversation and the text has
 * the reasoning.  Templates trim it, so only its middle is compared.
 */
static bool
has_reasoning(const struct resume *resume, struct json_part between)
{
	const struct json_writer *reasoning = &resume->reasoning;
	const size_t margin = reasoning->length / 3;

	return reasoning->length > 0 && memmem(between.at, between.length,
	    reasoning->bytes + margin, reasoning->length - 2 * margin) != NULL;
}

bool
resume_probe_confirm(struct resume *resume)
{
	const struct json_writer *text = &resume->text;
	const struct json_part conversation = find_conversation(resume);
	const struct json_part continued =
	    find_prompt(&resume->prompts[RESUME_PROBE_CONTINUATION]);
	const bool is_same = conversation.length > 0 && text->length > 0 &&
	    continued.at != NULL &&
	    continued.length >= conversation.length + text->length &&
	    memcmp(continued.at, conversation.at, conversation.length) == 0 &&
	    memcmp(continued.at + continued.length - text->length, text->bytes,
	    text->length) == 0;

	if (is_same)
		resume->omitted = has_reasoning(resume, (struct json_part){
		    continued.at + conversation.length, continued.length -
		    conversation.length - text->length }) ? 0 :
		    resume->reasoning_tokens;
	for (size_t i = 0; i < RESUME_PROBES; i++)
		json_writer_free(&resume->prompts[i]);
	return is_same;
}
