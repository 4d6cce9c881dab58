/* Compares the nodes' findings with the shared state. */
#include <inttypes.h>
#include <stdio.h>

#include "core/faults/predictions.h"
#include "core/faults/reconcile_parts.h"
#include "lib/str.h"
#include "lib/time_scale.h"
#include "rules/absence.h"
#include "rules/bar.h"
#include "rules/fault.h"
#include "rules/kind.h"
#include "rules/plan_work.h"

/* Confidence of the findings that the leader makes itself. */
#define FOUND_HERE_PPM	990000

/* The context of one comparison. */
struct watch_look {
	struct reconciler	*watch;
	const struct cluster_state	*model;
	int64_t			 cluster_ms;
	int64_t			 now_ms;
	struct entry		*entry;
};

static bool
would_be_found(const struct reconcile_node *one, const struct row_fault *fault,
    int64_t now_ms)
{
	return now_ms - one->findings.begun_ms >= RECONCILE_GRACE_MS ||
	    (one->met_ms >= 0 && fault->last_ms > one->met_ms);
}

/*
 * Return true if there is direct evidence that the fault is over.  Detectors
 * that have just started report only what is wrong, so their silence proves
 * nothing.  Evidence of health counts once they have run long enough to
 * confirm and to clear a fault of this class.
 */
static bool
is_disproved(const struct reconciler *watch, const struct reconcile_node *one,
    const struct row_fault *fault)
{
	const struct fault_kind *kind = fault_kind_find(
	    (unsigned int)fault->class);

	return kind != NULL && watch->calls.disproves != NULL &&
	    one->taken_ms - one->findings.begun_ms >=
	    policy_time(kind->confirm_ms + kind->clear_ms) &&
	    watch->calls.disproves(watch->calls.context, fault);
}

/* Return true if a false-alarm threshold suppresses the finding. */
static bool
is_barred(const struct cluster_state *model,
    const struct finding_standing *standing, int64_t now_ms)
{
	return bar_stops(model, &(struct bar_finding){
	    .class = standing->class, .target = standing->place.object,
	    .device = standing->place.device,
	    .value_milli = standing->value_milli,
	    .threshold_milli = standing->threshold_milli,
	    .confidence_ppm = standing->confidence_ppm,
	    .age_ms = now_ms - standing->since_ms });
}

static bool
is_found(const struct reconcile_node *one, const struct cluster_state *model,
    const struct row_fault *fault, int64_t now_ms)
{
	const struct finding_standing *standing = findings_find(&one->findings,
	    fault->class, fault->target, fault->device);

	return standing != NULL && !is_barred(model, standing, now_ms);
}

/* Return true for the classes that the leader detects itself. */
static bool
is_found_here(int64_t class)
{
	return absence_is_class(class) || class == FAULT_STATE_DIVERGED ||
	    reconcile_is_replica_class(class);
}

/* Return true if the leader detects this fault.  Removed nodes have none. */
static bool
stands_here(const struct reconciler *watch, const struct cluster_state *model,
    int64_t class, const char *target, const char *device)
{
	const struct row_node *row = model_node(model, target);
	const struct reconcile_finding *findings;
	size_t count;

	if (reconcile_is_replica_class(class)) {
		findings = reconcile_get_findings(watch, class, &count);
		return findings == NULL || reconcile_find_finding(findings,
		    count, class, target, device) != NULL;
	}
	if (absence_is_class(class))
		return absence_stands(row, class);
	return row != NULL && watch->calls.diverged != NULL &&
	    watch->calls.diverged(watch->calls.context, target);
}

bool
reconcile_is_detected(const struct reconciler *watch,
    const struct cluster_state *model,
    const struct row_fault *fault, int64_t now_ms)
{
	const struct reconcile_node *one = reconcile_find_node(watch,
	    fault->node);

	if (is_found_here(fault->class))
		return stands_here(watch, model, fault->class, fault->target,
		    fault->device);
	return reconcile_is_reporting(one, now_ms) &&
	    !reconcile_node_is_down(model, fault->node) &&
	    is_found(one, model, fault, now_ms);
}

bool
reconcile_is_cleared(const struct reconciler *watch,
    const struct cluster_state *model,
    const struct row_fault *fault, int64_t now_ms)
{
	const struct reconcile_node *one = reconcile_find_node(watch,
	    fault->node);

	if (is_found_here(fault->class))
		return !stands_here(watch, model, fault->class, fault->target,
		    fault->device);
	if (!reconcile_is_reporting(one, now_ms) ||
	    reconcile_node_is_down(model, fault->node) ||
	    is_found(one, model, fault, now_ms))
		return false;
	/* A finding below its false-alarm threshold needs no grace period. */
	return would_be_found(one, fault, now_ms) ||
	    is_disproved(watch, one, fault) || findings_find(
	    &one->findings, fault->class, fault->target, fault->device) != NULL;
}

