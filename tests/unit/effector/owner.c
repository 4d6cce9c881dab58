/* Test how control groups and the properties of units are interpreted. */
#include <unistd.h>

#include "effector/builtin.h"
#include "effector/server/unit.h"
#include "lib/file.h"
#include "lib/util.h"
#include "tests/unit/scratch.h"
#include "tests/unit/suite.h"

#define HALF	"0123456789abcdef0123456789abcdef"
#define ID	HALF HALF
#define USER	"/user.slice/user-1000.slice/user@1000.service"
#define TIMES(start, left, exited)					\
	"ExecMainStartTimestampMonotonic=" #start "\n"			\
	"ActiveExitTimestampMonotonic=" #left "\n"			\
	"ExecMainExitTimestampMonotonic=" #exited "\n"
#define RESUMED(us)	"InactiveExitTimestampMonotonic=" #us "\n"
#define RESTARTS(count)	"ActiveState=failed\nNRestarts=" #count "\n"

static void
groups_name_their_owner(void)
{
	static const struct {
		const char	*path, *owner, *socket;
	} cases[] = {
		{ "/system.slice/ollama.service", "ollama.service", "" },
		{ "/system.slice/system-a.slice/a@b\\x2dc.service",
		    "a@b\\x2dc.service", "" },
		{ "/system.slice/a.service/ssh.service", "a.service", "" },
		{ "/system.slice/a.service/docker/" ID, "a.service", "" },
		{ "/system.slice/a.service/libpod-payload-" ID, "a.service",
		    "" },
		{ USER "/system.slice/ssh.service", "ssh.service of user 1000",
		    "" },
		{ USER "/user@0.service/a.service",
		    "user@0.service of user 1000", "" },
		{ "/system.slice/docker-" ID ".scope", ID, "/run/docker.sock" },
		{ "/docker/" ID, ID, "/run/docker.sock" },
		{ "/machine.slice/libpod-" ID ".scope/container", ID,
		    "/run/podman/podman.sock" },
		{ USER "/user.slice/docker-" ID ".scope", ID " of user 1000",
		    "/run/user/1000/docker.sock" },
	};
	char name[OWNER_TEXT_BYTES];
	struct owner_group group;
	size_t i;

	for (i = 0; i < ARRAY_SIZE(cases); i++) {
		CU_ASSERT_TRUE(owner_group_parse(&group, cases[i].path));
		owner_describe(&group.owner, name);
		CU_ASSERT_STRING_EQUAL(name, cases[i].owner);
		CU_ASSERT_STRING_EQUAL(group.owner.socket, cases[i].socket);
	}
}

static void
other_groups_have_no_owner(void)
{
	static const char *const paths[] = { "", "/", "/init.scope",
		"/user.slice/user-1000.slice/session-3.scope",
		(USER), (USER "/init.scope"),
		(USER "/app.slice/tmux-spawn-1.scope"), (USER "/*.service"),
		"/machine.slice/machine-a.scope/system.slice/ollama.service",
		("/machine.slice/libpod-conmon-" ID ".scope"),
		("/kubepods.slice/kubepods-pod1.slice/docker-" ID ".scope"),
		"/../../system.slice/ollama.service", ("/docker/" HALF) };
	struct owner_group group;
	size_t i;

	for (i = 0; i < ARRAY_SIZE(paths); i++)
		CU_ASSERT_FALSE(owner_group_parse(&group, paths[i]));
}

static void
unit_states_are_distinguished(void)
{
	static const struct {
		enum drover_owner_state	 state;
		const char		*text;
	} cases[] = {
#define CASE(state, text)	{ DROVER_OWNER_STATE_##state, text }
		CASE(UNKNOWN, ""),
		CASE(UNKNOWN, "LoadState=not-found\nActiveState=inactive\n"),
		CASE(RUNNING, "ActiveState=active\nMainPID=7\n"),
		CASE(STARTING, "ActiveState=active\nMainPID=7\n"
		    "ActiveEnterTimestampMonotonic=5000000\n"),
		CASE(STARTING, "ActiveState=activating\n"),
		CASE(STARTING, "ActiveState=inactive\nJob=12\n"),
		CASE(STOPPING, "ActiveState=deactivating\nJob=12\n"),
		CASE(STOPPED, "Job=\nActiveState=inactive\n"),
		CASE(STOPPED, "ActiveState=failed\nNRestarts=2\n"
		    TIMES(1, 2, 3)),
		CASE(FAILED, "ActiveState=failed\n" TIMES(1, 3, 2)),
		CASE(FAILED, "ActiveState=failed\n" TIMES(2, 1, 3)),
		CASE(FAILED, "ActiveState=failed\nResult=oom-kill\n"
		    TIMES(1, 2, 3)),
		/* systemd scheduled a restart after the exit, or did not. */
		CASE(START_LIMIT, RESTARTS(1) TIMES(2, 4, 3) RESUMED(5)),
		CASE(FAILED, RESTARTS(9) TIMES(2, 4, 3) RESUMED(1)),
		CASE(FAILED, RESTARTS(9) TIMES(3, 4, 3) RESUMED(3)),
		/* A command of ExecStartPre has failed. */
		CASE(START_LIMIT, RESTARTS(5) RESUMED(5)),
		CASE(FAILED, RESTARTS(4) RESUMED(5)),
		CASE(START_LIMIT, RESTARTS(5) "RestartMode=direct\n"
		    TIMES(2000, 10001000, 10001000) RESUMED(1)),
		CASE(FAILED, RESTARTS(5) "RestartMode=direct\n"
		    TIMES(2000, 10002000, 10002000) RESUMED(1)),
		CASE(START_LIMIT, RESTARTS(5) TIMES(2, 4, 3)),
		CASE(FAILED, RESTARTS(1) TIMES(2, 86400000001, 86400000000)),
		CASE(START_LIMIT, "ActiveState=failed\nResult=start-limit-hit"),
#undef CASE
	};
	struct unit_status status;
	size_t i;

	for (i = 0; i < ARRAY_SIZE(cases); i++) {
		unit_parse(&status, cases[i].text, UNIT_STARTUP_MS);
		CU_ASSERT_EQUAL(status.state, cases[i].state);
	}
}

static void
user_of_running_server_is_recorded(void)
{
	const uid_t own = geteuid(), user = own != 0 ? own : 4001;
	char place[SCRATCH_BYTES], path[SCRATCH_BYTES + 16], line[32] = "";
	const struct step_context context = { .directory = place };

	CU_ASSERT_EQUAL_FATAL(seteuid(user), 0);
	scratch_make(place, "effector-owner");
	runner_seen(&context, owner_make_backend("one", ""), getpid());
	CU_ASSERT_EQUAL_FATAL(seteuid(own), 0);
	snprintf(path, sizeof(path), "%s/users/one", place);
	(void)file_read_line(path, line, sizeof(line));
	CU_ASSERT_EQUAL(strtoul(line, NULL, 10), user);
	scratch_remove(place);
}

static const struct suite_test tests[] = {
	{ "groups name their owner", groups_name_their_owner },
	{ "other groups have no owner", other_groups_have_no_owner },
	{ "unit states are distinguished", unit_states_are_distinguished },
	{ "the user of a running server is recorded",
	    user_of_running_server_is_recorded },
};

SUITE_MAIN("effector-owner", tests)
