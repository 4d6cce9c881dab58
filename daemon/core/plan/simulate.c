#include "core/plan/simulate.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "detect/fault.h"
#include "lib/str.h"
#include "rules/apply.h"
#include "rules/fault.h"
#include "rules/kind.h"
#include "rules/plan_work.h"
#include "rules/typed.h"
#include "text/guard_text.h"

#define ENTRIES_MAX	400
#define STEP_MS		1000	/* simulated duration of a step */
#define GUARD_MS	30000	/* interval of guard checks */

struct simulation {
	const struct simulate_options	*options;
	const struct simulate_sink	*sink;
	struct cluster_state			*state;
	struct changes			 changes;
	struct planner_plan		*made;
	int64_t				 begun_ms;
	int64_t				 now_ms;
	int64_t				 fault;
	int64_t				 plan;		/* 0 if none yet */
	int				 plans;
	int				 entries;
	int				 error;
	bool				 asked_guards;
};

/* Describe the guard that blocks a plan.  These functions do no I/O. */

void
obstacle_format(const struct guard_result *response, char text[OBSTACLE_BYTES])
{
	const struct guard_kind *guard = guard_find(response->guard);
	char reason[GUARD_TEXT_BYTES];

	str_fmt(text, OBSTACLE_BYTES, "%s %s: %s", guard->id, guard->name,
	    guard_text(guard->id, response->have, response->need, reason));
}

enum guard_number
obstacle_find(const struct cluster_state *state, const struct row_plan *plan,
    const struct entry *entry, int64_t now_ms, char text[OBSTACLE_BYTES])
{
	struct row_step steps[PLAN_STEPS_MAX];
	struct guard_case asked = { .state = state, .entry = entry,
		.plan = plan, .steps = steps, .now_ms = now_ms,
		.running = plan_is_acting(plan->state) };
	struct guard_result response;

	asked.count = state_steps(state, plan->id, steps, PLAN_STEPS_MAX);
	response = guard_ask(&asked);
	if (response.guard != GUARD_NONE)
		obstacle_format(&response, text);
	return response.guard;
}

void
obstacle_add(const struct cluster_state *state, const struct row_plan *plan,
    struct entry *entry, int64_t now_ms, char text[OBSTACLE_BYTES])
{
	enum guard_number guard;

	if (!plan_has_availability(state))
		return;
	guard = obstacle_find(state, plan, entry, now_ms, text);
	if (guard == GUARD_NONE)
		return;
	(void)entry_add_text(entry, ARGUMENT_TEXT, text);
	(void)entry_add_number(entry, ARGUMENT_GUARD, guard);
}

/* Run the simulation. */

static void
report_audit(struct simulation *simulation)
{
	const struct changes *changes = &simulation->changes;
	size_t i;

	for (i = 0; i < changes->count; i++)
		if (changes->list[i].table == ROW_TABLE_AUDIT)
			simulation->sink->action(simulation->sink->context,
			    simulation->now_ms - simulation->begun_ms,
			    changes->list[i].row);
}

/* Encode, decode and apply an entry.  Returns the reply code, or 0 on error. */
static int
apply_entry(struct simulation *simulation, struct entry *entry, const char *who,
    enum role role)
{
	static _Alignas(8) unsigned char bytes[ENTRY_BYTES_MAX];
	const struct state_meta *meta = state_meta(simulation->state);
	struct entry decoded;
	char request[32];
	size_t length;
	int reply;

	str_setf(request, sizeof(request), "simulated.%d",
	    simulation->entries++);
	entry->version = ENTRY_VERSION;
	entry->request = request;
	entry->cluster_ms = simulation->now_ms;
	entry->wall_ms = meta->wall_ms;
	entry->measured_index = meta->applied_index;
	entry->caller = (struct entry_caller){ .name = who, .origin = "",
		.role = (uint8_t)role, .via = role == ROLE_SYSTEM ?
		    VIA_SYSTEM : VIA_LOCAL };
	simulation->error = entry_encode(entry, bytes, sizeof(bytes), &length);
	entry->request = NULL;
	if (simulation->error == 0)
		simulation->error = entry_decode(&decoded, bytes, length);
	if (simulation->error == 0)
		simulation->error = rules_apply(simulation->state,
		    meta->applied_index + 1, meta->applied_term, &decoded,
		    &simulation->changes);
	if (simulation->error != 0)
		return 0;
	reply = simulation->changes.result.reply;
	if (reply_is_done(reply) && reply != REPLY_UNCHANGED)
		report_audit(simulation);
	simulation->error = rules_commit(simulation->state,
	    &simulation->changes);
	return reply;
}

