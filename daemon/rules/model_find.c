/* Look up rows of the in-memory state. */
#include <string.h>

#include "detect/accuracy.h"
#include "rules/fault.h"
#include "rules/model.h"
#include "rules/plan.h"
#include "rules/target.h"

/* Set a text field of a lookup key.  Returns false if the name is too long. */
static bool
put_name(char *field, size_t room, const char *name)
{
	size_t length = strlen(name);

	if (length >= room)
		return false;
	memcpy(field, name, length + 1);
	return true;
}

/* Generate lookups for single-field keys, such as model_node(). */
#define FIND_BY_NAME(table, TABLE, field)				\
const struct row_##table *						\
model_##table(const struct cluster_state *model, const char *name)	\
{									\
	struct row_##table key;						\
									\
	return put_name(key.field, sizeof(key.field), name) ?		\
	    model_find(model, ROW_TABLE_##TABLE, &key) : NULL;		\
}
FIND_BY_NAME(node, NODE, name)
FIND_BY_NAME(setting, SETTING, name)
FIND_BY_NAME(account, ACCOUNT, name)
FIND_BY_NAME(token, TOKEN, id)
FIND_BY_NAME(invitation, INVITATION, id)
FIND_BY_NAME(key, KEY, name)
FIND_BY_NAME(pin, PIN, node)
FIND_BY_NAME(placement, PLACEMENT, model)
FIND_BY_NAME(lock, LOCK, resource)
FIND_BY_NAME(curb, CURB, target)

#define FIND_BY_NUMBER(table, TABLE, field)				\
const struct row_##table *						\
model_##table(const struct cluster_state *model, int64_t field)		\
{									\
	struct row_##table key;						\
									\
	key.field = field;						\
	return model_find(model, ROW_TABLE_##TABLE, &key);		\
}
FIND_BY_NUMBER(hold, HOLD, id)
FIND_BY_NUMBER(note, NOTE, id)
FIND_BY_NUMBER(fault, FAULT, id)
FIND_BY_NUMBER(prediction, PREDICTION, id)
FIND_BY_NUMBER(plan, PLAN, id)
FIND_BY_NUMBER(accuracy, ACCURACY, class)

const struct row_cluster *
model_cluster(const struct cluster_state *model)
{
	return model_count(model, ROW_TABLE_CLUSTER) == 0 ? NULL :
	    model_at(model, ROW_TABLE_CLUSTER, 0);
}

bool
model_pin_is(const struct cluster_state *model, const char *node,
    const char *key)
{
	const struct row_pin *pin = model_pin(model, node);

	return pin == NULL || strcmp(pin->key, key) == 0 ||
	    (pin->former[0] != '\0' && strcmp(pin->former, key) == 0);
}

const struct row_prediction *
model_prediction_of(const struct cluster_state *model, int64_t class,
    const char *target, const char *device)
{
	const struct row_prediction *one;

	MODEL_EACH(one, model, PREDICTION)
		if (one->class == class && one->outcome == OUTCOME_OPEN &&
		    strcmp(one->target, target) == 0 &&
		    strcmp(one->device, device) == 0)
			return one;
	return NULL;
}

const struct row_plan *
model_plan_of(const struct cluster_state *model, int64_t fault)
{
	const struct row_plan *plan;
	size_t i;

	/* Search from the end, where the newest plans are. */
	for (i = model_count(model, ROW_TABLE_PLAN); i-- > 0;) {
		plan = model_at(model, ROW_TABLE_PLAN, i);
		if (plan->fault == fault && plan_is_live(plan->state))
			return plan;
	}
	return NULL;
}

const struct row_plan *
model_last_plan_of(const struct cluster_state *model, int64_t fault)
{
	const struct row_plan *plan;
	size_t i;

	for (i = model_count(model, ROW_TABLE_PLAN); i-- > 0;) {
		plan = model_at(model, ROW_TABLE_PLAN, i);
		if (plan->fault == fault)
			return plan;
	}
	return NULL;
}

const struct row_plan *
model_plan_on(const struct cluster_state *model, const char *target)
{
	const struct row_plan *plan;
	size_t i;

	for (i = model_count(model, ROW_TABLE_PLAN); i-- > 0;) {
		plan = model_at(model, ROW_TABLE_PLAN, i);
		if (plan_is_acting(plan->state) &&
		    strcmp(plan->target, target) == 0)
			return plan;
	}
	return NULL;
}

const struct row_step *
model_step(const struct cluster_state *model, int64_t plan, int64_t n)
{
	struct row_step key;

	key.plan = plan;
	key.n = n;
	return model_find(model, ROW_TABLE_STEP, &key);
}

size_t
model_steps(const struct cluster_state *model, int64_t plan,
    struct row_step *steps, size_t room)
{
	const struct row_step *step;
	size_t count = 0;

	while (count < room && (step = model_step(model, plan,
	    (int64_t)count)) != NULL)
		steps[count++] = *step;
	return count;
}

const struct row_approval *
model_approval(const struct cluster_state *model, int64_t plan, const char *who)
{
	struct row_approval key;

	key.plan = plan;
	return put_name(key.who, sizeof(key.who), who) ?
	    model_find(model, ROW_TABLE_APPROVAL, &key) : NULL;
}

const struct row_pace *
model_pace(const struct cluster_state *model, const char *axis,
    const char *value)
{
	struct row_pace key;

	return put_name(key.axis, sizeof(key.axis), axis) &&
	    put_name(key.value, sizeof(key.value), value) ?
	    model_find(model, ROW_TABLE_PACE, &key) : NULL;
}

const struct row_flap *
model_flap(const struct cluster_state *model, int64_t class, const char *target,
    const char *device)
{
	struct row_flap key;

	key.class = class;
	return put_name(key.target, sizeof(key.target), target) &&
	    put_name(key.device, sizeof(key.device), device) ?
	    model_find(model, ROW_TABLE_FLAP, &key) : NULL;
}

const struct row_arm *
model_arm(const struct cluster_state *model, int64_t class, int64_t strategy)
{
	struct row_arm key;

	key.class = class;
	key.strategy = strategy;
	return model_find(model, ROW_TABLE_ARM, &key);
}

const struct row_request *
model_request(const struct cluster_state *model, const char *caller,
    const char *id)
{
	struct row_request key;

	if (!put_name(key.caller, sizeof(key.caller), caller) ||
	    !put_name(key.id, sizeof(key.id), id))
		return NULL;
	return model_find(model, ROW_TABLE_REQUEST, &key);
}

const struct row_hold *
model_hold_on(const struct cluster_state *model, enum hold_kind kind,
    const char *scope)
{
	int64_t now = model_meta(model)->cluster_ms;
	const struct row_hold *hold;

	MODEL_EACH(hold, model, HOLD)
		if (hold->kind == (int64_t)kind && hold->until_ms > now &&
		    (strcmp(hold->scope, "cluster") == 0 ||
		    strcmp(hold->scope, scope) == 0))
			return hold;
	return NULL;
}

bool
model_is_silenced(const struct cluster_state *model,
    const struct row_fault *fault, int64_t now_ms)
{
	const struct row_hold *hold;

	MODEL_EACH(hold, model, HOLD)
		if (hold->kind == HOLD_SILENCE && hold->until_ms > now_ms &&
		    target_is_held(hold->scope, fault->node, fault->target))
			return true;
	return false;
}
