/* Starts and restarts backends from their command, unit or container. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include <drover/rows.h>

#include "collect/process_table.h"
#include "config/backend_kind.h"
#include "effector/builtin.h"
#include "effector/rights/server_store.h"
#include "effector/server/container.h"
#include "effector/server/unit.h"
#include "effector/spread_status.h"
#include "http/http_url.h"
#include "lib/clock.h"
#include "lib/str.h"
#include "net/dial.h"
#include "net/resolve.h"
#include "process/command_line.h"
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
/* Time in which an engine notices that a container has exited. */
#define ENGINE_LAG_MS	1000
#define CONNECT_MS	1000	/* for each address */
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
is_named(const struct step_context *asked, const char *backend)
{
	const char *name = strchr(asked->target, '/');
	char node[64], target[TARGET_BYTES];

	if (name != NULL && strcmp(backend, name + 1) == 0)
		return true;
	config_node_name(asked->config, node);
	target_of_backend(target, node, backend);
	return strcmp(target, asked->target) == 0;
}

static bool
is_record_of_target(const struct owner_record *record, const void *asked)
{
	return is_named(asked, record->backend);
}

static const struct config_backend_entry *
find_backend(const struct step_context *asked)
{
	char directory[PLACE_BYTES];
	struct owner_record record;
	size_t i;

	for (i = 0; i < asked->config->backend_count; i++)
		if (is_named(asked, asked->config->backends[i].name))
			return &asked->config->backends[i];
	if (asked->config->backend_count == 0 &&
	    owner_open_directory(asked->state_directory, directory) == 0 &&
	    owner_record_find(&record, directory, is_record_of_target, asked))
		return owner_make_backend(record.backend, record.url);
	return NULL;
}

/* The URL of a server without an owner is known only from the core's table. */
const struct config_backend_entry *
builtin_server(const struct step_context *asked)
{
	const struct config_backend_entry *backend = NULL;
	struct drover_backend_row *rows = NULL;
	char target[TARGET_BYTES];
	int64_t count = 0;

	if (asked->config->backend_count == 0)
		rows = builtin_copy_table(asked, "backend", sizeof(*rows),
		    &count);
	for (int64_t i = 0; rows != NULL && i < count; i++) {
		target_of_backend(target, rows[i].node, rows[i].name);
		if (strcmp(target, asked->target) == 0)
			backend = owner_resolve_backend(asked->config,
			    asked->state_directory, rows[i].name, rows[i].url);
	}
	free(rows);
	return backend != NULL ? backend : builtin_backend(asked);
}

const struct config_backend_entry *
builtin_backend(const struct step_context *asked)
{
	const struct config_backend_entry *backend = find_backend(asked);

	if (backend == NULL)
		(void)builtin_report(0, "%s is not a configured backend",
		    asked->target);
	return backend;
}

int
builtin_lock(const struct step_context *asked)
{
	int lock = open(asked->directory, O_RDONLY | O_CLOEXEC);

	(void)flock(lock, LOCK_EX);
	return lock;
}

static bool
accepts_connection(const struct resolved *server)
{
	int fd = dial_any(server->addresses, server->count,
	    CONNECT_MS * (int64_t)server->count);

	if (fd >= 0)
		close(fd);
	return fd >= 0;
}

static bool
is_blocked(const struct step_context *asked,
    const struct config_backend_entry *backend, char why[SPREAD_STATUS_BYTES])
{
	return backend->spread[0] != '\0' && asked->runtime_directory != NULL &&
	    spread_status_read(asked->runtime_directory, backend->name, why);
}