static int
apply_as_system(struct simulation *simulation, struct entry *entry)
{
	return apply_entry(simulation, entry, "drover/simulated", ROLE_SYSTEM);
}

static const struct row_plan *
plan_of(const struct simulation *simulation)
{
	return simulation->plan == 0 ? NULL : state_plan(simulation->state,
	    simulation->plan);
}

static struct entry
entry_of_plan(struct simulation *simulation, enum entry_kind kind, bool facts)
{
	struct entry entry = { .kind = (uint16_t)kind };

	(void)entry_add_number(&entry, ARGUMENT_ID, simulation->plan);
	if (facts)
		simulation->options->facts(simulation->options->context,
		    simulation->state, plan_of(simulation), &entry);
	return entry;
}

static void
report_guards(struct simulation *simulation)
{
	const struct row_plan *plan = plan_of(simulation);
	struct entry entry = entry_of_plan(simulation, ENTRY_PLAN_START, true);
	struct row_step steps[PLAN_STEPS_MAX];
	struct guard_case asked = { .state = simulation->state,
		.entry = &entry, .plan = plan, .steps = steps,
		.now_ms = simulation->now_ms };
	const struct guard_kind *guard;
	struct guard_result response;
	size_t i;

	asked.count = state_steps(simulation->state, plan->id, steps,
	    PLAN_STEPS_MAX);
	for (i = 0; (guard = guard_at(i)) != NULL; i++) {
		response = guard_ask_one(&asked, guard->number);
		simulation->sink->guard(simulation->sink->context, plan,
		    guard, &response);
	}
	simulation->asked_guards = true;
}

/*
 * Propose the next plan.  Returns -ENOENT if the fault is escalated instead,
 * and -EBUSY if it stays open without a plan.
 */
static int
make_plan(struct simulation *simulation)
{
	const struct row_fault *fault = state_fault(simulation->state,
	    simulation->fault);
	struct planner_input asked;
	struct entry entry = { .kind = ENTRY_FAULT_ESCALATE };
	char text[257];
	int error;

	simulation->options->measure(simulation->options->context,
	    simulation->state, fault, &asked);
	asked.state = simulation->state;
	asked.now_ms = simulation->now_ms;
	error = planner_make(&asked, simulation->made);
	if (error == -ENOENT && simulation->made->waits)
		return -EBUSY;
	if (error == -ENOENT) {
		str_clip(text, sizeof(text), simulation->made->reason);
		(void)entry_add_number(&entry, ARGUMENT_ID, fault->id);
		(void)entry_add_text(&entry, ARGUMENT_TEXT, text);
		(void)apply_as_system(simulation, &entry);
		return -ENOENT;
	}
	if (error != 0 || planner_entry(&asked, simulation->made, &entry) !=
	    0 || apply_as_system(simulation, &entry) != REPLY_OK)
		return simulation->error != 0 ? simulation->error : -ENOENT;
	simulation->plan = state_meta(simulation->state)->applied_index;
	simulation->plans++;
	simulation->asked_guards = false;
	simulation->sink->plan(simulation->sink->context, simulation->state,
	    plan_of(simulation));
	return 0;
}

static void
approve_plan(struct simulation *simulation)
{
	static const char *const who[] = { "somebody", "somebody-else" };
	const struct row_plan *plan = plan_of(simulation);
	struct entry entry;
	size_t i;

	for (i = 0; i < 2 && plan->state == PLAN_STATE_PROPOSED; i++) {
		entry = entry_of_plan(simulation, ENTRY_PLAN_APPROVE, false);
		(void)entry_add_text(&entry, ARGUMENT_PLAN_HASH, plan->hash);
		(void)apply_entry(simulation, &entry, who[i], ROLE_OPERATOR);
		plan = plan_of(simulation);
	}
}

static void
end_step(struct simulation *simulation, const struct row_step *step,
    struct entry *entry)
{
	const struct simulate_options *options = simulation->options;
	const char *operation = operation_find(step->operation)->name;

	simulation->now_ms += STEP_MS;
	(void)entry_add_number(entry, ARGUMENT_CODE, strcmp(operation,
	    options->fail_op) == 0 ? options->fail_code : STEP_CODE_DONE);
	(void)entry_add_text(entry, ARGUMENT_TEXT, "simulated");
	if (step->state == STEP_STATE_UNKNOWN)
		(void)entry_add_number(entry, ARGUMENT_PROBED, 1);
}

