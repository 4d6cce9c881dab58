/*
 * Backends that do much worse with a model than the others that have it are
 * left aside for a while: 15 s, then longer each time, up to five minutes.
 *
 * Worse is a time for each token, or a share of failures, that lies more
 * than four deviations above the median; the deviation is estimated by the
 * median of the absolute deviations (MAD), which outliers do not move
 * (Hampel 1974).  At least three backends and 20 answers of each are needed,
 * and a time that is as wanted is never too slow.
 *
 * Fewer than half are ever left aside; and when fewer than half of all could
 * be used then, none is (panic): too many cannot be outliers.  Does no I/O.
 */
#ifndef DROVER_SCHEDULE_OUTLIER_H
#define DROVER_SCHEDULE_OUTLIER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/time_scale.h"

#define OUTLIER_PEERS_MIN	3
#define OUTLIER_PEERS_MAX	64	/* looked at together */
#define OUTLIER_SAMPLES_MIN	20
#define OUTLIER_EJECT_MS	policy_time(15000)
#define OUTLIER_EJECT_MAX_MS	policy_time(300000)

struct outlier {
	int64_t		until_ms;	/* left aside; 0 */
	int64_t		since_ms;
	uint16_t	times;		/* in a row */
};

struct outlier_peer {
	struct outlier	*outlier;
	double		 tpot_ms;	/* NaN: not known */
	double		 failures;	/* share, 0 to 1 */
	unsigned int	 samples;	/* that both are from */
	bool		 ready;		/* but for this, it could be used */
};

bool	outlier_is_ejected(const struct outlier *outlier, int64_t now_ms);
/* It generated well at that time: it is back. */
void	outlier_proved(struct outlier *outlier, int64_t proved_ms);
/*
 * Looks at the backends of one model, at most OUTLIER_PEERS_MAX.  True:
 * panic, all are to be used.
 */
bool	outlier_judge(struct outlier_peer *peers, size_t count,
	    double wanted_tpot_ms, int64_t now_ms);

#endif
