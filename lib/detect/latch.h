/* State common to all kinds of detectors.  Internal to detect*.c. */
#ifndef DROVER_DETECT_LATCH_H
#define DROVER_DETECT_LATCH_H

#include "detect/dwell.h"
#include "detect/finding.h"

/* A detector's debounce state and its latest evidence. */
struct latch {
	struct dwell		 dwell;
	const struct fault_kind	*kind;
	const char		*metric;
	const char		*unit;
	/* A text as in thresholds.def.  Without one, the class is described. */
	const char		*text;
	/* The metric is a clause, and the value is how long it has held. */
	bool			 is_duration;
	/* The value is from before the resource was released. */
	bool			 is_past;
	const char		*remedy;	/* short advice, or NULL */
	double			 value;		/* NaN if none */
	double			 threshold;
	/* While the value is back within the threshold, its worst; else NaN. */
	double			 eased_from;
	int64_t			 at_ms;
	int32_t			 confidence_ppm;
	/* For predictions only. */
	enum fault_class	 foreseen;
	double			 probability;
	int64_t			 horizon_ms;
	struct trend_span	 span;
	double			 paused_s;	/* see climb_get_pause() */
};

/* The latest state of a file system, for the text of its findings. */
struct latch_disk {
	char	path[64];	/* "" if unknown */
	double	free_bytes;
	double	percent;	/* of the space in use */
	double	pending_bytes;	/* see download.h */
	double	spare_bytes;	/* what the downloads were to leave free */
	int64_t	fits_until_ms;	/* only downloads that fit use the space */
};

/* The metric of the finding about a download that cannot fit. */
#define LATCH_DOWNLOAD	"download"

void	latch_init(struct latch *latch, enum fault_class number,
	    const char *metric, const char *unit);
/* Return what a prediction is about, in words, such as "disk usage". */
const char *latch_name_resource(const struct latch *latch);
/* Fill in a finding, except for object, device and standing. */
void	latch_describe(const struct latch *latch, enum finding_edge edge,
	    struct finding *finding);
/* Add the usage and the path to an actual or predicted disk.full finding. */
void	latch_describe_disk(const struct latch_disk *disk,
	    struct finding *finding);

#endif
