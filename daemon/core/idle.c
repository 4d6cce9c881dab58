#include "core/idle.h"

#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/inotify.h>
#include <time.h>
#include <unistd.h>

#include "collect/container_clients.h"
#include "config/written.h"
#include "core/core.h"
#include "core/direct/log_watch.h"
#include "core/faults/faults_parts.h"
#include "core/tick.h"
#include "detect/suspicion.h"
#include "lib/clock.h"
#include "lib/hash.h"
#include "lib/pace.h"
#include "lib/util.h"
#include "process/log.h"
#include "text/request_routine.h"
#include "text/request_time.h"

/* A server that uses this much CPU time in a second is not idle. */
#define WORKING_NS	(100 * NS_PER_MS)
/* The router lists a request for at least this long after its end. */
#define LISTED_NS	(2 * NS_PER_S)
/* A desktop alone keeps a GPU busy for a smaller share of the time. */
#define BUSY_PERCENT	50

static bool
is_quiet(const struct core *core)
{
	return quiet_has_lasted(&core->idle.quiet, core->idle.quiet_ms,
	    (int64_t)uv_now(&core->loop));
}

/* Returns true if the next tick should be early. */
static bool
take_signs(struct core *core)
{
	return quiet_note(&core->idle.quiet, pace_take_signs(),
	    (int64_t)uv_now(&core->loop));
}

/* This runs before the loop sleeps, and so after any callback's sign. */
static void
on_prepare(uv_prepare_t *prepare)
{
	struct core *core = prepare->data;

	if (take_signs(core) || (pace_is_idle() && !is_quiet(core)))
		core_tick_soon(core);
}

static bool
follows_logs(const struct core *core)
{
	return pace_is_idle() || quiet_is_watched(&core->idle.quiet,
	    (int64_t)uv_now(&core->loop));
}

static void
on_input(uv_poll_t *poll, int status, int events)
{
	struct core *core = poll->data;
	const struct log_watch *watch = core->modules.bypass.watches;
	struct epoll_event edges[8];
	struct inotify_event seen[16];
	ssize_t length;

	(void)status;
	(void)events;
	(void)epoll_wait(core->idle.epoll, edges, ARRAY_SIZE(edges), 0);
	/* The events of a file have no names, and thus one size. */
	length = read(core->idle.readers, seen, sizeof(seen));
	for (ssize_t i = 0; i < length / (ssize_t)sizeof(seen[0]); i++)
		pace_note(seen[i].mask == IN_ACCESS ? PACE_WATCHER : PACE_READ);
	for (; watch != NULL && follows_logs(core); watch = watch->next)
		if (log_watch_has_news(watch))
			pace_note(PACE_REQUEST);
}

static bool
add_input(const struct idle_mode *idle, int fd, uint32_t flags)
{
	return epoll_ctl(idle->epoll, EPOLL_CTL_ADD, fd,
	    &(struct epoll_event){ .events = EPOLLIN | flags }) == 0;
}

void
idle_mode_start(struct core *core)
{
	struct idle_mode *idle = &core->idle;

	idle->quiet_ms = QUIET_MS;
#ifdef DROVER_TESTS
	/* The time scale must not let other tests meet the idle mode. */
	if (secure_getenv("DROVER_TEST_QUIET_MS") != NULL)
		idle->quiet_ms = atoi(secure_getenv("DROVER_TEST_QUIET_MS"));
#endif
	pace_note(PACE_EVENT);
	uv_prepare_init(&core->loop, &idle->prepare);
	idle->prepare.data = idle->poll.data = core;
	uv_prepare_start(&idle->prepare, on_prepare);
	idle->epoll = epoll_create1(EPOLL_CLOEXEC);
	idle->readers = inotify_init1(IN_CLOEXEC | IN_NONBLOCK);
	if (add_input(idle, idle->readers, 0) &&
	    uv_poll_init(&core->loop, &idle->poll, idle->epoll) == 0)
		uv_poll_start(&idle->poll, UV_READABLE, on_input);
	else
		idle->quiet_ms = INT64_MAX;
}