/* Wait until the port accepts connections.  Health is verified later. */
static bool
wait_listening(const struct step_context *asked,
    const struct config_backend_entry *backend, int64_t until_ms)
{
	struct resolved server;
	struct http_url url;
	struct supervised_child child;
	char why[SPREAD_STATUS_BYTES];
	bool listens = false;
	int blocked = 0;

	if (http_url_parse(&url, backend->url) != 0 ||
	    resolve_host(&server, url.host, url.port) != 0)
		return false;
	while (!listens && blocked < MEMBER_POLLS &&
	    clock_ms(CLOCK_BOOTTIME) < until_ms &&
	    supervised_read(asked->directory, backend->name, &child) == 0 &&
	    supervised_lives(&child)) {
		blocked += is_blocked(asked, backend, why);
		listens = accepts_connection(&server);
		if (!listens)
			(void)poll(NULL, 0, POLL_MS);
	}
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
run_command(const struct step_context *asked, const char *name,
    const char *command, const char *log, const struct runner *runner)
{
	char *words[COMMAND_WORDS_MAX + 1];
	int error = command_split(command, words);

	if (error < 0)
		return error;
	error = transient_run(asked, name, words, log, runner);
	free(words[0]);
	return error;
}

static int
start_as(const struct step_context *asked,
    const struct config_backend_entry *backend, const struct runner *runner,
    bool waits)
{
	char log[4096], as[80] = "", why[SPREAD_STATUS_BYTES];
	char command[KNOB_COMMAND_BYTES];
	int error;

	warn_guessed_user(backend, runner);
	tune_command(asked, backend, command);
	if (runner->changes)
		str_fmt(as, sizeof(as), " as user %s", runner->name);
	str_setf(log, sizeof(log), "%s/%s.log", asked->logs, backend->name);
	error = backend->spread[0] != '\0' ?
	    spread_start_group(asked, backend, log) :
	    run_command(asked, backend->name, command, log, runner);
	if (error != 0)
		return builtin_report(STEP_CODE_REFUSED, "cannot run the "
		    "command of %s%s: %s", backend->name, as, strerror(-error));
	backend_record_url(asked, backend, true);
	if (!waits)
		return STEP_CODE_DONE;
	if (wait_listening(asked, backend, INT64_MAX))
		return builtin_report(STEP_CODE_DONE,
		    "started%s and listening at " "%s", as, backend->url);
	if (is_blocked(asked, backend, why))
		return builtin_report(STEP_CODE_REFUSED, "%s", why);
	return builtin_report(STEP_CODE_REFUSED,
	    "the server exited immediately%s; see %s/backends/%s.log", as,
	    asked->state_directory, backend->name);
}

static int
start(const struct step_context *asked,
    const struct config_backend_entry *backend, bool waits)
{
	struct runner runner;
	int code, error = runner_find(&runner, asked, backend);

	if (error != 0)
		code = builtin_report(STEP_CODE_REFUSED,
		    "cannot start the server "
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
stop_running(const struct step_context *asked,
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
may_restart(const struct step_context *asked,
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
		(void)builtin_report(0,
		    "cannot stop %s (pid %d): it belongs to "
		    "another user", name, (int)occupant.server);
		return false;
	}
	/* A proxy such as nginx keeps its port while the server is down. */
	if (occupant.holder <= 1 ||
	    (!occupant.forwards && holder_is_proxy(occupant.holder)))
		return true;
	holder_name(occupant.holder, name);
	(void)builtin_report(0,
	    "%s (pid %d) has its port, %s, and is not known "
	    "to be the model server; no process was signalled", name,
	    (int)occupant.holder, backend->url);
	return false;
}

static int
restart_command(const struct step_context *asked,
    const struct config_backend_entry *backend, const char *models)
{
	struct supervised_child child;
	int error, code;
	size_t left;

	if (!may_restart(asked, backend))
		return STEP_CODE_REFUSED;
	left = stop_running(asked, backend, &error);
	if (error == -ETIMEDOUT)
		return builtin_report(STEP_CODE_UNKNOWN,
		    "the server did not exit after SIGKILL");
	code = start(asked, backend, true);
	if (code != STEP_CODE_DONE || supervised_read(asked->directory,
	    backend->name, &child) != 0)
		return code;
	kill_orphans(backend, left);
	code = proof_of_backend(backend, &child, models, asked->flags);
	server_store_remember(asked->state_directory, backend, "");
	return code;
}

int
backend_stop_command(const struct step_context *asked,
    const struct config_backend_entry *backend)
{
	int error;

	if (!may_restart(asked, backend))
		return STEP_CODE_REFUSED;
	(void)stop_running(asked, backend, &error);
	return error == 0 ? STEP_CODE_DONE : builtin_report(STEP_CODE_UNKNOWN,
	    "the server did not exit after SIGKILL");
}

int
backend_start_command(const struct step_context *asked,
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

/* Verify the server that a unit has started as "pid". */
static int
verify_process(const struct config_backend_entry *backend, pid_t pid,
    const char *models, int64_t flags)
{
	struct supervised_child child;

	/* If the process is already gone, the child counts as exited. */
	(void)supervised_of_pid(&child, pid);
	return proof_of_backend(backend, pid > 1 ? &child : NULL, models,
	    flags);
}

static int
restart_unit(const struct step_context *asked,
    const struct config_backend_entry *backend, const struct owner *owner,
    const char *models)
{
	char name[OWNER_TEXT_BYTES];
	struct unit_status status;
	int code;

	/* A repair must not depend on writing the tuned values. */
	if (!tune_unit(asked, backend, owner) && asked->tuning)
		return STEP_CODE_REFUSED;
	code = unit_restart(owner);
	if (code != STEP_CODE_DONE)
		return code;
	owner_describe(owner, name);
	(void)unit_read(&status, owner);
	if (status.pid == 0 && status.exit_status != 0)
		return builtin_report(STEP_CODE_REFUSED,
		    "%s exited immediately "
		    "after the restart; see droverctl logs", name);
	builtin_note("restarted %s; ", name);
	kill_orphans(backend, 0);
	return verify_process(backend, status.pid, models, asked->flags);
}

static int
restart_container(const struct config_backend_entry *backend,
    const struct owner *owner, const char *models, int64_t flags)
{
	int code = container_control(owner, "restart");
	struct supervised_child child;
	struct container container;
	bool found, is_visible;

	if (code != STEP_CODE_DONE)
		return code;
	found = container_find(&container, owner);
	is_visible = container.pid > 1 &&
	    supervised_of_pid(&child, container.pid) == 0;
	/* Only the engine knows whether its process has exited or is hidden. */
	if (found && container.pid > 1 && !is_visible) {
		(void)poll(NULL, 0, ENGINE_LAG_MS);
		found = container_find(&container, owner);
	}
	if (!found)
		return builtin_report(STEP_CODE_UNKNOWN, "%s",
		    container.problem);
	if (container.state[0] != '\0')
		return builtin_report(STEP_CODE_REFUSED, "%s after the restart",
		    container.state);
	builtin_note("restarted container %s; ", owner->name);
	return proof_of_backend(backend, is_visible ? &child : NULL, models,
	    flags);
}

/* List the models to reload: those in the step, or else those loaded now. */
static void
find_models(const struct step_context *asked,
    const struct config_backend_entry *backend, char models[PROOF_MODELS])
{
	enum drover_backend_kind kind = backend_kind(backend->kind);

	str_set(models, PROOF_MODELS, asked->argument);
	if (models[0] == '\0' && (kind == DROVER_BACKEND_KIND_UNKNOWN ||
	    backend_traits(kind)->manages_models))
		proof_models(backend, models);
}

int
backend_restart(const struct step_context *asked)
{
	const struct config_backend_entry *backend = builtin_backend(asked);
	char models[PROOF_MODELS];
	struct owner_search search;

	if (backend == NULL)
		return STEP_CODE_REFUSED;
	/* drover-spread loads the file itself, and would not start a server. */
	if (asked->uses_copy && backend->spread[0] != '\0')
		return builtin_report(STEP_CODE_NOT_NOW,
		    "the configuration cannot be read");
	find_models(asked, backend, models);
	if (backend->command[0] != '\0')
		return restart_command(asked, backend, models);
	if (!owner_find(&search, asked->state_directory, backend))
		return builtin_report(STEP_CODE_REFUSED,
		    "cannot restart %s: %s",
		    backend->name, search.problem[0] != '\0' ? search.problem :
		    "configure a container, a command or a unit, or add a "
		    "backend.restart hook");
	if (search.owner.kind == DROVER_REPAIR_UNIT)
		return restart_unit(asked, backend, &search.owner, models);
	return restart_container(backend, &search.owner, models, asked->flags);
}

int
backend_restarted(const struct step_context *asked)
{
	const struct config_backend_entry *backend = find_backend(asked);

	/* The URL of a discovered backend without an owner is not known. */
	return backend == NULL ? STEP_CODE_DONE :
	    proof_of_backend(backend, NULL, asked->argument, asked->flags);
}

/* Check whether the unit has been restarted since the step began. */
static int
probe_unit(const struct step_context *asked, const struct owner *owner)
{
	/* Unlike CLOCK_BOOTTIME, systemd's clock stops during a suspend. */
	int64_t began_ms = clock_ms(CLOCK_MONOTONIC) -
	    (clock_ms(CLOCK_BOOTTIME) - asked->started_ms);
	const char *unit = owner->name;
	struct unit_status status;

	(void)unit_read(&status, owner);
	if (status.active_ms == 0)
		return builtin_report(STEP_CODE_UNKNOWN,
		    "systemd reports no start time for %s", unit);
	if (status.active_ms >= began_ms)
		return builtin_report(STEP_CODE_DONE, "%s was restarted", unit);
	return builtin_report(STEP_CODE_REFUSED, "%s was not restarted", unit);
}

static int
probe_container(const struct step_context *asked, const struct owner *owner)
{
	int64_t began_ms = clock_ms(CLOCK_REALTIME) -
	    (clock_ms(CLOCK_BOOTTIME) - asked->started_ms);
	struct container container;
	bool done;

	if (!container_find(&container, owner))
		return builtin_report(STEP_CODE_UNKNOWN, "%s",
		    container.problem);
	done = container.state[0] == '\0' &&
	    container.started_ns / 1000000 >= began_ms;
	return builtin_report(done ? STEP_CODE_DONE : STEP_CODE_REFUSED,
	    "container %s was %srestarted", owner->name,
	    done ? "" : "not ");
}

int
backend_restart_probe(const struct step_context *asked)
{
	const struct config_backend_entry *backend = builtin_backend(asked);
	struct supervised_child child;
	struct owner_search search;

	if (backend == NULL)
		return STEP_CODE_UNKNOWN;
	if (owner_find(&search, asked->state_directory, backend))
		return search.owner.kind == DROVER_REPAIR_UNIT ?
		    probe_unit(asked, &search.owner) :
		    probe_container(asked, &search.owner);
	if (backend->command[0] == '\0')
		return builtin_report(STEP_CODE_UNKNOWN,
		    "the backend has no command, unit or container");
	if (supervised_read(asked->directory, backend->name, &child) != 0 ||
	    !supervised_is_of_boot(&child) ||
	    child.started_ms < asked->started_ms)
		return builtin_report(STEP_CODE_REFUSED,
		    "the backend was not restarted");
	if (!supervised_lives(&child))
		return builtin_report(STEP_CODE_REFUSED,
		    "the backend was restarted but has exited");
	return builtin_report(STEP_CODE_DONE, "the backend was restarted");
}

/* Record the backend's user for future starts, whether or not it is running. */
static void
record_user(const struct step_context *asked,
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
await_start(const struct step_context *asked,
    const struct config_backend_entry *backend, int64_t began_ms)
{
	struct supervised_child child;
	struct runner runner;
	char as[80] = "";

	if (backend->spread[0] != '\0' ||
	    supervised_read(asked->directory, backend->name, &child) != 0 ||
	    !supervised_is_of_boot(&child) || child.started_ms < began_ms)
		return;
	if (runner_find(&runner, asked, backend) == 0 && runner.changes)
		str_fmt(as, sizeof(as), " as user %s", CLIP(runner.name, 64));
	identity_free(&runner.identity);
	if (wait_listening(asked, backend, began_ms + START_WAIT_MS))
		(void)builtin_report(0, "started%s and listening at %s", as,
		    backend->url);
	else if (!supervised_lives(&child))
		(void)builtin_report(0, "the server exited immediately%s; see "
		    "%s/backends/%s.log", as, asked->state_directory,
		    backend->name);
}

int
backend_start(const struct step_context *asked)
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
	for (i = 0; i < asked->config->backend_count; i++) {
		backend = &asked->config->backends[i];
		await_start(asked, backend, began_ms);
		if (backend->command[0] != '\0')
			server_store_remember(asked->state_directory, backend,
			    "");
	}
	close(lock);
	return STEP_CODE_DONE;
}
