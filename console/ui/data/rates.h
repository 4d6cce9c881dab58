/*
 * Convert per-row counters to rates over five-second intervals. The console
 * must do this itself, because a segment holds only cumulative totals.
 */
#ifndef DROVER_UI_RATES_H
#define DROVER_UI_RATES_H

#include <stdint.h>

#define RATES	3	/* counters per row */

struct ui_rate {
	uint64_t	key;		/* identity of the row */
	int64_t		since_ns;
	double		count[RATES];	/* values at since_ns */
	double		per_s[RATES];	/* NaN until known */
};

/* The rates of a table, indexed by slot. */
struct rates {
	struct ui_rate	*rate;
	uint32_t	 count;
};

/*
 * Record the counters of the row in a slot and return its rates. key identifies
 * the row, since slots are reused. Returns NULL if out of memory.
 */
const struct ui_rate *rates_note(struct rates *rates, uint32_t slot,
	    uint64_t key, int64_t now_ns, const double count[RATES]);
void	rates_release(struct rates *rates);

#endif
