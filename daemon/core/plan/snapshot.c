/*
 * Save the planner's input as JSON, including the state rows that it reads, so
 * that a decision can be reproduced later or elsewhere.  No I/O is done here.
 *
 *	{"version":1,"now_ms":..,"seed":..,"policy":{..},"models":[..],
 *	 "offers":[..],"slots":{..},"rows":{"fault":[..],"plan":[..],"arm":[..],
 *	 "setting":[..]}}
 *
 * Row fields that are 0 or "" are omitted.
 */
#include "core/plan/planner.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/plan/planner_parts.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "rules/typed.h"

#define SNAPSHOT_VERSION	1

struct snapshot {
	struct planner_input	 asked;
	struct cluster_state		*state;
	json_t			*value;		/* owns the strings */
};

/* Return whether the planner reads this row, apart from the fault itself. */
static bool
is_planner_input(const struct planner_input *asked, enum row_table table,
    const void *row)
{
	const struct row_plan *plan = row;
	const struct row_step *step = row;
	const struct row_arm *arm = row;

	switch (table) {
	case ROW_TABLE_PLAN:
		return plan->fault == asked->fault->id ||
		    strcmp(plan->target, asked->fault->target) == 0;
	case ROW_TABLE_STEP:
		plan = state_plan(asked->state, step->plan);
		return plan != NULL && plan->fault == asked->fault->id;
	case ROW_TABLE_ARM:
		return arm->class == asked->fault->class &&
		    planner_learned(asked, arm->strategy) != NULL;
	case ROW_TABLE_SETTING:
		return true;
	default:
		return false;
	}
}

/* Omit the explanations of earlier plans, which have their own snapshots. */
static bool
is_left_out(enum row_table table, const char *field)
{
	return table == ROW_TABLE_PLAN && (strcmp(field, "why") == 0 ||
	    strcmp(field, "reason") == 0);
}

static json_t *
field_write(const struct row_field *field, const void *row)
{
	const char *bytes = (const char *)row + field->offset;
	int64_t number;

	if (field->capacity != 0)
		return bytes[0] == '\0' ? NULL : json_string(bytes);
	memcpy(&number, bytes, sizeof(number));
	return number == 0 ? NULL : json_integer((json_int_t)number);
}

static json_t *
row_write(enum row_table table, const void *row)
{
	const struct row_kind *kind = row_kind(table);
	json_t *object = json_object(), *value;
	size_t i;

	for (i = 0; object != NULL && i < kind->count; i++) {
		if (is_left_out(table, kind->fields[i].name))
			continue;
		value = field_write(&kind->fields[i], row);
		if (value != NULL)
			json_object_set_new(object, kind->fields[i].name,
			    value);
	}
	return object;
}

static json_t *
rows_write(const struct planner_input *asked)
{
	json_t *rows = json_object(), *list;
	const void *row;
	size_t table, i;

	json_object_set_new(rows, row_kind(ROW_TABLE_FAULT)->name,
	    json_pack("[o]", row_write(ROW_TABLE_FAULT, asked->fault)));
	for (table = 0; table < ROW_TABLES; table++) {
		list = json_array();
		for (i = 0; row_kind(table)->in_memory &&
		    i < state_count(asked->state, table); i++) {
			row = state_at(asked->state, table, i);
			if (!is_planner_input(asked, table, row))
				continue;
			if (table == ROW_TABLE_ARM)
				row = planner_learned(asked,
				    ((const struct row_arm *)row)->strategy);
			json_array_append_new(list, row_write(table, row));
		}
		if (json_array_size(list) > 0)
			json_object_set(rows, row_kind(table)->name, list);
		json_decref(list);
	}
	return rows;
}

static json_t *
policy_write(const struct policy *policy)
{
	return json_pack("{s:s, s:i, s:I, s:I, s:I, s:I, s:s}", "name",
	    policy->name, "stage", (int)policy->stage, "auto_below",
	    (json_int_t)policy->auto_below, "veto_below",
	    (json_int_t)policy->veto_below, "two_from",
	    (json_int_t)policy->two_from, "veto_wait_ms",
	    (json_int_t)policy->veto_wait_ms, "allow", policy->allow);
}

