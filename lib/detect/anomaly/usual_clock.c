/*
 * Divides time into periods, and detects gaps and interval changes.
 *
 * Timestamps cannot distinguish a gap from a clock jump, but a jump shifts
 * every daily profile.  For a day after either, two profile slots are
 * therefore tried: the one given by the clock, and the rival that continues
 * from the last period.  The better fit is kept.
 */
#include "detect/anomaly/usual_parts.h"
#include "lib/util.h"

#define GAP_INTERVALS	4
/* Adopt a new sampling interval after this many consecutive periods. */
#define ODD_PERIODS	12
/* A period is unreliable if its row count is below normal by this factor. */
#define FEWER_ROWS	4
#define HALF_LIFE_MS	(28 * DAY_MS)
#define AGE_MS		HOUR_MS
/* Margin by which the alternative profile slot must win to be adopted. */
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

static bool
alike(int64_t a_ms, int64_t b_ms)
{
	return 3 * a_ms > 2 * b_ms && 2 * a_ms < 3 * b_ms;
}

static void
measure(struct usual_clock *clock, int64_t passed_ms,
    struct usual_period *period)
{
	int64_t rule_ms = clock->interval_ms;
	bool thin = FEWER_ROWS * clock->open_rows < clock->rows;

	if (clock->periods == 0) {
		period->length_ms = USUAL_PERIOD_MS;
		return;
	}
	if (alike(passed_ms, rule_ms) && !thin) {
		clock->odd_periods = 0;
		clock->rows += (clock->open_rows - clock->rows) / 2;
	} else if (passed_ms > 0 &&
	    (rule_ms == 0 || ++clock->odd_periods >= ODD_PERIODS)) {
		period->changed = rule_ms != 0;
		rule_ms = MIN(passed_ms, DAY_MS);
		clock->interval_ms = rule_ms;
		clock->rows = clock->open_rows;
		clock->odd_periods = 0;
	}
	period->gap = passed_ms <= 0 || passed_ms > GAP_INTERVALS * rule_ms;
	period->length_ms = period->gap ? rule_ms : passed_ms;
	/* Tolerate one long period, which a lost row can cause. */
	period->unsure = period->gap || thin || clock->odd_periods > 1 ||
	    (clock->odd_periods > 0 && passed_ms < rule_ms);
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
	clock->doubt_ms -= MIN(clock->doubt_ms, period->length_ms);
}

/*
 * Return the step in seconds, or 0 if it is irregular.  An irregular step may
 * be a clock jump, which must not be used to compute a counter's rate.
 */
static double
trusted_seconds(struct usual_clock *clock, int64_t step_ms)
{
	int64_t before = clock->step_ms;

	if (step_ms <= 0)
		return 0;
	if (before == 0)
		before = step_ms;
	clock->step_ms = (before + 1 + MIN(step_ms, 2 * before)) / 2;
	return alike(step_ms, before) ? (double)step_ms / 1000 : 0;
}

bool
usual_clock_row(struct usual_clock *clock, int64_t time_ms,
    struct usual_period *period)
{
	int64_t step_ms = time_ms - clock->row_ms;

	if (!clock->running || time_ms < clock->open_ms) {
		clock->open_ms = time_ms;
		step_ms = 0;
	}
	clock->running = true;
	clock->row_ms = time_ms;
	clock->open_rows++;
	*period = (struct usual_period){ .keep = 1,
	    .row_seconds = trusted_seconds(clock, step_ms) };
	/* A period ends with the row that is closest to the full minute. */
	if (time_ms - clock->open_ms + step_ms / 2 < USUAL_PERIOD_MS)
		return false;
	measure(clock, time_ms - clock->last_ms, period);
	choose_slots(clock, time_ms, period);
	clock->open_ms = clock->last_ms = time_ms;
	clock->open_rows = 0;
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
