#include "collect/process_table.h"
#include "effector/builtin.h"
#include "effector/log_tail.h"
#include "lib/str.h"
#include "process/identity.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backend/backend_ollama.h"
#include "http/http_buffer.h"
#include "lib/spawn.h"
#include "lib/util.h"
#include "text.h"

#define CURSOR_LINE	"-- cursor: "
#define CONTAINER_CURSOR "container-%12" SCNd64 "-%9" SCNd64
#define ESCAPE		'\033'
/* How far back a search for other lines than polls goes. */
#define SEARCH_LINES	20000
#define SEARCH_BYTES	((size_t)4 << 20)

/*
 * Finds where a model server or droverd writes its output: a file, the journal
 * of a systemd unit, or the log of a container.
 */

/*
 * Open a regular file.  Returns 0 or a negative errno.  This may run as root,
 * so callers pass O_NOFOLLOW for paths that others control.
 */
static int
open_file(struct log_source *source, const char *path, const char *shown,
    int flags)
{
	struct stat status;
	int error;

	source->file = open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY |
	    O_CLOEXEC | flags);
	if (source->file == -1)
		return -errno;
	error = fstat(source->file, &status) != 0 ? -errno :
	    S_ISREG(status.st_mode) ? 0 : -EINVAL;
	if (error != 0) {
		close(source->file);
		source->file = -1;
	}
	str_copy(source->name, sizeof(source->name), shown);
	return error;
}

/* Reopen the descriptor "held" with the privileges of the process's user. */
static bool
reopen_as_user(struct log_source *source, int held, int pid, const char *shown)
{
	struct process_identity identity;
	bool borrowed, taken = false;
	char path[64];

	if (identity_of_process(&identity, pid) != 0)
		return false;
	snprintf(path, sizeof(path), "/proc/self/fd/%d", held);
	borrowed = identity.uid != geteuid();
	if (!borrowed || identity_borrow(&identity) == 0) {
		taken = open_file(source, path, shown, 0) == 0;
		if (borrowed)
			identity_return();
	}
	identity_free(&identity);
	return taken;
}

/*
 * Open the file that a process writes to through fd.  Having a descriptor does
 * not prove the right to read, since anyone can open any file with O_PATH.
 */
static bool
open_output(struct log_source *source, int pid, int fd)
{
	char path[64], shown[sizeof(source->name)];
	struct stat link, status;
	bool taken = false;
	ssize_t length;
	int held;

	snprintf(path, sizeof(path), "/proc/%d/fd/%d", pid, fd);
	length = readlink(path, shown, sizeof(shown) - 1);
	/* The link's mode reflects the descriptor's access mode. */
	if (length <= 0 || lstat(path, &link) != 0 ||
	    (link.st_mode & S_IWUSR) == 0)
		return false;
	shown[length] = '\0';
	held = open(path, O_PATH | O_CLOEXEC);
	if (held == -1)
		return false;
	if (fstat(held, &status) == 0 && S_ISREG(status.st_mode)) {
		taken = reopen_as_user(source, held, pid, shown);
		source->closed = !taken;
	}
	close(held);
	return taken;
}

bool
log_source_unit(struct log_source *source, const char *group)
{
	size_t length;

	source->of_user = false;
	for (; *group != '\0'; group += length) {
		group += strspn(group, "/");
		length = strcspn(group, "/");
		snprintf(source->name, sizeof(source->name), "%.*s",
		    (int)length, group);
		/* Control groups below this one are named by the user. */
		if (!source->of_user && sscanf(group, "user@%u.service",
		    &source->user) == 1)
			source->of_user = true;
		else if (str_has_suffix(source->name, ".service"))
			return true;
		else if (str_has_suffix(source->name, ".scope"))
			return false;
	}
	return false;
}

static bool
find_unit(struct log_source *source, int pid)
{
	char text[8192], *rest = text, *line;

	(void)process_read_file(pid, "cgroup", text, sizeof(text));
	while ((line = strsep(&rest, "\n")) != NULL)
		if ((str_has_prefix(line, "0::") ||
		    strstr(line, ":name=systemd:") != NULL) &&
		    log_source_unit(source, line + strcspn(line, "/")))
			return true;
	return false;
}

