#include "help.h"

#include <ctype.h>
#include <errno.h>
#include <string.h>

#include "lib/str.h"
#include "lib/util.h"
#include "request.h"
#include "usage.h"

/* The overview must fit a terminal of 24 lines, with the prompt. */
static const struct {
	const char	*task, *command, *summary;
} everyday[] = {
	{ "Watch", "status [NAME]", "show the problems, nodes and models" },
	{ "", "requests, trace ID", "explain a slow or failed request" },
	{ "", "logs [BACKEND|NODE]", "print a log; -f follows it" },
	{ "Repair", "faults, fault ID", "show what is wrong, and the runbook" },
	{ "", "plans, plan ID", "show the proposed repairs" },
	{ "", "approve ID, rollback ID", "run or undo a plan or a group" },
	{ "Maintain", "drain NODE, undrain NODE",
	    "take a node out of service, or return it" },
	{ "", "restart BACKEND", "restart a model server" },
	{ "", "doctor", "check this node's installation" },
	{ "Serve", "model pull MODEL NODE", "download a model" },
	{ "", "key put NAME", "create or limit an API key" },
	{ "", "usage", "report requests and tokens by key" },
};

static void
print_overview(FILE *stream)
{
	fputs("usage: droverctl [options] verb [argument ...]\n\n", stream);
	for (size_t i = 0; i < ARRAY_SIZE(everyday); i++)
		fprintf(stream, "%-10s%-26s%s\n", everyday[i].task,
		    everyday[i].command, everyday[i].summary);
	fputs("\nAdd -p to preview an action, or -j for JSON.  For graphs, use "
	    "drovergraph.\n\n"
	    "droverctl help VERB    options and examples, as with VERB --help\n"
	    "droverctl help GROUP  ", stream);
	for (size_t i = 0; help_topic(i) != NULL; i++) {
		if (i == (VERB_GROUPS + 1) / 2)
			fprintf(stream, "\n%22s", "");
		if (i == VERB_GROUPS)
			fputs("\ndroverctl help TOPIC  ", stream);
		fprintf(stream, " %s", help_topic(i));
	}
	fputc('\n', stream);
}

static void
print_examples(FILE *stream, const struct verb *verb)
{
	for (const char *at = verb->examples; *at != '\0'; at += *at == '\n') {
		int length = (int)strcspn(at, "\n");

		fprintf(stream, "  droverctl %.*s\n", length, at);
		at += length;
	}
}

static void
print_verb(FILE *stream, const struct verb *verb)
{
	char text[32];

	fprintf(stream, "usage: droverctl [options] %s%s%s", verb->name,
	    verb->arguments[0] != '\0' ? " " : "", verb->arguments);
	for (enum verb_option i = 0; i < VERB_OPTIONS; i++)
		if (verb_needs(verb, i))
			fprintf(stream, " %s %s", verb_option_text(i, text),
			    verb_options[i].argument);
	fputs("\n\n", stream);
	usage_sentence(stream, verb->help);
	fputs("\nExamples:\n", stream);
	print_examples(stream, verb);
	if (verb->options[0] != '\0')
		fputs("\nOptions:\n", stream);
	for (enum verb_option i = 0; i < VERB_OPTIONS; i++)
		if (verb_takes(verb, i))
			usage_option(stream, verb_options[i].letter,
			    verb_options[i].name, verb_options[i].argument,
			    verb_options[i].help);
	fputc('\n', stream);
	if (verb->pattern[0] != '\0')
		fprintf(stream, "API request: %s %s\n", verb->method,
		    verb->pattern);
	if (strcmp(verb->role, "NONE") != 0) {
		fputs("Required role: ", stream);
		for (const char *at = verb->role; *at != '\0'; at++)
			fputc(tolower((unsigned char)*at), stream);
		fputs(" or higher\n", stream);
	}
}

