/* Parse a command line into a verb, its arguments and its options. */
#ifndef DROVER_VERB_CALL_H
#define DROVER_VERB_CALL_H

#include <getopt.h>

#include "option.h"

#define VERB_LIST_BYTES	8192
#define VERB_OWN_MAX	16	/* options of the program itself */

/*
 * The strings point into the parsed command line or into "list", so a copy
 * must not outlive the original.
 */
struct verb_call {
	/* NULL until the verb is parsed */
	const struct verb	*verb;
	char *const		*arguments;
	int			 count;		/* number of arguments */
	/* NULL if not given; "" for a flag that was given */
	const char		*options[VERB_OPTIONS];
	/* value of the verb's list option, of which it has at most one */
	char			 list[VERB_LIST_BYTES];
};

/* A program's own options, which may be mixed with the verb options. */
struct verb_own {
	/*
	 * An array for getopt_long(3), terminated by a NULL name. "val" is the
	 * option's letter, or a code from 256 to 511 if it has none.
	 */
	const struct option	*options;
	/*
	 * Apply an option. Returns 0, or -EINVAL with a message in
	 * "diagnostic".
	 */
	int			(*take)(void *context, int code,
				    const char *value,
				    char diagnostic[VERB_DIAGNOSTIC_BYTES]);
	void			*context;
};

/*
 * Parse the options in argv, skipping argv[0]. Options may appear anywhere
 * before "--", and argv is permuted. "own" may be NULL. Returns the index of
 * the first non-option word, or -EINVAL with a message in "diagnostic" and
 * with call->verb set if the verb is known.
 */
int	verb_read_options(struct verb_call *call, int argc, char **argv,
	    const struct verb_own *own, char diagnostic[VERB_DIAGNOSTIC_BYTES]);

/*
 * Parse the verb and its arguments, and validate the options against the verb.
 * Letter prefixes are removed from IDs. Returns 0, or -EINVAL with a
 * message in "diagnostic"; call->verb is NULL if the verb is unknown.
 */
int	verb_read_words(struct verb_call *call, int count, char **words,
	    char diagnostic[VERB_DIAGNOSTIC_BYTES]);

/*
 * id.c: Parse IDs as they appear on screens and in notifications: F20 is a
 * fault, P49 a plan, G20 a group, R116 a rollout and ~7 a prediction. The
 * letter may be in lower case.
 */
#define VERB_OBJECT_BYTES	32

/*
 * Convert the IDs in the arguments, which start at *first, and in the options
 * to the form that the API expects. A group keeps its letter, as "G". The
 * arguments may be modified in place. Returns 0, or -EINVAL with a message in
 * "diagnostic" if an ID is of the wrong kind.
 */
int	verb_parse_ids(struct verb_call *call, char **first,
	    char diagnostic[VERB_DIAGNOSTIC_BYTES]);
/* Return true if the verb approves, rejects or rolls back plans. */
bool	verb_is_decision(const struct verb *verb);
/* Return true if the call decides on a group, a rollout or several plans. */
bool	verb_decides_several(const struct verb_call *call);
/*
 * Return the value of --object, or NULL if it was not given. For the audit
 * verb, an ID such as F20 is expanded to "fault/20".
 */
const char *verb_object(const struct verb_call *call,
	    char text[VERB_OBJECT_BYTES]);

#endif
