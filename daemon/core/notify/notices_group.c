/*
 * Decides when a receiver hears of a group of faults: once at its start, once
 * if it gets worse, and once at its end.  A delivery is recorded for the member
 * that it describes, and the newest record of any member holds for the group.
 * A new leader, or a group that has merged with another, therefore continues
 * without further state.
 */
#include <string.h>

#include <drover/enums.h>

#include "core/notify/notices_parts.h"
#include "core/publish/wording.h"
#include "core/state/dismissal.h"
#include "detect/fault.h"
#include "detect/health/diagnosis.h"
#include "lib/util.h"
#include "rules/fault.h"
#include "rules/guard.h"
#include "rules/plan_work.h"
#include "rules/strategy.h"
#include "text/fault_tally.h"
#include "text/fault_text.h"

/*
 * The waits below are multiples of the receiver's delay, up to this length.  A
 * receiver without a delay does not want to wait.
 */
#define STEP_MS		10000
/* New members are reported after this long, even if they are few. */
#define STRAGGLER_MS	policy_time(300000)
/* The same, once the group has had its update. */
#define OVERDUE_MS	policy_time(900000)
/* The longest list of members in a notification. */
#define LISTED_MAX	256

/* What one receiver knows about a group, and what has happened since. */
struct group_scan {
	struct notices			*notices;
	const struct notices_now	*now;
	const struct fault_group	*group;
	int64_t				 step_ms;

	/* The newest record, with "tried", "plan" and "incident" from all. */
	struct notices_told		 told;
	int64_t				 reported_class;

	/* A model has become unavailable since the last delivery. */
	bool				 has_outage;

	/* These count the members that concern the receiver. */
	size_t				 roots;
	bool				 spans_nodes;
	size_t				 active;
	size_t				 known;	/* at the last delivery */
	int64_t				 last_end_ms;
	int64_t				 youngest_ms;	/* age */
	bool				 has_steady;	/* one does not flap */
	bool				 has_unclosed;
	bool				 acknowledged;
	const struct row_fault		*worst_ever;

	/* These count the active members that it would be told of. */
	const struct row_fault		*worst;
	int64_t				 oldest_ms;	/* age */
	size_t				 unreported;
	int64_t				 unreported_ms;	/* age of the oldest */
	bool				 has_undecided;
	/* An unreported member may yet end, or need an approval. */
	bool				 has_unsettled;
};

/*
 * Return true if the fault matters to the receiver.  The class counts too, so
 * that a member is not lost when its severity falls or its plan is approved.
 */
static bool
concerns_receiver(const struct notices_now *now, const struct row_fault *fault,
    int64_t reported_class)
{
	int64_t threshold = now->entry->severity;

	return notices_match(now->entry, fault) &&
	    (fault->class == reported_class || (int64_t)fault_kind_find(
	    (unsigned int)fault->class)->severity >= threshold ||
	    notices_get_urgency(now, fault) >= threshold);
}

static bool
is_explained(const struct notices_now *now, const struct row_fault *fault)
{
	const struct drover_fault_row *row = wording_find_row(now->published,
	    fault->id);

	return row != NULL && row->explanation[0] != '\0';
}

/* Among equals, prefer a member whose cause the title can name. */
static bool
is_worse(const struct notices_now *now, const struct row_fault *fault,
    const struct row_fault *other)
{
	if (other == NULL)
		return true;
	if (fault->severity != other->severity)
		return fault->severity > other->severity;
	if (fault->class == other->class)
		return is_explained(now, fault) && !is_explained(now, other);
	return fault_group_family(fault->class) >
	    fault_group_family(other->class);
}

/* Return true if the last delivery covered the fault. */
static bool
was_known(const struct group_scan *scan, const struct row_fault *fault)
{
	return fault->first_ms <= scan->told.reported_ms &&
	    (fault->since_ms <= scan->told.reported_ms || fault->flaps > 1);
}