static json_t *
offers_write(const struct planner_input *asked)
{
	const struct planner_offer *offer = asked->offers;
	json_t *offers = json_array();

	for (; offer < asked->offers + asked->offer_count; offer++)
		json_array_append_new(offers, json_pack("{s:s, s:s, s:s, s:b, "
		    "s:I}", "node", offer->node, "target", offer->target,
		    "model", offer->model, "ready", offer->ready,
		    "free_slots", (json_int_t)offer->free_slots));
	return offers;
}

/*
 * Encode the reasons why strategies are forbidden.  They are keyed by strategy
 * name, because another version may order the strategies differently.
 */
static json_t *
bars_write(const struct planner_input *asked)
{
	unsigned int class = (unsigned int)asked->fault->class;
	json_t *bars = json_object();
	size_t i;

	for (i = 0; i < PLANNER_ARMS_MAX; i++)
		if (asked->bars[i] != NULL)
			json_object_set_new(bars, strategy_for(class,
			    i)->name, json_string(asked->bars[i]));
	return bars;
}

static json_t *
diagnosis_write(const struct diagnosis *diagnosis)
{
	/* The explanation is omitted if it is not valid UTF-8. */
	return json_pack("{s:i, s:b, s:b, s:b, s:o*, s:o*, s:o*}",
	    "cause", (int)diagnosis->cause,
	    "restart_is_useless", diagnosis->restart_is_useless,
	    "blames_settings", diagnosis->blames_settings,
	    "is_dead", diagnosis->is_dead,
	    "explanation", json_string(diagnosis->explanation),
	    "restores", diagnosis->blames_settings ?
	    json_string(diagnosis->restores) : NULL,
	    "offer", diagnosis->offer != 0 ? json_integer(diagnosis->offer) :
	    NULL);
}

json_t *
snapshot_write(const struct planner_input *asked)
{
	json_t *models = json_array();
	size_t i;

	for (i = 0; i < asked->model_count; i++)
		json_array_append_new(models, json_string(asked->models[i]));
	return json_pack("{s:i, s:I, s:I, s:I, s:s, s:s, s:o, s:o, s:o, s:b, "
	    "s:b, s:b, s:I, s:I, s:i, s:{s:I, s:I, s:I}, s:{s:i, s:i, s:i, "
	    "s:I, s:i, s:s, s:i}, s:b, s:o, s:I, s:b, s:b, "
	    "s:{s:o*, s:b, s:b, s:i}, s:o, s:o}",
	    "version", SNAPSHOT_VERSION,
	    "level", (json_int_t)state_meta(asked->state)->feature_level,
	    "now_ms", (json_int_t)asked->now_ms,
	    "fault", (json_int_t)asked->fault->id,
	    "seed", asked->seed, "store", asked->store,
	    "policy", policy_write(&asked->policy), "models", models,
	    "offers", offers_write(asked),
	    "voter", asked->voter, "leads", asked->is_leader,
	    "store_clean", asked->store_clean,
	    "cleanup", (json_int_t)asked->cleanup,
	    "tries", (json_int_t)asked->tries,
	    "wanted", (int)asked->wanted, "slots",
	    "target", (json_int_t)asked->target_slots,
	    "ready", (json_int_t)asked->ready_slots,
	    "needed", (json_int_t)asked->needed_slots,
	    "backend", "kind", (int)asked->backend.kind,
	    "state", (int)asked->backend.state,
	    "repair", (int)asked->backend.repair,
	    "bytes", (json_int_t)asked->backend.bytes,
	    "lacks_model", (int)asked->backend.lacks_model,
	    "owner", asked->backend.owner,
	    "owner_state", (int)asked->backend.owner_state,
	    "steady", asked->steady,
	    "diagnosis", diagnosis_write(&asked->diagnosis),
	    "retry", (json_int_t)asked->retry,
	    "keeps_models", asked->keeps_models,
	    "is_mass_crash", asked->is_mass_crash,
	    "traffic", "blocker", json_string(asked->traffic.blocker),
	    "overloaded", asked->traffic.overloaded ||
	    asked->traffic.is_generating,
	    "is_serial", asked->traffic.is_serial,
	    "doubt", (int)asked->traffic.doubt,
	    "bars", bars_write(asked),
	    "rows", rows_write(asked));
}

