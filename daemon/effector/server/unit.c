#include "effector/server/unit.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "collect/process_table.h"
#include "effector/builtin.h"
#include "effector/rights/parser.h"
#include "lib/clock.h"
#include "lib/file.h"
#include "lib/spawn.h"
#include "lib/str.h"
#include "rules/plan.h"

/*
 * Time allowed for a unit to stop.  This is shorter than the 90 s that systemd
 * waits by default before killing it.
 */
#define GRACE_MS	10000
#define WORDS_MAX	32
#define TOOL_BYTES_MAX	((size_t)8 << 20)
#define STATUS_NOT_RUN	127
#define PROPERTIES	"--property=ActiveEnterTimestampMonotonic," \
	"ActiveExitTimestampMonotonic,ActiveState,ExecMainCode," \
	"ExecMainExitTimestampMonotonic,ExecMainStartTimestampMonotonic," \
	"ExecMainStatus,InactiveExitTimestampMonotonic,Job,LoadState," \
	"MainPID,NRestarts,RestartMode,Result,UnitFileState"

struct tool_call {
	const struct owner	*owner;
	char *const		*argv;
	bool			 shows_output, shows_errors;
};

static int
find_user_manager(const void *context)
{
	const struct owner *owner = context;
	char directory[32];

	if (!owner->of_user)
		return 0;
	str_setf(directory, sizeof(directory), "/run/user/%u", owner->user);
	return setenv("XDG_RUNTIME_DIR", directory, 0) == 0 ? 0 : -errno;
}

/* The exit status of the tool becomes the result of the task. */
static int
execute_tool(void *context, int output)
{
	const struct tool_call *call = context;

	if (find_user_manager(call->owner) == 0 &&
	    (!call->shows_output || dup2(output, STDOUT_FILENO) != -1) &&
	    (!call->shows_errors || dup2(output, STDERR_FILENO) != -1))
		execvp(call->argv[0], call->argv);
	return -STATUS_NOT_RUN;
}

/*
 * The user can trace the tool, so it gets no descriptor of ours.  This process
 * relays its output, and exits with its status.
 */
static void __attribute__((noreturn))
relay_tool(struct tool_call *call, int target, pid_t parent)
{
	struct buf text = { .grows = true };
	struct server_task task = { .run = execute_tool, .context = call,
		.output = &text, .output_max = TOOL_BYTES_MAX };
	struct server_user user;
	int result = -STATUS_NOT_RUN;

	if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent ||
	    dup2(target, STDOUT_FILENO) == -1)
		_exit(STATUS_NOT_RUN);
	/* Otherwise the pipe would never break when its reader has enough. */
	spawn_close_range(STDERR_FILENO + 1, ~0U);
	if (server_user_of_owner(&user, call->owner) == 0)
		result = server_user_run(&user, &task);
	(void)file_write_all(STDOUT_FILENO, text.text, text.length);
	_exit(-result);
}

/* If both streams are wanted, they must have the same destination. */
static pid_t
start_tool(const struct owner *owner, const char *const words[], int output,
    int errors)
{
	const char *all[WORDS_MAX + 2] = { words[0] };
	struct tool_call call = { owner, (char *const *)all,
		output != SPAWN_NULL, errors != SPAWN_NULL };
	pid_t child, parent = getpid();
	size_t count = 1;

	/* The output of a system unit with User= is in that user's journal. */
	if (owner->of_user || strcmp(words[0], "journalctl") != 0)
		all[count++] = owner->of_user ? "--user" : "--system";
	for (size_t i = 1; i < WORDS_MAX && words[i] != NULL; i++)
		all[count++] = words[i];
	if (!owner->of_user || owner->user == geteuid())
		return spawn_program(&(struct spawn_options){
		    .argv = call.argv, .dies_with_parent = true,
		    .prepare = find_user_manager, .context = owner },
		    SPAWN_NULL, output, errors);
	/* Only root can act for another user. */
	if (geteuid() != 0)
		return -EPERM;
	child = fork();
	if (child == 0)
		relay_tool(&call, call.shows_output ? output : STDERR_FILENO,
		    parent);
	return child == -1 ? -errno : child;
}

int
unit_run_tool(const struct owner *owner, const char *const words[],
    char *output, size_t size)
{
	ssize_t length;
	int ends[2];
	pid_t pid;

	if (output == NULL)
		return spawn_wait(start_tool(owner, words, STDOUT_FILENO,
		    STDOUT_FILENO));
	output[0] = '\0';
	if (pipe2(ends, O_CLOEXEC) != 0)
		return -1;
	pid = start_tool(owner, words, ends[1], SPAWN_NULL);
	close(ends[1]);
	length = file_read_all(ends[0], output, size - 1);
	close(ends[0]);
	output[length > 0 ? length : 0] = '\0';
	return spawn_wait(pid);
}

int
unit_control(const struct owner *owner, const char *verb)
{
	return unit_run_tool(owner, (const char *[]){ "systemctl", verb, "--",
	    owner->name, NULL }, NULL, 0);
}

static void
parse_status(void *status, const void *text)
{
	unit_parse(status, text, clock_ms(CLOCK_MONOTONIC));
}

