/* Print the usage report; see drover-usage(7). */
#ifndef DROVER_ANSWER_LIST_USAGE_H
#define DROVER_ANSWER_LIST_USAGE_H

#include <stdio.h>

#include <jansson.h>

void	list_usage(FILE *stream, const json_t *answer);
void	list_usage_csv(FILE *stream, const json_t *answer);
/* Print a line for each node whose counters are incomplete. */
void	list_usage_missing(FILE *stream, const json_t *answer);

#endif
