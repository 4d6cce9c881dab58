#include "core/heal/refill.h"

#include <math.h>
#include <stdio.h>

#include "lib/str.h"
#include "lib/util.h"
#include "text/figure.h"
#include "text/value.h"

/* The rate of writing is measured over intervals of this length. */
#define INTERVAL_MS	policy_time(10000)
/* A disk is filling if it would be full within this time. */
#define HORIZON_MS	policy_time(600000)
/* The space is gone once only this share of it is left. */
#define GONE_SHARE	0.1

static void
add_sample(struct refill *refill, double free_bytes, int64_t now_ms)
{
	double lost_bytes, elapsed_ms;

	if (!refill->started)
		*refill = (struct refill){ .started = true,
			.started_ms = now_ms, .interval_ms = now_ms };
	/* The first samples may predate the cleanup, so measure from peaks. */
	refill->peak_bytes = MAX(refill->peak_bytes, free_bytes);
	refill->interval_bytes = MAX(refill->interval_bytes, free_bytes);
	if (now_ms - refill->interval_ms < INTERVAL_MS)
		return;
	lost_bytes = refill->interval_bytes - free_bytes;
	elapsed_ms = (double)(now_ms - refill->interval_ms);
	refill->filling = lost_bytes / elapsed_ms * (double)HORIZON_MS >
	    free_bytes;
	refill->interval_ms = now_ms;
	refill->interval_bytes = free_bytes;
}

enum refill_result
refill_check(struct refill *refill, double free_bytes, int64_t now_ms,
    char why[257])
{
	char written[FIGURE_BYTES];
	int64_t watched_ms;
	bool gone;

	if (isnan(free_bytes))
		return REFILL_NONE;
	add_sample(refill, free_bytes, now_ms);
	watched_ms = now_ms - refill->started_ms;
	gone = free_bytes < GONE_SHARE * refill->peak_bytes;
	if (!gone && (!refill->filling || watched_ms < REFILL_WATCH_MAX_MS))
		return refill->filling || watched_ms < REFILL_WATCH_MIN_MS ?
		    REFILL_PENDING : REFILL_NONE;
	value_format_real(written, sizeof(written),
	    refill->peak_bytes - free_bytes, UNIT_bytes, STYLE_ROUNDED);
	str_fmt(why, 257, "the disk %s again: %s was written within "
	    "%lld s of the cleanup; see drover-disk-full(7)",
	    gone ? "is full" : "is filling", CLIP(written, 32),
	    (long long)watched_ms / 1000 + 1);
	return REFILL_FULL;
}
