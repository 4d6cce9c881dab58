/*
 * Generate bash completion for subcommands (verbs), their options and their
 * arguments. The script queries droverd for the names of objects.
 */
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "completion.h"
#include "lib/str.h"
#include "lib/util.h"

static const struct completed_verb {
	const char	*name;
	const char	*arguments;
	const char	*options;
	const char	*method;
	const char	*pattern;
} verbs[] = {
#define VERB(NAME, name, arguments, options, METHOD, pattern, ROLE, help) \
	{ name, arguments, options, #METHOD, pattern },
#include <drover/tables/verbs.def>
#undef VERB
};
#define VERBS	ARRAY_SIZE(verbs)

static const struct named_option {
	char		 letter;
	const char	*name;
} verb_options[] = {
#define VERB_OPTION(NAME, letter, name, argument, complete, PLACE, TYPE, \
    member, help)							\
	{ letter, name },
#include <drover/tables/verb_options.def>
#undef VERB_OPTION
};

static const struct named_option own_options[] = {
#define OPTION(letter, name, argument, complete, help)	{ letter, name },
#include <drover/tables/options_droverctl.def>
#undef OPTION
};

#define CHANGE_LIVE	true
#define CHANGE_HERE	false
#define CHANGE_RESTART	false
static const struct {
	const char	*name;
	bool		 live;
} parameters[] = {
#define PARAMETER(section, name, type, value, minimum, maximum, change,	\
    help)								\
	{ #section "." #name, CHANGE_##change },
#include <drover/tables/config.def>
};

/* These options select the droverd to connect to. */
static const char place_options[] = " connect ca directory token-file ";

static size_t
first_length(const struct completed_verb *verb)
{
	return strcspn(verb->name, " ");
}

static bool
same_first_word(const struct completed_verb *one,
    const struct completed_verb *other)
{
	return first_length(one) == first_length(other) &&
	    strncmp(one->name, other->name, first_length(one)) == 0;
}

/* Return true if no earlier verb has the same first word. */
static bool
has_new_first_word(const struct completed_verb *verb)
{
	const struct completed_verb *before;

	for (before = verbs; before != verb; before++)
		if (same_first_word(before, verb))
			return false;
	return true;
}

/* Print a case branch with the second words of verbs such as "config get". */
static void
print_second_words(const struct completed_verb *first)
{
	size_t i, length = first_length(first);
	bool found = false;

	for (i = 0; i < VERBS; i++) {
		if (!same_first_word(&verbs[i], first) ||
		    verbs[i].name[length] == '\0')
			continue;
		if (!found)
			printf("\t%.*s)\twords=\"", (int)length, first->name);
		printf("%s%s", found ? " " : "", verbs[i].name + length + 1);
		found = true;
	}
	if (found)
		puts("\" ;;");
}

/*
 * The _names function runs a listing verb and uses the first column of its
 * output, without the heading.
 */
void
verbs_functions(const char *program)
{
	size_t i;

	printf("_%s_names()\n{\n"
	    "\tCOMPREPLY=($(compgen -W \"$(\"${COMP_WORDS[0]}\" "
	    "\"${place[@]}\" -t 1 \"$@\" \\\n"
	    "\t    2>/dev/null | awk 'NF == 0 { exit }\n"
	    "\t    NR > 1 && $1 ~ /^[A-Za-z0-9._:@\\/-]+$/ { print $1 }')\" "
	    "-- \"$cur\"))\n}\n\n"
	    "_%s_second()\n{\n\tcase $1 in\n", program, program);
	for (i = 0; i < VERBS; i++)
		if (has_new_first_word(&verbs[i]))
			print_second_words(&verbs[i]);
	puts("\tesac\n}\n");
}

/*
 * Print a case pattern such as "-c|--connect)" for options that take an
 * argument: those in place_options if "place" is true, otherwise the rest.
 */
static void
print_option_pattern(const struct option *option, bool place)
{
	char name[64];
	bool more = false;

	fputs("\t\t", stdout);
	for (; option->name != NULL; option++) {
		snprintf(name, sizeof(name), " %s ", option->name);
		if (option->argument[0] == '\0' ||
		    (strstr(place_options, name) != NULL) != place)
			continue;
		if (more)
			fputs("|", stdout);
		if (option->letter != 0)
			printf("-%c|", option->letter);
		printf("--%s", option->name);
		more = true;
	}
	puts(")");
}

void
verbs_find(const struct option *options)
{
	size_t i;
	bool more = false;

	puts("\tlocal i word verb=\n\tlocal -a arguments=() place=()\n\n"
	    "\tfor ((i = 1; i < COMP_CWORD; i++)); do\n"
	    "\t\tword=${COMP_WORDS[i]}\n\t\tcase $word in");
	print_option_pattern(options, true);
	puts("\t\t\tplace+=(\"$word\" \"${COMP_WORDS[i + 1]}\")\n"
	    "\t\t\t((i += 1))\n\t\t\tcontinue ;;");
	print_option_pattern(options, false);
	fputs("\t\t\t((i += 1))\n\t\t\tcontinue ;;\n"
	    "\t\t-*)\tcontinue ;;\n\t\tesac\n"
	    "\t\tcase ${#arguments[@]},$verb,$word in\n"
	    "\t\t*,,*)\tverb=$word ;;\n\t\t", stdout);
	for (i = 0; i < VERBS; i++) {
		if (strchr(verbs[i].name, ' ') == NULL)
			continue;
		printf("%s0,%.*s,%s", more ? "|" : "",
		    (int)first_length(&verbs[i]), verbs[i].name,
		    strchr(verbs[i].name, ' ') + 1);
		more = true;
	}
	puts(")\n\t\t\tverb=\"$verb $word\" ;;\n"
	    "\t\t*)\targuments+=(\"$word\") ;;\n\t\tesac\n\tdone");
}

