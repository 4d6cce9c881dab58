/*
 * The reasons for which the router avoids a replica, as it publishes them in
 * router.seg.  avoid.def lists the reasons.
 */
#ifndef DROVER_REPLICA_AVOID_MASK_H
#define DROVER_REPLICA_AVOID_MASK_H

enum avoid_strength { STRENGTH_EXCLUDE, STRENGTH_LAST_RESORT, STRENGTH_TRIAL };

enum avoid_mask {
#define AVOID(NAME, bit, strength, message)	AVOID_##NAME = 1 << (bit),
#include "replica/avoid.def"
#undef AVOID

	/* The replica is not used while there is a healthy one. */
	AVOID_UNUSABLE = 0
#define AVOID(NAME, bit, strength, message) \
	| (STRENGTH_##strength != STRENGTH_TRIAL ? AVOID_##NAME : 0)
#include "replica/avoid.def"
#undef AVOID
	,
	AVOID_LAST_RESORT = 0
#define AVOID(NAME, bit, strength, message) \
	| (STRENGTH_##strength == STRENGTH_LAST_RESORT ? AVOID_##NAME : 0)
#include "replica/avoid.def"
#undef AVOID
	,
	/* These replicas are tried before the damaged and the hung ones. */
	AVOID_DEGRADED = AVOID_LAST_RESORT & ~(AVOID_HUNG | AVOID_DAMAGED),
	/*
	 * A response is unlikely.  An outlier still responds, so it is better
	 * than a replica that lacks the required context size or capability.
	 */
	AVOID_UNAVAILABLE = AVOID_UNUSABLE & ~AVOID_OUTLIER,
	AVOID_ANY_BREAKER = AVOID_BREAKER_OPEN | AVOID_BREAKER_HALF_OPEN |
	    AVOID_REMOTE_OPEN | AVOID_REMOTE_HALF_OPEN,
	/* The detector decides for each request whether these reasons apply. */
	AVOID_PER_REQUEST = AVOID_BACKOFF | AVOID_BREAKER_OPEN
};

#endif
