/*
 * The detectors of one node, device, backend or model.  They apply
 * include/drover/tables/thresholds.def and trends.def, judge backends
 * (judge.h), look for GPU memory leaks, and debounce conditions that other
 * modules report. detect_foresee() adds learned predictors (predictor.h).
 *
 * Does no I/O and is not thread-safe.  Times are passed in and must come from
 * a monotonic clock (CLOCK_BOOTTIME or cluster time); a row older than the
 * previous one is ignored.  Findings are passed to a sink during the call.
 * Only detect_new() and detect_foresee() allocate, at most DETECT_BYTES_MAX
 * and DETECT_FORESEE_BYTES_MAX.
 */
#ifndef DROVER_DETECT_DETECT_H
#define DROVER_DETECT_DETECT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "detect/finding.h"
#include "detect/health/judge.h"

#define DETECT_BYTES_MAX	16384
#define DETECT_FORESEE_BYTES_MAX 4608
/* Rows further apart than this count as a gap; see dwell.h. */
#define DETECT_GAP_MS		30000

struct detect_subject {
	enum drover_metric_scope	scope;
	/* UNKNOWN if the object is not a device. */
	enum drover_device_kind		kind;
	/* Both names are copied, up to FINDING_NAME_MAX bytes each. */
	const char			*object;
	const char			*device;
	/*
	 * Rows further apart than this count as a gap and never raise a
	 * finding, so it should be several sampling intervals.  0 selects
	 * DETECT_GAP_MS.
	 */
	int64_t				gap_ms;
};

/* One sample.  Unknown values are NaN. */
struct detect_row {
	int64_t		 at_ms;
	/* All metrics of the scope, in table order. */
	const double	*value;
	/* For a GPU: memory in use that no backend accounts for. */
	double		 unclaimed_bytes;
};

struct detect;
struct foresight;

/* Create detectors.  Returns 0, -ENOMEM, or -EINVAL if none applies. */
int	detect_new(struct detect **detect,
	    const struct detect_subject *subject);
/* Set the path that a file system's predictions mention.  It is copied. */
void	detect_set_path(struct detect *detect, const char *path);
/*
 * Enable learned predictors, once and before the first row.  They use the
 * settings in foresight and train its models, so foresight must outlive
 * detect.  Returns 0 or -ENOMEM.
 */
int	detect_foresee(struct detect *detect, struct foresight *foresight);
void	detect_free(struct detect *detect);
size_t	detect_bytes(const struct detect *detect);

/* Process a sample of a node, device or backend. */
void	detect_step(struct detect *detect, const struct detect_row *row,
	    const struct finding_sink *sink);
/* Judge a backend.  Call it after detect_step(), with the same row->value. */
void	detect_judge(struct detect *detect, const struct judge_row *row,
	    const struct finding_sink *sink);
bool	detect_wants_canary(const struct detect *detect,
	    const struct judge_row *row);
/* Return the state of a backend's judge after its last detect_judge(). */
const struct judge *detect_backend_judge(const struct detect *detect);
/* Return true if any trend or predictor is enabled for the object. */
bool	detect_looks_ahead(const struct detect *detect);
/*
 * Report an externally detected condition of a model, such as model.missing.
 * An empty text selects the help text of the class.  Returns -EINVAL if the
 * class does not apply to the object.
 */
int	detect_condition(struct detect *detect, enum fault_class number,
	    enum verdict verdict, int64_t at_ms, const char *text,
	    const struct finding_sink *sink);

/*
 * Report every active finding as FINDING_STANDS, with the time at which its
 * condition was last observed.
 */
void	detect_standing(const struct detect *detect,
	    const struct finding_sink *sink);
/* Clear every active finding, because the object has been removed. */
void	detect_clear(struct detect *detect, int64_t at_ms,
	    const struct finding_sink *sink);

#endif
