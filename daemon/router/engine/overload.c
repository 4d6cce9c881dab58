#include "router/engine/overload.h"

#include <stdlib.h>

#include "lib/clock.h"
#include "lib/file.h"
#include "lib/util.h"

/* A worker is starved if it could run for this share of the time. */
#define BUSY_SHARE		0.9
#define SMOOTH_MS		500
/* With this many requests, start measuring before any is lost. */
#define SUSPECT_IN_FLIGHT	256
/* The limit starts after this time, and this many and this share of losses. */
#define STARVED_MS		2000
#define LOST_MIN		8
#define LOST_SHARE		0.05
/* The weight that the counts of requests keep at each sweep. */
#define COUNT_DECAY		0.875
/* The limit is lifted when it has refused nothing for this long. */
#define QUIET_MS		5000
/*
 * The limit is a multiple of the running requests.  A few more are admitted
 * while the loop keeps up, so that a free slot always finds a request.
 */
#define GROWTH			1.5
#define REDUCTION		0.8
#define LIMIT_SPARE		8
/* Credit is counted in refusals. */
#define CREDIT_PER_REQUEST	(1.0 / 3)
#define CREDIT_PER_SWEEP	2
#define CONNECTION_COST		2

double
overload_read_busy_ms(void)
{
	char text[96], *end;
	double run_ns;

	/* Without scheduler statistics, only the CPU time is known. */
	if (file_read_text("/proc/thread-self/schedstat", 0, text,
	    sizeof(text)) <= 0)
		return (double)clock_ms(CLOCK_THREAD_CPUTIME_ID);
	run_ns = strtod(text, &end);
	return (run_ns + strtod(end, NULL)) / (double)NS_PER_MS;
}

bool
overload_is_suspected(const struct overload *overload, unsigned int in_flight)
{
	return overload->limit > 0 || overload->lost >= 1 ||
	    in_flight >= SUSPECT_IN_FLIGHT;
}

static void
measure_starvation(struct overload *overload,
    const struct overload_sample *sample)
{
	double elapsed_ms = (double)(sample->now_ms - overload->sampled_ms);

	/* Smooth over the moments in which the worker waits for a mutex. */
	if (overload->sampled_ms == 0)
		overload->share = BUSY_SHARE;
	else
		overload->share = (overload->share * SMOOTH_MS +
		    sample->busy_ms - overload->busy_ms) /
		    (SMOOTH_MS + elapsed_ms);
	if (overload->share < BUSY_SHARE)
		overload->starved_ms = 0;
	else if (overload->starved_ms == 0)
		overload->starved_ms = sample->now_ms;
	overload->sampled_ms = sample->now_ms;
	overload->busy_ms = sample->busy_ms;
}

static bool
is_overloaded(const struct overload *overload, int64_t now_ms)
{
	return overload->starved_ms != 0 &&
	    now_ms - overload->starved_ms >= STARVED_MS &&
	    overload->lost >= LOST_MIN &&
	    overload->lost >= LOST_SHARE * overload->ended;
}

static unsigned int
choose_limit(const struct overload *overload,
    const struct overload_sample *sample)
{
	/*
	 * With CPU time to spare, any queue is due to the backends.  Grow
	 * gradually, or a flood would fill the queue before the next shortage
	 * is measured.
	 */
	if (overload->starved_ms == 0)
		return MAX(overload->limit, LIMIT_SPARE + sample->in_flight +
		    sample->in_flight / 4);
	return LIMIT_SPARE + (unsigned int)(overload->running *
	    (sample->lag_ms > OVERLOAD_LAG_MS ? REDUCTION : GROWTH));
}

static void
add_credit(struct overload *overload, double credit)
{
	overload->credit = MIN(overload->credit + credit, overload->limit);
}

static bool
spend_credit(struct overload *overload, double cost)
{
	if (overload->limit == 0 || overload->starved_ms == 0)
		return true;
	if (overload->credit < cost)
		return false;
	overload->credit -= cost;
	return true;
}

void
overload_count(struct overload *overload, bool lost)
{
	overload->ended++;
	if (lost)
		overload->lost++;
	else if (overload->limit > 0)
		add_credit(overload, CREDIT_PER_REQUEST);
}

void
overload_update(struct overload *overload, const struct overload_sample *sample)
{
	overload->running = (overload->running + sample->running) / 2;
	if (overload_is_suspected(overload, sample->in_flight))
		measure_starvation(overload, sample);
	else
		overload->sampled_ms = overload->starved_ms = 0;
	if (is_overloaded(overload, sample->now_ms) || (overload->limit > 0 &&
	    sample->now_ms - overload->refused_ms < QUIET_MS))
		overload->limit = choose_limit(overload, sample);
	else
		overload->limit = 0;
	add_credit(overload, CREDIT_PER_SWEEP);
	overload->ended *= COUNT_DECAY;
	overload->lost *= COUNT_DECAY;
}

enum overload_verdict
overload_judge(struct overload *overload,
    const struct overload_request *request)
{
	unsigned int limit = overload->limit;

	if (limit == 0)
		return OVERLOAD_ADMIT;
	if (request->in_flight <= limit + (request->urgent ? limit / 2 : 0))
		return OVERLOAD_ADMIT;
	overload->refused_ms = request->now_ms;
	return spend_credit(overload, 1) ? OVERLOAD_REFUSE : OVERLOAD_CLOSE;
}

bool
overload_accept(struct overload *overload, unsigned int in_flight)
{
	/* The connections that are left do not keep the worker busy. */
	if (in_flight <= overload->limit / 2 ||
	    spend_credit(overload, CONNECTION_COST))
		return true;
	overload->refused_ms = overload->sampled_ms;
	return false;
}
