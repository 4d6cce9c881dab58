#include "parent/supervise.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>

#include "lib/hash.h"
#include "lib/str.h"
#include "lib/util.h"
#include "process/child.h"

#if !__GLIBC_PREREQ(2, 32)
extern const char *const sys_sigabbrev[NSIG];
#define sigabbrev_np(number)	sys_sigabbrev[number]
#endif

#define RULES(first, stable) {						\
	.first_ns = (first) * NS_PER_MS, .last_ns = 30 * NS_PER_S,	\
	.stable_ns = (stable) * NS_PER_S, .absent_ns = 600 * NS_PER_S,	\
	.stop_ns = CHILD_STOP_MS * NS_PER_MS,				\
	.life_ns = CHILD_LIFE_MS * NS_PER_MS,				\
	.late_ns = 2 * NS_PER_S, .jitter = 0.2 }

const struct supervise_rules supervise_rules_default = RULES(250, 60);
const struct supervise_rules supervise_rules_prompt = RULES(10, 10);

/* A process that needs more CPU time than this is looping, not starved. */
#define EXCUSED_CPU_NS	(3 * NS_PER_S)
#define EXCUSED_LIFE_NS	(300 * NS_PER_S)

#define SET_MESSAGE(to, text)	str_clip(to, sizeof(to), text)

static int64_t
jittered(struct supervised *process, int64_t delay_ns)
{
	/* 53 random bits as a number from 0 to 1. */
	double share = (double)(random_draw(&process->random) >> 11) / 0x1p53;

	return (int64_t)((double)delay_ns *
	    (1.0 + process->rules->jitter * (2.0 * share - 1.0)));
}

void
supervise_init(struct supervised *process,
    const struct supervise_rules *rules, uint64_t seed)
{
	memset(process, 0, sizeof(*process));
	process->rules = rules;
	process->state = DROVER_PROCESS_STATE_STOPPED;
	process->wake_ns = SUPERVISE_NEVER;
	process->backoff_ns = rules->first_ns;
	process->random = seed;
}

unsigned int
supervise_start(struct supervised *process)
{
	if (process->running || process->stopping)
		return 0;
	process->wake_ns = SUPERVISE_NEVER;
	return SUPERVISE_START;
}

unsigned int
supervise_started(struct supervised *process, int64_t now_ns)
{
	process->running = true;
	process->state = DROVER_PROCESS_STATE_STARTING;
	process->started_ns = now_ns;
	process->watched = false;
	process->last_message[0] = '\0';
	return SUPERVISE_TELL;
}

static void
back_off(struct supervised *process, int64_t now_ns, bool hopeless)
{
	const struct supervise_rules *rules = process->rules;

	if (hopeless)
		process->backoff_ns = rules->last_ns;
	process->state = DROVER_PROCESS_STATE_BACKOFF;
	process->wake_ns = now_ns + jittered(process, process->backoff_ns);
	process->backoff_ns = MIN(2 * process->backoff_ns, rules->last_ns);
}

unsigned int
supervise_failed(struct supervised *process, int64_t now_ns, const char *why)
{
	process->running = false;
	SET_MESSAGE(process->message, why);
	if (process->stopping)
		process->state = DROVER_PROCESS_STATE_STOPPED;
	else
		back_off(process, now_ns, false);
	return SUPERVISE_TELL;
}

unsigned int
supervise_said(struct supervised *process, enum drover_process_state state,
    const char *message)
{
	SET_MESSAGE(process->last_message, message);
	if (!process->running || process->stopping ||
	    (state != DROVER_PROCESS_STATE_UP &&
	    state != DROVER_PROCESS_STATE_HUNG) || state == process->state)
		return 0;
	process->state = state;
	return SUPERVISE_TELL;
}

void
supervise_lives(struct supervised *process, int64_t now_ns)
{
	if (!process->running || process->stopping ||
	    process->state != DROVER_PROCESS_STATE_UP)
		return;
	process->watched = true;
	process->excused = false;
	process->wake_ns = now_ns + process->rules->life_ns;
}

static const char *
exit_meaning(int code)
{
	switch (code) {
	case CHILD_EXIT_ORDERLY:
		return "exited unexpectedly";
	case CHILD_EXIT_USAGE:
		return "bad arguments";
	case CHILD_EXIT_ABSENT:
		return "nothing to do on this machine";
	case CHILD_EXIT_OUTPUT:
		return "directory or segment unavailable";
	case CHILD_EXIT_HUNG:
		return "hung";
	case CHILD_EXIT_CONFIGURATION:
		return "configuration refused";
	default:
		return "";
	}
}

void
supervise_describe_signal(int status, char text[SUPERVISE_MESSAGE_BYTES])
{
	const char *name = sigabbrev_np(WTERMSIG(status));

	str_fmt(text, SUPERVISE_MESSAGE_BYTES, "killed by signal %d (SIG%s)%s",
	    WTERMSIG(status), name != NULL ? name : "?",
	    WCOREDUMP(status) ? ", core dumped" : "");
}

