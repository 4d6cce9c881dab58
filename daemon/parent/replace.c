#include "parent/replace.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/spawn.h"
#include "lib/str.h"
#include "lib/util.h"
#include "lib/version.h"
#include "process/log.h"

/*
 * What droverd passes to its successor.  The format is fixed: lines of "socket
 * PORT ADDRESS DESCRIPTOR" and "router PID DESCRIPTOR".
 */
#define ENVIRONMENT	"DROVER_UPGRADE"
#define DELETED		" (deleted)"

static void
start_next(struct replace *replace, int64_t now_ns)
{
	struct process *process = replace->process;

	replace->again = replace->in_progress ||
	    (process->supervised.running &&
	    process->supervised.state != DROVER_PROCESS_STATE_UP);
	if (replace->again)
		return;
	if (!process->supervised.running) {
		replace->required = false;
		replace->retry_s = 0;
		process_act(process, supervise_reload(&process->supervised),
		    now_ns);
		return;
	}
	log_info("%s: starting a replacement for process %ld",
	    process->name, (long)process->pid);
	replace->in_progress = true;
	replace->missed_reload = replace->failed = false;
	process_renew(&replace->next, process);
	replace->next.optional = !replace->required;
	process_act(&replace->next, supervise_start(&replace->next.supervised),
	    now_ns);
	/* If the fork failed, no exit will ever be reported. */
	replace->in_progress = replace->next.supervised.running;
	replace->again = !replace->in_progress;
}

void
replace_begin(struct replace *replace, int64_t now_ns)
{
	replace->required = true;
	start_next(replace, now_ns);
}

/*
 * The old router cannot see when the files outside its sandbox are corrected,
 * so only another attempt can find that out.
 */
static void
note_failure(struct replace *replace, int64_t now_ns)
{
	replace->in_progress = false;
	replace->failed = true;
	replace->retry_s = !replace->next.optional ? 0 :
	    MIN(MAX(2 * replace->retry_s, REPLACE_RETRY_MIN_S),
	    REPLACE_RETRY_MAX_S);
	replace->retry_ns = now_ns + replace->retry_s * NS_PER_S;
}

static void
remove_former(struct replace *replace, size_t index)
{
	process_disconnect(&replace->formers[index]);
	replace->former_count--;
	/* Keep the order, because keep_former() kills the first. */
	for (size_t i = index; i < replace->former_count; i++)
		replace->formers[i] = replace->formers[i + 1];
}

/* Track an old router, which exits at once if its control socket is closed. */
static void
keep_former(struct replace *replace, const struct process *router)
{
	if (replace->former_count == REPLACE_FORMERS_MAX) {
		log_warnx("%s: too many old processes are "
		    "finishing requests, killing process %ld",
		    replace->process->name, (long)replace->formers[0].pid);
		(void)kill(replace->formers[0].pid, SIGKILL);
		remove_former(replace, 0);
	}
	replace->formers[replace->former_count] = *router;
	replace->formers[replace->former_count++].retired = true;
}

/* Track a router that the previous version of droverd started. */
static void
adopt_router(struct replace *replace, pid_t pid, int control)
{
	struct process router;

	process_renew(&router, replace->process);
	router.pid = pid;
	router.control = control;
	router.monitor.sealed = true;
	keep_former(replace, &router);
	replace->adopted = true;
}

/* Do not wait for the exit, because a hung file system may prevent it. */
static void
abandon_next(struct replace *replace, int64_t now_ns)
{
	struct process *next = &replace->next;

	log_warnx("%s: the replacement was not ready within %d s, killing "
	    "process %ld; keeping the old process", next->name,
	    REPLACE_READY_S, (long)next->pid);
	if (next->pid != 0)
		(void)kill(next->pid, SIGKILL);
	process_disconnect(next);
	note_failure(replace, now_ns);
}

void
replace_listen(struct replace *replace, int64_t now_ns)
{
	struct process *process = replace->process;
	bool stopping = process->supervised.stopping;

	for (size_t i = 0; i < replace->former_count; i++)
		process_listen(&replace->formers[i]);
	/* A router that is already starting checks its own confinement. */
	replace->again |= process->asks_replacement && !replace->in_progress;
	process->asks_replacement = false;
	if (!replace->in_progress && !stopping &&
	    process->supervised.state == DROVER_PROCESS_STATE_UP) {
		if (replace->adopted)
			replace_end(replace, CHILD_LEAVE_SIGNAL);
		replace->adopted = false;
		if (replace->again ||
		    (replace->retry_s > 0 && now_ns >= replace->retry_ns))
			start_next(replace, now_ns);
	}
	if (!replace->in_progress)
		return;
	process_listen(&replace->next);
	if (replace->next.supervised.state != DROVER_PROCESS_STATE_UP) {
		if (now_ns - replace->next.supervised.started_ns >=
		    REPLACE_READY_S * NS_PER_S)
			abandon_next(replace, now_ns);
		return;
	}
	if (stopping)
		return;
	replace->in_progress = false;
	replace->required &= replace->again;
	replace->retry_s = 0;
	/* If it is ever restarted, there is no other router to fall back on. */
	replace->next.optional = false;
	if (process->pid != 0)
		keep_former(replace, process);
	replace_end(replace, CHILD_LEAVE_SIGNAL);
	replace->next.supervised.restarts = process->supervised.restarts;
	*process = replace->next;
	process->changed = true;
	if (replace->missed_reload)
		process_act(process, SUPERVISE_RELOAD, now_ns);
}

