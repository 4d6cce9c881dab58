/* Starts and restarts backends from their command, unit or container. */
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <unistd.h>

#include "collect/process_table.h"
#include "config/backend_kind.h"
#include "effector/builtin.h"
#include "effector/container.h"
#include "effector/spread_status.h"
#include "http/http_url.h"
#include "lib/clock.h"
#include "lib/spawn.h"
#include "lib/str.h"
#include "process/log.h"
#include "rules/plan.h"
#include "rules/target.h"

/*
 * Time allowed for a clean exit.  A process that was stopped by a signal gets
 * less, because it has no work to finish.
 */
#define GRACE_MS	5000
#define GRACE_STOPPED_MS 1000
#define FORWARDER_EXIT_MS 2000
/*
 * Time allowed for a unit to stop.  This is shorter than the 90 s that systemd
 * waits by default before killing it.
 */
#define UNIT_GRACE_MS	10000
/* Polling interval.  No deadline is needed, because the step has a timeout. */
#define POLL_MS		100
/*
 * Number of polls for which a restart waits for the other nodes of a
 * multi-node server.
 */
#define MEMBER_POLLS	150
/* Time for which backend.start waits; some servers need minutes to listen. */
#define START_WAIT_MS	30000

/* Match the target by name, or by the shortened form used for long names. */
static bool
is_named(const struct builtin_case *asked, const char *backend)
{
	const char *name = strchr(asked->target, '/');
	char node[64], target[TARGET_BYTES];

	if (name != NULL && strcmp(backend, name + 1) == 0)
		return true;
	config_node_name(asked->config, node);
	target_of_backend(target, node, backend);
	return strcmp(target, asked->target) == 0;
}

const struct config_backend_entry *
builtin_backend(const struct builtin_case *asked)
{
	size_t i;

	for (i = 0; i < asked->config->backend_count; i++)
		if (is_named(asked, asked->config->backends[i].name))
			return &asked->config->backends[i];
	(void)builtin_say(0, "%s is not a configured backend", asked->target);
	return NULL;
}

int
builtin_lock(const struct builtin_case *asked)
{
	int lock = open(asked->directory, O_RDONLY | O_CLOEXEC);

	(void)flock(lock, LOCK_EX);
	return lock;
}

static bool
accepts_connection(const struct addrinfo *address)
{
	/* Linux also applies this timeout to connect(). */
	const struct timeval timeout = { .tv_sec = 1 };
	int fd = socket(address->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	bool accepts = setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout,
	    sizeof(timeout)) == 0 &&
	    connect(fd, address->ai_addr, address->ai_addrlen) == 0;

	close(fd);
	return accepts;
}

static bool
is_blocked(const struct builtin_case *asked,
    const struct config_backend_entry *backend, char why[SPREAD_STATUS_BYTES])
{
	return backend->spread[0] != '\0' && asked->runtime_directory != NULL &&
	    spread_status_read(asked->runtime_directory, backend->name, why);
}

/* Wait until the port accepts connections.  Health is verified later. */
static bool
wait_listening(const struct builtin_case *asked,
    const struct config_backend_entry *backend, int64_t until_ms)
{
	struct addrinfo *address, hints = { .ai_socktype = SOCK_STREAM };
	struct http_url url;
	struct supervised_child child;
	char why[SPREAD_STATUS_BYTES];
	bool listens = false;
	int blocked = 0;

	if (http_url_parse(&url, backend->url) != 0 ||
	    getaddrinfo(url.host, url.port, &hints, &address) != 0)
		return false;
	while (!listens && blocked < MEMBER_POLLS &&
	    clock_ms(CLOCK_BOOTTIME) < until_ms &&
	    supervised_read(asked->directory, backend->name, &child) == 0 &&
	    supervised_lives(&child)) {
		blocked += is_blocked(asked, backend, why);
		listens = accepts_connection(address);
		if (!listens)
			(void)poll(NULL, 0, POLL_MS);
	}
	freeaddrinfo(address);
	return listens;
}

