#include "rules/learn.h"

/* A decay factor of 0.98 gives a half-life of 34 faults. */
#define KEEP_NUM	980
#define KEEP_DEN	1000
#define ONE		1000	/* one trial, in thousandths */
/* A new sample has a weight of 1/5 in the duration and cost averages. */
#define MEAN_DEN	5

struct row_arm
strategy_stats_new(int64_t class, const struct strategy *strategy)
{
	return (struct row_arm){ .class = class,
		.strategy = strategy->number, .a0_milli = strategy->a_milli,
		.b0_milli = strategy->b_milli, .a_milli = strategy->a_milli,
		.b_milli = strategy->b_milli,
		.duration_ms = strategy->duration_ms,
		.cost_slot_s = strategy->cost_slot_s };
}

static int64_t
decay_toward(int64_t prior, int64_t value)
{
	return prior + (value - prior) * KEEP_NUM / KEEP_DEN;
}

void
strategy_stats_decay(struct row_arm *arm)
{
	arm->a_milli = decay_toward(arm->a0_milli, arm->a_milli);
	arm->b_milli = decay_toward(arm->b0_milli, arm->b_milli);
}

static int64_t
update_mean(int64_t mean, int64_t value)
{
	return mean + (value - mean) / MEAN_DEN;
}

void
strategy_stats_learn(struct row_arm *arm, enum plan_verdict verdict,
    int64_t duration_ms, int64_t cost_slot_s, int64_t now_ms)
{
	arm->tried++;
	arm->last_ms = now_ms;
	if (verdict == PLAN_VERDICT_HELPED) {
		arm->helped++;
		arm->a_milli += ONE;
		arm->duration_ms = update_mean(arm->duration_ms, duration_ms);
		arm->cost_slot_s = update_mean(arm->cost_slot_s, cost_slot_s);
		return;
	}
	arm->b_milli += ONE;
	if (verdict == PLAN_VERDICT_WORSE) {
		arm->worse++;
		arm->b_milli += ONE;
	}
}

void
strategy_stats_retract(struct row_arm *arm)
{
	if (arm->helped > 0)
		arm->helped--;
	/* The success may have decayed, so do not go below the prior. */
	arm->a_milli = arm->a_milli - ONE > arm->a0_milli ?
	    arm->a_milli - ONE : arm->a0_milli;
	arm->b_milli += ONE;
}

int64_t
strategy_stats_mean_ppm(const struct row_arm *arm)
{
	return arm->a_milli * 1000000 / (arm->a_milli + arm->b_milli);
}
