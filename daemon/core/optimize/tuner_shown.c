/* Rebuilds the shared state that the tuner needs from the published rows. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <drover/rows.h>

#include "core/optimize/tuner_parts.h"
#include "core/publish/row_text.h"
#include "lib/util.h"

static int
put_row(struct cluster_state *state, enum row_table table, const void *row)
{
	void *copy = malloc(row_kind(table)->bytes);

	if (copy == NULL)
		return -ENOMEM;
	memcpy(copy, row, row_kind(table)->bytes);
	return model_put(state, table, copy);
}

static int64_t
class_of(const char *name)
{
	const struct fault_kind *kind = fault_kind_by_name(name);

	return kind == NULL ? FAULT_NONE : kind->number;
}

static int
put_fault(struct cluster_state *state, const void *shown)
{
	const struct drover_fault_row *row = shown;
	struct row_fault fault = { .id = row->id, .class = class_of(row->class),
		.state = row->state, .severity = row->severity };

	COPY(fault.target, row->target);
	return row->ended != 0 ? 0 : put_row(state, ROW_TABLE_FAULT, &fault);
}

/* Copy only trials.  Other plans matter only through their limits. */
static int
put_plan(struct cluster_state *state, const void *shown)
{
	const struct drover_plan_row *row = shown;
	struct row_plan plan = { .id = row->id, .class = class_of(row->class),
		.strategy = STRATEGY_TUNE, .state = row->state,
		.verdict = row->verdict, .start_ms = row->started / NS_PER_MS,
		.acted_ms = row->acted / NS_PER_MS,
		.end_ms = row->ended / NS_PER_MS };

	COPY(plan.target, row->target);
	COPY(plan.device, row->device);
	return plan.class != FAULT_TUNE_TRIAL ? 0 :
	    put_row(state, ROW_TABLE_PLAN, &plan);
}

static int
put_hold(struct cluster_state *state, const void *shown)
{
	const struct drover_hold_row *row = shown;
	struct row_hold hold = { .id = row->id,
		.kind = row->kind == DROVER_HOLD_KIND_SILENCE ? HOLD_SILENCE :
		    HOLD_VETO, .until_ms = row->until / NS_PER_MS };

	COPY(hold.scope, row->scope);
	return put_row(state, ROW_TABLE_HOLD, &hold);
}

static int
put_curb(struct cluster_state *state, const void *shown)
{
	const struct drover_backend_row *row = shown;
	struct row_curb curb = { .quarantined = row->quarantined };

	target_of_backend(curb.target, row->node, row->name);
	return row->quarantined || row->allowed < 100 ?
	    put_row(state, ROW_TABLE_CURB, &curb) : 0;
}

static bool
put_all(struct cluster_state *state, const struct table_image *image,
    int (*put_one)(struct cluster_state *state, const void *shown))
{
	const void *row;

	TABLE_IMAGE_EACH(row, image)
		if (put_one(state, row) != 0)
			return false;
	return true;
}

struct cluster_state *
tuner_build_state(const struct tuner *tuner)
{
	struct cluster_state *state = model_new();

	if (state != NULL && put_all(state, tuner->tables.faults, put_fault) &&
	    put_all(state, tuner->tables.plans, put_plan) &&
	    put_all(state, tuner->tables.holds, put_hold) &&
	    put_all(state, tuner->healer->rows.backends, put_curb))
		return state;
	model_free(state);
	return NULL;
}