void
idle_mode_stop(struct core *core)
{
	struct idle_mode *idle = &core->idle;

	pace_set(false, 0);
	if (idle->prepare.data == NULL)
		return;
	uv_close((uv_handle_t *)&idle->prepare, NULL);
	if (idle->poll.type == UV_POLL)
		uv_close((uv_handle_t *)&idle->poll, NULL);
	if (idle->epoll != -1)
		close(idle->epoll);
	if (idle->readers != -1)
		close(idle->readers);
}

static void
add_signs(struct server_signs *signs, const struct backend_entry *entry)
{
	const struct work *work = &entry->work;
	struct tcp_counts tcp = { 0 };

	for (size_t i = 0; i < work->count; i++)
		signs->cpu_ns += clock_cpu_ns(work->members[i].pid);
	/* Capture reports each request by itself. */
	if (entry->hosted || entry->capture.state == SERVER_CAPTURE_READING)
		return;
	(void)netns_count_tcp(work->server != 0 ? work->server : getpid(),
	    &tcp);
	signs->hidden += work->contained ? tcp.established : 0;
	signs->hash = hash_add(hash_add(signs->hash, tcp.accepted),
	    tcp.established);
	/* Any use of the CPU can be a request on an open connection. */
	signs->hash = hash_add(signs->hash, (uint64_t)(work->server != 0 ?
	    clock_cpu_ns(work->server) : clock_ns(CLOCK_MONOTONIC)));
}

static bool
is_running(const struct work *work)
{
	struct process_stat process;

	for (size_t i = 0; i < work->count; i++)
		if (!process_read(work->members[i].pid, &process) ||
		    strchr("TtXZ", process.state) != NULL)
			return false;
	return true;
}

/*
 * Returns false if a server's process has exited or is stopped.  Either takes
 * some CPU time, which is much cheaper to read than the state.
 */
static bool
read_signs(const struct backends *backends, struct server_signs *signs,
    int64_t known_ns)
{
	*signs = (struct server_signs){ .hash = HASH_START };
	for (size_t i = 0; i < backends->published; i++)
		add_signs(signs, backends_get_entry(backends, i));
	for (size_t i = 0; signs->cpu_ns != known_ns &&
	    i < backends->published; i++)
		if (!is_running(&backends_get_entry(backends, i)->work))
			return false;
	return true;
}

/* Check whether a server has a request, or no longer has its listener. */
static bool
have_ports_changed(const struct core *core)
{
	const struct backends *backends = &core->backends;
	struct client_count *counts = calloc(backends->count, sizeof(*counts));
	bool has_changed = false;

	if (counts == NULL)
		return true;
	for (size_t i = 0; i < backends->count; i++)
		backend_watch_clients(backends->entries[i].watch, &counts[i]);
	clients_count(backends->clients, counts, backends->count,
	    MAX(processes_status(&core->processes, "router").pid, 0));
	for (size_t i = 0, shown = 0; i < backends->count; i++)
		if (backends->entries[i].published)
			has_changed |= counts[i].listener_inode !=
			    backends->counts[shown++].listener_inode ||
			    counts[i].waiting + counts[i].answered > 0;
	free(counts);
	return has_changed;
}

void
idle_mode_check_servers(struct core *core)
{
	const struct server_signs before = core->idle.servers;
	struct server_signs *now = &core->idle.servers;

	/* The timers do not count the time for which the machine has slept. */
	if (clock_ns(CLOCK_BOOTTIME) - core->sample.boottime_ns >
	    (PACE_IDLE_MS + MS_PER_S) * NS_PER_MS)
		pace_note(PACE_EVENT);
	if (!read_signs(&core->backends, now, before.cpu_ns))
		pace_note(PACE_EVENT);
	else if (now->hidden > before.hidden ||
	    now->cpu_ns >= before.cpu_ns + WORKING_NS ||
	    (now->hash != before.hash && have_ports_changed(core)))
		pace_note(PACE_USE);
}

static bool
has_findings(const struct faults *faults)
{
	for (size_t i = 0; i < faults->findings.standing_count; i++)
		if (!faults->findings.standing[i].shadow)
			return true;
	for (size_t i = 0; i < faults->looked_count; i++)
		if (faults->looked[i].detect != NULL &&
		    detect_has_suspicion(faults->looked[i].detect))
			return true;
	return false;
}

