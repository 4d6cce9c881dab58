/*
 * Tests that a chat turn waits for its cached prompt only if that is cheaper.
 */
#include <string.h>

#include "../suite.h"
#include "bed.h"
#include "lib/hash.h"
#include "lib/util.h"
#include "schedule/routes.h"

#define AGENTS	12
#define TURNS	30
#define SYSTEM	4000	/* tokens that all agents share */

static struct ticket
turn_of(uint64_t chat, uint32_t replies, uint32_t tokens)
{
	struct ticket ticket = bed_ticket();

	ticket.affinity = 77;
	ticket.chat = hash_mix(chat + 1) | 1;
	ticket.replies = replies;
	ticket.continues_chat = replies > 0;
	ticket.prompt_tokens = tokens;
	return ticket;
}

static void
run_on(struct bed *bed, struct ticket *ticket, const char *backend)
{
	ticket->pin_backend = backend;
	CU_ASSERT_EQUAL_FATAL(bed_ask(bed, ticket), TICKET_RUNS);
}

static void
serve_on(struct bed *bed, struct ticket ticket, const char *backend,
    int64_t prompt_ms)
{
	run_on(bed, &ticket, backend);
	ticket_began(bed->schedule, &ticket, bed->now_ms += prompt_ms);
	(void)bed_end(bed, &ticket, TICKET_DONE, false);
}

/*
 * Backend "a" needs a second for the 4000 tokens of chat 0, and cached_ms for
 * its second turn.  It is then full, while "b" is idle.
 */
struct scene {
	struct bed	bed;
	struct ticket	busy[2], turn;
};

static struct bed *
make(struct scene *scene, int64_t cached_ms)
{
	struct bed *bed = &scene->bed;
	int i;

	bed_make(bed, 2);
	serve_on(bed, turn_of(0, 0, 4000), "a", 1000);
	serve_on(bed, turn_of(0, 1, 4000), "a", cached_ms);
	for (i = 0; i < 2; i++) {
		scene->busy[i] = bed_ticket();
		run_on(bed, &scene->busy[i], "a");
	}
	scene->turn = turn_of(0, 2, 4100);
	return bed;
}

static void
finish(struct scene *scene, const char *backend, const char *why)
{
	CU_ASSERT_EQUAL(scene->turn.state, TICKET_RUNS);
	CU_ASSERT_STRING_EQUAL(scene->turn.result.backend, backend);
	CU_ASSERT_PTR_NOT_NULL(strstr(scene->turn.result.why, why));
	(void)bed_end(&scene->bed, &scene->turn, TICKET_LEFT, false);
	(void)bed_end(&scene->bed, &scene->busy[0], TICKET_LEFT, false);
	(void)bed_end(&scene->bed, &scene->busy[1], TICKET_LEFT, false);
	bed_free(&scene->bed);
}

static void
waiting_turn_blocks_nobody(void)
{
	struct scene scene;
	struct bed *bed = make(&scene, 0);
	struct ticket later = turn_of(1, 0, 4000);

	CU_ASSERT_EQUAL(bed_ask(bed, &scene.turn), TICKET_WAITS);
	bed_take(bed);
	CU_ASSERT_PTR_NULL(schedule_next(bed->schedule, bed->now_ms));
	CU_ASSERT_EQUAL(bed_ask(bed, &later), TICKET_RUNS);
	(void)bed_end(bed, &later, TICKET_LEFT, false);
	(void)bed_end(bed, &scene.busy[0], TICKET_LEFT, false);
	(void)schedule_next(bed->schedule, bed->now_ms);
	finish(&scene, "a", ", waited for its prompt cache");
}

static void
wait_ends_at_cost_of_moving(void)
{
	struct scene scene;
	struct bed *bed = make(&scene, 0);

	CU_ASSERT_EQUAL(bed_ask(bed, &scene.turn), TICKET_WAITS);
	CU_ASSERT_EQUAL(schedule_wake_ms(bed->schedule), bed->now_ms + 1000);
	(void)schedule_next(bed->schedule, bed->now_ms += 1000);
	finish(&scene, "b", "gave up waiting");
}

