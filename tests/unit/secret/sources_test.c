/* Test where the effector finds the secrets of a server. */
#include <signal.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "effector/examine/examine.h"
#include "effector/settings/server_secrets.h"
#include "lib/file.h"
#include "lib/str.h"
#include "tests/unit/scratch.h"
#include "tests/unit/suite.h"

static const struct owner no_owner;

/* Check the result for a text, and release the set. */
static void
expect(struct secret_set *set, const char *message, const char *wanted)
{
	char text[256];

	str_clip(text, sizeof(text), message);
	secret_remove(text, sizeof(text), set, "*");
	CU_ASSERT_STRING_EQUAL(text, wanted);
	secret_set_free(set);
}

/* Start a shell that stops itself, and return once it has. */
static pid_t
start_server(void)
{
	pid_t pid = fork();

	if (pid == 0) {
		execle("/bin/sh", "sh", "-c", "kill -STOP $$", "sh",
		    "--api-key", "quince", "two words", "--alias", "medlar",
		    NULL, (const char *[]){ "HF_TOKEN=plumtree", NULL });
		_exit(1);
	}
	CU_ASSERT_FATAL(pid > 0 && waitpid(pid, NULL, WUNTRACED) == pid);
	return pid;
}

static void
secrets_outlast_the_process(void)
{
	static const char message[] = "quince, two words, plumtree, medlar";
	const struct config_backend_entry *backend = owner_make_backend("one",
	    "http://127.0.0.1:1");
	char state[SCRATCH_BYTES], path[256], stored[1024];
	struct secret_set set = { .digest_count = 0 };
	pid_t server = start_server();
	struct stat status;

	scratch_make(state, "secret-sources");
	server_secrets_read(&set, state, backend, &no_owner, server);
	expect(&set, message, "*, *, *, medlar");
	(void)kill(server, SIGKILL);
	(void)waitpid(server, NULL, 0);
	server_secrets_read(&set, state, backend, &no_owner, 0);
	expect(&set, message, "*, *, *, medlar");

	snprintf(path, sizeof(path), "%s/secrets/one.digests", state);
	CU_ASSERT_TRUE(file_read_text(path, 0, stored, sizeof(stored)) > 0);
	CU_ASSERT_PTR_NULL(strstr(stored, "quince"));
	CU_ASSERT_TRUE(stat(path, &status) == 0 && (status.st_mode & 077) == 0);
	scratch_remove(state);
}

static void
key_files_are_read(void)
{
	static const char keys[] = "# the medlar\r\ndamson1\r\ngreengage\n";
	struct config_backend_entry backend = *owner_make_backend("four",
	    "http://127.0.0.1:1");
	char state[SCRATCH_BYTES], path[256];
	struct secret_set set = { .digest_count = 0 };
	pid_t server;

	scratch_make(state, "secret-sources");
	snprintf(path, sizeof(path), "%s/keys", state);
	CU_ASSERT_EQUAL(file_save(path, 0600,
	    &(struct file_piece){ keys, strlen(keys) }, 1), 0);
	if ((server = fork()) == 0) {
		if (chdir(state) == 0)
			execle("/bin/sh", "sh", "-c", "kill -STOP $$", "sh",
			    "--api-key-file", "keys", NULL,
			    (const char *[]){ NULL });
		_exit(1);
	}
	CU_ASSERT_FATAL(server > 0 && waitpid(server, NULL, WUNTRACED) > 0);
	server_secrets_read(&set, state, &backend, &no_owner, server);
	expect(&set, "damson1 or greengage or medlar", "* or * or medlar");
	(void)kill(server, SIGKILL);
	(void)waitpid(server, NULL, 0);
	scratch_remove(state);
}