static int
field_read(const struct row_field *field, const json_t *value, void *row)
{
	char *bytes = (char *)row + field->offset;
	int64_t number;

	if (value == NULL)
		return 0;
	if (field->capacity != 0) {
		if (!json_is_string(value) ||
		    json_string_length(value) >= field->capacity)
			return -EINVAL;
		memcpy(bytes, json_string_value(value),
		    json_string_length(value));
		return 0;
	}
	if (!json_is_integer(value))
		return -EINVAL;
	number = json_integer_value(value);
	memcpy(bytes, &number, sizeof(number));
	return 0;
}

static int
row_read(struct cluster_state *state, enum row_table table,
    const json_t *object)
{
	const struct row_kind *kind = row_kind(table);
	void *row = calloc(1, kind->bytes);
	int error = row == NULL ? -ENOMEM : 0;
	size_t i;

	for (i = 0; error == 0 && i < kind->count; i++)
		error = field_read(&kind->fields[i], json_object_get(object,
		    kind->fields[i].name), row);
	if (error != 0) {
		free(row);
		return error;
	}
	typed_upgrade_row(table, row);
	return state_put(state, table, row);
}

static int
rows_read(struct cluster_state *state, const json_t *rows)
{
	const json_t *list;
	size_t table, i;
	int error = 0;

	for (table = 0; error == 0 && table < ROW_TABLES; table++) {
		list = json_object_get(rows, row_kind(table)->name);
		for (i = 0; error == 0 && row_kind(table)->in_memory &&
		    i < json_array_size(list); i++)
			error = row_read(state, table, json_array_get(list, i));
	}
	return error;
}

static struct policy
policy_read(const json_t *value)
{
	return (struct policy){ .name = json_get_text(value, "name"),
		.stage = (enum policy_stage)json_get_integer(value, "stage"),
		.auto_below = json_get_integer(value, "auto_below"),
		.veto_below = json_get_integer(value, "veto_below"),
		.two_from = json_get_integer(value, "two_from"),
		.veto_wait_ms = json_get_integer(value, "veto_wait_ms"),
		.allow = json_get_text(value, "allow") };
}

/* Read the list of alternative backends, which older snapshots lack. */
static void
offers_read(struct planner_input *asked, const json_t *offers)
{
	const json_t *offer;
	size_t i;

	for (i = 0; i < json_array_size(offers) &&
	    i < PLANNER_OFFERS_MAX; i++) {
		offer = json_array_get(offers, i);
		asked->offers[asked->offer_count++] = (struct planner_offer){
			.node = json_get_text(offer, "node"),
			.target = json_get_text(offer, "target"),
			.model = json_get_text(offer, "model"),
			.ready = json_get_flag(offer, "ready"),
			.free_slots = json_get_integer(offer, "free_slots") };
	}
}

/* Read the backend's description, which older snapshots lack. */
static struct planner_backend
backend_read(const json_t *value)
{
	struct planner_backend backend = {
		.kind = (enum drover_backend_kind)json_get_integer(value,
		    "kind"),
		.state = (enum drover_backend_state)json_get_integer(value,
		    "state"),
		.repair = (enum drover_repair)json_get_integer(value, "repair"),
		.bytes = json_get_integer(value, "bytes"),
		.lacks_model = json_get_integer(value, "lacks_model") != 0,
		.owner_state = (enum drover_owner_state)json_get_integer(value,
		    "owner_state") };

	str_clip(backend.owner, sizeof(backend.owner),
	    json_get_text(value, "owner"));
	return backend;
}

/* Read what is known about the cause, which older snapshots lack. */
static void
cause_read(struct planner_input *asked, const json_t *value)
{
	const json_t *traffic = json_object_get(value, "traffic");
	const json_t *found = json_object_get(value, "diagnosis");
	struct diagnosis *diagnosis = &asked->diagnosis;

	diagnosis->cause = (enum diagnosis_cause)json_get_integer(found,
	    "cause");
	diagnosis->restart_is_useless = json_get_flag(found,
	    "restart_is_useless");
	diagnosis->blames_settings = json_get_flag(found, "blames_settings");
	diagnosis->is_dead = json_get_flag(found, "is_dead");
	diagnosis->offer = json_get_integer(found, "offer");
	str_clip(diagnosis->explanation, sizeof(diagnosis->explanation),
	    json_get_text(found, "explanation"));
	str_clip(diagnosis->restores, sizeof(diagnosis->restores),
	    json_get_text(found, "restores"));
	str_clip(asked->traffic.blocker, sizeof(asked->traffic.blocker),
	    json_get_text(traffic, "blocker"));
	/* The stored format has one flag, since the two exclude each other. */
	if (asked->traffic.blocker[0] != '\0')
		asked->traffic.is_generating = json_get_flag(traffic,
		    "overloaded");
	else
		asked->traffic.overloaded = json_get_flag(traffic,
		    "overloaded");
	asked->traffic.is_serial = json_get_flag(traffic, "is_serial");
	asked->traffic.doubt = (enum planner_doubt)json_get_integer(traffic,
	    "doubt");
	asked->retry = json_get_integer(value, "retry");
	asked->keeps_models = json_get_flag(value, "keeps_models");
	asked->is_mass_crash = json_get_flag(value, "is_mass_crash");
}

