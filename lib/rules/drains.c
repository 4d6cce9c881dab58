#include "rules/drains.h"

#include <string.h>

#include "rules/kind.h"

bool
drain_takes(const struct row_node *node)
{
	return node->drain != DRAIN_NONE && node->drain != DRAIN_WAITING;
}

bool
drain_is_of_zone(const struct row_node *node, const struct row_node *other)
{
	return strcmp(node->name, other->name) == 0 ||
	    (node->zone[0] != '\0' && strcmp(node->zone, other->zone) == 0);
}

bool
drain_must_wait(const struct cluster_state *state, const struct row_node *node)
{
	const struct row_node *other;

	STATE_EACH(other, state, NODE)
		if ((other->drain == DRAIN_RUNNING ||
		    other->drain == DRAIN_LATE) &&
		    other->state != NODE_DOWN &&
		    !drain_is_of_zone(node, other))
			return true;
	return false;
}

/* Order by the start of the wait, then by name. */
static bool
waits_longer(const struct row_node *node, const struct row_node *other)
{
	return node->drain_index != other->drain_index ?
	    node->drain_index < other->drain_index :
	    strcmp(node->name, other->name) < 0;
}

const struct row_node *
drains_first(const struct cluster_state *state, const struct row_node *behind)
{
	const struct row_node *first = NULL, *node;

	STATE_EACH(node, state, NODE)
		if (node->drain == DRAIN_WAITING &&
		    (behind == NULL || waits_longer(behind, node)) &&
		    (first == NULL || waits_longer(node, first)) &&
		    !drain_must_wait(state, node))
			first = node;
	return first;
}

size_t
drains_next(const struct cluster_state *state, const struct row_node *first,
    const char **names, size_t capacity)
{
	const struct row_node *node;
	size_t i, count = 0;

	for (i = 0; first != NULL && count < capacity &&
	    i < state_count(state, ROW_TABLE_NODE); i++) {
		node = state_at(state, ROW_TABLE_NODE, i);
		if (node->drain == DRAIN_WAITING &&
		    drain_is_of_zone(first, node))
			names[count++] = node->name;
	}
	return count;
}

/* Return whether the entry starts a waiting drain, and adds no new one. */
static bool
starts_only_waiting(const struct cluster_state *state,
    const struct entry *entry)
{
	const struct row_node *first = NULL, *node;
	bool starts = false;
	size_t i;

	for (i = 0; i < entry->target_count; i++) {
		node = state_node(state, entry->targets[i]);
		if (node == NULL || node->drain == DRAIN_NONE)
			return false;
		if (first == NULL)
			first = node;
		starts |= node->drain == DRAIN_WAITING &&
		    drain_is_of_zone(first, node);
	}
	return starts && entry_fact(entry, FACT_MOVES_FIRST, NULL) == NULL;
}

const char *
drain_unchecked_last_copy(const struct cluster_state *state,
    const struct entry *entry)
{
	size_t i;

	/* A repeated request changes nothing, and gets its stored result. */
	if (entry->kind != ENTRY_NODE_DRAIN ||
	    entry_argument(entry, ARGUMENT_TYPED) != NULL ||
	    state_request(state, entry->caller.name, entry->request) != NULL ||
	    !starts_only_waiting(state, entry))
		return NULL;
	for (i = 0; i < entry->fact_count; i++)
		if (entry->facts[i].number == FACT_COPIES_ELSEWHERE &&
		    entry->facts[i].value == 0)
			return entry->facts[i].subject;
	return NULL;
}
