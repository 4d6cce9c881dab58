/*
 * Provides Anthropic's POST /v1/messages on top of a server that has only
 * OpenAI's POST /v1/chat/completions.  The events and members match those of
 * an Ollama that implements the API.  Does no I/O.
 *
 * POST /v1/messages/count_tokens is sent as a request for one token.  The
 * server reports the size of the prompt, and has it cached when the real
 * request arrives.  The count is estimated if the prompt exceeds the context.
 *
 * Sources: docs.anthropic.com/en/api/messages, and docs/api in Ollama 0.24.
 */
#ifndef DROVER_ROUTER_TRANSLATE_ANTHROPIC_H
#define DROVER_ROUTER_TRANSLATE_ANTHROPIC_H

#include <stdbool.h>

struct chat_request;
struct translator_api;

extern const struct translator_api messages_api;

/* Returns as chat_end() does.  The flag is set for count_tokens. */
char	*anthropic_request(struct chat_request *request, const char *model,
	    bool counts);

#endif