/* The nodes of a cluster judge each other by the age of their reports. */
static bool
has_work(struct core *core)
{
	const struct drover_fault_row *fault;
	const struct drover_plan_row *plan;

	if (cluster_is_joined(&core->cluster) || !core->backends.known ||
	    core->modules.hosts.backends.count > 0 ||
	    shared_current(&core->shared) == NULL ||
	    has_findings(core->services.faults))
		return true;
	/* Any program's load can crash the machine, so record its readings. */
	for (size_t i = 0; i < core->gpus.count; i++)
		if (core->gpus.gpus[i].value[DEVICE_METRIC_busy] >=
		    BUSY_PERCENT)
			return true;
	/* A restart would defer a deadline by the time that is not logged. */
	if (table_image_count(PUBLISHED(core, HOLD)) > 0)
		return true;
	TABLE_IMAGE_EACH(plan, PUBLISHED(core, PLAN))
		if (plan->ended == 0)
			return true;
	TABLE_IMAGE_EACH(fault, PUBLISHED(core, FAULT))
		if (fault->ended == 0)
			return true;
	return false;
}

static void
note_routed_requests(struct core *core)
{
	const struct drover_request_row *request;

	ROUTER_ROWS_EACH_REQUEST(request, &core->router)
		if (request->state == DROVER_REQUEST_STATE_WAITING ||
		    request->state == DROVER_REQUEST_STATE_RUNNING)
			pace_note(PACE_USE);
		else if (llabs(core->sample.wall_ns - request_end_ns(request)) <
		    LISTED_NS && !request_is_routine(request))
			pace_note(request->state == DROVER_REQUEST_STATE_DONE ?
			    PACE_USE : PACE_EVENT);
}

/* The history would repeat a nonzero rate until the next slow tick. */
static bool
has_rates(struct core *core)
{
	const struct drover_queue_row *queue;

	TABLE_IMAGE_EACH(queue, PUBLISHED(core, QUEUE))
		if (queue->request_rate > 0 || queue->token_rate > 0)
			return true;
	for (size_t i = 0; i < core->backends.published; i++)
		for (size_t count = 0; count < BACKEND_COUNTS; count++)
			if (core->backends.statuses[i].rate[count] > 0)
				return true;
	return false;
}

void
idle_mode_begin_tick(struct core *core)
{
	int64_t pause_ms = (int64_t)(uv_now(&core->loop) -
	    core->idle.ticked_ms);

	core->idle.ticked_ms = uv_now(&core->loop);
	if (pace_is_idle())
		pace_set(true, MAX(MIN(pause_ms, PACE_IDLE_MS) - MS_PER_S / 2,
		    0) / MS_PER_S * MS_PER_S);
}

/*
 * The other processes learn of the end only after the tick.  Otherwise, a busy
 * GPU's power could count for the idle time before it.
 */
void
idle_mode_end_tick(struct core *core)
{
	const struct reload_text *text = &core->reload.taken;
	const struct log_watch *watch = core->modules.bypass.watches;
	bool was_idle = pace_is_idle();

	/* A segment is replaced when it grows, so renew the watch. */
	if (inotify_add_watch(core->idle.readers, core->publisher.path,
	    IN_OPEN | IN_ACCESS) == -1 || has_work(core))
		pace_note(PACE_EVENT);
	note_routed_requests(core);
	core->idle.quiet.has_rates = has_rates(core);
	(void)take_signs(core);
	if (is_quiet(core) && (!read_signs(&core->backends, &core->idle.servers,
	    INT64_MIN) || (!was_idle &&
	    config_is_written(text->text, text->length, "collect.interval"))))
		core->idle.quiet.active_ms = (int64_t)uv_now(&core->loop);
	pace_set(is_quiet(core), 0);
	if (pace_is_idle() != was_idle) {
		log_debug("the idle mode has %s", was_idle ? "ended" :
		    "started");
		(void)child_report_idle(!was_idle);
	}
	if (pace_is_idle())
		core_schedule_tick(core, (uint64_t)pace_delay_ms(
		    (int64_t)uv_now(&core->loop), PACE_IDLE_MS, 0));
	/* Only the tick reads a log, so its input must be edge-triggered. */
	for (; watch != NULL && follows_logs(core); watch = watch->next)
		if (watch->stream.is_open)
			(void)add_input(&core->idle, watch->stream.socket,
			    EPOLLET);
}
