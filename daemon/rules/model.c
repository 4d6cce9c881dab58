#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/vec.h"
#include "rules/fault.h"
#include "rules/model.h"

struct list {
	void	**rows;
	size_t	  count;
	size_t	  room;
};

struct cluster_state {
	struct model_meta	meta;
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
model_new(void)
{
	struct cluster_state *model = calloc(1, sizeof(*model));

	if (model != NULL)
		model->meta.feature_level = MODEL_FEATURE_BEGIN;
	return model;
}

void
model_free(struct cluster_state *model)
{
	size_t table, i;

	if (model == NULL)
		return;
	for (table = 0; table < ROW_TABLES; table++) {
		for (i = 0; i < model->lists[table].count; i++)
			free(model->lists[table].rows[i]);
		free(model->lists[table].rows);
	}
	free(model->requests.rows);
	free(model->subjects.rows);
	free(model);
}

struct cluster_state *
model_copy(const struct cluster_state *model)
{
	struct cluster_state *copy = model_new();
	size_t table, i, bytes;
	void *row;

	for (table = 0; copy != NULL && table < ROW_TABLES; table++)
		for (i = 0; i < model->lists[table].count; i++) {
			bytes = row_kind((enum row_table)table)->bytes;
			row = malloc(bytes);
			if (row != NULL)
				memcpy(row, model->lists[table].rows[i], bytes);
			if (row == NULL || model_put(copy,
			    (enum row_table)table, row) != 0) {
				model_free(copy);
				return NULL;
			}
		}
	if (copy != NULL)
		copy->meta = model->meta;
	return copy;
}

const struct model_meta *
model_meta(const struct cluster_state *model)
{
	return &model->meta;
}

void
model_set_meta(struct cluster_state *model, const struct model_meta *meta)
{
	model->meta = *meta;
}

size_t
model_count(const struct cluster_state *model, enum row_table table)
{
	return model->lists[table].count;
}

const void *
model_at(const struct cluster_state *model, enum row_table table, size_t i)
{
	return model->lists[table].rows[i];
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
model_find(const struct cluster_state *model, enum row_table table,
    const void *key)
{
	bool found;
	size_t place = find_position(&model->lists[table], table, key, &found);

	return found ? model->lists[table].rows[place] : NULL;
}

static int
list_insert(struct list *list, size_t place, void *row)
{
	if (vec_reserve(&list->rows, &list->room, list->count + 1) != 0)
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
compact_requests(struct cluster_state *model)
{
	struct list *list = &model->requests;

	if (model->oldest < 1024 || model->oldest < list->count / 2)
		return;
	list->count -= model->oldest;
	memmove(list->rows, list->rows + model->oldest,
	    list->count * sizeof(*list->rows));
	model->oldest = 0;
}

static int64_t
entry_of(const struct list *list, size_t i)
{
	return ((const struct row_request *)list->rows[i])->entry_index;
}

/* Requests arrive in log order, except while the state is being loaded. */
static int
request_insert(struct cluster_state *model, struct row_request *row)
{
	struct list *list = &model->requests;
	size_t low = model->oldest, high = list->count, middle;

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
request_remove(struct cluster_state *model, const void *row)
{
	struct list *list = &model->requests;
	size_t i;

	for (i = model->oldest; i < list->count; i++)
		if (list->rows[i] == row)
			break;
	if (i == model->oldest)
		model->oldest++;
	else
		list_remove(list, i);
	compact_requests(model);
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
subject_place(const struct cluster_state *model, const struct row_fault *fault)
{
	size_t low = 0, high = model->subjects.count, middle;

	while (low < high) {
		middle = low + (high - low) / 2;
		if (compare_subjects(model->subjects.rows[middle], fault) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

const struct row_fault *
model_fault_of(const struct cluster_state *model, int64_t class,
    const char *target, const char *device)
{
	struct row_fault key = { .id = INT64_MIN, .class = class };
	const struct row_fault *fault;
	size_t i;

	if (strlen(target) >= sizeof(key.target) ||
	    strlen(device) >= sizeof(key.device))
		return NULL;
	strcpy(key.target, target);
	strcpy(key.device, device);
	for (i = subject_place(model, &key); i < model->subjects.count; i++) {
		fault = model->subjects.rows[i];
		key.id = fault->id;
		if (compare_subjects(fault, &key) != 0)
			break;
		if (fault_is_live(fault->state))
			return fault;
	}
	return NULL;
}

/* Add the row to its table's secondary index, if there is one. */
static int
insert_secondary(struct cluster_state *model, enum row_table table, void *row)
{
	if (table == ROW_TABLE_REQUEST)
		return request_insert(model, row);
	return table != ROW_TABLE_FAULT ? 0 : list_insert(&model->subjects,
	    subject_place(model, row), row);
}

static int
insert_row(struct cluster_state *model, enum row_table table, size_t place,
    void *row)
{
	int error = list_insert(&model->lists[table], place, row);

	if (error == 0) {
		error = insert_secondary(model, table, row);
		if (error != 0)
			list_remove(&model->lists[table], place);
	}
	return error;
}

static void
remove_at(struct cluster_state *model, enum row_table table, size_t place)
{
	struct list *list = &model->lists[table];
	void *row;

	assert(list->rows != NULL);
	row = list->rows[place];
	if (table == ROW_TABLE_REQUEST)
		request_remove(model, row);
	else if (table == ROW_TABLE_FAULT)
		list_remove(&model->subjects, subject_place(model, row));
	list_remove(list, place);
	free(row);
}

int
model_put(struct cluster_state *model, enum row_table table, void *row)
{
	bool found;
	size_t place = find_position(&model->lists[table], table, row, &found);
	int error;

	if (found)
		remove_at(model, table, place);
	error = insert_row(model, table, place, row);
	if (error != 0)
		free(row);
	return error;
}

void
model_delete(struct cluster_state *model, enum row_table table, const void *key)
{
	bool found;
	size_t place = find_position(&model->lists[table], table, key, &found);

	if (found)
		remove_at(model, table, place);
}

const struct row_request *
model_oldest_request(const struct cluster_state *model, size_t i)
{
	return i < model->requests.count - model->oldest ?
	    model->requests.rows[model->oldest + i] : NULL;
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
model_sum_add(uint64_t sum[4], enum row_table table, const void *row)
{
	return sum_change(sum, table, row, true);
}

int
model_sum_subtract(uint64_t sum[4], enum row_table table, const void *row)
{
	return sum_change(sum, table, row, false);
}

int
model_sum(const struct cluster_state *model, uint64_t sum[4])
{
	size_t table, i;
	int error = 0;

	memset(sum, 0, 4 * sizeof(sum[0]));
	for (table = 0; table < ROW_TABLES; table++)
		for (i = 0; error == 0 && i < model->lists[table].count; i++)
			error = model_sum_add(sum, (enum row_table)table,
			    model->lists[table].rows[i]);
	return error;
}

static bool
meta_equal(const struct model_meta *a, const struct model_meta *b)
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
model_equal(const struct cluster_state *left, const struct cluster_state *right)
{
	size_t table;

	for (table = 0; table < ROW_TABLES; table++)
		if (!lists_equal((enum row_table)table, &left->lists[table],
		    &right->lists[table]))
			return false;
	return meta_equal(&left->meta, &right->meta);
}
