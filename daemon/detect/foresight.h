/*
 * What the predictors of all objects of one node share: the settings, what
 * was learned of each class, and what is known of the node as a whole.  Does
 * no I/O.
 */
#ifndef DROVER_DETECT_FORESIGHT_H
#define DROVER_DETECT_FORESIGHT_H

#include <stdbool.h>
#include <stdint.h>

#include "detect/foresee.h"
#include "detect/learner.h"

/* The windows of trends.def are for this one. */
#define FORESIGHT_WINDOW_MS	300000
/* A model speaks when it has so many windows of history. */
#define FORESIGHT_WINDOWS	3
/* The probabilities of trends.def are for this one. */
#define FORESIGHT_THRESHOLD	0.7

/* May be changed between any two rows. */
struct foresight_settings {
	bool	trends;
	bool	levels;		/* models, by their family */
	bool	events;
	double	threshold;	/* probability that makes a prediction */
	int64_t	interval_ms;	/* between two updates of one that stands */
	int64_t	window_ms;
};

struct foresight_learned {
	struct learner		learner[PREDICTORS];
	/* That the node stops, while this is predicted; else all 0.  If it
	   does, only its next start can learn from that. */
	struct learner_claim	last_words;
};

struct foresight {
	struct foresight_settings	 settings;
	const struct learner_weights	*weights;
	struct foresight_learned	 learned;
	uint64_t			 revision;	/* rises with that */
	/* The caller's, for the rows that follow: see struct features_row. */
	const double			*node;
	double				 round_trip_ms;
};

/* What was learned as bytes, for a file of this machine. */
struct foresight_image {
	uint32_t			magic;
	uint32_t			version;
	uint64_t			weights;	/* a hash of them */
	struct foresight_learned	learned;
	uint64_t			check;		/* of all before it */
};

/* With the defaults of drover.conf(5) and the shipped weights. */
void	foresight_init(struct foresight *foresight);
/* The rule as the settings have it.  Long windows stay as they are. */
struct trend_rule foresight_trend(const struct foresight_settings *settings,
	    const struct trend_rule *rule);
bool	foresight_has_last_words(const struct foresight *foresight);
/* The node stops because it is told to: that is no failure. */
void	foresight_take_leave(struct foresight *foresight);

void	foresight_save(const struct foresight *foresight,
	    struct foresight_image *image);
/*
 * Last words in it count as a failure that came.  -EBADMSG: it is damaged;
 * -ESTALE: it is of another version, or was learned from other weights.  Then
 * nothing has changed.
 */
int	foresight_load(struct foresight *foresight, const void *bytes,
	    size_t length);

#endif
