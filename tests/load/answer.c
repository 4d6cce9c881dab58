#include "load/answer.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The text around a token and around the token count that follows it. */
struct frame {
	const char	*before;
	const char	*between;	/* NULL if there is no count */
	const char	*after;
};

struct answer_form {
	const char	*path;
	const char	*stream_type;
	const char	*ask;		/* before the prompt */
	const char	*asked;		/* after the prompt */
	struct frame	 token;
	struct frame	 end;
	struct frame	 whole;
};

#define OLLAMA	"{\"model\":\"mock\",\"created_at\":\"2026-01-01T00:00:00Z\","
#define COUNTS	"\"done\":true,\"done_reason\":\"stop\"," \
    "\"total_duration\":1000000,\"prompt_eval_count\":8,\"eval_count\":"
#define CHUNK	"data: {\"id\":\"mock\",\"object\":\"chat.completion.chunk\"," \
    "\"created\":1,\"model\":\"mock\",\"choices\":[{\"index\":0,"
#define TEXT	"{\"id\":\"mock\",\"object\":\"text_completion\"," \
    "\"created\":1,\"model\":\"mock\",\"choices\":[{\"index\":0,"
#define USAGE	"\"finish_reason\":\"stop\"}],\"usage\":{" \
    "\"prompt_tokens\":8,\"completion_tokens\":"
#define DONE	"}}\n\ndata: [DONE]\n\n"

static const struct answer_form forms[] = {
	{
		"/api/generate", "application/x-ndjson",
		"\"prompt\":\"", "\"",
		{ OLLAMA "\"response\":\"", NULL, "\",\"done\":false}\n" },
		{ OLLAMA "\"response\":\"", "\"," COUNTS, "}\n" },
		{ OLLAMA "\"response\":\"", "\"," COUNTS, "}" },
	}, {
		"/api/chat", "application/x-ndjson",
		"\"messages\":[{\"role\":\"user\",\"content\":\"", "\"}]",
		{ OLLAMA "\"message\":{\"role\":\"assistant\",\"content\":\"",
		    NULL, "\"},\"done\":false}\n" },
		{ OLLAMA "\"message\":{\"role\":\"assistant\",\"content\":\"",
		    "\"}," COUNTS, "}\n" },
		{ OLLAMA "\"message\":{\"role\":\"assistant\",\"content\":\"",
		    "\"}," COUNTS, "}" },
	}, {
		"/v1/chat/completions", "text/event-stream",
		"\"messages\":[{\"role\":\"user\",\"content\":\"", "\"}]",
		{ CHUNK "\"delta\":{\"content\":\"", NULL,
		    "\"},\"finish_reason\":null}]}\n\n" },
		{ CHUNK "\"delta\":{\"content\":\"", "\"}," USAGE, DONE },
		{ "{\"id\":\"mock\",\"object\":\"chat.completion\","
		    "\"created\":1,\"model\":\"mock\","
		    "\"choices\":[{\"index\":0,\"message\":{"
		    "\"role\":\"assistant\",\"content\":\"",
		    "\"}," USAGE, "}}" },
	}, {
		"/v1/completions", "text/event-stream",
		"\"prompt\":\"", "\"",
		{ "data: " TEXT "\"text\":\"", NULL,
		    "\",\"finish_reason\":null}]}\n\n" },
		{ "data: " TEXT "\"text\":\"", "\"," USAGE, DONE },
		{ TEXT "\"text\":\"", "\"," USAGE, "}}" },
	},
};

const struct answer_form *
answer_form(const char *path)
{
	size_t i;

	for (i = 0; i < sizeof(forms) / sizeof(forms[0]); i++)
		if (strcmp(path, forms[i].path) == 0)
			return &forms[i];
	return NULL;
}

const char *
answer_type(const struct answer *answer)
{
	return answer->stream ? answer->form->stream_type :
	    "application/json";
}

static size_t
put(char *to, size_t at, const char *text)
{
	size_t length = strlen(text);

	memcpy(to + at, text, length);
	return at + length;
}

/* The finalizer of SplitMix64 (Steele, Lea and Flood, 2014). */
static uint32_t
scatter(uint64_t id, uint32_t index)
{
	uint64_t x = id * 0x9e3779b97f4a7c15u + index;

	x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9u;
	x = (x ^ (x >> 27)) * 0x94d049bb133111ebu;
	return (uint32_t)(x >> 32);
}

static size_t
put_token(char *to, size_t at, const struct answer *answer, uint32_t index)
{
	static const char digits[] = "0123456789abcdef";
	uint32_t value = scatter(answer->id, index);
	int i;

	at = put(to, at, answer->backend);
	to[at++] = '-';
	for (i = 0; i < 8; i++, value <<= 4)
		to[at++] = digits[value >> 28];
	to[at++] = ' ';
	return at;
}

size_t
answer_part(const struct answer *answer, uint32_t index,
    char part[ANSWER_PART_BYTES])
{
	const struct answer_form *form = answer->form;
	const struct frame *frame = &form->whole;
	char count[16];
	size_t length;

	if (index > (answer->stream ? answer->tokens : 0))
		return 0;
	if (answer->stream)
		frame = index < answer->tokens ? &form->token : &form->end;
	length = put(part, 0, frame->before);
	if (frame != &form->end)
		length = put_token(part, length, answer, index);
	if (frame->between != NULL) {
		snprintf(count, sizeof(count), "%" PRIu32, answer->tokens);
		length = put(part, length, frame->between);
		length = put(part, length, count);
	}
	length = put(part, length, frame->after);
	part[length] = '\0';
	return length;
}

int
answer_ask(const struct answer *answer, const char *model, size_t filler,
    char *body, size_t size)
{
	int length = snprintf(body, size, "{\"model\":\"%s\",\"stream\":%s,"
	    "%sload %" PRIu64 " %" PRIu32 " %" PRIu32 " %*s%s}", model,
	    answer->stream ? "true" : "false", answer->form->ask, answer->id,
	    answer->tokens, answer->gap_ms, (int)filler, "",
	    answer->form->asked);

	return length < 0 || (size_t)length >= size ? -1 : length;
}

void
answer_read(struct answer *answer, const char *body)
{
	const char *prompt = strstr(body, "load ");
	char *rest;

	answer->id = 0;
	answer->tokens = 8;
	answer->gap_ms = 0;
	/* Ollama streams by default, and the OpenAI API does not. */
	answer->stream = strcmp(answer->form->stream_type,
	    "text/event-stream") == 0 ?
	    strstr(body, "\"stream\":true") != NULL ||
	    strstr(body, "\"stream\": true") != NULL :
	    strstr(body, "\"stream\":false") == NULL &&
	    strstr(body, "\"stream\": false") == NULL;
	if (prompt == NULL)
		return;
	answer->id = strtoull(prompt + strlen("load "), &rest, 10);
	answer->tokens = (uint32_t)strtoul(rest, &rest, 10);
	answer->gap_ms = (uint32_t)strtoul(rest, NULL, 10);
}