static void
read_records(struct group_scan *scan)
{
	const struct notices_told *told;
	const struct row_fault *fault;
	int64_t plan = 0, incident = 0;
	bool tried = false, has_firing = false;

	for (size_t i = 0; i < scan->group->count; i++) {
		fault = scan->group->members[i];
		told = notices_find(scan->notices, fault->id);
		if (told == NULL)
			continue;
		/* The group's end does not clear an active member's flag. */
		tried |= told->tried && fault->end_ms != 0;
		has_firing |= notices_is_firing(told);
		if (notices_is_firing(told) && told->plan != 0)
			plan = told->plan;
		if (notices_is_firing(told) && incident == 0)
			incident = told->incident;
		if (told->reported_ms <= scan->told.reported_ms)
			continue;
		scan->told = *told;
		scan->reported_class = fault->class;
		/* The record of a single fault does not hold its severity. */
		if (told->legacy)
			scan->told.severity = (unsigned int)fault->severity;
	}
	/* The end of a single fault does not end the others. */
	scan->told.tried = tried ||
	    (has_firing && scan->told.over && !scan->told.grouped);
	scan->told.plan = plan;
	scan->told.incident = incident != 0 ? incident : scan->group->id;
}

static void
count_active(struct group_scan *scan, const struct row_fault *fault)
{
	int64_t age_ms = notices_get_age_ms(scan->now, fault);
	const struct row_plan *plan;

	scan->active++;
	scan->acknowledged |= fault->acknowledged_by[0] != '\0';
	scan->youngest_ms = MIN(scan->youngest_ms, age_ms);
	if (notices_is_suppressed(scan->now, fault))
		return;
	if (is_worse(scan->now, fault, scan->worst))
		scan->worst = fault;
	scan->oldest_ms = MAX(scan->oldest_ms, age_ms);
	scan->has_undecided |= notices_is_undecided(scan->now, fault);
	if (was_known(scan, fault))
		return;
	scan->unreported++;
	plan = notices_waiting_plan(scan->now->state, fault);
	scan->has_unsettled |= plan == NULL ?
	    fault->state != FAULT_STATE_ESCALATED :
	    scan->now->now_ms - plan->proposed_ms < scan->step_ms;
	scan->unreported_ms = MAX(scan->unreported_ms, age_ms);
}

static void
count_members(struct group_scan *scan)
{
	const struct row_fault *fault, *first = NULL;

	for (size_t i = 0; i < scan->group->count; i++) {
		fault = scan->group->members[i];
		scan->has_outage |= fault->end_ms == 0 &&
		    fault->class == FAULT_MODEL_UNAVAILABLE &&
		    !was_known(scan, fault);
		if (!concerns_receiver(scan->now, fault,
		    scan->reported_class))
			continue;
		if (fault->end_ms == 0)
			count_active(scan, fault);
		scan->last_end_ms = MAX(scan->last_end_ms, fault->end_ms);
		if (fault->class == FAULT_MODEL_UNAVAILABLE &&
		    scan->reported_class != FAULT_MODEL_UNAVAILABLE)
			continue;
		if (scan->roots++ == 0)
			first = fault;
		scan->spans_nodes |= strcmp(fault->node, first->node) != 0;
		scan->known += was_known(scan, fault);
		scan->has_steady |= fault->flaps <= 1;
		scan->has_unclosed |= fault->state != FAULT_STATE_CLOSED;
		if (is_worse(scan->now, fault, scan->worst_ever))
			scan->worst_ever = fault;
	}
}

/* Record the group's end for the other members that have a record too. */
static void
cover_members(const struct group_scan *scan)
{
	const struct notices_now *now = scan->now;
	const struct row_fault *fault;
	struct notices_told *told;

	for (size_t i = 0; i < scan->group->count; i++) {
		fault = scan->group->members[i];
		told = notices_find(scan->notices, fault->id);
		if (told == NULL)
			continue;
		if (scan->told.over && scan->told.grouped &&
		    (notices_is_firing(told) || told->tried) &&
		    fault->end_ms != 0 &&
		    fault->end_ms <= scan->told.reported_ms) {
			if (now->record_over != NULL &&
			    (notices_is_firing(told) || told->pending))
				now->record_over(now->context, fault->id);
			*told = scan->told;
			told->fault = fault->id;
			told->tried = told->pending = false;
		}
		told->covered = true;
	}
}

