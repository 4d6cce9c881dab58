#include "lib/util.h"
#include "router/translate/translator.h"

#include <stdlib.h>
#include <string.h>

#include "router/protocol/json_index.h"
#include "router/protocol/json_syntax.h"
#include "router/translate/anthropic.h"
#include "router/translate/ollama.h"
#include "router/translate/responses.h"

struct translator {
	const struct translator_api	*api;
	void				*state;
	int				 status;	/* from the backend */
};

static char *
ollama_make(void **state, const struct translator_request *request,
    const char **target, const char **why)
{
	struct translation *translation = NULL;
	char *text = translation_make(&translation, request->path,
	    request->index, request->model, target, why);

	*state = translation;
	return text;
}

static void
ollama_begin(void *state, int status)
{
	translation_begin(state, status);
}

static const char *
ollama_part(void *state, const char *bytes, size_t length, size_t *said)
{
	return translation_part(state, bytes, length, said);
}

static const char *
ollama_end(void *state, size_t *said)
{
	return translation_end(state, said);
}

static const char *
ollama_type(const void *state)
{
	return translation_type(state);
}

static int
ollama_status(const void *state, int status)
{
	return translation_status(state, status);
}

static void
ollama_free(void *state)
{
	translation_free(state);
}

static const struct translator_api ollama_api = {
	.make = ollama_make,
	.begin = ollama_begin,
	.part = ollama_part,
	.end = ollama_end,
	.type = ollama_type,
	.status = ollama_status,
	.free = ollama_free,
	.has_errors = true,
};

static const struct {
	const char			*path;	/* prefix */
	const struct translator_api	*api;
} apis[] = {
	{ "/v1/responses", &responses_api },
	{ "/v1/messages", &messages_api },
	{ "/", &ollama_api },
};

static const struct translator_api *
find_api(const char *path)
{
	size_t i = 0;

	while (i + 1 < ARRAY_SIZE(apis) &&
	    strncmp(path, apis[i].path, strlen(apis[i].path)) != 0)
		i++;
	return apis[i].api;
}

char *
translator_make(struct translator **made,
    const struct translator_request *request, const char **target,
    const char **why)
{
	const struct json_part body = { request->body, request->length };
	struct translator_request checked = *request;
	struct translator *translator;
	struct json_index spare;
	char *text;

	checked.index = json_index_reuse(request->index, body, &spare);
	*why = "the request is not a JSON object";
	if (!checked.index->valid || json_syntax_error(body) != NULL)
		return NULL;
	*why = "no memory";
	translator = calloc(1, sizeof(*translator));
	if (translator == NULL)
		return NULL;
	translator->api = find_api(request->path);
	text = translator->api->make(&translator->state, &checked, target, why);
	if (text == NULL)
		free(translator);
	else
		*made = translator;
	return text;
}

void
translator_free(struct translator *translator)
{
	if (translator == NULL)
		return;
	translator->api->free(translator->state);
	free(translator);
}

void
translator_begin(struct translator *translator, int status)
{
	translator->status = status;
	translator->api->begin(translator->state, status);
}

const char *
translator_part(struct translator *translator, const char *bytes,
    size_t length, size_t *said)
{
	return translator->api->part(translator->state, bytes, length, said);
}

const char *
translator_end(struct translator *translator, size_t *said)
{
	return translator->api->end(translator->state, said);
}

bool
translator_has_errors(const struct translator *translator)
{
	return translator->api->has_errors;
}

const char *
translator_type(const struct translator *translator)
{
	return translator->api->type(translator->state);
}

int
translator_status(const struct translator *translator)
{
	return translator->api->status(translator->state, translator->status);
}
