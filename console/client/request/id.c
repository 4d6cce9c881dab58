#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "call.h"
#include "lib/str.h"
#include "lib/util.h"
#include "text.h"

#define ID_DIGITS_MAX	18

enum id_kind { ID_FAULT, ID_PLAN, ID_GROUP, ID_ROLLOUT, ID_PREDICTION, ID_HOLD,
	ID_NOTE, ID_NONE };

static const struct {
	char		 letter;	/* 0 if there is no prefix */
	const char	*name;
} kinds[] = {
	[ID_FAULT] = { 'F', "fault" },
	[ID_PLAN] = { 'P', "plan" },
	[ID_GROUP] = { 'G', "group" },
	[ID_ROLLOUT] = { 'R', "rollout" },
	[ID_PREDICTION] = { '~', "prediction" },
	[ID_HOLD] = { 0, "hold" },
	[ID_NOTE] = { 0, "note" },
};

/* Returns ID_NONE unless the word is a known letter followed by digits. */
static enum id_kind
kind_of_word(const char *word)
{
	enum id_kind kind;

	if (word[0] == '\0' || word[1] == '\0' ||
	    word[1 + strspn(word + 1, "0123456789")] != '\0')
		return ID_NONE;
	for (kind = 0; kind < ID_NONE; kind++)
		if (kinds[kind].letter == toupper((unsigned char)word[0]))
			break;
	return kind;
}

/* Returns ID_NONE if the verb's first argument is a name rather than an ID. */
static enum id_kind
kind_of_verb(const struct verb *verb)
{
	static const struct {
		const char	*path;
		enum id_kind	 kind;
	} paths[] = {
		{ "/faults/:", ID_FAULT }, { "/bars/:", ID_FAULT },
		{ "/plans/:", ID_PLAN }, { "/holds/:", ID_HOLD },
		{ "/notes/:", ID_NOTE },
	};
	size_t i;

	for (i = 0; i < ARRAY_SIZE(paths); i++)
		if (strstr(verb->pattern, paths[i].path) != NULL)
			return paths[i].kind;
	return ID_NONE;
}

static int
check_id_kind(const char *taker, enum id_kind wanted, const char *word,
    char diagnostic[VERB_DIAGNOSTIC_BYTES])
{
	enum id_kind kind = kind_of_word(word);

	if (kind == ID_NONE || kind == wanted)
		return 0;
	str_fmt(diagnostic, VERB_DIAGNOSTIC_BYTES,
	    "%s does not accept the %s %s: expected a %s ID", taker,
	    kinds[kind].name, CLIP(word, 32), kinds[wanted].name);
	return -EINVAL;
}

bool
verb_is_decision(const struct verb *verb)
{
	return verb->id == VERB_APPROVE || verb->id == VERB_REJECT ||
	    verb->id == VERB_ROLLBACK;
}

/* Return true if the only argument is a group, or a rollout to undo. */
static bool
names_set(const struct verb_call *call)
{
	enum id_kind kind = call->count == 1 ?
	    kind_of_word(call->arguments[0]) : ID_NONE;

	return kind == ID_GROUP ||
	    (kind == ID_ROLLOUT && call->verb->id == VERB_ROLLBACK);
}

bool
verb_decides_several(const struct verb_call *call)
{
	return verb_is_decision(call->verb) &&
	    (call->count > 1 || names_set(call));
}

/* Parse one group or rollout, or a list of plans. */
static int
parse_several(const struct verb_call *call, char **words,
    char diagnostic[VERB_DIAGNOSTIC_BYTES])
{
	const char *digits;
	char clean[40];
	size_t length;

	if (call->options[VERB_OPTION_HASH] != NULL) {
		str_fmt(diagnostic, VERB_DIAGNOSTIC_BYTES,
		    "--hash can be used only with one plan");
		return -EINVAL;
	}
	for (int i = 0; i < call->count; i++) {
		enum id_kind kind = kind_of_word(words[i]);

		digits = words[i] + (kind == ID_PLAN || names_set(call));
		length = strspn(digits, "0123456789");
		if (length > ID_DIGITS_MAX || digits[length] != '\0' ||
		    strspn(digits, "0") == length) {
			text_clean(clean, sizeof(clean), words[i]);
			str_fmt(diagnostic, VERB_DIAGNOSTIC_BYTES,
			    "invalid ID \"%s\": expected plans, such as P49 "
			    "P50, or one group, such as G20", clean);
			return -EINVAL;
		}
		if (names_set(call))
			words[i][0] = kinds[kind].letter;
		else if (kind == ID_PLAN)
			words[i]++;
	}
	return 0;
}

int
verb_parse_ids(struct verb_call *call, char **first,
    char diagnostic[VERB_DIAGNOSTIC_BYTES])
{
	const char **plan = &call->options[VERB_OPTION_PLAN];
	enum id_kind wanted = kind_of_verb(call->verb);

	if (*plan != NULL &&
	    check_id_kind("--plan", ID_PLAN, *plan, diagnostic) != 0)
		return -EINVAL;
	if (*plan != NULL && kind_of_word(*plan) == ID_PLAN)
		++*plan;
	if (wanted == ID_NONE || call->count == 0)
		return 0;
	if (verb_decides_several(call))
		return parse_several(call, first, diagnostic);
	/* "why" also accepts faults, which its route recognizes by the "f". */
	if (call->verb->id == VERB_WHY && kind_of_word(*first) == ID_FAULT) {
		**first = 'f';
		return 0;
	}
	if (check_id_kind(call->verb->name, wanted, *first, diagnostic) != 0)
		return -EINVAL;
	if (kind_of_word(*first) == wanted)
		++*first;
	return 0;
}

const char *
verb_object(const struct verb_call *call, char text[VERB_OBJECT_BYTES])
{
	const char *word = call->options[VERB_OPTION_OBJECT];
	enum id_kind kind = word == NULL || call->verb->id != VERB_AUDIT ?
	    ID_NONE : kind_of_word(word);

	if (kind != ID_FAULT && kind != ID_PLAN)
		return word;
	return str_build(text, VERB_OBJECT_BYTES, "%s/%s", kinds[kind].name,
	    word + 1) == 0 ? text : word;
}