static void
print_option(char letter, const char *name)
{
	if (letter != 0)
		printf("-%c ", letter);
	printf("--%s ", name);
}

static void
print_verb_options(const struct completed_verb *verb)
{
	size_t i;

	fputs("\t\toptions=\"$own ", stdout);
	for (i = 0; i < ARRAY_SIZE(verb_options); i++)
		if (str_lists_word(verb->options, verb_options[i].name,
		    strlen(verb_options[i].name)))
			print_option(verb_options[i].letter,
			    verb_options[i].name);
	puts("\"");
}

/* Return the verb that lists candidates for the first argument, or NULL. */
static const char *
find_listing_verb(const struct completed_verb *verb)
{
	const char *end = strstr(verb->pattern, "/:name");
	size_t i, length;

	if (str_has_prefix(verb->arguments, "scope") ||
	    str_has_prefix(verb->arguments, "object") || strcmp(verb->arguments,
	    "[node]") == 0)
		return "nodes";
	if (end == NULL)
		return NULL;
	length = (size_t)(end - verb->pattern);
	/* Only parameters that are currently set can be unset. */
	if (strncmp(verb->pattern, "/api/v1/config", length) == 0)
		return strcmp(verb->method, "DELETE") == 0 ? "settings" : NULL;
	for (i = 0; i < VERBS; i++)
		if (strcmp(verbs[i].method, "GET") == 0 &&
		    strlen(verbs[i].pattern) == length &&
		    strncmp(verbs[i].pattern, verb->pattern, length) == 0)
			return verbs[i].name;
	return NULL;
}

/* Offer the roles that can be assigned to an account. */
static void
print_roles(void)
{
	fputs("\t\t[ ${#arguments[@]} -ne 1 ] || words=\"", stdout);
#define ROLE(NAME, number, name, help)					\
	if (strcmp(#NAME, "NONE") != 0 && strcmp(#NAME, "SYSTEM") != 0)	\
		fputs(name " ", stdout);
#include <drover/tables/roles.def>
#undef ROLE
	puts("\"");
}

/* Offer parameter names; with "live", only those that can be set at runtime. */
static void
print_parameter_names(bool live)
{
	size_t i;

	fputs("\t\t[ ${#arguments[@]} -ne 0 ] || words=\"", stdout);
	for (i = 0; i < ARRAY_SIZE(parameters); i++)
		if (!live || parameters[i].live)
			printf("%s ", parameters[i].name);
	puts("\"");
}

static void
print_verb_arguments(const char *program, const struct completed_verb *verb)
{
	const char *lister = find_listing_verb(verb);

	if (strcmp(verb->arguments, "file") == 0)
		puts("\t\tif [ ${#arguments[@]} -eq 0 ] &&\n"
		    "\t\t    [ \"${cur#-}\" = \"$cur\" ]; then\n"
		    "\t\t\tcompopt -o filenames 2>/dev/null\n"
		    "\t\t\tCOMPREPLY=($(compgen -f -- \"$cur\"))\n"
		    "\t\t\treturn\n\t\tfi");
	else if (str_has_prefix(verb->arguments, "[verb"))
		printf("\t\t[ ${#arguments[@]} -ne 0 ] || words=$verbs\n"
		    "\t\t[ ${#arguments[@]} -ne 1 ] || "
		    "_%s_second \"${arguments[0]}\"\n", program);
	else if (lister != NULL)
		printf("\t\tif [ \"${cur#-}\" = \"$cur\" ]%s; then\n"
		    "\t\t\t_%s_names %s\n\t\t\treturn\n\t\tfi\n",
		    strchr(verb->arguments, '[') != NULL ? "" :
		    " && [ ${#arguments[@]} -eq 0 ]", program, lister);
	if (strcmp(verb->arguments, "name role") == 0)
		print_roles();
	if (strcmp(verb->arguments, "name seat") == 0)
		puts("\t\t[ ${#arguments[@]} -ne 1 ] || "
		    "words=\"auto member plain\"");
	if (strcmp(verb->name, "config get") == 0 ||
	    strcmp(verb->name, "config set") == 0)
		print_parameter_names(strcmp(verb->method, "PUT") == 0);
}

void
verbs_offer(const char *program)
{
	size_t i;

	fputs("\tlocal verbs=\"", stdout);
	for (i = 0; i < VERBS; i++)
		if (has_new_first_word(&verbs[i]))
			printf("%s%.*s", i > 0 ? " " : "",
			    (int)first_length(&verbs[i]), verbs[i].name);
	fputs("\"\n\tlocal own=\"", stdout);
	for (i = 0; i < ARRAY_SIZE(own_options); i++)
		print_option(own_options[i].letter, own_options[i].name);
	puts("\"\n\n\tcase $verb in\n\t\"\")\twords=$verbs ;;");
	for (i = 0; i < VERBS; i++) {
		printf("\t\"%s\")\n", verbs[i].name);
		print_verb_options(&verbs[i]);
		print_verb_arguments(program, &verbs[i]);
		puts("\t\t;;");
	}
	printf("\tesac\n"
	    "\t[ ${#arguments[@]} -ne 0 ] || [ \"$verb\" = \"\" ] ||\n"
	    "\t    _%s_second \"$verb\"\n", program);
}
