/*
 * Measure the failure detector with 2000 nodes, three messages per node and
 * second, and a check of all nodes every half second.  The goal is one percent
 * of a core.
 */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "cluster/suspicion.h"

#define NODES		2000
#define TICK_MS		500
/* Two heartbeats and one report per second. */
#define HEARD		3
#define GOAL_PERCENT	1.0

static double
now_ns(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return (double)now.tv_sec * 1e9 + (double)now.tv_nsec;
}

static void
hear(struct suspicions *suspicions, int64_t now_ms)
{
	int i;

	for (i = 0; i < NODES; i++)
		suspicion_heard(suspicions, i, now_ms - i % TICK_MS);
}

static void
print(const char *name, double value, const char *unit, double ratio)
{
	printf("{\"name\":\"suspicion %s\",\"value\":%.3g,\"unit\":\"%s\","
	    "\"peer\":\"1 %% of a core\",\"ratio\":%.3g}\n", name, value,
	    unit, ratio);
}

int
main(int argc, char **argv)
{
	int ticks = argc > 1 && strcmp(argv[1], "--smoke") == 0 ? 100 : 20000;
	struct suspicions suspicions = { .name = "n0" };
	struct suspicion_decision decision;
	double start, heard_ns = 0, look_ns = 0, percent;
	int64_t now_ms = 0;
	int i;

	for (i = 0; i < NODES; i++)
		if (suspicion_add(&suspicions, "node", now_ms) != i)
			return 1;
	for (i = 0; i < ticks; i++) {
		now_ms += TICK_MS;
		start = now_ns();
		hear(&suspicions, now_ms);
		heard_ns += now_ns() - start;
		start = now_ns();
		while (suspicion_poll(&suspicions, now_ms, &decision))
			continue;
		look_ns += now_ns() - start;
	}
	suspicions_free(&suspicions);
	heard_ns /= (double)ticks * NODES;
	look_ns /= ticks;
	percent = (heard_ns * HEARD * NODES + look_ns * 1000 / TICK_MS) / 1e7;
	print("of 2000 nodes", percent, "% of a core", percent / GOAL_PERCENT);
	print("arrival", heard_ns, "ns",
	    heard_ns * HEARD * NODES / 1e7 / GOAL_PERCENT);
	print("look at 2000 nodes", look_ns / 1000, "us",
	    look_ns * 1000 / TICK_MS / 1e7 / GOAL_PERCENT);
	return 0;
}
