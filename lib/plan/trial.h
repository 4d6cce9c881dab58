/*
 * A sequential test of whether a change has improved a backend.  It is
 * evaluated after each measurement window, and does no I/O.
 *
 * Each window compares the backend with its peers, which cancels out changes
 * in load.  That ratio is then compared with the ratio before the change, so
 * the peers need not be identical.  While requests are queued, the measure is
 * tokens per second.  Otherwise throughput only reflects how many requests a
 * backend was given, so the measure is tokens per second of request time.
 *
 * A backend without peers can be compared only with its own throughput at
 * saturation.  Less load can then hide a gain, but more cannot create one.
 *
 * The gain is estimated from the logarithms, allowing for a speed that drifts;
 * see drift.h.  The confidence bounds allow for repeated testing.
 */
#ifndef DROVER_PLAN_TRIAL_H
#define DROVER_PLAN_TRIAL_H

#include "backend/bench.h"
#include "rules/cluster_state.h"

#include "config/knob.h"

/* Minimum numbers of windows before and after the change, and the maximum. */
#define TRIAL_BEFORE_MIN	10
#define TRIAL_AFTER_MIN		6
#define TRIAL_WINDOWS_MAX	20
/* The smallest gain that is worth keeping. */
#define TRIAL_WORTH		0.02

/* Totals for the backend, or for all its peers together. */
struct trial_side {
	double	tokens;		/* must be positive */
	double	busy_s;		/* total request time; must be positive */
	double	requests;
	double	failures;
};

struct trial_window {
	struct trial_side	own;
	struct trial_side	peers;
	double			seconds;
	/* Requests were queued most of the time. */
	bool			queued;
	/* The backend has no peers, and "peers" is zero. */
	bool			alone;
};

/* The most recent windows, oldest first.  Zero it before first use. */
struct trial_windows {
	struct trial_window	at[TRIAL_WINDOWS_MAX];
	size_t			count;
	/* The unmeasured time between the baseline and these windows. */
	double			gap_s;
};

enum trial_outcome {
	TRIAL_OPEN,		/* more windows are needed */
	TRIAL_BETTER,
	TRIAL_NO_BETTER,	/* no significant gain */
	TRIAL_SLOWER,
	/* failure rate is above both its previous rate and its peers' */
	TRIAL_FAILS
};

struct trial_result {
	enum trial_outcome	outcome;
	/* Relative gain (0.1 is 10%) and its 95% confidence bounds. */
	double			gain, lower, upper;
	bool			queued; /* measured in tokens per second */
};

void	trial_add(struct trial_windows *windows,
	    const struct trial_window *window);
/*
 * Mark the window as queued if the backend had more requests than slots.
 * Routers do not see that queue unless they know the slots.
 */
void	trial_note_slots(struct trial_window *window, double slots);
/* Return whether requests were queued in most of the windows. */
bool	trial_is_queued(const struct trial_windows *windows);
/* Return the backend's mean requests in flight over one or more windows. */
double	trial_in_flight(const struct trial_windows *windows);
/*
 * Return the mean of two or more consecutive values, and store half of its
 * confidence interval.  The margins of two means add in quadrature.
 */
double	trial_estimate(const double *values, size_t count, double *margin);
struct trial_result trial_judge(const struct trial_windows *before,
	    const struct trial_windows *after);
/*
 * Judge a change that shifts requests between the backend and its peers, so
 * that its gain may be their loss.  The pool as a whole must also be faster.
 * Returns whichever of the two results has the smaller lower bound.
 */
struct trial_result trial_judge_pool(const struct trial_windows *before,
	    const struct trial_windows *after);

/* tuning.c */

/*
 * The confidence that marks a tune.trial fault as an offer: a trial that the
 * configuration did not request.  Every version requires an operator's approval
 * at this confidence, whatever the policy; see mode_of().
 */
#define TUNING_OFFER_PPM	800000
/* An offer is not notified, so its plan waits longer than others. */
#define TUNING_OFFER_MS		INT64_C(259200000)

/* Return whether the fault, which may be NULL, is an offer. */
bool	tuning_is_offer(const struct row_fault *fault);
bool	tuning_plan_is_offer(const struct cluster_state *state,
	    const struct row_plan *plan);

/* A finished trial on this backend or on a peer. */
struct tuning_past {
	struct knob_setting	setting;
	bool			own;
	bool			retained;
};

struct tuning_case {
	bool				 tuned[KNOBS];
	struct knob_values		 values;	/* current values */
	long				 processors;
	long				 slots;		/* 0 if not reported */
	bool				 queued; /* requests wait in a router */
	double				 in_flight; /* mean, at the backend */
	const struct tuning_past	*past;		/* newest first */
	size_t				 past_count;
};

enum tuning_reason {
	TUNING_NOTHING,		/* nothing is left to try */
	TUNING_OF_PEER,
	TUNING_STEP
};

enum tuning_reason tuning_next(const struct tuning_case *asked,
	    struct knob_setting *next);

/* rollout.c: results from before and after a restart, or zeros if missing. */
struct rollout_results {
	struct bench	own[2];
	struct bench	peer[2];
};

/*
 * Return whether the backend passes, and describe the comparison in "text".
 * "tolerance" is the percentage by which it may have become slower.
 */
bool	rollout_judge(const struct rollout_results *results, double tolerance,
	    char text[257]);
/* Run a rollout.check step on its plan's results.  Returns a step code. */
int	rollout_check(const struct cluster_state *state,
	    const struct row_step *check, char text[257]);

#endif
