/*
 * Tests that routers agree on the backend that has cached a chat, and that
 * active_tokens keeps its chats within the cache.
 */
#include <string.h>

#include "../expect.h"
#include "../suite.h"
#include "bed.h"
#include "lib/hash.h"
#include "lib/str.h"
#include "lib/util.h"
#include "schedule/chat_home.h"

#define CHATS	20

/* Backend "a" is on node "na", and so on.  Only backend "local" is local. */
static void
make_router(struct bed *bed, size_t backends, size_t local)
{
	bed_make(bed, backends);
	for (size_t i = 0; i < backends; i++) {
		str_clip(bed->backends[i].node, sizeof(bed->backends[i].node),
		    (char[]){ 'n', (char)('a' + i), '\0' });
		bed->backends[i].is_local = i == local;
	}
	bed_take(bed);
}

static struct ticket
turn_of(uint64_t chat, uint32_t replies)
{
	struct ticket ticket = bed_ticket();

	ticket.affinity = 77;
	ticket.chat = hash_mix(chat + 1) | 1;
	ticket.replies = replies;
	ticket.continues_chat = replies > 0;
	ticket.prompt_tokens = 4000 + 100 * replies;
	return ticket;
}

static size_t
count_sources(struct bed *bed, struct ticket ticket)
{
	struct chat_home_source sources[CHAT_HOME_SOURCES];

	return chat_home_sources(bed->schedule, &ticket, sources, bed->now_ms);
}

/* Serve a turn that another router has forwarded, and return the record. */
static struct chat_home
serve_forwarded(struct bed *owner, const char *backend, struct ticket turn)
{
	struct ticket ticket = bed_ticket();

	ticket.forwarded = true;
	ticket.pin_backend = backend;
	ticket.prompt_tokens = turn.prompt_tokens;
	CU_ASSERT_FALSE(chat_home_record(owner->schedule, &ticket, turn.chat,
	    turn.replies));
	CU_ASSERT_EQUAL_FATAL(bed_ask(owner, &ticket), TICKET_RUNS);
	CU_ASSERT_TRUE(chat_home_record(owner->schedule, &ticket, turn.chat,
	    turn.replies));
	(void)bed_end(owner, &ticket, TICKET_DONE, false);
	return chat_home_get(owner->schedule, turn.chat);
}

/* A hash would send two thirds of these chats elsewhere. */
static void
a_missed_turn_follows_the_record(void)
{
	struct bed entry, owner;
	struct chat_home home;
	struct ticket turn;

	make_router(&entry, 3, 0);
	make_router(&owner, 3, 1);
	for (uint64_t chat = 0; chat < CHATS; chat++) {
		home = serve_forwarded(&owner, "b", turn_of(chat, 0));
		CU_ASSERT_EQUAL(home.tokens, 4000);
		turn = turn_of(chat, 1);
		CU_ASSERT_EQUAL(count_sources(&entry, turn), 2);
		CU_ASSERT_TRUE(chat_home_learn(entry.schedule, &turn, &home));
		CU_ASSERT_EQUAL_FATAL(bed_ask(&entry, &turn), TICKET_RUNS);
		CU_ASSERT_STRING_EQUAL(turn.result.backend, "b");
		(void)bed_end(&entry, &turn, TICKET_DONE, false);
		CU_ASSERT_EQUAL(count_sources(&entry, turn_of(chat, 2)), 0);
	}
	bed_free(&entry);
	bed_free(&owner);
}

static void
the_latest_turn_wins(void)
{
	struct bed entry, owner;
	struct chat_home earlier, later;
	struct ticket turn = turn_of(0, 3);

	make_router(&entry, 3, 0);
	make_router(&owner, 3, 1);
	earlier = serve_forwarded(&owner, "b", turn_of(0, 1));
	later = serve_forwarded(&owner, "c", turn_of(0, 2));
	CU_ASSERT_NOT_EQUAL(earlier.backend, later.backend);
	CU_ASSERT_TRUE(chat_home_learn(entry.schedule, &turn, &later));
	CU_ASSERT_FALSE(chat_home_learn(entry.schedule, &turn, &earlier));
	CU_ASSERT_FALSE(chat_home_learn(entry.schedule, &turn,
	    &(struct chat_home){ .replies = 9 }));
	CU_ASSERT_EQUAL(chat_home_get(entry.schedule, turn.chat).backend,
	    later.backend);
	bed_free(&entry);
	bed_free(&owner);
}