static bool
find_process_log(struct log_source *source, int pid)
{
	/* Output that goes to a file is not in the journal. */
	return open_output(source, pid, STDOUT_FILENO) ||
	    open_output(source, pid, STDERR_FILENO) ||
	    (!source->closed && find_unit(source, pid));
}

const struct config_backend_entry *
log_source_backend(const struct config *config, const char *name)
{
	size_t i;

	for (i = 0; i < config->backend_count; i++)
		if (strcmp(config->backends[i].name, name) == 0)
			return &config->backends[i];
	return NULL;
}

static bool
open_own_log(struct log_source *source, const struct log_backend *backend)
{
	char path[512], shown[512];

	snprintf(path, sizeof(path), "%s/%s.log", backend->logs, backend->name);
	snprintf(shown, sizeof(shown), "%s/backends/%s.log",
	    backend->state_directory, backend->name);
	return open_file(source, path, shown, O_NOFOLLOW) == 0;
}

/* Use the log of the process that holds the port, unless it is a proxy. */
static bool
find_holder_log(struct log_source *source, const char *url)
{
	int pid = url[0] == '\0' ? 0 : occupant_find_holder(url);

	return pid > 1 && !holder_is_proxy(pid) && find_process_log(source,
	    pid);
}

static bool
find_owner_log(struct log_source *source, const struct owner *owner,
    char problem[512])
{
	if (owner->kind == DROVER_REPAIR_UNIT) {
		source->user = owner->user;
		source->of_user = owner->of_user;
		str_copy(source->name, sizeof(source->name), owner->name);
		return true;
	}
	snprintf(source->name, sizeof(source->name), "container %s",
	    owner->name);
	if (container_find(&source->container, owner))
		return true;
	str_copy(problem, 512, source->container.problem);
	return false;
}

bool
log_source_find(struct log_source *source, const struct config *config,
    const struct log_backend *backend, char problem[512])
{
	const struct config_backend_entry *entry = log_source_backend(config,
	    backend->name);
	char directory[PLACE_BYTES];
	struct owner_record record;
	struct owner_search search;
	int error;

	*source = (struct log_source){ .file = -1 };
	if (entry == NULL && backend->url[0] == '\0') {
		snprintf(problem, 512, "there is no backend named "
		    "%.64s", backend->name);
		return false;
	}
	if (entry != NULL && entry->log[0] != '\0') {
		error = open_file(source, entry->log, entry->log, O_NOFOLLOW);
		snprintf(problem, 512, "%.400s: %s", entry->log,
		    error == -EINVAL || error == -ELOOP ?
		    "not a regular file" : strerror(-error));
		return error == 0;
	}
	if (entry != NULL && entry->command[0] != '\0' &&
	    open_own_log(source, backend))
		return true;
	if (entry != NULL && (entry->unit[0] != '\0' ||
	    entry->container[0] != '\0')) {
		search.owner = owner_configured(entry);
		return find_owner_log(source, &search.owner, problem);
	}
	if (entry == NULL)
		entry = owner_make_backend(backend->name, backend->url);
	/* A unit's running server may write to a file instead. */
	if (strchr(backend->name, '/') == NULL &&
	    owner_open_directory(backend->state_directory, directory) == 0 &&
	    owner_record_read(&record, directory, backend->name) &&
	    owner_record_has_url(&record, entry->url) &&
	    owner_find(&search, backend->state_directory, entry) &&
	    (search.server == 0 || search.owner.kind != DROVER_REPAIR_UNIT))
		return find_owner_log(source, &search.owner, problem);
	snprintf(problem, 512, "cannot find the log of %.64s: set its "
	    "container, unit or log in the configuration", backend->name);
	return find_holder_log(source, entry->url);
}

bool
log_source_own(struct log_source *source, char problem[512])
{
	struct stat status;

	*source = (struct log_source){ .file = -1 };
	snprintf(problem, 512, "droverd logs to its standard error, which is "
	    "neither a file nor the journal");
	if (open_output(source, getpid(), STDERR_FILENO))
		return true;
	return getenv("JOURNAL_STREAM") != NULL &&
	    fstat(STDERR_FILENO, &status) == 0 && S_ISSOCK(status.st_mode) &&
	    find_unit(source, getpid());
}

/* Read the last lines of a log. */

/* Return how many bytes of the log may be read at once. */
static size_t
get_window(const struct log_tail *tail, const char *after)
{
	return tail->hides_polls && after[0] == '\0' ? SEARCH_BYTES :
	    LOG_BYTES_MAX;
}

