/*
 * The baselines of this node and its backends (detect/baselines.h): fed with
 * each sample, they find the faults unusual and backend.unusual.  They are kept
 * in the state directory, and by the members for a machine that takes the place
 * of this one (core/cluster/usual.c).  Where there are none, as after an update
 * from a version without them, they are learned from the series.
 */
#ifndef DROVER_CORE_UNUSUAL_H
#define DROVER_CORE_UNUSUAL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <uv.h>

#include "collect/backend.h"
#include "collect/sample.h"
#include "detect/baselines.h"
#include "detect/finding.h"

#define UNUSUAL_SAVE_MS		3600000
#define UNUSUAL_SHARE_MS	(6 * 3600000)

struct unusual_alarm {
	char		backend[BASELINE_NAME_BYTES];
	struct finding	finding;
	int64_t		judged_ms;	/* last */
};

/* Zero it before its first use.  Times are of CLOCK_BOOTTIME. */
struct unusual {
	const char		*node, *state_directory;
	struct finding_sink	 sink;
	struct baselines	 baselines;
	struct unusual_alarm	 alarms[BASELINES_MAX];	/* that stand */
	size_t			 alarm_count;
	struct spawn		*learner;	/* NULL: none runs */
	int64_t			 save_ms;	/* next; 0: not set yet */
	int64_t			 share_ms;	/* next */
};

/* The texts stay the caller's. */
void	unusual_start(struct unusual *unusual, uv_loop_t *loop,
	    const char *node, const char *state_directory,
	    const struct finding_sink *sink);
/* Saves them. */
void	unusual_stop(struct unusual *unusual);
void	unusual_sample(struct unusual *unusual, const struct sample *sample,
	    const struct backend_status *backends, size_t count);
/* What was saved elsewhere, where it knows more; from: for the log. */
void	unusual_take(struct unusual *unusual, const void *bytes, size_t length,
	    const char *from);

#endif
