#include "core/notify/notices.h"

#include <fnmatch.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <drover/enums.h>

#include "config/hours.h"
#include "core/publish/wording.h"
#include "detect/fault.h"
#include "lib/str.h"
#include "lib/time_scale.h"
#include "lib/vec.h"
#include "rules/correlate.h"
#include "rules/fault.h"
#include "rules/plan.h"
#include "rules/strategy.h"

/*
 * Time allowed for a fault to get a plan or be escalated, so that the first
 * notification can include the outcome.
 */
#define DECIDED_MS	policy_time(10000)

static struct notices_told *
find_record(const struct notices *notices, int64_t fault)
{
	size_t i;

	for (i = 0; i < notices->count; i++)
		if (notices->told[i].fault == fault)
			return &notices->told[i];
	return NULL;
}

static struct notices_told *
add_record(struct notices *notices, const struct notices_now *now,
    int64_t fault)
{
	struct notices_told *told = vec_append(&notices->told, &notices->count,
	    &notices->capacity);

	if (told == NULL)
		return NULL;
	told->fault = fault;
	if (now->recall != NULL)
		now->recall(now->context, now->entry->name, told);
	return told;
}

/* Drop the records of faults that are no longer in the model. */
static void
prune_records(struct notices *notices, const struct cluster_state *model)
{
	size_t i, kept = 0;

	for (i = 0; i < notices->count; i++)
		if (model_fault(model, notices->told[i].fault) != NULL)
			notices->told[kept++] = notices->told[i];
	notices->count = kept;
}

static bool
is_over(const struct row_fault *fault)
{
	return fault->state == FAULT_STATE_RESOLVED ||
	    fault->state == FAULT_STATE_CLEARED ||
	    fault->state == FAULT_STATE_CLOSED;
}

static bool
is_wanted(const struct notices_now *now, const struct row_fault *fault)
{
	const struct config_notify_entry *entry = now->entry;
	const struct fault_kind *kind = fault_kind_find(
	    (unsigned int)fault->class);

	return fault->open_ms != 0 && kind != NULL &&
	    fault->severity >= (int64_t)entry->severity &&
	    fault_class_matches(entry->class, kind->name) &&
	    fnmatch(entry->node, fault->node, 0) == 0;
}

static bool
is_quiet(const struct notices_now *now, const struct row_fault *fault)
{
	struct hours quiet;

	return fault->severity < DROVER_SEVERITY_CRITICAL &&
	    hours_read(now->entry->quiet, &quiet) &&
	    hours_have(&quiet, now->minute);
}

/* Return the fault's plan if it cannot start without manual approval. */
static const struct row_plan *
waiting_plan(const struct cluster_state *model, const struct row_fault *fault)
{
	const struct row_plan *plan = model_plan_of(model, fault->id);

	return plan != NULL && plan->state == PLAN_STATE_PROPOSED &&
	    plan->mode >= PLAN_MODE_MANUAL ? plan : NULL;
}

/* Return true if notifications about the fault are currently suppressed. */
static bool
is_suppressed(const struct notices_now *now, const struct row_fault *fault)
{
	return fault->state == FAULT_STATE_SUSPECTED ||
	    fault->state == FAULT_STATE_SILENCED ||
	    is_quiet(now, fault) ||
	    model_is_silenced(now->model, fault, now->now_ms) ||
	    correlate_is_symptom(now->model, fault, now->now_ms);
}

/* Return the notification due for an active fault, or NOTICE_KINDS if none. */
static enum notice_kind
due_for_active_fault(const struct notices_now *now,
    const struct row_fault *fault,
    const struct notices_told *told, const struct row_plan *plan)
{
	int64_t since_ms = fault->since_ms > fault->open_ms ? fault->since_ms :
	    fault->open_ms;
	int64_t repeat_ms = (int64_t)now->entry->repeat_ms;

	if (now->now_ms - since_ms < (int64_t)now->entry->delay_ms)
		return NOTICE_KINDS;
	if (told->told_ms == 0 || told->over)
		return fault->state == FAULT_STATE_OPEN && now->now_ms -
		    since_ms < (int64_t)now->entry->delay_ms + DECIDED_MS ?
		    NOTICE_KINDS : NOTICE_OPEN;
	if (plan != NULL && plan->id != told->plan)
		return NOTICE_PLAN;
	return repeat_ms > 0 && fault->acknowledged_by[0] == '\0' &&
	    now->now_ms - told->told_ms >= repeat_ms ? NOTICE_AGAIN :
	    NOTICE_KINDS;
}

