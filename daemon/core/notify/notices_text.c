/* Describes a fault in the notification that was chosen for it. */
#include <inttypes.h>
#include <string.h>

#include "core/notify/notices_parts.h"
#include "core/plan/planner.h"
#include "core/publish/wording.h"
#include "core/state/dismissal.h"
#include "core/state/isolation.h"
#include "lib/clock.h"
#include "lib/clock_step.h"
#include "lib/str.h"
#include "rules/bar.h"
#include "rules/correlate.h"
#include "rules/fault.h"
#include "rules/line.h"
#include "rules/plan_work.h"
#include "rules/strategy.h"
#include "rules/typed.h"

/* Return the plan that resolved the fault's last occurrence, or NULL. */
static const struct row_plan *
finished_repair(const struct cluster_state *state,
    const struct row_fault *fault)
{
	const struct row_plan *plan, *found = NULL;

	STATE_EACH(plan, state, PLAN)
		if (plan->fault == fault->id &&
		    plan->state == PLAN_STATE_SUCCEEDED &&
		    !strategy_has(plan->strategy, TRAIT_WAITS) &&
		    !strategy_isolates(plan->strategy) &&
		    plan->start_ms >= fault->since_ms)
			found = plan;
	return found;
}

static const char *
describe_fault(const struct notices_now *now, const struct row_fault *fault,
    struct fault_notice *notice, char text[FAULT_TEXT_BYTES])
{
	const struct drover_fault_row *row = wording_find_row(now->published,
	    fault->id);
	bool over = notice->kind == NOTICE_OVER;
	const struct row_plan *repair = over ?
	    finished_repair(now->state, fault) :
	    notices_running_repair(now->state, fault);
	const struct row_plan *failed = over || repair != NULL ? NULL :
	    notices_failed_repair(now->state, fault);
	bool unverified = over && now->is_unverified != NULL &&
	    now->is_unverified(now->context, fault);
	const struct row_plan *rejected = !over ? NULL :
	    dismissal_find(now->state, now->backends, fault);
	char symptom[FAULT_TEXT_BYTES], buffer[ISOLATION_NOTE_BYTES];
	const char *note = over ? "" : isolation_get_note(buffer, now->state,
	    fault, notices_is_cleared(now, fault));
	size_t note_bytes = 0;

	/* The published text may already have the remark that is added here. */
	wording_get_symptom(symptom, unverified ? NULL : now->published, fault);
	if (!over && row != NULL && fault_headline_suffices(row))
		(void)fault_headline_format(symptom, row);
	/* The text of a hang has advice about processes that may be gone. */
	if (fault->class == FAULT_BACKEND_STUCK && (over || repair != NULL))
		str_clip(text, FAULT_TEXT_BYTES,
		    over ? "the backend was hung" : "the backend is hung");
	else if (notice->came_true)
		(void)wording_of_hit(text, correlate_hit(now->state, fault));
	else if (fault->text[0] == '\0')
		str_clip(text, FAULT_TEXT_BYTES,
		    fault_kind_find((unsigned int)fault->class)->help);
	else
		note_bytes = fault_text_format(text, FAULT_TEXT_BYTES, symptom,
		    note);
	notice->symptom_bytes = (int64_t)(strlen(text) - note_bytes);
	notice->dismissed = rejected != NULL;
	if (rejected != NULL)
		str_add(text, FAULT_TEXT_BYTES, "; not repaired: P%" PRId64
		    " was rejected, and drover no longer tracks the fault",
		    rejected->id);
	else if (unverified)
		str_add(text, FAULT_TEXT_BYTES,
		    "; not verified: drover has seen no valid response yet");
	else if (repair != NULL && !notice->came_true)
		str_add(text, FAULT_TEXT_BYTES,
		    "; %s by P%" PRId64 " (%s)",
		    over ? "repaired" : "being repaired", repair->id,
		    strategy_find((unsigned int)repair->strategy)->name);
	if (isolation_is_drained(now->state, fault))
		str_add(text, FAULT_TEXT_BYTES, "; to end the drain, run "
		    "\"droverctl %s %s\"", state_hold_on(now->state,
		    HOLD_MAINTENANCE, fault->node) != NULL ? "maintenance end" :
		    "undrain", fault->node);
	if (failed != NULL)
		str_add(text, FAULT_TEXT_BYTES,
		    "; P%" PRId64 " (%s) %s: %s", failed->id,
		    strategy_find((unsigned int)failed->strategy)->name,
		    plan_has_failed(failed) ? "failed" : "was withdrawn",
		    CLIP(typed_get_end_detail(failed), 256));
	/* A character that was cut in two would be invalid in JSON. */
	line_make(text);
	return text;
}

