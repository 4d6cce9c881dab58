/*
 * Generated workloads in which one server fails, with the invariants of
 * replay.c.  The servers know the truth, and the table shows it late.
 */
#include <stdio.h>

#include "../suite.h"
#include "bed.h"
#include "lib/hash.h"

#define SEEDS		60
#define SERVERS_MAX	3
#define CLIENTS		50
#define TICK_MS		100
#define ARRIVAL_MS	1000
#define MISHAP_MS	20000
#define END_MS		300000
#define FATAL_WORK_MS	200

/* The times since a server has failed. */
#define SEEN_MS		1000
#define VERDICT_MS	15000
#define REPAIR_MS	17000
#define CUT_MS		18000
#define BACK_MS		23000
#define CRASH_BACK_MS	3000
#define PAUSE_BACK_MS	30000

enum mishap {
	SUSPENSION,	/* a signal stops the server */
	PAUSE,		/* it hangs, and recovers by itself */
	KILL,
	FATAL_CRASH,	/* one request crashes every server that runs it */
	FATAL_HANG
};

struct server {
	int64_t		failed_ms;	/* 0 while it works */
	unsigned int	running;
};

struct client {
	struct ticket	ticket;
	struct server	*server;	/* while it runs */
	struct server	*banned;	/* it was the only one when that hung */
	int64_t		left_ms, ran_ms;
	unsigned int	failures;	/* of servers that were running it */
	bool		is_fatal, is_resumable, has_output, is_over, is_served;
};

static struct world {
	struct bed	bed;
	struct server	servers[SERVERS_MAX];
	struct client	clients[CLIENTS];
	size_t		arrived;
	enum mishap	mishap;
	bool		is_automatic;
	unsigned int	failures;
	int64_t		start_ms;
	uint64_t	random;
} world;

static bool
is_crash(void)
{
	return world.mishap == KILL || world.mishap == FATAL_CRASH;
}

static bool
is_repaired(void)
{
	return world.is_automatic && !is_crash() && world.mishap != PAUSE;
}

static int64_t
failed_for_ms(const struct server *server)
{
	return server->failed_ms == 0 ? -1 :
	    world.bed.now_ms - server->failed_ms;
}

static void	follow(struct client *client, enum ticket_state state);

static void
end(struct client *client, enum ticket_outcome outcome)
{
	bool again = !client->has_output || client->is_resumable;
	enum ticket_state state;

	client->server->running--;
	client->server = NULL;
	client->ticket.report.resumes = client->has_output;
	client->is_served = outcome == TICKET_DONE;
	again &= !client->is_served;
	state = bed_end(&world.bed, &client->ticket, outcome, again);
	if (again)
		follow(client, state);
	else
		client->is_over = true;
}

static void
follow(struct client *client, enum ticket_state state)
{
	struct ticket *ticket = &client->ticket;
	struct server *server;

	if (state >= TICKET_REFUSED)
		state = ticket_await(world.bed.schedule, ticket, INT64_MAX,
		    world.bed.now_ms);
	client->is_over = state >= TICKET_REFUSED;
	if (state != TICKET_RUNS)
		return;
	server = client->server =
	    &world.servers[ticket->result.backend[0] - 'a'];
	server->running++;
	client->ran_ms = 0;
	if (failed_for_ms(server) >= (is_crash() ? 0 : CUT_MS) &&
	    (is_crash() || is_repaired())) {
		end(client, TICKET_UNREACHED);
		return;
	}
	CU_ASSERT(server != client->banned);
	/* A trial is due only 30 s after the verdict. */
	CU_ASSERT(failed_for_ms(server) <= VERDICT_MS ||
	    failed_for_ms(server) >= VERDICT_MS + 30000);
}

static void
cut_requests(const struct server *server)
{
	for (size_t i = 0; i < world.arrived; i++)
		if (world.clients[i].server == server)
			end(&world.clients[i], TICKET_FAILED);
}

