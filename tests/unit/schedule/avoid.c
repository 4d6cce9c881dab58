/*
 * Simulates clients and backends in virtual time.  The schedule sees only what
 * happens to requests: there are no faults, verdicts, probes or canaries.
 */
#include <stdio.h>
#include <string.h>

#include "tests/unit/schedule/bed.h"
#include "tests/unit/suite.h"

#define STEP_MS		250
#define CLIENTS		256
#define AVOIDED_MS	15000
#define OBSERVED_MS	120000
/* Trial requests at 30 s and after a further 60 s. */
#define TRIALS_MAX	3
#define BREAKER_TRIALS_MAX 15
#define COUNT(array)	(sizeof(array) / sizeof((array)[0]))

/* A stopped, deadlocked, spinning or powered-off backend is just silent. */
enum state { HEALTHY, SILENT, REFUSING, BROKEN };

struct workload {
	const char	*name;
	bool		 whole;
	int64_t		 timeout_ms;	/* 0: the client waits for ever */
	uint32_t	 prompt_tokens;
	int64_t		 first_ms;	/* until the first token */
	int64_t		 total_ms;
	bool		 cold;		/* the model must be loaded */
};

static struct {
	struct ticket		 ticket;
	const struct workload	*work;	/* NULL: the entry is free */
	unsigned int		 seen;	/* attempts that have been counted */
} clients[CLIENTS];

static struct bed bed;
static enum state state_of_a;
static unsigned int sent_to_a, failed, completed, serial;

static void
start(const struct workload *work)
{
	struct ticket *ticket;
	size_t i = 0;

	while (i < CLIENTS - 1 && clients[i].work != NULL)
		i++;
	CU_ASSERT_PTR_NULL_FATAL(clients[i].work);
	ticket = &clients[i].ticket;
	*ticket = bed_ticket();
	ticket->non_streaming = work->whole;
	ticket->prompt_tokens = work->prompt_tokens;
	ticket->affinity = ++serial;
	clients[i].work = work;
	clients[i].seen = 0;
	bed_ask(&bed, ticket);
}

/* Do what the backend and the router's sweep would do for a request. */
static void
advance(struct ticket *ticket, const struct workload *work)
{
	enum state state = ticket->result.backend[0] == 'a' ? state_of_a :
	    HEALTHY;
	int64_t ran_ms = bed.now_ms - ticket->attempt.dispatched_ms;

	if (state == REFUSING || state == BROKEN) {
		bed_end(&bed, ticket, state == REFUSING ? TICKET_UNREACHED :
		    TICKET_ERROR, !ticket->attempt.began);
	} else if (state == HEALTHY && ran_ms >= work->total_ms) {
		bed_end(&bed, ticket, TICKET_DONE, false);
		completed++;
	} else if (state == HEALTHY && !work->whole &&
	    ran_ms >= work->first_ms) {
		ticket_began(bed.schedule, ticket, bed.now_ms);
		ticket_goes_on(bed.schedule, ticket, bed.now_ms);
	} else if (work->timeout_ms > 0 &&
	    bed.now_ms - ticket->requested_ms >= work->timeout_ms) {
		bed_end(&bed, ticket, TICKET_LEFT, false);
	} else if (bed_moves(&bed, ticket)) {
		bed_end(&bed, ticket, TICKET_MOVED, true);
	} else if (bed_refuses(&bed, ticket) ||
	    bed_interrupts(&bed, ticket)) {
		bed_end(&bed, ticket, TICKET_HUNG, false);
		failed++;
	}
}

static void
step(void)
{
	struct ticket *ticket;
	size_t i;

	bed.now_ms += STEP_MS;
	bed_take(&bed);
	while (schedule_next(bed.schedule, bed.now_ms) != NULL)
		continue;
	for (i = 0; i < CLIENTS; i++) {
		ticket = &clients[i].ticket;
		if (clients[i].work == NULL)
			continue;
		if (ticket->result.attempts > clients[i].seen)
			sent_to_a += ticket->result.backend[0] == 'a';
		clients[i].seen = ticket->result.attempts;
		if (ticket->state == TICKET_RUNS)
			advance(ticket, clients[i].work);
		failed += ticket->state == TICKET_REFUSED;
		if (ticket->state == TICKET_REFUSED ||
		    ticket->state == TICKET_ENDED)
			clients[i].work = NULL;
	}
}

/* Start a request every period_ms, or none if work is NULL. */
static void
run(const struct workload *work, int64_t period_ms, int64_t duration_ms)
{
	int64_t ms;

	for (ms = 0; ms < duration_ms; ms += STEP_MS) {
		if (work != NULL && ms % period_ms == 0)
			start(work);
		step();
	}
}