static void
a_lookup_needs_a_missed_turn_and_a_choice(void)
{
	struct bed bed;

	make_router(&bed, 3, 0);
	CU_ASSERT_EQUAL(count_sources(&bed, turn_of(0, 0)), 0);
	str_clip(bed.backends[2].node, sizeof(bed.backends[2].node), "nb");
	bed_take(&bed);
	CU_ASSERT_EQUAL(count_sources(&bed, turn_of(0, 1)), 1);
	bed_free(&bed);

	make_router(&bed, 1, 1);
	CU_ASSERT_EQUAL(count_sources(&bed, turn_of(0, 1)), 0);
	bed_free(&bed);

	bed_make(&bed, 3);
	CU_ASSERT_EQUAL(count_sources(&bed, turn_of(0, 1)), 0);
	bed_free(&bed);
}

static void
invented_histories_cause_few_lookups(void)
{
	struct bed bed;
	struct ticket turn = turn_of(0, 1);
	unsigned int lookups = 0;

	make_router(&bed, 2, 0);
	for (uint64_t chat = 0; chat < 1000; chat++)
		lookups += count_sources(&bed, turn_of(chat, 2)) > 0;
	CU_ASSERT(lookups > 50 && lookups < 100);
	CU_ASSERT_TRUE(chat_home_learn(bed.schedule, &turn,
	    &(struct chat_home){ .backend = 1 }));
	CU_ASSERT_EQUAL(count_sources(&bed, turn_of(1, 2)), 1);
	bed_free(&bed);
}

/* Submit a turn with this many prompt tokens. */
static enum ticket_state
ask_turn(struct bed *bed, struct ticket *ticket, uint64_t chat,
    uint32_t replies, uint32_t tokens)
{
	*ticket = turn_of(chat, replies);
	ticket->prompt_tokens = tokens;
	return bed_ask(bed, ticket);
}

/* Start a conversation of 600 tokens, on a backend that allows 1,000. */
static void
make_busy(struct bed *bed, struct ticket *running)
{
	bed_make(bed, 1);
	bed->backends[0].slots = 8;
	bed->rule.policy = SCHEDULE_LEAST_LOADED;
	bed->rule.active_tokens = 1000;
	bed_take(bed);
	CU_ASSERT_EQUAL(ask_turn(bed, running, 0, 0, 600), TICKET_RUNS);
}

static void
a_conversation_waits_until_it_fits(void)
{
	static const struct {
		/* An earlier turn of chat 1 ended pause_ms ago. */
		uint32_t		earlier_tokens;
		int64_t			pause_ms;
		uint32_t		chat, tokens;
		enum ticket_state	state;
	} cases[] = {
		{ 0, 0, 2, 400, TICKET_RUNS },
		{ 0, 0, 2, 401, TICKET_WAITS },
		/* A paused conversation counts, but its weight decays. */
		{ 300, 0, 2, 100, TICKET_RUNS },
		{ 300, 0, 2, 101, TICKET_WAITS },
		{ 300, 4000, 2, 289, TICKET_RUNS },
		{ 300, 4000, 2, 290, TICKET_WAITS },
		/* An active one may exceed the limit by a fifth. */
		{ 300, 0, 1, 599, TICKET_RUNS },
		{ 300, 0, 1, 601, TICKET_WAITS },
		{ 300, 29999, 1, 599, TICKET_RUNS },
		{ 300, 30000, 1, 599, TICKET_WAITS },
	};
	struct ticket running, turn;
	struct bed bed;

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		make_busy(&bed, &running);
		if (cases[i].earlier_tokens != 0) {
			EXPECT(i, ask_turn(&bed, &turn, 1, 0,
			    cases[i].earlier_tokens), TICKET_RUNS);
			(void)bed_end(&bed, &turn, TICKET_DONE, false);
		}
		bed.now_ms += cases[i].pause_ms;
		ticket_goes_on(bed.schedule, &running, bed.now_ms);
		EXPECT(i, ask_turn(&bed, &turn, cases[i].chat,
		    cases[i].chat == 1, cases[i].tokens), cases[i].state);
		bed_free(&bed);
	}
}

