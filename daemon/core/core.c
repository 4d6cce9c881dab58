#include <errno.h>
#include <limits.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "core/core.h"
#include "core/provider/provider.h"
#include "core/publish/past_events.h"
#include "core/tick.h"
#include "join/settle.h"
#include "lib/clock.h"
#include "lib/pace.h"
#include "lib/str.h"
#include "lib/version.h"
#include "process/grant.h"
#include "process/log.h"
#include "process/memory.h"

#define ANSWERED_MS	30
#define HEARTBEAT_MS	1000
/* Minimum interval between checks for applied entries that are not urgent. */
#define LOOK_MS		SHARED_COMMIT_MS
/* Time allowed for a leadership transfer, out of the parent's CHILD_STOP_MS. */
#define HAND_OVER_MS	3000

static void	core_poll_soon(void *context);

static void
publish_event(struct core *core, enum event_id id,
    enum drover_severity severity, const char *object, const char *text,
    bool members)
{
	struct drover_event event;

	if (severity >= DROVER_SEVERITY_WARNING)
		log_warnx("%s %s: %s", event_kind(id)->kind, object, text);
	else
		log_info("%s %s: %s", event_kind(id)->kind, object, text);
	publisher_event(&core->publisher, id, severity, object, text,
	    clock_ns(CLOCK_REALTIME), &event);
	cluster_report_event(&core->cluster, &event, members);
	pace_note(PACE_EVENT);
}

static void
emit_event(void *context, enum event_id id, const char *object,
    const char *text)
{
	publish_event(context, id, event_kind(id)->severity, object, text,
	    true);
}

/*
 * Emit the event of an applied entry.  Each Raft member emits such events
 * itself, so they are forwarded only to non-member nodes.
 */
static void
emit_graded(void *context, enum event_id id, enum drover_severity severity,
    const char *object, const char *text)
{
	publish_event(context, id, severity, object, text, false);
}

static void
emit_applied(void *context, enum event_id id, const char *object,
    const char *text)
{
	emit_graded(context, id, event_kind(id)->severity, object, text);
}

static void
heart_fired(uv_timer_t *timer)
{
	struct core *core = timer->data;
	uint64_t now_ms = uv_now(timer->loop);

	publisher_heartbeat(&core->publisher);
	if (pace_is_idle()) {
		uv_timer_start(timer, heart_fired, (uint64_t)pace_delay_ms(
		    (int64_t)now_ms, HEARTBEAT_MS, 0), HEARTBEAT_MS);
		idle_mode_check_servers(core);
	}
	/*
	 * Use the elapsed time, so that a stalled core sends a heartbeat as
	 * soon as it resumes.
	 */
	if (now_ms - core->heartbeat_ms + HEARTBEAT_MS <=
	    (pace_is_idle() ? PACE_IDLE_MS : CHILD_SIGN_MS))
		return;
	core->heartbeat_ms = now_ms;
	(void)child_ready();
}

static void
process_changed(struct core *core, const struct child_status *before,
    const struct child_status *status)
{
	char object[48];

	str_fmt(object, sizeof(object), "process/%s", CLIP(status->name, 23));
	if (status->state == before->state)
		return;
	if (status->state == DROVER_PROCESS_STATE_BACKOFF)
		event_emit(&core->sink, EVENT_PROCESS_EXIT, object, "%s",
		    status->message);
	else if (status->state == DROVER_PROCESS_STATE_HUNG)
		event_emit(&core->sink, EVENT_PROCESS_HUNG, object, "%s",
		    status->message);
	else if (status->state == DROVER_PROCESS_STATE_UP &&
	    before->state != DROVER_PROCESS_STATE_UNKNOWN)
		event_emit(&core->sink, EVENT_PROCESS_UP, object,
		    "pid %d", (int)status->pid);
}

static void
control_readable(uv_poll_t *control, int error, int events)
{
	struct core *core = control->data;
	struct child_status before, status;
	int received;

	(void)error;
	(void)events;
	while ((received = child_status_receive(&status)) == 1) {
		if (processes_update(&core->processes, &status, &before) == 0)
			process_changed(core, &before, &status);
		/* Measure a new process at the next tick. */
		core->processes_measured_ns = 0;
	}
	if (received < 0) {
		log_warnx("lost the parent process; exiting");
		uv_poll_stop(control);
		uv_stop(&core->loop);
	}
}

static void
stop_now(uv_timer_t *timer)
{
	uv_stop(timer->loop);
}

