/* drover(1), the interactive console. */

#include <errno.h>
#include <langinfo.h>
#include <limits.h>
#include <locale.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sysexits.h>
#include <unistd.h>

#include "data/source.h"
#include "draw/theme.h"
#include "incident.h"
#include "input/input.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "lib/version.h"
#include "process/program.h"
#include "server_help.h"
#include "text.h"
#include "usage.h"
#include "view/view.h"
#include "when.h"

/* An option without a letter is identified by the start of its name. */
#define LONG(first, second)	((first) << 8 | (second))

static const struct option long_options[] = {
#define OPTION(letter, name, argument, complete, help)			\
	{ name, (argument)[0] != '\0', NULL,				\
	    (letter) != 0 ? (letter) : LONG((name)[0], (name)[1]) },
#include <drover/tables/options_drover.def>
#undef OPTION
	{ NULL, 0, NULL, 0 }
};

struct arguments {
	const char	*directory;
	const char	*image;
	const char	*file;
	struct incident	 incident;
	struct client_place place;
	const char	*screen;
	const char	*fault;
	bool		 once;
	bool		 plain;
	struct loop_options loop;
};

/* Apply a setting for this run only, without changing the saved settings. */
static int
apply_setting(struct ui *ui, const char *command, const char *value)
{
	int theme = ui->saved.theme, glyphs = ui->saved.glyphs;
	char line[UI_LINE_BYTES];
	int error;

	str_fmt(line, sizeof(line), "%s %s", command, value);
	error = command_run(ui, line);
	ui->saved.theme = theme;
	ui->saved.glyphs = glyphs;
	if (error == 0)
		return 0;
	fprintf(stderr, "drover: --%s\n", ui->message.text);
	return -EINVAL;
}

static int
set_wait(struct arguments *arguments, const char *value)
{
	int64_t ms;

	if (when_parse_seconds(value, 0, 3600000, &ms) != 0) {
		fprintf(stderr, "drover: invalid --wait \"%s\": expected 0 to "
		    "3600 seconds\n", value);
		return -EINVAL;
	}
	arguments->loop.wait_s = (int)((ms + 999) / 1000);
	return 0;
}

/* Option handlers return DONE if the program should exit successfully. */
#define DONE	1

static int
print_help(void)
{
	printf("usage: drover [options] [incident-file]\n"
	    "       drover verb [argument ...]   (see drover help)\n"
	    "Watch and repair your model servers in a terminal.\n");
#define OPTION(letter, name, argument, complete, help)			\
	usage_option(stdout, letter, name, argument, help);
#include <drover/tables/options_drover.def>
#undef OPTION
	printf("See drover(1); in the console, ? shows the keys.\n");
	return DONE;
}

static int
apply_option(int code, struct arguments *arguments, struct ui *ui)
{
	switch (code) {
	case 'c': arguments->place.connect = optarg; return 0;
	case 'd': arguments->directory = optarg; return 0;
	case 'h': return print_help();
	case 's': arguments->screen = optarg; return 0;
	case LONG('b', 'a'):
		ui_say(ui, false, "%s", optarg);
		ui->message.ticks = INT_MAX;
		ui->message.aside = true;
		return 0;
	case LONG('c', 'a'): arguments->place.ca = optarg; return 0;
	case LONG('f', 'a'): arguments->fault = optarg; return 0;
	case LONG('g', 'l'): return apply_setting(ui, "glyphs", optarg);
	case LONG('i', 'm'): arguments->image = optarg; return 0;
	case LONG('m', 'a'): manual_set_path(optarg); return 0;
	case LONG('n', 'o'): ui->mouse = false; return 0;
	case LONG('o', 'n'): arguments->once = true; return 0;
	case LONG('p', 'l'): arguments->plain = true; return 0;
	case LONG('t', 'h'): return apply_setting(ui, "theme", optarg);
	case LONG('t', 'o'): arguments->place.token_file = optarg; return 0;
	case LONG('v', 'e'): puts("drover " DROVER_VERSION); return DONE;
	case LONG('v', 'i'): ui->visited = optarg; return 0;
	case LONG('w', 'a'): return set_wait(arguments, optarg);
	}
	return -EINVAL;
}