static void
setup(size_t backends, enum schedule_policy policy)
{
	size_t i;

	bed_make(&bed, backends);
	bed.rule.policy = policy;
	for (i = 0; i < backends; i++)
		bed.backends[i].slots = 64;
	bed_take(&bed);
	state_of_a = HEALTHY;
	sent_to_a = failed = completed = 0;
}

static void
teardown(void)
{
	size_t i;

	for (i = 0; i < CLIENTS; i++) {
		if (clients[i].work != NULL)
			bed_end(&bed, &clients[i].ticket, TICKET_LEFT, false);
		clients[i].work = NULL;
	}
	bed_free(&bed);
}

static const struct workload short_work[] = {
	{ "streaming", false, 0, 100, 250, 1000, false },
	{ "streaming, long prompts", false, 0, 4000, 500, 1000, false },
	{ "non-streaming", true, 0, 100, 250, 1000, false },
	{ "non-streaming, slow", true, 0, 100, 250, 6000, false },
	{ "streaming, 4 s timeout", false, 4000, 100, 250, 1000, false },
	{ "non-streaming, 4 s timeout", true, 4000, 100, 250, 1000, false },
	{ "non-streaming, 4 s timeout, slow", true, 4000, 100, 250, 2000,
	    false },
};

static void
check_avoided(const struct workload *work, enum state state,
    enum schedule_policy policy, int64_t period_ms)
{
	/* A breaker sends more trials, but they fail fast and are retried. */
	unsigned int most = state == SILENT ? TRIALS_MAX : BREAKER_TRIALS_MAX;

	setup(2, policy);
	run(work, period_ms, 60000);
	CU_ASSERT_TRUE(sent_to_a > 0);
	state_of_a = state;
	/* Nothing can be known before the backend has been sent a request. */
	for (sent_to_a = 0; sent_to_a == 0 && completed < 1000;)
		run(work, period_ms, period_ms);
	run(work, period_ms, AVOIDED_MS - period_ms);
	sent_to_a = 0;
	run(work, period_ms, OBSERVED_MS);
	if (sent_to_a > most || failed > 0) {
		printf("%s, state %d, policy %d, every %d ms: %u sent, "
		    "%u failed\n", work->name, state, policy, (int)period_ms,
		    sent_to_a, failed);
		CU_FAIL("the backend was not avoided");
	}
	teardown();
}

static void
an_unhealthy_backend_is_avoided_within_15_s(void)
{
	static const enum schedule_policy policies[] = { SCHEDULE_AUTO,
		SCHEDULE_ROUND_ROBIN, SCHEDULE_LEAST_LOADED };
	static const int64_t periods_ms[] = { 250, 1000, 3000 };
	size_t i, j, k;
	int state;

	for (state = SILENT; state <= BROKEN; state++)
		for (i = 0; i < COUNT(short_work); i++)
			for (j = 0; j < COUNT(policies); j++)
				for (k = 0; k < COUNT(periods_ms); k++)
					check_avoided(&short_work[i], state,
					    policies[j], periods_ms[k]);
}

static const struct workload long_work[] = {
	{ "reasoning", false, 0, 100, 250, 600000, false },
	{ "reasoning, non-streaming", true, 0, 100, 250, 600000, false },
	{ "held-back tool call", false, 0, 100, 600000, 600000, false },
	{ "long prompt", false, 0, 30000, 300000, 301000, false },
	{ "long prompt, non-streaming", true, 0, 30000, 300000, 301000, false },
	{ "slow load", false, 0, 100, 300000, 301000, true },
};

static void
check_long_work(const struct workload *work, size_t backends)
{
	setup(backends, SCHEDULE_AUTO);
	run(&short_work[0], 1000, 30000);
	run(&short_work[2], 1000, 30000);
	run(NULL, 0, 2000);
	bed.models[0].loaded = bed.models[1].loaded = !work->cold;
	bed_take(&bed);
	completed = 0;
	start(work);
	run(NULL, 0, 120000);
	/* The backend still accepts requests, even if it is the only one. */
	start(work);
	run(NULL, 0, 2 * work->total_ms);
	if (completed != 2 || failed > 0) {
		printf("%s, %zu backends: %u completed, %u failed\n",
		    work->name, backends, completed, failed);
		CU_FAIL("healthy work was lost");
	}
	teardown();
}

static void
long_healthy_work_never_fails(void)
{
	size_t i;

	for (i = 0; i < COUNT(long_work); i++) {
		check_long_work(&long_work[i], 1);
		check_long_work(&long_work[i], 2);
	}
}

static const struct suite_test tests[] = {
	{ "an unhealthy backend is avoided within 15 s",
	    an_unhealthy_backend_is_avoided_within_15_s },
	{ "long healthy work never fails", long_healthy_work_never_fails },
};

SUITE_MAIN("schedule avoid", tests)
