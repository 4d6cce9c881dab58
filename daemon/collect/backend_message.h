/* Derives the status message and the state of a backend that is not up. */
#ifndef DROVER_COLLECT_BACKEND_MESSAGE_H
#define DROVER_COLLECT_BACKEND_MESSAGE_H

#include <stdbool.h>

#include "collect/backend.h"
#include "http/http_client.h"

struct backend_question {
	const char	*path;
	const char	*authority;	/* HOST:PORT */
	uint64_t	 timeout_ms;
	bool		 has_key;	/* a key was sent */
	bool		 has_password;	/* as basic authentication */
	int		 key_error;	/* error from reading the key */
};

/* Return true if the response says that the key is missing or wrong. */
bool	backend_wants_key(const struct http_result *result);

/* Format a one-line message for a failure or a status other than 200. */
void	backend_message(char *message, size_t size,
	    const struct backend_question *question,
	    const struct http_result *result);
enum drover_backend_state backend_failure_state(
	    const struct http_result *result);

#endif
