/*
 * Test the effector's messages, journal, hook checks and start of servers, with
 * real files.
 */
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "backend/manifests.h"
#include "effector/builtin.h"
#include "effector/hook.h"
#include "effector/journal.h"
#include "lib/json_get.h"
#include "lib/util.h"
#include "rules/plan.h"
#include "tests/unit/scratch.h"
#include "tests/unit/suite.h"

static char place[SCRATCH_BYTES];
static struct journal journal;

static const char *
path_of(const char *name)
{
	static char path[4][512];
	static int at;

	at = (at + 1) % 4;
	snprintf(path[at], sizeof(path[at]), "%s/%s", place, name);
	return path[at];
}

static void
begin(void)
{
	scratch_make(place, "effector-test");
}

static void
end(void)
{
	scratch_remove(place);
}

static struct effector_message
message_of(int64_t token)
{
	return (struct effector_message){ .type = EFFECTOR_DISPATCH,
		.plan = 7, .step = 1, .attempt = 1, .token = token,
		.timeout_ms = 1000, .op = "backend.restart", .node = "n1",
		.target = "n1/a" };
}

static void
message_round_trip(void)
{
	struct effector_message one = message_of(12), other;
	char line[EFFECTOR_LINE_MAX];
	int length;

	snprintf(one.text, sizeof(one.text), "\"quoted\" \\ and 漢");
	one.input = (struct step_input){ "a by-force", 4, MEASUREMENT_MAX };
	length = effector_message_write(&one, line, sizeof(line));
	CU_ASSERT_TRUE_FATAL(length > 0);
	CU_ASSERT_EQUAL(effector_message_read(&other, line,
	    (size_t)length - 1), 0);
	CU_ASSERT_TRUE(effector_message_same(&one, &other));
	CU_ASSERT_EQUAL(other.type, one.type);
	CU_ASSERT_EQUAL(other.timeout_ms, one.timeout_ms);
	CU_ASSERT_EQUAL(other.code, one.code);
	CU_ASSERT_STRING_EQUAL(other.op, one.op);
	CU_ASSERT_STRING_EQUAL(other.node, one.node);
	CU_ASSERT_STRING_EQUAL(other.target, one.target);
	CU_ASSERT_STRING_EQUAL(other.input.operand, one.input.operand);
	CU_ASSERT_EQUAL(other.input.flags, one.input.flags);
	CU_ASSERT_EQUAL(other.input.number, one.input.number);
	CU_ASSERT_STRING_EQUAL(other.text, one.text);
	CU_ASSERT_EQUAL(effector_message_read(&other, "{}", 2), -EPROTO);
	CU_ASSERT_EQUAL(effector_message_read(&other, line, 40), -EPROTO);
	CU_ASSERT_EQUAL(effector_message_write(&one, line, 40), -ENOSPC);
}

static int taken;

static void
take(void *context, const struct effector_message *message)
{
	(void)context;
	taken += message->token == 12;
}

static void
lines_may_arrive_in_any_pieces(void)
{
	static struct effector_lines lines;
	struct effector_message one = message_of(12);
	char line[EFFECTOR_LINE_MAX], rubbish[EFFECTOR_LINE_MAX + 1];
	int length = effector_message_write(&one, line, sizeof(line)), i, j;

	taken = 0;
	for (i = 0; i < 3; i++)
		for (j = 0; j < length; j++)
			CU_ASSERT_EQUAL(effector_lines_add(&lines, &line[j],
			    1, take, NULL), 0);
	CU_ASSERT_EQUAL(taken, 3);
	memset(rubbish, 'x', sizeof(rubbish));
	CU_ASSERT_EQUAL(effector_lines_add(&lines, rubbish, sizeof(rubbish),
	    take, NULL), -EPROTO);
}