static void
case_read(struct planner_input *asked, const json_t *value)
{
	const json_t *slots = json_object_get(value, "slots");
	const json_t *models = json_object_get(value, "models");
	const char *name;
	size_t i;

	asked->now_ms = json_get_integer(value, "now_ms");
	asked->seed = json_get_text(value, "seed");
	asked->store = json_get_text(value, "store");
	asked->policy = policy_read(json_object_get(value, "policy"));
	asked->voter = json_get_flag(value, "voter");
	asked->is_leader = json_get_flag(value, "leads");
	asked->store_clean = json_get_flag(value, "store_clean");
	asked->cleanup = json_get_integer(value, "cleanup");
	asked->steady = json_get_flag(value, "steady");
	asked->tries = json_get_integer(value, "tries");
	asked->wanted = (enum strategy_number)json_get_integer(value, "wanted");
	asked->target_slots = json_get_integer(slots, "target");
	asked->ready_slots = json_get_integer(slots, "ready");
	asked->needed_slots = json_get_integer(slots, "needed");
	asked->backend = backend_read(json_object_get(value, "backend"));
	cause_read(asked, value);
	offers_read(asked, json_object_get(value, "offers"));
	for (i = 0; i < json_array_size(models) &&
	    asked->model_count < PLANNER_MODELS_MAX; i++) {
		name = json_string_value(json_array_get(models, i));
		if (name != NULL)
			asked->models[asked->model_count++] = name;
	}
}

/* Read the reasons for which the configuration forbids each remedy. */
static void
bars_read(struct planner_input *asked, const json_t *bars)
{
	const struct strategy *strategy;
	size_t i;

	for (i = 0; i < PLANNER_ARMS_MAX && (strategy = strategy_for(
	    (unsigned int)asked->fault->class, i)) != NULL; i++)
		asked->bars[i] = json_get_string(bars, strategy->name);
}

/* Read the feature level.  Older snapshots default to the current level. */
static void
level_read(struct cluster_state *state, const json_t *value)
{
	struct state_meta meta = *state_meta(state);
	const json_t *level = json_object_get(value, "level");

	meta.feature_level = level == NULL ? FEATURE_NEWEST :
	    json_integer_value(level);
	state_set_meta(state, &meta);
}

int
snapshot_read(struct snapshot **snapshot, const json_t *value)
{
	struct snapshot *made = calloc(1, sizeof(*made));
	int error = -ENOMEM;

	*snapshot = NULL;
	if (made == NULL || (made->value = json_deep_copy(value)) == NULL ||
	    (made->state = state_new()) == NULL)
		goto out;
	error = -EINVAL;
	if (json_get_integer(value, "version") != SNAPSHOT_VERSION)
		goto out;
	error = rows_read(made->state, json_object_get(value, "rows"));
	if (error != 0)
		goto out;
	level_read(made->state, value);
	case_read(&made->asked, made->value);
	made->asked.state = made->state;
	made->asked.fault = state_fault(made->state, json_get_integer(value,
	    "fault"));
	error = -EINVAL;
	if (made->asked.fault == NULL)
		goto out;
	bars_read(&made->asked, json_object_get(made->value, "bars"));
	*snapshot = made;
	return 0;
out:
	snapshot_free(made);
	return error;
}

void
snapshot_free(struct snapshot *snapshot)
{
	if (snapshot == NULL)
		return;
	state_drop(snapshot->state);
	json_decref(snapshot->value);
	free(snapshot);
}

const struct planner_input *
snapshot_case(const struct snapshot *snapshot)
{
	return &snapshot->asked;
}
