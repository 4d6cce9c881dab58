/*
 * Validates the member types of an Ollama request, with Ollama's own error
 * messages.  Like Ollama, it ignores unknown members.
 *
 * Source: the responses of Ollama 0.24 to each of these mistakes.
 */
#ifndef DROVER_ROUTER_TRANSLATE_OLLAMA_VALIDATE_H
#define DROVER_ROUTER_TRANSLATE_OLLAMA_VALIDATE_H

#include "router/protocol/json_index.h"

enum request_form {
	FORM_GENERATE,
	FORM_CHAT,
	FORM_EMBED,
	FORM_EMBEDDINGS,
	FORM_SHOW
};

/*
 * Check an object whose syntax is valid.  Returns NULL if the request is valid,
 * or else a static message.
 */
const char *translate_validate(enum request_form form,
	    struct json_part request);

#endif
