/*
 * Decides how much of a loaded model is in GPU memory, and why the rest is not.
 * drover-model-offgpu(7) states the rules.  These functions do no I/O.
 */
#ifndef DROVER_CORE_OFFLOAD_JUDGE_H
#define DROVER_CORE_OFFLOAD_JUDGE_H

#include "backend/backend_models.h"
#include "core/faults/gpu_usage.h"
#include "effector/gpu_setup.h"

/* A model with at least this share is on the GPU. */
#define OFFLOAD_FULL_SHARE	0.99

/* Where a replica has run before.  The shares are NaN if it has not. */
struct offload_past {
	double	last_share, best_share;
	double	best_context;	/* when it last had its best share */
	/* drover saw the GPU that it used. */
	bool	saw_gpu;
};

struct offload_case {
	enum drover_backend_kind	 kind;
	const struct backend_model	*model;
	/* The GPU memory of all the backend's models by its API, or NaN. */
	double				 reported_bytes;
	const struct gpu_setup		*setup;
	/* It lists no GPU if the server runs on another machine. */
	const struct gpu_usage		*usage;
	const struct offload_past	*past;
	/* The num_gpu of the routed request that loaded it, or -1. */
	int64_t				 requested_layers;
	/* The server runs here, and all of its processes are known. */
	bool				 is_local, is_identified;
	bool				 is_contained;
	/* The backend has no other model loaded. */
	bool				 is_alone;
	/* The GPUs' lists of processes are available, and show the load. */
	bool				 lists_are_current;
	/* The machine has no GPU device that the server could open. */
	bool				 lacks_gpu_device;
	bool				 has_driverless_card;
	/* Some model of the backend has used a GPU: ever, and in this run. */
	bool				 had_gpu, had_gpu_in_run;
	bool				 saw_gpu;	/* see offload_past */
};

struct offload_result {
	enum drover_cpu_reason	reason;
	/* The explanation and advice, unless the reason is NONE. */
	struct diagnosis	diagnosis;
	/* The process that PROGRAM blames, or 0. */
	int			holder;
};

/* Return the GPU memory that the model's processes hold, or NaN. */
double	offload_measure_bytes(const struct offload_case *facts);
/* Return the share of the model in GPU memory from 0 to 1, or NaN. */
double	offload_measure_share(const struct offload_case *facts);
/* Return what the options, the model or the request have asked for. */
enum gpu_request offload_find_request(const struct offload_case *facts,
	    char option[GPU_SETUP_OPTION_BYTES]);
/* Find the reason for a share, which may be NaN. */
void	offload_judge(const struct offload_case *facts, double share,
	    struct offload_result *result);

#endif