static enum notice_kind
due_for_ended_fault(const struct notices_now *now,
    const struct row_fault *fault, const struct notices_told *told)
{
	if (told->over || (told->told_ms == 0 && !told->tried) ||
	    (fault->flaps > 0 && fault->state != FAULT_STATE_CLOSED) ||
	    now->now_ms - fault->end_ms < (int64_t)now->entry->delay_ms)
		return NOTICE_KINDS;
	return NOTICE_OVER;
}

static void
fill_notice(const struct notices_now *now, const struct row_fault *fault,
    const struct row_plan *plan, struct fault_notice *notice,
    char text[FAULT_TEXT_BYTES])
{
	const struct fault_kind *kind = fault_kind_find(
	    (unsigned int)fault->class);
	const struct row_cluster *cluster = model_cluster(now->model);
	char current[FAULT_TEXT_BYTES];

	notice->cluster = cluster == NULL ? "" : cluster->name;
	notice->fault = fault->id;
	notice->class = kind->name;
	notice->severity = (unsigned int)fault->severity;
	notice->node = fault->node;
	notice->target = fault->target;
	notice->device = fault->device;
	notice->text = fault->text[0] == '\0' ? kind->help :
	    fault_text_format(text, wording_of_fault(current, now->shown,
	    fault));
	notice->page = kind->page;
	notice->since_ms = fault->first_wall_ms;
	notice->end_ms = notice->kind == NOTICE_OVER ? fault->end_wall_ms : 0;
	notice->plan = plan == NULL ? 0 : plan->id;
	notice->strategy = plan == NULL ? "" : strategy_find(
	    (unsigned int)plan->strategy)->name;
}

bool
notices_next(struct notices *notices, const struct notices_now *now,
    struct fault_notice *notice)
{
	const struct row_fault *fault;
	const struct row_plan *plan;
	struct notices_told *told;
	size_t i;

	prune_records(notices, now->model);
	for (i = 0; i < model_count(now->model, ROW_TABLE_FAULT); i++) {
		fault = model_at(now->model, ROW_TABLE_FAULT, i);
		if (!is_wanted(now, fault))
			continue;
		told = find_record(notices, fault->id);
		if (told == NULL)
			told = add_record(notices, now, fault->id);
		if (told == NULL)
			continue;
		plan = waiting_plan(now->model, fault);
		notice->kind = is_over(fault) ? due_for_ended_fault(now, fault,
		    told) : due_for_active_fault(now, fault, told, plan);
		if (notice->kind == NOTICE_KINDS ||
		    (!is_over(fault) && is_suppressed(now, fault)))
			continue;
		fill_notice(now, fault, plan, notice, notices->text);
		return true;
	}
	return false;
}

void
notices_went(struct notices *notices, const struct fault_notice *notice,
    bool arrived, int64_t now_ms)
{
	struct notices_told *told = find_record(notices, notice->fault);

	if (told == NULL)
		return;
	if (!arrived) {
		told->tried = true;
		return;
	}
	told->told_ms = now_ms;
	told->over = notice->kind == NOTICE_OVER;
	if (notice->plan != 0)
		told->plan = notice->plan;
}

void
notices_replay(struct notices_told *told, const char *name, const char *text,
    int64_t at_ms)
{
	size_t length = strlen(name);
	int64_t plan = 0;

	if (strncmp(text, name, length) != 0 ||
	    strncmp(text + length, ": ", 2) != 0)
		return;
	text += length + 2;
	if (told->told_ms == 0) {
		told->told_ms = at_ms;
		told->over = str_has_prefix(text, "over");
	}
	text = strstr(text, " P");
	if (told->plan == 0 && text != NULL &&
	    sscanf(text, " P%" SCNd64, &plan) == 1)
		told->plan = plan;
}

void
notices_free(struct notices *notices)
{
	free(notices->told);
	*notices = (struct notices){ .told = NULL };
}
