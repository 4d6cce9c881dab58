/* Declarations shared by detect.c, detect_trends.c and download.c. */
#ifndef DROVER_DETECT_DETECT_PARTS_H
#define DROVER_DETECT_DETECT_PARTS_H

#include "detect/detect.h"
#include "detect/latch.h"
#include "detect/predict/foresee.h"
#include "detect/predict/learned/predictor.h"

struct watched_trend {
	struct latch			 latch;
	struct foresee			 forecast;
	const struct trend_rule		*rule;
	/* This trend reports for its class when the limit is reached. */
	bool				 first;
};

struct detect {
	enum drover_metric_scope	 scope;
	enum drover_device_kind		 kind;
	int64_t				 gap_ms;
	int64_t				 at_ms;
	bool				 seen;
	struct watched_threshold	*thresholds;
	size_t				 threshold_count;
	struct watched_trend		*trends;
	size_t				 trend_count;
	/* NULL if learned predictors are not enabled. */
	struct foresight		*foresight;
	struct learned_predictor	*predictors;
	size_t				 predictor_count;
	struct watched_gpu		*gpu;		/* GPUs only */
	struct watched_backend		*backend;	/* backends only */
	struct latch			*conditions;	/* models only */
	char				 object[FINDING_NAME_MAX];
	char				 device[FINDING_NAME_MAX];
	struct latch_disk		 disk;		/* file systems only */
	struct latch			*download;	/* file systems only */
};

struct detect_step {
	enum verdict		 verdict;
	int64_t			 at_ms;
	/* Start of the condition, or -1 to use the time of the verdict. */
	int64_t			 since_ms;
	struct dwell_times	 times;
	/* Text of the finding, or NULL to generate one. */
	const char		*text;
};

/* Return true if a rule for this scope and kind applies to the object. */
bool	detect_applies(const struct detect *detect,
	    enum drover_metric_scope scope, enum drover_device_kind kind);
/* Return the learned predictor of a fault class, or NULL. */
struct learned_predictor *detect_find_predictor(const struct detect *detect,
	    enum fault_class number);
/* Call predictor_clear() for one of the object's learned predictors. */
void	detect_clear_predictor(const struct detect *detect,
	    struct learned_predictor *predictor, int64_t at_ms,
	    const struct finding_sink *sink);
/* Report the state of a latch.  A NULL or empty text selects the default. */
void	detect_emit(const struct detect *detect, const struct latch *latch,
	    enum finding_edge edge, const char *text,
	    const struct finding_sink *sink);
/* Clear an active latch without delay. */
void	detect_clear_latch(const struct detect *detect, struct latch *latch,
	    int64_t at_ms, const struct finding_sink *sink);
/* Debounce a verdict, and report the resulting edge, if any. */
void	detect_step_latch(const struct detect *detect, struct latch *latch,
	    const struct detect_step *step, const struct finding_sink *sink);

/* Create the object's trends.  Returns 0 or -ENOMEM. */
int	detect_make_trends(struct detect *detect);
/* Restore what the climbs have learned from detect->foresight. */
void	detect_recall_routines(struct detect *detect);
/* Return true if only unpromoted evidence supports a memory prediction. */
bool	detect_is_unproven(const struct detect *detect,
	    enum fault_class number);
/* Pass a sample to one trend. */
void	detect_step_trend(const struct detect *detect,
	    struct watched_trend *one, const struct detect_row *row,
	    const struct finding_sink *sink);

#endif
