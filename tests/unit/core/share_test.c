/*
 * Test how the limits of a key are divided among nodes whose information about
 * each other is delayed.  The shares must never exceed the total.  Each node
 * gets a minimum, and the rest goes to the nodes that use the key.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <drover/rows.h>

#include "core/serving/shares.h"
#include "tests/unit/suite.h"

#define NODES_MAX	9
#define SECONDS		400
#define LATE_S		3	/* maximum propagation delay */

struct state {
	bool	uses;
	double	rate, percent;
};

/* The state of each node at each second, so that others can read it late. */
static struct state past[SECONDS + 1][NODES_MAX];
static int used_s[NODES_MAX];	/* second of first use */
static unsigned int seed;

static int
below(int limit)
{
	return rand_r(&seed) % limit;
}

static void
look_at(int node, int nodes, int second)
{
	struct share_user others[NODES_MAX];
	const struct state *seen, *own = &past[second - 1][node];
	struct share_look look = { .others = others, .nodes = (size_t)nodes,
		.own = { own->rate, own->percent }, .uses = own->uses };
	int other, late;

	for (other = 0; other < nodes; other++) {
		late = 1 + below(LATE_S);
		seen = &past[second > late ? second - late : 0][other];
		if (other != node && seen->uses)
			others[look.other_count++] = (struct share_user){
				seen->rate, seen->percent };
	}
	look.may_raise = own->uses && (second + node) %
	    (SHARE_STEP_MS / 1000) == 0 &&
	    second - used_s[node] > SHARE_SETTLE_MS / 1000;
	past[second][node] = *own;
	past[second][node].percent = share_next(&look);
}

static void
change_use(int node, int second)
{
	struct state *state = &past[second][node];

	if (below(40) != 0)
		return;
	if (!state->uses) {
		state->uses = true;
		used_s[node] = second;
	}
	state->rate = below(3) == 0 ? 0 : below(1000) / 10.0;
}

static double
sum_at(int nodes, int second)
{
	double sum = 0;
	int node;

	for (node = 0; node < nodes; node++) {
		sum += past[second][node].percent;
		CU_ASSERT_TRUE(past[second][node].percent >=
		    SHARE_FLOORS / nodes - 1e-9);
	}
	return sum;
}

static void
shares_never_exceed_limit(void)
{
	int run, nodes, node, second;
	double sum, most = 0;

	for (run = 0; run < 2000; run++) {
		seed = (unsigned int)run;
		nodes = 1 + below(NODES_MAX);
		memset(past, 0, sizeof(past));
		for (node = 0; node < nodes; node++)
			past[0][node].percent = 100.0 / nodes;
		for (second = 1; second <= SECONDS; second++) {
			for (node = 0; node < nodes; node++) {
				look_at(node, nodes, second);
				change_use(node, second);
			}
			sum = sum_at(nodes, second);
			most = sum > most ? sum : most;
		}
	}
	printf("%.3f percent at most ", most);
	CU_ASSERT_TRUE(most <= 100 + 1e-6);
}

static void
sole_user_gets_nearly_whole_limit(void)
{
	struct share_look look = { .nodes = 4, .own = { 5, 25 },
		.uses = true };

	CU_ASSERT_EQUAL(share_next(&look), 25);
	look.may_raise = true;
	CU_ASSERT_DOUBLE_EQUAL(share_next(&look), 85, 1e-9);
	look.uses = false;
	CU_ASSERT_EQUAL(share_next(&look), 25);
	look.nodes = 1;
	CU_ASSERT_EQUAL(share_next(&look), 100);
}

static void
two_nodes_share_in_proportion_to_use(void)
{
	struct share_user a = { 30, 50 }, b = { 10, 50 };
	struct share_look look = { .nodes = 2, .other_count = 1,
		.uses = true, .may_raise = true };
	int step;

	for (step = 0; step < 40; step++) {
		look.own = a;
		look.others = &b;
		a.percent = share_next(&look);
		look.own = b;
		look.others = &a;
		b.percent = share_next(&look);
		CU_ASSERT_TRUE(a.percent + b.percent <= 100 + 1e-9);
	}
	CU_ASSERT_DOUBLE_EQUAL(a.percent, 70, 0.1);
	CU_ASSERT_DOUBLE_EQUAL(b.percent, 30, 0.1);
}

