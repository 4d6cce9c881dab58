/* The leader's part of a drill: planning it, and timing drover's response. */
#include <inttypes.h>
#include <string.h>

#include <drover/rows.h>

#include "core/heal/healer_parts.h"
#include "core/heal/hooks.h"
#include "core/plan/planner_parts.h"
#include "lib/str.h"
#include "lib/util.h"
#include "replica/model_name.h"
#include "rules/kind.h"
#include "rules/plan_work.h"

#define TIME_BYTES		40
/* A killed server that is up and has no fault by now has restarted itself. */
#define UNNOTICED_MS		30000
/* Time after a drill in which its quarantines and failovers are undone. */
#define UNDO_MS			600000

/* These are in the order of the strategies, from STRATEGY_DRILL_KILL. */
static const struct {
	const char	*name;
	enum step_flag	 flag;
} faults[] = {
	{ "kill", STEP_KILL },
	{ "freeze", STEP_FREEZE },
	{ "router", STEP_ROUTER },
};

/* What has happened since a drill injected its fault. */
struct drill_progress {
	const struct row_step	*inject;
	int64_t			 strategy;	/* of the injecting plan */
	const struct row_fault	*first_fault;	/* NULL if none was opened */
	bool			 fault_active;	/* some fault has not ended */
	int64_t			 last_end_ms;	/* of the faults that ended */
	const struct row_plan	*repair;	/* the newest one, or NULL */
	int64_t			 elapsed_ms;
};

/* Return the wanted model if it is loaded, or for "" any loaded model. */
static const char *
find_model(const struct service *service, const struct service_backend *backend,
    const char *wanted)
{
	const struct drover_model_row *copy;
	size_t i;

	for (i = 0; backend->row->state == DROVER_BACKEND_STATE_UP &&
	    (copy = service_copy(service, backend, i)) != NULL; i++)
		if (copy->state == DROVER_MODEL_STATE_LOADED &&
		    strlen(copy->name) <= ENTRY_NAME_MAX &&
		    (wanted[0] == '\0' || model_name_same(copy->name, wanted)))
			return copy->name;
	return NULL;
}

/* Fill in the plan.  Returns NULL, or why the request is refused. */
static const char *
check_drill(const struct service *service, const struct entry *entry,
    struct row_plan *plan)
{
	const char *target = entry->targets[0], *model = NULL;
	const struct service_node *node = service_node(service, target);
	const struct service_backend *backend = node != NULL ? node->backends :
	    service_backend(service, target);
	size_t i;

	for (i = 0; i < ARRAY_SIZE(faults); i++)
		if (strcmp(faults[i].name,
		    entry_text(entry, ARGUMENT_VALUE)) == 0)
			plan->strategy = STRATEGY_DRILL_KILL + (int64_t)i;
	if (plan->strategy == STRATEGY_DRILL_OBSERVE)
		return "the fault must be kill, freeze or router";
	if ((node != NULL) != (plan->strategy == STRATEGY_DRILL_ROUTER))
		return "kill and freeze need NODE/BACKEND; router needs a node";
	for (; backend != NULL && model == NULL;
	    backend = node != NULL ? backend->next : NULL) {
		if (backend->row->repair == DROVER_REPAIR_AGENTLESS)
			return "the host does not run droverd";
		put_text(plan->node, backend->row->node);
		model = find_model(service, backend, entry_text(entry,
		    ARGUMENT_DEVICE));
	}
	if (model == NULL)
		return "the target must be up and have the model loaded; see "
		    "droverctl models and droverctl load";
	put_text(plan->target, target);
	put_text(plan->device, model);
	return NULL;
}

/* Add either plan to the entry.  Returns NULL, or why it is not possible. */
static const char *
add_plan(struct healer *healer, const struct cluster_state *state,
    const struct healer_request *asked, int64_t limit_s, struct entry *entry)
{
	enum strategy_number strategy =
	    (enum strategy_number)asked->plan.strategy;
	struct planner_plan *made = &healer->planned;
	struct row_fault place = { .id = 0 };
	struct planner_input input;

	put_text(place.target, asked->plan.target);
	put_text(place.node, asked->plan.node);
	healer_build_case(healer, state, &place, &input);
	planner_steps(&input, strategy, made);
	if (strategy == STRATEGY_DRILL_OBSERVE)
		made->steps[1].timeout_ms = 1000 * limit_s +
		    PLAN_DRILL_GRACE_MS;
	else
		step_set_input(&made->steps[0], asked->plan.device,
		    faults[strategy - STRATEGY_DRILL_KILL].flag, limit_s);
	str_set(made->why, sizeof(made->why), "{}");
	/* So few steps always fit. */
	(void)plan_text_write(made->steps, made->step_count,
	    state_meta(state)->feature_level, made->text, sizeof(made->text));
	healer_complete_request(healer, state, asked, entry);
	return planner_lacks(&input, strategy);
}

