/*
 * Run a verb that changes state. On a terminal, prompt for a missing reason and
 * confirm a preview first. If a response is lost, retry with the same request
 * ID, so that the action is not applied twice.
 */
#ifndef DROVER_CTL_PERFORM_H
#define DROVER_CTL_PERFORM_H

#include <stdbool.h>

#include "options.h"
#include "request.h"
#include "session.h"

/* A request ID followed by a slash and 16 hexadecimal digits. */
#define PERFORM_ID_BYTES	(VERB_ID_BYTES + 17)

/* Run the verb. Returns an exit status and prints an error if it is not 0. */
int	perform_verb(struct session *session,
	    const struct ctl_options *options);

/* Wait until the named nodes are drained or the timeout expires (wait.c). */
int	perform_wait(struct session *session,
	    const struct ctl_options *options);

/*
 * Return true if droverd would resolve the given name to this node or to this
 * backend on it. "backend" may be NULL.
 */
bool	perform_names(const char *given, const char *node, const char *backend);

/*
 * Derive the request ID for one node from the ID of the whole command. The
 * result does not depend on which other nodes are named (copy.c).
 */
void	perform_copy_id(const char *whole, const char *node,
	    char id[PERFORM_ID_BYTES]);
/* Wait for the named nodes; plans[i] belongs to argument i (copy.c). */
int	perform_wait_copies(struct session *session,
	    const struct ctl_options *options, const json_int_t *plans);
/* Return a new array of the backends that "all" stands for (copy.c). */
json_t	*perform_all_backends(struct session *session);

/*
 * The core restarts after "cluster init". Wait until it is back or the timeout
 * expires, so that the next command can reach it (begin.c).
 */
void	perform_begin(struct session *session,
	    const struct ctl_options *options);
/* List the credentials that users of removed nodes created (left.c). */
void	left_report(struct session *session, const struct ctl_options *options);

#endif
