/*
 * Connects the detectors, findings, plans and steps:
 *
 *	sample -> faults -> reconciler -> shared state -> healer -> step_route
 */
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "core/core.h"
#include "core/faults/inspection.h"
#include "core/heal/settle.h"
#include "core/notify/notify.h"
#include "core/self_check.h"
#include "plan/trial.h"
#include "rules/plan_work.h"

static int64_t
now_ms(const struct core *core)
{
	return core->sample.boottime_ns / 1000000;
}

static int64_t
room_milli(void *context, int64_t class, const char *target)
{
	const struct core *core = context;

	return healer_room_milli(&core->healer, class, target);
}

static bool
is_disproved(void *context, const struct row_fault *fault)
{
	const struct core *core = context;

	return healer_disproves(&core->healer, fault);
}

static bool
is_cleared(void *context, const struct row_fault *fault)
{
	const struct core *core = context;

	return core->reconciler != NULL &&
	    reconcile_is_cleared(core->reconciler,
	    shared_current(&core->shared), fault, now_ms(core));
}

static void
send_step(void *context, const char *node,
    const struct effector_message *message)
{
	struct core *core = context;

	step_route_send(&core->route, node, message);
}

static void
on_models_changed(void *context, const char *target)
{
	struct core *core = context;
	const char *name = strchr(target, '/');

	if (name != NULL)
		backends_models(&core->backends, name + 1, NULL);
}

/* Request a canary and a model list from a backend that was just repaired. */
static void
want_canary(void *context, const char *wanted)
{
	struct core *core = context;
	char target[TARGET_BYTES];
	size_t i;

	for (i = 0; i < core->backends.shown; i++) {
		target_of_backend(target, core->name,
		    core->backends.statuses[i].name);
		if (strcmp(target, wanted) != 0)
			continue;
		backends_want_canary(&core->backends, i);
		backends_models(&core->backends,
		    core->backends.statuses[i].name, NULL);
	}
}

static void
collect_evidence(void *context, const char *target, const char *model,
    struct precondition_evidence *evidence)
{
	const struct core *core = context;
	const struct evidence_source source = { core->faults,
		core->backends.statuses, core->backends.shown,
		core->healer.rows.routes, core->name };

	evidence_collect(evidence, &source, target, model);
}

/*
 * Return true if the node's state has diverged.  If most other members differ
 * from this node, it is this node that has diverged.
 */
static bool
has_diverged(void *context, const char *node)
{
	struct core *core = context;
	const struct table_image *image = PUBLISHED(core, MEMBER);
	const struct drover_member_row *row;
	size_t others = 0, differ = 0;
	bool differs = false;

	TABLE_IMAGE_EACH(row, image) {
		if (strcmp(row->name, core->name) == 0)
			continue;
		others++;
		differ += row->diverged;
		differs = differs || (row->diverged &&
		    strcmp(row->name, node) == 0);
	}
	return differ > 1 && 2 * differ > others ?
	    strcmp(node, core->name) == 0 : differs;
}

static const struct reconcile_finding *
get_placement_findings(void *context, size_t *count)
{
	const struct core *core = context;

	return placer_get_findings(core->placer, count);
}

static const struct reconcile_finding *
get_availability_findings(void *context, size_t *count)
{
	const struct core *core = context;

	return availability_get_findings(&core->availability, count);
}

/* If allocation fails, fault detection is disabled and the rest continues. */
static void
start_faults(struct core *core)
{
	const struct reconcile_calls calls = { .room_milli = room_milli,
		.soon = core_poll_soon, .diverged = has_diverged,
		.unavailable = get_availability_findings,
		.placed = get_placement_findings, .disproves = is_disproved,
		.shown = PUBLISHED(core, FAULT),
		.context = core };

	core->placer = placer_new(PUBLISHED(core, DEVICE));
	core->reconciler = reconcile_new(core->name, &calls);
	core->faults = faults_new(core->name);
	if (core->faults == NULL)
		return;
	faults_set_interval(core->faults,
	    (int64_t)core->config->collect.interval_ms);
	faults_load_state(core->faults, core->options.state_directory);
}

