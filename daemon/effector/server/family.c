/*
 * Finds the processes that belong to a model server.  Ollama runs each model in
 * a child, "ollama runner" or (since 0.30) llama-server.  These runners survive
 * when the server is killed, and keep using memory and CPU time.
 */
#include "effector/server/supervised.h"
#include "lib/str.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backend/manifests.h"
#include "collect/process_table.h"
#include "collect/socket_diag.h"
#include "config/backend_kind.h"
#include "lib/clock.h"
#include "lib/util.h"
#include "process/child.h"
#include "replica/model_name.h"

#define BUNDLED_RUNNER	"/lib/ollama/llama-server"

/* Return true if the process belongs to the set being collected. */
typedef bool	family_test(const void *context,
		    const struct process_table *table,
		    const struct process_stat *process);

/* Return the first word with this prefix, or "". */
static const char *
find_word(const char words[FAMILY_WORDS_BYTES], size_t length,
    const char *begin)
{
	size_t at;

	for (at = 0; at < length; at += strlen(words + at) + 1)
		if (str_has_prefix(words + at, begin))
			return words + at;
	return "";
}

static bool
has_word(pid_t pid, const char *file, const char *wanted)
{
	char words[FAMILY_WORDS_BYTES];
	size_t length = process_read_file(pid, file, words, sizeof(words));

	return strcmp(find_word(words, length, wanted), wanted) == 0;
}

/* Check the first argument, as in "ollama runner" or "ollama serve". */
static bool
has_verb(pid_t pid, const char *verb)
{
	char words[FAMILY_WORDS_BYTES];
	size_t length = process_read_file(pid, "cmdline", words, sizeof(words));
	size_t first = strlen(words) + 1;

	return first < length && strcmp(words + first, verb) == 0;
}

static void
find_processes(struct family *family, family_test *belongs, const void *context)
{
	struct process_table table = { 0 };
	const struct process_stat *process;
	size_t i;

	family->count = 0;
	process_table_fill(&table);
	for (i = 0; i < table.count && family->count < FAMILY_MAX; i++) {
		process = &table.list[i];
		if (process->pid > 1 && process->pid != getpid() &&
		    belongs(context, &table, process) && supervised_of_pid(
		    &family->members[family->count], process->pid) == 0)
			family->count++;
	}
	process_table_clear(&table);
}

static bool
descends(const void *server, const struct process_table *table,
    const struct process_stat *process)
{
	return process_table_descends(table, process, *(const pid_t *)server);
}

void
family_of(struct family *family, pid_t server)
{
	find_processes(family, descends, &server);
}

bool
family_is_started(pid_t pid, const char *name)
{
	char mark[128];

	str_setf(mark, sizeof(mark), CHILD_BACKEND_ENVIRONMENT "=%s", name);
	return has_word(pid, "environ", mark);
}

static bool
is_of_session(const void *session, const struct process_table *table,
    const struct process_stat *process)
{
	(void)table;
	return getsid(process->pid) == *(const pid_t *)session;
}

void
family_of_session(struct family *family,
    const struct supervised_child *server, const char *name)
{
	size_t i;

	family->count = 0;
	if (supervised_is_of_boot(server))
		find_processes(family, is_of_session, &server->pid);
	/*
	 * A session ID is not reused while the session has members, so one
	 * marked member identifies them all.  vLLM's engine and workers lose
	 * the mark, because their process title overwrites the environment.
	 */
	for (i = 0; i < family->count; i++)
		if (family_is_started(family->members[i].pid, name))
			return;
	family->count = 0;
}

struct program_file {
	dev_t	device;
	ino_t	file;
	uid_t	user;
	uint64_t netns;
	char	address[256];	/* "OLLAMA_HOST=...", or "" */
};

