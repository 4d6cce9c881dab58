/*
 * Provides OpenAI's POST /v1/responses on top of a server that has only POST
 * /v1/chat/completions.  The events and members match those of an Ollama that
 * implements the API.  Does no I/O.
 *
 * Sources: platform.openai.com/docs/api-reference/responses, and docs/api in
 * Ollama 0.24.
 */
#ifndef DROVER_ROUTER_TRANSLATE_RESPONSES_H
#define DROVER_ROUTER_TRANSLATE_RESPONSES_H

#include <stdbool.h>

#include <jansson.h>

struct translator_api;

extern const struct translator_api responses_api;

/*
 * Return the translated body, which the caller frees, or NULL with a message
 * in *why.  For ollama, see struct chat_request.
 */
char	*responses_request(const json_t *from, const char *model, bool ollama,
	    const char **why);

#endif
