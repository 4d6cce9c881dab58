/* drover(1), the interactive console. */

#include <errno.h>
#include <getopt.h>
#include <langinfo.h>
#include <limits.h>
#include <locale.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>
#include <unistd.h>

#include "data/source.h"
#include "draw/theme.h"
#include "input/input.h"
#include "lib/str.h"
#include "lib/util.h"
#include "view/view.h"

/*
 * Long options have the getopt code FIRST_LONG plus their index in the table.
 */
#define FIRST_LONG	256

static const struct {
	int		 letter;
	const char	*name;
	const char	*argument;
	const char	*help;
} table[] = {
#define OPTION(letter, name, argument, complete, help)			\
	{letter, name, argument, help},
#include <drover/tables/options_drover.def>
#undef OPTION
};
#define OPTIONS	(int)(ARRAY_SIZE(table))

struct arguments {
	const char	*directory;
	const char	*image;
	struct client_place place;
	const char	*screen;
	bool		 once;
	bool		 plain;
	struct loop_options loop;
};

/* Apply a setting for this run only, without changing the saved settings. */
static int
apply_setting(struct ui *ui, const char *command, const char *value)
{
	int theme = ui->kept_theme, glyphs = ui->kept_glyphs;
	char line[UI_LINE_BYTES];
	int error;

	snprintf(line, sizeof(line), "%s %s", command, value);
	error = command_run(ui, line);
	ui->kept_theme = theme;
	ui->kept_glyphs = glyphs;
	if (error == 0)
		return 0;
	fprintf(stderr, "drover: --%s\n", ui->message);
	return -EINVAL;
}

static int
set_wait(struct arguments *arguments, const char *value)
{
	char *end;
	long seconds = strtol(value, &end, 10);

	if (*value == '\0' || *end != '\0' || seconds < 0 || seconds > 3600) {
		fprintf(stderr, "drover: invalid --wait \"%s\": expected 0 to "
		    "3600 seconds\n", value);
		return -EINVAL;
	}
	arguments->loop.wait_s = (int)seconds;
	return 0;
}

/* Option handlers return DONE if the program should exit successfully. */
#define DONE	1

static int
print_help(void)
{
	int i;

	printf("usage: drover [options]\n");
	for (i = 0; i < OPTIONS; i++)
		printf("  %c%c%s--%s %-*s %s\n", table[i].letter ? '-' : ' ',
		    table[i].letter ? table[i].letter : ' ',
		    table[i].letter ? ", " : "  ", table[i].name,
		    18 - (int)strlen(table[i].name), table[i].argument,
		    table[i].help);
	printf("See drover(1); in the console, ? shows the keys.\n");
	return DONE;
}

static int
apply_option(int value, struct arguments *arguments, struct ui *ui)
{
	const char *name = "";
	int i;

	for (i = 0; i < OPTIONS; i++)
		if (value == FIRST_LONG + i || value == table[i].letter)
			name = table[i].name;
	if (strcmp(name, "theme") == 0 || strcmp(name, "glyphs") == 0)
		return apply_setting(ui, name, optarg);
	if (strcmp(name, "wait") == 0)
		return set_wait(arguments, optarg);
	if (strcmp(name, "help") == 0)
		return print_help();
	if (strcmp(name, "version") == 0) {
		printf("drover %s\n", DROVER_VERSION);
		return DONE;
	}
	if (strcmp(name, "banner") == 0) {
		ui_say(ui, false, "%s", optarg);
		ui->message_ticks = INT_MAX;
		return 0;
	}
	if (strcmp(name, "connect") == 0)
		arguments->place.connect = optarg;
	else if (strcmp(name, "ca") == 0)
		arguments->place.ca = optarg;
	else if (strcmp(name, "token-file") == 0)
		arguments->place.token_file = optarg;
	else if (strcmp(name, "visit") == 0)
		ui->visited = optarg;
	else if (strcmp(name, "directory") == 0)
		arguments->directory = optarg;
	else if (strcmp(name, "image") == 0)
		arguments->image = optarg;
	else if (strcmp(name, "screen") == 0)
		arguments->screen = optarg;
	else if (strcmp(name, "once") == 0)
		arguments->once = true;
	else if (strcmp(name, "plain") == 0)
		arguments->plain = true;
	else if (strcmp(name, "no-mouse") == 0)
		ui->mouse = false;
	else if (strcmp(name, "man-path") == 0)
		manual_set_path(optarg);
	else
		return -EINVAL;
	return 0;
}