static void
turn_leaves_unusable_home(void)
{
	struct scene scene;
	struct bed *bed;
	int fault;

	for (fault = 0; fault < 6; fault++) {
		bed = make(&scene, 0);
		scene.turn.needs.capabilities = MODEL_TOOLS;
		CU_ASSERT_EQUAL(bed_ask(bed, &scene.turn), TICKET_WAITS);
		bed->backends[0].in_service = fault != 0;
		bed->backends[0].draining = fault == 1;
		bed->backends[0].unhealthy = fault == 2;
		bed->models[0].hung = fault == 3;
		bed->models[0].loaded = fault != 4;
		bed->models[0].unsupported = fault == 5 ? MODEL_TOOLS : 0;
		bed_take(bed);
		(void)schedule_next(bed->schedule, bed->now_ms);
		finish(&scene, "b", "gave up waiting");
	}
}

static void
useless_wait_is_not_started(void)
{
	struct scene scene;
	struct bed *bed;
	int reason;

	for (reason = 0; reason < 4; reason++) {
		/* In the first case, the backend has no prompt cache. */
		bed = make(&scene, reason == 0 ? 1000 : 0);
		if (reason == 1)
			scene.turn.deadline_ms = bed->now_ms + 300;
		if (reason == 2) {
			serve_on(bed, turn_of(1, 0, 4000), "b", 1000);
			scene.turn.shared_tokens = 3900;
		}
		if (reason == 3)
			bed->rule.policy = SCHEDULE_ROUND_ROBIN;
		bed_take(bed);
		(void)bed_ask(bed, &scene.turn);
		finish(&scene, "b", "slots free");
	}
}

static void
routers_agree_on_home(void)
{
	struct bed beds[2];
	struct ticket ticket;
	char home = 0;
	uint32_t chat, turn, homes = 0;

	bed_make(&beds[0], 4);
	bed_make(&beds[1], 4);
	for (chat = 0; chat < 32; chat++)
		for (turn = 0; turn < 8; turn++) {
			ticket = turn_of(chat, turn, 1000 + turn);
			(void)bed_ask(&beds[turn / 2 % 2], &ticket);
			if (turn > 0)
				CU_ASSERT_EQUAL(ticket.result.backend[0], home);
			home = ticket.result.backend[0];
			homes |= 1u << (home - 'a');
			(void)bed_end(&beds[turn / 2 % 2], &ticket,
			    TICKET_DONE, false);
		}
	CU_ASSERT_EQUAL(homes, 15);
	bed_free(&beds[0]);
	bed_free(&beds[1]);
}

/* Three responses are running at home, and the other backend is idle. */
static void
only_short_chat_leaves_crowded_home(void)
{
	struct ticket busy[3], turn;
	struct bed bed;
	uint32_t i, tokens;

	for (tokens = 100; tokens <= 10000; tokens *= 100) {
		bed_make(&bed, 2);
		bed.backends[0].slots = bed.backends[1].slots = 4;
		bed_take(&bed);
		turn = turn_of(0, 0, tokens);
		turn.non_streaming = true;
		serve_on(&bed, turn, "a", 2000);
		for (i = 0; i < 3; i++) {
			busy[i] = bed_ticket();
			busy[i].prompt_tokens = 1;
			run_on(&bed, &busy[i], "a");
		}
		turn = turn_of(0, 1, tokens + 30);
		(void)bed_ask(&bed, &turn);
		CU_ASSERT_EQUAL(turn.result.backend[0],
		    tokens == 100 ? 'b' : 'a');
		(void)bed_end(&bed, &turn, TICKET_LEFT, false);
		for (i = 0; i < 3; i++)
			(void)bed_end(&bed, &busy[i], TICKET_LEFT, false);
		bed_free(&bed);
	}
}

