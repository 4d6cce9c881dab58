#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "draw/theme.h"
#include "input/input.h"
#include "lib/str.h"
#include "lib/text_file.h"
#include "view/nodes.h"
#include "view/view.h"

#define THEME_BYTES_MAX	65536

/* Build a path under an XDG directory, or under its default in $HOME. */
static int
build_path(char *path, size_t size, const char *variable, const char *usual,
    const char *name)
{
	const char *directory = getenv(variable);
	const char *home = getenv("HOME");

	if (directory != NULL && *directory == '/')
		return str_build(path, size, "%s/drover/%s", directory, name);
	if (home != NULL && *home == '/')
		return str_build(path, size, "%s/%s/drover/%s", home, usual,
		    name);
	return -ENOENT;
}

static int
settings_path(char *path, size_t size)
{
	return build_path(path, size, "XDG_STATE_HOME", ".local/state",
	    "console");
}

int
settings_token_path(char *path, size_t size, const char *cluster)
{
	char name[80];

	if (str_build(name, sizeof(name), "%s.token", cluster) != 0)
		return -ENAMETOOLONG;
	return build_path(path, size, "XDG_CONFIG_HOME", ".config", name);
}

int
settings_load_theme(struct ui *ui)
{
	char path[PATH_MAX], diagnostic[160], *rest, *line;
	int error = build_path(path, sizeof(path), "XDG_CONFIG_HOME", ".config",
	    "theme"), number = 0;
	struct text_file file;

	if (error != 0) {
		ui_say(ui, true, "theme: no usable home directory");
		return -ENOENT;
	}
	if ((error = text_file_load(&file, path, 0, THEME_BYTES_MAX)) != 0) {
		ui_say(ui, true, "theme: %s: %s", CLIP(path, 200),
		    text_file_strerror(error));
		return -ENOENT;
	}
	theme_own_reset();
	rest = file.text;
	while (error == 0 && (line = strsep(&rest, "\n")) != NULL) {
		number++;
		error = theme_own_line(line, diagnostic, sizeof(diagnostic));
	}
	text_file_free(&file);
	if (error != 0)
		ui_say(ui, true, "theme: %s:%d: %s", CLIP(path, 100), number,
		    diagnostic);
	return error;
}

void
ui_settings_load(struct ui *ui)
{
	char path[PATH_MAX], line[COMMAND_LINE_BYTES], problem[UI_LINE_BYTES];
	int number = 0;
	FILE *file;

	if (settings_path(path, sizeof(path)) != 0)
		return;
	file = fopen(path, "re");
	if (file == NULL)
		return;
	while (fgets(line, sizeof(line), file) != NULL) {
		number++;
		line[strcspn(line, "\n")] = '\0';
		if (line[0] == '#' || command_run(ui, line) == 0)
			continue;
		str_clip(problem, sizeof(problem), ui->message.text);
		ui_say(ui, true, "%s:%d: %s", CLIP(path, 100), number,
		    CLIP(problem, 140));
	}
	fclose(file);
	/*
	 * The file holds only display settings, so discard any other effects.
	 */
	ui->want = 0;
	ui->screen = SCREEN_OVERVIEW;
	ui->back_count = 0;
}

/* "sort" applies to the current screen, so switch to that screen first. */
static void
write_order(const struct ui *ui, int screen, FILE *file)
{
	const struct table_view *sheet = views[screen]->sheet;

	fprintf(file, "%s\nsort %s %s\n", screen_names[screen],
	    sheet->columns->column[ui->order[screen].column].name,
	    ui->order[screen].descending ? "down" : "up");
}

static void
write_settings(const struct ui *ui, FILE *file)
{
	int i;

	fprintf(file, "# drover(1) writes this file; each line is a command\n");
	fprintf(file, "sort %s %s\n",
	    node_column_name(ui->order[SCREEN_NODES].column),
	    ui->order[SCREEN_NODES].descending ? "down" : "up");
	if (ui->column_count > 0) {
		fprintf(file, "columns");
		for (i = 0; i < ui->column_count; i++)
			fprintf(file, " %s", node_column_name(ui->columns[i]));
		fprintf(file, "\n");
	}
	fprintf(file, "trend %s\n", node_metrics[ui->trend].name);
	/* Save only explicit choices, not NO_COLOR, the locale or options. */
	if (ui->saved.theme >= 0)
		fprintf(file, "theme %s\n", theme_names[ui->saved.theme]);
	if (ui->saved.glyphs >= 0)
		fprintf(file, "glyphs %s\n",
		    glyph_mode_names[ui->saved.glyphs]);
	if (ui->saved.mouse >= 0)
		fprintf(file, "mouse %s\n", ui->saved.mouse ? "on" : "off");
	if (ui->saved.local >= 0)
		fprintf(file, "times %s\n", ui->saved.local ? "local" : "utc");
	for (i = 0; i < SCREENS; i++)
		if (views[i]->sheet != NULL)
			write_order(ui, i, file);
}

static int
make_directories(char *path)
{
	char *slash;

	for (slash = strchr(path + 1, '/'); slash != NULL;
	    slash = strchr(slash + 1, '/')) {
		*slash = '\0';
		if (mkdir(path, 0700) != 0 && errno != EEXIST)
			return -errno;
		*slash = '/';
	}
	return 0;
}

int
settings_save(const struct ui *ui)
{
	char path[PATH_MAX], fresh[PATH_MAX + 16];
	int error = settings_path(path, sizeof(path));
	FILE *file;

	if (error == 0)
		error = make_directories(path);
	if (error != 0)
		return error;
	str_setf(fresh, sizeof(fresh), "%s.%ld", path, (long)getpid());
	file = fopen(fresh, "we");
	if (file == NULL)
		return -errno;
	write_settings(ui, file);
	if (fclose(file) != 0 || rename(fresh, path) != 0) {
		error = -errno;
		unlink(fresh);
	}
	return error;
}
