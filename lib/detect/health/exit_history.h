/*
 * Decides which exits of a server's processes were OOM kills.  The kernel's
 * counters name no victim, and its log may be unreadable.  Does no I/O.
 */
#ifndef DROVER_DETECT_EXIT_HISTORY_H
#define DROVER_DETECT_EXIT_HISTORY_H

#include <stdbool.h>
#include <stdint.h>

#include "replica/model_name.h"

/* Without other evidence, fewer coincidences in a row could be chance. */
#define EXIT_KILLS_MIN	3

/* What is known about an OOM kill on the node, apart from its time. */
enum kill_evidence {
	KILL_ELSEWHERE,		/* it was outside the server's control group */
	KILL_UNKNOWN,
	KILL_PLAUSIBLE,		/* the server had a limit, or memory ran out */
	KILL_IN_GROUP,
	/* The victim was the server's, even if it was never seen running. */
	KILL_IN_SERVER
};

/* A process as it was last seen. */
struct exit_victim {
	char	model[MODEL_NAME_BYTES];	/* or "" */
	double	bytes;
	double	cache_bytes;	/* the part that is its prompt cache */
};

/* Must be zeroed before first use.  A time is 0 if there was no such event. */
struct exit_history {
	/* The exit and the kill that have not been judged yet. */
	struct exit_victim	exited;
	int64_t			exited_ms, oom_ms;
	enum kill_evidence	evidence;
	int64_t			unrelated_ms;	/* another program's kill */
	/* The kills that were counted, each within an hour of the last. */
	struct exit_victim	victim;
	int64_t			killed_ms;
	unsigned int		kills;
	unsigned int		coincidences;	/* not counted yet */
	int64_t			coincided_ms;
};

/* Record an OOM kill on the node, before the exits of the same sample. */
void	exit_history_add_kill(struct exit_history *history,
	    enum kill_evidence evidence, int64_t now_ms);
void	exit_history_add_exit(struct exit_history *history,
	    const struct exit_victim *process, int64_t now_ms);
/*
 * Call at the end of each sample, with the size of the largest process that
 * still runs a model.  Returns true if a kill has been counted.
 */
bool	exit_history_step(struct exit_history *history, double largest_bytes,
	    int64_t now_ms);
/* Return true while the kills are recent enough to be a fault. */
bool	exit_history_is_fault(const struct exit_history *history,
	    int64_t now_ms);

#endif
