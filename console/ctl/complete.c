#include "complete.h"

#include <string.h>

#include "act.h"
#include "candidates.h"
#include "help.h"
#include "lib/str.h"
#include "lib/util.h"

#define OPTION(LETTER, NAME, ARGUMENT, COMPLETE, HELP)			\
	{ .letter = (LETTER), .name = (NAME), .argument = (ARGUMENT),	\
	    .complete = (COMPLETE), .help = (HELP) },
static const struct verb_option_row of_drover[] = {
#include <drover/tables/options_drover.def>
}, of_detect[] = {
#include <drover/tables/options_drover_detect.def>
}, of_ctl[] = {
#include <drover/tables/options_droverctl.def>
}, of_droverd[] = {
#include <drover/tables/options_droverd.def>
}, of_graph[] = {
#include <drover/tables/options_drovergraph.def>
}, of_stat[] = {
#include <drover/tables/options_droverstat.def>
};
#undef OPTION

static const struct completed_program {
	const char			*name;
	const struct verb_option_row	*options;
	size_t				 count;
	const char			*operands;	/* NULL for verbs */
} programs[] = {
	{ "drover", of_drover, ARRAY_SIZE(of_drover), "file" },
	{ "drover-detect", of_detect, ARRAY_SIZE(of_detect), "file" },
	{ "droverctl", of_ctl, ARRAY_SIZE(of_ctl), NULL },
	{ "droverd", of_droverd, ARRAY_SIZE(of_droverd), "=join leave" },
	{ "drovergraph", of_graph, ARRAY_SIZE(of_graph), "metrics" },
	{ "droverstat", of_stat, ARRAY_SIZE(of_stat), "" },
};

/* Return true if the word is "--name", "--name=value" or "-n". */
static bool
names_option(const char *word, const struct verb_option_row *row)
{
	if (str_has_prefix(word, "--"))
		return str_lists_word(row->name, word + 2,
		    strcspn(word + 2, "="));
	return word[0] == '-' && row->letter != 0 && word[1] == row->letter &&
	    word[2] == '\0';
}

/* Return the option that a word names if it takes a value, or NULL. */
static const struct verb_option_row *
find_option(const struct completed_program *program, const char *word)
{
	const struct verb_option_row *found = NULL;

	for (size_t i = 0; i < program->count; i++)
		if (names_option(word, &program->options[i]))
			found = &program->options[i];
	for (size_t i = 0; program->operands == NULL && i < VERB_OPTIONS; i++)
		if (names_option(word, &verb_options[i]))
			found = &verb_options[i];
	return found != NULL && found->argument[0] != '\0' ? found : NULL;
}

static void
add_option(struct candidates *candidates, const struct verb_option_row *row)
{
	char name[64];

	str_setf(name, sizeof(name), "--%s", row->name);
	candidates_add(candidates, name, row->help);
}

/* Add the first word of each verb, or the words that can follow "first". */
static void
add_verbs(struct candidates *candidates, const char *first)
{
	char word[32];

	for (const struct verb *verb = verbs; verb < verbs + VERBS; verb++) {
		const char *rest = strchrnul(verb->name, ' ');

		str_setf(word, sizeof(word), "%.*s", (int)(rest - verb->name),
		    verb->name);
		if (first == NULL)
			candidates_add(candidates, word, *rest == '\0' ?
			    verb->help : verb_groups[verb->group].title);
		else if (*rest != '\0' && strcmp(word, first) == 0)
			candidates_add(candidates, rest + 1, verb->help);
	}
}

/* Add what can follow these words, which contain no options. */
static void
complete_verb(struct candidates *candidates, int count, char *const *words)
{
	char diagnostic[VERB_DIAGNOSTIC_BYTES], sources[VERB_COMPLETION_BYTES];
	int used;
	const struct verb *verb = verb_find(count, words, &used, diagnostic);

	if (candidates->word[0] == '-') {
		for (enum verb_option i = 0; i < VERB_OPTIONS; i++)
			if (verb != NULL && verb_takes(verb, i))
				add_option(candidates, &verb_options[i]);
		return;
	}
	if (verb != NULL && verb->id == VERB_HELP) {
		count--;
		words++;
		for (size_t i = 0; count == 0 && help_topic(i) != NULL; i++)
			candidates_add(candidates, help_topic(i), "");
	} else if (verb != NULL) {
		candidates_collect(candidates,
		    verb_completion(verb, count - used, sources));
	}
	if (count < VERB_WORDS_MAX)
		add_verbs(candidates, count == 0 ? NULL : words[0]);
}

/* Find the runtime directory on the command line of another program. */
static const char *
find_directory(const struct completed_program *program, int count, char **words)
{
	for (int i = 1; i < count; i++) {
		const struct verb_option_row *option = find_option(program,
		    words[i]);

		if (option == NULL || strcmp(option->name, "directory") != 0)
			continue;
		if (strchr(words[i], '=') != NULL)
			return strchr(words[i], '=') + 1;
		if (i + 1 < count)
			return words[i + 1];
	}
	return NULL;
}

/* "words" are those before the one that is being completed. */
static void
complete_program(struct candidates *candidates,
    const struct completed_program *program, int count, char **words)
{
	const struct verb_option_row *option = NULL;
	const char *word = candidates->word;
	char diagnostic[VERB_DIAGNOSTIC_BYTES];
	struct ctl_options options = { .json = false };

	options.place.directory = find_directory(program, count, words);
	if (strchr(words[count - 1], '=') == NULL &&
	    (option = find_option(program, words[count - 1])) != NULL)
		count--;
	else if (strchr(word, '=') != NULL &&
	    (option = find_option(program, word)) != NULL)
		candidates->part = strchr(word, '=') + 1;
	if (program->operands == NULL &&
	    ctl_options_read(&options, count, words, diagnostic) != 0)
		return;
	candidates->place = options.place;
	if (option != NULL) {
		/* Complete the last item of a list, and keep the others. */
		if (strchr(candidates->part, ',') != NULL)
			candidates->part = strrchr(candidates->part, ',') + 1;
		candidates_collect(candidates, option->complete);
		return;
	}
	if (program->operands == NULL)
		complete_verb(candidates, options.call.count,
		    options.call.arguments);
	else if (word[0] != '-')
		candidates_collect(candidates, program->operands);
	for (size_t i = 0; word[0] == '-' && i < program->count; i++)
		add_option(candidates, &program->options[i]);
}

void
complete_line(FILE *stream, int count, char **words)
{
	struct candidates candidates = { .stream = stream,
		.word = words[count - 1], .part = words[count - 1],
		.seen = json_object() };

	for (size_t i = 0; i < ARRAY_SIZE(programs); i++)
		if (strcmp(programs[i].name, words[0]) == 0)
			complete_program(&candidates, &programs[i], count - 1,
			    words);
	json_decref(candidates.seen);
}
