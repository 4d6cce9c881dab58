/* Generates the lists of options, verbs, keys and exit statuses. */
#include "man/programs.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "man/mdoc.h"
#include "request.h"

/* Command-line options. */

static void
print_option(char letter, const char *name, const char *value, const char *help)
{
	fputs(".It", stdout);
	if (letter != 0)
		printf(" Fl %c%s", letter, name[0] != '\0' ? " ," : "");
	if (name[0] != '\0')
		printf(" Fl -%s", name);
	if (value[0] != '\0')
		printf(" Ar %s", value);
	putchar('\n');
	mdoc_sentence(help);
}

#define OPTION(letter, name, value, complete, help)			\
	print_option(letter, name, value, help);

static void
options_drover(void)
{
	puts(".Bl -tag -width Ds");
#include <drover/tables/options_drover.def>
	puts(".El");
}

static void
options_droverctl(void)
{
	puts(".Bl -tag -width Ds");
#include <drover/tables/options_droverctl.def>
	puts(".El");
}

static bool
is_shared_option(enum verb_option option)
{
	size_t count = 0;

	for (size_t i = 0; i < VERBS; i++)
		count += verb_takes(&verbs[i], option);
	return count > 1;
}

/* List the options that only this verb takes, or for NULL the shared ones. */
static void
list_verb_options(const struct verb *verb)
{
	bool open = false;

	for (enum verb_option i = 0; i < VERB_OPTIONS; i++) {
		const struct verb_option_row *row = &verb_options[i];

		if (verb == NULL ? !is_shared_option(i) :
		    is_shared_option(i) || !verb_takes(verb, i))
			continue;
		if (!open)
			printf(".Bl -tag -width Ds%s\n",
			    verb != NULL ? " -compact" : "");
		open = true;
		print_option(row->letter, row->name, row->argument, row->help);
	}
	if (open)
		puts(".El");
}

static void
options_verbs(void)
{
	list_verb_options(NULL);
}

static void
options_droverd(void)
{
	puts(".Bl -tag -width Ds");
#include <drover/tables/options_droverd.def>
	puts(".El");
}

static void
options_drover_detect(void)
{
	puts(".Bl -tag -width Ds");
#include <drover/tables/options_drover_detect.def>
	puts(".El");
}

static void
options_drovergraph(void)
{
	puts(".Bl -tag -width Ds");
#include <drover/tables/options_drovergraph.def>
	puts(".El");
}

static void
options_droverstat(void)
{
	puts(".Bl -tag -width Ds");
#include <drover/tables/options_droverstat.def>
	puts(".El");
}
#undef OPTION

/* Exit statuses. */
#define EXIT(NAME, status, help)					\
	printf(".It %d\n", status);					\
	mdoc_paragraph(help);
static void
exits_droverctl(void)
{
	puts(".Bl -tag -width Ds");
#include <drover/tables/exits_droverctl.def>
	puts(".El");
}

static void
exits_droverd(void)
{
	puts(".Bl -tag -width Ds");
#include <drover/tables/exits_droverd.def>
	puts(".El");
}

static void
exits_drover_detect(void)
{
	puts(".Bl -tag -width Ds");
#include <drover/tables/exits_drover_detect.def>
	puts(".El");
}

static void
exits_drovergraph(void)
{
	puts(".Bl -tag -width Ds");
#include <drover/tables/exits_drovergraph.def>
	puts(".El");
}

static void
exits_droverstat(void)
{
	puts(".Bl -tag -width Ds");
#include <drover/tables/exits_droverstat.def>
	puts(".El");
}
#undef EXIT

/* The verbs of droverctl. */
static void
verb_option(const struct verb *verb, enum verb_option option)
{
	const struct verb_option_row *row = &verb_options[option];
	bool needed = verb_needs(verb, option);

	if (!needed)
		fputs(" Oo", stdout);
	if (row->letter != 0)
		printf(" Fl %c", row->letter);
	else
		printf(" Fl -%s", row->name);
	if (row->argument[0] != '\0')
		printf(" Ar %s", row->argument);
	if (!needed)
		fputs(" Oc", stdout);
}

static bool
is_action_option(enum verb_option option)
{
	return option == VERB_OPTION_REASON || option == VERB_OPTION_PREVIEW ||
	    option == VERB_OPTION_REQUEST;
}

/* Print a verb's options, with "common" for those that most actions share. */
static void
verb_options_of(const struct verb *verb)
{
	bool common = true;

	for (enum verb_option i = 0; i < VERB_OPTIONS; i++)
		if (is_action_option(i) && !verb_takes(verb, i))
			common = false;
	for (enum verb_option i = 0; i < VERB_OPTIONS; i++)
		if (verb_takes(verb, i) && (verb_needs(verb, i) ||
		    (is_shared_option(i) && !(common && is_action_option(i)))))
			verb_option(verb, i);
	if (common)
		fputs(" Oo Ar common Oc", stdout);
}

/* Convert a synopsis such as "name [name ...]" to mdoc macros. */
static void
verb_arguments(const char *arguments)
{
	const char *word;
	size_t length;

	for (; *arguments != '\0'; arguments += length) {
		arguments += strspn(arguments, " ");
		length = strcspn(arguments, " ");
		word = arguments + (arguments[0] == '[');
		if (word != arguments)
			fputs(" Oo", stdout);
		if (strncmp(arguments, "...", 3) == 0)
			fputs(" ...", stdout);
		else
			printf(" Ar %.*s", (int)strcspn(word, " ]"), word);
		if (arguments[length - 1] == ']')
			fputs(" Oc", stdout);
	}
}

