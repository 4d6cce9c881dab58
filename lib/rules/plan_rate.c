#include "detect/fault.h"
#include "rules/batch.h"
#include "rules/plan.h"
#include "rules/plan_rate.h"
#include "rules/plan_work.h"

/*
 * Slow start for automatic plans (guard G3 in docs/dev/healing.md 3.7).  For
 * each axis, such as a fault class, one plan may run at first.  The limit
 * doubles after each success.  A failure resets it to one and adds a delay,
 * which doubles from 30 s to 10 min and always expires by itself.
 *
 * Flap damping (guard G8) follows RFC 2439.  Each recurrence adds penalty
 * points, with a half-life of five minutes.  Repairs stop at FLAP_SUPPRESS and
 * resume below FLAP_REUSE.  Only integer arithmetic is used.
 */

struct rate_limit
rate_limit_new(void)
{
	return (struct rate_limit){ .width = 1,
	    .backoff_ms = RATE_LIMIT_BACKOFF_MIN_MS };
}

void
rate_limit_succeeded(struct rate_limit *pace)
{
	pace->failures = 0;
	pace->backoff_ms = RATE_LIMIT_BACKOFF_MIN_MS;
	pace->ready_ms = 0;
	if (pace->width < RATE_LIMIT_WIDTH_MAX)
		pace->width *= 2;
}

void
rate_limit_failed(struct rate_limit *pace, int64_t now_ms, uint64_t seed)
{
	/* Apply a jitter of 80% to 120%. */
	int64_t wait_ms = pace->backoff_ms * (800 + (int64_t)(seed % 401)) /
	    1000;

	pace->failures++;
	pace->width = 1;
	pace->ready_ms = now_ms + wait_ms;
	pace->backoff_ms *= 2;
	if (pace->backoff_ms > RATE_LIMIT_BACKOFF_MAX_MS)
		pace->backoff_ms = RATE_LIMIT_BACKOFF_MAX_MS;
}

/* 2^(-i/16), scaled by 65536. */
static const int64_t halves[16] = {
	65536, 62757, 60097, 57549, 55109, 52773, 50535, 48393,
	46341, 44376, 42495, 40693, 38968, 37316, 35734, 34219
};

int64_t
flap_penalty(const struct flap *flap, int64_t now_ms)
{
	int64_t sixteenths = (now_ms - flap->at_ms) * 16 / FLAP_HALF_MS;
	int64_t penalty = flap->penalty;

	if (sixteenths <= 0)
		return penalty;
	if (sixteenths / 16 >= 62)
		return 0;
	penalty = penalty * halves[sixteenths % 16] / 65536;
	return penalty >> (sixteenths / 16);
}

void
flap_add(struct flap *flap, int64_t now_ms)
{
	flap->penalty = flap_penalty(flap, now_ms) + FLAP_POINTS;
	/* Cap the penalty to limit suppression to four half-lives. */
	if (flap->penalty > FLAP_REUSE * 16)
		flap->penalty = FLAP_REUSE * 16;
	flap->at_ms = now_ms;
	if (flap->penalty >= FLAP_SUPPRESS)
		flap->suppressed = true;
}

bool
flap_is_suppressed(const struct flap *flap, int64_t now_ms)
{
	return flap->suppressed && flap_penalty(flap, now_ms) >= FLAP_REUSE;
}

/* Apply the limits to plans. */

static const char *
class_name(int64_t class)
{
	const struct fault_kind *kind = fault_kind_find((unsigned int)class);

	return kind == NULL ? "" : kind->name;
}

static struct rate_limit
pace_of(const struct cluster_state *state, const struct row_plan *plan)
{
	const struct row_pace *row = state_pace(state, "class",
	    class_name(plan->class));

	return row == NULL ? rate_limit_new() : (struct rate_limit){
		.width = row->width, .backoff_ms = row->backoff_ms,
		.ready_ms = row->ready_ms, .failures = row->failures };
}

static int64_t
acting_of_class(const struct cluster_state *state, const struct row_plan *plan)
{
	const struct row_plan *other;
	int64_t count = 0;

	STATE_EACH(other, state, PLAN)
		if (other->id != plan->id && other->class == plan->class &&
		    plan_is_acting(other->state) && !batch_includes(other) &&
		    !plan_is_passive(state, other))
			count++;
	return count;
}

bool
plan_rate_allows(const struct cluster_state *state, const struct row_plan *plan,
    int64_t now_ms, int64_t *have, int64_t *need)
{
	struct rate_limit pace = pace_of(state, plan);

	*have = *need = 0;
	if (now_ms < pace.ready_ms) {
		*need = pace.ready_ms - now_ms;
		return false;
	}
	*have = acting_of_class(state, plan);
	*need = pace.width;
	return *have < *need;
}

void
plan_rate_ended(struct applying *applying, const struct row_plan *plan,
    bool helped)
{
	struct rate_limit pace = pace_of(applying->state, plan);
	const struct entry_fact *seed = entry_fact(applying->entry,
	    FACT_ARMS_SEED, NULL);
	struct row_pace row = { .width = 1 };

	if (helped)
		rate_limit_succeeded(&pace);
	else
		rate_limit_failed(&pace, applying->now_ms, seed == NULL ?
		    (uint64_t)applying->index * 7919 :
		    (uint64_t)seed->value);
	row.width = pace.width;
	row.backoff_ms = pace.backoff_ms;
	row.ready_ms = pace.ready_ms;
	row.failures = pace.failures;
	put_text(row.axis, "class");
	put_text(row.value, class_name(plan->class));
	applying_put(applying, ROW_TABLE_PACE, &row);
}

static struct flap
flap_of(const struct cluster_state *state, int64_t class, const char *target,
    const char *device)
{
	const struct row_flap *row = state_flap(state, class, target, device);

	return row == NULL ? (struct flap){ 0 } : (struct flap){
		.penalty = row->penalty, .at_ms = row->at_ms,
		.suppressed = row->suppressed != 0 };
}

bool
plan_flap_allows(const struct cluster_state *state, const struct row_plan *plan,
    int64_t now_ms, int64_t *have, int64_t *need)
{
	struct flap flap = flap_of(state, plan->class, plan->target,
	    plan->device);

	*have = flap_penalty(&flap, now_ms);
	*need = FLAP_REUSE;
	return !flap_is_suppressed(&flap, now_ms);
}

void
plan_flap_add(struct applying *applying, const struct row_fault *fault)
{
	struct flap flap = flap_of(applying->state, fault->class,
	    fault->target, fault->device);
	struct row_flap row = { .class = fault->class };

	if (!flap_is_suppressed(&flap, applying->now_ms))
		flap.suppressed = false;
	flap_add(&flap, applying->now_ms);
	row.penalty = flap.penalty;
	row.at_ms = flap.at_ms;
	row.suppressed = flap.suppressed;
	put_text(row.target, fault->target);
	put_text(row.device, fault->device);
	applying_put(applying, ROW_TABLE_FLAP, &row);
}
