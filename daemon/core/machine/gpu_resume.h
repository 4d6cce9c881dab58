/*
 * Checks the GPUs after drover has suspended this node, and raises gpu.resume
 * if they no longer work; see drover-sleep(7).  A file in the state directory
 * keeps the node awake from then on, because the usual cure is a reboot.
 */
#ifndef DROVER_CORE_GPU_RESUME_H
#define DROVER_CORE_GPU_RESUME_H

#include "core/machine/resume_check.h"
#include "core/module.h"

struct gpu_resume {
	const struct core_services	*core;
	struct resume_check		 check;
	/* When the last sample was taken, and the file last checked. */
	int64_t				 sampled_ms, polled_ms;
	/* The total time for which the machine had been suspended then. */
	int64_t				 slept_ms;
	/* The text of the fault, or "" if the node may be suspended. */
	char				 failure[FINDINGS_TEXT_BYTES];
	bool				 saved;
	bool				 logged; /* that it stays awake */
};

extern const struct core_module gpu_resume_module;

/* Return true if this idle node must not be suspended now. */
bool	gpu_resume_keeps_awake(struct gpu_resume *resume);

#endif
