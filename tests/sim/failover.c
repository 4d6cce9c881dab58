/*
 * Measure in simulated time how long three voters have no leader after theirs
 * dies, and compare the median with the election timeout.
 */
#include <stdio.h>
#include <stdlib.h>

#include "tests/sim/server.h"
#include "tests/sim/world.h"

#define VOTERS		3
#define SEEDS		201
#define TIMEOUT_MS	1000
#define SETTLE_MS	5000
#define NEVER_MS	60000

/* Return the leader, or -1 if there is none. */
static int
leader(void)
{
	int i;

	for (i = 0; i < VOTERS; i++)
		if (server_leads(i))
			return i;
	return -1;
}

static void
run_until_led(int64_t at_least_ms)
{
	while ((leader() == -1 || world_ms() < at_least_ms) &&
	    world_ms() < at_least_ms + NEVER_MS && world_step())
		servers_settle();
}

static int64_t
without_leader_ms(uint64_t seed, bool links_end)
{
	int64_t died_ms;
	int dead, i;

	world_begin(seed);
	servers_begin(VOTERS);
	for (i = 0; i < VOTERS; i++)
		if (servers[i].consensus == NULL)
			server_start(i);
	run_until_led(world_ms() + SETTLE_MS + world_below(TIMEOUT_MS));
	dead = leader();
	if (dead == -1)
		abort();
	died_ms = world_ms();
	server_crash(dead, 0);
	servers_settle();
	for (i = 0; links_end && i < VOTERS; i++)
		if (i != dead)
			consensus_lost(servers[i].consensus,
			    servers[dead].address);
	run_until_led(died_ms);
	died_ms = world_ms() - died_ms;
	servers_end();
	return died_ms;
}

static int
compare(const void *one, const void *other)
{
	return (int)(*(const int64_t *)one - *(const int64_t *)other);
}

static bool
is_within(const char *what, bool links_end, int64_t most_ms)
{
	int64_t ms[SEEDS];
	int i;

	for (i = 0; i < SEEDS; i++)
		ms[i] = without_leader_ms(1 + (uint64_t)i, links_end);
	qsort(ms, SEEDS, sizeof(*ms), compare);
	printf("%s: %s, %lld ms\n", ms[SEEDS / 2] <= most_ms ? "PASS" : "FAIL",
	    what, (long long)ms[SEEDS / 2]);
	return ms[SEEDS / 2] <= most_ms;
}

/*
 * With two timers drawn from one to two timeouts, the median is 1.29 timeouts
 * for the earlier and 1.71 for the later.  Ticks, messages and writes add 0.4.
 */
int
main(void)
{
	bool silent = is_within("it falls silent", false,
	    TIMEOUT_MS * 17 / 10);
	bool ended = is_within("its links end", true, TIMEOUT_MS * 14 / 10);

	return !silent || !ended;
}
