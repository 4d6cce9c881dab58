#include "core/serving/shares.h"
#include "lib/str.h"

#include <stdlib.h>
#include <string.h>

#include <drover/rows.h>

/* Weight of the latest sample in the moving average. */
#define NEW_SHARE	0.1
/* Below this many requests per step, a node counts as idle for the key. */
#define RATE_MIN	0.01

/* A row of the usage table, valid for one step. */
struct use {
	const struct drover_usage_row	*row;
	double				 rate;
};

void
shares_free(struct shares *shares)
{
	free(shares->uses);
	free(shares->keys);
	memset(shares, 0, sizeof(*shares));
}

static int
compare_uses(const void *left, const void *right)
{
	const struct use *a = left, *b = right;

	return strcmp(a->row->key, b->row->key);
}

static int
compare_keys(const void *left, const void *right)
{
	const struct shares_key *a = left, *b = right;

	return strcmp(a->name, b->name);
}

static const struct shares_key *
find_key(const struct shares *shares, const char *name)
{
	struct shares_key key;

	if (shares->key_count == 0 ||
	    str_copy(key.name, sizeof(key.name), name) != 0)
		return NULL;
	return bsearch(&key, shares->keys, shares->key_count, sizeof(key),
	    compare_keys);
}

/* Include drained nodes, whose routers may still have clients. */
static size_t
count_routers(const struct shares_tables *tables)
{
	const struct drover_node_row *row;
	size_t count = 0;

	TABLE_IMAGE_EACH(row, tables->nodes)
		count += row->here || (row->router[0] != '\0' &&
		    row->state != DROVER_NODE_STATE_ASLEEP &&
		    !row->agentless && row->state != DROVER_NODE_STATE_DOWN);
	return count == 0 ? 1 : count;
}

static double
update_rate(struct shares_use *use, uint32_t filled, double requests)
{
	if (use->filled != filled || requests < use->requests)
		*use = (struct shares_use){ .filled = filled,
			.requests = requests };
	use->rate += NEW_SHARE * (requests - use->requests - use->rate);
	use->requests = requests;
	return use->rate;
}

/* Return the usage rows sorted by key, or NULL if out of memory. */
static struct use *
list_uses(struct shares *shares, const struct table_image *usage, size_t *count)
{
	struct shares_use *more;
	struct use *uses;
	size_t slot;

	*count = 0;
	if (usage->slots > shares->use_count) {
		more = realloc(shares->uses, usage->slots * sizeof(*more));
		if (more == NULL)
			return NULL;
		memset(more + shares->use_count, 0,
		    (usage->slots - shares->use_count) * sizeof(*more));
		shares->uses = more;
		shares->use_count = usage->slots;
	}
	uses = calloc(usage->slots + 1, sizeof(*uses));
	for (slot = 0; uses != NULL && slot < usage->slots; slot++) {
		const struct table_image_row *row = &usage->rows[slot];
		struct use *use = &uses[*count];

		use->row = (const void *)row->row;
		if (use->row == NULL)
			continue;
		use->rate = update_rate(&shares->uses[slot], row->filled,
		    use->row->requests);
		(*count)++;
	}
	if (*count > 1)
		qsort(uses, *count, sizeof(*uses), compare_uses);
	return uses;
}

/* Update the share of one key.  "others" is scratch space for count users. */
static void
step_key(struct shares_key *key, const struct use *uses, size_t count,
    struct share_user *others, const struct shares_tables *tables,
    size_t nodes, int64_t now_ms)
{
	struct share_look look = { .others = others, .nodes = nodes,
		.own = { 0, key->percent }, .cut_off = tables->cut_off };
	double before = key->percent;
	size_t i;

	for (i = 0; i < count; i++) {
		if (uses[i].rate < RATE_MIN)
			continue;
		if (strcmp(uses[i].row->node, tables->node) == 0) {
			look.uses = true;
			look.own.rate = uses[i].rate;
		} else if (look.other_count + 1 < nodes) {
			others[look.other_count++] = (struct share_user){
				uses[i].rate, uses[i].row->share };
		}
	}
	if (!look.uses)
		key->used_ms = -1;
	else if (key->used_ms < 0)
		key->used_ms = now_ms;
	look.may_raise = look.uses &&
	    now_ms - key->used_ms > SHARE_SETTLE_MS &&
	    now_ms - key->raised_ms >= SHARE_STEP_MS;
	key->percent = share_next(&look);
	if (key->percent > before)
		key->raised_ms = now_ms;
}

