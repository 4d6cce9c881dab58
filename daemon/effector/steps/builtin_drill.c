/*
 * The steps of a drill; see drover-drill(7).  Normally drill.end removes the
 * fault.  The traffic process does so if the effector exits or no step arrives
 * in time, and the next effector does so if that process was killed as well.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "collect/process_table.h"
#include "config/key_file.h"
#include "effector/builtin.h"
#include "effector/rights/server_user.h"
#include "effector/server/occupant.h"
#include "http/http_curl.h"
#include "lib/clock.h"
#include "lib/str.h"
#include "lib/util.h"
#include "replica/model_name.h"
#include "rules/plan.h"

/* The name under which the traffic process is recorded; no backend has it. */
#define TRAFFIC		"@drill"
#define REQUESTS_MAX	4096
/* Requests are sent in bursts, so that the router spreads them. */
#define BURST		4
#define IN_FLIGHT_MAX	64
/* The fault counts as avoided once this many requests in a row are normal. */
#define NORMAL_RUN	8
#define LIMIT_MAX_S	600
#define INJECT_WAIT_MS	300000
#define EXIT_WAIT_MS	30000
/* droverd kills an effector that takes CHILD_STOP_MS to exit. */
#define STOP_WAIT_MS	10000

/* A file that all processes of the drill map.  Times are CLOCK_BOOTTIME. */
static struct drill_record {
	char			fault[8], target[65];
	/* An upgrade must find the members of an abandoned drill in place. */
	char			reserved[65];
	char			cleanup[32];	/* what the cleanup did */
	bool			embeds;		/* the model cannot chat */
	int			limit_s;
	/* The slowest response before the fault; the time between bursts. */
	int64_t			baseline_ms, interval_ms;
	struct supervised_child	effector, victim;
	_Atomic int64_t		injected_ms;	/* 0 before the injection */
	_Atomic int64_t		replaced_ms;	/* a new server listens */
	_Atomic bool		cleaned, stopping, interrupted;
	_Atomic size_t		count, finished, served_by_target;
	struct drill_request {
		int64_t	sent_ms, served_ms;	/* served_ms is 0 if lost */
	}			requests[REQUESTS_MAX];
	char			model[MODEL_ID_BYTES];
} *drill;
static const struct config *config;

/* Map the record.  Fails if it is missing, unless flags has O_CREAT. */
static bool
map_record(const char *directory, int flags)
{
	char path[PLACE_BYTES + 8];
	int fd;

	if (drill != NULL)
		return true;
	str_setf(path, sizeof(path), "%s/drill", directory);
	if ((fd = open(path, O_RDWR | O_CLOEXEC | flags, 0600)) == -1)
		return false;
	/* Allocate the blocks now, so that a full disk cannot cause SIGBUS. */
	if (posix_fallocate(fd, 0, sizeof(*drill)) != 0 || (drill = mmap(NULL,
	    sizeof(*drill), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0)) ==
	    MAP_FAILED)
		drill = NULL;
	close(fd);
	/* Root acts on the record, so no child without root may write to it. */
	if (drill != NULL &&
	    madvise(drill, sizeof(*drill), MADV_DONTFORK) != 0) {
		(void)munmap(drill, sizeof(*drill));
		drill = NULL;
	}
	return drill != NULL;
}

static bool
is_fault(const char *fault)
{
	return strcmp(drill->fault, fault) == 0;
}

/* Return the name that the record uses for a step's fault, or "". */
static const char *
name_fault(int64_t flags)
{
	switch (flags) {
	case STEP_KILL:
		return "kill";
	case STEP_FREEZE:
		return "freeze";
	case STEP_ROUTER:
		return "router";
	default:
		return "";
	}
}

bool
drill_resume(const char *directory)
{
	if (!map_record(directory, 0) || drill->injected_ms == 0 ||
	    drill->cleaned)
		return false;
	if (!is_fault("kill") && supervised_lives(&drill->victim) &&
	    kill(drill->victim.pid, SIGCONT) == 0)
		str_clip(drill->cleanup, sizeof(drill->cleanup),
		    "the drill resumed it");
	return true;
}

