/*
 * Cuts time into periods, and tells gaps and a changed interval.
 *
 * Times alone do not tell a gap from a jump of the clock, yet after a jump
 * every daily profile is out of phase.  So for a day after either, two slots
 * are tried, that of the clock and that which follows the last one without a
 * break, and the one that fitted better is kept.
 */
#include "detect/usual_parts.h"

#define GAP_INTERVALS	T(gapn, 4)
/* So many periods in a row at another interval make it the rule. */
#define ODD_PERIODS	12
#define HALF_LIFE_MS	(T(half, 14) * DAY_MS)
#define AGE_MS		HOUR_MS
/* The rival must be this far ahead, so that noise does not choose it. */
#define LEAD_MIN	2
/* 1970 began on a Thursday. */
#define MONDAY_MS	(3 * DAY_MS)

static int64_t
in_week(int64_t time_ms)
{
	return (time_ms % WEEK_MS + WEEK_MS) % WEEK_MS;
}

static unsigned
slot(int64_t time_ms)
{
	int64_t week_ms = in_week(time_ms + MONDAY_MS);

	return (unsigned)(week_ms % DAY_MS * DAY_SLOTS / DAY_MS) +
	    (week_ms >= 5 * DAY_MS ? DAY_SLOTS : 0);
}

/* The length of the period, or of a usual one where that is unknown. */
static void
measure(struct usual_clock *clock, int64_t passed_ms,
    struct usual_period *period)
{
	int64_t interval = clock->interval_ms;

	if (clock->periods == 0) {
		period->length_ms = USUAL_PERIOD_MS;
		return;
	}
	if (passed_ms > 0 && 3 * passed_ms > 2 * interval &&
	    2 * passed_ms < 3 * interval)
		clock->odd_periods = 0;
	else if (passed_ms > 0 &&
	    (interval == 0 || ++clock->odd_periods >= ODD_PERIODS)) {
		period->changed = interval != 0;
		interval = passed_ms < DAY_MS ? passed_ms : DAY_MS;
		clock->interval_ms = interval;
		clock->odd_periods = 0;
	}
	period->gap = passed_ms <= 0 || passed_ms > GAP_INTERVALS * interval;
	period->length_ms = period->gap ? interval : passed_ms;
}

static void
choose_slots(struct usual_clock *clock, int64_t time_ms,
    struct usual_period *period)
{
	if (period->gap) {
		clock->rival_ms = in_week(clock->last_ms + clock->phase_ms +
		    period->length_ms - time_ms);
		clock->doubt_ms = DAY_MS;
		clock->lead = 0;
	} else if (clock->doubt_ms > 0 && clock->lead > LEAD_MIN) {
		int64_t loser = clock->phase_ms;

		clock->phase_ms = clock->rival_ms;
		clock->rival_ms = loser;
		clock->lead = -clock->lead;
	}
	period->slot = period->rival = slot(time_ms + clock->phase_ms);
	if (clock->doubt_ms > 0)
		period->rival = slot(time_ms + clock->rival_ms);
	clock->doubt_ms -= clock->doubt_ms < period->length_ms ?
	    clock->doubt_ms : period->length_ms;
}

static bool
period_ends(struct usual_clock *clock, int64_t time_ms)
{
	int64_t step_ms = time_ms - clock->row_ms;

	if (!clock->running || time_ms < clock->open_ms) {
		clock->open_ms = time_ms;
		step_ms = 0;
	}
	clock->running = true;
	clock->row_ms = time_ms;
	/* With the row that is nearest to the end of the minute. */
	return time_ms - clock->open_ms + step_ms / 2 >= USUAL_PERIOD_MS;
}

bool
usual_clock_row(struct usual_clock *clock, int64_t time_ms,
    struct usual_period *period)
{
	if (!period_ends(clock, time_ms))
		return false;
	*period = (struct usual_period){ .keep = 1 };
	measure(clock, time_ms - clock->last_ms, period);
	choose_slots(clock, time_ms, period);
	clock->open_ms = clock->last_ms = time_ms;
	clock->periods++;
	clock->span_ms += period->length_ms;
	if (period->changed)
		clock->settling = USUAL_LEARN_PERIODS;
	else if (clock->settling > 0)
		clock->settling--;
	if ((clock->unaged_ms += period->length_ms) >= AGE_MS) {
		period->keep = exp2f(-(float)clock->unaged_ms / HALF_LIFE_MS);
		clock->unaged_ms = 0;
	}
	return true;
}

void
usual_clock_vote(struct usual_clock *clock, float vote)
{
	if (clock->doubt_ms > 0)
		clock->lead += vote;
}
