#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "call.h"
#include "lib/str.h"
#include "usage.h"

#define WORD_CODE	1	/* getopt code of a word that is no option */
#define FIRST_CODE	512	/* getopt code of the first verb option */
#define OPTIONS_MAX	(VERB_OWN_MAX + VERB_OPTIONS + 1)
/* A longer number, such as a Unix time, is plausible as a request ID. */
#define LIMIT_DIGITS_MAX	6

static int
get_code(enum verb_option option)
{
	return verb_options[option].letter != 0 ? verb_options[option].letter :
	    FIRST_CODE + (int)option;
}

/* List the options of a verb, or of all if it is NULL, for getopt_long(). */
static void
collect_options(struct option options[OPTIONS_MAX], const struct verb *verb,
    const struct verb_own *own)
{
	size_t count = 0;

	for (; own != NULL && own->options[count].name != NULL; count++) {
		assert(count < VERB_OWN_MAX);
		options[count] = own->options[count];
	}
	for (enum verb_option i = 0; i < VERB_OPTIONS; i++)
		if (verb == NULL || verb_takes(verb, i))
			options[count++] = (struct option){
			    .name = verb_options[i].name,
			    .has_arg = verb_options[i].argument[0] != '\0',
			    .val = get_code(i) };
	options[count] = (struct option){ .name = NULL };
}

static void
suggest_option(const struct verb *verb, const struct verb_own *own,
    const char *typed, char diagnostic[VERB_DIAGNOSTIC_BYTES])
{
	struct option options[OPTIONS_MAX];

	collect_options(options, verb, own);
	usage_suggest(diagnostic, VERB_DIAGNOSTIC_BYTES, typed, options);
}

/* Add items to a list, with the separator that the API expects for it. */
static int
append_items(struct verb_call *call, enum verb_option option,
    const char *items, char diagnostic[VERB_DIAGNOSTIC_BYTES])
{
	const char *separator =
	    verb_options[option].type == VERB_TYPE_WORDS ? " " : ",";

	call->options[option] = call->list;
	while (*(items += strspn(items, ", ")) != '\0') {
		size_t length = strcspn(items, ", ");

		if (str_extend(call->list, VERB_LIST_BYTES, "%s%.*s",
		    call->list[0] != '\0' ? separator : "", (int)length,
		    items) != 0) {
			str_fmt(diagnostic, VERB_DIAGNOSTIC_BYTES,
			    "--%s is too long: at most %d bytes",
			    verb_options[option].name, VERB_LIST_BYTES - 1);
			return -EINVAL;
		}
		items += length;
	}
	return 0;
}

static int
apply_option(struct verb_call *call, int code, const struct verb_own *own,
    char diagnostic[VERB_DIAGNOSTIC_BYTES])
{
	const char *value = optarg != NULL ? optarg : "";
	enum verb_option option = 0;

	while (option < VERB_OPTIONS && get_code(option) != code)
		option++;
	if (option == VERB_OPTIONS) {
		assert(own != NULL);
		return own->take(own->context, code, optarg, diagnostic);
	}
	if (verb_options[option].type == VERB_TYPE_WORDS ||
	    verb_options[option].type == VERB_TYPE_LIST)
		return append_items(call, option, value, diagnostic);
	if (call->options[option] != NULL &&
	    strcmp(call->options[option], value) != 0) {
		str_fmt(diagnostic, VERB_DIAGNOSTIC_BYTES,
		    "--%s was given twice, but takes only one value",
		    verb_options[option].name);
		return -EINVAL;
	}
	call->options[option] = value;
	return 0;
}

static void
swap_words(char **argv, int one, int other)
{
	char *word = argv[one];

	argv[one] = argv[other];
	argv[other] = word;
}

int
verb_read_options(struct verb_call *call, int argc, char **argv,
    const struct verb_own *own, char diagnostic[VERB_DIAGNOSTIC_BYTES])
{
	struct usage_error first = { "", "" }, latest;
	struct option options[OPTIONS_MAX];
	char lookup[VERB_DIAGNOSTIC_BYTES];
	int code, used, words = 0, error = 0;

	memset(call, 0, sizeof(*call));
	collect_options(options, NULL, own);
	optind = 0;	/* reset the state of getopt */
	/*
	 * With "-", a trailing --preview is an option even if POSIXLY_CORRECT
	 * is set.  Continue after an error, because advice depends on the verb.
	 */
	while ((code = usage_next("-", argc, argv, options, &latest)) != -1) {
		if (code == WORD_CODE) {
			swap_words(argv, ++words, optind - 1);
		} else if (error == 0 && code == '?') {
			first = latest;
			str_clip(diagnostic, VERB_DIAGNOSTIC_BYTES,
			    first.message);
			error = -EINVAL;
		} else if (error == 0) {
			error = apply_option(call, code, own, diagnostic);
		}
	}
	/* Move the words next to those that follow "--". */
	for (; words > 0; words--)
		swap_words(argv, words, --optind);
	if (error == 0)
		return optind;
	call->verb = verb_find(argc - optind, argv + optind, &used, lookup);
	/* A better option would not help a command that has no such verb. */
	if (call->verb == NULL && optind < argc &&
	    verb_advise(argv[optind], diagnostic))
		str_clip(diagnostic, VERB_DIAGNOSTIC_BYTES, lookup);
	else if (optind < argc || !verb_advise(first.unknown, diagnostic))
		suggest_option(call->verb, own, first.unknown, diagnostic);
	return error;
}

