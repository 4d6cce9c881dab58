/* Checks the server's program, its model store, and the paths in its errors. */
#include "effector/examine/examine.h"

#include <ctype.h>
#include <mntent.h>
#include <pwd.h>
#include <stdio.h>
#include <unistd.h>

#include "backend/store_path.h"
#include "config/backend_kind.h"
#include "lib/json_get.h"
#include "lib/str.h"

#define DELETED		" (deleted)"
#define STATUS_NOT_FOUND 404
/* The status by which systemd reports a failed exec(). */
#define STATUS_EXEC	203

static const char *
format_user(uid_t user, char text[64])
{
	const struct passwd *entry = getpwuid(user);

	if (entry != NULL)
		str_clip(text, 64, entry->pw_name);
	else
		str_fmt(text, 64, "%u", (unsigned int)user);
	return text;
}

static bool
is_below(const char *path, const char *directory)
{
	size_t length = strlen(directory);

	return strncmp(path, directory, length) == 0 &&
	    (path[length] == '\0' || path[length] == '/');
}

/* Find the longest mount point in a table that contains the path. */
static void
find_mount(const char *table, const char *path, char found[EXAMINE_PATH_BYTES])
{
	FILE *stream = setmntent(table, "re");
	const struct mntent *entry;

	found[0] = '\0';
	while (stream != NULL && (entry = getmntent(stream)) != NULL)
		if (is_below(path, entry->mnt_dir) &&
		    strlen(entry->mnt_dir) > strlen(found) &&
		    str_copy(found, EXAMINE_PATH_BYTES, entry->mnt_dir) != 0)
			break;
	if (stream != NULL)
		endmntent(stream);
}

static bool
describe_absent_mount(const struct examination *exam, struct clue *clue,
    const char *path)
{
	char wanted[EXAMINE_PATH_BYTES], present[EXAMINE_PATH_BYTES];

	find_mount("/etc/fstab", path, wanted);
	find_mount("/proc/1/mounts", path, present);
	if (exam->container != NULL || strlen(wanted) <= strlen(present) ||
	    access("/proc/1/mounts", R_OK) != 0)
		return false;
	clue->cause = DIAGNOSIS_MISSING;
	clue->topics = 0;
	APPEND(clue->text, "%s is listed in /etc/fstab, but is not mounted",
	    wanted);
	APPEND(clue->summary, "%s is not mounted", wanted);
	APPEND(clue->advice, "mount %s, and restart the server", wanted);
	return true;
}

static void
describe_denial(struct clue *clue, const struct path_report *report,
    const char *verb)
{
	char user[64], owner[64];

	clue->cause = DIAGNOSIS_PERMISSION;
	clue->topics = TOPIC(USER) | (report->problem == PATH_NOT_EXECUTABLE ?
	    TOPIC(PROGRAM) : TOPIC(STORE));
	APPEND(clue->text, "user %s may not %s %s (owner %s, mode %04o)",
	    format_user(report->user, user), verb, report->path,
	    format_user(report->owner, owner), (unsigned int)report->mode);
	APPEND(clue->summary, "user %s may not %s %s", user, verb,
	    report->path);
	APPEND(clue->advice, "allow user %s to %s %s", user, verb,
	    report->path);
}

static void
describe_file_system(struct clue *clue, const struct path_report *report)
{
	const char *path = report->path;

	clue->cause = DIAGNOSIS_SPACE;
	clue->topics = TOPIC(STORE);
	if (report->problem == PATH_FULL) {
		APPEND(clue->text, "the file system of %s has no free %s", path,
		    report->lacks_inodes ? "inodes" : "space");
		APPEND(clue->summary, "there is no free %s for %s",
		    report->lacks_inodes ? "inode" : "space", path);
		APPEND(clue->advice, "delete files from that file system");
	} else if (report->problem == PATH_HANGS) {
		clue->cause = DIAGNOSIS_BLOCKED;
		APPEND(clue->text, "the file system of %s does not respond",
		    path);
		APPEND(clue->summary, "a file system hangs at %s", path);
		APPEND(clue->advice, "check its disk or its file server");
	} else {
		clue->topics |= TOPIC(USER);
		APPEND(clue->text, "%s is on a %s mount", path,
		    report->problem == PATH_NOEXEC ? "noexec" : "read-only");
		APPEND(clue->summary, "a %s mount holds %s",
		    report->problem == PATH_NOEXEC ? "noexec" : "read-only",
		    path);
		APPEND(clue->advice, "change the mount options, or the sandbox "
		    "settings of the server");
	}
}

