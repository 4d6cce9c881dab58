/*
 * A group starts with peers, which are similar faults that began at about the
 * same time.  It then absorbs their effects.  The tests use only values that
 * remain when a fault ends, so a group keeps its members while it recovers.
 */
#include "rules/fault_group.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <drover/enums.h>

#include "detect/fault.h"
#include "lib/time_scale.h"
#include "lib/util.h"
#include "rules/absence.h"
#include "rules/correlate.h"

/* The longest gap between peers that have only their class in common. */
#define ALIKE_MS	policy_time(120000)
/* The longest gap within one zone, or between backends of the same name. */
#define SPREAD_MS	policy_time(300000)
/* Effects start within this time of an outage, or of a node's return. */
#define AFTERMATH_MS	policy_time(120000)

/* One confirmed fault.  Entries are sorted by ID, and form disjoint sets. */
struct fault_group_entry {
	const struct row_fault	*fault;
	enum fault_family	 family;
	const char		*zone;
	/* The root of a set is its entry with the lowest ID. */
	struct fault_group_entry *parent;
	size_t			 size;	/* of the set; only in its root */
	struct fault_group	*group;
};

typedef bool	entry_test(struct fault_group_entry *,
		    struct fault_group_entry *);

enum fault_family
fault_group_family(int64_t class)
{
#define FAULT(...)
#define FAULT_FAMILY(NAME, FAMILY)					\
	if (class == FAULT_##NAME)					\
		return FAULT_FAMILY_##FAMILY;
#include <drover/tables/faults.def>
#undef FAULT
	return FAULT_FAMILY_OTHER;
}

static struct fault_group_entry *
find_root(struct fault_group_entry *entry)
{
	while (entry->parent != entry) {
		entry->parent = entry->parent->parent;
		entry = entry->parent;
	}
	return entry;
}

static bool
is_grouped(struct fault_group_entry *entry)
{
	return find_root(entry)->size > 1;
}

/*
 * Return the time between the starts of two faults.  The time at which a fault
 * was first logged counts as a start too, so that a member stays in its group
 * if it recurs, or if it began while there was no leader.
 */
static int64_t
get_gap_ms(const struct row_fault *a, const struct row_fault *b)
{
	int64_t since_ms = llabs(a->since_ms - b->since_ms);
	int64_t first_ms = llabs(a->first_ms - b->first_ms);

	return MIN(since_ms, first_ms);
}

/* Return true if "later" began at most slack_ms after "fault" had ended. */
static bool
lasts_until(const struct row_fault *fault, const struct row_fault *later,
    int64_t slack_ms)
{
	return fault->end_ms == 0 ||
	    later->since_ms <= fault->end_ms + slack_ms;
}

static bool
overlap(const struct row_fault *a, const struct row_fault *b)
{
	return lasts_until(a, b, 0) && lasts_until(b, a, 0);
}

/* Return the last part of a name such as "n1/ollama" or "peer/n2", or "". */
static const char *
get_suffix(const char *name)
{
	const char *slash = strchr(name, '/');

	return slash == NULL ? "" : slash + 1;
}

static bool
have_same_backend(const struct row_fault *a, const struct row_fault *b)
{
	return strcmp(get_suffix(a->target), get_suffix(b->target)) == 0;
}

/* The device of some classes, such as check.critical, says what is wrong. */
static bool
have_similar_device(const struct row_fault *a, const struct row_fault *b)
{
	return strcmp(a->device, b->device) == 0 ||
	    (strncmp(a->device, "gpu/", 4) == 0 &&
	    strncmp(b->device, "gpu/", 4) == 0);
}

/*
 * Check whether two faults probably have one cause.  The more they have in
 * common, such as a zone or a backend's name, the further apart they may begin.
 */
static bool
are_peers(struct fault_group_entry *left, struct fault_group_entry *right)
{
	const struct row_fault *a = left->fault, *b = right->fault;
	int64_t gap_ms = get_gap_ms(a, b);
	bool simultaneous = gap_ms <= CORRELATE_WINDOW_MS;

	if (left->family != right->family || !overlap(a, b))
		return false;
	/* One node that is first isolated and then down is not a group. */
	if (left->family == FAULT_FAMILY_ABSENCE)
		return strcmp(a->node, b->node) != 0 && (simultaneous ||
		    (strcmp(left->zone, right->zone) == 0 && gap_ms <=
		    (left->zone[0] != '\0' ? SPREAD_MS : ALIKE_MS)));
	/* Each model.unavailable belongs with its own cause. */
	if (a->class != b->class || a->class == FAULT_MODEL_UNAVAILABLE)
		return false;
	/* The models of a server that has lost its GPU load one by one. */
	if (a->class == FAULT_MODEL_OFFGPU && strcmp(a->target, b->target) == 0)
		return gap_ms <= SPREAD_MS;
	if (simultaneous && left->family != FAULT_FAMILY_OTHER)
		return true;
	return have_similar_device(a, b) && (simultaneous ||
	    (have_same_backend(a, b) && gap_ms <=
	    (left->family == FAULT_FAMILY_SERVER ? SPREAD_MS : ALIKE_MS)));
}

/* Return true if a node's absence, or its return, explains the other fault. */
static bool
follows_absence(const struct fault_group_entry *absence,
    const struct fault_group_entry *other)
{
	const struct row_fault *root = absence->fault, *fault = other->fault;
	const char *node = fault->class == FAULT_PEER_UNREACHABLE ?
	    get_suffix(fault->device) : fault->node;

	return absence->family == FAULT_FAMILY_ABSENCE &&
	    other->family != FAULT_FAMILY_OTHER &&
	    fault->since_ms >= root->since_ms - CORRELATE_WINDOW_MS &&
	    lasts_until(root, fault, AFTERMATH_MS) &&
	    strcmp(root->node, node) == 0;
}

static bool
is_outage(const struct fault_group_entry *entry)
{
	return entry->family == FAULT_FAMILY_ABSENCE ||
	    entry->family == FAULT_FAMILY_SERVER;
}

/* Return true if the group of "member" explains the other fault. */
static bool
absorbs(struct fault_group_entry *member, struct fault_group_entry *other)
{
	const struct row_fault *a = member->fault, *b = other->fault;

	if (follows_absence(member, other))
		return is_grouped(member) || is_grouped(other);
	if (!is_grouped(member) || !overlap(a, b))
		return false;
	if (b->since_ms >= a->since_ms - CORRELATE_WINDOW_MS &&
	    correlate_can_cause(a, b))
		return true;
	if (!is_outage(member))
		return false;
	if (other->family == FAULT_FAMILY_EFFECT)
		return b->class != FAULT_MODEL_UNAVAILABLE &&
		    b->since_ms >= a->since_ms - CORRELATE_WINDOW_MS &&
		    b->since_ms <= a->since_ms + AFTERMATH_MS;
	if (!is_outage(other) || get_gap_ms(a, b) > CORRELATE_WINDOW_MS)
		return false;
	/*
	 * A power cut leaves both nodes and servers down, and a bad change may
	 * crash most servers and hang one.  Other single faults stay separate.
	 */
	return is_grouped(other) || (member->family == FAULT_FAMILY_SERVER &&
	    other->family == FAULT_FAMILY_SERVER && have_same_backend(a, b));
}

static bool
either_absorbs(struct fault_group_entry *a, struct fault_group_entry *b)
{
	return absorbs(a, b) || absorbs(b, a);
}

/* Merge the sets of all related pairs.  "order" is sorted by start time. */
static void
merge_sets(struct fault_group_entry **order, size_t count,
    entry_test *are_related)
{
	int64_t slack_ms = AFTERMATH_MS;
	struct fault_group_entry *a, *b, *low, *high;

	for (size_t i = 0; i < count; i++)
		for (size_t j = i + 1; j < count && lasts_until(order[i]->fault,
		    order[j]->fault, slack_ms); j++) {
			a = find_root(order[i]);
			b = find_root(order[j]);
			if (a == b || !are_related(order[i], order[j]))
				continue;
			low = a < b ? a : b;
			high = a < b ? b : a;
			high->parent = low;
			low->size += high->size;
		}
}

static int
compare_starts(const void *left, const void *right)
{
	const struct fault_group_entry *const *a = left, *const *b = right;

	if ((*a)->fault->since_ms != (*b)->fault->since_ms)
		return (*a)->fault->since_ms < (*b)->fault->since_ms ? -1 : 1;
	return (*a > *b) - (*a < *b);
}

/* Add the fault, unless it is unconfirmed, planned, past or informational. */
static void
add_entry(struct fault_groups *groups, const struct cluster_state *state,
    const struct row_fault *fault)
{
	const struct fault_kind *kind =
	    fault_kind_find((unsigned int)fault->class);
	struct fault_group_entry *entry = &groups->entries[groups->entry_count];
	const struct row_node *node;

	if (fault->open_ms == 0 || absence_was_planned(fault) || kind == NULL ||
	    kind->severity == DROVER_SEVERITY_INFO ||
	    fault_kind_is_boot(fault->class))
		return;
	node = absence_is_class(fault->class) ?
	    state_node(state, fault->node) : NULL;
	*entry = (struct fault_group_entry){ .fault = fault, .parent = entry,
		.family = fault_group_family(fault->class), .size = 1,
		.zone = node == NULL ? "" : node->zone };
	groups->entry_count++;
}

static void
list_groups(struct fault_groups *groups)
{
	struct fault_group_entry *entry, *root;
	size_t used = 0;

	for (size_t i = 0; i < groups->entry_count; i++) {
		entry = &groups->entries[i];
		root = find_root(entry);
		if (root->size < 2)
			continue;
		if (root->group == NULL) {
			root->group = &groups->list[groups->count++];
			root->group->id = root->fault->id;
			root->group->members = groups->members + used;
			used += root->size;
		}
		entry->group = root->group;
		entry->group->members[entry->group->count++] = entry->fault;
	}
}

int
fault_groups_build(struct fault_groups *groups,
    const struct cluster_state *state)
{
	size_t limit = state_count(state, ROW_TABLE_FAULT) + 1;
	struct fault_group_entry **order = calloc(limit, sizeof(void *));
	const struct row_fault *fault;

	*groups = (struct fault_groups){
		.list = calloc(limit, sizeof(*groups->list)),
		.members = calloc(limit, sizeof(void *)),
		.entries = calloc(limit, sizeof(*groups->entries)) };
	if (order == NULL || groups->list == NULL || groups->members == NULL ||
	    groups->entries == NULL) {
		free(order);
		return -ENOMEM;
	}
	STATE_EACH(fault, state, FAULT)
		add_entry(groups, state, fault);
	for (size_t i = 0; i < groups->entry_count; i++)
		order[i] = &groups->entries[i];
	qsort(order, groups->entry_count, sizeof(void *), compare_starts);
	merge_sets(order, groups->entry_count, are_peers);
	/* The second pass finds the effects of what the first has absorbed. */
	merge_sets(order, groups->entry_count, either_absorbs);
	merge_sets(order, groups->entry_count, either_absorbs);
	list_groups(groups);
	free(order);
	return 0;
}

const struct fault_group *
fault_groups_find(const struct fault_groups *groups, int64_t fault)
{
	size_t first = 0, last = groups->entry_count, middle;

	while (first < last) {
		middle = first + (last - first) / 2;
		if (groups->entries[middle].fault->id == fault)
			return groups->entries[middle].group;
		if (groups->entries[middle].fault->id < fault)
			first = middle + 1;
		else
			last = middle;
	}
	return NULL;
}

void
fault_groups_free(struct fault_groups *groups)
{
	free(groups->list);
	free(groups->members);
	free(groups->entries);
	*groups = (struct fault_groups){ .list = NULL };
}