/* Advance the first active step.  Returns false if none can advance. */
static bool
advance_steps(struct simulation *simulation)
{
	const struct row_step *step;
	struct entry entry;
	enum entry_kind kind;
	int64_t n;

	for (n = 0; (step = state_step(simulation->state, simulation->plan,
	    n)) != NULL; n++) {
		if (step->state == STEP_STATE_READY)
			kind = ENTRY_STEP_DISPATCH;
		else if (step->state == STEP_STATE_DISPATCHED)
			kind = ENTRY_STEP_BEGIN;
		else if (step->state == STEP_STATE_RUNNING ||
		    step->state == STEP_STATE_UNKNOWN)
			kind = ENTRY_STEP_RESULT;
		else
			continue;
		entry = entry_of_plan(simulation, kind, true);
		(void)entry_add_number(&entry, ARGUMENT_STEP, n);
		if (kind != ENTRY_STEP_DISPATCH) {
			(void)entry_add_number(&entry, ARGUMENT_ATTEMPT,
			    step->attempt);
			(void)entry_add_number(&entry, ARGUMENT_TOKEN,
			    step->token);
		}
		if (kind == ENTRY_STEP_RESULT)
			end_step(simulation, step, &entry);
		return reply_is_done(apply_as_system(simulation, &entry));
	}
	return false;
}

static bool
apply_verdict(struct simulation *simulation)
{
	struct entry entry = entry_of_plan(simulation, ENTRY_PLAN_VERDICT,
	    false);

	simulation->now_ms += 10 * STEP_MS;
	(void)entry_add_number(&entry, ARGUMENT_VERDICT,
	    simulation->options->verdict);
	(void)entry_add_text(&entry, ARGUMENT_TEXT, "simulated");
	return reply_is_done(apply_as_system(simulation, &entry));
}

/*
 * Advance a proposed plan.  Returns enum simulate_end, or -EAGAIN if not done.
 */
static int
advance_proposed(struct simulation *simulation, const struct row_plan *plan)
{
	struct entry entry;

	if (plan->veto_until_ms != 0) {
		simulation->now_ms = plan->veto_until_ms;
		entry = entry_of_plan(simulation, ENTRY_PLAN_DUE, false);
		(void)apply_as_system(simulation, &entry);
	} else if (simulation->options->approve) {
		approve_plan(simulation);
	}
	return plan_of(simulation)->state == PLAN_STATE_PROPOSED ?
	    SIMULATE_WAITS : -EAGAIN;
}

static int
advance_approved(struct simulation *simulation, const struct row_plan *plan)
{
	char text[OBSTACLE_BYTES];
	struct entry entry;

	if (!simulation->asked_guards)
		report_guards(simulation);
	if (simulation->now_ms >= plan->decided_ms + PLAN_DECIDE_MS)
		return SIMULATE_DENIED;
	entry = entry_of_plan(simulation, ENTRY_PLAN_START, true);
	obstacle_add(simulation->state, plan, &entry, simulation->now_ms, text);
	(void)apply_as_system(simulation, &entry);
	if (plan_of(simulation)->state == PLAN_STATE_APPROVED)
		simulation->now_ms += GUARD_MS;
	return -EAGAIN;
}

/* Decide how to continue when the fault has no live plan. */
static int
advance_fault(struct simulation *simulation)
{
	const struct row_fault *fault = state_fault(simulation->state,
	    simulation->fault);
	int error;

	if (fault == NULL || fault->state == FAULT_STATE_RESOLVED ||
	    fault->state == FAULT_STATE_CLEARED)
		return simulation->plans == 0 ? SIMULATE_NOTHING :
		    SIMULATE_DONE;
	if (fault->state == FAULT_STATE_ESCALATED)
		return SIMULATE_ESCALATED;
	if (fault->state != FAULT_STATE_OPEN ||
	    simulation->plans == SIMULATE_PLANS_MAX)
		return SIMULATE_DONE;
	error = planner_ignores(fault->class) ? -EBUSY : make_plan(simulation);
	if (error == -EBUSY)
		return simulation->plans == 0 ? SIMULATE_NOTHING :
		    SIMULATE_DONE;
	return error == 0 ? -EAGAIN : error == -ENOENT ?
	    SIMULATE_ESCALATED : error;
}