static void
the_wait_of_a_conversation_is_limited(void)
{
	static const int64_t queue_and_wait_ms[][2] = {
		{ 30000, 15000 }, { 600000, 60000 },
	};
	struct ticket running, turn;
	struct bed bed;
	int64_t due_ms;

	for (size_t i = 0; i < ARRAY_SIZE(queue_and_wait_ms); i++) {
		make_busy(&bed, &running);
		bed.options.queue_ms = queue_and_wait_ms[i][0];
		bed_take(&bed);
		EXPECT(i, ask_turn(&bed, &turn, 1, 0, 500), TICKET_WAITS);
		due_ms = bed.now_ms + queue_and_wait_ms[i][1];
		do {
			bed.now_ms += 100;
			ticket_goes_on(bed.schedule, &running, bed.now_ms);
		} while (schedule_next(bed.schedule, bed.now_ms) == NULL &&
		    bed.now_ms <= due_ms);
		EXPECT(i, bed.now_ms, due_ms);
		EXPECT(i, turn.state, TICKET_RUNS);
		bed_free(&bed);
	}
	make_busy(&bed, &running);
	turn = turn_of(1, 0);
	turn.class = SCHEDULE_URGENT;
	CU_ASSERT_EQUAL(bed_ask(&bed, &turn), TICKET_RUNS);
	bed_free(&bed);
}

/* Serve a turn on backend "a", which reports this many cached tokens. */
static void
serve_turn(struct bed *bed, struct ticket turn, uint32_t cached)
{
	CU_ASSERT_EQUAL_FATAL(bed_ask(bed, &turn), TICKET_RUNS);
	turn.report.prompt_counted = turn.prompt_tokens;
	turn.report.prompt_cached = cached;
	(void)bed_end(bed, &turn, TICKET_DONE, false);
}

/* Four chats take turns and evict each other, about 20,000 tokens apart. */
static void
a_forwarded_turn_does_not_inflate_cache_tokens(void)
{
	struct schedule_route before, after;
	struct bed bed;

	bed_make(&bed, 1);
	serve_turn(&bed, turn_of(9, 0), 0);
	serve_turn(&bed, turn_of(9, 1), 4000);
	for (uint32_t i = 0; i < 60; i++)
		serve_turn(&bed, turn_of(i % 4, i / 4), 0);
	CU_ASSERT_FATAL(schedule_route(bed.schedule, 0, &before, bed.now_ms));
	CU_ASSERT(before.cache_tokens > 16000 && before.cache_tokens < 22000);
	(void)serve_forwarded(&bed, "a", turn_of(0, 15));
	serve_turn(&bed, turn_of(0, 16), 0);
	CU_ASSERT_FATAL(schedule_route(bed.schedule, 0, &after, bed.now_ms));
	CU_ASSERT(after.cache_tokens < 22000);

	/* The count of sent tokens restarts if the model is removed. */
	bed.model_count = 0;
	bed_take(&bed);
	bed.model_count = 1;
	bed_take(&bed);
	serve_turn(&bed, turn_of(9, 0), 0);
	serve_turn(&bed, turn_of(9, 1), 4000);
	for (uint32_t i = 60; i < 100; i++)
		serve_turn(&bed, turn_of(1 + i % 3, i / 3), 0);
	CU_ASSERT_FATAL(schedule_route(bed.schedule, 0, &after, bed.now_ms));
	CU_ASSERT(after.cache_tokens < 22000);
	bed_free(&bed);
}

static const struct suite_test tests[] = {
	{ "a missed turn follows the record",
	    a_missed_turn_follows_the_record },
	{ "the latest turn wins", the_latest_turn_wins },
	{ "a lookup needs a missed turn and a choice",
	    a_lookup_needs_a_missed_turn_and_a_choice },
	{ "invented histories cause few lookups",
	    invented_histories_cause_few_lookups },
	{ "a conversation waits until it fits",
	    a_conversation_waits_until_it_fits },
	{ "the wait of a conversation is limited",
	    the_wait_of_a_conversation_is_limited },
	{ "a forwarded turn does not inflate cache_tokens",
	    a_forwarded_turn_does_not_inflate_cache_tokens },
};

SUITE_MAIN("chat_home", tests)
