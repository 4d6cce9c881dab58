/* Rules that add and remove false-alarm thresholds; see rules/bar.h. */
#include "rules/applying.h"
#include "rules/bar.h"
#include "rules/eviction.h"
#include "rules/fault.h"

static void
audit_bar(struct applying *applying, int64_t id, const char *old,
    const char *new)
{
	applying_auditf(applying, old, new, "fault/%lld", (long long)id);
}

/*
 * Return whether the new threshold is stricter than the existing one.  Marking
 * an older or milder fault as a false alarm must not relax the threshold.
 */
static bool
is_higher(const struct row_bar *bar, const struct row_bar *before)
{
	if (bar->kind != before->kind)
		return true;
	return bar->kind == BAR_BELOW ? bar->least < before->least :
	    bar->least > before->least;
}

/*
 * If the table is full, remove the threshold that was set longest ago.  Marks
 * of intended faults are permanent.
 */
static int
reserve_bar(struct applying *applying)
{
	const struct cluster_state *state = applying->state;
	const struct row_bar *bar, *oldest = NULL;

	if (!eviction_is_enabled(state) ||
	    state_count(state, ROW_TABLE_BAR) < RULES_BARS_MAX)
		return check_room(applying, ROW_TABLE_BAR, RULES_BARS_MAX);
	STATE_EACH(bar, state, BAR)
		if (bar->kind != BAR_INTENDED &&
		    (oldest == NULL || bar->made_ms < oldest->made_ms))
			oldest = bar;
	if (oldest == NULL)
		return check_room(applying, ROW_TABLE_BAR, RULES_BARS_MAX);
	applying_delete(applying, ROW_TABLE_BAR, oldest);
	audit_bar(applying, oldest->id, oldest->text, "");
	return REPLY_OK;
}

static void
store_bar(struct applying *applying, struct row_bar *bar,
    const struct row_bar *before)
{
	const struct entry *entry = applying->entry;

	if (before != NULL && before->id != bar->id)
		applying_delete(applying, ROW_TABLE_BAR, before);
	put_text(bar->who, entry->caller.name);
	put_text(bar->reason, entry_text(entry, ARGUMENT_REASON));
	bar->wall_ms = entry->wall_ms;
	applying_put(applying, ROW_TABLE_BAR, bar);
	audit_bar(applying, bar->id, before == NULL ? "" : before->text,
	    bar->text);
}

/* Accept the fault's condition, up to the given severity. */
static int
mark_fault(struct applying *applying, const struct row_fault *fault,
    int64_t severity)
{
	const struct cluster_state *state = applying->state;
	const struct row_bar *before;
	struct row_bar bar;
	int reply;

	if (bar_find_class_mark(state, fault->class, fault->target,
	    fault->device, severity) != NULL)
		return REPLY_UNCHANGED;
	bar_make_mark(&bar, fault, severity, applying->now_ms);
	before = bar_find_class_mark(state, bar.class, bar.target, bar.device,
	    0);
	if (before == NULL)
		before = bar_find(state, bar.class, bar.target, bar.device,
		    fault->threshold_milli);
	reply = before != NULL ? REPLY_OK : reserve_bar(applying);
	if (reply != REPLY_OK)
		return reply;
	store_bar(applying, &bar, before);
	if (severity < fault->severity)
		return REPLY_OK;
	/* If a plan is running, the leader clears the fault afterwards. */
	return fault_next((enum fault_state)fault->state, FAULT_EVENT_CLEAR) ==
	    FAULT_STATE_NONE ? REPLY_OK : apply_fault_clear(applying);
}

int
apply_fault_intended(struct applying *applying)
{
	int64_t id = entry_number(applying->entry, ARGUMENT_ID, 0);
	const struct row_fault *fault = state_fault(applying->state, id);

	if (fault == NULL)
		return refuse(applying, REPLY_NO_FAULT, "", id, 0);
	if (!bar_can_mark(fault->class))
		return refuse(applying, REPLY_NOT_OFFGPU, "", 0, 0);
	return mark_fault(applying, fault, fault->severity);
}

/*
 * A model that stays on the CPU would soon pass any threshold, so it gets a
 * mark.  Only "fault intended" may hide its GPU errors.
 */
static int
mark_false_alarm(struct applying *applying, const struct row_fault *fault)
{
	bool stays = fault->severity > DROVER_SEVERITY_MINOR &&
	    bar_find_fault_mark(applying->state, fault) == NULL;
	int reply = mark_fault(applying, fault, DROVER_SEVERITY_MINOR);

	if (reply != REPLY_OK && reply != REPLY_UNCHANGED)
		return reply;
	put_text(applying->changes->result.subject,
	    stays ? "major" : "intended");
	return reply;
}

int
apply_fault_wrong(struct applying *applying)
{
	const struct entry *entry = applying->entry;
	int64_t id = entry_number(entry, ARGUMENT_ID, 0);
	const struct row_fault *fault = state_fault(applying->state, id);
	const struct row_bar *before, *same;
	struct row_bar bar;
	int reply;

	if (fault == NULL)
		return refuse(applying, REPLY_NO_FAULT, "", id, 0);
	/* These conditions last, so they would pass any threshold. */
	if (bar_can_mark(fault->class) && fault->class != FAULT_MODEL_OFFGPU)
		return mark_fault(applying, fault, fault->severity);
	if (fault->class == FAULT_MODEL_OFFGPU &&
	    state_meta(applying->state)->feature_level >= FEATURE_OFFLOAD)
		return mark_false_alarm(applying, fault);
	if (!bar_make(&bar, fault, applying->now_ms))
		return refuse(applying, REPLY_NO_DETECTOR, "", 0, 0);
	before = bar_find(applying->state, bar.class, bar.target, bar.device,
	    bar.threshold_milli);
	same = state_row(applying->state, ROW_TABLE_BAR, &bar);
	if (before != NULL && !is_higher(&bar, before)) {
		/*
		 * Keep the existing threshold.  If an open fault has exceeded
		 * it since it was set, store it again, so that its new
		 * timestamp suppresses that fault.
		 */
		if (fault->end_ms != 0 || fault->open_ms <= before->made_ms)
			return REPLY_UNCHANGED;
		bar.least = before->least;
		put_text(bar.text, before->text);
	}
	reply = before != NULL || same != NULL ? REPLY_OK :
	    reserve_bar(applying);
	if (reply != REPLY_OK)
		return reply;
	store_bar(applying, &bar, before);
	return REPLY_OK;
}

int
apply_fault_right(struct applying *applying)
{
	const struct row_bar key = {
		.id = entry_number(applying->entry, ARGUMENT_ID, 0) };
	const struct row_bar *bar = state_row(applying->state, ROW_TABLE_BAR,
	    &key);

	if (bar == NULL)
		return refuse(applying, REPLY_NO_BAR, "", 0, 0);
	applying_delete(applying, ROW_TABLE_BAR, bar);
	audit_bar(applying, key.id, bar->text, "");
	return REPLY_OK;
}