/* Fill in a clue.  Returns false if the path has no known problem. */
static bool
describe_path(const struct examination *exam, struct clue *clue,
    const struct path_report *report, const char *path)
{
	static const char *const verbs[] = { [PATH_CLOSED] = "enter",
		[PATH_UNREADABLE] = "read", [PATH_UNWRITABLE] = "write to",
		[PATH_NOT_EXECUTABLE] = "execute" };

	if (report->problem <= PATH_FINE)
		return false;
	clue->survives_restart = true;
	if (describe_absent_mount(exam, clue, path) ||
	    describe_absent_mount(exam, clue, report->path))
		return true;
	switch (report->problem) {
	case PATH_CLOSED:
	case PATH_UNREADABLE:
	case PATH_UNWRITABLE:
	case PATH_NOT_EXECUTABLE:
		describe_denial(clue, report, verbs[report->problem]);
		break;
	case PATH_MISSING:
	case PATH_SPECIAL:
		clue->cause = DIAGNOSIS_MISSING;
		clue->topics = TOPIC(STORE) | TOPIC(PROGRAM);
		APPEND(clue->text, "%s %s", report->path,
		    report->problem == PATH_MISSING ? "does not exist" :
		    "is not a regular file");
		APPEND(clue->summary, "a file is %s: %s",
		    report->problem == PATH_MISSING ? "missing" : "invalid",
		    report->path);
		APPEND(clue->advice, "restore %s", report->path);
		break;
	case PATH_EMPTY:
		clue->cause = DIAGNOSIS_MISSING;
		clue->topics = TOPIC(STORE) | TOPIC(USER);
		APPEND(clue->text, "the model directory %s%s%s has no models",
		    path, exam->container != NULL ? " in " : "",
		    exam->container != NULL ? exam->subject : "");
		APPEND(clue->summary, "there are no models in %s", path);
		APPEND(clue->advice, "mount or restore the models there");
		break;
	default:
		describe_file_system(clue, report);
	}
	return true;
}

/*
 * Return the length of a path without quotes.  It ends at a space, unless more
 * components and a colon follow, as in "open /mnt/New Volume/a: REASON".
 */
static size_t
measure_bare_path(const char *path)
{
	size_t word = strcspn(path, " :,;)'\""), all = strcspn(path, ":,;)'\"");

	return str_has_prefix(path + all, ": ") &&
	    memchr(path + word, '/', all - word) != NULL &&
	    memmem(path, all, " /", 2) == NULL ? all : word;
}

/*
 * Copy the first absolute path in a text.  Returns false if there is none, or
 * if a part of it may have been omitted.
 */
static bool
find_path(const char *text, char path[EXAMINE_PATH_BYTES])
{
	size_t length;

	for (const char *at = text; (at = strchr(at, '/')) != NULL; at++) {
		if (at > text && strchr(" '\"=(", at[-1]) == NULL)
			continue;
		length = at > text && strchr("'\"", at[-1]) != NULL ?
		    strcspn(at, "'\"") : measure_bare_path(at);
		/* A number after the path marks a line of source code. */
		if (at[length] == ':' && at[length + 1] != ' ')
			continue;
		return str_build(path, EXAMINE_PATH_BYTES, "%.*s", (int)length,
		    at) == 0 && length > 1 && strstr(path, OMISSION) == NULL &&
		    !str_has_prefix(at + length, " " OMISSION);
	}
	return false;
}

static bool
is_startup_program(const struct examination *exam, const char *path)
{
	const char *program = strstr(json_get_text(exam->unit, "ExecStart"),
	    "path=");

	return program != NULL && str_has_prefix(program + strlen("path="),
	    path) && program[strlen("path=") + strlen(path)] == ' ';
}

