/* The part that detectors of all kinds have alike; for detect.c. */
#ifndef DROVER_DETECT_LATCH_H
#define DROVER_DETECT_LATCH_H

#include "detect/dwell.h"
#include "detect/finding.h"

/*
 * What every detector has: the dwell of its verdicts, and its evidence as
 * it was last seen.
 */
struct latch {
	struct dwell		 dwell;
	const struct fault_kind	*kind;
	const char		*metric;
	const char		*unit;
	const char		*did;		/* "", "grew by " */
	const char		*remedy;	/* NULL: nothing short */
	double			 value;		/* NaN: it has none */
	double			 threshold;
	int64_t			 at_ms;
	int32_t			 confidence_ppm;
	/* Of a prediction. */
	enum fault_class	 foreseen;
	double			 probability;
	int64_t			 horizon_ms;
	struct trend_span	 span;
};

void	latch_init(struct latch *latch, enum fault_class number,
	    const char *metric, const char *unit);
/* As a finding, but for object, device and standing. */
void	latch_describe(const struct latch *latch, enum finding_edge edge,
	    struct finding *finding);

#endif