/* Warn if the server's user was guessed, since that may be unexpected. */
static void
warn_guessed_user(const struct config_backend_entry *backend,
    const struct runner *runner)
{
	if (runner->guessed)
		log_warnx("backend %s: no user is configured, so drover starts "
		    "it as user %s instead of root; set user next to its "
		    "command", backend->name, runner->name);
}

static int
start_as(const struct builtin_case *asked,
    const struct config_backend_entry *backend, const struct runner *runner,
    bool waits)
{
	char log[4096], as[80] = "", why[SPREAD_STATUS_BYTES];
	char command[KNOB_COMMAND_BYTES];
	int error;

	warn_guessed_user(backend, runner);
	tune_command(asked, backend, command);
	if (runner->changes)
		snprintf(as, sizeof(as), " as user %s", runner->name);
	snprintf(log, sizeof(log), "%s/%s.log", asked->logs, backend->name);
	error = backend->spread[0] != '\0' ?
	    spread_start_group(asked, backend, log) :
	    supervised_start(asked->directory, backend->name, command, log,
	    runner);
	if (error != 0)
		return builtin_say(STEP_CODE_REFUSED, "cannot run the "
		    "command of %s%s: %s", backend->name, as, strerror(-error));
	backend_record_url(asked, backend, true);
	if (!waits)
		return STEP_CODE_DONE;
	if (wait_listening(asked, backend, INT64_MAX))
		return builtin_say(STEP_CODE_DONE, "started%s and listening at "
		    "%s", as, backend->url);
	if (is_blocked(asked, backend, why))
		return builtin_say(STEP_CODE_REFUSED, "%s", why);
	return builtin_say(STEP_CODE_REFUSED,
	    "the server exited immediately%s; see %s/backends/%s.log", as,
	    asked->state_directory, backend->name);
}

static int
start(const struct builtin_case *asked,
    const struct config_backend_entry *backend, bool waits)
{
	struct runner runner;
	int code, error = runner_find(&runner, asked, backend);

	if (error != 0)
		code = builtin_say(STEP_CODE_REFUSED, "cannot start the server "
		    "as user %s: %s", backend->user, error == -EPERM ?
		    "droverd is not root" : error == -ENOENT ?
		    "there is no such user" : strerror(-error));
	else
		code = start_as(asked, backend, &runner, waits);
	identity_free(&runner.identity);
	return code;
}

/* Also kill the server's runners, which may survive it and keep memory. */
size_t
backend_stop_child(const struct supervised_child *child, int *error)
{
	struct family family;

	family_of(&family, child->pid);
	*error = supervised_stop(child, supervised_is_stopped(child) ?
	    GRACE_STOPPED_MS : GRACE_MS);
	return family_end(&family);
}

/*
 * Stop the process that drover started, and then any server that is still
 * running at the backend's address.  Returns the number of leftover processes
 * that were killed.
 */
static size_t
stop_running(const struct builtin_case *asked,
    const struct config_backend_entry *backend, int *error)
{
	struct supervised_child child;
	struct family family = { .count = 0 };
	struct occupant occupant;
	size_t left = 0;

	*error = 0;
	if (supervised_read(asked->directory, backend->name, &child) == 0) {
		if (supervised_lives(&child)) {
			runner_seen(asked, backend, child.pid);
			left = backend_stop_child(&child, error);
		}
		family_of_session(&family, &child, backend->name);
		left += family_end(&family);
	}
	if (*error != 0)
		return left;
	occupant = occupant_find(backend);
	if (occupant.server != 0 && kill(occupant.server, 0) == 0 &&
	    supervised_of_pid(&child, occupant.server) == 0)
		left += backend_stop_child(&child, error);
	/* A forwarder releases the port shortly after its container exits. */
	if (occupant.forwards &&
	    supervised_of_pid(&child, occupant.holder) == 0)
		(void)supervised_ends(&child, FORWARDER_EXIT_MS);
	return left;
}

/*
 * Kill orphaned runners.  If drover did not start the previous server, their
 * program and address can only be learned from the new server.
 */
static void
kill_orphans(const struct config_backend_entry *backend, size_t killed)
{
	struct family family;

	family_orphans(&family, occupant_find(backend).server);
	killed += family_end(&family);
	if (killed > 0)
		builtin_note("%zu leftover process%s killed; ", killed,
		    killed == 1 ? "" : "es");
}

