/*
 * Statistics of a strategy for one fault class; see docs/healing.md 3.9.  The
 * success rate is a Beta distribution that decays, so that it reflects about
 * the last 50 faults.  Duration and cost are moving averages.  Only integers
 * are used, so that all members compute the same values.
 */
#ifndef DROVER_RULES_LEARN_H
#define DROVER_RULES_LEARN_H

#include <stdint.h>

#include "rules/plan.h"
#include "rules/row.h"
#include "rules/strategy.h"

/* Return the prior statistics of an untried strategy. */
struct row_arm strategy_stats_new(int64_t class,
	    const struct strategy *strategy);
/* Decay towards the prior.  Call once for each treated fault of the class. */
void	strategy_stats_decay(struct row_arm *arm);
/* Record a trial of the strategy.  Call strategy_stats_decay() first. */
void	strategy_stats_learn(struct row_arm *arm, enum plan_verdict verdict,
	    int64_t duration_ms, int64_t cost_slot_s, int64_t now_ms);
/* Count an earlier success as a trial that did not help. */
void	strategy_stats_retract(struct row_arm *arm);
/* Return the mean success rate in parts per million. */
int64_t	strategy_stats_mean_ppm(const struct row_arm *arm);

#endif