/*
 * Wait briefly for further members and for their plans, but never longer than a
 * single fault would.
 */
static bool
is_start_due(const struct group_scan *scan)
{
	const struct notices_now *now = scan->now;
	int64_t delay_ms = (int64_t)now->entry->delay_ms;
	struct notices_told *told;
	const struct row_fault *fault;

	if (scan->oldest_ms < delay_ms ||
	    (scan->oldest_ms < delay_ms + NOTICES_DECIDED_MS &&
	    (scan->has_undecided ||
	    scan->youngest_ms < scan->step_ms / 2)))
		return false;
	told = notices_find(scan->notices, scan->worst->id);
	if (told != NULL)
		notices_set_pending(now, told);
	for (size_t i = 0; i < scan->group->count; i++) {
		fault = scan->group->members[i];
		if (fault->end_ms == 0 && !notices_is_suppressed(now, fault) &&
		    !notices_is_ending(now, fault))
			return true;
	}
	/* If the members do end, only their end is reported. */
	if (told != NULL)
		told->tried = true;
	return false;
}

/* The servers of a node that has just returned may still fail. */
static bool
is_end_due(const struct group_scan *scan)
{
	return (notices_is_firing(&scan->told) || scan->told.tried) &&
	    (scan->has_steady || !scan->has_unclosed) &&
	    scan->now->now_ms - scan->last_end_ms >=
	    (int64_t)scan->now->entry->delay_ms + scan->step_ms;
}

/* Return true if an operator has approved a plan for one of the members. */
static bool
was_approved(const struct group_scan *scan)
{
	const struct row_plan *plan;

	STATE_EACH(plan, scan->now->state, PLAN)
		if (plan->mode >= PLAN_MODE_MANUAL && plan->start_ms != 0 &&
		    fault_groups_find(scan->now->groups, plan->fault) ==
		    scan->group)
			return true;
	return false;
}

/*
 * Return true if plans need an approval that the receiver cannot know of.  One
 * command approves all plans of a group, so nothing is due while a plan that
 * was reported is still waiting, or has merely been replaced.
 */
static bool
is_approval_due(const struct group_scan *scan)
{
	const struct notices_now *now = scan->now;
	const struct row_plan *plan, *oldest = NULL;
	const struct row_fault *fault;
	bool is_for_new_member = false;

	for (size_t i = 0; i < scan->group->count; i++) {
		fault = scan->group->members[i];
		plan = fault->end_ms != 0 ? NULL :
		    notices_waiting_plan(now->state, fault);
		if (plan == NULL || notices_is_suppressed(now, fault))
			continue;
		if (oldest == NULL || plan->proposed_ms < oldest->proposed_ms)
			oldest = plan;
		is_for_new_member |= !was_known(scan, fault);
	}
	if (oldest == NULL ||
	    now->now_ms - oldest->proposed_ms < scan->step_ms)
		return false;
	if (scan->told.plan == 0)
		return true;
	if (oldest->proposed_ms <= scan->told.reported_ms)
		return false;
	return was_approved(scan) || (is_for_new_member &&
	    (!scan->told.updated ||
	    now->now_ms - oldest->proposed_ms >= STRAGGLER_MS));
}

/*
 * Return the member whose quarantine or failed repair must be reported, or
 * NULL.  After the group's update, a failure must have stopped the other plans.
 */
