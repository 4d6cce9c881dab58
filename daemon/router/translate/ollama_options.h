/* Translates Ollama's "options" and "format" for llama-server. */
#ifndef DROVER_ROUTER_TRANSLATE_OLLAMA_OPTIONS_H
#define DROVER_ROUTER_TRANSLATE_OLLAMA_OPTIONS_H

#include "router/translate/chat_request.h"

/* Check the types of the options, and optionally copy them to the request. */
void	translate_options(struct chat_request *request, bool copy);
void	translate_format(struct chat_request *request);
/* Truncate a number as Ollama does, to 32 bits.  Other values yield 0. */
int	translate_integer(struct json_part value);

#endif