void
replace_reload(struct replace *replace)
{
	replace->missed_reload = true;
	replace->again |= replace->failed;
}

bool
replace_reaped(struct replace *replace, pid_t pid, int status, int64_t now_ns)
{
	size_t i;

	if (replace->in_progress && replace->next.pid == pid) {
		note_failure(replace, now_ns);
		/* Prevent a restart of the failed replacement. */
		replace->next.supervised.stopping = true;
		process_reaped(&replace->next, now_ns, status);
		log_warnx("%s: the replacement exited before it was ready%s%s; "
		    "keeping the old process", replace->next.name,
		    replace->next.supervised.last_message[0] != '\0' ? ": " :
		    "", replace->next.supervised.last_message);
		return true;
	}
	for (i = 0; i < replace->former_count; i++)
		if (replace->formers[i].pid == pid) {
			process_log_crash(&replace->formers[i], status);
			log_info("%s: old process %ld has exited",
			    replace->process->name, (long)pid);
			remove_former(replace, i);
			return true;
		}
	return false;
}

void
replace_end(struct replace *replace, int number)
{
	size_t i;

	if (replace->in_progress && replace->next.pid != 0)
		(void)kill(replace->next.pid, number);
	for (i = 0; i < replace->former_count; i++)
		(void)kill(replace->formers[i].pid, number);
}

bool
replace_is_over(const struct replace *replace)
{
	return !replace->in_progress && replace->former_count == 0;
}

bool
replace_find_upgrade(char path[PROGRAM_PATH_BYTES])
{
	memset(path, 0, PROGRAM_PATH_BYTES);
	if (readlink("/proc/self/exe", path, PROGRAM_PATH_BYTES - 1) == -1 ||
	    !str_has_suffix(path, DELETED))
		return false;
	path[strlen(path) - strlen(DELETED)] = '\0';
	return access(path, X_OK) == 0;
}

/* Copy a NULL-terminated list with one more word.  Returns NULL on failure. */
static char **
insert_word(char **list, size_t index, char *word)
{
	size_t count = 0;
	char **copy;

	while (list[count] != NULL)
		count++;
	copy = calloc(count + 2, sizeof(*copy));
	if (copy == NULL)
		return NULL;
	for (size_t i = 0; i < count; i++)
		copy[i < index ? i : i + 1] = list[i];
	copy[index] = word;
	return copy;
}

pid_t
replace_check_upgrade(const char *path, char **argv)
{
	char **arguments = insert_word(argv, 1, "-n");
	char **environment = insert_word(environ, 0,
	    REPLACE_CHECK_ENVIRONMENT "=" DROVER_VERSION);
	const struct spawn_options options = { .file = path, .argv = arguments,
		.environment = environment, .unblock_signals = true,
		.dies_with_parent = true };
	pid_t pid = arguments == NULL || environment == NULL ? -ENOMEM :
	    spawn_program(&options, SPAWN_NULL, SPAWN_NULL, SPAWN_INHERIT);

	free(environment);
	free(arguments);
	return pid;
}

/* Keep a descriptor open across exec, and return it. */
static int
keep_open(int fd)
{
	(void)fcntl(fd, F_SETFD, 0);
	return fd;
}

void
replace_execute(const struct replace *replace, const char *path, char **argv)
{
	const struct process *router = replace->process;
	const struct port *ports = router->ports->ports;
	size_t i, j, length;
	char *text;
	FILE *stream = open_memstream(&text, &length);

	if (stream == NULL)
		fatal(1, "cannot upgrade: %s", strerror(errno));
	for (i = 0; i < PORTS; i++)
		for (j = 0; j < ports[i].count; j++)
			fprintf(stream, "socket %zu %s %d\n", i,
			    ports[i].address, keep_open(ports[i].sockets[j]));
	for (i = 0; i < replace->former_count; i++)
		fprintf(stream, "router %d %d\n", replace->formers[i].pid,
		    keep_open(replace->formers[i].control));
	if (router->pid != 0)
		fprintf(stream, "router %d %d\n", router->pid,
		    keep_open(router->control));
	log_flush();
	if (fclose(stream) == 0 && setenv(ENVIRONMENT, text, 1) == 0)
		execv(path, argv);
	fatal(1, "cannot run %s: %s", path, strerror(errno));
}

void
replace_init(struct replace *replace, struct process *router,
    struct ports *ports)
{
	const char *line = getenv(ENVIRONMENT);
	char address[PORT_ADDRESS_BYTES];
	struct port *port;
	unsigned int index;
	int pid, fd;

	replace->process = router;
	for (; line != NULL && *line != '\0'; line = strchr(line + 1, '\n')) {
		if (sscanf(line, " router %d %d", &pid, &fd) == 2 && pid > 1) {
			adopt_router(replace, pid, fd);
		} else if (sscanf(line, " socket %u %127s %d", &index, address,
		    &fd) == 3 && index < PORTS &&
		    ports->ports[index].count < PORT_SOCKETS_MAX) {
			port = &ports->ports[index];
			str_set(port->address, sizeof(port->address), address);
			port->sockets[port->count++] = fd;
		}
	}
	unsetenv(ENVIRONMENT);
}