static void
transfer_done(void *context, int status)
{
	struct core *core = context;

	(void)status;
	uv_stop(&core->loop);
}

/* A leader transfers its leadership first, to avoid an election timeout. */
static void
stop_requested(uv_signal_t *signal, int number)
{
	struct core *core = signal->data;

	(void)number;
	if (!shared_leads(&core->shared) ||
	    consensus_transfer(core->shared.consensus, 0, transfer_done,
	    core) != 0) {
		uv_stop(&core->loop);
		return;
	}
	uv_timer_start(&core->heart, stop_now, HAND_OVER_MS, 0);
}

/* Called after a reloaded configuration has become active. */
static void
configuration_changed(void *context)
{
	struct core *core = context;
	const struct config *config = core->config;

	log_level_set((enum log_level)config->log.level);
	pace_note(PACE_EVENT);
	core_schedule_tick(core, config->collect.interval_ms);
	backends_pace(&core->backends, config);
	modules_reload(&core->modules);
}

/* Called before a reloaded configuration becomes active. */
static int
prepare_configuration(void *context, const struct config *config,
    char detail[RELOAD_DETAIL_BYTES])
{
	struct core *core = context;

	return api_endpoint_move(&core->modules.api_endpoint, config, detail);
}

/* Ask the parent to reload the other processes, unless SIGHUP has done so. */
static void
configuration_settled(void *context)
{
	const struct core *core = context;

	if (!core->in_sighup)
		(void)child_ask_reload();
}

static void
configuration_undone(void *context)
{
	struct core *core = context;

	audit_add(&core->modules.audit, ENTRY_CONFIG_RELOAD, NULL,
	    "the change was not confirmed in time and was rolled back");
}

static const struct cluster_state *
settings_state(void *context)
{
	const struct core *core = context;

	return shared_current(&core->shared);
}

static void
reload_requested(uv_signal_t *signal, int number)
{
	struct core *core = signal->data;

	(void)number;
	core->in_sighup = true;
	reload_by_signal(core);
	core->in_sighup = false;
}

static void
start_reload(struct core *core, struct reload_text *text)
{
	struct reload_options options = {
		.loop = &core->loop,
		.config = core->config,
		.path = core->options.configuration,
		.directory = core->options.state_directory,
		.sink = &core->sink,
		.state = settings_state,
		.prepare = prepare_configuration,
		.changed = configuration_changed,
		.settled = configuration_settled,
		.undone = configuration_undone,
		.context = core,
	};

	reload_start(&core->reload, &options, text);
}

static const char *
text_or_null(const char *text)
{
	return text[0] == '\0' ? NULL : text;
}

static int
open_collector(struct core *core)
{
	struct host_options options = {
		.root = "",
		.model_store = text_or_null(
		    core->config->collect.model_store),
		.state_directory = core->options.state_directory,
		.sysfs = text_or_null(core->config->collect.sysfs_root),
	};

	host_system(&options, core->system, sizeof(core->system));
	return host_collector_open(&core->collector, &options);
}

/* Log the error and send it to the parent, which shows why the core is down. */
static void
report_startup_error(const char *what, const char *why)
{
	char text[96];

	log_warnx("%s: %s", what, why);
	str_fmt(text, sizeof(text), "%s: %s", CLIP(what, 40), CLIP(why, 50));
	(void)child_report(DROVER_PROCESS_STATE_STOPPED, text);
}

static int
open_segments(struct core *core)
{
	char path[PATH_MAX];
	uint32_t table;
	int error;

	str_setf(core->gpus.path, sizeof(core->gpus.path), "%s/gpu.seg",
	    core->options.runtime_directory);
	(void)grant_segment(core->options.runtime_directory, path,
	    sizeof(path));
	router_reader_init(&core->router, path);
	str_setf(path, sizeof(path), "%s/core.seg",
	    core->options.runtime_directory);
	for (table = 0; table < DROVER_TABLES; table++)
		table_image_init(&core->local_rows[table], table,
		    &segment_core_schema.tables[table]);
	error = report_init(&core->report);
	if (error != 0)
		return error;
	error = publisher_open(&core->publisher, path, core->name);
	if (error != 0)
		report_startup_error(path, error == -EBUSY ?
		    "in use by another core process" : strerror(-error));
	else
		past_events_restore(&core->publisher,
		    core->options.state_directory);
	return error;
}

static void
later_fired(uv_timer_t *timer)
{
	core_poll_soon(timer->data);
}

