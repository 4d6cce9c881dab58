/*
 * Diagnoses each finding about a server or a GPU, with the effector's help for
 * a local one, and adds the result to the node's report; see
 * docs/dev/diagnosis.md.
 */
#ifndef DROVER_CORE_DIAGNOSER_H
#define DROVER_CORE_DIAGNOSER_H

#include "core/diagnose/gpu_clues.h"
#include "core/module.h"

struct diagnosis_job;
struct diagnoser_backend;

struct diagnoser {
	const struct core_services	*core;
	struct log_reader		 effector;
	struct diagnosis_job		*jobs;
	unsigned int			 running;
	/* When each backend was last up. */
	struct diagnoser_backend	*backends;
	size_t				 backend_count, backend_capacity;
	/* The node's OOM kills, and the UNIX time of the last one, or 0. */
	double				 oom_kills;
	int64_t				 oom_ms;
	struct gpu_clues		 gpu_clues;
};

extern const struct core_module diagnoser_module;

#endif