/* Skip an escape sequence: ESC [ up to and including its final byte. */
static const char *
after_colour(const char *at, const char *end)
{
	if (end - at < 2 || at[1] != '[')
		return at + 1;
	for (at += 2; at < end && (*at < '@' || *at > '~'); at++)
		;
	return at < end ? at + 1 : end;
}

static void
add_line(json_t *lines, const char *at, size_t length)
{
	char plain[LOG_LINE_BYTES], valid[3 * LOG_LINE_BYTES];
	const char *end = at + length;
	size_t used = 0;

	while (end > at && end[-1] == '\r')
		end--;
	while (at < end && used < sizeof(plain) - 1) {
		if (*at == ESCAPE)
			at = after_colour(at, end);
		else if (*at == '\0')
			at++;
		else
			plain[used++] = *at++;
	}
	plain[used] = '\0';
	text_valid(valid, sizeof(valid), plain);
	json_array_append_new(lines, json_string(valid));
}

/*
 * Return the start of the last "limit" lines.  The last may lack a newline.  If
 * the text was cut from a longer one, its partial first line is skipped.
 */
static const char *
first_line(const char *text, const char *end, bool cut, size_t limit)
{
	const char *at = cut ? memchr(text, '\n', (size_t)(end - text)) : NULL;

	if (at != NULL)
		text = at + 1;
	at = end;
	if (at > text && at[-1] == '\n')
		at--;
	for (; at > text; at--)
		if (at[-1] == '\n' && --limit == 0)
			break;
	return at;
}

/* Add up to "limit" complete lines. Returns the start of the next line. */
static const char *
add_lines(json_t *lines, const char *at, const char *end, size_t limit)
{
	const char *next;

	while (limit-- > 0 && at < end &&
	    (next = memchr(at, '\n', (size_t)(end - at))) != NULL) {
		add_line(lines, at, (size_t)(next - at));
		at = next + 1;
	}
	return at;
}

/* Return the offset for a cursor, or -1 if it is not a file cursor. */
static int64_t
place_of(const char *after, const struct stat *status)
{
	int64_t offset = 0;
	uint64_t inode = 0;

	if (sscanf(after, "file-%" SCNu64 "-%" SCNd64, &inode, &offset) != 2)
		return -1;
	return inode == status->st_ino && offset >= 0 &&
	    offset <= status->st_size ? offset : 0;
}

static void
read_part(struct log_tail *tail, const struct stat *status, const char *text,
    size_t length, int64_t offset, bool first, size_t limit)
{
	const char *end = text + length;
	const char *at = add_lines(tail->lines, first ?
	    first_line(text, end, offset > 0, limit) : text, end, limit);
	bool endless = at == text && length >= LOG_BYTES_MAX;

	if (at < end && (first || endless))
		add_line(tail->lines, at, (size_t)(end - at));
	if (endless)
		at = end;
	snprintf(tail->cursor, sizeof(tail->cursor), "file-%" PRIu64
	    "-%" PRId64, (uint64_t)status->st_ino, offset + (at - text));
}

static bool
read_file(struct log_tail *tail, int file, size_t limit, const char *after,
    char problem[512])
{
	size_t window = get_window(tail, after);
	char *text = malloc(window);
	struct stat status;
	int64_t place, offset;
	ssize_t length;

	if (text == NULL || fstat(file, &status) != 0) {
		free(text);
		str_copy(problem, 512, strerror(errno));
		return false;
	}
	place = place_of(after, &status);
	offset = place >= 0 ? place : MAX(status.st_size - (off_t)window, 0);
	length = pread(file, text, window, offset);
	if (length >= 0)
		read_part(tail, &status, text, (size_t)length, offset,
		    place < 0, limit);
	else
		str_copy(problem, 512, strerror(errno));
	free(text);
	return length >= 0;
}

/*
 * --user-unit= covers only the calling user's units, so use the equivalent
 * matches for another user.
 */