/* Schedule a check within ms milliseconds.  Does nothing if ms is 0. */
static void
schedule_check(struct core *core, uint64_t ms)
{
	if (ms > 0 && (!uv_is_active((uv_handle_t *)&core->work.later) ||
	    uv_timer_get_due_in(&core->work.later) > ms))
		uv_timer_start(&core->work.later, later_fired, ms, 0);
}

void
core_show_applied(struct core *core)
{
	schedule_check(core, (uint64_t)show_due(core));
}

static void
run_pending_work(uv_check_t *check)
{
	struct core *core = check->data;

	uv_check_stop(&core->work.check);
	uv_idle_stop(&core->work.awake);
	core->work.ran_ms = uv_now(&core->loop);
	reload_settings(&core->reload);
	core_show_applied(core);
	schedule_check(core, (uint64_t)show_send(core));
	/* Start the next task, finding or step without waiting for a tick. */
	cluster_tasks(&core->cluster);
	modules_poll(&core->modules);
}

/* An active idle handle keeps the loop from blocking. */
static void
stay_awake(uv_idle_t *idle)
{
	(void)idle;
}

/* Schedule the pending work for the next iteration of the loop. */
static void
core_poll_soon(void *context)
{
	struct core *core = context;

	uv_check_start(&core->work.check, run_pending_work);
	uv_idle_start(&core->work.awake, stay_awake);
}

/*
 * Schedule the pending work after an entry has been applied.  Within a burst of
 * entries, the work is deferred and batched, unless this node is the leader and
 * the entry may require further proposals.
 */
static void
shared_changed(void *context)
{
	struct core *core = context;
	uint64_t since_ms = uv_now(&core->loop) - core->work.ran_ms;

	if (core->show.due < SHOW_ROWS)
		core->show.due = SHOW_ROWS;
	if (since_ms >= LOOK_MS || (core->show.due > SHOW_ROWS &&
	    shared_leads(&core->shared)))
		core_poll_soon(core);
	else
		schedule_check(core, LOOK_MS - since_ms);
}

static void
shared_forgotten(void *context, const char *why)
{
	struct core *core = context;

	cluster_restart_core(&core->cluster, why);
}

/*
 * No new commands are accepted now.  Wait until the pending ones are answered,
 * because a newly created secret is returned only once.
 */
static void
stop_when_answered(uv_timer_t *timer)
{
	const struct core *core = timer->data;

	if ((core->pending_commands > 0 ||
	    core->cluster.forward.requests != NULL) &&
	    uv_now(timer->loop) < core->cluster.ends_ms)
		uv_timer_start(timer, stop_when_answered, ANSWERED_MS, 0);
	else
		uv_stop(timer->loop);
}

static void
schedule_stop(void *context)
{
	struct core *core = context;

	uv_timer_start(&core->heart, stop_when_answered, ANSWERED_MS, 0);
}

static void
start_cluster(struct core *core)
{
	struct cluster *cluster = &core->cluster;

	cluster->loop = &core->loop;
	cluster->name = core->name;
	cluster->config = core->config;
	cluster->shared = &core->shared;
	cluster->publisher = &core->publisher;
	cluster->report = &core->report;
	cluster->sample = &core->sample;
	cluster->replicas = &core->replicas;
	cluster->tasks = &core->tasks;
	cluster->route = &core->modules.healing.route;
	cluster->faults = core->services.faults;
	cluster->watch = core->modules.healing.reconciler;
	cluster->unusual = &core->modules.detection.anomalies;
	cluster->sink = &core->sink;
	cluster->applied_sink = &core->applied_sink;
	cluster->end = schedule_stop;
	cluster->context = core;
	usage_sync_start(cluster, core->options.state_directory,
	    core->options.runtime_directory);
	cluster_start(cluster);
}

static void
init_pending_work(struct core *core)
{
	uv_check_init(&core->loop, &core->work.check);
	uv_idle_init(&core->loop, &core->work.awake);
	uv_timer_init(&core->loop, &core->work.later);
	core->work.check.data = core;
	core->work.later.data = core;
}