void
drill_await_cleanup(void)
{
	int waited_ms;

	for (waited_ms = 0; waited_ms < STOP_WAIT_MS && !drill->cleaned;
	    waited_ms += 10)
		(void)poll(NULL, 0, 10);
}

static pid_t
find_server(const struct step_context *asked,
    const struct config_backend_entry *backend)
{
	pid_t pid = occupant_find(backend).server;
	struct owner_search search;

	/* A program that drover does not know is identified by its unit. */
	if (pid == 0 && owner_find(&search, asked->state_directory, backend))
		return search.server;
	return pid;
}

/* Remove what is left of the fault.  Outside a step, the target is "-". */
static bool
clean_up(const struct step_context *asked)
{
	const struct config_backend_entry *backend;
	struct step_context restart = *asked;
	int lock = builtin_lock(asked), code = STEP_CODE_DONE;
	char target[sizeof(drill->target)], model[sizeof(drill->model)];

	/* Child processes use these, and do not inherit the record. */
	str_set(target, sizeof(target), drill->target);
	str_set(model, sizeof(model), drill->model);
	restart.target = target;
	restart.argument = model;
	if (!drill->cleaned && (strcmp(asked->target, "-") == 0 ||
	    strcmp(asked->argument, "abort") == 0))
		drill->interrupted = true;
	if (drill_resume(asked->directory) && !is_fault("router") &&
	    (backend = builtin_backend(&restart)) != NULL &&
	    find_server(asked, backend) == 0) {
		code = backend_restart(&restart);
		str_clip(drill->cleanup, sizeof(drill->cleanup),
		    "the drill restarted it");
	}
	drill->cleaned = code == STEP_CODE_DONE;
	close(lock);
	return code == STEP_CODE_DONE;
}

/* Return the newest router among the children of our droverd, or 0. */
static pid_t
find_router(void)
{
	char file[48], children[4096], name[HOLDER_NAME_BYTES], *at = children;
	struct process_stat effector = { .parent = 0 };
	pid_t pid, router = 0;

	(void)process_read(drill->effector.pid, &effector);
	str_setf(file, sizeof(file), "task/%d/children", effector.parent);
	(void)process_read_file(effector.parent, file, children,
	    sizeof(children));
	while ((pid = (pid_t)strtol(at, &at, 10)) > 0) {
		holder_name(pid, name);
		if (strcmp(name, "drover-router") == 0)
			router = pid;
	}
	return router;
}

/* Identify the process to signal.  Returns false after printing the reason. */
static bool
find_victim(const struct step_context *asked)
{
	const struct config_backend_entry *backend = NULL;
	struct owner_search search;
	pid_t pid;

	if (!is_fault("router") && (backend = builtin_backend(asked)) == NULL)
		return false;
	if (backend != NULL && is_fault("kill") && !*backend->command &&
	    !owner_find(&search, asked->state_directory, backend))
		return builtin_report(false, "cannot start %s again without a "
		    "container, a command or a unit", asked->target);
	pid = backend == NULL ? find_router() : find_server(asked, backend);
	return (pid > 1 && supervised_of_pid(&drill->victim, pid) == 0) ||
	    builtin_report(false,
	    "cannot identify the process of %s; no process "
	    "was signalled", asked->target);
}