/*
 * Return the row with the fault's diagnosis, or NULL.  Memory pressure on a
 * node can come from the limit of one server, whose fault is not reported.
 */
static const struct drover_fault_row *
find_diagnosis(const struct notices_now *now, const struct row_fault *fault)
{
	const struct drover_fault_row *row = wording_find_row(now->published,
	    fault->id);

	if (row != NULL && diagnosis_find(row->diagnosis) > DIAGNOSIS_PENDING)
		return row;
	if (row != NULL && fault->class == FAULT_NODE_MEM)
		TABLE_IMAGE_EACH(row, now->published)
			if (row->cause == fault->id && row->ended == 0 &&
			    row->incident != row->id &&
			    row->explanation[0] != '\0')
				return row;
	return NULL;
}

void
notices_add_diagnosis(const struct notices_now *now,
    const struct row_fault *fault, struct fault_notice *notice,
    char summary[FAULT_SUMMARY_BYTES])
{
	const struct drover_fault_row *row = notice->kind == NOTICE_OVER ?
	    NULL : find_diagnosis(now, fault);
	const struct drover_fault_row *own = wording_find_row(now->published,
	    fault->id);

	notice->differences = notice->kind != NOTICE_OVER && own != NULL &&
	    own->differences[0] != '\0' ? own->differences : NULL;
	notice->diagnosed = row;
	notice->symptom = notice->text;
	if (row == NULL)
		return;
	notice->cause = diagnosis_find(row->diagnosis);
	notice->text = summary;
	if (row->explanation[0] != '\0')
		(void)fault_text_summarize(summary, FAULT_SUMMARY_BYTES,
		    row->explanation, row->advice, notice->symptom,
		    (size_t)notice->symptom_bytes);
	else
		str_fmt(summary, FAULT_SUMMARY_BYTES,
		    "%s; cause unknown%s%s", notice->symptom,
		    row->evidence[0] != '\0' ? "; " : "",
		    row->evidence);
}

/* Return the start of a fault, corrected for steps of the clock. */
static int64_t
get_start_ms(const struct notices_now *now, const struct row_fault *fault)
{
	struct clock_moment start = { fault_start_wall_ms(fault),
		fault_start_ms(fault) };
	struct clock_moment end = { fault->end_wall_ms, fault->end_ms };

	if (fault->end_ms == 0)
		end = (struct clock_moment){ clock_ms(CLOCK_REALTIME),
			now->now_ms };
	return clock_steps_restate_ms(now->steps, start, end);
}

void
notices_fill(const struct notices_now *now, const struct row_fault *fault,
    struct fault_notice *notice, char text[FAULT_TEXT_BYTES])
{
	const struct row_plan *plan = notices_waiting_plan(now->state, fault);
	const struct fault_kind *kind = fault_kind_find(
	    (unsigned int)fault->class);
	const struct row_cluster *cluster = state_cluster(now->state);

	notice->cluster = cluster == NULL ? "" : cluster->name;
	notice->fault = fault->id;
	notice->class = kind->name;
	notice->node = fault->node;
	notice->target = fault->target;
	notice->device = fault->device;
	notice->came_true = notice->kind == NOTICE_OVER &&
	    correlate_hit(now->state, fault) != NULL;
	notice->intended = notice->kind == NOTICE_OVER &&
	    bar_find_fault_mark(now->state, fault) != NULL;
	notice->quarantined =
	    isolation_find_quarantine(now->state, fault) != NULL;
	notice->text = describe_fault(now, fault, notice, text);
	notice->page = kind->page;
	notice->drill = drill_explains(now->state, fault);
	/* PagerDuty's key contains this time, which must thus never change. */
	notice->since_ms = now->entry->form == CONFIG_NOTIFY_PAGERDUTY ?
	    fault->first_wall_ms : get_start_ms(now, fault);
	notice->recurrence_ms = 0;
	if (fault->flaps > 0)
		notice->recurrence_ms = (fault->end_ms != 0 ? fault->end_ms :
		    now->now_ms) - fault->since_ms;
	notice->end_ms = notice->kind == NOTICE_OVER ? fault->end_wall_ms : 0;
	notice->plan = plan == NULL ? 0 : plan->id;
	notice->strategy = plan == NULL ? "" : strategy_find(
	    (unsigned int)plan->strategy)->name;
	if (fault_kind_is_boot(fault->class))
		notices_boot_describe(now, fault, notice, text);
}