static void
fill_journal(void)
{
	struct effector_message one = message_of(12), other = message_of(15);

	other.step = 2;
	snprintf(other.target, sizeof(other.target), "n1/b");
	CU_ASSERT_EQUAL_FATAL(journal_open(&journal, place), 0);
	CU_ASSERT_EQUAL(journal_accept(&journal, &one, 1), 0);
	CU_ASSERT_EQUAL(journal_accept(&journal, &one, 1), -EEXIST);
	CU_ASSERT_EQUAL(journal_start(&journal, journal_job(&journal, &one),
	    2), 0);
	CU_ASSERT_EQUAL(journal_finish(&journal, journal_job(&journal, &one),
	    0, "done"), 0);
	CU_ASSERT_EQUAL(journal_accept(&journal, &other, 3), 0);
	CU_ASSERT_EQUAL(journal_start(&journal,
	    journal_job(&journal, &other), 4), 0);
	journal_close(&journal);
}

static void
journal_records_starts_and_results(void)
{
	struct effector_message one = message_of(12), other = message_of(15);

	begin();
	fill_journal();
	other.step = 2;
	CU_ASSERT_EQUAL_FATAL(journal_open(&journal, place), 0);
	CU_ASSERT_EQUAL(journal.job_count, 2);
	CU_ASSERT_EQUAL(journal_job(&journal, &one)->state, JOB_FINISHED);
	CU_ASSERT_STRING_EQUAL(journal_job(&journal, &one)->message.text,
	    "done");
	CU_ASSERT_EQUAL(journal_job(&journal, &other)->state, JOB_STARTED);
	CU_ASSERT_EQUAL(journal_fence(&journal, "n1/a"), 12);
	CU_ASSERT_EQUAL(journal_fence(&journal, "n1/b"), 15);
	CU_ASSERT_EQUAL(journal_fence(&journal, "n1/c"), 0);
	CU_ASSERT_EQUAL(journal_forget(&journal, journal_job(&journal,
	    &one)), 0);
	CU_ASSERT_EQUAL(journal_bar(&journal, "n1/a", 20), 0);
	journal_close(&journal);
	/* A forgotten job is gone, but its fencing token remains. */
	CU_ASSERT_EQUAL_FATAL(journal_open(&journal, place), 0);
	CU_ASSERT_EQUAL(journal.job_count, 1);
	CU_ASSERT_EQUAL(journal_fence(&journal, "n1/a"), 20);
	journal_close(&journal);
	end();
}

/* A journal truncated at any byte must load as an earlier state. */
static void
torn_journal_loads_as_earlier_state(void)
{
	char bytes[8192];
	ssize_t length;
	size_t before = 0, cut;
	int fd;

	begin();
	fill_journal();
	fd = open(path_of("journal"), O_RDONLY);
	length = read(fd, bytes, sizeof(bytes));
	close(fd);
	CU_ASSERT_TRUE_FATAL(length > 0);
	for (cut = 0; cut <= (size_t)length; cut++) {
		fd = open(path_of("journal"), O_WRONLY | O_TRUNC);
		CU_ASSERT_EQUAL(write(fd, bytes, cut), (ssize_t)cut);
		close(fd);
		CU_ASSERT_EQUAL_FATAL(journal_open(&journal, place), 0);
		CU_ASSERT_TRUE(journal.job_count >= before);
		before = journal.job_count;
		journal_close(&journal);
	}
	CU_ASSERT_EQUAL(before, 2);
	fd = open(path_of("journal"), O_WRONLY | O_TRUNC);
	CU_ASSERT_EQUAL(write(fd, "what is this\n", 13), 13);
	close(fd);
	CU_ASSERT_EQUAL(journal_open(&journal, place), -EUCLEAN);
	end();
}

static void
write_file(const char *name, const char *text, mode_t mode)
{
	FILE *stream = fopen(path_of(name), "w");

	CU_ASSERT_PTR_NOT_NULL_FATAL(stream);
	fputs(text, stream);
	fclose(stream);
	CU_ASSERT_EQUAL(chmod(path_of(name), mode), 0);
}

