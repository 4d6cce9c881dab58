#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "detect/predict/accuracy.h"
#include "lib/str.h"
#include "lib/vec.h"
#include "rules/cluster_state.h"
#include "rules/fault.h"
#include "rules/strategy.h"
#include "rules/target.h"

struct list {
	void	**rows;
	size_t	  count;
	size_t	  capacity;
};

struct cluster_state {
	struct state_meta	meta;
	struct list		lists[ROW_TABLES];
	/* Index of the request records in log order. */
	struct list		requests;
	size_t			oldest; /* first valid position in requests */
	/*
	 * Index of the faults by target, class and device.  A network outage
	 * can cause thousands of faults, and each node looks up its own.
	 */
	struct list		subjects;
};

struct cluster_state *
state_new(void)
{
	struct cluster_state *state = calloc(1, sizeof(*state));

	if (state != NULL)
		state->meta.feature_level = FEATURE_BEGIN;
	return state;
}

void
state_drop(struct cluster_state *state)
{
	size_t table, i;

	if (state == NULL)
		return;
	for (table = 0; table < ROW_TABLES; table++) {
		for (i = 0; i < state->lists[table].count; i++)
			free(state->lists[table].rows[i]);
		free(state->lists[table].rows);
	}
	free(state->requests.rows);
	free(state->subjects.rows);
	free(state);
}

struct cluster_state *
state_copy(const struct cluster_state *state)
{
	struct cluster_state *copy = state_new();
	size_t table, i, bytes;
	void *row;

	for (table = 0; copy != NULL && table < ROW_TABLES; table++)
		for (i = 0; i < state->lists[table].count; i++) {
			bytes = row_kind((enum row_table)table)->bytes;
			row = malloc(bytes);
			if (row != NULL)
				memcpy(row, state->lists[table].rows[i], bytes);
			if (row == NULL || state_put(copy,
			    (enum row_table)table, row) != 0) {
				state_drop(copy);
				return NULL;
			}
		}
	if (copy != NULL)
		copy->meta = state->meta;
	return copy;
}

const struct state_meta *
state_meta(const struct cluster_state *state)
{
	return &state->meta;
}

void
state_set_meta(struct cluster_state *state, const struct state_meta *meta)
{
	state->meta = *meta;
}

size_t
state_count(const struct cluster_state *state, enum row_table table)
{
	return state->lists[table].count;
}

const void *
state_at(const struct cluster_state *state, enum row_table table, size_t i)
{
	return state->lists[table].rows[i];
}