static int
start_modules(struct core *core)
{
	const char *failed = "detectors";
	int error = -ENOMEM;

	core->services = (struct core_services){
		.loop = &core->loop,
		.options = &core->options,
		.config = core->config,
		.name = core->name,
		.sink = &core->sink,
		.poll_soon = core_poll_soon,
		.context = core,
		.collector = core->collector,
		.sample = &core->sample,
		.backends = &core->backends,
		.gpus = &core->gpus,
		.router = &core->router,
		.processes = &core->processes,
		.faults = faults_new(core->name),
		.local_rows = core->local_rows,
		.published = core->publisher.tables,
		.shared = &core->shared,
		.cluster = &core->cluster,
		.healing = &core->modules.healing,
		.hosts = &core->modules.hosts,
		.model_stores = &core->modules.model_stores,
		.offload = &core->modules.offload,
		.direct = &core->modules.direct,
		.change_watch = &core->modules.change_watch,
		.pull_watch = &core->modules.pull_watch,
		.reach = &core->modules.reach,
		.self_check = &core->modules.self_check,
		.sleep = &core->modules.sleep,
		.timings = &core->modules.timings,
	};
	if (core->services.faults != NULL)
		error = modules_start(&core->modules, &core->services, &failed);
	if (error != 0)
		report_startup_error(failed, strerror(-error));
	return error;
}

/* The core continues to monitor even if the shared state is unavailable. */
static void
prepare_shared(struct core *core)
{
	int error;

	leader_tasks_init(&core->tasks, &core->shared, core->name,
	    core_poll_soon, core);
	log_reader_start(&core->logs, &core->loop,
	    core->options.runtime_directory);
	core->shared = (struct shared){
		.loop = &core->loop,
		.directory = core->options.state_directory,
		.node = core->name,
		.sink = &core->sink,
		.applied_sink = &core->applied_sink,
		.changed = shared_changed,
		.row_changed = show_row_changed,
		.forgotten = shared_forgotten,
		.context = core,
	};
	error = shared_start(&core->shared);
	core->shared.published = PUBLISHED(core, FAULT);
	core->shared.published_backends = PUBLISHED(core, BACKEND);
	if (error != 0)
		log_warnx("cannot initialize the shared state: %s",
		    strerror(-error));
	else
		start_cluster(core);
}

/*
 * Publish the first sample before opening the log, which can be slow.  Then
 * run the leader's tasks, so that this node is registered as soon as possible.
 */
static void
publish_and_open_log(struct core *core)
{
	core_tick(core);
	if (core->shared.audit == NULL || !cluster_has_log(&core->cluster))
		return;
	shared_open(&core->shared);
	cluster_tasks(&core->cluster);
}

static void
handle_recorder_status(void *context, enum recorder_response_kind kind,
    int error, const char *text)
{
	struct core *core = context;
	enum event_id id = kind == RECORDER_TELEMETRY ?
	    (error != 0 ? EVENT_TELEMETRY_TROUBLE : EVENT_TELEMETRY_MENDED) :
	    (error != 0 ? EVENT_STORE_TROUBLE : EVENT_STORE_MENDED);

	event_emit(&core->sink, id, "process/recorder", "%s", text);
}

static void
start_signal(struct core *core, uv_signal_t *handle, uv_signal_cb called,
    int number)
{
	uv_signal_init(&core->loop, handle);
	handle->data = core;
	uv_signal_start(handle, called, number);
}

/* Complete a pending join before any state is opened. */
static int
complete_join(struct core *core)
{
	struct settled settled;
	int error = join_settle(core->options.state_directory, &settled);

	if (error != 0)
		report_startup_error("cannot finish joining the cluster",
		    strerror(-error));
	else if (settled.joined)
		log_info("this node has joined its cluster; its standalone "
		    "state is kept%s%s", settled.state[0] != '\0' ? " as " : "",
		    settled.state);
	return error;
}