bool
reconcile_fault_persists(const struct reconciler *watch,
    const struct cluster_state *model,
    const struct row_plan *plan, int64_t now_ms)
{
	const struct reconcile_node *one = reconcile_find_node(watch,
	    plan->node);

	if (is_found_here(plan->class))
		return stands_here(watch, model, plan->class, plan->target,
		    plan->device);
	return !reconcile_is_reporting(one, now_ms) ||
	    reconcile_node_is_down(model, plan->node) ||
	    findings_find(&one->findings, plan->class, plan->target,
	    plan->device) != NULL;
}

int64_t
reconcile_last_check_ms(const struct reconciler *watch, int64_t class,
    const char *node, int64_t now_ms)
{
	const struct reconcile_node *one = reconcile_find_node(watch, node);

	if (is_found_here(class))
		return now_ms;
	return one == NULL ? -1 : one->taken_ms;
}

/*
 * Propose on behalf of the node that made the finding, so that the entry's
 * caller is the same on any leader.
 */
static void
begin_entry(struct watch_look *look, const char *node, const char *finder)
{
	struct reconciler *watch = look->watch;

	str_copy(watch->asked, sizeof(watch->asked), node);
	snprintf(watch->caller, sizeof(watch->caller), "drover/%.57s",
	    finder);
	look->entry->caller = (struct entry_caller){ .name = watch->caller,
		.origin = "", .role = ROLE_SYSTEM, .via = VIA_SYSTEM };
}

/* Return true if the cluster's feature level supports the fault class. */
static bool
all_voters_know(const struct watch_look *look, enum fault_class class)
{
	return fault_kind_find(class)->since <=
	    model_meta(look->model)->feature_level;
}

/*
 * Build the fault's text.  The reason for an escalation is kept until the
 * fault ends.  If there is no such reason, append what the effector refused,
 * which an operator may be able to correct.
 */
static const char *
build_text(const struct watch_look *look,
    const struct finding_standing *standing)
{
	const struct row_fault *fault = model_fault_of(look->model,
	    standing->class, standing->place.object, standing->place.device);
	const char *why;

	if (fault == NULL)
		return standing->text;
	why = fault->state == FAULT_STATE_ESCALATED ?
	    wording_get_reason(fault->text) : "";
	if (why[0] == '\0')
		why = plan_refusal(look->model, fault);
	if (why[0] == '\0')
		return standing->text;
	wording_join(look->watch->text, model_fault_text_bytes(look->model),
	    standing->text, why);
	return look->watch->text;
}

/* Return true if the effector has refused something since the text was set. */
static bool
lacks_refusal(const struct watch_look *look,
    const struct finding_standing *standing, const struct row_fault *fault)
{
	return (fault->state == FAULT_STATE_OPEN ||
	    fault->state == FAULT_STATE_ESCALATED) &&
	    wording_get_reason(fault->text)[0] == '\0' &&
	    wording_get_reason(build_text(look, standing))[0] != '\0';
}

/* Return true if the shared state does not yet reflect the finding. */
static bool
needs_update(const struct watch_look *look,
    const struct finding_standing *standing)
{
	const struct fault_kind *kind = fault_kind_find(standing->class);
	const struct row_fault *fault = model_fault_of(look->model,
	    standing->class, standing->place.object, standing->place.device);

	if (!all_voters_know(look, standing->class) ||
	    is_barred(look->model, standing, look->now_ms))
		return false;
	if (fault == NULL || fault->state == FAULT_STATE_CLEARED ||
	    fault->state == FAULT_STATE_RESOLVED)
		return true;
	if (fault->state == FAULT_STATE_SUSPECTED &&
	    model_plan_on(look->model, fault->target) == NULL)
		return look->cluster_ms - fault->since_ms >=
		    policy_time(kind->confirm_ms);
	if (fault->state == FAULT_STATE_SILENCED ||
	    fault_next((enum fault_state)fault->state,
	    FAULT_EVENT_SILENCE) != FAULT_STATE_NONE)
		if (model_is_silenced(look->model, fault, look->cluster_ms) !=
		    (fault->state == FAULT_STATE_SILENCED))
			return true;
	return look->cluster_ms - fault->last_ms >= RECONCILE_REFRESH_MS ||
	    reconcile_text_is_stale(standing, fault, look->cluster_ms) ||
	    lacks_refusal(look, standing, fault);
}

