/* Translates Ollama requests to OpenAI requests; see ollama.h. */
#ifndef DROVER_ROUTER_TRANSLATE_OLLAMA_REQUEST_H
#define DROVER_ROUTER_TRANSLATE_OLLAMA_REQUEST_H

#include <stdbool.h>

#include "router/translate/chat_request.h"

enum translated {
	TRANSLATED_CHAT,	/* messages */
	TRANSLATED_ANSWER,	/* a prompt, sent as a chat */
	TRANSLATED_TEXT,	/* a raw prompt */
	TRANSLATED_VECTORS,	/* several inputs */
	TRANSLATED_VECTOR
};

/*
 * Translate a request that translate_validate() has validated.  An empty
 * request becomes the smallest one that makes a server load its model.  Returns
 * as chat_end() does.
 */
char	*translate_request(struct chat_request *request, enum translated kind,
	    const char *model);

/* Check for a request without input, for which Ollama only loads the model. */
bool	translate_is_empty(enum translated kind, const struct json_index *from);

#endif
