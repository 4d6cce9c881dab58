/* Generates the parameter lists of drover.conf(5) from config.def. */
#include <stdio.h>
#include <string.h>

#include "lib/util.h"
#include "man/config_tables.h"
#include "man/mdoc.h"

/* The page states this limit once, for all texts without another. */
#define USUAL_TEXT_BYTES	"1000"

/* Start the next of a parameter's notes, which share a pair of parentheses. */
static void
begin_note(int *notes)
{
	fputs((*notes)++ == 0 ? " Pq " : "; ", stdout);
}

/* Print what a parameter accepts, unless its default or range shows that. */
static void
print_allowed(const char *type, const char *minimum, const char *maximum,
    int *notes)
{
	static const struct { const char *type, *word; } texts[] = {
		{ "TEXT", NULL }, { "SECRET", "secret" },
		{ "COMMAND", "secret" }, { "NAME", "name" },
		{ "PATH", "path" }, { "URL", "URL" }, { "ENDPOINT", "URL" },
	};
	size_t i = 0;

	while (i < ARRAY_SIZE(texts) && strcmp(texts[i].type, type) != 0)
		i++;
	if (i < ARRAY_SIZE(texts)) {
		if (texts[i].word != NULL) {
			begin_note(notes);
			fputs(texts[i].word, stdout);
		}
		if (strcmp(maximum, USUAL_TEXT_BYTES) != 0) {
			begin_note(notes);
			printf("%s bytes", maximum);
		}
	} else if (strcmp(type, "WORD") == 0) {
		begin_note(notes);
		for (; *minimum != '\0'; minimum++)
			if (*minimum == '|')
				fputs(", ", stdout);
			else
				putchar(*minimum);
	} else if (minimum[0] != '\0') {
		begin_note(notes);
		printf("%s%s to %s", strcmp(type, "SHARE") == 0 ?
		    "fraction, " : "", minimum, maximum);
	}
}

/* The lists of drover.conf(5).  Only the main list has section headings. */
enum config_list { LIST_MAIN, LIST_COMPATIBILITY };

static enum config_list
classify_path(const char *path)
{
	static const char prefix[] = "fault_tolerance";

	return strncmp(path, prefix, sizeof(prefix) - 1) == 0 ?
	    LIST_COMPATIBILITY : LIST_MAIN;
}

static void
print_parameter(enum config_list list, const char *path, const char *name,
    const char *type, const char *value, const char *minimum,
    const char *maximum, const char *change, const char *help)
{
	int notes = 0;

	if (classify_path(path) != list)
		return;
	mdoc_item("Cm", list == LIST_MAIN ? name : strchr(path, '.') + 1);
	if (value == NULL) {
		begin_note(&notes);
		fputs("required", stdout);
	} else if (value[0] != '\0') {
		fputs(" : Li", stdout);
		mdoc_argument(value);
	}
	print_allowed(type, minimum, maximum, &notes);
	/* The page states the usual case of each list. */
	if (strcmp(change, list == LIST_MAIN ? "HERE" : "LIVE") != 0) {
		begin_note(&notes);
		fputs(strcmp(change, "RESTART") == 0 ? "restart" :
		    list == LIST_MAIN ? "cluster-wide" : "per node", stdout);
	}
	putchar('\n');
	mdoc_paragraph(help);
}

/* Start a section.  It ends the previous one, because sections are flat. */
static void
parameters_begin(enum config_list list, const char *path, const char *help,
    int *open)
{
	if (list != LIST_MAIN || classify_path(path) != LIST_MAIN)
		return;
	if (*open)
		puts(".El");
	*open = 1;
	printf(".Ss %s\n", path);
	mdoc_sentence(help);
	puts(".Bl -tag -width Ds");
}

static void
config_print(enum config_list which)
{
	int open = 0;

	if (which != LIST_MAIN)
		puts(".Bl -tag -width Ds -compact");
#define SECTION(path, name, help)					\
	parameters_begin(which, #path, help, &open);
#define LIST(list, item, count, maximum, help)				\
	parameters_begin(which, #list, help ", a list of at most " #maximum, \
	    &open);
#define PARAMETER(section, name, type, value, minimum, maximum, change,	\
    help)								\
	print_parameter(which, #section "." #name, #name, #type, value,	\
	    minimum, maximum, #change, help);
#define LIST_PARAMETER(section, name, type, value, minimum, maximum,	\
    change, help)							\
	print_parameter(which, #section "." #name, #name, #type, value,	\
	    minimum, maximum, #change, help);
#include <drover/tables/config.def>
	puts(".El");
}

void
table_config(void)
{
	config_print(LIST_MAIN);
}

void
table_config_compatibility(void)
{
	config_print(LIST_COMPATIBILITY);
}

void
table_config_rules(void)
{
	puts(".Bl -dash -compact");
#define AT_LEAST "must be at least"
#define AT_MOST "must be at most"
#define RULE(left, relation, factor, right, why)			\
	printf(".It\n.Cm %s\n%s ", #left, relation);			\
	if ((factor) != 1)						\
		printf("%d times ", factor);				\
	printf("\n.Cm %s :\n", #right);					\
	mdoc_paragraph(why ".");
#include <drover/tables/config.def>
#undef AT_MOST
#undef AT_LEAST
	puts(".El");
}