static const struct row_fault *
find_failure(const struct group_scan *scan)
{
	const struct notices_now *now = scan->now;
	const struct row_plan *plan, *failed = NULL;
	const struct row_fault *fault, *found = NULL;
	bool stopped = false, known = false;

	for (size_t i = 0; i < scan->group->count; i++) {
		fault = scan->group->members[i];
		if (fault->end_ms != 0)
			continue;
		if (notices_have_new_quarantine(now->state, fault,
		    scan->told.reported_ms) &&
		    !notices_is_suppressed(now, fault))
			return fault;
		plan = state_plan_of(now->state, fault->id);
		stopped |= plan != NULL && plan->blocked_by == GUARD_BATCH_STOP;
		plan = notices_failed_repair(now->state, fault);
		if (plan == NULL)
			continue;
		if (plan->end_ms <= scan->told.reported_ms) {
			known = true;
		} else if (now->now_ms - plan->end_ms >= NOTICES_DECIDED_MS &&
		    !notices_is_suppressed(now, fault)) {
			failed = plan;
			found = fault;
		}
	}
	if (failed == NULL || (scan->told.updated && !stopped))
		return NULL;
	return !known || (failed->mode >= PLAN_MODE_MANUAL &&
	    failed->decided_ms > scan->told.reported_ms) ? found : NULL;
}

/*
 * A server that fails on a node that has just started is critical only because
 * its models are unknown, so require a model that is really unavailable.
 */
static bool
has_become_critical(const struct group_scan *scan)
{
	return scan->worst->severity >= DROVER_SEVERITY_CRITICAL &&
	    scan->told.severity < DROVER_SEVERITY_CRITICAL &&
	    (scan->has_outage || (!scan->told.updated &&
	    fault_group_family(scan->worst->class) != FAULT_FAMILY_SERVER));
}

/* Return true if the fault was active at the last delivery. */
static bool
was_active(const struct group_scan *scan, const struct row_fault *fault)
{
	return was_known(scan, fault) &&
	    (fault->end_ms == 0 || fault->end_ms > scan->told.reported_ms);
}

/* Return true if the node was part of the incident at the last delivery. */
static bool
was_affected(const struct group_scan *scan, const char *node)
{
	const struct row_fault *fault;

	for (size_t i = 0; i < scan->group->count; i++) {
		fault = scan->group->members[i];
		if (fault_group_family(fault->class) != FAULT_FAMILY_EFFECT &&
		    was_active(scan, fault) && strcmp(fault->node, node) == 0)
			return true;
	}
	return false;
}

/*
 * Return true if critical faults on further nodes have doubled the incident, or
 * have made a model unavailable for the first time.  The severity cannot show
 * this if the group was already critical.
 */
static bool
has_spread(const struct group_scan *scan)
{
	bool is_critical = false, had_outage = false;
	const struct row_fault *fault;
	size_t before = 0, added = 0;

	for (size_t i = 0; i < scan->group->count; i++) {
		fault = scan->group->members[i];
		if (fault_group_family(fault->class) == FAULT_FAMILY_EFFECT) {
			had_outage |= fault->class == FAULT_MODEL_UNAVAILABLE &&
			    was_active(scan, fault);
		} else if (was_active(scan, fault)) {
			before++;
		} else if (fault->end_ms == 0 &&
		    !was_affected(scan, fault->node) &&
		    !notices_is_suppressed(scan->now, fault)) {
			added++;
			is_critical |= fault->severity >=
			    DROVER_SEVERITY_CRITICAL;
		}
	}
	return is_critical &&
	    (added >= before || (scan->has_outage && !had_outage));
}

/* The update waits until the growth stops, because there is only one. */
static bool
has_worsened(const struct group_scan *scan)
{
	const struct notices_now *now = scan->now;
	int64_t delay_ms = (int64_t)now->entry->delay_ms;

	if (notices_gpu_has_failed(scan->worst, &scan->told))
		return true;
	if (has_become_critical(scan))
		return notices_get_age_ms(now, scan->worst) >= delay_ms +
		    (notices_is_undecided(now, scan->worst) ?
		    NOTICES_DECIDED_MS : 0);
	if (scan->unreported == 0 || scan->unreported_ms < delay_ms)
		return false;
	if (scan->youngest_ms >= 3 * scan->step_ms && has_spread(scan))
		return true;
	if (scan->told.updated)
		return scan->unreported_ms >= OVERDUE_MS;
	return scan->unreported_ms >= STRAGGLER_MS ||
	    (2 * scan->unreported >= scan->known &&
	    !scan->has_unsettled &&
	    scan->youngest_ms >= 3 * scan->step_ms);
}

