#include "lib/util.h"
#include "verb.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "lib/spelling.h"
#include "lib/str.h"
#include "server_help.h"
#include "text.h"

const struct verb verbs[VERBS] = {
#define VERB(NAME, name, arguments, options, METHOD, pattern, ROLE, help, \
    GROUP, complete, examples)						\
	{ VERB_##NAME, VERB_GROUP_##GROUP, name, arguments, options,	\
	    #METHOD, pattern, #ROLE, help, complete, examples },
#include <drover/tables/verbs.def>
#undef VERB
};

const struct verb_group verb_groups[VERB_GROUPS] = {
#define VERB_GROUP(NAME, name, title)	{ name, title },
#include <drover/tables/verb_groups.def>
#undef VERB_GROUP
};

static const struct familiar {
	const char	*words;
	enum verb_id	 verb;		/* VERBS if there is advice */
	const char	*advice;
} familiars[] = {
#define SYNONYM(words, NAME)	{ words, VERB_##NAME, NULL },
#define ADVICE(words, text)	{ words, VERBS, text },
#include <drover/tables/verb_familiar.def>
#undef SYNONYM
#undef ADVICE
};

/* How well a word matches one word of a verb's name. */
enum fit { FIT_NONE, FIT_SHORT, FIT_WHOLE };

static int
count_words(const char *name)
{
	return strchr(name, ' ') != NULL ? 2 : 1;
}

static enum fit
match_word(const char *word, const char *part)
{
	size_t length = strcspn(part, " ");

	if (word[0] == '\0' || strlen(word) > length ||
	    strncmp(word, part, strlen(word)) != 0)
		return FIT_NONE;
	return strlen(word) == length ? FIT_WHOLE : FIT_SHORT;
}

/* Score the match of all words; the first counts double. 0 means no match. */
static int
match_verb(const char *name, char *const *words)
{
	int first = (int)match_word(words[0], name), second;

	if (first == FIT_NONE || count_words(name) == 1)
		return 2 * first;
	second = (int)match_word(words[1], strchr(name, ' ') + 1);
	return second == FIT_NONE ? 0 : 2 * first + second;
}

/*
 * Find the best-matching verbs whose names have "count" words.  List them, as
 * in "node, nodes", and return their number.
 */
static int
find_candidates(int count, char *const *words, const struct verb **found,
    char *list, size_t size)
{
	int best = 0, several = 0;

	list[0] = '\0';
	for (size_t i = 0; i < VERBS; i++) {
		int fit = count_words(verbs[i].name) == count ?
		    match_verb(verbs[i].name, words) : 0;

		if (fit == 0 || fit < best)
			continue;
		if (fit > best) {
			best = fit;
			several = 0;
			list[0] = '\0';
		}
		*found = &verbs[i];
		str_add(list, size, "%s%s", several++ > 0 ? ", " : "",
		    verbs[i].name);
	}
	return several;
}

/* Return true if "word" abbreviates the first word of a two-word verb. */
static bool
starts_two_word_verb(const char *word)
{
	size_t i;

	for (i = 0; i < VERBS; i++)
		if (count_words(verbs[i].name) > 1 &&
		    match_word(word, verbs[i].name) != FIT_NONE)
			return true;
	return false;
}

static void
append_text(char diagnostic[VERB_DIAGNOSTIC_BYTES], const char *text)
{
	str_add(diagnostic, VERB_DIAGNOSTIC_BYTES, "%s", text);
}

static const struct familiar *
find_familiar(const char *word)
{
	for (size_t i = 0; word[0] != '\0' && i < ARRAY_SIZE(familiars); i++)
		if (str_lists_word(familiars[i].words, word, strlen(word)))
			return &familiars[i];
	return NULL;
}

bool
verb_advise(const char *word, char diagnostic[VERB_DIAGNOSTIC_BYTES])
{
	const struct familiar *familiar = find_familiar(word);

	if (familiar == NULL || familiar->advice == NULL)
		return false;
	str_add(diagnostic, VERB_DIAGNOSTIC_BYTES, "; %s", familiar->advice);
	return true;
}

bool
verb_suggest_second(int count, char *const *words,
    char diagnostic[VERB_DIAGNOSTIC_BYTES])
{
	/* "cluster token" names one verb, whatever its second word means. */
	for (size_t i = 0; count > 1 && i < VERBS; i++)
		if (count_words(verbs[i].name) > 1 &&
		    match_verb(verbs[i].name, words) != 0)
			return false;
	for (size_t i = 0; count > 1 && i < VERBS; i++) {
		if (strcmp(verbs[i].name, words[1]) != 0)
			continue;
		append_text(diagnostic, "; did you mean ");
		append_text(diagnostic, verbs[i].name);
		append_text(diagnostic, "?");
		return true;
	}
	return false;
}

/* Count the typing errors.  "pull" is a perfect match for "model pull". */
static unsigned int
count_typos(const char *name, int count, char *const *words)
{
	const char *space = strchr(name, ' ');
	char both[64];

	if (space != NULL && strcmp(space + 1, words[0]) == 0)
		return 0;
	if (space == NULL || count == 1)
		return spelling_typos(words[0], name);
	str_fmt(both, sizeof(both), "%s %s", CLIP(words[0], 30),
	    CLIP(words[1], 30));
	return MIN(spelling_typos(words[0], name), spelling_typos(both, name));
}

static void
suggest_verb(int count, char *const *words,
    char diagnostic[VERB_DIAGNOSTIC_BYTES])
{
	const char *before = "; did you mean ";
	unsigned int best = SPELLING_UNLIKE;

	for (size_t i = 0; i < VERBS; i++)
		best = MIN(best, count_typos(verbs[i].name, count, words));
	if (best == SPELLING_UNLIKE)
		return;
	for (size_t i = 0; i < VERBS; i++) {
		if (count_typos(verbs[i].name, count, words) != best)
			continue;
		append_text(diagnostic, before);
		append_text(diagnostic, verbs[i].name);
		before = " or ";
	}
	append_text(diagnostic, "?");
}

