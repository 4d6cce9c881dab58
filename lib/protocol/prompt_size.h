/*
 * Measures a request for a server whose slots share one context; see
 * schedule/pool.h.  Does no I/O.
 */
#ifndef DROVER_PROTOCOL_PROMPT_SIZE_H
#define DROVER_PROTOCOL_PROMPT_SIZE_H

#include "protocol/request_fields.h"

/* This reads the whole prompt, so call it only where the result is needed. */
struct ticket_size prompt_size_measure(const struct request_fields *fields);

#endif