static enum notice_kind
find_update(const struct group_scan *scan, struct notices_due *due)
{
	int64_t repeat_ms = (int64_t)scan->now->entry->repeat_ms;
	const struct row_fault *failed = find_failure(scan);

	if (failed != NULL) {
		due->fault = failed;
		return NOTICE_AGAIN;
	}
	if (is_approval_due(scan))
		return NOTICE_PLAN;
	due->notice.worse = has_worsened(scan);
	return due->notice.worse || (repeat_ms > 0 && !scan->acknowledged &&
	    scan->now->now_ms - scan->told.reported_ms >= repeat_ms) ?
	    NOTICE_AGAIN : NOTICE_KINDS;
}

/*
 * Return the number of faults of one node that are reported as a group.  Two
 * faults may have different causes, but models leave the GPU for one reason.
 */
static size_t
get_least_size(const struct group_scan *scan)
{
	for (size_t i = 0; i < scan->group->count; i++)
		if (scan->group->members[i]->class != FAULT_MODEL_OFFGPU)
			return 3;
	return 2;
}

bool
notices_group_check(struct notices *notices, const struct notices_now *now,
    const struct fault_group *group, struct notices_due *due)
{
	struct group_scan scan = { .notices = notices, .now = now,
		.group = group, .youngest_ms = INT64_MAX,
		.step_ms = (int64_t)MIN(now->entry->delay_ms, STEP_MS) };
	struct fault_notice *notice = &due->notice;
	bool firing;

	read_records(&scan);
	count_members(&scan);
	if (scan.roots == 0 || (scan.roots < get_least_size(&scan) &&
	    !scan.spans_nodes && !scan.told.grouped))
		return false;
	cover_members(&scan);
	read_records(&scan);
	firing = notices_is_firing(&scan.told) && scan.known > 0;
	*due = (struct notices_due){ .group = group,
		.fault = scan.active == 0 ? scan.worst_ever : scan.worst,
		.reported_class = scan.reported_class,
		.notice = { .kind = NOTICE_KINDS, .grouped = true } };
	if (due->fault == NULL)
		return false;
	notice->unannounced = scan.told.reported_ms == 0;
	notice->incident = scan.told.incident;
	notice->peak = (unsigned int)MIN(MAX(due->fault->severity,
	    firing ? (int64_t)scan.told.severity : 0),
	    DROVER_SEVERITY_CRITICAL);
	if (scan.active == 0) {
		if (!is_end_due(&scan))
			return false;
		notice->kind = NOTICE_OVER;
	} else if (firing) {
		notice->kind = find_update(&scan, due);
	} else if (is_start_due(&scan)) {
		notice->kind = NOTICE_OPEN;
	}
	notice->severity = notice->previous = (unsigned int)MIN(
	    due->fault->severity, DROVER_SEVERITY_CRITICAL);
	return notice->kind != NOTICE_KINDS;
}

/* Check whether a member represents another cause than the described one. */
static bool
is_other_incident(const struct drover_fault_row *row,
    const struct drover_fault_row *described)
{
	return row != NULL && described != NULL && row->incident == row->id &&
	    row->incident != described->incident && row->explanation[0] != '\0';
}

static json_t *
describe_member(const struct notices_now *now, const struct row_fault *fault,
    const struct drover_fault_row *described)
{
	const struct drover_fault_row *row = wording_find_row(now->published,
	    fault->id);

	return json_pack("{s:I, s:s, s:s, s:s, s:s, s:s*, s:s*}",
	    "fault", (json_int_t)fault->id,
	    "class", fault_kind_find((unsigned int)fault->class)->name,
	    "target", fault->target, "device", fault->device,
	    "severity", severity_word(fault->severity), "diagnosis",
	    row != NULL && diagnosis_find(row->diagnosis) > DIAGNOSIS_UNKNOWN ?
	    row->diagnosis : NULL, "cause", is_other_incident(row, described) ?
	    FAULT_CLAUSE(row) : NULL);
}