/* Check that the server can be stopped, and print the reason if it cannot. */
static bool
may_restart(const struct builtin_case *asked,
    const struct config_backend_entry *backend)
{
	struct supervised_child child;
	char name[HOLDER_NAME_BYTES];
	struct occupant occupant;

	/*
	 * A server that we started may be behind a proxy; stop_running() does
	 * not stop the proxy.
	 */
	if (supervised_read(asked->directory, backend->name, &child) == 0 &&
	    supervised_lives(&child))
		return true;
	occupant = occupant_find(backend);
	if (occupant.server != 0) {
		if (kill(occupant.server, 0) == 0 || errno != EPERM)
			return true;
		holder_name(occupant.server, name);
		(void)builtin_say(0, "cannot stop %s (pid %d): it belongs to "
		    "another user", name, (int)occupant.server);
		return false;
	}
	/* A proxy such as nginx keeps its port while the server is down. */
	if (occupant.holder <= 1 ||
	    (!occupant.forwards && holder_is_proxy(occupant.holder)))
		return true;
	holder_name(occupant.holder, name);
	(void)builtin_say(0, "%s (pid %d) has its port, %s, and is not known "
	    "to be the model server; no process was signalled", name,
	    (int)occupant.holder, backend->url);
	return false;
}

static int
restart_command(const struct builtin_case *asked,
    const struct config_backend_entry *backend, const char *models)
{
	struct supervised_child child;
	int error, code;
	size_t left;

	if (!may_restart(asked, backend))
		return STEP_CODE_REFUSED;
	left = stop_running(asked, backend, &error);
	if (error == -ETIMEDOUT)
		return builtin_say(STEP_CODE_UNKNOWN,
		    "the server did not exit after SIGKILL");
	code = start(asked, backend, true);
	if (code != STEP_CODE_DONE || supervised_read(asked->directory,
	    backend->name, &child) != 0)
		return code;
	kill_orphans(backend, left);
	return proof_of_backend(backend, &child, models);
}

int
backend_stop_command(const struct builtin_case *asked,
    const struct config_backend_entry *backend)
{
	int error;

	if (!may_restart(asked, backend))
		return STEP_CODE_REFUSED;
	(void)stop_running(asked, backend, &error);
	return error == 0 ? STEP_CODE_DONE : builtin_say(STEP_CODE_UNKNOWN,
	    "the server did not exit after SIGKILL");
}

int
backend_start_command(const struct builtin_case *asked,
    const struct config_backend_entry *backend)
{
	int lock = builtin_lock(asked);
	struct supervised_child child;
	int code = STEP_CODE_DONE;

	if (supervised_read(asked->directory, backend->name, &child) != 0 ||
	    !supervised_lives(&child))
		code = start(asked, backend, true);
	close(lock);
	return code;
}

/* Start systemctl for a unit.  The option and its value may be NULL. */
static pid_t
start_systemctl(const char *verb, const char *option, const char *value,
    const char *unit, int output)
{
	const char *words[9] = { "systemctl",
		geteuid() == 0 ? "--system" : "--user", verb, option, value };
	size_t count = option == NULL ? 3 : 5;

	if (strcmp(verb, "show") == 0)
		words[count++] = "--value";
	words[count++] = "--";
	words[count] = unit;
	return spawn_program(&(struct spawn_options){
	    .argv = (char *const *)words }, SPAWN_INHERIT, output,
	    SPAWN_INHERIT);
}

/* Read a property of a unit, or "" if systemctl cannot be run. */
static void
read_property(const char *unit, const char *property, char text[64])
{
	int ends[2];
	ssize_t got;
	pid_t pid;

	text[0] = '\0';
	if (pipe2(ends, O_CLOEXEC) != 0)
		return;
	pid = start_systemctl("show", "-p", property, unit, ends[1]);
	close(ends[1]);
	got = read(ends[0], text, 63);
	(void)spawn_wait(pid);
	close(ends[0]);
	text[got > 0 ? got : 0] = '\0';
}

