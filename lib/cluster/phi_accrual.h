/*
 * Compute how long a node may be silent before it is suspect, using "The phi
 * accrual failure detector" (Hayashibara, Defago, Yared and Katayama, SRDS
 * 2004) with a threshold of 8.  phi is -log10 of the probability that a
 * message will still arrive, assuming normally distributed intervals.  It only
 * rises during a silence, so the timeout can be computed in advance and
 * checking a node takes one comparison.
 *
 * The mean and variance are exponentially weighted over about 128 arrivals,
 * instead of being computed from a window.  Does no I/O.
 */
#ifndef DROVER_CLUSTER_PHI_ACCRUAL_H
#define DROVER_CLUSTER_PHI_ACCRUAL_H

#include <stdint.h>

/* The heartbeat interval, which is the longest expected gap. */
#define PHI_ACCRUAL_BEAT_MS	500
/* Extra allowance for a retransmission or a busy CPU. */
#define PHI_ACCRUAL_PAUSE_MS	3000

struct phi_accrual {
	float	mean_ms;
	float	variance;	/* ms squared */
};

struct phi_accrual phi_accrual_new(void);
/* Record an arrival, given the time since the previous one. */
void	phi_accrual_add(struct phi_accrual *arrivals, int64_t interval_ms);
/* Return the timeout, measured from the last arrival. */
int64_t	phi_accrual_patience_ms(const struct phi_accrual *arrivals);

#endif
