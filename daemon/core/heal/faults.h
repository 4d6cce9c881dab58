/*
 * The detectors of this node (daemon/detect), fed with each sample, and what
 * stands of what they find: struct findings, which the members are told.
 * Every node has them, whoever leads; what becomes of it is decided by the
 * leader (watch.h).
 */
#ifndef DROVER_CORE_FAULTS_H
#define DROVER_CORE_FAULTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "collect/backend.h"
#include "collect/sample.h"
#include "config/config.h"
#include "core/sample/scrub.h"
#include "core/serving/copies.h"
#include "core/heal/findings.h"
#include "core/publish/table_image.h"
#include "detect/detect.h"
#include "shm/progress_table.h"

/* That somebody looks is told so often, and all again so often. */
#define FAULTS_REPORT_MS	5000
#define FAULTS_WHOLE_MS		60000
/* What the predictors learned, and how often at most it is written. */
#define FAULTS_FILE		"predictors"
#define FAULTS_SAVE_MS		900000
/* The most model.failing faults that one backend can have. */
#define FAULTS_FAILING_MAX	8

struct faults;

/* node stays the caller's.  NULL: no memory. */
struct faults *faults_new(const char *node);
void	faults_free(struct faults *faults);

/*
 * Before the first sample: what the predictors learned is read from that
 * directory, and is written there now and then and by faults_free().  A file
 * of no use is logged and replaced.
 */
void	faults_keep_in(struct faults *faults, const char *directory);
/* The table member, for the round trips to the others. */
void	faults_hear(struct faults *faults, const struct table_image *members);

/*
 * So often samples come: rows much further apart are a gap, over which
 * nothing lasts.  Another gap begins again, as a start does.
 */
void	faults_pace(struct faults *faults, int64_t interval_ms);

/*
 * Which models should be in the memory of which backend, by its lists of
 * backends[].models, and what is predicted; it stays the caller's, until the
 * next call.
 */
void	faults_want(struct faults *faults, const struct config *config);

/* Feature level of the cluster: later classes are found, and not told yet. */
void	faults_level(struct faults *faults, int64_t level);

/*
 * Which models backends of this node should get, until the next call: they
 * stay the caller's.
 */
void	faults_want_copies(struct faults *faults,
	    const struct copy_wanted *copies, size_t count);

/* What was seen beside the sample of the host. */
struct faults_seen {
	const struct sample_device	*gpus;
	size_t				 gpu_count;
	const struct backend_status	*backends;
	size_t				 backend_count;
	const struct scrub_report	*scrubbed;	/* NULL: nothing is */
};

/* What was measured; times are of CLOCK_BOOTTIME. */
void	faults_sample(struct faults *faults, const struct sample *sample,
	    const struct faults_seen *seen);
/* After it: the crash of a backend of this node gets the message of its row. */
void	faults_explain(struct faults *faults,
	    const struct table_image *backends);
/* After a sample, make the model.failing findings match the router's rows. */
void	faults_check_failing(struct faults *faults,
	    const struct progress_row *rows, size_t count);
/* What other detectors of this node find: a struct finding_sink of faults. */
void	faults_found(void *faults, const struct finding *finding);
/* Would a canary tell more of that backend? */
bool	faults_want_canary(const struct faults *faults,
	    const char *backend);
/*
 * Check whether the hang detector needs a canary even if the backend is in use.
 * If so, *model is set to the hang_model_id() of the model to probe.
 */
bool	faults_need_canary(const struct faults *faults, const char *backend,
	    uint64_t *model);
/*
 * Check whether a local backend is judged hung and the model is affected.  All
 * models are affected if the whole server hangs.
 */
bool	faults_model_is_hung(const struct faults *faults, const char *backend,
	    const char *model);
/*
 * Check whether the latest sample justifies a destructive step: the backend is
 * down, or it has made no progress for the whole detection window and there is
 * direct proof of a hang.  model is "" for the whole backend.  Otherwise the
 * reason is written to reason.
 */
bool	faults_prove_hang(const struct faults *faults, const char *backend,
	    const char *model, char *reason, size_t size);

/*
 * After each sample: what every member is to be told, for its watch_take(),
 * the own one too.  NULL: nothing just now.  Stays the faults' until it is
 * called again.
 */
const char *faults_report(struct faults *faults);
/*
 * The same whole, as last reported, for a member that is new, or whose
 * watch_take() said -ESTALE.  NULL: nothing was seen yet.  It leaves what
 * faults_report() returned as it is.
 */
const char *faults_report_whole(struct faults *faults);

#endif