static void
isolated_node_falls_back_to_minimum_share(void)
{
	struct share_look look = { .nodes = 2, .own = { 5, 90 },
		.uses = true, .may_raise = true, .cut_off = true };

	CU_ASSERT_EQUAL(share_next(&look), 10);
}

static void
name_use(struct table_image *usage, const char *node, double requests,
    double share)
{
	struct drover_usage_row row = { .key = "app", .requests = requests,
		.share = share };

	snprintf(row.node, sizeof(row.node), "%s", node);
	CU_ASSERT_EQUAL(table_image_name(usage, node, &row), 0);
}

static double
shown_share(struct table_image *keys)
{
	const struct drover_key_row *row = table_image_row(keys, "app");

	return row == NULL ? -1 : row->share;
}

/*
 * There are three nodes.  At first the key is idle; then n1 (this node) uses
 * it.
 */
static void
tables_show_which_nodes_use_key(void)
{
	struct table_image images[DROVER_TABLES];
	struct table_image *keys = &images[DROVER_TABLE_KEY];
	struct table_image *usage = &images[DROVER_TABLE_USAGE];
	const struct shares_tables tables = { &images[DROVER_TABLE_NODE],
		keys, usage, "n1", false };
	const struct drover_key_row key = { .name = "app" };
	struct shares shares = { .nodes = 0 };
	int second;
	uint32_t i;

	for (i = 0; i < DROVER_TABLES; i++)
		table_image_init(&images[i], i,
		    &segment_core_schema.tables[i]);
	for (i = 1; i <= 3; i++) {
		struct drover_node_row node = { .router = "127.0.0.1:1",
			.state = DROVER_NODE_STATE_UP };

		snprintf(node.name, sizeof(node.name), "n%u", i);
		CU_ASSERT_EQUAL(table_image_name(&images[DROVER_TABLE_NODE],
		    node.name, &node), 0);
	}
	CU_ASSERT_EQUAL(table_image_name(keys, "app", &key), 0);
	shares_step(&shares, &tables, 1000);
	shares_fill_keys(&shares, keys);
	CU_ASSERT_DOUBLE_EQUAL(shown_share(keys), 100.0 / 3, 1e-9);
	for (second = 2; second < 30; second++) {
		name_use(usage, "n1", second * 10, 0);
		shares_step(&shares, &tables, second * 1000);
	}
	shares_fill_keys(&shares, keys);
	CU_ASSERT_DOUBLE_EQUAL(shown_share(keys), 80 + 20.0 / 3, 1e-6);
	shares_fill_usage(&shares, usage);
	CU_ASSERT_DOUBLE_EQUAL(((const struct drover_usage_row *)
	    table_image_row(usage, "n1"))->share, 80 + 20.0 / 3, 1e-6);
	/* n2 now has the same request rate, but still has its minimum share. */
	for (; second < 90; second++) {
		name_use(usage, "n1", second * 10, 0);
		name_use(usage, "n2", second * 10, 20.0 / 3);
		shares_step(&shares, &tables, second * 1000);
	}
	shares_fill_keys(&shares, keys);
	CU_ASSERT_DOUBLE_EQUAL(shown_share(keys), 40 + 20.0 / 3, 0.5);
	shares_free(&shares);
	for (i = 0; i < DROVER_TABLES; i++)
		table_image_free(&images[i]);
}

static const struct suite_test tests[] = {
	{ "tables show which nodes use a key",
	    tables_show_which_nodes_use_key },
	{ "shares never exceed the limit", shares_never_exceed_limit },
	{ "a sole user gets nearly the whole limit",
	    sole_user_gets_nearly_whole_limit },
	{ "two nodes share in proportion to use",
	    two_nodes_share_in_proportion_to_use },
	{ "an isolated node falls back to its minimum share",
	    isolated_node_falls_back_to_minimum_share },
};

SUITE_MAIN("share", tests)
