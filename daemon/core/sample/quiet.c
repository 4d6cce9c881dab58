#include "core/sample/quiet.h"

#include "lib/pace.h"
#include "lib/rate_limit.h"
#include "lib/util.h"

/* One command can read several times in quick succession. */
#define READ_MS		500
/* This many reads show a watcher, if no pause between them is longer. */
#define WATCHER_READS	3
#define WATCHER_MS	3000
/* There is one early tick in this time, after a burst of several. */
#define EARLY_MS	1000
#define EARLY_BURST	4

bool
quiet_has_lasted(const struct quiet *quiet, int64_t wait_ms, int64_t now_ms)
{
	return now_ms - quiet->active_ms >= wait_ms &&
	    now_ms - quiet->used_ms >=
	    (quiet->has_rates ? wait_ms : MIN(wait_ms, QUIET_USE_MS));
}

bool
quiet_is_watched(const struct quiet *quiet, int64_t now_ms)
{
	return quiet->watched_ms != 0 &&
	    now_ms - quiet->watched_ms <= WATCHER_MS;
}

bool
quiet_note(struct quiet *quiet, unsigned int signs, int64_t now_ms)
{
	if ((signs & PACE_READ) != 0 && now_ms - quiet->read_ms >= READ_MS) {
		quiet->reads = now_ms - quiet->read_ms > WATCHER_MS ? 1 :
		    MIN(quiet->reads + 1, WATCHER_READS);
		quiet->read_ms = now_ms;
		if (quiet->reads == WATCHER_READS)
			quiet->active_ms = now_ms;
	}
	if ((signs & (PACE_EVENT | PACE_WATCHER)) != 0)
		quiet->active_ms = now_ms;
	if ((signs & (PACE_REQUEST | PACE_USE)) != 0)
		quiet->used_ms = now_ms;
	if ((signs & PACE_WATCHER) != 0)
		quiet->watched_ms = now_ms;
	if ((signs & PACE_REQUEST) == 0 || !quiet_is_watched(quiet, now_ms) ||
	    !rate_limit_allows(quiet->paid_ms, now_ms,
	    (EARLY_BURST - 1) * EARLY_MS + 1))
		return false;
	quiet->paid_ms = rate_limit_charge(quiet->paid_ms, now_ms, EARLY_MS);
	return true;
}
