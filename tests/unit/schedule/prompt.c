/* Tests of routing by cached prefixes and by the prompts ahead. */
#include <string.h>

#include "../suite.h"
#include "bed.h"
#include "schedule/speed.h"

#define SHARED_MARKS	3	/* all prompts begin with the same 2 KiB */

struct prompt {
	struct prompt_marks	marks;
	struct ticket		ticket;
};

/* Submit a prompt of a document, optionally to a certain backend. */
static char
ask(struct bed *bed, struct prompt *prompt, uint32_t document, uint32_t tokens,
    const char *backend)
{
	struct prompt_marks *marks = &prompt->marks;

	for (marks->count = 0; PROMPT_MARK_BYTES(marks->count) <= 4 * tokens;
	    marks->count++)
		marks->hashes[marks->count] = marks->count +
		    (marks->count < SHARED_MARKS ? 0 : 100 * document);
	prompt->ticket = bed_ticket();
	prompt->ticket.affinity = prompt->ticket.chat = 77;
	prompt->ticket.marks = marks;
	prompt->ticket.prompt_tokens = tokens;
	prompt->ticket.pin_backend = backend;
	(void)bed_ask(bed, &prompt->ticket);
	return prompt->ticket.result.backend[0];
}

static void
finish(struct bed *bed, struct prompt *prompt, int64_t prompt_ms)
{
	ticket_began(bed->schedule, &prompt->ticket, bed->now_ms += prompt_ms);
	(void)bed_end(bed, &prompt->ticket, TICKET_DONE, false);
}

/* Backend "a" has read document 1, "b" document 2, and so on. */
static void
make(struct bed *bed)
{
	struct prompt prompt;
	uint32_t i;

	bed_make(bed, 4);
	for (i = 0; i < 4; i++) {
		(void)ask(bed, &prompt, i + 1, 10000, bed->backends[i].name);
		finish(bed, &prompt, 1000);
	}
}

static void
prompt_follows_long_prefix(void)
{
	struct prompt prompt;
	struct bed bed;
	uint32_t i;

	make(&bed);
	for (i = 0; i < 8; i++) {
		CU_ASSERT_EQUAL(ask(&bed, &prompt, i % 4 + 1, 9000 + 500 * i,
		    NULL), (char)('a' + i % 4));
		finish(&bed, &prompt, 50);
	}
	bed_free(&bed);
}

static void
prompt_avoids_long_prompts_ahead(void)
{
	struct prompt ahead[5], prompt;
	struct bed bed;
	uint32_t i, idle;

	for (idle = 0; idle < 4; idle++) {
		make(&bed);
		for (i = 0; i < 4; i++)
			(void)ask(&bed, &ahead[i], 10 + i, i == idle ? 600 :
			    50000, bed.backends[i].name);
		CU_ASSERT_EQUAL(ask(&bed, &prompt, 20, 2000, NULL),
		    (char)('a' + idle));
		finish(&bed, &prompt, 0);
		for (i = 0; i < 4; i++)
			finish(&bed, &ahead[i], 0);
		bed_free(&bed);
	}
}

static void
cancelled_prompt_leaves_no_backlog(void)
{
	struct prompt prompt;
	struct ticket whole = bed_ticket();
	struct bed bed;

	make(&bed);
	whole.non_streaming = true;
	whole.prompt_tokens = 500000;
	whole.pin_backend = "a";
	(void)bed_ask(&bed, &whole);
	(void)bed_end(&bed, &whole, TICKET_LEFT, false);
	CU_ASSERT_EQUAL(ask(&bed, &prompt, 1, 10100, NULL), 'a');
	finish(&bed, &prompt, 0);
	bed_free(&bed);
}

static void
prompt_waits_only_while_cached(void)
{
	struct prompt busy[2], prompt;
	struct bed bed;
	int unloaded;

	for (unloaded = 0; unloaded < 2; unloaded++) {
		make(&bed);
		bed.models[0].loaded = !unloaded;
		bed_take(&bed);
		bed.models[0].loaded = true;
		bed_take(&bed);
		(void)ask(&bed, &busy[0], 10, 100, "a");
		(void)ask(&bed, &busy[1], 11, 100, "a");
		(void)ask(&bed, &prompt, 1, 10100, NULL);
		CU_ASSERT_EQUAL(prompt.ticket.state, unloaded ? TICKET_RUNS :
		    TICKET_WAITS);
		(void)bed_end(&bed, &prompt.ticket, TICKET_LEFT, false);
		finish(&bed, &busy[0], 0);
		finish(&bed, &busy[1], 0);
		bed_free(&bed);
	}
}

