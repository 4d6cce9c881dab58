#include "lib/hash.h"
#include "schedule/order.h"
#include "tests/unit/suite.h"

#define NODES	500

static void
check_order(const struct ordering *order, size_t count)
{
	const struct order_node *node, *above, *previous = NULL;
	unsigned int depth;

	for (node = order->first; node != NULL; node = node->next, count--) {
		CU_ASSERT_PTR_EQUAL_FATAL(node->previous, previous);
		CU_ASSERT(previous == NULL || previous->group < node->group ||
		    (previous->group == node->group &&
		    previous->time_ms < node->time_ms));
		CU_ASSERT_PTR_EQUAL(order_find(order, node->group,
		    node->time_ms), node);
		for (depth = 0, above = node; above != NULL; depth++)
			above = above->parent;
		CU_ASSERT(depth < 30);
		previous = node;
	}
	CU_ASSERT_PTR_EQUAL(order->last, previous);
	CU_ASSERT_EQUAL(count, 0);
}

/* The times ascend, which would turn an unbalanced tree into a list. */
static void
stays_sorted_and_shallow(void)
{
	static struct order_node nodes[NODES];
	static unsigned char listed[NODES];
	struct ordering order = { 0 };
	uint64_t seed = 1;
	size_t count = 0, one, other;
	int64_t step;

	for (step = 0; step < 20000; step++) {
		one = random_draw(&seed) % NODES;
		other = random_draw(&seed) % NODES;
		if (!listed[one]) {
			order_insert(&order, &nodes[one], other % 3, step);
			count++;
		} else if (!listed[other]) {
			order_replace(&order, &nodes[one], &nodes[other]);
			listed[other] = 1;
		} else {
			order_remove(&order, &nodes[one]);
			count--;
		}
		listed[one] = !listed[one];
		if (step % 100 == 0)
			check_order(&order, count);
	}
}

static const struct suite_test tests[] = {
	{ "the list stays sorted and the tree shallow",
	    stays_sorted_and_shallow },
};

SUITE_MAIN("schedule order", tests)
