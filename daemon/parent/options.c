#include "parent/run.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/str.h"
#include "lib/version.h"
#include "usage.h"

static const struct option described[] = {
#define OPTION(letter, name, argument, complete, help)			\
	{ name, sizeof(argument) > 1, NULL, letter },
#include <drover/tables/options_droverd.def>
#undef OPTION
	{ NULL, 0, NULL, 0 }
};

static _Noreturn void
print_help(void)
{
	fputs("usage: droverd [-nvV] [-f file] [-r directory] [-s directory]\n"
	    "               [--service [--user user]]\n"
	    "       droverd join [-f file] [-s directory] "
	    "[--service [--user user]]\n"
	    "               [--name name] [--token-file file | token]\n"
	    "       droverd leave [-f file] [-s directory] "
	    "[--service [--user user]]\n\n", stdout);
#define OPTION(letter, name, argument, complete, help)			\
	usage_option(stdout, letter, name, argument, help);
#include <drover/tables/options_droverd.def>
#undef OPTION
	exit(DROVERD_EXIT_OK);
}

static void
usage_error(const char *why)
{
	fprintf(stderr, "droverd: %s; run \"droverd -h\" for usage\n", why);
	exit(DROVERD_EXIT_USAGE);
}

static void
store_long_option(struct droverd_options *options, const char *name)
{
	if (strcmp(name, "service") == 0)
		options->service = true;
	else if (strcmp(name, "libexec-directory") == 0)
		options->libexec_directory = optarg;
	else if (strcmp(name, "user") == 0)
		options->user = optarg;
	else if (strcmp(name, "router-user") == 0)
		options->router_user = optarg;
	else if (strcmp(name, "name") == 0)
		options->name = optarg;
	else if (strcmp(name, "token-file") == 0)
		options->token_file = optarg;
}

/* Parse the optional command, "join [TOKEN]" or "leave". */
static void
parse_command(int argc, char **argv, struct droverd_options *options)
{
	options->leave = optind < argc && strcmp(argv[optind], "leave") == 0;
	optind += options->leave;
	if (optind == argc || strcmp(argv[optind], "join") != 0)
		return;
	optind++;
	options->join = true;
	if (options->token_file == NULL && optind < argc)
		options->token = argv[optind++];
}

/* An argument would be visible in the process list, and in sudo's log. */
static const char *
read_token(void)
{
	static char line[4096];
	const char *token = isatty(STDIN_FILENO) ?
	    getpass("Invitation token: ") : fgets(line, sizeof(line), stdin);

	if (token == NULL || token[0] == '\0')
		usage_error("join requires an invitation token");
	return token;
}

static void
check_combinations(int argc, char **argv, const struct droverd_options *options)
{
	char why[160];

	if ((options->join || options->leave) && options->check)
		usage_error("join and leave cannot be used with -n");
	if (options->token_file != NULL && !options->join)
		usage_error("--token-file can only be used with join");
	if (options->name != NULL && !options->join)
		usage_error("--name can only be used with join");
	if (optind != argc) {
		str_fmt(why, sizeof(why), "unexpected argument \"%s\"",
		    CLIP(argv[optind], 100));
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
	int code, index = 0;

	memset(options, 0, sizeof(*options));
	while ((code = getopt_long(argc, argv, "f:hnr:s:vV", described,
	    &index)) != -1)
		switch (code) {
		case 0:
			store_long_option(options, described[index].name);
			break;
		case 'f': options->configuration = optarg; break;
		case 'h': print_help();
		case 'n': options->check = true; break;
		case 'r': options->runtime_directory = optarg; break;
		case 's': options->state_directory = optarg; break;
		case 'v': options->verbose = true; break;
		case 'V':
			puts("droverd " DROVER_VERSION);
			exit(DROVERD_EXIT_OK);
		default: exit(DROVERD_EXIT_USAGE);
		}
	parse_command(argc, argv, options);
	check_combinations(argc, argv, options);
	/* A terminal would echo a token that is read as a file. */
	if (options->token_file != NULL && isatty(STDIN_FILENO) &&
	    strcmp(options->token_file, "-") == 0)
		options->token_file = NULL;
	if (options->join && options->token == NULL &&
	    options->token_file == NULL)
		options->token = read_token();
	if (options->user == NULL)
		options->user = "drover";
	options->router_user_given = options->router_user != NULL;
	if (!options->router_user_given)
		options->router_user = "drover-router";
}
