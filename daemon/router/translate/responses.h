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

struct chat_request;
struct translator_api;

extern const struct translator_api responses_api;

/*
 * Returns as chat_end() does.  On success the caller also frees
 * request->special, a JSON list of the tools that are not plain functions.
 * Each element holds the name that the server sees, and an object with the
 * members that identify a call to the tool for the client.
 */
char	*responses_request(struct chat_request *request, const char *model);

#endif
