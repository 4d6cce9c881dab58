/* Test which processes count as a server's, and may therefore be killed. */
#include <errno.h>

#include "process/child.h"
#include "tests/unit/effector/host/host.h"

#define BUNDLED	"/usr/lib/ollama/llama-server "
#define BLOB	"--model /m/blobs/sha256-1 "

static bool
has_member(const struct family *family, pid_t pid)
{
	for (size_t i = 0; i < family->count; i++)
		if (family->members[i].pid == pid)
			return true;
	return false;
}

static void
start_session(void)
{
	(void)setsid();
}

static void
only_abandoned_runners_are_orphans(void)
{
	enum difference { NONE, ADDRESS, NAMESPACE, PROGRAM, LEADER };
	enum parent { INIT, SUBREAPER, SHELL, SERVER, STARTER };
	static const struct {
		const char	*command;
		enum parent	 parent;
		enum difference	 difference;
		bool		 is_orphan;
	} cases[] = {
		{ "ollama runner", INIT, NONE, true },
		{ "ollama runner", SUBREAPER, NONE, true },
		{ "ollama runner", SHELL, NONE, false },
		{ "ollama runner", SERVER, NONE, false },
		{ "ollama runner", STARTER, NONE, false },
		{ "ollama runner", INIT, ADDRESS, false },
		{ "ollama runner", INIT, NAMESPACE, false },
		{ "ollama runner", INIT, PROGRAM, false },
		{ "ollama runner", INIT, LEADER, false },
		{ "ollama run runner", INIT, NONE, false },
		{ "ollama", INIT, NONE, false },
		{ BUNDLED BLOB "--no-webui --offline", INIT, PROGRAM, true },
		{ BUNDLED BLOB "--no-webui", INIT, NONE, false },
		{ BUNDLED BLOB "--offline", INIT, NONE, false },
		{ BUNDLED "--model /a --no-webui --offline", INIT, NONE,
		    false },
		{ BUNDLED "--no-webui --offline", INIT, NONE, false },
		{ "/usr/bin/llama-server " BLOB "--no-webui --offline", INIT,
		    NONE, false },
	};
	pid_t parents[STARTER + 1] = { 1 }, own, shell, leader, pid;
	struct family family;

	host_reset();
	host_put_proc(1, "cmdline", "init");
	parents[SUBREAPER] = host_spawn(start_session);
	parents[SHELL] = getpid();
	parents[SERVER] = host_spawn(start_session);
	parents[STARTER] = host_spawn(start_session);
	host_put_proc(parents[SERVER], "cmdline", "ollama serve");
	host_put_proc(parents[STARTER], "cmdline", "ollama start");
	host_put_proc(parents[SERVER], "environ", "A=1 OLLAMA_HOST=test:1");
	own = host_spawn(NULL);
	shell = host_spawn_shell();
	leader = host_spawn(start_session);
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		pid = cases[i].difference == PROGRAM ? shell :
		    cases[i].difference == LEADER ? leader : own;
		host_put_stat(pid, 'S', parents[cases[i].parent], 0);
		host_put_proc(pid, "cmdline", cases[i].command);
		host_put_proc(pid, "environ", cases[i].difference == ADDRESS ?
		    "OLLAMA_HOST=test:10" : "OLLAMA_HOST=test:1");
		host.isolated = cases[i].difference == NAMESPACE ? pid : 0;
		family_orphans(&family, parents[SERVER]);
		CU_ASSERT_EQUAL(family.count, cases[i].is_orphan);
		CU_ASSERT_EQUAL(has_member(&family, pid), cases[i].is_orphan);
		host_put_proc(pid, "cmdline", "idle");
	}
	host_put_proc(own, "cmdline", "ollama runner");
	host_put_proc(parents[SERVER], "cmdline", "llama-server");
	family_orphans(&family, parents[SERVER]);
	CU_ASSERT_EQUAL(family.count, 0);
}

static void
runner_is_found_by_model(void)
{
	struct supervised_child runner;
	pid_t server, by_path, by_name;
	struct family family;

	host_reset();
	server = host_spawn_as(1, "ollama serve");
	by_path = host_spawn_as(server, "runner --model /a --draft /b");
	by_name = host_spawn_as(by_path, "runner --model tiny:latest");
	(void)host_spawn_as(1, "runner --model /c");
	family_of(&family, server);
	CU_ASSERT(family.count == 2 && has_member(&family, by_path) &&
	    has_member(&family, by_name));
	CU_ASSERT(family_runner(&runner, server, "/a") == 0 &&
	    runner.pid == by_path);
	CU_ASSERT(family_runner(&runner, server, "tiny") == 0 &&
	    runner.pid == by_name);
	CU_ASSERT_EQUAL(family_runner(&runner, server, "/b"), -ESRCH);
	CU_ASSERT_EQUAL(family_runner(&runner, server, "/c"), -ESRCH);
	CU_ASSERT_EQUAL(family_runner(&runner, 0, "/c"), -ESRCH);
}

static void
session_needs_mark_and_boot(void)
{
	struct supervised_child server;
	struct family family;

	host_reset();
	CU_ASSERT_EQUAL(supervised_of_pid(&server, host_spawn(start_session)),
	    0);
	host_put_proc(host_spawn(NULL), "environ",
	    CHILD_BACKEND_ENVIRONMENT "=one");
	host_put_proc(server.pid, "environ", CHILD_BACKEND_ENVIRONMENT "=one2");
	family_of_session(&family, &server, "one");
	CU_ASSERT_EQUAL(family.count, 0);
	family_of_session(&family, &server, "one2");
	CU_ASSERT(family.count == 1 && has_member(&family, server.pid));
	server.boot[0] = 'x';
	family_of_session(&family, &server, "one2");
	CU_ASSERT_EQUAL(family.count, 0);
}

static void
reused_pid_is_not_killed(void)
{
	struct family family = { .count = 3 };

	host_reset();
	for (size_t i = 0; i < family.count; i++)
		CU_ASSERT_EQUAL_FATAL(supervised_of_pid(&family.members[i],
		    host_spawn(NULL)), 0);
	family.members[1].start_ticks++;
	CU_ASSERT_EQUAL(family_end(&family), 2);
	family.members[1].start_ticks--;
	for (size_t i = 0; i < family.count; i++)
		CU_ASSERT_EQUAL(supervised_lives(&family.members[i]), i == 1);
}

const struct suite_test family_tests[] = {
	{ "only abandoned runners are orphans",
	    only_abandoned_runners_are_orphans },
	{ "a runner is found by its model", runner_is_found_by_model },
	{ "a session needs the mark and the boot",
	    session_needs_mark_and_boot },
	{ "a reused pid is not killed", reused_pid_is_not_killed },
	{ NULL, NULL }
};
