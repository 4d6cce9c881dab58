/*
 * Judges the clock of a busy GPU.  Does no I/O.  A sample is an array of the
 * metrics in metrics_device.def, such as the values of a struct sample_device.
 */
#ifndef DROVER_DETECT_GPU_CLOCK_H
#define DROVER_DETECT_GPU_CLOCK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "detect/dwell.h"

/* gpu.clock is raised after this much busy time with an abnormal clock. */
#define GPU_CLOCK_BUSY_MS	30000
/* The evidence is dropped when the GPU has not been busy for this long. */
#define GPU_CLOCK_EXPIRY_MS	86400000

enum gpu_clock_state {
	GPU_CLOCK_UNKNOWN,	/* the GPU is not busy, or a value is missing */
	GPU_CLOCK_NORMAL,
	/* The clock is low, but heat or a setting does or may explain it. */
	GPU_CLOCK_HOT,
	GPU_CLOCK_CAPPED,
	GPU_CLOCK_SET,
	GPU_CLOCK_UNREPORTED,
	/* The following states are abnormal. */
	GPU_CLOCK_STUCK,
	GPU_CLOCK_SLOWDOWN,
	GPU_CLOCK_BRAKE
};

/* Judge one sample.  Any state above GPU_CLOCK_NORMAL slows a server down. */
enum gpu_clock_state gpu_clock_judge(const double *value);
/* Return the state that a sample has if its clock is known to be too low. */
enum gpu_clock_state gpu_clock_explain(const double *value);
/* Return true if the state points to a defect rather than to a limit. */
bool	gpu_clock_is_abnormal(enum gpu_clock_state state);
/*
 * Describe a sample's clock and its reason in a clause such as "runs at 700 of
 * 3000 MHz under load, because ...", of less than 128 bytes.  The text is empty
 * unless the state is above GPU_CLOCK_NORMAL.
 */
void	gpu_clock_describe(const double *value, char *text, size_t size);
/* Return what the operator should do about a state, or "". */
const char *gpu_clock_advise(enum gpu_clock_state state);
/* Return the end of the description, such as "because it is hot". */
const char *gpu_clock_get_reason(enum gpu_clock_state state);

/* The evidence for gpu.clock.  It must be zeroed before first use. */
struct gpu_clock_watch {
	int64_t	abnormal_ms;	/* busy time, less a credit for normal time */
	int64_t	since_ms;	/* the first abnormal sample */
	int64_t	latest_ms;	/* the latest abnormal sample */
	int64_t	at_ms;		/* the latest sample of any state */
};

/* Add the state of a sample.  Pauses of more than gap_ms are not counted. */
enum verdict gpu_clock_step(struct gpu_clock_watch *watch,
	    enum gpu_clock_state state, int64_t at_ms, int64_t gap_ms);

#endif