static void
get_quorum(void *context, const char *node, struct healer_quorum *voters)
{
	const struct core *core = context;

	roles_get_quorum(&core->cluster, node, voters);
}

static int
run_step(void *context, const struct row_step *step, char text[257])
{
	struct core *core = context;

	if (step->operation == OPERATION_BACKEND_SETTLE)
		return settle_check(&core->healer, step, text);
	if (step->operation == OPERATION_ROLLOUT_CHECK)
		return rollout_check(shared_current(&core->shared), step, text);
	return cluster_carry_out(&core->cluster, step, text);
}

static bool
is_trial_ready(void *context, const char *target)
{
	const struct core *core = context;

	return tuner_is_ready(core->tuner, target);
}

static enum plan_verdict
judge_trial(void *context, const struct row_plan *plan, char why[257])
{
	const struct core *core = context;

	return tuner_judge_trial(core->tuner, plan, why);
}

static void
pass_step(void *context, const char *node, const void *bytes, size_t length)
{
	struct core *core = context;

	cluster_forward_step(&core->cluster, node, bytes, length);
}

static void
start_healer(struct core *core)
{
	struct healer *healer = &core->healer;

	healer->shared = &core->shared;
	healer->watch = core->reconciler;
	healer->rows = (struct serving){
		.nodes = PUBLISHED(core, NODE),
		.backends = PUBLISHED(core, BACKEND),
		.models = PUBLISHED(core, MODEL),
		.routes = PUBLISHED(core, ROUTE) };
	core->availability.transfers = PUBLISHED(core, TRANSFER);
	healer->queues = PUBLISHED(core, QUEUE);
	healer->config = core->config;
	healer->node = core->name;
	healer->calls = (struct healer_calls){ .look_soon = core_poll_soon,
		.send = send_step, .quorum = get_quorum,
		.carry_out = run_step, .trial_is_ready = is_trial_ready,
		.judge_trial = judge_trial, .context = core };
	healer->state_room_mib = -1;
	healer->state_directory = core->options.state_directory;
	snprintf(healer->store, sizeof(healer->store), "%.1000s",
	    core->config->collect.model_store);
	core->tuner = tuner_new(healer, &(struct tuner_tables){
	    .routes = PUBLISHED(core, ROUTE), .queues = PUBLISHED(core, QUEUE),
	    .faults = PUBLISHED(core, FAULT), .plans = PUBLISHED(core, PLAN),
	    .holds = PUBLISHED(core, HOLD) }, &core->sink);
	healer_start(healer, &core->loop);
}

void
healing_start(struct core *core)
{
	const struct step_route_calls calls = { .canary = want_canary,
		.changed = on_models_changed, .observe = collect_evidence,
		.pass = pass_step, .task_done = sleep_task_done,
		.context = core };

	start_faults(core);
	start_healer(core);
	core->notify = notify_make(&(struct notify_options){
	    .loop = &core->loop, .shared = &core->shared, .node = core->name,
	    .state_directory = core->options.state_directory,
	    .sink = &core->sink, .is_cleared = is_cleared, .context = core });
	step_route_start(&core->route, &core->loop,
	    core->options.runtime_directory, &core->healer, &calls);
}

void
healing_stop(struct core *core)
{
	step_route_stop(&core->route);
	healer_stop(&core->healer);
	checks_stop();
	notify_free(core->notify);
	core->notify = NULL;
}

void
healing_free(struct core *core)
{
	inspect_setup_finish();
	faults_free(core->faults);
	reconcile_free(core->reconciler);
	placer_free(core->placer);
	tuner_free(core->tuner);
}

