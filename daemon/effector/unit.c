#include "effector/unit.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "collect/process_table.h"
#include "effector/builtin.h"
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
#define PROPERTIES	"--property=ActiveEnterTimestampMonotonic," \
	"ActiveExitTimestampMonotonic,ActiveState,ExecMainCode," \
	"ExecMainExitTimestampMonotonic,ExecMainStartTimestampMonotonic," \
	"ExecMainStatus,Job,LoadState,MainPID,NRestarts,Result,UnitFileState"

/* The user must not see droverd's environment, which may contain secrets. */
static int
become_user(const void *context)
{
	const struct owner *owner = context;
	struct process_identity identity;
	char directory[32];
	int error;

	if (!owner->of_user)
		return 0;
	if (owner->user != geteuid()) {
		error = owner_get_identity(owner, &identity);
		if (error != 0)
			return error;
		error = identity_assume(&identity);
		identity_free(&identity);
		if (error != 0)
			return error;
		(void)clearenv();
	}
	snprintf(directory, sizeof(directory), "/run/user/%u", owner->user);
	return setenv("XDG_RUNTIME_DIR", directory, 0) == 0 ? 0 : -errno;
}

static pid_t
start_tool(const struct owner *owner, const char *const words[], int output,
    int errors)
{
	const char *all[WORDS_MAX + 2] = { words[0],
		owner->of_user ? "--user" : "--system" };
	size_t i;

	for (i = 1; i < WORDS_MAX && words[i] != NULL; i++)
		all[i + 1] = words[i];
	return spawn_program(&(struct spawn_options){
	    .argv = (char *const *)all, .dies_with_parent = true,
	    .prepare = become_user, .context = owner }, SPAWN_NULL, output,
	    errors);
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

/* Return the rest of the line "NAME=VALUE", or "". */
static const char *
find_property(const char *text, const char *name)
{
	size_t length = strlen(name);

	while (*text != '\0') {
		if (str_has_prefix(text, name) && text[length] == '=')
			return text + length + 1;
		text += strcspn(text, "\n");
		text += strspn(text, "\n");
	}
	return "";
}

static int64_t
get_number(const char *text, const char *name)
{
	return strtoll(find_property(text, name), NULL, 10);
}

static bool
is_one_of(const char *text, const char *name, const char *values)
{
	const char *value = find_property(text, name);

	return str_lists_word(values, value, strcspn(value, "\n"));
}

/*
 * A unit also fails if its server does not exit cleanly on "systemctl stop".
 * In that case the unit left the active state before the server exited.
 */
static bool
failed_while_stopping(const char *text)
{
	int64_t left_us = get_number(text, "ActiveExitTimestampMonotonic");

	return left_us > get_number(text, "ExecMainStartTimestampMonotonic") &&
	    left_us < get_number(text, "ExecMainExitTimestampMonotonic") &&
	    !is_one_of(text, "Result", "oom-kill start-limit-hit watchdog");
}

static enum drover_owner_state
classify(const struct unit_status *status, const char *text, int64_t now_ms)
{
	if (is_one_of(text, "ActiveState", "active reloading"))
		return status->pid != 0 &&
		    now_ms - status->active_ms < UNIT_STARTUP_MS ?
		    DROVER_OWNER_STATE_STARTING : DROVER_OWNER_STATE_RUNNING;
	if (is_one_of(text, "ActiveState", "deactivating"))
		return DROVER_OWNER_STATE_STOPPING;
	/* During boot, the unit is inactive while its start job waits. */
	if (is_one_of(text, "ActiveState", "activating") ||
	    get_number(text, "Job") != 0)
		return DROVER_OWNER_STATE_STARTING;
	if (is_one_of(text, "ActiveState", "inactive"))
		return DROVER_OWNER_STATE_STOPPED;
	if (!is_one_of(text, "ActiveState", "failed"))
		return DROVER_OWNER_STATE_UNKNOWN;
	if (is_one_of(text, "LoadState", "masked") ||
	    failed_while_stopping(text))
		return DROVER_OWNER_STATE_STOPPED;
	/* After a crash loop, Result still describes the last exit. */
	return is_one_of(text, "Result", "start-limit-hit") ||
	    status->restarts > 0 ? DROVER_OWNER_STATE_START_LIMIT :
	    DROVER_OWNER_STATE_FAILED;
}

void
unit_parse(struct unit_status *status, const char *text, int64_t now_ms)
{
	*status = (struct unit_status){
		.pid = (pid_t)get_number(text, "MainPID"),
		.restarts = (int)get_number(text, "NRestarts"),
		.exit_status = (int)get_number(text, "ExecMainStatus"),
		.killed = get_number(text, "ExecMainCode") > CLD_EXITED,
		.enabled = is_one_of(text, "UnitFileState",
		    "enabled generated"),
		.missing = is_one_of(text, "LoadState", "not-found"),
		.active_ms = get_number(text,
		    "ActiveEnterTimestampMonotonic") / 1000 };
	if (!status->missing)
		status->state = classify(status, text, now_ms);
}

bool
unit_read(struct unit_status *status, const struct owner *owner)
{
	static const char properties[] = PROPERTIES;
	struct supervised_child server;
	char text[2048];

	(void)unit_run_tool(owner, (const char *[]){ "systemctl", "show",
	    properties, "--", owner->name, NULL }, text, sizeof(text));
	unit_parse(status, text, clock_ms(CLOCK_MONOTONIC));
	/* A frozen server will never finish starting. */
	if (status->state == DROVER_OWNER_STATE_STARTING &&
	    supervised_of_pid(&server, status->pid) == 0 &&
	    supervised_is_stopped(&server))
		status->state = DROVER_OWNER_STATE_RUNNING;
	return status->state != DROVER_OWNER_STATE_UNKNOWN;
}

/* Return "NAME=VALUE" from the contents of /proc/PID/environ, or NULL. */
static const char *
find_variable(const char *words, size_t length, const char *name)
{
	const char *word;

	for (word = words; word < words + length; word += strlen(word) + 1)
		if (str_has_prefix(word, name) && word[strlen(name)] == '=')
			return word;
	return NULL;
}

bool
unit_controls_variable(const struct owner *owner, pid_t server,
    const char *variable)
{
	static const char properties[] = "--property=Environment,InvocationID,"
	    "RefuseManualStart,RefuseManualStop";
	char words[FAMILY_WORDS_BYTES], text[8192], settings[sizeof(text)];
	size_t length = process_read_file(server, "environ", words,
	    sizeof(words));
	const char *id = find_variable(words, length, "INVOCATION_ID");
	const char *assignment = find_variable(words, length, variable);

	(void)unit_run_tool(owner, (const char *[]){ "systemctl", "show",
	    properties, "--", owner->name, NULL }, text, sizeof(text));
	if (!is_one_of(text, "RefuseManualStart", "no") ||
	    !is_one_of(text, "RefuseManualStop", "no"))
		return false;
	/* A container or sudo passes on nothing of the unit's environment. */
	if (id == NULL || !is_one_of(text, "InvocationID", strchr(id, '=') + 1))
		return false;
	/* An EnvironmentFile or a script would override a drop-in file too. */
	str_copy(settings, sizeof(settings), find_property(text,
	    "Environment"));
	settings[strcspn(settings, "\n")] = '\0';
	return assignment == NULL ||
	    str_lists_word(settings, assignment, strlen(assignment));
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
		snprintf(cause, sizeof(cause), " (%s %d)", status->killed ?
		    "killed by signal" : "exit status", status->exit_status);
	snprintf(text, OWNER_PROBLEM_BYTES, "%s %.40s%s", name,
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
	if (status == 127)
		return builtin_report(STEP_CODE_REFUSED,
		    "cannot restart %s: systemctl not found", owner->name);
	if (status != 0)
		return builtin_report(STEP_CODE_UNKNOWN,
		    "systemctl restart %s exited with status %d", owner->name,
		    status);
	return STEP_CODE_DONE;
}