static void
a_hook_that_others_could_have_written_is_not_run(void)
{
	char path[512], why[257];

	begin();
	CU_ASSERT_EQUAL(hook_find(place, "gpu.reset", false, path,
	    sizeof(path), why), -ENOENT);
	CU_ASSERT_EQUAL(symlink("missing", path_of("node.reboot")), 0);
	CU_ASSERT_EQUAL(hook_find(place, "node.reboot", false, path,
	    sizeof(path), why), -ENOEXEC);
	write_file("gpu.reset", "#!/bin/sh\n", 0755);
	CU_ASSERT_EQUAL(hook_find(place, "gpu.reset", false, path,
	    sizeof(path), why), 0);
	CU_ASSERT_STRING_EQUAL(path, path_of("gpu.reset"));
	CU_ASSERT_EQUAL(hook_find(place, "gpu.reset", true, path,
	    sizeof(path), why), -ENOENT);
	CU_ASSERT_EQUAL(hook_find(place, "../etc", false, path, sizeof(path),
	    why), -ENOENT);
	chmod(path_of("gpu.reset"), 0775);
	CU_ASSERT_EQUAL(hook_find(place, "gpu.reset", false, path,
	    sizeof(path), why), -EPERM);
	CU_ASSERT_PTR_NOT_NULL(strstr(why, "gpu.reset"));
	chmod(path_of("gpu.reset"), 0644);
	CU_ASSERT_EQUAL(hook_find(place, "gpu.reset", false, path,
	    sizeof(path), why), -ENOEXEC);
	chmod(path_of("gpu.reset"), 0755);
	chmod(place, 0777);
	CU_ASSERT_EQUAL(hook_find(place, "gpu.reset", false, path,
	    sizeof(path), why), -EPERM);
	chmod(place, 0755);
	CU_ASSERT_EQUAL(hook_find(place, "gpu.reset", false, path,
	    sizeof(path), why), 0);
	/* Only root can give the directory to another user. */
	if (geteuid() == 0) {
		CU_ASSERT_EQUAL(chown(place, 65534, 65534), 0);
		CU_ASSERT_EQUAL(hook_find(place, "gpu.reset", false, path,
		    sizeof(path), why), -EPERM);
	}
	end();
}

/* Add the lines that a long run of steps would leave. */
static void
grow_journal(off_t bytes)
{
	struct effector_message message = message_of(12);
	char line[EFFECTOR_LINE_MAX];
	FILE *stream = fopen(path_of("journal"), "a");

	CU_ASSERT_PTR_NOT_NULL_FATAL(stream);
	memset(message.text, 'x', sizeof(message.text) - 1);
	CU_ASSERT_TRUE_FATAL(effector_message_write(&message, line,
	    sizeof(line)) > 0);
	while (bytes >= 0)
		bytes -= fprintf(stream, "fence %s", line);
	fclose(stream);
}

static void
journal_survives_a_long_run(void)
{
	struct effector_message one = message_of(12);
	struct stat status;

	begin();
	fill_journal();
	CU_ASSERT_EQUAL_FATAL(journal_open(&journal, place), 0);
	grow_journal(2 << 20);
	CU_ASSERT_EQUAL(journal_forget(&journal, journal_job(&journal, &one)),
	    0);
	CU_ASSERT_EQUAL_FATAL(stat(path_of("journal"), &status), 0);
	CU_ASSERT_TRUE(status.st_size < 4096);
	CU_ASSERT_EQUAL(journal_bar(&journal, "n1/c", 20), 0);
	journal_close(&journal);
	/* An earlier version may have left a journal of any size. */
	grow_journal(JOURNAL_BYTES_MAX);
	CU_ASSERT_EQUAL(journal_open(&journal, place), 0);
	CU_ASSERT_EQUAL(journal.job_count, 1);
	CU_ASSERT_EQUAL(journal_fence(&journal, "n1/c"), 20);
	journal_close(&journal);
	end();
}