/* The prompts start differently, so that no cache or affinity applies. */
static long
send_request(struct drill_request *request)
{
	char key[KEY_FILE_BYTES], header[KEY_FILE_BYTES + 32], head[4096] = "";
	FILE *stream = fmemopen(head, sizeof(head) - 1, "w");
	json_t *prompt = json_sprintf("%lld: this is a drill. Say OK.",
	    (long long)request->sent_ms), *object;
	json_t *body = drill->embeds ? json_pack("{s:s, s:o}", "model",
	    drill->model, "input", prompt) : json_pack("{s:s, s:i, "
	    "s:[{s:s, s:o}]}", "model", drill->model, "max_tokens", 4,
	    "messages", "role", "user", "content", prompt);
	long status;

	(void)key_file_read(config->healing.drill_key_file, key);
	/* libcurl omits a header that has no value. */
	str_setf(header, sizeof(header), "Authorization:%s%s",
	    key[0] != '\0' ? " Bearer " : "", key);
	status = ask_router(config, drill->embeds ? "/v1/embeddings" :
	    "/v1/chat/completions", header, body,
	    drill->limit_s * 1000L + PLAN_DRILL_GRACE_MS, &object, stream);
	if (stream != NULL)
		fclose(stream);
	str_setf(header, sizeof(header), "Drover-Backend: %s%c", drill->target,
	    is_fault("router") ? '/' : '\r');
	drill->served_by_target += strstr(head, header) != NULL;
	if (status == 200 && object != NULL && ask_error(object)[0] == '\0')
		request->served_ms = clock_ms(CLOCK_BOOTTIME);
	json_decref(object);
	json_decref(body);
	return status;
}

static void *
run_request(void *request)
{
	(void)send_request(request);
	drill->finished++;
	return NULL;
}

/* A service manager can replace a killed server before any fault is opened. */
static void
check_replacement(struct step_context asked)
{
	const struct config_backend_entry *backend;
	pid_t pid;

	asked.target = drill->target;
	if (is_fault("kill") && drill->injected_ms != 0 &&
	    drill->replaced_ms == 0 &&
	    (backend = builtin_backend(&asked)) != NULL &&
	    (pid = find_server(&asked, backend)) > 0 &&
	    pid != drill->victim.pid)
		drill->replaced_ms = clock_ms(CLOCK_BOOTTIME);
}

/* Keep a fixed pace; clients that wait would all end up on a frozen server. */
int
drill_traffic(const struct step_context *asked)
{
	int64_t end_ms = clock_ms(CLOCK_BOOTTIME) + INJECT_WAIT_MS;
	pthread_t thread;
	int polls = 0;

	config = asked->config;
	/* The threads fork, so load NSS and libcurl before they start. */
	server_user_prepare();
	if (!map_record(asked->directory, 0) || http_curl_load() != NULL)
		return STEP_CODE_REFUSED;
	while (!drill->stopping && clock_ms(CLOCK_BOOTTIME) < end_ms &&
	    !supervised_ends(&drill->effector, polls++ % BURST != 0 ? 0 :
	    drill->interval_ms)) {
		if (drill->injected_ms != 0)
			end_ms = drill->injected_ms + drill->limit_s * 1000L +
			    PLAN_DRILL_GRACE_MS;
		if (polls % BURST == 1)
			check_replacement(*asked);
		if (drill->count == REQUESTS_MAX ||
		    drill->count >= drill->finished + IN_FLIGHT_MAX)
			continue;
		drill->requests[drill->count].sent_ms =
		    clock_ms(CLOCK_BOOTTIME);
		if (pthread_create(&thread, NULL, run_request,
		    &drill->requests[drill->count]) == 0 &&
		    pthread_detach(thread) == 0)
			drill->count++;
	}
	if (!drill->stopping)
		(void)clean_up(asked);
	for (polls = 0; drill->finished < drill->count && polls < 100; polls++)
		(void)poll(NULL, 0, 100);
	/* Other threads may still be using the configuration and libcurl. */
	_exit(STEP_CODE_DONE);
}

/* Wait for the traffic process to exit.  Returns true if it still runs. */
static bool
traffic_outlasts(const struct step_context *asked, int64_t wait_ms)
{
	struct supervised_child traffic;

	return supervised_read(asked->directory, TRAFFIC, &traffic) == 0 &&
	    !supervised_ends(&traffic, MIN(wait_ms, EXIT_WAIT_MS));
}

