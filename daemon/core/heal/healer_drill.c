/* The leader's part of a drill: planning it, and timing drover's response. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <drover/rows.h>

#include "core/heal/healer_parts.h"
#include "lib/str.h"
#include "lib/util.h"
#include "plan/planner_parts.h"
#include "rules/kind.h"
#include "rules/plan_work.h"
#include "schedule/model_name.h"

#define TIME_BYTES		40
/* A killed server that is up and has no fault by now has restarted itself. */
#define UNNOTICED_MS		30000
/* Time after a drill in which its quarantines and failovers are undone. */
#define UNDO_MS			600000

static const char *const faults[] = { "kill", "freeze", "router" };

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
		if (strcmp(faults[i], entry_text(entry, ARGUMENT_VALUE)) == 0)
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
add_plan(struct healer *healer, const struct cluster_state *model,
    const struct healer_request *asked, int64_t limit_s, struct entry *entry)
{
	enum strategy_number strategy =
	    (enum strategy_number)asked->plan.strategy;
	struct planner_plan *made = &healer->planned;
	struct row_fault place = { .id = 0 };
	struct planner_case input;

	put_text(place.target, asked->plan.target);
	put_text(place.node, asked->plan.node);
	healer_build_case(healer, model, &place, &input);
	planner_steps(&input, strategy, made);
	if (strategy == STRATEGY_DRILL_OBSERVE)
		made->steps[1].timeout_ms = 1000 * limit_s +
		    PLAN_DRILL_GRACE_MS;
	else
		snprintf(made->steps[0].argument,
		    sizeof(made->steps[0].argument), "%" PRId64 " %s %s",
		    limit_s, faults[strategy - STRATEGY_DRILL_KILL],
		    asked->plan.device);
	strcpy(made->why, "{}");
	/* So few steps always fit. */
	(void)plan_text_write(made->steps, made->step_count, made->text,
	    sizeof(made->text));
	healer_complete_request(healer, model, asked, entry);
	return planner_lacks(&input, strategy);
}

enum reply
drill_request(struct healer *healer, const struct cluster_state *model,
    struct entry *entry, struct healer_request *asked)
{
	int64_t limit_s = entry_number(entry, ARGUMENT_WAIT_MS, 180000) / 1000;
	const char *why = limit_s < 1 || limit_s > 600 ?
	    "the time limit must be between 1s and 10m" :
	    check_drill(healer_get_service(healer, model), entry, &asked->plan);

	if (why == NULL && (why = add_plan(healer, model, asked, limit_s,
	    entry)) == NULL)
		return REPLY_OK;
	put_text(asked->subject, why);
	return REPLY_NOT_ABLE;
}

bool
drill_continue(struct healer *healer, const struct cluster_state *model,
    const struct row_plan *injection)
{
	struct healer_request asked = { .plan = *injection };
	struct entry entry = { .kind = ENTRY_DRILL };

	asked.plan.strategy = STRATEGY_DRILL_OBSERVE;
	(void)entry_add_target(&entry, injection->target);
	(void)entry_add_number(&entry, ARGUMENT_ID, injection->id);
	(void)entry_add_text(&entry, ARGUMENT_REASON, injection->reason);
	(void)add_plan(healer, model, &asked, strtoll(model_step(model,
	    injection->id, 0)->argument, NULL, 10), &entry);
	healer_propose(healer, &entry);
	return true;
}

/* Find the first delivery, given the newest audit record first. */
static int
note_delivery(void *at_ms, const struct row_audit *row)
{
	if (strcmp(row->verb, kind_find(ENTRY_NOTICE_SENT)->name) == 0 &&
	    (strstr(row->new, ": open") != NULL ||
	    strstr(row->new, ": over") != NULL))
		*(int64_t *)at_ms = row->at_ms;
	return 0;
}

/* Format the time since the injection, or that the event did not happen. */
static const char *
format_time(char text[TIME_BYTES], const char *what, int64_t at_ms,
    const struct row_step *inject)
{
	if (at_ms == 0)
		snprintf(text, TIME_BYTES, "not %s", what);
	else
		snprintf(text, TIME_BYTES, "%s after %.1f s", what,
		    (double)(at_ms - inject->begin_ms) / 1000);
	return text;
}

