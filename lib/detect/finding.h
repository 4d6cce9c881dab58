/*
 * A finding is a detector's evidence that a fault is present or has cleared.
 * Numbers are fixed-point integers, so they can be put in a log entry
 * unchanged.
 */
#ifndef DROVER_DETECT_FINDING_H
#define DROVER_DETECT_FINDING_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "detect/fault.h"
#include "detect/predict/trend.h"

/* An unknown value.  Known values are clamped to the range 0 to INT64_MAX. */
#define FINDING_NO_VALUE	INT64_C(-1)
#define FINDING_NAME_MAX	96	/* name size, including NUL */

enum finding_edge {
	FINDING_RAISED,
	FINDING_STANDS,		/* still present, with newer evidence */
	FINDING_CLEAR,
	/* A predictor's limit was reached, whether predicted or not. */
	FINDING_REACHED
};

struct finding {
	enum finding_edge	edge;
	enum fault_class	number;
	const char		*object;	/* node, backend or model */
	const char		*device;	/* "" if none */
	const char		*metric;	/* the metric evaluated */
	const char		*unit;		/* such as "%" or "B" */
	int64_t			value_milli;
	int64_t			threshold_milli;
	int64_t			since_ms;	/* start of the condition */
	int64_t			at_ms;		/* time of this evidence */
	/* Confidence that the fault is real. */
	int32_t			confidence_ppm;
	/*
	 * Number of detectors that still report this fault class for this
	 * object.  FINDING_CLEAR with a count of 0 means that no evidence
	 * remains.
	 */
	int32_t			standing;
	/*
	 * For predictions only: the resulting fault class, if any, and the
	 * probability of reaching the limit within the horizon.
	 */
	enum fault_class	foreseen;
	int32_t			probability_ppm;
	int64_t			horizon_ms;
	/* The only evidence is an unpromoted model or short memory trend. */
	bool			shadow;
	/*
	 * The 90 % interval for the time to the fault, counted from at_ms.
	 * FINDING_NO_VALUE means unbounded.
	 */
	int64_t			soonest_ms;
	int64_t			latest_ms;
	/* The most likely time, which is valid if has_forecast is set. */
	int64_t			expected_ms;
	bool			has_forecast;
	/* Identifies the detector that wrote the text; NULL for its caller. */
	const void		*author;
	char			text[160];	/* one-line description */
};

/* Receives findings, which are valid only during the call. */
struct finding_sink {
	void	(*found)(void *user, const struct finding *finding);
	void	*user;
};

/* Convert to thousandths.  NaN becomes FINDING_NO_VALUE. */
int64_t	finding_milli(double value);
/* Convert a share from 0 to 1 to millionths.  NaN becomes 0. */
int32_t	finding_ppm(double share);
/* Format a value with its unit, such as "93.4 %" or "512 MiB". */
void	finding_text(char *text, size_t size, double value, const char *unit);
/* Format a duration, such as "40 s", "12 min" or "3.5 h". */
void	finding_duration(char *text, size_t size, double seconds);
/*
 * Set the expected time, and set the text to "WHAT in 12 min (9 min to 20 min):
 * 85 % likely".
 */
void	finding_foresee(struct finding *finding, const char *what,
	    const struct trend_span *span);

#endif