/* Only the part of a prompt that no backend has cached delays a request. */
static void
queued_prompts_run_in_order_of_cost(void)
{
	struct prompt busy[8], uncached, brief, cached;
	struct prompt *order[] = { &cached, &brief, &uncached };
	struct bed bed;
	uint32_t i;

	make(&bed);
	for (i = 0; i < 8; i++)
		(void)ask(&bed, &busy[i], 10, 100, bed.backends[i / 2].name);
	(void)ask(&bed, &uncached, 20, 10000, NULL);
	(void)ask(&bed, &brief, 21, 3000, NULL);
	(void)ask(&bed, &cached, 1, 10100, NULL);
	finish(&bed, &busy[0], 0);
	for (i = 0; i < 3; i++) {
		CU_ASSERT_PTR_EQUAL_FATAL(schedule_next(bed.schedule,
		    bed.now_ms), &order[i]->ticket);
		finish(&bed, order[i], 0);
	}
	for (i = 1; i < 8; i++)
		finish(&bed, &busy[i], 0);
	bed_free(&bed);
}

/* The backend shows whether a prompt has to wait for the one before it. */
static void
only_sequential_backend_is_paced(void)
{
	struct prompt first, second, brief;
	struct bed bed;
	int64_t delay_ms;

	for (delay_ms = 0; delay_ms <= 1000; delay_ms += 1000) {
		bed_make(&bed, 1);
		bed.backends[0].slots = 8;
		bed_take(&bed);
		(void)ask(&bed, &first, 1, 10000, NULL);
		finish(&bed, &first, 1000);
		(void)ask(&bed, &first, 2, 10000, NULL);
		(void)ask(&bed, &second, 3, 10000, NULL);
		finish(&bed, &first, 1000);
		finish(&bed, &second, delay_ms);
		(void)ask(&bed, &first, 4, 10000, NULL);
		(void)ask(&bed, &second, 5, 10000, NULL);
		(void)ask(&bed, &brief, 6, 3000, NULL);
		CU_ASSERT_EQUAL(second.ticket.state, delay_ms == 0 ?
		    TICKET_RUNS : TICKET_WAITS);
		/* An early first token ends the wait. */
		ticket_began(bed.schedule, &first.ticket, bed.now_ms += 500);
		CU_ASSERT_PTR_EQUAL(schedule_next(bed.schedule, bed.now_ms),
		    delay_ms == 0 ? NULL : &brief.ticket);
		finish(&bed, &first, 0);
		finish(&bed, &brief, 0);
		finish(&bed, &second, 0);
		bed_free(&bed);
	}
}

/* Backend "a" is slow once.  Later, all backends are equally fast. */
static void
slow_backend_is_tried_again(void)
{
	struct prompt prompt;
	struct bed bed;
	uint32_t i, early = 0, late = 0;

	bed_make(&bed, 2);
	for (i = 0; i < 60; i++) {
		prompt.ticket = bed_ticket();
		prompt.ticket.prompt_tokens = 1000;
		prompt.ticket.affinity = i + 1;
		prompt.ticket.pin_backend = i < 2 ? bed.backends[i].name : NULL;
		(void)bed_ask(&bed, &prompt.ticket);
		early += i < 20 && prompt.ticket.result.backend[0] == 'a';
		late += i >= 20 && prompt.ticket.result.backend[0] == 'a';
		finish(&bed, &prompt, i == 0 ? 5000 : 1000);
	}
	CU_ASSERT_EQUAL(early, 1);
	CU_ASSERT(late > 0);
	bed_free(&bed);
}