enum reply
drill_request(struct healer *healer, const struct cluster_state *state,
    struct entry *entry, struct healer_request *asked)
{
	int64_t limit_s = entry_number(entry, ARGUMENT_WAIT_MS, 180000) / 1000;
	const char *why = limit_s < 1 || limit_s > 600 ?
	    "the time limit must be between 1s and 10m" :
	    check_drill(healer_get_service(healer, state), entry, &asked->plan);

	if (why == NULL && (why = add_plan(healer, state, asked, limit_s,
	    entry)) == NULL)
		return REPLY_OK;
	put_text(asked->subject, why);
	return REPLY_NOT_ABLE;
}

static bool
drill_continue(struct healer *healer, const struct cluster_state *state,
    const struct row_plan *injection)
{
	struct healer_request asked = { .plan = *injection };
	struct entry entry = { .kind = ENTRY_DRILL };

	asked.plan.strategy = STRATEGY_DRILL_OBSERVE;
	(void)entry_add_target(&entry, injection->target);
	(void)entry_add_number(&entry, ARGUMENT_ID, injection->id);
	(void)entry_add_text(&entry, ARGUMENT_REASON, injection->reason);
	(void)add_plan(healer, state, &asked,
	    state_step(state, injection->id, 0)->number, &entry);
	healer_propose(healer, &entry);
	return true;
}

/* Find the first delivery, given the newest audit record first. */
static int
note_delivery(void *at_ms, const struct row_audit *row)
{
	if (row->notice_kind == DELIVERY_OPEN ||
	    row->notice_kind == DELIVERY_OVER)
		*(int64_t *)at_ms = row->at_ms;
	return 0;
}

/* Return when the drill's first fault was first notified, or 0. */
static int64_t
find_notification(struct healer *healer, const struct drill_progress *progress)
{
	char object[32];
	const struct state_audit_query query = { .object = object,
		.after = progress->inject->token };
	int64_t notified_ms = 0;

	str_fmt(object, sizeof(object), "fault/%" PRId64,
	    progress->first_fault->id);
	shared_commit(healer->shared);
	(void)state_audit_read(healer->shared->state, &query, note_delivery,
	    &notified_ms);
	return notified_ms;
}

static void
measure_response(struct healer *healer, const struct drill_progress *progress,
    struct measurements *times)
{
	int64_t injected_ms = progress->inject->begin_ms;
	int64_t notified_ms = find_notification(healer, progress);
	/* If the fault has ended, such a plan cannot take the credit. */
	bool repair_unfinished = progress->repair != NULL &&
	    progress->repair->state != PLAN_STATE_SUCCEEDED;

	measurements_set(times, MEASUREMENT_DETECTED,
	    progress->first_fault->open_ms - injected_ms);
	if (notified_ms != 0)
		measurements_set(times, MEASUREMENT_NOTIFIED,
		    notified_ms - injected_ms);
	if (!progress->fault_active)
		measurements_set(times, repair_unfinished ?
		    MEASUREMENT_CLEARED : MEASUREMENT_REPAIRED,
		    progress->last_end_ms - injected_ms);
}

/* Format the time since the injection, or that the event did not happen. */
static void
format_time(char text[TIME_BYTES], const char *event,
    const struct measurements *times, enum measurement_key key)
{
	if (times->has[key])
		str_fmt(text, TIME_BYTES, "%s after %.1f s", event,
		    measurements_scale(times, key, 1000));
	else
		str_fmt(text, TIME_BYTES, "not %s", event);
}

/* Describe the response to the first fault that the drill caused. */
static void
describe_response(struct healer *healer, const struct drill_progress *progress,
    const struct measurements *times)
{
	char detected[TIME_BYTES], notified[TIME_BYTES], ended[TIME_BYTES];
	const struct row_plan *repair = progress->repair;
	char how[80] = "";

	format_time(detected, "detected", times, MEASUREMENT_DETECTED);
	format_time(notified, "notified", times, MEASUREMENT_NOTIFIED);
	if (times->has[MEASUREMENT_CLEARED])
		format_time(ended, "cleared", times, MEASUREMENT_CLEARED);
	else
		format_time(ended, "repaired", times, MEASUREMENT_REPAIRED);
	if (repair != NULL)
		str_fmt(how, sizeof(how), " (P%" PRId64 " %s, %s)", repair->id,
		    strategy_find((unsigned int)repair->strategy)->name,
		    repair->state == PLAN_STATE_PROPOSED ? "not approved" :
		    plan_state_word(repair->state));
	str_fmt(healer->text, sizeof(healer->text),
	    "%s (F%" PRId64 "); %s; %s%s", detected, progress->first_fault->id,
	    notified, ended, how);
}

static void
collect_faults(struct drill_progress *progress,
    const struct cluster_state *state, const struct row_plan *drill)
{
	const struct row_fault *fault;

	STATE_EACH(fault, state, FAULT) {
		if (!healer_stops_service(fault->class) ||
		    drill_at(state, fault->target, fault->open_ms) != drill)
			continue;
		if (progress->first_fault == NULL ||
		    fault->open_ms < progress->first_fault->open_ms)
			progress->first_fault = fault;
		if (fault->end_ms == 0)
			progress->fault_active = true;
		else if (fault->end_ms > progress->last_end_ms)
			progress->last_end_ms = fault->end_ms;
	}
}

