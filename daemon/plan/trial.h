/*
 * Whether a backend does better since it was changed: a sequential test, asked
 * after each window.  Does no I/O.
 *
 * In each window the backend is compared with its peers, so that the swings of
 * the load cancel; and that ratio with the one before the change, so that they
 * need not be alike.  While requests wait for all of them, it is the ratio of
 * their tokens a second.  Else who is given more requests makes more tokens, so
 * it is that of the tokens for each second that a request spent there.
 *
 * The bounds are those of Welch's test of the logarithms, widened for all the
 * looks that a trial may have (Pocock), and where a window is like the last.
 */
#ifndef DROVER_PLAN_TRIAL_H
#define DROVER_PLAN_TRIAL_H

#include <stdbool.h>
#include <stddef.h>

/* Before the change, and after it. */
#define TRIAL_BEFORE_MIN	10
#define TRIAL_AFTER_MIN		6
#define TRIAL_WINDOWS_MAX	20
/* A gain that is worth keeping. */
#define TRIAL_WORTH		0.02

/* Of the backend, or of all its peers together. */
struct trial_side {
	double	tokens;		/* above 0 */
	double	busy_s;		/* seconds of all requests in it; above 0 */
	double	requests;
	double	failures;
};

struct trial_window {
	struct trial_side	own;
	struct trial_side	peers;
	double			seconds;
	bool			queued;		/* requests waited, mostly */
};

/* The last of them, the oldest first.  Zero it before its first use. */
struct trial_windows {
	struct trial_window	at[TRIAL_WINDOWS_MAX];
	size_t			count;
};

enum trial_outcome {
	TRIAL_OPEN,		/* more windows are needed */
	TRIAL_BETTER,
	TRIAL_NO_BETTER,	/* as far as all windows show */
	TRIAL_SLOWER,
	TRIAL_FAILS		/* more requests than before, or at its peers */
};

struct trial_result {
	enum trial_outcome	outcome;
	/* 0.1 is a tenth more; with its 95 % bounds. */
	double			gain, lower, upper;
	bool			queued;		/* it is of tokens a second */
};

void	trial_add(struct trial_windows *windows,
	    const struct trial_window *window);
/* Did requests wait in most of them? */
bool	trial_is_queued(const struct trial_windows *windows);
/* Requests at the backend, on average; of one window at least. */
double	trial_in_flight(const struct trial_windows *windows);
struct trial_result trial_judge(const struct trial_windows *before,
	    const struct trial_windows *after);
/*
 * For a change that moves requests between the backend and its peers, so that
 * what it gains may be their loss: the answers of all together must be faster
 * as well.  Then the result is that with the smaller lower bound.
 */
struct trial_result trial_judge_pool(const struct trial_windows *before,
	    const struct trial_windows *after);

#endif
