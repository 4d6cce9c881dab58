#include "detect/health/exit_history.h"

#include <stdlib.h>

/* The kill and the exit can appear in different samples. */
#define COINCIDENCE_MS	10000
/* Processes that exit within this time have exited together. */
#define TOGETHER_MS	2000
#define RECENT_MS	600000
#define QUIET_MS	3600000

void
exit_history_add_kill(struct exit_history *history, enum kill_evidence evidence,
    int64_t now_ms)
{
	/* Where other programs keep being killed, any restart can coincide. */
	if (evidence == KILL_PLAUSIBLE && history->unrelated_ms != 0 &&
	    now_ms - history->unrelated_ms < RECENT_MS)
		evidence = KILL_UNKNOWN;
	/* An exit has matched the pending kill, so this is a second kill. */
	if (evidence >= KILL_IN_GROUP && history->evidence >= KILL_IN_GROUP &&
	    history->oom_ms != 0 && history->exited_ms >= history->oom_ms) {
		history->coincidences++;
		history->coincided_ms = now_ms;
	}
	if (history->oom_ms != 0 && evidence <= history->evidence)
		return;
	history->oom_ms = now_ms;
	history->evidence = evidence;
}

/* The kernel kills the largest process, and systemd then stops the others. */
void
exit_history_add_exit(struct exit_history *history,
    const struct exit_victim *process, int64_t now_ms)
{
	/*
	 * Once an exit has been matched to the pending kill, only a larger
	 * process may replace it as the victim.  This names the wrong model if
	 * the victim outgrew that process after its last sample.
	 */
	bool is_late = history->oom_ms != 0 && history->exited_ms != 0 &&
	    (history->exited_ms >= history->oom_ms ||
	    (history->oom_ms - history->exited_ms <= TOGETHER_MS &&
	    now_ms - history->oom_ms > TOGETHER_MS));

	if (history->exited_ms != 0 && process->bytes < history->exited.bytes &&
	    (is_late || now_ms - history->exited_ms <= TOGETHER_MS))
		return;
	history->exited = *process;
	if (!is_late)
		history->exited_ms = now_ms;
}

static bool
count_kill(struct exit_history *history, int64_t now_ms)
{
	history->coincided_ms = now_ms;
	if (++history->coincidences < EXIT_KILLS_MIN &&
	    history->evidence == KILL_UNKNOWN && history->kills == 0)
		return false;
	history->kills += history->coincidences;
	history->coincidences = 0;
	history->killed_ms = now_ms;
	history->victim = history->exited;
	return true;
}

bool
exit_history_step(struct exit_history *history, double largest_bytes,
    int64_t now_ms)
{
	bool coincides = history->exited_ms != 0 &&
	    llabs(history->oom_ms - history->exited_ms) <= COINCIDENCE_MS;

	if (now_ms - history->coincided_ms >= QUIET_MS)
		history->kills = history->coincidences = 0;
	/* An earlier exit may only have made room for the victim's model. */
	if (history->oom_ms == 0 || (now_ms - history->oom_ms <
	    (coincides ? TOGETHER_MS : COINCIDENCE_MS) &&
	    history->exited_ms < history->oom_ms))
		return false;
	/* A large victim can take longer to exit than the other processes. */
	if (coincides && largest_bytes > history->exited.bytes &&
	    now_ms - history->oom_ms < COINCIDENCE_MS - TOGETHER_MS)
		return false;
	history->oom_ms = 0;
	if (history->evidence < (coincides ? KILL_UNKNOWN : KILL_IN_SERVER)) {
		history->unrelated_ms = now_ms;
		history->coincidences = 0;
		return false;
	}
	if (!coincides)
		history->exited = (struct exit_victim){ .model = "" };
	history->exited_ms = 0;
	return count_kill(history, now_ms);
}

bool
exit_history_is_fault(const struct exit_history *history, int64_t now_ms)
{
	return history->kills > 1 ||
	    (history->kills == 1 && now_ms - history->killed_ms < RECENT_MS);
}