static bool
read_program(pid_t pid, struct program_file *program)
{
	char path[64], words[FAMILY_WORDS_BYTES];
	size_t length = process_read_file(pid, "environ", words, sizeof(words));
	struct process_stat process;
	struct stat status;

	str_setf(path, sizeof(path), "/proc/%d/exe", (int)pid);
	if (stat(path, &status) != 0 || !process_read(pid, &process))
		return false;
	*program = (struct program_file){ status.st_dev, status.st_ino,
		process.uid, netns_of_process(pid), "" };
	/* Runners inherit the environment of their server. */
	return str_copy(program->address, sizeof(program->address),
	    find_word(words, length, "OLLAMA_HOST=")) == 0;
}

/*
 * Return true if the process was reparented: its parent is PID 1 or in another
 * session, and it is not a session leader.  A child of the server never
 * counts, since the server itself can be PID 1 in a container.
 */
static bool
is_reparented(pid_t pid, pid_t parent)
{
	return parent > 0 && getsid(pid) != pid &&
	    (parent == 1 || getsid(parent) != getsid(pid)) &&
	    !has_verb(parent, "serve") && !has_verb(parent, "start");
}

/*
 * Ollama 0.30 and later run their own copy of llama-server.  Users also run
 * llama-server on Ollama's files, so a process counts only if it has every
 * characteristic of Ollama's copy.
 */
static bool
is_bundled_runner(pid_t pid)
{
	struct program_line line;
	const char *model;

	if (!backend_traits(program_of_process(pid).kind)->llama_options ||
	    !program_line_read(&line, pid))
		return false;
	model = program_line_option(&line, "--model");
	return model != NULL && strstr(model, "/blobs/" BLOB_PREFIX) != NULL &&
	    memmem(line.bytes, line.length, BUNDLED_RUNNER,
	    sizeof(BUNDLED_RUNNER)) != NULL &&
	    has_word(pid, "cmdline", "--no-webui") &&
	    has_word(pid, "cmdline", "--offline");
}

static bool
is_orphan(const void *context, const struct process_table *table,
    const struct process_stat *process)
{
	const struct program_file *server = context;
	pid_t pid = process->pid;
	bool bundled = is_bundled_runner(pid);
	struct program_file program;

	(void)table;
	return (bundled || has_verb(pid, "runner")) &&
	    read_program(pid, &program) && (bundled ||
	    (program.device == server->device &&
	    program.file == server->file)) &&
	    program.user == server->user && program.netns == server->netns &&
	    strcmp(program.address, server->address) == 0 &&
	    is_reparented(pid, process->parent);
}

void
family_orphans(struct family *family, pid_t server)
{
	enum drover_backend_kind kind = program_of_process(server).kind;
	struct program_file program;

	family->count = 0;
	/* Ollama's runners are unrelated to a server of another kind. */
	if (server > 0 && (backend_traits(kind)->has_engines ||
	    kind == DROVER_BACKEND_KIND_UNKNOWN) &&
	    read_program(server, &program))
		find_processes(family, is_orphan, &program);
}

/* Another runner may have the same file as its draft model or projector. */
static bool
runs_model(pid_t pid, const char *model)
{
	struct program_line line;
	const char *value;

	if (!program_line_read(&line, pid))
		return false;
	value = program_line_option(&line, "--model");
	return value != NULL && (model[0] == '/' ?
	    model_name_identical(value, model) : model_name_same(value, model));
}

int
family_runner(struct supervised_child *runner, pid_t server, const char *model)
{
	struct family family = { .count = 0 };
	size_t i;

	if (server > 0)
		family_of(&family, server);
	for (i = 0; i < family.count; i++) {
		*runner = family.members[i];
		if (runs_model(runner->pid, model))
			return 0;
	}
	return -ESRCH;
}

size_t
family_end(const struct family *family)
{
	int64_t end_ms = clock_ms(CLOCK_MONOTONIC) + SUPERVISED_KILL_MS;
	size_t count = 0, i;

	for (i = 0; i < family->count; i++)
		if (supervised_lives(&family->members[i]) &&
		    kill(family->members[i].pid, SIGKILL) == 0)
			count++;
	for (i = 0; i < family->count; i++) {
		int64_t left_ms = end_ms - clock_ms(CLOCK_MONOTONIC);

		(void)supervised_ends(&family->members[i], MAX(left_ms, 0));
	}
	return count;
}