/* Time a few requests, after one that selects the endpoint. */
static long
measure_baseline(void)
{
	struct drill_request request = { .sent_ms = 0 };
	long status = send_request(&request);
	int i;

	drill->embeds = status == 400 || status == 404 || status >= 500;
	for (i = 0, status = 200; i < 3 && status == 200; i++) {
		request.sent_ms = clock_ms(CLOCK_BOOTTIME);
		status = send_request(&request);
		drill->baseline_ms = MAX(drill->baseline_ms,
		    request.served_ms - request.sent_ms);
	}
	drill->interval_ms = MAX(1000, 2 * drill->baseline_ms);
	drill->served_by_target = 0;
	return status;
}

/* The input is the model, the fault as a flag, and the time limit. */
int
drill_begin(const struct step_context *asked)
{
	const char *words[ACT_ARGUMENTS + 1] = { "/proc/self/exe", "--act",
		asked->state_directory, asked->configuration, "drill.traffic",
		"-", "-", "0", "-", "", "0" };
	long status;

	config = asked->config;
	if (!map_record(asked->directory, O_CREAT))
		return builtin_report(STEP_CODE_REFUSED, "cannot write the "
		    "drill's record in %s", asked->state_directory);
	/* An earlier drill may have been abandoned. */
	(void)drill_resume(asked->directory);
	drill->stopping = true;
	(void)traffic_outlasts(asked, EXIT_WAIT_MS);
	memset(drill, 0, sizeof(*drill));
	str_set(drill->target, sizeof(drill->target), asked->target);
	(void)supervised_of_pid(&drill->effector, getppid());
	drill->limit_s = (int)MIN(asked->number, LIMIT_MAX_S);
	str_set(drill->fault, sizeof(drill->fault), name_fault(asked->flags));
	if (str_copy(drill->model, sizeof(drill->model), asked->argument) != 0)
		return builtin_report(STEP_CODE_REFUSED, "invalid model name: "
		    "expected at most %d bytes", MODEL_ID_BYTES - 1);
	if (drill->fault[0] == '\0' || !find_victim(asked))
		return STEP_CODE_REFUSED;
	status = occupant_is_router(config->router.listen) ?
	    measure_baseline() : 0;
	if (status != 200)
		return builtin_report(STEP_CODE_REFUSED,
		    "requests to the router "
		    "fail even without a fault (HTTP %ld); check %s", status,
		    status == 401 || status == 403 ? "healing.drill_key_file" :
		    status == 0 ? "router.listen" : "droverctl requests");
	/* Start the process like a backend, so that it outlives droverd. */
	if (supervised_run(asked->directory, TRAFFIC, (char *const *)words,
	    "/dev/null", &(struct runner){ .changes = false }) != 0 ||
	    !traffic_outlasts(asked, 7 * drill->interval_ms / 2))
		return builtin_report(STEP_CODE_REFUSED,
		    "cannot start traffic");
	return builtin_report(STEP_CODE_DONE,
	    "sending %d requests for %s every "
	    "%.1f s; the target served %zu of the first %zu", BURST,
	    drill->model, (double)drill->interval_ms / 1000,
	    (size_t)drill->served_by_target, (size_t)drill->finished);
}

static int
signal_victim(const struct step_context *asked, char name[HOLDER_NAME_BYTES])
{
	if (!map_record(asked->directory, 0) || drill->cleaned ||
	    !traffic_outlasts(asked, 0))
		return builtin_report(STEP_CODE_REFUSED,
		    "the traffic has stopped; no process was signalled");
	if (!find_victim(asked))
		return STEP_CODE_REFUSED;
	holder_name(drill->victim.pid, name);
	drill->injected_ms = clock_ms(CLOCK_BOOTTIME);
	if (kill(drill->victim.pid, is_fault("kill") ? SIGKILL : SIGSTOP) != 0)
		return builtin_report(STEP_CODE_REFUSED, "cannot signal %s: %s",
		    name, strerror(errno));
	return STEP_CODE_DONE;
}