/* The home is silent for 9 s, as is normal for its requests. */
static void
chat_stays_during_normal_silence(void)
{
	struct ticket other, turn;
	struct bed bed;
	int whole;

	for (whole = 0; whole < 2; whole++) {
		bed_make(&bed, 2);
		turn = turn_of(0, 0, 4000);
		other = turn_of(1, 0, whole ? 100 : 4000);
		turn.non_streaming = other.non_streaming = whole;
		serve_on(&bed, turn, "a", 12000);
		run_on(&bed, &other, "a");
		bed.now_ms += 9000;
		turn = turn_of(0, 1, 4100);
		(void)bed_ask(&bed, &turn);
		CU_ASSERT_STRING_EQUAL(turn.result.backend, "a");
		(void)bed_end(&bed, &turn, TICKET_LEFT, false);
		(void)bed_end(&bed, &other, TICKET_LEFT, false);
		bed_free(&bed);
	}
}

struct agent {
	struct ticket	ticket;
	uint32_t	turn, cached[2];
	int64_t		next_ms;	/* of the next request or response */
	char		backend;
	bool		runs;
};

/* Advance one agent.  A prompt token takes 0.5 ms unless it is cached. */
static void
step(struct bed *bed, struct agent *agent, bool seen[2], int *moves)
{
	struct ticket *ticket = &agent->ticket;
	uint32_t *cached;
	int at;

	if (ticket->state == TICKET_RUNS && !agent->runs) {
		at = ticket->result.backend[0] - 'a';
		cached = &agent->cached[at];
		if (*cached == 0 && seen[at])
			*cached = SYSTEM;
		agent->next_ms = bed->now_ms + 200 +
		    (ticket->prompt_tokens - *cached) / 2;
		*cached = ticket->prompt_tokens;
		*moves += agent->turn > 0 &&
		    agent->backend != ticket->result.backend[0];
		agent->backend = ticket->result.backend[0];
		agent->runs = true;
	} else if (agent->runs && bed->now_ms >= agent->next_ms) {
		seen[agent->backend - 'a'] = true;
		(void)bed_end(bed, ticket, TICKET_DONE, false);
		agent->next_ms = bed->now_ms + (int64_t)(hash_mix(ticket->chat +
		    agent->turn++) % 200);
		agent->runs = false;
	}
}

/* Run non-streaming agents, and return how many ended on backend "b". */
static int
simulate(uint32_t b_from_turn, int *moves)
{
	struct agent agents[AGENTS] = { 0 }, *agent;
	bool seen[2] = { false, false };
	int i, done = 0, on_b = 0;
	struct bed bed;

	bed_make(&bed, 2);
	bed.backends[0].slots = bed.backends[1].slots = 4;
	for (*moves = 0; done < AGENTS; bed.now_ms += 5) {
		bed.backends[1].in_service = agents[0].turn >= b_from_turn;
		if (bed.now_ms % 250 == 0)
			bed_take(&bed);
		for (i = done = 0; i < AGENTS; i++) {
			agent = &agents[i];
			done += agent->turn == TURNS;
			if (agent->turn < TURNS && bed.now_ms >=
			    agent->next_ms && (agent->ticket.state ==
			    TICKET_NEW || agent->ticket.state ==
			    TICKET_ENDED)) {
				agent->ticket = turn_of((uint64_t)i,
				    agent->turn, SYSTEM + 300 +
				    200 * agent->turn);
				agent->ticket.shared_tokens = SYSTEM;
				agent->ticket.non_streaming = true;
				(void)bed_ask(&bed, &agent->ticket);
			}
			CU_ASSERT_FATAL(agent->ticket.state != TICKET_REFUSED);
			step(&bed, agent, seen, moves);
			while (schedule_next(bed.schedule, bed.now_ms) != NULL)
				continue;
		}
	}
	for (i = 0; i < AGENTS; i++)
		on_b += agents[i].backend == 'b';
	bed_free(&bed);
	return on_b;
}

