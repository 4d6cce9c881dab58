/*
 * Print the reasoning behind a plan, the policies, and notification receivers.
 */
#ifndef DROVER_ANSWER_LIST_WHY_H
#define DROVER_ANSWER_LIST_WHY_H

#include <stdio.h>

#include <jansson.h>

/* Print the response of /plans/:name/why. */
void	list_why(FILE *stream, const json_t *answer);
/* Print the response of /notify. */
void	list_notify(FILE *stream, const json_t *answer);
/* Print the response of /policies. */
void	list_policies(FILE *stream, const json_t *answer);

#endif
