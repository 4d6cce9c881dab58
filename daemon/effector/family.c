#include "effector/family.h"
#include "lib/str.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backend/manifests.h"
#include "collect/netns.h"
#include "collect/program.h"
#include "config/backend_kind.h"
#include "process/child.h"
#include "schedule/model_name.h"

#define BUNDLED_RUNNER	"/lib/ollama/llama-server"

/* Return true if the process belongs to the set being collected. */
typedef bool	family_test(const void *context, pid_t pid);

static pid_t
parent_of(pid_t pid)
{
	char text[SUPERVISED_STAT_BYTES];
	const char *stat = supervised_stat(pid, text);
	int parent = 0;

	return stat != NULL && sscanf(stat, " %*c %d", &parent) == 1 ?
	    parent : 0;
}

size_t
family_words(pid_t pid, const char *file, char words[FAMILY_WORDS_BYTES])
{
	size_t length = 0;
	char path[64];
	FILE *stream;

	snprintf(path, sizeof(path), "/proc/%d/%s", (int)pid, file);
	stream = fopen(path, "re");
	if (stream != NULL) {
		length = fread(words, 1, FAMILY_WORDS_BYTES - 2, stream);
		fclose(stream);
	}
	words[length] = words[length + 1] = '\0';
	return length;
}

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
	size_t length = family_words(pid, file, words);

	return strcmp(find_word(words, length, wanted), wanted) == 0;
}

/* Check the first argument, as in "ollama runner" or "ollama serve". */
static bool
has_verb(pid_t pid, const char *verb)
{
	char words[FAMILY_WORDS_BYTES];
	size_t length = family_words(pid, "cmdline", words);
	size_t first = strlen(words) + 1;

	return first < length && strcmp(words + first, verb) == 0;
}

static void
find_processes(struct family *family, family_test *belongs, const void *context)
{
	DIR *directory = opendir("/proc");
	const struct dirent *entry;
	pid_t pid;

	family->count = 0;
	while (directory != NULL && (entry = readdir(directory)) != NULL) {
		pid = isdigit((unsigned char)entry->d_name[0]) ?
		    atoi(entry->d_name) : 0;
		if (pid > 1 && pid != getpid() && belongs(context, pid) &&
		    family->count < FAMILY_MAX &&
		    supervised_of_pid(&family->members[family->count],
		    pid) == 0)
			family->count++;
	}
	if (directory != NULL)
		closedir(directory);
}

static bool
descends(const void *context, pid_t pid)
{
	const pid_t *server = context;
	int depth;

	for (depth = 0; pid > 1 && depth < 16; depth++) {
		pid = parent_of(pid);
		if (pid == *server)
			return true;
	}
	return false;
}

void
family_of(struct family *family, pid_t server)
{
	find_processes(family, descends, &server);
}

static void
mark_of(char mark[128], const char *name)
{
	snprintf(mark, 128, "%s=%.100s", CHILD_BACKEND_ENVIRONMENT, name);
}

struct process_session {
	pid_t	id;
	char	mark[128];
};

bool
family_is_started(pid_t pid, const char *name)
{
	char mark[128];

	mark_of(mark, name);
	return has_word(pid, "environ", mark);
}

static bool
is_of_session(const void *context, pid_t pid)
{
	const struct process_session *session = context;

	return getsid(pid) == session->id &&
	    has_word(pid, "environ", session->mark);
}

void
family_of_session(struct family *family,
    const struct supervised_child *server, const char *name)
{
	struct process_session session = { .id = server->pid };

	family->count = 0;
	/* A session ID is not reused while the session has members. */
	if (!supervised_is_of_boot(server))
		return;
	mark_of(session.mark, name);
	find_processes(family, is_of_session, &session);
}

struct program_file {
	dev_t	device;
	ino_t	file;
	uid_t	user;
	uint64_t netns;
	char	address[256];	/* "OLLAMA_HOST=...", or "" */
};

/* Runners inherit the environment of their server. */
static void
read_address(pid_t pid, char address[256])
{
	char words[FAMILY_WORDS_BYTES];
	size_t length = family_words(pid, "environ", words);

	str_copy(address, 256, find_word(words, length, "OLLAMA_HOST="));
}

static bool
read_program(pid_t pid, struct program_file *program)
{
	struct stat status;
	char path[64];

	snprintf(path, sizeof(path), "/proc/%d/exe", (int)pid);
	if (stat(path, &status) != 0)
		return false;
	program->device = status.st_dev;
	program->file = status.st_ino;
	snprintf(path, sizeof(path), "/proc/%d", (int)pid);
	if (stat(path, &status) != 0)
		return false;
	program->user = status.st_uid;
	program->netns = netns_of_process(pid);
	read_address(pid, program->address);
	return true;
}

/*
 * Return true if the process was reparented: its parent is PID 1 or in another
 * session, and it is not a session leader.  A child of the server never
 * counts, since the server itself can be PID 1 in a container.
 */
static bool
is_reparented(pid_t pid)
{
	pid_t parent = parent_of(pid);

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
is_orphan(const void *context, pid_t pid)
{
	const struct program_file *server = context;
	bool bundled = is_bundled_runner(pid);
	struct program_file program;

	return (bundled || has_verb(pid, "runner")) &&
	    read_program(pid, &program) && (bundled ||
	    (program.device == server->device &&
	    program.file == server->file)) &&
	    program.user == server->user && program.netns == server->netns &&
	    strcmp(program.address, server->address) == 0 && is_reparented(pid);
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
	return value != NULL && (model[0] == '/' ? strcmp(value, model) == 0 :
	    model_name_same(value, model));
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
	size_t count = 0, i;

	for (i = 0; i < family->count; i++)
		if (supervised_lives(&family->members[i]) &&
		    kill(family->members[i].pid, SIGKILL) == 0)
			count++;
	return count;
}