/* A limit on the size of files causes a short write, as a full disk does. */
static void
journal_opens_on_a_full_disk(void)
{
	struct rlimit limit;
	int error, fd;

	begin();
	fill_journal();
	fd = open(path_of("journal"), O_WRONLY | O_APPEND);
	CU_ASSERT_EQUAL(write(fd, "torn", 4), 4);
	close(fd);
	CU_ASSERT_EQUAL_FATAL(getrlimit(RLIMIT_FSIZE, &limit), 0);
	(void)setrlimit(RLIMIT_FSIZE, &(struct rlimit){ 1, limit.rlim_max });
	error = journal_open(&journal, place);
	(void)setrlimit(RLIMIT_FSIZE, &limit);
	CU_ASSERT_EQUAL(error, 0);
	CU_ASSERT_NOT_EQUAL(access(path_of("journal.new"), F_OK), 0);
	CU_ASSERT_EQUAL(journal_bar(&journal, "n1/c", 20), 0);
	journal_close(&journal);
	CU_ASSERT_EQUAL(journal_open(&journal, place), 0);
	CU_ASSERT_EQUAL(journal.job_count, 2);
	CU_ASSERT_EQUAL(journal_fence(&journal, "n1/c"), 20);
	journal_close(&journal);
	end();
}

int	__real_getaddrinfo(const char *host, const char *port,
	    const struct addrinfo *hints, struct addrinfo **list);
int	__wrap_getaddrinfo(const char *host, const char *port,
	    const struct addrinfo *hints, struct addrinfo **list);

/* Give localhost a first address at which nothing listens. */
int
__wrap_getaddrinfo(const char *host, const char *port,
    const struct addrinfo *hints, struct addrinfo **list)
{
	int error;

	if (strcmp(host, "localhost") != 0)
		return __real_getaddrinfo(host, port, hints, list);
	error = __real_getaddrinfo("127.0.0.2", port, hints, list);
	return error != 0 ? error :
	    __real_getaddrinfo("127.0.0.1", port, hints, &(*list)->ai_next);
}