static void
make_seen(struct watch_look *look, const char *node, const char *finder,
    const struct finding_standing *standing)
{
	struct entry *entry = look->entry;

	*entry = (struct entry){ .kind = ENTRY_FAULT_SEEN };
	(void)entry_add_target(entry, standing->place.object);
	(void)entry_add_number(entry, ARGUMENT_CLASS, standing->class);
	if (standing->place.device[0] != '\0')
		(void)entry_add_text(entry, ARGUMENT_DEVICE,
		    standing->place.device);
	(void)entry_add_text(entry, ARGUMENT_NODE, node);
	(void)entry_add_number(entry, ARGUMENT_SEVERITY,
	    reconcile_get_severity(look->watch, standing));
	(void)entry_add_number(entry, ARGUMENT_CONFIDENCE_PPM,
	    standing->confidence_ppm);
	if (look->now_ms > standing->since_ms)
		(void)entry_add_number(entry, ARGUMENT_AGE_MS,
		    look->now_ms - standing->since_ms);
	if (standing->value_milli >= 0)
		(void)entry_add_number(entry, ARGUMENT_MEASURED_MILLI,
		    standing->value_milli);
	if (standing->threshold_milli >= 0)
		(void)entry_add_number(entry, ARGUMENT_THRESHOLD_MILLI,
		    standing->threshold_milli);
	(void)entry_add_text(entry, ARGUMENT_TEXT, build_text(look, standing));
	begin_entry(look, node, finder);
	look->watch->is_news = true;
}

static bool
next_for_node(struct watch_look *look, const struct reconcile_node *one)
{
	const struct findings *findings = &one->findings;
	size_t i;

	for (i = 0; i < findings->standing_count; i++)
		if (needs_update(look, &findings->standing[i])) {
			make_seen(look, one->node, one->node,
			    &findings->standing[i]);
			return true;
		}
	for (i = 0; i < findings->standing_count; i++)
		if (all_voters_know(look, findings->standing[i].class) &&
		    predictions_build_update(look->model, one->node,
		    &findings->standing[i], look->entry)) {
			begin_entry(look, one->node, one->node);
			look->watch->is_news = true;
			return true;
		}
	return false;
}

static void
describe_node_finding(struct watch_look *look, enum fault_class class,
    const struct row_node *row)
{
	struct finding_standing *found = &look->watch->found;
	int64_t ago_ms = look->cluster_ms - row->state_ms;

	*found = (struct finding_standing){ .class = class,
		.since_ms = look->now_ms, .confidence_ppm = FOUND_HERE_PPM,
		.value_milli = FINDING_NO_VALUE,
		.threshold_milli = FINDING_NO_VALUE };
	findings_set_place(&found->place, row->name, "");
	if (absence_is_class(class)) {
		found->since_ms -= ago_ms;
		wording_of_node(found->text, sizeof(found->text), row,
		    look->cluster_ms);
	}
}

/* Return the class of the node's fault, or FAULT_NONE. */
static enum fault_class
get_node_class(const struct watch_look *look, const struct row_node *row)
{
	enum fault_class class = absence_class(row, look->cluster_ms);

	if (class != FAULT_NONE)
		return class;
	return row->member != MEMBER_PLAIN && stands_here(look->watch,
	    look->model, FAULT_STATE_DIVERGED, row->name, "") ?
	    FAULT_STATE_DIVERGED : FAULT_NONE;
}

/* Check for faults that a node cannot report about itself. */
static bool
next_found_here(struct watch_look *look)
{
	const struct reconcile_node *one;
	const struct row_node *row;
	enum fault_class class;
	size_t i;

	for (i = 0; i < model_count(look->model, ROW_TABLE_NODE); i++) {
		row = model_at(look->model, ROW_TABLE_NODE, i);
		class = get_node_class(look, row);
		if (class == FAULT_NONE)
			continue;
		one = reconcile_find_node(look->watch, row->name);
		describe_node_finding(look, class, row);
		if ((one != NULL && look->now_ms < one->paused_ms) ||
		    !needs_update(look, &look->watch->found))
			continue;
		make_seen(look, row->name, look->watch->node,
		    &look->watch->found);
		return true;
	}
	return false;
}