static int
start_core(struct core *core, struct reload_text *text)
{
	struct api_provider provider;
	int error;

	config_node_name(core->config, core->name);
	error = child_attach(&core->has_parent);
	if (error == 0)
		error = complete_join(core);
	if (error == 0)
		error = open_collector(core);
	if (error == 0)
		error = open_segments(core);
	if (error != 0)
		return error;
	start_signal(core, &core->terminate, stop_requested, SIGTERM);
	start_signal(core, &core->interrupt, stop_requested, SIGINT);
	start_signal(core, &core->hangup, reload_requested, SIGHUP);
	uv_timer_init(&core->loop, &core->sampler);
	uv_timer_init(&core->loop, &core->heart);
	core->sampler.data = core->heart.data = core;
	core_watch_router(core);
	idle_mode_start(core);
	core_schedule_tick(core, core->config->collect.interval_ms);
	uv_timer_start(&core->heart, heart_fired, HEARTBEAT_MS, HEARTBEAT_MS);
	feed_start(&core->feed, &core->loop,
	    core->options.runtime_directory, handle_recorder_status, core);
	error = backends_start(&core->backends, &core->loop, core->config);
	if (error != 0) {
		report_startup_error("backends", strerror(-error));
		return error;
	}
	backends_recall(&core->backends, core->options.state_directory);
	event_emit(&core->sink, EVENT_CORE_START, "process/core",
	    "droverd %s, %s", DROVER_VERSION, core->system);
	start_reload(core, text);
	init_pending_work(core);
	error = start_modules(core);
	if (error != 0)
		return error;
	prepare_shared(core);
	publish_and_open_log(core);
	if (core->reload.found == RELOAD_KEPT_TAKEN)
		audit_add(&core->modules.audit, ENTRY_CONFIG_RELOAD, NULL,
		    "the change was not confirmed before a restart and was "
		    "rolled back");
	provider = provider_of(core);
	api_endpoint_open(&core->modules.api_endpoint, &provider);
	if (core->has_parent) {
		uv_poll_init(&core->loop, &core->control, CHILD_CONTROL_FD);
		core->control.data = core;
		uv_poll_start(&core->control, UV_READABLE | UV_DISCONNECT,
		    control_readable);
	}
	return core->has_parent ? child_ready() : 0;
}

static void
close_handle(void *handle)
{
	if (((uv_handle_t *)handle)->type != UV_UNKNOWN_HANDLE)
		uv_close(handle, NULL);
}

static void
shut_down_core(struct core *core)
{
	uint32_t table;

	idle_mode_stop(core);
	close_handle(&core->sampler);
	close_handle(&core->router_watch);
	close_handle(&core->models_listed);
	close_handle(&core->heart);
	close_handle(&core->control);
	close_handle(&core->terminate);
	close_handle(&core->interrupt);
	close_handle(&core->hangup);
	close_handle(&core->work.check);
	close_handle(&core->work.awake);
	close_handle(&core->work.later);
	feed_stop(&core->feed);
	reload_stop(&core->reload);
	/* The routers keep using the last rows, so those must be complete. */
	core->show.enabled = false;
	modules_stop(&core->modules);
	core->cluster.unusual = NULL;
	/* Stop before the API, so that pending proposals get a response. */
	shared_stop(&core->shared);
	/* Pending container queries refer to the backends. */
	log_reader_stop(&core->logs);
	backends_stop(&core->backends);
	usage_sync_stop(core->cluster.usage);
	api_stop(core->modules.api_endpoint.api);
	cluster_say_goodbye(&core->cluster);
	/* Keep the links up until the log is closed. */
	while (core->shared.consensus != NULL)
		uv_run(&core->loop, UV_RUN_ONCE);
	cluster_stop(&core->cluster);
	uv_run(&core->loop, UV_RUN_DEFAULT);
	uv_loop_close(&core->loop);
	usage_sync_free(core->cluster.usage);
	cluster_free(&core->cluster);
	shared_free(&core->shared);
	modules_free(&core->modules);
	faults_free(core->services.faults);
	reload_free(&core->reload);
	feed_free(&core->feed);
	publisher_close(&core->publisher);
	report_free(&core->report);
	for (table = 0; table < DROVER_TABLES; table++)
		table_image_free(&core->local_rows[table]);
	gpu_reader_close(&core->gpus);
	router_reader_close(&core->router);
	shares_free(&core->shares);
	host_collector_close(core->collector);
	sample_free(&core->sample);
	config_free(core->config);
}

int
core_run(const struct child_options *options, struct config *config,
    struct reload_text *text)
{
	/* This is static, because a blocked thread may outlive the call. */
	static struct core core;
	int error;

	core.options = *options;
	core.config = config;
	core.sink.emit = emit_event;
	core.sink.context = &core;
	core.applied_sink = (struct event_sink){ emit_applied, &core,
		emit_graded };
	error = uv_loop_init(&core.loop);
	if (error != 0)
		fatal(CHILD_EXIT_OUTPUT, "cannot create the event loop: %s",
		    uv_strerror(error));
	error = start_core(&core, text);
	memory_settle();
	if (error == 0)
		uv_run(&core.loop, UV_RUN_DEFAULT);
	shut_down_core(&core);
	return error == 0 ? CHILD_EXIT_ORDERLY : CHILD_EXIT_OUTPUT;
}
