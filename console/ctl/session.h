/*
 * A connection to droverd that maps client errors to exit statuses. Functions
 * that return int return 0, or print an error and return an exit status.
 */
#ifndef DROVER_CTL_SESSION_H
#define DROVER_CTL_SESSION_H

#include <jansson.h>

#include "client.h"
#include "options.h"

struct session {
	struct api_client	client;
	bool		quiet;		/* suppress error messages */
};

/* Open a session. Call session_close() even if this fails. */
int	session_open(struct session *session,
	    const struct ctl_options *options);
void	session_close(struct session *session);

/* Send a request. The caller releases the response even if this fails. */
int	session_ask(struct session *session,
	    const struct client_request *request, struct answer *answer);
/* Fetch a URL and return the parsed body, or NULL. The caller releases it. */
json_t	*session_read(struct session *session, const char *target);

#endif