/* Find the plan that injected the fault, and the plan that repairs it. */
static void
collect_plans(struct drill_progress *progress,
    const struct cluster_state *state, const struct row_plan *drill)
{
	const struct row_plan *plan;

	/* Time the first step if the injecting plan has been forgotten. */
	progress->inject = state_step(state, drill->id, 0);
	STATE_EACH(plan, state, PLAN) {
		if (plan->successor == drill->id) {
			progress->inject = state_step(state, plan->id, 1);
			progress->strategy = plan->strategy;
		} else if (plan->id > drill->id &&
		    healer_stops_service(plan->class) &&
		    drill_of_plan(state, plan) == drill) {
			progress->repair = plan;
		}
	}
}

static bool
is_repairing(const struct drill_progress *progress)
{
	return progress->repair != NULL &&
	    plan_is_acting(progress->repair->state);
}

static bool
is_out_of_time(const struct drill_progress *progress,
    const struct row_step *step)
{
	int64_t limit_ms = step->timeout_ms - PLAN_DRILL_GRACE_MS;

	/* Give a repair that is in progress some time to finish. */
	if (is_repairing(progress) &&
	    progress->repair->strategy != STRATEGY_WATCH)
		limit_ms += PLAN_DRILL_GRACE_MS / 2;
	return progress->elapsed_ms >= limit_ms;
}

static bool
has_restarted_itself(const struct drill_progress *progress,
    const struct service_backend *backend)
{
	return progress->strategy == STRATEGY_DRILL_KILL &&
	    progress->first_fault == NULL &&
	    progress->elapsed_ms >= UNNOTICED_MS && backend != NULL &&
	    backend->row->state == DROVER_BACKEND_STATE_UP;
}

int
drill_observe(struct healer *healer, const struct cluster_state *state,
    const struct row_plan *drill, const struct row_step *step,
    struct measurements *times)
{
	const struct service_backend *backend = service_backend(
	    healer_get_service(healer, state), drill->target);
	struct drill_progress progress = { .strategy = STRATEGY_NONE };
	bool must_stop, recovered;
	int64_t injected_ms;

	collect_faults(&progress, state, drill);
	collect_plans(&progress, state, drill);
	injected_ms = progress.inject->begin_ms;
	progress.elapsed_ms = shared_time_ms(healer->shared) - injected_ms;
	must_stop = drill->state == PLAN_STATE_ROLLING_BACK ||
	    is_out_of_time(&progress, step);
	recovered = !progress.fault_active && !is_repairing(&progress);

	if (progress.first_fault != NULL && (recovered || must_stop)) {
		measure_response(healer, &progress, times);
		describe_response(healer, &progress, times);
		return progress.fault_active ? STEP_CODE_REFUSED :
		    STEP_CODE_DONE;
	}
	if (progress.strategy == STRATEGY_DRILL_ROUTER) {
		str_fmt(healer->text, sizeof(healer->text), "replaced by "
		    "droverd after %.0f s, without a fault; not notified",
		    (double)(progress.inject->end_ms - injected_ms) / 1000);
		return STEP_CODE_DONE;
	}
	if (has_restarted_itself(&progress, backend)) {
		put_text(healer->text,
		    "restarted before a fault was opened; not notified");
		return STEP_CODE_DONE;
	}
	if (!must_stop)
		return -1;
	put_text(healer->text, "not detected; not notified; not repaired");
	return STEP_CODE_REFUSED;
}

static enum plan_verdict
verify_injection(struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan)
{
	(void)state;
	(void)plan;
	str_clip(healer->text, sizeof(healer->text), "the fault was injected");
	return PLAN_VERDICT_HELPED;
}

const struct leader_hooks hooks_drill_inject = {
	.verify = verify_injection,
	.successor = drill_continue,
};

bool
drill_undo_response(struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan)
{
	struct entry entry = { .kind = ENTRY_PLAN_ROLLBACK };
	const struct row_fault *fault;
	const struct row_plan *drill;

	if (plan->state != PLAN_STATE_SUCCEEDED ||
	    (plan->strategy != STRATEGY_QUARANTINE &&
	    plan->strategy != STRATEGY_FAILOVER) ||
	    (drill = drill_of_plan(state, plan)) == NULL ||
	    shared_time_ms(healer->shared) - drill->end_ms > UNDO_MS ||
	    drill->end_ms == 0 ||
	    (fault = state_fault(state, plan->fault)) == NULL ||
	    fault->end_ms == 0 || !healer_claim_attempt(healer->tries,
	    -plan->id, healer->now_ms, 5 * HEALER_START_MS))
		return false;
	(void)entry_add_number(&entry, ARGUMENT_ID, plan->id);
	(void)entry_add_text(&entry, ARGUMENT_REASON, "the drill has ended");
	(void)entry_add_number(&entry, ARGUMENT_END_CODE, PLAN_END_NONE);
	healer_propose(healer, &entry);
	return true;
}