/* A path that is usable outside the unit may be hidden by its sandbox. */
static bool
explain_sandbox(const struct examination *exam, struct clue *clue,
    const char *path, enum diagnosis_cause cause)
{
	bool is_home = is_below(path, "/home") || is_below(path, "/root");
	const char *name = is_home ? "ProtectHome" : "ProtectSystem";
	const char *value = json_get_text(exam->unit, name);

	if (value[0] == '\0' || strcmp(value, "no") == 0 ||
	    (cause != DIAGNOSIS_SPACE && cause != DIAGNOSIS_PERMISSION) ||
	    (!is_home && (cause != DIAGNOSIS_SPACE ||
	    strcmp(value, "strict") != 0)))
		return false;
	clue->cause = DIAGNOSIS_PERMISSION;
	clue->topics = TOPIC(USER) | TOPIC(STORE);
	APPEND(clue->text, "%s=%s in the unit restricts access to %s", name,
	    value, path);
	APPEND(clue->summary, "%s=%s blocks access to %s", name, value, path);
	APPEND(clue->advice, "relax %s in the unit", name);
	return true;
}

/* systemd itself, and not the server's user, reads the environment. */
static bool
explain_environment_file(struct examination *exam, struct clue *clue)
{
	const char *at = json_get_text(exam->unit, "EnvironmentFiles");
	static const char required[] = " (ignore_errors=no)";
	char path[EXAMINE_PATH_BYTES + sizeof(required)];
	struct path_report report;
	size_t length;

	for (; *at != '\0'; at += length + (at[length] != '\0')) {
		length = strcspn(at, "\n");
		/* A pattern is not the name of a file. */
		if (str_build(path, sizeof(path), "%.*s", (int)length,
		    at) != 0 || !str_has_suffix(path, required) ||
		    path[0] != '/' || strpbrk(path, "*?[") != NULL)
			continue;
		path[length - strlen(required)] = '\0';
		report = path_examine(exam, path, PATH_EXECUTE);
		if (report.problem == PATH_MISSING)
			return describe_path(exam, clue, &report, path);
	}
	return false;
}

/* systemd does not always name the file that it could not use. */
static bool
explain_unit_file(struct examination *exam, struct clue *clue)
{
	char path[EXAMINE_PATH_BYTES];
	struct path_report report;

	if (exam->exit.status != STATUS_EXEC)
		return strcmp(exam->exit.result, "resources") == 0 &&
		    explain_environment_file(exam, clue);
	if (!find_path(json_get_text(exam->unit, "ExecStart"), path))
		return false;
	report = path_examine(exam, path, PATH_EXECUTE);
	return describe_path(exam, clue, &report, path);
}

/* Match whole words, because names such as "executor" mean something else. */
static bool
mentions_execution(const char *message)
{
	for (const char *at = message; (at = strstr(at, "exec")) != NULL; at++)
		if ((at == message || !isalpha((unsigned char)at[-1])) &&
		    str_lists_word("exec execv execve execvp execute "
		    "executable", at,
		    strspn(at, "abcdefghijklmnopqrstuvwxyz_")))
			return true;
	return false;
}

/* Determine the model directory of a running Ollama. */
static bool
find_store(const struct examination *exam, char path[EXAMINE_PATH_BYTES])
{
	char words[FAMILY_WORDS_BYTES];
	size_t length = query_text(exam, QUERY_ENVIRONMENT, exam->server, 0,
	    words, sizeof(words));

	return store_path_of_environment(path, EXAMINE_PATH_BYTES, words,
	    length, NULL);
}

static bool
is_in_command_line(const struct examination *exam, const char *path)
{
	char words[FAMILY_WORDS_BYTES];
	size_t length = process_read_file(exam->server, "cmdline", words,
	    sizeof(words));

	return memmem(words, length, path, strlen(path)) != NULL ||
	    strstr(json_get_text(exam->unit, "ExecStart"), path) != NULL;
}

/*
 * The core must not be able to have a path of its choice examined, so a path in
 * an error response counts only if the server is known to use it.
 */
static bool
is_used_by_server(const struct examination *exam, const char *path)
{
	char known[EXAMINE_PATH_BYTES];

	for (size_t i = 0; i < exam->log_count; i++)
		if (strstr(exam->log[i].text, path) != NULL)
			return true;
	if (find_store(exam, known) && strstr(path, "/..") == NULL &&
	    (is_below(path, known) || is_below(known, path)))
		return true;
	(void)query_text(exam, QUERY_EXECUTABLE, exam->server, 0, known,
	    sizeof(known));
	return str_has_prefix(known, path) || is_in_command_line(exam, path);
}

