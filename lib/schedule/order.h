/*
 * A sorted list whose nodes the caller embeds in its own structures.  A treap
 * (Seidel and Aragon 1996) finds the place for a new node in logarithmic time.
 * Appending, removing and stepping take constant expected time.
 */
#ifndef DROVER_SCHEDULE_ORDER_H
#define DROVER_SCHEDULE_ORDER_H

#include <stdint.h>

struct order_node {
	struct order_node	*next, *previous;
	struct order_node	*parent, *child[2];
	uint64_t		 group;		/* compared before the time */
	int64_t			 time_ms;
	uint64_t		 priority;
};

/* A zeroed structure is an empty list. */
struct ordering {
	struct order_node	*first, *last, *root;
	uint64_t		 seed;
};

/* Insert a node after all those whose key is lower or equal. */
void	order_insert(struct ordering *order, struct order_node *node,
	    uint64_t group, int64_t time_ms);
void	order_remove(struct ordering *order, struct order_node *node);
/* Put a node that is in no list in the place of another, with the same key. */
void	order_replace(struct ordering *order, struct order_node *old,
	    struct order_node *node);
/* Return the last node whose key is lower or equal, or NULL. */
struct order_node *order_find(const struct ordering *order, uint64_t group,
	    int64_t time_ms);
/* Return the first node of a group, which must not be empty. */
struct order_node *order_first_of(const struct ordering *order, uint64_t group);

#endif
