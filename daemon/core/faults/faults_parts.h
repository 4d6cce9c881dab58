/*
 * Declarations shared by the faults*.c files. faults_detect.c feeds the
 * detectors and stores their findings.
 */
#ifndef DROVER_CORE_FAULTS_PARTS_H
#define DROVER_CORE_FAULTS_PARTS_H

#include <limits.h>

#include "core/faults/faults.h"
#include "detect/foresight.h"

/* A monitored object: the node, a device, a backend or a model. */
struct faults_object {
	struct detect	*detect;	/* NULL if no detector applies */
	char		 object[FINDING_NAME_MAX];
	char		 device[FINDING_NAME_MAX];
	bool		 seen;		/* present in the last sample */
	bool		 wants_canary;
	bool		 down;		/* backend was down in the last
					   sample */
	bool		 wanted;	/* model that should be present */
	bool		 damaged;	/* model was damaged in the last
					   sample */
	double		 gpu_share;	/* highest share of a model in GPU
					   memory */
};

struct faults {
	const char	*node;
	int64_t		 gap_ms;
	struct faults_object	*looked;
	size_t		 looked_count;
	bool		 others;	/* objects were added or removed */
	int64_t		 looked_ms;	/* last sample; -1 if none */
	int64_t		 wall_ms;	/* wall time of that sample */
	struct findings	 findings;	/* run is 0 before any sample */
	int64_t		 number;	/* of the last reached limit */
	char		*report;	/* last regular report */
	char		*whole;		/* last requested full report */
	int64_t		 revision;	/* of the last full report */
	int64_t		 whole_ms;	/* time of that report */
	int64_t		 report_ms;
	bool		 failed;	/* out of memory; logged once */
	const struct config *wanted;	/* wanted models, or NULL */
	const struct copy_wanted *copies;
	size_t		 copy_count;
	struct foresight foresight;
	char		 file[PATH_MAX];	/* predictor state, or "" */
	uint64_t	 saved;		/* revision in that file */
	int64_t		 saved_ms;	/* time of the last attempt */
	bool		 saved_last_words;
	bool		 save_failed;	/* logged once */
	struct finding_sink tap;	/* also receives each finding; for
					   tests/unit/detect/replay.c */
};

/* Apply the predictive_detection settings. */
void	faults_configure(struct faults *faults, const struct config *config);
/*
 * Save the predictors' state if it has changed, and if a save is due or now is
 * set.
 */
void	faults_save(struct faults *faults, bool now);
/* Find or add a model of a local backend.  Returns NULL if out of memory. */
struct faults_object *faults_track_model(struct faults *faults,
	    const char *backend, const char *model);
/*
 * Keep tracking a model that has been in GPU memory.  Returns NULL for others.
 */
struct faults_object *faults_keep_model(struct faults *faults,
	    const char *backend, const char *model);
/* Report the verdict on one condition of an object. looked may be NULL. */
void	faults_set_condition(struct faults *faults,
	    struct faults_object *looked,
	    enum fault_class class, enum verdict verdict, const char *text);
/* Check whether the models of a backend are still in GPU memory. */
void	faults_check_gpus(struct faults *faults,
	    const struct backend_status *status);
/* Check for damaged model files.  Call after all other checks of a sample. */
void	faults_check_files(struct faults *faults,
	    const struct faults_input *seen);
/*
 * Return the GPU memory, in bytes, that no backend claims, or NaN if unknown.
 */
double	faults_count_unclaimed(const struct faults_input *seen, size_t gpu);

#endif
