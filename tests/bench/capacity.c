/*
 * Measure the cost of a seven-day forecast for different numbers of nodes.
 * The nodes have no GPU and share one twelve-week file, which is therefore
 * cached.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "lib/clock.h"
#include "tests/unit/capacity/recorded.h"

#define NODES_MAX	500

static struct outlook_node nodes[NODES_MAX];

static int
measure(const char *directory, size_t count)
{
	struct outlook *outlook;
	char path[128];
	int64_t begin;
	size_t i;

	for (i = 1; i < count; i++) {
		nodes[i] = nodes[0];
		snprintf(nodes[i].name, sizeof(nodes[i].name), "n%zu", i);
		snprintf(path, sizeof(path), "%s/n%zu", directory, i);
		if (access(path, F_OK) != 0 && symlink("n0", path) != 0)
			return -1;
	}
	begin = clock_ns(CLOCK_THREAD_CPUTIME_ID);
	if (outlook_make(&(struct outlook_query){ directory, nodes, count, true,
	    RECORDED_NOW_S, SEASON_WEEK }, &outlook) != 0)
		return -1;
	printf("{\"name\":\"capacity of %zu nodes\",\"value\":%.3g,"
	    "\"unit\":\"ms a node\",\"peer\":null,\"ratio\":null}\n", count,
	    (double)(clock_ns(CLOCK_THREAD_CPUTIME_ID) - begin) / 1e6 /
	    (double)count);
	outlook_free(outlook);
	return 0;
}

int
main(int argc, char **argv)
{
	bool smoke = argc > 1 && strcmp(argv[1], "--smoke") == 0;
	char directory[] = "/tmp/bench-capacity.XXXXXX", command[64];
	size_t count;
	int error;

	if (mkdtemp(directory) == NULL) {
		perror(directory);
		return 1;
	}
	error = recorded_write(directory, &(struct recorded){ "n0",
	    smoke ? 4 : 84, 0, 3, 0.01, 60, 0.3 }, &nodes[0]);
	for (count = 5; error == 0 && count <= (smoke ? 5 : NODES_MAX);
	    count *= 10)
		error = measure(directory, count);
	snprintf(command, sizeof(command), "rm -rf %s", directory);
	return system(command) != 0 || error != 0;
}
