#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "core/state/shared_marks.h"
#include "lib/file.h"
#include "lib/str.h"
#include "lib/util.h"
#include "process/log.h"
#include "rules/line.h"

#define MENDED		"state.mended"

void
mark_path(const struct shared *shared, const char *name, char path[PATH_MAX])
{
	str_setf(path, PATH_MAX, "%s/%s", shared->directory, name);
}

bool
mark_is_there(const struct shared *shared, const char *name)
{
	char path[PATH_MAX];

	mark_path(shared, name, path);
	return access(path, F_OK) == 0;
}

int
mark_set(const struct shared *shared, const char *name)
{
	return mark_is_there(shared, name) ? 0 : mark_write(shared, name, "");
}

void
mark_clear(const struct shared *shared, const char *name)
{
	char path[PATH_MAX];

	mark_path(shared, name, path);
	(void)unlink(path);
}

int
mark_write(const struct shared *shared, const char *name, const char *text)
{
	const struct file_piece piece = { text, strlen(text) };
	char path[PATH_MAX];

	mark_path(shared, name, path);
	return file_save(path, 0600, &piece, 1);
}

int
mark_read(const struct shared *shared, const char *name, char *text,
    size_t size)
{
	char path[PATH_MAX];
	ssize_t length;

	mark_path(shared, name, path);
	length = file_read_text(path, 0, text, size);
	return length < 0 ? (int)length : 0;
}

static void
append_repair(struct shared *shared, const char *text)
{

	if (text[0] == '\0' || strstr(shared->repairs, text) != NULL)
		return;
	str_add(shared->repairs, sizeof(shared->repairs),
	    "%s%s", shared->repairs[0] != '\0' ? "; " : "", text);
	line_make(shared->repairs);
}

void
repair_note(struct shared *shared, const char *text)
{
	append_repair(shared, text);
	/* If the write fails, the text is lost when the process exits. */
	(void)mark_write(shared, MENDED, shared->repairs);
}

/* Append the first line of a file, or the given default if it is empty. */
static void
load_line(struct shared *shared, const char *name, const char *otherwise)
{
	char line[sizeof(shared->repairs)];

	if (mark_read(shared, name, line, sizeof(line)) != 0)
		return;
	line[strcspn(line, "\n")] = '\0';
	line_make(line);
	append_repair(shared, line[0] != '\0' ? line : otherwise);
}

void
repair_note_load(struct shared *shared)
{
	load_line(shared, MENDED, "");
}

void
repair_note_restored(struct shared *shared)
{
	load_line(shared, MARK_RESTORED, "state.db was restored");
}

void
shared_repair_logged(struct shared *shared)
{
	shared_commit(shared);
	shared->repairs[0] = '\0';
	mark_clear(shared, MENDED);
	mark_clear(shared, MARK_RESTORED);
}

/* Abandon the local copy of the shared state, keeping backup files. */

static const char *const marks[] = {
	MARK_LOST, MARK_RESTORED, MARK_INCOMPLETE, MARK_DISMISSED,
	MARK_OTHERS, MARK_ID
};

int
shared_forget(struct shared *shared, const char *why)
{
	char path[PATH_MAX], aside[PATH_MAX] = "", log[PATH_MAX] = "";
	struct consensus_text diagnostic = { "" };
	size_t i;
	int error = 0;

	mark_path(shared, "state.db", path);
	if (access(path, F_OK) == 0)
		error = file_set_aside_database(path, "former", aside);
	mark_path(shared, "cluster", path);
	if (error == 0)
		error = consensus_set_aside(path, "former", log, &diagnostic);
	if (error != 0) {
		log_warnx("cannot set aside the local state and log: %s",
		    diagnostic.text[0] != '\0' ? diagnostic.text :
		    strerror(-error));
		return error;
	}
	/* Remove the id last, so that an interrupted attempt is repeated. */
	for (i = 0; i < ARRAY_SIZE(marks); i++)
		mark_clear(shared, marks[i]);
	log_warnx("%s; old files kept: %s%s%s", why, aside, aside[0] != '\0' &&
	    log[0] != '\0' ? " and " : "", log);
	return 0;
}