/* Refuse a pair such as --manage and --no-manage, which set the same member. */
static int
check_opposite(const struct verb_call *call, enum verb_option option,
    char diagnostic[VERB_DIAGNOSTIC_BYTES])
{
	const struct verb_option_row *row = &verb_options[option];

	if (row->type != VERB_TYPE_DENIAL)
		return 0;
	for (enum verb_option i = 0; i < VERB_OPTIONS; i++) {
		if (i == option || call->options[i] == NULL ||
		    strcmp(verb_options[i].member, row->member) != 0)
			continue;
		str_fmt(diagnostic, VERB_DIAGNOSTIC_BYTES,
		    "--%s and --%s cannot be combined", verb_options[i].name,
		    row->name);
		return -EINVAL;
	}
	return 0;
}

/* "--request 60" for "--requests 60" would create an unlimited key. */
static int
check_request_id(const struct verb_call *call,
    char diagnostic[VERB_DIAGNOSTIC_BYTES])
{
	const char *id = call->options[VERB_OPTION_REQUEST];

	if (id == NULL || !verb_takes(call->verb, VERB_OPTION_REQUESTS) ||
	    call->options[VERB_OPTION_REQUESTS] != NULL ||
	    strlen(id) > LIMIT_DIGITS_MAX ||
	    id[strspn(id, "0123456789")] != '\0')
		return 0;
	str_fmt(diagnostic, VERB_DIAGNOSTIC_BYTES, "--request takes an ID for "
	    "retries, such as r%s; did you mean --requests %s?", id, id);
	return -EINVAL;
}

/* Name both forms of the option, since the user may know only one. */
static int
refuse_option(const struct verb *verb, const struct verb_option_row *row,
    char diagnostic[VERB_DIAGNOSTIC_BYTES])
{
	str_fmt(diagnostic, VERB_DIAGNOSTIC_BYTES, "--%s", row->name);
	if (row->letter != 0)
		str_add(diagnostic, VERB_DIAGNOSTIC_BYTES, "/-%c", row->letter);
	str_add(diagnostic, VERB_DIAGNOSTIC_BYTES, " cannot be used with %s",
	    verb->name);
	suggest_option(verb, NULL, row->name, diagnostic);
	return -EINVAL;
}

static int
check_options(const struct verb_call *call,
    char diagnostic[VERB_DIAGNOSTIC_BYTES])
{
	for (enum verb_option i = 0; i < VERB_OPTIONS; i++) {
		if (call->options[i] == NULL)
			continue;
		if (!verb_takes(call->verb, i))
			return refuse_option(call->verb, &verb_options[i],
			    diagnostic);
		if (verb_option_check(call->verb, i, call->options[i],
		    diagnostic) != 0 ||
		    check_opposite(call, i, diagnostic) != 0)
			return -EINVAL;
	}
	if (call->options[VERB_OPTION_PLAN] != NULL &&
	    call->options[VERB_OPTION_INJECT] != NULL) {
		str_clip(diagnostic, VERB_DIAGNOSTIC_BYTES,
		    "--plan and --inject cannot be combined");
		return -EINVAL;
	}
	return check_request_id(call, diagnostic);
}

int
verb_read_words(struct verb_call *call, int count, char **words,
    char diagnostic[VERB_DIAGNOSTIC_BYTES])
{
	int used;

	if (count == 0) {
		str_fmt(diagnostic, VERB_DIAGNOSTIC_BYTES,
		    "no verb was given");
		/* Users of systemctl give this option without a verb. */
		if (call->options[VERB_OPTION_FAILED] != NULL)
			(void)verb_advise("failed", diagnostic);
		return -EINVAL;
	}
	call->verb = verb_find(count, words, &used, diagnostic);
	if (call->verb == NULL)
		return -EINVAL;
	call->arguments = words + used;
	call->count = count - used;
	if (verb_check(call->verb, call->count, diagnostic) != 0) {
		verb_suggest_second(count, words, diagnostic);
		return -EINVAL;
	}
	if (verb_parse_ids(call, words + used, diagnostic) != 0)
		return -EINVAL;
	return check_options(call, diagnostic);
}