int
drill_inject(const struct step_context *asked)
{
	struct measurements figures = { .version = "" };
	char name[HOLDER_NAME_BYTES];
	/* The lock keeps a cleanup from overtaking the signal. */
	int lock = builtin_lock(asked);
	int code = signal_victim(asked, name);

	close(lock);
	if (code != STEP_CODE_DONE)
		return code;
	builtin_note("%s %s (pid %d)", is_fault("kill") ? "killed" : "froze",
	    name, (int)drill->victim.pid);
	if (!is_fault("router"))
		return builtin_report(STEP_CODE_DONE, "%s", "");
	if (!supervised_ends(&drill->victim, MIN(drill->limit_s, 45) * 1000L))
		return builtin_report(STEP_CODE_REFUSED,
		    "; not replaced in time");
	measurements_set(&figures, MEASUREMENT_RESTARTED,
	    clock_ms(CLOCK_BOOTTIME) - drill->injected_ms);
	builtin_measure(&figures);
	return builtin_report(STEP_CODE_DONE,
	    "; droverd replaced it after %.1f s",
	    measurements_scale(&figures, MEASUREMENT_RESTARTED, 1000));
}

static int
report_requests(void)
{
	const struct drill_request *request = drill->requests;
	struct measurements figures = { .version = "" };
	size_t lost = 0, delayed = 0, run = 0;
	int64_t normal_ms = 0;
	char restart[48] = "";
	bool slow;

	for (; request < drill->requests + drill->count; request++) {
		slow = request->served_ms - request->sent_ms >
		    BURST * drill->baseline_ms + 1000;
		lost += request->served_ms == 0;
		delayed += slow;
		if (request->sent_ms < drill->injected_ms || run == NORMAL_RUN)
			continue;
		run = request->served_ms == 0 || slow ? 0 : run + 1;
		if (run == 0 && request + 1 < drill->requests + drill->count)
			normal_ms = request[1].sent_ms - drill->injected_ms;
	}
	measurements_set(&figures, MEASUREMENT_REQUESTS, (int64_t)drill->count);
	measurements_set(&figures, MEASUREMENT_LOST, (int64_t)lost);
	measurements_set(&figures, MEASUREMENT_DELAYED, (int64_t)delayed);
	if (run == NORMAL_RUN)
		measurements_set(&figures, MEASUREMENT_AVOIDED, normal_ms);
	if (drill->replaced_ms != 0)
		measurements_set(&figures, MEASUREMENT_RESTARTED,
		    drill->replaced_ms - drill->injected_ms);
	builtin_measure(&figures);
	builtin_note(run == NORMAL_RUN ? "avoided after %.1f s" : "not avoided",
	    (double)normal_ms / 1000);
	if (drill->replaced_ms != 0)
		str_fmt(restart, sizeof(restart), "; restarted after %.1f s",
		    (double)(drill->replaced_ms - drill->injected_ms) / 1000);
	return builtin_report(STEP_CODE_DONE,
	    "%s; %zu of %zu requests lost, %zu "
	    "delayed; %s", restart, lost, (size_t)drill->count, delayed,
	    *drill->cleanup ? drill->cleanup : "no cleanup was needed");
}

/* An undo step has an argument, and succeeds even after an interruption. */
int
drill_end(const struct step_context *asked)
{
	if (!map_record(asked->directory, 0) || !clean_up(asked))
		return STEP_CODE_NOT_NOW;
	/* Leave time for a run of normal requests. */
	(void)traffic_outlasts(asked, 3 * drill->interval_ms);
	drill->stopping = true;
	(void)traffic_outlasts(asked, EXIT_WAIT_MS);
	if (drill->injected_ms == 0)
		return builtin_report(STEP_CODE_DONE, "no fault was injected");
	if (!drill->interrupted)
		return report_requests();
	return builtin_report(asked->argument[0] != '\0' ? STEP_CODE_DONE :
	    STEP_CODE_REFUSED, "the drill was interrupted, and the fault was "
	    "removed");
}