bool
files_explain_message(struct examination *exam, struct clue *clue)
{
	const char *message = exam->message;
	enum diagnosis_cause cause = exam->known_error == NULL ?
	    DIAGNOSIS_NONE : exam->known_error->cause;
	enum path_use use = PATH_READ;
	char path[EXAMINE_PATH_BYTES];
	struct path_report report;

	if (!find_path(message, path))
		return explain_unit_file(exam, clue);
	if (exam->message_is_response && !is_used_by_server(exam, path))
		return false;
	/* Without an error number, only an argument is known to matter. */
	if (cause != DIAGNOSIS_PERMISSION && cause != DIAGNOSIS_MISSING &&
	    cause != DIAGNOSIS_SPACE && (is_startup_program(exam, path) ||
	    strstr(json_get_text(exam->unit, "ExecStart"), path) == NULL))
		return false;
	if (exam->exit.status == STATUS_EXEC || mentions_execution(message))
		use = PATH_EXECUTE;
	report = path_examine(exam, path, use);
	if (use == PATH_READ && (cause == DIAGNOSIS_PERMISSION ||
	    cause == DIAGNOSIS_SPACE) && (report.problem == PATH_FINE ||
	    report.problem == PATH_MISSING))
		report = path_examine(exam, path, PATH_WRITE);
	if (!describe_path(exam, clue, &report, path))
		return report.problem == PATH_FINE && exam->server == 0 &&
		    explain_sandbox(exam, clue, path, cause);
	/* A server unpacks or locates some of its files when it starts. */
	if (report.problem == PATH_MISSING && exam->exit.count == 0 &&
	    strstr(path, "/blobs/") == NULL)
		clue->survives_restart = false;
	return true;
}

/* An upgrade under a running Ollama breaks the runners that it starts. */
bool
check_program(struct examination *exam)
{
	const struct symptoms *symptoms = &exam->symptoms;
	const char *error = symptoms->error[0] == '\0' &&
	    symptoms->has_logged_failures ? exam->message : symptoms->error;
	char path[EXAMINE_PATH_BYTES];
	size_t length = query_text(exam, QUERY_EXECUTABLE, exam->server, 0,
	    path, sizeof(path));
	struct clue *clue;
	bool matters;

	if (length == 0)
		return false;
	if (!str_has_suffix(path, DELETED))
		return true;
	path[length - strlen(DELETED)] = '\0';
	matters = exam->exit.count == 0 && strstr(error, "/blobs/") == NULL &&
	    (strstr(error, "exec") != NULL || strstr(error, "binary") != NULL ||
	    strstr(error, "starting") != NULL || strstr(error, path) != NULL);
	clue = clue_add(exam, DIAGNOSIS_REPLACED, matters ? CLUE_CERTAIN :
	    CLUE_CONTEXT, 0);
	APPEND(clue->text, "the program %s was removed or replaced while the "
	    "server was running", path);
	APPEND(clue->summary, "the server's program was replaced while it ran");
	APPEND(clue->advice, "restart %s", exam->subject);
	return true;
}

bool
check_store(struct examination *exam)
{
	const struct symptoms *symptoms = &exam->symptoms;
	const struct clue *best = clue_find_best(exam);
	struct program_info program = query_program(exam);
	bool lacks_model = symptoms->class == FAULT_BACKEND_EMPTY ||
	    symptoms->class == FAULT_MODEL_MISSING ||
	    symptoms->status == STATUS_NOT_FOUND;
	struct clue clue = { .weight = CLUE_CONTEXT };
	char path[EXAMINE_PATH_BYTES];
	struct path_report report;

	if (program.role != PROGRAM_SERVER || exam->exit.count > 0 ||
	    !backend_traits(program.kind)->ollama_api ||
	    (best != NULL && best->cause == DIAGNOSIS_BLOCKED) ||
	    !find_store(exam, path))
		return false;
	report = path_examine(exam, path, PATH_STORE);
	if (!describe_path(exam, &clue, &report, path))
		return report.problem == PATH_FINE;
	/* The error response may end before the path does. */
	if (report.problem == PATH_HANGS ||
	    (lacks_model && report.problem != PATH_FULL) ||
	    (report.problem != PATH_FULL && strstr(symptoms->error, path) !=
	    NULL && known_error_match_log(symptoms->error) == NULL &&
	    find_path(symptoms->error, path) &&
	    str_has_prefix(report.path, path)))
		clue.weight = CLUE_STRONG;
	*clue_add(exam, clue.cause, clue.weight, clue.topics) = clue;
	return true;
}
