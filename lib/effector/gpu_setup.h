/*
 * What a server's log, options and environment say about its use of the GPU.
 * The effector reads the setup for one loaded model, and the core combines it
 * with its own measurements; see docs/dev/diagnosis.md.
 */
#ifndef DROVER_EFFECTOR_GPU_SETUP_H
#define DROVER_EFFECTOR_GPU_SETUP_H

#include <stdbool.h>
#include <stdint.h>

#include <jansson.h>

#include "detect/health/diagnosis.h"

#define GPU_SETUP_OPTION_BYTES	192

/* The makers of a node's GPUs, as a set.  It is empty if no GPU is known. */
enum gpu_vendor { GPU_VENDOR_NVIDIA = 1, GPU_VENDOR_OTHER = 2 };

/* The core stores the values of these enums, so append new ones. */

/* What the server found when it started. */
enum gpu_presence {
	GPU_PRESENCE_UNKNOWN,
	GPU_PRESENCE_NONE,
	GPU_PRESENCE_FOUND
};

enum gpu_problem {
	GPU_PROBLEM_NONE,
	GPU_PROBLEM_ERROR,
	GPU_PROBLEM_UNSUPPORTED,
	GPU_PROBLEM_ACCESS
};

/* What the options or the request ask for. */
enum gpu_request {
	GPU_REQUEST_NONE,
	GPU_REQUEST_RESERVE,	/* some GPU memory stays free */
	GPU_REQUEST_LAYERS,	/* only some layers are on the GPU */
	GPU_REQUEST_TENSORS,	/* some tensors, such as experts, are not */
	GPU_REQUEST_CPU		/* the GPU is not used */
};

/* A zeroed setup says nothing.  Numbers are 0 if they are unknown. */
struct gpu_setup {
	enum gpu_presence presence;
	enum gpu_problem problem;
	/* A restart removes the problem, provided that the GPU once worked. */
	bool		restart_may_help;
	/* The problem is logged even if it does not keep a GPU from use. */
	bool		is_routine;
	bool		started_before_driver;
	/* The server's container has no GPU device. */
	bool		lacks_devices;
	/* These describe the problem for people. */
	char		text[DIAGNOSIS_EXPLANATION_BYTES];
	char		advice[DIAGNOSIS_ADVICE_BYTES];
	/* The parts of that text, as in struct diagnosis. */
	char		summary[DIAGNOSIS_SUMMARY_BYTES];
	char		known_error[DIAGNOSIS_KNOWN_ERROR_BYTES];
	char		quotation[DIAGNOSIS_QUOTATION_BYTES];

	/* All layers are asked for, so that the server leaves none out. */
	bool		forces_layers;
	enum gpu_request request;
	/* The request as it was written, such as "--n-cpu-moe 24". */
	char		option[GPU_SETUP_OPTION_BYTES];
	/* The GPUs that its container and CUDA_VISIBLE_DEVICES leave it. */
	char		visible[GPU_SETUP_OPTION_BYTES];

	/* From the log of the load.  "layers" includes "gpu_layers". */
	int64_t		layers, gpu_layers;
	/* The sizes of the weights in each kind of memory. */
	int64_t		gpu_bytes, cpu_bytes;
	/* Some of the layers that count as offloaded are partly on the CPU. */
	bool		overflows;
	/* The number of Ollama's slots, each of which has the whole context. */
	int64_t		slots;
	/* The last line of the log is about the start of NCCL. */
	bool		ends_in_nccl;
};

/* Return a new object, or NULL if memory is short. */
json_t	*gpu_setup_to_json(const struct gpu_setup *setup);
/* Parse an object, which may be NULL.  Invalid members are left unknown. */
void	gpu_setup_from_json(struct gpu_setup *setup, const json_t *object);
/*
 * Classify a number of GPU layers that was asked for.  "total" is the number of
 * the model's layers, or 0 if that is unknown.
 */
enum gpu_request gpu_setup_classify_layers(int64_t asked, int64_t total);

#endif
