/*
 * Run a verb that changes state. On a terminal, prompt for a missing reason and
 * confirm a preview first. If a response is lost, retry with the same request
 * ID, so that the action is not applied twice.
 */
#ifndef DROVER_CTL_PERFORM_H
#define DROVER_CTL_PERFORM_H

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

#include <jansson.h>

#include "act.h"
#include "request.h"

/* A request ID followed by a slash and 16 hexadecimal digits. */
#define PERFORM_ID_BYTES	(VERB_ID_BYTES + 17)

/* Run the verb. Returns an exit status and prints an error if it is not 0. */
int	perform_verb(struct session *session,
	    const struct ctl_options *options);

/*
 * Send the request of an action, retrying it while its outcome is unknown.
 * *document receives the last response or NULL, and the caller releases it.
 * Returns 0 if that response is final, even if it is a refusal.
 */
int	perform_send(struct session *session, const struct ctl_options *options,
	    const struct verb_request *request, json_t **document);
/* Preview, confirm and send a decision on several plans (decide.c). */
int	perform_decision(struct session *session,
	    const struct ctl_options *options, struct verb_request *request);

/* Call poll() until it returns true, or limit_ms passes unless that is 0. */
bool	perform_poll(int64_t limit_ms, long every_ms,
	    bool (*poll)(void *context), void *context);
/*
 * Fetch a URL during a wait, and return an exit status.  The wait should go on
 * if act_is_gone() accepts it; any other error has been printed.  Unless
 * "not_found" is NULL, it counts the responses with status 404, and only a long
 * run of them is an error.  The caller releases *document.
 */
int	perform_fetch(struct session *session,
	    const struct ctl_options *options, const char *target,
	    unsigned int *not_found, json_t **document);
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
/*
 * Follow the series of plans that begins with this one.  Unless "response" is
 * NULL, add the figures of a drill to it and print it at the end (series.c).
 */
int	perform_wait_series(struct session *session,
	    const struct ctl_options *options, json_int_t first,
	    json_t *response);
/* Return a new array of the backends that "all" stands for (copy.c). */
json_t	*perform_all_backends(struct session *session);
/*
 * If the response previews a removal that would succeed, append its backend to
 * the JSON string in *removed, which starts as NULL and belongs to the caller.
 */
void	perform_note_removal(json_t **removed, const json_t *response);
/* Return an exit status, after reporting a name that has different weights. */
int	perform_check_weights(struct session *session, const char *model);

/*
 * The core restarts after "cluster init". Wait until it is back or the timeout
 * expires, so that the next command can reach it (wait.c).
 */
void	perform_begin(struct session *session,
	    const struct ctl_options *options);
/* List the credentials that users of removed nodes created (left.c). */
void	left_report(struct session *session, const struct ctl_options *options);

/* person.c: Interactive prompts. They are printed to standard error. */

/* Return true if standard input and standard error are terminals. */
bool	person_is_there(void);

/*
 * Prompt for a line and trim its white space. Returns false at end of input, or
 * if several lines were pasted.
 */
bool	person_line(const char *question, char *line, size_t size);
/* Ask a yes/no question. An empty line or end of input means no. */
bool	person_agrees(const char *question);

/* Return SUDO_USER or the user's name. It is valid until the next call. */
const char *person_name(void);

/* report.c: Print the result of an action in human-readable form. */

/* Print one line, such as "node n1 is draining: 'disk swap' (entry 41)". */
void	report_done(FILE *stream, const struct ctl_options *options,
	    const json_t *body, const json_t *response);

/*
 * Print a new token. Only the token goes to standard output, so that it can be
 * redirected to a file; the instructions go to standard error.
 */
void	report_token(const struct ctl_options *options, const json_t *response);

/*
 * Print a new API key in the same way. Returns false if the response has none.
 */
bool	report_key(const struct ctl_options *options, const json_t *response);

/* Print the token to standard output, and instructions to standard error. */
void	report_invitation(const struct ctl_options *options,
	    const json_t *response);
/* Print the address of a new cluster and the next step. */
void	report_cluster(const json_t *response);
void	report_leader(FILE *stream, const json_t *response);

/*
 * Print a preview (preview.c). report_moves() prints the effects of the action,
 * and report_would() says whether it would succeed or be refused.
 */
void	report_moves(FILE *stream, const json_t *response);
void	report_would(FILE *stream, const struct ctl_options *options,
	    const json_t *response);

/* Print the changed parameters and whether they were applied (reload.c). */
void	report_reload(FILE *stream, const json_t *response);
/* Print the errors in a rejected configuration file, one per line. */
void	report_errors(FILE *stream, const json_t *response);

/*
 * Print the impact of the plan in a response if it is a cleanup, which cannot
 * be undone and may free too little.
 */
void	report_cleanup(FILE *stream, const json_t *response);

#endif
