/*
 * Convert per-row counters to rates averaged over about ten seconds, for
 * tables that hold only cumulative totals.
 */
#ifndef DROVER_UI_RATES_H
#define DROVER_UI_RATES_H

#include <stdint.h>

#define RATES	4	/* counters per row */

struct ui_rate {
	uint64_t	key;		/* identity of the row */
	/* Two earlier samples. Rates are measured from the older, first one. */
	int64_t		since_ns[2];
	double		count[2][RATES];
	double		per_s[RATES];	/* NaN until known */
};

/* The rates of a table, indexed by slot. */
struct rates {
	struct ui_rate	*rate;
	uint32_t	 count;
};

/*
 * Record the counters of the row in a slot and return its rates. "key"
 * identifies the row, since slots are reused. Returns NULL if out of memory.
 */
const struct ui_rate *rates_note(struct rates *rates, uint32_t slot,
	    uint64_t key, int64_t now_ns, const double count[RATES]);
void	rates_release(struct rates *rates);

#endif