static void
select_unit(const struct log_source *source, char *words[], char terms[3][600])
{
	if (!source->of_user || source->user == geteuid()) {
		snprintf(terms[0], sizeof(terms[0]), "--%s=%s",
		    source->of_user ? "user-unit" : "unit", source->name);
		words[0] = terms[0];
		return;
	}
	snprintf(terms[0], sizeof(terms[0]), "_SYSTEMD_USER_UNIT=%s",
	    source->name);
	snprintf(terms[1], sizeof(terms[1]), "USER_UNIT=%s", source->name);
	snprintf(terms[2], sizeof(terms[2]), "_UID=%u", source->user);
	words[0] = terms[0];
	words[1] = words[4] = terms[2];
	words[2] = (char *)"+";
	words[3] = terms[1];
}

/* Start journalctl, which is killed if this process exits. */
static pid_t
start_journalctl(const struct log_source *source, size_t limit,
    const char *after, int output)
{
	char terms[3][600], lines[32], cursor[LOG_CURSOR_BYTES + 32];
	char *words[16] = { (char *)"journalctl", (char *)"--quiet",
		(char *)"--no-pager", (char *)"--no-hostname",
		(char *)"--output=short-iso", (char *)"--show-cursor", lines };
	size_t count = 7;

	snprintf(lines, sizeof(lines), "--lines=%zu", limit);
	snprintf(cursor, sizeof(cursor), "--after-cursor=%s", after);
	if (after[0] != '\0')
		words[count++] = cursor;
	select_unit(source, words + count, terms);
	return spawn_program(&(struct spawn_options){ .argv = words,
	    .dies_with_parent = true }, SPAWN_NULL, output, SPAWN_NULL);
}

/*
 * Read all of journalctl's output, because the cursor is in the last line.  If
 * the output has no cursor, the old one is kept.  Returns true if the first
 * lines were dropped to fit the response.
 */
static bool
parse_journal(struct log_tail *tail, FILE *stream, size_t window)
{
	size_t capacity = 0, taken = 0;
	bool dropped = false;
	char *line = NULL;
	ssize_t length;

	while ((length = getline(&line, &capacity, stream)) > 0) {
		if (line[length - 1] == '\n')
			line[--length] = '\0';
		if (str_has_prefix(line, CURSOR_LINE)) {
			str_copy(tail->cursor, sizeof(tail->cursor),
			    line + strlen(CURSOR_LINE));
			continue;
		}
		add_line(tail->lines, line, (size_t)length);
		taken += json_string_length(json_array_get(tail->lines,
		    json_array_size(tail->lines) - 1));
		for (; taken > window; dropped = true) {
			taken -= json_string_length(json_array_get(
			    tail->lines, 0));
			json_array_remove(tail->lines, 0);
		}
	}
	free(line);
	return dropped;
}

/* Run journalctl and return its exit status.  Sets *dropped. */
static int
run_journalctl(struct log_tail *tail, const struct log_source *source,
    size_t limit, const char *after, bool *dropped)
{
	int ends[2];
	FILE *stream;
	pid_t pid;

	json_array_clear(tail->lines);
	str_copy(tail->cursor, sizeof(tail->cursor), after);
	if (pipe2(ends, O_CLOEXEC) != 0 ||
	    (stream = fdopen(ends[0], "r")) == NULL)
		return -1;
	pid = start_journalctl(source, limit, after, ends[1]);
	close(ends[1]);
	*dropped = parse_journal(tail, stream, get_window(tail, after));
	fclose(stream);
	return spawn_wait(pid);
}

static bool
read_journal(struct log_tail *tail, const struct log_source *source,
    size_t limit, const char *after, char problem[512])
{
	bool dropped = false;
	int status;

	if (str_has_prefix(after, "file-") ||
	    str_has_prefix(after, "container-"))
		after = "";
	status = run_journalctl(tail, source, limit, after, &dropped);
	/* When following the log, read fewer lines so that none are lost. */
	while (dropped && after[0] != '\0' && limit > 1) {
		limit /= 2;
		status = run_journalctl(tail, source, limit, after, &dropped);
	}
	if (status == 0)
		return true;
	snprintf(problem, 512, status == 127 ?
	    "cannot read the log of %.64s: journalctl not found" :
	    "journalctl cannot read the log of %.64s", source->name);
	return json_array_size(tail->lines) > 0;
}

/*
 * Podman's timestamps have whole seconds only.  The cursor therefore consists
 * of a second and the number of lines from that second that were returned.
 */
