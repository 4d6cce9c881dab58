/*
 * Measure the console's work per second for a cluster of 2000 nodes: updating
 * its values and drawing a screen.  The goal is one percent of a core.
 */
#include <locale.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "input/input.h"
#include "lib/clock.h"
#include "tests/unit/ui/cluster.h"

#define NODES		2000
#define GOAL_MS		10.0	/* per second */

static double
now_ms(void)
{
	return (double)clock_ns(CLOCK_PROCESS_CPUTIME_ID) / 1e6;
}

static void
print(const char *name, double value)
{
	printf("{\"name\":\"console of 2000 nodes, %s\",\"value\":%.3g,"
	    "\"unit\":\"ms\",\"peer\":\"1 %% of a core\",\"ratio\":%.3g}\n",
	    name, value, value / GOAL_MS);
}

int
main(int argc, char **argv)
{
	static const char *const screens[][2] = {
		{"overview", "overview"},
		{"as it opens", "nodes"}, {"by tokens", "sort tokens down"},
		{"filtered", "filter node19"}, {"a node", "node node1234"},
		{"members", "consensus"}, {"models", "models"},
		{"a model", "model llama3:70b"}, {"requests", "requests"},
	};
	int ticks = argc > 1 && strcmp(argv[1], "--smoke") == 0 ? 5 : 200;
	double start, took_ms = 0, drew_ms;
	struct stage stage;
	size_t screen;
	int i;

	setlocale(LC_CTYPE, "C.UTF-8");
	cluster_open_large(&stage, NODES);
	for (screen = 0; screen < sizeof(screens) / sizeof(screens[0]);
	    screen++) {
		command_run(&stage.ui, screens[screen][1]);
		for (drew_ms = 0, i = 0; i < ticks; i++) {
			start = now_ms();
			cluster_go_on(&stage);
			took_ms += now_ms() - start;
			start = now_ms();
			stage_draw(&stage);
			drew_ms += now_ms() - start;
		}
		print(screens[screen][0], drew_ms / ticks);
	}
	print("new values", took_ms / ticks / (double)screen);
	stage_close(&stage);
	return 0;
}
