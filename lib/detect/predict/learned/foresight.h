/*
 * State shared by all predictors of a node: the settings, the learned models
 * of each class, and node-wide measurements.  Does no I/O.
 */
#ifndef DROVER_DETECT_FORESIGHT_H
#define DROVER_DETECT_FORESIGHT_H

#include <stdbool.h>
#include <stdint.h>

#include "detect/predict/foresee.h"
#include "detect/predict/learned/learner.h"

/* The "window" setting at which the windows in trends.def are not scaled. */
#define FORESIGHT_WINDOW_MS	300000
/* A model predicts only once it has this many windows of history. */
#define FORESIGHT_WINDOWS	3
/* The "threshold" setting at which trends.def probabilities are not scaled. */
#define FORESIGHT_THRESHOLD	0.7
/* How long memory use may keep growing after a model has started to load. */
#define FORESIGHT_LOAD_MS	300000

/* The settings may change between rows. */
struct foresight_settings {
	bool	trends;
	/* Enable the learned models of FAMILY_LEVELS and FAMILY_EVENTS. */
	bool	levels;
	bool	events;
	bool	promoted[PREDICTORS];	/* the model is not in shadow mode */
	double	threshold;	/* probability needed to predict */
	/* Interval between updates of a prediction. */
	int64_t	interval_ms;
	int64_t	window_ms;
};

struct foresight_learned {
	struct learner		learner[PREDICTORS];
};

struct foresight {
	struct foresight_settings	 settings;
	const struct learner_weights	*weights;
	struct foresight_learned	 learned;
	/* A drill is running, so backend samples are not representative. */
	bool				 paused;
	/* Incremented on each change. */
	uint64_t			 revision;
	/* Set by the caller for the following rows; see struct features_row. */
	const double			*node;
	int64_t				 loading_until_ms;
	/* The current sample shows a model load. */
	bool				 loads;
	/* The object's main memory grows towards a known size that fits. */
	bool				 growth_fits;
	/* Until then, the exit of a server may cause a release. */
	int64_t				 restart_until_ms;
	/* Until then, a plan may cause a release of any resource. */
	int64_t				 repair_until_ms;
	struct routines			 routines;
};

/* No version of the file is larger. */
#define FORESIGHT_IMAGE_BYTES_MAX	1184

/* The file format of the learned state, which is not portable. */
struct foresight_image {
	uint32_t			magic;
	uint32_t			version;
	/* hash of the weights */
	uint64_t			weights;
	struct foresight_learned	learned;
	uint64_t			check;		/* hash of the above */
};

/* Initialize with the defaults of drover.conf(5) and the shipped weights. */
void	foresight_init(struct foresight *foresight);
/* Return the rule scaled by the settings. */
struct trend_rule foresight_trend(const struct foresight_settings *settings,
	    const struct trend_rule *rule);
/* Return true for a class that predicts the exhaustion of some memory. */
bool	foresight_is_memory(enum fault_class number);
/*
 * Return true if a finding predicts an exhaustion that is close and likely
 * enough to notify an operator.
 */
bool	foresight_is_urgent(enum fault_class number, int64_t value_milli,
	    int64_t limit_milli, int64_t confidence_ppm);
/* Return true if growth_fits rules out a prediction of this class. */
bool	foresight_will_fit(const struct foresight *foresight,
	    enum fault_class number);
/* Return true if loading a model explains the symptoms of a predicted class. */
bool	foresight_is_loading(const struct foresight *foresight,
	    enum fault_class number, int64_t at_ms);

void	foresight_save(const struct foresight *foresight,
	    struct foresight_image *image);
/*
 * Load the learned state.  Version 1 of the format is accepted too.
 * Returns 0, -EBADMSG if the data is corrupt, or -ESTALE if it was saved by
 * another version or with other weights.  On error, nothing is changed.
 */
int	foresight_load(struct foresight *foresight, const void *bytes,
	    size_t length);

#endif