static int
advance_simulation(struct simulation *simulation)
{
	const struct row_plan *plan = plan_of(simulation);

	if (plan == NULL || !plan_is_live(plan->state))
		return advance_fault(simulation);
	if (plan->state == PLAN_STATE_PROPOSED)
		return advance_proposed(simulation, plan);
	if (plan->state == PLAN_STATE_APPROVED)
		return advance_approved(simulation, plan);
	if (advance_steps(simulation))
		return -EAGAIN;
	if (plan->state == PLAN_STATE_VERIFYING && apply_verdict(simulation))
		return -EAGAIN;
	return SIMULATE_DENIED;
}

/* Report the fault twice, with its confirmation time in between. */
static int
inject_fault(struct simulation *simulation)
{
	const struct simulate_options *options = simulation->options;
	const struct fault_kind *kind = fault_kind_by_name(options->class);
	const struct row_fault *fault;
	struct entry entry;
	int i;

	if (kind == NULL)
		return -ENOENT;
	for (i = 0; i < 2; i++) {
		entry = (struct entry){ .kind = ENTRY_FAULT_SEEN };
		(void)entry_add_target(&entry, options->target);
		(void)entry_add_number(&entry, ARGUMENT_CLASS, kind->number);
		(void)entry_add_text(&entry, ARGUMENT_NODE, options->node);
		(void)entry_add_number(&entry, ARGUMENT_SEVERITY,
		    kind->severity);
		(void)entry_add_number(&entry, ARGUMENT_CONFIDENCE_PPM, 990000);
		(void)entry_add_text(&entry, ARGUMENT_TEXT, "simulated");
		if (!reply_is_done(apply_as_system(simulation, &entry)))
			return simulation->error != 0 ? simulation->error :
			    -ENOENT;
		simulation->now_ms += kind->confirm_ms;
	}
	fault = state_fault_of(simulation->state, kind->number,
	    options->target, "");
	simulation->fault = fault == NULL ? 0 : fault->id;
	return 0;
}

/* Return the oldest open or planned fault, which is simulated by default. */
static int64_t
first_open(const struct cluster_state *state)
{
	const struct row_fault *fault;

	STATE_EACH(fault, state, FAULT)
		if (!planner_ignores(fault->class) &&
		    (fault->state == FAULT_STATE_OPEN ||
		    fault->state == FAULT_STATE_PLANNED))
			return fault->id;
	return 0;
}

static int
begin_simulation(struct simulation *simulation)
{
	const struct simulate_options *options = simulation->options;
	const struct row_plan *plan;

	if (options->class[0] != '\0') {
		int error = inject_fault(simulation);

		if (error != 0 || simulation->fault == 0)
			return error;
		/* The fault may really exist, and have a plan already. */
		plan = state_plan_of(simulation->state, simulation->fault);
		simulation->plan = plan == NULL ? 0 : plan->id;
	} else if (options->plan != 0) {
		plan = state_plan(simulation->state, options->plan);
		if (plan == NULL)
			return -ENOENT;
		simulation->plan = plan->id;
		simulation->fault = plan->fault;
	} else {
		simulation->fault = first_open(simulation->state);
		plan = state_plan_of(simulation->state, simulation->fault);
		simulation->plan = plan == NULL ? 0 : plan->id;
	}
	if (plan == NULL)
		return 0;
	simulation->plans = 1;
	simulation->sink->plan(simulation->sink->context, simulation->state,
	    plan);
	return 0;
}

int
simulate(const struct cluster_state *state, int64_t now_ms,
    const struct simulate_options *options, const struct simulate_sink *sink)
{
	struct simulation simulation = { .options = options, .sink = sink,
		.begun_ms = now_ms, .now_ms = now_ms,
		.state = state_copy(state),
		.made = malloc(sizeof(*simulation.made)) };
	int end = -ENOMEM;

	if (simulation.state != NULL && simulation.made != NULL)
		end = begin_simulation(&simulation);
	if (end == 0)
		end = simulation.fault == 0 ? SIMULATE_NOTHING : -EAGAIN;
	while (end == -EAGAIN) {
		end = simulation.entries >= ENTRIES_MAX ? SIMULATE_DONE :
		    advance_simulation(&simulation);
		if (simulation.error != 0)
			end = simulation.error;
	}
	changes_free(&simulation.changes);
	state_drop(simulation.state);
	free(simulation.made);
	return end;
}
