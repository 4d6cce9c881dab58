/*
 * What the halves of faults share: faults_look.c feeds the detectors and
 * keeps what they find, faults.c has the rest.
 */
#ifndef DROVER_CORE_FAULTS_PARTS_H
#define DROVER_CORE_FAULTS_PARTS_H

#include <limits.h>

#include "core/heal/faults.h"
#include "detect/foresight.h"

/* An object that is looked at, by its kind and names. */
struct looked {
	struct detect	*detect;	/* NULL: it has nothing to look at */
	char		 object[FINDING_NAME_MAX];
	char		 device[FINDING_NAME_MAX];
	bool		 seen;		/* in the last sample */
	bool		 wants_canary;
	bool		 down;		/* a backend, in the last sample */
	bool		 wanted;	/* a model that should be there */
	bool		 damaged;	/* a model, in the last sample */
	double		 gpu_share;	/* of a model's memory, the most seen */
};

struct faults {
	const char	*node;
	int64_t		 gap_ms;
	struct looked	*looked;
	size_t		 looked_count;
	bool		 others;	/* some came, or are gone */
	int64_t		 looked_ms;	/* last sample; -1: none yet */
	int64_t		 wall_ms;	/* of that */
	struct findings	 findings;	/* run 0: no sample yet */
	int64_t		 number;	/* of the last limit reached */
	char		*report;	/* as last told to all, */
	char		*whole;		/* and to who is new */
	int64_t		 revision;	/* that was told whole, */
	int64_t		 whole_ms;	/* and when */
	int64_t		 report_ms;
	bool		 failed;	/* for want of memory, told once */
	const struct config *wanted;	/* models; NULL: none */
	const struct copy_wanted *copies;
	size_t		 copy_count;
	struct foresight foresight;
	char		 file[PATH_MAX];	/* of what it learned; or "" */
	uint64_t	 saved;		/* its revision there, */
	int64_t		 saved_ms;	/* and when that was tried */
	bool		 saved_last_words;
	bool		 save_failed;	/* told once */
	struct finding_sink tap;	/* is told of each finding too; for
					   tests/unit/detect/replay.c */
};

/* Takes the settings of predictive_detection. */
void	faults_configure(struct faults *faults, const struct config *config);
/* Writes what was learned, if there is news and, unless now, it is time. */
void	faults_save(struct faults *faults, bool now);
/* That model of a backend of this node; NULL: no memory. */
struct looked *faults_model(struct faults *faults, const char *backend,
	    const char *model);
/* The same of one that has lain on a GPU, else NULL. */
struct looked *faults_keep_model(struct faults *faults, const char *backend,
	    const char *model);
/* What is known of it. */
void	faults_condition(struct faults *faults, struct looked *looked,
	    enum fault_class class, enum verdict verdict, const char *text);
/* Whether the models of a backend still lie on the GPU. */
void	faults_look_at_gpus(struct faults *faults,
	    const struct backend_status *status);
/* Whether the files of models are damaged, once all others were looked at. */
void	faults_look_at_files(struct faults *faults,
	    const struct faults_seen *seen);
/* Bytes of a GPU that no backend accounts for; NaN: not known. */
double	faults_unclaimed(const struct faults_seen *seen, size_t gpu);

#endif
