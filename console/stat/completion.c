/*
 * Generate the bash completion script for a program from its option table and
 * the segment schema.
 *
 *	completion PROGRAM > FILE
 */
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "completion.h"
#include "lib/util.h"
#include "shm/writer.h"

#define OPTION(letter, name, argument, complete, help)			\
	{ letter, name, argument, complete },

static const struct option options_drover[] = {
#include <drover/tables/options_drover.def>
	{ 0, NULL, NULL, NULL }
};

#define VERB_OPTION(NAME, letter, name, argument, complete, PLACE,	\
    TYPE, member, help)							\
	OPTION(letter, name, argument, complete, help)
static const struct option options_droverctl[] = {
#include <drover/tables/options_droverctl.def>
#include <drover/tables/verb_options.def>
	{ 0, NULL, NULL, NULL }
};

static const struct option options_droverd[] = {
#include <drover/tables/options_droverd.def>
	{ 0, NULL, NULL, NULL }
};

static const struct option options_drover_detect[] = {
#include <drover/tables/options_drover_detect.def>
	{ 0, NULL, NULL, NULL }
};

static const struct option options_drovergraph[] = {
#include <drover/tables/options_drovergraph.def>
	{ 0, NULL, NULL, NULL }
};

static const struct option options_droverstat[] = {
#include <drover/tables/options_droverstat.def>
	{ 0, NULL, NULL, NULL }
};
#undef VERB_OPTION
#undef OPTION

static const struct program {
	const char		*name;
	const struct option	*options;
	bool			 verbs;		/* has subcommands */
	bool			 files;		/* accepts file operands */
} programs[] = {
	{ "drover", options_drover, false, false },
	{ "drover-detect", options_drover_detect, false, true },
	{ "droverctl", options_droverctl, true, false },
	{ "droverd", options_droverd, false, false },
	{ "drovergraph", options_drovergraph, false, false },
	{ "droverstat", options_droverstat, false, false },
};

/* Complete the last item of a comma-separated list and keep the others. */
static const char list_function[] =
    "_%s_list()\n"
    "{\n"
    "	local kept=\n"
    "\n"
    "	case $cur in\n"
    "	*,*)	kept=${cur%%,*}, ;;\n"
    "	esac\n"
    "	COMPREPLY=($(compgen -P \"$kept\" -W \"$1\" -- \"${cur##*,}\"))\n"
    "	compopt -o nospace 2>/dev/null\n"
    "}\n\n";

static void
print_option_argument(const char *program, const struct option *option)
{
	const char *complete = option->complete;
	const struct segment_table *table;

	if (option->argument[0] == '\0')
		return;
	if (option->letter != 0)
		printf("\t-%c|--%s)\n", option->letter, option->name);
	else
		printf("\t--%s)\n", option->name);
	if (strcmp(complete, "file") == 0) {
		puts("\t\tcompopt -o filenames 2>/dev/null\n"
		    "\t\tCOMPREPLY=($(compgen -f -- \"$cur\"))");
	} else if (strcmp(complete, "directory") == 0) {
		puts("\t\tcompopt -o filenames 2>/dev/null\n"
		    "\t\tCOMPREPLY=($(compgen -d -- \"$cur\"))");
	} else if (strcmp(complete, "tables") == 0) {
		printf("\t\t_%s_list \"", program);
		for (uint32_t i = 0; i < segment_core_schema.table_count; i++)
			printf("%s%s", i > 0 ? " " : "",
			    segment_core_schema.tables[i].name);
		puts("\"");
	} else if (strcmp(complete, "nodes") == 0) {
		printf("\t\t_%s_names nodes\n", program);
	} else if (strcmp(complete, "columns") == 0) {
		printf("\t\t_%s_list \"", program);
		for (uint32_t i = 0; i < segment_core_schema.table_count; i++) {
			table = &segment_core_schema.tables[i];
			for (uint32_t j = 0; j < table->column_count; j++)
				printf("%s.%s ", table->name,
				    table->columns[j].name);
		}
		puts("\"");
	} else if (complete[0] == '=') {
		printf("\t\tCOMPREPLY=($(compgen -W \"%s\" -- \"$cur\"))\n",
		    complete + 1);
	}
	puts("\t\treturn ;;");
}

static void
print_script(const struct program *program)
{
	const struct option *option;

	printf("# bash completion for %s, made from its tables\n\n",
	    program->name);
	printf(list_function, program->name);
	if (program->verbs)
		verbs_functions(program->name);
	printf("_%s()\n{\n"
	    "\tlocal cur=${COMP_WORDS[COMP_CWORD]}\n"
	    "\tlocal prev=${COMP_WORDS[COMP_CWORD - 1]}\n"
	    "\tlocal words= options=\"", program->name);
	for (option = program->options; option->name != NULL; option++) {
		if (option->letter != 0)
			printf("-%c ", option->letter);
		printf("--%s ", option->name);
	}
	puts("\"\n\n\tCOMPREPLY=()");
	if (program->verbs)
		verbs_find(program->options);
	puts("\tcase $prev in");
	for (option = program->options; option->name != NULL; option++)
		print_option_argument(program->name, option);
	puts("\tesac");
	if (program->verbs)
		verbs_offer(program->name);
	printf("\tcase $cur,$words in\n"
	    "\t-*|*,)\twords=$options ;;\n"
	    "\tesac\n"
	    "\tCOMPREPLY=($(compgen -W \"$words\" -- \"$cur\"))\n}\n\n"
	    "complete %s-F _%s %s\n", program->files ? "-o default " : "",
	    program->name, program->name);
}

int
main(int argc, char **argv)
{
	size_t i;

	for (i = 0; argc == 2 && i < ARRAY_SIZE(programs); i++) {
		if (strcmp(programs[i].name, argv[1]) == 0) {
			print_script(&programs[i]);
			return ferror(stdout) || fflush(stdout) != 0;
		}
	}
	fputs("usage: completion program\n", stderr);
	return 2;
}
