/* Translates Ollama requests to OpenAI requests; see ollama.h. */
#ifndef DROVER_ROUTER_TRANSLATE_OLLAMA_REQUEST_H
#define DROVER_ROUTER_TRANSLATE_OLLAMA_REQUEST_H

#include <stdbool.h>

#include <jansson.h>

/* The kind of request. */
enum translated {
	TRANSLATED_CHAT,	/* messages */
	TRANSLATED_ANSWER,	/* a prompt, sent as a chat */
	TRANSLATED_TEXT,	/* a raw prompt */
	TRANSLATED_VECTORS,	/* several inputs */
	TRANSLATED_VECTOR
};

/*
 * Translate a request that translate_form() has validated.  Returns NULL with
 * a message in *why, or if out of memory.
 */
json_t	*translate_request(enum translated kind, const json_t *from,
	    const char *model, const char **why);

/* Check for a request without input, for which Ollama only loads the model. */
bool	translate_is_empty(enum translated kind, const json_t *from);
/* Build the smallest request that makes a server load its model. */
json_t	*translate_empty(enum translated kind, const char *model);

#endif
