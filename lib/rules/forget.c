/* Clean up the state of nodes that are removed or replaced. */
#include "rules/bar.h"
#include "rules/plan_work.h"
#include "rules/target.h"
#include "rules/typed.h"

#define WHY(work)	applying_words((work)->applying,		\
	"its node is no longer there", "the node was removed from the cluster")

bool
is_forgotten(const struct applying *applying, const char *name)
{
	const struct entry *entry = applying->entry;
	size_t i;

	for (i = 0; i < entry->target_count; i++)
		if (target_is_on(name, entry->targets[i]))
			return true;
	return false;
}

/* Fail the steps in progress, because their results will never arrive. */
static void
end_steps(struct plan_work *work)
{
	struct row_step *step;
	size_t i;

	for (i = 0; i < work->count; i++) {
		step = &work->steps[i];
		if (step->state != STEP_STATE_RUNNING &&
		    step->state != STEP_STATE_UNKNOWN)
			continue;
		typed_set_result(step, work->applying->entry, WHY(work));
		step->deadline_ms = 0;
		(void)plan_step_go(work, step, STEP_EVENT_FAIL);
	}
}

/* A plan that has begun a step ends as failed rather than superseded. */
static void
end_live(struct plan_work *work)
{
	plan_work_reason(work, WHY(work));
	end_steps(work);
	if ((plan_work_has_begun(work) ||
	    !plan_work_go(work, PLAN_EVENT_SUPERSEDE)) &&
	    !plan_work_go(work, PLAN_EVENT_FAIL))
		(void)plan_work_go(work, PLAN_EVENT_STUCK);
}

static void
end_plan(struct applying *applying, const struct row_plan *plan)
{
	struct plan_work work;

	if (plan_work_load(&work, applying, plan->id) != REPLY_OK)
		return;
	if (plan_is_live(plan->state)) {
		end_live(&work);
		if (work.fault_before != NULL &&
		    fault_is_live(work.fault.state) &&
		    is_forgotten(applying, work.fault.node))
			fault_end(applying, &work.fault);
	}
	work.plan.kept = 0;
	work.unlocks = true;
	plan_work_store(&work);
}

static void
end_plans(struct applying *applying)
{
	const struct row_plan *plan;

	STATE_EACH(plan, applying->state, PLAN)
		if ((plan_is_live(plan->state) || plan->kept != 0) &&
		    is_forgotten(applying, plan->node))
			end_plan(applying, plan);
}

static void
remove_curbs(struct applying *applying)
{
	const struct row_curb *curb;

	STATE_EACH(curb, applying->state, CURB)
		if (is_forgotten(applying, curb->target))
			applying_delete(applying, ROW_TABLE_CURB, curb);
}

/*
 * Remove the node's false-alarm thresholds, which must not apply to another
 * machine that reuses the name.
 */
static void
remove_bars(struct applying *applying)
{
	const struct row_bar *bar;

	STATE_EACH(bar, applying->state, BAR)
		if (is_forgotten(applying, bar->target)) {
			applying_delete(applying, ROW_TABLE_BAR, bar);
			if (bar->kind == BAR_INTENDED)
				applying_auditf(applying, bar->text, "",
				    "fault/%lld", (long long)bar->id);
		}
}

/* The next node to join under this name will have a different key. */
static void
remove_pins(struct applying *applying)
{
	const struct row_pin *pin;
	size_t i;

	for (i = 0; i < applying->entry->target_count; i++) {
		pin = state_pin(applying->state, applying->entry->targets[i]);
		if (pin != NULL)
			applying_delete(applying, ROW_TABLE_PIN, pin);
		pin = state_router_pin(applying->state,
		    applying->entry->targets[i]);
		if (pin != NULL)
			applying_delete(applying, ROW_TABLE_PIN, pin);
	}
}

void
nodes_forget(struct applying *applying)
{
	end_plans(applying);
	faults_forget(applying);
	predictions_forget(applying);
	holds_forget(applying);
	remove_curbs(applying);
	remove_bars(applying);
	remove_pins(applying);
}