static bool
next_of_replicas(struct watch_look *look, enum fault_class class)
{
	size_t count, i;
	const struct reconcile_finding *findings = reconcile_get_findings(
	    look->watch, class, &count);

	for (i = 0; findings != NULL && i < count; i++)
		if (look->now_ms >= look->watch->paused_ms &&
		    needs_update(look, &findings[i].standing)) {
			make_seen(look, findings[i].node, look->watch->node,
			    &findings[i].standing);
			look->watch->is_placed = true;
			return true;
		}
	return false;
}

/* Take the nodes in turn, so that a busy one cannot starve the others. */
static bool
next_news(struct watch_look *look)
{
	struct reconciler *watch = look->watch;
	const struct reconcile_node *one;
	size_t i, at;

	for (i = 0; i < watch->count; i++) {
		at = (watch->turn + i) % watch->count;
		one = &watch->nodes[at];
		if (one->findings.standing_count == 0 ||
		    look->now_ms < one->paused_ms ||
		    !reconcile_is_reporting(one, look->now_ms) ||
		    reconcile_node_is_down(look->model, one->node) ||
		    !next_for_node(look, one))
			continue;
		watch->turn = at + 1;
		return true;
	}
	return false;
}

/*
 * Return false until a node that has returned has been up long enough to clear
 * its fault. For other classes, the detector applies this delay.
 */
static bool
has_stayed_up(const struct watch_look *look, const struct row_fault *fault)
{
	const struct fault_kind *kind = fault_kind_find(FAULT_NODE_DOWN);
	const struct row_node *row = model_node(look->model, fault->node);

	return !absence_is_class(fault->class) || row == NULL ||
	    look->cluster_ms - row->state_ms >= policy_time(kind->clear_ms);
}

/*
 * Return the kind of entry that clears or closes the fault, or 0 if none is
 * due.
 */
static enum entry_kind
get_ending_kind(const struct watch_look *look, const struct row_fault *fault)
{
	const struct reconcile_node *one;

	if (fault->state == FAULT_STATE_CLEARED ||
	    fault->state == FAULT_STATE_RESOLVED) {
		one = reconcile_find_node(look->watch, fault->node);
		return look->cluster_ms - fault->end_ms >= FAULT_QUIET_MS &&
		    (one == NULL || !is_found(one, look->model, fault,
		    look->now_ms)) ? ENTRY_FAULT_CLOSE : 0;
	}
	return fault_next((enum fault_state)fault->state,
	    FAULT_EVENT_CLEAR) != FAULT_STATE_NONE && reconcile_is_cleared(
	    look->watch, look->model, fault, look->now_ms) &&
	    has_stayed_up(look, fault) ? ENTRY_FAULT_CLEAR : 0;
}

static const char *
finder_of(const struct watch_look *look, const struct row_fault *fault)
{
	return is_found_here(fault->class) ? look->watch->node :
	    fault->node;
}

static bool
next_ending(struct watch_look *look)
{
	const struct row_fault *fault;
	enum entry_kind kind;
	size_t i;

	for (i = 0; i < model_count(look->model, ROW_TABLE_FAULT); i++) {
		fault = model_at(look->model, ROW_TABLE_FAULT, i);
		kind = get_ending_kind(look, fault);
		if (kind == 0)
			continue;
		*look->entry = (struct entry){ .kind = (uint16_t)kind };
		(void)entry_add_number(look->entry, ARGUMENT_ID, fault->id);
		/*
		 * Log the final measurements, for nodes that missed the
		 * reports.
		 */
		if (kind == ENTRY_FAULT_CLEAR && fault->text[0] != '\0')
			(void)entry_add_text(look->entry, ARGUMENT_TEXT,
			    wording_of_fault(look->watch->text,
			    look->watch->calls.shown, fault));
		begin_entry(look, fault->node, finder_of(look, fault));
		return true;
	}
	return false;
}

/*
 * Return true if a limit-reached event needs no entry, because a leader has
 * already recorded it or because it does not count.
 */
static bool
is_settled(struct watch_look *look, const struct reconcile_node *one,
    const struct finding_reached *reached)
{
	struct reconciler *watch = look->watch;
	bool fresh = reached->found_ms - one->findings.begun_ms <
	    RECONCILE_GRACE_MS;

	if (reached->number <= one->told ||
	    !all_voters_know(look, reached->class))
		return true;
	begin_entry(look, one->node, one->node);
	snprintf(watch->request, sizeof(watch->request), "reached.%" PRId64,
	    reached->number);
	return model_request(look->model, watch->caller, watch->request) !=
	    NULL || !predictions_should_count(look->model, reached, fresh,
	    look->cluster_ms - (look->now_ms - reached->found_ms));
}