static void
list_group(FILE *stream, enum verb_group_id group)
{
	char head[64];

	fprintf(stream, "%s:\n", verb_groups[group].title);
	for (const struct verb *verb = verbs; verb < verbs + VERBS; verb++) {
		if (verb->group != group)
			continue;
		str_fmt(head, sizeof(head), "%s%s%s", verb->name,
		    verb->arguments[0] != '\0' ? " " : "", verb->arguments);
		usage_item(stream, head, verb->help);
	}
}

/* A word such as "plan" is both a verb and a group, so describe both. */
static void
print_group(FILE *stream, enum verb_group_id group)
{
	for (size_t i = 0; i < VERBS; i++)
		if (strcmp(verbs[i].name, verb_groups[group].name) == 0) {
			print_verb(stream, &verbs[i]);
			fputc('\n', stream);
		}
	list_group(stream, group);
	fputs("\nExamples:\n", stream);
	for (size_t i = 0; i < VERBS; i++)
		if (verbs[i].group == group &&
		    strcmp(verbs[i].examples, verbs[i].name) != 0)
			print_examples(stream, &verbs[i]);
}

static void
print_options(FILE *stream)
{
	fputs("General options:\n", stream);
#define OPTION(letter, name, argument, complete, help)			\
	usage_option(stream, letter, name, argument, help);
#include <drover/tables/options_droverctl.def>
#undef OPTION
}

static void
print_times(FILE *stream)
{
	fputs("Durations:\n", stream);
	usage_item(stream, "90s, 1h30m, 1.5d",
	    "the units are ms, s, m, h, d and w");
	fputs("\nTimes, local unless they have a zone:\n", stream);
	usage_item(stream, "5m, -5m, '5 min ago'", "that long ago");
	usage_item(stream, "14:30, 14:30:07", "the most recent such time");
	usage_item(stream, "today, yesterday, 2026-11-21",
	    "the start of that day");
	usage_item(stream, "'yesterday 14:30'",
	    "any day with a time; Z or +02:00 may follow");
	usage_item(stream, "@1790000000", "Unix time");
}

static void
print_all(FILE *stream)
{
	for (enum verb_group_id group = 0; group < VERB_GROUPS; group++) {
		list_group(stream, group);
		fputc('\n', stream);
	}
	print_options(stream);
}

static const struct {
	const char	 *name;
	void		(*print)(FILE *stream);
} topics[] = {
	{ "options", print_options },
	{ "times", print_times },
	{ "all", print_all },
};

const char *
help_topic(size_t i)
{
	if (i < VERB_GROUPS)
		return verb_groups[i].name;
	i -= VERB_GROUPS;
	return i < ARRAY_SIZE(topics) ? topics[i].name : NULL;
}

/* A word such as "incident" selects every verb that starts with it. */
static bool
print_topic(FILE *stream, const char *word)
{
	bool found = false;

	for (enum verb_group_id group = 0; group < VERB_GROUPS; group++)
		if (strcmp(verb_groups[group].name, word) == 0) {
			print_group(stream, group);
			return true;
		}
	for (size_t i = 0; i < ARRAY_SIZE(topics); i++)
		if (strcmp(topics[i].name, word) == 0) {
			topics[i].print(stream);
			return true;
		}
	for (size_t i = 0; i < VERBS; i++) {
		if (strcmp(verbs[i].name, word) == 0)
			return false;
		if (!str_has_prefix(verbs[i].name, word) ||
		    verbs[i].name[strlen(word)] != ' ')
			continue;
		if (found)
			fputc('\n', stream);
		print_verb(stream, &verbs[i]);
		found = true;
	}
	return found;
}

int
help_print(FILE *stream, int count, char *const *words,
    char diagnostic[VERB_DIAGNOSTIC_BYTES])
{
	const struct verb *verb;
	int used;

	if (count == 0) {
		print_overview(stream);
		return 0;
	}
	if (count == 1 && print_topic(stream, words[0]))
		return 0;
	verb = verb_find(count, words, &used, diagnostic);
	if (verb == NULL)
		return -EINVAL;
	print_verb(stream, verb);
	fprintf(stream, "See also: droverctl help %s, droverctl help options\n",
	    verb_groups[verb->group].name);
	return 0;
}