/* Return the plan if it waits for an approval, or for one more to resume. */
static const struct row_plan *
find_held_plan(const struct cluster_state *state, const struct row_fault *fault)
{
	const struct row_plan *plan = state_plan_of(state, fault->id);

	return plan != NULL && plan->blocked_by == GUARD_BATCH_STOP ? plan :
	    notices_waiting_plan(state, fault);
}

void
notices_group_describe(struct notices *notices, const struct notices_now *now,
    struct notices_due *due)
{
	const struct drover_fault_row *row = wording_find_row(now->published,
	    due->fault->id);
	const char *shared = row == NULL ? "" : row->shared;
	struct fault_notice *notice = &due->notice;
	struct fault_tally tally = { .total = 0 };
	char summary[FAULT_TALLY_BYTES];
	json_t *members = json_array();
	const struct row_fault *fault;
	const struct row_plan *plan;
	json_int_t plans = 0;

	for (size_t i = 0; i < due->group->count; i++) {
		fault = due->group->members[i];
		if ((notice->kind != NOTICE_OVER && fault->end_ms != 0) ||
		    !concerns_receiver(now, fault, due->reported_class))
			continue;
		fault_tally_add(&tally,
		    fault_kind_find((unsigned int)fault->class)->name);
		if (tally.total <= LISTED_MAX)
			json_array_append_new(members,
			    describe_member(now, fault, row));
		if (notice->kind == NOTICE_OVER) {
			notice->end_ms = MAX(notice->end_ms,
			    fault->end_wall_ms);
			notice->dismissed |= dismissal_find(now->state,
			    now->backends, fault) != NULL;
		}
		if ((plan = find_held_plan(now->state, fault)) == NULL)
			continue;
		plans += plan->fault == fault->id;
		notice->batch_stopped |= notice->kind != NOTICE_OVER &&
		    plan->blocked_by == GUARD_BATCH_STOP;
		if (notice->plan != 0 || (now->is_outdated != NULL &&
		    now->is_outdated(now->context, plan)))
			continue;
		notice->plan = plan->id;
		notice->strategy = strategy_find(
		    (unsigned int)plan->strategy)->name;
	}
	if (tally.total > 1)
		notices->group = json_pack("{s:I, s:I, s:s, s:s, s:I, s:O}",
		    "id", (json_int_t)due->group->id,
		    "count", (json_int_t)tally.total, "summary",
		    fault_tally_format(&tally, shared, summary,
		    sizeof(summary)), "shared", shared, "plans", plans,
		    "members", members);
	json_decref(members);
	notice->group = notices->group;
}

bool
notices_expect_outage(struct notices *notices, const struct notices_now *now)
{
	int64_t young_ms = (int64_t)now->entry->delay_ms + NOTICES_DECIDED_MS;
	const struct notices_told *told;
	const struct row_fault *fault;
	const struct row_node *node;

	STATE_EACH(node, now->state, NODE)
		if (node->state == NODE_SUSPECT)
			return true;
	STATE_EACH(fault, now->state, FAULT) {
		if (fault->end_ms != 0 ||
		    fault_group_family(fault->class) == FAULT_FAMILY_OTHER ||
		    notices_get_age_ms(now, fault) > young_ms)
			continue;
		told = notices_find(notices, fault->id);
		if (told == NULL || !notices_is_firing(told))
			return true;
	}
	return false;
}

bool
notices_absorb_restoration(const struct notices_now *now,
    struct fault_notice *notice)
{
	const struct row_fault *fault = state_fault(now->state, notice->fault);

	if (fault == NULL || (notice->kind != NOTICE_OPEN &&
	    !notice->grouped) ||
	    fault_group_family(fault->class) == FAULT_FAMILY_OTHER)
		return false;
	notice->leader_restored = notice->grouped = true;
	notice->peak = DROVER_SEVERITY_CRITICAL;
	return true;
}
