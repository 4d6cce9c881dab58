#include "translate/translator.h"

#include <stdlib.h>

#include "lib/str.h"
#include "protocol/json_index.h"
#include "translate/ollama.h"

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

static const struct translator_api ollama_api = {
	.make = ollama_make,
	.begin = translation_begin,
	.part = translation_part,
	.end = translation_end,
	.type = translation_type,
	.status = translation_status,
	.free = translation_free,
};

static const struct translator_api *
find_api(const char *path)
{
	if (str_has_prefix(path, "/v1/responses"))
		return &responses_api;
	if (str_has_prefix(path, "/v1/messages"))
		return &messages_api;
	return &ollama_api;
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
	*why = "out of memory";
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
    size_t length, size_t *output)
{
	return translator->api->part(translator->state, bytes, length, output);
}

const char *
translator_end(struct translator *translator, size_t *output)
{
	return translator->api->end(translator->state, output);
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
