/*
 * Numbers as screens and notices write them: F20 is a fault, P49 a plan, and
 * ~7 a prediction.  Letters may be small.
 */
#ifndef DROVER_VERB_ID_H
#define DROVER_VERB_ID_H

#include "call.h"

#define VERB_OBJECT_BYTES	32

/*
 * Takes the letters off the first of call's arguments, which is *first, and
 * off its options, as the API wants them; a word may be changed.  -EINVAL with
 * a complaint: one is of something that the verb is not about.
 */
int	verb_take_ids(struct verb_call *call, char **first,
	    char complaint[VERB_COMPLAINT_BYTES]);
/*
 * The value of --object, with "fault/20" for F20 where the audit is asked;
 * NULL: it was not given.
 */
const char *verb_object(const struct verb_call *call,
	    char text[VERB_OBJECT_BYTES]);

#endif
