/*
 * Declarations shared by the faults*.c files. faults_detect.c feeds the
 * detectors and stores their findings.
 */
#ifndef DROVER_CORE_FAULTS_PARTS_H
#define DROVER_CORE_FAULTS_PARTS_H

#include <limits.h>

#include "core/faults/culprits.h"
#include "core/faults/faults.h"
#include "core/faults/oom_filter.h"
#include "core/faults/recovery.h"
#include "detect/predict/learned/predictor.h"

/* The worker that has caused a group's crash.  The names may be "". */
struct worker_blame {
	char	worker[64], reason[96];
	char	previous[64];	/* the worker of the finding before */
	bool	is_active;
	bool	is_named;	/* in the text of the finding */
};

/* A monitored object: the node, a device, a backend or a model. */
struct faults_object {
	struct detect	*detect;	/* NULL if no detector applies */
	char		 object[FINDING_NAME_MAX];
	char		 device[FINDING_NAME_MAX];
	bool		 seen; /* the object was present in the last sample */
	bool		 wants_canary;
	bool		 down;		/* backend was down in the last
					   sample */
	bool		 is_unknown;	/* its state was not known then */
	int		 server;	/* the backend's last known pid, or 0 */
	/* The model of a backend that was last found hung or garbled, or "". */
	char		 suspect[96];
	struct worker_blame crash;
};

struct faults {
	const char	*node;
	int64_t		 gap_ms;
	struct faults_object	*looked;
	size_t		 looked_count;
	bool		 others;	/* objects were added or removed */
	int64_t		 checked_ms; /* time of the last sample; -1 if none */
	int64_t		 wall_ms;	/* wall time of that sample */
	/* findings.run is 0 before the first sample. */
	struct findings	 findings;
	struct recoveries recoveries;
	/* Sequence number of the last limit-reached event. */
	int64_t		 number;
	char		*report;	/* last regular report */
	char		*whole;		/* last requested full report */
	int64_t		 revision;	/* revision of the last full report */
	int64_t		 whole_ms;	/* time of the last full report */
	int64_t		 report_ms;
	int64_t		 text_ms;	/* time of the last text update */
	bool		 failed; /* an allocation failure has been logged */
	/* Configuration that lists the models to keep loaded, or NULL. */
	const struct config *wanted;
	const struct copy_wanted *replicas;
	size_t		 copy_count;
	struct foresight foresight;
	struct oom_filter oom_filter;
	struct culprits	 culprits;
	size_t		 loaded;	/* checksum of the loaded models */
	/* Main memory that GPU processes held after their last allocation. */
	double		 shared_bytes;
	/* File with the predictors' state, or "". */
	char		 file[PATH_MAX];
	uint64_t	 saved; /* revision of the state saved in that file */
	int64_t		 saved_ms;	/* time of the last attempt to save */
	bool		 save_failed;	/* a failure to save has been logged */
	/* An extra receiver of each finding, for tests/unit/detect/replay.c. */
	struct finding_sink tap;
};

/* Notify the predictors if a backend is loading a model. */
void	faults_watch_loads(struct faults *faults,
	    const struct faults_input *seen);
/*
 * Save the predictors' state if it has changed.  Unless "now" is true, saves
 * are rate-limited.
 */
void	faults_save(struct faults *faults, bool now);
/* Find a tracked object or one of its devices.  Returns NULL if absent. */
struct faults_object *faults_find_object(const struct faults *faults,
	    const char *object, const char *device);
/* Remember which model the latest verdict on a backend concerns. */
void	faults_note_suspect(struct faults_object *looked,
	    const struct backend_status *status);
/* Remove the readings of a GPU that the detectors must ignore. */
void	faults_filter_gpu(struct sample_device *gpu);
/* Replace the generic texts of a GPU's findings with specific ones. */
void	faults_explain_gpu(struct faults *faults,
	    const struct sample_device *gpu);
/* Return the bytes of GPU memory that no backend claims, or NaN. */
double	faults_count_unclaimed(const struct faults_input *seen, size_t gpu);

#endif