/* Build the option array and option string for getopt_long(). */
static void
describe_options(struct option *options, char *letters)
{
	int i;

	for (i = 0; i < OPTIONS; i++) {
		options[i] = (struct option){table[i].name,
			table[i].argument[0] != '\0', NULL, FIRST_LONG + i};
		if (table[i].letter == 0)
			continue;
		*letters++ = (char)table[i].letter;
		if (table[i].argument[0] != '\0')
			*letters++ = ':';
	}
	options[OPTIONS] = (struct option){NULL, 0, NULL, 0};
	*letters = '\0';
}

static bool
has_utf8(void)
{
	return strcmp(nl_langinfo(CODESET), "UTF-8") == 0;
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

	if (!has_utf8())
		ui->glyphs = GLYPH_MODE_ASCII;
	else if (ui->kept_glyphs < 0 && has_braille())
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

/* Returns 0, or prints an error and returns an exit status. */
static int
open_source(struct ui_source *source, struct arguments *arguments)
{
	char complaint[CLIENT_COMPLAINT_BYTES];
	enum client_fault fault;

	if (arguments->image != NULL)
		return open_image(source, arguments->image);
	arguments->loop.place = &arguments->place;
	if (arguments->place.connect == NULL) {
		arguments->place.directory = arguments->directory;
		source_open(source, arguments->directory);
		return 0;
	}
	fault = source_open_api(source, &arguments->place, complaint);
	if (fault == CLIENT_OK)
		return 0;
	fprintf(stderr, "drover: %s\n", complaint);
	return fault == CLIENT_MISUSED ? EX_USAGE : 1;
}

/* Reject conflicting or incomplete source options. */
static int
check_arguments(const struct arguments *arguments, const struct ui *ui)
{
	const struct client_place *place = &arguments->place;
	const char *wrong = NULL;

	if ((arguments->image != NULL) + (arguments->directory != NULL) +
	    (place->connect != NULL) > 1)
		wrong = "only one of -d, -c and --image can be given";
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
		fprintf(stderr, "drover: --screen: %s\n", ui->message);
		return EX_USAGE;
	}
	status = open_source(&source, arguments);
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
	struct option options[OPTIONS + 1];
	char letters[2 * OPTIONS + 1];
	int error = 0, value;

	describe_options(options, letters);
	while (error == 0 && (value = getopt_long(argc, argv, letters,
	    options, NULL)) != -1)
		error = apply_option(value, arguments, ui);
	if (error == 0 && optind == argc)
		error = check_arguments(arguments, ui);
	if (error != 0 || optind == argc)
		return error;
	fprintf(stderr, "drover: unexpected argument \"%s\"; "
	    "see drover --help\n", argv[optind]);
	return -EINVAL;
}

int
main(int argc, char **argv)
{
	struct arguments arguments = {.loop.interval_ms = 1000};
	struct ui *ui = malloc(sizeof(*ui));
	int error, status;

	if (ui == NULL)
		return 1;
	setlocale(LC_CTYPE, "");
	view_init(ui);
	ui_settings_load(ui);
	read_environment(ui);
	error = parse_arguments(argc, argv, &arguments, ui);
	ui->want = 0;
	if (error == 0)
		status = run_console(ui, &arguments);
	else
		status = error == DONE ? 0 : EX_USAGE;
	ui_release(ui);
	free(ui);
	return status;
}