static void
print_verb(const struct verb *verb)
{
	mdoc_item("Cm", verb->name);
	verb_arguments(verb->arguments);
	verb_options_of(verb);
	putchar('\n');
	mdoc_sentence(verb->help);
	list_verb_options(verb);
}

static void
verbs_all(void)
{
	for (enum verb_group_id group = 0; group < VERB_GROUPS; group++) {
		printf(".Ss %s\n.Bl -tag -width Ds\n",
		    verb_groups[group].title);
		for (size_t i = 0; i < VERBS; i++)
			if (verbs[i].group == group)
				print_verb(&verbs[i]);
		puts(".El");
	}
}

/* These conditions match console/ui/state/command_table.c. */
static bool
is_console_verb(const struct verb *verb)
{
	return verb->id != VERB_CONFIG_GET &&
	    strncmp(verb->arguments, "file", 4) != 0 &&
	    strcmp(verb->method, "ANY") != 0 &&
	    strcmp(verb->method, "NONE") != 0;
}

static void
verbs_console(void)
{
	const char *separator = "These verbs work only in droverctl:";

	for (size_t i = 0; i < VERBS; i++) {
		if (is_console_verb(&verbs[i]) || verbs[i].id == VERB_HELP)
			continue;
		printf("%s\n.Cm %s", separator, verbs[i].name);
		separator = " ,";
	}
	puts(" .");
}

/* The archives of the RRD files and their retention. */
static void
archives(void)
{
	puts(".Bl -column OTHER AVERAGE \"3600 s\" 17568 -compact\n"
	    ".It Sy Kind Ta Sy Value Ta Sy Step Ta Sy Rows");
#define ARCHIVE(KIND, CF, seconds, rows)				\
	puts(".It " #KIND " Ta " #CF " Ta " #seconds " s Ta " #rows);
#include "store/series_archives.def"
#undef ARCHIVE
	puts(".El");
}

/* The processes of droverd. */
static void
processes(void)
{
	puts(".Bl -tag -width Ds");
#define PROCESS(name, program, descriptors, user, help)			\
	mdoc_item("Cm", #name);						\
	printf(" Pq %s\n", program);					\
	mdoc_paragraph(help);
#include "parent/processes.def"
#undef PROCESS
	puts(".El");
}

/* Keys and commands of the console. */
static void
keys(void)
{
	puts(".Bl -tag -width Ds");
#define KEY(NAME, keys, bar, screens, action, help, ...)		\
	mdoc_entry(keys, help);
#include <drover/tables/keys.def>
	puts(".El");
}

static void
command(const char *synopsis, const char *help)
{
	if (help[0] == '\0')
		return;
	mdoc_item("Ic", synopsis);
	putchar('\n');
	mdoc_paragraph(help);
}

static void
commands(void)
{
	puts(".Bl -tag -width Ds");
#define COMMAND(NAME, name, arguments, words, help)			\
	command(":" name " " arguments, help);
#include <drover/tables/commands.def>
#undef COMMAND
	puts(".El");
}

/* Without the escape, mdoc treats a key such as "?" as closing punctuation. */
static void
screen_key(char key)
{
	if (key != 0)
		printf(" Pq \\&%c\n", key);
	else
		puts(" Pq Enter");
}

static void
screens(void)
{
	puts(".Bl -tag -width Ds");
#define SCREEN(NAME, name, title, tab, key, help)			\
	mdoc_item("Sy", title);						\
	screen_key(key);						\
	mdoc_paragraph(help);
#include <drover/tables/screens.def>
#undef SCREEN
	puts(".El");
}

static void
theme(void)
{
	puts(".Bl -tag -width critical -compact");
#define ROLE(NAME, name, fg, bg, look, safe_fg, safe_bg, safe_look,	\
    light_fg, light_bg, light_look, mono_look, help)			\
	mdoc_item("Li", name);						\
	putchar('\n');							\
	puts(help);
#include "console/ui/draw/roles.def"
#undef ROLE
	puts(".El");
}

static void
synonyms(void)
{
	puts(".Bl -column \"show inspect describe info health\" -offset 4n");
	puts(".It Sy Synonyms Ta Sy Verb");
#define SYNONYM(words, NAME)						\
	printf(".It %s Ta Cm %s\n", words, verbs[VERB_##NAME].name);
#define ADVICE(words, text)
#include <drover/tables/verb_familiar.def>
#undef SYNONYM
#undef ADVICE
	puts(".El");
}

const struct fragment program_fragments[] = {
	{ "archives", archives },
	{ "commands", commands },
	{ "exits-drover-detect", exits_drover_detect },
	{ "exits-droverctl", exits_droverctl },
	{ "exits-droverd", exits_droverd },
	{ "exits-drovergraph", exits_drovergraph },
	{ "exits-droverstat", exits_droverstat },
	{ "keys", keys },
	{ "options-drover", options_drover },
	{ "options-drover-detect", options_drover_detect },
	{ "options-droverctl", options_droverctl },
	{ "options-droverd", options_droverd },
	{ "options-drovergraph", options_drovergraph },
	{ "options-droverstat", options_droverstat },
	{ "options-verbs", options_verbs },
	{ "processes", processes },
	{ "screens", screens },
	{ "synonyms", synonyms },
	{ "theme", theme },
	{ "verbs", verbs_all },
	{ "verbs-console", verbs_console },
};
const size_t program_fragment_count =
    sizeof(program_fragments) / sizeof(program_fragments[0]);
