/*
 * Eject backends that serve a model much worse than their peers.  An ejection
 * lasts 15 s, and longer each time, up to five minutes.  No I/O is done here.
 *
 * A backend is an outlier if its time per token or its failure rate is more
 * than four standard deviations above the median.  The deviation is estimated
 * from the median absolute deviation (MAD), which is robust against outliers
 * (Hampel 1974).  At least three backends with 20 responses each are needed.
 * A time per token that meets the target is never an outlier.  One long prompt
 * stalls all of a server's streams, so later responses must be slow too.
 *
 * Fewer than half of the backends are ever ejected.  If that leaves fewer than
 * half usable, ejections are ignored (panic mode).
 */
#ifndef DROVER_SCHEDULE_OUTLIER_H
#define DROVER_SCHEDULE_OUTLIER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/time_scale.h"

#define OUTLIER_PEERS_MIN	3
#define OUTLIER_PEERS_MAX	64	/* maximum backends compared */
#define OUTLIER_SAMPLES_MIN	20
#define OUTLIER_CONFIRMATIONS	10	/* later responses */
#define OUTLIER_EJECT_MS	policy_time(15000)
#define OUTLIER_EJECT_MAX_MS	policy_time(300000)

struct outlier {
	int64_t		until_ms;	/* end of the ejection, or 0 */
	int64_t		since_ms;
	int64_t		suspected_ms;	/* when it was found slow, or 0 */
	/* Measured responses that began later.  The caller counts them. */
	uint32_t	later;
	uint16_t	times;		/* number of consecutive ejections */
};

struct outlier_peer {
	struct outlier	*outlier;
	double		 tpot_ms;	/* NaN if unknown */
	double		 failures;	/* failure rate, 0 to 1 */
	/* Number of responses that both values are based on. */
	unsigned int	 samples;
	bool		 ready;		/* usable unless ejected */
};

bool	outlier_is_ejected(const struct outlier *outlier, int64_t now_ms);
/* Record a successful canary, which ends an earlier ejection. */
void	outlier_proved(struct outlier *outlier, int64_t proved_ms);
/*
 * Compare up to OUTLIER_PEERS_MAX backends of one model and eject outliers.
 * Returns true in panic mode, in which ejections must be ignored.
 */
bool	outlier_judge(struct outlier_peer *peers, size_t count,
	    double wanted_tpot_ms, int64_t now_ms);

#endif
