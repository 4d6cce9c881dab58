#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "data/manual.h"
#include "lib/clock.h"
#include "lib/spawn.h"
#include "lib/str.h"
#include "lib/util.h"
#include "text.h"

#define PAGE_BYTES_MAX	(4 << 20)
#define FORMAT_MS_MAX	5000
#define LEAST_WIDTH	30
#define MOST_WIDTH	78

extern char **environ;

void
manual_release(struct manual *manual)
{
	int i;

	for (i = 0; i < manual->line_count; i++) {
		free(manual->lines[i].text);
		free(manual->lines[i].style);
	}
	free(manual->lines);
	free(manual->links);
	memset(manual, 0, sizeof(*manual));
}

/* Read fd until end of file, the size limit or the timeout. May return NULL. */
static char *
read_all(int fd, int *length)
{
	struct pollfd wait = {fd, POLLIN, 0};
	int64_t end_ms = clock_ms(CLOCK_MONOTONIC) + FORMAT_MS_MAX, left_ms;
	char *text = NULL, *more;
	int room = 0;
	ssize_t n = 0;

	*length = 0;
	do {
		*length += (int)n;
		if (*length + 65536 > room) {
			if (*length > PAGE_BYTES_MAX)
				break;
			room += 65536 + *length;
			more = realloc(text, (size_t)room + 1);
			if (more == NULL)
				break;
			text = more;
		}
		left_ms = end_ms - clock_ms(CLOCK_MONOTONIC);
		if (poll(&wait, 1, (int)MAX(left_ms, 0)) <= 0)
			break;
		n = read(fd, text + *length, (size_t)(room - *length));
	} while (n > 0);
	if (text != NULL)
		text[*length] = '\0';
	return text;
}

/* Run a command and return its output, or NULL if there is none. */
static char *
capture_output(char *const *arguments, char *const *environment, int *length)
{
	const struct spawn_options options = { .argv = arguments,
		.environment = environment, .unblock_signals = true };
	char *text;
	int ends[2];
	pid_t pid;

	if (pipe2(ends, O_CLOEXEC) != 0)
		return NULL;
	pid = spawn_program(&options, SPAWN_NULL, ends[1], SPAWN_NULL);
	close(ends[1]);
	text = pid < 0 ? NULL : read_all(ends[0], length);
	close(ends[0]);
	if (pid < 0)
		return NULL;
	/* The child has closed its output or timed out, so terminate it. */
	if (waitpid(pid, NULL, WNOHANG) == 0) {
		kill(pid, SIGTERM);
		(void)spawn_wait(pid);
	}
	if (*length == 0) {
		free(text);
		return NULL;
	}
	return text;
}

static char *
run_mandoc(char *path, int width, bool ascii, int *length)
{
	char columns[32];
	char *arguments[] = {"mandoc", ascii ? "-Tascii" : "-Tutf8", "-O",
		columns, path, NULL};

	snprintf(columns, sizeof(columns), "width=%d", width);
	return capture_output(arguments, environ, length);
}

static char *
run_man(char *path, int width, bool ascii, int *length)
{
	char columns[32];
	char *arguments[] = {"man", ascii ? "-Tascii" : "-Tutf8", "-l", path,
		NULL};
	char *environment[64] = {"MAN_KEEP_FORMATTING=1",
		"GROFF_NO_SGR=1", columns, "MANPAGER=cat"};
	int i, kept = 4;

	snprintf(columns, sizeof(columns), "MANWIDTH=%d", width);
	for (i = 0; environ[i] != NULL && kept < 63; i++)
		if (strncmp(environ[i], "MAN", 3) != 0)
			environment[kept++] = environ[i];
	return capture_output(arguments, environment, length);
}

/*
 * Parse one line. A character that is overstruck with itself is bold, and one
 * that overstrikes an underscore is underlined.
 */
static int
add_line(struct manual *manual, const char *from, const char *end)
{
	size_t room = (size_t)(end - from) + 1, used = 0, last = 0;
	struct manual_line line = {malloc(room), calloc(room, 1)}, *lines;

	lines = realloc(manual->lines, ((size_t)manual->line_count + 1) *
	    sizeof(*lines));
	if (lines != NULL)
		manual->lines = lines;
	if (lines == NULL || line.text == NULL || line.style == NULL) {
		free(line.text);
		free(line.style);
		return -ENOMEM;
	}
	while (from < end) {
		if (*from == '\b' && used > last) {
			unsigned char style = line.text[last] == '_' &&
			    used == last + 1 ? MANUAL_UNDERLINE :
			    MANUAL_BOLD;

			style |= line.style[last];
			from++;
			used = last;
			do {
				line.style[used] = style;
				line.text[used++] = *from++;
			} while (from < end && (*from & 0xc0) == 0x80);
			continue;
		}
		last = used;
		do {
			line.style[used] = 0;
			line.text[used++] = *from++;
		} while (from < end && (*from & 0xc0) == 0x80);
	}
	line.text[used] = '\0';
	manual->lines[manual->line_count++] = line;
	return 0;
}

static bool
is_name_char(char letter)
{
	return isalnum((unsigned char)letter) || letter == '-' ||
	    letter == '_' || letter == '.' || letter == ':';
}