/* Rebuild the list of keys, preserving the state of those already known. */
static bool
list_keys(struct shares *shares, const struct table_image *keys)
{
	struct shares_key *list = calloc(keys->slots + 1, sizeof(*list));
	const struct drover_key_row *row;
	const struct shares_key *known;
	size_t count = 0;

	if (list == NULL)
		return false;
	TABLE_IMAGE_EACH(row, keys) {
		known = find_key(shares, row->name);
		if (known != NULL) {
			list[count++] = *known;
			continue;
		}
		memcpy(list[count].name, row->name, sizeof(row->name));
		list[count].percent = 100 / (double)shares->nodes;
		list[count++].used_ms = -1;
	}
	if (count > 1)
		qsort(list, count, sizeof(*list), compare_keys);
	free(shares->keys);
	shares->keys = list;
	shares->key_count = count;
	return true;
}

void
shares_step(struct shares *shares, const struct shares_tables *tables,
    int64_t now_ms)
{
	size_t count, first = 0, last, i;
	struct share_user *others;
	struct use *uses;

	shares->nodes = count_routers(tables);
	if (!list_keys(shares, tables->keys) || shares->key_count == 0)
		return;
	uses = list_uses(shares, tables->usage, &count);
	others = calloc(count + 1, sizeof(*others));
	for (i = 0; uses != NULL && others != NULL &&
	    i < shares->key_count; i++) {
		while (first < count && strcmp(uses[first].row->key,
		    shares->keys[i].name) < 0)
			first++;
		last = first;
		while (last < count && strcmp(uses[last].row->key,
		    shares->keys[i].name) == 0)
			last++;
		step_key(&shares->keys[i], uses + first, last - first,
		    others, tables, shares->nodes, now_ms);
		first = last;
	}
	free(others);
	free(uses);
}

void
shares_fill_keys(const struct shares *shares, struct table_image *keys)
{
	const struct shares_key *key;
	struct drover_key_row *row;

	TABLE_IMAGE_EACH(row, keys) {
		key = find_key(shares, row->name);
		/* A key that was just created gets an equal share. */
		row->share = key != NULL ? key->percent :
		    100 / (double)(shares->nodes == 0 ? 1 : shares->nodes);
	}
}

void
shares_fill_usage(const struct shares *shares, struct table_image *usage)
{
	const struct shares_key *key;
	struct drover_usage_row *row;

	TABLE_IMAGE_EACH(row, usage) {
		key = find_key(shares, row->key);
		if (key != NULL)
			row->share = key->percent;
	}
}

/* Return the share that no node claims, according to their reports. */
static double
unclaimed_share(const struct share_look *look, double floor)
{
	double left = 100 - look->own.percent -
	    floor * (double)(look->nodes - look->other_count - 1);
	size_t i;

	for (i = 0; i < look->other_count; i++)
		left -= look->others[i].percent;
	return left;
}

static double
share_of_user(const struct share_look *look, double floor)
{
	double users = (double)look->other_count + 1, rates = look->own.rate;
	double target, more;
	size_t i;

	for (i = 0; i < look->other_count; i++)
		rates += look->others[i].rate;
	target = floor + (100 - SHARE_FLOORS) *
	    (rates > 0 ? look->own.rate / rates : 1 / users);
	if (target <= look->own.percent)
		return target;
	more = unclaimed_share(look, floor) / users;
	if (!look->may_raise || more <= 0)
		return look->own.percent;
	more += look->own.percent;
	return more < target ? more : target;
}

double
share_next(const struct share_look *look)
{
	double nodes = (double)look->nodes, floor = SHARE_FLOORS / nodes;

	if (look->nodes <= 1 && !look->cut_off)
		return 100;
	if (look->cut_off)
		return floor < look->own.percent ? floor : look->own.percent;
	if (look->uses)
		return share_of_user(look, floor);
	return look->other_count > 0 ? floor : 100 / nodes;
}
