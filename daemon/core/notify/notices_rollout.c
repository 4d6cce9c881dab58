/*
 * Reports a rollout that has stopped.  That is an event and not a fault, so it
 * gets one notification, which is recorded under the ID of the last plan.
 */
#include <fnmatch.h>
#include <inttypes.h>

#include "config/hours.h"
#include "config/notify_class.h"
#include "core/notify/notices_parts.h"
#include "lib/str.h"
#include "lib/util.h"
#include "rules/line.h"
#include "rules/plan_series.h"
#include "rules/strategy.h"

/*
 * Return whether an operator has rolled back a plan that had succeeded.  Only
 * that request moves the plan's deadline after the plan has acted.
 */
static bool
was_undone_later(const struct row_plan *plan)
{
	return plan->acted_ms != 0 &&
	    plan->decide_by_ms - PLAN_DECIDE_MS >= plan->acted_ms;
}

/* A stop is reported as soon as its undo begins. */
static bool
is_last(const struct row_plan *plan, int64_t now_ms)
{
	return plan->strategy == STRATEGY_ROLLOUT && plan->successor == 0 &&
	    !plan_awaits_successor(plan, now_ms) &&
	    (!plan_is_live(plan->state) ||
	    plan->state == PLAN_STATE_ROLLING_BACK);
}

/* The rollback of a rollout that had finished is not a stop. */
static bool
has_stopped(const struct row_plan *last)
{
	return last->series_rest[0] != '\0' ||
	    plan_get_halt_reason(last) != NULL ||
	    (last->state != PLAN_STATE_SUCCEEDED && !was_undone_later(last));
}

static bool
is_filtered(const struct notices_now *now, const struct row_plan *plan)
{
	const struct config_notify_entry *entry = now->entry;
	struct row_fault place = { .id = 0 };
	struct hours quiet;

	memcpy(place.node, plan->node, sizeof(place.node));
	memcpy(place.target, plan->target, sizeof(place.target));
	return fnmatch(entry->class, NOTIFY_CLASS_ROLLOUT, 0) != 0 ||
	    fnmatch(entry->node, plan->node, 0) != 0 ||
	    (int)entry->severity > DROVER_SEVERITY_MAJOR ||
	    (hours_read(entry->quiet, &quiet) &&
	    hours_have(&quiet, now->minute)) ||
	    state_is_silenced(now->state, &place, now->now_ms);
}

static enum notice_kind
find_due(const struct notices_now *now, const struct row_plan *plan,
    const struct notices_told *told)
{
	bool keeps_alerts = now->entry->form == CONFIG_NOTIFY_ALERTMANAGER ||
	    now->entry->form == CONFIG_NOTIFY_PAGERDUTY;

	if (told->reported_ms == 0)
		return has_stopped(plan) && !is_filtered(now, plan) ?
		    NOTICE_OPEN : NOTICE_KINDS;
	if (told->over)
		return NOTICE_KINDS;
	/* The undo has failed since the first notification. */
	if (plan->kept != 0 && plan->end_ms > told->reported_ms)
		return NOTICE_AGAIN;
	return keeps_alerts && now->now_ms - told->reported_ms >=
	    NOTICES_ALERT_MS ? NOTICE_OVER : NOTICE_KINDS;
}

static size_t
count_changed(const struct cluster_state *state, const struct row_plan *last)
{
	const struct row_plan *plan;
	size_t count = 0;

	STATE_EACH(plan, state, PLAN)
		count += plan_shares_rollout(plan, last) &&
		    plan_keeps_upgrade(plan);
	return count;
}

static const char *
get_reason(const struct row_plan *last)
{
	if (plan_get_halt_reason(last) != NULL)
		return plan_get_halt_reason(last);
	return last->state == PLAN_STATE_SUCCEEDED ?
	    "cannot make a plan for the next backend" : last->end_reason;
}

static void
describe_stop(const struct notices_now *now, const struct row_plan *plan,
    struct fault_notice *notice, char text[FAULT_TEXT_BYTES])
{
	const struct row_cluster *cluster = state_cluster(now->state);
	const char *version = plan->series_version;
	size_t changed = count_changed(now->state, plan);

	str_fmt(text, FAULT_TEXT_BYTES, "rollout R%" PRId64 " %s%s has "
	    "stopped: %s", plan_get_series_id(plan),
	    version[0] != '\0' ? "to version " : "of restarts", version,
	    get_reason(plan));
	notice->symptom_bytes = (int64_t)strlen(text);
	if (plan->kept != 0)
		str_add(text, FAULT_TEXT_BYTES, "; %s stays out of service",
		    plan->target);
	if (changed > 0)
		str_add(text, FAULT_TEXT_BYTES, "; %zu %s that version; to "
		    "undo the rollout, run droverctl rollback R%" PRId64,
		    changed, changed == 1 ? "backend keeps" : "backends keep",
		    plan_get_series_id(plan));
	line_make(text);
	notice->cluster = cluster == NULL ? "" : cluster->name;
	notice->class = NOTIFY_CLASS_ROLLOUT;
	notice->severity = notice->previous = DROVER_SEVERITY_MAJOR;
	notice->node = plan->node;
	notice->target = plan->target;
	notice->device = notice->strategy = "";
	notice->text = notice->symptom = text;
	notice->page = "drover-rollout";
	/* PagerDuty's key contains this time, which must thus never change. */
	notice->since_ms = plan->proposed_wall_ms;
}

bool
notices_rollout_next(struct notices *notices, const struct notices_now *now,
    struct fault_notice *notice)
{
	const struct notices_told *told;
	const struct row_plan *plan;

	STATE_EACH(plan, now->state, PLAN) {
		/* A new receiver must not get the rollouts of earlier days. */
		if (!is_last(plan, now->now_ms) || (plan->end_ms != 0 &&
		    now->now_ms - plan->end_ms > DAY_MS) ||
		    (told = notices_get(notices, now, plan->id)) == NULL)
			continue;
		*notice = (struct fault_notice){ .stopped_plan = plan->id,
			.kind = find_due(now, plan, told) };
		if (notice->kind == NOTICE_KINDS)
			continue;
		describe_stop(now, plan, notice, notices->text);
		return true;
	}
	return false;
}
