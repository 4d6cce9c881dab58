/* Format an error reply as one line, with advice on what to do. */
#ifndef DROVER_CTL_REFUSAL_H
#define DROVER_CTL_REFUSAL_H

#include <stdio.h>

#include <jansson.h>

#include "options.h"

#define REFUSAL_BYTES	1024

enum refusal_number {
#define REPLY(number, NAME, http, text)	NUMBER_##NAME = (number),
#include <drover/tables/replies.def>
#undef REPLY
};

/* Return the reply code of a response, or 0 if it has none. */
json_int_t	refusal_number(const json_t *document);
/* Map a reply code to an exit status by its first digit. */
int	refusal_status(json_int_t number);

/*
 * Format a reply as "NUMBER NAME: text: detail; advice" and return "line".
 * "reply" and "leader" are members of the response; "leader" may be NULL.
 */
const char *refusal_line(const struct ctl_options *options, const json_t *reply,
	    const json_t *leader, char line[REFUSAL_BYTES]);

#endif