/* The fonts of the Linux console and of hardware terminals lack braille. */
static bool
has_braille(void)
{
	const char *type = getenv("TERM");

	return type != NULL && !str_has_prefix(type, "vt1") &&
	    !str_has_prefix(type, "vt2") && !str_has_suffix(type, "linux") &&
	    !str_has_prefix(type, "linux");
}

/* Apply the locale, TERM, NO_COLOR, COLUMNS and LINES. */
static void
read_environment(struct ui *ui)
{
	const char *no_color = getenv("NO_COLOR");
	const char *columns = getenv("COLUMNS"), *lines = getenv("LINES");

	if (strcmp(nl_langinfo(CODESET), "UTF-8") != 0)
		ui->glyphs = GLYPH_MODE_ASCII;
	else if (ui->saved.glyphs < 0 && has_braille())
		ui->glyphs = GLYPH_MODE_BRAILLE;
	if (no_color != NULL && *no_color != '\0')
		ui->theme = THEME_MONO;
	if (columns != NULL && atoi(columns) >= UI_LEAST_WIDTH)
		ui->width = atoi(columns) < 1000 ? atoi(columns) : 1000;
	if (lines != NULL && atoi(lines) >= UI_LEAST_HEIGHT)
		ui->height = atoi(lines) < 1000 ? atoi(lines) : 1000;
}

static int
open_image(struct ui_source *source, const char *path)
{
	int error = source_open_image(source, path);

	if (error == 0)
		return 0;
	fprintf(stderr, "drover: %s: %s\n", path,
	    error == -EBADMSG ? "not a valid segment image" :
	    error == -EPROTONOSUPPORT ? "unsupported image version" :
	    strerror(-error));
	return 1;
}

static int
open_incident(struct ui *ui, struct ui_source *source,
    struct incident *incident, const char *path)
{
	int error = incident_open(incident, path);

	if (error != 0 ||
	    (error = source_open_image(source, incident->segment)) != 0) {
		fprintf(stderr, "drover: cannot read \"%s\": %s\n", path,
		    incident_error(error));
		return error == -ENOENT ? EX_USAGE : 1;
	}
	source->end_ns = incident->to_ns;
	ui->want_ns = MAX(json_get_integer(incident->about, "focus"),
	    incident->from_ns);
	ui->want |= WANT_PAST;
	return 0;
}

/* Returns 0, or prints an error and returns an exit status. */
static int
open_source(struct ui *ui, struct ui_source *source,
    struct arguments *arguments)
{
	char diagnostic[CLIENT_DIAGNOSTIC_BYTES];
	enum client_fault fault;

	if (arguments->file != NULL)
		return open_incident(ui, source, &arguments->incident,
		    arguments->file);
	if (arguments->image != NULL)
		return open_image(source, arguments->image);
	arguments->loop.place = &arguments->place;
	if (arguments->place.connect == NULL) {
		arguments->place.directory = arguments->directory;
		source_open(source, arguments->directory);
		return 0;
	}
	fault = source_open_api(source, &arguments->place, diagnostic);
	if (fault == CLIENT_OK)
		return 0;
	fprintf(stderr, "drover: %s\n", diagnostic);
	return fault == CLIENT_MISUSED ? EX_USAGE : 1;
}

/* Return true, after saying what to type, if a path is a server's address. */
static bool
explain_address(const char *path)
{
	char clean[256];

	if (path == NULL || access(path, F_OK) == 0 ||
	    !server_help_is_address(path))
		return false;
	text_clean(clean, sizeof(clean), path);
	fprintf(stderr, "drover: %s: " SERVER_HELP_ADDRESS "; type just "
	    "\"drover\", or \"drover -c HOST\" to reach droverd on another "
	    "machine\n", clean);
	return true;
}

/* Reject conflicting or incomplete source options. */
static int
check_arguments(const struct arguments *arguments, const struct ui *ui)
{
	const struct client_place *place = &arguments->place;
	const char *wrong = NULL;

	if (explain_address(arguments->file) ||
	    explain_address(arguments->directory))
		return -EINVAL;
	if ((arguments->image != NULL) + (arguments->directory != NULL) +
	    (place->connect != NULL) + (arguments->file != NULL) > 1)
		wrong = "only one of -d, -c, --image and a file can be given";
	else if (place->connect == NULL && place->ca != NULL)
		wrong = "--ca requires -c";
	else if (place->connect == NULL && ui->visited != NULL)
		wrong = "--visit requires -c";
	if (wrong == NULL)
		return 0;
	fprintf(stderr, "drover: %s\n", wrong);
	return -EINVAL;
}