void
log_tail_parse_container(struct log_tail *tail, const char *at, size_t length,
    size_t limit, const char *after)
{
	const char *end = at + length, *from = at, *next, *space;
	int64_t last_s = 0, count = 0, skip, line_s;
	size_t window = get_window(tail, after);
	char stamp[48];

	if (sscanf(after, CONTAINER_CURSOR, &last_s, &count) != 2)
		from = first_line(end - MIN(length, window), end,
		    length > window, limit);
	for (skip = count; json_array_size(tail->lines) < limit &&
	    (next = memchr(at, '\n', (size_t)(end - at))) != NULL &&
	    at - from < (ptrdiff_t)window; at = next + 1) {
		space = memchr(at, ' ', (size_t)(next - at));
		snprintf(stamp, sizeof(stamp), "%.*s",
		    space == NULL ? 0 : (int)(space - at), at);
		line_s = ollama_parse_time(stamp) / NS_PER_S;
		if (skip > 0 && line_s <= last_s) {
			skip -= line_s == last_s;
			from = next + 1;
			continue;
		}
		skip = 0;
		count = line_s > last_s ? 1 : count + (line_s == last_s);
		last_s = MAX(last_s, line_s);
		space = line_s == 0 ? at : space + 1;
		if (at >= from)
			add_line(tail->lines, space, (size_t)(next - space));
	}
	snprintf(tail->cursor, sizeof(tail->cursor), "container-%" PRId64
	    "-%" PRId64, last_s, count);
}

static bool
read_container(struct log_tail *tail, struct container container, size_t limit,
    const char *after, char problem[512])
{
	int64_t since_s, count;
	struct buf text;
	bool done;

	if (sscanf(after, CONTAINER_CURSOR, &since_s, &count) != 2)
		since_s = -1;
	done = container_read_log(&container, since_s,
	    MAX(limit, (size_t)LOG_LINES_MAX), &text);
	str_copy(problem, 512, container.problem);
	log_tail_parse_container(tail, http_buffer_text(&text), text.length,
	    limit, after);
	free(text.text);
	return done;
}

/*
 * Servers log requests in many formats, but all have the method before the
 * path, and the status as their first number of three digits.  No server
 * generates text in response to these methods.
 */
bool
log_tail_is_poll(const char *line)
{
	static const char separators[] = " \t\"|";
	bool reads = false, after_method = false;
	const char *status = NULL;
	size_t length;

	/* llama-server logs this for each request of /slots or /metrics. */
	if (str_has_suffix(line, "update_slots: all slots are idle"))
		return true;
	for (; *(line += strspn(line, separators)) != '\0'; line += length) {
		length = strcspn(line, separators);
		reads |= after_method && line[0] == '/';
		after_method = str_lists_word("GET HEAD", line, length);
		if (status == NULL && length == 3 &&
		    strspn(line, "0123456789") == 3)
			status = line;
	}
	return reads && status != NULL && str_has_prefix(status, "200");
}

/* Keep the last "limit" lines that are not polls, within "room" bytes. */
static void
remove_polls(struct log_tail *tail, size_t limit, size_t room)
{
	size_t i = json_array_size(tail->lines);
	json_t *kept = json_array(), *line;

	while (i > 0 && json_array_size(kept) < limit) {
		line = json_array_get(tail->lines, --i);
		if (log_tail_is_poll(json_string_value(line))) {
			tail->hidden++;
			continue;
		}
		if (json_string_length(line) > room)
			break;
		room -= json_string_length(line);
		json_array_insert(kept, 0, line);
	}
	json_decref(tail->lines);
	tail->lines = kept;
}

bool
log_tail_read(struct log_tail *tail, const struct log_source *source,
    size_t limit, const char *after, char problem[512])
{
	bool searches = tail->hides_polls && after[0] == '\0', done;
	size_t count = searches ? SEARCH_LINES : limit;

	tail->lines = json_array();
	tail->cursor[0] = '\0';
	tail->hidden = 0;
	if (source->container.id[0] != '\0')
		done = read_container(tail, source->container, count, after,
		    problem);
	else if (source->file != -1)
		done = read_file(tail, source->file, count, after, problem);
	else
		done = read_journal(tail, source, count, after, problem);
	if (searches)
		remove_polls(tail, limit, LOG_BYTES_MAX);
	else if (tail->hides_polls)
		remove_polls(tail, SIZE_MAX, SIZE_MAX);
	return done;
}