static void
describe_end(struct supervised *process, int status)
{
	const char *meaning;

	if (WIFSIGNALED(status) && process->watched &&
	    process->state == DROVER_PROCESS_STATE_HUNG) {
		SET_MESSAGE(process->message, process->last_message);
		return;
	}
	if (WIFSIGNALED(status)) {
		supervise_describe_signal(status, process->message);
		return;
	}
	/* Prefer the process's own message to the meaning of its exit code. */
	meaning = process->last_message[0] != '\0' ? process->last_message :
	    exit_meaning(WEXITSTATUS(status));
	str_fmt(process->message, sizeof(process->message), "exit %d%s%.*s",
	    WEXITSTATUS(status), meaning[0] != '\0' ? ": " : "",
	    SUPERVISE_MESSAGE_BYTES - 16, meaning);
}

unsigned int
supervise_ended(struct supervised *process, int64_t now_ns, int status)
{
	int code = WIFEXITED(status) ? WEXITSTATUS(status) : -1;

	process->running = false;
	process->wake_ns = SUPERVISE_NEVER;
	if (process->stopping) {
		process->state = DROVER_PROCESS_STATE_STOPPED;
		return SUPERVISE_TELL;
	}
	describe_end(process, status);
	if (code == CHILD_EXIT_ABSENT) {
		/* This is not a failure, so omit the exit code. */
		SET_MESSAGE(process->message, process->last_message[0] != '\0' ?
		    process->last_message : exit_meaning(code));
		process->state = DROVER_PROCESS_STATE_ABSENT;
		process->wake_ns = now_ns + process->rules->absent_ns;
		return SUPERVISE_TELL;
	}
	if (now_ns - process->started_ns >= process->rules->stable_ns)
		process->backoff_ns = process->rules->first_ns;
	back_off(process, now_ns,
	    code == CHILD_EXIT_USAGE || code == CHILD_EXIT_CONFIGURATION);
	return SUPERVISE_TELL;
}

unsigned int
supervise_reload(struct supervised *process)
{
	if (process->running)
		return process->stopping ? 0 : SUPERVISE_RELOAD;
	if (process->state != DROVER_PROCESS_STATE_BACKOFF &&
	    process->state != DROVER_PROCESS_STATE_ABSENT)
		return 0;
	process->backoff_ns = process->rules->first_ns;
	process->wake_ns = INT64_MIN;
	return 0;
}

unsigned int
supervise_stop(struct supervised *process, int64_t now_ns, const char *why)
{
	if (process->stopping)
		return 0;
	process->stopping = true;
	SET_MESSAGE(process->message, why);
	process->wake_ns = SUPERVISE_NEVER;
	if (!process->running) {
		process->state = DROVER_PROCESS_STATE_STOPPED;
		return SUPERVISE_TELL;
	}
	process->wake_ns = now_ns + process->rules->stop_ns;
	return SUPERVISE_TERMINATE;
}

bool
supervise_excuse(struct supervised *process, int64_t now_ns, int64_t cpu_ns)
{
	/* After a pause of the machine, the whole timeout restarts instead. */
	if (process->stopping ||
	    now_ns - process->wake_ns > process->rules->late_ns)
		return false;
	if (!process->excused) {
		process->excused = true;
		process->excused_ns = now_ns;
		process->excused_cpu_ns = cpu_ns;
	}
	if (cpu_ns - process->excused_cpu_ns >= EXCUSED_CPU_NS ||
	    now_ns - process->excused_ns >= EXCUSED_LIFE_NS)
		return false;
	process->wake_ns = now_ns + CHILD_SIGN_MS * NS_PER_MS;
	return true;
}

static unsigned int
handle_missed_heartbeat(struct supervised *process, int64_t late_ns,
    int64_t now_ns)
{
	if (late_ns > process->rules->late_ns) {
		process->wake_ns = now_ns + process->rules->life_ns;
		return 0;
	}
	process->state = DROVER_PROCESS_STATE_HUNG;
	str_fmt(process->last_message, sizeof(process->last_message),
	    "no heartbeat for %d s, killed",
	    (int)(process->rules->life_ns / NS_PER_S));
	return SUPERVISE_KILL | SUPERVISE_TELL;
}

unsigned int
supervise_tick(struct supervised *process, int64_t now_ns)
{
	int64_t wake_ns = process->wake_ns;

	if (now_ns < wake_ns)
		return 0;
	process->wake_ns = SUPERVISE_NEVER;
	if (process->stopping)
		return process->running ? SUPERVISE_KILL : 0;
	if (process->running)
		return handle_missed_heartbeat(process, now_ns - wake_ns,
		    now_ns);
	if (process->state == DROVER_PROCESS_STATE_BACKOFF)
		process->restarts++;
	return SUPERVISE_START;
}
