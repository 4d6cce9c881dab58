/* Print the result of an action in human-readable form. */
#ifndef DROVER_CTL_REPORT_H
#define DROVER_CTL_REPORT_H

#include <stdbool.h>
#include <stdio.h>

#include <jansson.h>

#include "options.h"

/* Print one line, such as "node n1 is draining: 'disk swap' (entry 41)". */
void	report_done(FILE *stream, const struct ctl_options *options,
	    const json_t *body, const json_t *answer);

/*
 * Print a new token. Only the token goes to standard output, so that it can be
 * redirected to a file; the instructions go to standard error.
 */
void	report_token(const struct ctl_options *options, const json_t *answer);

/*
 * Print a new API key in the same way. Returns false if the response has none.
 */
bool	report_key(const struct ctl_options *options, const json_t *answer);

/*
 * Print the join command to standard output and the instructions to standard
 * error (report_cluster.c).
 */
void	report_invitation(const json_t *answer);
/* Print the address of a new cluster and the next step. */
void	report_cluster(const json_t *answer);
void	report_leader(FILE *stream, const json_t *answer);

/*
 * Print a preview (preview.c). report_moves() prints the effects of the action,
 * and report_would() says whether it would succeed or be refused.
 */
void	report_moves(FILE *stream, const json_t *answer);
void	report_would(FILE *stream, const struct ctl_options *options,
	    const json_t *answer);

/* Print the changed parameters and whether they were applied (reload.c). */
void	report_reload(FILE *stream, const json_t *answer);
/* Print the errors in a rejected configuration file, one per line. */
void	report_errors(FILE *stream, const json_t *answer);

#endif
