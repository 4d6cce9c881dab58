/* Update strategy statistics and the rate limit from the outcomes of plans. */
#include "rules/plan_rate.h"
#include "rules/plan_work.h"
#include "rules/strategy.h"

/* Decay a strategy's statistics, and add the verdict if it was tried. */
static void
update_strategy_stats(struct applying *applying, const struct row_plan *plan,
    const struct strategy *strategy, bool tried, enum plan_verdict verdict)
{
	const struct row_arm *before = state_arm(applying->state,
	    plan->class, strategy->number);
	struct row_arm arm = before != NULL ? *before :
	    strategy_stats_new(plan->class, strategy);

	strategy_stats_decay(&arm);
	if (tried)
		strategy_stats_learn(&arm, verdict, plan->start_ms == 0 ? 0 :
		    applying->now_ms - plan->start_ms, plan->cost_slot_s,
		    applying->now_ms);
	if (before == NULL || !row_equal(ROW_TABLE_ARM, before, &arm))
		applying_put(applying, ROW_TABLE_ARM, &arm);
}

static void
update_class_stats(struct applying *applying, const struct row_plan *plan,
    int64_t number, enum plan_verdict verdict)
{
	const struct strategy *strategy, *tried = strategy_find(
	    (unsigned int)number);
	int64_t level = state_meta(applying->state)->feature_level;
	bool listed = false;
	size_t i;

	for (i = 0; (strategy = strategy_of_class((unsigned int)plan->class,
	    i)) != NULL; i++) {
		if (strategy_effect(strategy->number)->level > level)
			continue;
		listed = listed || strategy == tried;
		update_strategy_stats(applying, plan, strategy,
		    strategy == tried, verdict);
	}
	/* Also learn from a strategy that is not listed for the class. */
	if (!listed && tried != NULL)
		update_strategy_stats(applying, plan, tried, true, verdict);
}

void
plan_learn(struct plan_work *work, enum plan_verdict verdict)
{
	work->plan.verdict = verdict;
	/*
	 * A plan that an operator requested has no fault class, so there are no
	 * statistics to update.  The repair of a drill is not representative.
	 */
	if (plan_is_asked(&work->plan) ||
	    drill_of_plan(work->applying->state, &work->plan) != NULL)
		return;
	/* Skipped steps mean that the fault cleared by itself. */
	if (verdict == PLAN_VERDICT_HELPED && plan_work_has_skipped(work)) {
		plan_learn_watched(work->applying, &work->plan);
		return;
	}
	update_class_stats(work->applying, &work->plan, work->plan.strategy,
	    verdict);
	if (!strategy_has(work->plan.strategy, TRAIT_WAITS))
		plan_rate_ended(work->applying, &work->plan,
		    verdict == PLAN_VERDICT_HELPED);
}

/*
 * Return whether a rollback is the normal end of the plan.  A quarantine, a
 * drain or a failover stays in force until it is rolled back, so a rollback
 * after the fault has cleared does not count against the strategy.
 */
static bool
has_served_its_purpose(const struct plan_work *work)
{
	return (strategy_isolates(work->plan.strategy) ||
	    strategy_relieves(work->plan.strategy)) &&
	    (work->fault_before == NULL || work->fault.end_ms != 0);
}

void
plan_learn_rollback(struct plan_work *work)
{
	struct row_plan *plan = &work->plan;
	const struct row_arm *before = state_arm(work->applying->state,
	    plan->class, plan->strategy);
	struct row_arm arm;

	if (plan->verdict == PLAN_VERDICT_NONE && plan_work_has_begun(work)) {
		plan_learn(work, PLAN_VERDICT_NO_EFFECT);
		return;
	}
	if (plan->verdict != PLAN_VERDICT_HELPED ||
	    (!plan_is_asked(plan) && has_served_its_purpose(work)))
		return;
	plan->verdict = PLAN_VERDICT_NO_EFFECT;
	/*
	 * A plan with skipped steps was not counted as a success, so there is
	 * nothing to retract.
	 */
	if (before == NULL || plan_work_has_skipped(work) ||
	    drill_of_plan(work->applying->state, plan) != NULL)
		return;
	arm = *before;
	strategy_stats_retract(&arm);
	applying_put(work->applying, ROW_TABLE_ARM, &arm);
	plan_rate_ended(work->applying, plan, false);
}

void
plan_learn_watched(struct applying *applying, const struct row_plan *plan)
{
	if (drill_of_plan(applying->state, plan) == NULL)
		update_class_stats(applying, plan, STRATEGY_WATCH,
		    PLAN_VERDICT_HELPED);
}
