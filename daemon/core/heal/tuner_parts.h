/*
 * Between the parts of the tuner: tuner_pool.c reads the rows, tuner.c makes
 * windows and verdicts of them, tuner_offer.c says what is worth a trial.
 */
#ifndef DROVER_CORE_TUNER_PARTS_H
#define DROVER_CORE_TUNER_PARTS_H

#include "config/knob.h"
#include "core/heal/healer.h"
#include "core/heal/tuner.h"
#include "plan/trial.h"

#define TUNER_MODEL_BYTES	96

/* Counters of the routers, and what is in flight now. */
struct tuner_counts {
	double	tokens, requests, failures, in_flight;
};

/* A backend, and the others that have one of its models in memory. */
struct tuner_pool {
	struct tuner_counts	 own, peers;
	size_t			 peer_count;
	bool			 queued;
	bool			 serves;	/* the backend itself */
	bool			 broken;	/* it is, and not its node */
	const char		*frozen;	/* why; NULL: it is not */
};

/* A backend that is measured. */
struct tuner_track {
	struct tuner_track	*next;
	char			 target[TARGET_BYTES];
	char			 model[TUNER_MODEL_BYTES];
	bool			 wanted;	/* at the last look */
	struct trial_windows	 before, after;
	/* The window that is open: since when, -1: none is; the pool then. */
	int64_t			 begin_ms;
	struct tuner_pool	 begin;
	double			 own_busy_s, peers_busy_s, queued_s;
	/* Of the trial; plan 0: there is none. */
	int64_t			 plan;
	struct knob_setting	 tried;
	bool			 served, warm;
	enum plan_verdict	 verdict;
	char			 why[200];
};

struct tuner {
	const struct healer		*healer;
	struct tuner_tables		 tables;
	const struct event_sink		*sink;
	long				 cores;	/* -1: not read; 0: unknown */
	int64_t				 told_ms;	/* cluster time; 0 */
	/* During a look; and the time as that has it. */
	const struct cluster_state	*shared;
	int64_t				 cluster_ms;
	struct tuner_track		*tracks;
	int64_t				 looked_ms;
};

/* tuner.c.  NULL: it is not measured. */
struct tuner_track *tuner_track(const struct tuner *tuner, const char *target);
int64_t	tuner_window_ms(const struct config *config);

/* tuner_pool.c.  That which it was asked for most; "": none. */
void	tuner_model(const struct tuner *tuner, const char *target,
	    char model[TUNER_MODEL_BYTES]);
/* NULL: the target does not have it in memory. */
const struct drover_model_row *tuner_copy(const struct tuner *tuner,
	    const char *target, const char *model);
struct tuner_pool tuner_pool(const struct tuner *tuner,
	    const struct tuner_track *track);

/*
 * tuner_shown.c: in the place of the shared state, for a node without the log,
 * with wall time as its time.  For model_free(); NULL: no memory.
 */
struct cluster_state *tuner_shown(const struct tuner *tuner);

/* tuner_offer.c: makes those of tune.trial among the findings of this node. */
void	tuner_offer(const struct tuner *tuner, struct findings *findings);

#endif
