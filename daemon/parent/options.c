#include "lib/util.h"
#include "parent/options.h"

#include <assert.h>
#include <getopt.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define HELP_COLUMN	32
#define HELP_WIDTH	79

struct option_help {
	char		 letter;	/* 0 if there is no short form */
	const char	*name;
	const char	*argument;
	const char	*help;
};

static const struct option_help entries[] = {
#define OPTION(letter, name, argument, complete, help)			\
	{ letter, name, argument, help },
#include <drover/tables/options_droverd.def>
#undef OPTION
};

#define ENTRIES	((int)(ARRAY_SIZE(entries)))

/* Maps each option to the string or bool field that it sets. */
static const struct target {
	const char	*name;
	size_t		 offset;
} targets[] = {
	{ "file", offsetof(struct droverd_options, configuration) },
	{ "help", offsetof(struct droverd_options, help) },
	{ "check", offsetof(struct droverd_options, check) },
	{ "runtime-directory",
	    offsetof(struct droverd_options, runtime_directory) },
	{ "state-directory",
	    offsetof(struct droverd_options, state_directory) },
	{ "verbose", offsetof(struct droverd_options, verbose) },
	{ "version", offsetof(struct droverd_options, version) },
	{ "libexec-directory",
	    offsetof(struct droverd_options, libexec_directory) },
	{ "service", offsetof(struct droverd_options, service) },
	{ "user", offsetof(struct droverd_options, user) },
	{ "router-user", offsetof(struct droverd_options, router_user) },
	{ "token-file", offsetof(struct droverd_options, token_file) },
};

static void
print_wrapped(const char *text)
{
	size_t column, length;

	column = HELP_COLUMN;
	for (; *text != '\0'; text += length) {
		text += strspn(text, " ");
		length = strcspn(text, " ");
		if (column + length >= HELP_WIDTH) {
			printf("\n%*s", HELP_COLUMN, "");
			column = HELP_COLUMN;
		}
		printf("%s%.*s", column > HELP_COLUMN ? " " : "",
		    (int)length, text);
		column += length + 1;
	}
	putchar('\n');
}

static void
print_help(void)
{
	char form[64];
	int i;

	printf("usage: droverd [-nvV] [-f file] [-r directory] "
	    "[-s directory]\n"
	    "               [--service [--user user]]\n"
	    "       droverd join [-f file] [-s directory] "
	    "[--service [--user user]]\n"
	    "               token | --token-file file\n"
	    "       droverd leave [-f file] [-s directory] "
	    "[--service [--user user]]\n\n");
	for (i = 0; i < ENTRIES; i++) {
		snprintf(form, sizeof(form), "%c%c%s --%s %s",
		    entries[i].letter != 0 ? '-' : ' ',
		    entries[i].letter != 0 ? entries[i].letter : ' ',
		    entries[i].letter != 0 ? "," : " ", entries[i].name,
		    entries[i].argument);
		printf("%-*s", HELP_COLUMN, form);
		if (strlen(form) >= HELP_COLUMN)
			printf("\n%*s", HELP_COLUMN, "");
		print_wrapped(entries[i].help);
	}
}

static void
usage_error(const char *why)
{
	fprintf(stderr, "droverd: %s; run \"droverd -h\" for usage\n", why);
	exit(DROVERD_EXIT_USAGE);
}

static void
store_option(struct droverd_options *options, const struct option_help *entry)
{
	char *place;
	size_t i;

	for (i = 0; i < ARRAY_SIZE(targets); i++) {
		if (strcmp(targets[i].name, entry->name) != 0)
			continue;
		place = (char *)options + targets[i].offset;
		if (entry->argument[0] != '\0')
			*(const char **)(void *)place = optarg;
		else
			*(bool *)(void *)place = true;
		return;
	}
	assert(!"option is missing from targets[]");
}

/* Build getopt_long()'s tables.  A long option returns 256 plus its index. */
static void
build_getopt_tables(struct option *long_forms, char *letters)
{
	int i;

	memset(long_forms, 0, ((size_t)ENTRIES + 1) * sizeof(long_forms[0]));
	for (i = 0; i < ENTRIES; i++) {
		long_forms[i].name = entries[i].name;
		long_forms[i].has_arg = entries[i].argument[0] != '\0' ?
		    required_argument : no_argument;
		long_forms[i].val = 256 + i;
		if (entries[i].letter == 0)
			continue;
		*letters++ = entries[i].letter;
		if (entries[i].argument[0] != '\0')
			*letters++ = ':';
	}
	*letters = '\0';
}

static const struct option_help *
entry_of(int form)
{
	int i;

	if (form >= 256)
		return &entries[form - 256];
	for (i = 0; i < ENTRIES; i++)
		if (form == entries[i].letter && form != 0)
			return &entries[i];
	/* getopt_long() has already printed an error. */
	exit(DROVERD_EXIT_USAGE);
}

/* Parse the optional command, "join TOKEN" or "leave". */
static void
parse_command(int argc, char **argv, struct droverd_options *options)
{
	options->leave = optind < argc && strcmp(argv[optind], "leave") == 0;
	optind += options->leave;
	if (optind == argc || strcmp(argv[optind], "join") != 0)
		return;
	optind++;
	options->join = true;
	if (options->token_file != NULL)
		return;
	if (optind == argc)
		usage_error("join requires an invitation token");
	options->token = argv[optind++];
}

static void
check_combinations(int argc, char **argv, const struct droverd_options *options)
{
	char why[160];

	if ((options->join || options->leave) && options->check)
		usage_error("join and leave cannot be used with -n");
	if (options->token_file != NULL && !options->join)
		usage_error("--token-file can only be used with join");
	if (optind != argc) {
		snprintf(why, sizeof(why), "unexpected argument \"%.100s\"",
		    argv[optind]);
		usage_error(why);
	}
	if ((options->user != NULL || options->router_user != NULL) &&
	    !options->service)
		usage_error("--user and --router-user require --service");
	if (options->service && geteuid() != 0 && !options->check)
		usage_error("--service requires root privileges");
}

void
options_read(int argc, char **argv, struct droverd_options *options)
{
	struct option long_forms[ARRAY_SIZE(entries) + 1];
	char letters[2 * ARRAY_SIZE(entries) + 1];
	int form;

	memset(options, 0, sizeof(*options));
	build_getopt_tables(long_forms, letters);
	while ((form = getopt_long(argc, argv, letters, long_forms,
	    NULL)) != -1)
		store_option(options, entry_of(form));
	if (options->help) {
		print_help();
		exit(DROVERD_EXIT_OK);
	}
	if (options->version) {
		printf("droverd %s\n", DROVER_VERSION);
		exit(DROVERD_EXIT_OK);
	}
	parse_command(argc, argv, options);
	check_combinations(argc, argv, options);
	if (options->user == NULL)
		options->user = "drover";
}
