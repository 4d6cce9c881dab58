/*
 * The verbs shared by droverctl and the ":" command line of drover. They are
 * defined in tables/verbs.def and can be abbreviated.
 */
#ifndef DROVER_VERB_VERB_H
#define DROVER_VERB_VERB_H

#include <stdbool.h>
#include <stddef.h>

/* Error messages are one line and do not include the program name. */
#define VERB_DIAGNOSTIC_BYTES	512
#define VERB_WORDS_MAX		2	/* words in the name of a verb */

enum verb_id {
#define VERB(NAME, ...)	VERB_##NAME,
#include <drover/tables/verbs.def>
#undef VERB
	VERBS
};

enum verb_group_id {
#define VERB_GROUP(NAME, name, title)	VERB_GROUP_##NAME,
#include <drover/tables/verb_groups.def>
#undef VERB_GROUP
	VERB_GROUPS
};

struct verb_group {
	const char	*name;
	const char	*title;
};

struct verb {
	enum verb_id	 id;
	enum verb_group_id group;
	const char	*name;		/* for example "config set" */
	const char	*arguments;	/* synopsis, as shown in the help */
	const char	*options;	/* space-separated option names */
	const char	*method;	/* HTTP method, "ANY" or "NONE" */
	const char	*pattern;
	const char	*role;		/* minimum role, such as "OPERATOR" */
	const char	*help;
	const char	*complete;	/* see verb_completion() */
	const char	*examples;	/* separated by newlines */
};

extern const struct verb verbs[VERBS];
extern const struct verb_group verb_groups[VERB_GROUPS];

/*
 * Find the verb that the first words name, in full, by a unique prefix or by a
 * synonym, and store the number of words consumed in *used. Returns NULL, with
 * a message in "diagnostic", if the verb is unknown or ambiguous.
 */
const struct verb *verb_find(int count, char *const *words, int *used,
	    char diagnostic[VERB_DIAGNOSTIC_BYTES]);

/*
 * If verb_familiar.def has advice for the word, add it to the message in
 * "diagnostic" and return true.
 */
bool	verb_advise(const char *word, char diagnostic[VERB_DIAGNOSTIC_BYTES]);

/*
 * If the second word is a verb, as in "node drain n1", add that suggestion to
 * the message in "diagnostic" and return true.
 */
bool	verb_suggest_second(int count, char *const *words,
	    char diagnostic[VERB_DIAGNOSTIC_BYTES]);

/*
 * Check the argument count. Returns 0, or -EINVAL with a message in
 * "diagnostic".
 */
int	verb_check(const struct verb *verb, int count,
	    char diagnostic[VERB_DIAGNOSTIC_BYTES]);

/*
 * Return the name of argument i in the synopsis, such as "name" in "name [name
 * ...]". Past the end, return the last name if it may be repeated, and
 * otherwise "".
 */
const char *verb_argument(const struct verb *verb, int i, char name[32]);

/* Return what to offer for argument i, such as "nodes backends =all". */
#define VERB_COMPLETION_BYTES	64
const char *verb_completion(const struct verb *verb, int i,
	    char sources[VERB_COMPLETION_BYTES]);

/* Return true if the verb takes MODEL NODE..., and needs a request per node. */
bool	verb_is_per_node(const struct verb *verb);

#endif
