/* Blocking JSON requests to model servers, for built-in operations. */
#ifndef DROVER_EFFECTOR_ASK_H
#define DROVER_EFFECTOR_ASK_H

#include <jansson.h>

#include "config/config.h"

/*
 * Send a POST, or a GET if "body" is NULL. A wait_ms of 0 leaves only the
 * step's timeout. Returns the HTTP status, or 0 if there was no response.
 * *object is the parsed response for the caller to json_decref(), or NULL.
 */
long	ask(const struct config_backend_entry *backend, const char *path,
	    const json_t *body, long wait_ms, json_t **object);
/* Like ask(), but take ownership of a JSON body. Returns 0 if it is NULL. */
long	ask_with(const struct config_backend_entry *backend,
	    const char *path, json_t *body, long wait_ms, json_t **object);
/* Ask Ollama to unload a model.  Returns the HTTP status. */
long	ask_unload(const struct config_backend_entry *backend,
	    const char *model, long wait_ms);
/* Ask Ollama to delete a model name, ignoring errors. */
void	ask_delete(const struct config_backend_entry *backend,
	    const char *model, long wait_ms);
/* Send a request to the local router, with a header such as "name: value". */
long	ask_router(const char *base, const char *path, const char *header,
	    const json_t *body, json_t **object);
/* Return the error message in a response, or "". */
const char *ask_error(const json_t *object);

#endif