static void
fail_server(struct server *server)
{
	struct client *client;

	world.failures++;
	server->failed_ms = world.bed.now_ms;
	for (size_t i = 0; i < world.arrived; i++) {
		client = &world.clients[i];
		client->failures += client->server == server;
	}
	if (is_crash())
		cut_requests(server);
}

static void
update_server(size_t index)
{
	struct schedule_backend *backend = &world.bed.backends[index];
	struct server *server = &world.servers[index];
	int64_t age_ms = failed_for_ms(server);

	if (is_repaired() && age_ms == CUT_MS)
		cut_requests(server);
	if (is_crash() ? age_ms >= CRASH_BACK_MS : is_repaired() ?
	    age_ms >= BACK_MS :
	    world.mishap == PAUSE && age_ms >= PAUSE_BACK_MS)
		server->failed_ms = 0;
	age_ms = failed_for_ms(server);
	backend->suspended = world.mishap == SUSPENSION && age_ms >= SEEN_MS;
	backend->repairing = is_repaired() && age_ms >= REPAIR_MS;
	backend->in_service = is_crash() ? age_ms < SEEN_MS :
	    !backend->repairing;
	backend->outlook = backend->in_service ? SCHEDULE_PRESENT :
	    SCHEDULE_STARTING;
	world.bed.models[index].hung = age_ms >= VERDICT_MS;
}

static void
watch_silence(struct client *client)
{
	struct ticket *ticket = &client->ticket;
	enum ticket_action action = ticket_check(world.bed.schedule, ticket,
	    ticket->attempt.began, world.bed.now_ms);

	if (action == TICKET_KEEP || (action == TICKET_MOVE &&
	    ticket->attempt.began && !client->is_resumable))
		return;
	end(client, ticket->attempt.began ? TICKET_FAILED :
	    action == TICKET_MOVE ? TICKET_MOVED : TICKET_HUNG);
}

static void
advance(struct client *client)
{
	struct schedule *schedule = world.bed.schedule;

	if (client->server->failed_ms != 0) {
		watch_silence(client);
		return;
	}
	if (client->ran_ms == 0)
		ticket_began(schedule, &client->ticket, world.bed.now_ms);
	ticket_goes_on(schedule, &client->ticket, world.bed.now_ms);
	client->has_output = true;
	client->ran_ms += TICK_MS;
	client->left_ms -= TICK_MS;
	if (client->is_fatal && client->ran_ms >= FATAL_WORK_MS) {
		/* With more slots, the next arrival would be a suspect too. */
		if (world.mishap == FATAL_HANG &&
		    world.bed.backends[0].slots == 1)
			client->banned = client->server;
		fail_server(client->server);
	} else if (client->left_ms <= 0) {
		end(client, TICKET_DONE);
	}
}

static void
arrive(bool is_fatal)
{
	struct client *client = &world.clients[world.arrived++];
	uint64_t slots = world.bed.backends[0].slots;

	*client = (struct client){ .ticket = bed_ticket(), .is_fatal = is_fatal,
		.is_resumable = world.mishap != PAUSE,
		.left_ms = 500 +
		    (int64_t)(random_draw(&world.random) % (slots * 900)) };
	client->ticket.context = client;
	client->ticket.streams = true;
	follow(client, bed_ask(&world.bed, &client->ticket));
}

static void
tick(void)
{
	int64_t time_ms = world.bed.now_ms - world.start_ms;
	struct ticket *ticket;

	for (size_t i = 0; i < world.bed.backend_count; i++)
		update_server(i);
	bed_take(&world.bed);
	if (time_ms == MISHAP_MS && world.mishap < FATAL_CRASH)
		fail_server(&world.servers[0]);
	if (time_ms % ARRIVAL_MS == 0 && world.arrived < CLIENTS)
		arrive(time_ms == MISHAP_MS && world.mishap >= FATAL_CRASH);
	for (size_t i = 0; i < world.arrived; i++)
		if (world.clients[i].server != NULL)
			advance(&world.clients[i]);
	while ((ticket = schedule_next(world.bed.schedule,
	    world.bed.now_ms)) != NULL)
		follow(ticket->context, ticket->state);
	world.bed.now_ms += TICK_MS;
}