static const struct verb *
set_lookup_error(char diagnostic[VERB_DIAGNOSTIC_BYTES], int count,
    char *const *words, const char *names)
{
	char clean[2][64] = { "", "" };
	int i, listed = 0;

	for (i = 0; i < count && i < 2; i++)
		text_clean(clean[i], sizeof(clean[i]), words[i]);
	str_fmt(diagnostic, VERB_DIAGNOSTIC_BYTES, "%s%s%s: %s%s",
	    clean[0],
	    count > 1 ? " " : "", clean[1], names == NULL ? "no such verb" :
	    "ambiguous verb; could be ", CLIP(names == NULL ? "" : names, 300));
	/* After a word such as "incident", list the verbs that it starts. */
	for (i = 0; names == NULL && count > 0 && i < VERBS; i++)
		if (match_word(words[0], verbs[i].name) != FIT_NONE)
			str_add(diagnostic, VERB_DIAGNOSTIC_BYTES, "%s%s",
			    listed++ > 0 ? ", " : "; try ", verbs[i].name);
	return NULL;
}

/* Look up a first word that begins no verb, or suggest what was meant. */
static const struct verb *
find_synonym(int count, char *const *words, int *used,
    char diagnostic[VERB_DIAGNOSTIC_BYTES])
{
	const struct familiar *familiar = find_familiar(words[0]);

	(void)set_lookup_error(diagnostic, 1, words, NULL);
	if (server_help_is_address(words[0])) {
		append_text(diagnostic, "; " SERVER_HELP_ADDRESS);
		return NULL;
	}
	/* In "list nodes" and "show plan 7", the second word is the verb. */
	if (verb_advise(words[0], diagnostic) ||
	    verb_suggest_second(count, words, diagnostic))
		return NULL;
	if (familiar == NULL) {
		suggest_verb(count, words, diagnostic);
		return NULL;
	}
	*used = 1;
	return &verbs[familiar->verb];
}

const struct verb *
verb_find(int count, char *const *words, int *used,
    char diagnostic[VERB_DIAGNOSTIC_BYTES])
{
	const struct verb *found = NULL;
	char names[VERB_DIAGNOSTIC_BYTES];
	int several;

	for (*used = VERB_WORDS_MAX; *used > 0; --*used) {
		if (count < *used)
			continue;
		several = find_candidates(*used, words, &found, names,
		    sizeof(names));
		if (several > 1)
			return set_lookup_error(diagnostic, *used, words,
			    names);
		if (several == 1)
			break;
	}
	if (*used == 0 && count > 0 && !starts_two_word_verb(words[0]))
		return find_synonym(count, words, used, diagnostic);
	if (*used == 0)
		return set_lookup_error(diagnostic, count, words, NULL);
	/* Report "config sett" as an unknown verb, not as an extra argument. */
	if (*used == 1 && count > 1 && found->arguments[0] == '\0' &&
	    starts_two_word_verb(words[0]))
		return set_lookup_error(diagnostic, count, words, NULL);
	return found;
}

static void
count_arguments(const char *arguments, int *min, int *max)
{
	*min = *max = 0;
	while (*arguments != '\0') {
		if (str_has_prefix(arguments, "..."))
			*max = INT_MAX;
		else if (*arguments != '[')
			++*min;
		if (*max < INT_MAX)
			++*max;
		arguments += strcspn(arguments, " ");
		arguments += strspn(arguments, " ");
	}
}

int
verb_check(const struct verb *verb, int count,
    char diagnostic[VERB_DIAGNOSTIC_BYTES])
{
	int min, max;

	count_arguments(verb->arguments, &min, &max);
	if (count >= min && count <= max)
		return 0;
	if (max == 0)
		str_fmt(diagnostic, VERB_DIAGNOSTIC_BYTES,
		    "%s takes no argument", verb->name);
	else
		str_fmt(diagnostic, VERB_DIAGNOSTIC_BYTES,
		    "%s: too %s arguments; expected %s", verb->name,
		    count < min ? "few" : "many", verb->arguments);
	return -EINVAL;
}

const char *
verb_argument(const struct verb *verb, int i, char name[32])
{
	const char *at = verb->arguments, *last = "";
	bool more = false;

	while (i >= 0 && *at != '\0') {
		at += strspn(at, "[");
		more = str_has_prefix(at, "...");
		if (more)
			break;
		last = at;
		i--;
		at += strcspn(at, " ");
		at += strspn(at, " ");
	}
	if (i >= 0 && !more)
		last = "";
	str_setf(name, 32, "%.*s", (int)strcspn(last, " ]"), last);
	return name;
}

const char *
verb_completion(const struct verb *verb, int i,
    char sources[VERB_COMPLETION_BYTES])
{
	const char *at = verb->complete;
	char name[32], next[32];

	/* A repeated argument keeps its sources. */
	for (int j = 0; j < i && *at != '\0'; j++) {
		if (strcmp(verb_argument(verb, j, name),
		    verb_argument(verb, j + 1, next)) == 0)
			break;
		at += strcspn(at, ";");
		at += *at == ';';
	}
	str_setf(sources, VERB_COMPLETION_BYTES, "%.*s", (int)strcspn(at, ";"),
	    at);
	return sources;
}

bool
verb_is_per_node(const struct verb *verb)
{
	return verb->id == VERB_MODEL_COPY || verb->id == VERB_MODEL_PULL ||
	    verb->id == VERB_MODEL_REMOVE;
}