bool
unit_check_status(struct unit_status *status)
{
	parser_fix_flag(&status->killed);
	parser_fix_flag(&status->enabled);
	parser_fix_flag(&status->masked);
	parser_fix_flag(&status->missing);
	parser_fix_flag(&status->has_job);
	if (status->pid >= 0 && status->restarts >= 0 &&
	    status->restarts < INT_MAX && status->active_ms >= 0 &&
	    (unsigned int)status->state <= DROVER_OWNER_STATE_START_LIMIT)
		return true;
	*status = (struct unit_status){ .state = DROVER_OWNER_STATE_UNKNOWN };
	return false;
}

bool
unit_read(struct unit_status *status, const struct owner *owner)
{
	static const char properties[] = PROPERTIES;
	struct supervised_child server;
	char text[2048];

	(void)unit_run_tool(owner, (const char *[]){ "systemctl", "show",
	    properties, "--", owner->name, NULL }, text, sizeof(text));
	*status = (struct unit_status){ .state = DROVER_OWNER_STATE_UNKNOWN };
	if (!parser_run(parse_status, text, status, sizeof(*status)) ||
	    !unit_check_status(status))
		return false;
	/* A frozen server will never finish starting. */
	if (status->state == DROVER_OWNER_STATE_STARTING &&
	    supervised_of_pid(&server, status->pid) == 0 &&
	    supervised_is_stopped(&server))
		status->state = DROVER_OWNER_STATE_RUNNING;
	return status->state != DROVER_OWNER_STATE_UNKNOWN;
}

struct control_input {
	const char	*variable;
	char		 properties[UNIT_CONTROL_BYTES];
	char		 environment[FAMILY_WORDS_BYTES];
	size_t		 length;
};

static void
parse_control(void *controls, const void *context)
{
	const struct control_input *input = context;

	*(bool *)controls = unit_parse_control(input->properties,
	    input->environment, input->length, input->variable);
}

bool
unit_controls_variable(const struct owner *owner, pid_t server,
    const char *variable)
{
	static const char properties[] = "--property=Environment,InvocationID,"
	    "RefuseManualStart,RefuseManualStop";
	struct control_input input = { .variable = variable };
	bool controls = false;

	input.length = process_read_file(server, "environ", input.environment,
	    sizeof(input.environment));
	(void)unit_run_tool(owner, (const char *[]){ "systemctl", "show",
	    properties, "--", owner->name, NULL }, input.properties,
	    sizeof(input.properties));
	(void)parser_run(parse_control, &input, &controls, sizeof(controls));
	parser_fix_flag(&controls);
	return controls;
}

void
unit_describe(const struct unit_status *status, const struct owner *owner,
    char text[OWNER_PROBLEM_BYTES])
{
	static const char *const phrases[] = {
		[DROVER_OWNER_STATE_STARTING] = "is being started by systemd",
		[DROVER_OWNER_STATE_STOPPING] = "is being stopped by systemd",
		[DROVER_OWNER_STATE_STOPPED] = "was stopped on purpose",
		[DROVER_OWNER_STATE_FAILED] = "has failed",
		[DROVER_OWNER_STATE_START_LIMIT] =
		    "has reached systemd's start limit",
	};
	char name[OWNER_TEXT_BYTES], cause[40] = "";

	text[0] = '\0';
	if (phrases[status->state] == NULL)
		return;
	owner_describe(owner, name);
	if (status->exit_status != 0 &&
	    (status->state == DROVER_OWNER_STATE_FAILED ||
	    status->state == DROVER_OWNER_STATE_START_LIMIT))
		str_fmt(cause, sizeof(cause), " (%s %d)", status->killed ?
		    "killed by signal" : "exit status", status->exit_status);
	/* systemd keeps no record of whether such a unit has run. */
	if (status->state == DROVER_OWNER_STATE_STOPPED && !status->enabled)
		str_clip(cause, sizeof(cause), ", or was not started at boot");
	str_fmt(text, OWNER_PROBLEM_BYTES, "%s %s%s", name,
	    phrases[status->state], cause);
}

int
unit_restart(const struct owner *owner)
{
	struct supervised_child child;
	struct unit_status unit;
	int status;
	pid_t pid;

	/* The start limit also applies to requested starts. */
	(void)unit_control(owner, "reset-failed");
	pid = start_tool(owner, (const char *[]){ "systemctl", "restart", "--",
	    owner->name, NULL }, SPAWN_NULL, SPAWN_INHERIT);
	/* A unit that is still stopping is probably hung. */
	if (pid > 0 && supervised_of_pid(&child, pid) == 0 &&
	    !supervised_ends(&child, GRACE_MS) && unit_read(&unit, owner) &&
	    unit.state == DROVER_OWNER_STATE_STOPPING)
		(void)unit_run_tool(owner, (const char *[]){ "systemctl",
		    "kill", "-s", "KILL", "--", owner->name, NULL }, NULL, 0);
	status = spawn_wait(pid);
	if (status == STATUS_NOT_RUN)
		return builtin_report(STEP_CODE_REFUSED,
		    "cannot restart %s: systemctl not found", owner->name);
	if (status != 0)
		return builtin_report(STEP_CODE_UNKNOWN,
		    "systemctl restart %s exited with status %d", owner->name,
		    status);
	return STEP_CODE_DONE;
}
