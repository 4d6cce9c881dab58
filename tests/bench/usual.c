/*
 * Measure the CPU time and memory of the anomaly baseline for one metric of an
 * idle node.  The goals are 1 us and 4 KB.
 */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "tests/unit/detect/usual_node.h"

#define ROWS		1440
#define GOAL_NS		1000

static double
used_ns(void)
{
	struct timespec now;

	clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
	return (double)now.tv_sec * 1e9 + (double)now.tv_nsec;
}

static void
print(const char *name, double value, const char *unit, double goal)
{
	printf("{\"name\":\"usual: %s\",\"value\":%.1f,\"unit\":\"%s\","
	    "\"peer\":\"goal\",\"ratio\":%.3f}\n", name, value, unit,
	    value / goal);
}

/* Return the time per metric and row, excluding the generation of the rows. */
static double
step_ns(struct made_node *node, int64_t step_ms, int rounds)
{
	static double rows[ROWS][NODE_METRICS];
	double sum = 0;

	for (int round = 0; round < rounds; round++) {
		int64_t time_ms = node->time_ms;

		for (size_t i = 0; i < ROWS; i++) {
			made_row(node, step_ms);
			memcpy(rows[i], node->row, sizeof(rows[i]));
		}
		sum -= used_ns();
		for (size_t i = 0; i < ROWS; i++)
			usual_step(node->usual, time_ms += step_ms, rows[i],
			    &node->verdict);
		sum += used_ns();
	}
	return sum / rounds / ROWS / NODE_METRICS;
}

int
main(int argc, char **argv)
{
	int rounds = argc > 1 && strcmp(argv[1], "--smoke") == 0 ? 1 : 30;
	static struct made_node node;

	made_begin(&node, NODE_METRICS, 1);
	node.idle = true;
	made_run(&node, DAY_MS, MINUTE_MS);
	print("a metric, a row each minute",
	    step_ns(&node, MINUTE_MS, rounds), "ns", GOAL_NS);
	print("a metric, a row each second", step_ns(&node, 1000, rounds), "ns",
	    GOAL_NS);
	print("a metric in memory", (double)usual_bytes(node.usual) /
	    NODE_METRICS, "bytes", USUAL_METRIC_BYTES_MAX);
	print("a metric saved", (double)usual_save(node.usual, NULL, 0) /
	    NODE_METRICS, "bytes", USUAL_METRIC_BYTES_MAX);
	usual_free(node.usual);
	return 0;
}