static int
restart_unit(const struct config_backend_entry *backend, const char *models)
{
	pid_t pid = start_systemctl("restart", NULL, NULL, backend->unit,
	    SPAWN_INHERIT);
	struct supervised_child child;
	char state[64] = "";
	int status;

	if (pid > 0 && supervised_of_pid(&child, pid) == 0 &&
	    !supervised_ends(&child, UNIT_GRACE_MS))
		read_property(backend->unit, "ActiveState", state);
	/* A unit that is still deactivating is probably hung. */
	if (str_has_prefix(state, "deactivating"))
		(void)spawn_wait(start_systemctl("kill", "-s", "KILL",
		    backend->unit, SPAWN_INHERIT));
	status = spawn_wait(pid);
	if (status == 127)
		return builtin_say(STEP_CODE_REFUSED,
		    "cannot restart %s: systemctl not found",
		    backend->unit);
	if (status != 0)
		return builtin_say(STEP_CODE_UNKNOWN,
		    "systemctl restart %s exited with status %d", backend->unit,
		    status);
	kill_orphans(backend, 0);
	return proof_of_backend(backend, NULL, models);
}

static int
restart_container(const struct config_backend_entry *backend,
    const char *models)
{
	int code = container_control(backend, "restart");
	struct supervised_child child;
	struct container container;

	if (code != STEP_CODE_DONE)
		return code;
	if (!container_inspect(&container, backend))
		return builtin_say(STEP_CODE_UNKNOWN, "%s", container.problem);
	if (container.state[0] != '\0')
		return builtin_say(STEP_CODE_REFUSED, "%s after the restart",
		    container.state);
	return proof_of_backend(backend, container.pid > 1 &&
	    supervised_of_pid(&child, container.pid) == 0 ? &child : NULL,
	    models);
}

/* List the models to reload: those in the step, or else those loaded now. */
static void
find_models(const struct builtin_case *asked,
    const struct config_backend_entry *backend, char models[PROOF_MODELS])
{
	enum drover_backend_kind kind = backend_kind(backend->kind);

	str_copy(models, PROOF_MODELS, asked->argument);
	if (models[0] == '\0' && (kind == DROVER_BACKEND_KIND_UNKNOWN ||
	    backend_traits(kind)->manages_models))
		proof_models(backend, models);
}

int
backend_restart(const struct builtin_case *asked)
{
	const struct config_backend_entry *backend = builtin_backend(asked);
	char models[PROOF_MODELS];

	if (backend == NULL)
		return STEP_CODE_REFUSED;
	find_models(asked, backend, models);
	if (backend->command[0] != '\0')
		return restart_command(asked, backend, models);
	if (backend->unit[0] != '\0')
		return restart_unit(backend, models);
	if (backend->container[0] != '\0')
		return restart_container(backend, models);
	return builtin_say(STEP_CODE_REFUSED, "cannot restart %s: configure a "
	    "container, a command or a unit, or add a backend.restart hook",
	    backend->name);
}

int
backend_restarted(const struct builtin_case *asked)
{
	const struct config_backend_entry *backend = builtin_backend(asked);

	/* A discovered backend has no configured address to verify. */
	return backend == NULL ? STEP_CODE_DONE :
	    proof_of_backend(backend, NULL, asked->argument);
}

/* Check whether the unit has been restarted since the step began. */
static int
probe_unit(const struct builtin_case *asked, const char *unit)
{
	char text[64];
	int64_t active_ms;

	read_property(unit, "ActiveEnterTimestampMonotonic", text);
	active_ms = strtoll(text, NULL, 10) / 1000;
	if (active_ms == 0)
		return builtin_say(STEP_CODE_UNKNOWN,
		    "systemd reports no start time for %s", unit);
	if (active_ms >= asked->started_ms)
		return builtin_say(STEP_CODE_DONE, "%s was restarted", unit);
	return builtin_say(STEP_CODE_REFUSED, "%s was not restarted", unit);
}