/* Collect this node's findings, whether or not it is the leader. */
static void
collect_findings(struct core *core)
{
	core->findings = faults_build_report(core->faults);
	if (core->findings != NULL && core->reconciler != NULL)
		(void)reconcile_store_report(core->reconciler, core->name,
		    core->findings, strlen(core->findings), now_ms(core));
}

/* Compute the wanted replicas from the published rows, as all nodes do. */
static void
want_copies(struct core *core)
{
	if (now_ms(core) - core->copies_ms < copies_poll_ms(core->config))
		return;
	core->copies_ms = now_ms(core);
	faults_set_replicas(core->faults, core->copies, copies_wanted(
	    core->publisher.tables, core->config, core->name, core->copies));
}

static void
check_failing(struct core *core)
{
	/* The array is large, but its unused pages are never touched. */
	static struct progress_row rows[PROGRESS_ROWS_MAX];
	int count = router_progress_failing(&core->router, rows,
	    PROGRESS_ROWS_MAX), i;

	/* A fault of a host without droverd would be blamed on this node. */
	for (i = count; i-- > 0;)
		if (hosts_find_backend(core, rows[i].backend) != NULL)
			rows[i] = rows[--count];
	if (count >= 0)
		faults_check_failing(core->faults, rows, (size_t)count);
}

static void
request_canaries(struct core *core)
{
	struct backends *backends = &core->backends;
	const char *name;
	uint64_t model;
	size_t i;

	for (i = 0; i < backends->shown; i++) {
		name = backends->statuses[i].name;
		if (faults_need_canary(core->faults, name, &model))
			backends_need_canary(backends, i, model);
		else if (faults_want_canary(core->faults, name))
			backends_want_canary(backends, i);
	}
}

bool
healing_is_drilled(const struct core *core)
{
	const struct cluster_state *model = shared_current(&core->shared);

	/* Other nodes receive the drill's requests and the target's load. */
	return core->sample.boottime_ns / 1000000 <
	    core->route.drill_until_ms || (model != NULL &&
	    drill_is_running(model, shared_time_ms(&core->shared)));
}

void
healing_sample(struct core *core)
{
	struct backends *backends = &core->backends;
	struct faults_input seen = { core->gpus.gpus, core->gpus.count,
		backends->statuses, backends->shown, healing_is_drilled(core) };
	const struct cluster_state *model = shared_current(&core->shared);

	if (core->faults == NULL)
		return;
	faults_set_config(core->faults, core->config);
	if (model != NULL)
		faults_set_level(core->faults,
		    model_meta(model)->feature_level);
	want_copies(core);
	faults_read_round_trips(core->faults, PUBLISHED(core, MEMBER));
	model_stores_sample(core);
	faults_sample(core->faults, &core->sample, &seen);
	clones_update_finding(&core->cluster);
	endpoint_poll(core);
	checks_poll(core);
	faults_explain_crashes(core->faults,
	    &core->local_rows[DROVER_TABLE_BACKEND]);
	check_failing(core);
	self_check_sample(core);
	collect_findings(core);
	request_canaries(core);
}

void
healing_poll(struct core *core)
{
	double room = core->sample.node[NODE_METRIC_state_free];
	struct notify_nobody nobody;

	placer_update(core->placer, &core->healer, now_ms(core));
	availability_update(&core->availability, &core->healer, now_ms(core));
	tuner_update(core->tuner, core->faults);
	if (core->reconciler != NULL)
		reconcile_propose(core->reconciler, &core->shared,
		    now_ms(core));
	core->healer.state_room_mib = isnan(room) ? -1 :
	    (int64_t)(room / 1048576);
	healer_run(&core->healer, now_ms(core));
	if (core->notify == NULL)
		return;
	cluster_leaderless(&core->cluster, &nobody.since_ms, nobody.text);
	nobody.led = shared_leads(&core->shared) || core->cluster.removed ||
	    (!core->cluster.leaderless && core->cluster.leader[0] != '\0');
	self_check_leaderless(core, &nobody);
	notify_poll(core->notify, core->config, &nobody);
}