/* Return the position of the key, or the position at which to insert it. */
static size_t
find_position(const struct list *list, enum row_table table, const void *key,
    bool *found)
{
	size_t low = 0, high = list->count, middle;
	int order;

	*found = false;
	while (low < high) {
		middle = low + (high - low) / 2;
		order = row_compare(table, list->rows[middle], key);
		if (order == 0) {
			*found = true;
			return middle;
		}
		if (order < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

const void *
state_row(const struct cluster_state *state, enum row_table table,
    const void *key)
{
	bool found;
	size_t place = find_position(&state->lists[table], table, key, &found);

	return found ? state->lists[table].rows[place] : NULL;
}

static int
list_insert(struct list *list, size_t place, void *row)
{
	if (vec_reserve(&list->rows, &list->capacity, list->count + 1) != 0)
		return -ENOMEM;
	memmove(list->rows + place + 1, list->rows + place,
	    (list->count - place) * sizeof(*list->rows));
	list->rows[place] = row;
	list->count++;
	return 0;
}

static void
list_remove(struct list *list, size_t place)
{
	list->count--;
	memmove(list->rows + place, list->rows + place + 1,
	    (list->count - place) * sizeof(*list->rows));
}

/* Reclaim the positions of expired requests once there are enough of them. */
static void
compact_requests(struct cluster_state *state)
{
	struct list *list = &state->requests;

	if (state->oldest < 1024 || state->oldest < list->count / 2)
		return;
	list->count -= state->oldest;
	memmove(list->rows, list->rows + state->oldest,
	    list->count * sizeof(*list->rows));
	state->oldest = 0;
}

static int64_t
entry_of(const struct list *list, size_t i)
{
	return ((const struct row_request *)list->rows[i])->entry_index;
}

/* Requests arrive in log order, except while the state is being loaded. */
static int
request_insert(struct cluster_state *state, struct row_request *row)
{
	struct list *list = &state->requests;
	size_t low = state->oldest, high = list->count, middle;

	if (high == low || entry_of(list, high - 1) < row->entry_index)
		return list_insert(list, high, row);
	while (low < high) {
		middle = low + (high - low) / 2;
		if (entry_of(list, middle) < row->entry_index)
			low = middle + 1;
		else
			high = middle;
	}
	return list_insert(list, low, row);
}

static void
request_remove(struct cluster_state *state, const void *row)
{
	struct list *list = &state->requests;
	size_t i;

	for (i = state->oldest; i < list->count; i++)
		if (list->rows[i] == row)
			break;
	if (i == state->oldest)
		state->oldest++;
	else
		list_remove(list, i);
	compact_requests(state);
}

static int
compare_subjects(const struct row_fault *fault, const struct row_fault *other)
{
	int order = strcmp(fault->target, other->target);

	if (order == 0)
		order = (fault->class > other->class) -
		    (fault->class < other->class);
	if (order == 0)
		order = strcmp(fault->device, other->device);
	return order != 0 ? order : (fault->id > other->id) -
	    (fault->id < other->id);
}

static size_t
subject_place(const struct cluster_state *state, const struct row_fault *fault)
{
	size_t low = 0, high = state->subjects.count, middle;

	while (low < high) {
		middle = low + (high - low) / 2;
		if (compare_subjects(state->subjects.rows[middle], fault) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

const struct row_fault *
state_recent_fault_of(const struct cluster_state *state, int64_t class,
    const char *target, const char *device)
{
	struct row_fault key = { .id = INT64_MIN, .class = class };
	const struct row_fault *fault;
	size_t i;

	if (str_copy(key.target, sizeof(key.target), target) != 0 ||
	    str_copy(key.device, sizeof(key.device), device) != 0)
		return NULL;
	for (i = subject_place(state, &key); i < state->subjects.count; i++) {
		fault = state->subjects.rows[i];
		key.id = fault->id;
		if (compare_subjects(fault, &key) != 0)
			break;
		if (fault_is_live(fault->state))
			return fault;
	}
	return NULL;
}

const struct row_fault *
state_fault_of(const struct cluster_state *state, int64_t class,
    const char *target, const char *device)
{
	const struct row_fault *fault = state_recent_fault_of(state, class,
	    target, device);

	return fault != NULL && fault->end_ms == 0 ? fault : NULL;
}

/* Add the row to its table's secondary index, if there is one. */
static int
insert_secondary(struct cluster_state *state, enum row_table table, void *row)
{
	if (table == ROW_TABLE_REQUEST)
		return request_insert(state, row);
	return table != ROW_TABLE_FAULT ? 0 : list_insert(&state->subjects,
	    subject_place(state, row), row);
}

static int
insert_row(struct cluster_state *state, enum row_table table, size_t place,
    void *row)
{
	int error = list_insert(&state->lists[table], place, row);

	if (error == 0) {
		error = insert_secondary(state, table, row);
		if (error != 0)
			list_remove(&state->lists[table], place);
	}
	return error;
}

static void
remove_at(struct cluster_state *state, enum row_table table, size_t place)
{
	struct list *list = &state->lists[table];
	void *row;

	assert(list->rows != NULL);
	row = list->rows[place];
	if (table == ROW_TABLE_REQUEST)
		request_remove(state, row);
	else if (table == ROW_TABLE_FAULT)
		list_remove(&state->subjects, subject_place(state, row));
	list_remove(list, place);
	free(row);
}

int
state_put(struct cluster_state *state, enum row_table table, void *row)
{
	bool found;
	size_t place = find_position(&state->lists[table], table, row, &found);
	int error;

	if (found)
		remove_at(state, table, place);
	error = insert_row(state, table, place, row);
	if (error != 0)
		free(row);
	return error;
}

void
state_delete(struct cluster_state *state, enum row_table table, const void *key)
{
	bool found;
	size_t place = find_position(&state->lists[table], table, key, &found);

	if (found)
		remove_at(state, table, place);
}

const struct row_request *
state_oldest_request(const struct cluster_state *state, size_t i)
{
	return i < state->requests.count - state->oldest ?
	    state->requests.rows[state->oldest + i] : NULL;
}

static int
sum_change(uint64_t sum[4], enum row_table table, const void *row, bool add)
{
	struct row_bytes bytes = { 0 };
	uint64_t lanes[4];
	size_t i;
	int error;

	row_bytes_row(&bytes, table, row, SIZE_MAX);
	error = bytes.failed ? -ENOMEM :
	    digest(bytes.bytes, bytes.length, (unsigned char *)lanes);
	for (i = 0; error == 0 && i < 4; i++)
		sum[i] += add ? lanes[i] : -lanes[i];
	row_bytes_free(&bytes);
	return error;
}

int
state_sum_add(uint64_t sum[4], enum row_table table, const void *row)
{
	return sum_change(sum, table, row, true);
}

int
state_sum_subtract(uint64_t sum[4], enum row_table table, const void *row)
{
	return sum_change(sum, table, row, false);
}

int
state_sum(const struct cluster_state *state, uint64_t sum[4])
{
	size_t table, i;
	int error = 0;

	memset(sum, 0, 4 * sizeof(sum[0]));
	for (table = 0; table < ROW_TABLES; table++)
		for (i = 0; error == 0 && i < state->lists[table].count; i++)
			error = state_sum_add(sum, (enum row_table)table,
			    state->lists[table].rows[i]);
	return error;
}

static bool
meta_equal(const struct state_meta *a, const struct state_meta *b)
{
	return a->applied_index == b->applied_index &&
	    a->applied_term == b->applied_term &&
	    a->cluster_ms == b->cluster_ms && a->wall_ms == b->wall_ms &&
	    a->feature_level == b->feature_level &&
	    a->serving_index == b->serving_index &&
	    a->log_base == b->log_base && a->log_base_ms == b->log_base_ms &&
	    memcmp(a->chain, b->chain, sizeof(a->chain)) == 0 &&
	    memcmp(a->audit_hash, b->audit_hash,
	    sizeof(a->audit_hash)) == 0 &&
	    memcmp(a->sum, b->sum, sizeof(a->sum)) == 0;
}

static bool
lists_equal(enum row_table table, const struct list *a, const struct list *b)
{
	size_t i;

	if (a->count != b->count)
		return false;
	for (i = 0; i < a->count; i++)
		if (!row_equal(table, a->rows[i], b->rows[i]))
			return false;
	return true;
}

bool
state_equal(const struct cluster_state *left, const struct cluster_state *right)
{
	size_t table;

	for (table = 0; table < ROW_TABLES; table++)
		if (!lists_equal((enum row_table)table, &left->lists[table],
		    &right->lists[table]))
			return false;
	return meta_equal(&left->meta, &right->meta);
}

/* Look up rows of the in-memory state. */

/* Set a text field of a lookup key.  Returns false if the name is too long. */
static bool
put_name(char *field, size_t capacity, const char *name)
{
	size_t length = strlen(name);

	if (length >= capacity)
		return false;
	memcpy(field, name, length + 1);
	return true;
}

/* Generate lookups for single-field keys, such as state_node(). */
#define FIND_BY_NAME(table, TABLE, field)				\
const struct row_##table *						\
state_##table(const struct cluster_state *state, const char *name)	\
{									\
	struct row_##table key;						\
									\
	return put_name(key.field, sizeof(key.field), name) ?		\
	    state_row(state, ROW_TABLE_##TABLE, &key) : NULL;		\
}
FIND_BY_NAME(node, NODE, name)
FIND_BY_NAME(setting, SETTING, name)
FIND_BY_NAME(account, ACCOUNT, name)
FIND_BY_NAME(token, TOKEN, id)
FIND_BY_NAME(invitation, INVITATION, id)
FIND_BY_NAME(key, KEY, name)
FIND_BY_NAME(pin, PIN, node)
FIND_BY_NAME(placement, PLACEMENT, model)
FIND_BY_NAME(curb, CURB, target)

const struct row_lock *
state_lock_on(const struct cluster_state *state, const char *resource)
{
	struct row_lock key;

	return put_name(key.resource, sizeof(key.resource), resource) ?
	    state_row(state, ROW_TABLE_LOCK, &key) : NULL;
}

#define FIND_BY_NUMBER(table, TABLE, field)				\
const struct row_##table *						\
state_##table(const struct cluster_state *state, int64_t field)		\
{									\
	struct row_##table key;						\
									\
	key.field = field;						\
	return state_row(state, ROW_TABLE_##TABLE, &key);		\
}
FIND_BY_NUMBER(hold, HOLD, id)
FIND_BY_NUMBER(note, NOTE, id)
FIND_BY_NUMBER(fault, FAULT, id)
FIND_BY_NUMBER(prediction, PREDICTION, id)
FIND_BY_NUMBER(plan, PLAN, id)
FIND_BY_NUMBER(accuracy, ACCURACY, class)

const struct row_cluster *
state_cluster(const struct cluster_state *state)
{
	return state_count(state, ROW_TABLE_CLUSTER) == 0 ? NULL :
	    state_at(state, ROW_TABLE_CLUSTER, 0);
}

const struct row_pin *
state_router_pin(const struct cluster_state *state, const char *node)
{
	struct row_pin key;

	if (str_build(key.node, sizeof(key.node), "%s" ROUTER_PIN_SUFFIX,
	    node) != 0)
		return NULL;
	return state_pin(state, key.node);
}

bool
state_pin_is(const struct cluster_state *state, const char *node,
    const char *key)
{
	const struct row_pin *pin = state_pin(state, node);

	return pin == NULL || strcmp(pin->key, key) == 0 ||
	    (pin->former[0] != '\0' && strcmp(pin->former, key) == 0);
}

const struct row_prediction *
state_prediction_of(const struct cluster_state *state, int64_t class,
    const char *target, const char *device)
{
	const struct row_prediction *one;

	STATE_EACH(one, state, PREDICTION)
		if (one->class == class && one->outcome == OUTCOME_OPEN &&
		    strcmp(one->target, target) == 0 &&
		    strcmp(one->device, device) == 0)
			return one;
	return NULL;
}

const struct row_plan *
state_plan_of(const struct cluster_state *state, int64_t fault)
{
	const struct row_plan *plan;
	size_t i;

	/* Search from the end, where the newest plans are. */
	for (i = state_count(state, ROW_TABLE_PLAN); i-- > 0;) {
		plan = state_at(state, ROW_TABLE_PLAN, i);
		if (plan->fault == fault && plan_is_live(plan->state))
			return plan;
	}
	return NULL;
}

const struct row_plan *
state_last_plan_of(const struct cluster_state *state, int64_t fault)
{
	const struct row_plan *plan;
	size_t i;

	for (i = state_count(state, ROW_TABLE_PLAN); i-- > 0;) {
		plan = state_at(state, ROW_TABLE_PLAN, i);
		if (plan->fault == fault)
			return plan;
	}
	return NULL;
}

const struct row_plan *
state_plan_on(const struct cluster_state *state, const char *target)
{
	const struct row_plan *plan;
	size_t i;

	for (i = state_count(state, ROW_TABLE_PLAN); i-- > 0;) {
		plan = state_at(state, ROW_TABLE_PLAN, i);
		if (plan_is_acting(plan->state) &&
		    !strategy_has(plan->strategy, TRAIT_OBSERVES) &&
		    strcmp(plan->target, target) == 0)
			return plan;
	}
	return NULL;
}

const struct row_step *
state_step(const struct cluster_state *state, int64_t plan, int64_t n)
{
	struct row_step key;

	key.plan = plan;
	key.n = n;
	return state_row(state, ROW_TABLE_STEP, &key);
}

size_t
state_steps(const struct cluster_state *state, int64_t plan,
    struct row_step *steps, size_t capacity)
{
	const struct row_step *step;
	size_t count = 0;

	while (count < capacity && (step = state_step(state, plan,
	    (int64_t)count)) != NULL)
		steps[count++] = *step;
	return count;
}

const struct row_approval *
state_approval(const struct cluster_state *state, int64_t plan, const char *who)
{
	struct row_approval key;

	key.plan = plan;
	return put_name(key.who, sizeof(key.who), who) ?
	    state_row(state, ROW_TABLE_APPROVAL, &key) : NULL;
}

const struct row_pace *
state_pace(const struct cluster_state *state, const char *axis,
    const char *value)
{
	struct row_pace key;

	return put_name(key.axis, sizeof(key.axis), axis) &&
	    put_name(key.value, sizeof(key.value), value) ?
	    state_row(state, ROW_TABLE_PACE, &key) : NULL;
}

const struct row_flap *
state_flap(const struct cluster_state *state, int64_t class, const char *target,
    const char *device)
{
	struct row_flap key;

	key.class = class;
	return put_name(key.target, sizeof(key.target), target) &&
	    put_name(key.device, sizeof(key.device), device) ?
	    state_row(state, ROW_TABLE_FLAP, &key) : NULL;
}

const struct row_arm *
state_arm(const struct cluster_state *state, int64_t class, int64_t strategy)
{
	struct row_arm key;

	key.class = class;
	key.strategy = strategy;
	return state_row(state, ROW_TABLE_ARM, &key);
}

const struct row_request *
state_request(const struct cluster_state *state, const char *caller,
    const char *id)
{
	struct row_request key;

	if (!put_name(key.caller, sizeof(key.caller), caller) ||
	    !put_name(key.id, sizeof(key.id), id))
		return NULL;
	return state_row(state, ROW_TABLE_REQUEST, &key);
}

const struct row_hold *
state_hold_on(const struct cluster_state *state, enum hold_kind kind,
    const char *scope)
{
	int64_t now = state_meta(state)->cluster_ms;
	const struct row_hold *hold;

	STATE_EACH(hold, state, HOLD)
		if (hold->kind == (int64_t)kind && hold->until_ms > now &&
		    (strcmp(hold->scope, "cluster") == 0 ||
		    strcmp(hold->scope, scope) == 0))
			return hold;
	return NULL;
}

bool
state_is_silenced(const struct cluster_state *state,
    const struct row_fault *fault, int64_t now_ms)
{
	const struct row_hold *hold;

	STATE_EACH(hold, state, HOLD)
		if (hold->kind == HOLD_SILENCE && hold->until_ms > now_ms &&
		    target_is_held(hold->scope, fault->node, fault->target))
			return true;
	return false;
}