static bool
next_reached(struct watch_look *look)
{
	struct reconciler *watch = look->watch;
	const struct finding_reached *reached;
	const struct reconcile_node *one;
	size_t i, j;

	for (i = 0; i < watch->count; i++) {
		one = &watch->nodes[i];
		for (j = 0; j < one->findings.reached_count; j++) {
			reached = &one->findings.reached[j];
			if (is_settled(look, one, reached))
				continue;
			predictions_build_reached(reached, look->now_ms,
			    look->entry);
			begin_entry(look, one->node, one->node);
			look->entry->request = watch->request;
			watch->number = reached->number;
			return true;
		}
	}
	return false;
}

/*
 * Return true if the node's detectors had run long enough to predict an outage.
 */
static bool
could_predict(const struct reconcile_node *one)
{
	return one->taken_ms - one->findings.begun_ms >= RECONCILE_GRACE_MS &&
	    findings_has_predictor(&one->findings, one->node, "");
}

static bool
next_node_down(struct watch_look *look)
{
	struct reconciler *watch = look->watch;
	const struct reconcile_node *one;
	const struct row_node *row;
	size_t i;

	for (i = 0; i < watch->count; i++) {
		one = &watch->nodes[i];
		row = model_node(look->model, one->node);
		if (row == NULL || row->state_ms == one->down_ms ||
		    !predictions_build_outage(look->model, row,
		    look->cluster_ms, look->entry) ||
		    !all_voters_know(look, FAULT_PREDICTED_NODE_DOWN) ||
		    !could_predict(one))
			continue;
		begin_entry(look, one->node, one->node);
		snprintf(watch->request, sizeof(watch->request),
		    "down.%" PRId64, row->state_ms);
		if (model_request(look->model, watch->caller,
		    watch->request) != NULL)
			continue;
		look->entry->request = watch->request;
		watch->down_ms = row->state_ms;
		return true;
	}
	return false;
}

/*
 * Store in *looked whether the prediction's target was being monitored. Returns
 * false if it is too early to know.
 */
static bool
is_known(const struct watch_look *look, const struct row_prediction *one,
    bool *looked)
{
	const struct reconcile_node *node = reconcile_find_node(look->watch,
	    one->node);
	int64_t since_ms = look->watch->begun_ms;

	*looked = false;
	if (reconcile_is_reporting(node, look->now_ms)) {
		since_ms = node->findings.begun_ms;
		*looked = findings_has_predictor(&node->findings, one->target,
		    one->device);
	} else if (node != NULL && node->taken_ms > since_ms) {
		since_ms = node->taken_ms;
	}
	return look->now_ms - since_ms >= RECONCILE_GRACE_MS;
}

/* Settle expired predictions. This must run after next_reached(). */
static bool
next_due(struct watch_look *look)
{
	const struct row_prediction *one;
	bool looked;
	size_t i;

	for (i = 0; i < model_count(look->model, ROW_TABLE_PREDICTION);
	    i++) {
		one = model_at(look->model, ROW_TABLE_PREDICTION, i);
		if (!predictions_is_due(one, look->cluster_ms) ||
		    !is_known(look, one, &looked))
			continue;
		*look->entry = (struct entry){
			.kind = ENTRY_PREDICTION_DUE };
		(void)entry_add_number(look->entry, ARGUMENT_ID, one->id);
		(void)entry_add_number(look->entry, ARGUMENT_LOOKED, looked);
		begin_entry(look, one->node, one->node);
		return true;
	}
	return false;
}

static void
start_comparison(struct watch_look *look)
{
	struct reconciler *watch = look->watch;
	size_t i;

	watch->number = watch->down_ms = 0;
	watch->is_news = watch->is_placed = false;
	watch->now_ms = look->now_ms;
	if (watch->begun_ms < 0)
		watch->begun_ms = look->now_ms;
	for (i = 0; i < watch->count; i++)
		if (watch->nodes[i].met_ms < 0)
			watch->nodes[i].met_ms = look->cluster_ms;
}

/* Entries that clear or settle rows come first, to free space for new ones. */
bool
reconcile_build_entry(struct reconciler *watch,
    const struct cluster_state *model,
    int64_t cluster_ms, int64_t now_ms, struct entry *entry)
{
	struct watch_look look = { watch, model, cluster_ms, now_ms, entry };

	start_comparison(&look);
	return next_ending(&look) || next_reached(&look) ||
	    next_due(&look) || next_found_here(&look) || next_news(&look) ||
	    next_of_replicas(&look, FAULT_MODEL_UNAVAILABLE) ||
	    next_of_replicas(&look, FAULT_PLACEMENT_SHORT) ||
	    next_node_down(&look);
}
