/*
 * Parse IDs as they appear on screens and in notifications: F20 is a fault, P49
 * a plan and ~7 a prediction. The letter may be in lower case.
 */
#ifndef DROVER_VERB_ID_H
#define DROVER_VERB_ID_H

#include "call.h"

#define VERB_OBJECT_BYTES	32

/*
 * Convert the IDs in the first argument (*first) and in the options to the form
 * that the API expects. The argument may be modified in place. Returns 0, or
 * -EINVAL with a message in "complaint" if an ID is of the wrong kind.
 */
int	verb_parse_ids(struct verb_call *call, char **first,
	    char complaint[VERB_COMPLAINT_BYTES]);
/*
 * Return the value of --object, or NULL if it was not given. For the audit
 * verb, an ID such as F20 is expanded to "fault/20".
 */
const char *verb_object(const struct verb_call *call,
	    char text[VERB_OBJECT_BYTES]);

#endif
