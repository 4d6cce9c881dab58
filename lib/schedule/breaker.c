#include <assert.h>
#include <string.h>

#include "schedule/breaker.h"
#include "lib/util.h"

enum drover_breaker
breaker_state(const struct breaker *breaker, int64_t now_ms)
{
	if (!breaker->open)
		return DROVER_BREAKER_CLOSED;
	return now_ms < breaker->until_ms ? DROVER_BREAKER_OPEN :
	    DROVER_BREAKER_HALF_OPEN;
}

bool
breaker_plain(const struct breaker *breaker)
{
	return !breaker->open && breaker->ramp == 0;
}

bool
breaker_allows(const struct breaker *breaker, const struct breaker_rules *rules,
    unsigned int in_flight, int64_t now_ms)
{
	if (rules->failures == 0)
		return true;
	switch (breaker_state(breaker, now_ms)) {
	case DROVER_BREAKER_CLOSED:
		return breaker->ramp == 0 || in_flight < breaker->ramp;
	case DROVER_BREAKER_HALF_OPEN:
		return breaker->trials < (rules->trials > 0 ?
		    rules->trials : 1);
	default:
		return false;
	}
}

bool
breaker_admit(struct breaker *breaker)
{
	if (breaker->open)
		breaker->trials++;
	return breaker->open;
}

static void
reset_counters(struct breaker *breaker)
{
	memset(breaker->part, 0, sizeof(breaker->part));
	breaker->in_row = breaker->unreached = 0;
	breaker->ramp = breaker->ramp_good = 0;
}

/* Open for twice as long as the last time, with a jitter of 20%. */
static void
open_breaker(struct breaker *breaker, const struct breaker_rules *rules,
    int64_t now_ms, uint64_t random)
{
	int64_t open_ms = breaker->open_ms == 0 ? BREAKER_OPEN_MS :
	    2 * breaker->open_ms;

	open_ms = MIN(rules->reset_ms, open_ms);
	if (!breaker->open)
		breaker->since_ms = now_ms;
	reset_counters(breaker);
	breaker->open = true;
	breaker->opened_ms = now_ms;
	breaker->open_ms = open_ms;
	breaker->until_ms = now_ms + open_ms * 4 / 5 +
	    (int64_t)(random % 1024) * open_ms * 2 / 5 / 1024;
}

static void
close_breaker(struct breaker *breaker, int64_t now_ms)
{
	reset_counters(breaker);
	breaker->open = false;
	/* A canary can end the open period early. */
	breaker->since_ms = breaker->until_ms = now_ms;
	breaker->ramp = 1;
}

static void
count_outcome(struct breaker *breaker, bool good, int64_t now_ms)
{
	int64_t number = now_ms / BREAKER_PART_MS, passed;
	uint16_t *counter;

	passed = number - breaker->part_number;
	passed = MIN(BREAKER_PARTS, passed);
	for (; passed > 0; passed--)
		memset(&breaker->part[(number - passed + 1) % BREAKER_PARTS],
		    0, sizeof(breaker->part[0]));
	breaker->part_number = number;
	counter = good ? &breaker->part[number % BREAKER_PARTS].good :
	    &breaker->part[number % BREAKER_PARTS].bad;
	if (*counter < UINT16_MAX)
		(*counter)++;
}

static bool
half_failed(const struct breaker *breaker)
{
	unsigned int i, good = 0, bad = 0;

	for (i = 0; i < BREAKER_PARTS; i++) {
		good += breaker->part[i].good;
		bad += breaker->part[i].bad;
	}
	return good + bad >= BREAKER_SAMPLES_MIN && bad >= good;
}

/*
 * After the breaker has closed, allow 1, 2, 4 and more concurrent requests up
 * to the limit, so that the full load does not hit a recovering backend.
 */
static void
record_success(struct breaker *breaker, unsigned int limit, int64_t now_ms)
{
	count_outcome(breaker, true, now_ms);
	breaker->in_row = breaker->unreached = 0;
	if (breaker->ramp == 0 || ++breaker->ramp_good < breaker->ramp)
		return;
	breaker->ramp_good = 0;
	breaker->ramp *= 2;
	if (breaker->ramp < limit)
		return;
	breaker->ramp = 0;
	breaker->open_ms = 0;
}

static void
record_failure(struct breaker *breaker, const struct breaker_rules *rules,
    bool reached, int64_t now_ms, uint64_t random)
{
	bool at_start = breaker->ramp == 1;

	count_outcome(breaker, false, now_ms);
	breaker->in_row++;
	breaker->unreached = reached ? 0 : breaker->unreached + 1;
	breaker->ramp /= 2;
	breaker->ramp_good = 0;
	if (at_start || breaker->in_row >= rules->failures ||
	    breaker->unreached >= BREAKER_UNREACHED_MAX ||
	    half_failed(breaker))
		open_breaker(breaker, rules, now_ms, random);
}

void
breaker_record(struct breaker *breaker, const struct breaker_rules *rules,
    enum breaker_event event, bool trial, unsigned int limit, int64_t now_ms,
    uint64_t random)
{
	if (trial) {
		assert(breaker->trials > 0);
		breaker->trials--;
	}
	if (rules->failures == 0) {
		reset_counters(breaker);
		breaker->open = false;
		return;
	}
	if (event == BREAKER_NEUTRAL)
		return;
	if (!breaker->open) {
		if (event == BREAKER_GOOD)
			record_success(breaker, limit, now_ms);
		else
			record_failure(breaker, rules, event == BREAKER_BAD,
			    now_ms, random);
		return;
	}
	/*
	 * Ignore late results of requests that were sent before the breaker
	 * last opened.  Only a current trial shows the backend's present state.
	 */
	if (!trial || now_ms < breaker->until_ms)
		return;
	if (event == BREAKER_GOOD)
		close_breaker(breaker, now_ms);
	else
		open_breaker(breaker, rules, now_ms, random);
}

void
breaker_proved(struct breaker *breaker, int64_t proved_ms, int64_t now_ms)
{
	if (breaker->open && proved_ms > breaker->opened_ms)
		close_breaker(breaker, now_ms);
}

void
breaker_reset(struct breaker *breaker, int64_t now_ms)
{
	if (breaker->open)
		close_breaker(breaker, now_ms);
	reset_counters(breaker);
	breaker->open_ms = 0;
}
