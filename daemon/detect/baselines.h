/*
 * What is usual (usual.h) for one node and each of its backends, together: as
 * it is kept in a file, and handed from one node to another.  Does no I/O.
 */
#ifndef DROVER_DETECT_BASELINES_H
#define DROVER_DETECT_BASELINES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "detect/usual.h"

/* The node and its backends: so many fit into a frame of a link. */
#define BASELINES_MAX		32
#define BASELINES_BYTES_MAX	((size_t)4 << 20)
#define BASELINE_NAME_BYTES	64

struct baseline {
	char		 backend[BASELINE_NAME_BYTES];	/* "": the node */
	struct usual	*usual;
};

/* Zero it before its first use. */
struct baselines {
	struct baseline	list[BASELINES_MAX];
	size_t		count;
};

void	baselines_free(struct baselines *baselines);

/* The metrics of metrics_node.def, or of metrics_backend.def, in that order. */
const struct usual_metric *baseline_metrics(const char *backend,
	    size_t *count);
/*
 * A row of those, as usual_step() takes it.  A backend that is new takes the
 * place of one that has not been seen for a day; where there is none, or no
 * memory, the row is passed over.
 */
bool	baselines_step(struct baselines *baselines, const char *backend,
	    int64_t time_ms, const double *values,
	    struct usual_verdict *verdict);
/* Has the node learned enough to raise an alarm? */
bool	baselines_know(const struct baselines *baselines);

/* For free(); NULL: no memory. */
void	*baselines_save(const struct baselines *baselines, size_t *length);
/*
 * Takes what is saved there of each object that has learned less itself.  How
 * many it took; -EBADMSG or -ENOTSUP, as usual_load(), where it took none.
 */
int	baselines_take(struct baselines *baselines, const void *bytes,
	    size_t length);

#endif
