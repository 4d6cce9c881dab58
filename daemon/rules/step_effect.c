#include <inttypes.h>
#include <stdio.h>

#include "detect/fault.h"
#include "lib/str.h"
#include "rules/step_effect.h"

#define LIMIT_ALL_PPM	1000000
/* limit.lower reduces the limit to 70%. */
#define LIMIT_LOWER_NUM	7
#define LIMIT_LOWER_DEN	10

static struct row_curb
curb_of(const struct plan_work *work, const char *target)
{
	const struct row_curb *before = model_curb(work->applying->model,
	    target);
	struct row_curb curb = { .limit_ppm = LIMIT_ALL_PPM };

	if (before != NULL)
		return *before;
	put_text(curb.target, target);
	return curb;
}

/* Store the restriction, or delete its row if nothing is restricted. */
static void
put_curb(struct plan_work *work, struct row_curb *curb)
{
	curb->since_ms = work->applying->now_ms;
	if (curb->quarantined == 0 && curb->limit_ppm == LIMIT_ALL_PPM) {
		if (model_curb(work->applying->model, curb->target) != NULL)
			applying_delete(work->applying, ROW_TABLE_CURB, curb);
		return;
	}
	applying_put(work->applying, ROW_TABLE_CURB, curb);
}

static int
finish(const struct plan_work *work, char result[257], const char *legacy,
    const char *current)
{
	str_copy(result, 257, applying_words(work->applying, legacy, current));
	return STEP_CODE_DONE;
}

static int
lower_limit(struct plan_work *work, const struct row_step *step,
    char result[257])
{
	struct row_curb curb = curb_of(work, step->target);

	curb.limit_ppm = curb.limit_ppm * LIMIT_LOWER_NUM / LIMIT_LOWER_DEN;
	put_curb(work, &curb);
	snprintf(result, 257, applying_words(work->applying,
	    "limit is %" PRId64 " %% of the usual one",
	    "the limit is now %" PRId64 " %% of normal"),
	    curb.limit_ppm / 10000);
	return STEP_CODE_DONE;
}

static int
restore_limit(struct plan_work *work, const struct row_step *step,
    char result[257])
{
	struct row_curb curb = curb_of(work, step->target);

	curb.limit_ppm = LIMIT_ALL_PPM;
	put_curb(work, &curb);
	return finish(work, result, "limit is the usual one",
	    "the normal limit was restored");
}

static int
quarantine_target(struct plan_work *work, const struct row_step *step,
    char result[257])
{
	struct row_curb curb = curb_of(work, step->target);

	if (curb.quarantined == 0)
		curb.quarantined = work->plan.id;
	put_curb(work, &curb);
	snprintf(result, 257, "no new requests");
	return STEP_CODE_DONE;
}

/*
 * Return whether restarting the backend resolves the fault for which this plan
 * quarantined it.
 */
static bool
is_for_restart(const struct row_plan *holder)
{
	return holder->class == FAULT_BACKEND_STUCK ||
	    holder->class == FAULT_BACKEND_CRASH;
}

/*
 * Return the plan that quarantined the target for a different fault, provided
 * that it can still be rolled back to release the target.  Otherwise return
 * NULL.
 */
static const struct row_plan *
holder_of(const struct plan_work *work, const struct row_curb *curb)
{
	const struct cluster_state *model = work->applying->model;
	const struct row_plan *holder = model_plan(model, curb->quarantined);

	return holder == NULL || holder->fault == work->plan.fault ||
	    (plan_is_asked(&work->plan) && is_for_restart(holder)) ||
	    model_meta(model)->feature_level < MODEL_FEATURE_SEATS ||
	    plan_next((enum plan_state)holder->state, PLAN_EVENT_BACK) ==
	    PLAN_STATE_NONE ? NULL : holder;
}

static int
release_target(struct plan_work *work, const struct row_step *step,
    char result[257])
{
	struct row_curb curb = curb_of(work, step->target);
	const struct row_plan *holder = holder_of(work, &curb);

	if (holder != NULL) {
		snprintf(result, 257, applying_words(work->applying,
		    "plan %" PRId64 " goes on holding it back",
		    "still quarantined by plan %" PRId64), holder->id);
		return STEP_CODE_DONE;
	}
	curb.quarantined = 0;
	put_curb(work, &curb);
	return finish(work, result, "it takes requests again",
	    "the backend accepts requests again");
}

static int
drain_node(struct plan_work *work, const struct row_step *step,
    char result[257])
{
	struct applying *applying = work->applying;
	const struct row_node *before = model_node(applying->model,
	    step->target);
	char who[65];

	if (before == NULL || before->drain != DRAIN_NONE) {
		str_copy(result, 257, before == NULL ?
		    "there is no such node" : applying_words(applying,
		    "it is drained by another", "the node is already drained"));
		return STEP_CODE_REFUSED;
	}
	snprintf(who, sizeof(who), "plan/%" PRId64, work->plan.id);
	node_drain_by(applying, before, who, work->plan.reason,
	    applying->now_ms + step->timeout_ms);
	return -1;
}

static int
undrain_node(struct plan_work *work, const struct row_step *step,
    char result[257])
{
	const struct row_node *before = model_node(work->applying->model,
	    step->target);
	char who[65];

	snprintf(who, sizeof(who), "plan/%" PRId64, work->plan.id);
	/* Leave the drain in place if an operator has taken it over. */
	if (before == NULL || before->drain == DRAIN_NONE ||
	    strcmp(before->drain_who, who) != 0) {
		return finish(work, result, "it is not drained by this plan",
		    "the node was not drained by this plan");
	}
	node_undrain_by(work->applying, before);
	return finish(work, result, "it is in service",
	    "the node is back in service");
}

static int
roll_back_setting(struct plan_work *work, const struct row_step *step,
    char result[257])
{
	const struct row_setting *setting = model_setting(
	    work->applying->model, step->argument);

	if (setting == NULL) {
		snprintf(result, 257, "there is no such setting");
		return STEP_CODE_REFUSED;
	}
	applying_delete(work->applying, ROW_TABLE_SETTING, setting);
	snprintf(result, 257, applying_words(work->applying,
	    "%.60s is %.150s no more", "%.60s was reset from %.150s"),
	    setting->name, setting->value);
	return STEP_CODE_DONE;
}

int
step_effect(struct plan_work *work, const struct row_step *step,
    char result[257])
{
	switch (step->operation) {
	case OPERATION_WATCH:
		return finish(work, result, "it is watched",
		    "monitoring the fault");
	case OPERATION_LIMIT_LOWER:
		return lower_limit(work, step, result);
	case OPERATION_LIMIT_RESTORE:
		return restore_limit(work, step, result);
	case OPERATION_QUARANTINE:
		return quarantine_target(work, step, result);
	case OPERATION_RELEASE:
		return release_target(work, step, result);
	case OPERATION_DRAIN:
		return drain_node(work, step, result);
	case OPERATION_UNDRAIN:
		return undrain_node(work, step, result);
	case OPERATION_CONF_ROLLBACK:
		return roll_back_setting(work, step, result);
	default:
		(void)finish(work, result, "the rules cannot do it",
		    "unsupported operation");
		return STEP_CODE_REFUSED;
	}
}
