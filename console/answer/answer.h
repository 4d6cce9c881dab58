/* Print the responses of query verbs in human-readable form. */
#ifndef DROVER_ANSWER_H
#define DROVER_ANSWER_H

#include <stdbool.h>
#include <stdio.h>

#include <jansson.h>

#include "verb.h"

/* Print a response. Returns false if the verb has no specific format. */
bool	answer_print(enum verb_id verb, FILE *stream, const json_t *answer);

#endif