static int
probe_container(const struct builtin_case *asked,
    const struct config_backend_entry *backend)
{
	int64_t began_ms = clock_ms(CLOCK_REALTIME) -
	    (clock_ms(CLOCK_BOOTTIME) - asked->started_ms);
	struct container container;
	bool done;

	if (!container_inspect(&container, backend))
		return builtin_say(STEP_CODE_UNKNOWN, "%s", container.problem);
	done = container.state[0] == '\0' &&
	    container.started_ns / 1000000 >= began_ms;
	return builtin_say(done ? STEP_CODE_DONE : STEP_CODE_REFUSED,
	    "container %s was %srestarted", backend->container,
	    done ? "" : "not ");
}

int
backend_restart_probe(const struct builtin_case *asked)
{
	const struct config_backend_entry *backend = builtin_backend(asked);
	struct supervised_child child;

	if (backend == NULL)
		return STEP_CODE_UNKNOWN;
	if (backend->command[0] == '\0' && backend->unit[0] != '\0')
		return probe_unit(asked, backend->unit);
	if (backend->command[0] == '\0')
		return backend->container[0] != '\0' ?
		    probe_container(asked, backend) :
		    builtin_say(STEP_CODE_UNKNOWN,
		    "the backend has no command, unit or container");
	if (supervised_read(asked->directory, backend->name, &child) != 0 ||
	    !supervised_is_of_boot(&child) ||
	    child.started_ms < asked->started_ms)
		return builtin_say(STEP_CODE_REFUSED,
		    "the backend was not restarted");
	if (!supervised_lives(&child))
		return builtin_say(STEP_CODE_REFUSED,
		    "the backend was restarted but has exited");
	return builtin_say(STEP_CODE_DONE, "the backend was restarted");
}

/* Record the backend's user for future starts, whether or not it is running. */
static void
record_user(const struct builtin_case *asked,
    const struct config_backend_entry *backend)
{
	struct supervised_child child;
	struct runner runner;

	if (supervised_read(asked->directory, backend->name, &child) == 0 &&
	    supervised_lives(&child)) {
		runner_seen(asked, backend, child.pid);
		backend_record_url(asked, backend, false);
	}
	if (runner_find(&runner, asked, backend) == 0)
		warn_guessed_user(backend, &runner);
	identity_free(&runner.identity);
}

/* Wait for a single-node server that has been started since began_ms. */
static void
await_start(const struct builtin_case *asked,
    const struct config_backend_entry *backend, int64_t began_ms)
{
	struct supervised_child child;

	if (backend->spread[0] != '\0' ||
	    supervised_read(asked->directory, backend->name, &child) != 0 ||
	    !supervised_is_of_boot(&child) || child.started_ms < began_ms)
		return;
	if (wait_listening(asked, backend, began_ms + START_WAIT_MS))
		(void)builtin_say(0, "started and listening at %s",
		    backend->url);
	else if (!supervised_lives(&child))
		(void)builtin_say(0, "the server exited immediately; see "
		    "%s/backends/%s.log", asked->state_directory,
		    backend->name);
}

int
backend_start(const struct builtin_case *asked)
{
	const struct config_backend_entry *backend;
	struct supervised_child child;
	char why[SPREAD_STATUS_BYTES];
	int lock = builtin_lock(asked);
	int64_t began_ms = clock_ms(CLOCK_BOOTTIME);
	size_t i;

	spread_start_member(asked);
	for (i = 0; i < asked->config->backend_count; i++) {
		backend = &asked->config->backends[i];
		if (backend->command[0] == '\0')
			continue;
		/*
		 * Skip a live process, which may not be listening yet.  Retry a
		 * multi-node server that could not start, since the cause may
		 * have been fixed.
		 */
		if ((supervised_read(asked->directory, backend->name,
		    &child) != 0 || ((!supervised_is_of_run(&child) ||
		    is_blocked(asked, backend, why)) &&
		    !supervised_lives(&child))) &&
		    occupant_find_holder(backend->url) == 0)
			(void)start(asked, backend, false);
		else
			record_user(asked, backend);
	}
	/* Wait only now, so that a slow server does not delay the others. */
	for (i = 0; i < asked->config->backend_count; i++)
		await_start(asked, &asked->config->backends[i], began_ms);
	close(lock);
	return STEP_CODE_DONE;
}
