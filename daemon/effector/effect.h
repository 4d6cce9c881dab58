/*
 * Runs operations and probes as child processes, each in its own process
 * group, with a timeout and captured output.  Runs on the effector's loop and
 * never blocks.
 */
#ifndef DROVER_EFFECTOR_EFFECT_H
#define DROVER_EFFECTOR_EFFECT_H

#include <stdbool.h>
#include <stdint.h>

#include <uv.h>

#include "effector/message.h"
#include "process/child.h"

#define EFFECT_OUTPUT_MAX	65536
/* Delay between SIGTERM and SIGKILL. */
#define EFFECT_GRACE_MS		2000
#define EFFECT_PROBE_MS		10000

/* Completion callback.  The result is in the message's code and text. */
typedef void	effect_done(void *context,
		    const struct effector_message *message, bool probe);

struct effect_setup {
	uv_loop_t			*loop;
	const struct child_options	*options;
	effect_done			*done;
	void				*context;
};

/*
 * Start an operation or a probe.  For a probe, started_ms is when the
 * operation began, in CLOCK_BOOTTIME.  Returns 0, or a negative errno if
 * nothing was started.
 */
int	effect_begin(const struct effect_setup *setup,
	    const struct effector_message *message, bool probe,
	    int64_t started_ms);

#endif
