#include "core/tick.h"

#include <assert.h>
#include <libgen.h>
#include <limits.h>
#include <math.h>
#include <string.h>
#include <time.h>

#include <sys/stat.h>

#include "core/core.h"
#include "core/publish/summary.h"
#include "lib/clock.h"
#include "lib/pace.h"
#include "lib/str.h"

/*
 * Interval for measuring drover's own processes.  CPU time is counted in 10 ms
 * ticks, so one second is too short to resolve a load of 0.3 %.
 */
#define PROCESSES_INTERVAL_NS	INT64_C(10000000000)
#define STORES_INTERVAL_NS	INT64_C(10000000000)
/*
 * Limit per call, in case a faulty writer never stops adding events.  It must
 * exceed the size of a ring, so that the first sample reads all old events.
 */
#define EVENTS_MAX		2000
/* The least time between two samples, as for collect.interval. */
#define TICK_MS_MIN		100

static_assert(CONDITION_DISKS_MAX > MODEL_STORES_MAX,
    "each monitored file system needs a condition");

static void
sampler_fired(uv_timer_t *timer)
{
	idle_mode_begin_tick(timer->data);
	core_tick(timer->data);
	idle_mode_end_tick(timer->data);
}

void
core_schedule_tick(struct core *core, uint64_t delay_ms)
{
	uv_timer_start(&core->sampler, sampler_fired, delay_ms,
	    core->config->collect.interval_ms);
}

static void
relay_event(struct core *core, const struct drover_event *event)
{
	pace_note(PACE_EVENT);
	(void)publisher_relay(&core->publisher, event);
}

/* Relay the events of other processes, which have already logged them. */
static void
relay_events(struct core *core)
{
	struct drover_event event;
	int i;

	for (i = 0; i < EVENTS_MAX && gpu_reader_event(&core->gpus, &event);
	    i++)
		relay_event(core, &event);
	for (i = 0; i < EVENTS_MAX && router_reader_event(&core->router,
	    &event); i++) {
		relay_event(core, &event);
		if (strcmp(event.kind,
		    event_kind(EVENT_MODELS_CHANGED)->kind) == 0)
			backends_models(&core->backends, event.object +
			    strcspn(event.object, "/") + 1,
			    &core->models_listed);
	}
}

static void
on_router_event(uv_fs_event_t *watch, const char *name, int events, int status)
{
	(void)events;
	(void)status;
	/* core.seg can be in the same directory. */
	if (name == NULL || strcmp(name, "router.seg") != 0)
		return;
	pace_note(PACE_USE);
	relay_events(watch->data);
	show_requests(watch->data);
}

void
core_tick_soon(struct core *core)
{
	int64_t since_ms = clock_ms(CLOCK_BOOTTIME) -
	    core->sample.boottime_ns / 1000000;

	core_schedule_tick(core, since_ms < TICK_MS_MIN ?
	    (uint64_t)(TICK_MS_MIN - since_ms) : 0);
}

/* A pull responds only when its model is published, so tick early. */
static void
on_models_listed(uv_async_t *async)
{
	core_tick_soon(async->data);
}

/* Without inotify, the router's events are read at the next tick. */
void
core_watch_router(struct core *core)
{
	char path[PATH_MAX];

	str_set(path, sizeof(path), core->router.path);
	uv_async_init(&core->loop, &core->models_listed, on_models_listed);
	uv_fs_event_init(&core->loop, &core->router_watch);
	core->models_listed.data = core->router_watch.data = core;
	(void)uv_fs_event_start(&core->router_watch, on_router_event,
	    dirname(path), 0);
}

static void
sample_processes(struct core *core, uint32_t router_restarts)
{
	/* Relay an exited process's events, then its successor's. */
	relay_events(core);
	gpu_reader_sample(&core->gpus);
	if (router_reader_sample(&core->router, router_restarts) > 0) {
		interrupted_report_exit(&core->router, &core->sink);
		router_rows_record_cut(&core->router);
	}
	relay_events(core);
}