/* Each turn of a long chat is cached, and comes a minute after the last. */
static void
cached_turns_keep_the_uncached_cost(void)
{
	struct route_speed speed = { 0 };
	int64_t turn;

	speed_add_prompt(&speed, false, 1000, 20000, 0);
	for (turn = 1; turn <= 200; turn++) {
		speed_add_prompt(&speed, true, 1000, 100, turn * 60000);
		CU_ASSERT_DOUBLE_EQUAL_FATAL(
		    (double)speed_prompt_token_ms(&speed, false), 20, 0.01);
	}
	/* The stale cost has no weight against a new sample. */
	speed_add_prompt(&speed, false, 1000, 5000, turn * 60000);
	CU_ASSERT_DOUBLE_EQUAL((double)speed_prompt_token_ms(&speed, false), 5,
	    0.1);
}

/*
 * Stream short prompts, one at a time, and return how many "a" has served.
 * It needs a_token_ms for each token, and the other backends need 50 ms.
 */
static int
stream_short_prompts(struct bed *bed, int seconds, int64_t a_token_ms)
{
	int64_t end_ms = bed->now_ms + 1000 * seconds, token_ms;
	struct ticket ticket;
	int served = 0;

	while (bed->now_ms < end_ms) {
		ticket = bed_ticket();
		ticket.prompt_tokens = 20;
		ticket.affinity = (uint64_t)bed->now_ms;
		CU_ASSERT_EQUAL_FATAL(bed_ask(bed, &ticket), TICKET_RUNS);
		served += ticket.result.backend[0] == 'a';
		token_ms = ticket.result.backend[0] == 'a' ? a_token_ms : 50;
		ticket_began(bed->schedule, &ticket, bed->now_ms += token_ms);
		bed->now_ms += 19 * token_ms;
		(void)bed_end(bed, &ticket, TICKET_DONE, false);
	}
	return served;
}

/*
 * Only the slow backend takes long enough to time such prompts.  The node needs
 * its later responses to confirm backend.slow, and to see the recovery.
 */
static void
check_slow_spell(struct bed *bed)
{
	int served;

	CU_ASSERT(stream_short_prompts(bed, 120, 50) > 15);
	(void)stream_short_prompts(bed, 300, 1000);
	served = stream_short_prompts(bed, 600, 1000);
	CU_ASSERT(served >= 5 && served <= 13);
	/* The mean time to first token needs nine retests to fall. */
	(void)stream_short_prompts(bed, 420, 50);
	CU_ASSERT(stream_short_prompts(bed, 120, 50) > 15);
	bed_free(bed);
}

static void
backend_recovers_from_slow_spell(void)
{
	struct bed bed;

	bed_make(&bed, 4);
	check_slow_spell(&bed);
	/* The other backends have a cost of their own, from long prompts. */
	make(&bed);
	check_slow_spell(&bed);
}

static void
longest_known_prefix_is_found(void)
{
	struct prompt prompt = { 0 };
	struct bed bed;

	make(&bed);
	(void)ask(&bed, &prompt, 1, 10000, NULL);
	CU_ASSERT_EQUAL(prompt.ticket.cache.seen_marks, prompt.marks.count);
	finish(&bed, &prompt, 0);
	(void)ask(&bed, &prompt, 20, 10000, NULL);
	CU_ASSERT_EQUAL(prompt.ticket.cache.seen_marks, SHARED_MARKS);
	finish(&bed, &prompt, 0);
	bed_free(&bed);
}

static const struct suite_test tests[] = {
	{ "only a sequential backend is paced",
	    only_sequential_backend_is_paced },
	{ "a slow backend is tried again", slow_backend_is_tried_again },
	{ "queued prompts run in order of their cost",
	    queued_prompts_run_in_order_of_cost },
	{ "a prompt follows its long prefix", prompt_follows_long_prefix },
	{ "a prompt avoids long prompts ahead",
	    prompt_avoids_long_prompts_ahead },
	{ "a cancelled prompt leaves no backlog",
	    cancelled_prompt_leaves_no_backlog },
	{ "a prompt waits only while it is cached",
	    prompt_waits_only_while_cached },
	{ "cached turns keep the uncached cost",
	    cached_turns_keep_the_uncached_cost },
	{ "a backend recovers from a slow spell",
	    backend_recovers_from_slow_spell },
	{ "the longest known prefix is found", longest_known_prefix_is_found },
};

SUITE_MAIN("schedule prompt", tests)