static void
log_lines_lose_only_prompts(void)
{
#define OLLAMA(level)	"2026-01-02T03:04:05+00:00 ollama[7]: time=2026 " \
	"level=" level " source=a.go:1 msg="
	/* A line, and what remains unless that is the whole line. */
	static const char *const cases[][2] = {
		{ OLLAMA("DEBUG") "\"chat request\" prompt=\"a \\\" model=b\"",
		    OLLAMA("DEBUG") "\"chat request\" prompt=\"[...]\"" },
		{ OLLAMA("WARN") "\"bad tag\" raw=medlar limit=4096",
		    OLLAMA("WARN") "\"bad tag\" raw=[...] limit=4096" },
		{ "INFO 01-02 03:04:05 [a.py:1] prompt: 'the server failed'",
		    "INFO 01-02 03:04:05 [a.py:1] prompt: [...]" },
		{ "my neighbour Medlar", "[...]" },
		{ "slot process_toke: id  0 | task 4 | n_gen = 3, next token: "
		    "1 'Medlar'", "slot [...]'" },
		{ OLLAMA("ERROR") "\"error loading llama server\" error=\""
		    "llama runner process has terminated: exit status 2\"" },
		{ OLLAMA("INFO") "\"inference compute\" name=\"RTX 4090\"" },
		{ "CUDA error: out of memory" },
		{ "print_info: general.name     = Medlar" },
		{ "[GIN] 2026/01/02 - 03:04:05 | 500 | ::1 | POST \"/x\"" },
	};
	char line[512];

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		str_clip(line, sizeof(line), cases[i][0]);
		quote_filter_line(line, sizeof(line));
		if (strcmp(line, cases[i][cases[i][1] != NULL]) != 0) {
			printf("%s\n", line);
			CU_FAIL("wrong line");
		}
	}
}

static void
containers_have_secrets(void)
{
	json_t *container = json_pack("{s:[s,s,s,i,s,s], s:{s:[s,s]}}", "Args",
	    "--api-key", "quince", "medlar", 7, "--model", "cherrystone",
	    "Config", "Env", "HF_TOKEN=plumtree", "NV_PACKAGE=libcublas-12");
	struct secret_set set = { .digest_count = 0 };

	server_secrets_parse_container(&set, container);
	expect(&set, "quince medlar cherrystone plumtree libcublas-12",
	    "* * cherrystone * libcublas-12");
	json_decref(container);
}

static void
errors_of_steps_are_filtered(void)
{
	struct config_backend_entry backend = *owner_make_backend("two",
	    "http://127.0.0.1:1");
	json_t *response = json_pack("{s:{s:s}}", "error", "message",
	    "medlar is refused");
	char state[SCRATCH_BYTES];

	backend.command = "serve --api-key quince medlar";
	scratch_make(state, "secret-sources");
	server_secrets_filter_error(state, &backend, response);
	CU_ASSERT_STRING_EQUAL(json_string_value(json_object_get(
	    json_object_get(response, "error"), "message")),
	    "[...] is refused");
	json_decref(response);
	scratch_remove(state);
}

static void
unusual_words_are_omitted_without_the_unit(void)
{
	static const char message[] = "invalid argument: plumtree";
	const struct owner unit = { .kind = DROVER_REPAIR_UNIT,
		.name = "llama.service" };
	const struct config_backend_entry *backend = owner_make_backend("three",
	    "http://127.0.0.1:1");
	char state[SCRATCH_BYTES], tool[256], path[256], quote[QUOTE_BYTES];
	static struct examination exam;

	scratch_make(state, "secret-sources");
	snprintf(tool, sizeof(tool), "%s/systemctl", state);
	snprintf(path, sizeof(path), "%s:/usr/bin:/bin", state);
	CU_ASSERT_EQUAL_FATAL(setenv("PATH", path, 1), 0);
	for (int fails = 0; fails < 2; fails++) {
		(void)unlink(tool);
		CU_ASSERT_EQUAL_FATAL(symlink(fails ? "/bin/false" :
		    "/bin/true", tool), 0);
		server_secrets_read(&exam.secrets, state, backend, &unit, 0);
		quote_make(quote, message, QUOTE_PLAIN, &exam);
		CU_ASSERT_STRING_EQUAL(quote, fails ?
		    "invalid argument: [...]" : message);
		secret_set_free(&exam.secrets);
	}
	scratch_remove(state);
}

static const struct suite_test tests[] = {
	{ "secrets outlast the process", secrets_outlast_the_process },
	{ "key files are read", key_files_are_read },
	{ "log lines lose only prompts", log_lines_lose_only_prompts },
	{ "containers have secrets", containers_have_secrets },
	{ "errors of steps are filtered", errors_of_steps_are_filtered },
	{ "unusual words are omitted if the unit cannot be read",
	    unusual_words_are_omitted_without_the_unit },
};

SUITE_MAIN("secret-sources", tests)
