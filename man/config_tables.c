/* Generates the parameter lists of drover.conf(5) from config.def. */
#include <stdio.h>
#include <string.h>

#include "man/config_tables.h"
#include "man/mdoc.h"

static void
print_choices(const char *choices)
{
	size_t length;

	puts("One of");
	for (;; choices += length + 1) {
		length = strcspn(choices, "|");
		printf(".Cm %.*s%s\n", (int)length, choices,
		    choices[length] != '\0' ? " ," : " .");
		if (choices[length] == '\0')
			return;
	}
}

static void
print_allowed(const char *type, const char *minimum, const char *maximum)
{
	static const struct { const char *type, *words; int text; } types[] = {
		{ "DURATION_MS", "Duration", 0 },
		{ "BYTES", "Size", 0 },
		{ "COUNT", "Integer", 0 },
		{ "SHARE", "Fraction", 0 },
		{ "FLAG", "Boolean", 0 },
		{ "TEXT", "Text", 1 },
		{ "SECRET", "Secret", 1 },
		{ "COMMAND", "Secret", 1 },
		{ "NAME", "Name", 1 },
		{ "PATH", "Path", 1 },
		{ "URL", "URL", 1 },
		{ "ENDPOINT", "URL", 1 },
	};
	size_t i = 0;

	if (strcmp(type, "WORD") == 0) {
		print_choices(minimum);
		return;
	}
	while (strcmp(types[i].type, type) != 0)
		i++;
	fputs(types[i].words, stdout);
	if (types[i].text)
		printf(", up to %s bytes", maximum);
	else if (minimum[0] != '\0')
		printf(", %s to %s", minimum, maximum);
	puts(".");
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
	if (classify_path(path) != list)
		return;
	mdoc_item("Cm", list == LIST_MAIN ? name : path);
	if (value == NULL)
		fputs(" Pq required", stdout);
	else if (value[0] != '\0')
		printf(" Pq default: %s", value);
	if (strcmp(change, "LIVE") != 0)
		printf(" %s %s", value != NULL && value[0] == '\0' ? "Pq" : ";",
		    strcmp(change, "RESTART") == 0 ? "restart" : "per node");
	putchar('\n');
	mdoc_paragraph(help);
	puts(".br");
	print_allowed(type, minimum, maximum);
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
