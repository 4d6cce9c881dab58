#include "lib/str.h"
#include "lib/util.h"
#include "parent/process.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/clock.h"
#include "lib/clock_step.h"
#include "lib/file.h"
#include "process/launch.h"
#include "process/log.h"
#include "process/program.h"

#define ARGUMENTS_MAX	13
/* Messages read per call, so that one child cannot starve the others. */
#define MESSAGES_MAX	64
#define OPENER_DESCRIPTORS 64

static const struct process entries[PROCESSES] = {
#define PROCESS(word, file, limit, who, help)				\
	{ .name = #word, .program = file, .descriptors = limit, .user = who },
#include "parent/processes.def"
#undef PROCESS
};

const char *
process_state_word(enum drover_process_state state)
{
	static const char *const words[] = {
#define WORD(dictionary, name, value, text)	[value] = text,
		DROVER_DICTIONARY_PROCESS_STATE(WORD)
#undef WORD
	};

	if ((size_t)state >= ARRAY_SIZE(words))
		return "?";
	return words[state];
}

static void
init_supervision(struct process *process, const struct supervise_rules *rules)
{
	uint64_t seed;

	if (getrandom(&seed, sizeof(seed), GRND_NONBLOCK) != sizeof(seed))
		seed = (uint64_t)getpid() << 32 | (uintptr_t)process->name;
	supervise_init(&process->supervised, rules, seed);
}

void
process_init(struct process *process, enum process_index index,
    const struct process_setup *setup)
{
	*process = entries[index];
	process->setup = setup;
	process->control = -1;
	monitor_init(&process->monitor);
	/* Restart the router quickly, because clients are waiting. */
	init_supervision(process, index == PROCESS_router ?
	    &supervise_rules_prompt : &supervise_rules_default);
}

void
process_renew(struct process *process, const struct process *previous)
{
	*process = *previous;
	process->pid = 0;
	process->control = -1;
	monitor_init(&process->monitor);
	init_supervision(process, previous->supervised.rules);
}

static size_t
collect_sockets(const struct ports *ports, int *sockets, char counts[PORTS][8])
{
	size_t count = 0;
	int i;

	for (i = 0; i < PORTS; i++) {
		memcpy(sockets + count, ports->ports[i].sockets,
		    ports->ports[i].count * sizeof(sockets[0]));
		count += ports->ports[i].count;
		str_setf(counts[i], sizeof(counts[i]), "%zu",
		    ports->ports[i].count);
	}
	return count;
}

static bool
reads_lent_files(const struct process *process)
{
	return process->user == ROUTER && process->setup->router_state != NULL;
}

/* Build the common arguments specified in process/child.h. */
static int
add_common_arguments(const struct process *process, char **arguments)
{
	const struct process_setup *setup = process->setup;
	bool lent = reads_lent_files(process);
	const char *configuration = lent ? setup->router_configuration :
	    setup->configuration;
	int count = 0;

	arguments[count++] = (char *)process->program;
	arguments[count++] = (char *)"-r";
	arguments[count++] = (char *)setup->runtime_directory;
	arguments[count++] = (char *)"-s";
	arguments[count++] = (char *)(lent ? setup->router_state :
	    setup->state_directory);
	if (configuration != NULL) {
		arguments[count++] = (char *)"-f";
		arguments[count++] = (char *)configuration;
	}
	return count;
}

/*
 * Only the GPU process gets the kernel log, which has the GPU errors, and the
 * devices' group.  The devices may appear late, so check at each start.
 */
static int
launch_gpu(struct process *process, struct launch_plan plan)
{
	struct process_identity identity;
	int error = identity_copy(&identity, plan.identity);

	if (error == 0)
		error = identity_join_devices(&identity,
		    IDENTITY_NVIDIA_DEVICES);
	plan.identity = &identity;
	plan.input = "/dev/kmsg";
	if (error == 0)
		error = launch(&plan, &process->pid, &process->control);
	identity_free(&identity);
	return error;
}

static int
process_launch(struct process *process, char *path)
{
	int sockets[PORTS * PORT_SOCKETS_MAX + 1], count;
	const struct process_setup *setup = process->setup;
	char *arguments[ARGUMENTS_MAX], counts[PORTS][8];
	struct launch_plan plan = { .sockets = sockets };

	program_path(setup->directory, process->program, path);
	count = add_common_arguments(process, arguments);
	if (process->ports != NULL) {
		plan.socket_count = collect_sockets(process->ports, sockets,
		    counts);
		arguments[count++] = (char *)"-l";
		arguments[count++] = counts[PORT_CLIENTS];
		arguments[count++] = (char *)"-p";
		arguments[count++] = counts[PORT_PEERS];
	}
	if (setup->configuration_copy != NULL &&
	    *setup->configuration_copy >= 0 && !reads_lent_files(process))
		sockets[plan.socket_count++] = *setup->configuration_copy;
	if (process->optional)
		arguments[count++] = (char *)"-o";
	arguments[count] = NULL;
	plan.path = path;
	plan.arguments = arguments;
	plan.identity = setup->identities[process->user];
	plan.descriptors = process->descriptors;
	if (plan.identity != NULL && strcmp(process->name, "gpu") == 0)
		return launch_gpu(process, plan);
	return launch(&plan, &process->pid, &process->control);
}

static void
process_start(struct process *process, int64_t now_ns)
{
	char path[PROGRAM_PATH_BYTES], why[SUPERVISE_MESSAGE_BYTES];
	int error = process_launch(process, path);

	if (error != 0) {
		str_fmt(why, sizeof(why), "cannot fork: %s", strerror(-error));
		process_act(process, supervise_failed(&process->supervised,
		    now_ns, why), now_ns);
		return;
	}
	monitor_init(&process->monitor);
	process->asks_replacement = false;
	process->started_wall_ns = clock_ns(CLOCK_REALTIME);
	process->clock_offset_ns = clock_step_get_offset_ns();
	log_debug("%s: started %s, process %ld", process->name, path,
	    (long)process->pid);
	process_act(process, supervise_started(&process->supervised, now_ns),
	    now_ns);
}

static void
log_change(struct process *process, int64_t now_ns)
{
	const struct supervised *supervised = &process->supervised;

	switch (supervised->state) {
	case DROVER_PROCESS_STATE_UP:
		log_info("%s: up, process %ld", process->name,
		    (long)process->pid);
		process->logged[0] = '\0';
		break;
	case DROVER_PROCESS_STATE_HUNG:
		log_warnx("%s: hung: %s", process->name,
		    supervised->last_message);
		break;
	case DROVER_PROCESS_STATE_BACKOFF:
		log_warnx("%s: %s; starting it again in %.1f s", process->name,
		    supervised->message,
		    (double)(supervised->wake_ns - now_ns) / 1e9);
		break;
	case DROVER_PROCESS_STATE_ABSENT:
		if (strcmp(process->logged, supervised->message) != 0)
			log_info("%s: absent: %s", process->name,
			    supervised->message);
		memcpy(process->logged, supervised->message,
		    sizeof(process->logged));
		break;
	default:
		log_debug("%s: %s", process->name,
		    process_state_word(supervised->state));
	}
}

void
process_signal(const struct process *process, int number)
{
	if (process->pid == 0)
		return;
	/* Also kill the child's process group, if it has created one. */
	if (number == SIGKILL)
		(void)kill(-process->pid, number);
	if (kill(process->pid, number) == -1)
		log_warn("cannot signal %s, process %ld", process->name,
		    (long)process->pid);
}

void
process_act(struct process *process, unsigned int acts, int64_t now_ns)
{
	if ((acts & SUPERVISE_TELL) != 0) {
		process->changed = true;
		process->reported = false;
		log_change(process, now_ns);
	}
	if ((acts & SUPERVISE_START) != 0)
		process_start(process, now_ns);
	if ((acts & SUPERVISE_RELOAD) != 0)
		process_signal(process, SIGHUP);
	if ((acts & SUPERVISE_TERMINATE) != 0) {
		/*
		 * A stopped process could not act on SIGTERM.  Continue it
		 * first, because LeakSanitizer hangs if SIGCONT arrives while
		 * it stops an exiting process.
		 */
		process_signal(process, SIGCONT);
		process_signal(process, SIGTERM);
	}
	if ((acts & SUPERVISE_KILL) != 0) {
		if (process->supervised.stopping)
			log_warnx("%s: hung: did not exit, killing process %ld",
			    process->name, (long)process->pid);
		process_signal(process, SIGKILL);
	}
}

char
process_read_state(const struct process *process)
{
	char path[32], text[64];
	const char *end;

	str_setf(path, sizeof(path), "/proc/%ld/stat", (long)process->pid);
	(void)file_read_text(path, 0, text, sizeof(text));
	end = strrchr(text, ')');
	if (end == NULL || end[1] != ' ')
		return '?';
	return end[2];
}

void
process_excuse(struct process *process, int64_t now_ns)
{
	struct supervised *supervised = &process->supervised;
	int64_t cpu_ns;

	if (process->pid != 0 && now_ns >= supervised->wake_ns &&
	    process_read_state(process) == 'R' &&
	    (cpu_ns = clock_cpu_ns(process->pid)) != -1)
		(void)supervise_excuse(supervised, now_ns, cpu_ns);
}

void
process_disconnect(struct process *process)
{
	if (process->control != -1)
		close(process->control);
	process->control = -1;
	monitor_close(&process->monitor);
}

/* The opener is not supervised.  It exits when its socket is closed or idle. */
static void
start_opener(const struct process *router, int socket)
{
	char path[PROGRAM_PATH_BYTES];
	char *const arguments[] = { (char *)router->program,
		(char *)CHILD_OPENER_ARGUMENT, NULL };
	const struct launch_plan plan = { .path = path, .arguments = arguments,
		.identity = router->setup->identities[ROUTER],
		.descriptors = OPENER_DESCRIPTORS, .sockets = &socket,
		.socket_count = 1 };
	int control;
	pid_t pid;

	program_path(router->setup->directory, router->program, path);
	if (launch(&plan, &pid, &control) == 0)
		close(control);
}

/* Handle a message, and take over its descriptor, which may be -1. */
static void
handle_message(struct process *process, struct child_status *message, int fd)
{
	bool is_router = process->user == ROUTER;

	if (is_router && monitor_accept(&process->monitor, message, fd))
		return;
	if (is_router && message->request == CHILD_REQUEST_OPENER && fd != -1)
		start_opener(process, fd);
	if (fd != -1)
		close(fd);
	if (message->request == CHILD_REQUEST_REPLACEMENT)
		process->asks_replacement = true;
	if (message->request == CHILD_REQUEST_IDLE)
		process->idle_pid = process->pid;
	if (message->request == CHILD_REQUEST_ACTIVE)
		process->idle_pid = 0;
	if (message->request != CHILD_REQUEST_NONE || process->retired)
		return;
	if (message->reload != 0) {
		process->asks_reload = true;
		return;
	}
	message->message[sizeof(message->message) - 1] = '\0';
	if (message->state == DROVER_PROCESS_STATE_UP)
		supervise_lives(&process->supervised,
		    clock_ns(CLOCK_MONOTONIC));
	process_act(process, supervise_said(&process->supervised,
	    message->state, message->message), 0);
}

void
process_listen(struct process *process)
{
	struct child_status message;
	ssize_t length;
	int i, fd;

	monitor_refuse_calls(&process->monitor, process->pid);
	for (i = 0; i < MESSAGES_MAX && process->control != -1; i++) {
		length = child_message_receive(process->control, &message, &fd);
		if (length == sizeof(message)) {
			handle_message(process, &message, fd);
			continue;
		}
		if (fd != -1)
			close(fd);
		if (length == -EAGAIN)
			return;
		if (length <= 0)
			process_disconnect(process);
		else
			log_warnx("%s: received a control message of %zd "
			    "bytes, expected %zu", process->name, length,
			    sizeof(message));
	}
}

void
process_log_crash(const struct process *process, int status)
{
	char text[SUPERVISE_MESSAGE_BYTES];
	int number = WTERMSIG(status);

	/* These signals are the ways in which a process is made to stop. */
	if (!WIFSIGNALED(status) || number == SIGHUP || number == SIGINT ||
	    number == SIGTERM || number == SIGKILL)
		return;
	supervise_describe_signal(status, text);
	log_warnx("%s: %s; process %ld will not be restarted", process->name,
	    text, (long)process->pid);
}

void
process_reaped(struct process *process, int64_t now_ns, int status)
{
	/* Read the child's last message, which may explain why it exited. */
	process_listen(process);
	process_disconnect(process);
	if (process->supervised.stopping)
		process_log_crash(process, status);
	process->pid = 0;
	process_act(process, supervise_ended(&process->supervised, now_ns,
	    status), now_ns);
}

void
process_status(const struct process *process, struct child_status *status)
{
	memset(status, 0, sizeof(*status));
	str_set(status->name, sizeof(status->name), process->name);
	/* A hung process has no exit message yet, so use its last report. */
	memcpy(status->message,
	    process->supervised.state == DROVER_PROCESS_STATE_HUNG ?
	    process->supervised.last_message : process->supervised.message,
	    sizeof(status->message));
	status->started_ns = clock_step_follow_ns(process->started_wall_ns,
	    process->clock_offset_ns);
	status->pid = process->pid;
	status->restarts = process->supervised.restarts;
	status->state = (uint8_t)process->supervised.state;
}