static void
agents_stay_and_spread(void)
{
	uint32_t from;
	int moves, on_b;

	/* In the second run, all agents start on one backend. */
	for (from = 0; from <= 10; from += 10) {
		on_b = simulate(from, &moves);
		printf("%d moves, %d agents on b\n", moves, on_b);
		CU_ASSERT(on_b >= 4 && on_b <= 8);
		CU_ASSERT(moves <= AGENTS);
	}
}

static void
only_repeated_prompt_shows_cache_hits(void)
{
	static const struct {
		uint32_t	tokens, cached;
		float		repeated;
		bool		is_hit;
	} cases[] = {
		{ 8000, 4000, 0.5f, true },
		{ 4000, 4000, 1, true },
		{ 8000, 0, 0.5f, false },
		/* A shorter prompt means that the chat was edited. */
		{ 3999, 0, 0, false },
	};
	const struct sched_route *route;
	struct ticket turn;
	struct bed bed;

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		bed_make(&bed, 2);
		serve_on(&bed, turn_of(0, 0, 4000), "a", 1000);
		turn = turn_of(0, 1, cases[i].tokens);
		run_on(&bed, &turn, "a");
		route = turn.route;
		CU_ASSERT_DOUBLE_EQUAL(turn.result.repeated, cases[i].repeated,
		    0.01);
		turn.report.prompt_counted = cases[i].tokens;
		turn.report.prompt_cached = cases[i].cached;
		(void)bed_end(&bed, &turn, TICKET_DONE, false);
		CU_ASSERT_EQUAL(route->active.reports_hits, cases[i].is_hit);
		bed_free(&bed);
	}
}

static void
retry_is_not_a_repeated_prompt(void)
{
	struct ticket turn = turn_of(0, 0, 4000);
	struct bed bed;

	bed_make(&bed, 2);
	CU_ASSERT_EQUAL_FATAL(bed_ask(&bed, &turn), TICKET_RUNS);
	CU_ASSERT_EQUAL_FATAL(bed_end(&bed, &turn, TICKET_UNREACHED, true),
	    TICKET_RUNS);
	CU_ASSERT_DOUBLE_EQUAL(turn.result.repeated, 0, 0.01);
	(void)bed_end(&bed, &turn, TICKET_DONE, false);

	turn = turn_of(0, 1, 8000);
	CU_ASSERT_EQUAL_FATAL(bed_ask(&bed, &turn), TICKET_RUNS);
	CU_ASSERT_FALSE(turn.result.moved);
	CU_ASSERT_EQUAL_FATAL(bed_end(&bed, &turn, TICKET_BUSY, true),
	    TICKET_RUNS);
	CU_ASSERT_DOUBLE_EQUAL(turn.result.repeated, 0.5, 0.01);
	CU_ASSERT_TRUE(turn.result.moved);
	(void)bed_end(&bed, &turn, TICKET_DONE, false);
	bed_free(&bed);
}

static const struct suite_test tests[] = {
	{ "a waiting turn blocks nobody", waiting_turn_blocks_nobody },
	{ "the wait ends at the cost of moving", wait_ends_at_cost_of_moving },
	{ "a turn leaves an unusable home", turn_leaves_unusable_home },
	{ "a useless wait is not started", useless_wait_is_not_started },
	{ "only a short chat leaves a crowded home",
	    only_short_chat_leaves_crowded_home },
	{ "a chat stays during a normal silence",
	    chat_stays_during_normal_silence },
	{ "routers agree on the home", routers_agree_on_home },
	{ "agents stay on their backends and spread", agents_stay_and_spread },
	{ "only a repeated prompt shows cache hits",
	    only_repeated_prompt_shows_cache_hits },
	{ "a retry is not a repeated prompt", retry_is_not_a_repeated_prompt },
};

SUITE_MAIN("affinity", tests)