static void
take_sample(struct core *core)
{
	const struct child_status router = processes_status(&core->processes,
	    "router");
	const struct backends_requests requests = { &core->router,
		router.pid > 0 ? router.pid : 0,
		PUBLISHED(core, QUEUE),
		sleep_update_backend, &core->modules.sleep, &core->logs,
		PUBLISHED(core, PLAN), core->name };
	struct sample *sample = &core->sample;
	int64_t start_ns;

	start_ns = clock_ns(CLOCK_MONOTONIC);
	host_collector_sample(core->collector, sample);
	sample->node[NODE_METRIC_sample_cost] =
	    (double)(clock_ns(CLOCK_MONOTONIC) - start_ns) / 1000.0;
	sample_processes(core, router.restarts);
	summary_of_gpus(sample, core->gpus.gpus, core->gpus.count);
	backends_update(&core->backends, &requests, &core->sink);
	gpu_holders_update(&core->gpus, &core->backends);
	summary_of_backends(sample, core->backends.statuses,
	    core->backends.published);
	processes_follow_clock(&core->processes);
	if (sample->boottime_ns - core->processes_measured_ns >=
	    PROCESSES_INTERVAL_NS) {
		processes_measure(&core->processes, sample->boottime_ns);
		core->processes_measured_ns = sample->boottime_ns;
	}
}

static double
file_bytes(const struct core *core, const char *name)
{
	char path[PATH_MAX];
	struct stat status;

	str_setf(path, sizeof(path), "%s/%s", core->options.state_directory,
	    name);
	return stat(path, &status) == 0 ? (double)status.st_blocks * 512 : 0;
}

/* Reading the log directory is too expensive for every tick. */
static void
measure_stores(struct core *core)
{
	const struct shared *shared = &core->shared;
	uint64_t bytes;

	if (core->sizes.measured_ns != 0 && (core->sample.boottime_ns -
	    core->sizes.measured_ns < STORES_INTERVAL_NS ||
	    pace_defers_checks()))
		return;
	core->sizes.measured_ns = core->sample.boottime_ns;
	core->sizes.log_bytes = NAN;
	core->sizes.state_bytes = file_bytes(core, "state.db") +
	    file_bytes(core, "state.db-wal");
	if (shared->consensus != NULL &&
	    consensus_log_bytes(shared->consensus, &bytes) == 0)
		core->sizes.log_bytes = (double)bytes;
}

/* Use the published row, which exists on non-member nodes too. */
static void
check_leftovers(struct core *core)
{
	const struct table_image *image = PUBLISHED(core, NODE);
	const struct drover_node_row *row;

	TABLE_IMAGE_EACH(row, image)
		if (row->here)
			interrupted_report_drain(&core->leftovers, row,
			    &core->router, &core->sink);
}

static void
spread_limits(struct core *core)
{
	const struct shares_tables tables = {
		.nodes = PUBLISHED(core, NODE),
		.keys = PUBLISHED(core, KEY),
		.usage = PUBLISHED(core, USAGE),
		.node = core->name,
		.cut_off = cluster_is_joined(&core->cluster) &&
		    core->cluster.leader[0] == '\0' };

	shares_step(&core->shares, &tables, core->sample.boottime_ns / 1000000);
}

/* Sample first, so that all decisions use current values. */
void
core_tick(struct core *core)
{
	int error;

	take_sample(core);
	modules_sample(&core->modules);
	modules_detect(&core->modules);
	/* The modules have added the remaining model stores to the sample. */
	machine_conditions_update(&core->conditions, &core->sample,
	    &core->sink);
	core->show.enabled = true;
	error = show_name_nodes(core);
	measure_stores(core);
	clock_steps_keep(&core->shared.watched.steps,
	    core->options.state_directory);
	shared_watch(&core->shared);
	cluster_tasks(&core->cluster);
	modules_poll(&core->modules);
	modules_tick(&core->modules);
	spread_limits(core);
	show_all(core, error);
	check_leftovers(core);
	core->cluster.knows = core->cluster.knows || core->backends.known;
	cluster_report_changes(&core->cluster, core->modules.healing.findings);
	core->cluster.published = true;
}