static bool
is_finished(void)
{
	for (size_t i = 0; i < CLIENTS; i++)
		if (i >= world.arrived || !world.clients[i].is_over)
			return false;
	return true;
}

static void
run_workload(enum mishap mishap, bool is_automatic, uint64_t seed)
{
	struct bed *bed = &world.bed;

	world = (struct world){ .mishap = mishap, .random = seed,
		.is_automatic = is_automatic };
	bed_make(bed, 1 + seed % SERVERS_MAX);
	bed->rule.ttft_ms = bed->rule.tpot_ms = 0;
	bed->options.queue_ms = SCHEDULE_PATIENT;
	bed->options.silence_ms = 3600000;
	bed->options.outage_ms = 40000;
	for (size_t i = 0; i < bed->backend_count; i++) {
		bed->backends[i].kind = SCHEDULE_LLAMA_SERVER;
		bed->backends[i].slots = 1 + seed / SERVERS_MAX % 4;
		bed->backends[i].repairable = is_automatic;
	}
	world.start_ms = bed->now_ms;
	while (!is_finished()) {
		CU_ASSERT_FATAL(bed->now_ms - world.start_ms < END_MS);
		tick();
	}
	bed_free(bed);
}

/* Count the harmless requests that were lost after so few failures. */
static unsigned int
count_lost(unsigned int failures_max, uint64_t seed)
{
	const struct client *client;
	unsigned int lost = 0;

	for (size_t i = 0; i < CLIENTS; i++) {
		client = &world.clients[i];
		if (client->is_fatal || client->is_served ||
		    client->failures > failures_max)
			continue;
		printf("seed %u, request %zu: %s\n", (unsigned int)seed, i,
		    client->ticket.result.why);
		lost++;
	}
	return lost;
}

static void
expect_no_loss(enum mishap mishap, bool is_automatic, unsigned int failures)
{
	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		run_workload(mishap, is_automatic, seed);
		CU_ASSERT(world.failures >= 1 && world.failures <= failures);
		CU_ASSERT_EQUAL(count_lost(failures, seed), 0);
	}
}

static void
suspension_loses_nothing(void)
{
	expect_no_loss(SUSPENSION, true, 1);
}

/* These responses cannot be resumed. */
static void
hang_that_ends_cuts_nothing(void)
{
	expect_no_loss(PAUSE, false, 1);
}

static void
kill_loses_nothing(void)
{
	expect_no_loss(KILL, false, 1);
}

static void
second_crash_convicts_only_cause(void)
{
	expect_no_loss(FATAL_CRASH, false, 2);
}

static void
repaired_hangs_lose_only_cause(void)
{
	expect_no_loss(FATAL_HANG, true, 2);
}

static void
hang_spares_last_replica(void)
{
	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		size_t servers = 1 + seed % SERVERS_MAX;

		run_workload(FATAL_HANG, false, seed);
		CU_ASSERT_EQUAL(world.failures, servers == 3 ? 2 : 1);
		CU_ASSERT_EQUAL(world.clients[CLIENTS - 1].is_served,
		    servers > 1);
	}
}

static const struct suite_test tests[] = {
	{ "a suspension loses no request", suspension_loses_nothing },
	{ "a hang that ends by itself cuts no response",
	    hang_that_ends_cuts_nothing },
	{ "a killed server loses no request", kill_loses_nothing },
	{ "a second crash convicts only its cause",
	    second_crash_convicts_only_cause },
	{ "hangs that are repaired lose only their cause",
	    repaired_hangs_lose_only_cause },
	{ "a hang spares the last replica", hang_spares_last_replica },
};

SUITE_MAIN("schedule suspects", tests)
