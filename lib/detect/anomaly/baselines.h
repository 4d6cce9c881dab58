/*
 * The anomaly baselines (usual.h) of a node and its backends, as one unit that
 * can be saved to a file or sent to another node.  Does no I/O.
 */
#ifndef DROVER_DETECT_BASELINES_H
#define DROVER_DETECT_BASELINES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "detect/anomaly/usual.h"

/* Limits chosen so that a saved set fits in one link frame. */
#define BASELINES_MAX		32
#define BASELINES_BYTES_MAX	((size_t)4 << 20)
#define BASELINE_NAME_BYTES	64

struct baseline {
	/* Name of the backend, or "" for the node's own baseline. */
	char		 backend[BASELINE_NAME_BYTES];
	struct usual	*baseline;
};

/* Must be zeroed before first use. */
struct baselines {
	struct baseline	list[BASELINES_MAX];
	size_t		count;
	/* Multiplier for all alarm thresholds; see usual_set_bar(). */
	double		threshold;
};

void	baselines_free(struct baselines *baselines);

/*
 * Return the metrics in metrics_backend.def, or those in metrics_node.def if
 * the backend name is empty.
 */
const struct usual_metric *baseline_metrics(const char *backend, size_t *count);
/*
 * Pass one row of metric values to the backend's baseline; see usual_step().
 * A new backend may replace one that has not been seen for a day.  The row is
 * ignored if there is no free slot or no memory.
 */
bool	baselines_step(struct baselines *baselines, const char *backend,
	    int64_t time_ms, const double *values,
	    struct usual_verdict *verdict);
/* Return true if the node's baseline is trained enough to raise alarms. */
bool	baselines_know(const struct baselines *baselines);

/* Serialize to an allocated buffer.  Returns NULL if out of memory. */
void	*baselines_save(const struct baselines *baselines, size_t *length);
/*
 * Load each saved baseline that has more training than the current one.
 * Returns the number loaded, or an error from usual_load() if none was.
 */
int	baselines_adopt(struct baselines *baselines, const void *bytes,
	    size_t length);

#endif
