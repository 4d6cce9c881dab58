/*
 * Measure the console's work per second for a large cluster: updating its
 * values, drawing a screen, and the bytes that the terminal receives.  The goal
 * is one percent of a core.
 *
 * Usage: bench-screens [--smoke | NODES]
 */
#include <locale.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "draw/term.h"
#include "input/input.h"
#include "lib/clock.h"
#include "lib/util.h"
#include "tests/unit/ui/cluster.h"

#define GOAL_MS		10.0	/* per second */
#define MODEM_BYTES	7000.0	/* per second, at 56 kbit/s */

static int nodes = 2000, ticks = 200;
static struct stage stage;
static struct term *term;
static int ends[2];
static double updating_ms;

static double
now_ms(void)
{
	return (double)clock_ns(CLOCK_PROCESS_CPUTIME_ID) / 1e6;
}

static void
print(const char *name, double value, const char *unit, const char *peer,
    double peer_value)
{
	printf("{\"name\":\"console of %d nodes, %s\",\"value\":%.3g,"
	    "\"unit\":\"%s\",\"peer\":\"%s\",\"ratio\":%.3g}\n",
	    nodes, name, value, unit, peer, value / peer_value);
}

/* Return the number of bytes that the terminal receives for the stage. */
static size_t
send_frame(void)
{
	char bytes[65536];
	size_t total = 0;
	ssize_t length;

	(void)term_draw(term, &stage.grid, -1);
	while ((length = recv(ends[1], bytes, sizeof(bytes),
	    MSG_DONTWAIT)) > 0) {
		total += (size_t)length;
		(void)term_flush(term);
	}
	return total;
}

static void
measure_screen(const char *name, const char *command)
{
	double start_ms, drawing_ms = 0;
	size_t bytes = 0;

	command_run(&stage.ui, command);
	stage_draw(&stage);
	(void)send_frame();
	for (int i = 0; i < ticks; i++) {
		start_ms = now_ms();
		cluster_go_on(&stage);
		updating_ms += now_ms() - start_ms;
		start_ms = now_ms();
		stage_draw(&stage);
		drawing_ms += now_ms() - start_ms;
		bytes += send_frame();
	}
	print(name, drawing_ms / ticks, "ms", "1 % of a core", GOAL_MS);
	print(name, (double)bytes / ticks, "B", "a modem", MODEM_BYTES);
}

int
main(int argc, char **argv)
{
	static const char *const screens[][2] = {
		{"overview", "overview"},
		{"as it opens", "nodes"}, {"by tokens", "sort tokens down"},
		{"filtered", "filter node00"}, {"a node", "node node0042"},
		{"members", "consensus"}, {"models", "models"},
		{"a model", "model llama3:70b"}, {"requests", "requests"},
		{"faults", "faults"}, {"events", "events"},
		{"history", "history"}, {"problems", "problems"},
	};
	const size_t count = ARRAY_SIZE(screens);

	if (argc > 1 && strcmp(argv[1], "--smoke") == 0)
		ticks = 5;
	else if (argc > 1)
		nodes = (int)strtol(argv[1], NULL, 10);
	setlocale(LC_CTYPE, "C.UTF-8");
	if (socketpair(AF_UNIX, SOCK_STREAM, 0, ends) != 0 ||
	    term_open(&term, ends[0], "xterm-256color") != 0)
		return 1;
	cluster_open_large(&stage, nodes);
	term_resize(term, stage.ui.width, stage.ui.height);
	for (size_t i = 0; i < count; i++)
		measure_screen(screens[i][0], screens[i][1]);
	print("new values", updating_ms / ticks / (double)count, "ms",
	    "1 % of a core", GOAL_MS);
	term_close(term);
	close(ends[0]);
	close(ends[1]);
	stage_close(&stage);
	return 0;
}
