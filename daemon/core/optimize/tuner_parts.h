/*
 * Declarations shared within the tuner. tuner_pool.c reads the rows, tuner.c
 * turns them into windows and verdicts, and tuner_offer.c proposes trials.
 * tuner_once.c adds the one trial that is offered to a discovered Ollama.
 */
#ifndef DROVER_CORE_TUNER_PARTS_H
#define DROVER_CORE_TUNER_PARTS_H

#include "config/knob.h"
#include "core/heal/healer.h"
#include "core/optimize/tuner.h"
#include "plan/trial.h"
#include "replica/model_name.h"

#define TUNER_MODELS_MAX	64

/* The routers' counters, and the requests currently in flight. */
struct tuner_counts {
	double	tokens, requests, failures, in_flight;
};

/* A backend and its peers, which have the same model loaded. */
struct tuner_pool {
	struct tuner_counts	 own, peers;
	size_t			 peer_count;
	bool			 queued;
	bool			 serves;	/* the backend is serving */
	bool			 broken;	/* the backend failed, but
						   not its node */
	const char		*frozen;	/* why tuning is paused, or
						   NULL */
};

/* One model of a backend, either before or during a trial. */
struct tuner_model_period {
	struct trial_side	sums;
	double			seconds;
	/* The model has been seen loaded, most recently with these values. */
	bool			loaded;
	double			context, gpu_share;
};

struct tuner_model {
	char				name[MODEL_NAME_BYTES];
	struct tuner_counts		last;
	struct tuner_model_period	before, after;
};

/* A backend that is being measured. */
struct tuner_track {
	struct tuner_track	*next;
	char			 target[TARGET_BYTES];
	char			 model[MODEL_NAME_BYTES];
	/* The backend needed measuring at the last check. */
	bool			 wanted;
	struct trial_windows	 before, after;
	int64_t			 baseline_end_ms;
	/*
	 * The start of the open window, or -1 if none, and the pool at that
	 * time.
	 */
	int64_t			 begin_ms;
	struct tuner_pool	 begin;
	double			 own_busy_s, peers_busy_s, queued_s;
	/* The current trial. plan is 0 if there is none. */
	int64_t			 plan;
	struct knob_setting	 tried;
	bool			 warm;
	/* When the backend became available in the trial, or -1. */
	int64_t			 served_ms;
	enum plan_verdict	 verdict;
	char			 why[200];
	struct tuner_model	 models[TUNER_MODELS_MAX];
	size_t			 model_count;
	struct direct_results	 direct_before, direct_after;
	/* Why the last baseline was discarded, until it has a window again. */
	const char		*discarded;
	/* Why this node offers no trial, or NULL. */
	const char		*obstacle;
	/* For an offer, the slots before the trial.  0 for other trials. */
	double			 offer_slots;
	/* Why an offer's restart would be unsafe at present, or NULL. */
	const char		*danger;
};

struct tuner {
	const struct healer		*healer;
	struct tuner_tables		 tables;
	const struct event_sink		*sink;
	/* CPU cores; -1 if not read yet, 0 if unknown. */
	long				 cores;
	/* Cluster time of the last event, or 0. */
	int64_t				 reported_ms;
	/* The state and its time; valid only during tuner_update(). */
	const struct cluster_state	*shared;
	int64_t				 cluster_ms;
	struct tuner_track		*tracks;
	int64_t				 checked_ms;
	/* The newest plan whose offer has been recorded on disk. */
	int64_t				 recorded_plan;
};

/* tuner.c: return the target's track, or NULL if it is not being measured. */
struct tuner_track *tuner_find_track(const struct tuner *tuner,
	    const char *target);
/* Keep measuring the target until the next check.  May return NULL. */
struct tuner_track *tuner_want_track(struct tuner *tuner, const char *target);
int64_t	tuner_window_ms(const struct config *config);

/* tuner_pool.c: get the target's most requested model, or "". */
void	tuner_choose_model(const struct tuner *tuner, const char *target,
	    char model[MODEL_NAME_BYTES]);
/* Return the target's replica of the model, or NULL if it is not loaded. */
const struct drover_model_row *tuner_find_replica(const struct tuner *tuner,
	    const char *target, const char *model);
struct tuner_pool tuner_measure_pool(const struct tuner *tuner,
	    const struct tuner_track *track);

/*
 * tuner.c: build a substitute for the shared state on a node without the
 * log, using wall time.  Free it with state_drop().  Returns NULL if out of
 * memory.
 */
struct cluster_state *tuner_build_state(const struct tuner *tuner);

/* tuner_models.c: add a sample of each model to the baseline or the trial. */
void	tuner_sample_models(const struct tuner *tuner,
	    struct tuner_track *track, double step_s);
/* Return a loaded replica's share in GPU memory, from 0 to 1, or NaN. */
double	tuner_get_gpu_share(const struct tuner *tuner,
	    const struct drover_model_row *replica);
/*
 * Return the failures of a route that its backend caused, or their total if its
 * node does not say.  Returns NaN if the count is unknown at present.
 */
double	tuner_count_failures(const struct tuner *tuner,
	    const struct drover_route_row *route, bool is_loaded);
/* Change the track's verdict to "worse" if the trial harms any model. */
void	tuner_judge_models(struct tuner_track *track);
/* Count the direct requests, and reject a gain if more of them fail. */
void	tuner_judge_direct(const struct tuner *tuner, struct tuner_track *track,
	    const struct row_plan *plan);
/* Return true if no setting gives the track's model more than one slot. */
bool	tuner_has_single_slot(const struct tuner *tuner,
	    const struct tuner_track *track);
/* Return the largest context of the backend's models; NaN if any is unknown. */
double	tuner_largest_context(const struct tuner *tuner,
	    const struct tuner_track *track);

/* tuner_offer.c: update the tune.trial findings of this node. */
void	tuner_offer_trials(const struct tuner *tuner,
	    struct findings *findings);
/* Replace the target's tune.trial finding, or remove it if "new" is NULL. */
void	tuner_set_finding(struct findings *findings, const char *target,
	    const struct finding_standing *new);
/* Return why a change to a local backend's unit would do harm, or NULL. */
const char *tuner_check_reload(const struct tuner *tuner, const char *backend);
/* Set why the track has no trial, and log each new reason. */
void	tuner_set_obstacle(struct tuner_track *track, const char *why);

/* tuner_once.c: return true for an Ollama that this node has discovered. */
bool	tuner_is_discovered(const struct tuner *tuner,
	    const struct drover_backend_row *row);
/* Measure the discovered backends that are busy and have had no offer. */
void	tuner_want_discovered(struct tuner *tuner);
/* Return why a restart with more slots would be unsafe, or NULL. */
const char *tuner_find_danger(const struct tuner *tuner,
	    const struct tuner_track *track);
/* Update the tune.trial findings of the discovered backends. */
void	tuner_offer_once(struct tuner *tuner, struct findings *findings);

#endif