static int
add_link(struct manual *manual, int line, int from, int to)
{
	const char *text = manual->lines[line].text;
	char before[1024], path[PATH_MAX];
	struct manual_link link = {.line = line}, *links;

	if (to - from >= (int)sizeof(link.name))
		return 0;
	memcpy(link.name, text + from, (size_t)(to - from));
	link.columns = to - from;
	snprintf(before, sizeof(before), "%.*s", from, text);
	link.column = text_columns(before, false);
	if (page_file_find(link.name, path, sizeof(path)) != 0)
		return 0;
	links = realloc(manual->links, ((size_t)manual->link_count + 1) *
	    sizeof(*links));
	if (links == NULL)
		return -ENOMEM;
	manual->links = links;
	manual->links[manual->link_count++] = link;
	return 0;
}

/* Turn each "name(section)" into a link if the page exists. */
static int
find_links(struct manual *manual, int line)
{
	const char *text = manual->lines[line].text, *open = text;
	int error = 0;

	/* Skip the header, the footer and headings, which are not indented. */
	if (line == 0 || text[0] != ' ')
		return 0;
	while (error == 0 && (open = strchr(open, '(')) != NULL) {
		const char *from = open;

		while (from > text && is_name_char(from[-1]))
			from--;
		if (from < open && isdigit((unsigned char)open[1]) &&
		    open[2] == ')')
			error = add_link(manual, line, (int)(from - text),
			    (int)(open + 3 - text));
		open++;
	}
	return error;
}

int
manual_parse(struct manual *manual, const char *text, int length)
{
	const char *end = text + length, *stop;
	int error = 0;

	while (text < end && error == 0) {
		stop = memchr(text, '\n', (size_t)(end - text));
		if (stop == NULL)
			stop = end;
		error = add_line(manual, text, stop);
		if (error == 0)
			error = find_links(manual, manual->line_count - 1);
		text = stop + 1;
	}
	return error;
}

int
manual_load(struct manual *manual, const char *name, int width, bool ascii)
{
	struct manual fresh = {0};
	char path[PATH_MAX], *text = NULL;
	int error, length = 0;

	width = MAX(MIN(width - 2, MOST_WIDTH), LEAST_WIDTH);
	error = page_file_find(name, path, sizeof(path));
	if (error != 0)
		return error;
	text = run_mandoc(path, width, ascii, &length);
	if (text == NULL)
		text = run_man(path, width, ascii, &length);
	if (text == NULL)
		return -ENOEXEC;
	error = manual_parse(&fresh, text, length);
	free(text);
	if (error != 0) {
		manual_release(&fresh);
		return error;
	}
	str_copy(fresh.name, sizeof(fresh.name), name);
	fresh.width = width;
	manual_release(manual);
	*manual = fresh;
	return 0;
}

static char own_path[PATH_MAX];

void
manual_set_path(const char *path)
{
	str_copy(own_path, sizeof(own_path), path);
}

static int
split_page_name(const char *page, char *name, size_t size, char *section)
{
	const char *open = strchr(page, '(');
	size_t length = open != NULL ? (size_t)(open - page) : strlen(page);

	if (length == 0 || length >= size || *page == '-' ||
	    memchr(page, '/', length) != NULL)
		return -EINVAL;
	memcpy(name, page, length);
	name[length] = '\0';
	*section = open != NULL ? open[1] : '\0';
	if (*section != '\0' && strchr("123456789", *section) == NULL)
		return -EINVAL;
	return 0;
}

static int
find_section(const char *directory, int length, const char *name,
    char section, char *path, size_t size)
{
	static const char *const endings[] = {"", ".gz"};
	int i;

	for (i = 0; i < 2; i++) {
		snprintf(path, size, "%.*s/man%c/%s.%c%s", length,
		    directory, section, name, section, endings[i]);
		if (access(path, R_OK) == 0)
			return 0;
	}
	return -ENOENT;
}

static int
search_directory(const char *directory, int length, const char *name,
    char section, char *path, size_t size)
{
	const char *try;

	if (section != '\0')
		return find_section(directory, length, name, section, path,
		    size);
	for (try = "17853246"; *try != '\0'; try++)
		if (find_section(directory, length, name, *try, path,
		    size) == 0)
			return 0;
	return -ENOENT;
}

static int
search_path(const char *list, const char *name, char section, char *path,
    size_t size)
{
	while (list != NULL && *list != '\0') {
		size_t length = strcspn(list, ":");

		if (length > 0 &&
		    search_directory(list, (int)length, name, section,
		    path, size) == 0)
			return 0;
		list += length + (list[length] == ':');
	}
	return -ENOENT;
}

/* Search PREFIX/man (build tree) and PREFIX/share/man for PREFIX/bin/drover. */
static int
search_prefix(const char *name, char section, char *path, size_t size)
{
	char program[PATH_MAX / 2], list[PATH_MAX];
	const char *directory;
	ssize_t length;

	length = readlink("/proc/self/exe", program, sizeof(program) - 1);
	if (length <= 0)
		return -ENOENT;
	program[length] = '\0';
	directory = dirname(program);
	snprintf(list, sizeof(list), "%s/../man:%s/../share/man", directory,
	    directory);
	return search_path(list, name, section, path, size);
}

int
page_file_find(const char *page, char *path, size_t size)
{
	char name[80], section;
	int error = split_page_name(page, name, sizeof(name), &section);

	if (error != 0)
		return error;
	if (search_path(own_path, name, section, path, size) == 0 ||
	    search_path(getenv("DROVER_MAN_PATH"), name, section, path,
	    size) == 0 ||
	    search_prefix(name, section, path, size) == 0 ||
	    search_path(getenv("MANPATH"), name, section, path, size) == 0)
		return 0;
	return search_path("/usr/local/share/man:/usr/local/man:"
	    "/usr/share/man", name, section, path, size);
}