/* Describe the response to the first fault that the drill caused. */
static void
describe_response(struct healer *healer, const struct row_step *inject,
    const struct row_fault *fault, const struct row_plan *repair,
    int64_t repaired_ms)
{
	char object[32], times[3][TIME_BYTES], how[80] = "";
	int64_t notified_ms = 0;
	/* The fault ended, but the plan cannot take the credit. */
	bool cleared = repaired_ms != 0 && repair != NULL &&
	    repair->state != PLAN_STATE_SUCCEEDED;

	snprintf(object, sizeof(object), "fault/%" PRId64, fault->id);
	shared_commit(healer->shared);
	(void)state_audit_read(healer->shared->state,
	    &(struct state_audit_query){ .object = object,
	    .after = inject->token }, note_delivery, &notified_ms);
	if (repair != NULL)
		snprintf(how, sizeof(how), " (P%" PRId64 " %s, %s)", repair->id,
		    strategy_find((unsigned int)repair->strategy)->name,
		    repair->state == PLAN_STATE_PROPOSED ? "not approved" :
		    plan_state_word(repair->state));
	snprintf(healer->text, sizeof(healer->text),
	    "%s (F%" PRId64 "); %s; %s%s",
	    format_time(times[0], "detected", fault->open_ms, inject),
	    fault->id, format_time(times[1], "notified", notified_ms, inject),
	    format_time(times[2], cleared ? "cleared" : "repaired", repaired_ms,
	    inject), how);
}

int
drill_observe(struct healer *healer, const struct cluster_state *model,
    const struct row_plan *drill, const struct row_step *step)
{
	/* Time the first step if the injecting plan has been forgotten. */
	const struct row_step *inject = model_step(model, drill->id, 0);
	const struct service_backend *backend = service_backend(
	    healer_get_service(healer, model), drill->target);
	const struct row_plan *plan, *repair = NULL;
	const struct row_fault *fault, *first = NULL;
	int64_t limit_ms = step->timeout_ms - PLAN_DRILL_GRACE_MS;
	int64_t elapsed_ms, repaired_ms = 0, strategy = STRATEGY_NONE;
	bool active = false, late, unnoticed;

	MODEL_EACH(fault, model, FAULT) {
		if (!healer_stops_service(fault->class) ||
		    drill_at(model, fault->target, fault->open_ms) != drill)
			continue;
		if (first == NULL || fault->open_ms < first->open_ms)
			first = fault;
		active |= fault->end_ms == 0;
		repaired_ms = MAX(repaired_ms, fault->end_ms);
	}
	MODEL_EACH(plan, model, PLAN)
		if (plan->successor == drill->id) {
			inject = model_step(model, plan->id, 1);
			strategy = plan->strategy;
		} else if (plan->id > drill->id &&
		    healer_stops_service(plan->class) &&
		    drill_of_plan(model, plan) == drill) {
			repair = plan;
		}
	elapsed_ms = shared_time_ms(healer->shared) - inject->begin_ms;
	/* Give a repair that is under way some time to finish. */
	if (repair != NULL && plan_is_acting(repair->state) &&
	    repair->strategy != STRATEGY_WATCH)
		limit_ms += PLAN_DRILL_GRACE_MS / 2;
	late = elapsed_ms >= limit_ms ||
	    drill->state == PLAN_STATE_ROLLING_BACK;
	if (first != NULL && (late || (!active && (repair == NULL ||
	    !plan_is_acting(repair->state))))) {
		describe_response(healer, inject, first, repair,
		    active ? 0 : repaired_ms);
		return active ? STEP_CODE_REFUSED : STEP_CODE_DONE;
	}
	unnoticed = strategy == STRATEGY_DRILL_ROUTER ||
	    (strategy == STRATEGY_DRILL_KILL && first == NULL &&
	    elapsed_ms >= UNNOTICED_MS && backend != NULL &&
	    backend->row->state == DROVER_BACKEND_STATE_UP);
	if (strategy == STRATEGY_DRILL_ROUTER)
		snprintf(healer->text, sizeof(healer->text), "replaced by "
		    "droverd after %.0f s, without a fault; not notified",
		    (double)(inject->end_ms - inject->begin_ms) / 1000);
	else
		str_copy(healer->text, sizeof(healer->text), unnoticed ?
		    "restarted before a fault was opened; not notified" :
		    "not detected; not notified; not repaired");
	return unnoticed ? STEP_CODE_DONE : late ? STEP_CODE_REFUSED : -1;
}

bool
drill_undo_response(struct healer *healer, const struct cluster_state *model,
    const struct row_plan *plan)
{
	struct entry entry = { .kind = ENTRY_PLAN_ROLLBACK };
	const struct row_fault *fault;
	const struct row_plan *drill;

	if (plan->state != PLAN_STATE_SUCCEEDED ||
	    (plan->strategy != STRATEGY_QUARANTINE &&
	    plan->strategy != STRATEGY_FAILOVER) ||
	    (drill = drill_of_plan(model, plan)) == NULL ||
	    shared_time_ms(healer->shared) - drill->end_ms > UNDO_MS ||
	    drill->end_ms == 0 ||
	    (fault = model_fault(model, plan->fault)) == NULL ||
	    fault->end_ms == 0 || !healer_claim_attempt(healer->tries,
	    -plan->id, healer->now_ms, 5 * HEALER_START_MS))
		return false;
	(void)entry_add_number(&entry, ARGUMENT_ID, plan->id);
	(void)entry_add_text(&entry, ARGUMENT_REASON, "the drill has ended");
	healer_propose(healer, &entry);
	return true;
}
