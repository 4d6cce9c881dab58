/*
 * A scale for policy timers, so that tests need not wait for them.
 *
 * A policy timer says how long drover chooses to wait: a dwell time, a
 * hold-down, the pause before a retry or before a change of Raft role.
 * Heartbeats, election timeouts and I/O timeouts measure how fast the machine
 * and the network are, and must not be scaled.
 *
 * Only a build with tests reads the scale, a whole number from 1 to
 * TIME_SCALE_MAX, from the environment variable DROVER_TEST_TIME_SCALE.  All
 * nodes of a cluster must use the same scale.
 */
#ifndef DROVER_LIB_TIME_SCALE_H
#define DROVER_LIB_TIME_SCALE_H

#include <stdint.h>

#define TIME_SCALE_MAX	100

/*
 * Return a duration, in any unit, divided by the scale and rounded up.  The
 * scale is fixed before main() starts, so any thread may call this function,
 * and so may modules that do no I/O.
 */
int64_t	policy_time(int64_t duration);

#endif