static int
run_console(struct ui *ui, struct arguments *arguments)
{
	struct ui_source source;
	int status;

	if (arguments->screen != NULL &&
	    command_run(ui, arguments->screen) != 0) {
		fprintf(stderr, "drover: --screen: %s\n", ui->message.text);
		return EX_USAGE;
	}
	if (arguments->fault != NULL &&
	    verb_line_show_fault(ui, arguments->fault) != 0) {
		fprintf(stderr, "drover: --fault: %s\n", ui->message.text);
		return EX_USAGE;
	}
	status = open_source(ui, &source, arguments);
	if (status != 0)
		return status;
	if (arguments->plain && !arguments->once)
		status = loop_plain(ui, &source, &arguments->loop);
	else if (arguments->once || !isatty(STDIN_FILENO) ||
	    !isatty(STDOUT_FILENO))
		status = loop_once(ui, &source, &arguments->loop);
	else
		status = loop_screen(ui, &source, &arguments->loop);
	source_close(&source);
	return status;
}

/* Returns 0 or DONE, or prints an error and returns a negative errno. */
static int
parse_arguments(int argc, char **argv, struct arguments *arguments,
    struct ui *ui)
{
	int error = 0, value;

	while (error == 0 && (value = usage_getopt("drover", "", argc, argv,
	    long_options)) != -1)
		error = apply_option(value, arguments, ui);
	if (optind < argc)
		arguments->file = argv[optind++];
	if (error == 0 && optind == argc)
		error = check_arguments(arguments, ui);
	if (error != 0 || optind == argc)
		return error;
	fprintf(stderr, "drover: unexpected argument \"%s\"; "
	    "see drover --help\n", argv[optind]);
	return -EINVAL;
}

/*
 * Return true if the first operand is meant for droverctl, as in "drover
 * status".  A file of that name takes precedence.
 */
static bool
has_verb(int argc, char **argv)
{
	/* Only the general options of droverctl may precede its verb. */
	static const struct option general[] = {
#define OPTION(letter, name, argument, complete, help)			\
		{ name, (argument)[0] != '\0', NULL,			\
		    (letter) != 0 ? (letter) : LONG((name)[0], (name)[1]) },
#include <drover/tables/options_droverctl.def>
#undef OPTION
		{ NULL, 0, NULL, 0 }
	};
	struct usage_error ignored;
	struct stat status;
	const char *word;
	int code;

	do {
		code = usage_next("+", argc, argv, general, &ignored);
	} while (code != -1 && code != '?');
	word = code == -1 && optind < argc ? argv[optind] : "";
	optind = 0;	/* reset the state of getopt */
	if (word[0] == '\0' ||
	    word[strspn(word, "abcdefghijklmnopqrstuvwxyz-")] != '\0')
		return false;
	return stat(word, &status) != 0 || S_ISDIR(status.st_mode);
}

static int
run_droverctl(char **argv)
{
	char path[PROGRAM_PATH_BYTES];

	program_path(NULL, "droverctl", path);
	argv[0] = path;
	execv(path, argv);
	fprintf(stderr, "drover: cannot execute \"%s\": %s\n", path,
	    strerror(errno));
	return 1;
}

int
main(int argc, char **argv)
{
	struct arguments arguments = {.loop.interval_ms = 1000};
	struct ui *ui;
	int error, status;

	if (has_verb(argc, argv))
		return run_droverctl(argv);
	if ((ui = malloc(sizeof(*ui))) == NULL)
		return 1;
	setlocale(LC_CTYPE, "");
	view_init(ui);
	ui_settings_load(ui);
	/* Printed screens mark their dates with Z if they are in UTC. */
	format_set_local(ui->saved.local != 0 && !when_local_is_utc());
	read_environment(ui);
	error = parse_arguments(argc, argv, &arguments, ui);
	ui->want = 0;
	if (error == 0)
		status = run_console(ui, &arguments);
	else
		status = error == DONE ? 0 : EX_USAGE;
	incident_close(&arguments.incident);
	ui_release(ui);
	free(ui);
	return status;
}
