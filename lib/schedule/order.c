#include <stdbool.h>
#include <stddef.h>

#include "lib/hash.h"
#include "schedule/order.h"

static bool
is_at_most(const struct order_node *node, uint64_t group, int64_t time_ms)
{
	return node->group != group ? node->group < group :
	    node->time_ms <= time_ms;
}

struct order_node *
order_find(const struct ordering *order, uint64_t group, int64_t time_ms)
{
	struct order_node *node = order->root, *found = NULL;

	if (node == NULL || !is_at_most(order->first, group, time_ms))
		return NULL;
	if (is_at_most(order->last, group, time_ms))
		return order->last;
	while (node != NULL) {
		if (is_at_most(node, group, time_ms))
			found = node;
		node = node->child[node == found];
	}
	return found;
}

struct order_node *
order_first_of(const struct ordering *order, uint64_t group)
{
	struct order_node *before = order_find(order, group, INT64_MIN);

	return before != NULL ? before->next : order->first;
}

/* Return the pointer through which the tree reaches a node. */
static struct order_node **
link_to(struct ordering *order, const struct order_node *node)
{
	return node->parent == NULL ? &order->root :
	    &node->parent->child[node->parent->child[1] == node];
}

static void
set_child(struct order_node *parent, int side, struct order_node *child)
{
	parent->child[side] = child;
	if (child != NULL)
		child->parent = parent;
}

static void
rotate_up(struct ordering *order, struct order_node *node)
{
	struct order_node *parent = node->parent;
	int side = parent->child[1] == node;

	*link_to(order, parent) = node;
	node->parent = parent->parent;
	set_child(parent, side, node->child[!side]);
	set_child(node, !side, parent);
}

/* Make two nodes neighbours.  NULL stands for an end of the list. */
static void
join_nodes(struct ordering *order, struct order_node *before,
    struct order_node *after)
{
	if (before != NULL)
		before->next = after;
	else
		order->first = after;
	if (after != NULL)
		after->previous = before;
	else
		order->last = before;
}

void
order_insert(struct ordering *order, struct order_node *node, uint64_t group,
    int64_t time_ms)
{
	struct order_node *before = order_find(order, group, time_ms);
	struct order_node *after = before != NULL ? before->next : order->first;

	*node = (struct order_node){
		.group = group, .time_ms = time_ms,
		.priority = random_draw(&order->seed)
	};
	join_nodes(order, before, node);
	join_nodes(order, node, after);
	/* Of two neighbours, one has no child on the side of the other. */
	if (before != NULL && before->child[1] == NULL)
		set_child(before, 1, node);
	else if (after != NULL)
		set_child(after, 0, node);
	else
		order->root = node;
	while (node->parent != NULL && node->parent->priority < node->priority)
		rotate_up(order, node);
}

void
order_remove(struct ordering *order, struct order_node *node)
{
	struct order_node *child;

	while (node->child[0] != NULL && node->child[1] != NULL)
		rotate_up(order, node->child[node->child[1]->priority >
		    node->child[0]->priority]);
	child = node->child[node->child[0] == NULL];
	*link_to(order, node) = child;
	if (child != NULL)
		child->parent = node->parent;
	join_nodes(order, node->previous, node->next);
}

void
order_replace(struct ordering *order, struct order_node *old,
    struct order_node *node)
{
	*node = *old;
	*link_to(order, old) = node;
	set_child(node, 0, old->child[0]);
	set_child(node, 1, old->child[1]);
	join_nodes(order, old->previous, node);
	join_nodes(order, node, old->next);
}
