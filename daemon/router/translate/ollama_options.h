/* Translates Ollama's "options" and "format" for llama-server. */
#ifndef DROVER_ROUTER_TRANSLATE_OLLAMA_OPTIONS_H
#define DROVER_ROUTER_TRANSLATE_OLLAMA_OPTIONS_H

#include <jansson.h>

/*
 * Both add members to the request to, and return NULL or a static error
 * message.
 */
const char *translate_options(json_t *to, const json_t *options);
const char *translate_format(json_t *to, json_t *format);

#endif