/* Listen on an ephemeral port of 127.0.0.1. */
static int
open_listener(unsigned int *port)
{
	struct sockaddr_in address = { .sin_family = AF_INET,
		.sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	socklen_t length = sizeof(address);

	CU_ASSERT_EQUAL(bind(fd, (struct sockaddr *)&address, length), 0);
	CU_ASSERT_EQUAL(listen(fd, 1), 0);
	CU_ASSERT_EQUAL(getsockname(fd, (struct sockaddr *)&address, &length),
	    0);
	*port = ntohs(address.sin_port);
	return fd;
}

static void
server_is_found_at_any_address_of_its_host(void)
{
	struct step_context asked = { .directory = place, .logs = place,
		.state_directory = place };
	struct config_backend_entry backend;
	struct supervised_child child;
	unsigned int port;
	int listener = open_listener(&port);
	char url[64];

	begin();
	snprintf(url, sizeof(url), "http://localhost:%u", port);
	backend = *owner_make_backend("a", url);
	backend.command = "sleep 20";
	CU_ASSERT_EQUAL(backend_start_command(&asked, &backend),
	    STEP_CODE_DONE);
	CU_ASSERT_EQUAL_FATAL(supervised_read(place, "a", &child), 0);
	CU_ASSERT_EQUAL(supervised_stop(&child, 0), 0);
	close(listener);
	end();
}

static void
command_with_ephemeral_port_is_still_starting(void)
{
	struct config_backend_entry backend = *owner_make_backend("a",
	    "http://127.0.0.1:1");
	const struct config config = { .backends = &backend,
		.backend_count = 1 };
	char directory[PLACE_BYTES];
	unsigned int port;
	int listener = open_listener(&port);
	json_t *response;

	begin();
	backend.command = "vllm serve";
	CU_ASSERT_EQUAL_FATAL(place_open(place, "effector", directory), 0);
	CU_ASSERT_EQUAL(supervised_record(directory, "a", getpid()), 0);
	response = owner_inspect(&config, place, "a", "");
	if (port < 32768)
		suite_skip("this machine has unusual ephemeral ports");
	else
		CU_ASSERT_EQUAL(json_get_integer(response, "owner_state"),
		    DROVER_OWNER_STATE_STARTING);
	json_decref(response);
	close(listener);
	end();
}

static json_int_t keep_alive;

long	__wrap_ask_with(const struct config_backend_entry *backend,
	    const char *path, json_t *body, long wait_ms, json_t **object);

long
__wrap_ask_with(const struct config_backend_entry *backend, const char *path,
    json_t *body, long wait_ms, json_t **object)
{
	(void)backend;
	(void)path;
	(void)wait_ms;
	keep_alive = json_get_integer(body, "keep_alive");
	json_decref(body);
	*object = NULL;
	return 200;
}

static void
required_model_stays_loaded(void)
{
	const struct config_backend_entry backend = { .models = "a:1, tiny" };
	char error[129];

	(void)proof_of_model(&backend, "tiny:latest", false, error);
	CU_ASSERT_EQUAL(keep_alive, -1);
	(void)proof_of_model(&backend, "tiny:1", false, error);
	CU_ASSERT_EQUAL(keep_alive, 0);
}

static void *
exit_later(void *unused)
{
	(void)unused;
	(void)poll(NULL, 0, 200);
	_exit(0);
}

static void
server_exits_with_its_last_thread(void)
{
	struct supervised_child child;
	pthread_t thread;
	int gate[2];
	char byte;
	pid_t pid;

	CU_ASSERT_EQUAL_FATAL(pipe(gate), 0);
	pid = fork();
	CU_ASSERT_TRUE_FATAL(pid >= 0);
	if (pid == 0) {
		close(gate[1]);
		if (read(gate[0], &byte, 1) == 0 &&
		    pthread_create(&thread, NULL, exit_later, NULL) == 0)
			(void)syscall(SYS_exit, 0);
		_exit(1);
	}
	CU_ASSERT_EQUAL(supervised_of_pid(&child, pid), 0);
	close(gate[0]);
	close(gate[1]);
	while (supervised_lives(&child))
		(void)poll(NULL, 0, 1);
	CU_ASSERT_TRUE(supervised_ends(&child, 60000));
	CU_ASSERT_EQUAL(waitpid(pid, NULL, WNOHANG), pid);
}

static void
killed_leftovers_have_exited(void)
{
	struct family family = { .count = 4 };

	for (size_t i = 0; i < family.count; i++) {
		pid_t pid = fork();

		CU_ASSERT_TRUE_FATAL(pid >= 0);
		if (pid == 0)
			_exit(poll(NULL, 0, 60000));
		CU_ASSERT_EQUAL(supervised_of_pid(&family.members[i], pid), 0);
	}
	CU_ASSERT_EQUAL(family_end(&family), family.count);
	for (size_t i = family.count; i-- > 0;)
		CU_ASSERT_TRUE(waitpid(family.members[i].pid, NULL,
		    WNOHANG) > 0);
}

/* Each worker of vLLM can have a pool of 32 compiler processes. */
static void
large_family_is_found(void)
{
	struct family family;
	pid_t children[100];
	size_t count;

	for (count = 0; count < ARRAY_SIZE(children); count++) {
		children[count] = fork();
		if (children[count] == 0)
			_exit(poll(NULL, 0, 60000));
		if (children[count] == -1)
			break;
	}
	family_of(&family, getpid());
	CU_ASSERT_TRUE(family.count >= ARRAY_SIZE(children));
	while (count-- > 0) {
		(void)kill(children[count], SIGKILL);
		(void)waitpid(children[count], NULL, 0);
	}
}

static bool lacks_pidfd;

long	__real_syscall(long number, long a, long b, long c, long d, long e);
long	__wrap_syscall(long number, long a, long b, long c, long d, long e);

long
__wrap_syscall(long number, long a, long b, long c, long d, long e)
{
	if (!lacks_pidfd || (int)number != SYS_pidfd_open)
		return __real_syscall(number, a, b, c, d, e);
	errno = ENOSYS;
	return -1;
}

static void
exit_is_awaited_without_pidfd(void)
{
	struct supervised_child child;
	pid_t pid = fork();

	CU_ASSERT_TRUE_FATAL(pid >= 0);
	if (pid == 0) {
		(void)raise(SIGSTOP);
		/* A server needs some time to exit. */
		_exit(poll(NULL, 0, 100));
	}
	CU_ASSERT_EQUAL(waitpid(pid, NULL, WUNTRACED), pid);
	CU_ASSERT_EQUAL(supervised_of_pid(&child, pid), 0);
	lacks_pidfd = true;
	CU_ASSERT_FALSE(supervised_ends(&child, 1));
	(void)kill(pid, SIGCONT);
	CU_ASSERT_TRUE(supervised_ends(&child, 60000));
	lacks_pidfd = false;
	CU_ASSERT_EQUAL(waitpid(pid, NULL, 0), pid);
}

pid_t	__real_fork(void);
pid_t	__wrap_fork(void);

static bool fork_fails;

pid_t
__wrap_fork(void)
{
	if (fork_fails)
		errno = EAGAIN;
	return fork_fails ? -1 : __real_fork();
}

/* The hook has not run, so the step has had no effect. */
static void
restart_hook_retried_if_fork_fails(void)
{
	char configuration[512], text[600];
	char *argv[] = { "drover-effector", "--act", place, configuration,
		"backend.restart", "n1", "7.1", "12", "n1/a", "", "0", NULL };
	int status = 0;
	pid_t pid;

	begin();
	write_file("backend.restart", "#!/bin/sh\n", 0755);
	snprintf(text, sizeof(text), "healing:\n  hooks: %s\n", place);
	write_file("conf", text, 0600);
	snprintf(configuration, sizeof(configuration), "%s/conf", place);
	pid = fork();
	if (pid == 0) {
		fork_fails = true;
		act_main(ARRAY_SIZE(argv) - 1, argv);
	}
	CU_ASSERT_FATAL(pid > 0 && waitpid(pid, &status, 0) == pid);
	CU_ASSERT_EQUAL(status, W_EXITCODE(STEP_CODE_NOT_NOW, 0));
	end();
}

static const struct suite_test tests[] = {
	{ "a message survives a round trip", message_round_trip },
	{ "lines may arrive in any pieces", lines_may_arrive_in_any_pieces },
	{ "the journal records starts and results",
	    journal_records_starts_and_results },
	{ "a torn journal loads as an earlier state",
	    torn_journal_loads_as_earlier_state },
	{ "a hook that others could have written is not run",
	    a_hook_that_others_could_have_written_is_not_run },
	{ "the journal survives a long run", journal_survives_a_long_run },
	{ "the journal opens on a full disk", journal_opens_on_a_full_disk },
	{ "a server is found at any address of its host",
	    server_is_found_at_any_address_of_its_host },
	{ "a command with an ephemeral port is still starting",
	    command_with_ephemeral_port_is_still_starting },
	{ "a required model stays loaded", required_model_stays_loaded },
	{ "a server exits with its last thread",
	    server_exits_with_its_last_thread },
	{ "killed leftovers have exited", killed_leftovers_have_exited },
	{ "a large family is found", large_family_is_found },
	{ "an exit is awaited without a pidfd", exit_is_awaited_without_pidfd },
	{ "a restart hook is retried if fork fails",
	    restart_hook_retried_if_fork_fails },
};

SUITE_MAIN("effector", tests)
